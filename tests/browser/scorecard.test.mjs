// Tests the chart of a scorecard in windows of several widths.
import assert from "node:assert/strict";
import { join } from "node:path";
import { after, test } from "node:test";
import { browserPath, close, folder, openPage, seaworthy } from "./support.mjs";

const skip = browserPath ? false : "no browser found: install chromium, or set SEAWORTHY_BROWSER to one";
after(close);

test("the chart of a scorecard shows all its figures legibly, without scrolling sideways", { skip }, async () => {
  const path = join(folder, "chart.svg");
  seaworthy(["score", "--no-run", "--load", "docs/scorecard/raft-rs.json", "--svg", path]);
  const figures = [];
  for (const width of [390, 1024, 1400]) {
    const { page } = await openPage({ width, height: 844 });
    await page.goto(`file://${path}`);
    const [chart, ...texts] = await page.evaluate(() =>
      [...document.querySelectorAll("svg, text")].map((it) => ({ text: it.textContent, ...it.getBoundingClientRect().toJSON() })),
    );
    const shown = texts.filter(({ height }) => height > 0);
    assert.ok(chart.right <= width);
    for (const { text, right, bottom, height } of shown) assert.ok(right <= width && bottom <= chart.bottom && height > 11, text);
    figures.push(shown.flatMap(({ text }) => (/^\d/.test(text) ? [text] : [])).sort());
    await page.close();
  }
  assert.ok(figures[0].length > 50);
  assert.deepEqual(figures[0], figures[2]);
});
