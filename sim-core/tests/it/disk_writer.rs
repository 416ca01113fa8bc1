//! A process that performs the storage operations that it is asked for, and notes the results.

use crate::common::inject;
use sim_core::{
    CrashKeeps, CrashMode, Digest, DiskError, DiskQuality, DiskView, Effects, Encode, Fault, FileId, Label,
    Latency, Process, ProcessId, Record, Settings, Simulation, Span, Stamp, WriteId,
};

pub(crate) const LOG: FileId = FileId(0);
pub(crate) const META: FileId = FileId(1);
pub(crate) const P0: ProcessId = ProcessId(0);

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Op {
    Append(FileId, Vec<u8>),
    Replace(FileId, Vec<u8>),
    Sync,
    Stop,
    Panic,
}

pub(crate) fn append(text: &str) -> Op {
    Op::Append(LOG, text.into())
}

pub(crate) fn replace(text: &str) -> Op {
    Op::Replace(META, text.into())
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Note {
    /// The contents of its files when it booted.
    Booted([Vec<u8>; 2]),
    /// It has performed all operations of a request.
    Done,
    Durable(u64),
    Failed(u64, DiskError),
    /// An append or a replacement failed.
    Refused(DiskError),
}

impl Encode for Note {
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Booted(files) => {
                for file in files {
                    digest.bytes(file);
                }
            }
            Self::Done => digest.word(1),
            Self::Durable(write) => digest.pair(2, *write),
            Self::Failed(write, error) => digest.pair(3 | (*error as u64) << 8, *write),
            Self::Refused(error) => digest.pair(4, *error as u64),
        }
    }
}

/// Whether the process continues after a failed sync, instead of stopping.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Stubborn(pub(crate) bool);

#[derive(Clone, Debug)]
pub(crate) struct DiskWriter(Stubborn);

impl Process for DiskWriter {
    type Config = Stubborn;
    type Message = Note;
    type Facts = Note;
    type Note = Note;
    type Request = Vec<Op>;
    const FILES: &'static [&'static str] = &["log", "meta"];
    const KINDS: &'static [&'static str] = &["Done"];

    fn label(_: &Note) -> Label {
        Label { kind: 0, epoch: 0, bytes: 1 }
    }

    fn facts(note: &Note) -> Note {
        note.clone()
    }

    fn boot(
        _: ProcessId,
        _: u32,
        stubborn: &Stubborn,
        disk: &DiskView<'_>,
        fx: &mut Effects<'_, Self>,
    ) -> Self {
        fx.note(Note::Booted([disk.read(LOG).to_vec(), disk.read(META).to_vec()]));
        if disk.read(META) == b"stop" {
            fx.stop();
        }
        Self(*stubborn)
    }

    fn on_message(&mut self, _: ProcessId, _: Note, _: &mut Effects<'_, Self>) {}

    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        fx.note(Note::Durable(write.0));
    }

    fn on_write_failed(&mut self, write: WriteId, error: DiskError, fx: &mut Effects<'_, Self>) {
        fx.note(Note::Failed(write.0, error));
        if !self.0.0 {
            fx.stop();
        }
    }

    fn on_request(&mut self, ops: Vec<Op>, fx: &mut Effects<'_, Self>) {
        for op in ops {
            let done = match op {
                Op::Append(file, bytes) => fx.append(file, &bytes),
                Op::Replace(file, bytes) => fx.replace(file, &bytes),
                Op::Sync => {
                    fx.sync(0);
                    Ok(())
                }
                Op::Stop => {
                    fx.stop();
                    Ok(())
                }
                Op::Panic => panic!("the request asked for a panic"),
            };
            if let Err(error) = done {
                fx.note(Note::Refused(error));
            }
        }
        fx.note(Note::Done);
        if fx.process_count() > 1 {
            fx.broadcast(&Note::Done);
        }
    }
}

pub(crate) type Line = (Stamp, Record<Note, Note>);
pub(crate) type Sim = Simulation<DiskWriter, Vec<Line>>;

/// Starts processes whose syncs take 4 ms: 3 ms for the data and 1 ms to make them durable.
pub(crate) fn writers(count: usize, seed: u64) -> Sim {
    let mut sim = unbooted(count, seed);
    sim.boot_all();
    sim
}

/// Creates the same processes without starting them.
pub(crate) fn unbooted(count: usize, seed: u64) -> Sim {
    let [write, sync, notice] = [3, 1, 0].map(Span::from_millis).map(Latency::Constant);
    let settings = Settings {
        disk: DiskQuality { write, sync, notice, bandwidth: sim_core::Bandwidth::UNLIMITED },
        ..Settings::default()
    };
    Sim::new(&settings, vec![Stubborn(count == 1); count], seed, Vec::new())
}

pub(crate) fn writer() -> Sim {
    writers(1, 1)
}

pub(crate) fn request(sim: &mut Sim, ops: &[Op]) {
    assert!(sim.request(P0, ops.to_vec()), "the process is up");
}

/// Returns the notes of process 0, with the time in milliseconds.
pub(crate) fn notes(sim: &Sim) -> Vec<(u64, Note)> {
    let lines = sim.observer().iter();
    lines
        .filter_map(|(stamp, record)| match record {
            Record::Noted { process: P0, note } => Some((stamp.at.nanos() / 1_000_000, note.clone())),
            _ => None,
        })
        .collect()
}

/// Returns the durable syncs of process 0, with the time in milliseconds.
pub(crate) fn durable(sim: &Sim) -> Vec<(u64, u64)> {
    let lines = sim.observer().iter();
    lines
        .filter_map(|(stamp, record)| match record {
            Record::WriteDurable { process: P0, write } => Some((stamp.at.nanos() / 1_000_000, write.0)),
            _ => None,
        })
        .collect()
}

/// Returns what the last crash of process 0 lost, and the operation at which it happened.
pub(crate) fn crashed(sim: &Sim) -> Option<(u32, u32, Option<u64>)> {
    sim.observer().iter().rev().find_map(|(_, record)| match record {
        Record::Crashed { process: P0, writes_lost, synced_lost, operation } => {
            Some((*writes_lost, *synced_lost, *operation))
        }
        _ => None,
    })
}

pub(crate) fn text(sim: &Sim, file: FileId) -> String {
    String::from_utf8(sim.file(P0, file).to_vec()).expect("the file is text")
}

pub(crate) fn durable_text(sim: &Sim, file: FileId) -> String {
    String::from_utf8(sim.durable_file(P0, file)).expect("the file is text")
}

/// Crashes process 0 with this crash mode, restarts it, and returns the files that it finds.
pub(crate) fn survivors(sim: &mut Sim, kept: CrashKeeps, torn: bool) -> [Vec<u8>; 2] {
    inject(sim, Fault::SetCrashMode { process: P0, mode: CrashMode { kept, torn, ..CrashMode::default() } });
    inject(sim, Fault::Crash { process: P0 });
    reboot(sim)
}

/// Starts process 0 and returns the files that it finds.
pub(crate) fn reboot(sim: &mut Sim) -> [Vec<u8>; 2] {
    inject(sim, Fault::Restart { process: P0 });
    match notes(sim).pop() {
        Some((_, Note::Booted(files))) => files,
        other => panic!("the process did not boot: {other:?}"),
    }
}
