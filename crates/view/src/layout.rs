//! The layout of the table in columns.

use crate::TableOptions;
use crate::cluster::cuts;
use crate::records::Records;
use seaworthy_record::record::{Note, Record};
use sim_core::VirtualTime;

/// The narrowest text in a node's own lane. With less, most phrases would wrap, so nodes share a lane.
const LANE_MIN: usize = 52;
/// The narrowest text in a shared lane.
const TEXT_MIN: usize = 5;
/// A shared lane has the marks of all nodes next to it if its text stays at least this wide.
const TEXT_EASY: usize = 24;
/// The narrowest table.
pub(super) const WIDTH_MIN: usize = 32;

/// Widths in columns.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Layout {
    /// The whole table.
    pub(super) width: usize,
    /// The column with time, number and pointer.
    pub(super) time: usize,
    /// The pointer to the violation, with a space; 0 without one.
    pub(super) pointer: usize,
    /// A record number, with a space; 0 if not shown.
    pub(super) number: usize,
    /// Each lane. If they do not all fit, one lane with node names in front of the entries.
    pub(super) lanes: Vec<usize>,
    /// Whether every node has its own lane.
    pub(super) own_lanes: bool,
    /// The column with the marks of all nodes, with its border; 0 if the lanes have the marks.
    pub(super) strip: usize,
    /// A node's name in a shared lane, with a space.
    pub(super) name: usize,
    /// Role, term and reachability, without a space.
    pub(super) mark: usize,
    /// Whether marks show reachability.
    pub(super) reach: bool,
}

impl Layout {
    pub(super) fn new(run: Records<'_>, options: &TableOptions) -> Self {
        let Records { nodes, lines, .. } = run;
        let mut term_max = run.cluster().marks().filter_map(|mark| mark.term).max().unwrap_or(0);
        let mut reach = run.past().is_some_and(|past| !past.cuts.is_empty());
        for (_, record) in lines {
            match record {
                Record::Noted {
                    note: Note::Term { term } | Note::Role { term, .. } | Note::Recovered { term, .. },
                    ..
                } => term_max = term_max.max(*term),
                Record::Injected { fault } => reach |= cuts(fault),
                _ => {}
            }
        }
        let mark = 1 + decimal_digits(term_max) + usize::from(reach);
        let (end, last) = lines.last().map_or((VirtualTime::ZERO, 0), |(stamp, _)| (stamp.at, stamp.number));
        let pointer = if options.violation.is_some() { 4 } else { 0 };
        let bare = pointer + seaworthy_record::text::time(end.nanos()).len();
        let number = decimal_digits(last) + 1;
        let width = options.width.max(WIDTH_MIN);

        let count = usize::from(nodes.max(1));
        let lane = (width.saturating_sub(bare + number + 2) / count).saturating_sub(1);
        let own_lanes = nodes > 0 && lane >= mark + 1 + LANE_MIN;
        let digits = decimal_digits(u64::from(nodes.saturating_sub(1)));
        let name = if own_lanes { 0 } else { "node ".len() + digits + 1 };
        let strip = count * (mark + 1);
        let has_strip =
            !own_lanes && nodes > 0 && digits <= mark && width >= bare + 3 + strip + name + TEXT_EASY;
        let strip = if has_strip { strip } else { 0 };
        let numbered = own_lanes || width >= bare + number + 3 + strip.max(mark + 1) + name + TEXT_EASY;
        let number = if numbered { number } else { 0 };
        let time = bare + number;
        let count = if own_lanes { count } else { 1 };
        // Only times of years and very large terms need more than the narrowest table.
        let width = width.max(time + 3 + name + mark + 1 + TEXT_MIN);
        let room = width - time - 2 - count - strip;
        // A shared lane names the roles if it has room for them.
        let role = run.node_roles().all().iter().map(|role| role.len() + " ()".len()).max().unwrap_or(0);
        let name = if !own_lanes && room > name + role + mark + TEXT_EASY { name + role } else { name };
        let lanes = (0..count).map(|lane| room / count + usize::from(lane < room % count)).collect();
        Self { width, time, pointer, number, lanes, own_lanes, strip, name, mark, reach }
    }

    /// Returns the width of the mark within a lane, with a space.
    pub(super) const fn badge(&self) -> usize {
        if self.strip > 0 { 0 } else { self.mark + 1 }
    }

    /// Returns the width of all lanes with the borders between them.
    pub(super) fn inner(&self) -> usize {
        self.width - self.time - 3
    }

    /// Returns the width of the text in a lane.
    pub(super) fn text(&self, lane: usize) -> usize {
        self.lanes[lane].saturating_sub(self.name + self.badge())
    }
}

/// Wraps phrases like [`seaworthy_record::text::wrap`], but keeps each number in the line of the word before
/// it: "node 1", "term 2".
pub(super) fn wrap(phrases: &[String], width: usize) -> Vec<String> {
    const NO_BREAK: char = '\u{a0}';
    let glued = |phrase: &String| -> String {
        let bytes = phrase.as_bytes();
        let is_glued = |at: usize| {
            at > 0 && bytes[at - 1].is_ascii_alphabetic() && bytes.get(at + 1).is_some_and(u8::is_ascii_digit)
        };
        phrase.char_indices().map(|(at, c)| if c == ' ' && is_glued(at) { NO_BREAK } else { c }).collect()
    };
    let lines = seaworthy_record::text::wrap(&phrases.iter().map(glued).collect::<Vec<_>>(), width);
    lines.into_iter().map(|line| line.replace(NO_BREAK, " ")).collect()
}

fn decimal_digits(number: u64) -> usize {
    number.checked_ilog10().map_or(1, |log| log as usize + 1)
}
