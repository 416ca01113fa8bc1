//! Resolves the key `operator`: the hooks that run next to a server.

use super::command;
use crate::commands::{CommandRule, Occasion};
use crate::config::native::OperatorCommand;
use crate::config::resolve::check_name;
use seaworthy_node::ServerOffer;
use seaworthy_scenario::Name;
use seaworthy_scenario::project::forms::{Entries, strings};
use seaworthy_scenario::project::keys::{Hook, HookOptions, Hooks};
use seaworthy_scenario::project::place::{ConfigError, Located, Text};
use sim_core::Span;

const COMMANDS_MAX: usize = 32;

const TIMEOUT_DEFAULT: Span = Span::from_secs(30);
const TIMEOUT_MIN: Span = Span::from_millis(1);
const TIMEOUT_MAX: Span = Span::from_secs(600);

/// Returns the commands, in an order that does not depend on that of the keys.
pub(super) fn resolve(hooks: &Located<Hooks>) -> Result<Vec<OperatorCommand>, ConfigError> {
    let Hooks { setup, after_start, leader, join, remove, administer } = &hooks.value;

    let mut all = Vec::new();
    for (occasion, series) in [(Occasion::Setup, setup), (Occasion::AfterStart, after_start)] {
        for hook in series.iter().flat_map(|list| &list.value) {
            all.push(one(hook, occasion.clone())?);
        }
    }
    all.extend(leader.as_ref().map(|hook| one(hook, Occasion::Leader)).transpose()?);
    for (name, hook) in [(ServerOffer::JOIN, join), (ServerOffer::REMOVE, remove)] {
        all.extend(hook.as_ref().map(|hook| one(hook, Occasion::Administer(name.into()))).transpose()?);
    }
    all.extend(administer.as_ref().map(administration).transpose()?.unwrap_or_default());

    if all.len() > COMMANDS_MAX {
        return Err(hooks.error(format!("expected at most {COMMANDS_MAX} commands")));
    }
    Ok(all)
}

fn administration(operations: &Located<Entries<Hook>>) -> Result<Vec<OperatorCommand>, ConfigError> {
    let mut all: Vec<OperatorCommand> = Vec::new();
    for (key, hook) in &operations.value.0 {
        let name = key.value.as_str();
        name.parse::<Name>().map_err(|why| key.error(why))?;
        if Hooks::KEYS.contains(&name) {
            return Err(key.error(format!("`{name}` is a key of `operator`: move it there, or rename it")));
        }
        all.push(one(hook, Occasion::Administer(name.into()))?);
    }
    all.sort_by_cached_key(|it| it.rule.occasion.to_string());
    Ok(all)
}

fn one(hook: &Located<Hook>, occasion: Occasion) -> Result<OperatorCommand, ConfigError> {
    let options = match &hook.value {
        Hook::Command(words) => {
            HookOptions { run: Some(hook.place.holding(words.clone())), ..HookOptions::default() }
        }
        Hook::Options(options) => options.clone(),
    };
    let Some(run) = &options.run else {
        return Err(hook.error("this command has no `run`: name a program and its arguments"));
    };

    let is_series = matches!(occasion, Occasion::Setup | Occasion::AfterStart);
    let is_operation = matches!(occasion, Occasion::Administer(_));
    for (key, is_allowed, why) in [
        ("output", is_series || is_operation, "`leader` has no `output`: only its status counts"),
        ("timeout", is_series, "only `setup` and `after_start` have a `timeout`"),
        ("no_effect", is_operation, "only `join`, `remove` and `administer` have `no_effect`"),
    ] {
        if !is_allowed && let Some(value) = options.get(key) {
            return Err(value.error(why));
        }
    }

    let rule = CommandRule {
        occasion,
        output: options.output.as_ref().map(output_name).transpose()?,
        no_effect: strings(options.no_effect.as_ref())?.into_iter().map(refusal).collect::<Result<_, _>>()?,
        timeout: options.timeout.as_ref().map(time_limit).transpose()?.unwrap_or(TIMEOUT_DEFAULT),
    };
    Ok(OperatorCommand { run: command(run)?, rule })
}

fn output_name(name: &Text) -> Result<String, ConfigError> {
    check_name(&name.value).map_err(|why| name.error(why))?;
    Ok(name.value.clone())
}

fn refusal(text: Text) -> Result<String, ConfigError> {
    if text.value.trim().is_empty() {
        return Err(text.error("expected a text that the command prints only if it has had no effect"));
    }
    Ok(text.value)
}

fn time_limit(limit: &Located<Span>) -> Result<Span, ConfigError> {
    if !(TIMEOUT_MIN..=TIMEOUT_MAX).contains(&limit.value) {
        return Err(limit.error(format!("expected {TIMEOUT_MIN} to {TIMEOUT_MAX}")));
    }
    Ok(limit.value)
}
