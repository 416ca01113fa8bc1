//! JSON that is safe to print: characters that could change a terminal, or turn text around, are written as
//! numbers.

use seaworthy_record::text::escaped;
use std::borrow::Cow;
use std::fmt::Write as _;

/// Replaces characters that are not safe to print by their escapes in a JSON text, which means the same.
/// Outside of its strings, JSON has no such characters.
#[must_use]
pub fn printable(json: &str) -> Cow<'_, str> {
    if json.is_ascii() {
        return json.into();
    }
    let mut out = String::with_capacity(json.len());
    for c in json.chars() {
        if c.is_ascii() || escaped(c.encode_utf8(&mut [0; 4])).starts_with(c) {
            out.push(c);
        } else {
            for unit in c.encode_utf16(&mut [0; 2]) {
                // Writing to a string cannot fail.
                let _ = write!(out, "\\u{unit:04x}");
            }
        }
    }
    out.into()
}

#[cfg(test)]
mod tests {
    use super::printable;

    #[test]
    fn what_is_printed_means_the_same() {
        let text = "naïve → 日本 \u{1b}[31m\u{9b}1m\u{202e}\u{2028}\u{e0001}\n";
        let json = serde_json::to_string(text).expect("a text is JSON");
        let printed = printable(&json);
        assert_eq!(serde_json::from_str::<String>(&printed).expect("it is still JSON"), text);
        assert!(printed.contains("naïve → 日本") && !printed.chars().any(|c| c.is_control()), "{printed}");
        assert!(printed.contains("\\u202e") && !printed.contains('\u{202e}'), "{printed}");
    }
}
