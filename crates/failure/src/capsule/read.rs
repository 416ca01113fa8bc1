//! Reads and validates capsules.

use super::{CAPSULE_VERSION, Capsule, MinimalReproduction, migrate};
use crate::SIM_VERSION;
use core::fmt;
use seaworthy_record::violation::{Facts, Violation};
use seaworthy_scenario::{EVENTS_MAX, Expect, Origin, Scenario, document, without_mark};
use serde::Deserialize;
use serde_json::Value;

/// Why a text is not a valid capsule.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct CapsuleError(String);

impl fmt::Display for CapsuleError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl core::error::Error for CapsuleError {}

/// Read first, to recognize a capsule and its version.
#[derive(Deserialize)]
struct Version {
    capsule_version: Value,
}

/// The most problems that an error lists.
const PROBLEMS_MAX: usize = 5;

impl Capsule {
    /// Returns whether a text is a capsule, though perhaps an invalid one.
    #[must_use]
    pub fn is_meant_by(text: &str) -> bool {
        serde_json::from_str::<Version>(without_mark(text)).is_ok()
    }

    /// Reads a capsule.
    ///
    /// # Errors
    ///
    /// If the text is not JSON or not a capsule of this version, or if its scenario, schedule or minimal
    /// reproduction is invalid. The error names the line and column, or the field.
    pub fn parse(text: &str) -> Result<Self, CapsuleError> {
        let wrong = |why: String| Err(CapsuleError(format!("invalid capsule: {why}")));
        let text = without_mark(text);
        match serde_json::from_str::<Version>(text) {
            Ok(Version { capsule_version }) if capsule_version == CAPSULE_VERSION => {}
            Ok(Version { capsule_version: Value::Number(number) }) => {
                return wrong(format!(
                    "it has version {number}, expected {CAPSULE_VERSION}: use the program that wrote it"
                ));
            }
            Ok(Version { capsule_version }) => {
                return wrong(format!(
                    "its `capsule_version` is {capsule_version}, expected the number {CAPSULE_VERSION}"
                ));
            }
            Err(error) => return wrong(error.to_string()),
        }

        let mut capsule: Self = match document(text) {
            Ok(capsule) => capsule,
            Err(error) => return wrong(error),
        };
        if !(1..=EVENTS_MAX).contains(&capsule.events_max) {
            return wrong(format!("its `events_max` is {}, expected 1 to {EVENTS_MAX}", capsule.events_max));
        }
        let Violation { property, facts, .. } = &capsule.violation;
        if let Some(rule) = facts.as_deref().map(Facts::rule_id).filter(|rule| rule.property() != *property) {
            return wrong(format!("its `violation` has the rule {rule}, which is no rule of {property}"));
        }

        let signature = capsule.violation.signature();
        if capsule.sim_version == SIM_VERSION && !capsule.signature.covers(&signature) {
            let expected = signature.as_str();
            return wrong(format!("its `signature` is not that of its `violation`: expected {expected:?}"));
        }

        migrate::upgrade(&mut capsule);
        if let Some(origin) = &capsule.origin {
            capsule.scenario.origin = origin.clone().into();
        }
        if let Some(reproduction) = &mut capsule.reproduction {
            reproduction.scenario.origin = Origin::Shrunk.into();
        }

        capsule.check_scenario("scenario", &capsule.scenario)?;
        let scheduled = capsule.schedule.scenario(&capsule.scenario, &capsule.violation);
        capsule.check_scenario("schedule", &scheduled)?;
        if let Some(reproduction) = &capsule.reproduction {
            capsule.check_scenario("story.scenario", &reproduction.scenario)?;
            if let Err(why) = capsule.check_reproduction(reproduction) {
                return wrong(format!("its `story` {why}"));
            }
        }
        Ok(capsule)
    }

    /// Checks that the minimal reproduction belongs to this capsule.
    fn check_reproduction(&self, reproduction: &MinimalReproduction) -> Result<(), String> {
        let named = |bug: &Option<String>| {
            bug.as_ref()
                .map_or_else(|| "no injected bug".to_string(), |bug| format!("the injected bug {bug}"))
        };
        let own = &self.scenario.mutation;
        let other = &reproduction.scenario.mutation;
        let property = self.violation.property;

        // An earlier version may have made one of the two, with a signature that says less.
        let [whole, minimal] = [&self.violation, &reproduction.violation].map(Violation::signature);
        let is_same_failure =
            whole.covers(&minimal) || minimal.covers(&whole) || self.is_same_panic(&reproduction.violation);

        if own != other {
            Err(format!("has {}, expected {} as in its `scenario`", named(other), named(own)))
        } else if reproduction.scenario.implementation != self.scenario.implementation {
            Err("names another `implementation` than its `scenario`".to_string())
        } else if reproduction.scenario.expect != Expect::Violation(property) {
            Err(format!("does not expect a violation of {property}"))
        } else if self.sim_version == SIM_VERSION && !is_same_failure {
            // Another version may have other rules.
            let broke = reproduction.violation.first_line();
            Err(format!("has another violation ({}: {broke})", reproduction.violation.property))
        } else {
            Ok(())
        }
    }

    fn check_scenario(&self, field: &str, scenario: &Scenario) -> Result<(), CapsuleError> {
        let Err(mut problems) = scenario.check() else { return Ok(()) };
        let more = problems.len().saturating_sub(PROBLEMS_MAX);
        problems.truncate(PROBLEMS_MAX);
        if more > 0 {
            problems.push(format!("and {more} more"));
        }
        let what = problems.join("\n  ");
        Err(CapsuleError(format!("invalid capsule: in its `{field}`\n  {what}")))
    }
}
