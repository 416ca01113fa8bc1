//! The results, as they are saved and compared.

use super::{Figures, Heading, Situation};
use core::ops::Range;
use seaworthy_failure::report::SCHEMA_VERSION;
use seaworthy_scenario::Seed;
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};

/// The results of contenders in the same situations with the same seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Scorecard {
    /// The version of the JSON document.
    pub schema_version: u32,
    /// The seeds with which each situation ran.
    pub seeds: Range<Seed>,
    /// The situations, in order.
    pub situations: Vec<Heading>,
    /// The contenders, in order.
    pub contenders: Vec<Contender>,
}

/// A node with a set of options, and its results.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Contender {
    /// Its name in tables and charts.
    pub label: String,
    /// The implementation, as `name@version`.
    pub node: String,
    /// The changed options, as they were given.
    pub with: String,
    /// The [`SIM_VERSION`](seaworthy_failure::SIM_VERSION) of the program that measured it.
    pub sim_version: u32,
    /// The options that the node cannot follow.
    pub ignored: BTreeSet<String>,
    /// The result of each situation, by name.
    pub scores: BTreeMap<String, Score>,
}

/// The result of a contender in a situation.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Score {
    /// Every run passed.
    Measured(Figures),
    /// The node cannot run the situation.
    Skipped {
        /// What it lacks.
        reason: String,
    },
    /// A run failed. Figures of the other runs would look too good, so there are none.
    Failed {
        /// The first seed that failed.
        seed: Seed,
        /// The violation.
        reason: String,
    },
}

impl Contender {
    /// Returns the figures of a situation, or why there are none.
    pub fn figures(&self, situation: &str) -> Result<&Figures, String> {
        match self.scores.get(situation) {
            Some(Score::Measured(figures)) => Ok(figures),
            Some(Score::Skipped { reason }) => Err(format!("skipped: {reason}")),
            Some(Score::Failed { seed, reason }) => Err(format!("FAIL with seed {seed}: {reason}")),
            None => Err("not measured".to_owned()),
        }
    }

    /// Returns a sentence about the options that the node ran without.
    pub(super) fn warning(&self) -> Option<String> {
        let options: Vec<&str> = self.ignored.iter().map(String::as_str).collect();
        (!options.is_empty()).then(|| format!("{} ignores {}.", self.label, options.join(", ")))
    }
}

impl Scorecard {
    /// Returns a scorecard without contenders.
    #[must_use]
    pub fn new(situations: &[Situation], seeds: Range<u64>) -> Self {
        Self {
            schema_version: SCHEMA_VERSION,
            seeds: Seed(seeds.start)..Seed(seeds.end),
            situations: situations.iter().map(|situation| situation.heading.clone()).collect(),
            contenders: Vec::new(),
        }
    }

    /// Reads a saved scorecard.
    ///
    /// # Errors
    ///
    /// If the text is no scorecard of this version.
    pub fn parse(text: &str) -> Result<Self, String> {
        let expected = "expected the output of `score --format json`";
        let card: Self = serde_json::from_str(text).map_err(|error| format!("{error}: {expected}"))?;
        if card.schema_version != SCHEMA_VERSION {
            return Err(format!("`schema_version` is {}: expected {SCHEMA_VERSION}", card.schema_version));
        }
        if card.contenders.is_empty() || card.situations.is_empty() {
            return Err(format!("the scorecard is empty: {expected}"));
        }
        Ok(card)
    }

    /// Returns the seeds as the command line takes them.
    pub(super) fn seed_range(&self) -> String {
        format!("{}..{}", self.seeds.start.0, self.seeds.end.0)
    }

    /// Adds a contender. A label that is taken gets a number.
    pub fn add(&mut self, mut contender: Contender) {
        let label = contender.label.clone();
        let mut number = 1;
        while self.contenders.iter().any(|other| other.label == contender.label) {
            number += 1;
            contender.label = format!("{label} ({number})");
        }
        contender.scores.retain(|name, _| self.situations.iter().any(|situation| situation.name == *name));
        self.contenders.push(contender);
    }

    /// Adds the contenders of another scorecard.
    ///
    /// # Errors
    ///
    /// If they were measured with other seeds or in other situations.
    pub fn merge(&mut self, other: Self) -> Result<(), String> {
        if other.seeds != self.seeds {
            return Err(format!(
                "measured with --seeds {}: expected {}",
                other.seed_range(),
                self.seed_range()
            ));
        }
        if let Some(own) = self.situations.iter().find(|own| !other.situations.contains(own)) {
            return Err(format!(
                "`{}` is missing or was another scenario: expected the same situations",
                own.name
            ));
        }
        for contender in other.contenders {
            self.add(contender);
        }
        Ok(())
    }
}
