//! Checks of the initial configuration, disks and clocks.

use crate::clocks::ClockOptions;
use crate::document::Scenario;
use crate::initial::{InitialMembers, InitialSnapshot, InitialState};
use crate::node_key::NodeKey;
use crate::steps::checker::Checker;
use sim_core::order::sort;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// The most entries of an initial log.
const LOG_MAX: usize = 10_000;

/// The highest initial index and term: JSON represents numbers exactly up to here, and no run gets near 64
/// bits from there.
const NUMBER_MAX: u64 = 1 << 53;

impl Checker {
    pub(crate) fn beginning(&mut self, scenario: &Scenario) {
        if let Some(members) = &scenario.members {
            self.under("members", |c| c.initial_members(members));
        }
        self.under("down", |c| c.distinct(&scenario.down, &mut SmallMap::new(), "down"));

        self.under("initial", |c| {
            let before = c.found();
            for (key, state) in &scenario.initial {
                c.under(&key.to_string(), |c| {
                    c.node_key(*key);
                    c.initial_state(state);
                });
            }
            // Numbers that are out of range cannot be compared.
            if c.found() == before {
                c.one_history(&scenario.initial);
                c.one_snapshot_of_an_index(&scenario.initial);
            }
            if c.found() == before {
                c.what_is_covered_is_committed(scenario);
            }
            if c.found() == before {
                c.who_can_win_holds_what_is_covered(scenario);
            }
        });

        if let Some(past) = &scenario.past {
            self.under("past", |c| past.check(c, scenario));
        }
        self.under("clocks", |c| {
            for (key, clock) in &scenario.clocks {
                c.under(&key.to_string(), |c| {
                    c.node_key(*key);
                    c.clock(clock);
                });
            }
        });
    }

    fn initial_members(&mut self, members: &InitialMembers) {
        let mut roles = SmallMap::new();
        self.under("voters", |c| {
            c.wrong_if(members.voters.is_empty(), || "no voters: expected at least one".to_owned());
            c.distinct(&members.voters, &mut roles, "voters");
        });
        self.under("learners", |c| c.distinct(&members.learners, &mut roles, "learners"));
    }

    /// Checks node numbers, each of which may appear once in all lists that share `seen`.
    fn distinct(&mut self, nodes: &[u16], seen: &mut SmallMap<u16, &'static str>, list: &'static str) {
        self.each(nodes, |c, node| {
            c.node(*node);
            if let Some(earlier) = seen.insert(*node, list) {
                c.wrong(format!("node {node} is in `{earlier}` already: expected each node once"));
            }
        });
    }

    fn initial_state(&mut self, state: &InitialState) {
        let term = state.current_term();
        let seen = state.term_seen();
        if let Some(term) = state.term {
            self.under("term", |c| {
                c.between(term, 0, NUMBER_MAX);
                c.wrong_if(term < seen, || {
                    format!("term {term} is below term {seen} of the last entry: expected at least {seen}")
                });
            });
        }
        if let Some(vote) = state.vote {
            self.under("vote", |c| {
                c.node(vote);
                c.wrong_if(term == 0, || "there is no vote in term 0: expected `term` with it".to_owned());
            });
        }

        if let Some(snapshot) = state.snapshot {
            self.under("snapshot", |c| {
                c.under("index", |c| c.between(snapshot.index, 1, NUMBER_MAX));
                c.under("term", |c| c.between(snapshot.term, 1, NUMBER_MAX));
            });
        }

        let snapshot = state.snapshot.map_or(0, |snapshot| snapshot.term);
        let mut before = snapshot;
        self.under("log", |c| {
            let length = state.log.len();
            c.wrong_if(length > LOG_MAX, || format!("{length} entries: expected at most {LOG_MAX}"));
            c.each(&state.log, |c, entry| {
                c.under("term", |c| {
                    let term = entry.term;
                    if term == 0 {
                        c.wrong("an entry of term 0: expected a term from 1");
                    } else {
                        c.between(term, 1, NUMBER_MAX);
                        c.wrong_if(term < before, || {
                            format!("term {term} after term {before}: expected terms that do not decrease")
                        });
                    }
                });
                before = before.max(entry.term);
                if let Some(command) = &entry.command {
                    c.under("command", |c| c.command(command));
                }
            });
        });
    }

    /// A snapshot covers committed entries: two that end at the same index end with the same entry.
    fn one_snapshot_of_an_index(&mut self, states: &BTreeMap<NodeKey, InitialState>) {
        let snapshots: Vec<_> = snapshots(states).collect();
        for (position, (key, own)) in snapshots.iter().enumerate() {
            let differs = |other: InitialSnapshot| other.index == own.index && other.term != own.term;
            let Some((other, twin)) = snapshots[..position].iter().find(|(_, other)| differs(*other)) else {
                continue;
            };

            self.under(&key.to_string(), |c| {
                c.under("snapshot", |c| {
                    c.under("term", |c| {
                        c.wrong(format!(
                            "the snapshot of node {other} has the same index and term {term}: expected \
                             {term}",
                            term = twin.term
                        ));
                    });
                });
            });
        }
    }

    /// A snapshot covers committed entries: a majority of the voters must start with its last entry, or the
    /// cluster would have lost data before it started. It does not matter which node has the snapshot.
    fn what_is_covered_is_committed(&mut self, scenario: &Scenario) {
        let voters = voters(scenario);
        let Some((key, last)) =
            snapshots(&scenario.initial).max_by_key(|(key, own)| (own.index, core::cmp::Reverse(**key)))
        else {
            return;
        };

        let begins = |voter: &&u16| {
            scenario.initial.get(&NodeKey(**voter)).is_some_and(|state| holds_last_of(state, last))
        };
        let count = voters.iter().filter(begins).count();
        let majority = voters.len() / 2 + 1;

        self.under(&key.to_string(), |c| {
            c.under("snapshot", |c| {
                c.wrong_if(count < majority, || {
                    format!(
                        "what a snapshot covers is committed, but {count} of {of} voters begin with the last \
                         entry of this one: expected at least {majority}\ngive them this snapshot, or logs \
                         that reach index {index} in term {term}",
                        of = voters.len(),
                        index = last.index,
                        term = last.term,
                    )
                });
            });
        });
    }

    /// Any node that a majority could elect must have all committed entries (Leader Completeness, Raft
    /// §5.4.3), and so all entries that a snapshot covers.
    fn who_can_win_holds_what_is_covered(&mut self, scenario: &Scenario) {
        let voters = voters(scenario);
        let none = InitialState::default();
        let state = |node: &u16| scenario.initial.get(&NodeKey(*node)).unwrap_or(&none);
        if snapshots(&scenario.initial).next().is_none() {
            return;
        }

        let mut lasts: Vec<_> = voters.iter().map(|voter| last_of(state(voter))).collect();
        sort(&mut lasts);
        // Nodes with an empty disk come last: they are all alike.
        let beginning = voters.iter().filter(|voter| scenario.initial.contains_key(&NodeKey(**voter)));
        let empty = voters.iter().find(|voter| !scenario.initial.contains_key(&NodeKey(**voter)));
        for candidate in beginning.chain(empty) {
            let own = state(candidate);
            let votes = lasts.partition_point(|last| *last <= last_of(own));
            if votes <= voters.len() / 2 {
                continue;
            }

            let lacks = |(_, snapshot): &(&NodeKey, InitialSnapshot)| {
                let covers = |own: InitialSnapshot| own.index > snapshot.index && own.term >= snapshot.term;
                !own.snapshot.is_some_and(covers) && !holds_last_of(own, *snapshot)
            };
            let Some((key, snapshot)) = snapshots(&scenario.initial).find(lacks) else {
                continue;
            };

            let what = format!(
                "{votes} of {of} voters would elect node {candidate}, which begins without the entry of \
                 index {index} and term {term} that the snapshot of node {key} covers: expected that it has \
                 that, or that fewer have a last entry no later than its own (Raft §5.4.3)",
                of = voters.len(),
                index = snapshot.index,
                term = snapshot.term,
            );
            let position =
                if scenario.initial.contains_key(&NodeKey(*candidate)) { *candidate } else { key.0 };
            return self.under(&NodeKey(position).to_string(), |c| c.wrong(what));
        }
    }

    /// Logs with an entry of the same index and term are identical up to it (Log Matching, Raft §5.3).
    fn one_history(&mut self, states: &BTreeMap<NodeKey, InitialState>) {
        let states: Vec<_> = states.iter().collect();
        for (position, (key, state)) in states.iter().enumerate() {
            let contradicted = states[..position].iter().find_map(|(earlier, other)| {
                let index = contradiction(other, state)?;
                Some((earlier.0, index))
            });
            if let Some((earlier, index)) = contradicted {
                self.under(&key.to_string(), |c| {
                    c.wrong(format!(
                        "this log agrees with that of node {earlier} on a later entry, but not at index \
                         {index}: expected logs that are equal up to every entry of the same term (Raft §5.3)"
                    ));
                });
            }
        }
    }

    fn clock(&mut self, clock: &ClockOptions) {
        let nothing = *clock == ClockOptions::default();
        self.wrong_if(nothing, || {
            "this clock has no deviation: expected `drift`, `periodic` or `offset`".to_owned()
        });
        self.rates(clock.drift, clock.periodic);
        if let Some(offset) = clock.offset {
            self.under("offset", |c| c.longest(offset));
        }
    }
}

/// Returns the initial voters.
fn voters(scenario: &Scenario) -> Vec<u16> {
    let members = scenario.members.as_ref();
    members.map_or_else(|| (0..scenario.nodes).collect(), |members| members.voters.clone())
}

/// Returns the initial snapshots.
fn snapshots(states: &BTreeMap<NodeKey, InitialState>) -> impl Iterator<Item = (&NodeKey, InitialSnapshot)> {
    states.iter().filter_map(|(key, state)| Some((key, state.snapshot?)))
}

/// Returns whether a node with this disk has the last entry that the snapshot covers.
fn holds_last_of(state: &InitialState, snapshot: InitialSnapshot) -> bool {
    if state.snapshot == Some(snapshot) {
        return true;
    }
    let position =
        snapshot.index.checked_sub(state.base() + 1).and_then(|position| usize::try_from(position).ok());
    position.and_then(|position| state.log.get(position)).is_some_and(|entry| entry.term == snapshot.term)
}

/// Returns term and index of the last entry of a node with this disk.
fn last_of(state: &InitialState) -> (u64, u64) {
    let covered = state.snapshot.map_or(0, |snapshot| snapshot.term);
    (state.log.last().map_or(covered, |entry| entry.term), state.base() + state.log.len() as u64)
}

/// Returns the lowest index at which two logs differ although they agree on a later entry.
fn contradiction(one: &InitialState, other: &InitialState) -> Option<u64> {
    let base = one.base().max(other.base());
    let end = |state: &InitialState| state.base() + state.log.len() as u64;
    let entry = |state: &InitialState, index: u64| {
        let position = usize::try_from(index - state.base() - 1).ok()?;
        state.log.get(position).cloned()
    };
    let indexes = base + 1..=end(one).min(end(other));
    let agreed = indexes.clone().rev().find(|index| {
        let terms = entry(one, *index).zip(entry(other, *index));
        terms.is_some_and(|(one, other)| one.term == other.term)
    })?;
    indexes.take_while(|index| *index <= agreed).find(|index| entry(one, *index) != entry(other, *index))
}
