//! Shows the two states of a program's own state machine that differ.

use crate::records::Records;
use seaworthy_record::record::ProgramNote;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{RuleId, Violation};

/// The characters that are shown at each end of a state, and around its first difference.
const END: usize = 90;
const AROUND: usize = 40;

/// Returns a line for each state, if the violation is about them.
pub(crate) fn lines(run: Records<'_>, violation: &Violation) -> Vec<String> {
    let earlier = run.up_to(violation.record).iter().rev();
    let mut instant = earlier.take_while(|(stamp, _)| stamp.at == violation.at);
    let found = instant.find_map(|(_, record)| match ProgramNote::of(record)? {
        (node, ProgramNote::States(texts)) if violation.node == Some(node) => Some((node, texts)),
        _ => None,
    });
    let is_about_states = matches!(violation.rule_id(), Some(RuleId::StatesDiffer | RuleId::SnapshotState));
    if !is_about_states {
        return Vec::new();
    }
    let Some((node, texts)) = found else { return Vec::new() };

    let shared =
        texts.own.chars().zip(texts.of_other.chars()).take_while(|(one, other)| one == other).count();
    if texts.own == texts.of_other {
        return vec!["The two states are long, and differ only in their middle.".to_string()];
    }
    let line = |node, text: &str| format!("The state of node {node}: {}", escaped(&excerpt(text, shared)));
    vec![line(node, &texts.own), line(texts.other, &texts.of_other)]
}

/// Returns both ends of a text, and the part around the character at `position`.
fn excerpt(text: &str, position: usize) -> String {
    let tail = text.chars().count().saturating_sub(END);
    let is_shown = |index: usize| index < END || index >= tail || index.abs_diff(position) <= AROUND;
    let mut shown = String::new();
    for (index, letter) in text.chars().enumerate() {
        if is_shown(index) {
            shown.push(letter);
        } else if is_shown(index - 1) {
            shown.push_str("...");
        }
    }
    shown
}

#[test]
fn a_long_state_shows_its_ends_and_its_difference() {
    assert_eq!(excerpt("größe", 2), "größe");

    let long = ["é".repeat(500), "!".into(), "z".repeat(500)].concat();
    let [head, before, after, tail] =
        [("é", 90), ("é", 40), ("z", 40), ("z", 90)].map(|(it, n)| it.repeat(n));
    assert_eq!(excerpt(&long, 500), format!("{head}...{before}!{after}...{tail}"));
}
