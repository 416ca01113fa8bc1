//! Writes a report, the logs, the files and the traffic of a run up to an event into a folder.
//!
//! The scenario runs again, and an observer writes what it captures, so memory holds little of it. The folder
//! is empty before, and gets no links, so each path below it leads to something that the export has created.

mod disks;
mod logs;
mod report;
mod traffic;

use crate::Debugger;
use crate::recording::Recording;
use core::cell::Cell;
use logs::Logs;
use report::{Captured, Crash};
use seaworthy_failure::capsule::KeepError;
use seaworthy_failure::words::{counted, shown};
use seaworthy_outcome::Verdict;
use seaworthy_record::record::{MessageFacts, Note, Record};
use seaworthy_record::text::time;
use seaworthy_runner::{Inspection, Inspector, Run};
use sim_core::disk::tree::Tree;
use sim_core::record::Capture;
use sim_core::small_map::SmallMap;
use sim_core::{Interest, Observer, ProcessId, Stamp};
use std::path::Path;
use std::{fs, io};
use traffic::Traffic;

const WARNING: &str = "warning: the export may hold secrets, such as passwords and keys in commands,\n  \
    configuration, logs and data; read it before you share it\n";

impl Debugger {
    /// Writes a report, the logs, the files and the traffic up to the current event into a new or empty
    /// folder. Returns lines that say what it holds.
    ///
    /// # Errors
    ///
    /// If the nodes are not whole programs, if the folder is not empty, if the run does not repeat, or if
    /// something cannot be written. In the last case, the folder has all the rest.
    pub fn export(&self, folder: &Path) -> Result<String, KeepError> {
        let (recording, event) = self.place();
        export(recording, event, folder).map_err(|error| KeepError { path: folder.to_path_buf(), error })
    }
}

fn export(recording: &Recording, event: usize, folder: &Path) -> io::Result<String> {
    if recording.kept().recognition().is_none() {
        return Err(io::Error::other("only servers and Go programs have logs, files and traffic to export"));
    }
    fs::create_dir_all(folder)?;
    if fs::read_dir(folder)?.next().is_some() {
        return Err(io::Error::other("this folder is not empty: expected a new or empty one"));
    }

    let mut exporter = Exporter {
        recording,
        folder,
        last: recording.records(event).last().map_or(0, |(stamp, _)| stamp.number),
        seen: recording.seen(event),
        is_over: &Cell::new(false),
        trees: SmallMap::new(),
        logs: Logs::create(folder, recording.scenario.nodes)?,
        traffic: Traffic::create(folder, recording.lines())?,
        crashes: vec![0; usize::from(recording.scenario.nodes)],
        before_crash: None,
        captured: Captured::default(),
        error: None,
    };
    exporter.replay()?;
    exporter.logs.flush()?;
    exporter.traffic.flush()?;

    let text = report::text(recording, event, &exporter.captured, exporter.error.as_ref());
    let written = fs::write(folder.join(report::FILE), text);
    exporter.keep_error(written);

    match exporter.error {
        Some(error) => Err(error),
        None => Ok(exporter.summary(recording.head(event))),
    }
}

struct Exporter<'a> {
    recording: &'a Recording,
    folder: &'a Path,
    /// The last record of the event.
    last: u64,
    /// See [`Recording::seen`].
    seen: u64,
    /// Whether the event has passed. A run that is stopped still waits for some calls.
    is_over: &'a Cell<bool>,
    /// The files of each node after the event.
    trees: SmallMap<ProcessId, Tree>,
    logs: Logs<'a>,
    traffic: Traffic,
    /// How often each node has gone down.
    crashes: Vec<u64>,
    /// The files of the node that is going down.
    before_crash: Option<Tree>,
    captured: Captured,
    /// The first error. An observer cannot end its run.
    error: Option<io::Error>,
}

impl Exporter<'_> {
    /// Makes the run up to the event, and writes the files that the nodes have there.
    fn replay(&mut self) -> io::Result<()> {
        let Self { recording, folder, seen, last, is_over, .. } = *self;
        let mut trees = None;
        let look = |inspection: &Inspection<'_>| {
            let sim = inspection.asking.sim;
            if sim.records() < seen {
                return Some(seen);
            }

            let copy = |node| Some((node, sim.tree(node)?.clone()));
            trees = Some(Vec::from_iter(ProcessId::all(recording.scenario.nodes).filter_map(copy)));
            // The last event also has the records of the end of the run.
            is_over.set(sim.records() >= last);
            (!is_over.get()).then_some(last)
        };

        let run = Run::unchecked(&recording.scenario).seed(recording.seed).limits(recording.limits);
        let run = run.observer(&mut *self).inspector(Inspector::after(seen, look));
        run.run_for_report().map_err(io::Error::other)?;

        // A run can end before its first inspection.
        if trees.is_none() && seen > 0 {
            self.keep_error(Err(differs(seen)));
        }
        for (node, tree) in trees.unwrap_or_default() {
            self.trees.get_or_insert(node, tree);
        }
        for (node, tree) in core::mem::take(&mut self.trees) {
            let result = disks::write(&tree, folder, &format!("node{node}"));
            self.keep_error(result);
        }
        Ok(())
    }

    fn keep_error(&mut self, result: io::Result<()>) {
        if let Err(error) = result {
            self.error.get_or_insert(error);
        }
    }

    fn write(&mut self, stamp: Stamp, capture: Capture<'_>) -> io::Result<()> {
        let nodes = self.recording.scenario.nodes;
        match capture {
            Capture::Packet(packet) => self.traffic.add(stamp, packet),
            Capture::Line(process, line) => self.logs.add_captured(stamp, process, line),
            Capture::Command(process, command) => {
                self.captured.commands.add(stamp, (process.0 < nodes).then_some(process), command);
                Ok(())
            }

            Capture::BeforeCrash(node, tree) if node.0 < nodes => {
                self.before_crash = Some(tree.clone());
                self.crashes[node.index()] += 1;
                let name = self.last_crash(node);
                self.logs.add_remark(stamp, node, &format!("goes down, see {name}"))?;
                disks::write(tree, self.folder, &format!("{name}/before"))
            }
            Capture::AfterCrash(node, tree) if node.0 < nodes => {
                // No inspection follows a step in which a node dies.
                if stamp.number > self.seen {
                    self.trees.insert(node, tree.clone());
                }
                if let Some(before) = self.before_crash.take() {
                    let folder = self.last_crash(node);
                    let changes = report::compare(&before, tree);
                    self.captured.crashes.push(Crash { node, stamp, folder, changes });
                }
                disks::write(tree, self.folder, &format!("{}/after", self.last_crash(node)))
            }
            _ => Ok(()),
        }
    }

    /// Returns the directory for the last crash of a node.
    fn last_crash(&self, node: ProcessId) -> String {
        format!("crashes/node{node}-{}", self.crashes[node.index()])
    }

    fn summary(&self, head: Stamp) -> String {
        let verdict = match self.recording.outcome.verdict {
            Verdict::Passed | Verdict::FailedToFail(_) => "passes",
            Verdict::Failed | Verdict::FailedAsExpected(_) => "fails",
            Verdict::Undecided => "is undecided",
            Verdict::NoVerdict => "has no verdict",
        };
        let mut rows = vec![
            (report::FILE, format!("a report for a maintainer; the whole run {verdict}")),
            ("nodeN.log", "what each node has printed".to_string()),
            (logs::MERGED, format!("{}, in the order of the run", counted(self.logs.count, "printed line"))),
            ("nodeN/", "the files of each node".to_string()),
        ];
        match self.crashes.iter().sum::<u64>() {
            0 => {}
            1 => rows.push(("crashes/", "the files before and after 1 crash".to_string())),
            count => rows.push(("crashes/", format!("the files before and after {count} crashes"))),
        }
        rows.push((traffic::FILE, format!("{}, for Wireshark", counted(self.traffic.count, "packet"))));

        let at = time(head.at.nanos());
        let mut out = format!("exported the run up to #{} at {at} to {}\n", head.number, shown(self.folder));
        for (name, what) in rows {
            out.push_str(&format!("  {name:16}{what}\n"));
        }
        out + WARNING
    }
}

impl Observer<MessageFacts, Note> for Exporter<'_> {
    fn interest(&self) -> Interest {
        Interest::ALL.union(Interest::CAPTURES)
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        if self.is_over.get() {
            return;
        }

        let recorded = self.recording.index_of(stamp.number).map(|index| &self.recording.lines()[index]);
        if recorded.is_some_and(|recorded| recorded.0 != stamp || recorded.1 != *record) {
            self.keep_error(Err(differs(stamp.number)));
        }
        let result = self.logs.add_record(stamp, record);
        self.keep_error(result);
    }

    fn capture(&mut self, stamp: Stamp, capture: Capture<'_>) {
        if !self.is_over.get() {
            let result = self.write(stamp, capture);
            self.keep_error(result);
        }
    }
}

fn differs(record: u64) -> io::Error {
    io::Error::other(format!(
        "the replay differs at #{record}, so the folder shows another run; the program may have changed"
    ))
}
