//! Keeps the place of a crash in a stripped file in its signature, which has no other numbers.
//!
//! Such a place is the name of the file and an offset, such as `libraft.so.2+0x1a2b`.

use super::Facts;
use sim_core::DeathKind;

/// The place of a death without a stack.
pub const UNKNOWN_LOCATION: &str = "unknown location";

/// What stands between a place in a stripped file and its caller, if that has a name.
pub const CALLED_FROM: &str = ", called from ";

/// What stands between the name of a stripped file and the digits of an offset.
const OFFSET: &str = "+0x";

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

#[cfg(test)]
mod tests {
    use crate::violation::{Facts, Signature, Violation};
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
}
