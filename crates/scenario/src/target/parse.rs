//! Parses the text of a target.

use super::{Client, Target};
use crate::name::{RESERVED, is_identifier};
use core::str::FromStr;
use seaworthy_record::text::diagnostics::did_you_mean;

/// `all but`, and what users write in its place.
const EXCLUSIONS: [&str; 15] = [
    "all but ",
    "!",
    "~",
    "^",
    "-",
    "no ",
    "not ",
    "not-",
    "non ",
    "non-",
    "but ",
    "except ",
    "without ",
    "all except ",
    "all without ",
];

impl FromStr for Target {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        parse_whole(text).map_err(|error| match complement(text) {
            Some(meant) => {
                format!("`{text}` is no target: expected {}\ndid you mean `{meant}`?", Self::USUAL)
            }
            None => error,
        })
    }
}

fn parse_whole(text: &str) -> Result<Target, String> {
    let tokens = tokens(text)?;
    let mut rest = tokens.as_slice();
    let target = parse(&mut rest, 0)?;
    match rest {
        [] => Ok(target),
        [extra, ..] => {
            Err(format!("`{extra}` does not belong after `{target}`: expected the end of the target"))
        }
    }
}

/// Returns the target that a text such as `!leader` or `all but 1 and 2` means.
fn complement(text: &str) -> Option<Target> {
    let text = text.trim();
    let excluded = EXCLUSIONS.iter().find_map(|start| text.strip_prefix(start))?;
    let list = || parse_whole(&format!("[{}]", excluded.replace(" and ", ", ")));
    let is_list = |target: &Target| matches!(target, Target::List(items) if !items.is_empty());
    parse_whole(excluded).ok().or_else(|| list().ok().filter(is_list)).map(Target::all_but)
}

/// Splits words, numbers, brackets and commas.
fn tokens(text: &str) -> Result<Vec<&str>, String> {
    let mut tokens = Vec::new();
    let mut rest = text.trim_start();
    while let Some(first) = rest.chars().next() {
        let length = if "[],".contains(first) {
            1
        } else {
            rest.find(|c: char| c.is_whitespace() || "[],".contains(c)).unwrap_or(rest.len())
        };
        tokens.push(&rest[..length]);
        rest = rest[length..].trim_start();
    }
    if tokens.is_empty() { Err(format!("an empty target: expected {}", Target::USUAL)) } else { Ok(tokens) }
}

fn parse(rest: &mut &[&str], depth: u32) -> Result<Target, String> {
    if depth > Target::DEPTH_MAX {
        return Err(format!("a target nested too deeply: expected at most {} levels", Target::DEPTH_MAX));
    }
    let Some((&word, after)) = rest.split_first() else {
        return Err(format!("the target ends too early: expected {}", Target::USUAL));
    };
    *rest = after;

    Ok(match word {
        "leader" if take(rest, &["of", "term"]) => {
            Target::LeaderOfTerm(number(rest, "the number of a term")?)
        }
        "leader" => Target::Leader,
        "follower" => Target::Follower(number(rest, "the number of a follower, such as `follower 0`")?),
        "followers" => Target::Followers,
        "candidates" => Target::Candidates,
        "all" if take(rest, &["but"]) => Target::all_but(parse(rest, depth + 1)?),
        "all" => Target::All,
        "up" => Target::Up,
        "crashed" => Target::Crashed,
        "connected" => Target::Connected,
        "isolated" => Target::Isolated,
        "voters" => Target::Voters,
        "learners" => Target::Learners,
        "members" => Target::Members,
        "halted" => Target::Halted,
        "clients" => Target::Clients,
        "client" => Target::Client(client(rest)?),
        "minority" => Target::Minority { with_leader: take(rest, &["with", "leader"]) },
        "majority" => Target::Majority { with_leader: take(rest, &["with", "leader"]) },
        "random" => Target::Random,
        // On its own, this word is a name that a scenario may have bound.
        "role" if rest.first().is_some_and(|next| !["]", ","].contains(next)) => role(rest)?,
        "[" => list(rest, depth + 1)?,
        digits if digits.bytes().all(|b| b.is_ascii_digit()) => Target::Node(node_number(digits)?),
        "others" => return Err("`others` is ambiguous: expected `all but` and a target".to_owned()),
        "candidate" => {
            return Err(
                "unknown target `candidate`: expected a target\ndid you mean `candidates`?".to_owned()
            );
        }
        name if is_identifier(name) && !RESERVED.contains(&name) => Target::Named(name.parse()?),
        other => {
            let hint = did_you_mean(other, RESERVED.iter().copied());
            let all = "\n`seaworthy schema --format markdown` lists all";
            let hint = if hint.is_empty() { all } else { &hint };
            return Err(format!("unknown target `{other}`: expected {}{hint}", Target::USUAL));
        }
    })
}

/// Removes `words` from the front if they are there.
fn take(rest: &mut &[&str], words: &[&str]) -> bool {
    let found = rest.starts_with(words);
    if found {
        *rest = &rest[words.len()..];
    }
    found
}

fn number<T: FromStr>(rest: &mut &[&str], what: &str) -> Result<T, String> {
    let Some((first, after)) = rest.split_first() else {
        return Err(format!("the target ends too early: expected {what}"));
    };
    let number = if first.bytes().all(|b| b.is_ascii_digit()) { first.parse().ok() } else { None };
    *rest = after;
    number.ok_or_else(|| format!("`{first}` is no valid number: expected {what}"))
}

fn role(rest: &mut &[&str]) -> Result<Target, String> {
    let name = crate::Name::of_role(rest[0])?;
    *rest = &rest[1..];

    let has_ordinal = rest.first().is_some_and(|next| next.starts_with(|c: char| c.is_ascii_digit()));
    let ordinal = has_ordinal.then(|| number(rest, "the number of a node within its role")).transpose()?;
    Ok(Target::Role { name, ordinal })
}

fn client(rest: &mut &[&str]) -> Result<Client, String> {
    let expected = "the number or the name of a client, such as `client 0`";
    let Some((first, after)) = rest.split_first() else {
        return Err(format!("the target ends too early: expected {expected}"));
    };
    *rest = after;
    if first.bytes().all(|b| b.is_ascii_digit()) {
        let number = first.parse().map(Client::Number);
        return number.map_err(|_| format!("`{first}` is no valid number: expected {expected}"));
    }
    first.parse().map(Client::Name)
}

pub(super) fn node_number(digits: &str) -> Result<u16, String> {
    digits.parse().map_err(|_| format!("there is no node {digits}: expected 0 to at most 254"))
}

fn list(rest: &mut &[&str], depth: u32) -> Result<Target, String> {
    let mut items = Vec::new();
    while !take(rest, &["]"]) {
        if !items.is_empty() && !take(rest, &[","]) {
            return Err("a list of targets that is not closed: expected `,` or `]`".to_owned());
        }
        items.push(parse(rest, depth)?);
    }
    Ok(Target::List(items))
}
