//! Each number, character and instant of EDN has one canonical spelling.
//!
//! As in Clojure, integers, floats, decimals and ratios are four kinds, and numbers of two kinds differ.

const NUMBER: &str = "a number such as 7, 7N, 0x1f, 7.5, 7.5M or 1/2";

const CHARACTER_NAMES: [(&str, char); 6] = [
    ("newline", '\n'),
    ("space", ' '),
    ("tab", '\t'),
    ("return", '\r'),
    ("backspace", '\u{8}'),
    ("formfeed", '\u{c}'),
];

/// Returns the canonical spelling of a number, character, keyword or symbol, or what was expected instead.
pub(super) fn canonical(word: &str) -> Result<String, &'static str> {
    if let Some(name) = word.strip_prefix('\\') {
        return character(name).ok_or("a character such as \\a, \\newline or \\u00e9");
    }
    let Some(unsigned) = unsigned(word) else { return Ok(word.to_string()) };

    let size = number(unsigned).ok_or(NUMBER)?;
    let is_zero = ["0", "0.0", "0M"].contains(&size.as_str());
    Ok(if is_zero || !word.starts_with('-') { size } else { format!("-{size}") })
}

/// Returns whether a word begins like a number, but is none: `08`, `1.2.3`, `5e1f` or `12e4567`.
pub(super) fn is_false_number(word: &str) -> bool {
    unsigned(word).is_some_and(|unsigned| number(unsigned).is_none() || is_hash(unsigned))
}

/// Returns whether a word is a hash in hexadecimal whose only letter is an `e`. As floats, some of those are
/// equal. Clojure prints every float with a point, and a person writes only short ones without it: `1e6`.
fn is_hash(word: &str) -> bool {
    const LENGTH_MIN: usize = 6;

    let Some((before, after)) = word.split_once(['e', 'E']) else { return false };
    is_digits(before) && is_digits(after) && (word.len() >= LENGTH_MIN || word.starts_with('0'))
}

/// Returns a word without its sign, if it begins like a number.
fn unsigned(word: &str) -> Option<&str> {
    let unsigned = word.strip_prefix(['+', '-']).unwrap_or(word);
    unsigned.starts_with(|c: char| c.is_ascii_digit()).then_some(unsigned)
}

fn is_digits(text: &str) -> bool {
    !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit())
}

/// Reads digits without a sign.
fn in_radix(digits: &str, radix: u32) -> Option<u128> {
    if digits.starts_with('+') {
        return None;
    }
    u128::from_str_radix(digits, radix).ok()
}

fn character(name: &str) -> Option<String> {
    let mut letters = name.chars();
    let code = match (letters.next()?, letters.as_str()) {
        (only, "") => u128::from(only),
        ('u', digits) if digits.len() == 4 => in_radix(digits, 16)?,
        ('o', digits) if digits.len() <= 3 => in_radix(digits, 8)?,
        _ => u128::from(CHARACTER_NAMES.iter().find(|(known, _)| *known == name)?.1),
    };

    let c = char::from_u32(u32::try_from(code).ok()?)?;
    let is_plain = !c.is_control() && !c.is_whitespace() && c != ',' && c != '"';
    Some(match CHARACTER_NAMES.iter().find(|(_, known)| *known == c) {
        Some((name, _)) => format!("\\{name}"),
        None if is_plain => format!("\\{c}"),
        None => format!("\\u{code:04x}"),
    })
}

/// Spells a number that begins with a digit.
fn number(word: &str) -> Option<String> {
    let whole = word.strip_suffix('N').unwrap_or(word);
    if is_digits(whole) {
        return match whole.strip_prefix('0') {
            None | Some("") => Some(whole.to_string()),
            Some(octal) => Some(in_radix(octal, 8)?.to_string()),
        };
    }
    if let Some(hex) = whole.strip_prefix("0x").or_else(|| whole.strip_prefix("0X")) {
        return Some(in_radix(hex, 16)?.to_string());
    }
    if let Some((radix, digits)) = word.split_once(['r', 'R']) {
        let radix = radix.parse().ok().filter(|radix| (2..=36).contains(radix))?;
        return Some(in_radix(digits, radix)?.to_string());
    }
    if let Some((numerator, denominator)) = word.split_once('/') {
        return ratio(numerator, denominator);
    }
    word.strip_suffix('M').map_or_else(|| float(word), decimal)
}

fn ratio(numerator: &str, denominator: &str) -> Option<String> {
    if !is_digits(numerator) || !is_digits(denominator) || denominator.bytes().all(|digit| digit == b'0') {
        return None;
    }
    let (Ok(above), Ok(below)) = (numerator.parse::<u128>(), denominator.parse::<u128>()) else {
        // Clojure prints ratios in lowest terms, and no person writes one of this size.
        return Some(format!("{numerator}/{denominator}"));
    };

    let mut divisor = below;
    let mut rest = above % below;
    while rest > 0 {
        rest = core::mem::replace(&mut divisor, rest) % rest;
    }
    Some(match below / divisor {
        1 => (above / divisor).to_string(),
        below => format!("{}/{below}", above / divisor),
    })
}

/// Spells a float as Rust does. A number that no float prints keeps its digits, because rounding would make
/// different numbers equal.
#[expect(clippy::disallowed_types, reason = "reading and writing a float is exact on every platform")]
fn float(word: &str) -> Option<String> {
    let rounded = format!("{:?}", word.parse::<f64>().ok()?);
    let exact = decimal(word)?;
    if decimal(&rounded).as_ref() == Some(&exact) {
        return Some(rounded);
    }
    let digits = exact.strip_suffix('M')?;
    Some(if is_digits(digits) { format!("{digits}.0") } else { digits.to_string() })
}

/// Spells a decimal without the zeros at its ends: `1.50M` equals `1.5M`.
fn decimal(word: &str) -> Option<String> {
    let (mantissa, exponent) = word.split_once(['e', 'E']).unwrap_or((word, "0"));
    let (whole, fraction) = mantissa.split_once('.').unwrap_or((mantissa, ""));
    let all = [whole, fraction].concat();
    if !is_digits(&all) {
        return None;
    }

    let significant = all.trim_start_matches('0');
    let digits = significant.trim_end_matches('0');
    // The number of digits before the point.
    let point = i64::from(exponent.parse::<i32>().ok()?) + i64::try_from(significant.len()).ok()?
        - i64::try_from(fraction.len()).ok()?;
    Some(match usize::try_from(point) {
        _ if digits.is_empty() => "0M".to_string(),
        Ok(0) => format!("0.{digits}M"),
        Ok(point) if point < digits.len() => format!("{}.{}M", &digits[..point], &digits[point..]),
        Ok(point @ ..=20) => format!("{digits:0<point$}M"),
        _ => format!("{digits}E{}M", point - i64::try_from(digits.len()).ok()?),
    })
}

/// Returns the canonical key of a map that is written `#:namespace{…}`.
pub(super) fn qualified(namespace: &str, key: &str) -> String {
    let (colon, name) = key.strip_prefix(':').map_or(("", key), |name| (":", name));
    let is_symbol = !["nil", "true", "false"].contains(&key)
        && !key.strip_prefix('-').unwrap_or(key).starts_with(|c: char| c.is_ascii_digit())
        && !key.starts_with(['"', '\\', '#', '[', '{']);
    match name.split_once('/') {
        Some(("_", name)) if is_symbol => format!("{colon}{name}"),
        None if is_symbol => format!("{colon}{namespace}/{name}"),
        _ => key.to_string(),
    }
}

/// Spells the text of an `#inst` in UTC and in milliseconds, or returns `None` if it is no time of RFC 3339.
/// Parts at the end may be missing.
pub(super) fn instant(text: &str) -> Option<String> {
    let (local, offset) = without_offset(text)?;
    let (local, fraction) = local.split_once('.').unwrap_or((local, "0"));
    let mut parts = [0, 1, 1, 0, 0, 0];
    for (index, part) in local.split(['-', 'T', ':']).enumerate() {
        *parts.get_mut(index)? = i32::from(part.parse::<u16>().ok()?);
    }
    let [mut year, mut month, mut day, hour, minute, second] = parts;

    // An offset moves the date by one day at most.
    let minutes = hour * 60 + minute - offset;
    day += minutes.div_euclid(24 * 60);
    if day == 0 {
        year -= i32::from(month == 1);
        month = if month == 1 { 12 } else { month - 1 };
        day = days_in(year, month);
    } else if day > days_in(year, month) {
        year += i32::from(month == 12);
        month = month % 12 + 1;
        day = 1;
    }

    let hour = minutes.rem_euclid(24 * 60) / 60;
    let minute = minutes.rem_euclid(60);
    Some(format!("{year:04}-{month:02}-{day:02}T{hour:02}:{minute:02}:{second:02}.{fraction:0<3.3}Z"))
}

/// Splits a time into its local part and its offset from UTC in minutes.
fn without_offset(text: &str) -> Option<(&str, i32)> {
    let (local, zone) = text.split_at_checked(text.len().saturating_sub("+00:00".len()))?;
    let sign = match zone.as_bytes() {
        [b'+', _, _, b':', _, _] => 1,
        [b'-', _, _, b':', _, _] => -1,
        _ => return Some((text.strip_suffix('Z').unwrap_or(text), 0)),
    };
    let (hours, minutes) = zone[1..].split_once(':')?;
    Some((local, sign * (hours.parse::<i32>().ok()? * 60 + minutes.parse::<i32>().ok()?)))
}

const fn days_in(year: i32, month: i32) -> i32 {
    match month {
        2 if year % 4 == 0 && (year % 100 != 0 || year % 400 == 0) => 29,
        2 => 28,
        4 | 6 | 9 | 11 => 30,
        _ => 31,
    }
}
