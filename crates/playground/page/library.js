// The scenarios embedded in the page: the lessons and all other examples.
const TOUR = "tour/";
const texts = new Map();

/** The titles of the lessons, in order. */
const LESSONS = [
  "Leader election",
  "A split vote",
  "Committing a command",
  "Repairing the logs",
  "Who can become leader",
  "Old commands must wait",
  "The same, with a bug",
  "Snapshots",
  "Adding servers",
  "Reads and old leaders",
];

async function readLibrary() {
  for (const [path, text] of JSON.parse(new TextDecoder().decode(await embedded("scenarios")))) texts.set(path, text);
}

/** Returns the one-line description of an example scenario. */
function showsOf(path) {
  const line = /^ *"shows": ("(?:[^"\\]|\\.)*")/m.exec(texts.get(path));
  return line ? JSON.parse(line[1]) : "";
}

/** Turns a file name into a title: `tour/01_a_leader.json` becomes "A leader". */
function titleOf(path) {
  const words = path
    .replace(/^.*\//, "")
    .replace(/^\d+_|\.json$/g, "")
    .replaceAll("_", " ");
  return words[0].toUpperCase() + words.slice(1);
}

function element(name, attributes, ...children) {
  const made = document.createElement(name);
  for (const key in attributes) made.setAttribute(key, attributes[key]);
  made.append(...children);
  return made;
}

const lessonPaths = () => [...texts.keys()].filter((path) => path.startsWith(TOUR));
const lessonTitle = (path) => LESSONS[lessonPaths().indexOf(path)] ?? titleOf(path);

/** Returns the path of the lesson that follows a scenario, if there is one. */
const lessonAfter = (path) => lessonPaths().find((_, index, all) => index > 0 && all[index - 1] === path);

/** Fills the list of lessons and the menu of other examples. `pick` is called with the path of the chosen scenario. */
function listLibrary(pick) {
  const groups = new Map();
  for (const path of texts.keys()) {
    if (path.startsWith(TOUR)) {
      const button = element("button", { type: "button", "data-path": path }, lessonTitle(path));
      button.addEventListener("click", () => pick(path));
      document.getElementById("lessons").append(element("li", {}, button));
      continue;
    }
    const folder = path.includes("/") ? path.slice(0, path.indexOf("/")) : "general";
    if (!groups.has(folder)) groups.set(folder, element("optgroup", { label: folder }));
    groups.get(folder).append(element("option", { value: path }, titleOf(path)));
  }
  const examples = [...texts.keys()].filter((path) => !path.startsWith(TOUR)).length;
  const select = document.getElementById("library");
  select.append(element("option", { value: "" }, `choose one of ${examples} …`), ...groups.values());
  select.addEventListener("change", () => select.value && pick(select.value));
}

/** Marks the chosen scenario. */
function markPicked(path) {
  for (const button of document.querySelectorAll("#lessons button")) {
    if (button.dataset.path === path) button.setAttribute("aria-current", "true");
    else button.removeAttribute("aria-current");
  }
  // On a narrow screen the lessons are in one row.
  const row = document.getElementById("lessons");
  const picked = row.querySelector("[aria-current]");
  if (picked) row.scrollLeft += picked.getBoundingClientRect().left - row.getBoundingClientRect().left - 40;
  document.getElementById("library").value = path?.startsWith(TOUR) ? "" : (path ?? "");
}
