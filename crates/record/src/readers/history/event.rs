//! The fields of an event, and what they mean.

use crate::history::{Action, Operation, Outcome, Value, asked};
use crate::json::{Field, Flaw, Json, Spanned};
use crate::readers::history::source::RawEvent;
use crate::readers::history::values::{Values, expected};
use crate::text::diagnostics::{did_you_mean, nearest};
use crate::text::short;
use core::ops::Range;
use sim_core::VirtualTime;

/// The type of an event.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Kind {
    Invoke,
    Ok,
    Fail,
    Info,
}

/// What the number of an event counts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Numbering {
    Lines,
    Events,
}

/// A parsed event.
pub(super) struct HistoryEvent<'t> {
    pub(super) process: u64,
    pub(super) process_range: Range<usize>,
    pub(super) kind: Kind,
    pub(super) time: Option<VirtualTime>,
    /// The range of the whole event.
    pub(super) range: Range<usize>,
    /// The number of its line, or of the event if events share lines.
    pub(super) number: u64,
    pub(super) numbered: Numbering,
    /// Whether the operation is in the field `f`, as Jepsen writes it.
    pub(super) is_jepsen: bool,
    pub(super) op: Option<(&'static str, Range<usize>)>,
    pub(super) key: Option<Spanned<'t>>,
    pub(super) value: Option<Spanned<'t>>,
    seen: Option<Spanned<'t>>,
    values: Values<'t>,
}

const FIELDS: [&str; 7] = ["process", "type", "op", "key", "value", "seen", "time"];

/// Fields that converted logs contain, and that are ignored.
const IGNORED: [&str; 5] = ["index", "error", "node", "client", "comment"];

const KINDS: [(&str, Kind); 4] =
    [("invoke", Kind::Invoke), ("ok", Kind::Ok), ("fail", Kind::Fail), ("info", Kind::Info)];

/// All names of actions, with the names used here.
const OPS: [(&str, &str); 7] = [
    ("get", "get"),
    ("put", "put"),
    ("cas", "cas"),
    ("append", "append"),
    ("delete", "delete"),
    ("read", "get"),
    ("write", "put"),
];

/// Operations of other tests, and what their histories are.
const OTHER_NAMES: [(&str, &str); 8] = [
    ("txn", "transactions"),
    ("add", "a set or a counter"),
    ("add-int", "a set or a counter"),
    ("enqueue", "a queue"),
    ("dequeue", "a queue"),
    ("transfer", "bank accounts"),
    ("acquire", "a lock"),
    ("release", "a lock"),
];

/// Returns the name of the operation, if the event is one of the nemesis.
pub(super) fn fault(raw: &RawEvent<'_>) -> Option<String> {
    let text = |name: &str| match &raw.fields.iter().find(|field| field.name == name)?.value.value {
        Json::Text(text) => Some(plain(text)),
        _ => None,
    };
    (text("process")? == "nemesis").then(|| text("f").or_else(|| text("op")).unwrap_or("fault").to_string())
}

/// Returns whether a Jepsen event belongs to a process that is no client, because its id is no number.
/// A call that looks like that of a client does not count: without it, the verdict could be wrong.
fn is_of_other_process(process: &Spanned<'_>, kind: Option<&Spanned<'_>>, op: Option<&Spanned<'_>>) -> bool {
    let is_number = matches!(process.value, Json::Number(_)) || whole(process, "").is_ok();
    let is_call = kind.is_some_and(|kind| matches!(word(kind, "", &KINDS), Ok(Kind::Invoke)));
    let is_operation = op.is_some_and(|op| word(op, "", &OPS).is_ok());
    !(is_number || (is_call && is_operation))
}

/// Understands an event. Returns `None` for an event of the nemesis, or of another process that is no client.
pub(super) fn read<'t>(
    raw: RawEvent<'t>,
    number: u64,
    numbered: Numbering,
    values: Values<'t>,
) -> Result<Option<HistoryEvent<'t>>, Flaw> {
    let RawEvent { fields, range, .. } = raw;
    let mut found: [Option<Spanned<'_>>; 7] = [const { None }; 7];
    let mut unknown = None;
    let is_jepsen = fields.iter().any(|field| field.name == "f");
    for Field { name, name_range, value } in fields {
        // Jepsen calls the operation `f`, so its tests may use `op` for something else.
        if is_jepsen && name == "op" {
            continue;
        }
        let name = if name == "f" { "op" } else { &*name };
        if let Some(index) = FIELDS.iter().position(|field| *field == name) {
            found[index] = Some(value);
        } else if name.len() > 2 && !IGNORED.contains(&name) && nearest(name, FIELDS).is_some() {
            unknown = unknown.or_else(|| Some((name.to_string(), name_range)));
        }
    }

    // Jepsen's tests add any fields. Elsewhere, one that is almost known is misspelled.
    if !is_jepsen && let Some((name, name_range)) = unknown {
        let hint = did_you_mean(&name, FIELDS);
        let name = short(&name);
        let message =
            format!("found the unknown field `{name}`: expected one of {}{hint}", FIELDS.join(", "));
        return Err(Flaw::new(name_range, message));
    }

    let missing = |name: &str| {
        let end = range.end.max(range.start + 1);
        Flaw::new(end - 1..end, format!("found no `{name}`: expected the field `{name}` in this event"))
    };
    let [process, kind, op, key, value, seen, time] = found;
    let process = process.ok_or_else(|| missing("process"))?;
    let is_nemesis = matches!(&process.value, Json::Text(name) if plain(name) == "nemesis");
    if is_nemesis || (is_jepsen && is_of_other_process(&process, kind.as_ref(), op.as_ref())) {
        return Ok(None);
    }
    let kind = kind.ok_or_else(|| missing("type"))?;

    Ok(Some(HistoryEvent {
        process: whole(&process, "the id of a process, a whole number")?,
        process_range: process.range,
        kind: word(&kind, "type", &KINDS)?,
        time: match time {
            // Jepsen's history library writes -1 for a missing time.
            None | Some(Spanned { value: Json::Null | Json::Number("-1"), .. }) => None,
            Some(time) => {
                Some(VirtualTime::from_nanos(whole(&time, "a time, a whole number of nanoseconds")?))
            }
        },
        op: match op {
            Some(op) => Some((word(&op, "operation", &OPS)?, op.range)),
            None => None,
        },
        range,
        number,
        numbered,
        is_jepsen,
        key,
        value,
        seen,
        values,
    }))
}

/// Removes the leading colon of a Clojure keyword.
fn plain(word: &str) -> &str {
    word.strip_prefix(':').unwrap_or(word)
}

fn whole(found: &Spanned<'_>, what: &str) -> Result<u64, Flaw> {
    let digits = match &found.value {
        Json::Number(digits) => digits,
        // Large numbers may be strings, for JSON readers that round.
        Json::Text(digits) => &**digits,
        Json::Null | Json::Truth(_) | Json::List(_) | Json::Other(_) => "",
    };
    digits.parse().or_else(|_| expected(found, what))
}

fn word<T: Copy>(found: &Spanned<'_>, what: &str, words: &[(&str, T)]) -> Result<T, Flaw> {
    let names = || words.iter().map(|(name, _)| *name);
    let list = || names().collect::<Vec<_>>().join(", ");
    let Json::Text(text) = &found.value else { return expected(found, &format!("a {what}: {}", list())) };
    let text = plain(text.trim());
    match words.iter().find(|(name, _)| name.eq_ignore_ascii_case(text)) {
        Some((_, meaning)) => Ok(*meaning),
        None => {
            let help = match OTHER_NAMES.iter().find(|(name, _)| *name == text) {
                Some((_, of)) => {
                    format!("\nthis is a history of {of}; only registers and key-value stores can be checked")
                }
                None => did_you_mean(text, names()),
            };
            let message = format!("found the {what} `{}`: expected one of {}{help}", short(text), list());
            Err(Flaw::new(found.range.clone(), message))
        }
    }
}

impl HistoryEvent<'_> {
    fn missing<T>(&self, name: &str, why: &str) -> Result<T, Flaw> {
        let end = self.range.end.max(self.range.start + 1);
        let message = format!("found no `{name}`: expected the field `{name}`, {why}");
        Err(Flaw::new(end - 1..end, message))
    }

    /// Says where the event with this number is.
    pub(super) fn location(&self, number: u64) -> String {
        match self.numbered {
            Numbering::Lines => format!("on line {number}"),
            Numbering::Events => format!("in event {number}"),
        }
    }

    /// Takes the key out of the value, `[key, value]`. The call of a read may have neither.
    pub(super) fn split(&mut self) -> Result<(), Flaw> {
        let counts = matches!(self.kind, Kind::Invoke | Kind::Ok);
        let Some(Spanned { value, range }) = self.value.take_if(|value| counts && value.value != Json::Null)
        else {
            return Ok(());
        };
        let Json::List(mut items) = value else {
            return expected(
                &Spanned { value, range },
                "a list of two, [key, value], as in the events before",
            );
        };

        let (key, value) = match items.len() {
            2 => (items.remove(0), items.remove(0)),
            // A cas as [key, expected, new].
            3 if self.op.as_ref().is_none_or(|(name, _)| *name == "cas") => {
                (items.remove(0), Spanned { value: Json::List(items), range })
            }
            _ => {
                let found = Spanned { value: Json::List(items), range };
                return expected(&found, "a list of two, [key, value], as in the events before");
            }
        };

        self.key = Some(key);
        self.value = Some(value);
        Ok(())
    }

    /// Takes the version out of the value, `[version, value]`.
    pub(super) fn drop_version(&mut self) -> Result<(), Flaw> {
        let counts = matches!(self.kind, Kind::Invoke | Kind::Ok);
        let Some(found) = self.value.take_if(|value| counts && value.value != Json::Null) else {
            return Ok(());
        };
        match found.value {
            Json::List(mut items) if items.len() == 2 => self.value = items.pop(),
            value => {
                let found = Spanned { value, range: found.range };
                return expected(&found, "a list of two, [version, value], as in the events before");
            }
        }
        Ok(())
    }

    fn no_seen(&self) -> Result<(), Flaw> {
        match &self.seen {
            // Jepsen's tests add any fields.
            Some(seen) if !self.is_jepsen => {
                let message = "found `seen`: expected it only where a cas fails, as what it saw instead";
                Err(Flaw::new(seen.range.clone(), message))
            }
            Some(_) | None => Ok(()),
        }
    }

    pub(super) fn key(&self) -> Result<Option<Value>, Flaw> {
        self.key.as_ref().map(|key| self.values.present(key)).transpose()
    }

    pub(super) fn key_range(&self) -> Range<usize> {
        self.key.as_ref().map_or_else(|| self.range.clone(), |key| key.range.clone())
    }

    /// Reports a call without a key.
    pub(super) fn no_key(&self) -> Flaw {
        let help = "if all clients use the same register, use --model register; if the key is part of the \
            value, write [key, value] in every event";
        Flaw::new(self.range.clone(), format!("found no `key`: expected the field `key` here\n{help}"))
    }

    /// Returns the value as a list with one element.
    pub(super) fn element(&self) -> Result<Value, Flaw> {
        let Some(element) = &self.value else { return self.missing("value", "what to append") };
        self.values.element(element)
    }

    /// Refuses a read of a map or a set from a key with appends, whose meaning would be a guess.
    pub(super) fn can_be_appended_to(&self) -> Result<(), Flaw> {
        match &self.value {
            Some(read @ Spanned { value: Json::Other(text), .. }) if text.ends_with('}') => {
                expected(read, "text or a list, because calls append to this key")
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Refuses appends and deletes, which registers do not have.
    pub(super) fn only_of_register(&self) -> Result<(), Flaw> {
        match &self.op {
            Some((name @ ("append" | "delete"), range)) => {
                let message = format!(
                    "found `{name}`: expected get, put or cas, the operations of a register\nuse --model kv"
                );
                Err(Flaw::new(range.clone(), message))
            }
            Some(_) | None => Ok(()),
        }
    }

    /// Returns the action of a call.
    pub(super) fn action(&self) -> Result<Action, Flaw> {
        self.no_seen()?;
        let Some((name, _)) = &self.op else { return self.missing("op", "because this is a call") };

        let written = || match &self.value {
            Some(value) => Ok(value),
            None => self.missing("value", &format!("what to {name}")),
        };
        match *name {
            // In Jepsen, a register that holds `nil` is an empty one.
            "put" if self.is_jepsen && written()?.value == Json::Null => Ok(Action::Delete),
            "put" => Ok(Action::Put(self.values.present(written()?)?)),
            "append" => Ok(Action::Append(self.values.appended(written()?)?)),
            "cas" => match &self.value {
                Some(value) => self.values.cas(value),
                None => self.missing("value", "the list [expected, new]"),
            },
            name => match &self.value {
                // Jepsen's checker fills in what a read will return.
                Some(value) if value.value != Json::Null && !(self.is_jepsen && name == "get") => {
                    expected(value, &format!("no value: {name} is called without one"))
                }
                Some(_) | None => Ok(if name == "get" { Action::Get } else { Action::Delete }),
            },
        }
    }

    /// Returns the outcome of `call` that this event reports.
    pub(super) fn outcome(&self, call: &Operation) -> Result<Outcome, Flaw> {
        let location = self.location(call.call.number);
        let asked = asked(&call.action);
        if let Some((name, range)) = &self.op
            && *name != call.action.name()
            && !(self.is_jepsen && *name == "put" && call.action == Action::Delete)
        {
            let message = format!("found the end of a {name}: expected that of the call {location}, {asked}");
            return Err(Flaw::new(range.clone(), message));
        }

        // Where keys are inside the values, a read may name its key only when it returns.
        let is_named = call.action != Action::Get || call.key != Value::default();
        if let Some(key) = self.key()?.filter(|key| is_named && *key != call.key) {
            let message = format!("found the key {key}: expected {} as in the call {location}", call.key);
            return Err(Flaw::new(self.key_range(), message));
        }

        match self.kind {
            Kind::Invoke | Kind::Info => self.no_seen().map(|()| Outcome::Unknown),
            Kind::Fail => match &self.seen {
                Some(seen) if call.action.is_cas() => Ok(Outcome::Mismatch(self.values.read(seen)?)),
                Some(_) | None => self.no_seen().map(|()| Outcome::Failed),
            },
            Kind::Ok => {
                self.no_seen()?;
                if call.action == Action::Get {
                    return match &self.value {
                        Some(read) => Ok(Outcome::Read(self.values.read(read)?)),
                        None => self.missing("value", "what was read (null if the key is absent)"),
                    };
                }
                self.repeats(call)?;
                Ok(Outcome::Done)
            }
        }
    }

    /// A return may repeat the written value, but not change it.
    fn repeats(&self, call: &Operation) -> Result<(), Flaw> {
        let Some(again) = self.value.as_ref().filter(|again| again.value != Json::Null) else {
            return Ok(());
        };
        let is_same = match &call.action {
            Action::Put(written) => self.values.read(again)?.as_ref() == Some(written),
            Action::Append(written) => {
                self.values.appended(again)? == *written || self.element()? == *written
            }
            Action::Cas { .. } | Action::DeleteIf { .. } => self.values.cas(again)? == call.action,
            Action::Get | Action::Delete => false,
        };
        if is_same {
            return Ok(());
        }
        let location = self.location(call.call.number);
        let asked = asked(&call.action);
        expected(again, &format!("nothing, or the value of the call {location}: {asked}"))
    }
}
