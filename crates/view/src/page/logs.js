// The state after the selected event: all logs in one table, and the other fields of each node in a second one.
/** The widths of the names of rows, of a column, and of a column that also shows commands. */
const NAME_WIDTH = 84,
  COLUMN_WIDTH = 36,
  COMMAND_WIDTH = 84;

const lastIndex = (log) => log.base + log.terms.length;

/** Returns whether a node has only its disk. */
const isDown = (node) => ["down", "absent"].includes(standingOf(node));
const logOf = (node) => node.logs[isDown(node) ? 1 : 0];

function entryAt(log, index) {
  const position = index - log.base - 1;
  return position in log.terms ? { term: log.terms[position], command: log.commands[position] } : null;
}

const isSameEntry = (one, other) => one.term === other?.term && one.command === other.command;

function drawStates() {
  const changed = count > 0 ? goTo(chosen.record, chosen.since ?? chosen.record) : new Map();
  const shown = nodes.filter((node) => !filter.hidden.has(node.id));
  byId("state-title").textContent = count > 0 ? `Logs after record ${number(chosen.record)}` : "Logs";
  if (isOpaque) drawOutput(shown);
  else drawLogs(shown, changed);
  drawFields(shown, changed);
}

/** Returns the first index at which two logs have different entries, or 0. */
function firstConflict(log, other) {
  for (let index = Math.max(log.base, other.base) + 1; index <= Math.min(lastIndex(log), lastIndex(other)); index++)
    if (!isSameEntry(entryAt(log, index), entryAt(other, index))) return index;
  return 0;
}

/** Returns indexes in order, with null for each gap before or between them. */
const withGaps = (indexes) =>
  [...indexes]
    .sort((one, other) => one - other)
    .flatMap((index, position, all) => {
      const missing = index - (all[position - 1] ?? 0) - 1;
      return missing === 0 ? [index] : [missing === 1 ? index - 1 : null, index];
    });

/** Returns at most `room` columns: around the indexes at which logs conflict, end, and stop being committed or applied. */
function automaticColumns(shown, longest, room) {
  const logs = shown.map(logOf);
  const fields = ["commit", "applied"].flatMap((name) => shown.map((node) => field(node, name)));
  const conflicts = logs.map((log) => firstConflict(log, longest));
  const centres = new Set([lastIndex(longest), ...conflicts, ...logs.map(lastIndex), ...fields]);
  centres.delete(0);
  const indexes = new Set();
  for (let distance = 0; distance < room; distance++) {
    for (const index of [...centres].flatMap((centre) => [centre - distance, centre + distance])) {
      if (index >= 1 && index <= lastIndex(longest) && !indexes.has(index) && withGaps([...indexes, index]).length <= room)
        indexes.add(index);
    }
  }
  return withGaps(indexes);
}

function drawLogs(shown, changed) {
  const longest = shown.map(logOf).sort((one, other) => lastIndex(other) - lastIndex(one))[0];
  const last = longest ? lastIndex(longest) : 0;
  const width = byId("state").clientWidth - NAME_WIDTH;
  const room = Math.max(Math.floor(width / Math.max(COLUMN_WIDTH, widthOf(`${last}`) + 8)), 4);
  const wanted = last <= room ? 1 : Math.min(Number.parseInt(byId("index").value), last - room + 1);
  const length = Math.min(room, last);
  const columns = wanted >= 1 ? Array.from({ length }, (_, offset) => wanted + offset) : automaticColumns(shown, longest, room);
  const commandRoom = columns.length * COMMAND_WIDTH <= width ? Math.min(width / columns.length, 200) - 14 : 0;
  const rows = shown.map((node) => {
    const cells = columns.map((index) => logCell(node, index, commandRoom));
    if (last === 0) cells.push(element("td", { class: "aside" }, "empty"));
    return nodeRow(node, cells, changed.get(node.id)?.has("log"));
  });
  byId("log-start").hidden = last <= room;
  byId("logs").classList.toggle("commands", commandRoom > 0);
  fillTable(byId("logs"), ["index", ...(last > 0 ? columns : [1]).map((index) => `${index ?? "…"}`)], rows);
}

function nodeRow(node, cells, isChanged) {
  const swatch = element("i", { class: `swatch ${standingOf(node)}`, title: roleName(standingOf(node)) });
  const name = element("th", { scope: "row" }, swatch, element(isChanged ? "mark" : "span", {}, processName(node.id)));
  return element("tr", { "data-node": node.id }, name, ...cells);
}

function logCell(node, index, commandRoom) {
  if (index === null) return element("td", {});
  if (index <= logOf(node).base) return element("td", { class: "entry compacted", title: `index ${index}: in a snapshot` }, "S");
  const entry = entryAt(logOf(node), index);
  if (!entry) return element("td", { class: "vacant" });
  const isDurable = !showsDisks || isSameEntry(entry, entryAt(node.logs[1], index));
  const [isCommitted, isApplied] = ["commit", "applied"].map((name) => index <= field(node, name));
  const states = [showsDisks && (isDurable ? "durable" : "not durable"), isCommitted && "committed", isApplied && "applied"];
  const title = `index ${index}, term ${entry.term}: ${texts[entry.command]}; ${states.filter(Boolean).join(", ")}`;
  return element(
    "td",
    { class: classes("entry", `t${entry.term % 8}`, isDurable && "durable"), title },
    element("b", {}, `${entry.term}`),
    element("span", { class: "progress" }, isApplied ? "✓✓" : isCommitted ? "✓" : ""),
    commandRoom > 0 ? element("div", {}, shortened(texts[entry.command], commandRoom)) : "",
  );
}

/** Returns the columns of a node's row: name, text, and the fields that it shows. */
function fieldsOf(node) {
  const of = (name) => field(node, name);
  const disk = [
    `term ${of("diskTerm")}`,
    of("diskVote") >= 0 && `vote for node ${of("diskVote")}`,
    lastIndex(node.logs[1]) > 0 ? `log up to index ${lastIndex(node.logs[1])}` : "no log",
    of("diskSnapshot") > 0 && `snapshot up to index ${of("diskSnapshot")}`,
  ];
  const inMemory = (name) => [name, isDown(node) ? "–" : of(name) < 0 ? "none" : `${of(name)}`, name];
  const since = of("membersIndex") > 0 ? ` (index ${of("membersIndex")})` : "";
  const snapshot = of("snapshot") > 0 ? `index ${of("snapshot")} (term ${of("snapshotTerm")})` : "";
  const fields = [
    [showsRoles ? "role" : "state", roleName(standingOf(node)), "standing", "role"],
    ...["term", "vote", "commit", "applied"].map(inMemory),
    ["snapshot", snapshot, "snapshot", "snapshotTerm"],
    ["configuration", `${texts[of("members")] ?? ""}${since}`, "members", "membersIndex"],
    ["restarts", of("life") > 1 ? `${of("life") - 1}` : "", "life"],
    ["links", reachName(of("reach")), "reach"],
    ["disk", showsDisks ? disk.filter(Boolean).join(", ") : "", "diskTerm", "diskVote", "diskSnapshot", "disk"],
  ];
  const ofServers = [...(showsRoles ? ["role", "term"] : ["state"]), "restarts", "links"];
  return fields.filter(([key]) => !isOpaque || ofServers.includes(key));
}

function drawFields(shown, changed) {
  const all = shown.map(fieldsOf);
  const isUsed = (_, position) => all.some((fields) => fields[position][1]);
  const rows = shown.map((node, row) => {
    const cells = all[row].filter(isUsed).map(([key, text, ...names]) => {
      const isChanged = text && names.some((name) => changed.get(node.id)?.has(name));
      return element("td", { "data-field": key }, isChanged ? element("mark", {}, text) : text);
    });
    return nodeRow(node, cells, false);
  });
  fillTable(byId("nodes"), ["node", ...(all[0] ?? []).filter(isUsed).map(([key]) => key)], rows);
}

byId("index").addEventListener("input", redraw);
for (const part of document.querySelectorAll(".of-disks")) part.hidden = !showsDisks;
for (const part of document.querySelectorAll(".of-raft")) part.hidden ||= isOpaque;
if (isOpaque) byId("search").placeholder = "warn, killed";
