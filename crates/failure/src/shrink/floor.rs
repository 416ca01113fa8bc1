//! The limits below which a smaller scenario would fail for another reason.
//!
//! For example, a Go program may not be written for two voters. A candidate with two could then fail with the
//! same signature and show nothing about the bug, so it does not run.

use seaworthy_node::Abilities;
use seaworthy_scenario::Scenario;

/// What a candidate must keep, so that its failure means the same.
#[derive(Clone, Copy, Debug)]
pub(super) struct Floor {
    voters: Option<usize>,
    /// If the timeout of calls is too short, no call can succeed.
    call_timeout_percent: Option<u64>,
}

impl Floor {
    pub(super) fn of(scenario: &Scenario, abilities: Abilities) -> Self {
        Self {
            voters: abilities.needs_three_voters.then(|| voters(scenario).min(3)),
            call_timeout_percent: abilities.makes_calls.then(|| call_timeout_percent(scenario)),
        }
    }

    pub(super) fn is_kept_by(self, candidate: &Scenario) -> bool {
        self.voters.is_none_or(|min| voters(candidate) >= min)
            && self.call_timeout_percent.is_none_or(|min| call_timeout_percent(candidate) >= min)
    }
}

fn voters(scenario: &Scenario) -> usize {
    scenario.members.as_ref().map_or_else(|| scenario.nodes.into(), |members| members.voters.len())
}

/// Returns the timeout of calls in percent of the shortest election timeout, and at most 100.
fn call_timeout_percent(scenario: &Scenario) -> u64 {
    let election = scenario.raft.election_timeout.0;
    let call = scenario.program.call_timeout.map_or(election, |call| call.min(election));
    call.nanos() * 100 / election.nanos().max(1)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_candidate_keeps_three_voters_and_time_for_its_calls() {
        let scenario =
            |fields: &str| Scenario::parse("floor", &format!(r#"{{ "name": "floor", {fields} }}"#)).unwrap();
        let fast = r#""raft": { "heartbeat": "5ms", "election_timeout": ["20ms", "40ms"] }"#;
        let short = r#""program": { "call_timeout": "10ms" }"#;

        let mut abilities = Abilities::default();
        abilities.needs_three_voters = true;
        abilities.makes_calls = true;

        let floor = Floor::of(&scenario(&format!(r#""nodes": 5, {fast}, {short}"#)), abilities);
        for (fields, is_kept) in [
            (r#""nodes": 3"#, true),
            (r#""nodes": 2"#, false),
            (r#""nodes": 4, "members": { "voters": [0, 1] }"#, false),
            (format!(r#""nodes": 3, {fast}, {short}"#).as_str(), true),
            (format!(r#""nodes": 3, {short}"#).as_str(), false),
        ] {
            assert_eq!(floor.is_kept_by(&scenario(fields)), is_kept, "{fields}");
        }
        assert!(Floor::of(&scenario(r#""nodes": 2"#), abilities).is_kept_by(&scenario(r#""nodes": 2"#)));
    }

    #[test]
    fn a_node_that_only_makes_calls_can_lose_voters() {
        let mut abilities = Abilities::default();
        abilities.makes_calls = true;
        let floor = Floor::of(&Scenario::new("floor", 5), abilities);

        let mut candidate = Scenario::new("floor", 1);
        assert!(floor.is_kept_by(&candidate));
        candidate.program.call_timeout = Some(sim_core::Span::from_millis(1));
        assert!(!floor.is_kept_by(&candidate));
    }
}
