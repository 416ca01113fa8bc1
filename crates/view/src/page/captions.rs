//! Finds the captions (`note`) among the marks of a run.

use super::values::{Texts, number};
use crate::marks::{begins_check, scenario_note};
use seaworthy_record::record::Record;
use seaworthy_record::text::escaped;

/// The caption of the liveness check in a run with captions.
const EPILOGUE: &str = "The steps are over. The liveness check heals the cluster: it must elect a \
                        leader, commit one more entry and become idle.";

/// The captions so far: record, text.
pub(super) struct Captions<'a> {
    written: &'a [String],
    is_over: bool,
    pub(super) rows: Vec<i64>,
}

impl<'a> Captions<'a> {
    pub(super) const fn new(written: &'a [String]) -> Self {
        Self { written, is_over: false, rows: Vec::new() }
    }

    pub(super) fn take(&mut self, at: usize, record: &Record, texts: &mut Texts) {
        let text = if let Some(text) = scenario_note(record, self.written) {
            escaped(text)
        } else if begins_check(record) && !self.is_over && !self.rows.is_empty() {
            self.is_over = true;
            EPILOGUE.to_string()
        } else {
            return;
        };
        self.rows.extend([number(at as u64), texts.index_of(text)]);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn rows_of(captions: &[&str], marks: &[&str]) -> Vec<i64> {
        let captions: Vec<String> = captions.iter().map(ToString::to_string).collect();
        let mut found = Captions::new(&captions);
        let mut texts = Texts::of(0);
        for (index, text) in marks.iter().enumerate() {
            let mut record = Record::Marked { text: (*text).into() };
            sim_core::trace::migrate::OldMarks::default().upgrade(&mut record);
            found.take(index, &record, &mut texts);
        }
        found.rows
    }

    #[test]
    fn captions_are_known_in_every_round_and_other_steps_are_none() {
        let captions = ["It begins.", "Round {round}: {round} is new."];
        let marks =
            ["It begins.", "campaign 0", "Round 12: 12 is new.", "Round 1: 2 is new.", "Round : is new."];
        assert_eq!(rows_of(&captions, &marks), [0, 0, 2, 1]);
    }

    #[test]
    fn the_end_of_a_run_is_a_chapter_only_where_there_are_others() {
        assert_eq!(rows_of(&["It begins."], &["It begins.", "end: heal all", "end: live"]), [0, 0, 1, 1]);
        assert_eq!(rows_of(&[], &["end: heal everything, then live"]), [0; 0]);
    }
}
