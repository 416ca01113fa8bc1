//! The kinds of fault that a user has chosen, as the command line and stored files write them.

use super::{FaultKind, of_drill, of_reaction, of_step, of_trigger, retain};
use core::fmt;
use core::str::FromStr;
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use seaworthy_scenario::{End, Reaction, Scenario, Step};
use serde::{Deserialize, Serialize};

/// The word for an empty set.
const NONE: &str = "none";

/// A set of kinds of fault. Its text lists their names, such as `partitions,messages`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(into = "Vec<String>", try_from = "Vec<String>")]
pub struct FaultKinds(u16);

impl FaultKinds {
    /// The usual kinds that a Raft without persistence survives.
    pub const WITHOUT_CRASHES: Self = Self(Self::USUAL.0 & !bit(FaultKind::Crashes));

    /// The kinds of a search that chooses none.
    const USUAL: Self = Self(((1 << FaultKind::ALL.len()) - 1) & !bit(FaultKind::DataLoss));

    /// Reads a list of names.
    ///
    /// # Errors
    ///
    /// If a name is unknown, or a kind lacks another one that it needs.
    pub fn named<'a>(names: impl IntoIterator<Item = &'a str>) -> Result<Self, String> {
        let mut kinds = Self(0);
        for name in names {
            kinds.0 |= bit(kind_named(name)?);
        }
        if kinds.contains(FaultKind::DataLoss) && !kinds.contains(FaultKind::Crashes) {
            return Err("a node loses data only in a crash: expected `crashes` with `data_loss`".into());
        }
        Ok(kinds)
    }

    /// Returns whether it has a kind.
    #[must_use]
    pub const fn contains(self, kind: FaultKind) -> bool {
        self.0 & bit(kind) != 0
    }

    /// Returns its kinds.
    #[must_use]
    pub fn to_vec(self) -> Vec<FaultKind> {
        FaultKind::ALL.into_iter().filter(|kind| self.contains(*kind)).collect()
    }

    /// Returns the names of the usual kinds that it lacks.
    #[must_use]
    pub fn left_out(self) -> Vec<&'static str> {
        Self(Self::USUAL.0 & !self.0).names()
    }

    /// Returns a kind that it lacks, and that a step or a drill of a scenario needs.
    #[must_use]
    pub fn missing_in(self, scenario: &Scenario) -> Option<FaultKind> {
        let drills = if let End::Live(live) = &scenario.end { &live.drills[..] } else { &[] };
        let mut of_drills = drills.iter().flat_map(|drill| of_drill(*drill)).copied();
        // A drill that loses data waives nothing, and so belongs to the usual search.
        let is_missing = |kind: &FaultKind| Self::USUAL.contains(*kind) && !self.contains(*kind);
        self.missing_for(&scenario.steps).or_else(|| of_drills.find(is_missing))
    }

    fn missing_for(self, steps: &[Step]) -> Option<FaultKind> {
        steps.iter().find_map(|step| {
            let mut needed = of_step(step).to_vec();
            if let Step::Provoke(chain) = step {
                needed.extend(chain.on.iter().flat_map(|trigger| of_trigger(*trigger)));
                // An empty list stands for all reactions.
                let reactions = if chain.with.is_empty() { Reaction::ALL } else { &chain.with };
                needed.extend(reactions.iter().flat_map(|reaction| of_reaction(*reaction)));
            }
            let own = needed.into_iter().find(|kind| !self.contains(*kind));
            own.or_else(|| step.blocks().into_iter().find_map(|block| self.missing_for(block)))
        })
    }

    /// Removes the faults of all other kinds from a drawn scenario.
    pub fn narrow(self, scenario: &mut Scenario) {
        retain(scenario, &self.to_vec());
    }

    fn names(self) -> Vec<&'static str> {
        self.to_vec().into_iter().map(FaultKind::name).collect()
    }
}

const fn bit(kind: FaultKind) -> u16 {
    1 << kind as u16
}

fn kind_named(name: &str) -> Result<FaultKind, String> {
    FaultKind::ALL.into_iter().find(|kind| kind.name() == name).ok_or_else(|| {
        let names = FaultKind::ALL.map(FaultKind::name);
        let advice = did_you_mean(name, names);
        format!("unknown kind of fault `{}`: expected one of {}{advice}", short(name), names.join(", "))
    })
}

impl fmt::Display for FaultKinds {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.0 == 0 { f.write_str(NONE) } else { f.write_str(&self.names().join(",")) }
    }
}

impl FromStr for FaultKinds {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        if text == NONE { Ok(Self(0)) } else { Self::named(text.split(',').map(str::trim)) }
    }
}

impl From<FaultKinds> for Vec<String> {
    fn from(kinds: FaultKinds) -> Self {
        kinds.names().into_iter().map(String::from).collect()
    }
}

impl TryFrom<Vec<String>> for FaultKinds {
    type Error = String;

    fn try_from(names: Vec<String>) -> Result<Self, String> {
        Self::named(names.iter().map(String::as_str))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_valid_set_is_read_from_its_text_and_its_json() {
        for kinds in (0..1 << FaultKind::ALL.len()).map(FaultKinds) {
            let is_valid = kinds.contains(FaultKind::Crashes) || !kinds.contains(FaultKind::DataLoss);
            let expected = is_valid.then_some(kinds);
            assert_eq!(kinds.to_string().parse().ok(), expected);
            assert_eq!(serde_json::from_value(serde_json::json!(kinds)).ok(), expected);
        }
    }

    #[test]
    fn a_set_names_what_it_leaves_out_of_the_usual_search() {
        assert_eq!(FaultKinds::WITHOUT_CRASHES.left_out(), ["crashes"]);
        assert_eq!("messages, partitions".parse::<FaultKinds>().unwrap().to_string(), "partitions,messages");
        let error = "crashs".parse::<FaultKinds>().unwrap_err();
        assert!(
            error.starts_with("unknown kind of fault `crashs`") && error.contains("`crashes`"),
            "{error}"
        );
    }
}
