//! Lines that a build server reads from the log.

/// Replaces the characters that XML cannot hold or that control a terminal.
pub(crate) fn plain(text: &str) -> String {
    let is_plain = |c: char| c == '\n' || !(c.is_control() || matches!(c, '\u{fffe}' | '\u{ffff}'));
    text.chars().map(|c| if is_plain(c) { c } else { '\u{fffd}' }).collect()
}

/// Returns the line that makes GitHub show an annotation.
pub(crate) fn github_line(level: &str, title: &str, text: &str) -> String {
    let text = plain(text).replace('%', "%25").replace('\n', "%0A");
    format!("::{level} title=seaworthy: {title}::{text}")
}
