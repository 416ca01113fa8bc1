//! Random histories of a small model that follows the rules of Raft, with occasional illegal moves.
//!
//! The nodes of the model see each other directly instead of exchanging messages, but real nodes could write
//! the same records. A move that is impossible at its turn does nothing. So a plan without [`Plan::rogues`]
//! and [`Plan::edits`] breaks no rule, however it is shrunk.

mod illegal_moves;

use super::testing::{Run, accepted, grant, heartbeat, request_vote, run};
use crate::cluster_state::NodeState;
use illegal_moves::IllegalMove;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use seaworthy_record::record::{Effect, Hash64, MessageFacts, Note, ReadKind, Record, Role};
use sim_core::{ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};

/// The moves that a history is made of.
#[derive(Clone, Debug)]
pub(super) struct Plan {
    pub(super) nodes: u16,
    /// The number of voters that the cluster begins with, if it reports configurations.
    voters: Option<u16>,
    moves: Vec<Move<LegalMove>>,
    /// The illegal moves, each with the legal move that follows it.
    rogues: Vec<(Index, Move<IllegalMove>)>,
    /// Changes to the finished history.
    edits: Vec<(Index, Edit)>,
}

/// A move of one node towards another, with some random numbers.
#[derive(Clone, Copy, Debug)]
struct Move<K> {
    kind: K,
    a: u16,
    b: u16,
    x: u64,
    y: u64,
}

#[derive(Clone, Copy, Debug)]
enum LegalMove {
    Elect,
    Campaign,
    Vote,
    Win,
    StepDown,
    Propose,
    Receive,
    Flush,
    Commit,
    Learn,
    Apply,
    Beat,
    Crash,
    Boot,
    Snapshot,
    Compact,
    Install,
    Change,
    Read,
    Serve,
}

#[derive(Clone, Copy, Debug)]
enum Edit {
    Remove,
    Repeat,
    Swap,
}

pub(super) fn plans() -> impl Strategy<Value = Plan> {
    use LegalMove::*;
    let legal = prop_oneof![
        4 => Just(Elect),
        1 => Just(Campaign),
        4 => Just(Vote),
        2 => Just(Win),
        1 => Just(StepDown),
        8 => Just(Propose),
        28 => Just(Receive),
        3 => Just(Flush),
        18 => Just(Commit),
        14 => Just(Learn),
        14 => Just(Apply),
        2 => Just(Beat),
        1 => Just(Crash),
        2 => Just(Boot),
        3 => Just(Snapshot),
        2 => Just(Compact),
        4 => Just(Install),
        3 => Just(Change),
        2 => Just(Read),
        2 => Just(Serve),
    ];

    let rogue = illegal_moves::rogues();
    let edit = select(vec![Edit::Remove, Edit::Repeat, Edit::Swap]);
    let rogues = prop_oneof![
        2 => Just(Vec::new()).boxed(),
        3 => prop::collection::vec((any::<Index>(), moves(rogue)), 1..9).boxed(),
    ];
    let edits = prop_oneof![
        3 => Just(Vec::new()).boxed(),
        1 => prop::collection::vec((any::<Index>(), edit), 1..3).boxed(),
    ];

    let voters = prop_oneof![1 => Just(None), 2 => (2_u16..=4).prop_map(Some)];
    (3_u16..=5, voters, prop::collection::vec(moves(legal), 1..240), rogues, edits)
        .prop_map(|(nodes, voters, moves, rogues, edits)| Plan { nodes, voters, moves, rogues, edits })
}

fn moves<K: Clone + Copy + std::fmt::Debug>(
    kinds: impl Strategy<Value = K>,
) -> impl Strategy<Value = Move<K>> {
    (kinds, 0_u16..60, 0_u16..60, 0_u64..4, 0_u64..4).prop_map(|(kind, a, b, x, y)| Move { kind, a, b, x, y })
}

impl Plan {
    pub(super) fn is_legal(&self) -> bool {
        self.rogues.is_empty() && self.edits.is_empty()
    }

    /// Returns the same plan without illegal moves and edits.
    pub(super) fn legal(self) -> Self {
        Self { rogues: Vec::new(), edits: Vec::new(), ..self }
    }

    pub(super) fn history(&self) -> Vec<(Stamp, Record)> {
        let mut walk = Walk::new(self.nodes, self.voters);
        for (k, step) in self.moves.iter().enumerate() {
            for (_, rogue) in self.rogues.iter().filter(|(at, _)| at.index(self.moves.len()) == k) {
                let a = rogue.a % self.nodes;
                let b = rogue.b % self.nodes;
                walk.go(|run| illegal_moves::go(run, rogue.kind, a, b, rogue.x, rogue.y));
            }
            walk.legal(step);
        }

        let mut history = walk.run.history;
        for (at, edit) in &self.edits {
            let at = at.index(history.len());
            match edit {
                Edit::Remove => {
                    history.remove(at);
                }
                Edit::Repeat => history.insert(at, history[at].clone()),
                Edit::Swap => history.swap(at, at.saturating_sub(1)),
            }
        }

        for (number, (stamp, _)) in (1..).zip(&mut history) {
            stamp.number = number;
        }
        history
    }
}

/// A candidacy: the candidate, the term, its last entry, and its voters.
#[derive(Clone, Debug)]
struct Candidacy {
    node: u16,
    term: u64,
    last: (u64, u64),
    voters: Vec<u16>,
}

struct Walk {
    run: Run,
    candidacies: Vec<Candidacy>,
    /// By index: the effect of the entry when it was applied first.
    effects: BTreeMap<u64, Effect>,
    /// The commands that were done.
    done: BTreeSet<Hash64>,
    /// The pending reads: node, start of the node, name.
    reads: Vec<(u16, u32, u64)>,
    /// The length of the committed log.
    committed: u64,
}

impl Walk {
    fn new(nodes: u16, voters: Option<u16>) -> Self {
        let run = run(nodes).boot_all();
        let run = match voters {
            Some(count) => run.begin(&(0..count.min(nodes)).collect::<Vec<_>>()),
            None => run,
        };
        let effects = BTreeMap::new();
        let done = BTreeSet::new();
        Self { run, candidacies: Vec::new(), effects, done, reads: Vec::new(), committed: 0 }
    }

    fn go(&mut self, extend: impl FnOnce(Run) -> Run) {
        self.run = extend(std::mem::replace(&mut self.run, run(0)));
    }

    fn is_led(&self) -> bool {
        self.run.mirror.nodes.iter().any(NodeState::leads)
    }

    fn last(&self, node: u16) -> (u64, u64) {
        let log = &self.run.node(node).log;
        (log.last_term(), log.last_index())
    }

    fn legal(&mut self, step: &Move<LegalMove>) {
        let nodes = self.run.nodes();
        let mut a = step.a % nodes;
        let b = step.b % nodes;
        if matches!(
            step.kind,
            LegalMove::Propose
                | LegalMove::Receive
                | LegalMove::Commit
                | LegalMove::Learn
                | LegalMove::Beat
                | LegalMove::Install
                | LegalMove::Change
                | LegalMove::Read
        ) {
            // These are a leader's moves: the chosen node makes them, or the next one that leads.
            a = (a..nodes).chain(0..a).find(|node| self.run.node(*node).leads()).unwrap_or(a);
        }

        let from = self.run.node(a).clone();
        let to = self.run.node(b).clone();
        if matches!(step.kind, LegalMove::Boot) {
            if !from.up {
                // The move decides how many of the pending writes survive.
                let kept = usize::try_from(step.x).unwrap();
                let mends = step.y == 1;
                self.go(|run| if mends { run.boot_mending(a, kept) } else { run.boot_keeping(a, kept) });
            }
            return;
        }
        if !from.up {
            return;
        }

        match step.kind {
            // While there is a leader, elections are rare. Otherwise little would be committed.
            LegalMove::Elect if from.role != Role::Leader && (step.y == 0 || !self.is_led()) => {
                self.campaign(a, from.term + 1, true);
                // Sometimes no node answers, sometimes half of them.
                let voters = nodes * u16::try_from(step.x.min(2)).unwrap() / 2;
                for voter in (0..nodes).map(|k| (b + k) % nodes).take(usize::from(voters)) {
                    if self.run.node(voter).up {
                        self.vote(voter, 0, true);
                    }
                }
                self.win(0);
            }
            LegalMove::Campaign if from.role != Role::Leader => self.campaign(a, from.term + 1, step.x > 0),
            LegalMove::Vote => self.vote(a, step.b, step.y > 0),
            LegalMove::Win => self.win(step.b),
            LegalMove::StepDown => self.go(|run| {
                let run = run.follows(a, from.term + 1).persist_hard(a);
                if step.x > 0 { settle(run, a) } else { run }
            }),
            LegalMove::Propose if from.leads() => self.go(|run| {
                let last = from.log.last_index() + 1;
                // A client may retry an earlier command.
                let name =
                    if step.x == 0 { "again".to_string() } else { format!("{a}/{}/{last}", from.term) };
                let run = run.append(a, from.term, &name).persist_log(a, last);
                if step.y > 0 { settle(run, a) } else { run }
            }),
            LegalMove::Receive if can_follow(&from, &to) && a != b => self.go(|run| {
                // A leader's term is durable, so no node that follows it in that term can lead the term.
                let upto =
                    from.log.last_index().saturating_sub(step.x / 2).max(shared(&from, &to).unwrap_or(0));
                let run = run.receive(a, b, upto);
                if step.y > 0 { settle(run, b).send(b, a, accepted(from.term, upto)) } else { run }
            }),
            LegalMove::Flush => self.go(|run| run.durable(a)),
            LegalMove::Commit if from.leads() => {
                let holds = |index: u64| {
                    from.members.is_quorum(|process| {
                        let node = self.run.mirror.node(process);
                        node.is_some_and(|n| n.durable.log.prefix_at(index) == from.log.prefix_at(index))
                    })
                };
                let is_own = |index: u64| from.log.get(index).is_some_and(|cell| cell.term == from.term);
                let next = (from.commit + 1..=from.log.last_index()).rfind(|i| is_own(*i) && holds(*i));
                if let Some(index) = next {
                    self.go(|run| run.commit(a, index));
                    self.committed = self.committed.max(index);
                }
            }
            LegalMove::Learn if from.leads() && a != b && to.up && to.term == from.term => {
                let index = shared(&from, &to).unwrap_or(0).min(from.commit);
                if index > to.commit {
                    self.go(|run| run.send(a, b, heartbeat(from.term, from.commit)).commit(b, index));
                }
            }
            LegalMove::Apply if from.applied < from.commit => self.apply(a, &from),
            LegalMove::Snapshot if from.applied > from.snapshot.as_ref().map_or(0, |facts| facts.index) => {
                self.go(|run| {
                    let run = run.snapshot(a).save_snapshot(a);
                    if step.y > 0 { settle(run, a) } else { run }
                });
            }
            LegalMove::Compact => {
                let covered = from.durable.snapshot.as_ref().map_or(0, |facts| facts.index);
                let base = covered.saturating_sub(step.x / 2);
                if base > from.log.base() {
                    self.go(|run| run.compacts(a, base).save_compaction(a, base));
                }
            }
            LegalMove::Install if from.leads() && a != b && to.up && to.term <= from.term => {
                self.install(a, b, step.y > 0);
            }
            LegalMove::Change if from.leads() => self.change(a, &from, step.b, step.x),
            LegalMove::Read => {
                let read = u64::from(step.b);
                self.go(|run| run.note(a, Note::ReadAsked { read, kind: ReadKind::ReadIndex }));
                self.reads.push((a, from.life, read));
            }
            LegalMove::Serve => self.serve(step.b),
            LegalMove::Beat if from.leads() => {
                self.go(|run| run.send(a, b, heartbeat(from.term, from.commit)))
            }
            LegalMove::Crash => self.go(|run| run.crash(a)),
            _ => {}
        }
    }

    fn apply(&mut self, node: u16, of: &NodeState) {
        let index = of.applied + 1;
        let Some(cell) = of.log.get(index).copied() else { return };
        let effect = *self.effects.entry(index).or_insert_with(|| match self.done.insert(cell.command) {
            true => Effect::Done,
            false => Effect::Repeated,
        });
        self.go(|run| run.apply_doing(node, [effect]));
    }

    /// Makes a leader send its snapshot, if the follower can use it.
    fn install(&mut self, leader: u16, to: u16, at_once: bool) {
        let from = self.run.node(leader);
        let node = self.run.node(to);
        let Some(facts) = from.snapshot.as_deref().cloned() else { return };
        let term = from.term;
        let index = facts.index;
        let has_it = node.log.term_at(index) == Some(facts.term);
        if index <= node.commit || has_it || from.durable.snapshot.as_deref() != Some(&facts) {
            return;
        }

        self.go(|run| {
            let piece = MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 9, done: true };
            let mut run = run.send(leader, to, piece).follows(to, term);
            if run.node(to).durable.term < term {
                run = run.persist_hard(to);
            }
            let run = run.install(to, facts);
            let done = MessageFacts::InstallSnapshotResponse { term, index, received: 9, installed: true };
            if at_once { settle(run, to).send(to, leader, done) } else { run }
        });
    }

    /// Makes a leader change the configuration towards the voters that the move chooses, if it may.
    fn change(&mut self, leader: u16, of: &NodeState, choice: u16, way: u64) {
        let may = of.members_index <= of.commit && of.log.term_at(of.commit) == Some(of.term);
        if !may || self.run.members_in(leader, 0).is_none() {
            return;
        }

        let before = &*of.members;
        let chosen = ProcessId(choice % self.run.nodes());
        let mut after = before.clone();
        if before.is_joint() {
            after.outgoing.clear();
        } else {
            match before.voters.iter().position(|voter| *voter == chosen) {
                Some(place) if before.voters.len() > 1 => {
                    after.voters.remove(place);
                }
                Some(_) => return,
                None => {
                    after.voters.push(chosen);
                    after.voters.sort_unstable();
                }
            }
            match way {
                0 => after.outgoing.clone_from(&before.voters),
                1 => {
                    after.voters = before.voters.clone();
                    after.learners = vec![chosen];
                }
                _ => {}
            }
        }

        self.go(|run| {
            let last = run.node(leader).log.last_index() + 1;
            run.configure_note(leader, after).persist_log(leader, last)
        });
    }

    /// Makes a leader that knows the whole committed log answer a read.
    fn serve(&mut self, choice: u16) {
        let Some(place) = self.reads.len().checked_sub(1 + usize::from(choice % 2)) else { return };
        let (node, life, read) = self.reads[place];
        let of = self.run.node(node);
        if of.up && of.life == life && of.leads() && of.commit == self.committed {
            let index = of.commit;
            self.reads.remove(place);
            self.go(|run| run.note(node, Note::ReadReady { read, index }));
        }
    }

    /// Starts an election, unless the node knows that it has no vote.
    fn campaign(&mut self, node: u16, term: u64, asks: bool) {
        let state = self.run.node(node);
        let has_vote =
            state.members.voters.iter().chain(&state.members.outgoing).any(|voter| voter.0 == node);
        let voted_at = |index| {
            self.run.members_in(node, index).is_some_and(|(_, members)| members.is_voter(ProcessId(node)))
        };
        let may_have_vote =
            state.members_index > state.commit && (state.commit..state.members_index).any(voted_at);
        if !has_vote && !may_have_vote {
            return;
        }

        let (last_term, last_index) = self.last(node);
        self.go(|run| {
            run.term(node, term).role(node, Role::Candidate, term).vote(node, term, node).persist_hard(node)
        });
        if asks {
            self.go(|run| {
                let to = (node + 1) % run.nodes();
                settle(run, node).send(node, to, request_vote(term, last_index, last_term))
            });
            self.candidacies.push(Candidacy {
                node,
                term,
                last: (last_term, last_index),
                voters: vec![node],
            });
        }
    }

    /// Makes the voter answer one of the last candidacies, not always the newest: messages may be late.
    fn vote(&mut self, voter: u16, choice: u16, is_sent: bool) {
        let Some(place) = self.recent(choice) else { return };
        let Candidacy { node: candidate, term, last, .. } = self.candidacies[place];
        let node = self.run.node(voter);
        let is_free = term > node.term || node.vote.is_none_or(|vote| vote == ProcessId(candidate));
        if voter == candidate || term < node.term || !is_free || last < self.last(voter) {
            return;
        }
        let is_decided = term == node.term && node.vote.is_some();
        self.go(|run| {
            let run = if is_decided { run } else { run.decides(voter, term, candidate) };
            let run = run.persist_hard(voter);
            if is_sent { settle(run, voter).send(voter, candidate, grant(term)) } else { run }
        });
        if is_sent {
            self.candidacies[place].voters.push(voter);
        }
    }

    fn win(&mut self, choice: u16) {
        let Some(place) = self.recent(choice) else { return };
        let Candidacy { node, term, ref mut voters, .. } = self.candidacies[place];
        voters.sort_unstable();
        voters.dedup();
        let is_candidate = self.run.node(node).role == Role::Candidate && self.run.node(node).term == term;
        let members = &self.run.node(node).members;
        if is_candidate && members.is_quorum(|process| voters.contains(&process.0)) {
            self.go(|run| run.role(node, Role::Leader, term));
        }
    }

    fn recent(&self, choice: u16) -> Option<usize> {
        let back = usize::from(choice % 4 / 2 * (choice % 3)) + 1;
        self.candidacies.len().checked_sub(back)
    }
}

/// Returns the last index up to which two logs are known to be equal.
fn shared(from: &NodeState, to: &NodeState) -> Option<u64> {
    let low = from.log.base().max(to.log.base());
    let high = from.log.last_index().min(to.log.last_index());
    (low..=high).rfind(|index| from.log.prefix_at(*index) == to.log.prefix_at(*index))
}

/// Returns whether a node has a place for entries from a leader.
fn can_follow(from: &NodeState, to: &NodeState) -> bool {
    from.leads() && to.up && to.term <= from.term && shared(from, to).is_some()
}

/// Completes all pending writes of a node.
fn settle(run: Run, node: u16) -> Run {
    run.settle(node)
}
