// Client calls: boxes in the diagram, and the list of the slowest.
const SLOWEST = 8;

/** The calls in the order of their start. One without an answer has `end` -1, and lasts until the run ends. */
const calls = Array.from({ length: data.calls.length / 5 }, (_, row) => {
  const [client, begin, end, effect, hasResult] = data.calls.slice(5 * row, 5 * row + 5);
  const last = end < 0 ? count - 1 : end;
  return { client, begin, end, last, effect, hasResult, nanos: when[last] - when[begin] };
});

/** Returns the text of the start or end of a call, without the number of the call. */
const withoutNumber = (record) => shortForm(textIndex[record]);
const operationOf = (call) => withoutNumber(call.begin);
const resultOf = (call) => (call.end < 0 ? "gets no answer" : withoutNumber(call.end));
const durationOf = (call) => `${call.end < 0 ? "≥ " : ""}${roughly(call.nanos)}`;

/** Returns the labels of a call, longest first. */
function callLabels(call) {
  // The command of a test is JSON, whose first word says more than "execute".
  const operation = operationOf(call).replace(/^execute /, "");
  const verb = operation.split(/[ :]/)[0].replace(/[{"]/g, "");
  const whole = `${operation}: ${resultOf(call)}`;
  return [`${whole} · ${durationOf(call)}`, whole, operation, verb];
}

/** Returns the call that a record belongs to, if any. */
const callAt = (record) =>
  calls.find((call) => call.effect === record || (call.client === actor[record] && call.begin <= record && record <= call.last));

function drawCalls(first, last) {
  const selected = callAt(chosen.record);
  const free = new Map();
  for (const call of calls) {
    const y = laneY.get(call.client);
    if (y === undefined || call.begin > last || call.last < first) continue;
    const x = clampX(across(call.begin));
    const width = Math.max(clampX(across(call.last)) - x - 1, 2);
    // A call that the previous one covers would only cost time.
    if (x + width < free.get(y) && call !== selected) continue;
    free.set(y, x + width + 3);
    const name = classes("call", conflicting.has(call.begin) && "broken", call.end < 0 && "open", call === selected && "chosen");
    const box = make("rect", { class: name, x, y: y - BAR / 2, width, height: BAR, rx: 2, "data-record": call.begin });
    const choices = callLabels(call);
    titled(box, choices[0]);
    labelInside(choices, x, width, y, "call-label");
    if (call.begin === chosen.record && widthOf(choices[1]) + 6 > width) flag(choices[0], x, [y - BAR], "selected");
    if (width > 12 && call.effect >= first && call.effect <= last) {
      const point = { class: "effect", cx: across(call.effect), cy: y + BAR / 2 + 1, r: 3, "data-record": call.effect };
      titled(make("circle", point), "the call took effect here");
    }
  }
}

/** Returns the parts of a sentence about a call, with links to its records. */
function describeCall(call) {
  const link = (record, verb) => (record < 0 ? [] : [` ${verb} `, jump(record, `at ${time(when[record])}`), "."]);
  const summary = `${processName(call.client)}: ${operationOf(call)} took ${durationOf(call)} (${resultOf(call)}).`;
  return [summary, ...link(call.begin, "Called"), ...link(call.effect, "Took effect"), ...link(call.end, "Returned")];
}

function listSlowestCalls() {
  if (calls.length === 0) return;
  const sorted = [...calls].sort((one, other) => other.nanos - one.nanos);
  const rows = sorted.slice(0, SLOWEST).map((call) => {
    const show = () => {
      lookAround(call.begin, call.last, 0.15);
      visit(call.begin);
    };
    const operation = button({ class: "link" }, show, shortened(operationOf(call), 200));
    const cells = [durationOf(call), operation, processName(call.client), time(when[call.begin])];
    return element("tr", {}, ...[...cells, shortened(resultOf(call), 180)].map((cell) => element("td", {}, cell)));
  });
  fillTable(byId("slowest"), ["duration", "operation", "client", "start", "result"], rows);
  byId("call-count").textContent = `${many(calls.length, "call")}; the median took ${durationOf(sorted[calls.length >> 1])}.`;
  byId("calls").hidden = false;
}
