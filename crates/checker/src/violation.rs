//! The properties that are checked, and the violations that are reported.
//!
//! A violation is data. Its [`Facts`] name one rule of a [`Property`] by a stable [`RuleId`], and hold the
//! nodes, terms and indexes. All else is made from them, so code must never search [`Violation::what`].
//!
//! ```
//! use seaworthy_checker::violation::{Facts, Goal, Property, RuleId, Violation};
//! use sim_core::{Span, Stamp, VirtualTime};
//!
//! let obstacle = "no node leads".to_string();
//! let facts = Facts::NoProgress { goal: Goal::Elect, within: Span::from_millis(900), obstacle };
//! let stamp = Stamp { number: 7, at: VirtualTime::ZERO };
//! let violation = Violation::of(facts, stamp, None).in_step("end");
//!
//! assert_eq!((violation.property, violation.rule_id()), (Property::Convergence, Some(RuleId::NoProgress)));
//! assert_eq!(violation.signature().as_str(), "convergence: no_progress elect in end");
//! assert_eq!(violation.headline(), "The cluster cannot agree on a leader");
//! ```

pub use seaworthy_record::violation::{
    Anomaly, BrokenRule, CALLED_FROM, Data, Detail, DiskVote, EARLIER_ERROR, EntryFacts, FATAL_LINE,
    FIRST_ERROR, FURTHER_LINES, Facts, Goal, Hindrance, Kept, Limit, LogChange, LogEnd, Mark, Mismatch,
    Necessity, NodeAction, Property, Quorum, ROOT_CAUSE, RefusedWrite, Remarks, Response, RuleId,
    SecondLeader, Sighting, Signature, SnapshotSource, UNKNOWN_LOCATION, Violation, configuration, duration,
    node_list,
};
