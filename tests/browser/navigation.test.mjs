// Tests how a reader finds things in a report: the finding, times, lost messages, calls, words, links and captions.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { tables } from "./state.mjs";
import { assertQuiet, browserPath, close, folder, open, press, redrawn, run, seaworthy, selectedEvent } from "./support.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

const LONG = "scenarios/mit/kv_many_partitions_4a.json";
const MINIMAL = "docs/figure_8_story.json";
const STALE_READ = "scenarios/mutations/read_before_applied.json";
const runs = new Map();

/** Declares a test that gets the opened report of a scenario, and its run. */
function testReport(name, file, body) {
  test(name, { skip }, async () => {
    if (!runs.has(file)) runs.set(file, run(`navigation_${runs.size}`, file));
    const { page, seen } = await open(runs.get(file).page);
    await body(page, runs.get(file));
    assertQuiet(seen);
    await page.close();
  });
}

const textsOf = (page, selector) => page.locator(selector).allTextContents();
const numberOf = async (page, selector, name) => Number(await page.getAttribute(selector, name));

async function enter(page, box, text) {
  await page.fill(box, text);
  await press(page, "Enter", "Escape");
}

/** Asserts that a search finds each label of the diagram, except times and the names of rows. */
async function assertLabelsAreFound(page) {
  const labels = new Set(await textsOf(page, "#picture text:not(.soft, .now), #around span:last-child"));
  assert.ok(labels.size > 15);
  const isMissed = (box, labels) =>
    labels.filter((value) => {
      Object.assign(box, { value }).dispatchEvent(new Event("input"));
      return !/^[1-9]/.test(document.getElementById("found").textContent);
    });
  assert.deepEqual(await page.$eval("#search", isMissed, [...labels, "zebra"]), ["zebra"]);
}

testReport("the finding comes first, and the curve rises at the point of no return", MINIMAL, async (page, { end }) => {
  const headline = await page.textContent("h1");
  assert.match(headline, /^Node \d committed an entry from an older term$/);
  const samples = (await textsOf(page, "#map .sample")).map((text) => text.split(": ")[1]);
  assert.deepEqual(samples, end.about.likelihood.map(([, failed, of]) => `${failed} of ${of} branches fail`));
  await press(page, "0", "Home");
  assert.ok(Math.abs((await numberOf(page, ".sample.sooner", "cx")) - (await numberOf(page, "line.sooner", "x1"))) < 0.5);
  assert.ok((await numberOf(page, ".sample.sooner", "cy")) < (await numberOf(page, ".sample", "cy")));
  await assertLabelsAreFound(page);
  await enter(page, "#search", headline);
  assert.equal(await selectedEvent(page), end.about.violations[0].record);
});

testReport("a time is at the same place in the diagram, the overview and the slider", LONG, async (page, { records }) => {
  for (const [text, nanos] of [["500ms", 5e8], ["2000", 2e9], ["2500000us", 2.5e9], ["7.5 s", 7.5e9], ["soon", 7.5e9]]) {
    await enter(page, "#time", text);
    assert.equal(await selectedEvent(page), records.findLast(({ t }) => t <= nanos).n, text);
  }
  assert.match(await page.textContent("#found"), /^Enter a time/);
  // Times are cut off as in the terminal, and lead back to their event.
  const late = records.findLast(({ t }, index) => t % 1000 > 500 && records[index + 1]?.t > t + 1000);
  const shown = `${Math.floor(late.t / 1e6)}.${`${Math.floor(late.t / 1e3) % 1000}`.padStart(3, "0")}ms`;
  await enter(page, "#time", shown);
  assert.equal(await selectedEvent(page), late.n);
  assert.ok((await page.textContent("#event-title")).endsWith(`at ${shown}`));
  const [slider, picture] = [await page.locator("#scrub").boundingBox(), await page.locator("#picture").boundingBox()];
  for (const x of [200, 300, 700, 800]) {
    await page.mouse.click(picture.x + x, slider.y + slider.height / 2);
    await redrawn(page);
    // The selection moves back to the last event.
    for (const part of ["#picture", "#map"]) assert.ok(Math.abs((await numberOf(page, `${part} line.now`, "x1")) - x) < 7, part);
    await press(page, "t");
  }
});

testReport("a long run opens in full with every lost message, and zooming adds the others", LONG, async (page, { records }) => {
  const [start, end] = [await numberOf(page, "#picture line.grid", "x1"), await numberOf(page, "#picture line.now", "x1")];
  const crosses = [...(await page.getAttribute(".cross", "d")).matchAll(/M(\d+),(\d+)/g)].map(([, x, y]) => [+x + 2, +y + 2]);
  const lanes = await page.$$eval(".lane-name", (names) => names.map((name) => name.getAttribute("y") - 4));
  const lost = records.filter(({ record }) => record.dropped);
  assert.ok(lost.length > 300);
  for (const { n, t, record } of lost) {
    const wanted = start + ((end - start) * t) / records.at(-1).t;
    assert.ok(crosses.some(([x, y]) => Math.abs(x - wanted) < 1 && Math.abs(y - lanes[record.dropped.id.to]) < 20), `${n}`);
  }
  assert.equal(await page.locator(".arrow.append").count(), 0);
  const picture = await page.locator("#picture").boundingBox();
  await page.mouse.click(picture.x + crosses[0][0], picture.y + crosses[0][1]);
  await redrawn(page);
  assert.match(await page.textContent("#sentence"), /^[^>]* lost/);
  assert.equal((await textsOf(page, "text.selected")).length, 1, "a selected message has a label");
  await enter(page, "#time", "400ms");
  await press(page, ..."++++++++++");
  assert.equal(await page.textContent("#undrawn"), "");
  assert.ok((await page.locator(".arrow.append").count()) > 0);
});

testReport("calls show operation and duration, and the slowest can be selected", LONG, async (page, { header, records }) => {
  const [open, calls] = [new Map(), []];
  for (const { n, t, record: { noted } } of records) {
    if (noted?.note.call) open.set(noted.process, { n, t, client: noted.process - header.processes });
    if (noted?.note.return) calls.push({ ...open.get(noted.process), nanos: t - open.get(noted.process).t });
  }
  const [slowest] = calls.sort((one, other) => other.nanos - one.nanos || one.n - other.n);
  const [duration, operation, client, , result] = await textsOf(page, "#slowest td");
  assert.deepEqual([duration, client], [`${Number((slowest.nanos / 1e9).toFixed(2))}s`, `client ${slowest.client}`]);
  assert.match(operation, /^(get|put|append) .*"k\d+"/);
  assert.match(result, /^(gets no answer$|succeeds|reads)/);
  await assertLabelsAreFound(page);
  await page.click(`.call[data-record="${calls[2].n - 1}"]`);
  assert.equal(await selectedEvent(page), calls[2].n);
  await page.click("#slowest button");
  assert.equal(await selectedEvent(page), slowest.n);
  assert.ok((await textsOf(page, ".call-label")).includes(`${operation}: ${result} · ${duration}`));
  assert.ok((await page.textContent("#links")).startsWith(`${client}: ${operation} took ${duration}`));
  await page.fill("#search", `→ ${client}`);
  const replies = records.filter(({ record }) => record.sent?.id.to === slowest.client + header.processes);
  assert.equal(await page.textContent("#found"), `${replies.length} found`);
});

testReport("a history that is not linearizable opens at its calls, with the names of their lanes", STALE_READ, async (page) => {
  const rows = [...(await page.textContent("#wrong pre")).matchAll(/(\w+ \d+) .* called #(\d+)/g)];
  assert.ok(rows.length > 1);
  for (const [, client, number] of rows) {
    await page.click(`.call.broken[data-record="${number - 1}"]`);
    assert.equal(await selectedEvent(page), Number(number));
    assert.ok((await page.textContent("#sentence")).startsWith(`${client} starts call `));
  }
});

testReport("the log table starts at any index, and a copied link opens the same moment", LONG, async (page, { page: path }) => {
  await enter(page, "#index", "17");
  assert.deepEqual((await tables(page)).indexes.slice(0, 3), [17, 18, 19]);
  await enter(page, "#time", "3s");
  await press(page, "+", "+");
  await page.context().grantPermissions(["clipboard-read", "clipboard-write"]);
  await page.click("#link");
  await page.getByText("Copied").waitFor();
  const { pathname, hash } = new URL(await page.evaluate(() => navigator.clipboard.readText()));
  assert.equal(pathname, path);
  const { page: other } = await open(path, { hash });
  assert.equal(await selectedEvent(other), await selectedEvent(page));
  assert.equal(await other.getAttribute("#picture", "aria-label"), await page.getAttribute("#picture", "aria-label"));
  await other.close();
});

testReport("the caption is that of the moment shown", "scenarios/tour/07_the_same_with_a_bug.json", async (page, traced) => {
  const notes = traced.header.about.scenario.steps.flatMap((step) => step.note ?? []);
  const marks = traced.records.filter(({ record }) => notes.includes(record.marked?.text));
  const caption = async () => {
    const event = await selectedEvent(page);
    const text = await page.textContent("#caption");
    assert.equal(text, marks.findLast(({ n }) => n <= event).record.marked.text);
    assert.equal(await page.locator("#picture line.now, rect.chapter.current").count(), 2, "its moment is visible");
    return text;
  };
  assert.equal(await selectedEvent(page), traced.end.about.violations[0].record);
  const last = await caption();
  await page.click("#story-back");
  const previous = await caption();
  assert.notEqual(previous, last);
  await page.dispatchEvent("#picture", "wheel", { deltaX: -1500 });
  assert.notEqual(await caption(), previous);
});

test("a trace of the first release opens", { skip }, async () => {
  const path = join(folder, "released.html");
  writeFileSync(path, seaworthy(["show", "tests/promises/stored/traces/failed_step_v7.ndjson", "--format", "html"]));
  const { page, seen } = await open(path);
  assert.ok((await selectedEvent(page)) > 1);
  assert.equal(await page.locator(".curve").count(), 0);
  assertQuiet(seen);
  await page.close();
});
