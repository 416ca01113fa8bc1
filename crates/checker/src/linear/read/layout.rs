//! Finds out what else is inside the values of a history: keys, as Jepsen's independent registers write them
//! (`[key value]`), and versions, as its test of etcd does (`[version value]`).

use crate::json::{Json, Spanned};
use crate::linear::read::event::{self, HistoryEvent, Kind, Numbering};
use crate::linear::read::source::Events;

/// What an event shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum KeyEvidence {
    /// Its value contains a key.
    Inside,
    /// Its value contains no key.
    Apart,
    /// Its value is a list of two, which may be a key and a value.
    Perhaps,
    Nothing,
}

/// What the values of a history contain.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct Layout {
    pub(super) keys: bool,
    pub(super) versions: bool,
}

impl Layout {
    /// Reads a file until its events decide.
    /// A file in which every value is a list of two counts as one with keys.
    pub(super) fn find(mut events: Events<'_>) -> Self {
        let mut perhaps = false;
        let mut keys = None;
        // Whether there are versions: if there are no keys inside, and if there are.
        let mut versions: Option<[bool; 2]> = None;

        // An error is reported when the file is read.
        while let Ok(Some(raw)) = events.next() {
            let Ok(event) = event::read(raw, 0, Numbering::Lines) else { break };
            let Some(event) = event else { continue };
            match shown(&event) {
                KeyEvidence::Inside => keys = keys.or(Some(true)),
                KeyEvidence::Apart => keys = keys.or(Some(false)),
                KeyEvidence::Perhaps => perhaps = true,
                KeyEvidence::Nothing => {}
            }
            versions = versions.or_else(|| with_versions(&event));
            if keys.is_some() && versions.is_some() {
                break;
            }
        }

        let keys = keys.unwrap_or(perhaps);
        Self { keys, versions: versions.is_some_and(|versions| versions[usize::from(keys)]) }
    }
}

/// Returns whether the value of a call has a version, which no call knows: `[nil value]`.
fn with_versions(event: &HistoryEvent<'_>) -> Option<[bool; 2]> {
    let (name, _) = event.op.as_ref().filter(|_| event.kind == Kind::Invoke)?;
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
    let Some(value) = event.value.as_ref().filter(|_| matches!(event.kind, Kind::Invoke | Kind::Ok)) else {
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
        // No key is null or a list.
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
