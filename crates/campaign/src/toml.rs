//! Writes the lines of an entry for the project file.

use seaworthy_record::text::toml_string;

/// Returns a line of TOML that gives a key one text or a list of them; none without a text.
pub(crate) fn toml_line<'a>(key: &str, texts: impl Iterator<Item = &'a str>) -> Option<String> {
    match &texts.map(toml_string).collect::<Vec<_>>()[..] {
        [] => None,
        [one] => Some(format!("{key} = {one}")),
        all => Some(format!("{key} = [{}]", all.join(", "))),
    }
}
