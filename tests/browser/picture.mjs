// Writes the picture of a report that the README shows.
import { join } from "node:path";
import { after, test } from "node:test";
import { assertQuiet, close, found, open, root } from "./support.mjs";

after(close);

test("the picture of the README is written", async () => {
  const { page, seen } = await open(found("stale_term_votes_counted").page, { width: 1440, height: 900 });
  const { y } = await page.locator("#cluster").boundingBox();
  await page.screenshot({ path: join(root, "docs/report.png"), clip: { x: 0, y: 0, width: 1440, height: y - 4 } });
  assertQuiet(seen);
});
