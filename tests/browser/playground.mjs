// Helpers for the tests of the playground: open it, start runs, and read their results.
import { existsSync } from "node:fs";
import { addressOf, browserPath, openPage, playground } from "./support.mjs";

const build = "cargo xtask playground";
export const skip = !browserPath
  ? "no browser found: install chromium, or set SEAWORTHY_BROWSER to one"
  : existsSync(playground)
    ? false
    : `the playground is not built yet: ${build}`;

export const BUG = "scenario=tour/07_the_same_with_a_bug";

/** Opens the playground and waits for its first run. */
export async function open(hash = "", options = {}) {
  const { page, seen } = await openPage(options);
  await page.goto(`file://${playground}${hash && `#${hash}`}`);
  await runEnded(page);
  return { page, seen };
}

export const address = async (page) => addressOf(page, await frame(page));

/** Waits until a run has ended or was refused. */
export async function runEnded(page) {
  await page.waitForFunction(() => /^(passed|failed)$/.test(document.getElementById("status").className));
  if (await page.$("iframe")) await (await frame(page)).waitForSelector("#picture .lane-name");
}

export const frame = async (page) => (await page.waitForSelector("iframe")).contentFrame();
export const status = (page) => page.textContent("#status");
export const digest = async (page) => (await status(page)).match(/digest ([0-9a-f]{16})/)?.[1];

/** Does something that starts a new run, and waits for that run. */
export async function startRun(page, action) {
  await page.evaluate(() => (document.getElementById("status").className = ""));
  await action();
  await runEnded(page);
}

export async function runText(page, text) {
  await page.evaluate(() => (document.getElementById("editor").open = true));
  await page.fill("#text", typeof text === "string" ? text : JSON.stringify(text));
  await startRun(page, () => page.press("#text", "Control+Enter"));
}

export const pickLesson = (page, name) => startRun(page, () => page.click(`#lessons [data-path^="tour/${name}"]`));
