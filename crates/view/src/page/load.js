// @ts-check
// The latency of every call and the throughput over time, below the faults.
/* exported drawLoad, moveLoadCursor */
const loadPlot = byId("plot-of-calls");
/** The fewest calls that get the plot, and the width over which the throughput is counted. */
const PLOTTED_MIN = 30,
  BUCKET = 12;
/** The top and the bottom of each part of the plot. */
const FAULT_ROWS = [2, 20],
  LATENCY_ROWS = [46, 176],
  RATE_ROWS = [210, 278];

/** The width that the plot is drawn for, the end of its time axis, and the line of the selected moment. */
const load = { width: 0, nanos: 1, cursor: /** @type {Element | null} */ (null) };

const loadSpan = () => load.width - LEFT - RIGHT;
/** @param {number} nanos */
const acrossLoad = (nanos) => LEFT + clamp((nanos - when[0]) / load.nanos, 0, 1) * loadSpan();

/** Draws a line of the grid with its value. @type {(text: string, y: number) => void} */
function gridRow(text, y) {
  make("line", { class: "grid", x1: LEFT, x2: load.width - RIGHT, y1: y, y2: y }, loadPlot);
  write(text, LEFT - 8 - widthOf(text), y, "soft", loadPlot);
}

/** Returns 1, 2 or 5 times a power of ten, at least `value`. @param {number} value */
function roundUp(value) {
  const power = 10 ** Math.floor(Math.log10(value));
  return [1, 2, 5, 10].find((times) => times * power >= value) * power;
}

/** @param {number[]} leaders The records in which nodes become leader. */
function drawLoad(leaders) {
  if (calls.length < PLOTTED_MIN) return;
  byId("load").hidden = false;
  if (load.width === loadPlot.clientWidth) return;
  // What follows the last call is idle.
  const end = calls.reduce((latest, call) => Math.max(latest, when[Math.max(call.begin, call.end)]), 0);
  Object.assign(load, { width: loadPlot.clientWidth, nanos: Math.max(end - when[0], 1) });
  loadPlot.replaceChildren();
  drawLoadFaults(leaders);
  const every = roundUp(load.nanos / Math.max(loadSpan() / 90, 2));
  for (let nanos = Math.ceil(when[0] / every) * every; nanos <= end; nanos += every) {
    const [x, text] = [acrossLoad(nanos), rounded(nanos, every)];
    make("line", { class: "grid", x1: x, x2: x, y1: LATENCY_ROWS[0], y2: RATE_ROWS[1] + 4 }, loadPlot);
    if (x + widthOf(text) < load.width) write(text, x, RATE_ROWS[1] + 13, "soft", loadPlot);
  }
  drawLatencies();
  drawThroughput();
  load.cursor = make("line", { class: "moment now", y1: 0, y2: RATE_ROWS[1] }, loadPlot);
}

/** Shades the times with cut links or a missing node, and marks new leaders. @param {number[]} leaders */
function drawLoadFaults(leaders) {
  /** @type {(begin: number, end: number, y: number, height: number) => string} */
  const box = (begin, end, y, height) => {
    const [left, right] = [acrossLoad(when[begin]), acrossLoad(when[end < 0 ? count - 1 : end])];
    return `M${left.toFixed(1)},${y}H${Math.max(right, left + 1).toFixed(1)}v${height}H${left.toFixed(1)}z`;
  };
  const outages = stretches.flatMap((/** @type {any[]} */ list) =>
    list.flatMap((state, index) =>
      ["down", "paused"].includes(standing(state)) ? [{ begin: state.record, end: list[index + 1]?.record ?? -1 }] : [],
    ),
  );
  /** @type {(name: string, spans: Array<{ begin: number, end: number }>, y: number, height: number) => Element} */
  const shade = (name, spans, y, height) =>
    make("path", { class: name, d: spans.map(({ begin, end }) => box(begin, end, y, height)).join("") }, loadPlot);
  for (const [top, bottom] of [LATENCY_ROWS, RATE_ROWS]) shade("cut", [...bands, ...outages], top, bottom - top);
  shade("severance", bands, FAULT_ROWS[0], 5);
  shade("outage", outages, FAULT_ROWS[0] + 7, 5);
  const strokes = leaders.map((record) => `M${acrossLoad(when[record]).toFixed(1)},${FAULT_ROWS[1] - 4}v7`);
  make("path", { class: "moment leader", d: strokes.join("") }, loadPlot);
  write("faults", 8, 10, "soft", loadPlot);
}

/** Draws each call at its start, on a logarithmic scale. Calls at the same pixel share a dot. */
function drawLatencies() {
  const powers = calls.map((call) => Math.log10(Math.max(call.nanos, 1e3)));
  const low = Math.floor(powers.reduce((one, other) => Math.min(one, other)));
  const high = Math.max(Math.ceil(powers.reduce((one, other) => Math.max(one, other))), low + 1);
  const [top, bottom] = LATENCY_ROWS;
  const height = (/** @type {number} */ power) => bottom - ((power - low) / (high - low)) * (bottom - top);
  write("Latency, by the start of the call", LEFT, top - 12, "title", loadPlot);
  for (let power = low; power <= high; power += Math.ceil((high - low) / 6)) gridRow(roughly(10 ** power), height(power));
  const [unanswered, answered] = [new Set(), new Set()];
  calls.forEach((call, index) =>
    (call.hasResult ? answered : unanswered).add(
      `M${Math.round(acrossLoad(when[call.begin]))},${Math.round(height(powers[index]))}h0`,
    ),
  );
  for (const [name, dots] of Object.entries({ answered, unanswered }))
    make("path", { class: name, d: [...dots].join("") }, loadPlot);
}

function drawThroughput() {
  const buckets = new Array(Math.max(Math.min(Math.floor(loadSpan() / BUCKET), calls.length >> 2), 1)).fill(0);
  for (const call of calls)
    if (call.hasResult)
      buckets[Math.min(Math.floor(((when[call.end] - when[0]) / load.nanos) * buckets.length), buckets.length - 1)]++;
  const rates = buckets.map((amount) => (amount * buckets.length * 1e9) / load.nanos);
  const [most, [top, bottom]] = [roundUp(Math.max(...rates, 1e-3)), RATE_ROWS];
  write("Calls with a result, per second", LEFT, top - 12, "title", loadPlot);
  for (const share of [0, 0.5, 1]) gridRow((most * share).toLocaleString("en"), bottom - share * (bottom - top));
  const steps = rates.map((rate) => `V${(bottom - (rate / most) * (bottom - top)).toFixed(1)}h${loadSpan() / rates.length}`);
  make("path", { class: "rate", d: `M${LEFT},${bottom}${steps.join("")}` }, loadPlot);
}

/** @param {number} nanos */
function moveLoadCursor(nanos) {
  const x = `${Math.round(acrossLoad(nanos))}`;
  // Each change paints the dots again.
  if (load.cursor?.getAttribute("x1") !== x) for (const end of ["x1", "x2"]) load.cursor?.setAttribute(end, x);
}

loadPlot.addEventListener("click", ({ clientX }) => {
  visit(recordAtTime(when[0] + ((clientX - loadPlot.getBoundingClientRect().left - LEFT) / loadSpan()) * load.nanos));
});
