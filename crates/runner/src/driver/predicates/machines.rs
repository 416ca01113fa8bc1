//! Predicates about disks, state machines and clients.

use super::{Evaluation, Evaluator, Reason, Unmet, no};
use crate::adapter::{AnyProcess, ClientStatus};
use crate::kind::running;
use seaworthy_kv as kv;
use seaworthy_record::record::Bytes;
use seaworthy_scenario::{Amount, ClientsDone, Count, DiskBytes, Key, Target, ValueIs};
use sim_core::ProcessId;

impl Evaluator<'_> {
    pub(super) fn storage_operations(&self, asked: &Amount, explain: bool) -> Evaluation {
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: asked.equals };
        for node in self.nonempty(&asked.of)? {
            let count = self.sim.storage_operations(node);
            if !bounds.holds(count) {
                no!(explain, "node {node} did {count} storage operations, expected {bounds}";
                    outside(&bounds, count));
            }
        }
        Ok(None)
    }

    pub(super) fn halted(&self, of: &Target, explain: bool) -> Evaluation {
        match self.nonempty(of)?.into_iter().find(|node| !self.sim.observer().requests.is_halted(*node)) {
            Some(node) => no!(explain, "node {node} has not stopped because of its disk"),
            None => Ok(None),
        }
    }

    pub(super) fn machine_equal(&self, among: Option<&Target>, explain: bool) -> Evaluation {
        let nodes = self.running(among.unwrap_or(&Target::Connected), explain)?;
        let how = |one, other| {
            let [own, others] = [one, other].map(|node| self.node(node).applied);
            format!(
                "the state machines differ: node {one} has applied up to index {own}, and node {other} up to \
                 index {others}"
            )
        };
        self.all_equal(
            &nodes,
            explain,
            "state machines",
            |node| self.machine(node).map(kv::Machine::hash),
            how,
        )
    }

    pub(super) fn disk_bytes(&self, asked: &DiskBytes, explain: bool) -> Evaluation {
        let bounds = Count { at_least: asked.at_least, at_most: asked.at_most, equals: None };
        for node in self.nonempty(&asked.of)? {
            let bytes = match asked.file {
                Some(role) => {
                    self.kinds[node].file(role).map_or(0, |file| self.sim.file(node, file).len() as u64)
                }
                None => self.sim.disk_bytes(node),
            };
            if !bounds.holds(bytes) {
                no!(explain, "the files of node {node} have {bytes} bytes, expected {bounds}";
                    outside(&bounds, bytes));
            }
        }
        Ok(None)
    }

    fn machine(&self, node: ProcessId) -> Option<&kv::Machine> {
        running(self.sim, node)?.store()
    }

    /// Returns the number of a key, if a step or the workload can use it. A breakpoint may name any key.
    fn key_number(&self, key: &Key) -> Option<kv::Key> {
        self.memory.keys.get(key).copied().or_else(|| key.number().map(kv::Key))
    }

    /// Returns the value of a key in the state machine of a node, or `None` if the node is down.
    fn held(&self, node: ProcessId, key: &Key) -> Option<Option<Bytes>> {
        let machine = self.machine(node)?;
        let value = self.key_number(key).and_then(|number| machine.read(number));
        Some(value.map(|value| Bytes(value.as_slice().into())))
    }

    /// Describes the value of a key at a node, for the record.
    pub(crate) fn value_read(&self, node: ProcessId, key: Option<&Key>) -> Option<String> {
        let held = self.held(node, key?)?;
        let key = key?.as_str().escape_debug();
        Some(match held {
            Some(value) => format!(", {key} is {}", value.quoted()),
            None => format!(", {key} is absent"),
        })
    }

    pub(super) fn value(&self, asked: &ValueIs, explain: bool) -> Evaluation {
        let wanted = asked.equals.as_ref().map(String::as_bytes);
        let number = self.key_number(&asked.key);
        for node in self.running(&asked.of, explain)? {
            // Compared without a copy: values can be large, and a step that waits compares at every event.
            let value = self.machine(node).and_then(|machine| machine.read(number?));
            if value.map(kv::Value::as_slice) != wanted {
                let found = self.held(node, &asked.key).flatten();
                let found = found.map_or_else(|| "absent".to_string(), |found| found.quoted());
                no!(explain, "{} at node {node} is {found}", asked.key.as_str().escape_debug());
            }
        }
        Ok(None)
    }

    pub(super) fn clients_done(&self, asked: &ClientsDone, explain: bool) -> Evaluation {
        let target = asked.clients.as_ref().unwrap_or(&Target::Clients);
        // Evaluated at every event, so it does not build the list of clients unless a reason is wanted.
        if !explain && let Some(busy) = self.any_is_busy(target) {
            return if busy { Err(Unmet::False(Reason::default())) } else { Ok(None) };
        }
        for client in self.nodes_of(target)? {
            let Some(it) = self.sim.process(client).and_then(AnyProcess::client_status) else { continue };
            if it.is_busy() {
                let open = if it.is_pending { "has a call open" } else { "has more to do" };
                no!(explain, "client {} {open}", it.id);
            }
        }
        Ok(None)
    }

    /// Whether any of the clients in a target has more to do. Returns `None` if the target names anything but
    /// clients.
    fn any_is_busy(&self, target: &Target) -> Option<bool> {
        let is_busy = |client: ProcessId| {
            self.sim.process(client).and_then(AnyProcess::client_status).is_some_and(ClientStatus::is_busy)
        };
        if let Target::Clients = target {
            return Some(self.memory.memo.any_is_busy(self.memory.clients.all(), is_busy));
        }
        if let Target::Client(client) = target {
            return self.memory.clients.process(client).map(is_busy);
        }
        let Target::List(items) = target else { return None };
        let mut busy = false;
        for item in items {
            busy |= self.any_is_busy(item)?;
        }
        Some(busy)
    }
}
