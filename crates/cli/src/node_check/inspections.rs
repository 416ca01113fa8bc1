//! Checks of an adapter that no oracle makes and no scenario can express.

use super::advice::Mistake;
use super::determinism::replayed;
use super::evidence::{Evidence, ObservedMistake, event_name};
use seaworthy_node::transcript::{Exchange, Life};
use seaworthy_node::{Action, Convention, Envelope, Event, MessageFacts, Report, Role, Term, Timer, Write};
use seaworthy_record::record::{self, Note, Record};
use seaworthy_record::violation::duration;
use sim_core::{ProcessId, Span};

/// Makes the checks that hold in every run, even in one that ended early.
pub(super) fn always(evidence: &Evidence) -> Option<ObservedMistake> {
    timers_have_the_unit(evidence)
        .or_else(|| requests_are_answered(evidence))
        .or_else(|| elections_are_reported(evidence))
}

/// Checks that the delays of a timer are not all off by a factor of 100.
fn timers_have_the_unit(evidence: &Evidence) -> Option<ObservedMistake> {
    let life = evidence.lives.first()?;
    let usual =
        [(Timer::Election, life.start.election_timeout()), (Timer::Heartbeat, life.start.heartbeat())];

    usual.into_iter().find_map(|(timer, usual)| {
        let delays = || {
            evidence.lives.iter().flat_map(Life::actions).filter_map(|action| match action {
                Action::SetTimer(set, range) if *set == timer => Some(range.max_ns),
                _ => None,
            })
        };
        let too_short = delays().max().filter(|longest| *longest < usual.min_ns / 100);
        let delay = too_short.or_else(|| delays().min().filter(|shortest| shortest / 100 > usual.max_ns))?;
        Some(Mistake::TimerUnit.because(format!(
            "the node sets its {} timer to {delay} ns, but the scenario asks for {}",
            timer.name(),
            duration(Span::from_nanos(usual.max_ns))
        )))
    })
}

fn is_answer(action: &Action<Envelope>) -> bool {
    matches!(action, Action::Accept(..) | Action::Refuse(_) | Action::Forward(_))
}

fn requests_are_answered(evidence: &Evidence) -> Option<ObservedMistake> {
    let is_unanswered = |exchange: &Exchange| {
        matches!(exchange.event, Some(Event::Propose(_) | Event::Change(_)))
            && exchange.answer.as_ref().is_some_and(|answer| !answer.actions.iter().any(is_answer))
    };
    let (life, exchange) = evidence.exchanges().find(|(_, exchange)| is_unanswered(exchange))?;
    (!evidence.follows(Convention::LateAnswers)).then(|| {
        Mistake::Unanswered.because(format!("node {} did not answer {}", life.node, event_name(exchange)))
    })
}

/// Returns whether a node has reported a role, in this term if one is given.
pub(super) fn has_reported(life: &Life, wanted: Role, in_term: Option<u64>) -> bool {
    life.actions().any(|action| {
        matches!(action, Action::Report(Report::Role { role, term })
            if *role == wanted && in_term.is_none_or(|wanted| wanted == term.0))
    })
}

fn elections_are_reported(evidence: &Evidence) -> Option<ObservedMistake> {
    evidence.lives.iter().find_map(|life| {
        let term = life.actions().find_map(|action| match action {
            Action::Send(_, Envelope { facts: MessageFacts::RequestVote { term, .. }, .. }) => {
                Some(*term).filter(|term| *term > 0 && !has_reported(life, Role::Candidate, Some(*term)))
            }
            _ => None,
        })?;
        let what = format!(
            "node {} sent RequestVote in term {term}, but did not report that it is a candidate",
            life.node
        );
        Some(Mistake::RoleNotReported.because(what))
    })
}

fn last_leader(evidence: &Evidence) -> Option<&Life> {
    let elected =
        |(_, note): &(ProcessId, &Note)| matches!(note, Note::Role { role: record::Role::Leader, .. });
    evidence.life_of(evidence.notes().rfind(elected)?.0)
}

pub(super) fn leader_is_named(evidence: &Evidence) -> Option<ObservedMistake> {
    let leader = last_leader(evidence)?;
    evidence.lives.iter().find_map(|life| {
        let named = life.exchanges.last()?.answer.as_ref()?.leader;
        let names = if named.is_some() { "names another node as the leader" } else { "names no leader" };
        (named != Some(leader.start.id)).then(|| {
            Mistake::LeaderNotNamed
                .because(format!("node {} leads, but node {} {names}", leader.node, life.node))
        })
    })
}

pub(super) fn leader_is_forgotten(evidence: &Evidence) -> Option<ObservedMistake> {
    let was_asked = |life: &&Life| {
        life.exchanges.iter().any(|exchange| matches!(exchange.event, Some(Event::ForgetLeader)))
    };
    let life = evidence.lives.iter().find(was_asked)?;
    life.exchanges.last()?.answer.as_ref()?.leader?;
    Some(Mistake::FeatureIgnored.because(format!("node {} still names a leader", life.node)))
}

/// Checks the answer to the first proposal, which a follower got.
pub(super) fn follower_refuses(evidence: &Evidence) -> Option<ObservedMistake> {
    let (follower, proposed) = evidence.notes().find_map(|(node, note)| match note {
        Note::Proposed { command, .. } => Some((node, *command)),
        _ => None,
    })?;
    let is_applied =
        evidence.notes().any(|(_, note)| matches!(note, Note::Apply { command, .. } if *command == proposed));
    let what = evidence.life_of(follower)?.actions().find_map(|action| match action {
        Action::Accept(..) => Some("accepted a command as a follower"),
        Action::Refuse(_) if is_applied => Some("refused a command, which was then committed"),
        _ => None,
    })?;
    Some(Mistake::FollowerAccepts.because(format!("node {follower} {what}")))
}

/// Checks the descriptions of messages against the logs, in a run without faults that ends with equal logs.
pub(super) fn messages_match_logs(evidence: &Evidence) -> Option<ObservedMistake> {
    let leader = ProcessId(last_leader(evidence)?.node);
    let follower = ProcessId((leader.0 + 1) % evidence.nodes);
    let mut terms = vec![0];
    for (_, note) in evidence.notes().filter(|(node, _)| *node == follower) {
        if let Note::Append { index, term, .. } = note {
            terms.truncate(usize::try_from(*index).ok()?);
            terms.push(*term);
        }
    }
    let last = terms.len() as u64 - 1;

    let mut carried = Vec::new();
    let mut matched = None;
    for record in evidence.records() {
        let Record::Sent { id, facts, .. } = record else { continue };
        match *facts {
            // Messages of the node's own kinds may carry entries or acknowledge them.
            MessageFacts::Other { .. } | MessageFacts::Tcp(_) => return None,
            MessageFacts::AppendEntries { prev_index, prev_term, entries, .. }
                if id.to == follower && entries > 0 =>
            {
                carried.push((prev_index, prev_term, prev_index.saturating_add(entries.into())));
            }
            MessageFacts::AppendEntriesAccepted { match_index, .. } if id.from == follower => {
                matched = matched.max(Some(match_index));
            }
            _ => {}
        }
    }

    let term_at = |index: u64| terms.get(usize::try_from(index).ok()?).copied();
    let what = if let Some(index) =
        (1..=last).find(|index| carried.iter().all(|(prev, _, end)| index <= prev || index > end))
    {
        format!("node {follower} stored index {index}, but no AppendEntries says that it carries that entry")
    } else if let Some((.., end)) = carried.iter().find(|(.., end)| *end > last) {
        format!(
            "an AppendEntries says that it carries entries up to index {end}, but the log ends at index \
             {last}"
        )
    } else if let Some((prev, term, _)) = carried.iter().find(|(prev, term, _)| term_at(*prev) != Some(*term))
    {
        format!(
            "an AppendEntries says that index {prev} has term {term}, but it has term {}",
            term_at(*prev)?
        )
    } else {
        let matched = matched.filter(|matched| *matched != last)?;
        format!("node {follower} stored index {last}, but its responses acknowledge only index {matched}")
    };
    Some(Mistake::Described.because(what))
}

/// Replays a follower with a higher term in its last AppendEntries, and checks that it persists or reports
/// that term.
pub(super) fn term_can_be_set(evidence: &Evidence) -> Option<ObservedMistake> {
    let heartbeat = |exchange: &Exchange| match &exchange.event {
        Some(Event::Message {
            message: Envelope { facts: MessageFacts::AppendEntries { term, .. }, .. },
            ..
        }) => Some(*term),
        _ => None,
    };
    let (life, at, term) = evidence.lives.iter().find_map(|life| {
        let at = life.exchanges.iter().rposition(|exchange| heartbeat(exchange).is_some())?;
        Some((life, at, Term(heartbeat(&life.exchanges[at])? + 5)))
    })?;

    let mut changed = life.clone();
    if let Err(panic) =
        sim_core::catch_panic(|| changed.exchanges[at].set_term(term, &evidence.implementation))
    {
        return Some(Mistake::SetTerm.because(panic.message));
    }

    let has_term = |action: &Action<Envelope>| match action {
        Action::Persist(Write { hard: Some(hard), .. }) => hard.term == term,
        Action::Report(Report::Term(reported) | Report::Role { term: reported, .. }) => *reported == term,
        _ => false,
    };
    let follows =
        replayed(&changed, &evidence.implementation).iter().flat_map(Exchange::actions).any(has_term);
    let what = format!(
        "node {} kept its term after an AppendEntries whose term was changed to term {term}",
        life.node
    );
    (!follows).then(|| Mistake::SetTerm.because(what))
}

/// Returns the sender of the first message for which `excess` has a text, with that text.
fn oversized(evidence: &Evidence, excess: fn(&MessageFacts) -> Option<String>) -> Option<ObservedMistake> {
    evidence.records().find_map(|record| match record {
        Record::Sent { id, facts, .. } => {
            Some(Mistake::FeatureIgnored.because(format!("node {} sent {}", id.from, excess(facts)?)))
        }
        _ => None,
    })
}

/// The limits are two entries, or two and a half; the entry that crosses a limit, and an empty one, may still
/// count.
pub(super) fn appends_are_small(evidence: &Evidence) -> Option<ObservedMistake> {
    oversized(evidence, |facts| match facts {
        MessageFacts::AppendEntries { entries: entries @ 5.., .. } => {
            Some(format!("{entries} entries in one AppendEntries"))
        }
        _ => None,
    })
}

pub(super) fn chunks_are_small(evidence: &Evidence) -> Option<ObservedMistake> {
    oversized(evidence, |facts| match facts {
        MessageFacts::InstallSnapshot { offset: 0, done: true, .. } => {
            Some("a whole snapshot in one InstallSnapshot".into())
        }
        _ => None,
    })
}

pub(super) fn applies_keep_window(evidence: &Evidence) -> Option<ObservedMistake> {
    evidence.lives.iter().find_map(|life| {
        let window = u64::from(life.start.options.apply_window);
        let mut applied = None;

        for exchange in &life.exchanges {
            if let Some(Event::Applied(index)) = exchange.event {
                applied = Some(index.0);
            }
            for action in exchange.actions() {
                let Action::Apply(index, _) = action else { continue };
                let waiting =
                    index.0.saturating_sub(*applied.get_or_insert_with(|| index.0.saturating_sub(1)));
                if waiting > window {
                    let what = format!(
                        "node {} let {waiting} entries wait, but the limit is {window} entries",
                        life.node
                    );
                    return Some(Mistake::FeatureIgnored.because(what));
                }
            }
        }
        None
    })
}
