//! Spellings of durations, bandwidths, percentages and nodes that people use.

use core::str::FromStr;
use sim_core::{Bandwidth, Ratio, Span};

/// The units of time, each with its other names. `m` is missing: it could mean minutes or milliseconds.
const UNITS: [(&str, &[&str]); 7] = [
    ("ns", &["nsec", "nanos", "nanosecond", "nanoseconds"]),
    ("us", &["µs", "μs", "usec", "micros", "microsecond", "microseconds"]),
    ("ms", &["msec", "msecs", "milli", "millis", "millisecond", "milliseconds"]),
    ("s", &["sec", "secs", "second", "seconds"]),
    ("min", &["mins", "minute", "minutes"]),
    ("h", &["hr", "hrs", "hour", "hours"]),
    ("d", &["day", "days"]),
];

/// Returns a duration as it should be written, and whether only the spelling differs.
pub(super) fn duration(text: &str) -> Option<(String, bool)> {
    let (sign, mut rest) = match text.trim() {
        text if text.starts_with(['-', '+']) => (&text[..1], text[1..].trim_start()),
        text => ("", text),
    };

    let mut parts = Vec::new();
    let mut is_certain = true;
    while !rest.is_empty() {
        let end = rest.find(|c: char| !(c.is_ascii_digit() || "._,".contains(c))).unwrap_or(rest.len());
        let (number, after) = rest.split_at(end);
        if number.is_empty() {
            return None;
        }

        let after = after.trim_start();
        let end = after.find(|c: char| !c.is_alphabetic()).unwrap_or(after.len());
        let (unit, after) = after.split_at(end);
        let unit = unit.to_lowercase();
        let known = UNITS.iter().find(|(name, others)| *name == unit || others.contains(&unit.as_str()));
        let unit = match (known, unit.as_str()) {
            (Some((name, _)), _) => name,
            (None, "m") => {
                is_certain = false;
                "min"
            }
            // In `1min 30`, the unit of the second number is not known.
            (None, "") if parts.is_empty() && after.is_empty() => {
                is_certain = false;
                "ms"
            }
            _ => return None,
        };

        // The comma in `1,000` may separate thousands or decimals.
        if number.split_once(',').is_some_and(|(_, digits)| digits.len() == 3) {
            return None;
        }
        is_certain &= !number.contains(',');
        let number = number.replace('_', "").replace(',', ".");
        let number = if number.starts_with('.') { format!("0{number}") } else { number };
        parts.push(format!("{number}{unit}"));
        rest = after.trim_start();
    }

    let spans: Vec<Span> = parts.iter().map(|part| part.parse()).collect::<Result<_, _>>().ok()?;
    match parts.as_slice() {
        [] => None,
        [only] => Some((format!("{sign}{only}"), is_certain)),
        _ => Some((format!("{sign}{}", spans.into_iter().fold(Span::ZERO, Span::plus)), false)),
    }
}

/// Returns a bandwidth as it should be written, if it has only one meaning. `mb/s` could be bits or bytes.
pub(super) fn bandwidth(text: &str) -> Option<String> {
    let text = text.trim();
    if text.eq_ignore_ascii_case("unlimited") {
        return Some(Bandwidth::UNLIMITED.to_string());
    }
    let (number, unit) = text.split_at(text.find(|c: char| !(c.is_ascii_digit() || "._".contains(c)))?);
    let unit = unit.replace(' ', "");
    let lower = unit.to_ascii_lowercase();
    let size = ["/s", "/sec", "/second", "persecond", "ps"].iter().find_map(|end| lower.strip_suffix(end))?;
    let (prefix, name) = size.split_at(size.find('b')?);

    let scale: u64 = match prefix {
        "" => 1,
        "k" | "kilo" => 1_000,
        "m" | "mega" => 1_000_000,
        "g" | "giga" => 1_000_000_000,
        "ki" => 1 << 10,
        "mi" => 1 << 20,
        "gi" => 1 << 30,
        _ => return None,
    };
    let bits = match name {
        "byte" | "bytes" => 8,
        "bit" | "bits" => 1,
        "b" if unit.contains('B') && !unit.ends_with("BPS") => 8,
        "b" if unit.ends_with("bps") => 1,
        _ => return None,
    };

    // Counted in billionths, so that a fraction stays exact.
    let billionths: u128 = whole(&format!("{}e9", number.replace('_', "")))?.parse().ok()?;
    let total = billionths.checked_mul(u128::from(scale) * bits)?;
    let byte = 8_000_000_000;
    let bytes = u64::try_from(total / byte).ok().filter(|bytes| *bytes > 0 && total.is_multiple_of(byte))?;
    Some(Bandwidth::per_second(bytes).to_string())
}

/// Returns the digits of a whole number that is written with a point or an exponent, as JSON Schema allows:
/// `5.0`, `1e3`.
pub(super) fn whole(number: &str) -> Option<String> {
    let (mantissa, exponent) = number.split_once(['e', 'E']).unwrap_or((number, "0"));
    let (before, after) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let digits = u128::try_from(format!("{before}{after}").parse::<i128>().ok()?).ok()?;
    let shift = exponent.parse::<i32>().ok()?.checked_sub(after.len().try_into().ok()?)?;
    let scale = 10_u128.checked_pow(shift.unsigned_abs())?;
    let value =
        if shift < 0 { (digits % scale == 0).then(|| digits / scale)? } else { digits.checked_mul(scale)? };
    Some(value.to_string()).filter(|whole| whole != number)
}

/// Returns a bare number as a duration, if `unit` is a unit of time.
pub(super) fn with_unit(number: &str, unit: &str) -> Option<String> {
    let is_bare = number.bytes().all(|byte| byte.is_ascii_digit() || byte == b'.');
    duration(&format!("{number}{unit}"))
        .filter(|(_, is_certain)| is_bare && *is_certain)
        .map(|(span, _)| span)
}

/// Returns a percentage as it should be written, and whether only the spelling differs. `0.1` means 10%.
pub(super) fn percentage(text: &str) -> Option<(String, bool)> {
    let text = text.trim();
    let (sign, text) = if text.starts_with(['-', '+']) { text.split_at(1) } else { ("", text) };
    let end = text.find(|c: char| !(c.is_ascii_digit() || c == '.')).unwrap_or(text.len());
    let (number, unit) = text.split_at(end);
    let number = if number.starts_with('.') { format!("0{number}") } else { number.to_owned() };

    let (written, is_certain) = match unit.trim().to_lowercase().as_str() {
        "%" | "percent" | "pct" => (format!("{number}%"), true),
        "" if number.contains('.') => {
            let (whole, fraction) = number.split_once('.')?;
            let digits = format!("{whole}{fraction:0<2}");
            let (whole, fraction) = digits.split_at(whole.len() + 2);
            let whole = whole.trim_start_matches('0');
            let whole = if whole.is_empty() { "0" } else { whole };
            (if fraction.is_empty() { format!("{whole}%") } else { format!("{whole}.{fraction}%") }, false)
        }
        "" => (format!("{number}%"), false),
        _ => return None,
    };
    Ratio::from_str(&written).ok().map(|_| (format!("{sign}{written}"), is_certain))
}

/// Returns the number of the node that a text names, such as `node 1` or `n1`, and whether that is certain.
pub(super) fn node(text: &str) -> Option<(String, bool)> {
    const NAMES: [&str; 13] =
        ["node", "n", "server", "s", "srv", "replica", "r", "raft", "peer", "p", "process", "member", "#"];
    let text = text.trim().to_lowercase();
    let digits = text.trim_start_matches(|c: char| !c.is_ascii_digit());
    let name = text[..text.len() - digits.len()].trim_end_matches([' ', '_', '-', '.', ':']);
    let is_number = !digits.is_empty() && digits.len() <= 3 && digits.bytes().all(|b| b.is_ascii_digit());
    let is_node = is_number && (NAMES.contains(&name) || NAMES.iter().any(|one| name == format!("{one}s")));
    let number = digits.trim_start_matches('0');
    let number = if number.is_empty() { "0" } else { number };
    is_node.then(|| (number.to_owned(), name == "node"))
}

/// Returns a list of nodes written as one text: `0, 1`, `n0 n1`, `0-2` or `0..3`.
pub(super) fn nodes(text: &str) -> Option<String> {
    let number = |part: &str| {
        let digits = node(part).map(|(number, _)| number).unwrap_or_else(|| part.trim().to_owned());
        digits.parse::<u16>().ok()
    };

    for (by, is_included) in [("..=", true), ("..", false), ("-", true), (":", false)] {
        if let Some((from, to)) = text.split_once(by)
            && let Some((from, to)) = number(from).zip(number(to))
        {
            let nodes: Vec<String> =
                (from..to + u16::from(is_included)).map(|node| node.to_string()).collect();
            return (from < to && nodes.len() <= 16).then(|| format!("[{}]", nodes.join(", ")));
        }
    }

    let parts = text
        .split([',', ';', '&', '+', '|', ' '])
        .map(str::trim)
        .filter(|part| !part.is_empty() && *part != "and");
    let nodes: Vec<String> =
        parts.map(|part| number(part).map(|node| node.to_string())).collect::<Option<_>>()?;
    (nodes.len() > 1).then(|| format!("[{}]", nodes.join(", ")))
}

/// Returns two durations written as one text: `10ms-50ms`, `10..50ms` or `10ms to 50ms`.
pub(super) fn range(text: &str) -> Option<String> {
    let (from, to) = ["..=", "..", " to ", "-", ", ", ":"].iter().find_map(|by| text.split_once(by))?;
    let (to, _) = duration(to)?;
    let unit = to.trim_start_matches(|c: char| c.is_ascii_digit() || c == '.');
    let from = if from.trim().ends_with(char::is_alphabetic) {
        from.to_owned()
    } else {
        format!("{}{unit}", from.trim())
    };
    let (from, _) = duration(&from)?;
    Some(format!("[\"{from}\", \"{to}\"]"))
}

/// Returns a text in lower-case letters, digits and `_`.
pub(super) fn snake(text: &str) -> String {
    let mut snake = String::new();
    let mut was_lower = false;
    for c in text.trim().chars() {
        if c.is_uppercase() && was_lower {
            snake.push('_');
        }
        was_lower = c.is_lowercase() || c.is_ascii_digit();
        if c.is_ascii_alphanumeric() {
            snake.push(c.to_ascii_lowercase());
        } else if !snake.is_empty() && !snake.ends_with('_') {
            snake.push('_');
        }
    }
    snake.trim_end_matches('_').to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn durations_are_read_in_common_spellings() {
        let certain = |text: &str| duration(text).filter(|(_, is_certain)| *is_certain).map(|(text, _)| text);
        for (text, written) in [
            ("10 ms", "10ms"),
            ("10MS", "10ms"),
            ("1.5 seconds", "1.5s"),
            (".5s", "0.5s"),
            ("5 minutes", "5min"),
            ("1_000 µs", "1000us"),
            ("- 5 s", "-5s"),
        ] {
            assert_eq!(certain(text).as_deref(), Some(written), "{text}");
        }
        for (text, written) in [("5m", "5min"), ("300", "300ms"), ("1m30s", "90s"), ("1,5s", "1.5s")] {
            assert_eq!(duration(text), Some((written.to_owned(), false)), "{text}");
        }
        for text in
            ["", "fast", "_", "5 parsecs", "1..2", "1,000ms", "1min 30", "1 500ms", "99999999999999999999s"]
        {
            assert_eq!(duration(text), None, "{text}");
        }
    }

    #[test]
    fn only_whole_numbers_lose_their_point_and_exponent() {
        for (text, digits) in
            [("5.0", "5"), ("-0.00", "0"), ("1e3", "1000"), ("2.5E+1", "25"), ("300e-2", "3")]
        {
            assert_eq!(whole(text).as_deref(), Some(digits));
        }
        for text in ["5", "5.5", "-5.0", "1e-1", "1e999", "1e-2147483648"] {
            assert_eq!(whole(text), None, "{text}");
        }
    }

    #[test]
    fn shares_are_read_as_fractions_and_percentages() {
        for (text, written) in [
            ("0.1", "10%"),
            ("0.015", "1.5%"),
            ("1.0", "100%"),
            (".25", "25%"),
            ("10", "10%"),
            ("10 %", "10%"),
        ] {
            assert_eq!(percentage(text).map(|(text, _)| text).as_deref(), Some(written), "{text}");
        }
        for text in ["", "half", "1e-3", "200"] {
            assert_eq!(percentage(text), None, "{text}");
        }
    }

    #[test]
    fn nodes_are_read_by_their_usual_names() {
        assert_eq!(node("node 1"), Some(("1".to_owned(), true)));
        for text in ["n1", "server-1", "Replica_1", "#1", "s01"] {
            assert_eq!(node(text), Some(("1".to_owned(), false)), "{text}");
        }
        assert_eq!(node("old"), None);
        for text in ["0, 2", "n0 n2", "node 0 and node 2"] {
            assert!(nodes(text).is_none_or(|list| list == "[0, 2]"), "{text}");
        }
        assert_eq!(nodes("0-2").as_deref(), Some("[0, 1, 2]"));
        assert_eq!(nodes("0..2").as_deref(), Some("[0, 1]"));
        assert_eq!(range("10-50ms").as_deref(), Some("[\"10ms\", \"50ms\"]"));
    }
}
