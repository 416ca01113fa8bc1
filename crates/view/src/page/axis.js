// The horizontal axis: virtual time or the order of events, and its visible part.
// The diagram, the overview and the slider all use it.
const LEFT = data.roles ? 100 : 68,
  RIGHT = 12;

const axis = {
  mode: "time",
  /** The visible part, in nanoseconds or places. */
  first: 0,
  last: 1,
  width: 800,
};

/** The places that a record takes on the axis of events. Bookkeeping takes one, and the events of the explanation take more. */
const PLACES = 8;
const places = new Int32Array(count);
for (const { last, isDecisive } of explained) if (last + 1 < count) places[last + 1] = isDecisive ? 5 * PLACES : 2 * PLACES;
for (let record = 1; record < count; record++) places[record] += places[record - 1] + (isMinor(record) ? 1 : PLACES);

const unit = (record) => (axis.mode === "time" ? when[record] : places[record]);
const whole = () => [unit(0) ?? 0, unit(count - 1) ?? 0];
const spanMin = () => (axis.mode === "time" ? 1000 : 4 * PLACES);
const plotWidth = () => axis.width - LEFT - RIGHT;
const clampX = (x) => clamp(x, LEFT, axis.width - RIGHT);

/** Returns the whole run with a margin: the range of the overview and the slider, and the most that the diagram shows. */
function extent() {
  const [begin, end] = whole();
  const margin = Math.max((end - begin) * 0.01, spanMin() / 2);
  return [begin - margin, end + margin];
}

/** Shows a range of the axis, limited to the run. */
function look(first, last) {
  const [begin, end] = extent();
  const span = clamp(last - first, spanMin(), end - begin);
  axis.first = clamp((first + last - span) / 2, begin, end - span);
  axis.last = axis.first + span;
}

/** Shows a range of records, with a share of its length as a margin on each side. */
function lookAround(first, last, share) {
  const margin = Math.max((unit(last) - unit(first)) * share, 0.9 * PLACES);
  look(unit(first) - margin, unit(last) + margin);
}

const acrossOf = (units) => LEFT + ((units - axis.first) / (axis.last - axis.first)) * plotWidth();
const across = (record) => acrossOf(unit(record));
const unitAt = (x) => axis.first + ((x - LEFT) / plotWidth()) * (axis.last - axis.first);

/** Returns the first record at or after a unit. */
const recordFrom = (units) => firstNot(count, (record) => unit(record) < units);

/** Returns the record to select at a unit. */
const recordAt = (units) => Math.max(firstNot(count, (record) => unit(record) <= units) - 1, 0);

/** Returns the ticks of a range, each as its unit and its time in words. */
function ticks(first, last) {
  const rough = (last - first) / Math.max(plotWidth() / 80, 4);
  const power = 10 ** Math.floor(Math.log10(rough));
  const step = Math.max([1, 2, 5, 10].find((times) => times * power >= rough) * power, 1);
  const start = Math.max(Math.ceil(first / step), 0) * step;
  const length = count > 0 ? Math.floor((Math.min(last, whole()[1]) - start) / step) + 1 : 0;
  const precision = 10 ** Math.floor(Math.log10(Math.max((when[recordAt(last)] - when[recordAt(first)]) / 50, 1e3)));
  // Rounded up, a tick could show a later time than the selected event to its right.
  const roundedDown = (record) => rounded(when[record] - (when[record] % precision), precision);
  return Array.from({ length }, (_, index) => start + index * step)
    .map((units) => [units, axis.mode === "time" ? rounded(units, step) : roundedDown(recordAt(units))])
    .filter(([, text], index, all) => text !== all[index - 1]?.[1]);
}

/** Returns the first and the last visible record. */
const seen = () => [recordFrom(axis.first), recordFrom(Math.floor(axis.last) + 1) - 1];

function zoom(factor, middle = (axis.first + axis.last) / 2) {
  look(middle - (middle - axis.first) * factor, middle + (axis.last - middle) * factor);
}

function setMode(mode) {
  if (axis.mode === mode) return;
  const [first, last] = seen();
  axis.mode = mode;
  if (first === 0 && last === count - 1) look(...extent());
  else look(unit(Math.min(first, count - 1)), unit(Math.max(last, 0)));
}

/** Scrolls a record into view. */
function reveal(record) {
  const margin = (axis.last - axis.first) * 0.02;
  const units = unit(record);
  if (units >= axis.first + margin && units <= axis.last - margin) return;
  const half = (axis.last - axis.first) / 2;
  look(units - half, units + half);
}
