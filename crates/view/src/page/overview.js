// The overview of the whole run: its activity, faults, elections and violations.
const map = byId("map");
const scrub = byId("scrub");

/** Records with a mark: faults and new leaders. */
const faults = [],
  elections = [];
const FAULTS = [KIND.crashed, KIND.panicked, KIND.paused, KIND.injected, KIND["write failed"], KIND.stalled];
for (let record = 0; record < count; record++) if (FAULTS.includes(kind[record])) faults.push(record);
stretches.forEach((list) =>
  list.forEach((state, index) => {
    // A node that leads right after a pause has led before it.
    if (standing(state) === "leader" && (index === 0 || !["leader", "paused"].includes(standing(list[index - 1]))))
      elections.push(state.record);
  }),
);

/** The height of the activity, and the width of the slider's thumb. */
const STRIP = 22,
  THUMB = 16;

function acrossMap(units) {
  const [begin, end] = extent();
  return LEFT + ((units - begin) / (end - begin)) * plotWidth();
}

function unitOnMap(x) {
  const [begin, end] = extent();
  return begin + ((x - LEFT) / plotWidth()) * (end - begin);
}

/** The axis that the overview is drawn for, and its two shapes that move. */
let base = null;

function drawBase() {
  map.replaceChildren();
  const top = curve.length > 0 ? CURVE_BOTTOM + 10 : 8;
  const bottom = top + STRIP;
  map.style.height = `${bottom + 20}px`;
  const frame = make("rect", { class: "window", y: top - 2, height: STRIP + 4, rx: 3 }, map);
  if (curve.length > 0) drawCurve();
  write("full run", 8, top + STRIP / 2, "soft", map);
  drawActivity(bottom);
  const mark = (records, name, height) => {
    const columns = new Set(records.map((record) => Math.round(acrossMap(unit(record)))));
    make("path", { class: `moment ${name}`, d: [...columns].map((x) => `M${x},${bottom}v${-height}`).join("") }, map);
  };
  mark(elections, "leader", STRIP);
  mark(faults, "candidate", STRIP / 3);
  mark(broken.map((violation) => violation.index), "broken", STRIP);
  let free = 0;
  for (const [units, text] of ticks(...extent())) {
    const x = acrossMap(units);
    if (x < free || x + widthOf(text) + 6 > axis.width) continue;
    make("line", { class: "tick", x1: x, x2: x, y1: bottom, y2: bottom + 16 }, map);
    write(text, x + 4, bottom + 11, "soft", map);
    free = x + widthOf(text) + 8;
  }
  // The middle of the thumb moves over the same pixels as the lanes.
  Object.assign(scrub.style, { marginLeft: `${LEFT - THUMB / 2}px`, width: `${plotWidth() + THUMB}px` });
  [scrub.min, scrub.max] = extent();
  const cursor = make("line", { class: "moment now", y1: top - 4, y2: bottom + 3 }, map);
  base = { width: axis.width, mode: axis.mode, frame, cursor };
}

/** Draws how many records each part of the run has. That says nothing on the axis of events. */
function drawActivity(bottom) {
  const before = (index) => recordFrom(unitOnMap(LEFT + 3 * index));
  const sizes = Array.from({ length: plotWidth() / 3 }, (_, index) => Math.sqrt(before(index + 1) - before(index)));
  const most = Math.max(...sizes, 1);
  const bars = axis.mode === "time" ? sizes.map((size, index) => `M${LEFT + 3 * index},${bottom}v${(-STRIP * size) / most}`) : [];
  make("path", { class: "activity", d: `M${LEFT},${bottom}h${plotWidth()}${bars.join("")}` }, map);
}

function drawMap() {
  if (count === 0) return;
  if (base?.width !== axis.width || base.mode !== axis.mode) drawBase();
  base.frame.setAttribute("x", acrossMap(axis.first));
  base.frame.setAttribute("width", Math.max(acrossMap(axis.last) - acrossMap(axis.first), 3));
  for (const end of ["x1", "x2"]) base.cursor.setAttribute(end, acrossMap(unit(chosen.record)));
  scrub.value = unit(chosen.record);
  scrub.setAttribute("aria-valuetext", `record ${number(chosen.record)}, ${time(when[chosen.record])}`);
}
