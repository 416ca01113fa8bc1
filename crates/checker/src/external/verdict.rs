//! Checks an events file.
//!
//! The header says which kinds of event the file records, and so which oracles can run. Each event becomes
//! records, which the judge checks as it checks those of a simulation. A violation names the line of the
//! event that caused it.

use crate::external::ahead::Lookahead;
use crate::oracles::Converter;
use seaworthy_record::events::coverage::{Checked, How};
use seaworthy_record::events::initial_state::{InitialDisks, disk_without_log, has_log};
use seaworthy_record::events::{Event, EventError, Events, Header, Leaders, What, coverage, inert_name};
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{MessageFacts, Note};
use seaworthy_record::violation::{Remarks, Violation};
use sim_core::{Observer, VirtualTime};

/// The result of checking an events file.
#[derive(Clone, Debug)]
pub struct Judged {
    /// The first violation of each property, in the order of the records.
    pub violations: Vec<Violation>,
    /// By violation: the event that caused it.
    pub causes: Vec<Cause>,
    /// The first harmless breach of each rule, with the event that caused it. Empty if the header is strict.
    pub notes: Vec<(Violation, Cause)>,
    /// Every safety property, and whether it was checked.
    pub properties: Vec<Checked>,
    /// The leaders and when they led.
    pub reigns: Leaders,
    /// The number of events.
    pub events: u64,
    /// The number of records that the events were converted into.
    pub records: u64,
    /// The digest of the records.
    pub digest: u64,
    /// The time of the last event.
    pub ended: VirtualTime,
    /// By event: the number of its first record. Empty if the events were not in memory.
    firsts: Vec<u64>,
}

/// The position of an event, from 1.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Cause {
    /// The line of the events file; `None` before the first event.
    pub line: Option<u64>,
    /// The line of the log that the event was imported from.
    pub log_line: Option<u64>,
}

impl Judged {
    /// Returns whether any property was checked.
    #[must_use]
    pub fn says_anything(&self) -> bool {
        self.properties.iter().any(|checked| matches!(checked.how, How::Judged { .. }))
    }

    /// Returns the position in [`Events::list`] of the event that caused a record.
    /// Records before the first event belong to it.
    #[must_use]
    pub fn event_of(&self, record: u64) -> Option<usize> {
        let after = self.firsts.partition_point(|first| *first <= record);
        (!self.firsts.is_empty()).then(|| after.saturating_sub(1))
    }
}

/// Checks every safety property that the file has enough events for, and shows the records to `watcher`.
///
/// # Errors
///
/// The first event that cannot have happened at its position: an event of a node that does not run, or a
/// message that is received before it is sent.
pub fn judge(events: &Events, watcher: impl Observer<MessageFacts, Note>) -> Result<Judged, EventError> {
    let mut firsts = Vec::with_capacity(events.list.len());
    let list = events.list.iter().cloned().map(Ok);
    let judged = check(&events.header, list, watcher, |first| firsts.push(first), |_, _| {})?;
    Ok(Judged { firsts, ..judged })
}

/// Checks events while they are read, as [`judge`] does. Memory grows only with what the logs of the nodes
/// hold. `broke` receives the number of the record of each violation, and its line.
///
/// # Errors
///
/// The first error of `events`, or the first event that cannot have happened at its position.
pub fn judge_while_reading(
    header: &Header,
    events: impl Iterator<Item = Result<(u64, Event), EventError>>,
    watcher: impl Observer<MessageFacts, Note>,
    broke: impl FnMut(u64, u64),
) -> Result<Judged, EventError> {
    check(header, events, watcher, |_| {}, broke)
}

/// Checks events. `began` receives the number of the first record of each event. `broke` receives the
/// number of the record of each violation, and its line.
fn check(
    header: &Header,
    events: impl Iterator<Item = Result<(u64, Event), EventError>>,
    watcher: impl Observer<MessageFacts, Note>,
    began: impl FnMut(u64),
    broke: impl FnMut(u64, u64),
) -> Result<Judged, EventError> {
    // Violations name the nodes as the file does.
    let names = header.nodes.iter().map(|name| inert_name(name).into()).collect();
    let run = || check_named(header, events, watcher, began, broke);
    if header.counts_nodes() { run() } else { sim_core::with_names(names, run) }
}

fn check_named(
    header: &Header,
    events: impl Iterator<Item = Result<(u64, Event), EventError>>,
    watcher: impl Observer<MessageFacts, Note>,
    mut began: impl FnMut(u64),
    mut broke: impl FnMut(u64, u64),
) -> Result<Judged, EventError> {
    let mut leaders = Leaders::default();
    let mut converter = Converter::new(header.clone().into(), (&mut leaders, watcher));
    let mut ahead = Lookahead::new(events);
    ahead.fill(1);
    converter.begin(ahead.waiting().next().map_or(VirtualTime::ZERO, |event| event.at));

    // The start of the nodes is checked too, but says nothing about the events.
    let at_start: Vec<_> = converter.judge().counts().collect();
    let mut causes = vec![Cause::default(); converter.judge().violations().len()];
    let mut notes = Vec::new();
    let mut count = 0;
    while let Some((line, event)) = ahead.next()? {
        count += 1;
        began(converter.last().number + 1);
        find_disks(header, &event, &mut ahead, &mut converter);
        converter.convert(&event).map_err(|message| EventError { line, column: 1, message })?;
        let cause = Cause { line: Some(line), log_line: event.line };
        for violation in &converter.judge().violations()[causes.len()..] {
            causes.push(cause);
            broke(violation.record, line);
        }
        notes.extend(converter.judge().notes()[notes.len()..].iter().map(|note| (note.clone(), cause)));
    }

    let silent_boots = converter.silent_boots();
    let how = |(property, times)| {
        let how = match (coverage::why_unchecked(property, header), times) {
            (Some(why), _) => How::Untold { why },
            (None, times) if at_start.contains(&(property, times)) => How::Idle,
            (None, times) => How::Judged { times, but: coverage::limitation(property, header, silent_boots) },
        };
        Checked { property, how }
    };

    let judge = converter.judge();
    let last = converter.last();
    let mut violations = judge.violations().to_vec();
    for violation in &mut violations {
        let mut remarks = Remarks::default();
        remarks.collect(violation, &|_, _| None, &|_| !header.records(EventKind::Commit));
        remarks.add_to(violation);
    }
    let properties = judge.counts().map(how).collect();
    let records = last.number;
    let digest = converter.digest();
    let ended = last.at;
    drop(converter);
    let firsts = Vec::new();

    Ok(Judged {
        violations,
        causes,
        notes,
        properties,
        reigns: leaders,
        events: count,
        records,
        digest,
        ended,
        firsts,
    })
}

/// The numbers of events to read ahead for the disks that nodes began with.
const AHEAD: [usize; 3] = [1_000, 20_000, 250_000];

/// Gives the converter the disk that a node had at its first boot.
fn find_disks<O: Observer<MessageFacts, Note>>(
    header: &Header,
    event: &Event,
    ahead: &mut Lookahead<impl Iterator<Item = Result<(u64, Event), EventError>>>,
    converter: &mut Converter<O>,
) {
    let What::Boot(found) = &event.what else { return };
    if converter.knows_disk(event.node) {
        return;
    }
    if !has_log(found) {
        return converter.begin_with(event.node, disk_without_log(found));
    }

    let logs = converter.logs();
    for count in AHEAD {
        let has_more = ahead.fill(count);
        let events = core::iter::once(event).chain(ahead.waiting());
        let initial = InitialDisks::of(header, events, &logs, converter.prefixes());
        if initial.is_complete || !has_more || count == AHEAD[AHEAD.len() - 1] {
            return converter.begin_with_all(initial);
        }
    }
}
