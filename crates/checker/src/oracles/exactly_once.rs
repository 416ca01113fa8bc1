//! **Exactly once**: a client's command takes effect once, even if the log holds it several times.
//!
//! - A command, identified by its hash (a retry has the same bytes), has the effect `done` at one index at
//!   most.
//! - An entry has the same effect on every node, also after a restart and on a node that started from a
//!   snapshot. This catches a session table that is missing in the snapshot.
//!
//! Source: Raft §8 and thesis §6.3 (sessions); dragonboat and ra therefore keep sessions in snapshots.
//!
//! Not asserted: anything about commands without sessions, which a retry may execute twice. Nor that a retry
//! gets the same answer: the histories of the clients show that.
//!
//! Cost: one lookup per applied entry, and one tree lookup for each index where a command was done. All
//! commands above the floor are remembered, and the last 8,192 below it.

use super::{Check, Moment, Oracle, Seen, Violations};
use seaworthy_record::record::{Effect, Hash64, Note, Record};
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, RecordKind, Stamp};
use std::collections::{BTreeMap, VecDeque};

/// The oracle for [`Property::ExactlyOnce`].
#[derive(Clone, Debug, Default, Hash)]
pub struct ExactlyOnce {
    /// The index at which a command was done.
    done: BTreeMap<Hash64, u64>,
    /// The same, in the order in which the commands were done.
    order: VecDeque<(u64, Hash64)>,
}

impl ExactlyOnce {
    pub(super) fn new(_nodes: u16) -> Self {
        Self::default()
    }

    const DONE_MAX: usize = 8_192;

    fn finish(&mut self, index: u64, command: Hash64) -> Check {
        let first = *self.done.entry(command).or_insert_with(|| {
            self.order.push_back((index, command));
            index
        });
        if first == index {
            return Ok(());
        }
        Err(Facts::ExecutedTwice { command, index, first }.into())
    }

    /// Forgets the commands up to `floor`, except the last ones.
    pub(super) fn forget(&mut self, floor: u64) {
        while self.order.len() > Self::DONE_MAX
            && self.order.front().is_some_and(|(index, _)| *index <= floor)
        {
            if let Some((_, command)) = self.order.pop_front() {
                self.done.remove(&command);
            }
        }
    }
}

impl Oracle for ExactlyOnce {
    const PROPERTY: Property = Property::ExactlyOnce;
    const INTEREST: Interest = Interest::of(&[RecordKind::Noted]);
    const MOMENTS: &[Moment] = &[Moment::BeforeApply];

    #[inline]
    fn observe(&mut self, stamp: Stamp, record: &Record, seen: Seen<'_>, violations: &mut Violations) {
        let Record::Noted { process, note: Note::Apply { index, command, effect, .. } } = record else {
            return;
        };
        if seen.cluster().node(*process).is_none() {
            return;
        }

        let first = seen.committed_log().applied(*index);
        if *effect == Effect::Carried && first.is_none_or(|first| first.effect == Effect::Carried) {
            return;
        }

        let verdict = match first {
            Some(first) if first.effect != *effect => Err(Facts::EffectsDiffer {
                command: *command,
                index: *index,
                effect: *effect,
                first: first.effect,
            }
            .into()),
            None if *effect == Effect::Done && *index >= seen.committed_log().base() => {
                self.finish(*index, *command)
            }
            Some(_) | None => Ok(()),
        };
        violations.record_check(Self::PROPERTY, stamp, *process, verdict);
    }
}

#[cfg(test)]
mod tests {
    use super::ExactlyOnce as Oracle;
    use crate::oracles::testing::{Run, compacted, run};
    use seaworthy_record::record::{Effect, Hash64};
    use seaworthy_record::violation::Property::ExactlyOnce;

    /// 0 and 1 know that a, b and a second a are committed.
    fn retried() -> Run {
        let run = run(3).boot_all().elect(0, 1, &[1]).lead(0, "a").lead(0, "b").lead(0, "a");
        run.replicate(0, 1, 3).commit(0, 3).receive(0, 1, 3).commit(1, 3).holds()
    }

    #[test]
    fn a_retry_may_be_answered_again_or_ignored_by_all() {
        for other in [Effect::Repeated, Effect::Ignored] {
            let effects = [Effect::Done, Effect::Done, other];
            retried().apply_doing(0, effects).apply_doing(1, effects).holds();
        }
    }

    #[test]
    fn executing_a_retry_again_is_a_violation() {
        let violation = retried().apply_doing(0, [Effect::Done; 3]).breaks_only(ExactlyOnce);
        assert!(violation.what.starts_with("node 0 executed the command at"), "{}", violation.what);
        assert!(
            violation.what.ends_with("index 3, which had already taken effect at index 1"),
            "{}",
            violation.what
        );
    }

    #[test]
    fn commands_without_a_session_may_be_repeated() {
        retried().apply_doing(0, [Effect::Carried; 3]).apply_doing(1, [Effect::Carried; 3]).holds();
    }

    #[test]
    fn another_effect_of_the_same_entry_is_a_violation() {
        let run = retried().apply_doing(0, [Effect::Done, Effect::Done, Effect::Repeated]);
        let run = run.apply_doing(1, [Effect::Done, Effect::Done]).holds();
        let violation = run.apply_doing(1, [Effect::Ignored]).breaks_only(ExactlyOnce);
        assert!(violation.what.starts_with("node 1 treated the command at"), "{}", violation.what);
        assert!(
            violation.what.contains("at index 3 as an expired command, but it was a retry"),
            "{}",
            violation.what
        );
    }

    #[test]
    fn the_last_commands_that_were_done_are_remembered_below_the_floor() {
        let mut oracle = Oracle::default();
        let count = 3 * Oracle::DONE_MAX as u64;
        for index in 1..=count {
            assert_eq!(oracle.finish(index, Hash64(index)), Ok(()));
            oracle.forget(index);
        }
        assert_eq!(oracle.done.len(), Oracle::DONE_MAX);
        assert_eq!(oracle.order.len(), Oracle::DONE_MAX);
        let old = Hash64(count - 1_000);
        assert!(oracle.finish(count + 1, old).is_err());
    }

    #[test]
    fn effects_are_compared_only_from_the_floor_on() {
        let run = compacted(2).follows(2, 2).append(2, 2, "a").append(2, 2, "b").commit(2, 2);
        let run = run.apply_doing(2, [Effect::Ignored]).keeps(ExactlyOnce);
        let violation = run.apply_doing(2, [Effect::Repeated]).breaks(ExactlyOnce);
        assert!(violation.what.starts_with("node 2 treated the command at"), "{}", violation.what);
        assert!(
            violation.what.contains("at index 2 as a retry, but it was no client command"),
            "{}",
            violation.what
        );
    }
}
