//! Phrases of an entry, and how similar ones are merged.

use crate::words::Words;
use seaworthy_record::record::Hash64;
use seaworthy_record::record::wording::named_indexes;
use sim_core::ProcessId;

/// The number of commands that an entry spells out before it only counts them.
const COMMANDS_MAX: usize = 3;

/// How many earlier phrases are compared for merging. A thousand nodes have too many.
const LOOK_BACK: usize = 8;

/// A phrase of an entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Phrase {
    Text(String),
    /// The same interaction between the node and several others.
    Toward {
        before: String,
        others: Vec<ProcessId>,
        after: String,
    },
    /// Log entries with consecutive indexes and the same term.
    Entries {
        verb: &'static str,
        first: u64,
        last: u64,
        term: u64,
        commands: Vec<Hash64>,
    },
}

/// Adds a phrase, or merges it into an earlier one.
pub(crate) fn add(phrases: &mut Vec<Phrase>, phrase: Phrase) {
    let joined = match &phrase {
        Phrase::Text(_) => false,
        Phrase::Toward { before, others, after } => {
            let recent = phrases.iter_mut().rev().take(LOOK_BACK);
            let like = recent.into_iter().find_map(|earlier| match earlier {
                Phrase::Toward { before: b, others: o, after: a } if b == before && a == after => Some(o),
                Phrase::Toward { .. } | Phrase::Text(_) | Phrase::Entries { .. } => None,
            });
            // Two messages to one node are no message to two nodes.
            let like = like.filter(|like| !others.iter().any(|other| like.contains(other)));
            if let Some(like) = like {
                like.extend(others);
                true
            } else {
                false
            }
        }
        Phrase::Entries { verb, first, last, term, commands } => match phrases.last_mut() {
            Some(Phrase::Entries { verb: v, last: l, term: t, commands: c, .. })
                if v == verb && t == term && l.checked_add(1) == Some(*first) =>
            {
                *l = *last;
                c.extend(commands);
                true
            }
            Some(_) | None => false,
        },
    };

    if !joined {
        phrases.push(phrase);
    }
}

impl Phrase {
    /// Returns the phrase as text.
    pub(crate) fn spell(&self, words: &Words) -> String {
        match self {
            Self::Text(text) => text.clone(),
            Self::Toward { before, others, after } => format!("{before}{}{after}", words.nodes(others)),
            Self::Entries { verb, first, last, term, commands } => {
                let indexes = named_indexes(*first, *last);
                let commands = spell_commands(commands, words);
                format!("{verb} {indexes} (term {term}){commands}")
            }
        }
    }
}

/// Returns a colon and the first of some commands. Only a full view names a command of which nothing but the
/// hash is known.
pub(crate) fn spell_commands(commands: &[Hash64], words: &Words) -> String {
    let shown = &commands[..if commands.len() <= COMMANDS_MAX { commands.len() } else { 1 }];
    if !words.full && shown.iter().all(|command| words.known_command(*command).is_none()) {
        return String::new();
    }
    let texts: Vec<String> = shown.iter().map(|command| words.command(*command)).collect();
    match commands.len() - shown.len() {
        0 => format!(": {}", texts.join(", ")),
        more => format!(": {} and {more} more", texts.concat()),
    }
}
