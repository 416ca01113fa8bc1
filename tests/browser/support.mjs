// Helpers for the browser tests: run the program, read its traces, and open pages while recording what they do.
import assert from "node:assert/strict";
import { execFileSync, spawnSync } from "node:child_process";
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from "node:fs";
import { createRequire } from "node:module";
import { tmpdir } from "node:os";
import { basename, join } from "node:path";
import { chromium, firefox } from "playwright-core";

export const root = new URL("../..", import.meta.url).pathname;
export const program = process.env.SEAWORTHY ?? join(root, "target/release/seaworthy");
export const playground = process.env.SEAWORTHY_PLAYGROUND ?? join(root, "playground.html");
export const folder = mkdtempSync(join(tmpdir(), "seaworthy-pages-"));

/** Runs the program and returns its output. It must exit with one of these codes. */
export function seaworthy(args, codes = [0]) {
  const done = spawnSync(program, args, { encoding: "utf8", maxBuffer: 1 << 30, cwd: root });
  if (!codes.includes(done.status)) throw new Error(`${args.join(" ")}: ${done.status}\n${done.stderr}`);
  return done.stdout;
}

/** Runs a scenario. Returns the paths of its trace and its HTML report, and the lines of the trace. */
export function run(name, scenario, codes = [0]) {
  const [trace, page] = [join(folder, `${name}.ndjson`), join(folder, `${name}.html`)];
  seaworthy(["--quiet", "run", scenario, "--view", "none", "--trace", trace, "--html", page], codes);
  return { trace, page, ...read(trace) };
}

/** Returns the header, the records and the end of a trace. */
export function read(trace) {
  const lines = readFileSync(trace, "utf8")
    .trim()
    .split("\n")
    .map((line) => JSON.parse(line));
  return { header: lines[0], records: lines.slice(1, -1), end: lines.at(-1).end };
}

/** Writes a scenario to a file and returns its path. */
export function scenario(name, value) {
  const path = join(folder, `${name}.json`);
  writeFileSync(path, JSON.stringify(value));
  return path;
}

/** Searches for an injected bug. Returns the paths of its capsule, of the report beside it, and of the campaign's page. */
export function found(mutation, where = ["--mutation", mutation]) {
  const [capsules, campaign] = [join(folder, `capsules of ${mutation}`), join(folder, `campaign_${mutation}.html`)];
  const search = ["fuzz", "--seed", "2", "--runs", "5000", ...where, "--format", "json"];
  const capsule = JSON.parse(seaworthy([...search, "--capsules", capsules, "--html", campaign], [1])).runs[0].capsule.file;
  return { capsule, page: capsule.replace(/json$/, "html"), campaign };
}

// The headless shell is the same engine without a window, and needs a third less time.
const paths = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"].map((name) => `/usr/bin/${name}`);
export const browserPath = process.env.SEAWORTHY_BROWSER ?? paths.find(existsSync);
const isFirefox = basename(browserPath ?? "").startsWith("firefox");

let browser = null;

const launchChromium = () =>
  chromium.launch({
    executablePath: browserPath,
    // Browsers ignore very frequent changes of the address. Playwright turns that protection off; the tests need it.
    ignoreDefaultArgs: ["--disable-ipc-flooding-protection"],
    args: [
      "--no-sandbox",
      "--disable-gpu",
      "--disable-quic",
      "--no-first-run",
      "--disable-background-networking",
      "--disable-component-update",
      "--disable-sync",
      "--enable-precise-memory-info",
    ],
  });

// This channel drives an unpatched Firefox, through WebDriver BiDi.
const launchFirefox = () =>
  firefox.launch({
    channel: "moz-firefox",
    executablePath: browserPath,
    firefoxUserPrefs: {
      "network.dns.disabled": true,
      "network.captive-portal-service.enabled": false,
      "network.connectivity-service.enabled": false,
      "datareporting.policy.dataSubmissionEnabled": false,
      "datareporting.healthreport.uploadEnabled": false,
      "toolkit.telemetry.enabled": false,
    },
  });

/** Opens a new page that runs `first` before any other script. Also returns its requests, errors and dialogs. */
export async function openPage({ scheme = "light", width = 1400, height = 1000, first = null } = {}) {
  browser ??= await (isFirefox ? launchFirefox() : launchChromium());
  const page = await browser.newPage({ viewport: { width, height }, colorScheme: scheme });
  if (first) await page.addInitScript(first);
  const seen = { requests: [], errors: [], dialogs: [] };
  page.on("request", (request) => seen.requests.push(request.url()));
  page.on("console", (message) => ["error", "warning"].includes(message.type()) && seen.errors.push(message.text()));
  page.on("pageerror", (error) => seen.errors.push(String(error)));
  page.on("dialog", (dialog) => (seen.dialogs.push(dialog.message()), dialog.dismiss()));
  return { page, seen };
}

export async function open(file, { hash = "", ...options } = {}) {
  const { page, seen } = await openPage(options);
  const began = performance.now();
  await page.goto(`file://${file}${hash}`);
  await page.waitForFunction(() => document.querySelectorAll("#picture .lane-name").length > 0);
  const took = performance.now() - began;
  return { page, seen, took };
}

export const close = () => browser?.close();

/** Returns the number of the selected event. */
export const selectedEvent = async (page) => {
  await redrawn(page);
  return Number((await page.textContent("#event-title")).match(/^Record (\d+) of/)[1]);
};

/** Waits until the address names the event that is selected in the page or in its frame, and returns the address. */
export async function addressOf(page, frame = page) {
  const event = await selectedEvent(frame);
  await page.waitForFunction((wanted) => location.hash.includes(`e=${wanted}&`), event);
  return page.evaluate(() => location.hash);
}

/** Waits until the page has been redrawn. */
export const redrawn = (page) =>
  page.evaluate(() => new Promise((done) => requestAnimationFrame(() => requestAnimationFrame(done))));

export async function press(page, ...keys) {
  for (const key of keys) {
    await page.keyboard.press(key);
    await redrawn(page);
  }
}

/** Runs in a page, as `first`. Replaces the clipboard, which needs a permission, by `window.copied`. */
export function recordCopies() {
  const writeText = async (text) => void (window.copied = text);
  Object.defineProperty(navigator, "clipboard", { value: { writeText } });
}

/** Returns the problems that an accessibility checker finds in a page or in a frame of it. */
export async function accessibilityProblems(page) {
  const axe = readFileSync(createRequire(import.meta.url).resolve("axe-core/axe.min.js"), "utf8");
  await page.evaluate(`${axe}; null`);
  const { violations } = await page.evaluate("axe.run(document, { iframes: false })");
  return violations.map(
    ({ id, nodes }) => `${id}: ${nodes.map((node) => `${node.html} ${node.any[0]?.message}`).join("\n")}`,
  );
}

/** Returns a generator of pseudorandom numbers. The same seed gives the same numbers. */
export function randomNumbers(seed) {
  let state = seed;
  return (below) => {
    state = (Math.imul(state, 1664525) + 1013904223) >>> 0;
    return Math.floor((state / 2 ** 32) * below);
  };
}

/** Asserts that the page requested only itself and reported no errors. Its embedded parts have `blob:` addresses. */
export function assertQuiet(seen) {
  assert.deepEqual(seen.errors, []);
  assert.deepEqual(seen.dialogs, []);
  const requests = seen.requests.filter((address) => !address.startsWith("blob:"));
  // Firefox does not report the request for a file.
  assert.equal(requests.length, isFirefox ? 0 : 1, requests.join("\n"));
}
