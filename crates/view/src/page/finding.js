// What does not change with the selection: the finding above the diagram, its details, and the facts of the run.
const asSentence = (text) => text.replace(/^[a-z](?=[a-z]* )/, (letter) => letter.toUpperCase()).replace(/(?<![.:])$/, ".");
const capital = (text) => `${text[0].toUpperCase()}${text.slice(1)}.`;

function headline() {
  if (data.violations.length > 0) return data.violations[0].headline;
  if (data.verdict === "CUT OFF") return "The trace ends before the run does";
  if (data.verdict === "UNDECIDED") return "A check gave up, so the run is undecided";
  if (data.failed) return "The violation that the scenario demands did not happen";
  return data.warnings.length > 0 ? "The run passed, with warnings" : "No property was violated";
}

function drawFinding() {
  const [violation] = data.violations;
  byId("name").textContent = data.name;
  byId("verdict").textContent = data.verdict;
  byId("verdict").classList.toggle("failed", data.failed || violation !== undefined);
  byId("headline").textContent = headline();
  // A failed step breaks no rule of Raft.
  const finding = ({ property, what, rule }) => (property === "expectation" ? what.split("\n")[0] : `Rule: ${rule}`);
  byId("summary").textContent = violation ? finding(violation) : data.shows;
  const paragraphs = (texts, kind) =>
    texts.filter((text) => text !== "").map((text) => element("p", { class: kind }, capital(text)));
  byId("summary").after(...paragraphs(data.warnings, "warning"), ...paragraphs(data.caveats ?? [], "aside"));
  // The playground has its own verdict for a pass.
  const isUnseen = isEmbedded && !data.failed && (!violation || isLesson);
  byId("finding").classList.toggle("unseen", isUnseen);
  drawExplanation(!isUnseen);
  byId("wrong").hidden = !violation;
  byId("wrong").append(...data.violations.map(describeViolation));
  if (sooner) {
    const link = button({ class: "link" }, () => visit(sooner.index), "Show");
    byId("wrong").append(element("div", { class: "sooner" }, `${sooner.text} `, link));
  }
  if (curve.length > 0) byId("wrong").append(element("p", { class: "aside" }, CURVE_HELP));
  drawFacts();
}

function describeViolation({ property, at, record, what, cause, rule }) {
  const moment = `at ${time(at)}, record ${record}`;
  const link = button({ class: "link" }, () => visit(recordOf(record)), moment);
  const name = element("strong", {}, `${violationTitle(property)} `);
  return element(
    "div",
    {},
    element("p", {}, name, isKept(record) ? link : `${moment}, which is not in this report`),
    what.includes("\n") ? element("pre", { class: "scrolls", tabindex: 0 }, what) : element("p", {}, asSentence(what)),
    cause ? element("p", {}, `Cause: ${cause}.`) : "",
    property === "expectation" ? "" : element("p", { class: "aside" }, `Rule: ${rule}`),
  );
}

function drawFacts() {
  // A minimal reproduction describes itself with the text of its violation.
  byId("purpose").textContent = data.violations[0]?.what.includes(data.shows) ? "" : data.shows;
  const facts = [
    many(data.nodes, "node"),
    data.clients.length > 0 && many(data.clients.length, "client"),
    many(count, "record") + (data.first > 1 ? ` (records 1 to ${data.first - 1} are left out)` : ""),
    many(messageCount, "message"),
    roughly(when[count - 1] ?? 0),
    data.seed && `seed ${data.seed}`,
    data.digest && `digest ${data.digest}`,
  ];
  byId("about").textContent = facts.filter(Boolean).join(" · ");
  byId("scenario").hidden = !data.scenario;
  byId("scenario").lastElementChild.textContent = data.scenario;
  const recognition = (data.program?.recognition ?? []).map((text) => element("p", { class: "aside" }, capital(text)));
  byId(isOpaque ? "summary" : "about").after(...recognition);
  byId("replay").hidden = !data.replay;
  byId("replay").firstElementChild.textContent = data.replay;
}
