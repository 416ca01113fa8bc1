// The lanes of the diagram: names, roles and crashes.
function drawLanes(first, last) {
  for (const [process, y] of laneY) {
    const role = shortRole(process);
    write(processName(process), 8, role ? y - 7 : y, "lane-name");
    if (role) write(role, 8, y + 7, "soft");
    if (isNode(process)) drawRoles(process, y, first, last);
    else make("line", { class: "grid", x1: LEFT, x2: axis.width - RIGHT, y1: y, y2: y });
  }
  drawCrashes(first, last);
  drawStalls(first, last);
  drawPrinted(first, last);
}

/** Returns the labels of a role, longest first. */
function roleLabels(state) {
  const name = standing(state);
  const [word, letter] = [roleName(name), LETTERS[name]];
  if (!showsRoles && name === "leader") return ["leader when last asked", word, letter];
  if (name === "down" || name === "absent" || !showsRoles) return [word, letter];
  return [`${word}, term ${state.term}`, `${letter}, term ${state.term}`, `${letter}${state.term}`, letter];
}

/** Calls `visit` with the state, x and width of each visible period of a node in which `key` stays the same. */
function forPeriods(node, first, last, key, visit) {
  const list = stretches[node];
  let index = Math.max(firstNot(list.length, (index) => list[index].record < first) - 1, 0);
  while (index < list.length && list[index].record <= last) {
    const state = list[index];
    while (index < list.length && key(list[index]) === key(state)) index++;
    const x = clampX(across(state.record));
    const width = clampX(index < list.length ? across(list[index].record) : axis.width) - x;
    if (width >= 0.5) visit(state, x, width);
  }
}

function drawRoles(node, y, first, last) {
  // A leader learns of a new term one record before it steps down. It never leads that term.
  const roleAndTerm = (state) => (standing(state) === "leader" ? "leader" : `${standing(state)} ${state.term}`);
  forPeriods(node, first, last, roleAndTerm, (state, x, width) => {
    const name = standing(state);
    const bar = make("rect", { class: `role ${name}`, x, y: y - BAR / 2, width: Math.max(width - 1, 1), height: BAR, rx: 3 });
    titled(bar, `${nameWithRole(node)}: ${roleLabels(state)[0]}`);
    labelInside(roleLabels(state), x, width - 1, y, classes("on-role", name, ["down", "paused"].includes(name) && "halo"));
  });
  forPeriods(node, first, last, (state) => state.reach, ({ reach }, x, width) => {
    const name = reach > 2 ? `apart side${reach % 3}` : "apart";
    if (reach > 0) titled(make("rect", { class: name, x, y: y + BAR / 2 + 1, width, height: 2 }), reachName(reach));
  });
}

/** Draws crashes, panics and disk failures as wedges above their lane. */
function drawCrashes(first, last) {
  const free = new Map();
  for (const record of faults) {
    const [x, y] = [across(record), laneY.get(actor[record]) - BAR / 2];
    const hasBar = kind[record] === KIND.paused || kind[record] === KIND.stalled;
    if (record < first || record > last || hasBar || !y || x < free.get(y)) continue;
    titled(make("path", { class: "crash", d: `M${x},${y}l-5,-8h10z`, "data-record": record }), wordsOf(record));
    take(x - 5, y - 8, 10, 8);
    free.set(y, x + 4);
  }
}
