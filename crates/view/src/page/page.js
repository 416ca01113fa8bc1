// Interaction: selecting events, keys and filters. Starts the page.
let waiting = false;

function drawAll() {
  draw();
  drawMap();
  drawCaption();
  drawEvent();
  drawStates();
  markExplained();
  drawLoad(elections);
  drawMotion();
  remember();
}

/** Redraws everything in the next frame. */
function redraw() {
  if (waiting) return;
  waiting = true;
  requestAnimationFrame(() => {
    waiting = false;
    drawAll();
  });
}

function choose(record, isMoved = true, since = null) {
  if (count === 0) return;
  chosen.record = Math.min(Math.max(record, 0), count - 1);
  chosen.since = since;
  if (chosen.past !== null) chosen.past = causalPast(chosen.record);
  if (isMoved) reveal(chosen.record);
  redraw();
}

function setPast(isOn) {
  byId("past").checked = isOn;
  chosen.past = isOn && count > 0 ? causalPast(chosen.record) : null;
  redraw();
}

/** Returns whether stepping stops at a record: only at visible ones. */
const stops = (record) =>
  !filter.hidden.has(actor[record]) &&
  !isMinor(record) &&
  (sending[record] < 0 || isShown(sending[record])) &&
  (ending[record] < 0 || isShown(ending[record])) &&
  (filter.term === null || termAt[record] < 0 || termAt[record] === filter.term);

function step(by, isWanted = stops) {
  setPlay(0);
  for (let record = chosen.record + by; record >= 0 && record < count; record += by) {
    if (isWanted(record)) return choose(record);
  }
}

/** Selects the next of some records, or the first one after the last. */
function cycle(records, by) {
  const order = [...new Set(records)].sort((one, other) => one - other);
  if (order.length === 0) return;
  const next =
    by > 0 ? order.find((record) => record > chosen.record) : order.findLast((record) => record < chosen.record);
  choose(next ?? (by > 0 ? order[0] : order.at(-1)));
}

const KEYS = [
  [[" ", "Shift+ "], "Space", "play and pause; with Shift, backwards", (key) => togglePlay(key === " " ? 1 : -1)],
  [["e", "Shift+E"], "e E", "next and previous event of the explanation", (key) => stepExplained(key === "e" ? 1 : -1)],
  [
    ["ArrowRight", "ArrowLeft"],
    "→ ←",
    "next and previous event",
    (key) => step(key === "ArrowRight" ? 1 : -1),
  ],
  [
    ["Shift+ArrowRight", "Shift+ArrowLeft"],
    "Shift → ←",
    "next and previous event of the same node",
    (key) => {
      const own = actor[chosen.record];
      step(key.endsWith("Right") ? 1 : -1, (record) => actor[record] === own && stops(record));
    },
  ],
  [["Home", "End"], "Home End", "first and last event", (key) => choose(key === "Home" ? 0 : count - 1)],
  [
    ["n", "p"],
    "n p",
    "next and previous violation",
    (key) =>
      cycle(
        broken.map((one) => one.index),
        key === "n" ? 1 : -1,
      ),
  ],
  [["f", "Shift+F"], "f F", "next and previous fault", (key) => cycle(faults, key === "f" ? 1 : -1)],
  [
    ["l", "Shift+L"],
    "l L",
    "next and previous election of a leader",
    (key) => cycle(elections, key === "l" ? 1 : -1),
  ],
  [["s", "Shift+S"], "s S", "next and previous caption", (key) => turn(key === "s" ? 1 : -1)],
  [["c"], "c", "show only what led to the selected event, or everything", () => setPast(chosen.past === null)],
  [["t"], "t", "switch the axis between time and events", () => pickAxis(axis.mode === "time" ? "events" : "time")],
  [["+", "=", "-"], "+ −", "zoom in and out", (key) => zoomAt(key === "-" ? 1.6 : 1 / 1.6)],
  [["0"], "0", "show the whole run", () => fit()],
  [["/"], "/", "search; Enter and Shift Enter select the next and previous match", () => byId("search").focus()],
  [["g"], "g", "go to a time", () => byId("time").focus()],
  [["?"], "?", "this help", showHelp],
];

function showHelp() {
  byId("help").showModal();
  // The browser would focus the button at its end, and scroll there.
  byId("help-title").focus();
  byId("help").scrollTop = 0;
}

function zoomAt(factor) {
  const units = count > 0 ? unit(chosen.record) : 0;
  zoom(factor, units >= axis.first && units <= axis.last ? units : undefined);
  redraw();
}

function fit() {
  look(...extent());
  redraw();
}

function pickAxis(mode) {
  setMode(mode);
  for (const radio of document.querySelectorAll("input[name=axis]")) radio.checked = radio.value === axis.mode;
  redraw();
}

addEventListener("keydown", (event) => {
  const isTyping = event.target.matches?.("input[type=search], input[type=text], select, dialog *");
  const isScrolling = event.target.matches?.(".scrolls:focus-visible") && /Arrow/.test(event.key);
  const isPressing = event.key === " " && event.target.matches?.("button, summary, input, [role=button]");
  if (isTyping || isScrolling || isPressing || event.ctrlKey || event.metaKey || event.altKey) return;
  const name = event.shiftKey && (event.key.length > 1 || event.key === " ") ? `Shift+${event.key}` : event.key;
  const wanted = event.shiftKey && /^[A-Z]$/.test(event.key) ? `Shift+${event.key}` : name;
  const found = KEYS.find(([keys]) => keys.includes(wanted));
  // Arrow keys belong to a focused radio button.
  if (!found || (event.target.matches?.("input[type=radio]") && /Arrow/.test(event.key))) return;
  event.preventDefault();
  found[3](wanted);
});

/** Adds a checked checkbox that calls `change` with its state. */
function tick(parent, text, change) {
  const box = element("input", { type: "checkbox" });
  box.checked = true;
  box.addEventListener("change", () => {
    change(box.checked);
    redraw();
  });
  byId(parent).append(element("label", {}, box, ` ${text}`));
}

const put = (set, value, isIn) => (isIn ? set.add(value) : set.delete(value));

function addControls() {
  const there = new Set();
  for (let message = 0; message < messageCount; message++) there.add(group(message));
  const explain = (name, text) => byId("undrawn").before(element("span", {}, element("i", { class: name }), text));
  const claims = stretches.flat().some((state) => standing(state) === "leader") ? ["leader"] : [];
  const standings = showsRoles ? ["leader", "candidate", "follower", "down"] : [...claims, "up", "down"];
  for (const name of standings) explain(`swatch ${name}`, name);
  for (const [name, text] of GROUPS.filter(([name]) => there.has(name))) {
    tick("kinds", text, (isOn) => put(filter.groups, name, isOn));
    explain(`stroke ${name}`, text);
  }
  if (fate.includes(DROPPED)) explain("lost", "lost");
  if (stalls.length > 0) explain("swatch stall", "stall");
  if (kind.includes(KIND.printed)) explain("swatch printed", "printed line");
  if (data.bands.length > 0) explain("stroke apart", "links cut");
  explainMarks();
  for (const process of [...nodes.keys(), ...data.clients]) {
    tick("lanes", nameWithRole(process), (isOn) => put(filter.hidden, process, !isOn));
  }
  byId("term").addEventListener("input", (event) => {
    const text = event.target.value.trim();
    filter.term = /^\d+$/.test(text) ? Number(text) : null;
    redraw();
  });
  byId("past").addEventListener("change", (event) => setPast(event.target.checked));
  byId("filters").addEventListener("submit", (event) => event.preventDefault());
  for (const radio of document.querySelectorAll("input[name=axis]")) {
    radio.addEventListener("change", () => pickAxis(radio.value));
  }
  byId("in").addEventListener("click", () => zoomAt(1 / 1.6));
  byId("out").addEventListener("click", () => zoomAt(1.6));
  byId("fit").addEventListener("click", fit);
  byId("help-open").addEventListener("click", showHelp);
  for (const [, keys, what] of KEYS) {
    const names = keys.split(" ").flatMap((key) => [element("kbd", {}, key), " "]);
    byId("keys").append(element("dt", {}, ...names), element("dd", {}, what));
  }
  byId("previous").addEventListener("click", () => step(-1));
  byId("next").addEventListener("click", () => step(1));
}

/** Shows the first moment: the one in the address, the violation, the first caption, or else the whole run. */
function start() {
  const violation = broken[0]?.index;
  const target = violation ?? count - 1;
  // Short runs and lessons are easier to read event by event, long runs by time.
  const isShort = count <= (violation === undefined && chapters.length === 0 ? 600 : 2000);
  const opening = openingOfExplanation();
  pickAxis((isShort || opening) && !isOpaque ? "events" : "time");
  fit();
  const causes = stalls.filter(({ matters }) => matters).map(({ begin }) => begin);
  const earliest = Math.min(target - Math.round(picture.clientWidth / 3), ...causes);
  if (data.window) look(...data.window.map((number) => unit(recordOf(number))));
  else if (opening) lookAround(opening.first, opening.last, 0.05);
  else if (violation !== undefined && earliest > 0) lookAround(earliest, target, 0.05);
  if (recall()) return;
  if (data.window) return choose(clamp(violation ?? 0, ...data.window.map(recordOf)), false);
  if ((isLesson || violation === undefined) && showChapter(0)) return;
  // Linearizability is checked at the end of a run, long after the calls that violate it.
  const wrong = calls.filter((call) => conflicting.has(call.begin));
  if (wrong.length > 0 && (isOpaque || broken[0]?.property === "linearizability")) {
    lookAround(wrong[0].begin, Math.max(...wrong.map((call) => call.last)), 0.05);
    return choose(wrong.at(-1).begin, false);
  }
  if (opening) return choose(opening.chosen, false);
  // The liveness check of a run that passes is mostly idle.
  const lastStep = violation === undefined && data.check !== null ? recordOf(data.check) : 0;
  if (lastStep > 0 && when[lastStep] > 0 && unit(lastStep) < 0.6 * unit(count - 1)) {
    lookAround(0, lastStep, 0.02);
    return choose(lastStep, false);
  }
  showChapter(chapterAt(target));
  choose(target, false);
}

byId("main").hidden = false;
document.documentElement.classList.toggle("within", isEmbedded);
addEventListener("resize", () => {
  byId("readout").style.minHeight = "";
  redraw();
});
addControls();
drawFinding();
listSlowestCalls();
start();
if ([...byId("speed").options].some(({ value }) => value === asked.get("speed"))) byId("speed").value = asked.get("speed");
if (asked.get("play") === "1") setPlay(1);
