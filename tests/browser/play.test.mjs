// Tests the cluster in motion, in reports and in the playground, and the plot of a long run.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { after, test } from "node:test";
import { assertQuiet, browserPath, close, open, openPage, playground, press, randomNumbers, redrawn } from "./support.mjs";
import { run, scenario, seaworthy, selectedEvent } from "./support.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

const FAULTS = scenario("faults", {
  name: "faults",
  nodes: 4,
  network: { duplicate: "10%", loss: "5%" },
  steps: [
    ...[
      { sleep: "400ms" },
      { cut: { from: 0, to: 1 } },
      { sleep: "300ms" },
      {
        partition: [
          [0, 1],
          [2, 3],
        ],
      },
    ],
    ...[{ sleep: "500ms" }, "heal", { crash: 2 }, { isolate: 3 }, { sleep: "600ms" }],
  ],
  end: { stop: "only the steps count" },
});

const clock = async (page) => parseFloat(await page.textContent("#ring > text"));
const linkTitle = (page, link) => page.textContent(`[data-link="${link}"] title`);

/** Returns the delay of a node's election timer after these records, and when it is due. */
function electionTimer(records, node) {
  let [term, delay, due] = [0, 0, 0];
  const isElection = (timer) => timer?.process === node && timer.timer === 0;
  for (const { t, record } of records) {
    const note = record.noted?.process === node ? record.noted.note : {};
    term = note.term?.term ?? term;
    const isFromLeader = record.delivered?.id.to === node && record.delivered.facts.append_entries?.term >= term;
    if (isElection(record.timer_set)) delay = record.timer_set.due - t;
    if (isElection(record.timer_set) || isFromLeader || (note.vote && note.vote.candidate !== node)) due = t + delay;
    if (isElection(record.timer_fired)) assert.equal(t, due, "the timer fires when its arc is empty");
  }
  return { delay, due };
}

async function goTo(page, number) {
  await page.evaluate((number) => (location.hash = `#e=${number}`), number);
  assert.equal(await selectedEvent(page), number);
}

test("play moves the diagram and the cluster together, in both directions", { skip }, async () => {
  const { page: path, records } = run("played", FAULTS);
  const { page, seen } = await open(path, { hash: "#e=1&axis=time" });
  await page.selectOption("#speed", "16");
  await page.click("#toggle");
  await page.waitForFunction(() => parseFloat(document.querySelector("#ring > text").textContent) > 300);
  await page.click("#toggle");
  const [record, paused] = [await selectedEvent(page), await clock(page)];
  assert.ok(records[record - 1].t / 1e6 <= paused + 0.001 && paused <= records[record].t / 1e6, `${record} at ${paused}`);
  await page.waitForTimeout(100);
  assert.equal(await clock(page), paused);
  await page.selectOption("#speed", "64");
  for (const [control, end] of [
    ["#rewind", 1],
    ["#toggle", records.length],
  ]) {
    await page.click(control);
    await page.waitForFunction(() => document.getElementById("toggle").textContent === "Play");
    assert.equal(await selectedEvent(page), end);
  }
  await page.focus("#diagram");
  await page.selectOption("#speed", "1");
  await press(page, "Space");
  assert.equal(await page.textContent("#toggle"), "Pause");
  await press(page, "ArrowRight");
  assert.equal(await page.textContent("#toggle"), "Play");
  assertQuiet(seen);
  await page.close();
});

const arcs = (page) => page.$$eval(".timer", (all) => all.map((arc) => parseFloat(arc.getAttribute("stroke-dasharray"))));

test("a run that passes plays from its beginning, and heartbeats refill the timers", { skip }, async () => {
  const steps = [{ sleep: "400ms" }, { propose: "x" }];
  const { page: path, records } = run("calm", scenario("calm", { name: "calm", nodes: 5, steps }));
  const { page, seen } = await open(path);
  assert.equal(await clock(page), 400);
  await page.$eval("#toggle", (toggle) => [toggle.click(), toggle.click()]);
  assert.equal(await selectedEvent(page), 1);
  await goTo(page, records.length);
  assert.equal((await arcs(page)).filter((share) => share > 0.6).length, 4);
  assertQuiet(seen);
  await page.close();
});

test("heartbeats that a node ignores do not refill its timer", { skip }, async () => {
  const deaf = { name: "deaf", nodes: 3, mutation: "leader_not_heard", steps: [{ sleep: "1s" }], end: { stop: "no check" } };
  const { page: path, records } = run("deaf", scenario("deaf", deaf));
  const fired = records.findLast(({ record }) => record.timer_fired?.timer === 0);
  const { page } = await open(path);
  await goTo(page, fired.n - 1);
  assert.ok(fired.t > 5e8 && (await arcs(page))[fired.record.timer_fired.process] < 0.34);
  await page.close();
});

test("the cluster shows the roles, timers and messages of the trace at forty moments", { skip }, async () => {
  const { page: path, trace, records } = run("moments", FAULTS);
  const { page, seen } = await open(path);
  const draw = randomNumbers(3);
  const idOf = ({ record }) => Object.values(record)[0].id;
  let [flown, timed] = [0, 0];
  for (let moment = 0; moment < 40; moment++) {
    const number = 30 + draw(records.length - 30);
    await goTo(page, number);
    const past = records.slice(0, number);
    const ends = new Set(past.filter(({ record }) => record.delivered || record.dropped).map((it) => JSON.stringify(idOf(it))));
    const begun = past.filter(({ record }) => record.sent || record.duplicated).map((it) => JSON.stringify(idOf(it)));
    const flying = begun.filter((id) => !ends.has(id)).length;
    // A duplicate counts as sent with its original, one record before its own.
    if (!records[number]?.record.duplicated) assert.equal(await page.locator(".flying").count(), flying, `after ${number}`);
    flown += flying;
    for (const state of JSON.parse(seaworthy(["show", trace, "--format", "state", "--to", `${number}`])).nodes) {
      const words = state.up ? `${state.role}, term ${state.term}` : "down";
      assert.equal(await page.textContent(`#ring [data-node="${state.node}"] title`), `node ${state.node}: ${words}`);
      const timer = state.up && state.role !== "leader" && electionTimer(past, state.node);
      const left = timer ? Math.max(timer.due - past.at(-1).t, 0) / timer.delay : 0;
      const share = parseFloat(await page.locator(".timer").nth(state.node).getAttribute("stroke-dasharray"));
      assert.ok(Math.abs(share - left) < 0.001, `timer after ${number}`);
      timed += share;
    }
  }
  assert.ok(flown > 20 && timed > 20, `${flown} messages, ${timed} timers`);
  const links = async (nanos) => {
    await goTo(page, records.findLast(({ t }) => t <= nanos).n);
    return Promise.all(["0-1", "0-2", "2-3"].map(async (link) => (await linkTitle(page, link)).replace(/^.*\d /, "")));
  };
  assert.deepEqual(await links(3e8), ["works", "works", "works"]);
  assert.deepEqual(await links(6e8), ["is cut one way", "works", "works"]);
  assert.deepEqual(await links(1e9), ["is cut one way", "is cut", "works"]);
  assert.deepEqual(await links(15e8), ["works", "works", "is cut"]);
  assertQuiet(seen);
  await page.close();
});

test("a long run plots its calls below its faults, and a click selects a time", { skip }, async () => {
  const { page: path, records } = run("plotted", "scenarios/mit/kv_many_partitions_4a.json");
  const { page, seen } = await open(path);
  await redrawn(page);
  const returns = records.filter(({ record }) => record.noted?.note.return);
  const pathOf = (name) => page.getAttribute(`#plot-of-calls .${name}`, "d");
  const dots = (await pathOf("answered")).split("M").length - 1;
  assert.ok(dots > returns.length / 2 && dots <= returns.length, `${dots} dots`);
  const partitions = records.filter(({ record }) => record.injected?.fault.partition);
  assert.equal((await pathOf("severance")).split("M").length - 1, partitions.length);
  // The area below the throughput is the number of results.
  const most = Number((await page.locator("#plot-of-calls text").last().textContent()).replace(",", ""));
  const rates = [...(await pathOf("rate")).matchAll(/V([\d.]+)/g)].map(([, y]) => ((278 - y) / 68) * most);
  const area = (rates.reduce((sum, rate) => sum + rate) / rates.length) * (returns.at(-1).t / 1e9);
  const results = returns.filter(({ record }) => !["unknown", "refused"].includes(record.noted.note.return.outcome)).length;
  assert.ok(Math.abs(area / results - 1) < 0.01, `${area} of ${results}`);
  const { width } = await page.locator("#plot-of-calls").boundingBox();
  await page.click("#plot-of-calls", { position: { x: 68 + (width - 80) / 4, y: 100 } });
  assert.ok(Math.abs(records[(await selectedEvent(page)) - 1].t / returns.at(-1).t - 0.25) < 0.01);
  assertQuiet(seen);
  await page.close();
});

const needsPlayground = { skip: skip || (!existsSync(playground) && "it is not built") };

/** Opens the playground. Returns a function that does something in its report and returns the next one. */
async function openPlayground(hash) {
  const { page, seen } = await openPage();
  const report = async () => {
    await page.waitForFunction(() => /^(passed|failed)$/.test(document.getElementById("status").className));
    const frame = await (await page.waitForSelector("iframe")).contentFrame();
    await frame.waitForSelector("#ring [data-node]");
    return frame;
  };
  await page.goto(`file://${playground}#${hash}`);
  const act = async (action) => {
    const frame = await report();
    await page.evaluate(() => (document.getElementById("status").className = ""));
    await action(frame);
    return report();
  };
  return { page, seen, first: await report(), act };
}

test("a click crashes a node or cuts a link at the selected moment", needsPlayground, async () => {
  const file = "scenarios/leader_disconnect_reconnect_5.json";
  const { records } = run("clicked", file);
  const moment = records.findLast(({ t, record }) => t < 3e8 && record.delivered);
  const { page, seen, act } = await openPlayground(`scenario=leader_disconnect_reconnect_5&e=${moment.n}`);
  let frame = await act((report) => report.click("#ring .role.leader"));
  assert.equal(await frame.locator("#ring .role.down").count(), 1);
  assert.equal(await clock(frame), Math.floor(moment.t / 1e3) / 1e3);
  frame = await act((report) => report.press('[data-link="0-1"]', "Enter"));
  assert.match(await linkTitle(frame, "0-1"), /is cut$/);
  // The command line runs the new scenario in the same way, and as before up to the click.
  const taken = run("taken", scenario("taken", JSON.parse(await page.inputValue("#text"))));
  assert.ok((await page.textContent("#status")).includes(taken.end.digest));
  const deliveries = (lines) => lines.filter(({ t, record }) => t <= moment.t && record.delivered).map(({ t }) => t);
  assert.deepEqual(deliveries(taken.records), deliveries(records));
  await frame.press("#diagram", "End");
  await redrawn(frame);
  assert.equal(await frame.locator("#ring .role.leader").count(), 1, "the others elect a leader");
  await act((report) => report.click("#propose"));
  frame = await act((report) => report.click("#ring .role.down"));
  assert.equal(await frame.locator("#ring .role.down").count(), 0);
  assertQuiet(seen);
  await page.close();
});

test("a lesson that holds its messages goes on freely after a click", needsPlayground, async () => {
  const { page, seen, act } = await openPlayground("scenario=tour/06_an_old_command_must_wait&e=150");
  await act((report) => report.click('#ring [data-node="3"]'));
  const frame = await (await page.$("iframe")).contentFrame();
  await frame.press("#diagram", "End");
  await redrawn(frame);
  assert.ok((await clock(frame)) > 4000);
  assert.equal(await frame.locator("#ring .role.leader").count(), 1);
  assertQuiet(seen);
  await page.close();
});

test("play zooms into a long run, whose diagram stays drawn", { skip }, async () => {
  const { page, seen } = await open(run("idle", scenario("idle", { name: "idle", nodes: 3, steps: [{ sleep: "30s" }] })).page);
  await page.selectOption("#speed", "64");
  await page.click("#toggle");
  await page.waitForSelector("#picture .arrow.beat", { state: "attached" });
  assertQuiet(seen);
  await page.close();
});

test("a click after the violation of a run says that it is too late", needsPlayground, async () => {
  const { page, act } = await openPlayground("scenario=mutations/prior_term_commit_by_counting");
  const text = await page.inputValue("#text");
  await act((report) => report.click('#ring [data-node="1"]'));
  assert.match(await page.textContent("#status"), /^The run has failed by this moment/);
  assert.equal(await page.inputValue("#text"), text);
  await page.close();
});
