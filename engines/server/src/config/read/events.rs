//! Reads the key `events`, which says how a server prints its Raft events.

use super::list;
use crate::EventLines;
use crate::config::values::{SpannedError, Text, Value, fields, string, table};
use seaworthy_checker::external::{EventKind, Header};
use seaworthy_checker::record::DeclaredEvents;
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::short;

const EXAMPLE: &str = r#"a table such as { prefix = "EVENT ", tells = ["role", "append", "commit"] }"#;

pub(super) fn read(value: &Value<'_>) -> Result<EventLines, SpannedError> {
    let [prefix, tells, differences] = fields(table(value, EXAMPLE)?, ["prefix", "tells", "differences"])?;
    let prefix =
        prefix.ok_or_else(|| (value.span(), format!("`events` has no `prefix`: expected {EXAMPLE}")))?;
    let Text { span, text: prefix } = string(prefix)?;
    if prefix.trim().is_empty() || prefix.contains(['\n', '\r']) {
        return Err((
            span,
            "expected a visible text on one line, which only the lines with events contain".into(),
        ));
    }

    let mut declared = DeclaredEvents { tells: DeclaredEvents::USUAL.into(), differences: Vec::new() };
    if let Some(tells) = tells {
        declared.tells = kinds(tells)?;
    }
    for item in differences.map(|value| list(value, "a list of differences")).transpose()?.unwrap_or_default()
    {
        let Text { span, text } = string(item)?;
        let difference = short(text).parse().map_err(|why| (span.clone(), why))?;
        if let Some(why) = Header::of_server(&declared, 1).why_not(difference) {
            return Err((span, format!("`{text}` cannot apply here: {why}")));
        }
        declared.differences.push(difference);
    }

    declared.differences.sort_unstable();
    declared.differences.dedup();
    Ok(EventLines { prefix: prefix.into(), declared })
}

/// Reads the kinds of event. Their order in the file does not matter.
fn kinds(value: &Value<'_>) -> Result<Vec<EventKind>, SpannedError> {
    let items = list(value, "a list of kinds of event")?;
    let named = items.iter().map(kind).collect::<Result<Vec<_>, _>>()?;
    if named.is_empty() {
        return Err((value.span(), "expected at least `role`".into()));
    }

    let tells = EventKind::ALL.iter().copied().filter(|kind| named.contains(kind)).collect();
    let declared = DeclaredEvents { tells, differences: Vec::new() };
    for (item, kind) in items.iter().zip(named) {
        if let Some(why) = declared.refusal(kind) {
            return Err((item.span(), format!("this server cannot print `{}`: {why}", kind.name())));
        }
    }
    Ok(declared.tells)
}

fn kind(value: &Value<'_>) -> Result<EventKind, SpannedError> {
    let Text { span, text } = string(value)?;
    EventKind::named(text).ok_or_else(|| {
        let advice = did_you_mean(text, EventKind::ALL.iter().map(|kind| kind.name()));
        (span, format!("there is no kind of event `{}`{advice}", short(text)))
    })
}
