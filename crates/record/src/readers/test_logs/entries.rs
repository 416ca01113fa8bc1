//! Reads numbers and entries as Go prints them: `{Term:1 CandidateId:2}`, `[{x 1} {Command:y Term:2}]`.

/// An entry of a log: its command and its term.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Entry {
    pub(super) command: Box<str>,
    pub(super) term: u64,
}

/// Returns the number after the first `name`, if it is at most 2^53 - 1.
pub(super) fn number_after(text: &str, name: &str) -> Option<i64> {
    let rest = &text[text.find(name)? + name.len()..];
    let end = rest.char_indices().find(|(offset, c)| !(c.is_ascii_digit() || (*offset == 0 && *c == '-')));
    let number: i64 = rest[..end.map_or(rest.len(), |(offset, _)| offset)].parse().ok()?;
    (number.unsigned_abs() < 1 << 53).then_some(number)
}

/// Returns the same number, unless it is negative.
pub(super) fn count_after(text: &str, name: &str) -> Option<u64> {
    u64::try_from(number_after(text, name)?).ok()
}

/// Returns the entries in the brackets after the last `name`.
pub(super) fn entries_after(text: &str, name: &str) -> Option<Vec<Entry>> {
    let rest = text[text.rfind(name)? + name.len()..].strip_prefix('[')?;

    let mut entries = Vec::new();
    let mut depth = 0_usize;
    let mut begin = 0;
    for (offset, c) in rest.char_indices() {
        match c {
            '{' => {
                depth += 1;
                if depth == 1 {
                    begin = offset + 1;
                }
            }
            '}' => {
                depth = depth.checked_sub(1)?;
                if depth == 0 {
                    entries.push(entry(&rest[begin..offset])?);
                }
            }
            ']' if depth == 0 => return Some(entries),
            ' ' => {}
            _ if depth == 0 => return None,
            _ => {}
        }
    }

    None
}

/// Reads `x 1` or `Command:x Term:1`.
fn entry(text: &str) -> Option<Entry> {
    let (command, term) = text.rsplit_once(' ')?;
    let command = command.strip_prefix("Command:").unwrap_or(command);
    let term = term.strip_prefix("Term:").unwrap_or(term).parse::<u64>().ok()?;
    (term < 1 << 53).then(|| Entry { command: without_field_names(command).into(), term })
}

/// Returns a structure without the names of its fields: Go prints them in messages, but not in logs.
fn without_field_names(command: &str) -> String {
    if !command.starts_with('{') {
        return command.to_string();
    }
    let mut plain = String::new();
    for word in command.split_inclusive(['{', '[', ' ']) {
        let mut rest = word;
        while let Some((name, value)) = rest.split_once(':')
            && name.starts_with(|c: char| c.is_ascii_uppercase())
            && name.bytes().all(|byte| byte.is_ascii_alphanumeric() || byte == b'_')
        {
            rest = value;
        }
        plain += rest;
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn both_forms_of_entries_are_read() {
        let two = ["log=[{x 1} {{a b} 2}]; x", "log=[{Command:x Term:1} {Command:{a b} Term:2}]"];
        for text in two {
            let entries = entries_after(text, "log=").expect("there are entries");
            let shown: Vec<(&str, u64)> = entries.iter().map(|entry| (&*entry.command, entry.term)).collect();
            assert_eq!(shown, [("x", 1), ("{a b}", 2)], "{text}");
        }
        let [logged, sent] = [
            "log=[{{2 a:b http://x  false} 1}]",
            "log=[{Command:{Kind:2 Key:a:b Value:http://x Old: \
            Found:false} Term:1}]",
        ]
        .map(|text| entries_after(text, "log="));
        assert!(logged.is_some() && logged == sent, "{logged:?} {sent:?}");
        assert_eq!(entries_after("log=[]", "log="), Some(Vec::new()));
        for text in ["log=", "log=[", "log=[{x}]", "log=[x]", "log=[{x -1}]", "log=[}]", "lag=[]"] {
            assert_eq!(entries_after(text, "log="), None, "{text}");
        }
    }

    #[test]
    fn numbers_are_read_up_to_what_a_file_may_hold() {
        assert_eq!(number_after("a Term:12 b", "Term:"), Some(12));
        assert_eq!(number_after("Index:-1,", "Index:"), Some(-1));
        assert_eq!(count_after("Index:-1,", "Index:"), None);
        assert_eq!(number_after("Term:9007199254740992", "Term:"), None);
        assert_eq!(number_after("Term:x", "Term:"), None);
    }
}
