//! A small, predictable protocol for the tests: every process beats at a fixed interval, sends each beat to
//! the others, and can write each beat to disk.

use sim_core::{
    Digest, DiskView, DropReason, Effects, Encode, Fault, FileId, Label, Latency, LinkQuality, MessageId,
    Observer, Process, ProcessId, Record, Settings, Simulation, Span, Stamp, TimerId, VirtualTime, WriteId,
};

pub(crate) const BEAT: TimerId = TimerId(0);
pub(crate) const ALARM: TimerId = TimerId(1);
pub(crate) const BEAT_KIND: u8 = 0;
/// The file with the last beat: eight bytes, little-endian.
pub(crate) const LAST: FileId = FileId(0);

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) struct Beat {
    pub(crate) answer: bool,
    pub(crate) beat: u64,
}

impl Encode for Beat {
    fn encode(&self, digest: &mut Digest) {
        digest.pair(u64::from(self.answer), self.beat);
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
pub(crate) enum Note {
    Booted {
        from_disk: u64,
    },
    Received {
        from: u16,
        beat: u64,
    },
    Durable {
        beat: u64,
    },
    Alarm,
    Request(u32),
    /// What the process's clock shows, in nanoseconds.
    Clock(u64),
}

impl Encode for Note {
    fn encode(&self, digest: &mut Digest) {
        match self {
            Self::Booted { from_disk } => digest.pair(0, *from_disk),
            Self::Received { from, beat } => digest.pair(1 | u64::from(*from) << 8, *beat),
            Self::Durable { beat } => digest.pair(2, *beat),
            Self::Alarm => digest.word(3),
            Self::Request(what) => digest.pair(4, u64::from(*what)),
            Self::Clock(nanos) => digest.pair(5, *nanos),
        }
    }
}

/// The behaviour of a process.
#[derive(Clone, Debug)]
pub(crate) struct Config {
    /// The interval between beats, or zero for no beats.
    pub(crate) beat: Span,
    /// Whether it answers beats.
    pub(crate) answers: bool,
    /// Whether it writes each beat to disk.
    pub(crate) writes: bool,
    /// The time from the last message to an alarm, or zero for no alarm.
    pub(crate) alarm: Span,
    /// The beat at which it panics.
    pub(crate) panics_at: Option<u64>,
    /// Whether it notes what its clock shows at each beat.
    pub(crate) notes_clock: bool,
}

impl Default for Config {
    fn default() -> Self {
        let beat = Span::from_millis(10);
        Self { beat, answers: true, writes: false, alarm: Span::ZERO, panics_at: None, notes_clock: false }
    }
}

#[derive(Clone, Debug)]
pub(crate) struct Beater {
    config: Config,
    pub(crate) beat: u64,
}

/// Returns the number in a file, or 0 if the file is empty.
pub(crate) fn number(file: &[u8]) -> u64 {
    if file.is_empty() { 0 } else { u64::from_le_bytes(file.try_into().expect("eight bytes")) }
}

/// A request. The process panics at 7 and notes any other number.
pub(crate) type Request = u32;

impl Process for Beater {
    type Config = Config;
    type Message = Beat;
    type Facts = Beat;
    type Note = Note;
    type Request = Request;
    const TIMERS: &'static [&'static str] = &["beat", "alarm"];
    const FILES: &'static [&'static str] = &["last"];
    const KINDS: &'static [&'static str] = &["Beat", "Answer"];

    fn label(message: &Beat) -> Label {
        Label { kind: u8::from(message.answer), epoch: message.beat / 16, bytes: 16 }
    }

    fn facts(message: &Beat) -> Beat {
        *message
    }

    fn boot(_: ProcessId, _: u32, config: &Config, disk: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        let beat = number(disk.read(LAST));
        fx.note(Note::Booted { from_disk: beat });
        if config.beat > Span::ZERO {
            fx.set_timer(BEAT, config.beat);
        }
        if config.alarm > Span::ZERO {
            fx.set_timer(ALARM, config.alarm);
        }
        Self { config: config.clone(), beat }
    }

    fn on_message(&mut self, from: ProcessId, message: Beat, fx: &mut Effects<'_, Self>) {
        fx.note(Note::Received { from: from.0, beat: message.beat });
        if self.config.alarm > Span::ZERO {
            fx.rearm_timer(ALARM);
        }
        if self.config.answers && !message.answer {
            fx.send(from, Beat { answer: true, ..message });
        }
    }

    fn on_timer(&mut self, timer: TimerId, fx: &mut Effects<'_, Self>) {
        if timer == ALARM {
            return fx.note(Note::Alarm);
        }
        self.beat += 1;
        assert!(Some(self.beat) != self.config.panics_at, "beat {} is too much", self.beat);
        fx.broadcast(&Beat { answer: false, beat: self.beat });
        if self.config.notes_clock {
            fx.note(Note::Clock(fx.clock().0));
        }
        if self.config.writes {
            fx.replace(LAST, &self.beat.to_le_bytes()).expect("no disk fault was injected");
            fx.sync(0);
        }
        fx.rearm_timer(BEAT);
    }

    fn on_durable(&mut self, write: WriteId, fx: &mut Effects<'_, Self>) {
        fx.note(Note::Durable { beat: write.0 });
    }

    fn on_request(&mut self, asked: Request, fx: &mut Effects<'_, Self>) {
        assert!(asked != 7, "request 7 causes a panic");
        fx.note(Note::Request(asked));
    }
}

pub(crate) type Line = (Stamp, Record<Beat, Note>);
pub(crate) type Sim = Simulation<Beater, Vec<Line>>;

pub(crate) const P: fn(u16) -> ProcessId = ProcessId;

pub(crate) const fn at(millis: u64) -> VirtualTime {
    VirtualTime::ZERO.after(Span::from_millis(millis))
}

pub(crate) const fn ms(millis: u64) -> Span {
    Span::from_millis(millis)
}

pub(crate) fn inject<T: Process, O: Observer<T::Facts, T::Note>>(sim: &mut Simulation<T, O>, fault: Fault) {
    sim.inject(&fault).expect("the fault is valid");
}

pub(crate) fn start(settings: &Settings, config: &[Config], seed: u64) -> Sim {
    let mut sim = Sim::new(settings, config.to_vec(), seed, Vec::new());
    sim.boot_all();
    sim
}

/// Starts process 0, which beats, and `listeners` processes that neither beat nor answer.
pub(crate) fn broadcaster(settings: &Settings, listeners: usize, seed: u64) -> Sim {
    let mut config = vec![Config { answers: false, ..Config::default() }];
    config.resize(1 + listeners, Config { beat: Span::ZERO, answers: false, ..Config::default() });
    start(settings, &config, seed)
}

/// Returns settings with a constant latency.
pub(crate) fn steady(millis: u64) -> Settings {
    let link = LinkQuality { latency: Latency::Constant(ms(millis)), ..LinkQuality::default() };
    Settings { link, ..Settings::default() }
}

/// Returns how many messages were lost for this reason.
pub(crate) fn dropped(sim: &Sim, reason: DropReason) -> usize {
    let of =
        |record: &Record<_, _>| matches!(record, Record::Dropped { reason: found, .. } if *found == reason);
    sim.observer().iter().filter(|(_, record)| of(record)).count()
}

/// Returns the beats that process `to` received, with the time in milliseconds.
pub(crate) fn received(sim: &Sim, to: u16) -> Vec<(u64, u64)> {
    let lines = sim.observer().iter();
    lines
        .filter_map(|(stamp, record)| match record {
            Record::Noted { process, note: Note::Received { beat, .. } } if process.0 == to => {
                Some((stamp.at.nanos() / 1_000_000, *beat))
            }
            _ => None,
        })
        .collect()
}

/// Returns the last durable beat of process 0.
pub(crate) fn durable(sim: &Sim) -> u64 {
    number(&sim.durable_file(P(0), LAST))
}

pub(crate) fn notes(sim: &Sim, of: u16) -> Vec<(u64, Note)> {
    let lines = sim.observer().iter();
    lines
        .filter_map(|(stamp, record)| match record {
            Record::Noted { process, note } if process.0 == of => Some((stamp.at.nanos() / 1_000_000, *note)),
            _ => None,
        })
        .collect()
}

/// Returns the latency of each message, or `None` if it was lost.
pub(crate) fn fates(lines: &[Line]) -> std::collections::BTreeMap<MessageId, Option<Span>> {
    let mut sent = std::collections::BTreeMap::new();
    let mut fates = std::collections::BTreeMap::new();
    for (stamp, record) in lines {
        match record {
            Record::Sent { id, .. } => {
                sent.insert(*id, stamp.at);
            }
            Record::Delivered { id, .. } if id.copy == 0 => {
                fates.insert(*id, Some(stamp.at.since(sent[id])));
            }
            Record::Dropped { id, .. } if id.copy == 0 => {
                fates.insert(*id, None);
            }
            _ => {}
        }
    }
    fates
}
