// Labels of the diagram: none covers another, a lane or an arrow. Those without room are left out; every shape has a tooltip.
const ruler = document.createElement("canvas").getContext("2d");
const widths = new Map();
const LINE = 16;

/** Returns the width of a text in the diagram. */
function widthOf(text, isBold = false) {
  const key = `${isBold} ${text}`;
  if (!widths.has(key)) {
    ruler.font = `${isBold ? "600 " : ""}12px system-ui, sans-serif`;
    widths.set(key, ruler.measureText(text).width);
  }
  return widths.get(key);
}

/** The areas that are taken: left, top, right, bottom. */
let taken = [];
/** The group of all labels. It is drawn last, so no line runs through a text. */
let labels = null;

function take(x, y, width, height) {
  taken.push([x, y, x + width, y + height]);
}

const isFree = (left, top, right, bottom) =>
  !taken.some((area) => left < area[2] && right > area[0] && top < area[3] && bottom > area[1]);

/** Returns the x of a line at a height, or at its nearest end. */
const xAt = ({ x1, y1, x2, y2 }, y) => x1 + (x2 - x1) * clamp((y - y1) / (y2 - y1 || 1), 0, 1);

function crosses(line, left, top, right, bottom) {
  if (Math.max(line.y1, line.y2) < top || Math.min(line.y1, line.y2) > bottom) return false;
  const [one, other] = [xAt(line, top), xAt(line, bottom)];
  return Math.max(one, other) > left && Math.min(one, other) < right;
}

/** Draws a text that starts at `x` and has its middle at `y`. */
function write(text, x, y, name, parent = labels) {
  make("text", { class: name, x, y: y + 4 }, parent).textContent = text;
}

/**
 * Draws a text at the first of some places that is free: `[x, y]`, or `[x, y, "end"]` if it ends there. Returns whether one was
 * free. The text keeps clear of the lines in `avoid`. With `isPlate` it is bold, on a plate that hides what is behind it.
 */
function label(text, places, name, { avoid = [], isPlate = false } = {}) {
  const width = widthOf(text, isPlate) + (isPlate ? 10 : 0);
  for (const [x, y, anchor] of places) {
    const left = anchor === "end" ? x - width : x;
    const area = [left - 2, y - LINE / 2, left + width + 2, y + LINE / 2];
    if (left < LEFT || left + width > axis.width - 2) continue;
    if (!isFree(...area) || avoid.some((line) => crosses(line, ...area))) continue;
    taken.push(area);
    if (isPlate) make("rect", { class: `plate ${name}`, x: left, y: y - 9, width, height: 18, rx: 4 }, labels);
    write(text, isPlate ? left + 5 : left, y, classes(name, isPlate ? "on-plate" : "halo"));
    return true;
  }
  return false;
}

/** Returns the width of the longest text that a flag shows in full. */
const flagRoom = () => plotWidth() - 12;

/** Draws a text on a plate next to a point, or as near to it as the edges allow. */
function flag(text, x, heights, name) {
  const words = shortened(text, flagRoom(), true);
  const beside = heights.flatMap((y) => [[x + 5, y], [x - 5, y, "end"]]);
  const centred = clamp(x - widthOf(words, true) / 2, LEFT, axis.width - RIGHT - widthOf(words, true) - 10);
  return label(words, [...beside, ...heights.map((y) => [centred, y])], name, { isPlate: true });
}

/** Draws the first of some texts that fits into a bar. */
function labelInside(choices, x, width, y, name) {
  const text = width > 12 && choices.find((text) => widthOf(text) + 6 <= width);
  if (text) write(text, x + Math.min((width - widthOf(text)) / 2, 6), y, name);
}

/** Returns as much of a text as fits. */
function shortened(text, room, isBold = false) {
  if (widthOf(text, isBold) <= room) return text;
  let length = Math.floor((text.length * room) / widthOf(text, isBold));
  while (length > 1 && widthOf(`${text.slice(0, length)}…`, isBold) > room) length--;
  return `${text.slice(0, Math.max(length, 1))}…`;
}
