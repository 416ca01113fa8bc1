//! Finds the elections, faults, commits and steps among the records.

use super::last_events;
use super::row::{CRASHES, RESTARTS, Rank, Row, What, few};
use crate::cluster::{Cluster, Standing};
use crate::describe::Words;
use crate::marks::begins_check;
use crate::notes::configuration;
use crate::program::stalls;
use crate::records::Records;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_checker::record::{Members, MessageFacts, Note, Record, Role};
use seaworthy_text::inert;
use sim_core::record::MarkKind;
use sim_core::{Fault, ProcessId, Stamp};
use std::collections::{BTreeMap, BTreeSet};

/// Returns the rows up to the violation, in order, and the words for them.
pub(super) fn read(run: Records<'_>, ascii: bool, violation: Option<u64>) -> (Words, Vec<Row>) {
    let violation =
        violation.and_then(|number| run.lines.iter().position(|(stamp, _)| stamp.number == number));
    let lines = &run.lines[..violation.map_or(run.lines.len(), |position| position + 1)];
    let state = run.state_before(&[]);
    let mut reader = Reader {
        lines,
        words: run.words(false, ascii),
        cluster: run.cluster(),
        committed: state.nodes.iter().map(|node| node.commit).max().unwrap_or(0),
        state,
        votes: BTreeMap::new(),
        delivered: None,
        members: None,
        calls: BTreeMap::new(),
        described: 0,
        rows: Vec::new(),
    };
    (0..lines.len()).for_each(|position| reader.take(position));
    let Reader { words, mut rows, .. } = reader;
    add_stalls(&mut rows, lines, &words, violation.is_some());
    let is_passed = |row: &Row| lines[row.position].1.mark_kind() == Some(MarkKind::LivenessPassed);
    let is_start = |row: &Row| begins_check(&lines[row.position].1);
    if let Some((start, passed)) = rows.iter().position(is_start).zip(rows.iter().position(is_passed))
        && start < passed
    {
        // What the checks at the end do matters only if they fail. A waiver matters in any case.
        let has_failed =
            violation.is_some_and(|position| !matches!(lines[position].1, Record::Declared { .. }));
        let start = rows[start].position;
        let passed = rows[passed].position;
        rows.retain(|Row { position, .. }| {
            let is_waiver = lines[*position].1.mark_kind() == Some(MarkKind::Waiver);
            *position <= start || *position == passed || *position > passed && has_failed || is_waiver
        });
    }
    if let Some(position) = violation {
        last_events::add(&mut rows, &lines[..=position], &words);
    }
    (words, rows)
}

/// The most stalls that are all major.
const STALLS_MAX: usize = 6;

/// Adds a row for each stall, and for the end of each major one. Of many, those are major that end at the violation.
fn add_stalls(rows: &mut Vec<Row>, lines: &[(Stamp, Record)], words: &Words, is_violated: bool) {
    let stalls = stalls::all(lines);
    let last = lines.last().filter(|_| is_violated);
    for stall in &stalls {
        let end = stall.end.filter(|_| stall.has_gone_on);
        let is_last = end.zip(last).is_some_and(|(end, (last, _))| end.at == last.at);
        let rank = if is_last || stalls.len() <= STALLS_MAX { Rank::Major } else { Rank::Minor };
        for stamp in [stall.begin].into_iter().chain(end.filter(|_| rank == Rank::Major)) {
            let position = lines.partition_point(|(other, _)| other.number < stamp.number);
            let what = What::Text(words.sentence(stamp, &lines[position].1));
            rows.push(Row { position, at: stamp.at, what, rank, count: 1, is_violation: false });
        }
    }
    rows.sort_by_key(|row| row.position);
}

struct Reader<'a> {
    lines: &'a [(Stamp, Record)],
    words: Words,
    cluster: Cluster,
    state: ClusterState,
    /// The highest index that any node has committed.
    committed: u64,
    /// The nodes whose votes each candidate has received in its term.
    votes: BTreeMap<ProcessId, BTreeSet<ProcessId>>,
    /// The message that the current event delivers: sender, receiver and term.
    delivered: Option<(ProcessId, ProcessId, u64)>,
    /// The last configuration that a row shows, with its index.
    members: Option<(u64, Members)>,
    /// The open calls that steps have made, in words.
    calls: BTreeMap<ProcessId, String>,
    /// The faults before this index belong to a step that has a row.
    described: usize,
    rows: Vec<Row>,
}

/// Returns whether a fault, or its effect, has a sentence that says more than the caption of its step.
const fn has_sentence(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Isolate { .. }
            | Fault::Reconnect { .. }
            | Fault::Partition { .. }
            | Fault::Heal
            | Fault::Crash { .. }
            | Fault::Restart { .. }
            | Fault::Pause { .. }
            | Fault::Resume { .. }
    )
}

/// Returns whether a fault only decides when messages arrive or writes complete.
const fn is_scheduling(fault: &Fault) -> bool {
    matches!(
        fault,
        Fault::Hold { .. }
            | Fault::Release { .. }
            | Fault::DeliverOne { .. }
            | Fault::DeliverThis { .. }
            | Fault::DeliverAll { .. }
            | Fault::HoldPending { .. }
            | Fault::CompleteSync { .. }
    )
}

/// Returns the text of a mark's row: a label for its kind, and the caption without the words that would repeat it.
fn row_text(kind: MarkKind, caption: &str) -> String {
    let without =
        |start: &str, end: &str| caption.strip_prefix(start).unwrap_or(caption).trim_end_matches(end);

    match kind {
        MarkKind::Liveness => format!("liveness check: {}", without("end: ", ", then check liveness")),
        MarkKind::LivenessPassed => format!("passed: {}", without("live: ", " and are quiet")),
        MarkKind::FailedExpectation => caption.trim_start_matches("expectation: ").to_string(),
        _ => caption.to_string(),
    }
}

impl Reader<'_> {
    fn take(&mut self, position: usize) {
        let (stamp, record) = &self.lines[position];
        self.words.learn(record);
        let found = match record {
            Record::Marked { text } => self.step(position, MarkKind::Note, text),
            Record::Captioned { kind, text } => self.step(position, *kind, text),
            Record::Injected { fault } => self.fault(position, fault),
            Record::Noted { process, note } => self.note(position, *process, note),
            Record::Delivered { id, facts } => {
                self.delivered = Some((id.from, id.to, facts.term()));
                if *facts
                    == (MessageFacts::RequestVoteResponse {
                        term: self.cluster.mark(id.to).term,
                        granted: true,
                    })
                {
                    self.votes.entry(id.to).or_default().insert(id.from);
                }
                None
            }
            Record::TimerFired { .. } | Record::WriteDurable { .. } => {
                self.delivered = None;
                None
            }
            record => self.process(*stamp, record).map(|what| (Rank::Major, what)),
        };
        self.cluster.apply(record);
        self.state.apply(*stamp, record);
        if let Some((rank, what)) = found {
            self.rows.push(Row { position, at: stamp.at, what, rank, count: 1, is_violation: false });
        }
    }

    /// Describes the start or the failure of a node.
    fn process(&self, stamp: Stamp, record: &Record) -> Option<What> {
        let node = record.process().filter(|process| !self.words.is_client(*process))?;
        let verb = match record {
            Record::Booted { life: 1, .. } => ["starts", "start"],
            Record::Booted { .. } => RESTARTS,
            Record::Crashed { synced_lost: 0, .. } => CRASHES,
            Record::Paused { .. } => ["is paused", "are paused"],
            Record::Resumed { .. } => ["resumes", "resume"],
            Record::Crashed { .. } | Record::Panicked { .. } => {
                return Some(What::Text(self.words.sentence(stamp, record)));
            }
            _ => return None,
        };
        Some(What::Nodes(vec![node], verb))
    }

    fn step(&mut self, position: usize, kind: MarkKind, text: &str) -> Option<(Rank, What)> {
        self.delivered = None;
        let at = self.lines[position].0.at;
        let is_next_step = |record: &Record| record.mark_kind().is_some_and(|kind| kind != MarkKind::Waiver);
        let is_of_step = |(stamp, record): &&(Stamp, Record)| stamp.at == at && !is_next_step(record);
        let records = self.lines[position + 1..].iter().take_while(is_of_step);
        self.described = position + 1 + records.clone().count();
        let starts_election = records.clone().any(|(_, record)| {
            matches!(
                record,
                Record::Noted { note: Note::Role { role: Role::Candidate | Role::PreCandidate, .. }, .. }
            )
        });
        let mut faults = records.filter_map(|(_, record)| match record {
            Record::Injected { fault } => Some(fault),
            _ => None,
        });

        let is_caption_of = |fault: &Fault| match kind {
            MarkKind::Reboot => true,
            MarkKind::RestartWithChanges => false,
            kind => kind.describes(fault),
        };
        let is_redundant = kind.is_bookkeeping()
            || faults.clone().any(|fault| has_sentence(fault) && is_caption_of(fault))
            || (kind == MarkKind::Trigger && starts_election);

        let rank = match kind {
            _ if is_redundant => return None,
            MarkKind::Liveness
            | MarkKind::LivenessPassed
            | MarkKind::FailedExpectation
            | MarkKind::Waiver => Rank::Major,
            MarkKind::Check => Rank::Check,
            _ if faults.any(|fault| !is_scheduling(fault)) => Rank::Major,
            _ => Rank::Step,
        };
        let text = row_text(kind, text);
        Some((rank, What::Text(inert(&text, self.words.ascii))))
    }

    fn fault(&self, position: usize, fault: &Fault) -> Option<(Rank, What)> {
        let is_healing = self.rows.last().is_some_and(|row| begins_check(&self.lines[row.position].1));
        let what = match fault {
            Fault::Isolate { process, .. } => What::Nodes(vec![*process], ["is cut off", "are cut off"]),
            Fault::Reconnect { process } => {
                What::Nodes(vec![*process], ["is reconnected", "are reconnected"])
            }
            Fault::Heal if is_healing => return None,
            // No step asks for this: it prepares the liveness check.
            Fault::DropPending { from: None, to: None, kind: None } => return None,
            Fault::Heal => What::Text("the network heals".to_string()),
            Fault::Partition { groups, .. } => {
                let nodes = ProcessId::all(u16::try_from(self.state.nodes.len()).unwrap_or(u16::MAX));
                let rest: Vec<ProcessId> =
                    nodes.filter(|node| !groups.iter().flatten().any(|it| it == node)).collect();
                let sides = groups.iter().chain([&rest]).filter(|side| !side.is_empty());
                let sides: Vec<String> = sides.map(|side| self.words.names(side)).collect();
                What::Text(format!("partition: {}", sides.join(" | ")))
            }
            fault if has_sentence(fault) || is_scheduling(fault) || position < self.described => return None,
            fault => What::Text(self.words.fault(fault)),
        };
        Some((Rank::Major, what))
    }

    fn note(&mut self, position: usize, node: ProcessId, note: &Note) -> Option<(Rank, What)> {
        let plain = |rank, words: &Words| {
            let (stamp, record) = &self.lines[position];
            Some((rank, What::Text(words.sentence(*stamp, record))))
        };
        match note {
            Note::Call(call) if call.key_name.is_some() => {
                self.calls.insert(node, call.describe(self.words.ascii));
                None
            }
            Note::Return(back) => {
                let call = self.calls.remove(&node)?;
                let result = back.outcome.describe(self.words.ascii);
                Some((Rank::Step, What::Text(format!("{}: {call} {result}", self.words.name(node)))))
            }
            _ if self.words.is_client(node) => None,
            Note::Recovered { .. } => {
                // The lane of a node that starts shows the term from its disk.
                let row = self.rows.last_mut()?;
                if matches!(&row.what, What::Nodes(nodes, _) if *nodes == [node]) {
                    row.position = position;
                }
                None
            }
            Note::Role { .. } if self.words.past_leaders.contains(&self.lines[position].0.number) => {
                plain(Rank::Major, &self.words)
            }
            Note::Role { .. } if self.words.restores_role(self.lines[position].0) => None,
            Note::Role { role, term } => self.role(node, *role, *term),
            Note::Commit { index } if *index > self.committed => {
                let first = core::mem::replace(&mut self.committed, *index) + 1;
                let log = &self.state.node(node)?.log;
                let commands = few((first..=*index).map(|index| Some(log.get(index)?.command)));
                Some((Rank::Major, What::Commits { node, first, last: *index, commands }))
            }
            Note::Members { index: index @ 1.., members } if self.state.node(node)?.leads() => {
                let new = Some((*index, (**members).clone()));
                let text = format!("node {node} changes the configuration to {}", configuration(members));
                (core::mem::replace(&mut self.members, new.clone()) != new)
                    .then_some((Rank::Major, What::Text(text)))
            }
            Note::Truncate { .. } | Note::Installed(_) => plain(Rank::Minor, &self.words),
            Note::StorageFailed { .. } | Note::StorageCorrupt { .. } | Note::InvalidSnapshot { .. } => {
                plain(Rank::Major, &self.words)
            }
            _ => None,
        }
    }

    fn role(&mut self, node: ProcessId, role: Role, term: u64) -> Option<(Rank, What)> {
        let votes = self.votes.remove(&node).unwrap_or_default();
        let text = match role {
            Role::Candidate | Role::PreCandidate => {
                let count = u64::from(role == Role::Candidate);
                return Some((Rank::Minor, What::Elections { nodes: vec![node], count, term }));
            }
            Role::Leader => {
                let members = &self.state.node(node)?.members;
                let voters: Vec<ProcessId> =
                    votes.into_iter().filter(|it| *it != node && members.is_voter(*it)).collect();
                match voters.len() {
                    0 => format!("node {node} becomes leader in term {term}"),
                    1 => {
                        format!("node {node} wins term {term} with the vote of {}", self.words.names(&voters))
                    }
                    _ => format!(
                        "node {node} wins term {term} with the votes of {}",
                        self.words.names(&voters)
                    ),
                }
            }
            Role::Follower if self.cluster.mark(node).standing != Standing::Leader => return None,
            Role::Follower => match self.delivered {
                Some((from, to, seen)) if (to, seen) == (node, term) && self.is_new_term(node, term) => {
                    format!("node {node} sees term {term} from node {from} and steps down")
                }
                _ => format!("node {node} steps down"),
            },
        };
        Some((Rank::Major, What::Text(text)))
    }

    /// Returns whether a leader leads an earlier term than this one.
    fn is_new_term(&self, node: ProcessId, term: u64) -> bool {
        self.state.node(node).and_then(|node| node.leader_of).is_none_or(|led| led < term)
    }
}
