//! Finds the mistake behind a violation, from its facts and from what the node got and answered.

use super::advice::Mistake;
use super::evidence::{Evidence, ObservedMistake};
use super::inspections::{self, has_reported};
use super::steps::Step;
use seaworthy_node::transcript::{Exchange, Life};
use seaworthy_node::{Action, Convention, EntryKind, Envelope, Event, MessageFacts, NodeId, Role, Write};
use seaworthy_record::violation::{Facts, Property, Violation};

/// Returns the first mistake that the run of a step shows.
pub(super) fn diagnose(step: &Step, evidence: &Evidence) -> Option<ObservedMistake> {
    if let Some(finding) = inspections::always(evidence) {
        return Some(finding);
    }
    let Some(violation) = evidence.outcome.violation() else { return (step.inspect)(evidence) };

    let is_stuck = matches!(violation.property, Property::Expectation | Property::Convergence);
    if is_stuck && let Some(finding) = stall(step, evidence) {
        return Some(finding);
    }

    let mistake = match violation.node.and_then(|node| evidence.life_of(node)) {
        _ if is_stuck || Property::SERVICE.contains(&violation.property) => step.suspect,
        Some(life) => Suspect { evidence, life }.mistake(violation),
        None => Mistake::Unsafe,
    };
    Some(mistake.because(violation.what_without_step().lines().next().unwrap_or_default()))
}

/// Looks for the reason why a cluster does not do what a step waits for.
fn stall(step: &Step, evidence: &Evidence) -> Option<ObservedMistake> {
    let first = evidence.lives.first()?;
    let does = |wanted: fn(&Action<Envelope>) -> bool| first.actions().any(wanted);
    if step.suspect == Mistake::NoElection {
        let (mistake, what) = if does(|action| matches!(action, Action::Send(..))) {
            (Mistake::NoElection, "started one election, and no other")
        } else if does(|action| matches!(action, Action::Persist(Write { hard: Some(_), .. }))) {
            (Mistake::NeverSent, "persisted a new term, but sent no message")
        } else if does(|action| matches!(action, Action::SetTimer(..))) {
            (Mistake::NoElection, "started no election when its timer fired")
        } else {
            (Mistake::NoTimer, "set no timer, and started no election")
        };
        if evidence.follows(Convention::Ticks) && mistake != Mistake::NeverSent {
            return Some(
                Mistake::Ticks
                    .because(format!("node {} got ticks, but did not keep asking for votes", first.node)),
            );
        }
        return Some(mistake.because(format!("node {} {what}", first.node)));
    }

    let leads_silently = |life: &&Life| {
        let names_itself =
            |exchange: &Exchange| exchange.answer.as_ref().is_some_and(|it| it.leader == Some(life.start.id));
        life.exchanges.iter().any(names_itself) && !has_reported(life, Role::Leader, None)
    };
    let node = evidence.lives.iter().find(leads_silently)?.node;
    Some(
        Mistake::RoleNotReported
            .because(format!("node {node} names itself as the leader, but did not report that role")),
    )
}

/// The node that broke a rule. Indexes here are those of the checks, unless they come straight from `life`.
struct Suspect<'a> {
    evidence: &'a Evidence,
    life: &'a Life,
}

impl Suspect<'_> {
    fn mistake(&self, violation: &Violation) -> Mistake {
        let Some(facts) = violation.facts.as_deref() else { return Mistake::Unsafe };
        match *facts {
            Facts::Panicked { .. } => self.panic(),
            Facts::VoteNotDurable { term, .. } => self.promise(self.has_persisted(term, true)),
            Facts::TermNotDurable { term, .. } => self.promise(self.has_persisted(term, false)),
            Facts::AckNotDurable { index, .. } if index > self.written() && index > self.received() => {
                Mistake::Described
            }
            Facts::AckNotDurable { index, .. } => self.promise(index <= self.written()),
            Facts::SenderNotLeader { .. } => Mistake::RoleNotReported,
            Facts::TooFewVotes { .. } if self.evidence.nodes == 1 => Mistake::EarlyPromise,
            Facts::TooFewVotes { .. } | Facts::ClaimedLongerLog { .. } => Mistake::Described,
            Facts::CommitOfOlderTerm { .. } => Mistake::Unsafe,
            Facts::EntryWithoutLeader { .. } => Mistake::NotPersisted,
            Facts::CommitBeyondLog { .. } if self.written() == 0 => Mistake::NotPersisted,
            Facts::CommitWithoutQuorum { .. } | Facts::CommitWithoutLeader { .. } => Mistake::EarlyCommit,
            Facts::AnnouncedUncommitted { index, .. } if index > self.written() => Mistake::Described,
            Facts::AnnouncedUncommitted { commit, .. } | Facts::CommitNotFollowed { commit, .. } => {
                self.skipped(commit + 1)
            }
            Facts::AppliedOutOfOrder { index, next } if index > next => self.skipped(next),
            Facts::AppliedOutOfOrder { index: 1.., .. } | Facts::AppliedUncommitted { .. } => {
                Mistake::NotApplied
            }
            Facts::AppliedOutOfOrder { .. }
            | Facts::AppliedOtherCommand { .. }
            | Facts::CommitBeyondLog { .. }
            | Facts::GapInLog { .. } => Mistake::Index,
            _ => match violation.property {
                Property::ConfigSafety => Mistake::Configuration,
                Property::SnapshotConsistency => Mistake::Snapshot,
                Property::Conformance => Mistake::Unsafe,
                _ if self.life.start.durable.hard.term.0 > 0 => Mistake::NotRestored,
                _ => Mistake::Unsafe,
            },
        }
    }

    /// Returns how much higher the node's own indexes are.
    fn offset(&self) -> u64 {
        self.evidence.follows(Convention::FoundingEntry).into()
    }

    fn writes(&self) -> impl DoubleEndedIterator<Item = &Write> {
        self.life.actions().filter_map(|action| match action {
            Action::Persist(write) => Some(write),
            _ => None,
        })
    }

    fn has_persisted(&self, term: u64, with_vote: bool) -> bool {
        let mut states = self.writes().filter_map(|write| write.hard);
        states.any(|hard| hard.term.0 >= term && (hard.vote.is_some() || !with_vote))
    }

    /// Returns the last index after all of the node's writes, durable or not.
    fn written(&self) -> u64 {
        let last = self.writes().rev().find_map(|write| write.log.as_ref());
        let last = last.map(|log| log.first.0.saturating_add(log.entries.len() as u64).saturating_sub(1));
        last.unwrap_or_else(|| self.life.start.durable.last_index().0).saturating_sub(self.offset())
    }

    /// Returns the highest index that a message has brought the node, by its description.
    fn received(&self) -> u64 {
        let end = |exchange: &Exchange| match &exchange.event {
            Some(Event::Message { message, .. }) => match message.facts {
                MessageFacts::AppendEntries { prev_index, entries: entries @ 1.., .. } => {
                    prev_index.checked_add(entries.into())
                }
                _ => None,
            },
            _ => None,
        };
        self.life.exchanges.iter().filter_map(end).max().unwrap_or(0).saturating_sub(self.offset())
    }

    /// Returns why a message left before its write was durable.
    fn promise(&self, is_written: bool) -> Mistake {
        match (is_written, self.evidence.follows(Convention::BlockingStorage)) {
            (false, _) => Mistake::NotPersisted,
            (true, true) => Mistake::SentBeforePersist,
            (true, false) => Mistake::EarlyPromise,
        }
    }

    /// Returns why the entry at an index was not applied in time.
    fn skipped(&self, index: u64) -> Mistake {
        let index = index + self.offset();
        let is_applied =
            self.life.actions().any(|action| matches!(action, Action::Apply(at, _) if at.0 == index));
        let mut logs = self.writes().rev().filter_map(|write| write.log.as_ref());
        let entry = logs.find_map(|log| {
            log.entries.as_slice().get(usize::try_from(index.checked_sub(log.first.0)?).ok()?)
        });
        match entry {
            _ if is_applied => Mistake::NotApplied,
            None if index <= self.life.start.durable.last_index().0 => Mistake::NotAppliedAgain,
            Some(entry) if !matches!(entry.kind, EntryKind::Command(_)) => Mistake::EmptyNotApplied,
            _ => Mistake::NotApplied,
        }
    }

    /// Returns why the node crashed: by itself, or because the host refused its answer.
    fn panic(&self) -> Mistake {
        let Some(answer) = self.life.exchanges.last().and_then(|exchange| exchange.answer.as_ref()) else {
            return Mistake::Panic;
        };

        let first = u16::from(self.evidence.follows(Convention::IdsFromOne));
        let is_unknown = |node: NodeId| !(first..first + self.evidence.nodes).contains(&node.0);
        let any = |wanted: &dyn Fn(&Action<Envelope>) -> bool| answer.actions.iter().any(wanted);
        let names_unknown = any(&|action| match action {
            Action::Send(to, _) => is_unknown(*to),
            Action::Persist(write) => write.hard.and_then(|hard| hard.vote).is_some_and(is_unknown),
            _ => false,
        });

        let mut last = self.life.start.durable.last_index().0;
        let has_gap = self.writes().any(|Write { log, snapshot, .. }| {
            last = last.max(snapshot.as_ref().map_or(0, |snapshot| snapshot.index.0));
            let Some(log) = log else { return false };
            let is_gap = log.first.0 <= self.offset() || log.first.0 - 1 > last;
            last = log.first.0.saturating_add(log.entries.len() as u64).saturating_sub(1);
            is_gap
        });

        if names_unknown || answer.leader.is_some_and(is_unknown) {
            Mistake::Ids
        } else if any(&|action| matches!(action, Action::Send(to, _) if *to == self.life.start.id)) {
            Mistake::MessageToItself
        } else if has_gap {
            Mistake::Index
        } else if any(&|action| {
            matches!(action, Action::Install(_) | Action::Persist(Write { snapshot: Some(_), .. }))
        }) {
            Mistake::Snapshot
        } else {
            Mistake::InvalidAction
        }
    }
}
