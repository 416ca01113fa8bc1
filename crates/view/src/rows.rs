//! Turns records into rows: groups what belongs together, counts routine events, and leaves out what changes
//! nothing.

use crate::cluster::{Cluster, Mark};
use crate::cuts::Cut;
use crate::records::Records;
use crate::selection::routine_messages::{self, Fate, Novelty};
use crate::selection::table::{is_cause, is_implied, is_shown};
use crate::table_writer::{Cell, Pen, Position, Row};
use crate::words::phrase::{Phrase, add};
use crate::words::{HeartbeatCounts, Words};
use crate::{Detail, TableOptions};
use seaworthy_record::record::Record;
use seaworthy_record::text::inert;
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{Fault, ProcessId, Stamp, VirtualTime};

/// Draws all rows.
pub(super) fn draw<'a>(run: Records<'a>, options: &'a TableOptions, pen: Pen) -> Pen {
    let lines = run.lines;
    let full = options.detail == Detail::Full;
    let mut writer = RowWriter {
        lines,
        options,
        novelties: if full { Vec::new() } else { routine_messages::read(lines) },
        message_texts: if full { run.message_texts() } else { SmallMap::new() },
        cluster: run.cluster(),
        words: run.words(full, options.ascii),
        open: None,
        stretch: None,
        row: None,
        band: None,
        marked: None,
        pen,
    };

    for index in 0..lines.len() {
        if full { writer.full(index) } else { writer.folded(index) }
    }

    writer.close(lines.len());
    writer.flush_stretch();
    writer.flush();
    writer.pen
}

/// An event: what a process does at one instant for one cause. Its records are adjacent.
#[derive(Clone, Copy)]
struct OpenEvent {
    process: ProcessId,
    at: VirtualTime,
    /// The index of its first record.
    begin: usize,
    /// The state of the process before it.
    before: Mark,
}

/// A period with only routine events.
struct QuietPeriod {
    place: Position,
    marks: Vec<Mark>,
    leaders: SmallMap<ProcessId, (Mark, HeartbeatCounts)>,
}

/// A band that further faults may join.
struct Band {
    place: Position,
    text: String,
    /// The number of faults in it; 0 for a mark.
    faults: usize,
}

/// How many faults a band spells out. A rule about all links of a cluster is one fault per link.
const FAULTS_MAX: usize = 6;

struct RowWriter<'a> {
    lines: &'a [(Stamp, Record)],
    options: &'a TableOptions,
    novelties: Vec<Novelty>,
    message_texts: SmallMap<u64, &'a str>,
    cluster: Cluster,
    words: Words,
    // At most one of row and band is pending. The period comes after both, and the event after all.
    open: Option<OpenEvent>,
    stretch: Option<QuietPeriod>,
    row: Option<Row>,
    band: Option<Band>,
    /// The last mark, which already describes the faults of its step.
    marked: Option<(VirtualTime, MarkKind)>,
    pen: Pen,
}

impl RowWriter<'_> {
    fn place(&self, index: usize) -> Position {
        let stamp = self.lines[index].0;
        Position {
            at: stamp.at,
            number: stamp.number,
            violation: self.options.violation == Some(stamp.number),
        }
    }

    fn in_window(&self, index: usize) -> bool {
        let number = self.lines[index].0.number;
        self.options.window.as_ref().is_none_or(|window| window.contains(&number))
    }

    /// Every record is an entry.
    fn full(&mut self, index: usize) {
        let (stamp, record) = &self.lines[index];
        self.cluster.apply(record);
        self.words.learn(record);
        if !self.in_window(index) {
            return;
        }
        let phrase = self.words.phrase(*stamp, record).spell(&self.words);
        let place = self.place(index);
        match record.process() {
            Some(process) => {
                let text = self.message_texts.get(&stamp.number).map(|text| inert(text, self.options.ascii));
                self.entry(place, process, [phrase].into_iter().chain(text).collect(), None);
                self.flush();
            }
            None => self.pen.band(place, &phrase),
        }
    }

    fn folded(&mut self, index: usize) {
        let (stamp, record) = &self.lines[index];
        let process = record.process();
        let goes_on = self
            .open
            .is_some_and(|open| Some(open.process) == process && open.at == stamp.at && !is_cause(record));
        if !goes_on {
            self.close(index);
            if let Some(process) = process {
                let before = self.cluster.mark(process);
                self.open = Some(OpenEvent { process, at: stamp.at, begin: index, before });
            }
        }

        self.cluster.apply(record);
        self.words.learn(record);
        if let Some(kind) = record.mark_kind() {
            self.marked = Some((stamp.at, kind));
            self.set_band(index, false);
        } else if let Record::Injected { fault } = record {
            self.fault(index, fault);
        }
    }

    fn fault(&mut self, index: usize, fault: &Fault) {
        let at = self.lines[index].0.at;
        // The liveness check heals every link, disk and clock, broken or not.
        let is_healing = |kind: MarkKind| kind == MarkKind::Liveness && Cut::by(fault).is_none();
        let implies = |kind: MarkKind| kind.describes(fault) || is_healing(kind);
        let is_implied = self.marked.is_some_and(|(then, kind)| then == at && implies(kind));
        if !is_implied {
            self.set_band(index, true);
        } else if self.place(index).violation {
            // The band of the step stands for its fault.
            let place = self.place(index);
            match &mut self.band {
                Some(band) => band.place = place,
                None => self.set_band(index, true),
            }
        }
    }

    fn set_band(&mut self, index: usize, fault: bool) {
        if !self.in_window(index) {
            return;
        }

        let (stamp, record) = &self.lines[index];
        let text = self.words.phrase(*stamp, record).spell(&self.words);
        let place = self.place(index);

        self.flush_stretch();
        match &mut self.band {
            Some(band) if fault && band.faults > 0 && band.place.at == place.at => {
                band.place.violation |= place.violation;
                band.faults += 1;
                if band.faults <= FAULTS_MAX || place.violation {
                    band.text.push_str("; ");
                    band.text.push_str(&text);
                }
            }
            Some(_) | None => {
                self.flush();
                self.band = Some(Band { place, text, faults: usize::from(fault) });
            }
        }
    }

    /// Ends the open event, whose records end before `end`.
    fn close(&mut self, end: usize) {
        let Some(open) = self.open.take() else { return };
        let mut begin = open.begin;
        while begin < end && !self.in_window(begin) {
            begin += 1;
        }
        let mut last = end;
        while last > begin && !self.in_window(last - 1) {
            last -= 1;
        }

        let violation = (begin..last).find(|index| self.place(*index).violation);
        if violation.is_some()
            || (begin..last).any(|index| is_shown(&self.lines[index].1, self.novelties[index], open.before))
        {
            let phrases = self.phrases(begin, last);
            let sender =
                if let Record::Delivered { id, .. } = &self.lines[begin].1 { Some(id.from) } else { None };
            // The violation names the number of its record.
            let place = self.place(violation.unwrap_or(begin));
            self.entry(place, open.process, phrases, sender);
        } else {
            for index in begin..last {
                self.count(index);
            }
        }
    }

    /// Returns the phrases of an event that is worth showing.
    fn phrases(&self, begin: usize, end: usize) -> Vec<String> {
        let mut phrases = Vec::new();
        for index in begin..end {
            let (stamp, record) = &self.lines[index];
            let is_of_node = record.process().is_some_and(|process| !self.words.is_client(process));
            if !is_implied(record, &self.lines[begin..end], is_of_node) || self.place(index).violation {
                add(&mut phrases, self.words.phrase(*stamp, record));
            }
        }
        phrases.iter().map(|phrase: &Phrase| phrase.spell(&self.words)).collect()
    }

    /// Counts a routine message.
    fn count(&mut self, index: usize) {
        let (fate, resend) = match self.novelties[index] {
            Novelty::Heartbeat(fate) => (fate, false),
            Novelty::Resend(fate) => (fate, true),
            Novelty::New | Novelty::Routine => return,
        };
        let (stamp, Record::Sent { id, facts, .. }) = &self.lines[index] else {
            unreachable!("only what is sent is a heartbeat")
        };

        let begin = self.place(index);
        let cluster = &self.cluster;
        let marks_all = self.pen.marks_all();
        let stretch = self.stretch.get_or_insert_with(|| QuietPeriod {
            place: begin,
            // Events of a quiet period do not change the marks.
            marks: if marks_all { cluster.marks().collect() } else { Vec::new() },
            leaders: SmallMap::new(),
        });
        let fresh = || {
            let mark = cluster.mark(id.from);
            (
                mark,
                HeartbeatCounts {
                    term: facts.term(),
                    from: stamp.at,
                    until: stamp.at,
                    ..HeartbeatCounts::default()
                },
            )
        };
        let (_, beats) = stretch.leaders.get_or_insert_with(id.from, fresh);

        beats.until = stamp.at;
        if resend {
            beats.resends += 1;
        } else {
            beats.heartbeats += 1;
        }
        match fate {
            Fate::Lost => beats.lost += 1,
            Fate::Unanswered => beats.unanswered += 1,
            Fate::UnderWay => beats.under_way += 1,
            Fate::Answered => {}
        }
    }

    /// Adds an event to the row of its instant, or starts a row. `sender` sent its cause, if any.
    fn entry(
        &mut self,
        place: Position,
        process: ProcessId,
        phrases: Vec<String>,
        sender: Option<ProcessId>,
    ) {
        self.flush_stretch();
        if self.words.is_client(process) {
            self.flush();
            return self
                .pen
                .client_row(place, &format!("{} {}", self.words.name(process), phrases.join("; ")));
        }

        let cell = Cell { mark: self.cluster.mark(process), phrases };
        let joins = self.row.as_ref().is_some_and(|row| {
            // An effect must not be next to its cause in one row.
            let free =
                !row.cells.contains_key(&process) && sender.is_none_or(|node| !row.cells.contains_key(&node));
            self.pen.own_lanes()
                && row.place.at == place.at
                && free
                && !row.place.violation
                && !place.violation
        });
        if !joins || self.band.is_some() {
            self.flush();
        }

        let row = self.row.get_or_insert_with(|| Row {
            place,
            marks: Vec::new(),
            cells: SmallMap::new(),
            routine: false,
        });
        if self.pen.marks_all() {
            // Marks of the other nodes in this row stay as they were after it.
            let mut marks: Vec<Mark> = self.cluster.marks().collect();
            for (node, cell) in &row.cells {
                if let Some(mark) = marks.get_mut(node.index()) {
                    *mark = cell.mark;
                }
            }
            row.marks = marks;
        }
        row.cells.insert(process, cell);
    }

    fn flush_stretch(&mut self) {
        let Some(stretch) = self.stretch.take() else { return };
        self.flush();
        let cells = stretch.leaders.iter().map(|(leader, (mark, beats))| {
            (*leader, Cell { mark: *mark, phrases: vec![self.words.heartbeats(beats)] })
        });
        let row = Row { place: stretch.place, marks: stretch.marks, cells: cells.collect(), routine: true };
        self.pen.row(&row);
    }

    /// Draws the pending row or band.
    fn flush(&mut self) {
        if let Some(row) = self.row.take() {
            self.pen.row(&row);
        }
        if let Some(mut band) = self.band.take() {
            if band.faults > FAULTS_MAX {
                band.text.push_str(&format!("; {} changes in all", band.faults));
            }
            self.pen.band(band.place, &band.text);
        }
    }
}
