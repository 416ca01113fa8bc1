//! Reads from a run what each replica of a test's state machine has been through.

use super::script::Item;
use seaworthy_record::record::{Action, Effect, Hash64, MessageFacts, Note, Outcome, Record};
use seaworthy_scenario::Operation;
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, RecordKind, Stamp};
use std::collections::BTreeMap;

/// How many pending commands, and how many retries of the last ones, are tried as the entry that fails. Each
/// one adds a candidate that replays the whole log.
const SUSPECTS_MAX: usize = 8;

/// What has happened to the replica of one node.
#[derive(Clone, Default)]
struct Life {
    applied: u64,
    /// Its restarts and snapshots, each with the index that it follows.
    items: Vec<(u64, Item)>,
}

/// The calls and the snapshots of a run. The id of a call is the number of its record.
#[derive(Default)]
pub(super) struct CallLog {
    /// The applied entries by their index.
    entries: SmallMap<u64, Item>,
    /// The answered queries, each with the highest applied index at that time.
    queries: Vec<(u64, Item)>,
    lives: SmallMap<ProcessId, Life>,
    /// The calls that have neither taken effect nor returned an answer. The one that panics is among them.
    pending: SmallMap<u64, Item>,
    /// The open call of each client.
    open: SmallMap<u64, u64>,
    /// The call behind each command.
    submitted: BTreeMap<Hash64, u64>,
}

impl Observer<MessageFacts, Note> for CallLog {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Noted])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        let Record::Noted { process, note } = record else { return };

        match note {
            Note::Call(call) => {
                let operation = match &call.action {
                    Action::Execute(command) => Operation::Execute(command.to_string()),
                    Action::Query(query) => Operation::Query(query.to_string()),
                    _ => return,
                };
                let id = stamp.number;
                self.open.insert(call.client, id);
                self.pending.insert(id, Item::Call { id, client: call.client, operation });
            }
            Note::Submitted { client, command, .. } => {
                let is_command = |id: &&u64| self.pending.get(id).is_some_and(Item::is_command);
                self.submitted.extend(self.open.get(client).filter(is_command).map(|id| (*command, *id)));
            }
            Note::Return(back) => {
                if let Some(id) = self.open.remove(&back.client)
                    && matches!(back.outcome, Outcome::Answer { .. })
                {
                    let index = self.entries.keys().next_back().copied().unwrap_or(0);
                    self.queries.extend(self.pending.remove(&id).map(|query| (index, query)));
                }
            }

            Note::Apply { index, command, effect, .. } => {
                self.lives.get_or_default(*process).applied = *index;
                self.add_entry(*index, *command, *effect);
            }
            Note::Installed(snapshot) => {
                let life = self.lives.get_or_default(*process);
                life.items.extend([(life.applied, Item::Lag), (snapshot.index, Item::Install)]);
                life.applied = snapshot.index;
            }
            Note::Recovered { snapshot, .. } => {
                let life = self.lives.get_or_default(*process);
                life.applied = snapshot.as_ref().map_or(0, |snapshot| snapshot.index);
                life.items.retain(|(index, _)| *index < life.applied);
                life.items.extend(snapshot.is_some().then_some((life.applied, Item::Restart)));
            }
            _ => {}
        }
    }
}

impl CallLog {
    fn add_entry(&mut self, index: u64, command: Hash64, effect: Effect) {
        let id = self.submitted.get(&command).copied();
        if effect == Effect::Done
            && let Some(call) = id.and_then(|id| self.pending.remove(&id))
        {
            // After a recovery from a backup, an index gets another entry.
            while self.entries.last_key_value().is_some_and(|(last, _)| *last >= index) {
                self.entries.pop_last();
            }
            self.entries.insert(index, call);
        }
        self.entries.get_or_insert_with(index, || id.map_or(Item::OtherEntry, Item::Retry));
    }

    /// Returns the scripts to try for a failure of this node, the likeliest first.
    pub(super) fn scripts(&self, node: ProcessId) -> Vec<Vec<Item>> {
        let life = self.lives.get(&node).cloned().unwrap_or_default();
        let (commands, queries): (Vec<Item>, Vec<Item>) =
            self.pending.values().rev().cloned().partition(Item::is_command);

        let whole = self.script(&life, &queries);
        let calls = Vec::from_iter(whole.iter().filter(|item| item.client().is_some()).cloned());
        let mut scripts = vec![calls.clone(), whole.clone()];

        // A panic leaves no record of what the replica was doing.
        let retries = self.entries.values().rev().filter_map(Item::retry).take(SUSPECTS_MAX);
        for suspect in commands.into_iter().take(SUSPECTS_MAX).chain(retries) {
            let retry = suspect.retry();
            scripts.push(whole.iter().cloned().chain([suspect]).chain(retry).collect());
        }
        scripts.extend([Item::Restart, Item::Lag].map(|item| self.script(&life, &[item])));

        // If two replicas differ, the other one may be wrong.
        scripts.extend(self.lives.values().map(|other| self.script(other, &queries)));
        scripts.push(calls.into_iter().flat_map(|call| [call, Item::Restart]).collect());

        let is_new = |(position, script): &(usize, &Vec<Item>)| !scripts[..*position].contains(script);
        scripts.iter().enumerate().filter(is_new).map(|(_, script)| script.clone()).collect()
    }

    /// Returns the log with the life of one replica. `next` comes after the last entry that it has applied.
    fn script(&self, life: &Life, next: &[Item]) -> Vec<Item> {
        let mut items = Vec::from_iter(self.entries.clone());
        items.extend_from_slice(&life.items);
        items.extend_from_slice(&self.queries);
        items.extend(next.iter().map(|item| (life.applied, item.clone())));
        sort_by_key(&mut items, |(index, _)| *index);

        let mut script = Vec::from_iter(items.into_iter().map(|(_, item)| item));
        script.dedup();
        script
    }
}
