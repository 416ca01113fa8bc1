// @ts-check
// What only whole programs have: stalls, and the lines that they print.
/* exported showsDisks, drawStalls, drawPrinted, drawOutput, describeStall */
/**
 * Each stall: its first record, its last or -1, whether it matters for the violation, its words and its frames.
 * @type {Array<{ begin: number, end: number, matters: boolean, words: string, frames: string }>}
 */
const stalls = [];
for (let row = 0; row < (data.program?.stalls.length ?? 0); row += 5) {
  const [begin, end, matters, words, frames] = data.program.stalls.slice(row, row + 5);
  stalls.push({ begin, end, matters: matters === 1, words: texts[words], frames: texts[frames] });
}
const showsDisks = data.program?.shows_disks ?? true;

/**
 * Draws each stall as a bar above its lane. Those that matter come first, so that their labels have room.
 * @param {number} first
 * @param {number} last
 */
function drawStalls(first, last) {
  const visible = stalls.filter(({ begin, end }) => begin <= last && (end < 0 || end >= first) && laneY.has(actor[begin]));
  visible.sort((one, other) => Number(other.matters) - Number(one.matters));
  for (const { begin, end, matters, words } of visible) {
    const [x, y] = [clampX(across(begin)), laneY.get(actor[begin]) - BAR / 2 - 7];
    const width = Math.max(clampX(end < 0 ? axis.width : across(end)) - x, 3);
    const shape = { class: classes("stall", matters && "matters"), x, y, width, height: 6, rx: 2, "data-record": begin };
    titled(make("rect", shape), sentenceOf(begin));
    const heights = [y - 10, y + BAR + 19];
    if (matters) flag(words, x, heights, "stall");
    else if (widthOf(words) <= width) label(words, [[x, heights[0]]], "stall");
  }
}

/**
 * Draws a tick below its lane for each printed line that has room.
 * @param {number} first
 * @param {number} last
 */
function drawPrinted(first, last) {
  const free = new Map();
  for (let record = first; data.program && record <= last; record++) {
    if (kind[record] !== KIND.printed) continue;
    const [x, y] = [across(record), laneY.get(actor[record]) + BAR / 2];
    if (!y || x < free.get(y)) continue;
    titled(make("rect", { class: "printed", x: x - 1, y, width: 3, height: 6, "data-record": record }), wordsOf(record));
    free.set(y, x + 5);
  }
}

/**
 * Returns the parts of a text about the stall that a record begins or ends: links to both, and its frames.
 * @param {number} record
 * @returns {(string | Node)[]}
 */
function describeStall(record) {
  const stall = stalls.find(({ begin, end }) => begin === record || end === record);
  if (!stall) return [];
  const at = (/** @type {number} */ other) => jump(other, `at ${time(when[other])}`);
  const how = kind[stall.end] === KIND.noted ? ", and ends " : ", and lasts until its node goes down ";
  const end = stall.end < 0 ? [", and lasts until the run ends"] : [how, at(stall.end)];
  return ["The stall begins ", at(stall.begin), ...end, ".", element("code", { class: "frames" }, stall.frames)];
}

/** The most lines in the log of an opaque server. */
const OUTPUT_MAX = 6;

/**
 * Fills the table of logs with a column for each node: the last lines that it has printed. A node whose death is the
 * violation comes first.
 * @param { { id: number }[] } lanes
 */
function drawOutput(lanes) {
  const dead = data.violations[0]?.property === "no_panic" ? data.violations[0].node : null;
  const shown = [...lanes].sort((one, other) => Number(other.id === dead) - Number(one.id === dead));
  const cells = shown.map(({ id }) => {
    const lines = [];
    for (let record = chosen.record; record >= 0 && lines.length < OUTPUT_MAX; record--) {
      if (kind[record] !== KIND.printed || actor[record] !== id) continue;
      lines.unshift(element("p", {}, jump(record, time(when[record])), " ", shortForm(textIndex[record])));
    }
    return element("td", {}, ...lines);
  });

  const names = shown.map(({ id }) => nameWithRole(id));
  byId("state-title").textContent = `What the nodes have printed until ${time(when[chosen.record])}`;
  byId("logs").classList.add("output");
  fillTable(byId("logs"), names, [element("tr", {}, ...cells)]);
}
