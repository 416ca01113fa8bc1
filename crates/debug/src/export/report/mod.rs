//! The report of an export: one Markdown file for a server's maintainer, who does not have Seaworthy.
//!
//! The finding and its explanation come from `seaworthy-view`, as for `explain`. This module adds the
//! evidence that a user of Seaworthy would look up in the project file or in the debugger.

mod commands;
mod crashes;
mod markdown;
mod recipe;
mod timeline;

pub(super) use crashes::{Crash, compare};

use super::logs::stamped;
use crate::recording::Recording;
use commands::Commands;
use markdown::{Markdown, SECTION_MAX, code, lines_of};
use seaworthy_failure::SIM_VERSION;
use seaworthy_failure::report::{Conditions, below_verdict, clipped, finding, remarks, title};
use seaworthy_failure::words::full_seed_of;
use seaworthy_outcome::{RunWarningKind, Verdict};
use seaworthy_record::record::Record;
use seaworthy_record::text::time;
use seaworthy_record::violation::{Hindrance, Property, Violation};
use seaworthy_scenario::Origin;
use seaworthy_view::{ExplainOptions, Explanation, Records};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;
use sim_core::tcp::address_of;
use sim_core::{ProcessId, Stamp};
use std::io;

pub(super) const FILE: &str = "report.md";

/// The most crashes whose files are compared.
const CRASHES_MAX: usize = 8;

/// The most conflicting calls, and the most decisive events, near which evidence is chosen.
const ANCHORS_MAX: usize = 12;

/// How many times farther a record counts from a decisive fault than from a conflicting call.
const FAULT_DISTANCE: u64 = 3;

const INTRODUCTION: &str = "Seaworthy wrote this report. It is a test tool that runs a server's own code on \
    simulated machines, called *nodes*. It injects faults into their disks, network and clocks, and checks \
    the answers that test clients get. Times are simulated, and count from the start of the run. A number \
    such as `#42` gives the order of an event, and is the same in all exported files.";

const DISK: &str = "\
    - A write is durable once a sync of its file has ended, or once Linux would have written it back by \
      itself.\n\
    - A creation, a rename or a removal is durable once its directory is synced. For a server, `fsync` on a \
      file also persists that file's creation and renames, which ext4 and XFS do too.\n\
    - A power loss may keep all, some or none of the other changes, and may cut a write short, which is \
      called a *torn* write. A rename is atomic, but can survive without the file's contents.\n\
    - With an *ordered journal*, which ext4 and XFS have, creations, renames, removals and truncations \
      survive in order, and writes tear only between sectors. Without one, changes to different files \
      survive in any combination.\n\
    - By default, ext4 keeps more than that: it commits its journal every 5 s, and its option \
      `auto_da_alloc` writes back a file that replaces another by a rename or a truncation.\n\
    - A kill or an exit keeps unsynced changes readable, but does not make them durable.\n\
    - After a failed sync, a second sync need not persist the data, as on Linux.";

const OTHER_FILES: &str = "\
    | path | contents |\n\
    |---|---|\n\
    | `node0.log`, `client0.log` | everything that a node or a client printed, across all restarts |\n\
    | `merged.log` | all logs in order, with times |\n\
    | `node0/` | the node's disk at the end of the export |\n\
    | `crashes/node0-1/before/`, `after/` | the disk just before and after node 0's first crash, if any |\n\
    | `traffic.pcapng` | the packets, for Wireshark; a packet's comment says whether it was lost |\n\
    \n\
    The files keep their bytes, but not their permissions or times. Unsafe bytes in a name are \
    percent-encoded, and a symbolic link `NAME` is the text file `NAME%link`.";

/// What a replay shows, and the records do not.
#[derive(Default)]
pub(super) struct Captured {
    pub(super) commands: Commands,
    pub(super) crashes: Vec<Crash>,
}

struct Report<'a> {
    recording: &'a Recording,
    captured: &'a Captured,
    /// The records up to the end of the export, or up to the failure as clients saw it.
    lines: &'a [(Stamp, Record)],
    /// The records up to the end of the export.
    exported: &'a [(Stamp, Record)],
    /// The violation, if the export reaches it.
    violation: Option<&'a Violation>,
    explanation: Explanation,
    /// The records near which evidence is chosen, each with a factor for the distance from it.
    anchors: Vec<(u64, u64)>,
}

/// Returns the report of a run up to an event. `error` is what has gone wrong in the rest of the export.
pub(super) fn text(
    recording: &Recording,
    event: usize,
    captured: &Captured,
    error: Option<&io::Error>,
) -> String {
    let report = Report::new(recording, event, captured);
    let outcome = &recording.outcome;
    let conditions = Conditions::of(&recording.scenario, outcome).map(|it| it.lines_without_steps());
    let (disk, server): (Vec<String>, Vec<String>) =
        conditions.into_iter().flatten().partition(|line| line.starts_with("disk:"));

    let mut out = Markdown::new("Report of a simulated test run");
    if let Some(error) = error {
        out.block("**This export is incomplete or unreliable:**", &lines_of(&error.to_string()));
    }
    report.write_verdict(&mut out);
    out.paragraph(INTRODUCTION);

    report.write_finding(&mut out);
    report.write_versions(server, &mut out);
    report.write_steps(&mut out);
    report.write_crashes(&mut out);
    out.section("Assumptions about the disk", SECTION_MAX);
    out.paragraph(DISK);
    out.block("In this run as a whole:", &disk);

    captured.commands.write(&mut out);
    if let Some((violation, run)) = report.violation.zip(outcome.run_stats.server.as_deref()) {
        report.write_recipe(violation, run, &mut out);
    }
    report.write_timeline(&mut out);
    out.section("The other exported files", SECTION_MAX);
    out.paragraph(OTHER_FILES);
    out.finish()
}

/// Returns the number of the last record, or 0 if there is none.
fn last_number(lines: &[(Stamp, Record)]) -> u64 {
    lines.last().map_or(0, |(stamp, _)| stamp.number)
}

impl<'a> Report<'a> {
    fn new(recording: &'a Recording, event: usize, captured: &'a Captured) -> Self {
        let exported = &recording.lines()[..recording.end(event)];
        let outcome = &recording.outcome;
        let mut last = last_number(exported);
        let violation = outcome.violation().filter(|found| found.record.min(outcome.records) <= last);

        let is_minimal = *recording.scenario.origin == Origin::Shrunk;
        let options = ExplainOptions { is_minimal, ..ExplainOptions::default() };
        let explanation = records(recording, exported).explanation(violation, options);
        let calls = violation.map(Violation::conflicting_calls).unwrap_or_default();
        // A history is checked long after its calls conflict.
        if violation.is_some_and(|found| found.property == Property::Linearizability) && !calls.is_empty() {
            last = explanation.listed.last().map_or(last, |event| event.record);
        }

        let decisive = explanation.listed.iter().rev().filter(|event| event.is_decisive);
        let mut anchors = vec![(last, 1)];
        anchors.extend(calls.iter().rev().take(ANCHORS_MAX).map(|call| (*call, 1)));
        anchors.extend(decisive.take(ANCHORS_MAX).map(|event| (event.record, FAULT_DISTANCE)));

        let lines = &exported[..exported.partition_point(|(stamp, _)| stamp.number <= last)];
        Self { recording, captured, lines, exported, violation, explanation, anchors }
    }

    /// Returns how far a record is from the failure and its decisive events.
    fn distance(&self, record: u64) -> u64 {
        self.anchors.iter().map(|(anchor, factor)| anchor.abs_diff(record) * factor).min().unwrap_or(0)
    }

    fn is_of_client(&self, record: u64) -> bool {
        let recording = self.recording;
        let found = recording.index_of(record).map(|index| &recording.lines()[index].1);
        matches!(found, Some(Record::Noted { process, .. }) if process.0 >= recording.scenario.nodes)
    }

    /// Returns the crashes up to the failure.
    fn crashes(&self) -> Vec<&'a Crash> {
        let last = last_number(self.lines);
        self.captured.crashes.iter().filter(|crash| crash.stamp.number <= last).collect()
    }

    fn write_verdict(&self, out: &mut Markdown) {
        let outcome = &self.recording.outcome;
        if let Some((last, _)) = self.exported.last()
            && last.number < outcome.records
        {
            out.paragraph(&format!(
                "**This report covers only the start of a run**, up to `#{}` at {}. The run goes on until \
                 {}.",
                last.number,
                time(last.at.nanos()),
                time(outcome.at.nanos())
            ));
        }

        match (outcome.verdict, self.violation) {
            (Verdict::NoVerdict, Some(found)) if found.hindrance().is_some_and(Hindrance::is_count) => {
                out.paragraph(
                    "**This run has no verdict.** It was cut short, because it reached a limit on its \
                     events or messages. That can mean a livelock in the server, but does not prove one.",
                );
            }
            (Verdict::NoVerdict, _) => out.paragraph(
                "**This run has no verdict.** The simulator, the test client or the test's configuration may \
                 be at fault, so this report is no evidence of a bug in the server.",
            ),
            (Verdict::Undecided, _) => {
                out.paragraph("**This run is undecided.** No check has failed, but one gave up.");
            }
            (Verdict::Passed | Verdict::FailedToFail(_), _) => {
                out.paragraph("**This run passes all checks.** This report shows no failure.");
            }
            (Verdict::Failed | Verdict::FailedAsExpected(_), None) => {
                out.paragraph("**The run fails later**, so this report does not explain its failure.");
            }
            (Verdict::Failed | Verdict::FailedAsExpected(_), Some(violation)) => {
                out.paragraph(&format!("**This run fails:** {}", code(&violation.headline())));
            }
        }

        let first = *self.recording.range().start();
        if first > 1 {
            out.paragraph(&format!("The run is very long, so the events before `#{first}` are left out."));
        }
    }

    fn write_finding(&self, out: &mut Markdown) {
        let Recording { scenario, outcome, .. } = self.recording;
        // The reader has no scenario file in which to look up a step.
        let (idle, others): (Vec<_>, Vec<_>) = below_verdict(scenario, outcome)
            .into_iter()
            .partition(|line| line.kind == RunWarningKind::IdleStep);

        if let Some(violation) = self.violation {
            out.section("What went wrong", SECTION_MAX);
            let mut remarks = remarks(scenario, outcome, violation);
            remarks.retain(|line| idle.iter().all(|step| clipped(&step.sentence) != *line));
            let lines = [lines_of(&self.explanation.finding), remarks].concat();
            let introduction =
                "The test reports the following. What it says about a cause is a hint, not a proof.";
            out.short_block(introduction, &lines, SECTION_MAX / 2);

            let mut calls = Vec::new();
            for event in &self.explanation.listed {
                if event.is_decisive && self.is_of_client(event.record) {
                    let stamp = Stamp { number: event.record, at: event.at };
                    calls.push(stamped(stamp, &self.with_hosts(&event.text)));
                }
            }
            out.block("These client calls show it, each at the time of its result:", &calls);
            let others = outcome.violations.iter().skip(1).flat_map(finding);
            out.block("Other checks of this run fail too:", &Vec::from_iter(others));
        }

        self.write_last_operations(out);
        out.section("The run in short", SECTION_MAX);
        if *scenario.origin == Origin::Shrunk {
            out.paragraph("This run was shrunk from a longer one, so the failure probably needs each step.");
        }
        if !idle.is_empty() {
            out.paragraph(
                "At least one step had no effect, so rely on the timeline and not on the test's name.",
            );
        }
        let warnings = Vec::from_iter(others.iter().map(ToString::to_string));
        out.short_block("The whole run has these warnings:", &warnings, SECTION_MAX / 4);
        out.block("These are the main events:", &lines_of(&self.explanation.events));
    }

    /// Writes the versions and the machines. `lines` describe the server and its settings.
    fn write_versions(&self, mut lines: Vec<String>, out: &mut Markdown) {
        let Recording { scenario, outcome, .. } = self.recording;
        let commands = &self.captured.commands;
        lines.push(match *scenario.origin {
            // Its seed alone gives another run.
            Origin::Shrunk => format!("test: {}", title(scenario)),
            _ => format!("test: {}, seed {}", title(scenario), full_seed_of(scenario, outcome.seed)),
        });
        lines.push(format!("Seaworthy: {}, simulator version {SIM_VERSION}", env!("CARGO_PKG_VERSION")));
        out.section("Versions and machines", SECTION_MAX);
        out.block("The test used these versions and settings:", &lines);

        let launches = ProcessId::all(scenario.nodes).flat_map(|node| commands.of(node));
        let mixes_versions = SmallSet::from_iter(launches.map(|launch| &launch.version)).len() > 1;
        let machine = |node: ProcessId| {
            let mut line = format!("node {node}: address {}", address_of(node));
            line.extend(commands.of(node).next().map(|launch| format!(", host name {}", launch.host)));
            line.extend(scenario.role_of(node.0).map(|role| format!(", role {role}")));
            let versions =
                Vec::from_iter(SmallSet::from_iter(commands.of(node).map(|launch| launch.version.as_str())));
            if mixes_versions && !versions.is_empty() {
                line += &format!(", version {}", versions.join(" and "));
            }
            line
        };
        let machines = Vec::from_iter(ProcessId::all(scenario.nodes).map(machine));
        out.block("These are the nodes. The clients have the addresses that follow theirs.", &machines);

        let is_library = |path: &str| path.contains(".so.") && !path.starts_with("/etc/");
        let programs =
            outcome.files.files().filter(|file| commands.names(&file.name) || is_library(&file.name));
        let programs = Vec::from_iter(programs.map(|file| format!("{:016x}  {}", file.hash.0, file.name)));
        out.block("These programs and libraries ran. Seaworthy's own hashes tell builds apart.", &programs);
        if !self.recording.abilities.may_diverge {
            out.paragraph("The nodes and any test client are Go packages, which ran as WebAssembly.");
        }
    }

    fn write_crashes(&self, out: &mut Markdown) {
        let mut crashes = self.crashes();
        let count = crashes.len();
        if count == 0 {
            return;
        }
        sort_by_key(&mut crashes, |crash| self.distance(crash.stamp.number));
        crashes.truncate(CRASHES_MAX);
        sort_by_key(&mut crashes, |crash| crash.stamp.number);

        out.section("What each crash lost", SECTION_MAX);
        out.paragraph(
            "Correct servers lose unsynced data too. An excerpt shows only the start of a difference.",
        );
        if count > CRASHES_MAX {
            out.paragraph(&format!("These are {CRASHES_MAX} of {count} crashes, kills and exits."));
        }
        for Crash { node, stamp, folder, changes } in crashes {
            let at = time(stamp.at.nanos());
            let introduction = format!("Node {node} goes down at {at}. Its files are in `{folder}`.");
            out.short_block(&introduction, changes, SECTION_MAX / (CRASHES_MAX + 1));
        }
    }
}

/// Returns the first records of a recording for views. Only the whole recording has the bytes of messages.
fn records<'a>(recording: &'a Recording, lines: &'a [(Stamp, Record)]) -> Records<'a> {
    if lines.len() == recording.lines().len() {
        return recording.kept();
    }
    Records::since(&recording.kept.past, lines)
}
