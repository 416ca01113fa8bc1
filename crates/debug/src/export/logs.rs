//! Writes what each process prints to its own log, and to the merged one.

use seaworthy_record::record::{Note, ProgramNote, Record};
use seaworthy_record::text::{escaped, time};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Stamp};
use std::fs::File;
use std::io::{self, BufWriter, Write};
use std::path::Path;

pub(super) const MERGED: &str = "merged.log";

pub(super) struct Logs<'a> {
    folder: &'a Path,
    nodes: u16,
    merged: BufWriter<File>,
    own: SmallMap<ProcessId, BufWriter<File>>,
    /// The processes whose engine captures their lines. Records have the same lines, but within limits.
    captured: SmallSet<ProcessId>,
    /// The number of printed lines.
    pub(super) count: u64,
}

impl<'a> Logs<'a> {
    /// Creates the merged log and those of the nodes. A client gets one if it prints.
    pub(super) fn create(folder: &'a Path, nodes: u16) -> io::Result<Self> {
        let merged = BufWriter::new(File::create_new(folder.join(MERGED))?);
        let mut logs =
            Self { folder, nodes, merged, own: SmallMap::new(), captured: SmallSet::new(), count: 0 };
        for node in ProcessId::all(nodes) {
            logs.log_of(node)?;
        }
        Ok(logs)
    }

    pub(super) fn add_captured(&mut self, stamp: Stamp, process: ProcessId, line: &[u8]) -> io::Result<()> {
        self.captured.insert(process);
        self.add_line(stamp, process, &String::from_utf8_lossy(line.strip_suffix(b"\r").unwrap_or(line)))
    }

    pub(super) fn add_record(&mut self, stamp: Stamp, record: &Record) -> io::Result<()> {
        match record {
            Record::Booted { process, .. } if process.0 < self.nodes => {
                self.add_remark(stamp, *process, "starts")
            }
            Record::Noted { process, note: Note::Program(note) } if !self.captured.contains(process) => {
                let ProgramNote::Printed(line) = &**note else { return Ok(()) };
                self.add_line(stamp, *process, line)
            }
            _ => Ok(()),
        }
    }

    /// Adds a line about a process to the merged log.
    pub(super) fn add_remark(&mut self, stamp: Stamp, process: ProcessId, text: &str) -> io::Result<()> {
        let name = self.name(process);
        writeln!(self.merged, "{}", stamped(stamp, &format!("{name} {text}")))
    }

    pub(super) fn flush(&mut self) -> io::Result<()> {
        for log in self.own.values_mut() {
            log.flush()?;
        }
        self.merged.flush()
    }

    fn add_line(&mut self, stamp: Stamp, process: ProcessId, line: &str) -> io::Result<()> {
        let line = printable(line);
        self.count += 1;
        writeln!(self.log_of(process)?, "{line}")?;
        self.add_remark(stamp, process, &format!("| {line}"))
    }

    fn log_of(&mut self, process: ProcessId) -> io::Result<&mut BufWriter<File>> {
        let name = self.name(process);
        if !self.own.contains_key(&process) {
            let file = File::create_new(self.folder.join(name + ".log"))?;
            self.own.insert(process, BufWriter::new(file));
        }
        Ok(self.own.get_mut(&process).expect("the process has a log"))
    }

    fn name(&self, process: ProcessId) -> String {
        match process.0.checked_sub(self.nodes) {
            None => format!("node{process}"),
            Some(client) => format!("client{client}"),
        }
    }
}

/// Returns a line with the time and the number of a record.
pub(super) fn stamped(stamp: Stamp, text: &str) -> String {
    format!("{:>12} #{:<6} {text}", time(stamp.at.nanos()), stamp.number)
}

/// Escapes a line for a text file, in which tabs are harmless.
pub(super) fn printable(line: &str) -> String {
    Vec::from_iter(line.split('\t').map(escaped)).join("\t")
}
