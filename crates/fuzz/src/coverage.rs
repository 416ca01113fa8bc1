//! Protocol coverage: the states that a cluster reached, as far as they differ for Raft.
//!
//! Owns the definition of a state. It ignores node numbers, the absolute values of terms and indexes, and
//! everything except elections and logs. It only reads records, so measuring coverage does not change a run.
//!
//! Coverage does not guide the search, because guidance costs more time than it saves. The scoreboard's
//! option `--guided` measures that.

use seaworthy_checker::cluster_state::{ClusterState, LogState, NodeState};
use seaworthy_record::record::{MessageFacts, Note, Record};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Digest, Interest, MessageId, Observer, RecordKind, Stamp};
use std::collections::BTreeSet;

/// Larger values count as this one. A higher cap would distinguish more states, most of which mean the same
/// to Raft.
const MOST: u64 = 3;

/// The number of message kinds that carry a term; they come first. Messages of clients do not count.
const KINDS: u8 = 12;

/// The protocol states that were reached.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct States {
    /// All states.
    pub reached: BTreeSet<u64>,
    /// States in which something could go wrong: two nodes believe that they lead, a log conflicts with the
    /// leader's, or a message of an old term is in flight.
    pub dangerous: BTreeSet<u64>,
}

impl States {
    /// Adds the states of another run.
    pub fn add(&mut self, other: &Self) {
        self.reached.extend(&other.reached);
        self.dangerous.extend(&other.dangerous);
    }
}

/// An observer that collects the states of a run.
#[derive(Clone, Debug)]
pub struct Coverage {
    cluster: ClusterState,
    /// The number of messages in flight, by term and kind.
    in_flight: SmallMap<(u64, u8), u32>,
    states: States,
}

impl Coverage {
    /// Creates an observer for a cluster of `nodes` nodes, none of which has started.
    #[must_use]
    pub fn new(nodes: u16) -> Self {
        Self { cluster: ClusterState::new(nodes), in_flight: SmallMap::new(), states: States::default() }
    }

    /// Returns the states that were reached.
    #[must_use]
    pub fn states(self) -> States {
        self.states
    }

    fn message_sent(&mut self, id: MessageId) {
        if id.kind < KINDS {
            *self.in_flight.get_or_default((id.epoch, id.kind)) += 1;
        }
    }

    fn message_gone(&mut self, id: MessageId) {
        if let Some(count) = self.in_flight.get_mut(&(id.epoch, id.kind)) {
            *count -= 1;
            if *count == 0 {
                self.in_flight.remove(&(id.epoch, id.kind));
            }
        }
    }

    /// Adds the current state.
    fn add_state(&mut self) {
        let nodes = &self.cluster.nodes;
        let newest = nodes.iter().map(|node| node.term).max().unwrap_or(0);
        let terms = ranks(nodes.iter().map(|node| node.term));
        let ends = ranks(nodes.iter().map(|node| node.log.last_term()));
        let commit = nodes.iter().map(|node| node.commit).max().unwrap_or(0);

        let leads = |node: &&NodeState| node.up && node.leads();
        // Without a leader, compare logs with the one that would win an election.
        let leader = nodes.iter().filter(leads).max_by_key(|node| node.term);
        let best = nodes.iter().max_by_key(|node| (node.log.last_term(), node.log.last_index()));

        let mut dangerous = nodes.iter().filter(leads).count() > 1;
        let mut states: Vec<u64> = Vec::new();
        for node in nodes {
            let log = leader.or(best).map_or(0, |other| relation(&node.log, &other.log));
            dangerous |= log == CONFLICT && node.up;
            let rank = |ranks: &SmallMap<u64, u64>, value| ranks.get(&value).copied().unwrap_or(MOST);
            let parts = [
                u64::from(node.up),
                u64::from(node.role.letter() as u32),
                rank(&terms, node.term),
                rank(&ends, node.log.last_term()),
                log,
                (commit - node.commit).min(MOST),
                u64::from(node.vote.is_some()),
            ];
            states.push(parts.into_iter().fold(0, |all, part| all << 8 | part));
        }
        states.sort_unstable();

        let stale = self.in_flight.keys().take_while(|(term, _)| *term < newest);
        let stale = stale.fold(0u64, |all, (_, kind)| all | 1 << kind);
        dangerous |= stale > 0;

        let mut digest = Digest::new();
        digest.word(stale);
        for node in states {
            digest.word(node);
        }
        self.states.reached.insert(digest.value());
        if dangerous {
            self.states.dangerous.insert(digest.value());
        }
    }
}

/// Ranks the distinct values, the highest first.
fn ranks(values: impl Iterator<Item = u64>) -> SmallMap<u64, u64> {
    let different: SmallSet<u64> = values.collect();
    different.into_iter().rev().zip((0..).map(|rank: u64| rank.min(MOST))).collect()
}

/// Two logs have different entries at an index that both contain.
const CONFLICT: u64 = 3;

/// Compares a log with another one: equal (0), shorter (1), longer (2) or conflicting (3).
fn relation(log: &LogState, other: &LogState) -> u64 {
    let own = log.last_index();
    let its = other.last_index();
    let both = own.min(its);
    let here = log.term_at(both);
    let there = other.term_at(both);
    match (here, there) {
        // A snapshot covers committed entries, which are equal in all logs.
        (Some(here), Some(there)) if here != there => CONFLICT,
        _ if own == its => 0,
        _ => 1 + u64::from(own > its),
    }
}

impl Observer<MessageFacts, Note> for Coverage {
    fn interest(&self) -> Interest {
        ClusterState::INTEREST.union(Interest::of(&[
            RecordKind::Sent,
            RecordKind::Duplicated,
            RecordKind::Delivered,
            RecordKind::Dropped,
        ]))
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Sent { id, .. } | Record::Duplicated { id } => return self.message_sent(*id),
            Record::Dropped { id, .. } => return self.message_gone(*id),
            // The state in which the message arrives was already added.
            Record::Delivered { id, .. } => return self.message_gone(*id),
            _ => {}
        }
        let before = self.cluster.version();
        self.cluster.apply(stamp, record);
        if self.cluster.version() != before {
            self.add_state();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::{LIMITS, draw, run_seed};
    use seaworthy_record::record::{Hash64, Role};
    use seaworthy_runner::Run;
    use sim_core::{ProcessId, VirtualTime};

    /// Returns the states of three nodes that start and then write these notes.
    fn of(notes: &[(u16, Note)]) -> States {
        let stamp = Stamp { number: 1, at: VirtualTime::ZERO };
        let mut coverage = Coverage::new(3);
        for node in 0..3 {
            coverage.observe(stamp, &Record::Booted { process: ProcessId(node), life: 1 });
        }
        for (node, note) in notes {
            coverage.observe(stamp, &Record::Noted { process: ProcessId(*node), note: note.clone() });
        }
        coverage.states()
    }

    /// Returns the notes of an election that `leader` wins with the vote of `voter`.
    fn election(leader: u16, term: u64, voter: u16) -> Vec<(u16, Note)> {
        let candidate = ProcessId(leader);
        vec![
            (leader, Note::Role { role: Role::Candidate, term }),
            (leader, Note::Vote { term, candidate }),
            (voter, Note::Vote { term, candidate }),
            (leader, Note::Role { role: Role::Leader, term }),
        ]
    }

    #[test]
    fn renumbering_the_nodes_does_not_change_the_states() {
        let states = |leader: u16, voter: u16| {
            let mut notes = election(leader, 1, voter);
            notes.push((leader, Note::Append { index: 1, term: 1, command: Hash64(7) }));
            notes.push((leader, Note::Commit { index: 1 }));
            of(&notes)
        };
        assert_eq!(states(0, 1), states(2, 0));
        assert!(states(0, 1).reached.len() > of(&election(0, 1, 1)).reached.len());
    }

    #[test]
    fn two_leaders_are_dangerous_and_one_is_not() {
        let mut notes = election(0, 1, 1);
        assert!(of(&notes).dangerous.is_empty());
        notes.extend(election(1, 2, 2));
        assert!(!of(&notes).dangerous.is_empty());
    }

    #[test]
    #[ignore = "slow"]
    fn measuring_coverage_does_not_change_runs_and_is_deterministic() {
        let mut all = States::default();
        for index in 0..20 {
            let seed = run_seed(21, index);
            let scenario = draw(seed);
            let plain = Run::new(&scenario).seed(seed).limits(LIMITS).run().unwrap();
            let watched = || {
                let mut coverage = Coverage::new(scenario.nodes);
                let watcher: &mut dyn Observer<MessageFacts, Note> = &mut coverage;
                let outcome = Run::new(&scenario).seed(seed).limits(LIMITS).observer(watcher).run().unwrap();
                (outcome, coverage.states())
            };
            let (outcome, states) = watched();
            assert_eq!(outcome, plain);
            assert_eq!(watched().1, states);
            assert!(states.dangerous.is_subset(&states.reached));
            all.add(&states);
        }
        assert!(all.reached.len() > 500, "{}", all.reached.len());
    }
}
