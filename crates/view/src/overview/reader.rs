//! Finds the elections, faults, commits and steps among the records.

use super::last_events;
use super::row::{CRASHES, RESTARTS, Row, RowContent, few};
use crate::cluster::{Cluster, Standing};
use crate::marks::begins_check;
use crate::program::stalls;
use crate::records::Records;
use crate::selection::{Class, Rank, is_stall, levels};
use crate::words::Words;
use crate::words::notes::configuration;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{Directive, Members, MessageFacts, Note, Record, Role};
use seaworthy_record::text::inert;
use sim_core::order::sort_by_key;
use sim_core::record::MarkKind;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{Fault, ProcessId, Stamp};

/// Returns the rows up to the violation, in order, and the words for them.
pub(super) fn read(run: Records<'_>, ascii: bool, violation: Option<u64>) -> (Words, Vec<Row>) {
    let violation =
        violation.and_then(|number| run.lines.iter().position(|(stamp, _)| stamp.number == number));
    let lines = &run.lines[..violation.map_or(run.lines.len(), |position| position + 1)];

    let state = run.state_before(&[]);
    let mut reader = RowCollector {
        lines,
        words: run.words(false, ascii),
        cluster: run.cluster(),
        committed: state.nodes.iter().map(|node| node.commit).max().unwrap_or(0),
        committed_at_backup: 0,
        state,
        votes: SmallMap::new(),
        delivered: None,
        members: None,
        calls: SmallMap::new(),
        described: 0,
        rows: Vec::new(),
    };
    for position in 0..lines.len() {
        reader.take(position);
    }
    let RowCollector { words, mut rows, .. } = reader;
    stress_stalls(&mut rows, lines, &words, violation.is_some());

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

/// Makes stalls major, and adds rows for their ends. If there are many, takes only those that end at the
/// violation.
fn stress_stalls(rows: &mut Vec<Row>, lines: &[(Stamp, Record)], words: &Words, is_violated: bool) {
    let mut stalls = stalls::all(lines);
    stalls.retain(|stall| !stall.is_drag());
    let last = if is_violated { lines.last() } else { None };

    for stall in &stalls {
        let end = if stall.has_gone_on { stall.end } else { None };
        let is_last = end.zip(last).is_some_and(|(end, (last, _))| end.at == last.at);
        if !is_last && stalls.len() > STALLS_MAX {
            continue;
        }

        if let Some(row) = rows.iter_mut().find(|row| lines[row.position].0 == stall.begin) {
            row.rank = Rank::Major;
        }
        if let Some(end) = end {
            let position = lines.partition_point(|(other, _)| other.number < end.number);
            let what = RowContent::Text(words.sentence(end, &lines[position].1));
            rows.push(Row { position, at: end.at, what, rank: Rank::Major, count: 1, is_violation: false });
        }
    }

    sort_by_key(rows, |row| row.position);
}

struct RowCollector<'a> {
    lines: &'a [(Stamp, Record)],
    words: Words,
    cluster: Cluster,
    state: ClusterState,
    /// The highest index that any node has committed.
    committed: u64,
    committed_at_backup: u64,
    /// The nodes whose votes each candidate has received in its term.
    votes: SmallMap<ProcessId, SmallSet<ProcessId>>,
    /// The message that the current event delivers: sender, receiver and term.
    delivered: Option<(ProcessId, ProcessId, u64)>,
    /// The last configuration that a row shows, with its index.
    members: Option<(u64, Members)>,
    /// The open calls that steps have made, in words.
    calls: SmallMap<ProcessId, String>,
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
            | Fault::Kill { .. }
            | Fault::Restart { .. }
            | Fault::Pause { .. }
            | Fault::Resume { .. }
    )
}

/// Returns the text of a mark's row: a label for its kind, and the caption without such a label.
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

impl RowCollector<'_> {
    fn take(&mut self, position: usize) {
        let (stamp, record) = &self.lines[position];
        self.words.learn(record);
        self.follow(position);
        self.follow_recovery(record);

        if let Some(rank) = levels(record).overview
            && let Some(what) = self.describe(position)
        {
            // The row of a step stands for its faults.
            let is_fault = Class::of(record) == Class::Step
                && self
                    .faults_of_step(position)
                    .any(|fault| Class::of_fault(fault) != Class::SchedulingFault);
            let rank =
                if is_fault || self.words.exchanges.at(stamp.number).is_some() { Rank::Major } else { rank };
            self.rows.push(Row { position, at: stamp.at, what, rank, count: 1, is_violation: false });
        }

        self.cluster.apply(record);
        self.state.apply(*stamp, record);
    }

    /// Lowers the committed index after a recovery, which uses the later indexes again.
    fn follow_recovery(&mut self, record: &Record) {
        match Directive::of(record) {
            Some(Directive::Backup) => self.committed_at_backup = self.committed,
            Some(Directive::Restored) => self.committed = self.committed_at_backup,
            Some(Directive::NewCluster { disk, .. }) => {
                self.committed = disk.snapshot.as_ref().map_or(0, |facts| facts.index);
            }
            _ => {}
        }
    }

    /// Remembers what rows need from a record, whether or not it gets one itself.
    fn follow(&mut self, position: usize) {
        match &self.lines[position].1 {
            Record::Marked { .. } | Record::Captioned { .. } => {
                self.delivered = None;
                self.described = position + 1 + self.records_of_step(position).count();
            }
            Record::Delivered { id, facts } => {
                self.delivered = Some((id.from, id.to, facts.term()));

                let term = self.cluster.mark(id.to).term.unwrap_or(0);
                if *facts == (MessageFacts::RequestVoteResponse { term, granted: true }) {
                    self.votes.get_or_default(id.to).insert(id.from);
                }
            }
            Record::TimerFired { .. } | Record::WriteDurable { .. } => self.delivered = None,
            Record::Noted { process, note: Note::Call(call) } if call.key_name.is_some() => {
                self.calls.insert(*process, call.describe(self.words.ascii));
            }
            Record::Noted { process, note: Note::Recovered { .. } } => {
                // The lane of a node that starts shows the term from its disk.
                if let Some(row) = self.rows.iter_mut().rfind(|row| !is_stall(&self.lines[row.position].1))
                    && matches!(&row.what, RowContent::Nodes(nodes, _) if *nodes == [*process])
                {
                    row.position = position;
                }
            }
            _ => {}
        }
    }

    /// Describes a selected record, unless another row already says it.
    fn describe(&mut self, position: usize) -> Option<RowContent> {
        let (stamp, record) = &self.lines[position];
        if let Some((kind, text)) = record.mark() {
            return self.step(position, kind, text);
        }

        match record {
            Record::Injected { fault } => self.fault(position, fault),
            Record::Noted { process, note } => self.note(position, *process, note),
            Record::Declared { .. } => Some(RowContent::Text(self.words.sentence(*stamp, record))),
            record => self.process(*stamp, record),
        }
    }

    /// Describes the start or the failure of a node.
    fn process(&self, stamp: Stamp, record: &Record) -> Option<RowContent> {
        let node = record.process().filter(|process| !self.words.is_client(*process))?;
        let verb = match record {
            Record::Booted { life: 1, .. } => ["starts", "start"],
            Record::Booted { .. } => RESTARTS,
            Record::Crashed { .. } if self.words.kills.has(stamp) => ["is killed", "are killed"],
            Record::Crashed { .. } if self.words.kills.is_exit(stamp) => ["exits", "exit"],
            Record::Crashed { synced_lost: 0, .. } => CRASHES,
            Record::Paused { .. } => ["is paused", "are paused"],
            Record::Resumed { .. } => ["resumes", "resume"],
            _ => return Some(RowContent::Text(self.words.sentence(stamp, record))),
        };
        Some(RowContent::Nodes(vec![node], verb))
    }

    /// Returns the records that follow the mark of a step at the same instant, up to the next step.
    fn records_of_step(&self, position: usize) -> impl Iterator<Item = &Record> {
        let at = self.lines[position].0.at;
        let is_next_step = |record: &Record| record.mark_kind().is_some_and(|kind| kind != MarkKind::Waiver);

        self.lines[position + 1..]
            .iter()
            .take_while(move |(stamp, record)| stamp.at == at && !is_next_step(record))
            .map(|(_, record)| record)
    }

    fn faults_of_step(&self, position: usize) -> impl Iterator<Item = &Fault> {
        self.records_of_step(position).filter_map(|record| match record {
            Record::Injected { fault } => Some(fault),
            _ => None,
        })
    }

    fn step(&self, position: usize, kind: MarkKind, text: &str) -> Option<RowContent> {
        let is_caption_of = |fault: &Fault| match kind {
            MarkKind::Reboot => true,
            MarkKind::RestartWithChanges => false,
            kind => kind.describes(fault),
        };
        let has_row_for_fault =
            self.faults_of_step(position).any(|fault| has_sentence(fault) && is_caption_of(fault));
        let has_row_for_election = kind == MarkKind::Trigger
            && self.records_of_step(position).any(|record| Class::of(record) == Class::Campaigns);
        if has_row_for_fault || has_row_for_election {
            return None;
        }

        Some(RowContent::Text(inert(&row_text(kind, text), self.words.ascii)))
    }

    fn fault(&self, position: usize, fault: &Fault) -> Option<RowContent> {
        let mut shown = self.rows.iter().map(|row| &self.lines[row.position].1);
        let is_healing = shown.rfind(|record| !is_stall(record)).is_some_and(begins_check);

        let what = match fault {
            Fault::Isolate { process, .. } => {
                RowContent::Nodes(vec![*process], ["is cut off", "are cut off"])
            }
            Fault::Reconnect { process } => {
                RowContent::Nodes(vec![*process], ["is reconnected", "are reconnected"])
            }
            Fault::Heal if is_healing => return None,
            Fault::Heal => RowContent::Text("the network heals".to_string()),
            Fault::Partition { groups, .. } => {
                let nodes = ProcessId::all(u16::try_from(self.state.nodes.len()).unwrap_or(u16::MAX));
                let rest: Vec<ProcessId> =
                    nodes.filter(|node| !groups.iter().flatten().any(|it| it == node)).collect();
                let sides = groups.iter().chain([&rest]).filter(|side| !side.is_empty());
                let sides: Vec<String> = sides.map(|side| self.words.names(side)).collect();
                RowContent::Text(format!("partition: {}", sides.join(" | ")))
            }
            fault if has_sentence(fault) || position < self.described => return None,
            fault => RowContent::Text(self.words.fault(fault)),
        };
        Some(what)
    }

    fn note(&mut self, position: usize, node: ProcessId, note: &Note) -> Option<RowContent> {
        let (stamp, record) = &self.lines[position];
        let plain = |words: &Words| Some(RowContent::Text(words.sentence(*stamp, record)));

        if let Some(call) = self.words.exchanges.at(stamp.number) {
            // The last record may be the violation.
            return Some(if call.is_of_step || position + 1 == self.lines.len() {
                RowContent::Text(format!("{}: {} {}", self.words.name(node), call.operation(), call.result()))
            } else {
                RowContent::Calls { served: call.is_served.into(), failed: (!call.is_served).into() }
            });
        }

        match note {
            Note::Return(back) => {
                let call = self.calls.remove(&node)?;
                let result = back.outcome.describe(self.words.ascii);
                Some(RowContent::Text(format!("{}: {call} {result}", self.words.name(node))))
            }
            _ if self.words.is_client(node) => None,
            Note::Role { .. } if self.words.past_leaders.contains(&stamp.number) => plain(&self.words),
            Note::Role { .. } if self.words.restores_role(*stamp) => None,
            Note::Role { role, term } => self.role(node, *role, *term),
            Note::Commit { index } if *index > self.committed => {
                let first = core::mem::replace(&mut self.committed, *index) + 1;
                let log = &self.state.node(node)?.log;
                let commands = few((first..=*index).map(|index| Some(log.get(index)?.command)));
                Some(RowContent::Commits { node, first, last: *index, commands })
            }
            Note::Members { index, members } if self.state.node(node)?.leads() => {
                let new = Some((*index, (**members).clone()));
                if self.members == new {
                    return None;
                }

                self.members = new;
                Some(RowContent::Text(format!(
                    "node {node} changes the configuration to {}",
                    configuration(members)
                )))
            }
            Note::Commit { .. } | Note::Members { .. } => None,
            _ => plain(&self.words),
        }
    }

    fn role(&mut self, node: ProcessId, role: Role, term: u64) -> Option<RowContent> {
        let votes = self.votes.remove(&node).unwrap_or_default();
        let text = match role {
            Role::Candidate | Role::PreCandidate => {
                let count = u64::from(role == Role::Candidate);
                return Some(RowContent::Elections { nodes: vec![node], count, term });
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

        Some(RowContent::Text(text))
    }

    /// Returns whether a leader leads an earlier term than this one.
    fn is_new_term(&self, node: ProcessId, term: u64) -> bool {
        self.state.node(node).and_then(|node| node.leader_of).is_none_or(|led| led < term)
    }
}
