//! The data of a fake cluster. It is in the run state, and clients reach it without the network.

use crate::fixtures::values;
use crate::task::bytes;
use crate::{Job, Served};
use seaworthy_record::record::{Action, Bytes, LeaseAction};
use sim_core::{ProcessId, VirtualTime};
use std::collections::BTreeMap;
use std::sync::Weak;

/// The nodes that have started. A node runs while its program owns the other end of its pointer.
#[derive(Clone, Default)]
pub(super) struct Started(pub(super) BTreeMap<ProcessId, Weak<()>>);

impl Started {
    pub(super) fn running(&self) -> Vec<ProcessId> {
        self.0.iter().filter(|(_, life)| life.strong_count() > 0).map(|(node, _)| *node).collect()
    }
}

#[derive(Clone, Default)]
pub(super) struct Store {
    keys: BTreeMap<String, Bytes>,
    pub(super) log: Vec<Bytes>,
    queue: Vec<Bytes>,
    /// The value of each leased key, and when it expires.
    leases: BTreeMap<Bytes, (Bytes, VirtualTime)>,
    pub(super) keeps_leases: bool,
}

impl Store {
    pub(super) fn serve(&mut self, job: &Job, leads: bool, now: VirtualTime) -> Served {
        let found = |value: Option<&Bytes>| Served { values: vec![value.cloned()], ..Served::default() };
        match job {
            Job::Key(call) => match &call.action {
                Action::Put(value) => drop(self.keys.insert(call.key_text(), value.clone())),
                _ => return found(self.keys.get(&call.key_text())),
            },
            Job::UncheckedRange(prefix) => {
                let pairs = self.keys.iter().map(|(key, value)| (bytes(key), value.clone()));
                let pairs = pairs.filter(|(key, _)| key.0.starts_with(&prefix.0)).collect();
                return Served { pairs, ..Served::default() };
            }

            Job::Append(value) => {
                self.log.push(value.clone());
                return Served { position: Some(self.log.len() as u64), ..Served::default() };
            }
            Job::Publish(value) => self.log.push(value.clone()),
            Job::Read { positions, .. } => {
                let entry = |position: &u64| self.log.get(usize::try_from(*position).ok()?.checked_sub(1)?);
                let values = positions.iter().map(|position| entry(position).cloned()).collect();
                return Served { values, ..Served::default() };
            }

            Job::Enqueue(value) => self.queue.push(value.clone()),
            Job::Dequeue { .. } => return found(self.queue.first()),
            Job::Acknowledge(value) => self.queue.retain(|other| other != value),

            Job::Lease { key, action: LeaseAction::Grant { value, lifetime }, .. } => {
                self.leases.insert(key.clone(), (value.clone(), now.after(*lifetime)));
                return found(Some(key));
            }
            Job::Lease { key, .. } => {
                return found(
                    self.leases
                        .get(key)
                        .filter(|(_, end)| now < *end || self.keeps_leases)
                        .map(|(value, _)| value),
                );
            }

            Job::Leader => return values(&[if leads { "true" } else { "false" }]),
            Job::State => return found(Some(&bytes(&format!("{:?}", self.keys)))),
            _ => {}
        }
        Served::default()
    }
}
