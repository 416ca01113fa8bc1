//! Finds out what else is inside the values of a history: keys, as Jepsen's independent registers write them
//! (`[key value]`), and versions, as its test of etcd does (`[version value]`).

use crate::json::{Json, Spanned};
use crate::readers::history::clojure::Notation;
use crate::readers::history::event::{self, HistoryEvent, Kind, Numbering};
use crate::readers::history::source::Events;
use crate::readers::history::values::Values;

/// What an event shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyEvidence {
    /// Its value contains a key.
    Inside,
    /// Its value contains no key.
    Apart,
    /// Its value is a list of two, which may be a key and a value.
    Perhaps,
    /// Its value is a pair that begins with a list. Only the call of a read can show that this is a key.
    Unlikely,
    Nothing,
}

/// What the values of a history contain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) keys: bool,
    pub(super) versions: bool,
    /// The notation of the values, if the file is a history of Jepsen.
    pub(super) jepsen: Option<Notation>,
}

impl Layout {
    /// Reads a file until its events decide.
    /// A file in which every value is a list of two counts as one with keys.
    pub(super) fn find(mut events: Events<'_>) -> Self {
        // Only the shape of the values matters here.
        let values = Values { text: "", jepsen: None };
        // Whether the first call names its operation as Jepsen does.
        let mut has_f = None;
        let mut perhaps = false;
        let mut unlikely = false;
        let mut keys = None;
        // Whether there are versions: if there are no keys inside, and if there are.
        let mut versions: Option<[bool; 2]> = None;

        // An error is reported when the file is read.
        while let Ok(Some(raw)) = events.next() {
            let Ok(event) = event::read(raw, 0, Numbering::Lines, values) else { break };
            let Some(event) = event else { continue };
            has_f = has_f.or(Some(event.is_jepsen));
            match shown(&event) {
                KeyEvidence::Inside => keys = keys.or(Some(true)),
                KeyEvidence::Apart => keys = keys.or(Some(false)),
                KeyEvidence::Perhaps => perhaps = true,
                KeyEvidence::Unlikely => unlikely = true,
                KeyEvidence::Nothing => {}
            }
            versions = versions.or_else(|| with_versions(&event));
            if keys.is_some() && versions.is_some() {
                break;
            }
        }

        let keys = keys.unwrap_or(perhaps && !unlikely);
        let versions = versions.is_some_and(|versions| versions[usize::from(keys)]);
        let jepsen = match events.notation() {
            Notation::Json if has_f != Some(true) => None,
            notation => Some(notation),
        };
        Self { keys, versions, jepsen }
    }
}

/// Returns whether the value of a call has a version, which no call knows: `[nil value]`.
fn with_versions(event: &HistoryEvent<'_>) -> Option<[bool; 2]> {
    if event.kind != Kind::Invoke {
        return None;
    }
    let (name, _) = event.op.as_ref()?;
    let value = event.value.as_ref().filter(|value| value.value != Json::Null)?;
    let is_null = |placed: &Spanned<'_>| placed.value == Json::Null;
    let has = |placed: &Spanned<'_>| match &placed.value {
        Json::List(items) if event.is_jepsen => match (*name, items.as_slice()) {
            ("put", [version, _]) => is_null(version),
            ("cas", [version, both]) => is_null(version) && matches!(both.value, Json::List(_)),
            ("get", [version, read]) => is_null(version) && is_null(read),
            _ => false,
        },
        _ => false,
    };
    let inside = match &value.value {
        Json::List(items) => items.get(1),
        _ => None,
    };
    Some([has(value), inside.is_some_and(has)])
}

fn shown(event: &HistoryEvent<'_>) -> KeyEvidence {
    if event.key.is_some() {
        return KeyEvidence::Apart;
    }
    let (Kind::Invoke | Kind::Ok, Some(value)) = (event.kind, &event.value) else {
        return KeyEvidence::Nothing;
    };

    let list = |placed: &Spanned<'_>| matches!(placed.value, Json::List(_));
    let items = match &value.value {
        Json::Null => return KeyEvidence::Nothing,
        Json::List(items) => items.as_slice(),
        _ => return KeyEvidence::Apart,
    };

    let name = event.op.as_ref().map(|(name, _)| *name);
    match (name, items) {
        // Only Jepsen's keys can be lists, and no key is null.
        (Some("get"), [key, read]) if event.is_jepsen && list(key) && event.kind == Kind::Invoke => {
            if read.value == Json::Null { KeyEvidence::Inside } else { KeyEvidence::Unlikely }
        }
        (_, [key, _]) if event.is_jepsen && list(key) => KeyEvidence::Unlikely,
        (_, [key, ..]) if key.value == Json::Null || list(key) => KeyEvidence::Apart,
        (Some("cas"), [_, both]) if list(both) => KeyEvidence::Inside,
        (Some("cas"), [_, _, _]) => KeyEvidence::Inside,
        (Some("cas"), _) => KeyEvidence::Apart,
        (Some("get"), [_, read]) if read.value == Json::Null => KeyEvidence::Inside,
        (Some(_), [_, _]) => KeyEvidence::Perhaps,
        // The end of a call that does not repeat what was called.
        (None, [_, _]) => KeyEvidence::Nothing,
        _ => KeyEvidence::Apart,
    }
}
