// Tests the playground in a real browser: its runs match the command line, and lessons, links and the editor work.
import assert from "node:assert/strict";
import { readFileSync, readdirSync } from "node:fs";
import { createServer } from "node:http";
import { join } from "node:path";
import { after, test } from "node:test";
import { BUG, address, digest, frame, open, pickLesson, runEnded, runText, skip, startRun, status } from "./playground.mjs";
import {
  accessibilityProblems,
  assertQuiet,
  close,
  openPage,
  playground,
  redrawn,
  root,
  run,
  seaworthy,
  selectedEvent,
} from "./support.mjs";

after(close);

const TOUR = readdirSync(join(root, "scenarios/tour")).sort();

/** Returns the result of the same run on the command line. */
function native(file, seed) {
  const text = seaworthy(["--quiet", "run", file, "--seed", `${seed}`, "--format", "json"], [0, 1]);
  return JSON.parse(text).runs[0];
}

test("the playground opens with the first lesson and makes no network requests", { skip }, async () => {
  const { page, seen } = await open();
  assert.match(await status(page), /^PASS · seed 0x0 · digest /);
  const inner = await frame(page);
  assert.match(await inner.textContent("#chapter"), /^1 of \d+$/);
  assert.ok((await inner.textContent("#caption")).length > 20);
  assert.equal(await page.$$eval("#lessons button", (all) => all.length), TOUR.length);
  assertQuiet(seen);
  await page.close();
});

test("the file works alone on a web server, under any path", { skip }, async (t) => {
  const server = createServer((_, response) => response.setHeader("Content-Type", "text/html").end(readFileSync(playground)));
  await new Promise((done) => server.listen(0, "127.0.0.1", done));
  t.after(() => server.close().closeAllConnections());
  const { page, seen } = await openPage();
  await page.goto(`http://127.0.0.1:${server.address().port}/any/path/#${BUG}`);
  await runEnded(page);
  assert.match(await status(page), /^BUG FOUND/);
  assertQuiet(seen);
  await page.close();
});

test("every lesson runs as on the command line and shows all of its captions in order", { skip }, async () => {
  const { page, seen } = await open();
  for (const name of TOUR) {
    const file = `scenarios/tour/${name}`;
    await startRun(page, () => page.click(`#lessons [data-path="tour/${name}"]`));
    const inner = await frame(page);
    const captions = [...readFileSync(join(root, file), "utf8").matchAll(/"note": ("(?:[^"\\]|\\.)*")/g)];
    const shown = [];
    for (;;) {
      shown.push(await inner.textContent("#caption"));
      if (await inner.isDisabled("#story-next")) break;
      await inner.click("#story-next");
      await redrawn(inner);
    }
    // A run that fails may end before its last caption. A run that passes adds captions for the final liveness check.
    const wanted = captions.map(([, text]) => JSON.parse(text));
    assert.deepEqual(shown.slice(0, wanted.length), wanted.slice(0, shown.length), file);
    assert.ok(shown.length > 3, `${file}: ${shown.length} captions`);
    for (const seed of [0, 1, 77]) {
      await page.fill("#seed", `${seed}`);
      await startRun(page, () => page.click("#run"));
      const wanted = native(file, seed);
      assert.equal(await digest(page), wanted.digest, `${file} ${seed}`);
      assert.equal(await page.getAttribute("#status", "class"), wanted.verdict === "PASS" ? "passed" : "failed");
    }
  }
  assertQuiet(seen);
  await page.close();
});

test("the report of a run is the same as the one from the command line", { skip }, async () => {
  const name = "paper/figure_7";
  const { page, seen } = await open(`scenario=${name}`);
  const data = (text) => ({ ...JSON.parse(text.match(/id="run">(.*?)<\/script>/s)[1]), replay: "" });
  const inner = await frame(page);
  const shown = await inner.evaluate(() => document.getElementById("run").textContent);
  const { page: written } = run("figure_7", `scenarios/${name}.json`);
  assert.deepEqual({ ...JSON.parse(shown), replay: "" }, data(readFileSync(written, "utf8")));
  const line = await page.textContent("#native code");
  const output = seaworthy(line.split(" ").slice(1));
  assert.match(output, /^PASS paper_figure_7/m, "the command that it shows repeats the run");
  assertQuiet(seen);
  await page.close();
});

test("an error is shown with its position, and the cursor moves there", { skip }, async () => {
  const { page, seen } = await open();
  await runText(page, '{\n  "name": "mine",\n  "nodes": 3,\n  "steps": [{ "slep": "1s" }]\n}');
  assert.match(await status(page), /^The scenario has an error/);
  assert.match(await page.textContent("#problems"), /^Line 4, column 15: .*slep/);
  assert.equal(await page.evaluate(() => document.activeElement.id), "text");
  const before = await page.$eval("#text", (box) => box.value.slice(0, box.selectionStart));
  assert.equal(before.split("\n").length, 4);
  assert.equal(before.split("\n").at(-1).length, 14);
  await page.fill("#seed", "many");
  await runText(page, { name: "mine", nodes: 3 });
  assert.match(await status(page), /^`many` is not a seed/i);
  await page.fill("#seed", "5");
  await runText(page, { name: "mine", nodes: 3, mutation: "no_such_bug" });
  assert.match(await page.textContent("#problems"), /no_such_bug/);
  await runText(page, { name: "mine", nodes: 3 });
  assert.match(await status(page), /^PASS · seed 0x5/);
  assertQuiet(seen);
  await page.close();
});

test("a link opens the same run at the same moment", { skip }, async () => {
  const { page, seen } = await open();
  const shared = { name: "shared", nodes: 4, steps: [{ sleep: "1s" }, { crash: "leader" }] };
  const text = `// Grüße\n${JSON.stringify(shared, null, 2)}`;
  await runText(page, text);
  await page.fill("#seed", "0xfedcba9876543210");
  await startRun(page, () => page.click("#run"));
  let inner = await frame(page);
  await inner.focus("#scrub");
  for (let press = 0; press < 7; press++) await inner.press("#scrub", "ArrowLeft");
  const moment = await selectedEvent(inner);
  assert.ok(moment > 1);
  const [link, wanted] = [await address(page), await digest(page)];
  assert.match(link, new RegExp(`&e=${moment}&`));
  assert.ok(link.length < 600, `${link.length} letters`);
  await page.close();
  const { page: other, seen: otherSeen } = await open(link.slice(1));
  assert.equal(await digest(other), wanted);
  assert.equal(await other.inputValue("#text"), text);
  inner = await frame(other);
  assert.equal(await selectedEvent(inner), moment);
  assert.equal(await address(other), link);
  // It also works in a tab that is already open, and a run that differs from the link's is reported.
  const forged = link.replace(/digest=./, "digest=g");
  await startRun(other, () => other.evaluate((hash) => (location.hash = hash), forged));
  assert.match(await status(other), /the link was made from a different run, with digest g/);
  assertQuiet(seen);
  assertQuiet(otherSeen);
  await other.close();
});

test("the content of a link is never treated as markup", { skip }, async () => {
  const hostile = "</script><script>alert(1)</script><img src=x onerror=alert(2)>";
  const { page, seen } = await open();
  await runText(page, { name: "mine", shows: hostile, nodes: 3, steps: [{ note: hostile }, { sleep: "1s" }] });
  const link = (await page.evaluate(() => location.hash)).slice(1);
  const bomb = "text=" + Buffer.from(await deflated("[".repeat(3 << 20))).toString("base64url");
  await page.close();
  const wrong = [
    [`seed=${encodeURIComponent(hostile)}`, /is not a seed/],
    [`scenario=${encodeURIComponent(hostile)}`, /There is no example scenario/],
    ["scenario=__proto__", /There is no example scenario/],
    ["text=%00%ff", /This link is damaged/],
    ["text=AAAA", /This link is damaged/],
    [bomb, /This link is damaged/],
    [`${link}&e=${encodeURIComponent(hostile)}&axis=${encodeURIComponent('"><img src=x>')}`, /^PASS/],
    [`digest=${encodeURIComponent(hostile)}`, /^PASS.*the link was made from a different run/],
  ];
  for (const [hash, answer] of wrong) {
    const { page: other, seen: all } = await open(hash);
    assert.match(await status(other), answer, hash.slice(0, 80));
    assert.equal(await other.$$eval("img", (images) => images.length), 0);
    if (hash.startsWith(link)) {
      const inner = await frame(other);
      assert.equal(await inner.textContent("#caption"), hostile);
      assert.equal(await inner.$$eval("img, script", (all) => all.length), 2);
    }
    assertQuiet(all);
    // The page still works.
    await startRun(other, () => other.click("#lessons button"));
    assert.match(await status(other), /^PASS/);
    await other.close();
  }
  assertQuiet(seen);
});

test("no other script can run, neither in the page nor in the report of a run", { skip }, async () => {
  const { page, seen } = await open();
  const [policy] = await page.$$eval("meta[http-equiv]", (all) => all.map((one) => one.content));
  assert.doesNotMatch(policy, /'unsafe-|https?:|\*/);
  for (const place of [page, await frame(page)]) {
    const refused = await place.evaluate(async () => {
      const violation = new Promise((done) => addEventListener("securitypolicyviolation", done, { once: true }));
      document.body.insertAdjacentHTML("beforeend", '<p onclick="alert(1)">');
      document.body.lastElementChild.click();
      return (await violation).violatedDirective;
    });
    assert.equal(refused, "script-src-attr");
  }
  assert.deepEqual(seen.dialogs, []);
  await page.close();
});

const deflated = async (text) =>
  new Response(new Blob([text]).stream().pipeThrough(new CompressionStream("deflate-raw"))).arrayBuffer();

test("a run that never ends can be stopped, and the page still works", { skip }, async () => {
  const { page, seen } = await open();
  const endless = { name: "endless", nodes: 9, events_max: 1e12, steps: [{ sleep: "100000s" }, { sleep: "100000s" }] };
  await page.evaluate(() => (document.getElementById("editor").open = true));
  await page.fill("#text", JSON.stringify(endless));
  await page.press("#text", "Control+Enter");
  await page.waitForFunction(() => /^Running … [1-9]/.test(document.getElementById("status").textContent));
  await page.click("#stop");
  assert.equal(await status(page), "Stopped.");
  await startRun(page, () => page.click("#lessons li:nth-child(2) button"));
  assert.match(await status(page), /^PASS/);
  assertQuiet(seen);
  await page.close();
});

test("an injected bug can be removed and put back, and a search finds a failing seed", { skip }, async () => {
  const { page, seen } = await open(BUG);
  assert.match(await status(page), /^BUG FOUND: violates commit_legality, as the scenario demands/);
  assert.match(await page.textContent("#injected"), /These servers have a bug on purpose: /);
  const original = await page.inputValue("#text");
  await startRun(page, () => page.click("#toggle-bug"));
  assert.match(await status(page), /^PASS/);
  assert.match(await page.textContent("#injected"), /The bug is removed/);
  const text = await page.inputValue("#text");
  assert.ok(!/"mutation"|"expect": \{ "violation/.test(text) && text.startsWith("// Figure 8"), text);
  await startRun(page, () => page.click("#toggle-bug"));
  assert.match(await status(page), /^BUG FOUND: violates commit_legality/);
  assert.equal(await page.inputValue("#text"), original);
  // Inject a bug into a scenario of our own, then search for a failing seed.
  await runText(page, { name: "mine", nodes: 3, steps: [{ sleep: "400ms" }, { crash: "leader" }, { sleep: "1s" }] });
  await startRun(page, () => page.selectOption("#bug", "vote_forgotten_on_step_down"));
  assert.match(await page.inputValue("#text"), /"mutation": ?"vote_forgotten_on_step_down"/);
  await runText(page, { name: "mine", nodes: 3, steps: [{ sleep: "170ms" }, { assert: "no_leader" }] });
  const from = Number(await page.inputValue("#seed"));
  await startRun(page, () => page.click("#search-seeds"));
  const found = Number(await page.inputValue("#seed"));
  assert.ok(found > from);
  assert.match(await status(page), /^FAIL expectation/);
  // An invalid seed is an error, and the seed after the last one is 0.
  await page.fill("#seed", "many");
  await startRun(page, () => page.click("#search-seeds"));
  assert.match(await status(page), /^`many` is not a seed/i);
  await runText(page, { name: "mine", nodes: 3, steps: [{ assert: { up: 2 } }] });
  await page.fill("#seed", `0x${"f".repeat(16)}`);
  await startRun(page, () => page.click("#search-seeds"));
  assert.equal(Number(await page.inputValue("#seed")), 0);
  // Putting a bug back keeps other edits.
  await startRun(page, () => page.click('#lessons [data-path="tour/07_the_same_with_a_bug.json"]'));
  await startRun(page, () => page.click("#toggle-bug"));
  await runText(page, (await page.inputValue("#text")).replace("All of them store the first command", "So it begins"));
  await startRun(page, () => page.click("#toggle-bug"));
  assert.match(await page.inputValue("#text"), /So it begins[^]*"mutation"|"mutation"[^]*So it begins/);
  // The bug of a scenario from a link can be put back as well.
  await runText(page, { name: "theirs", nodes: 3, mutation: "vote_forgotten_on_step_down", steps: [{ sleep: "1s" }] });
  const link = await address(page);
  await startRun(page, () => page.click("#lessons button"));
  await startRun(page, () => page.evaluate((hash) => (location.hash = hash), link));
  const whole = await page.inputValue("#text");
  await startRun(page, () => page.click("#toggle-bug"));
  assert.doesNotMatch(await page.inputValue("#text"), /mutation/);
  await startRun(page, () => page.click("#toggle-bug"));
  assert.equal(await page.inputValue("#text"), whole);
  // A panic is a violation, even if the scenario demands it.
  await startRun(page, () => page.selectOption("#library", "mutations/far_commit_panics.json"));
  await startRun(page, () => page.click("#search-seeds"));
  assert.match(await status(page), /^BUG FOUND: violates no_panic.* seed 0x1 /);
  assertQuiet(seen);
  await page.close();
});

test("typing during a run or a search does not affect it", { skip }, async () => {
  const { page, seen } = await open();
  const wrong = { name: "asked_for", nodes: 3, steps: [{ sleep: "170ms" }, { assert: "no_leader" }] };
  for (const button of ["run", "search-seeds"]) {
    await runText(page, wrong);
    const seed = Number(await page.inputValue("#seed"));
    await startRun(page, () =>
      page.evaluate((id) => {
        document.getElementById(id).click();
        document.getElementById("text").value = '{ "name": "typed", "nodes": 5 }';
      }, button),
    );
    const [found, shown] = [Number(await page.inputValue("#seed")), await status(page)];
    assert.ok(button === "run" ? found === seed : found > seed && /^FAIL expectation/.test(shown), shown);
    assert.equal(await page.getAttribute("iframe", "title"), "The run of asked_for");
    assert.equal(await page.inputValue("#text"), '{ "name": "typed", "nodes": 5 }');
    // The address keeps what was typed, and does not claim the digest of the run.
    const { page: other, seen: otherSeen } = await open((await page.evaluate(() => location.hash)).slice(1));
    assert.match(await status(other), /^PASS · .* records$/);
    assert.equal(await other.getAttribute("iframe", "title"), "The run of typed");
    assertQuiet(otherSeen);
    await other.close();
  }
  assertQuiet(seen);
  await page.close();
});

test("the address follows what is shown, and the back button restores the previous scenario", { skip }, async () => {
  const { page, seen } = await open();
  const inner = await frame(page);
  await inner.evaluate(async () => {
    const scrub = document.getElementById("scrub");
    for (let move = 0; move < 400; move++) {
      scrub.value = move % Number(scrub.max);
      scrub.dispatchEvent(new Event("input"));
      await new Promise(requestAnimationFrame);
    }
  });
  await pickLesson(page, "05");
  assert.match(await address(page), /^#scenario=tour\/05/);
  // Text that never ran is restored as well.
  await page.evaluate(() => (document.getElementById("editor").open = true));
  await page.fill("#text", '{ "name": "mine", "nodes": 2 }');
  await pickLesson(page, "03");
  await startRun(page, () => page.goBack());
  assert.equal(await page.inputValue("#text"), '{ "name": "mine", "nodes": 2 }');
  assert.equal(await page.getAttribute("iframe", "title"), "The run of mine");
  // A damaged link shows no run, and has its own entry in the history.
  const before = await address(page);
  await startRun(page, () => page.evaluate(() => (location.hash = "text=AAAA")));
  assert.match(await status(page), /This link is damaged/);
  assert.equal(await page.$("iframe"), null);
  assert.equal(await page.isVisible("#injected"), false);
  await startRun(page, () => page.goBack());
  assert.match(await status(page), /^PASS/);
  assert.equal(await address(page), before);
  assertQuiet(seen);
  await page.close();
});

test("the playground can be used with the keyboard and on a small screen", { skip }, async () => {
  const { page, seen } = await open("", { width: 1366, height: 650 });
  await page.focus("#next-seed");
  for (const seed of [1, 2, 3]) {
    await startRun(page, () => page.keyboard.press("Enter"));
    assert.equal(Number(await page.inputValue("#seed")), seed);
    assert.equal(await page.evaluate(() => document.activeElement.id), "next-seed");
  }
  // Seeds follow the rules of the command line: invalid ones are errors, and a commit hash stands for its first 64 bits.
  await page.fill("#seed", "-5");
  await startRun(page, () => page.click("#next-seed"));
  assert.match(await status(page), /^`-5` is not a seed/i);
  await page.fill("#seed", "1234567890".repeat(4));
  await startRun(page, () => page.click("#next-seed"));
  assert.equal(await page.inputValue("#seed"), "0x1234567890123457");
  await page.click("#editor summary");
  const { height } = await (await page.$("iframe")).boundingBox();
  assert.ok(height >= 400, `${height}`);
  assertQuiet(seen);
  await page.close();
});

test("a panic is reported as a panic and ends only its run", { skip }, async () => {
  const { page, seen } = await open("scenario=mutations/far_commit_panics");
  assert.match(await status(page), /^BUG FOUND: violates no_panic, as the scenario demands .* in a browser a panic ends the run/);
  const inner = await frame(page);
  assert.match(await inner.textContent("#wrong"), /Panicked at .*\.rs:\d+/);
  await startRun(page, () => page.click("#lessons button"));
  assert.match(await status(page), /^PASS/);
  assertQuiet(seen);
  await page.close();
});

test("a search that runs out of memory does not report a failing seed", { skip }, async () => {
  const first = () => {
    const breaks = `
      const instantiate = WebAssembly.instantiate;
      WebAssembly.instantiate = async (...of) => {
        const { exports } = await instantiate(...of);
        return { exports: { ...exports, fails() { throw new WebAssembly.RuntimeError("unreachable"); } } };
      };`;
    const Real = Blob;
    window.Blob = function (parts, options) {
      return new Real(options?.type === "text/javascript" ? [breaks, ...parts] : parts, options);
    };
  };
  const { page, seen } = await open("", { first });
  const seed = await page.inputValue("#seed");
  await startRun(page, () => page.click("#search-seeds"));
  assert.match(await status(page), /ran out of memory/);
  assert.equal(await page.inputValue("#seed"), seed);
  assertQuiet(seen);
  await page.close();
});

test("an accessibility checker finds no problems, and the page fits a phone", { skip }, async () => {
  for (const options of [{ scheme: "light" }, { scheme: "dark", width: 390, height: 800 }]) {
    const { page, seen } = await open(BUG, options);
    await page.evaluate(() => (document.getElementById("editor").open = true));
    assertQuiet(seen);
    assert.deepEqual(await accessibilityProblems(page), []);
    assert.deepEqual(await accessibilityProblems(await frame(page)), []);
    const [wide, seenWide] = await page.evaluate(() => [document.documentElement.scrollWidth, innerWidth]);
    assert.ok(wide <= seenWide, `${wide} of ${seenWide}`);
    await page.close();
  }
});
