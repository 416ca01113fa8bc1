//! Suggestions for misspelt words ("did you mean …?"), by edit distance.

use strsim::osa_distance;

/// Returns a help line with the nearest of `candidates`, or an empty text if none is near. It begins with a
/// newline, because everything after the first line of a message is shown as help.
pub fn did_you_mean<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> String {
    nearest(word, candidates).map_or_else(String::new, |best| format!("\ndid you mean `{best}`?"))
}

/// Returns the candidate with the smallest edit distance, if it is small for the length of the word.
pub fn nearest<'a>(word: &str, candidates: impl IntoIterator<Item = &'a str>) -> Option<&'a str> {
    let word = word.to_lowercase();
    // A word of this length is no typing error, and the distance takes time in proportion to both lengths.
    if word.is_empty() || word.len() > 64 {
        return None;
    }
    let scored = candidates.into_iter().filter(|candidate| candidate.len() <= 64);
    let best = scored.map(|candidate| (osa_distance(&word, &candidate.to_lowercase()), candidate)).min()?;
    let allowed = (word.chars().count().max(best.1.chars().count()) / 3).clamp(1, 4);
    (best.0 <= allowed).then_some(best.1)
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
}
