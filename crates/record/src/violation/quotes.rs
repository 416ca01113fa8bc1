//! Makes the errors and panics of programs readable in signatures.
//!
//! | the program's text | in a signature |
//! |---|---|
//! | `{"error":"no leader","code":14}` | `{no leader}` |
//! | lines that are joined by `; `, and indented as a stack is | its first line |
//! | `Error: "no log"` at an exit | `Error: 'no log'` |
//! | an error shortly before an exit | it follows [`EARLIER_ERROR`] |
//! | the cause of a general error at an exit | it follows [`FIRST_ERROR`] or [`ROOT_CAUSE`] |
//! | a fatal line that is none of those | it follows the location and [`FATAL_LINE`] |
//! | a random file name without a digit | `#` |
//! | our hint at a page of the manual | nothing |

use super::{RuleId, file_names};
use serde_json::Value;

/// The fields of an error in JSON that say what is wrong.
const MESSAGE_FIELDS: [&str; 6] = ["msg", "message", "description", "error", "err", "reason"];

/// What the engines put between the lines of a message.
const LINE_BREAK: &str = "; ";

/// What stands between the message of an exit and an error that the server has logged shortly before.
pub const EARLIER_ERROR: &str = ", after it logged: ";

/// What stands between an error that says only that the server ends, and the error that it has logged before.
pub const FIRST_ERROR: &str = ", and before that: ";

/// What stands between an error and the last of the causes that it lists.
pub const ROOT_CAUSE: &str = ", whose cause is: ";

/// What stands between the first line of a panic and its other lines. Those hold any data, such as the two
/// sides of an assertion, so a signature leaves them out.
pub const FURTHER_LINES: &str = "; further lines: ";

/// What stands before the line of a server's log that says why it dies, if the message lacks that line. A
/// signature has it last, so all before it is a signature too, which covers any such line.
pub const FATAL_LINE: &str = ", with the fatal line: ";

/// What ends the message of a child process's death if a new process has survived the same events.
pub const NOT_AGAIN: &str = ", but not again in a new process";

/// How a hint at a page of the manual begins. It ends with a backquote.
const HINTS: [&str; 2] = ["; see `seaworthy manual ", "; see `seaworthy-go manual "];

/// Returns a signature without its hints at the manual, so that renaming a page changes no signature.
pub(super) fn without_hints(signature: String) -> String {
    HINTS.iter().fold(signature, |signature, hint| {
        let mut parts = signature.split(hint);
        let before = parts.next().unwrap_or_default();
        let rests = parts.map(|part| part.split_once('`').map_or("", |(_, after)| after));
        core::iter::once(before).chain(rests).collect()
    })
}

/// Returns a message or a signature without [`FATAL_LINE`] and what follows it.
pub(super) fn without_fatal_line(text: &str) -> &str {
    text.split_once(FATAL_LINE).map_or(text, |(before, _)| before)
}

/// Returns the message of a panic without what follows [`FURTHER_LINES`] or [`FATAL_LINE`].
pub(super) fn first_line(message: &str) -> &str {
    let message = without_fatal_line(message);
    message.split_once(FURTHER_LINES).map_or(message, |(first, _)| first)
}

/// Returns whether violations of a rule quote the words of a program.
const fn quotes_program(rule: RuleId) -> bool {
    use RuleId::*;
    matches!(
        rule,
        Panicked
            | CannotStart
            | NoFirstWrite
            | NoService
            | NotRestarted
            | NoQuorumService
            | PartialQuorumService
            | Stuck
            | OperationFails
            | WatchSilent
    )
}

/// Replaces the first object of JSON in a text by its messages, which `blank` rids of all that varies.
pub(super) fn with_plain_json(rule: RuleId, text: &str, blank: fn(&str) -> String) -> Option<String> {
    if !quotes_program(rule) {
        return None;
    }

    let (before, rest) = text.split_at(text.find('{')?);
    let mut values = serde_json::Deserializer::from_str(rest).into_iter::<Value>();
    let found = messages(&values.next()?.ok()?);
    if found.is_empty() {
        return None;
    }

    // The signature must not take these characters for its own quotes, braces and lines.
    let message = blank(&found.join(": ")).replace('"', "'").replace(';', ",").replace(['{', '}'], "");
    let message = Vec::from_iter(message.split_whitespace()).join(" ");
    Some(format!("{before}{{{message}}}{}", &rest[values.byte_offset()..]))
}

fn messages(value: &Value) -> Vec<String> {
    match value {
        Value::String(text) if !text.is_empty() => vec![text.clone()],
        Value::Object(fields) => {
            MESSAGE_FIELDS.iter().filter_map(|name| fields.get(*name)).flat_map(messages).collect()
        }
        _ => Vec::new(),
    }
}

/// Returns a signature without a stack and without random file names, if it has any. The result depends only
/// on the text, so a stored signature takes the same form.
pub(super) fn shortened(rule: RuleId, signature: &str) -> Option<String> {
    if !quotes_program(rule) {
        return None;
    }
    let short = file_names::without_random(with_first_line(rule, signature).as_deref().unwrap_or(signature));
    (short != signature).then_some(short)
}

/// Returns a signature without the further lines of its message, if those have a stack. A panic
/// keeps its location.
fn with_first_line(rule: RuleId, signature: &str) -> Option<String> {
    let (first, rest) = signature.split_once(LINE_BREAK)?;
    if !rest.contains('\t') {
        return None;
    }

    let has_location = rule == RuleId::Panicked && rest.ends_with(')');
    let location = match rest.rfind(" (") {
        Some(start) if has_location => &rest[start..],
        _ => "",
    };
    Some(format!("{first}{location}"))
}

#[cfg(test)]
mod tests {
    use crate::violation::kind::Kind;
    use crate::violation::{FATAL_LINE, Facts, Signature, Violation};
    use sim_core::{DeathKind, ProcessId, Span, Stamp, VirtualTime};

    fn of_panic(message: &str) -> Signature {
        let facts = Facts::Panicked { message: message.into(), location: "db.go:60".into(), death: None };
        Kind::of(&facts, None).signature()
    }

    fn of_outage(error: &str) -> Signature {
        let facts = Facts::NoService { within: Span::from_secs(60), error: error.into(), operation: None };
        Kind::of(&facts, None).signature()
    }

    #[test]
    fn a_panic_of_several_lines_has_its_first_line_and_equals_its_stored_signature() {
        let signature = of_panic("panic: bad chunk 7; -- stack trace:; | tan.open; | \t/tan/db.go:12");
        assert_eq!(signature.as_str(), "no_panic: panicked: panic: bad chunk # (db.go:#)");

        let stored =
            "no_panic: panicked: panic: bad chunk #; -- stack trace:; | tan.open; | \t/tan/db.go:# (db.go:#)";
        let read = Signature::from(stored.to_string());
        assert_eq!(read, signature);
        assert_eq!(String::from(read), stored);

        assert_eq!(of_panic("no log; giving up").as_str(), "no_panic: panicked: no log; giving up (db.go:#)");
        let long =
            |end: &str| of_panic(&format!("assertion failed; left: {}; right: {end}", "a ".repeat(200)));
        assert_ne!(long("b"), long("c"));
    }

    #[test]
    fn an_error_in_json_has_its_message_and_matches_its_stored_signature() {
        let signature = of_outage(r#"503 {"code":14,"error":{"description":"stream \"a\" has 0 peers"}}."#);
        assert_eq!(signature.as_str(), "convergence: no_service: # {stream '' has # peers}.");

        let stored = |text: &str| Signature::from(format!("convergence: no_service: {text}"));
        assert!(stored(r#"# {"":#,"":{"":""a\""}}."#).covers(&signature));
        assert!(!stored(r#"HTTP # {"":#}."#).covers(&signature));
        assert!(!of_outage(r#"503 {"error":"no leader"}."#).covers(&signature));

        assert_eq!(of_outage(r#"{"key":"a"}"#).as_str(), r#"convergence: no_service: {"":""}"#);
        assert_eq!(of_outage(r#"{"error":"cut"#).as_str(), r#"convergence: no_service: {"":""#);
    }

    #[test]
    fn a_random_file_name_has_one_signature_with_and_without_a_digit() {
        for (random, stored, other) in [
            (".tmpabcdef", ".tmpabcdef", ".tmpA1cdef"),
            ("/data/S-R3F-xKqPbzWa/meta.inf", "/data/S-#-xKqPbzWa/meta.inf", "/data/S-R3F-xKq7bzWa/meta.inf"),
            ("/data/snap.QzrTbk", "/data/snap.QzrTbk", "/data/snap.Qzr4bk"),
            ("019a-beef-7abc-acdc-01", "#-beef-#-acdc-#", "019a-b3ef-7abc-8cdc-01"),
        ] {
            let signature = of_panic(&format!("no file {other}"));
            assert_eq!(of_panic(&format!("no file {random}")), signature);

            let stored = format!("no_panic: panicked: no file {stored} (db.go:#)");
            let read = Signature::from(stored.clone());
            assert_eq!(read, signature);
            assert_eq!(String::from(read), stored);
        }

        for name in
            ["/RocksDB/MANIFEST", "/tmp/raftLog.tmp", "core/FSMCallerImpl.java", "getMsgById", "dead-end"]
        {
            assert!(of_panic(name).as_str().contains(name), "{name}");
        }
    }

    #[test]
    fn the_further_lines_of_a_panic_are_no_part_of_its_signature() {
        assert_eq!(of_panic("panic: no; log; further lines: left: Leader"), of_panic("panic: no; log"));
    }

    #[test]
    fn a_fatal_line_tells_exits_apart_and_still_matches_what_was_stored_without_it() {
        let exit = |message: String| {
            let facts =
                Facts::Panicked { message, location: "db.go:60".into(), death: Some(DeathKind::Exit) };
            Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, Some(ProcessId(0)))
        };

        for last_line in ["", ": ==> Starting", ": an \"open quote", ": a; \tb"] {
            let stored = exit(format!("exit with status 1{last_line}"));
            let [found, other] = ["no log 7 in /a/.tmpabcdef", "no vote"]
                .map(|line| exit(format!("exit with status 1{last_line}{FATAL_LINE}{line}")));
            let signature = found.signature();

            assert_eq!(other.headline(), "Node 0 exited with status 1: no vote (db.go:60)");
            assert!(signature.as_str().ends_with("fatal line: no log # in /a/#"), "{signature}");
            assert_eq!(Signature::from(signature.to_string()), signature);
            assert!(stored.signature().covers(&signature) && found.has_same_facts(&stored));
            assert!(!other.signature().covers(&signature) && !found.has_same_facts(&other));
            assert!(!signature.covers(&stored.signature()));
            assert_eq!(signature.without_fatal_line(), stored.signature());
            assert!(!exit("exit with status 1: bye".into()).signature().covers(&signature));
        }
    }
}
