//! Lists the file operations that crashes have lost before a violation, and guesses which one caused it.
//!
//! Every correct program loses unsynced changes in a power loss, so a loss alone is no evidence. A guess
//! needs one of these, and no second file for which the evidence is as good:
//!
//! | the violation | the evidence |
//! |---|---|
//! | names a file | a crash has damaged that file |
//! | is the death of a node | it has just come upon a file that is missing, corrupt or back again |
//! | is lost data | a node has come upon a file that lacks a change which it may have promised |
//!
//! Otherwise the losses are only listed. `recorded.rs` collects the crashes, `suspect.rs` rates their losses,
//! `symptom.rs` says how a violation can depend on them, and `text.rs` has the words.

mod recorded;
mod suspect;
mod symptom;
mod text;

use core::cmp::Reverse;
use recorded::RecordedCrash;
use seaworthy_record::record::Record;
use seaworthy_record::violation::Violation;
use sim_core::order::sort_by_key;
use sim_core::{ProcessId, Stamp};
use suspect::{Damage, Suspect};
use symptom::Symptom;

/// What the crashes before a violation have lost.
pub(crate) struct Losses<'a> {
    symptom: Symptom,
    /// The node of the violation.
    node: Option<ProcessId>,
    crashes: Vec<RecordedCrash<'a>>,
    /// The losses that may matter, the most suspect first.
    suspects: Vec<Suspect<'a>>,
    /// The index of the suspect that is blamed, if the evidence is good.
    guess: Option<usize>,
}

impl<'a> Losses<'a> {
    /// Returns the losses before a violation. `lines` may go on after it.
    pub(crate) fn before(violation: &Violation, lines: &'a [(Stamp, Record)]) -> Self {
        let symptom = Symptom::of(violation);
        // The files that a node has wanted are recorded at the end of its step, after a failed assertion.
        let end =
            lines.partition_point(|(stamp, _)| stamp.number <= violation.record || stamp.at <= violation.at);
        let mut crashes = RecordedCrash::all(&lines[..end]);
        crashes.retain(|crash| crash.restart.number <= violation.record);

        let mut suspects =
            Vec::from_iter(crashes.iter().flat_map(|crash| Suspect::all(crash, violation, symptom)));
        sort_by_key(&mut suspects, |one| {
            let is_seen = one.sighting.is_some() && one.damage != Damage::Scratch;
            let is_own = violation.node == Some(one.node);
            let evidence = (one.is_named, is_seen, is_own, one.weight(), one.restart.at);
            (Reverse(evidence), one.node, one.loss.operation.number)
        });

        let guess = sole_best(&suspects, |one| rank_by_name(one, symptom))
            .or_else(|| sole_best(&suspects, |one| rank_by_symptom(one, symptom)));
        Self { symptom, node: violation.node, crashes, suspects, guess }
    }

    fn guess(&self) -> Option<&Suspect<'a>> {
        self.guess.map(|index| &self.suspects[index])
    }

    /// Returns the last restart of each node that has the same loss as a suspect, beginning with its own.
    fn restarts_like(&self, suspect: &Suspect<'a>) -> Vec<(ProcessId, Stamp)> {
        let mut restarts = vec![(suspect.node, suspect.restart)];
        for other in self.suspects.iter().filter(|other| other.is_like(suspect)) {
            if restarts.iter().all(|(node, _)| *node != other.node) {
                restarts.push((other.node, other.restart));
            }
        }
        restarts
    }

    /// Returns the restarts that show the loss which is blamed, each with its node.
    pub(crate) fn blamed_restarts(&self) -> Vec<(ProcessId, Stamp)> {
        self.guess().map(|guess| self.restarts_like(guess)).unwrap_or_default()
    }

    /// Returns the first suspect of each kind.
    fn distinct(&self) -> Vec<&Suspect<'a>> {
        let mut distinct: Vec<&Suspect<'a>> = Vec::new();
        for suspect in &self.suspects {
            if !distinct.iter().any(|earlier| earlier.is_like(suspect)) {
                distinct.push(suspect);
            }
        }
        distinct
    }
}

/// Returns the index of the first suspect with the highest rank, unless another cause has that rank too.
fn sole_best<'a>(suspects: &[Suspect<'a>], rank: impl Fn(&Suspect<'a>) -> Option<Damage>) -> Option<usize> {
    let highest = suspects.iter().filter_map(&rank).max()?;
    let mut best = suspects.iter().enumerate().filter(|(_, one)| rank(one) == Some(highest));
    let (index, first) = best.next()?;
    best.all(|(_, other)| other.has_cause_of(first)).then_some(index)
}

/// Ranks the files that the violation names.
fn rank_by_name(suspect: &Suspect<'_>, symptom: Symptom) -> Option<Damage> {
    let may_blame = !matches!(symptom, Symptom::StaleRead | Symptom::Unrelated);
    let is_harmful = suspect.damage != Damage::End || suspect.may_be_promised();
    (may_blame && suspect.is_named && is_harmful).then_some(suspect.damage.min(Damage::Contents))
}

/// Ranks the files that a node has come upon.
fn rank_by_symptom(suspect: &Suspect<'_>, symptom: Symptom) -> Option<Damage> {
    if suspect.sighting.is_none() || !suspect.fits {
        return None;
    }

    match symptom {
        // Recovery code expects to find a log without its end.
        Symptom::Death => (suspect.damage > Damage::End).then_some(suspect.damage.min(Damage::Contents)),
        Symptom::LostWrite if !suspect.may_be_promised() => None,
        Symptom::LostWrite | Symptom::LostState => match suspect.damage {
            Damage::Scratch => None,
            // A file that is back loses no data unless the node uses it.
            Damage::Name if !suspect.is_unused_leftover() => Some(Damage::Name),
            _ => Some(Damage::End),
        },
        Symptom::StaleRead | Symptom::Other | Symptom::Unrelated => None,
    }
}
