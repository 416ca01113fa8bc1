//! Resolves the key `events`, which says how a server prints its Raft events.

use crate::server::EventLines;
use seaworthy_record::events::Header;
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::DeclaredEvents;
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use seaworthy_scenario::project::forms::Form;
use seaworthy_scenario::project::keys::Events;
use seaworthy_scenario::project::place::{ConfigError, List, Located, Text};

pub(super) fn resolve(events: &Located<Events>) -> Result<EventLines, ConfigError> {
    let Events { prefix, tells, differences } = &events.value;
    let Some(prefix) = prefix else {
        return Err(events.error(format!("`events` has no `prefix`: expected {}", Events::EXPECTED)));
    };
    if prefix.value.trim().is_empty() || prefix.value.contains(['\n', '\r']) {
        let why = "expected a visible text on one line, which only the lines with events contain";
        return Err(prefix.error(why));
    }

    let mut declared = DeclaredEvents { tells: DeclaredEvents::USUAL.into(), differences: Vec::new() };
    if let Some(tells) = tells {
        declared.tells = kinds(tells)?;
    }
    for difference in differences.iter().flat_map(|list| &list.value) {
        if let Some(why) = Header::of_server(&declared, 1).why_not(difference.value) {
            return Err(difference.error(format!("`{}` cannot apply here: {why}", difference.value.name())));
        }
        declared.differences.push(difference.value);
    }

    declared.differences.sort_unstable();
    declared.differences.dedup();
    Ok(EventLines { prefix: prefix.value.clone(), declared })
}

/// Returns the kinds of event, in an order that does not depend on that of the list.
fn kinds(list: &Located<List<String>>) -> Result<Vec<EventKind>, ConfigError> {
    let named = list.value.iter().map(kind).collect::<Result<Vec<_>, _>>()?;
    if named.is_empty() {
        return Err(list.error("expected at least `role`"));
    }

    let tells = EventKind::ALL.iter().copied().filter(|kind| named.contains(kind)).collect();
    let declared = DeclaredEvents { tells, differences: Vec::new() };
    for (item, kind) in list.value.iter().zip(named) {
        if let Some(why) = declared.refusal(kind) {
            return Err(item.error(format!("this server cannot print `{}`: {why}", kind.name())));
        }
    }
    Ok(declared.tells)
}

fn kind(name: &Text) -> Result<EventKind, ConfigError> {
    EventKind::named(&name.value).ok_or_else(|| {
        let advice = did_you_mean(&name.value, EventKind::ALL.iter().map(|kind| kind.name()));
        name.error(format!("there is no kind of event `{}`{advice}", short(&name.value)))
    })
}
