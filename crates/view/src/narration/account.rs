//! The parts of an explanation. `explain` prints them, and the HTML report lays them out.

use super::decisive::QuorumMessages;
use super::listing::{ListedEvent, Listing, rows};
use super::obstacles::FailedWait;
use super::progress::Progress;
use super::sentences::Sentence;
use super::{Evidence, ExplainOptions, explainer};
use crate::message_texts::excerpt;
use crate::narration::likelihood::{PointOfNoReturn, course};
use crate::records::Records;
use crate::records::states;
use crate::selection::Weight;
use seaworthy_record::record::Record;
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::{RuleId, Violation};

/// The rows of 80 columns that an explanation fills: a screen of 60, without a heading and a next command.
const ROWS: usize = 54;

/// The same for a verbose explanation.
const ROWS_VERBOSE: usize = 5_000;

/// The most characters of a message's text, unless the explanation is verbose.
const MESSAGE_MAX: usize = 240;

/// A run up to its violation. Each text is one line.
pub(crate) struct Account {
    /// What is left out of the events.
    pub(crate) warnings: Vec<String>,
    pub(crate) events: Vec<ListedEvent>,
    pub(crate) wait: FailedWait,
    pub(crate) likelihood: Vec<String>,
    /// What only a whole program shows.
    pub(crate) evidence: Vec<String>,
    pub(crate) finding: Option<ViolationText>,
}

/// A violation in words.
pub(crate) struct ViolationText {
    headline: String,
    details: Vec<String>,
    /// Its cause, and the messages that the node had to count or the calls that clients have completed.
    pub(crate) reasons: Vec<String>,
    /// What most likely leads to the cause in a server.
    pub(crate) clues: Vec<String>,
    /// The stack with which a program ended.
    pub(crate) stack: Vec<String>,
    rule: String,
}

impl Account {
    pub(crate) fn of(run: Records<'_>, violation: Option<&Violation>, options: ExplainOptions<'_>) -> Self {
        let explainer = explainer(run);
        let seen = violation.map(|violation| explainer.as_seen(run, violation));
        let violation = seen.as_ref();

        let last = violation.map_or(u64::MAX, |violation| last_record(run, violation));
        let (words, mut sentences) = explainer.sentences(run, last, options.is_verbose);
        let counted = violation.and_then(|violation| QuorumMessages::of(run, violation));
        let mut decisive =
            violation.map(|found| explainer.decisive(run, found, counted.as_ref())).unwrap_or_default();
        let evidence = violation.map(|violation| Evidence::new(run, violation, &decisive, options));
        let stalls = evidence.iter().flat_map(|evidence| &evidence.stalls);
        let stalls = stalls.flat_map(|(stall, _)| [Some(stall.begin), stall.end]).flatten();
        decide(&mut sentences, decisive.iter().copied().chain(stalls.map(|stamp| stamp.number)));
        let clues = violation.map(|violation| explainer.clues(run, violation)).unwrap_or_default();
        decide(&mut sentences, clues.iter().flat_map(|clue| &clue.records).copied());
        if options.is_minimal {
            explainer.decide_minimal(&mut sentences);
        }

        let point = options.point.and_then(PointOfNoReturn::clear_step).and_then(|(before, since)| {
            let after = up_to(&sentences, since.after.number);
            // That the last event makes the failure certain is no news.
            let is_news = after < sentences.len();
            let sentence = sentences[..after].last_mut().filter(|it| is_news && !it.head.is_empty())?;
            sentence.decide();
            Some((sentence.number, before, since))
        });
        sentences.retain(Sentence::is_shown);

        // A cluster with a stale configuration is not stuck.
        let waited = violation
            .filter(|it| it.property.needs_live_end() || it.is_failed_step())
            .filter(|it| it.rule_id() != Some(RuleId::StaleConfig));
        let (repeated, wait) =
            waited.map(|violation| explainer.failed_wait(run, violation, &sentences)).unwrap_or_default();
        decide(&mut sentences, wait.refusals.iter().copied());
        decisive.extend(wait.refusals.iter().copied());
        let progress = waited.map(|violation| Progress::of(run, violation)).unwrap_or_default();
        let heading = repeated.as_ref().map(|repeated| progress.heading(repeated.second_half));

        let likelihood = match (options.point, point) {
            (Some(point), _) if options.is_verbose => {
                course(run.nodes, run.lines, point).lines().map(ToString::to_string).collect()
            }
            (_, Some((record, before, since))) => vec![format!(
                "Point of no return: event {}. From there, {} of {} random continuations fail; before it, {} \
                 of {}.",
                up_to(&sentences, record),
                since.failed,
                since.of,
                before.failed,
                before.of
            )],
            (_, None) => Vec::new(),
        };
        let counted = counted.map(|it| it.describe(&words)).or_else(|| progress.describe());
        let mut finding = violation.map(|violation| ViolationText::of(run, violation, counted));
        let others = [
            wait.lines(),
            likelihood.clone(),
            finding.as_ref().map_or_else(|| vec![String::new()], ViolationText::lines),
        ];
        let used: usize = others.iter().flatten().map(|line| rows(line, 0, 4)).sum();
        let room = if options.is_verbose { ROWS_VERBOSE } else { ROWS }.saturating_sub(used);
        let listing = Listing { words: &words, sentences: &sentences, repeated: repeated.as_ref(), heading };
        let (mut warnings, mut events) = listing.choose(run.dropped(), room, options.is_minimal);
        add_messages(run, &mut events, violation, options.is_verbose);
        warnings.extend(run.reader().warning().map(|warning| format!("{warning}.")));

        // The evidence of a program takes no room from its events.
        if let Some((finding, evidence)) = finding.as_mut().zip(evidence.as_ref()) {
            finding.clues = clues.into_iter().map(|clue| clue.text).collect();
            finding.stack = evidence.stack();
        }
        let number = |record| up_to(&sentences, record) as u64;
        let evidence = evidence.map(|it| it.lines(&decisive, &words, number)).unwrap_or_default();
        Self { warnings, events, wait, likelihood, evidence, finding }
    }
}

/// Adds the text of the message that begins each decisive event, or each event if `is_verbose`, and of the
/// message whose sending is the violation. They take no room from the events.
fn add_messages(
    run: Records<'_>,
    events: &mut [ListedEvent],
    violation: Option<&Violation>,
    is_verbose: bool,
) {
    let texts = run.message_texts();
    let most = if is_verbose { usize::MAX } else { MESSAGE_MAX };
    for event in events.iter_mut().filter(|event| is_verbose || event.weight == Weight::Decisive as u8) {
        let first = *event.records.start();
        let last =
            violation.map(|it| it.record).filter(|last| *last != first && event.records.contains(last));
        let own = [first].into_iter().chain(last).filter_map(|record| texts.get(&record));
        event.messages = own.map(|text| excerpt(text, most, false)).collect();
    }
}

/// Marks the events of these records as decisive.
fn decide(sentences: &mut [Sentence], records: impl Iterator<Item = u64>) {
    for record in records {
        let after = up_to(sentences, record);
        if let Some(sentence) = sentences[..after].last_mut() {
            sentence.decide();
        }
    }
}

/// Returns how many sentences begin at or before a record.
fn up_to(sentences: &[Sentence], record: u64) -> usize {
    sentences.partition_point(|sentence| sentence.number <= record)
}

/// Returns the last record of an explanation. The notes of a program come before the message from which they
/// are inferred, so that message is included.
fn last_record(run: Records<'_>, violation: &Violation) -> u64 {
    let later = &run.lines[run.up_to(violation.record).len()..];
    let is_note =
        |record: &Record| matches!(record, Record::Noted { process, .. } if Some(*process) == violation.node);
    match later.iter().find(|(_, record)| !is_note(record)) {
        Some((stamp, Record::Sent { id, .. }))
            if run.has_inferred_records() && Some(id.from) == violation.node =>
        {
            stamp.number
        }
        _ => violation.record,
    }
}

impl ViolationText {
    fn of(run: Records<'_>, violation: &Violation, counted: Option<String>) -> Self {
        let at = time(violation.at.nanos());
        let details = run.details(violation);
        let mut details: Vec<String> =
            details.trim_end().lines().map(|line| format!("  {}", escaped(line.trim_start()))).collect();
        let event = if violation.hindrance().is_some() { "The run ended" } else { "Violation" };
        match details.as_mut_slice() {
            [line] => *line = format!("{event} at {at}: {}.", line.trim_start()),
            _ => details.insert(0, format!("{event} at {at}:")),
        }

        let roles = run.node_roles();
        let role =
            violation.node.and_then(|node| Some(format!("Node {node} has the role {}.", roles.of(node)?)));

        Self {
            headline: format!("{}.", escaped(&violation.headline())),
            details,
            reasons: violation
                .cause
                .iter()
                .map(|cause| format!("Cause: {}.", escaped(cause)))
                .chain(role)
                .chain(counted)
                .chain(states::lines(run, violation))
                .collect(),
            clues: Vec::new(),
            stack: Vec::new(),
            rule: match violation.hindrance() {
                Some(hindrance) => format!("No rule is broken: {}.", hindrance.excuse()),
                None => format!("Broken rule of {}: {}", violation.property, violation.rule()),
            },
        }
    }

    pub(super) fn lines(&self) -> Vec<String> {
        let middle = self.details.iter().chain(&self.reasons).chain(&self.clues).chain(&self.stack);
        [&self.headline].into_iter().chain(middle).chain([&self.rule]).cloned().collect()
    }
}
