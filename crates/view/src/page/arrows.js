// The messages in the diagram. Lost ones are always drawn, the others when there is room.
/** The width that an arrow needs to be told from its neighbours. */
const ARROW_ROOM = 6;
/** The most arrows for a few records, where zooming in would not help. */
const ARROWS_MAX = 1500;
/** The most arrows for which labels are placed. */
const LABELLED_MAX = 120;

/** The messages that are drawn, each with its two ends. */
let arrows = [];

/** The bytes of messages, by the record that sends them. The report may have had no room for their text. */
const payloads = new Map();
for (let row = 0; row < (data.payloads?.length ?? 0); row += 4) {
  const [record, length, text, beginning] = data.payloads.slice(row, row + 4);
  payloads.set(record, { length, text: texts[text], beginning: texts[beginning] });
}

/** The text of each message of a user's node, by the record that sends it. The report may have had no room for it. */
const debugTexts = new Map();
for (let row = 0; row < (data.debug_texts?.length ?? 0); row += 2) {
  debugTexts.set(data.debug_texts[row], texts[data.debug_texts[row + 1]]);
}

/** Returns the first words of a server's message, if it is text. Other nodes' messages have better words. */
const beginningOf = (message) => (isOpaque ? payloads.get(sent[message])?.beginning : undefined);
const fully = (message) => beginningOf(message) ?? texts[wordsAt[message]];

const isShown = (message) =>
  filter.groups.has(group(message)) &&
  !filter.hidden.has(from[message]) &&
  !filter.hidden.has(to[message]) &&
  (filter.term === null || [sent[message], ended[message]].some((record) => record >= 0 && termAt[record] === filter.term));

/** Returns whether a record led to the selected one, if only those are shown. */
const isPast = (record) => chosen.past === null || record <= (chosen.past.get(actor[record]) ?? -1);

/** If steps deliver all messages, all are held, so that means nothing. */
const areHeld = marks.reduce((held, mark) => held + ((mark & HELD) > 0), 0) * 2 > messageCount;

/** Returns at most `room` messages. Leaves out whole kinds, heartbeats first: a sample would look like a quiet network. */
function thinned(messages, room) {
  let rest = messages;
  for (const names of [["beat"], ["client", "read", "append"], ["vote", "snapshot"]])
    if (rest.length > room) rest = rest.filter((message) => !names.includes(group(message)));
  return rest;
}

/** Returns the ends of a message. One that does not arrive ends just before the lane of its receiver. */
function arrowOf(message) {
  const begin = sent[message] >= 0 ? sent[message] : ended[message];
  const end = ended[message] >= 0 ? ended[message] : begin;
  const [source, target] = [laneY.get(from[message]), laneY.get(to[message])];
  const down = Math.sign(target - source);
  const [x1, x2] = [across(begin), across(end) + (fate[message] === UNDER_WAY ? 14 : 0)];
  const [y1, y2] = [source + (down * BAR) / 2, target - down * (BAR / 2 + (fate[message] === DELIVERED ? 0 : 9))];
  return { message, begin, end, x1, y1, x2, y2 };
}

function drawArrows(first, last) {
  const selected = selectedMessage();
  // Messages can be in flight across a part without records.
  const between = [...messagesBetween(Math.max(Math.min(first, last), 0), last)];
  const all = between.filter((message) => isShown(message) && laneY.has(from[message]) && laneY.has(to[message]));
  const lost = all.filter((message) => fate[message] === DROPPED);
  const room = last - first < 100 || axis.last - axis.first < 2 * spanMin() ? ARROWS_MAX : plotWidth() / ARROW_ROOM;
  const lines = new Set(thinned(all.filter((message) => fate[message] !== DROPPED), room));
  if (lost.length <= room / 2) for (const message of lost) lines.add(message);
  // The requests and replies of the selected call show why it took so long.
  const call = callAt(chosen.record);
  const isOfCall = (message) =>
    [from[message], to[message]].includes(call.client) && call.begin <= sent[message] && sent[message] <= call.last;
  if (call) for (const message of thinned(all.filter(isOfCall), room)) lines.add(message);
  if (all.includes(selected)) lines.add(selected);
  for (const message of all) if (explainedMessages.has(message)) lines.add(message);
  arrows = [...new Set([...lines, ...lost])].map(arrowOf);
  const layer = make("g", { "clip-path": "url(#plot)" });
  for (const arrow of arrows) {
    if (lines.has(arrow.message)) drawArrow(arrow, layer, arrow.message === selected);
    else [arrow.x1, arrow.y1] = [arrow.x2, arrow.y2];
  }
  drawCrosses(layer, lost.length <= room / 2 ? 3.5 : 2);
  const hidden = all.length - arrows.length;
  byId("undrawn").textContent = hidden > 0 ? `Zoom in to see ${many(hidden, "more message")}.` : "";
}

function drawArrow({ message, begin, end, x1, y1, x2, y2 }, layer, isSelected) {
  const name = classes(
    "arrow",
    group(message),
    fate[message] === DROPPED && "dropped",
    fate[message] === UNDER_WAY && "waiting",
    !areHeld && marks[message] & HELD && "held",
    marks[message] & COPIED && "copied",
    !(isPast(begin) && isPast(end)) && "faded",
    isSelected ? "chosen" : stressOf(message),
  );
  const path = make("path", { class: name, d: `M${x1.toFixed(1)},${y1}L${x2.toFixed(1)},${y2}` }, layer);
  if (fate[message] === DELIVERED) path.setAttribute("marker-end", `url(#head-${group(message)})`);
  const words = `${fully(message)} from ${processName(from[message])} to ${processName(to[message])}`;
  titled(path, fate[message] === DROPPED ? `${words}: ${wordsOf(end)}` : words);
}

/** Draws a cross for every lost message, all in one shape. Messages that end at the same pixel share theirs. */
function drawCrosses(layer, radius) {
  const size = 2 * radius;
  const shapes = new Set();
  for (const { message, x2, y2 } of arrows) {
    if (fate[message] !== DROPPED) continue;
    shapes.add(`M${Math.round(x2) - radius},${y2 - radius}l${size},${size}m0,-${size}l-${size},${size}`);
  }
  make("path", { class: classes("cross", radius < 3 && "many"), d: [...shapes].join(""), "stroke-width": radius / 2 }, layer);
}

/** Returns the text of a message without its details. */
const briefly = (message) => beginningOf(message) ?? shortForm(wordsAt[message]);

/** Returns the heights at which a label can stand next to an arrow: between the lanes, from its head to its tail. */
function heightsAlong({ y1, y2 }) {
  const middles = [...laneY.values()];
  const gaps = middles.slice(1).map((y, index) => (y + middles[index]) / 2);
  const own = gaps.filter((y) => y >= Math.min(y1, y2) && y <= Math.max(y1, y2));
  return (y2 > y1 ? own.reverse() : own).slice(0, 4).flatMap((y) => [y, y - 10, y + 10, y - 20, y + 20, y - 34, y + 34]);
}

/** Labels the selected arrow in full, and the others briefly where there is room. */
function labelArrows() {
  const selected = arrows.find(({ message }) => message === selectedMessage());
  if (selected && stressOf(selected.message) !== "stressed") {
    // The readout below the diagram has what does not fit.
    const fits = widthOf(fully(selected.message), true) <= flagRoom();
    const words = fits ? fully(selected.message) : briefly(selected.message);
    const beside = (y) => flag(words, clampX(xAt(selected, y)), [y], "selected");
    heightsAlong(selected).some(beside);
  }
  if (arrows.length > LABELLED_MAX) return;
  const isPlain = ({ message }) => !["stressed", "recedes"].includes(stressOf(message));
  const others = arrows.filter((arrow) => arrow !== selected && arrow.y1 !== arrow.y2 && isPast(arrow.end) && isPlain(arrow));
  others.sort((one, other) => (marks[one.message] & QUIET) - (marks[other.message] & QUIET));
  const moments = [...broken, ...(sooner ? [sooner] : [])].map(({ index }) => across(index));
  const obstacles = [[...arrows, ...moments.map((x) => ({ x1: x, x2: x, y1: 0, y2: Infinity }))], arrows];
  const labelled = [];
  for (const arrow of others) {
    // Of arrows that start together, only the first has a label: more could not be told apart.
    if (labelled.some((x) => Math.abs(x - arrow.x1) < ARROW_ROOM)) continue;
    const tryLabel = (avoid) => label(briefly(arrow.message), placesBeside(arrow), `message ${group(arrow.message)}`, { avoid });
    if (obstacles.some(tryLabel)) labelled.push(arrow.x1);
  }
}

/** Returns the places for the label of an arrow. Left of a steep one, a response would seem to come before its request. */
const placesBeside = (arrow) =>
  heightsAlong(arrow).flatMap((y) => {
    const sides = [xAt(arrow, y - LINE / 2), xAt(arrow, y + LINE / 2)];
    const right = [Math.max(...sides) + 5, y];
    return arrow.x2 - arrow.x1 < ARROW_ROOM ? [right] : [right, [Math.min(...sides) - 5, y, "end"]];
  });

/** Returns the arrow nearest to a point between the lanes, if a finger would touch it. */
function arrowNear(x, y) {
  if ([...laneY.values()].some((middle) => Math.abs(y - middle) < BAR / 2)) return undefined;
  const distance = ({ x1, y1, x2, y2 }) => {
    const [wide, high] = [x2 - x1, y2 - y1];
    const share = clamp(((x - x1) * wide + (y - y1) * high) / (wide ** 2 + high ** 2 || 1), 0, 1);
    return Math.hypot(x1 + share * wide - x, y1 + share * high - y);
  };
  return arrows.filter((arrow) => distance(arrow) < 10).sort((one, other) => distance(one) - distance(other))[0];
}
