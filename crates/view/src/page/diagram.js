// The diagram: its layout, the rows above the lanes, and the lines across them. Draws only what is visible.
/** The heights of a lane's bar, of the ruler, and of a row of text. */
const BAR = 18,
  RULER = 24,
  ROW = 20;

/** The selection: a record, the record since which changes are marked, and what is hidden. */
const chosen = { record: 0, since: null, past: null };
const filter = { groups: new Set(GROUPS.map(([name]) => name)), hidden: new Set(), term: null };

/** The middle of each visible lane, by process. */
const laneY = new Map();

/** Returns the height of a lane. A few lanes have more room for the labels of arrows. */
function laneHeight(process) {
  const lanes = data.nodes + data.clients.length - filter.hidden.size;
  if (!isNode(process)) return 36;
  return lanes <= 2 ? 110 : lanes <= 3 ? 88 : lanes <= 5 && axis.width > 600 ? 58 : 44;
}

/** Places the lanes, and returns where they end. */
function placeLanes() {
  laneY.clear();
  let y = RULER + ROW * (data.bands.length > 0 ? 2 : 1) + (explained.length > 0 ? 32 : 20);
  for (const process of [...nodes.keys(), ...data.clients].filter((process) => !filter.hidden.has(process))) {
    if (laneY.size > 0) y += laneHeight(process);
    laneY.set(process, y);
    take(0, y - BAR / 2, axis.width, BAR);
  }
  return y + (explained.length > 0 ? 32 : 20);
}

function draw() {
  axis.width = Math.max(picture.clientWidth, 200);
  taken = [];
  const bottom = placeLanes();
  const height = bottom + (ROW + 2) * (Math.min(broken.length, 1) + (sooner ? 1 : 0));
  picture.style.height = `${height}px`;
  // The new height may have added a scroll bar.
  axis.width = Math.max(picture.clientWidth, 200);
  picture.replaceChildren();
  labels = make("g", { class: "labels" });
  definitions(height);
  const [first, last] = seen();
  drawBands(bottom);
  drawRuler(bottom);
  if (chapters.length > 0) drawChapters();
  else drawSteps(first, last);
  drawArrows(first, last);
  drawMoments(bottom, height);
  drawLanes(first, last);
  drawCalls(first, last);
  drawDot();
  drawNumbers();
  labelDecisiveArrows(arrows);
  drawMarks(first, last);
  labelArrows();
  picture.append(labels);
  const range = `${time(when[first] ?? 0)} to ${time(when[last] ?? 0)}`;
  picture.setAttribute("aria-label", `${many(laneY.size, "lane")}, ${range}, ${many(arrows.length, "message")}`);
}

/** Defines hatchings, arrowheads and the area of arrows. */
function definitions(height) {
  const all = make("defs", {});
  make("rect", { x: LEFT, width: plotWidth(), height }, make("clipPath", { id: "plot" }, all));
  for (const [name, colour] of Object.entries({ down: "var(--down)", paused: "var(--follower)" })) {
    const tile = { width: 6, height: 6, patternUnits: "userSpaceOnUse", patternTransform: "rotate(45)" };
    const pattern = make("pattern", { id: `hatch-${name}`, ...tile }, all);
    make("rect", { width: 6, height: 6, fill: "var(--paper)" }, pattern);
    make("rect", { width: 2, height: 6, fill: colour, opacity: 0.4 }, pattern);
  }
  const head = { refX: 6, refY: 3.5, markerWidth: 7, markerHeight: 7, orient: "auto", markerUnits: "userSpaceOnUse" };
  for (const [name] of GROUPS)
    make("path", { d: "M0,0L7,3.5L0,7z", fill: `var(--${name})` }, make("marker", { id: `head-${name}`, ...head }, all));
}

/** Draws partitions and cuts across all lanes, with a description. */
function drawBands(bottom) {
  const y = RULER + ROW;
  if (data.bands.length > 0) write("network", 8, y + ROW / 2, "soft");
  for (const { begin, end: over, text } of bands) {
    const [start, end] = [across(begin), over < 0 ? axis.width : across(over)];
    if (end < LEFT || start > axis.width - RIGHT) continue;
    const x = clampX(start);
    const width = Math.max(clampX(end) - x - 2, 2);
    titled(make("rect", { class: "cut", x, y, width, height: bottom - y, rx: 3 }), texts[text]);
    const words = [texts[text], texts[text].split(" ")[0]].find((words) => widthOf(words) + 8 <= width);
    if (!words) continue;
    // Bands can overlap, so a label moves right until it is free.
    const length = (width - widthOf(words) - 8) / 20 + 1;
    label(words, Array.from({ length }, (_, index) => [x + 4 + 20 * index, y + ROW / 2]), "cut-label");
  }
}

/** Draws the times. That of the selected event comes first, so it always has room. */
function drawRuler(bottom) {
  write("time", 8, RULER / 2, "soft");
  if (isVisible(chosen.record)) flag(time(when[chosen.record]), across(chosen.record), [RULER / 2], "now");
  for (const [units, text] of ticks(axis.first, axis.last)) {
    const x = acrossOf(units);
    make("line", { class: "grid", x1: x, x2: x, y1: 6, y2: bottom });
    label(text, [[x + 4, RULER / 2]], "soft");
  }
}

/** Draws the steps of the scenario that have room. */
function drawSteps(first, last) {
  write("steps", 8, RULER + ROW / 2, "soft");
  const captions = new Set(data.captions.filter((_, index) => index % 2 === 0));
  let free = LEFT;
  for (let record = first; record <= last && free < axis.width; record++) {
    if (kind[record] !== KIND.marked || captions.has(record) || across(record) < free) continue;
    const x = across(record);
    // The arguments of a condition are in the tooltip.
    const words = shortened(wordsOf(record).replace(/:[{[].*/, "…"), Math.min(260, axis.width - x - 14));
    titled(make("circle", { class: "step", cx: x, cy: RULER + ROW / 2, r: 3, "data-record": record }), wordsOf(record));
    if (words.length > 8 || words === wordsOf(record)) label(words, [[x + 7, RULER + ROW / 2]], "soft");
    free = x + widthOf(words) + 20;
  }
}

const isVisible = (record) => count > 0 && unit(record) >= axis.first && unit(record) <= axis.last;
const violationTitle = (property) => (property === "no_verdict" ? "No verdict" : `Violation of ${property}`);
const violationLabel = (violation) => violationTitle(violation.property).toLowerCase();
const NO_RETURN = "point of no return";

/** Draws the violations, the point of no return and the selected moment. */
function drawMoments(bottom, height) {
  const moment = (record, name, words) => {
    if (!isVisible(record)) return;
    const x = across(record);
    make("line", { class: `moment ${name}`, x1: x, x2: x, y1: words ? RULER + ROW : 3, y2: words ? height - 4 : bottom });
    if (words) flag(words, x, [height - 13, bottom + 9], name);
  };
  moment(chosen.record, "now");
  for (const violation of broken) moment(violation.index, "broken", violationLabel(violation));
  if (sooner) moment(sooner.index, "sooner", NO_RETURN);
}

/** Marks the selected event on its lane. */
function drawDot() {
  const y = laneY.get(actor[chosen.record]);
  if (y && isVisible(chosen.record)) make("circle", { class: "dot", cx: across(chosen.record), cy: y + BAR / 2 + 1, r: 4.5 });
}
