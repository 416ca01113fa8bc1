// Failures of a known kind. What the random search finds first for a bug changes with every new strategy.
import { found, scenario } from "./support.mjs";

const foundIn = (mutation, fields, options = []) =>
  found(mutation, [scenario(mutation, { name: mutation, nodes: 3, mutation, ...fields }), ...options]);
const elected = [{ campaign: 0 }, { sleep: "60ms" }];

/** Node 2 appends a chunk twice, and stops when a healed quorum sends it the rest of the snapshot. */
const STUCK = {
  raft: { snapshot_keep: 0, snapshot_chunk: 8 },
  steps: [
    ...elected,
    { isolate: 2 },
    { propose: { to: 0, command: "x", count: 3 } },
    { sleep: "40ms" },
    { snapshot: [0, 1] },
    { compact: [0, 1] },
    { sleep: "20ms" },
    { reconnect: 2 },
    { until: { that: { messages: { kind: "InstallSnapshot", at_least: 1 } } } },
    { duplicate_pending: { from: 0, to: 2, kind: "InstallSnapshot" } },
    { hold: { from: 2, to: 0 } },
    { sleep: "10ms" },
  ],
  end: { live: { core: "quorum" } },
};

// Shrinking would heal all nodes.
export const stuckCluster = () => foundIn("parts_in_any_order", STUCK, ["--no-shrink"]);

/** Node 1 serves a read before it has applied an acknowledged write. */
export const staleRead = () =>
  foundIn("read_before_applied", {
    steps: [
      ...elected,
      { hold_applies: 1 },
      { call: { client: "alice", op: { put: { key: "x", value: "1" } } } },
      { call: { client: "bob", to: 1, op: { get: "x" }, kind: "follower" } },
    ],
  });
