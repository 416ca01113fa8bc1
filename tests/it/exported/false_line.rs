//! Makes one line of a correct run false.

use seaworthy_record::events::{Event, What};
use seaworthy_record::record::Role;
use sim_core::RandomStream;
use std::collections::{BTreeMap, BTreeSet};

/// What can be false, in the order in which it is tried from a random start.
const KINDS: [&str; 4] =
    ["another command applied", "a commit beyond the log", "another command appended", "a second leader"];

/// Returns the possible places of each kind, one of which is drawn.
fn draw(mut places: impl FnMut(usize) -> Vec<usize>, seed: u64) -> Option<(usize, usize)> {
    let mut draw = RandomStream::new(seed, "false line", 0);
    let first = usize::try_from(draw.below(KINDS.len() as u64)).expect("there are few");
    (0..KINDS.len()).map(|step| (first + step) % KINDS.len()).find_map(|kind| {
        let places = places(kind);
        let count = places.len() as u64;
        (count > 0).then(|| (kind, places[usize::try_from(draw.below(count)).expect("it is a place")]))
    })
}

/// Changes one event. Returns its position, and what is false.
pub(super) fn in_events(list: &mut [Event], seed: u64) -> Option<(usize, &'static str)> {
    let places = |kind: usize| {
        let mut appended = BTreeMap::new();
        let mut leaders = BTreeMap::new();
        let is_place = |(place, Event { node, what, .. }): (usize, &Event)| {
            let fits = match (kind, what) {
                (0, What::Apply { .. }) | (1, What::Commit { .. }) => true,
                // Another node had the same entry before.
                (2, What::Append { index, term, .. }) => {
                    *appended.entry((*index, *term)).or_insert(*node) != *node
                }
                (3, What::Role { role: Role::Leader, term }) => {
                    leaders.insert(*term, *node);
                    leaders.first_key_value().is_some_and(|(first, leader)| first < term && leader != node)
                }
                _ => false,
            };
            fits.then_some(place)
        };
        list.iter().enumerate().filter_map(is_place).collect()
    };
    let (kind, place) = draw(places, seed)?;

    let first = list.iter().find_map(|event| match event.what {
        What::Role { role: Role::Leader, term } => Some(term),
        _ => None,
    });
    match &mut list[place].what {
        What::Apply { command, .. } | What::Append { command, .. } => *command = "false".into(),
        What::Commit { index } => *index += 1_000,
        What::Role { term, .. } => *term = first?,
        _ => unreachable!("no other event was chosen"),
    }

    Some((place, KINDS[kind]))
}

/// Returns the node of a line, such as `[2]`, and its sentence.
fn parts(line: &str) -> (&str, &str) {
    line.split_once(' ').and_then(|(_, rest)| rest.split_once(' ')).unwrap_or_default()
}

fn leads(sentence: &str) -> Option<&str> {
    sentence.strip_prefix("becomes Leader; term=")?.split(',').next()
}

/// Changes one line. Returns its position, and what is false.
pub(super) fn in_log(lines: &mut [String], seed: u64) -> Option<(usize, &'static str)> {
    let places = |kind: usize| {
        let mut logs: BTreeSet<(&str, &str)> = BTreeSet::new();
        let mut first: Option<(&str, &str)> = None;
        let mut found = Vec::new();
        for (place, line) in lines.iter().enumerate() {
            let (node, sentence) = parts(line);
            let fits = match kind {
                0 => sentence.starts_with("commitChanSender"),
                1 => sentence.starts_with("... setting commitIndex="),
                // Another node had the same log before.
                2 if sentence.starts_with("... log is now: [{") => {
                    let had = logs.iter().any(|(other, log)| *other != node && *log == sentence);
                    logs.insert((node, sentence));
                    had
                }
                3 => leads(sentence).is_some_and(|term| {
                    let (leader, before) = *first.get_or_insert((node, term));
                    leader != node && before != term
                }),
                _ => false,
            };
            if fits {
                found.push(place);
            }
        }
        found
    };
    let (kind, place) = draw(places, seed)?;

    let line = &lines[place];
    let changed = match kind {
        0 => line.replacen("entries=[{", "entries=[{false", 1),
        1 => format!("{}=5000", line.split_once('=')?.0),
        2 => {
            let (before, entry) = line.rsplit_once('{')?;
            format!("{before}{{false{entry}")
        }
        _ => {
            let first = lines.iter().find_map(|line| leads(parts(line).1))?;
            let (before, rest) = line.split_once("term=")?;
            format!("{before}term={first},{}", rest.split_once(',')?.1)
        }
    };

    lines[place] = changed;
    Some((place, KINDS[kind]))
}
