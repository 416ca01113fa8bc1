//! Learns which words of log lines vary, without knowing their layout. A *template* has a `*` for each.
//!
//! As in Drain (He et al., 2017), numbers are masked beforehand, only lines of one length are compared, and a
//! position with many different words becomes a wildcard. Drain also joins lines that share most of their
//! words. That would join all messages behind a long prefix, so here only the number of values counts.
//!
//! The result depends only on the set of lines. Templates can be passed in again as lines.

use sim_core::order::{set_of, sort_by_key};
use sim_core::small_map::{SmallMap, SmallSet};
use std::collections::{BTreeMap, BTreeSet};

const WILDCARD: &str = "*";

/// A word varies if it has this many values in lines that are otherwise equal. A lower number would join
/// messages that differ in one word. If N words vary together, each needs N times as many values, because
/// different messages also differ in several words.
const VALUES_MIN: usize = 20;

/// The most lines that are compared at a time. It bounds the work for a log with little but random words.
const SAMPLE_MAX: usize = 500;

/// The tokens of a line.
type Line<'a> = Vec<&'a str>;

/// Splits a text into its words and the single characters between them.
pub(super) fn tokens(text: &str) -> impl Iterator<Item = &str> {
    let pieces = text.split_inclusive(|c: char| !c.is_alphanumeric());
    let split =
        pieces.map(|piece| piece.split_at(piece.trim_end_matches(|c: char| !c.is_alphanumeric()).len()));
    split.flat_map(<[&str; 2]>::from).filter(|token| !token.is_empty())
}

/// Returns the template of each line that has a word that varies.
pub(super) fn learn<'a>(lines: impl Iterator<Item = &'a str>) -> BTreeMap<String, String> {
    let mut by_punctuation: BTreeMap<Line<'a>, BTreeSet<Line<'a>>> = BTreeMap::new();
    for text in set_of(lines) {
        let punctuation = tokens(text).map(|token| if is_word(token) { WILDCARD } else { token }).collect();
        by_punctuation.entry(punctuation).or_default().insert(tokens(text).collect());
    }

    let mut learned = BTreeMap::new();
    for lines in by_punctuation.values() {
        // Each template replaces many lines, so this ends.
        let mut templates = lines.clone();
        while let Some(found) = next_templates(&templates) {
            templates.retain(|line| !found.iter().any(|template| covers(template, line)));
            templates.extend(found);
        }

        for line in lines {
            let covering = templates.iter().filter(|template| covers(template, line));
            let widest = covering.min_by_key(|template| template.iter().filter(|it| is_word(it)).count());
            if let Some(template) = widest.filter(|template| *template != line) {
                learned.insert(line.concat(), template.concat());
            }
        }
    }
    learned
}

fn is_word(token: &str) -> bool {
    token.starts_with(char::is_alphanumeric)
}

fn covers(template: &[&str], line: &[&str]) -> bool {
    template.iter().zip(line).all(|(own, other)| *own == WILDCARD || own == other)
}

/// Returns the templates that need the fewest new wildcards, if there are any. The rarest words of a line are
/// those that may vary.
fn next_templates<'a>(lines: &BTreeSet<Line<'a>>) -> Option<Vec<Line<'a>>> {
    if lines.len() < VALUES_MIN {
        return None;
    }

    let sample = Vec::from_iter(lines.iter().take(SAMPLE_MAX));
    let mut counts: BTreeMap<(usize, &str), usize> = BTreeMap::new();
    for token in sample.iter().flat_map(|line| line.iter().copied().enumerate()) {
        *counts.entry(token).or_default() += 1;
    }
    let rarest_first = Vec::from_iter(sample.iter().map(|line| {
        let mut positions = Vec::from_iter((0..line.len()).filter(|position| is_word(line[*position])));
        sort_by_key(&mut positions, |position| (counts[&(*position, line[*position])], *position));
        positions
    }));

    for wildcards in 1..=sample.len() / VALUES_MIN {
        let mut candidates: SmallMap<Line<'a>, SmallMap<usize, SmallSet<&str>>> = SmallMap::new();
        for (line, positions) in sample.iter().zip(&rarest_first) {
            let Some(positions) = positions.get(..wildcards) else { continue };
            let mut template = (*line).clone();
            for position in positions {
                template[*position] = WILDCARD;
            }

            let values = candidates.get_or_default(template);
            for position in positions {
                values.get_or_default(*position).insert(line[*position]);
            }
        }

        candidates.retain(|_, values| values.values().all(|words| words.len() >= VALUES_MIN * wildcards));
        if !candidates.is_empty() {
            return Some(candidates.into_keys().collect());
        }
    }
    None
}

#[cfg(test)]
pub(super) mod tests {
    use super::*;
    use sim_core::RandomStream;

    pub(in crate::trials) fn word(stream: &mut RandomStream) -> String {
        (0..stream.between(5, 9)).map(|_| char::from(*stream.pick(b"abcdefghijklmnopqrstuvwxyz"))).collect()
    }

    fn templates_of(lines: &[String]) -> Vec<String> {
        let learned = learn(lines.iter().map(String::as_str));
        Vec::from_iter(set_of(lines.iter().map(|line| learned.get(line).unwrap_or(line).clone())))
    }

    #[test]
    fn a_word_varies_only_if_it_has_many_values() {
        let stream = &mut RandomStream::new(1, "values", 0);
        for wildcards in 1..=3 {
            let mut line = || (0..wildcards).fold("got".to_string(), |line, _| line + " " + &word(stream));
            let lines = Vec::from_iter((0..VALUES_MIN * wildcards).map(|_| line()));
            assert_eq!(templates_of(&lines), [format!("got{}", " *".repeat(wildcards))]);
            assert_eq!(templates_of(&lines[1..]).len(), lines.len() - 1);
        }
    }

    #[test]
    fn messages_that_share_their_random_words_stay_apart() {
        let stream = &mut RandomStream::new(1, "shared", 0);
        let verbs = ["begins", "commits", "ends", "logs", "retries", "sends"];
        let requests = Vec::from_iter((0..300).map(|_| word(stream)));
        for (count, expected) in [(VALUES_MIN - 1, verbs.len() * (VALUES_MIN - 1)), (300, verbs.len())] {
            let lines = requests[..count].iter().flat_map(|id| verbs.map(|verb| format!("INFO {verb} {id}")));
            assert_eq!(templates_of(&Vec::from_iter(lines)).len(), expected);
        }
    }

    #[test]
    fn templates_cover_their_lines_and_depend_neither_on_order_nor_on_a_second_pass() {
        let pieces = ["a", "ß", "*", " ", " ", "\"", "{", "\u{1b}", "\n", "?"];
        let mut joined = 0;
        for seed in 0..20 {
            let stream = &mut RandomStream::new(seed, "lines", 0);
            let mut lines = Vec::new();
            for _ in 0..4 {
                let format = String::from_iter((0..stream.below(7)).map(|_| *stream.pick(&pieces)));
                lines.extend((0..stream.below(50)).map(|_| format.replace('?', &word(stream))));
            }

            let learned = learn(lines.iter().map(String::as_str));
            for (line, template) in &learned {
                let [line, template] = [line, template].map(|text| Vec::from_iter(tokens(text)));
                assert!(line.len() == template.len() && covers(&template, &line), "{line:?} {template:?}");
            }
            joined += learned.len();

            stream.shuffle(&mut lines);
            assert_eq!(learn(lines.iter().chain(&lines).map(String::as_str)), learned);
            let templates = templates_of(&lines);
            assert_eq!(templates_of(&templates), templates);
        }
        assert!(joined > 0);
    }
}
