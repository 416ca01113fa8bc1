//! The explanation of the first violation, as the script of the report needs it.

use crate::narration::{Account, ExplainOptions, ListedEvent};
use crate::records::Records;
use seaworthy_record::violation::Violation;
use serde::Serialize;

/// The parts of an [`Account`].
#[derive(Serialize)]
pub(super) struct ExplanationData {
    reasons: Vec<String>,
    #[serde(skip_serializing_if = "Vec::is_empty")]
    clues: Vec<String>,
    /// A heading and its lines, as is `nodes`.
    obstacles: Vec<String>,
    healing: Option<String>,
    nodes: Vec<String>,
    /// Says that the first events were not kept.
    #[serde(rename = "caveat")]
    warning: Option<String>,
    events: Vec<Line>,
    evidence: Vec<String>,
    /// The record in which the trouble of a stuck cluster begins.
    trouble: Option<u64>,
}

/// A numbered event.
#[derive(Serialize)]
struct Line {
    number: usize,
    first: u64,
    last: u64,
    text: String,
    /// The `Debug` texts of its messages.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    messages: Vec<String>,
    weight: u8,
    /// The text above it.
    heading: Option<&'static str>,
}

impl ExplanationData {
    pub(super) fn of(run: Records<'_>, violation: &Violation, is_minimal: bool) -> Self {
        let options = ExplainOptions { is_minimal, ..ExplainOptions::default() };
        let Account { warnings, events, wait, evidence, finding, .. } =
            Account::of(run, Some(violation), options);
        let (reasons, clues, stack) = finding.map(|it| (it.reasons, it.clues, it.stack)).unwrap_or_default();
        let repeats = events.iter().find(|event| event.heading.is_some()).map(|event| *event.records.start());

        let line = |event: ListedEvent| Line {
            number: event.number,
            first: *event.records.start(),
            last: *event.records.end(),
            text: event.text,
            messages: event.messages,
            weight: event.weight,
            heading: event.heading,
        };

        Self {
            reasons,
            clues,
            obstacles: wait.obstacles,
            healing: wait.healing,
            nodes: wait.nodes,
            // The numbers show that events are left out, and the page folds more.
            warning: if run.dropped().number > 0 { warnings.into_iter().next() } else { None },
            events: events.into_iter().map(line).collect(),
            evidence: [stack, evidence].concat(),
            trouble: wait.stop.or(repeats),
        }
    }
}
