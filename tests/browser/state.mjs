// Compares the tables of logs and nodes of an HTML report with the state that the program prints.
import assert from "node:assert/strict";
import { selectedEvent, seaworthy } from "./support.mjs";

/** Returns the indexes of the log table, and the fields and log cells of each node. */
export const tables = (page) =>
  page.evaluate(() => {
    const all = (selector) => [...document.querySelectorAll(selector)];
    const indexes = all("#logs thead th").slice(1).map((heading) => Number(heading.textContent));
    const entry = (cell) =>
      cell.querySelector("b")
        ? [cell.children[0].textContent, cell.classList.contains("durable"), cell.children[1].textContent]
        : cell.textContent.replace("empty", "");
    const nodes = all("#nodes tbody tr").map((row) => ({
      fields: Object.fromEntries([...row.querySelectorAll("td")].map((cell) => [cell.dataset.field, cell.textContent])),
      cells: all(`#logs [data-node="${row.dataset.node}"] td`).map(entry),
    }));
    return { indexes, nodes };
  });

const lastIndex = (log) => log.base + log.entries.length;
const logOf = (state) => (state.up ? state.log : state.disk.log);

/** Returns what a cell of the log table should contain, given the state that the program prints. */
function expectedCell(state, index) {
  if (index <= logOf(state).base) return "S";
  const [entry, disk] = [logOf(state), state.disk.log].map((log) => log.entries[index - log.base - 1]);
  if (!entry) return "";
  const progress = index <= state.applied ? "✓✓" : index <= state.commit ? "✓" : "";
  return [`${entry.term}`, disk?.term === entry.term && disk?.command === entry.command, progress];
}

function expectedFields(state) {
  const snapshot = (facts) => (facts ? `index ${facts.index} (term ${facts.term})` : "");
  const inMemory = (name) => [name, state.up ? `${state[name] ?? "none"}` : "–"];
  const last = lastIndex(state.disk.log);
  const diskVote = state.disk.vote === null ? "" : `, vote for node ${state.disk.vote}`;
  const diskSnapshot = state.disk.snapshot ? `, snapshot up to index ${state.disk.snapshot.index}` : "";
  const role = state.role === "follower" && state.members.learners?.includes(state.node) ? "learner" : state.role;
  return {
    role: state.life === 0 ? "not started" : !state.up ? "down" : state.paused ? "paused" : role.replace("_", "-"),
    ...Object.fromEntries(["term", "vote", "commit", "applied"].map(inMemory)),
    restarts: state.life > 1 ? `${state.life - 1}` : "",
    snapshot: snapshot(state.snapshot),
    disk: `term ${state.disk.term}${diskVote}, ${last > 0 ? `log up to index ${last}` : "no log"}${diskSnapshot}`,
  };
}

/** Goes to an event and compares the state of every node after it with the program's output. */
export async function compareState(page, trace, number) {
  await page.evaluate((number) => (location.hash = `#e=${number}`), number);
  assert.equal(await selectedEvent(page), number);
  const state = JSON.parse(seaworthy(["show", trace, "--format", "state", "--to", `${number}`]));
  const { indexes, nodes } = await tables(page);
  assert.equal(nodes.length, state.nodes.length);
  state.nodes.forEach((wanted, node) => {
    const { fields, cells } = nodes[node];
    const where = `node ${node} after ${number}`;
    for (const [name, text] of Object.entries(expectedFields(wanted)))
      assert.equal(fields[name] ?? "", text, `${name} of ${where}`);
    const isListed = (voter) => fields.configuration.includes(`${voter}`);
    assert.ok(wanted.members.voters.every(isListed), where);
    assert.ok([0, ...indexes].includes(lastIndex(logOf(wanted))), `the end of the log of ${where}`);
    assert.deepEqual(cells, indexes.map((index) => expectedCell(wanted, index)), where);
  });
}
