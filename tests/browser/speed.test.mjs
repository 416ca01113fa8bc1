// Measures how long it takes to write, open and navigate the report of a long run. Run it on an otherwise idle machine.
import assert from "node:assert/strict";
import { writeFileSync } from "node:fs";
import { join } from "node:path";
import { after, test } from "node:test";
import {
  assertQuiet,
  browserPath,
  close,
  folder,
  open,
  press,
  randomNumbers,
  run,
  scenario,
  seaworthy,
} from "./support.mjs";
import { compareState } from "./state.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

test("a report of 300,000 records is written, opened and navigated fast enough", { skip }, async (t) => {
  const file = scenario("long", {
    name: "long",
    nodes: 5,
    workload: { clients: 8, operations: 700, keys: 5 },
    network: { loss: "1%" },
    steps: [
      { sleep: "3s" },
      { crash: "leader" },
      { sleep: "4s" },
      { restart: "all" },
      {
        partition: [
          [0, 1],
          [2, 3, 4],
        ],
      },
      { sleep: "3s" },
      "heal",
      { await_clients: { within: "600s" } },
    ],
  });
  const { trace, records } = run("long", file);
  assert.ok(records.length >= 300000, `${records.length} records`);
  const path = join(folder, "long.html");
  // Other processes only ever add time, so the best of three is closest to the real cost.
  let [written, took] = [Infinity, Infinity];
  let opened;
  for (let attempt = 0; attempt < 3; attempt++) {
    await opened?.page.close();
    const began = performance.now();
    writeFileSync(path, seaworthy(["show", trace, "--format", "html"]));
    written = Math.min(written, performance.now() - began);
    opened = await open(path);
    took = Math.min(took, opened.took);
  }
  const { page, seen } = opened;
  const memory = await page.evaluate(() => performance.memory.usedJSHeapSize);
  await press(page, "0", "n");
  const frames = await page.evaluate(async () => {
    const times = [];
    const frame = () => new Promise((done) => requestAnimationFrame(done));
    const keys = ["+", "+", "+", "+", "ArrowRight", "ArrowRight", "l", "-", "f", "-", "-", "f", "End", "Home"];
    for (let round = 0; round < 4; round++) {
      for (const key of keys) {
        dispatchEvent(new KeyboardEvent("keydown", { key, shiftKey: false }));
        await frame();
        const began = performance.now();
        await frame();
        times.push(performance.now() - began);
      }
    }
    return times.sort((one, other) => one - other);
  });
  await press(page, "0", "Home", "l", "l", "Space");
  const gaps = await page.evaluate(async () => {
    const times = [];
    while (times.length < 200) times.push(await new Promise(requestAnimationFrame));
    return times.slice(1).map((time, frame) => time - times[frame]);
  });
  await press(page, "Space");
  const summary =
    `${records.length} records: written in ${Math.round(written)} ms, drawn ${Math.round(took)} ms after opening, ` +
    `${Math.round(memory / 1e6)} MB of memory, ${Math.round(frames[frames.length >> 1])} ms per frame (median), ` +
    `${Math.round(frames.at(-1))} ms at most, ${Math.round(Math.max(...gaps))} ms at most between two frames of play`;
  t.diagnostic(summary);
  const slow = Number(process.env.SEAWORTHY_BROWSER_SLOW ?? 1);
  assert.ok(written < 1000 * slow, summary);
  assert.ok(took < 2000 * slow, summary);
  assert.ok(frames[frames.length >> 1] < 50 * slow, summary);
  assert.ok(Math.max(...gaps) < 100 * slow, summary);
  const draw = randomNumbers(11);
  for (let moment = 0; moment < 5; moment++) await compareState(page, trace, 1 + draw(records.length));
  assertQuiet(seen);
  await page.close();
});
