//! Reads history files: our own format and those of Jepsen, as described in `docs/formats.md`.
//!
//! Owns the formats. `source` finds the events with a reader for each notation (`json`, `edn`, `columns`),
//! `layout` finds the keys, `event` owns the meaning of the fields, and `values` that of keys and values.

mod atoms;
mod clojure;
mod columns;
mod edn;
mod event;
#[cfg(test)]
mod jepsen_tests;
mod layout;
mod source;
#[cfg(test)]
mod tests;
mod values;

pub use values::value_named;

use crate::history::{
    Action, History, LeavesOpen, Misfit, Model, ModelKind, NullRead, OperationId, Outcome, Value,
};
use crate::json::{Flaw, Json};
use crate::readers::history::event::{HistoryEvent, Kind as EventKind, Numbering};
use crate::readers::history::layout::Layout;
use crate::readers::history::source::Events;
use crate::readers::history::values::Values;
use crate::text::diagnostics::{Excerpt, FileError, Problem};
use core::fmt;
use sim_core::VirtualTime;
use std::collections::BTreeSet;

/// The largest history file, in bytes.
pub const SIZE_MAX: usize = 1 << 28;

/// The longest line, in bytes.
pub const LINE_MAX: usize = 1 << 20;

/// An error in a history file, with its position.
#[derive(Clone, Debug)]
pub struct HistoryError(FileError);

impl HistoryError {
    fn new(name: &str, text: &str, flaw: &Flaw) -> Self {
        let excerpt = Excerpt::new(name, text, flaw.range.start, flaw.range.end);
        Self(FileError::new(vec![Problem::new(&flaw.message, "here", excerpt)], 0))
    }

    /// Creates an error about the file as a whole.
    fn whole(name: &str, message: impl Into<String>) -> Self {
        Self::new(name, "", &Flaw::new(0..0, message))
    }

    /// Returns what was found and what was expected.
    #[must_use]
    pub fn message(&self) -> &str {
        self.0.problems()[0].message()
    }

    /// Returns the line, from 1.
    #[must_use]
    pub fn line(&self) -> usize {
        self.0.problems()[0].line()
    }

    /// Returns the column in characters, from 1.
    #[must_use]
    pub fn column(&self) -> usize {
        self.0.problems()[0].column()
    }

    /// Formats the error for people, with the source line and a caret, wrapped at `width`.
    #[must_use]
    pub fn render(&self, color: bool, width: usize) -> String {
        self.0.render(color, width)
    }
}

impl fmt::Display for HistoryError {
    /// Writes `file:line:column: message`.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.0.fmt(f)
    }
}

impl core::error::Error for HistoryError {}

/// Reads the history of clients of `model`. `name` is the file name in errors. The number of an event is
/// its line number, or its position in the file if events share lines.
///
/// # Errors
///
/// If the file is too large or not UTF-8, or at the first event that is invalid, does not fit the events
/// before it, or uses an action that the model does not have.
pub fn parse(name: &str, bytes: &[u8], model: &Model) -> Result<History, HistoryError> {
    if bytes.len() > SIZE_MAX {
        let message = format!("too large, {} bytes: expected at most {SIZE_MAX} (256 MiB)", bytes.len());
        return Err(HistoryError::whole(name, message));
    }

    let text = core::str::from_utf8(bytes).map_err(|error| {
        let at = error.valid_up_to();
        let message = format!("found byte {:#04x}, which is not UTF-8: expected text in UTF-8", bytes[at]);
        // The text before the invalid byte is unchanged, so the position is right.
        let text = String::from_utf8_lossy(&bytes[..=at]);
        HistoryError::new(name, &text, &Flaw::new(at..at + 1, message))
    })?;
    // Some programs end lines with a carriage return alone.
    let unix = (text.contains('\r') && !text.contains('\n')).then(|| text.replace('\r', "\n"));
    let text = unix.as_deref().unwrap_or(text);
    let begin = if text.starts_with('\u{feff}') { '\u{feff}'.len_utf8() } else { 0 };

    let layout = Layout::find(Events::new(text, begin));
    let mut known = Discoveries { numbered: Numbering::Lines, lists: BTreeSet::new() };
    let history = loop {
        let mut reader = Reader::new(model.kind(), layout, known);
        match reader.read(Events::new(text, begin), Values { text, jepsen: layout.jepsen }) {
            Ok(()) => break reader.finish(),
            Err(Interruption::Again(more)) => known = more,
            Err(Interruption::Flaw(flaw)) => return Err(HistoryError::new(name, text, &flaw)),
        }
    };

    if history.operations().is_empty() {
        let flaw = Events::new(text, begin).no_operation();
        let excerpt = if flaw.range.is_empty() { "" } else { text };
        return Err(HistoryError::new(name, excerpt, &flaw));
    }
    Ok(history)
}

/// What is known only once an event shows it. The file is then read again.
struct Discoveries {
    numbered: Numbering,
    /// The keys that hold lists: what is appended to them is an element, even if it is not written as a list.
    lists: BTreeSet<Value>,
}

enum Interruption {
    Flaw(Flaw),
    Again(Discoveries),
}

impl From<Flaw> for Interruption {
    fn from(flaw: Flaw) -> Self {
        Self::Flaw(flaw)
    }
}

struct Reader {
    history: History,
    kind: ModelKind,
    known: Discoveries,
    layout: Layout,
    /// The key of the register, and the event that named it.
    register: Option<(Value, u64)>,
    /// Whether the first call had a key.
    has_keys: Option<bool>,
    /// The keys to which something was appended that is not a list.
    appended: BTreeSet<Value>,
    /// Those that turned out to hold lists.
    lists: BTreeSet<Value>,
    is_jepsen: bool,
}

impl Reader {
    fn new(kind: ModelKind, layout: Layout, known: Discoveries) -> Self {
        Self {
            history: History::default(),
            kind,
            known,
            layout,
            register: None,
            has_keys: None,
            appended: BTreeSet::new(),
            lists: BTreeSet::new(),
            is_jepsen: false,
        }
    }

    fn read<'t>(&mut self, mut events: Events<'t>, values: Values<'t>) -> Result<(), Interruption> {
        let mut count = 0;
        let mut last = 0;
        while let Some(raw) = events.next()? {
            count += 1;
            if raw.line == last && self.known.numbered == Numbering::Lines {
                return Err(Interruption::Again(Discoveries {
                    numbered: Numbering::Events,
                    lists: BTreeSet::new(),
                }));
            }
            last = raw.line;

            let number = if self.known.numbered == Numbering::Lines { raw.line } else { count };
            if let Some(name) = event::fault(&raw) {
                self.history.add_fault(number, name);
            }

            let Some(mut event) = event::read(raw, number, self.known.numbered, values)? else { continue };
            if self.layout.keys {
                event.split()?;
            }
            if self.layout.versions {
                event.drop_version()?;
            }
            self.history.number_next(number);
            self.take(&event)?;
        }

        if self.lists.is_empty() {
            return Ok(());
        }
        Err(Interruption::Again(Discoveries {
            numbered: self.known.numbered,
            lists: core::mem::take(&mut self.lists),
        }))
    }

    fn finish(mut self) -> History {
        if self.layout.keys {
            self.history.set_by_key();
        }
        if self.layout.jepsen.is_some() {
            self.history.set_has_types();
        }
        if self.is_jepsen {
            // Only registers hold a value all the time. Where keys can be absent, null says so.
            let are_registers = self.layout.keys || self.has_keys == Some(false);
            let mut actions = self.history.operations().iter().map(|operation| &operation.action);
            let deletes = actions.any(|action| matches!(action, Action::Delete | Action::DeleteIf { .. }));
            self.history.set_leaves_open(LeavesOpen {
                initial: true,
                null: if are_registers && !deletes { NullRead::Either } else { NullRead::Absent },
                versions: self.layout.versions,
            });
        }
        self.history
    }

    fn take(&mut self, event: &HistoryEvent<'_>) -> Result<(), Flaw> {
        let numbered = event.numbered;
        let misfit = |misfit: Misfit| {
            let help = match (misfit, numbered) {
                (Misfit::NotCalled { .. }, _) => String::new(),
                (
                    Misfit::Busy { since, .. }
                    | Misfit::Lost { since, .. }
                    | Misfit::WrongAnswer { since, .. },
                    Numbering::Lines,
                ) => format!("\n#{since} is the event on line {since}"),
                (_, Numbering::Events) => {
                    "\nevents are numbered from the beginning of the file, because some share a line"
                        .to_string()
                }
            };
            Flaw::new(event.process_range.clone(), format!("{misfit}{help}"))
        };

        let is_list = event.value.as_ref().is_some_and(|value| matches!(value.value, Json::List(_)));
        if event.kind == EventKind::Invoke {
            self.is_jepsen |= event.is_jepsen;
            let mut action = event.action()?;
            let key = self.key(event)?;
            if let Action::Append(more) = &mut action
                && !is_list
            {
                if self.known.lists.contains(&key) {
                    *more = event.element()?;
                }
                self.appended.insert(key.clone());
            }
            let time = self.history.time_or_zero(event.time);
            self.history.call(event.process, key, action, time).map_err(misfit)?;
            return Ok(());
        }

        let outcome = match self.history.open_call(event.process) {
            Some((_, open)) => event.outcome(open)?,
            // `History::end` reports why there is no open call.
            None => Outcome::Unknown,
        };
        let reads = matches!(outcome, Outcome::Read(_));
        // An unknown outcome has no return, and so needs no time.
        let time = if outcome == Outcome::Unknown {
            VirtualTime::ZERO
        } else {
            self.history.time_or_zero(event.time)
        };
        let OperationId(index) = self.history.end(event.process, outcome, time).map_err(misfit)?;

        if reads {
            if self.layout.keys
                && let Some(key) = event.key()?
            {
                self.history.name_key(index, key);
            }
            let key = &self.history.operations()[index].key;
            if self.appended.contains(key) {
                event.can_be_appended_to()?;
                if is_list && !self.known.lists.contains(key) {
                    self.lists.insert(key.clone());
                }
            }
        }
        Ok(())
    }

    /// Returns the key of a call.
    fn key(&mut self, event: &HistoryEvent<'_>) -> Result<Value, Flaw> {
        let key = event.key()?;
        if self.layout.keys {
            if self.kind == ModelKind::Register {
                event.only_of_register()?;
            }
            if key.is_none() && !matches!(event.op, Some(("get", _))) {
                return Err(event.no_key());
            }
            return Ok(key.unwrap_or_default());
        }

        let has_key = key.is_some();
        let has_keys = *self.has_keys.get_or_insert(has_key);
        match self.kind {
            // Jepsen's registers have no key.
            ModelKind::Kv if event.is_jepsen && !has_keys && key.is_none() => Ok(Value::default()),
            ModelKind::Kv => key.ok_or_else(|| event.no_key()),
            ModelKind::Register => {
                event.only_of_register()?;
                let key = key.unwrap_or_default();
                match &self.register {
                    None => self.register = Some((key.clone(), event.number)),
                    Some((first, number)) if *first != key => {
                        let message = format!(
                            "found the key {key}: expected {first} as {}, because a register has one key\n\
                             a history with several keys is one of a store: use --model kv",
                            event.location(*number)
                        );
                        return Err(Flaw::new(event.key_range(), message));
                    }
                    Some(_) => {}
                }
                Ok(key)
            }
        }
    }
}
