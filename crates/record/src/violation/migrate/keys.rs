//! Translates the keys of predicates that stored violations and signatures quote.
//!
//! Up to simulator version 56, they have `of`, `among` or `at` where a scenario has `nodes`.

use crate::violation::RuleId;

/// Returns a text of a violation of `rule` with today's keys, if it quotes a predicate with an old one.
///
/// A command such as `a,of:b` looks like a key. New signatures pass through here too, so both still agree.
pub(in crate::violation) fn with_current_keys(rule: RuleId, text: &str) -> Option<String> {
    use RuleId::*;
    if !matches!(rule, AssertFailed | UntilTimedOut | AlwaysFailed | StepImpossible) {
        return None;
    }

    let mut current = String::new();
    // The key of each object that is open.
    let mut owners: Vec<&str> = Vec::new();
    for part in text.split_inclusive(['{', ',', '}']) {
        let owner = owners.last().copied().unwrap_or_default();
        match part.split_once(':') {
            Some((key, value)) if means_nodes(owner, key) => current.extend(["nodes:", value]),
            _ => current.push_str(part),
        }

        if let Some(before) = part.strip_suffix('{') {
            owners.push(before.trim_end_matches(':').rsplit([' ', ':']).next().unwrap_or_default());
        } else if part.ends_with('}') {
            owners.pop();
        }
    }
    (current != text).then_some(current)
}

fn means_nodes(predicate: &str, key: &str) -> bool {
    match key {
        "among" => true,
        // These have `nodes` too.
        "of" => !matches!(predicate, "in_config" | "not_in_config"),
        "at" => predicate == "reads",
        _ => false,
    }
}

#[cfg(test)]
mod tests {
    use crate::violation::{Facts, Signature, Violation};
    use sim_core::{Stamp, VirtualTime};

    /// The ends of signatures that version 56 wrote, and the predicates that they have today.
    const STORED: [(&str, &str, &str, &str); 8] = [
        (
            "assert_failed",
            "committed:{command:x,among:[#]}",
            "committed:{command:x,nodes:[#]}",
            r#"# nodes have applied "", expected exactly #"#,
        ),
        (
            "until_timed_out",
            "role:{of:#,is:leader}",
            "role:{nodes:#,is:leader}",
            "node # is follower in term #",
        ),
        ("always_failed", "no_leader:{among:[#]}", "no_leader:{nodes:[#]}", "node # leads term #"),
        (
            "assert_failed",
            "reads:{at:#,at_least:#}",
            "reads:{nodes:#,at_least:#}",
            "# reads match, expected at least #",
        ),
        (
            "assert_failed",
            "not_in_config:{nodes:#,of:#}",
            "not_in_config:{nodes:#,of:#}",
            "node # is in the configuration of node #",
        ),
        (
            "assert_failed",
            "all:[{in_config:{nodes:#,of:#}},{members:{of:#,at:#,voters:[#]}}]",
            "all:[{in_config:{nodes:#,of:#}},{members:{nodes:#,at:#,voters:[#]}}]",
            "the log of node # has no configuration at index #",
        ),
        (
            "assert_failed",
            "not:{durable:{of:all}}",
            "not:{durable:{nodes:all}}",
            r#"this holds: {"":{"":""}}"#,
        ),
        (
            "assert_failed",
            "role:{of:follower #,is:leader}",
            "role:{nodes:follower #,is:leader}",
            "there are only # followers now",
        ),
    ];

    fn failed(predicate: &str, step: &str) -> Violation {
        let facts = Facts::AssertFailed { predicate: predicate.into(), reason: "no".into(), detail: None };
        Violation::of(facts, Stamp { number: 1, at: VirtualTime::ZERO }, None).in_step(step)
    }

    #[test]
    fn a_stored_signature_is_read_with_the_keys_of_today_and_written_as_it_was() {
        for (rule, old, new, reason) in STORED {
            let text = |predicate: &str| format!("expectation: {rule} in steps[#]: {predicate}: {reason}");
            let read = Signature::from(text(old));
            assert_eq!(read.as_str(), text(new));
            assert_eq!(String::from(read), text(old));
        }
    }

    #[test]
    fn a_stored_violation_equals_the_one_with_the_keys_of_today() {
        let stored = failed("durable:{of:all}", "steps[1]");
        assert!(stored.has_same_facts(&failed("durable:{nodes:all}", "steps[1]")));
        assert!(stored.has_same_step(&failed("durable:{nodes:all}", "steps[2]")));
        assert!(!stored.has_same_step(&failed("halted:{nodes:all}", "steps[2]")));
    }

    #[test]
    fn a_command_that_looks_like_an_old_key_matches_its_stored_signature() {
        let found = failed("committed:{command:a,of:b}", "steps[1]").signature();
        let stored = "expectation: assert_failed in steps[#]: committed:{command:a,of:b}: no";
        assert_eq!(Signature::from(stored.to_string()), found);
    }
}
