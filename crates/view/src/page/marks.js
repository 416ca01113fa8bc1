// @ts-check
// The marks below the lanes: commits, truncations, reads and their results, and nodes that stop.
/* exported drawMarks, explainMarks */
const DIAMOND = "m0,-4l4,4l-4,4l-4,-4z",
  SALTIRE = "m-3,-3l6,6m0,-6l-6,6";
/** @type {Map<number, { style: string, shape: string, legend: string }>} By kind of record, the rarest first. */
const MARKS = new Map([
  [KIND.stopped, { style: "broken", shape: "m-3,-3h6v6h-6z", legend: "■ stops" }],
  [KIND.truncated, { style: "broken", shape: "m0,-4l4,7h-8z", legend: "▲ truncation" }],
  [KIND["read refused"], { style: "read open", shape: SALTIRE, legend: "✕ read refused" }],
  [KIND["read served"], { style: "read", shape: DIAMOND, legend: "◆ read served" }],
  [KIND["read asked"], { style: "read hollow", shape: DIAMOND, legend: "◇ read asked" }],
  [KIND.committed, { style: "snapshot open", shape: "m-4,0l3,3l5,-7", legend: "✓ commit" }],
]);
/** The width that a mark needs. */
const MARK_ROOM = 9;

function explainMarks() {
  for (const [own, { legend }] of MARKS) if (kind.includes(own)) byId("undrawn").before(element("span", {}, legend));
}

/**
 * Returns the visible records of a kind, or none if they are too dense.
 * @type {(own: number, first: number, last: number) => number[]}
 */
function recordsOfKind(own, first, last) {
  const part = kind.subarray(first, last + 1);
  const found = [];
  for (let at = part.indexOf(own); at >= 0; at = part.indexOf(own, at + 1)) {
    if (found.push(first + at) > plotWidth() / MARK_ROOM) return [];
  }
  return found.filter((record) => laneY.has(actor[record]));
}

/** Draws the marks. Those of decisive events have their words beside them. @type {(first: number, last: number) => void} */
function drawMarks(first, last) {
  for (const [own, { style, shape }] of MARKS) {
    for (const record of recordsOfKind(own, first, last).reverse()) {
      const [x, y] = [across(record), laneY.get(actor[record]) + BAR / 2 + 8];
      titled(make("path", { class: `mark ${style}`, d: `M${x},${y}${shape}`, "data-record": record }), sentenceOf(record));
      const beside = [y + 1, y - BAR - 18, y + 18].flatMap((height) => [
        [x + 8, height],
        [x - 8, height, "end"],
      ]);
      if (explainedAt(record)?.isDecisive) label(wordsOf(record), beside, `message ${style.split(" ")[0]}`);
    }
  }
}
