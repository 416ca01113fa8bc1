//! A set of commands or keys, some of which have `{round}` in them.

use crate::name::ROUND;
use std::collections::BTreeSet;

/// Texts of steps, without a copy for each round.
#[derive(Clone, Debug, Default)]
pub struct Texts {
    exact: BTreeSet<String>,
    /// The texts with `{round}`, each with its number of rounds.
    numbered: Vec<(String, u32)>,
}

impl Texts {
    /// Adds the texts of a step in a loop of this many rounds, or 0 outside of loops.
    pub fn extend(&mut self, texts: impl IntoIterator<Item = String>, rounds: u32) {
        for text in texts {
            if rounds > 0 && text.contains(ROUND) {
                self.numbered.push((text.clone(), rounds));
            }
            self.exact.insert(text);
        }
    }

    /// Returns whether a step has this text. If the text has `{round}`, the first round counts.
    #[must_use]
    pub fn contains(&self, text: &str) -> bool {
        // Most drawn scenarios name no command, and ask for each one that they propose.
        if self.exact.is_empty() {
            return false;
        }

        let first = text.replace(ROUND, "1");
        self.exact.contains(text)
            || self.exact.contains(&first)
            || self.numbered.iter().any(|(pattern, rounds)| is_in_a_round(&first, pattern, *rounds))
    }
}

/// Returns whether a pattern gives this text in one of its rounds.
fn is_in_a_round(text: &str, pattern: &str, rounds: u32) -> bool {
    let rest = pattern.find(ROUND).and_then(|start| text.get(start..)).unwrap_or_default();
    let mut numbers = (1..=rest.len()).map_while(|end| rest.get(..end)?.parse::<u32>().ok());
    numbers.any(|round| (1..=rounds).contains(&round) && pattern.replace(ROUND, &round.to_string()) == text)
}
