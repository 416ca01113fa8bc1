//! Suggestions for misspelt words ("did you mean …?"), by edit distance.

use strsim::osa_distance;

/// The prefixes that turn a word into its opposite, the longer of two similar ones first.
const NEGATIONS: [&str; 14] =
    ["!", "~", "^", "not_", "not-", "not", "non_", "non-", "non", "no_", "no-", "no ", "un", "dis"];

/// Returns a help line with the nearest of `candidates`, or an empty text if none is near. It begins with a
/// newline, because everything after the first line of a message is shown as help.
pub fn did_you_mean<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    nearest(word, candidates).map_or_else(String::new, |best| format!("\ndid you mean `{best}`?"))
}

/// Returns the candidate with the smallest edit distance, if it is small for the length of the word.
/// Never returns the opposite of the word, such as `synced` for `unsynced`.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_lowercase();
    // A word of this length is no typing error, and the distance takes time in proportion to both lengths.
    if word.is_empty() || word.len() > 64 {
        return None;
    }
    let is_possible =
        |candidate: &&str| candidate.len() <= 64 && !is_opposite(&word, &candidate.to_lowercase());
    let scored = candidates.into_iter().filter(is_possible);
    let best = scored.map(|candidate| (osa_distance(&word, &candidate.to_lowercase()), candidate)).min()?;
    let allowed = (word.chars().count().max(best.1.chars().count()) / 3).clamp(1, 4);
    (best.0 <= allowed).then_some(best.1)
}

/// Returns whether two words are equal except for one wrong, missing or extra character, or one swapped pair.
#[must_use]
pub fn is_within_one_typo(word: &str, right: &str) -> bool {
    word.chars().count().abs_diff(right.chars().count()) <= 1 && osa_distance(word, right) <= 1
}

/// Returns the rest of a word that begins with a negation.
fn negated(word: &str) -> Option<&str> {
    NEGATIONS.iter().find_map(|prefix| word.strip_prefix(prefix))
}

/// Returns whether one word has a negation of which the other has no trace.
fn is_opposite(one: &str, other: &str) -> bool {
    let (rest, plain, prefix) = match (negated(one), negated(other)) {
        (Some(rest), None) => (rest, other, one.len() - rest.len()),
        (None, Some(rest)) => (rest, one, other.len() - rest.len()),
        _ => return false,
    };
    osa_distance(rest, plain) + prefix <= osa_distance(one, other)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn typing_errors_are_recognized_and_other_words_are_not() {
        let names = ["isolate", "reconnect", "leader", "crash"];
        assert_eq!(nearest("isolte", names), Some("isolate"));
        assert_eq!(nearest("Leader", names), Some("leader"));
        assert_eq!(nearest("crasH", names), Some("crash"));
        assert_eq!(nearest("carsh", names), Some("crash"));
        assert_eq!(nearest("frobnicate", names), None);
        assert_eq!(nearest("", names), None);
        assert_eq!(nearest(&"x".repeat(1_000_000), names), None);
    }

    #[test]
    fn the_opposite_of_a_word_is_not_suggested() {
        for word in ["!leader", "!leadr", "~leader", "nonleader", "non-leader", "not_leader"] {
            assert_eq!(nearest(word, ["leader"]), None, "{word}");
        }
        assert_eq!(nearest("disconnected", ["connected"]), None);
        assert_eq!(nearest("leader", ["no_leader"]), None);
        assert_eq!(nearest("uncommitted", ["committed", "not_committed"]), Some("not_committed"));

        // These only misspell the negation.
        assert_eq!(nearest("npin", ["unpin"]), Some("unpin"));
        assert_eq!(nearest("noleader", ["no_leader"]), Some("no_leader"));
    }
}
