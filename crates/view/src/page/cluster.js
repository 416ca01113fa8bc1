// @ts-check
// The cluster at the selected moment: nodes in a ring with their election timers, links, and messages in flight.
/* exported drawCluster */
/** @typedef { { x: number, y: number } } Point */
const ring = byId("ring");
/** Other pages may embed a report too, but only the playground makes it on the spot. */
const isInPlayground = isEmbedded && location.protocol === "blob:";
const RING_HEIGHT = 290;
/** The most nodes that have links and names, and the most messages that are drawn. */
const LINKED_MAX = 9,
  FLYING_MAX = 400;

/** The shapes that stay. They are made once for each width, so that a click during play finds them. */
const ringShapes = {
  width: 0,
  radius: 0,
  /** @type {Array<Point & { body: Element, role: Element, timer: Element }>} */
  nodes: [],
  /** @type {Array<{ one: number, other: number, handle: Element, ways: Element[] }>} */
  links: [],
  /** @type {HTMLElement | null} */
  flying: null,
  /** @type {Element | null} */
  clock: null,
};

/** @type {Array<Array<{ record: number, left: number }>>} Of each node: when its election timer was set or fired. */
let timerChanges = null;
/** @type {number[]} The messages that never end. */
let unended = null;

function indexMotion() {
  timerChanges = nodes.map(() => /** @type {Array<{ record: number, left: number }>} */ ([]));
  for (let row = 0, record = 0; row < data.timers.length; row += 2) {
    record += data.timers[row];
    timerChanges[actor[record]]?.push({ record, left: data.timers[row + 1] });
  }
  unended = [];
  for (let message = ended.indexOf(-1); message >= 0; message = ended.indexOf(-1, message + 1)) unended.push(message);
}

/** Returns the share of a node's election timer that is left. @param {number} node */
function timerShare(node) {
  const changes = timerChanges[node];
  const set = changes[firstNot(changes.length, (/** @type {number} */ at) => changes[at].record <= chosen.record) - 1];
  const isRunning = set?.left > 0 && ["follower", "candidate", "precandidate"].includes(standingOf(nodes[node]));
  return isRunning ? clamp(1 - (headNanos() - when[set.record]) / set.left, 0, 1) : 0;
}

/** Returns the messages that are sent and have not ended. */
function inFlight() {
  const isFlying = (/** @type {number} */ it) => sent[it] <= chosen.record && (ended[it] < 0 || ended[it] > chosen.record);
  // A duplicate has no record that sends it, so it is found by the record that ends it.
  const soon = messagesBetween(chosen.record, Math.min((Math.floor(chosen.record / BLOCK) + 1) * BLOCK, count - 1));
  return [...new Set([...soon, ...unended])].filter((message) => isFlying(message) && isShown(message));
}

/**
 * Returns what keeps messages from one node to another: a single cut, another fault, or nothing.
 * @type {(one: number, other: number) => string}
 */
function obstacle(one, other) {
  const [near, far] = [one, other].map((node) => field(nodes[node], "reach"));
  const isOpen = (/** @type { { begin: number, end: number } } */ it) =>
    it.begin <= chosen.record && (it.end < 0 || chosen.record < it.end);
  if (bands.some((band) => band.source === one && band.target === other && isOpen(band))) return "cut";
  return near === 2 || far === 2 || (near > 2 && far > 2 && near !== far) ? "apart" : "";
}

/** Returns a point beside the line between two others, so that the two directions of a link are apart. */
function along(/** @type {Point} */ one, /** @type {Point} */ other, /** @type {number} */ share) {
  const length = Math.hypot(other.x - one.x, other.y - one.y) || 1;
  const [dx, dy] = [(other.x - one.x) / length, (other.y - one.y) / length];
  const way = ringShapes.radius + share * Math.max(length - 2 * ringShapes.radius, 0);
  return { x: one.x + dx * way - dy * 3, y: one.y + dy * way + dx * 3 };
}

/** Lets a shape ask the playground for a step at the selected moment. @type {(shape: Element, step: () => unknown) => void} */
function offer(shape, step) {
  const ask = () =>
    parent.postMessage(
      { step: step(), record: number(chosen.record), nanos: headNanos(), plays: player.direction > 0, speed: playSpeed() },
      "*",
    );
  shape.setAttribute("role", "button");
  shape.setAttribute("tabindex", "0");
  shape.addEventListener("click", ask);
  shape.addEventListener("keydown", (event) => {
    if (shape instanceof SVGElement && ["Enter", " "].includes(/** @type {KeyboardEvent} */ (event).key)) ask();
  });
}

function buildRing() {
  const width = Math.max(ring.clientWidth, 200);
  const reach = Math.min(width / 2 - 56, RING_HEIGHT / 2 - 50);
  const radius = clamp(reach * Math.sin(Math.PI / Math.max(data.nodes, 2)) - 8, 2, 21);
  ring.replaceChildren();
  const [wires, flying, bodies] = [0, 1, 2].map(() => /** @type {any} */ (make("g", {}, ring)));
  Object.assign(ringShapes, { width: ring.clientWidth, radius, flying, links: [], clock: make("text", { x: 50, y: 18 }, ring) });
  const centre = { x: width / 2, y: RING_HEIGHT / 2 + 4 };
  ringShapes.nodes = nodes.map(({ id }) => {
    const angle = (2 * Math.PI * id) / data.nodes;
    const [x, y] = [centre.x + reach * Math.sin(angle), centre.y - reach * Math.cos(angle)];
    const body = make("circle", { cx: x, cy: y, r: radius, "data-node": id }, bodies);
    titled(body, "");
    const circle = { class: "timer", cx: x, cy: y, r: radius + 3.5, pathLength: 1, transform: `rotate(-90 ${x} ${y})` };
    const [timer, role] = [make("circle", circle, bodies), make("text", { x, y: y + 4 }, bodies)];
    const caption = shortRole(id) ? `${id} ${shortRole(id)}` : processName(id);
    if (data.nodes <= LINKED_MAX) write(caption, x, y + (y < centre.y + 1 ? -1 : 1) * (radius + 14), "halo", bodies);
    if (isInPlayground)
      offer(body, () => ({ [isDown(nodes[id]) ? "restart" : standingOf(nodes[id]) === "paused" ? "resume" : "crash"]: id }));
    else body.addEventListener("click", () => step(-1, (/** @type {number} */ record) => actor[record] === id && stops(record)));
    return { x, y, body, role, timer };
  });
  for (let one = 0; one < data.nodes && data.nodes <= LINKED_MAX; one++)
    for (let other = one + 1; other < data.nodes; other++) buildLink(one, other, wires);
  if (data.clients.length > 0) {
    make("rect", { class: "hub", x: width - 66, y: 6, width: 58, height: 22, rx: 4 }, bodies);
    write("clients", width - 37, 17, "", bodies);
  }
}

/** @type {(one: number, other: number, layer: HTMLElement) => void} */
function buildLink(one, other, layer) {
  /** @type {(a: number, b: number, name: string) => Element} */
  const line = (a, b, name) => {
    const [start, end] = [0, 1].map((share) => along(ringShapes.nodes[a], ringShapes.nodes[b], share));
    return make("line", { class: name, x1: start.x, y1: start.y, x2: end.x, y2: end.y }, layer);
  };
  const handle = line(one, other, "handle");
  handle.setAttribute("data-link", `${one}-${other}`);
  titled(handle, "");
  const ways = [line(one, other, "link"), line(other, one, "link")];
  for (const way of ways) way.setAttribute("pointer-events", "none");
  ringShapes.links.push({ one, other, handle, ways });
  if (!isInPlayground) return;
  offer(handle, () => {
    const found = [obstacle(one, other), obstacle(other, one)];
    return found.includes("apart") ? "heal" : { [found.includes("cut") ? "join" : "cut"]: { between: one, and: other } };
  });
}

/** Sets a text unless it is there already, so that a tooltip stays open. @type {(shape: Element, text: string) => void} */
function say(shape, text) {
  if (shape.textContent !== text) shape.textContent = text;
}

function drawCluster() {
  if (timerChanges === null) indexMotion();
  if (ringShapes.width !== ring.clientWidth) buildRing();
  say(ringShapes.clock, time(headNanos()));
  ringShapes.nodes.forEach(({ body, role, timer }, id) => {
    const state = { standing: field(nodes[id], "standing"), role: field(nodes[id], "role"), term: field(nodes[id], "term") };
    const [words, name] = [roleLabels(state), standing(state)];
    body.setAttribute("class", `role ${name}`);
    say(body.firstElementChild, `${nameWithRole(id)}: ${words[0]}`);
    role.setAttribute("class", `on-role ${name}`);
    say(role, words.slice(-2).find((/** @type {string} */ text) => widthOf(text, true) < 2 * ringShapes.radius - 4) ?? "");
    timer.setAttribute("stroke-dasharray", `${timerShare(id).toFixed(4)} 1`);
  });
  for (const { one, other, handle, ways } of ringShapes.links) {
    const cuts = [obstacle(one, other), obstacle(other, one)];
    ways.forEach((way, index) => way.setAttribute("class", classes("link", cuts[index] && "severed")));
    const how = ["works", "is cut one way", "is cut"][cuts.filter(Boolean).length];
    say(handle.firstElementChild, `The link between node ${one} and node ${other} ${how}`);
  }
  ringShapes.flying.replaceChildren();
  inFlight().slice(-FLYING_MAX).forEach(drawFlying);
  /** @type {HTMLButtonElement} */ (byId("propose")).disabled = leaderNow() === undefined;
}

/** Draws a message as far as it has come. One that never arrives stops on the way. @param {number} message */
function drawFlying(message) {
  const [begin, end] = [unit(Math.max(sent[message], 0)), unit(ended[message] < 0 ? count - 1 : ended[message])];
  const share = clamp((headUnits() - begin) / (end - begin || 1), 0, 1) * (fate[message] === DELIVERED ? 0.9 : 0.55) + 0.05;
  const [source, target] = [from[message], to[message]].map((it) => ringShapes.nodes[it] ?? { x: ringShapes.width - 37, y: 17 });
  const { x, y } = along(source, target, share);
  const isResponse = /Response|Accepted|Refused|Reply/.test(data.message_kinds[sort[message]] ?? "");
  const name = classes("flying", group(message), isResponse && "response");
  const dot = make(
    "circle",
    { class: name, cx: x.toFixed(1), cy: y.toFixed(1), r: 4.5, "data-message": message },
    ringShapes.flying,
  );
  titled(dot, `${texts[wordsAt[message]]} from ${processName(from[message])} to ${processName(to[message])}`);
}

/** Returns the leader with the highest term. */
const leaderNow = () =>
  nodes.filter((node) => standingOf(node) === "leader").sort((one, other) => field(other, "term") - field(one, "term"))[0]?.id;

ring.addEventListener("pointerdown", ({ target }) => {
  const message = /** @type {Element} */ (target).getAttribute("data-message");
  if (message === null) return;
  setPlay(0);
  choose(ended[Number(message)] >= 0 ? ended[Number(message)] : sent[Number(message)]);
});
if (isInPlayground) {
  byId("acts").hidden = false;
  offer(byId("propose"), () => ({ propose: { to: leaderNow(), command: `c${number(chosen.record)}` } }));
}
