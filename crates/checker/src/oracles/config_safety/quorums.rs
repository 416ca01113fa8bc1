//! Compares the quorums of two configurations.

use seaworthy_record::record::Members;

/// Returns whether two configurations differ at most in their learners.
pub(super) fn has_same_voters(one: &Members, other: &Members) -> bool {
    one.voters == other.voters && one.outgoing == other.outgoing
}

/// Returns whether every quorum of `after` is one of `before` too: only learners change, or `after` is joint
/// with `before`.
pub(in crate::oracles) fn keeps_quorums(before: &Members, after: &Members) -> bool {
    has_same_voters(before, after)
        || (!before.is_joint() && after.is_joint() && after.outgoing == before.voters)
}

/// Returns the number of voters of `one` that `other` lacks.
fn lacking(one: &Members, other: &Members) -> usize {
    one.voters.iter().filter(|voter| !other.voters.contains(voter)).count()
}

/// Returns whether all quorums of one configuration overlap those of the other, by the rules for changes.
pub(super) fn overlap(before: &Members, after: &Members) -> bool {
    if after.voters.is_empty() {
        return false;
    }
    match (before.is_joint(), after.is_joint()) {
        (false, false) => lacking(before, after) + lacking(after, before) <= 1,
        (false, true) => after.outgoing == before.voters,
        (true, false) => after.voters == before.voters,
        (true, true) => false,
    }
}

/// Returns whether the quorums overlap although the change follows no such rule.
pub(super) fn overlap_anyway(before: &Members, after: &Members) -> bool {
    if before.is_joint() || after.is_joint() || after.voters.is_empty() {
        return !after.voters.is_empty() && has_same_voters(before, after);
    }
    // The shared voters that a majority needs, after it has taken all the others.
    let needs =
        |one: &Members, other: &Members| (one.voters.len() / 2 + 1).saturating_sub(lacking(one, other));
    needs(before, after) + needs(after, before) > before.voters.len() - lacking(before, after)
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::ProcessId;

    #[test]
    fn quorums_overlap_unless_some_set_is_one_quorum_and_the_rest_the_other() {
        let has = |set: u8, node: ProcessId| set >> node.0 & 1 == 1;
        let members = |set| Members {
            voters: ProcessId::all(6).filter(|node| has(set, *node)).collect(),
            ..Members::default()
        };
        for (before, after) in
            (1..64).flat_map(|one| (1..64).map(move |other| (members(one), members(other))))
        {
            let splits =
                |side| before.is_quorum(|node| has(side, node)) && after.is_quorum(|node| !has(side, node));
            assert_eq!(overlap_anyway(&before, &after), !(0..64).any(splits), "{before:?}, {after:?}");
        }
    }
}
