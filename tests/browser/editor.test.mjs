// Tests the work in the playground: a run is the one that was asked for, no edit is lost, and the result is in view.
import assert from "node:assert/strict";
import { after, test } from "node:test";
import { BUG, frame, open, pickLesson, runEnded, runText, skip, startRun, status } from "./playground.mjs";
import { assertQuiet, close, press, recordCopies, redrawn, selectedEvent } from "./support.mjs";

after(close);

const LAPTOP = { width: 1280, height: 800 };
const PHONE = { width: 390, height: 800 };
const SHORT = { name: "short", nodes: 3, steps: [{ sleep: "300ms" }], end: { stop: "only the steps count" } };
const BROKEN = '{ "name": "broken", "nodes": 3, "steps": [ }';
const VOTE_BUG = "vote_forgotten_on_step_down";

const openEditor = (page) => page.$eval("#editor", (editor) => (editor.open = true));
const clickNode = async (page) => (await frame(page)).click('#ring [data-node="1"]');
const isInView = (page, selector) =>
  page.$eval(selector, (it) => {
    const { left, top, height } = it.getBoundingClientRect();
    return it.contains(document.elementFromPoint(left + 4, top + height / 2));
  });

async function edit(page, change) {
  await openEditor(page);
  const text = change(await page.inputValue("#text"));
  await page.fill("#text", text);
  return text;
}

async function reload(page) {
  await page.reload();
  await runEnded(page);
}

test("a search in the lesson with a bug finds the bug, and another bug is not expected to do the same", { skip }, async () => {
  const { page, seen } = await open(BUG);
  assert.equal(await (await frame(page)).isVisible("#why"), false);
  await startRun(page, () => page.click("#search-seeds"));
  assert.match(await status(page), /^BUG FOUND: violates commit_legality.* seed 0x1 /);
  const report = await frame(page);
  assert.ok((await isInView(report, "#summary")) && (await report.isVisible("#why")));
  assert.match(await report.textContent("#summary"), /^Rule: /);
  await openEditor(page);
  await startRun(page, () => page.selectOption("#bug", { label: "a candidate counts responses instead of voters" }));
  assert.match(await status(page), /^PASS/);
  assertQuiet(seen);
  await page.close();
});

test("a run has the bug and the seed that were chosen last", { skip }, async () => {
  const { page, seen } = await open();
  await edit(page, () => BROKEN);
  await startRun(page, () => page.selectOption("#bug", VOTE_BUG));
  assert.match(await status(page), /^The scenario has an error/);
  await runText(page, SHORT);
  assert.equal(await page.inputValue("#bug"), VOTE_BUG);
  assert.equal(JSON.parse(await page.inputValue("#text")).mutation, VOTE_BUG);
  await page.fill("#seed", "5");
  await startRun(page, () => page.click("#run"));
  await startRun(page, () => clickNode(page));
  assert.match(await status(page), /seed 0x5 /);
  await runText(page, { ...JSON.parse(await page.inputValue("#text")), seed: 9 });
  assert.match(await status(page), /seed 0x9 .* records$/);
  await startRun(page, () => page.click("#next-seed"));
  assert.match(await status(page), /seed 0xa .* overrides the scenario's seed, 0x9$/);
  assertQuiet(seen);
  await page.close();
});

test("a run that fails says why, without the captions of its lesson", { skip }, async () => {
  const { page, seen } = await open("", LAPTOP);
  const lesson = await page.inputValue("#text");
  assert.ok(await (await frame(page)).isVisible("#story"));
  for (const [from, to, reason] of [
    ['"steps": [', '"expect": { "violation": "election_safety" }, "steps": [', /^The violation that the scenario demands/],
    ['{ "note": "The leader crashes', '{ "assert": "no_leader" }, { "note": "The leader crashes', /step/i],
  ]) {
    await runText(page, lesson.replace(from, to));
    assert.match(await status(page), /^FAIL/);
    const report = await frame(page);
    assert.match(await report.textContent("#headline"), reason);
    assert.ok(await isInView(report, "#headline"));
    assert.equal(await report.isVisible("#story"), false);
  }
  assertQuiet(seen);
  await page.close();
});

test("a click keeps edits that have not run, and Ctrl+Z undoes a click", { skip }, async () => {
  const { page, seen } = await open();
  const edited = await edit(page, (text) => `// Mine.\n${text}`);
  await startRun(page, () => clickNode(page));
  assert.match(await status(page), /edits that have not run/);
  assert.equal(await page.inputValue("#text"), edited);
  await startRun(page, () => page.click("#run"));
  await page.click("#editor summary");
  await startRun(page, () => clickNode(page));
  assert.equal(await (await frame(page)).textContent("#caption"), "You crash node 1. Press Play to see what follows.");
  await page.click("#editor summary");
  await page.press("#text", "Control+z");
  assert.equal(await page.inputValue("#text"), edited);
  assertQuiet(seen);
  await page.close();
});

test("a reload keeps an edit with an error, the chosen bug, and the lesson", { skip }, async () => {
  const { page } = await open("scenario=tour/02_a_split_vote");
  const title = await page.textContent("#shows");
  const lesson = await page.inputValue("#text");
  await edit(page, () => BROKEN);
  await page.waitForFunction(() => location.hash.includes("text="));
  await reload(page);
  assert.equal(await page.inputValue("#text"), BROKEN);
  assert.equal(await page.textContent("#shows"), title);
  await startRun(page, () => page.selectOption("#bug", VOTE_BUG));
  await page.waitForFunction(() => location.hash.includes("bug="));
  await reload(page);
  assert.equal(await page.inputValue("#bug"), VOTE_BUG);
  await startRun(page, () => page.click("#undo"));
  assert.equal(await page.inputValue("#text"), lesson);
  assert.equal(await page.inputValue("#bug"), "");
  await page.close();
});

test("a link has the edit and the seed that have not run, and each Copy button answers", { skip }, async () => {
  const { page, seen } = await open("", { first: recordCopies });
  const copied = async (button) => {
    await page.click(button);
    await page.locator(button).getByText("Copied").waitFor();
    return page.evaluate(() => window.copied);
  };
  const edited = await edit(page, (text) => `// Mine.\n${text}`);
  await page.fill("#seed", "7");
  const { page: other } = await open(new URL(await copied("#share")).hash.slice(1));
  assert.equal(await other.inputValue("#text"), edited);
  assert.match(await status(other), /^PASS · seed 0x7 .* records$/);
  await other.close();
  assert.equal(await copied("#native button"), await page.textContent("#native code"));
  assertQuiet(seen);
  await page.close();
});

test("a run scrolls neither the verdict nor the title out of view", { skip }, async () => {
  for (const [screen, parts] of [
    [LAPTOP, ["#run", "#status", "#text"]],
    [PHONE, ["h1", "#lessons", "#status"]],
  ]) {
    const { page, seen } = await open("", screen);
    if (parts.includes("#text")) await openEditor(page);
    for (const button of ["#run", "#next-seed"]) {
      await startRun(page, () => page.click(button));
      await redrawn(page);
      for (const part of parts) assert.ok(await isInView(page, part), `${part} at ${screen.width}`);
    }
    assertQuiet(seen);
    await page.close();
  }
});

test("after a run or a click the keys control the report, but not after a run from the editor", { skip }, async () => {
  const { page, seen } = await open();
  for (const action of [() => page.click("#run"), () => clickNode(page), () => page.click("#lessons li:nth-child(2) button")]) {
    await startRun(page, action);
    const report = await frame(page);
    await page.waitForFunction(() => document.activeElement.matches("iframe"));
    const before = await selectedEvent(report);
    await press(page, "ArrowLeft");
    assert.ok((await selectedEvent(report)) < before);
    await press(page, "Space");
    assert.equal(await report.textContent("#toggle"), "Pause");
    await press(page, "Space");
  }
  await runText(page, SHORT);
  await redrawn(page);
  assert.equal(await page.evaluate(() => document.activeElement.id), "text");
  assertQuiet(seen);
  await page.close();
});

test("the last caption of a lesson leads to the next lesson", { skip }, async () => {
  const { page, seen } = await open();
  const toEnd = async () => {
    const report = await frame(page);
    await report.press("#diagram", "End");
    await redrawn(report);
    return report;
  };
  assert.equal(await (await frame(page)).isVisible("#next-lesson"), false);
  const first = await toEnd();
  assert.equal(await first.textContent("#next-lesson"), "Next lesson: A split vote ›");
  await startRun(page, () => first.click("#next-lesson"));
  assert.equal(await page.textContent("#lessons [aria-current]"), "A split vote");
  // A caption describes the roles that the ring shows with it.
  const second = await frame(page);
  await second.click("#story-next");
  await redrawn(second);
  assert.match(await second.textContent("#caption"), /all become followers again/);
  assert.equal(await second.locator("#ring .role.follower").count(), 3);
  await pickLesson(page, "10");
  assert.equal(await (await toEnd()).isVisible("#next-lesson"), false);
  assertQuiet(seen);
  await page.close();
});
