//! Removes what differs between two visits from a path or from a line of a log.
//!
//! These are guesses. A wrong one splits an injection point or joins two, and decides no verdict.

use crate::trials::templates;

/// The most words and separators that are kept of a line. They must reach a message after a long prefix. More
/// would enlarge the results.
const TOKENS_MAX: usize = 200;

/// The fewest characters of a random name. `mkstemp` generates six.
const RANDOM_MIN: usize = 6;

/// What stands between the numbers of a list.
const SEPARATORS: [char; 6] = [' ', ',', '.', ':', '-', '+'];

/// Returns whether a word looks like a number or a random name.
fn is_variable(word: &str) -> bool {
    let capitals = word.chars().filter(char::is_ascii_uppercase).count();
    let is_mixed = word.len() >= RANDOM_MIN && capitals < word.len() && capitals * 4 > word.len();
    is_mixed || word.contains(|c: char| c.is_ascii_digit())
}

/// Replaces the variable words and the unusual characters of a text by `*`, so that the result matches it.
pub(super) fn masked(text: &str) -> String {
    let mut shape = String::new();
    for piece in text.split_inclusive(|c: char| !c.is_alphanumeric()) {
        let word = piece.trim_end_matches(|c: char| !c.is_alphanumeric());
        let separator = &piece[word.len()..];
        if is_variable(word) {
            add_star(&mut shape)
        } else {
            shape += word
        }

        let is_plain = separator.chars().all(|c| c == ' ' || (c.is_ascii_graphic() && c != '*'));
        if is_plain { shape += separator } else { add_star(&mut shape) }
    }
    shape
}

/// Returns the shapes that a path would have if one more of its words were a random name.
pub(super) fn wider_shapes(shape: &str) -> impl Iterator<Item = String> {
    let words = shape.split(|c: char| !c.is_alphanumeric()).filter(|word| word.len() >= RANDOM_MIN);
    // A word before a number is a prefix, as in `tmp-snapshot-*`.
    let is_prefix =
        move |word: &&str| SEPARATORS.iter().any(|between| shape.contains(&format!("{word}{between}*")));
    words.filter(move |word| !is_prefix(word)).map(|word| masked(&shape.replace(word, "*")))
}

/// Adds a `*`. A list of numbers gets only one.
fn add_star(shape: &mut String) {
    let kept = shape.trim_end_matches(SEPARATORS);
    if kept.ends_with('*') { shape.truncate(kept.len()) } else { shape.push('*') }
}

/// Returns a line without its numbers and its padding, unless no letter is left.
pub(super) fn of_line(line: &str) -> Option<String> {
    let mut shape = masked(&Vec::from_iter(line.split_whitespace()).join(" "));
    let end = templates::tokens(&shape).take(TOKENS_MAX).map(str::len).sum();
    shape.truncate(end);
    shape.contains(char::is_alphabetic).then_some(shape)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_path_loses_its_numbers_and_random_names() {
        assert_eq!(masked("/data/wal/0000000000000001-00000000000003e8.wal"), "/data/wal/*.wal");
        assert_eq!(masked("/data/S-R3F-xQbTnLpw/7/MANIFEST"), "/data/S-*/*/MANIFEST");
        assert_eq!(masked("/a\u{1b}[m\n/größe"), "/a*[m*/größe");
    }

    #[test]
    fn a_line_loses_its_numbers_its_padding_and_a_long_end() {
        assert_eq!(of_line("  12:00:01.5  INFO\tmembers [1, 2, 3]").unwrap(), "* INFO members [*]");
        assert_eq!(of_line(&"é ".repeat(999)).unwrap(), "é ".repeat(TOKENS_MAX / 2));
        assert_eq!(of_line(" 17"), None);
    }
}
