//! Runs one situation for one contender.

use super::meter::Meter;
use super::{Figures, Sample, Score, Situation, Variant};
use seaworthy_node::Declaration;
use seaworthy_runner::{Run, adapt, skip_reason};
use seaworthy_runner::{Unavailable, build};
use seaworthy_scenario::Scenario;
use seaworthy_scenario::Seed;
use serde_json::json;

/// A situation with the node and the options of a contender.
#[derive(Clone, Debug)]
pub struct Trial {
    scenario: Scenario,
    skipped: Option<String>,
    /// The options that the node cannot follow. It runs without them.
    pub ignored: Vec<String>,
}

impl Trial {
    /// Fits a situation to a node. A node that lacks an option still runs; one that lacks a step does not.
    ///
    /// # Errors
    ///
    /// If the options of the variant are invalid in this situation.
    pub fn new(situation: &Situation, node: &Declaration, variant: &Variant) -> Result<Self, String> {
        let asked = situation.scenario(variant).map_err(|why| format!("{why} (in {})", situation.name()))?;
        let mut scenario = asked.clone();
        adapt(&mut scenario, node);
        let wanted = json!(asked.raft);
        let kept = json!(scenario.raft);
        let changed = wanted.as_object().into_iter().flatten().filter(|(key, value)| kept[key] != **value);
        let mut ignored: Vec<String> = changed.map(|(key, _)| key.clone()).collect();
        ignored.extend((asked.workload != scenario.workload).then(|| "workload.reads".to_owned()));
        let rest = Scenario { raft: scenario.raft.clone(), workload: scenario.workload.clone(), ..asked };
        Ok(Self { skipped: skip_reason(&rest, node), scenario, ignored })
    }

    /// Measures one run, or returns the score that says why there is no measurement.
    ///
    /// # Errors
    ///
    /// If the node is not registered, or its program does not start.
    pub fn run(&self, seed: u64) -> Result<Result<Sample, Score>, Unavailable> {
        if let Some(reason) = &self.skipped {
            return Ok(Err(Score::Skipped { reason: reason.clone() }));
        }
        let mut meter = Meter::new(self.scenario.nodes);
        let outcome = Run::unchecked(&self.scenario).seed(seed).observer(&mut meter).run()?;
        let mut sample = meter.finish(outcome.at);
        // Calls are in our encoding, not in the node's own.
        sample.has_sizes &= !build::abilities(&self.scenario).makes_calls;
        let reason = match outcome.violation() {
            Some(violation) => format!("{}: {}", violation.property, violation.what),
            None if sample.service.latencies.count() == 0 => {
                "no call was served during the measurement".to_owned()
            }
            None => return Ok(Ok(sample)),
        };
        Ok(Err(Score::Failed { seed: Seed(seed), reason }))
    }
}

impl From<&Sample> for Score {
    fn from(sum: &Sample) -> Self {
        Self::Measured(Figures::of(sum))
    }
}
