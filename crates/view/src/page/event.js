// The selected event in words, and the events around it.
const AROUND = 9;

function drawEvent() {
  const record = chosen.record;
  byId("event-title").textContent =
    count > 0 ? `Record ${number(record)} of ${number(count - 1)}, at ${time(when[record])}` : "There are no records";
  if (count === 0) return;
  const notes = broken
    .filter((violation) => violation.index === record)
    .map(({ property, what, headline }) => `${violationTitle(property)}: ${what.includes("\n") ? headline : what}`)
    .map((text) => element("span", { class: "note broken" }, text));
  if (sooner?.index === record) notes.push(element("span", { class: "note sooner" }, sooner.text));
  if (conflicting.has(record)) notes.push(element("span", { class: "note broken" }, "The calls in red show the violation."));
  byId("sentence").replaceChildren(sentenceOf(record), ...notes);
  let shown = record;
  while (shown > 0 && isMinor(shown)) shown--;
  byId("readout").textContent = explainedAt(shown)?.text ?? sentenceOf(shown);
  // It never shrinks, so that the buttons below it stay under the pointer.
  byId("readout").style.minHeight = `${byId("readout").offsetHeight}px`;
  const [message, call] = [messageOf(record), callAt(record)];
  const links = [message >= 0 ? describeMessage(message) : [], call ? describeCall(call) : [], describeStall(record)];
  if (message >= 0) links.push(describeBytes(message), describeText(message));
  byId("links").replaceChildren(...links.flat());
  const hasFocus = byId("around").contains(document.activeElement);
  byId("around").replaceChildren(...recordsAround(record).map(eventRow));
  if (hasFocus) byId("around").querySelector("[aria-current]").focus({ preventScroll: true });
}

/** Returns a record among its neighbours, without bookkeeping. */
function recordsAround(record) {
  const neighbours = (by) => {
    const found = [];
    for (let other = record + by; other >= 0 && other < count && found.length < AROUND - 1; other += by) {
      if (!isMinor(other)) found.push(other);
    }
    return found;
  };
  const [earlier, later] = [neighbours(-1), neighbours(1)];
  const before = earlier.slice(0, Math.max(AROUND >> 1, AROUND - 1 - later.length));
  return [...before.reverse(), record, ...later].slice(0, AROUND);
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

/** Returns the parts of a text with the bytes of a message, if they are known. */
function describeBytes(message) {
  const payload = payloads.get(sent[message]);
  if (!payload) return [];
  const length = ` The message has ${many(payload.length, "byte")}`;
  if (payload.text === undefined) return [`${length}. This report has no room for them, but the debugger shows them.`];
  return [`${length}:`, element("code", { class: "frames bytes", tabindex: "0" }, payload.text)];
}

/** Returns the parts of a text with a message as the user's node writes it, if that is known. */
function describeText(message) {
  if (!debugTexts.has(sent[message])) return [];
  const text = debugTexts.get(sent[message]);
  if (text === undefined) return [" This report has no room for the text of the message, but the debugger shows it."];
  return [element("code", { class: "frames bytes", tabindex: "0" }, text)];
}
