//! Removes what differs between two visits from a path or from a line of a log.
//!
//! These are guesses. A wrong one splits an injection point or joins two, and decides no verdict.

/// The most characters of a template. A longer one would distinguish more messages, but also keep more of
/// their varying values.
const TEMPLATE_MAX: usize = 80;

/// The fewest characters of a random name. `mkstemp` generates six.
const RANDOM_MIN: usize = 6;

/// What stands between the numbers of a list.
const SEPARATORS: [char; 6] = [' ', ',', '.', ':', '-', '+'];

/// The beginnings of the message in a structured line.
const MESSAGE_KEYS: [&str; 5] = ["\"msg\":\"", "\"message\":\"", "\"msg\": \"", "\"message\": \"", "msg=\""];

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

/// Returns the template of a line, or `None` if it continues the previous line. The indented lines of a stack
/// trace are therefore never injection points.
pub(super) fn template(line: &str) -> Option<String> {
    if line.starts_with('\t') || line.starts_with("  ") {
        return None;
    }

    let message = MESSAGE_KEYS.iter().find_map(|key| line.split_once(key)?.1.split('"').next());
    let text = message.unwrap_or(line);
    // Quotes and braces hold values, unless the whole line is an object.
    let prose = if text.starts_with('{') {
        text.to_string()
    } else {
        let before_braces = text.split(" {").next().unwrap_or(text);
        Vec::from_iter(before_braces.split('"').step_by(2)).join("*")
    };

    let template: String = masked(prose.trim()).chars().take(TEMPLATE_MAX).collect();
    template.contains(char::is_alphabetic).then_some(template)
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
    fn lines_that_differ_only_in_their_values_have_one_template() {
        let cases = [
            (
                r#"{"ts":"12:00","msg":"8e9e became leader at term 2","peer":"b"}"#,
                Some("* became leader at term *"),
            ),
            ("12:00:01.5 INFO members [1, 2, 3] of \"orders\"", Some("* INFO members [*] of *")),
            ("INFO state {role: leader}", Some("INFO state")),
            ("\tmain.go:12 +0x1d", None),
            ("17", None),
        ];
        for (line, expected) in cases {
            assert_eq!(template(line).as_deref(), expected, "{line}");
        }
    }
}
