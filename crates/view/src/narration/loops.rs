//! Finds the loop of a cluster that makes no progress.
//!
//! Timeouts and latencies are random, so no two rounds are equal. Events are *alike* if the same process acts
//! for the same cause, and their records have the same shapes. The loop consists of the events that are
//! frequent in the second half of the wait.

use super::sentences::{Cause, Sentence};
use sim_core::VirtualTime;
use sim_core::small_map::{SmallMap, SmallSet};

/// A wait with fewer events is shown in full.
const WAIT_MIN: usize = 60;

/// The most events of a round.
const ROUND_MAX: usize = 20;

/// An event is frequent if the most frequent one occurs at most this many times as often.
const RARER_MAX: usize = 4;

/// The events that repeat at the end of a run.
pub(super) struct Loop {
    /// The indexes of the sentences of one round; at least one.
    pub(super) round: Vec<usize>,
    /// The first record of that round.
    pub(super) begin: u64,
    /// The first record of the second half of the wait.
    pub(super) second_half: u64,
}

impl Loop {
    /// Looks for a loop between the last step and `end`.
    pub(super) fn find(sentences: &[Sentence], end: VirtualTime) -> Option<Self> {
        let start = last_step(sentences, end).map_or(0, |step| step + 1);
        let wait = &sentences[start..];
        if wait.len() < WAIT_MIN {
            return None;
        }
        let kinds = kinds(wait);
        let half = wait.len() / 2;
        let frequent = |routine: bool| {
            frequent((half..wait.len()).filter(|at| wait[*at].is_routine == routine).map(|at| kinds[at]))
        };
        // Heartbeats belong to the round only if nothing else repeats.
        let mut missing = frequent(false);
        let is_idle = missing.is_empty();
        if is_idle {
            missing = frequent(true);
        }
        let recurring = SmallSet::from_iter(kinds[half..].iter().copied());
        let is_in_loop =
            |at: &usize| kinds[*at..*at + WAIT_MIN / 2].iter().all(|kind| recurring.contains(kind));
        let starts = || (0..=half).filter(|at| missing.contains(&kinds[*at])).filter(is_in_loop);
        let first = starts().find(|at| wait[*at].cause == Cause::Timer).or_else(|| starts().next())?;

        let mut round = Vec::new();
        for at in (first..wait.len()).filter(|at| is_idle || !wait[*at].is_routine).take(ROUND_MAX) {
            round.push(start + at);
            missing.remove(&kinds[at]);
            if missing.is_empty() {
                break;
            }
        }
        (!round.is_empty()).then(|| Self { round, begin: wait[first].number, second_half: wait[half].number })
    }
}

/// Returns the index of the last step before `end` that does not belong to the loop, as the steady writes of
/// a drill do.
fn last_step(sentences: &[Sentence], end: VirtualTime) -> Option<usize> {
    let mut steps = (0..sentences.len())
        .rev()
        .filter(|at| sentences[*at].cause == Cause::Step && sentences[*at].at < end);
    let kind = |at: usize| (sentences[at].mark, sentences[at].request);

    // A drill alternates between a read and a write.
    let last: Vec<usize> = steps.clone().take(2).collect();
    let alike = steps.clone().take_while(|at| last.iter().any(|last| kind(*at) == kind(*last)));
    let repeats = alike.clone().filter(|at| kind(*at) == kind(last[0])).count();
    let skipped = if repeats >= ROUND_MAX { alike.count() } else { 0 };
    steps.nth(skipped)
}

/// Returns a number for each sentence, the same for those that are alike.
fn kinds(sentences: &[Sentence]) -> Vec<usize> {
    let mut known = Vec::new();
    let mut kinds = Vec::new();
    for sentence in sentences {
        let key = (sentence.actor, sentence.cause, &sentence.shapes, sentence.mark, sentence.request);
        kinds.push(known.iter().position(|other| *other == key).unwrap_or_else(|| {
            known.push(key);
            known.len() - 1
        }));
    }
    kinds
}

fn frequent(kinds: impl Iterator<Item = usize>) -> SmallSet<usize> {
    let mut counts: SmallMap<usize, usize> = SmallMap::new();
    for kind in kinds {
        *counts.get_or_default(kind) += 1;
    }
    let most = counts.values().copied().max().unwrap_or_default();
    counts
        .into_iter()
        .filter(|(_, count)| *count > 2 && count * RARER_MAX >= most)
        .map(|(kind, _)| kind)
        .collect()
}
