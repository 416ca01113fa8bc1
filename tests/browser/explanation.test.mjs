// Tests the first screen of a failure: its explanation, the diagnosis of a stuck cluster, and the history of its calls.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { staleRead, stuckCluster } from "./failures.mjs";
import { assertQuiet, browserPath, close, found, open, openPage, press, redrawn, run, seaworthy } from "./support.mjs";
import { folder, recordCopies, selectedEvent } from "./support.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

const SCREEN = { width: 1440, height: 900 };
const textsOf = (page, selector) => page.locator(selector).allTextContents();
const isOnScreen = (page, selector) =>
  page.$$eval(selector, (all) => all.length > 0 && all.every((it) => it.getBoundingClientRect().bottom <= innerHeight));

test("the report has the events of explain, and each line selects its event", { skip }, async () => {
  const { capsule, page: path } = found("stale_term_votes_counted");
  const printed = [...seaworthy(["explain", capsule, "--quick"]).matchAll(/^ +(\d+)\. +(\S+ms) {2}(.*)$/gm)];
  const { page, seen } = await open(path, SCREEN);
  assert.ok(printed.length > 5);
  assert.deepEqual(
    await textsOf(page, "#events b"),
    printed.map((line) => line[1]),
  );
  assert.deepEqual(
    await textsOf(page, "#events .words"),
    printed.map((line) => line[3]),
  );
  assert.ok(await isOnScreen(page, "#events .decisive, #diagram"));
  const stale = (await textsOf(page, "#events .broken .words"))[0].match(/receives a vote \((term \d+)\)/)[1];
  assert.ok((await textsOf(page, "text.on-plate.vote")).includes(`grants its vote (${stale})`), "the old vote has a label");
  assert.ok((await page.locator(".arrow.recedes").count()) > 0);
  let before = 0;
  for (const [index, [, number, moment, text]] of printed.entries()) {
    await page.locator("#events button").nth(index).click();
    const record = await selectedEvent(page);
    assert.ok(record > before, text);
    before = record;
    assert.deepEqual(await textsOf(page, "#events [aria-current] b"), [number]);
    assert.ok((await page.textContent("#event-title")).endsWith(`at ${moment}`), text);
    assert.equal(await page.textContent("#readout"), text);
    assert.doesNotMatch((await textsOf(page, "#around")).join(), /released|deliver one|held|issued/);
  }
  await press(page, "Shift+E");
  assert.deepEqual(await textsOf(page, "#events [aria-current] b"), [printed.at(-2)[1]]);
  assert.match(await page.textContent("#scenario pre"), /"mutation": "stale_term_votes_counted"/);
  assertQuiet(seen);
  await page.close();
});

test("a stuck cluster opens with its diagnosis, where its trouble began", { skip }, async () => {
  const { page, seen } = await open(stuckCluster().page, SCREEN);
  const [, node] = (await page.textContent("#why > :first-child #obstacles")).match(/^(node \d) has stopped/);
  assert.match(await page.textContent("#diagnosis"), /healed nodes \d and \d, a quorum, and left node \d broken on purpose/);
  await redrawn(page);
  assert.ok((await page.textContent("#sentence")).startsWith(`${node} stops`));
  assert.equal(await page.locator("#picture .mark.broken").count(), 1);
  assert.match(await page.textContent("#options"), /snapshot_chunk \d+/);
  assertQuiet(seen);
  await page.close();
});

test("events that do not fit the screen are folded, but no decisive one", { skip }, async () => {
  const { page, seen } = await open(run("folded", "docs/figure_8_story.json").page, { width: 1440, height: 500 });
  const hidden = () => page.locator("#events li[hidden]").count();
  assert.equal(await page.textContent("#unfold"), `Show ${await hidden()} more events`);
  assert.equal(await page.locator("#events li[hidden] .decisive").count(), 0);
  await page.click("#unfold");
  assert.equal(await hidden(), 0);
  assertQuiet(seen);
  await page.close();
});

test("the line of the selected event is unfolded and scrolled into view", { skip }, async () => {
  const { page, seen } = await open(run("stepped", "docs/figure_8_story.json").page, { width: 1280, height: 500 });
  assert.ok((await page.locator("#events li[hidden]").count()) > 0);
  assert.equal(await page.$eval("#why", (panel) => panel.scrollTop), 0);
  const numbers = await textsOf(page, "#events b");
  await press(page, "Home");
  for (const [key, wanted] of [
    ["e", numbers],
    ["Shift+E", numbers.toReversed().slice(1)],
  ]) {
    for (const number of wanted) {
      await press(page, key);
      assert.deepEqual(await textsOf(page, "#events [aria-current]:visible b"), [number]);
      const line = await page.locator("#events [aria-current]").boundingBox();
      const panel = await page.locator("#why").boundingBox();
      assert.ok(line.y >= panel.y - 1 && line.y + line.height <= panel.y + panel.height + 1, number);
    }
  }
  assertQuiet(seen);
  await page.close();
});

test("a stale read is red in the history, and has its marks in the diagram", { skip }, async () => {
  const { page, seen } = await open(staleRead().page, SCREEN);
  assert.ok(await isOnScreen(page, "#history figure"));
  const [, number] = (await page.textContent("#history .misfit text")).match(/^#(\d+) get → nothing$/);
  assert.ok((await textsOf(page, "#picture text.read")).some((text) => text.startsWith("serves read")));
  assert.ok((await page.locator("#picture .mark.snapshot").count()) > 0, "commits");
  await press(page, "Home");
  await page.click("#history .misfit");
  assert.equal(await selectedEvent(page), Number(number));
  assertQuiet(seen);
  await page.close();
});

test("the page of a campaign links to the report of each failure, and of its impact", { skip }, async () => {
  const { page } = await openPage({ first: recordCopies });
  await page.goto(`file://${found("commit_not_capped").campaign}`);
  await page.getByRole("button", { name: "Copy" }).click();
  await page.getByText("Copied").waitFor();
  assert.match(await page.evaluate(() => window.copied), /seaworthy\S* replay /);
  await page.getByText("Open the report", { exact: true }).click();
  await page.waitForSelector("#events .broken");
  await page.goBack();
  await page.getByText("Open the impact report").click();
  assert.match(await page.textContent("#scenario pre"), /"check_only"/);
  await page.close();
});

test("the search finds a field of a user's own message, and its event shows the whole message", { skip }, async () => {
  const path = join(folder, "own_messages.html");
  const node = ["--node-command", "python3 examples/python/raft.py --fixed"];
  seaworthy(["--quiet", "run", "scenarios/leader_disconnect_reconnect_5.json", "--view", "none", "--html", path, ...node]);
  const { page, seen } = await open(path, SCREEN);
  await page.fill("#search", "last_log_term");
  await page.press("#search", "Enter");
  await redrawn(page);
  const message = JSON.parse(await page.textContent("#links code"));
  assert.deepEqual(message, { type: "RequestVote", term: 1, last_log_index: 0, last_log_term: 0 });
  assertQuiet(seen);
  await page.close();
});
