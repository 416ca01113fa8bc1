//! A run in two lines: who led when, and how much happened.

use crate::cluster::{Cluster, Reach, Standing};
use crate::reader::CallCounts;
use crate::records::Records;
use crate::selection::is_stall;
use crate::text::many;
use seaworthy_checker::cluster_state::ClusterState;
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::text::time;
use sim_core::{ProcessId, VirtualTime};

/// The most leaders that are named: the first, and the last ones.
const LEADERS_MAX: usize = 4;

/// The time of one node as leader.
struct Leadership {
    node: ProcessId,
    term: u64,
    /// None if it began before the records.
    from: Option<VirtualTime>,
    /// The fault that it did not get over, and when that began.
    fault: Option<(&'static str, VirtualTime)>,
    until: Option<VirtualTime>,
}

impl Records<'_> {
    /// Returns a summary of the run in two lines: its leaders, and its numbers of commits, calls, crashes,
    /// stalls and messages. Opaque servers have only the second line.
    #[must_use]
    pub fn summary(self) -> String {
        let counted = match self.dropped() {
            last if last.number > 0 => format!("after {}: ", time(last.at.nanos())),
            _ => String::new(),
        };
        if !self.reader().shows_protocol() {
            return format!("{counted}{}\n", counts(self));
        }
        format!("{counted}{}\n{counted}{}\n", leaders(self), counts(self))
    }
}

fn leaders(run: Records<'_>) -> String {
    let all = leaderships(run);
    let Some(newest) = all.iter().map(|one| one.term).max() else {
        return "no node became leader".to_string();
    };
    let mut parts: Vec<String> = all.iter().map(|one| one.describe(newest)).collect();
    if all.len() > LEADERS_MAX {
        let middle = 1..all.len() + 2 - LEADERS_MAX;
        parts.splice(middle.clone(), [format!("{} more elections were won", middle.len())]);
    }
    if all.iter().all(|one| one.until.is_some()) {
        parts.push("no node leads at the end".to_string());
    }
    parts.join("; ")
}

fn leaderships(run: Records<'_>) -> Vec<Leadership> {
    let mut cluster = run.cluster();
    let mut state = run.state_before(&[]);
    let begin = |node, term, from| Leadership { node, term, from, fault: None, until: None };
    let mut all: Vec<_> = state
        .those(|node| node.leads())
        .map(|node| begin(node, cluster.mark(node).term.unwrap_or(0), None))
        .collect();
    let mut open: Vec<usize> = (0..all.len()).collect();
    let mut newest = all.iter().map(|one| one.term).max().unwrap_or_default();

    for (stamp, record) in run.lines {
        cluster.apply(record);
        state.apply(*stamp, record);
        if let Record::Noted { process, note: Note::Role { role: Role::Leader, term } } = record {
            open.push(all.len());
            all.push(begin(*process, *term, Some(stamp.at)));
            newest = newest.max(*term);
        }

        open.retain(|position| {
            let one = &mut all[*position];
            match fault(one.node, &cluster, &state) {
                // Of the faults of one step, the last one has the whole effect.
                Some(what) => {
                    one.fault = one.fault.filter(|(_, at)| *at < stamp.at).or(Some((what, stamp.at)))
                }
                // The fault ended before another node took over.
                None if one.term == newest => one.fault = None,
                None => {}
            }

            let leads = state.node(one.node).is_some_and(|node| node.leads() && node.term == one.term);
            one.until = (!leads).then_some(stamp.at);
            leads
        });
    }
    all
}

/// Returns what keeps a leader from its work.
fn fault(node: ProcessId, cluster: &Cluster, state: &ClusterState) -> Option<&'static str> {
    let mark = cluster.mark(node);
    let reaches = |other| {
        let theirs = cluster.mark(other);
        let is_linked = match (mark.reach, theirs.reach) {
            (Reach::Isolated, _) | (_, Reach::Isolated) => false,
            (Reach::Side(one), Reach::Side(other)) => one == other,
            _ => true,
        };
        other == node || (is_linked && !matches!(theirs.standing, Standing::Down | Standing::Paused))
    };

    match (mark.standing, mark.reach) {
        (Standing::Down, _) => Some("went down"),
        (Standing::Paused, _) => Some("was paused"),
        _ if state.node(node)?.members.is_quorum(reaches) => None,
        (_, Reach::Isolated) => Some("was cut off"),
        (_, Reach::Side(_)) => Some("was cut off from a quorum"),
        (_, Reach::Everybody | Reach::Partly) => Some("lost its quorum"),
    }
}

impl Leadership {
    fn describe(&self, newest: u64) -> String {
        let node = self.node;
        let from =
            |word: &str| self.from.map(|at| format!(" {word} {}", time(at.nanos()))).unwrap_or_default();
        match (self.fault, self.until) {
            (Some((what, at)), _) => {
                format!("node {node} led{} and {what} at {}", from("from"), time(at.nanos()))
            }
            (None, Some(at)) => format!("node {node} led{} until {}", from("from"), time(at.nanos())),
            (None, None) if self.term < newest => {
                format!("node {node} led{} and has not stepped down", from("from"))
            }
            (None, None) => format!("node {node} has led{}", from("since")),
        }
    }
}

fn counts(run: Records<'_>) -> String {
    let mut commit = 0;
    let mut crashes = 0;
    let mut sent = 0;
    let mut lost = 0;
    let mut stalls = 0;

    let ends = crate::kills::Kills::among(run.lines, run.is_opaque());
    for (stamp, record) in run.lines {
        match record {
            Record::Noted { note: Note::Commit { index }, .. } => commit = commit.max(*index),
            Record::Crashed { .. } | Record::Panicked { .. } => crashes += u64::from(!ends.is_exit(*stamp)),
            record if is_stall(record) => stalls += 1,
            Record::Sent { .. } => sent += 1,
            Record::Dropped { id, .. } if id.copy == 0 => lost += 1,
            _ => {}
        }
    }

    let kills = ends.count();
    crashes -= kills;
    let CallCounts { calls, served } = run.reader().count_calls(run.lines);

    let parts = [
        run.reader().committed(commit),
        (calls > 0).then(|| format!("{}, {served} served", many(calls, "client call"))),
        (crashes > 0).then(|| format!("{crashes} {}", if crashes == 1 { "crash" } else { "crashes" })),
        (kills > 0).then(|| many(kills, "kill")),
        (stalls > 0).then(|| many(stalls, "stall")),
        Some(format!("{}, {lost} lost", many(sent, "message"))),
    ];
    parts.into_iter().flatten().collect::<Vec<_>>().join("; ")
}
