//! The run of a step, seen from both sides: the records of the simulator, and what each node got and
//! answered.

use super::advice::Mistake;
use seaworthy_node::transcript::{Exchange, Life, Transcript};
use seaworthy_node::{Convention, Event, Implementation};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{MESSAGE_KINDS, Note, Record};
use seaworthy_runner::{Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::{ProcessId, Stamp};

/// A mistake, with the observation that shows it.
#[derive(Clone, Debug)]
pub(super) struct ObservedMistake {
    pub(super) mistake: Mistake,
    pub(super) what: String,
}

impl Mistake {
    pub(super) fn because(self, what: impl Into<String>) -> ObservedMistake {
        ObservedMistake { mistake: self, what: what.into() }
    }
}

/// A run of a step.
pub(super) struct Evidence {
    pub(super) implementation: Implementation,
    pub(super) scenario: Scenario,
    pub(super) nodes: u16,
    pub(super) outcome: Outcome,
    records: Vec<(Stamp, Record)>,
    /// Ids and indexes in these are the node's own, which conventions shift.
    pub(super) lives: Vec<Life>,
}

impl Evidence {
    pub(super) fn gather(scenario: &Scenario, implementation: &Implementation) -> Result<Self, Unavailable> {
        let transcript = Transcript::default();
        let mut records = Vec::new();
        let run = (0..scenario.nodes).fold(Run::unchecked(scenario).observer(&mut records), |run, node| {
            run.implementation(node, transcript.watch(implementation, node))
        });
        let outcome = run.run()?;
        let implementation = implementation.clone();
        let nodes = scenario.nodes;
        let scenario = scenario.clone();
        Ok(Self { implementation, scenario, nodes, outcome, records, lives: transcript.finish() })
    }

    pub(super) fn follows(&self, convention: Convention) -> bool {
        self.implementation.declaration().follows(convention)
    }

    pub(super) fn records(&self) -> impl DoubleEndedIterator<Item = &Record> {
        self.records.iter().map(|(_, record)| record)
    }

    pub(super) fn notes(&self) -> impl DoubleEndedIterator<Item = (ProcessId, &Note)> {
        self.records().filter_map(|record| match record {
            Record::Noted { process, note } => Some((*process, note)),
            _ => None,
        })
    }

    /// Returns the latest life of a node.
    pub(super) fn life_of(&self, node: ProcessId) -> Option<&Life> {
        self.lives.iter().rfind(|life| life.node == node.0)
    }

    pub(super) fn exchanges(&self) -> impl Iterator<Item = (&Life, &Exchange)> {
        self.lives.iter().flat_map(|life| life.exchanges.iter().map(move |exchange| (life, exchange)))
    }
}

/// Names the event of an exchange.
pub(super) fn event_name(exchange: &Exchange) -> String {
    match &exchange.event {
        None => "its start".into(),
        Some(Event::Message { message, .. }) => {
            MESSAGE_KINDS.get(usize::from(message.facts.kind())).unwrap_or(&"a message").to_string()
        }
        Some(Event::Timer(timer)) => format!("its {} timer", timer.name()),
        Some(Event::Tick) => "a tick".into(),
        Some(Event::Durable(_)) => "a durable write".into(),
        Some(Event::Propose(_)) => "a proposal".into(),
        Some(Event::Change(_)) => "a configuration change".into(),
        Some(_) => "an event".into(),
    }
}
