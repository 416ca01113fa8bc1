// @ts-check
// The explanation of the first violation: its diagnosis, its numbered events, and how they stand out in the diagram.
/* exported drawExplanation, markExplained, stepExplained, openingOfExplanation */
/* exported selectedMessage, drawNumbers, labelDecisiveArrows */
/** @typedef { { number: number, first: number, last: number, text: string, weight: number, isDecisive: boolean } } Explained */

/** The most records that the diagram opens with, and those around the place where trouble begins. */
const OPENING_MAX = 700,
  AROUND_TROUBLE = 120;
/** The most printed lines below an event. */
const PRINTED_MAX = 2;

/** @type {Map<number, Explained>} The event of the explanation in which a message arrives. */
const explainedMessages = new Map();
for (const event of explained) if (ending[event.first] >= 0) explainedMessages.set(ending[event.first], event);

/** @param {number} record @returns {Explained | undefined} */
const explainedAt = (record) => explained.find((/** @type {Explained} */ { first, last }) => first <= record && record <= last);

/** @param {Explained} event */
const breaks = (event) => broken[0]?.property !== "linearizability" && explainedAt(broken[0]?.index) === event;

/** Selects an event with all that it has changed. @param {Explained} event */
function chooseExplained(event) {
  setPlay(0);
  choose(event.last, true, event.first);
}

/** @param {number} by */
function stepExplained(by) {
  const others = explained.filter((/** @type {Explained} */ it) => (by > 0 ? it.first > chosen.record : it.last < chosen.record));
  if (others.length > 0) chooseExplained(others.at(by > 0 ? 0 : -1));
}

/** Returns the message of the selected record, or the one that began the selected event. */
const selectedMessage = () => messageOf(chosen.since ?? chosen.record);

/** Shows the explanation and the history, or only the history below the diagram. @type {(isShown: boolean) => void} */
function drawExplanation(isShown) {
  const [violation] = data.violations;
  const figures = byId("history");
  figures.hidden = !figures.querySelector("figure");
  figures.addEventListener("click", ({ target }) => {
    const call = /** @type {Element} */ (target).closest("[data-call]")?.getAttribute("data-call");
    if (call) visit(recordOf(Number(call)));
  });
  const options = data.options.length > 0 ? `Options: ${data.options.join("; ")}.` : "";
  if (!isShown || !violation) return void (options && byId("purpose").after(element("p", { class: "aside" }, options)));
  const { reasons, clues, obstacles, healing, nodes: states, caveat: warning, evidence } = data.explanation;
  if (figures.querySelector(".misfit") && violation.property === "linearizability") {
    figures.firstElementChild.remove();
    byId("chart").before(figures);
  }
  // The summary has the details of a failed step, and the history has the rows of calls.
  const rows = violation.what.split("\n").slice(violation.property === "linearizability" ? -1 : 0);
  const joined = rows.join("\n").replace(/:\n\s*/g, " — ").replace(/\n\s*/g, "; ");
  const details = violation.property === "expectation" ? [] : [asSentence(joined.trim())];
  byId("details").textContent = [...(obstacles.length > 0 ? [] : details), ...reasons].join(" ");
  /** @type {(id: string, lines: string[]) => HTMLElement[]} */
  const listed = (id, [heading, ...lines]) =>
    heading ? [element("h2", {}, heading), element("ul", { id }, ...lines.map((line) => element("li", {}, line.trim())))] : [];
  const diagnosis = [
    ...listed("clues", clues ? ["Where to look", ...clues] : []),
    ...listed("obstacles", obstacles),
    ...(healing ? [element("p", {}, healing)] : []),
    ...listed("ends", states),
  ];
  byId("diagnosis").append(...diagnosis);
  byId("diagnosis").hidden = diagnosis.length === 0;
  byId("omissions").firstElementChild.textContent = warning;
  byId("events").append(...explained.map(explainedRow));
  byId("events").style.setProperty("--digits", `${`${explained.at(-1)?.number}`.length}`);
  byId("evidence").textContent = evidence.join("\n");
  byId("options").textContent = options;
  byId("why").hidden = false;
  byId("views").classList.add("explained");
  byId("unfold").addEventListener("click", () => {
    isUnfolded = true;
    fold();
    byId("why").focus();
  });
  addEventListener("resize", fold);
  fold();
}

/** @param {Explained & { heading: string | null, messages?: string[] } } event */
function explainedRow(event) {
  const notes = [...(event.messages ?? []), ...printedIn(event).map(wordsOf)].map((text) => element("code", {}, text));
  if (sooner && explainedAt(sooner.index) === event && !breaks(event))
    notes.push(element("span", { class: "note sooner" }, "From here on the failure is certain."));
  const moment = element("span", { class: "aside" }, time(when[event.first]), " ");
  const parts = [
    element("b", {}, `${event.number}`),
    element("span", {}, moment, element("span", { class: "words" }, event.text)),
  ];
  const name = classes(event.isDecisive && "decisive", breaks(event) && "broken");
  const row = button({ class: name }, () => chooseExplained(event), ...parts, ...notes);
  return element("li", {}, event.heading ? element("p", {}, event.heading) : "", row);
}

/** Returns the last lines that a node has printed in a decisive event. @param {Explained} event */
function printedIn({ first, last, isDecisive }) {
  const lines = [];
  for (let record = first; isDecisive && record < count && (record <= last || kind[record] === KIND.printed); record++)
    if (kind[record] === KIND.printed) lines.push(record);
  return lines.slice(-PRINTED_MAX);
}

let isUnfolded = false;

/** @type {Explained | null | undefined} The selected event, or null before the page is first drawn. */
let marked = null;

/** Hides the lightest and earliest events until the explanation fits the first screen. The selected one stays. */
function fold() {
  const [panel, rows] = [byId("why"), [...byId("events").children].map((row) => /** @type {HTMLElement} */ (row))];
  const room = Math.max(innerHeight - (byId("views").getBoundingClientRect().top + scrollY) - 8, 320);
  panel.style.maxHeight = `${room}px`;
  for (const row of rows) row.hidden = false;
  // The evidence of a program may go on below the screen.
  let excess = byId("options").getBoundingClientRect().bottom - panel.getBoundingClientRect().top + panel.scrollTop - room;
  excess -= Math.max(byId("evidence").offsetHeight - 0.45 * room, 0);
  const heights = rows.map((row) => row.offsetHeight);
  const mayHide = (/** @type {Explained} */ event) => !event.isDecisive && event !== marked;
  const light = isUnfolded || excess <= 0 ? [] : [...rows.keys()].filter((index) => mayHide(explained[index]));
  // The link that unfolds them takes a line.
  excess += 22;
  for (const index of light.sort((one, other) => explained[one].weight - explained[other].weight)) {
    if (excess <= 0) break;
    rows[index].hidden = true;
    excess -= heights[index];
  }
  const hidden = rows.filter((row) => row.hidden).length;
  byId("unfold").hidden = hidden === 0;
  byId("unfold").textContent = `Show ${many(hidden, "more event")}`;
}

/** Highlights the line of the selected event, and brings it into view. */
function markExplained() {
  const current = explainedAt(chosen.record);
  byId("events")
    .querySelectorAll("button")
    .forEach((row, index) =>
      explained[index] === current ? row.setAttribute("aria-current", "true") : row.removeAttribute("aria-current"),
    );
  // The explanation opens at its beginning.
  const hasMoved = marked !== null && marked !== current;
  marked = current;
  if (hasMoved) revealExplained();
}

/** Unfolds the line of the selected event, and scrolls the explanation to it. The page stays where it is. */
function revealExplained() {
  const row = byId("events").querySelector("[aria-current]")?.parentElement;
  if (!row) return;
  if (row.hidden) fold();
  const panel = byId("why");
  const line = row.getBoundingClientRect();
  const frame = panel.getBoundingClientRect();
  const below = Math.max(line.bottom - frame.bottom, 0);
  panel.scrollTop += Math.ceil(Math.min(below, line.top - frame.top));
}

/** Returns the records that the diagram opens with: where a stuck cluster's trouble begins, or the decisive events. */
function openingOfExplanation() {
  if (byId("why").hidden || broken.length === 0) return null;
  if (data.explanation.trouble !== null) {
    const trouble = recordOf(data.explanation.trouble);
    const [first, last] = [Math.max(trouble - AROUND_TROUBLE, 0), Math.min(trouble + AROUND_TROUBLE, count - 1)];
    return { first, last, chosen: trouble };
  }
  const last = Math.max(broken[0].index, explained.at(-1)?.last ?? 0);
  const earliest = last - OPENING_MAX * Math.min(picture.clientWidth / 800, 1);
  const first = explained.find((/** @type {Explained} */ event) => event.isDecisive && event.first >= earliest)?.first ?? last;
  return { first: Math.max(Math.min(first, last - AROUND_TROUBLE), 0), last, chosen: broken[0].index };
}

/** Returns the events of the explanation that are in the diagram. @returns {Explained[]} */
const explainedInView = () =>
  byId("why").hidden ? [] : explained.filter((/** @type {Explained} */ { first }) => isVisible(first));

/** Returns how much a message stands out. Away from the decisive events, all are alike. @param {number} message */
function stressOf(message) {
  if (!explainedInView().some((event) => event.isDecisive)) return "";
  const event = explainedMessages.get(message);
  return event ? (event.isDecisive ? "stressed" : "listed") : "recedes";
}

/** Draws the number of each event at its lane, those of the decisive ones first. */
function drawNumbers() {
  const events = explainedInView().sort(
    (one, other) => Number(other.isDecisive) - Number(one.isDecisive) || other.first - one.first,
  );
  for (const event of events) {
    const y = laneY.get(actor[event.first]) ?? laneY.get(actor[event.last]);
    const [x, text] = [across(event.first), `${event.number}`];
    const heights = y === undefined ? [[...laneY.values()][0] - BAR - 1] : [y - BAR - 1, y + BAR + 3];
    const centred = heights.map((height) => [x - widthOf(text) / 2 - (event.isDecisive ? 5 : 0), height]);
    const name = classes("decisive", breaks(event) && "broken");
    if (!event.isDecisive) label(text, centred, "soft");
    else if (!label(text, centred, name, { isPlate: true })) flag(text, x, heights, name);
  }
}

/** Labels the messages that the violation depends on, the latest first. @param {ReturnType<typeof arrowOf>[]} drawn */
function labelDecisiveArrows(drawn) {
  const decisive = drawn.filter(({ message }) => stressOf(message) === "stressed").sort((one, other) => other.end - one.end);
  for (const arrow of decisive) {
    const beside = (/** @type {string} */ text) =>
      heightsAlong(arrow).some((/** @type {number} */ y) => {
        const x = clampX(xAt(arrow, y));
        return label(
          text,
          [
            [x + 5, y],
            [x - 5, y, "end"],
          ],
          group(arrow.message),
          { isPlate: true },
        );
      });
    [texts[wordsAt[arrow.message]], briefly(arrow.message)].some(beside);
  }
}
