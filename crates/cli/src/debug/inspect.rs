//! Shows one thing as it is after an event: a node, its log, its disk, a link, or pending events.

use super::recording::Recording;
use super::render::{BOLD, Cell, DIM, PLAIN, Renderer, WRONG};
use super::snapshots::World;
use seaworthy_checker::record::{MessageFacts, Record};
use seaworthy_checker::violation::node_list;
use seaworthy_runner::adapter::{AnyProcess, LOG, SNAPSHOT, TAIL};
use seaworthy_text::time;
use seaworthy_view::{configuration, timer_name};
use sim_core::{Due, EventKind, LinkQuality, MessageId, PendingEvent, ProcessId};
use std::collections::BTreeMap;
use std::fmt::Write as _;

/// Shows the state after one event.
#[derive(Clone, Copy)]
pub(super) struct Inspector<'a> {
    pub(super) recording: &'a Recording,
    pub(super) event: usize,
    pub(super) renderer: Renderer,
}

impl Inspector<'_> {
    /// Formats names and values in two columns.
    fn facts(self, facts: &[(&str, String)]) -> String {
        let rows: Vec<Vec<Cell>> = facts
            .iter()
            .map(|(name, value)| vec![(DIM, (*name).to_string()), (PLAIN, value.clone())])
            .collect();
        self.renderer.wrapped(&rows)
    }

    pub(super) fn nodes(self) -> String {
        self.renderer.nodes(&self.recording.picture(self.event), None, true)
    }

    pub(super) fn node(self, node: ProcessId, world: &World) -> String {
        let picture = self.recording.picture(self.event);
        let node_state = &picture.mirror.nodes[node.index()];
        let last = |log: &seaworthy_checker::cluster_state::LogState| {
            format!(
                "last index {} (term {}), starts after index {}",
                log.last_index(),
                log.last_term(),
                log.base()
            )
        };
        let vote =
            |vote: Option<ProcessId>| vote.map_or_else(|| "none".to_string(), |vote| format!("node {vote}"));
        let others = ProcessId::all(self.recording.scenario.nodes).filter(|other| *other != node);
        let cut = |from, to| !world.is_open(from, to);
        let cuts: Vec<ProcessId> = others.filter(|other| cut(node, *other) || cut(*other, node)).collect();
        let snapshot = node_state.snapshot.as_ref();
        let snapshot = snapshot
            .map_or_else(|| "none".to_string(), |it| format!("up to index {} (term {})", it.index, it.term));
        let on_disk =
            |text: String| if picture.shows_disks { format!(", on disk {text}") } else { String::new() };
        let mut facts = vec![
            ("role", picture.cluster.mark(node).standing.name().to_string()),
            ("restarts", node_state.life.saturating_sub(1).to_string()),
            ("term", format!("{}{}", node_state.term, on_disk(node_state.durable.term.to_string()))),
            ("vote", vote(node_state.vote) + &on_disk(vote(node_state.durable.vote))),
            ("log", last(&node_state.log)),
        ];
        if picture.shows_disks {
            facts.push(("on disk", last(&node_state.durable.log)));
        }
        facts.extend([
            ("commit", format!("index {}, applied up to index {}", node_state.commit, node_state.applied)),
            ("snapshot", snapshot),
            (
                "configuration",
                format!("{} (since index {})", configuration(&node_state.members), node_state.members_index),
            ),
            ("clock", time(world.clock(node).0)),
            ("cut off from", node_list(&cuts)),
        ]);

        if picture.mirror.is_opaque() {
            // Nothing from the term to the configuration is known.
            facts.drain(2..facts.len() - 2);
            facts[0].0 = "state";
        }
        self.facts(&facts)
    }

    /// Lists the goroutines of a node.
    pub(super) fn goroutines(self, node: ProcessId, world: &World) -> Result<String, String> {
        match world.process(node).map(AnyProcess::threads) {
            Some(Some(threads)) => {
                let lines = self.recording.kept().goroutines(world.records(), node, &threads);
                Ok(lines.iter().map(|line| format!("{line}\n")).collect())
            }
            None if self.recording.abilities.can_stall => Ok(format!("  node {node} is down\n")),
            _ => Err(format!("node {node} has no goroutines: expected a Go program that runs as a whole")),
        }
    }

    /// Shows the last `count` entries of a log and whether each is durable, committed or applied.
    pub(super) fn log(self, node: ProcessId, count: u64) -> String {
        let picture = self.recording.picture(self.event);
        if picture.mirror.is_opaque() {
            return self.output(node, count);
        }

        let node_state = &picture.mirror.nodes[node.index()];
        let first = node_state.log.base() + 1;
        let last = node_state.log.last_index();
        if first > last {
            return format!("  the log of node {node} is empty after index {}\n", node_state.log.base());
        }

        let from = first.max(last.saturating_sub(count.saturating_sub(1)));
        let title = |text: &str| (DIM, text.to_string());
        let mut rows = vec![vec![title("index"), title("term"), title("command"), title("state")]];
        for (index, cell) in (from..).zip(node_state.log.run(from, u64::MAX)) {
            let is_durable = node_state.durable.log.prefix_at(index) == Some(cell.prefix)
                || index <= node_state.durable.log.base();
            let is = match () {
                () if index <= node_state.applied => "applied",
                () if index <= node_state.commit => "committed",
                () if !picture.shows_disks => "shown in a call",
                () if is_durable => "on disk",
                () => "in memory",
            };
            let command = seaworthy_text::escaped(&self.recording.narrator.command(cell.command));
            rows.push(vec![
                (PLAIN, index.to_string()),
                (PLAIN, cell.term.to_string()),
                (PLAIN, command),
                (if index <= node_state.commit { BOLD } else { PLAIN }, is.to_string()),
            ]);
        }

        let mut out = self.renderer.wrapped(&rows);
        if from > first {
            let _ = writeln!(out, "  {} earlier entries: `log {node} {}`", from - first, last - first + 1);
        }
        out
    }

    /// Shows the last `count` lines that a node has printed.
    fn output(self, node: ProcessId, count: u64) -> String {
        let last = self.recording.records(self.event).last().map_or(0, |(stamp, _)| stamp.number);
        let lines =
            self.recording.kept().printed_by(node, last).take(usize::try_from(count).unwrap_or(usize::MAX));
        let mut rows: Vec<Vec<Cell>> = lines
            .map(|(stamp, line)| {
                vec![(DIM, time(stamp.at.nanos())), (PLAIN, seaworthy_text::escaped(&line.text()))]
            })
            .collect();
        rows.reverse();

        if rows.is_empty() {
            format!("  node {node} has printed nothing\n")
        } else {
            self.renderer.wrapped(&rows)
        }
    }

    pub(super) fn disk(self, node: ProcessId, world: &World) -> String {
        let picture = self.recording.picture(self.event);
        let node_state = &picture.mirror.nodes[node.index()].durable;
        let file = |file| {
            let all = world.file(node, file).len();
            let durable = world.durable_file(node, file).len();
            if all == durable { format!("{all} bytes") } else { format!("{all} bytes, {durable} durable") }
        };
        let vote = node_state.vote.map_or_else(|| "none".to_string(), |vote| format!("node {vote}"));

        let mut facts = vec![
            ("term", format!("{}, vote for {vote}", node_state.term)),
            (
                "log",
                format!("last index {} (term {})", node_state.log.last_index(), node_state.log.last_term()),
            ),
            ("log file", file(LOG)),
            ("tail file", file(TAIL)),
            ("snapshot", file(SNAPSHOT)),
            ("operations", world.storage_operations(node).to_string()),
            ("syncs", format!("{} in progress", world.syncs_under_way(node))),
        ];
        if self.recording.abilities.owns_storage() {
            // All that a program stores is in one file, and only some programs say what it means.
            facts.splice(2..5, [("storage", file(LOG))]);
            facts.drain(..if picture.shows_disks { 0 } else { 2 });
        }
        if picture.mirror.is_opaque() {
            // A server has only files of its own.
            facts.remove(0);
        }

        if world.is_stalled(node) {
            facts.push(("stalled", format!("{} syncs waiting", world.syncs_stalled(node))));
        }
        if let Some(bytes) = world.disk_capacity(node) {
            facts.push(("capacity", format!("{bytes} bytes")));
        }
        if let Some((operation, _)) = world.crash_point(node) {
            facts.push(("crash", format!("planned at storage operation {operation}")));
        }
        self.facts(&facts)
    }

    /// Shows the next `count` pending events.
    pub(super) fn queue(
        self,
        world: &World,
        count: usize,
        is_wanted: impl Fn(&EventKind<MessageFacts>) -> bool,
    ) -> String {
        let coming: Vec<_> =
            world.pending_events().into_iter().filter(|coming| is_wanted(&coming.what)).collect();
        if coming.is_empty() {
            return "  nothing pending\n".to_string();
        }

        let title = |text: &str| (DIM, text.to_string());
        let mut rows = vec![vec![title("when"), title("sent"), title("event"), title("later")]];
        let fates = self.fates();
        for PendingEvent { when, what } in coming.iter().take(count) {
            let when = match when {
                Due::At(at) => time(at.nanos()),
                Due::Released => "held".to_string(),
                Due::Resumed => "paused".to_string(),
            };
            let is_dropped =
                matches!(what, EventKind::Message { id, .. } if matches!(fates.get(id), Some((_, false))));
            let style = if is_dropped { WRONG } else { DIM };
            let (sent, what, becomes) = self.describe(what, &fates);
            rows.push(vec![(PLAIN, when), (DIM, sent), (PLAIN, what), (style, becomes)]);
        }

        let mut out = self.renderer.wrapped(&rows);
        if coming.len() > count {
            let _ = writeln!(out, "  {} more: `queue {}`", coming.len() - count, coming.len());
        }
        out
    }

    /// Returns whether each message is delivered or dropped later in the run, and by which record.
    fn fates(self) -> BTreeMap<MessageId, (u64, bool)> {
        let rest = &self.recording.lines()[self.recording.end(self.event)..];
        let ends = rest.iter().filter_map(|(stamp, record)| match record {
            Record::Delivered { id, .. } => Some((*id, (stamp.number, true))),
            Record::Dropped { id, .. } => Some((*id, (stamp.number, false))),
            _ => None,
        });
        // Message ids are reused long after their term is over: only the first result counts.
        let mut fates = BTreeMap::new();
        for (id, fate) in ends {
            fates.entry(id).or_insert(fate);
        }
        fates
    }

    /// Returns the record that sent it, its description, and its later fate.
    fn describe(
        self,
        what: &EventKind<MessageFacts>,
        fates: &BTreeMap<MessageId, (u64, bool)>,
    ) -> (String, String, String) {
        let name = |process: &ProcessId| self.recording.name(*process);
        let plain = |text: String| (String::new(), text, String::new());

        match what {
            EventKind::Message { id, facts } => {
                let message = seaworthy_text::escaped(&self.recording.narrator.message(facts));
                let before = &self.recording.lines()[..self.recording.end(self.event)];
                let sent = before.iter().rev().find(
                    |(_, record)| matches!(record, Record::Sent { id: sent, .. } if *sent == id.original()),
                );
                let becomes = match fates.get(id) {
                    Some((record, true)) => format!("delivered #{record}"),
                    Some((record, false)) => format!("lost #{record}"),
                    None => String::new(),
                };
                let sent = sent.map_or_else(String::new, |(stamp, _)| format!("#{}", stamp.number));
                (sent, format!("{} → {}: {message}", name(&id.from), name(&id.to)), becomes)
            }
            EventKind::Timer { process, timer } => {
                plain(format!("{}: {}", name(process), timer_name(*timer)))
            }
            EventKind::Sync { process, write } => {
                plain(format!("write {} of {} becomes durable", write.0, name(process)))
            }
            EventKind::News { process, write } => {
                plain(format!("{} learns that write {} is durable", name(process), write.0))
            }
            EventKind::Request { process } => plain(format!("{} receives a request", name(process))),
        }
    }

    pub(super) fn link(self, from: ProcessId, to: ProcessId, world: &World) -> String {
        let mut out = String::new();
        for (from, to) in [(from, to), (to, from)] {
            let state = match () {
                () if !world.is_open(from, to) => "cut",
                () if world.is_held(from, to) => "held",
                () => "open",
            };
            let one = self.recording.name(from);
            let other = self.recording.name(to);
            let _ = writeln!(out, "  {one} → {other}: {state}; {}", quality(&world.quality(from, to)));
        }
        let links = [(from, to), (to, from)];
        let is_on_it = |what: &EventKind<MessageFacts>| match what {
            EventKind::Message { id, .. } => links.contains(&(id.from, id.to)),
            _ => false,
        };
        out + &self.queue(world, 20, is_on_it)
    }
}

/// Describes the latency and faults of a link.
fn quality(link: &LinkQuality) -> String {
    let mut text = format!("latency {}", link.latency);
    let shares = [
        (link.loss, "lost"),
        (link.corrupt, "corrupted"),
        (link.duplicate, "duplicated"),
        (link.reorder, "reordered"),
    ];
    for (share, what) in shares.into_iter().filter(|(share, _)| share.ppm() > 0) {
        let _ = write!(text, ", {share} {what}");
    }
    if link.fifo {
        text.push_str(", in order");
    }
    text
}
