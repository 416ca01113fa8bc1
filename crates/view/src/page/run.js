// The run: the lists of numbers in the page, and what is derived from them.
const data = JSON.parse(document.getElementById("run").textContent);
const texts = data.texts;
const shortForms = new Map();
for (let at = 0; at < data.short_forms.length; at += 2) shortForms.set(data.short_forms[at], data.short_forms[at + 1]);
/** Returns a text without its details. */
const shortForm = (text) => texts[shortForms.get(text) ?? text];
const count = data.records.length / 4;
/** Whether only clients see the nodes, so that they have no roles, terms or logs. */
const isOpaque = data.program?.is_opaque ?? false;
const showsRoles = data.program?.shows_roles ?? true;

const KINDS = [
  "booted",
  "crashed",
  "paused",
  "resumed",
  "panicked",
  "sent",
  "delivered",
  "dropped",
  "duplicated",
  "held",
  "released",
  "timer set",
  "timer fired",
  "write issued",
  "write durable",
  "noted",
  "injected",
  "marked",
  "write failed",
  "operation failed",
  // kinds.rs adds these.
  "bookkeeping",
  "stalled",
  "printed",
  "committed",
  "truncated",
  "read asked",
  "read served",
  "read refused",
  "stopped",
];
const KIND = Object.fromEntries(KINDS.map((name, index) => [name, index]));

/** The time of each record in nanoseconds, its kind, its process, and its text: see `wordsOf`. */
const when = new Float64Array(count);
const kind = new Uint8Array(count);
const actor = new Int32Array(count);
const textIndex = new Int32Array(count);
for (let record = 0, now = 0; record < count; record++) {
  now += data.records[4 * record];
  when[record] = now;
  kind[record] = data.records[4 * record + 1];
  actor[record] = data.records[4 * record + 2];
  textIndex[record] = data.records[4 * record + 3];
}

const UNDER_WAY = 0,
  DELIVERED = 1,
  DROPPED = 2;
const QUIET = 1,
  HELD = 2,
  COPIED = 4;
const messageCount = data.messages.length / 8;
/** Returns one of the eight numbers of each message. */
function column(index) {
  const numbers = new Int32Array(messageCount);
  for (let message = 0; message < messageCount; message++) numbers[message] = data.messages[8 * message + index];
  return numbers;
}
const from = column(0),
  to = column(1),
  sort = column(2),
  sent = column(3),
  ended = column(4),
  fate = column(5),
  marks = column(6);
/** The text of each message. */
const wordsAt = column(7);

/** The message that each record sends, and the one that it ends, or -1. */
const sending = new Int32Array(count).fill(-1);
const ending = new Int32Array(count).fill(-1);
for (let message = 0; message < messageCount; message++) {
  if (sent[message] >= 0 && sending[sent[message]] < 0) sending[sent[message]] = message;
  if (ended[message] >= 0) ending[ended[message]] = message;
}

/** Returns the text of a record. Records that only send or deliver use the text of the message. */
function wordsOf(record) {
  if (textIndex[record] >= 0) return texts[textIndex[record]];
  const isSent = kind[record] === KIND.sent;
  const message = isSent ? sending[record] : ending[record];
  const other = isSent ? `→ ${processName(to[message])}` : `← ${processName(from[message])}`;
  return `${other}: ${texts[wordsAt[message]]}`;
}

/** Returns the text of a record with its process: "node 0 commits index 1", or "node 0 → node 1: heartbeat (term 1)". */
const sentenceOf = (record) =>
  actor[record] < 0
    ? wordsOf(record)
    : `${processName(actor[record])}${kind[record] === KIND.stalled ? ":" : ""} ${wordsOf(record)}`;

/** Returns whether a record says too little to stop at it. */
const isMinor = (record) => kind[record] === KIND["timer set"] || kind[record] === KIND.bookkeeping;

/** Returns the message that a record sends or ends, or -1. */
const messageOf = (record) => (sending[record] >= 0 ? sending[record] : (ending[record] ?? -1));

/** Messages that start before a block of records and end after its start. */
const BLOCK = 1024;
const crossing = Array.from({ length: Math.ceil(count / BLOCK) }, () => []);
for (let message = 0; message < messageCount; message++) {
  if (sent[message] < 0) continue;
  const last = Math.floor(ended[message] / BLOCK);
  for (let block = Math.floor(sent[message] / BLOCK) + 1; block <= last; block++) crossing[block].push(message);
}

/** Returns the messages that are visible between two records. */
function messagesBetween(first, last) {
  const seen = new Set();
  if (first > last) return seen;
  for (const message of crossing[Math.floor(first / BLOCK)] ?? []) if (ended[message] >= first) seen.add(message);
  for (let record = Math.floor(first / BLOCK) * BLOCK; record <= last; record++) {
    const message = sending[record];
    if (message >= 0 && (record >= first || ended[message] >= first)) seen.add(message);
    if (record >= first && ending[record] >= 0) seen.add(ending[record]);
  }
  return seen;
}

const GROUPS = [
  ["vote", "elections", /Vote|TimeoutNow/],
  ["append", isOpaque ? "TCP" : "entries", /AppendEntries/],
  ["beat", "heartbeats", null],
  ["snapshot", "snapshots", /Snapshot/],
  ["read", "reads and forwards", /ReadIndex|Forward/],
  ["client", "clients", /Client/],
];
const groupOfKind = data.message_kinds.map(
  (name) => (GROUPS.find(([, , names]) => names?.test(name)) ?? GROUPS[1])[0],
);
const group = (message) => (marks[message] & QUIET && !isOpaque ? "beat" : (groupOfKind[sort[message]] ?? "append"));

/** Convert between a record and its number. */
const number = (record) => record + data.first;
const recordOf = (number) => Math.min(Math.max(Math.round(number) - data.first, 0), Math.max(count - 1, 0));

/** Of a long run, only some records are in the report. */
const isKept = (number) => number >= data.first && number < data.first + count;

const isNode = (process) => process >= 0 && process < data.nodes;
const processName = (process) => (process < 0 ? "" : isNode(process) ? `node ${process}` : `client ${process - data.nodes}`);
/** Returns the name of a process with the role that the scenario gives it, such as "node 3 (volume)". */
const nameWithRole = (process) => processName(process) + (data.roles?.[process] ? ` (${data.roles[process]})` : "");
/** Returns only that role, cut to the room of a label. */
const shortRole = (process) => data.roles?.[process]?.replace(/^(.{11}).{2,}/, "$1…");

/** The first records of the calls that are not linearizable. */
const conflicting = new Set();
for (const called of data.violations.flatMap(({ calls }) => calls ?? [])) {
  if (isKept(called) && actor[recordOf(called)] >= data.nodes) conflicting.add(recordOf(called));
}

/** The violations and the point of no return, if their records are in the report. */
const broken = data.violations
  .filter((violation) => isKept(violation.record))
  .map((violation) => ({ ...violation, index: recordOf(violation.record) }));
const sooner =
  data.inevitable && isKept(Math.max(data.inevitable[0], 1))
    ? { index: recordOf(data.inevitable[0]), text: data.inevitable[1] }
    : null;

/** The events of the explanation, each with its first and its last record. */
const explained = (data.explanation?.events ?? []).map((event) => ({
  ...event,
  first: recordOf(event.first),
  last: recordOf(event.last),
  isDecisive: event.weight === 3,
}));

/** The partitions and cuts. One that never ends has `end` -1, and one that is not a single link has `source` -1. */
const bands = Array.from({ length: data.bands.length / 5 }, (_, row) => {
  const [begin, end, text, source, target] = data.bands.slice(5 * row, 5 * row + 5);
  return { begin, end, text, source, target };
});

const NANOS = { s: 1e9, ms: 1e6, µs: 1e3, ns: 1 };

/** Formats a moment as the terminal does: in milliseconds with three decimals, cut off and not rounded. */
const time = (nanos) => `${(Math.floor(nanos / 1e3) / 1e3).toFixed(3)}ms`;

/** Formats a duration or a tick of the axis, rounded to about `precision` nanoseconds. */
function rounded(nanos, precision) {
  const name = nanos >= NANOS.s ? "s" : "ms";
  const digits = Math.min(Math.max(Math.ceil(Math.log10(NANOS[name] / precision)), 0), 9);
  return `${Number((nanos / NANOS[name]).toFixed(digits))}${name}`;
}

/** Formats nanoseconds with about three digits. */
const roughly = (nanos) => rounded(nanos, Math.max(nanos / 100, 1));

const many = (amount, what) => `${amount.toLocaleString("en")} ${what}${amount === 1 ? "" : "s"}`;
const clamp = (value, min, max) => Math.min(Math.max(value, min), max);

/** Returns the first of `length` indexes at which `isBefore` is false. */
function firstNot(length, isBefore) {
  let [low, high] = [0, length];
  while (low < high) {
    const middle = (low + high) >> 1;
    if (isBefore(middle)) low = middle + 1;
    else high = middle;
  }
  return low;
}

/** Returns the last record at or before a time: the state after it is the state at that time. */
const recordAtTime = (nanos) => Math.max(firstNot(count, (record) => when[record] <= nanos) - 1, 0);

/** Returns for each process the last of its records that led to a record. */
function causalPast(record) {
  const past = new Map();
  const open = [[actor[record], record]];
  while (open.length > 0) {
    const [process, last] = open.pop();
    const before = past.get(process) ?? -1;
    if (process < 0 || last <= before) continue;
    past.set(process, last);
    for (let at = last; at > before; at--) {
      if (actor[at] !== process || kind[at] !== KIND.delivered) continue;
      const message = ending[at];
      if (message >= 0 && sent[message] >= 0) open.push([from[message], sent[message]]);
    }
  }
  return past;
}
