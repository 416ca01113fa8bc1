// The user interface: choose a lesson or an example, edit it, run it, look at the run, and share it as a link.
const at = (id) => document.getElementById(id);
const textBox = at("text"),
  seedBox = at("seed"),
  statusLine = at("status");

/** The loaded scenario. `path` names the example it comes from, if any; `bugs` lists all injected bugs; `bug` is the one
 * that is or was in this scenario; `withBug` and `withoutBug` are its text before and after the bug was removed.
 * `chosenBug` is a choice from the menu that is not in the text yet, and `seedInText` is the seed that the text names. */
const loaded = { path: null, bugs: [], bug: null, withBug: null, withoutBug: null, chosenBug: null, seedInText: null };

/** The input of the run that is shown, with its `digest`, the `moment` that its report shows, and `hasViolation`. */
let shown = null;

const isChanged = () => textBox.value !== texts.get(loaded.path);

/** Returns whether the run that is shown is that of the editor. */
const hasRun = () => shown?.text === textBox.value && loaded.chosenBug === null;

const seedIn = (text) => /"seed"\s*:\s*("[^"]*"|\w+)/.exec(text)?.[1] ?? null;

/** The scenario's file name for the command line. */
const fileName = () => (isChanged() ? "scenario.json" : `scenarios/${loaded.path}`);

function setStatus(text, kind = "") {
  statusLine.textContent = text;
  statusLine.className = kind;
}

/** The element that had the focus when a task began. Disabling a button takes its focus away. */
let focused = null;

function setBusy(isBusy) {
  if (isBusy) focused ??= document.activeElement;
  at("stop").disabled = !isBusy;
  for (const id of ["run", "next-seed", "search-seeds"]) at(id).disabled = isBusy;
  if (isBusy) return;
  if ([document.body, at("stop")].includes(document.activeElement)) focused?.focus({ preventScroll: true });
  focused = null;
}

/** The number of the latest task. Results of earlier tasks are not shown. */
let latest = 0;

/** Runs a task that may take long and shows the elapsed time. Returns undefined if it was stopped or a newer task began. */
async function runTask(name, work) {
  stopAll();
  const own = ++latest;
  const began = Date.now();
  setBusy(true);
  const show = (more = "") => setStatus(`${name}${more} … ${Math.round((Date.now() - began) / 1000)} s`);
  let more = "";
  const clock = setInterval(() => show(more), 1000);
  setStatus(`${name} …`);
  try {
    const result = await work((news) => show((more = news)));
    if (own !== latest) return undefined;
    if (result === undefined) setStatus("Stopped.");
    return result;
  } catch (error) {
    if (own === latest)
      setStatus(`The simulator crashed, most likely because it ran out of memory (${error.message}).`, "failed");
    return undefined;
  } finally {
    clearInterval(clock);
    if (own === latest) setBusy(false);
  }
}

/** The current input. A task keeps its own copy, so typing during a run does not affect it. */
const currentInput = () => ({ path: loaded.path, text: textBox.value, file: fileName(), seed: seedBox.value });
const question = ({ text, file, seed }) => JSON.stringify({ text, file, seed });

/** Returns the current input, with the bug that was chosen if the text can take it. Undefined if a newer task began. */
async function inputWithBug() {
  const { text, seed } = currentInput();
  const bug = loaded.chosenBug;
  const changed = await runTask("Running", () => ask("set_bug", JSON.stringify({ text, bug })));
  if (changed === undefined) return undefined;
  if (text !== textBox.value) return inputWithBug();
  // The run reports the error in the text, and the choice waits for the next run.
  if (changed === "") return currentInput();
  loaded.chosenBug = null;
  setText(changed);
  if (!bug) Object.assign(loaded, { withBug: text, withoutBug: changed });
  return { ...currentInput(), seed };
}

/** Calls `action` with the input of the editor. */
async function withInput(action) {
  const input = loaded.chosenBug === null ? currentInput() : await inputWithBug();
  if (input) await action(input);
}

/** Runs the scenario in the editor. */
const play = (options = {}) => withInput((input) => playInput(input, options));

/** Runs a scenario and shows it at `moment`. `digest` is the one that a link expects. */
async function playInput(input, { moment = "", digest = null }) {
  at("problems").replaceChildren();
  const typedSeed = seedBox.value;
  const answer = await runTask("Running", () => ask("play", question(input)));
  if (answer === undefined) return;
  const end = answer.indexOf("\n");
  const head = JSON.parse(end < 0 ? answer : answer.slice(0, end));
  if (end < 0) return showErrors(head);
  const own = latest;
  // The address and the report then change at the same moment.
  if (!isPacked()) await packText();
  if (own !== latest) return;
  const isUntouched = seedBox.value === typedSeed && seedIn(textBox.value) === seedIn(input.text);
  if (isUntouched) seedBox.value = head.seed;
  const { has_violation: hasViolation } = head;
  shown = { ...input, seed: head.seed, digest: head.digest, moment: momentOf(new URLSearchParams(moment)), hasViolation };
  writeAddress();
  showVerdict(head, digest, input.text);
  showReport(answer.slice(end + 1), head.name, moment);
}

/** Shows why a scenario could not be run. */
function showErrors({ problems = [], seed, bug, panic }) {
  writeAddress();
  const why = seed ?? bug;
  if (why !== undefined) setStatus(`${why[0].toUpperCase()}${why.slice(1)}.`, "failed");
  if (panic !== undefined) setStatus(`The simulator crashed: ${panic || "it ran out of memory"}`, "failed");
  if (problems.length === 0) return;
  setStatus(`The scenario has ${problems.length === 1 ? "an error" : `${problems.length} errors`}.`, "failed");
  at("editor").open = true;
  for (const { line, column, message, advice } of problems) {
    const button = element("button", { type: "button", class: "link" }, `Line ${line}, column ${column}`);
    button.addEventListener("click", () => putCursor(line, column));
    at("problems").append(element("li", {}, button, `: ${message}`, advice ? element("pre", {}, advice) : ""));
  }
  putCursor(problems[0].line, problems[0].column);
}

/** Moves the cursor to a place in the text and scrolls there. */
function putCursor(line, column) {
  const lines = textBox.value.split("\n");
  const before = lines.slice(0, line - 1).reduce((length, text) => length + text.length + 1, 0);
  // Columns count characters, but the text box counts UTF-16 units.
  const place = before + [...(lines[line - 1] ?? "")].slice(0, column - 1).join("").length;
  textBox.focus();
  textBox.setSelectionRange(place, Math.min(place + 1, before + (lines[line - 1] ?? "").length));
  textBox.scrollTop = ((line - 4) / lines.length) * textBox.scrollHeight;
}

function showVerdict(head, digest, text) {
  const parts = [head.verdict, `seed ${head.seed}`, head.digest && `digest ${head.digest}`, `${head.records} records`];
  if (head.drawn < head.records) parts.push(`only the first ${head.drawn} are drawn`);
  if (!head.digest) parts.push("in a browser a panic ends the run; the command line continues and prints a digest");
  if (seedIn(text) && head.seed_in_text !== head.seed) parts.push(`this overrides the scenario's seed, ${head.seed_in_text}`);
  if (digest && digest !== head.digest) parts.push(`the link was made from a different run, with digest ${digest}`);
  setStatus(parts.filter(Boolean).join(" · "), head.failed ? "failed" : "passed");
  at("native").hidden = false;
  at("native").querySelector("code").textContent = head.replay;
  const bug = loaded.bugs.find(({ name }) => name === head.bug);
  at("bug").value = loaded.chosenBug ?? head.bug ?? "";
  const own = /^ *"mutation": "(\w+)"/m.exec(texts.get(loaded.path) ?? "")?.[1];
  loaded.bug = head.bug ?? own ?? (text === loaded.withoutBug ? loaded.bug : null);
  at("injected").hidden = !loaded.bug;
  at("injected-what").textContent = bug
    ? `These servers have a bug on purpose: ${bug.what}.`
    : "The bug is removed: these servers follow the rules of Raft.";
  at("toggle-bug").textContent = bug ? "Remove the bug and run again" : "Put the bug back and run again";
}

/** Shows the HTML report of the run. It is a document of its own and reports which moment it shows. */
let reportUrl = null;
function showReport(report, name, moment) {
  if (reportUrl) URL.revokeObjectURL(reportUrl);
  reportUrl = URL.createObjectURL(new Blob([report], { type: "text/html" }));
  const parts = new URLSearchParams(moment);
  const next = lessonAfter(shown.path);
  if (next) parts.set("next", lessonTitle(next));
  // An empty fragment would scroll this page to the top of the report.
  const fragment = `${parts}` && `#${parts}`;
  const frame = element("iframe", { title: `The run of ${name}`, src: `${reportUrl}${fragment}` });
  frame.addEventListener("load", focusReport, { once: true });
  at("frame").replaceChildren(frame);
}

/** Whether the keyboard was used after the pointer. */
let usesKeyboard = false;
addEventListener("keydown", () => (usesKeyboard = true));
addEventListener("pointerdown", () => (usesKeyboard = false));

/** Gives the keys to the report, unless the user is typing, or may press the same key again for the next run. */
function focusReport() {
  const keepsFocus = usesKeyboard ? "#text, #seed, #next-seed, #search-seeds, #share, select" : "#text, #seed";
  if (!document.activeElement?.matches(keepsFocus)) at("frame").querySelector("iframe")?.focus({ preventScroll: true });
}

/** The page's address. `wanted` is that of the editor's content, and `written` is the last that the browser has accepted.
 * `isNew` says that the next one gets its own entry in the browser's history. `letters` is `text` in packed form, and `timer`
 * waits for a pause in typing. */
const address = { wanted: "", written: "", isNew: false, text: null, letters: "", timer: 0 };

const isPacked = () => !isChanged() || address.text === textBox.value;

async function packText() {
  while (!isPacked()) {
    const text = textBox.value;
    Object.assign(address, { letters: await packed(text), text });
  }
}

/** Puts the editor's content into the page's address, whether it has run or not. A reload and a link then keep every edit. */
async function writeAddress() {
  clearTimeout(address.timer);
  if (!isPacked()) await packText();
  // The user has gone to another address, which is about to open.
  if (location.hash !== address.written) return;
  const parts = new URLSearchParams();
  const isShown = hasRun() && shown.seed === seedBox.value;
  if (loaded.path !== null) parts.set("scenario", loaded.path.replace(/\.json$/, ""));
  if (isChanged()) parts.set("text", address.letters);
  if (loaded.chosenBug !== null) parts.set("bug", loaded.chosenBug);
  if (seedBox.value) parts.set("seed", seedBox.value);
  if (isShown && shown.digest) parts.set("digest", shown.digest);
  address.wanted = `#${parts.toString().replaceAll("%2F", "/")}${isShown && shown.moment ? `&${shown.moment}` : ""}`;
  if (location.hash === address.wanted) return;
  try {
    history[address.isNew ? "pushState" : "replaceState"](null, "", address.wanted);
  } catch {
    // Some browsers refuse frequent changes. The next edit or run tries again.
  }
  address.written = location.hash;
  address.isNew = false;
}

function writeAddressSoon() {
  clearTimeout(address.timer);
  address.timer = setTimeout(writeAddress, 300);
}

/** Saves the editor's content for the browser's "back" button. Returns whether no newer task began. */
async function leave() {
  stopAll();
  const own = ++latest;
  await writeAddress();
  address.isNew = true;
  return own === latest;
}

const MOMENT = ["e", "from", "to", "axis"];
const momentOf = (parts) => {
  const moment = new URLSearchParams();
  for (const name of MOMENT) if (/^\w{1,20}$/.test(parts.get(name) ?? "")) moment.set(name, parts.get(name));
  return moment.toString();
};

addEventListener("message", (event) => {
  const frame = at("frame").querySelector("iframe");
  if (!frame || event.source !== frame.contentWindow) return;
  if (event.data?.step) return void takeOver(event.data);
  if (event.data?.wantsNextLesson && lessonAfter(shown.path)) return void pick(lessonAfter(shown.path));
  if (typeof event.data?.moment !== "string") return;
  shown.moment = momentOf(new URLSearchParams(event.data.moment.slice(1)));
  if (hasRun()) writeAddress();
});

const NOT_RUN = "A click would replace edits that have not run. Run them or undo them, and click again.";

/** Replaces what follows a moment of the run that is shown by the step of a click. */
async function takeOver({ step, record, nanos, plays, speed }) {
  if (!hasRun()) return setStatus(NOT_RUN, "failed");
  if (!(await leave())) return;
  const { text, file, seed } = shown;
  const answer = await runTask("Running", () => ask("take_over", JSON.stringify({ text, file, seed, step, record, nanos })));
  if (answer === undefined) return;
  const changed = JSON.parse(answer);
  if (!changed) return setStatus("This run cannot be changed by a click. Edit its scenario instead.", "failed");
  if (!changed.text) return setStatus(changed.remark, "failed");
  if (!hasRun()) return setStatus(NOT_RUN, "failed");
  setText(changed.text);
  seedBox.value = seed;
  await play({ moment: `e=${changed.record}&axis=time&speed=${Number(speed)}${plays ? "&play=1" : ""}` });
  if (changed.remark) statusLine.append(` · ${changed.remark}`);
}

/** Loads a scenario into the editor. */
function load(path, text) {
  Object.assign(loaded, { path, bug: null, withBug: null, withoutBug: null, chosenBug: null, seedInText: seedIn(text) });
  at("injected").hidden = at("native").hidden = true;
  at("bug").value = "";
  at("problems").replaceChildren();
  textBox.value = text;
  replacements.length = 0;
  markPicked(path);
  at("undo").disabled = !isChanged() || path === null;
  at("shows").textContent = path ? showsOf(path) : "A scenario from a link";
}

async function pick(path) {
  if (!(await leave())) return;
  load(path, texts.get(path));
  seedBox.value = "";
  play();
}

/** Opens the scenario that the address names. Nothing in an address is used except as text, a bug, a seed and a moment. */
async function open() {
  stopAll();
  const own = ++latest;
  setBusy(false);
  // From here on this is the current address, even if it is invalid. The previous run does not belong to it.
  address.written = location.hash;
  address.isNew = false;
  clearTimeout(address.timer);
  shown = null;
  at("frame").replaceChildren();
  const parts = new URLSearchParams(location.hash.slice(1));
  const [first] = lessonPaths();
  const path = `${parts.get("scenario")}.json`;
  seedBox.value = parts.get("seed") ?? "";
  if (parts.has("text")) {
    const text = await unpacked(parts.get("text")).catch(() => null);
    if (own !== latest) return;
    if (text === null) {
      load(first, texts.get(first));
      return setStatus("This link is damaged: it contains no readable scenario. Choose a lesson instead.", "failed");
    }
    load(texts.has(path) ? path : null, text);
  } else if (parts.has("scenario") && !texts.has(path)) {
    load(first, texts.get(first));
    return setStatus(`There is no example scenario ${path}. Choose a lesson instead.`, "failed");
  } else {
    load(parts.has("scenario") ? path : first, texts.get(parts.has("scenario") ? path : first));
  }
  const bug = parts.get("bug");
  if (bug === "" || loaded.bugs.some(({ name }) => name === bug)) at("bug").value = loaded.chosenBug = bug;
  return play({ moment: momentOf(parts), digest: parts.get("digest") });
}

/** Returns the seed after the one in the box, or null if that is not a seed. The next run then reports the error. */
const nextSeed = () => {
  const text = seedBox.value.trim() || "0";
  // The hash of a commit stands for the seed in its first 64 bits.
  const digits = /^[0-9a-f]{40}$/i.test(text) ? `0x${text.slice(0, 16)}` : text;
  const seed = /^(0x[0-9a-f]{1,99}|\d{1,99})$/i.test(digits) ? BigInt(digits) : -1n;
  return seed === BigInt.asUintN(64, seed) ? BigInt.asUintN(64, seed + 1n) : null;
};
const hex = (seed) => `0x${seed.toString(16)}`;

/** The number of seeds that a search tries. */
const SEEDS_MAX = 10_000n;

async function searchSeeds(input) {
  const first = nextSeed() ?? 0n;
  at("problems").replaceChildren();
  const wrong = await runTask("Reading the scenario", () => ask("wrong", question(input)));
  if (wrong === undefined) return;
  if (wrong) return showErrors(JSON.parse(wrong));
  const found = await runTask("Looking for a failing seed", (show) =>
    ask("search", question(input), { first, count: SEEDS_MAX }, (tried) => show(`: ${tried} passed`)),
  );
  if (found === undefined) return;
  if (found !== null) return playInput({ ...input, seed: hex(found) }, { moment: "found=1" });
  const result = `No violation in ${SEEDS_MAX} seeds, starting from ${hex(first)}.`;
  if (!shown?.hasViolation) return setStatus(result, "passed");
  return setStatus(`${result} The violation below is that of the earlier run, with seed ${shown.seed}.`);
}

/** Injects a bug into the scenario, or removes the one it has. */
function setBug(bug) {
  at("bug").value = loaded.chosenBug = bug;
  return play();
}

/** The changes that the page has made to the text, oldest first. The browser's own undo history ends at the last one. */
const replacements = [];

/** Replaces the text in the editor, so that Ctrl+Z restores it. */
function setText(text) {
  if (text !== textBox.value) replacements.push({ before: textBox.value, after: text });
  textBox.value = text;
  loaded.seedInText = seedIn(text);
  at("undo").disabled = !isChanged() || loaded.path === null;
}

function onKey(event) {
  if (!event.ctrlKey && !event.metaKey) return;
  if (event.key === "Enter") {
    event.preventDefault();
    play();
  } else if (event.key === "z" && !event.shiftKey && replacements.at(-1)?.after === textBox.value) {
    event.preventDefault();
    textBox.value = replacements.pop().before;
    onEdit();
  }
}

function onEdit() {
  at("undo").disabled = !isChanged() || loaded.path === null;
  // The seed that was changed last counts. An empty box stands for the one in the text.
  const seed = seedIn(textBox.value);
  if (seed !== null && seed !== loaded.seedInText) seedBox.value = "";
  loaded.seedInText = seed;
  writeAddressSoon();
}

at("again").addEventListener("submit", (event) => {
  event.preventDefault();
  play();
});
at("next-seed").addEventListener("click", () => {
  const next = nextSeed();
  if (next !== null) seedBox.value = hex(next);
  play();
});
at("search-seeds").addEventListener("click", () => withInput(searchSeeds));
at("stop").addEventListener("click", stopAll);
at("share").addEventListener("click", async () => {
  await writeAddress();
  const link = new URL(address.wanted, location.href).href;
  if (!(await copy(at("share"), link))) announce(at("share"), "Copy it from the address bar");
  focusReport();
});
at("bug").addEventListener("change", () => setBug(at("bug").value));
at("toggle-bug").addEventListener("click", () => {
  if (at("bug").value) return setBug("");
  // Keep any edits made since the bug was removed.
  if (textBox.value !== loaded.withoutBug) return setBug(loaded.bug);
  setText(loaded.withBug);
  return play();
});
at("undo").addEventListener("click", async () => {
  if (!(await leave())) return;
  loaded.chosenBug = null;
  setText(texts.get(loaded.path));
  play();
});
seedBox.addEventListener("input", writeAddressSoon);
textBox.addEventListener("input", onEdit);
textBox.addEventListener("keydown", onKey);
addEventListener("hashchange", () => location.hash !== address.written && open());

async function begin() {
  [module] = await Promise.all([embedded("module"), readLibrary()]);
  loaded.bugs = JSON.parse(await ask("bugs"));
  at("bug").append(element("option", { value: "" }, "none"));
  for (const { name, what } of loaded.bugs) at("bug").append(element("option", { value: name, title: what }, what));
  // The controls work only from here on.
  listLibrary(pick);
  at("stage").inert = false;
  await open();
}

setStatus("Loading the simulator …");
begin().catch(({ message }) =>
  setStatus(`The simulator could not start. Your browser may be too old for it (${message}).`, "failed"),
);
