//! **No panic**: no process panics.
//!
//! Source: this project. Bad messages and full disks are input that a program must handle. A panic means that
//! the program broke one of its own promises, so it is always a bug.
//!
//! Not asserted: that a node never stops. Crashes are part of the fault model.
//!
//! Each start of a process counts as a check.
//!
//! Cost: nothing until a process starts or panics.

use super::{Moment, Oracle, Seen, Violations};
use seaworthy_record::record::Record;
use seaworthy_record::violation::{Facts, Property};
use sim_core::{Interest, RecordKind, Stamp};

/// The oracle for [`Property::NoPanic`].
#[derive(Clone, Debug, Hash)]
pub struct NoPanic;

impl NoPanic {
    pub(super) const fn new(_nodes: u16) -> Self {
        Self
    }
}

impl Oracle for NoPanic {
    const PROPERTY: Property = Property::NoPanic;
    const INTEREST: Interest = Interest::of(&[RecordKind::Booted, RecordKind::Panicked]);
    const MOMENTS: &[Moment] = &[Moment::Panicked, Moment::Booted];

    fn observe(&mut self, stamp: Stamp, record: &Record, _: Seen<'_>, violations: &mut Violations) {
        violations.count_check(Self::PROPERTY);
        if let Record::Panicked { process, report, .. } = record {
            violations.add(Self::PROPERTY, stamp, *process, || Facts::from(&**report));
        }
    }
}

#[cfg(test)]
mod tests {
    use crate::oracles::testing::run;
    use seaworthy_record::violation::Property::NoPanic;

    #[test]
    fn crashes_are_allowed() {
        run(3).boot_all().crash(1).boot(1).crash(1).holds();
    }

    #[test]
    fn panics_are_violations() {
        let violation = run(3).boot_all().panic(1).breaks_only(NoPanic);
        assert_eq!(violation.what, "node 1 panicked: no progress for 3 (leader.rs:7:1)");
    }

    #[test]
    fn a_panic_of_a_client_is_a_violation_too() {
        let run = run(4).panic(3);
        let mut judge = crate::oracles::Judge::new(3);
        for (stamp, record) in &run.history {
            sim_core::Observer::observe(&mut judge, *stamp, record);
        }
        assert_eq!(judge.violations().len(), 1);
    }
}
