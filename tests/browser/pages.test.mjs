// Tests the HTML report of a run in a real browser: it must match the trace and the program's output.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import {
  accessibilityProblems,
  addressOf,
  assertQuiet,
  browserPath,
  close,
  folder,
  open,
  openPage,
  press,
  randomNumbers,
  read,
  redrawn,
  root,
  run,
  seaworthy,
  selectedEvent,
} from "./support.mjs";
import { compareState } from "./state.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

const kindOf = (line) => Object.keys(line.record)[0];
const ofKind = (records, ...kinds) => records.filter((line) => kinds.includes(kindOf(line)));

/** Returns the number of arrows for a trace: one for each message and each duplicate. */
function arrows(records) {
  const names = new Set();
  for (const line of ofKind(records, "sent", "delivered", "dropped"))
    names.add(JSON.stringify(Object.values(line.record)[0].id));
  return names.size;
}

const amount = (text) => Number(text.replace(/\D/g, ""));

const REFERENCE = "scenarios/leader_disconnect_reconnect_5.json";
const FIGURE_8 = "scenarios/mutations/prior_term_commit_by_counting.json";

test("the diagram has the lanes and arrows of the trace", { skip }, async () => {
  for (const [name, file] of [
    ["reference", REFERENCE],
    ["figure_8", FIGURE_8],
    ["clients", "scenarios/mit/kv_persist_4a.json"],
  ]) {
    const { page: path, header, records } = run(name, file);
    const { page, seen } = await open(path);
    await press(page, "0");
    const clients = new Set();
    for (const { record } of records) {
      const [what] = Object.values(record);
      for (const process of [what.process, what.id?.from, what.id?.to])
        if (process >= header.processes) clients.add(process);
    }
    const lanes = await page.$$eval("#picture .lane-name", (names) => names.map((lane) => lane.textContent));
    assert.equal(lanes.length, header.processes + clients.size, name);
    const drawn = amount((await page.getAttribute("#picture", "aria-label")).split(", ").at(-1));
    assert.equal(drawn + amount(await page.textContent("#undrawn")), arrows(records), name);
    const lines = (selector) => page.locator(`#picture .arrow${selector}`).count();
    assert.equal(await lines(":not(.dropped)"), drawn - ofKind(records, "dropped").length, name);
    if (name !== "clients") assert.equal(await lines(".dropped"), ofKind(records, "dropped").length, name);
    assertQuiet(seen);
    await page.close();
  }
});

/** Returns the pairs of texts that cover each other, by more than the space around their letters. */
const covered = (page, selector) =>
  page.evaluate((selector) => {
    const boxes = [...document.querySelectorAll(selector)].map((label) => [
      label.textContent,
      label.getBoundingClientRect(),
    ]);
    const covers = (one, other) =>
      Math.min(one.right, other.right) - Math.max(one.left, other.left) > 2 &&
      Math.min(one.bottom, other.bottom) - Math.max(one.top, other.top) > 4;
    return boxes.flatMap(([text, one], place) =>
      boxes
        .slice(place + 1)
        .filter(([, other]) => covers(one, other))
        .map(([other]) => [text, other]),
    );
  }, selector);

test("no label covers another", { skip }, async () => {
  for (const [name, file] of [
    ["reference", REFERENCE],
    ["figure_8", FIGURE_8],
    ["minimal", "docs/figure_8_story.json"],
    ["clients", "scenarios/mit/kv_persist_4a.json"],
    ["captions", "scenarios/tour/01_a_leader_is_chosen.json"],
  ]) {
    const { page: path } = run(`labels_${name}`, file);
    const { page, seen } = await open(path);
    for (const keys of [[], ["0"], ["t"], ["+", "+"]]) {
      await press(page, ...keys);
      assert.deepEqual(await covered(page, "#picture text"), [], `${name} after ${keys}`);
    }
    assert.ok((await page.$$("#picture text.soft")).length > 3, "there are labels");
    assertQuiet(seen);
    await page.close();
  }
  const { page, seen } = await openPage();
  await page.goto(`file://${join(root, "docs/figure_8.svg")}`);
  assert.deepEqual(await covered(page, "text"), [], "the picture of Figure 8");
  assertQuiet(seen);
  await page.close();
});

test("a pass that has lost a committed entry says so above the diagram", { skip }, async () => {
  const { page, seen } = await open(run("lost", "scenarios/disk/wiped.json").page);
  assert.equal(await page.textContent("#headline"), "The run passed, with warnings");
  assert.match(await page.textContent(".warning"), /^Warning: a committed entry was lost/);
  assertQuiet(seen);
  await page.close();
});

test("a violation that was expected is announced in red", { skip }, async () => {
  const { page: path } = run("red", "docs/figure_8_story.json");
  const { page, seen } = await open(path);
  assert.match(await page.textContent("#verdict"), /^BUG FOUND: violates commit_legality/);
  const colour = await page.$eval("#verdict", (verdict) => getComputedStyle(verdict).color);
  const [red, green, blue] = colour.match(/\d+/g).map(Number);
  assert.ok(red > 2 * green && red > 2 * blue, colour);
  assertQuiet(seen);
  await page.close();
});

test("each key jumps to the right event", { skip }, async () => {
  const { page: path, records, end } = run("keys", FIGURE_8);
  const { page, seen } = await open(path);
  const violation = end.about.violations[0].record;
  assert.equal(await selectedEvent(page), violation, "it opens at the violation");
  assert.match(await page.textContent("#sentence"), /Violation of commit_legality: .*by counting replicas/);
  await press(page, "Home");
  assert.equal(await selectedEvent(page), 1);
  await press(page, "n");
  assert.equal(await selectedEvent(page), violation);
  await press(page, "Home", "p");
  assert.equal(await selectedEvent(page), violation, "the last violation comes before the first");
  await press(page, "End");
  assert.equal(await selectedEvent(page), records.length);
  await press(page, "Home", "f");
  const isFault = ({ record }) => !/^."(hold|release|deliver)/.test(JSON.stringify(record.injected?.fault ?? ""));
  const faults = ofKind(records, "crashed", "panicked", "paused", "injected", "write_failed")
    .filter(isFault)
    .map((line) => line.n);
  assert.equal(await selectedEvent(page), faults[0]);
  await press(page, "f", "Shift+F");
  assert.equal(await selectedEvent(page), faults[0]);
  const leads = records.filter((line) => line.record.noted?.note.role?.role === "leader").map((line) => line.n);
  await press(page, "Home", "l");
  assert.equal(await selectedEvent(page), leads[0]);
  const own = records[leads[0] - 1].record.noted.process;
  await press(page, "Shift+ArrowRight");
  const process = ({ record }) => {
    const [what] = Object.values(record);
    return record.delivered ? what.id.to : (what.process ?? what.id?.from);
  };
  const next = await selectedEvent(page);
  assert.ok(next > leads[0]);
  assert.equal(process(records[next - 1]), own);
  await press(page, "ArrowLeft");
  assert.ok((await selectedEvent(page)) < next);
  const before = await page.$$eval("#picture path.arrow.faded", (all) => all.length);
  await press(page, "n", "0", "c");
  const faded = await page.$$eval("#picture path.arrow.faded", (all) => all.length);
  assert.equal(before, 0);
  assert.ok(faded > 0, "some messages did not lead to it");
  await press(page, "c");
  assert.equal(await page.$$eval("#picture path.arrow.faded", (all) => all.length), 0);
  await press(page, "?");
  assert.ok(await page.isVisible("#help"));
  await press(page, "Escape", "/");
  await page.keyboard.type("crash");
  await press(page, "Enter");
  const crash = await selectedEvent(page);
  assert.match(await page.textContent("#sentence"), /crash/);
  assert.match(await page.textContent("#found"), /^\d+ of \d+$/);
  const link = await addressOf(page);
  await page.close();
  const other = await open(path, { hash: link });
  assert.equal(await selectedEvent(other.page), crash, "the address names the event");
  assert.equal(await addressOf(other.page), link);
  assertQuiet(seen);
  await other.page.close();
});

test("the state of every node matches the program at twenty moments of three runs", { skip }, async () => {
  const draw = randomNumbers(7);
  for (const [name, file] of [
    ["state_figure_8", FIGURE_8],
    ["state_snapshots", "scenarios/mit/snapshot_install_crash_3d.json"],
    ["state_changes", "scenarios/etcd/confchange_v2_add_double_auto.json"],
  ]) {
    const { page: path, trace, records } = run(name, file);
    const { page, seen } = await open(path);
    for (let moment = 0; moment < 20; moment++) await compareState(page, trace, 1 + draw(records.length));
    assertQuiet(seen);
    await page.close();
  }
});

test("a message has the same description at both ends, and search finds it", { skip }, async () => {
  const { page: path, records } = run("words", REFERENCE);
  const { page, seen } = await open(path);
  const sentence = async (place) => {
    await page.evaluate((number) => (location.hash = `#e=${number}`), place + 1);
    assert.equal(await selectedEvent(page), place + 1);
    return page.textContent("#sentence");
  };
  const sent = records.map(({ record }) => JSON.stringify(record.sent?.id));
  const delivered = records.map(({ record }) => JSON.stringify(record.delivered?.id));
  let compared = 0;
  for (let place = 0; place < records.length && compared < 20; place += 7) {
    const end = delivered.indexOf(sent[place]);
    if (!sent[place] || end < 0) continue;
    const { from, to } = records[place].record.sent.id;
    const shown = await sentence(place);
    assert.match(shown, new RegExp(`^node ${from} → node ${to}: \\w`));
    assert.equal(await sentence(end), shown.replace(`${from} → node ${to}`, `${to} ← node ${from}`));
    compared++;
  }
  assert.equal(compared, 20);
  await page.fill("#search", "→ node 3 requestvote");
  const requests = records.filter(({ record: { sent } }) => sent?.id.to === 3 && sent.facts.request_vote);
  assert.ok(requests.length > 0);
  assert.equal(await page.textContent("#found"), `${requests.length} found`);
  assertQuiet(seen);
  await page.close();
});

test("an accessibility checker finds no problems in light and dark mode", { skip }, async () => {
  const { page: path } = run("axe", FIGURE_8);
  for (const scheme of ["light", "dark"]) {
    const { page, seen } = await open(path, { scheme });
    assertQuiet(seen);
    await page.click("#more summary");
    for (const dialog of [false, true]) {
      if (dialog) await press(page, "?");
      assert.deepEqual(await accessibilityProblems(page), [], scheme);
    }
    await page.close();
  }
});

test("the report can be used with the keyboard and a screen reader", { skip }, async () => {
  const { page: path } = run("keyboard", REFERENCE);
  const { page, seen } = await open(path);
  await page.$eval("#more", (filters) => (filters.open = true));
  const reached = new Set();
  for (let tab = 0; tab < 40; tab++) {
    await page.keyboard.press("Tab");
    reached.add(await page.evaluate(() => document.activeElement.id || document.activeElement.type));
  }
  for (const id of ["checkbox", "radio", "time", "link", "search", "in", "out", "fit", "scrub", "diagram"])
    assert.ok(reached.has(id), id);
  await page.focus("#scrub");
  const last = await selectedEvent(page);
  await page.keyboard.press("ArrowLeft");
  const number = await selectedEvent(page);
  assert.ok(number < last);
  assert.equal(
    await page.getAttribute("#scrub", "aria-valuetext").then((text) => text.split(",")[0]),
    `record ${number}`,
  );
  assert.equal(await page.getAttribute("#sentence", "role"), "status");
  assertQuiet(seen);
  await page.close();
});

test("text from a run is never treated as markup", { skip }, async () => {
  const { trace } = run("hostile", REFERENCE);
  const { header, records, end } = read(trace);
  const hostile = "</script><script>alert(1)</script><img src=x onerror=alert(2)>\u2028<!--<script>{{data}}";
  header.about.scenario.name = hostile;
  header.about.scenario.shows = hostile;
  header.about.seed = hostile;
  end.about.verdict = hostile;
  end.about.replay = hostile;
  end.about.inevitable = [5, hostile];
  end.about.violations = [
    { property: "election_safety", record: 9, at: 0, node: null, what: hostile, cause: hostile },
  ];
  for (const { record } of records) {
    if (record.marked) record.marked.text = hostile;
  }
  const forged = join(folder, "forged.ndjson");
  writeFileSync(forged, [header, ...records, { end }].map((line) => JSON.stringify(line)).join("\n") + "\n");
  const path = join(folder, "forged.html");
  writeFileSync(path, seaworthy(["show", forged, "--format", "html"]));
  const { page, seen } = await open(path);
  await press(page, "0", "Home", "n", "f");
  assert.equal(await page.textContent("#name"), hostile);
  assert.match(await page.textContent("#headline"), /^<\/script><script>/);
  assert.ok((await page.textContent("#wrong")).includes(hostile));
  assert.equal(await page.$$eval("img, script", (all) => all.length), 2, "the data and the script");
  assertQuiet(seen);
  await page.close();
});

test("filters hide the events that they name", { skip }, async () => {
  const { page: path } = run("filters", FIGURE_8);
  const { page, seen } = await open(path);
  const count = () => page.$$eval("#picture path.arrow", (all) => all.length);
  const classes = () =>
    page.$$eval("#picture path.arrow", (all) => [...new Set(all.map((arrow) => arrow.classList[1]))].sort());
  await press(page, "0");
  const all = await count();
  assert.deepEqual(await classes(), ["append", "beat", "vote"]);
  await page.click("#more summary");
  await page.getByLabel("heartbeats").uncheck();
  await redrawn(page);
  assert.deepEqual(await classes(), ["append", "vote"]);
  await page.getByLabel("node 4").uncheck();
  await redrawn(page);
  assert.equal(await page.$$eval("#picture .lane-name", (lanes) => lanes.length), 4);
  const fewer = await count();
  assert.ok(fewer > 0 && fewer < all);
  await page.fill("#term", "3");
  await redrawn(page);
  assert.ok((await count()) < fewer);
  assertQuiet(seen);
  await page.close();
});
