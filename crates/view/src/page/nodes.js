// The state of every node at any moment: changes are applied going forward, and undone going backward.
const FIELDS = [
  "standing",
  "life",
  "role",
  "term",
  "vote",
  "commit",
  "applied",
  "snapshot",
  "snapshotTerm",
  "members",
  "membersIndex",
  "reach",
  "diskTerm",
  "diskVote",
  "diskSnapshot",
  "diskSnapshotTerm",
  "baseTerm",
];
const MEMORY = FIELDS.length;
const STANDINGS = ["absent", "up", "down", "paused"];
const ROLES = ["follower", "candidate", "leader", "precandidate", "learner"];
const LETTERS = { follower: "F", candidate: "C", leader: "L", precandidate: "P", paused: "Z", down: "X", absent: "" };
LETTERS.learner = LETTERS.follower;
LETTERS.up = "U";

const nodes = Array.from({ length: data.nodes }, (_, id) => ({
  id,
  fields: new Array(FIELDS.length).fill(-1),
  logs: [
    { base: 0, terms: [], commands: [] },
    { base: 0, terms: [], commands: [] },
  ],
}));
const field = (node, name) => node.fields[FIELDS.indexOf(name)];

/** The index of each change in the data, and its record. */
const changeAt = [],
  changeOf = [];
for (let index = 0; index < data.changes.length;) {
  changeAt.push(index);
  changeOf.push(data.changes[index]);
  index += data.changes[index + 2] < MEMORY ? 4 : 6 + 2 * data.changes[index + 5];
}

/** Periods of each node with the same role, term, state and reachability: first record, and these. */
const stretches = nodes.map(() => []);
/** The term of the acting node after each record. */
const termAt = new Float64Array(count).fill(-1);
{
  const now = nodes.map(() => ({ standing: 0, role: 0, term: 0, reach: 0 }));
  const names = FIELDS.map((name) => (name in (now[0] ?? {}) ? name : null));
  for (let record = 0, change = 0; record < count; record++) {
    for (; change < changeAt.length && changeOf[change] <= record; change++) {
      const which = data.changes[changeAt[change] + 2];
      if (which >= MEMORY || names[which] === null) continue;
      const [, node, , value] = data.changes.slice(changeAt[change], changeAt[change] + 4);
      now[node] = { ...now[node], [names[which]]: value };
      const list = stretches[node];
      if (list.at(-1)?.record === record) list.pop();
      list.push({ record, ...now[node] });
    }
    if (isNode(actor[record])) termAt[record] = now[actor[record]].term;
  }
}

/** The old value of each applied change. */
const before = [];
let done = 0;

function apply(change) {
  const index = changeAt[change];
  const [, id, which, value] = data.changes.slice(index, index + 4);
  if (which < MEMORY) {
    before[change] = nodes[id].fields[which];
    nodes[id].fields[which] = value;
    return;
  }
  const log = nodes[id].logs[which - MEMORY];
  const staying = data.changes[index + 4],
    coming = data.changes[index + 5];
  const going = staying > 0 ? value - log.base : log.terms.length;
  const old = { base: log.base, head: [[], []], tail: [[], []] };
  [log.terms, log.commands].forEach((list, which) => {
    old.head[which] = list.splice(0, going);
    old.tail[which] = list.splice(staying);
  });
  log.base = value;
  for (let entry = 0; entry < coming; entry++) {
    log.terms.push(data.changes[index + 6 + 2 * entry]);
    log.commands.push(data.changes[index + 7 + 2 * entry]);
  }
  before[change] = old;
}

function takeBack(change) {
  const index = changeAt[change];
  const [, id, which] = data.changes.slice(index, index + 3);
  if (which < MEMORY) {
    nodes[id].fields[which] = before[change];
    return;
  }
  const log = nodes[id].logs[which - MEMORY];
  const staying = data.changes[index + 4];
  log.terms = before[change].head[0].concat(log.terms.slice(0, staying), before[change].tail[0]);
  log.commands = before[change].head[1].concat(log.commands.slice(0, staying), before[change].tail[1]);
  log.base = before[change].base;
}

/** Moves all nodes to their state after a record. Returns those that changed since the previous or an earlier record. */
function goTo(record, since = record) {
  while (done > 0 && changeOf[done - 1] >= since) takeBack(--done);
  while (done < changeAt.length && changeOf[done] < since) apply(done++);
  const changed = new Map();
  while (done < changeAt.length && changeOf[done] <= record) {
    const [, id, which] = data.changes.slice(changeAt[done], changeAt[done] + 3);
    if (!changed.has(id)) changed.set(id, new Set());
    changed.get(id).add(FIELDS[which] ?? ["log", "disk"][which - MEMORY]);
    apply(done++);
  }
  return changed;
}

/** Returns the state of a node in a word. */
function standing(state) {
  const word = STANDINGS[Math.max(state.standing, 0)];
  const role = ROLES[Math.max(state.role, 0)];
  return word === "up" && (showsRoles || role === "leader") ? role : word;
}

const standingOf = (node) => standing({ standing: field(node, "standing"), role: field(node, "role") });
const roleName = (name) => ({ absent: "not started", precandidate: "pre-candidate" })[name] ?? name;
const reachName = (reach) =>
  ["", "some links cut", "cut off"][Math.max(reach, 0)] ?? `partition side ${(reach + 7).toString(36)}`;
