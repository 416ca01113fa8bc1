//! The lines of `go test -v`: `19:13:08.952016 [2] becomes Candidate (currentTerm=1); log=[]`, also inside
//! the JSON of `go test -json`.

use crate::events::EventError;
use crate::readers::test_logs::{Log, Sentence};
use serde::Deserialize;

/// A line of `go test -json`.
#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Action {
    action: String,
    #[serde(default)]
    output: String,
}

/// Reads a line. Lines that no node wrote are skipped.
pub(super) fn read(number: u64, line: &str, log: &mut Log) -> Result<(), EventError> {
    let line = line.trim();
    if line.starts_with('{') {
        return match serde_json::from_str(line) {
            Ok(Action { action, output }) if action == "output" => sentence(number, output.trim(), log),
            Ok(_) | Err(_) => Ok(()),
        };
    }
    sentence(number, line, log)
}

fn sentence(line_number: u64, line: &str, log: &mut Log) -> Result<(), EventError> {
    if let Some(name) = line.strip_prefix("=== RUN") {
        // A name with a slash is a part of a test.
        if !name.contains('/') {
            log.begin(name.trim(), line_number);
        }
        return Ok(());
    }

    let Some((time, rest)) = stamped(line) else { return Ok(()) };
    let Some((who, text)) = rest.strip_prefix('[').and_then(|rest| rest.split_once(']')) else {
        return Ok(());
    };
    let text = text.trim_start();

    if who == "TEST" {
        // The test's own lines end with the number of the node that they are about.
        let Some(node) = text.rsplit(' ').next().and_then(|word| word.parse().ok()) else { return Ok(()) };
        return log.add_sentence(Sentence {
            line: line_number,
            at: time,
            node,
            is_test_action: true,
            text: text.to_string(),
        });
    }
    if !who.is_empty() && who.bytes().all(|byte| byte.is_ascii_digit()) {
        // A number that does not fit is larger than any valid node.
        let node = who.parse().unwrap_or(u16::MAX);
        return log.add_sentence(Sentence {
            line: line_number,
            at: time,
            node,
            is_test_action: false,
            text: text.to_string(),
        });
    }
    Ok(())
}

/// Returns the time of day at the beginning of a line, after an optional date, and the rest of the line.
fn stamped(line: &str) -> Option<(u64, &str)> {
    let (word, rest) = line.split_once(' ')?;
    let is_date = word.bytes().all(|byte| byte.is_ascii_digit() || byte == b'/') && word.contains('/');
    let (word, rest) = if is_date { rest.trim_start().split_once(' ')? } else { (word, rest) };
    Some((time_of_day(word)?, rest.trim_start()))
}

/// Reads a time such as `19:13:08.952016` or `19:13:08`, in nanoseconds.
pub(super) fn time_of_day(text: &str) -> Option<u64> {
    let (whole, fraction) = text.split_once('.').unwrap_or((text, "0"));
    let digits = |text: &str, most: usize| -> Option<u64> {
        let fits = (1..=most).contains(&text.len()) && text.bytes().all(|byte| byte.is_ascii_digit());
        if fits { text.parse().ok() } else { None }
    };
    let mut parts = whole.split(':');
    let hour = digits(parts.next()?, 2)?;
    let minute = digits(parts.next()?, 2)?;
    let second = digits(parts.next()?, 2)?;
    if parts.next().is_some() || hour > 23 || minute > 59 || second > 60 {
        return None;
    }
    let scale = 10_u64.pow(9_u32.checked_sub(u32::try_from(fraction.len()).ok()?)?);
    let nanos = digits(fraction, 9)? * scale;
    Some(((hour * 60 + minute) * 60 + second) * 1_000_000_000 + nanos)
}

#[cfg(test)]
mod tests {
    use super::time_of_day;

    #[test]
    fn a_time_of_day_is_read_to_the_nanosecond() {
        assert_eq!(time_of_day("00:00:01.5"), Some(1_500_000_000));
        assert_eq!(time_of_day("23:59:59.999999"), Some(86_399_999_999_000));
        assert_eq!(time_of_day("00:00:02"), Some(2_000_000_000));
        for wrong in [
            "1:2",
            "24:00:00.0",
            "00:60:00.0",
            "0:0:0.",
            "0:0:0.1234567890",
            "a:0:0.1",
            "0:0:0:0.1",
            "-1:0:0.1",
        ] {
            assert_eq!(time_of_day(wrong), None, "{wrong}");
        }
    }
}
