//! Writes the lines of an entry for the project file.

use seaworthy_record::text::escaped;
use toml_writer::{ToTomlValue, TomlStringBuilder};

/// Returns a text as a string of TOML that has one line and is safe to print.
pub(crate) fn toml_string(text: &str) -> String {
    let string = TomlStringBuilder::new(text).as_basic().to_toml_value();
    // Outside ASCII, the writer escapes nothing, not even the characters that control a terminal.
    let printable = |c: char| {
        let plain = c.to_string();
        if escaped(&plain) == plain { plain } else { format!("\\U{:08X}", u32::from(c)) }
    };
    string.chars().map(printable).collect()
}

/// Returns a line of TOML that gives a key one text or a list of them; none without a text.
pub(crate) fn toml_line<'a>(key: &str, texts: impl Iterator<Item = &'a str>) -> Option<String> {
    match &texts.map(toml_string).collect::<Vec<_>>()[..] {
        [] => None,
        [one] => Some(format!("{key} = {one}")),
        all => Some(format!("{key} = [{}]", all.join(", "))),
    }
}
