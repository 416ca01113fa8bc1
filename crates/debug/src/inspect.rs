//! Shows one thing as it is after an event: a node, its log, its disk, a link, or pending events.

use super::cell::{Cell, DIM, PLAIN, WRONG};
use super::files::{self, Item, Kind};
use super::parse::{self, said};
use super::perspective::{self, Listing};
use super::recording::Recording;
use super::render::Renderer;
use super::snapshots::World;
use seaworthy_failure::words::counted;
use seaworthy_record::record::{MessageFacts, Record};
use seaworthy_record::text::time;
use seaworthy_record::violation::node_list;
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_view::timer_name;
use sim_core::{Due, EventKind, LinkQuality, MessageId, PendingEvent, ProcessId};
use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;

/// The most files that `disk` lists without a path.
const FILES_MAX: usize = 40;

/// The bytes of a file that `disk` shows at once.
const PAGE: u64 = 1_024;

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
        let perspective = perspective::of(&picture);
        let others = ProcessId::all(self.recording.scenario.nodes).filter(|other| *other != node);
        let cut = |from, to| !world.is_open(from, to);
        let cuts: Vec<ProcessId> = others.filter(|other| cut(node, *other) || cut(*other, node)).collect();

        let mut facts = vec![
            (perspective.standing_label(), picture.cluster.mark(node).standing.name().to_string()),
            ("restarts", picture.mirror.nodes[node.index()].life.saturating_sub(1).to_string()),
        ];
        facts.extend(perspective.raft_facts(&picture, node));
        facts.push(("clock", time(world.clock(node).0)));
        facts.push(("cut off from", node_list(&cuts)));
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
            _ => Err(format!(
                "node {node} has no threads or goroutines: expected a program that runs as a whole"
            )),
        }
    }

    /// Shows the last `count` entries of a node's log, or the last lines that a server has printed.
    pub(super) fn log(self, node: ProcessId, count: u64) -> String {
        let picture = self.recording.picture(self.event);
        let Listing { rows, remark } = perspective::of(&picture).log(self.recording, self.event, node, count);

        let mut out = self.renderer.wrapped(&rows);
        if let Some(remark) = remark {
            let _ = writeln!(out, "  {remark}");
        }

        let last = self.recording.records(self.event).last().map_or(0, |(stamp, _)| stamp.number);
        let printed = self.recording.kept().printed_by(node, last).count();
        if self.recording.abilities.is_opaque && printed as u64 > count {
            let _ = writeln!(out, "  all lines: `log {node} {printed}`, or `export FOLDER`");
        }
        out
    }

    pub(super) fn disk(self, node: ProcessId, world: &World) -> String {
        let picture = self.recording.picture(self.event);
        let mut facts = perspective::of(&picture).stored(self.recording, &picture, world, node);
        facts.push(("operations", world.storage_operations(node).to_string()));
        facts.push(("syncs", format!("{} in progress", world.syncs_under_way(node))));

        if world.is_stalled(node) {
            facts.push(("stalled", format!("{} syncs waiting", world.syncs_stalled(node))));
        }
        if let Some(bytes) = world.disk_capacity(node) {
            facts.push(("capacity", format!("{bytes} bytes")));
        }
        if let Some((operation, _)) = world.crash_point(node) {
            facts.push(("crash", format!("planned at storage operation {operation}")));
        }

        let mut items = world.tree(node).map(files::items).unwrap_or_default();
        // Most empty directories are those of the system.
        items.retain(|item| !matches!(item.kind, Kind::Directory { .. }));
        self.facts(&facts) + &self.listing(node, &items, FILES_MAX)
    }

    /// Lists at most `count` files, links and empty directories.
    fn listing(self, node: ProcessId, items: &[Item<'_>], count: usize) -> String {
        let row = |Item { path, kind }: &Item<'_>| {
            let (what, name) = match kind {
                Kind::File(bytes) => (counted(bytes.size(), "byte"), format!("/{path}")),
                Kind::Link(target) => ("link".to_string(), format!("/{path} → {target}")),
                Kind::Directory { is_empty: true } => ("empty".to_string(), format!("/{path}/")),
                Kind::Directory { is_empty: false } => return None,
            };
            Some(vec![(DIM, what), (PLAIN, name)])
        };
        let rows = Vec::from_iter(items.iter().filter_map(row));

        let mut out = self.renderer.columns(&rows[..rows.len().min(count)]);
        if rows.len() > count {
            let _ = writeln!(out, "  {} more: `disk {node} /`", rows.len() - count);
        }
        out
    }

    /// Shows a part of a file, or lists a directory. `asked` is a path, and perhaps an offset.
    pub(super) fn file(self, node: ProcessId, asked: &str, world: &World) -> Result<String, String> {
        let tree = world.tree(node).ok_or_else(|| format!("node {node} has no files with paths"))?;
        let mut items = files::items(tree);
        let find = |path: &str| items.iter().find(|item| item.path == path.trim_matches('/'));
        let (path, offset) = match parse::with_offset(asked) {
            Some(parts) if find(asked).is_none() => parts,
            _ => (asked, 0),
        };

        let Some(Item { path, kind: Kind::File(file) }) = find(path) else {
            items.retain(|item| Path::new(&item.path).starts_with(path.trim_matches('/')));
            if items.is_empty() {
                return Err(format!(
                    "node {node} has no file {} here (`disk {node}` lists them)",
                    said(path)
                ));
            }
            return Ok(self.listing(node, &items, usize::MAX));
        };
        if offset > 0 && offset >= file.size() {
            return Err(format!("expected an offset below {}, found {offset}", file.size()));
        }

        let mut out = format!("  /{path}, {}\n", counted(file.size(), "byte"));
        out.extend(self.renderer.bytes(&file.read(offset, PAGE), offset));
        if file.size() - offset > PAGE {
            let _ = writeln!(out, "  … more: `disk {node} /{path} {}`", offset + PAGE);
        }
        Ok(out)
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
                let message = seaworthy_record::text::escaped(&self.recording.narrator.message(facts));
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
