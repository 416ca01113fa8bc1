//! Counts situations, to estimate how much a campaign has left untested.
//!
//! A situation is an action of a node together with the circumstances that hold at that moment. Situations
//! are counted like species: many that were seen only once mean that many more were not seen (Böhme, "STADS:
//! Software testing as species discovery", TOSEM 2018).

use seaworthy_checker::cluster_state::{ClusterState, NodeState};
use seaworthy_record::record::{Note, Role};
use serde::{Deserialize, Serialize};
use sim_core::ProcessId;

/// What a node does. Campaign results store situations by position, so a change needs a new `SIM_VERSION`.
const ACTIONS: [&str; 8] = [
    "campaigns",
    "becomes leader",
    "grants a vote",
    "truncates its log",
    "commits as leader",
    "takes a snapshot",
    "installs a snapshot",
    "serves a read",
];

const CIRCUMSTANCES: [&str; 8] = [
    "while two nodes lead",
    "while another node is in a newer term",
    "while another node is down",
    "in a joint configuration",
    "in a configuration that it has not committed",
    "although it is no voter",
    "with a compacted log",
    "after a restart",
];

const COMBINATIONS: usize = 1 << CIRCUMSTANCES.len();
const COUNT: usize = ACTIONS.len() * COMBINATIONS;

/// In how many runs each situation occurred: none, one, two, or more.
#[derive(Clone, Debug, PartialEq, Eq, Default, Serialize, Deserialize)]
#[serde(into = "String", try_from = "String")]
pub struct Situations {
    /// For each 64 situations, those of at least one, two and three runs, as bits. Empty if there are none.
    words: Vec<[u64; 3]>,
}

impl Situations {
    /// Notes an action in a single run. `cluster` already includes its effect.
    #[inline]
    pub fn observe(&mut self, cluster: &ClusterState, process: ProcessId, note: &Note) {
        let action = match note {
            Note::Role { role: Role::Candidate, .. } => 0,
            Note::Role { role: Role::Leader, .. } => 1,
            Note::Vote { candidate, .. } if *candidate != process => 2,
            Note::Truncate { .. } => 3,
            Note::Commit { .. } if cluster.node(process).is_some_and(NodeState::leads) => 4,
            Note::Snapshot(_) => 5,
            Note::Installed(_) => 6,
            Note::ReadReady { .. } => 7,
            _ => return,
        };
        self.observe_action(cluster, process, action);
    }

    #[inline]
    fn observe_action(&mut self, cluster: &ClusterState, process: ProcessId, action: usize) {
        let Some(node) = cluster.node(process) else { return };
        let holding: [bool; CIRCUMSTANCES.len()] = [
            cluster.nodes.iter().filter(|other| other.leads()).count() > 1,
            cluster.nodes.iter().any(|other| other.term > node.term),
            cluster.nodes.iter().any(|other| !other.up),
            node.members.is_joint(),
            node.members_index > node.commit,
            !node.members.is_voter(process),
            node.log.base() > 0,
            node.life > 1,
        ];
        self.set(holding.into_iter().rev().fold(action, |bits, holds| bits << 1 | usize::from(holds)), 1);
    }

    #[inline]
    fn set(&mut self, situation: usize, runs: usize) {
        for level in 0..runs {
            self.words.resize(COUNT / 64, [0; 3]);
            self.words[situation / 64][level] |= 1 << (situation % 64);
        }
    }

    fn runs(&self, situation: usize) -> usize {
        self.words
            .get(situation / 64)
            .into_iter()
            .flatten()
            .filter(|word| *word >> (situation % 64) & 1 == 1)
            .count()
    }

    /// Adds the situations of other runs.
    #[inline]
    pub fn add(&mut self, other: &Self) {
        self.words.resize(self.words.len().max(other.words.len()), [0; 3]);
        for ([one, two, three], added) in self.words.iter_mut().zip(&other.words) {
            *three |= added[2] | (*two & added[0]) | (*one & added[1]);
            *two |= added[1] | (*one & added[0]);
            *one |= added[0];
        }
    }

    /// Returns whether no situation was counted.
    #[must_use]
    pub fn is_empty(&self) -> bool {
        self.words.is_empty()
    }

    /// Returns what these counts, from `runs` independent runs, say about further runs.
    #[must_use]
    pub fn estimate(&self, runs: u64) -> Estimate {
        let [once, twice, more] =
            [1, 2, 3].map(|times| (0..COUNT).filter(|one| self.runs(*one) == times).count() as u64);
        let reached = once + twice + more;
        // Chao2 in its form with bias correction, which is defined without situations of two runs too.
        let unseen = once * once.saturating_sub(1) / (2 * (twice + 1));
        let unseen = (unseen - unseen / runs.max(1)).min(COUNT as u64 - reached);
        let runs_per_new = runs.checked_div(once).map(|runs| runs.max(1));
        Estimate { reached, once, twice, unseen, runs_per_new, never_reached: self.never_reached() }
    }

    /// Names the actions and circumstances that never occurred, and then the pairs of the others that never
    /// met.
    fn never_reached(&self) -> Vec<String> {
        let seen =
            |action: usize| (0..COMBINATIONS).filter(move |bits| self.runs(action * COMBINATIONS + bits) > 0);
        let met: Vec<Option<usize>> =
            (0..ACTIONS.len()).map(|action| seen(action).reduce(|all, bits| all | bits)).collect();
        let ever = met.iter().flatten().fold(0, |all, bits| all | bits);
        let named = |bits: usize| {
            (0..).zip(CIRCUMSTANCES).filter(move |(bit, _)| bits >> bit & 1 == 1).map(|(_, name)| name)
        };
        let mut alone = Vec::new();
        let mut pairs = Vec::new();
        for (action, met) in ACTIONS.into_iter().zip(met) {
            match met {
                None => alone.push(format!("a node {action}")),
                Some(met) => pairs.extend(named(ever & !met).map(|when| format!("a node {action} {when}"))),
            }
        }
        alone.into_iter().chain(named(!ever).map(|when| format!("a node acts {when}"))).chain(pairs).collect()
    }
}

/// What a campaign has reached, and an estimate of what more runs of the same kind would reach.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Estimate {
    /// The number of situations that occurred.
    pub reached: u64,
    /// The number of those that occurred in exactly one run.
    pub once: u64,
    /// The number of those that occurred in exactly two runs.
    pub twice: u64,
    /// How many more can be reached (Chao2). It tends to be too low.
    pub unseen: u64,
    /// The expected number of runs until the next new situation (Good-Turing); none if no situation occurred
    /// only once.
    pub runs_per_new: Option<u64>,
    /// The actions, circumstances and pairs of them that never occurred. Some may be impossible.
    pub never_reached: Vec<String>,
}

/// One hexadecimal digit holds the counts of two situations.
impl From<Situations> for String {
    fn from(all: Situations) -> Self {
        (0..COUNT / 2)
            .map(|at| char::from(b"0123456789abcdef"[all.runs(2 * at) * 4 + all.runs(2 * at + 1)]))
            .collect()
    }
}

impl TryFrom<String> for Situations {
    type Error = String;

    fn try_from(text: String) -> Result<Self, String> {
        let wrong = || format!("expected {} hexadecimal digits", COUNT / 2);
        if text.len() != COUNT / 2 {
            return Err(wrong());
        }
        let mut all = Self::default();
        for (at, digit) in text.chars().enumerate() {
            let both = digit.to_digit(16).ok_or_else(wrong)? as usize;
            all.set(2 * at, both / 4);
            all.set(2 * at + 1, both % 4);
        }
        Ok(all)
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    #[test]
    fn sums_in_any_grouping_equal_plain_counts_and_survive_a_file() {
        let mut stream = RandomStream::new(1, "test", 0);
        let mut counts = vec![0; COUNT];
        let mut groups = vec![Situations::default(); 3];
        for _ in 0..3_000 {
            let mut run = Situations::default();
            let situation = stream.index(COUNT);
            run.set(situation, 1);
            counts[situation] += 1;
            groups[stream.index(3)].add(&run);
        }
        let mut all = Situations::default();
        for group in groups {
            all.add(&String::from(group).try_into().unwrap());
        }
        assert!((0..COUNT).all(|situation| all.runs(situation) == counts[situation].min(3)));
        assert!(
            ["", "0", &"x".repeat(COUNT / 2)]
                .iter()
                .all(|text| Situations::try_from(text.to_string()).is_err())
        );
    }

    #[test]
    fn the_estimate_is_close_if_situations_are_equally_likely() {
        let mut stream = RandomStream::new(2, "test", 0);
        let mut all = Situations::default();
        for _ in 0..1_000 {
            let mut run = Situations::default();
            run.set(stream.index(4 * COMBINATIONS), 1);
            all.add(&run);
        }
        let estimate = all.estimate(1_000);
        assert!(
            estimate.reached < 700 && (900..1_150).contains(&(estimate.reached + estimate.unseen)),
            "{estimate:?}"
        );
        assert_eq!(
            estimate.never_reached,
            ACTIONS[4..].iter().map(|one| format!("a node {one}")).collect::<Vec<_>>()
        );
    }
}
