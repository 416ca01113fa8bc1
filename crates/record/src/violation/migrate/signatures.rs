//! Translates the signatures of earlier versions, and matches those that say less than today's.
//!
//! These are translated:
//!
//! | stored | today |
//! |---|---|
//! | the sentence of the violation | its rule |
//! | a message with its stack | its first line |
//! | a random file name without a digit | `#` |
//! | "table" and "whole server" in our own messages | see [`PHRASES`] |
//! | a hint at a page of the manual | nothing |
//!
//! These stand for several of today's:
//!
//! | stored | today |
//! |---|---|
//! | `{"":"","":#}` | `{no leader}` |
//! | `Error: ""` at an exit | `Error: 'no log'` |
//! | an exit without its reason, or without the cause of that | [`EARLIER_ERROR`], [`FIRST_ERROR`], [`ROOT_CAUSE`] |
//! | a death without its fatal line | [`FATAL_LINE`] |
//! | an exit with a fatal line in a format such as that of glog | that line among the errors before the exit |
//! | `store+#` | `store+0x1a2b` |
//! | `main.c:#` | `libraft.so.2+0x1a2b, called from main.c:#` |
//! | `unknown location` | either of those places, or any place of a signal |
//! | a rule without an anomaly | the rule with any |
//! | a revision that went back | also the old values in such answers |

use super::keys::with_current_keys;
use super::texts::kind_of_signature;
use crate::raft::Stream;
use crate::violation::kind::{without_numbers, word};
use crate::violation::offsets::{CALLED_FROM, UNKNOWN_LOCATION};
use crate::violation::quotes::{
    EARLIER_ERROR, FATAL_LINE, FIRST_ERROR, ROOT_CAUSE, shortened, without_fatal_line,
};
use crate::violation::{Anomaly, RuleId};

/// What the message of a death by a signal contains.
const SIGNAL: &str = " was ended by SIG";

/// The earlier words of our own messages that signatures quote, and today's.
const PHRASES: [(&str, &str); 11] = [
    ("no_verdict: table: ", "no_verdict: server_configuration: "),
    ("raise `disk` in its table", "raise `disk` in the server configuration"),
    ("raise `memory` in its table", "raise `memory` in the server configuration"),
    ("the table's `files` and `folders`", "`files` and `folders` of the server configuration"),
    ("the table's `after_start`", "the hook `after_start`"),
    ("the table's `setup`", "the hook `setup`"),
    ("the table of the node's role", "the server configuration of the node's role"),
    ("the `roles` of the server's table", "the `roles` of the server configuration"),
    ("is a whole server, which", "is a server, which"),
    ("is no whole server", "is not a server"),
    ("Go programs and whole servers", "Go programs and servers"),
];

/// Replaces the earlier words of our own messages in a signature.
pub(in crate::violation) fn in_current_words(mut signature: String) -> String {
    for (earlier, current) in PHRASES {
        if signature.contains(earlier) {
            signature = signature.replace(earlier, current);
        }
    }
    signature
}

/// Returns today's form of a `stored` signature, if it has another. `rule` is the one that it names.
pub(in crate::violation) fn current_signature(rule: Option<RuleId>, stored: &str) -> Option<String> {
    match rule {
        Some(rule) => shortened(rule, stored).or_else(|| with_current_keys(rule, stored)),
        None => kind_of_signature(stored).map(|kind| kind.signature().to_string()),
    }
}

/// Returns whether a `stored` signature is one that was `found`, without some of its details.
pub(in crate::violation) fn stands_for(stored: &str, found: &str) -> bool {
    stands_for_at_same_place(stored, found)
        || with_vaguer_places(found).iter().any(|vaguer| stands_for_at_same_place(stored, vaguer))
}

fn stands_for_at_same_place(stored: &str, found: &str) -> bool {
    let plain = without_fatal_line(found);
    stored == found
        || refines(found, stored)
        || differ_only_in_json(stored, plain)
        || differ_only_in_reason(stored, plain)
        || has_fatal_line_as_reason(stored, found)
}

/// Returns whether the fatal line of a `stored` exit is among the reasons of the same exit that was `found`.
/// Earlier versions knew fewer formats of a level when they looked for those reasons.
fn has_fatal_line_as_reason(stored: &str, found: &str) -> bool {
    let Some((exit, line)) = stored.split_once(FATAL_LINE) else { return false };
    let plain = without_fatal_line(found);
    exit != plain && differ_only_in_reason(exit, plain) && found.contains(line)
}

/// Returns whether a signature that was `found` adds only an anomaly or a fatal line to a `stored` one.
pub(in crate::violation) fn refines(found: &str, stored: &str) -> bool {
    let adds_line = found.split_once(FATAL_LINE).is_some_and(|(rest, _)| rest == stored);
    adds_line || covers_anomaly(stored, found)
}

/// Returns whether an `earlier` signature has an object without its texts where `now` has its messages.
fn differ_only_in_json(earlier: &str, now: &str) -> bool {
    fn parts(text: &str) -> Option<(&str, &str, &str)> {
        let (before, rest) = text.split_once('{')?;
        let (inside, after) = rest.rsplit_once('}')?;
        Some((before, inside, after))
    }

    let Some((before, inside, after)) = parts(earlier) else { return false };
    let Some((own_before, own_inside, own_after)) = parts(now) else { return false };
    let is_blank = |inside: &str| inside.trim_start().starts_with("\"\"");
    is_blank(inside) && !is_blank(own_inside) && before == own_before && after == own_after
}

/// Returns whether an `earlier` signature is that of the same exit, with less of the reason than `now`.
fn differ_only_in_reason(earlier: &str, now: &str) -> bool {
    fn parts(signature: &str) -> Option<(&str, &str)> {
        let (reason, location) =
            signature.strip_prefix("no_panic: panicked: exit with status #")?.rsplit_once(" (")?;
        Some((reason.trim_start_matches(": "), location))
    }

    let Some(((earlier, location), (now, own_location))) = parts(earlier).zip(parts(now)) else {
        return false;
    };
    let is_meant = |part: &str| match part.strip_prefix("Error: '").and_then(|rest| rest.strip_suffix('\'')) {
        Some(text) => earlier.strip_prefix("Error: ").is_some_and(|own| own == text || own.starts_with('"')),
        None => part == earlier,
    };
    let cause = [FIRST_ERROR, ROOT_CAUSE].into_iter().find_map(|marker| now.rfind(marker));
    let now = &now[..cause.unwrap_or(now.len())];
    location == own_location && (now == earlier || now.split(EARLIER_ERROR).any(is_meant))
}

/// Returns the signatures of the same death with a vaguer place.
fn with_vaguer_places(signature: &str) -> Vec<String> {
    let plain = without_fatal_line(signature);
    let fatal_line = &signature[plain.len()..];
    let Some((message, place)) = message_and_place(plain) else { return Vec::new() };

    let (callee, caller) = place.split_once(CALLED_FROM).unzip();
    let callee = without_numbers(callee.unwrap_or(place));
    let places = if callee.ends_with("+#") {
        vec![UNKNOWN_LOCATION, &callee]
    } else {
        Vec::from_iter(message.contains(SIGNAL).then_some(UNKNOWN_LOCATION))
    };
    places.into_iter().chain(caller).map(|place| format!("{message} ({place}){fatal_line}")).collect()
}

fn message_and_place(signature: &str) -> Option<(&str, &str)> {
    let text = signature.strip_suffix(')').filter(|text| text.starts_with("no_panic: panicked: "))?;
    // The name of a caller may contain parentheses.
    let start = text[..text.rfind(CALLED_FROM).unwrap_or(text.len())].rfind(" (")?;
    Some((&text[..start], &text[start + " (".len()..]))
}

/// Returns whether a `stored` signature stands for one that names an anomaly.
///
/// A signature without an anomaly stands for all of its rule. One of a revision that went back also stands
/// for the old values in such answers.
fn covers_anomaly(stored: &str, found: &str) -> bool {
    let Some((rest, anomaly)) = split_anomaly(found) else { return false };
    let rule = RuleId::PositionWentBack;
    let went_back = format!("{}: {rule} {}", rule.property(), word(&Stream::Keys));
    let is_of_revision = stored == went_back || split_anomaly(stored) == Some((&went_back, anomaly));

    stored == rest
        || (stored == RuleId::NotLinearizable.property().name() && is_of_order(rest))
        || (is_of_revision && is_old_value(found))
}

/// Returns whether a signature is that of a read which has missed a write that is not known to be lost.
pub(in crate::violation) fn is_old_value(signature: &str) -> bool {
    let Some((rest, anomaly)) = split_anomaly(signature) else { return false };
    matches!(anomaly, Anomaly::StaleRead | Anomaly::MissingWrite) && is_of_order(rest)
}

fn is_of_order(text: &str) -> bool {
    let rule = RuleId::NotLinearizable;
    text.split_once(": ") == Some((rule.property().name(), rule.name()))
}

/// Splits the anomaly off the end of a signature. One that quotes a text has none.
fn split_anomaly(signature: &str) -> Option<(&str, Anomaly)> {
    if signature.matches(": ").count() > 1 {
        return None;
    }
    let (rest, name) = signature.rsplit_once(' ')?;
    Some((rest, serde_json::from_value(name.into()).ok()?))
}

#[cfg(test)]
mod tests {
    use super::covers_anomaly;
    use crate::violation::{FATAL_LINE, Facts, Signature, Violation};
    use sim_core::{DeathKind, ProcessId, Stamp, VirtualTime};

    const FAULT: &str = "the program was ended by SIGSEGV";

    fn signature(kind: DeathKind, message: &str, location: &str) -> Signature {
        let facts = Facts::Panicked { message: message.into(), location: location.into(), death: Some(kind) };
        Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, Some(ProcessId(0))).signature()
    }

    fn stored(message: &str, place: &str) -> Signature {
        Signature::from(format!("no_panic: panicked: {message} ({place})"))
    }

    #[test]
    fn the_stored_signature_of_an_exit_covers_just_the_exits_that_it_once_covered() {
        for (stored, now, is_covered) in [
            (" (db.go:#)", ", after it logged: no log (torn)", true),
            (": INFO bye (db.go:#)", ": INFO bye, after it logged: no log", true),
            (r#": Error: "" (db.go:#)"#, ": Error: 'no log'", true),
            (": no log (db.go:#)", ": INFO bye, after it logged: no log", true),
            (": Error: no log (db.go:#)", ": Error: 'no log'", true),
            (": Error: no start (db.go:#)", ": Error: no start, whose cause is: no log", true),
            (": a, after it logged: b (db.go:#)", ": a, after it logged: b, and before that: no log", true),
            (": bye, and before that: no vote (db.go:#)", ": bye, and before that: no log", false),
            (" (main.go:#)", ", after it logged: no log", false),
            (" (db.go:#)", ": no log", false),
            (" (db.go:#)", ": INFO bye, after it logged: no log", false),
            (r#": Error: "" (db.go:#)"#, ": Error: NoLog", false),
            (", after it logged: no vote (db.go:#)", ", after it logged: no log", false),
        ] {
            let stored = Signature::from(format!("no_panic: panicked: exit with status #{stored}"));
            let found = signature(DeathKind::Exit, &format!("exit with status 1{now}"), "db.go:60");
            assert_eq!(stored.covers(&found), is_covered, "{stored} and {found}");
        }
    }

    #[test]
    fn a_signature_covers_its_own_anomaly_and_an_old_one_covers_all_of_its_rule() {
        let stale = "linearizability: not_linearizable stale_read";
        let lost = "linearizability: not_linearizable lost_write";
        let went_back = "stream_consistency: position_went_back keys";
        let stale_revision = &format!("{went_back} stale_read");
        let lost_revision = &format!("{went_back} lost_write");

        let cases = [
            ("linearizability", [true, true, false, false]),
            (went_back, [true, false, true, true]),
            (stale_revision, [true, false, true, false]),
            (lost_revision, [false, false, false, true]),
            (stale, [true, false, false, false]),
            (lost, [false, true, false, false]),
        ];
        for (stored, expected) in cases {
            let all = [stale, lost, stale_revision, lost_revision];
            assert_eq!(
                all.map(|found| stored == found || covers_anomaly(stored, found)),
                expected,
                "{stored}"
            );
        }

        assert!(covers_anomaly(
            "stream_consistency: entry_lost",
            "stream_consistency: entry_lost lost_write"
        ));
        assert!(!covers_anomaly(went_back, &format!("{went_back} write")));
        assert!(!covers_anomaly(
            "expectation: client_assertion: no",
            "expectation: client_assertion: no stale_read"
        ));
    }

    #[test]
    fn a_stored_signature_with_a_vaguer_place_covers_every_offset() {
        for (place, location, is_covered) in [
            ("unknown location", "libraft.so.2+0x1a2b", true),
            ("unknown location", "replication.c:7", true),
            ("#+#", "libraft.so.2+0x1a2b", true),
            ("store+#", "store+0x1a2b", true),
            ("store+#", "store+0x1a2b, called from append", true),
            ("main.c:#", "libraft.so.2+0x1a2b, called from main.c:7", true),
            ("(*Log).append", "libraft.so.2+0x1a2b, called from (*Log).append", true),
            ("store+#", "other+0x1a2b", false),
            ("main.c:#", "libraft.so.2+0x1a2b", false),
            ("main.c:#", "libraft.so.2+0x1a2b, called from log.c:7", false),
        ] {
            for end in [String::new(), format!("{FATAL_LINE}no log")] {
                let found = signature(DeathKind::Fatal, &format!("{FAULT}{end}"), location);
                let with_line = Signature::from(format!("{}{end}", stored(FAULT, place)));
                assert_eq!(stored(FAULT, place).covers(&found), is_covered, "{place} and {found}");
                assert_eq!(with_line.covers(&found), is_covered, "{with_line} and {found}");
            }
        }

        let unknown = stored("panic: no log", "unknown location");
        assert!(unknown.covers(&signature(DeathKind::Panic, "panic: no log", "store+0x10")));
        assert!(!unknown.covers(&signature(DeathKind::Panic, "panic: no vote", "store+0x10")));
        assert!(!unknown.covers(&signature(DeathKind::Panic, "panic: no log", "db.go:60")));
    }
}
