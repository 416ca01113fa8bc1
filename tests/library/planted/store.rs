//! A key-value store with revisions and leases. The cluster filters its retries.

use std::collections::{BTreeMap, BTreeSet};
use std::error::Error;

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};

use super::bugs::{Bug, has};

#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Put { key: u8, value: String, lease: Option<u8> },
    Delete { key: u8 },
    Grant { lease: u8 },
    Revoke { lease: u8 },
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) enum Answer {
    Revision(u64),
    Found(Record),
    NotFound,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Record {
    value: String,
    revision: u64,
    lease: Option<u8>,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Store {
    /// The number of commands that changed a key.
    revision: u64,
    records: BTreeMap<u8, Record>,
    /// The keys of each lease. A snapshot omits the keys, because the records name their leases.
    leases: BTreeMap<u8, BTreeSet<u8>>,
}

impl Store {
    fn remove(&mut self, key: u8) -> Option<Record> {
        let record = self.records.remove(&key)?;
        if let Some(keys) = record.lease.and_then(|lease| self.leases.get_mut(&lease)) {
            keys.remove(&key);
        }
        Some(record)
    }

    fn insert(&mut self, key: u8, record: Record) {
        if let Some(keys) = record.lease.and_then(|lease| self.leases.get_mut(&lease)) {
            keys.insert(key);
        }
        self.records.insert(key, record);
    }
}

#[derive(Serialize, Deserialize)]
struct Snapshot {
    revision: u64,
    records: BTreeMap<u8, Record>,
    leases: Vec<u8>,
}

impl Machine for Store {
    type Command = Command;
    type Query = u8;
    type Answer = Answer;

    fn apply(&mut self, command: &Command) -> Answer {
        match *command {
            Command::Put { key, ref value, lease } => {
                if lease.is_some_and(|lease| !self.leases.contains_key(&lease)) {
                    return Answer::NotFound;
                }
                self.remove(key);
                self.revision += 1;
                self.insert(key, Record { value: value.clone(), revision: self.revision, lease });
            }
            Command::Delete { key } => {
                if self.remove(key).is_none() {
                    return Answer::NotFound;
                }
                self.revision += 1;
            }
            Command::Grant { lease } => {
                self.leases.entry(lease).or_default();
            }
            Command::Revoke { lease } => {
                let Some(keys) = self.leases.remove(&lease) else { return Answer::NotFound };
                self.records.retain(|key, _| !keys.contains(key));
                self.revision += u64::from(!keys.is_empty());
            }
        }
        Answer::Revision(self.revision)
    }

    fn query(&self, key: &u8) -> Answer {
        self.records.get(key).cloned().map_or(Answer::NotFound, Answer::Found)
    }

    fn snapshot(&self) -> Vec<u8> {
        let leases = self.leases.keys().copied().collect();
        let snapshot = Snapshot { revision: self.revision, records: self.records.clone(), leases };
        serde_json::to_vec(&snapshot).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        let snapshot: Snapshot = serde_json::from_slice(snapshot)?;
        let leases = snapshot.leases.iter().map(|lease| (*lease, BTreeSet::new())).collect();
        let mut store = Self { revision: snapshot.revision, records: BTreeMap::new(), leases };
        for (key, record) in snapshot.records {
            store.insert(key, record);
        }
        if has(Bug::RevisionFromKeys) {
            store.revision = store.records.values().map(|record| record.revision).max().unwrap_or(0);
        }
        Ok(store)
    }

    fn install(&mut self, snapshot: &[u8]) -> Result<(), Box<dyn Error>> {
        *self = Self::restore(snapshot)?;
        if has(Bug::LeasesInstalledLast) {
            self.leases.values_mut().for_each(BTreeSet::clear);
        }
        Ok(())
    }
}

/// The same store without the index of keys by lease.
#[derive(Clone, Default)]
struct StoreModel {
    revision: u64,
    records: BTreeMap<u8, Record>,
    leases: BTreeSet<u8>,
}

impl Model<Store> for StoreModel {
    fn apply(&mut self, command: &Command) -> Answer {
        let before = self.records.clone();
        let found = match command.clone() {
            Command::Put { lease: Some(lease), .. } if !self.leases.contains(&lease) => false,
            Command::Put { key, value, lease } => {
                self.records.insert(key, Record { value, revision: self.revision + 1, lease });
                true
            }
            Command::Delete { key } => self.records.remove(&key).is_some(),
            Command::Grant { lease } => {
                self.leases.insert(lease);
                true
            }
            Command::Revoke { lease } => {
                self.records.retain(|_, record| record.lease != Some(lease));
                self.leases.remove(&lease)
            }
        };
        self.revision += u64::from(self.records != before);
        if found { Answer::Revision(self.revision) } else { Answer::NotFound }
    }

    fn query(&self, key: &u8) -> Answer {
        self.records.get(key).map_or(Answer::NotFound, |record| Answer::Found(record.clone()))
    }
}

pub(super) fn cluster() -> Builder<Store> {
    Cluster::builder().machine::<Store>().model::<StoreModel>()
}

pub(super) fn commands() -> impl Strategy<Value = Command> {
    let lease = prop_oneof![Just(None), (0..3_u8).prop_map(Some)];
    prop_oneof![
        4 => (0..5_u8, "[a-c]{0,3}", lease)
            .prop_map(|(key, value, lease)| Command::Put { key, value, lease }),
        1 => (0..5_u8).prop_map(|key| Command::Delete { key }),
        2 => (0..3_u8).prop_map(|lease| Command::Grant { lease }),
        1 => (0..3_u8).prop_map(|lease| Command::Revoke { lease }),
    ]
}

pub(super) fn queries() -> impl Strategy<Value = u8> {
    0..5_u8
}
