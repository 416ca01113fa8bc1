//! Reads the key `operator`: the hooks that run next to a server.

use super::{command, items};
use crate::config::read::check_name;
use crate::config::values::{SpannedError, Text, Value, fields, parsed, string, strings, table};
use crate::{CommandRule, Occasion, OperatorCommand};
use seaworthy_node::ServerOffer;
use seaworthy_scenario::Name;
use sim_core::Span;

const KEYS: [&str; 6] = ["setup", "after_start", "leader", "join", "remove", "administer"];

const COMMANDS_MAX: usize = 32;

const TIMEOUT_DEFAULT: Span = Span::from_secs(30);
const TIMEOUT_MIN: Span = Span::from_millis(1);
const TIMEOUT_MAX: Span = Span::from_secs(600);

/// Returns the commands, in an order that does not depend on that of the keys.
pub(super) fn read(value: &Value<'_>) -> Result<Vec<OperatorCommand>, SpannedError> {
    let [setup, after_start, leader, join, remove, administer] =
        fields(table(value, "a table of commands")?, KEYS)?;

    let mut all = Vec::new();
    for (occasion, series) in [(Occasion::Setup, setup), (Occasion::AfterStart, after_start)] {
        for item in series.map(|series| items(series, "a list of commands")).transpose()?.unwrap_or_default()
        {
            all.push(one(item, occasion.clone())?);
        }
    }
    all.extend(leader.map(|item| one(item, Occasion::Leader)).transpose()?);
    for (name, item) in [(ServerOffer::JOIN, join), (ServerOffer::REMOVE, remove)] {
        all.extend(item.map(|item| one(item, Occasion::Administer(name.into()))).transpose()?);
    }
    all.extend(administer.map(administration).transpose()?.unwrap_or_default());

    if all.len() > COMMANDS_MAX {
        return Err((value.span(), format!("expected at most {COMMANDS_MAX} commands")));
    }
    Ok(all)
}

fn administration(value: &Value<'_>) -> Result<Vec<OperatorCommand>, SpannedError> {
    let mut all: Vec<OperatorCommand> = Vec::new();
    for (key, item) in table(value, "a table with a command for each name")? {
        let name: &str = key.get_ref();
        name.parse::<Name>().map_err(|why| (key.span(), why))?;
        if KEYS.contains(&name) {
            return Err((
                key.span(),
                format!("`{name}` is a key of `operator`: move it there, or rename it"),
            ));
        }
        all.push(one(item, Occasion::Administer(name.into()))?);
    }
    all.sort_by_cached_key(|it| it.rule.occasion.to_string());
    Ok(all)
}

/// Reads a list of words, or a table that has such a list in `run`.
fn one(value: &Value<'_>, occasion: Occasion) -> Result<OperatorCommand, SpannedError> {
    let [run, output, timeout, no_effect] = match value.get_ref().as_table() {
        Some(keys) => fields(keys, ["run", "output", "timeout", "no_effect"])?,
        None => [Some(value), None, None, None],
    };
    let Some(run) = run else {
        return Err((value.span(), "this command has no `run`: name a program and its arguments".into()));
    };

    let is_series = matches!(occasion, Occasion::Setup | Occasion::AfterStart);
    let is_operation = matches!(occasion, Occasion::Administer(_));
    for (key, is_allowed, why) in [
        (output, is_series || is_operation, "`leader` has no `output`: only its status counts"),
        (timeout, is_series, "only `setup` and `after_start` have a `timeout`"),
        (no_effect, is_operation, "only `join`, `remove` and `administer` have `no_effect`"),
    ] {
        if !is_allowed && let Some(key) = key {
            return Err((key.span(), why.into()));
        }
    }

    let rule = CommandRule {
        occasion,
        output: output.map(output_name).transpose()?,
        no_effect: strings(no_effect)?.into_iter().map(refusal).collect::<Result<_, _>>()?,
        timeout: timeout.map(time_limit).transpose()?.unwrap_or(TIMEOUT_DEFAULT),
    };
    Ok(OperatorCommand { run: command(run)?, rule })
}

fn output_name(value: &Value<'_>) -> Result<String, SpannedError> {
    let Text { span, text } = string(value)?;
    check_name(text).map_err(|why| (span, why.to_string()))?;
    Ok(text.into())
}

fn refusal(Text { span, text }: Text<'_>) -> Result<String, SpannedError> {
    if text.trim().is_empty() {
        return Err((span, "expected a text that the command prints only if it has had no effect".into()));
    }
    Ok(text.into())
}

fn time_limit(value: &Value<'_>) -> Result<Span, SpannedError> {
    let limit: Span = parsed(value)?;
    if !(TIMEOUT_MIN..=TIMEOUT_MAX).contains(&limit) {
        return Err((value.span(), format!("expected {TIMEOUT_MIN} to {TIMEOUT_MAX}")));
    }
    Ok(limit)
}
