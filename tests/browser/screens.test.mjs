// Checks that reports and the playground are legible on three screens, light and dark.
// If SEAWORTHY_SCREENSHOTS names a directory, it gets a screenshot of each.
import assert from "node:assert/strict";
import { existsSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import { staleRead, stuckCluster } from "./failures.mjs";
import { legibilityProblems } from "./legibility.mjs";
import { assertQuiet, browserPath, close, folder, open, openPage, playground, press, redrawn } from "./support.mjs";
import { run, seaworthy } from "./support.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

const SCREENS = [
  { width: 1440, height: 900 },
  { width: 1024, height: 768 },
  { width: 390, height: 844 },
];
const MINIMAL = "docs/figure_8_story.json";
const directory = process.env.SEAWORTHY_SCREENSHOTS;

/** Returns the problems of a page whose diagram is in the frame `report`. */
async function problemsOf(page, report = page) {
  await redrawn(report);
  const problems = (await Promise.all(page.frames().map(legibilityProblems))).flat();
  // The explanation comes first. It shares the first screen with the history or the diagram, except on a phone.
  const isPhone = page.viewportSize().width < 600;
  const first = report.locator(isPhone ? "#why:visible, #diagram" : "#views > #history, #diagram").first();
  if ((await first.count()) === 0) return problems;
  const { y, height } = await first.boundingBox();
  return y + height > page.viewportSize().height ? [...problems, "the diagram is not on the first screen"] : problems;
}

async function checkScreens(name, page, report = page) {
  for (const screen of SCREENS) {
    await page.setViewportSize(screen);
    for (const colorScheme of ["light", "dark"]) {
      await page.emulateMedia({ colorScheme });
      const problems = await problemsOf(page, report);
      const file = `${name}-${screen.width}-${colorScheme}.png`;
      if (directory) await page.screenshot({ path: join(directory, file), fullPage: true });
      assert.deepEqual(problems, [], file);
    }
  }
}

for (const [name, file] of [
  ["first-scenario", "scenarios/leader_disconnect_reconnect_5.json"],
  ["minimal-reproduction", MINIMAL],
  ["long-run", "scenarios/mit/kv_many_partitions_4a.json"],
]) {
  test(`the report of the ${name} is legible on every screen, also when zoomed in`, { skip }, async () => {
    const { page, seen } = await open(run(name, file).page, SCREENS[0]);
    await checkScreens(name, page);
    for (const screen of [SCREENS[2], SCREENS[0]]) {
      await page.setViewportSize(screen);
      await press(page, "l", "+", "+", "+", "+", "ArrowLeft");
      assert.deepEqual(await problemsOf(page), [], `zoomed in at ${screen.width}`);
    }
    assertQuiet(seen);
    await page.close();
  });
}

for (const [name, find] of [
  ["stuck-cluster", stuckCluster],
  ["stale-read", staleRead],
]) {
  test(`the report of the ${name} is legible on every screen`, { skip }, async () => {
    const { page, seen } = await open(find().page, SCREENS[0]);
    await checkScreens(name, page);
    assertQuiet(seen);
    await page.close();
  });
}

test("the pages of a history and of a campaign are legible on every screen", { skip }, async () => {
  const [history, campaign] = [join(folder, "history.html"), join(folder, "campaign.html")];
  seaworthy(["check-history", "tests/histories/lost_update.ndjson", "--html", history], [1]);
  const search = ["fuzz", "--seed", "3", "--runs", "60", "--max-fail", "60", "--mutation", "commit_not_capped"];
  seaworthy([...search, "--no-shrink", "--capsules", join(folder, "kinds"), "--html", campaign], [1]);
  for (const [name, path] of Object.entries({ history, campaign })) {
    const { page, seen } = await openPage(SCREENS[0]);
    await page.goto(`file://${path}`);
    await checkScreens(name, page);
    assertQuiet(seen);
    await page.close();
  }
});

test("on a phone the zoom buttons follow the diagram, and no selected message or time is cut off", { skip }, async () => {
  const { page, seen } = await open(run("phone", "scenarios/mutations/read_before_applied.json").page, SCREENS[2]);
  const boxOf = (selector) => page.locator(selector).boundingBox();
  const chart = await boxOf("#chart");
  assert.ok((await boxOf("#in")).y - chart.y - chart.height < 100);
  await press(page, "Home", "l");
  for (let event = 0; event < 25; event++) {
    await press(page, "ArrowRight");
    assert.ok(await page.$eval("#readout", (it) => it.scrollWidth <= it.clientWidth && it.scrollHeight <= it.clientHeight));
    assert.doesNotMatch((await page.locator("#picture text.selected").allTextContents()).join(), /…/);
  }
  assert.ok(await page.$eval("#wrong pre", (it) => it.scrollWidth <= it.clientWidth));
  const edge = await boxOf("#history .scrolls");
  const counts = new Set();
  for (let left = 0; left > -150; left -= 15) {
    await page.$eval("#history .scrolls", (it, left) => (it.scrollLeft = left), left);
    await redrawn(page);
    const times = await page.locator("#history .scrolls text.soft:visible").all();
    const boxes = await Promise.all(times.map((time) => time.boundingBox()));
    const shown = boxes.filter(({ x, width }) => x + width > edge.x + 1 && x < edge.x + edge.width - 1);
    for (const { x, width } of shown) assert.ok(x >= edge.x - 1 && x + width <= edge.x + edge.width + 1, `at ${left}`);
    counts.add(shown.length);
  }
  assert.ok(counts.has(1) && counts.has(2), `${[...counts]}`);
  assertQuiet(seen);
  await page.close();
});

test("the help opens at its beginning, also the second time", { skip }, async () => {
  const { page } = await open(run("help", MINIMAL).page, { width: 1280, height: 500 });
  for (let time = 0; time < 2; time++) {
    await page.click("#help-open");
    assert.deepEqual(await page.$eval("#help", (it) => [it.scrollTop, it.scrollHeight > it.clientHeight]), [0, true]);
    await page.click("#help button");
  }
  await page.close();
});

test("the playground is legible on every screen", { skip: skip || (!existsSync(playground) && "it is not built") }, async () => {
  const { page, seen } = await openPage(SCREENS[0]);
  await page.goto(`file://${playground}`);
  const report = await (await page.waitForSelector("iframe")).contentFrame();
  await report.waitForSelector("#picture .lane-name");
  await checkScreens("playground", page, report);
  assertQuiet(seen);
  await page.close();
});

test("each check finds its defect, and every term has a legible colour", { skip }, async () => {
  const { page } = await open(run("defects", MINIMAL).page);
  for (const [content, wanted] of [
    [".lane-name { translate: 30px } .on-role { translate: -40px }", /^overlap: node 0 \| /],
    ["#details { margin-top: -20px }", /^overlap: Node \d committed/],
    ["#summary { font-size: 10.5px }", /^too small: Rule/],
    ["#picture { scale: 0.9 }", /^too small: node 0/],
    // 4.48 to 1.
    ["#summary { color: #777777 }", /^low contrast: Rule/],
    ["#finding { opacity: 0.5 }", /^low contrast: Rule/],
    [".role.leader { fill: #99bbff }", /^low contrast: leader/],
    [".halo { fill: #aaaaaa }", /^low contrast: 0ms/],
    ["#finding { width: 200vw }", /^wider than/],
    ["#finding { height: 90vh }", /first screen$/],
  ]) {
    const style = await page.addStyleTag({ content });
    const problems = await problemsOf(page);
    assert.ok(problems.some((problem) => wanted.test(problem)), `${content}: ${problems}`);
    await style.evaluate((element) => element.remove());
  }
  await page.$eval(".legend .durable", (entry) => {
    for (let term = 0; term < 8; term++)
      entry.after(Object.assign(entry.cloneNode(true), { className: `entry durable t${term}` }));
  });
  for (const colorScheme of ["light", "dark"]) {
    await page.emulateMedia({ colorScheme });
    assert.deepEqual(await problemsOf(page), []);
  }
  await page.close();
});
