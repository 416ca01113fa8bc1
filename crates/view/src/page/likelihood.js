// The likelihood of the failure, as a curve above the overview.
const CURVE_TOP = 30,
  CURVE_BOTTOM = 72;
const CURVE_HELP =
  "The curve below the diagram shows how many branches fail. A branch repeats the run up to a dot, and continues at random.";

/** The measured moments. Record 0 stands for the start of the run. */
const curve = data.likelihood
  .filter(([record, , of]) => of > 0 && isKept(Math.max(record, 1)))
  .map(([record, failed, of]) => ({ index: recordOf(record), failed, of }));

function drawCurve() {
  const point = ({ index, failed, of }) => [acrossMap(unit(index)), CURVE_BOTTOM - ((CURVE_BOTTOM - CURVE_TOP) * failed) / of];
  write("Likelihood of the failure", LEFT, 14, "title", map);
  for (const [text, y] of Object.entries({ "100%": CURVE_TOP, "0%": CURVE_BOTTOM })) {
    make("line", { class: "tick", x1: LEFT, x2: axis.width - RIGHT, y1: y, y2: y }, map);
    write(text, LEFT - 8 - widthOf(text), y, "soft", map);
  }
  // At the violation the failure is certain.
  const points = [...curve, ...broken.slice(0, 1).map(({ index }) => ({ index, failed: 1, of: 1 }))].map(point);
  const line = `M${points.join("L")}`;
  make("path", { class: "under-curve", d: `${line}V${CURVE_BOTTOM}H${points[0][0]}z` }, map);
  make("path", { class: "curve", d: line }, map);
  const describe = ({ index, failed, of }) => `${time(when[index])}: ${failed} of ${of} branches fail`;
  for (const moment of curve) {
    const [cx, cy] = point(moment);
    const isSooner = moment.index === sooner?.index;
    const dot = { class: `sample ${isSooner ? "sooner" : "broken"}`, cx, cy, r: isSooner ? 5 : 3 };
    titled(make("circle", dot, map), describe(moment));
  }
  map.setAttribute("aria-label", `Overview, with the likelihood of the failure. ${curve.map(describe).join(". ")}`);
}
