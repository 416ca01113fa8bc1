//! Checks that the calls in a file still fit the command and query types of a test.

use crate::testing::machine::try_from_json;
use seaworthy_scenario::{Operation, Step};
use serde::de::DeserializeOwned;

/// Says why a call does not fit the types of a test, if it does not.
#[derive(Clone, Copy)]
pub(crate) struct CallTypes(fn(&Operation) -> Option<String>);

impl CallTypes {
    pub(in crate::testing) fn of<Command: DeserializeOwned, Query: DeserializeOwned>() -> Self {
        Self(|operation| match operation {
            Operation::Execute(json) => try_from_json::<Command>(json.as_bytes()).err(),
            Operation::Query(json) => try_from_json::<Query>(json.as_bytes()).err(),
            _ => None,
        })
    }

    pub(in crate::testing) fn first_misfit(self, steps: &[Step]) -> Option<String> {
        steps.iter().find_map(|step| match step {
            // The text of a call in a loop may be complete only with the number of its round.
            Step::Call(_) if step.to_json().contains("{round}") => None,
            Step::Call(call) => self.0(&call.op),
            _ => step.blocks().into_iter().find_map(|steps| self.first_misfit(steps)),
        })
    }
}
