//! A run in sentences: one per event, and the violation at the end.
//!
//! `account.rs` collects the parts, for a terminal and for the HTML report. `sentences/` words the events.
//! `decisive.rs` finds those that are always listed, and `listing.rs` fills the rest of a screen. `loops.rs`
//! and `obstacles.rs` say why a cluster is stuck. `evidence.rs` adds what only a whole program shows, and
//! `suspects.rs` finds its source lines and logs. `clues.rs` says where to look first in a server.
//!
//! The two kinds of cluster need different explanations. Each has an [`Explainer`]: `inside.rs`, and
//! `opaque.rs` for servers that only clients see.

mod account;
mod clues;
mod decisive;
mod evidence;
mod inside;
pub(crate) mod likelihood;
mod listing;
mod loops;
mod obstacles;
mod opaque;
mod progress;
mod requests;
mod sentences;
mod suspects;
mod votes;

pub(crate) use account::Account;
pub(crate) use evidence::Evidence;
pub(crate) use listing::ListedEvent;

use crate::narration::likelihood::PointOfNoReturn;
use crate::program::stalls::Stalled;
use crate::records::Records;
use crate::records::goroutines::Goroutines;
use crate::words::Words;
use clues::Clue;
use decisive::QuorumMessages;
use loops::Loop;
use obstacles::FailedWait;
use seaworthy_record::record::{BEGINNINGS, Hash64, MessageFacts, Record};
use seaworthy_record::violation::Violation;
use sentences::{Sentence, describe};
use sim_core::order::sort_by_key;
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, Stamp, VirtualTime};

/// The most nodes whose goroutines are listed.
const NODES_MAX: usize = 2;

/// The parts of an explanation that depend on the kind of cluster.
trait Explainer {
    /// Returns a violation at the moment at which an explanation shows it.
    fn as_seen(&self, run: Records<'_>, violation: &Violation) -> Violation;

    /// Describes the records up to `last`.
    fn sentences(&self, run: Records<'_>, last: u64, is_verbose: bool) -> (Words, Vec<Sentence>);

    /// Returns the numbers of the decisive records.
    fn decisive(
        &self,
        run: Records<'_>,
        violation: &Violation,
        counted: Option<&QuorumMessages>,
    ) -> SmallSet<u64>;

    /// Returns what most likely leads to the cause, if the decisive events do not show it.
    fn clues(&self, _: Records<'_>, _: &Violation) -> Vec<Clue> {
        Vec::new()
    }

    /// Marks the events that are decisive because a minimal reproduction has kept them.
    fn decide_minimal(&self, _: &mut [Sentence]) {}

    /// Returns the events that a cluster repeats while a wait fails, and what keeps it from progress.
    fn failed_wait(
        &self,
        run: Records<'_>,
        violation: &Violation,
        sentences: &[Sentence],
    ) -> (Option<Loop>, FailedWait);

    /// Returns whether a stall may account for a decisive record.
    fn is_explained_by(&self, record: u64, stall: &Stalled) -> bool;

    /// Returns the last lines that one node or all have printed up to the record `last`, which `until` names.
    fn printed(
        &self,
        run: Records<'_>,
        violation: &Violation,
        only: Option<ProcessId>,
        last: u64,
        until: &str,
    ) -> Vec<String>;

    /// Chooses the nodes whose goroutines a short explanation lists.
    fn stuck_nodes<'a>(
        &self,
        run: Records<'a>,
        violation: &Violation,
        nodes: Vec<Goroutines<'a>>,
    ) -> Vec<Goroutines<'a>>;
}

/// Returns the explainer for the kind of cluster in a run.
fn explainer(run: Records<'_>) -> &'static dyn Explainer {
    if run.is_opaque() { &opaque::ThroughClients } else { &inside::FromInside }
}

/// What an explanation holds besides the violation and the events that lead to it.
#[derive(Clone, Copy, Debug, Default)]
pub struct ExplainOptions<'a> {
    /// Whether the run is a minimal reproduction. It needs all its events, so they are listed even if they
    /// overflow a screen.
    pub is_minimal: bool,
    /// Whether to list thousands of events, with all that programs print and the text of every message that
    /// arrives, and to chart the likelihood of the failure.
    pub is_verbose: bool,
    /// The likelihood of the failure in this run.
    pub point: Option<&'a PointOfNoReturn>,
}

/// A run in sentences. Each part ends with a line break, unless it is empty.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Explanation {
    /// The events, one on each line, and what a cluster that was waited for has come to.
    pub events: String,
    /// The headline of the violation, its details and the broken rule.
    pub finding: String,
    /// The events of `events`, as data.
    pub listed: Vec<ExplainedEvent>,
    /// The other lines of `events`.
    pub details: Vec<String>,
}

/// An event of an [`Explanation`].
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ExplainedEvent {
    /// Its number among all events, from 1.
    pub number: usize,
    /// The number of its first record.
    pub record: u64,
    /// Its time.
    pub at: VirtualTime,
    /// What happens, in one sentence.
    pub text: String,
    /// The `Debug` texts of the messages that the explanation shows with it, if the nodes are a user's.
    pub messages: Vec<String>,
    /// Whether the violation depends on it.
    pub is_decisive: bool,
}

/// Returns the records of a run with `nodes` nodes, up to the first violation, as sentences on one line each;
/// then the violation, its cause if it is known, and the broken rule. Of a long run it has the events that
/// matter most.
#[must_use]
pub fn narrative(nodes: u16, lines: &[(Stamp, Record)], violation: Option<&Violation>) -> String {
    Records::whole(nodes, lines).narrative(violation)
}

impl Records<'_> {
    /// See [`narrative`].
    #[must_use]
    pub fn narrative(self, violation: Option<&Violation>) -> String {
        let Explanation { events, finding, .. } = self.explanation(violation, ExplainOptions::default());
        events + &finding
    }

    /// Returns at most `count` numbered events that lead to a violation: the decisive ones first, and of
    /// those the latest.
    #[must_use]
    pub fn decisive_events(self, violation: &Violation, count: usize) -> Vec<String> {
        let mut events = Account::of(self, Some(violation), ExplainOptions::default()).events;
        sort_by_key(&mut events, |event| core::cmp::Reverse((event.weight, event.number)));
        events.truncate(count);
        sort_by_key(&mut events, |event| event.number);
        for event in &mut events {
            event.messages.clear();
        }
        listing::lines(&events)
    }

    /// Returns what only a whole program shows about a violation: its clues, its stack, its log, its stalls,
    /// its lost writes, and where its threads wait.
    #[must_use]
    pub fn evidence(self, violation: &Violation) -> Vec<String> {
        let Account { evidence, finding, .. } = Account::of(self, Some(violation), ExplainOptions::default());
        finding
            .into_iter()
            .flat_map(|finding| [finding.clues, finding.stack].concat())
            .chain(evidence)
            .collect()
    }

    /// Returns the facts about servers that most likely lead to the cause of a violation.
    #[must_use]
    pub fn clues(self, violation: &Violation) -> Vec<String> {
        let explainer = explainer(self);
        let seen = explainer.as_seen(self, violation);
        explainer.clues(self, &seen).into_iter().map(|clue| clue.text).collect()
    }

    /// Returns the parts of a [`narrative`].
    #[must_use]
    pub fn explanation(self, violation: Option<&Violation>, options: ExplainOptions<'_>) -> Explanation {
        let Account { warnings, events, wait, likelihood, evidence, finding } =
            Account::of(self, violation, options);
        let text = |lines: Vec<String>| lines.into_iter().map(|line| line + "\n").collect();
        let after = [wait.lines(), likelihood, evidence].concat();
        Explanation {
            listed: events.iter().map(ListedEvent::explained).collect(),
            details: [&warnings[..], &after].concat(),
            events: text([warnings, listing::lines(&events), after].concat()),
            finding: text(
                finding.map_or_else(|| vec!["No violation.".to_string()], |finding| finding.lines()),
            ),
        }
    }
}

/// Returns the event that starts with this record as a sentence, without its full stop.
#[must_use]
pub fn sentence(nodes: u16, lines: &[(Stamp, Record)], number: u64) -> Option<String> {
    let after =
        lines.iter().find(|(stamp, record)| stamp.number > number && BEGINNINGS.contains(&record.kind()));
    let last = after.map_or(u64::MAX, |(stamp, _)| stamp.number - 1);
    let run = Records::whole(nodes, lines);
    let (words, sentences) = explainer(run).sentences(run, last, false);
    sentences.iter().find(|sentence| sentence.number == number).map(|sentence| sentence.spell(&words))
}

/// Describes the events of a run one by one.
pub struct Narrator {
    words: Words,
    /// Why votes were refused, by record.
    reasons: SmallMap<u64, String>,
}

impl Narrator {
    /// Returns a narrator for the records of a run with `nodes` nodes.
    pub fn of(nodes: u16, lines: &[(Stamp, Record)], ascii: bool) -> Self {
        Self::of_records(Records::whole(nodes, lines), ascii)
    }

    /// Returns a narrator for these records.
    #[must_use]
    pub fn of_records(run: Records<'_>, ascii: bool) -> Self {
        let mut words = run.words(false, ascii);
        for (_, record) in run.lines {
            words.learn(record);
        }
        let mut votes = votes::Votes::new(run);
        let reason = |(stamp, record): &(Stamp, Record)| Some((stamp.number, votes.observe(*stamp, record)?));
        Self { words, reasons: run.lines.iter().filter_map(reason).collect() }
    }

    /// Describes adjacent records as sentences, without their full stops.
    pub fn describe(&self, lines: &[(Stamp, Record)]) -> Vec<String> {
        let mut sentences = Vec::new();
        for (stamp, record) in lines {
            describe(&self.words, *stamp, record, self.reasons.get(&stamp.number).cloned(), &mut sentences);
        }
        let described: Vec<_> = sentences
            .iter()
            .filter(|described| described.is_shown())
            .map(|described| described.spell(&self.words))
            .collect();
        if !described.is_empty() {
            return described;
        }
        sentences
            .iter()
            .filter(|described| !described.head.is_empty())
            .map(|described| described.spell(&self.words))
            .collect()
    }

    /// Describes a message.
    pub fn message(&self, facts: &MessageFacts) -> String {
        self.words.facts(facts)
    }

    /// Describes a command of the log.
    pub fn command(&self, hash: Hash64) -> String {
        self.words.command(hash)
    }
}
