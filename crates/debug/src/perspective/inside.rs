//! A cluster whose records show the Raft state of each node.

use super::{Fact, Listing, Perspective};
use crate::cell::{BOLD, DIM, PLAIN};
use crate::recording::{NodeStates, Recording};
use crate::snapshots::World;
use seaworthy_checker::cluster_state::LogState;
use seaworthy_record::text::escaped;
use seaworthy_runner::adapter::{LOG, SNAPSHOT, TAIL};
use seaworthy_view::{Standing, configuration};
use sim_core::ProcessId;

pub(super) struct Inside;

impl Perspective for Inside {
    fn introduction(&self, _: &Recording) -> Vec<String> {
        Vec::new()
    }

    fn headings(&self) -> &'static [&'static [&'static str]] {
        &[
            &["", "", "", "voted", "commit", "applied", "last", "last", "index", ""],
            &["node", "role", "term", "for", "index", "index", "index", "term", "on disk", ""],
        ]
    }

    fn columns(&self, picture: &NodeStates, node: ProcessId) -> Vec<String> {
        let state = &picture.mirror.nodes[node.index()];
        let is_up = !matches!(picture.cluster.mark(node).standing, Standing::Absent | Standing::Down);
        let alive = |text: String| if is_up { text } else { "-".to_string() };

        vec![
            alive(state.term.to_string()),
            alive(state.vote.map_or_else(|| "-".to_string(), |vote| vote.to_string())),
            alive(state.commit.to_string()),
            alive(state.applied.to_string()),
            alive(state.log.last_index().to_string()),
            alive(state.log.last_term().to_string()),
            if picture.shows_disks { state.durable.log.last_index().to_string() } else { "?".to_string() },
        ]
    }

    fn standing_label(&self) -> &'static str {
        "role"
    }

    fn raft_facts(&self, picture: &NodeStates, node: ProcessId) -> Vec<Fact> {
        let state = &picture.mirror.nodes[node.index()];
        let extent = |log: &LogState| format!("{}, starts after index {}", last_entry(log), log.base());
        let on_disk =
            |text: String| if picture.shows_disks { format!(", on disk {text}") } else { String::new() };

        let mut facts = vec![
            ("term", format!("{}{}", state.term, on_disk(state.durable.term.to_string()))),
            ("vote", vote(state.vote) + &on_disk(vote(state.durable.vote))),
            ("log", extent(&state.log)),
        ];
        if picture.shows_disks {
            facts.push(("on disk", extent(&state.durable.log)));
        }

        let snapshot = match &state.snapshot {
            Some(snapshot) => format!("up to index {} (term {})", snapshot.index, snapshot.term),
            None => "none".to_string(),
        };
        let members = format!("{} (since index {})", configuration(&state.members), state.members_index);
        facts.extend([
            ("commit", format!("index {}, applied up to index {}", state.commit, state.applied)),
            ("snapshot", snapshot),
            ("configuration", members),
        ]);
        facts
    }

    /// Lists entries, and whether each is durable, committed or applied.
    fn log(&self, recording: &Recording, event: usize, node: ProcessId, count: u64) -> Listing {
        let picture = recording.picture(event);
        let state = &picture.mirror.nodes[node.index()];
        let first = state.log.base() + 1;
        let last = state.log.last_index();
        if first > last {
            return Listing::empty(format!(
                "the log of node {node} is empty after index {}",
                state.log.base()
            ));
        }

        let from = first.max(last.saturating_sub(count.saturating_sub(1)));
        let title = |text: &str| (DIM, text.to_string());
        let mut rows = vec![vec![title("index"), title("term"), title("command"), title("state")]];
        for (index, cell) in (from..).zip(state.log.run(from, u64::MAX)) {
            let durable = &state.durable.log;
            let is_durable = durable.prefix_at(index) == Some(cell.prefix) || index <= durable.base();
            let progress = match () {
                () if index <= state.applied => "applied",
                () if index <= state.commit => "committed",
                () if !picture.shows_disks => "shown in a call",
                () if is_durable => "on disk",
                () => "in memory",
            };
            rows.push(vec![
                (PLAIN, index.to_string()),
                (PLAIN, cell.term.to_string()),
                (PLAIN, escaped(&recording.narrator.command(cell.command))),
                (if index <= state.commit { BOLD } else { PLAIN }, progress.to_string()),
            ]);
        }

        let earlier = from - first;
        let remark =
            (earlier > 0).then(|| format!("{earlier} earlier entries: `log {node} {}`", last - first + 1));
        Listing { rows, remark }
    }

    fn stored(
        &self,
        recording: &Recording,
        picture: &NodeStates,
        world: &World,
        node: ProcessId,
    ) -> Vec<Fact> {
        let durable = &picture.mirror.nodes[node.index()].durable;
        let size = |file| {
            let all = world.file(node, file).len();
            let durable = world.durable_file(node, file).len();
            if all == durable { format!("{all} bytes") } else { format!("{all} bytes, {durable} durable") }
        };

        // All that a program stores is in one file, and only some programs say what it means.
        let owns_storage = recording.abilities.owns_storage();
        let mut facts = Vec::new();
        if !owns_storage || picture.shows_disks {
            facts.push(("term", format!("{}, vote for {}", durable.term, vote(durable.vote))));
            facts.push(("log", last_entry(&durable.log)));
        }

        if owns_storage {
            facts.push(("storage", size(LOG)));
        } else {
            facts.extend([("log file", size(LOG)), ("tail file", size(TAIL)), ("snapshot", size(SNAPSHOT))]);
        }
        facts
    }
}

fn last_entry(log: &LogState) -> String {
    format!("last index {} (term {})", log.last_index(), log.last_term())
}

fn vote(candidate: Option<ProcessId>) -> String {
    candidate.map_or_else(|| "none".to_string(), |candidate| format!("node {candidate}"))
}
