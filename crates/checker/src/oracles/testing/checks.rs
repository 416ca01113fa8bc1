//! Assertions about test runs. Each asks the oracles and their reference.

use super::{Run, SAFETY};
use crate::oracles::{Judge, reference};
use seaworthy_record::violation::{Property, Violation};
use sim_core::Observer as _;

impl Run {
    pub(crate) fn judge(&self) -> Judge {
        let mut judge = Judge::new(self.nodes());
        for (stamp, record) in &self.history {
            judge.observe(*stamp, record);
        }
        judge
    }

    /// Asserts that no property is violated, and that the reference agrees.
    #[track_caller]
    pub(crate) fn holds(self) -> Self {
        assert_eq!(self.judge().violations(), []);
        for property in SAFETY {
            let breach = reference::first_breach(property, &self.history, self.nodes());
            assert_eq!(breach, None, "the reference says that {property} is broken");
        }
        self
    }

    /// Asserts that the property is not violated, and that the reference agrees.
    #[track_caller]
    pub(crate) fn keeps(self, property: Property) -> Self {
        let judge = self.judge();
        assert_eq!(judge.violations().iter().find(|violation| violation.property == property), None);
        assert_eq!(reference::first_breach(property, &self.history, self.nodes()), None);
        self
    }

    /// Asserts that the last record is the first to violate the property, and that the reference agrees.
    #[track_caller]
    pub(crate) fn breaks(self, property: Property) -> Violation {
        let last = self.history.len() as u64;
        let judge = self.judge();
        let violation = judge.violations().iter().find(|violation| violation.property == property);
        assert_eq!(
            violation.map(|violation| violation.record),
            Some(last),
            "found: {:#?}",
            judge.violations()
        );
        assert_eq!(
            reference::first_breach(property, &self.history, self.nodes()),
            Some(last),
            "the reference disagrees"
        );
        violation.unwrap().clone()
    }

    /// Asserts that the last record violates the property, and that no other property is violated.
    #[track_caller]
    pub(crate) fn breaks_only(self, property: Property) -> Violation {
        assert_eq!(self.judge().violations().iter().map(|v| v.property).collect::<Vec<_>>(), [property]);
        self.breaks(property)
    }
}
