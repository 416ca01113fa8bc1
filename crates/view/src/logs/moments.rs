//! Selects the moments of a run that get a panel.

use crate::About;
use crate::marks::{begins_check, scenario_note};
use seaworthy_record::record::{Note, Record, Role};
use seaworthy_record::violation::Violation;
use sim_core::{ProcessId, Stamp};

/// A moment between two records.
pub(super) struct PanelPosition<'a> {
    /// The number of kept records before it; at least 1.
    pub(super) end: usize,
    pub(super) caption: String,
    /// The violation that the last of these records caused.
    pub(super) violation: Option<&'a Violation>,
}

impl PanelPosition<'_> {
    const fn new(end: usize, caption: String) -> Self {
        Self { end, caption, violation: None }
    }
}

/// Returns the number of kept records before the window.
pub(super) fn window_start(lines: &[(Stamp, Record)], about: &About) -> usize {
    about
        .window
        .as_ref()
        .map_or(0, |window| lines.partition_point(|(stamp, _)| stamp.number < *window.start()))
}

/// Returns the node and the term, if a node becomes leader with this record.
pub(super) const fn new_leader(record: &Record) -> Option<(ProcessId, u64)> {
    match record {
        Record::Noted { process, note: Note::Role { role: Role::Leader, term } } => Some((*process, *term)),
        _ => None,
    }
}

/// Returns the moments within the window, up to the first violation, in order.
pub(super) fn select<'a>(lines: &[(Stamp, Record)], nodes: u16, about: &'a About) -> Vec<PanelPosition<'a>> {
    let window = about.window.clone().unwrap_or(0..=u64::MAX);
    let violation = about.violations.first().filter(|violation| window.contains(&violation.record));
    let last = violation.map_or_else(|| *window.end(), |violation| violation.record);
    let start = window_start(lines, about);
    let end = lines.partition_point(|(stamp, _)| stamp.number <= last);
    if start >= end {
        return Vec::new();
    }

    let mut moments = Vec::new();
    for (first, mut moment) in chapters(lines, &about.captions) {
        if first >= end || moment.end <= start {
            continue;
        }
        // The caption may describe what has not happened yet.
        if moment.end > end && violation.is_none() {
            moment.caption.insert_str(0, "In progress: ");
        }
        moments.push(PanelPosition::new(moment.end.min(end), moment.caption));
    }

    let has_chapters = !moments.is_empty();
    if !has_chapters {
        moments.extend((start..end).filter_map(|index| {
            let (node, term) = new_leader(&lines[index].1).filter(|(node, _)| node.0 < nodes)?;
            Some(PanelPosition::new(index + 1, format!("Node {node} becomes leader of term {term}.")))
        }));
    }

    if (!has_chapters || violation.is_some()) && moments.last().is_none_or(|moment| moment.end < end) {
        let caption = match (violation, &about.window) {
            (Some(_), _) => String::new(),
            (None, Some(_)) => format!("After record {}.", lines[end - 1].0.number),
            (None, None) => "The trace ends.".to_string(),
        };
        moments.push(PanelPosition::new(end, caption));
    }
    if let Some(moment) = moments.last_mut() {
        moment.violation = violation;
    }
    moments
}

/// Returns the index of each caption, and the end of its chapter.
fn chapters(lines: &[(Stamp, Record)], captions: &[String]) -> Vec<(usize, PanelPosition<'static>)> {
    let mut chapters: Vec<(usize, PanelPosition<'_>)> = Vec::new();
    for (index, (_, record)) in lines.iter().enumerate() {
        let note = scenario_note(record, captions);
        if (note.is_some() || begins_check(record))
            && let Some((_, last)) = chapters.last_mut()
        {
            last.end = last.end.min(index);
        }
        if let Some(text) = note {
            chapters.push((index, PanelPosition::new(lines.len(), text.to_string())));
        }
    }
    chapters
}
