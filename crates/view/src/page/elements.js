// Builds elements. Text is always set as text, never as markup.
const byId = (id) => document.getElementById(id);
const isEmbedded = parent !== window;
/** The parts of the address with which the page was opened. */
const asked = new URLSearchParams(location.hash.slice(1));
const picture = byId("picture");
const classes = (...names) => names.filter(Boolean).join(" ");

function element(name, attributes, ...children) {
  const made = document.createElement(name);
  for (const key in attributes) made.setAttribute(key, attributes[key]);
  made.append(...children);
  return made;
}

/** Appends an SVG element. */
function make(name, attributes, parent = picture) {
  const made = document.createElementNS("http://www.w3.org/2000/svg", name);
  for (const key in attributes) made.setAttribute(key, attributes[key]);
  parent.append(made);
  return made;
}

/** Gives a shape a tooltip. */
function titled(shape, text) {
  make("title", {}, shape).textContent = text;
}

function button(attributes, action, ...children) {
  const made = element("button", { type: "button", ...attributes }, ...children);
  made.addEventListener("click", action);
  return made;
}

/** Returns a link that selects a record. */
const jump = (record, text) => button({ class: "link" }, () => choose(record), text);

/** Selects a record from far below the diagram, and scrolls up to it. */
function visit(record) {
  choose(record);
  byId("chart").scrollIntoView({ block: "nearest" });
}

function fillTable(table, headings, rows) {
  const head = element("tr", {}, ...headings.map((heading) => element("th", { scope: "col" }, heading)));
  table.replaceChildren(element("thead", {}, head), element("tbody", {}, ...rows));
}
