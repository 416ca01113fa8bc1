//! Keeps the place of a crash in a stripped file in its signature, which has no other numbers.
//!
//! Such a place is the name of the file and an offset, such as `libraft.so.2+0x1a2b`. Stored signatures may
//! have a vaguer place, and then stand for every offset:
//!
//! | the place now | a vaguer place |
//! |---|---|
//! | `store+0x1a2b` | `store+#` |
//! | `libraft.so.2+0x1a2b, called from main.c:#` | `main.c:#` |
//! | any of those, or any place of a signal | `unknown location` |

use super::Facts;
use super::quotes::without_fatal_line;
use sim_core::DeathKind;

/// The place of a death without a stack.
pub const UNKNOWN_LOCATION: &str = "unknown location";

/// What stands between a place in a stripped file and its caller, if that has a name.
pub const CALLED_FROM: &str = ", called from ";

/// What stands between the name of a stripped file and the digits of an offset.
const OFFSET: &str = "+0x";

/// What the message of a death by a signal contains.
const SIGNAL: &str = " was ended by SIG";

/// Puts the offset of a crash back into the `quoted` text of its signature, from which `blank` has removed
/// all numbers.
pub(super) fn restore(facts: &Facts, quoted: String, blank: fn(&str) -> String) -> String {
    let Facts::Panicked { location, death, .. } = facts else { return quoted };
    let (callee, caller) = location.split_at(location.find(CALLED_FROM).unwrap_or(location.len()));
    // The reason for an exit is in its message, and its place is often that of a shell or a logger.
    if !callee.contains(OFFSET) || *death == Some(DeathKind::Exit) {
        return quoted;
    }

    match quoted.strip_suffix(&format!("({})", blank(location))) {
        Some(message) => format!("{message}({callee}{})", blank(caller)),
        None => quoted,
    }
}

/// Returns the signatures of the same death with a vaguer place.
pub(super) fn vaguer(signature: &str, blank: fn(&str) -> String) -> Vec<String> {
    let plain = without_fatal_line(signature);
    let fatal_line = &signature[plain.len()..];
    let Some((message, place)) = message_and_place(plain) else { return Vec::new() };

    let (callee, caller) = place.split_once(CALLED_FROM).unzip();
    let callee = blank(callee.unwrap_or(place));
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

#[cfg(test)]
mod tests {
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
    fn crashes_at_different_offsets_have_different_signatures_but_exits_do_not() {
        let crash = |location| signature(DeathKind::Fatal, FAULT, location);
        let found = crash("libraft.so.2+0x1a2b");
        assert_eq!(found, stored(FAULT, "libraft.so.2+0x1a2b"));
        assert_eq!(Signature::from(found.to_string()).as_str(), found.as_str());
        for other in ["libraft.so.2+0x1a2c", "libuv.so.1+0x1a2b", "unknown location"] {
            assert!(!found.covers(&crash(other)), "{other}");
        }
        assert_eq!(crash("a.so+0x1, called from main.c:7"), crash("a.so+0x1, called from main.c:8"));

        let exit = |location| signature(DeathKind::Exit, "exit with status 1", location);
        assert_eq!(exit("sh+0x10"), exit("sh+0x20"));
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
