// The selected event in words, and the events around it.
const AROUND = 9;

function drawEvent() {
  const record = chosen.record;
  byId("event-title").textContent =
    count > 0 ? `Record ${number(record)} of ${number(count - 1)}, at ${time(when[record])}` : "There are no records";
  if (count === 0) return;
  const notes = broken
    .filter((violation) => violation.index === record)
    .map(({ property, what, headline }) => `Violation of ${property}: ${what.includes("\n") ? headline : what}`)
    .map((text) => element("span", { class: "note broken" }, text));
  if (sooner?.index === record) notes.push(element("span", { class: "note sooner" }, sooner.text));
  if (conflicting.has(record)) notes.push(element("span", { class: "note broken" }, "The calls in red are not linearizable."));
  byId("sentence").replaceChildren(sentenceOf(record), ...notes);
  byId("readout").textContent = sentenceOf(record);
  const [message, call] = [messageOf(record), callAt(record)];
  byId("links").replaceChildren(...(message >= 0 ? describeMessage(message) : []), ...(call ? describeCall(call) : []));
  const first = Math.max(0, Math.min(record - (AROUND >> 1), count - AROUND));
  const hasFocus = byId("around").contains(document.activeElement);
  byId("around").replaceChildren(...Array.from({ length: Math.min(AROUND, count) }, (_, index) => eventRow(first + index)));
  if (hasFocus) byId("around").querySelector("[aria-current]").focus({ preventScroll: true });
}

function eventRow(record) {
  const parts = [element("span", { class: "aside" }, time(when[record])), " ", element("span", {}, sentenceOf(record))];
  return element("li", {}, button(record === chosen.record ? { "aria-current": "true" } : {}, () => choose(record), ...parts));
}

/** Returns the parts of a sentence about a message, with links to its two ends. */
function describeMessage(message) {
  const [begin, end] = [sent[message], ended[message]];
  const parts = ["Sent ", begin >= 0 ? jump(begin, `at ${time(when[begin])}`) : "before the first event"];
  parts.push([", in flight when the run ends", ", delivered ", ", lost "][fate[message]]);
  if (end >= 0) parts.push(jump(end, `at ${time(when[end])}`));
  if (begin >= 0 && end >= 0) parts.push(` (after ${roughly(when[end] - when[begin])})`);
  if (marks[message] & COPIED) parts.push(". It was duplicated");
  if (marks[message] & HELD) parts.push(". It was held");
  return [...parts, ". "];
}
