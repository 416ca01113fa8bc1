//! Words the end of a program.

use super::memory::SIZE_MAX;
use super::stack::Stack;
use sim_core::DeathKind;
use sim_core::program::Death;

/// The most characters of a message.
const LENGTH_MAX: usize = 400;

pub(super) const ENDLESS_LOOP: &str = Death::ENDLESS_LOOP;
pub(super) const STACK_OVERFLOW: &str = "fatal error: stack overflow";
pub(super) const BAD_ADDRESS: &str = "fatal error: invalid memory address";

/// Returns a death with the text that Go prints for it, in one line and without addresses.
pub(super) fn fatal(text: &str, stack: Stack) -> Death {
    let lines: Vec<&str> = text.lines().map(str::trim).filter(|line| !line.is_empty()).collect();
    let mut message = without_addresses(&lines.join("; "));
    if let Some((end, _)) = message.char_indices().nth(LENGTH_MAX) {
        message.replace_range(end.., "…");
    }
    // Go has several texts for this, depending on what it needed the memory for.
    if message.starts_with("fatal error: ") && message.contains("out of memory") {
        message = format!("{}: the program needs more than {} MiB", Death::OUT_OF_MEMORY, SIZE_MAX >> 20);
        return Death { kind: DeathKind::OutOfMemory, message, stack: stack.frames };
    }
    Death { kind: DeathKind::Fatal, message, stack: stack.frames }
}

/// Returns the death by `os.Exit`. A logger's `Fatal` has printed the reason as `last_line`.
pub(super) fn exit(status: u32, last_line: &str, stack: Stack) -> Death {
    let mut text = format!("exit with status {}", status.cast_signed());
    if stack.call().starts_with("Fatal") && !last_line.is_empty() {
        text = format!("{text}: {}", reason(last_line));
    }
    Death { kind: DeathKind::Exit, ..fatal(&text, stack) }
}

/// Returns the death that Go's runtime reports. `code` is a constant of `overlay/runtime.go`.
pub(super) fn reported(code: u32, text: &str, stack: Stack) -> Death {
    let kind = match code {
        1 => DeathKind::Panic,
        2 => DeathKind::RuntimeError,
        3 => DeathKind::FailedTester,
        4 => DeathKind::Unsupported,
        _ => return fatal(text, stack),
    };
    Death { kind, ..fatal(text, stack) }
}

/// Returns what a line of a log says. Of one in JSON, that is its message and its error.
fn reason(line: &str) -> String {
    // A long line has lost its end, so it cannot be parsed as a whole.
    let field = |name: &&str| {
        let (_, rest) = line.strip_prefix('{')?.split_once(&format!("\"{name}\":"))?;
        serde_json::Deserializer::from_str(rest).into_iter::<String>().next()?.ok()
    };
    let parts: Vec<_> = ["msg", "message", "error"].iter().filter_map(field).collect();
    if parts.is_empty() { without_time(line).into() } else { parts.join(": ") }
}

/// Removes the date and the time with which Go's `log` begins a line.
fn without_time(mut line: &str) -> &str {
    for separator in ['/', ':'] {
        let is_part = |letter: char| letter.is_ascii_digit() || letter == separator || letter == '.';
        match line.split_once(' ') {
            Some((word, rest)) if word.matches(separator).count() == 2 && word.chars().all(is_part) => {
                line = rest
            }
            _ => {}
        }
    }
    line
}

fn without_addresses(text: &str) -> String {
    let mut parts = text.split("0x");
    let mut result = parts.next().unwrap_or_default().to_string();
    for part in parts {
        let rest = part.trim_start_matches(|letter| matches!(letter, '0'..='9' | 'a'..='f'));
        // Go puts nothing below 0x1000, and the memory ends below 0x10000000.
        let is_address = (4..8).contains(&(part.len() - rest.len()));
        result.extend(if is_address { ["0x…", rest] } else { ["0x", part] });
    }
    result
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_message_is_one_short_line_without_addresses() {
        let message = |text: &str| fatal(text, Stack::default()).message;
        assert_eq!(message("panic: a [recovered]\n\tpanic: b\n"), "panic: a [recovered]; panic: b");
        assert_eq!(
            message("panic: {0x4a2f10 0x1f} sum 0xdeadbeef 0x"),
            "panic: {0x… 0x1f} sum 0xdeadbeef 0x"
        );
        assert_eq!(message(&"é".repeat(1_000)), "é".repeat(LENGTH_MAX) + "…");
    }

    #[test]
    fn a_line_in_json_gives_its_message_and_its_error() {
        let line = r#"{"ts":"2024","msg":"cannot open \"a\"","error":"EOF","stacktrace":"main…"#;
        assert_eq!(reason(line), "cannot open \"a\": EOF");
        assert_eq!(reason("{1 2} differs"), "{1 2} differs");
    }

    #[test]
    fn only_the_time_of_a_logger_is_removed() {
        assert_eq!(without_time("2024/01/01 00:00:03.000120 term 3 is gone"), "term 3 is gone");
        assert_eq!(without_time("00:00:03 1/2 of the votes"), "1/2 of the votes");
        assert_eq!(without_time("3 votes"), "3 votes");
    }
}
