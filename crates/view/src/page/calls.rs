//! Client calls: their start, end, and effect.

use super::values::{index_or_none, number, process};
use seaworthy_record::record::{ClientNote, Effect, Hash64, Note, Outcome, Record};
use sim_core::ProcessId;
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;

/// The calls so far: client, record of the call, record of its return or -1, record in which a node first
/// applied its command or -1, and 1 if it has a result or else 0.
#[derive(Default)]
pub(super) struct Calls {
    pub(super) rows: Vec<i64>,
    open: SmallMap<ProcessId, usize>,
    commands: BTreeMap<Hash64, usize>,
}

impl Calls {
    pub(super) fn take(&mut self, at: usize, record: &Record) {
        let Record::Noted { process: client, note } = record else { return };

        match (note, ClientNote::of(record)) {
            (Note::Call(_), _) | (_, Some((_, ClientNote::Request(_)))) => {
                self.open.insert(*client, self.rows.len());
                self.rows.extend([process(*client), index_or_none(Some(at)), -1, -1, 0]);
            }
            (Note::Return(back), _) => {
                self.end(*client, at, !matches!(back.outcome, Outcome::Unknown | Outcome::Refused))
            }
            (_, Some((_, ClientNote::Answer(answer)))) => self.end(*client, at, answer.is_served()),

            (Note::Submitted { command, .. }, _) => {
                if let Some(row) = self.open.get(client) {
                    self.commands.insert(*command, *row);
                }
            }
            (Note::Apply { command, effect: Effect::Done, .. }, _) => {
                if let Some(row) = self.commands.remove(command) {
                    self.rows[row + 3] = number(at as u64);
                }
            }
            _ => {}
        }
    }

    fn end(&mut self, client: ProcessId, at: usize, has_result: bool) {
        if let Some(row) = self.open.remove(&client) {
            self.rows[row + 2] = number(at as u64);
            self.rows[row + 4] = has_result.into();
        }
    }
}
