//! What the report shows only of whole programs: stalls, stacks, and what was recognised.

use super::values::{Texts, number};
use crate::narration::Evidence;
use crate::program::{stack, stall_in_words, stalls};
use crate::records::Records;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Violation;
use serde::Serialize;

/// The data of the script about programs.
#[derive(Serialize)]
pub(super) struct Program {
    recognition: Vec<String>,
    shows_disks: bool,
    is_opaque: bool,
    shows_roles: bool,
    /// Five per stall: its first record, its last or -1, 1 if it explains the violation, label, frames.
    stalls: Vec<i64>,
}

impl Program {
    /// Returns `None` unless the nodes are programs.
    pub(super) fn of(run: Records<'_>, violation: Option<&Violation>, texts: &mut Texts) -> Option<Self> {
        let recognition = crate::recognition(run.recognition()?);
        let evidence = violation.map(|violation| Evidence::of(run, violation));
        let index = |record: u64| number(record - run.lines[0].0.number);
        let row = |it: stalls::Stalled| {
            let mut chosen = evidence.iter().flat_map(|evidence| &evidence.stalls);
            [
                index(it.begin.number),
                it.end.map_or(-1, |end| index(end.number)),
                chosen.any(|(stall, _)| stall.begin == it.begin).into(),
                texts.index_of(escaped(&stall_in_words(&it.stall))),
                texts.index_of(stack(&it.stall.site.frames, usize::MAX, 0).join("\n")),
            ]
        };
        let stalls = stalls::all(run.lines).into_iter().flat_map(row).collect();
        let shows_roles = run.reader().shows_roles();
        Some(Self {
            recognition,
            shows_disks: run.shows_disks(),
            is_opaque: run.is_opaque(),
            shows_roles,
            stalls,
        })
    }
}
