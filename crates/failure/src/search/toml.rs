//! Writes the lines of an entry for the project file.

use seaworthy_text::escaped;

/// Returns a line of TOML that gives a key one text or a list of them; none without a text.
pub(super) fn toml_line<'a>(key: &str, texts: impl Iterator<Item = &'a str>) -> Option<String> {
    match &texts.map(toml_string).collect::<Vec<_>>()[..] {
        [] => None,
        [one] => Some(format!("{key} = {one}")),
        all => Some(format!("{key} = [{}]", all.join(", "))),
    }
}

/// Returns a text as a string of TOML that is safe to print.
pub fn toml_string(text: &str) -> String {
    let spell = |c: char| match c {
        '"' | '\\' => format!("\\{c}"),
        '\n' => "\\n".to_string(),
        c if c.is_control() || escaped(&c.to_string()) != c.to_string() => format!("\\U{:08X}", u32::from(c)),
        c => c.to_string(),
    };
    format!("\"{}\"", text.chars().map(spell).collect::<String>())
}
