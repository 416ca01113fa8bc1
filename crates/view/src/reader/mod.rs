//! The two kinds of cluster, and how views read the records of each.
//!
//! A cluster is seen from inside if its records have roles, terms and logs, reported or inferred. Otherwise
//! only its clients see it, and its nodes are opaque. [`of`] chooses the [`Reader`] from the record with the
//! rules of a run. Views ask that reader for what they show. Two parts choose for themselves: `narration/`
//! has an `Explainer` for each kind, and `page/` writes different JSON for opaque nodes.

mod exchanges;

pub(crate) use exchanges::Exchanges;
pub use exchanges::redirects;

use crate::program::clipped;
use core::fmt::Debug;
use core::panic::RefUnwindSafe;
use seaworthy_record::record::{DeclaredEvents, LogLine, Note, Outcome, Recognition, Record, Return, Role};
use seaworthy_record::text::escaped;
use sim_core::Stamp;

/// Reads the records of one kind of cluster.
pub(crate) trait Reader: Debug + Sync + RefUnwindSafe {
    /// Returns the role to show for a running node, given the one in its records.
    fn role(&self, recorded: Role) -> Option<Role>;

    /// Returns the term to show for a node, given the one in its records.
    fn term(&self, recorded: u64) -> Option<u64>;

    /// Returns whether the records have each change of a role, and not only what clients were told.
    fn shows_roles(&self) -> bool {
        self.role(Role::Follower).is_some()
    }

    /// Returns whether the records show what the messages between nodes mean.
    fn shows_protocol(&self) -> bool;

    /// Returns what the letters of running nodes mean.
    fn legend(&self) -> &'static str;

    /// Returns what every report says about the checks that cannot be made.
    fn warning(&self) -> Option<&'static str>;

    /// Returns what a picture of the logs says if it cannot have any.
    fn missing_logs(&self) -> Option<&'static str>;

    /// Says how far the cluster has committed, given the highest index in its records.
    fn committed(&self, index: u64) -> Option<String>;

    /// Returns the short text of a printed line, if the nodes print a log with times and levels.
    fn log_line(&self, line: &str) -> Option<String>;

    /// Describes the result of a call.
    fn result(&self, back: &Return, ascii: bool) -> String;

    /// Returns the calls and requests that views show as one event each.
    fn exchanges(&self, lines: &[(Stamp, Record)], ascii: bool) -> Exchanges;

    /// Counts what the clients have asked for.
    fn count_calls(&self, lines: &[(Stamp, Record)]) -> CallCounts;
}

/// The number of client calls, and of those that were served.
#[derive(Default)]
pub(crate) struct CallCounts {
    pub(crate) calls: u64,
    pub(crate) served: u64,
}

/// Returns the reader for a run, given what was recognised in its nodes if they are programs.
pub(crate) fn of(recognition: Option<&Recognition>) -> &'static dyn Reader {
    match recognition.filter(|program| program.is_opaque()) {
        Some(Recognition { events: Some(_), .. }) => &ThroughClients { has_events: true },
        Some(_) => &ThroughClients { has_events: false },
        None => &FromInside,
    }
}

/// Returns a line about what was recognised in a program, and one for each reason to skip checks.
#[must_use]
pub fn recognition(program: &Recognition) -> Vec<String> {
    let Recognition { recognised, unchecked, .. } = program;
    let first = (!program.is_opaque()).then(|| format!("recognised: {}", recognised.join("; ")));
    let unchecked = unchecked.iter().map(|(properties, why)| Recognition::sentence(properties, why));
    first.into_iter().chain(unchecked).map(|line| escaped(&line)).collect()
}

#[derive(Debug)]
struct FromInside;

impl Reader for FromInside {
    fn role(&self, recorded: Role) -> Option<Role> {
        Some(recorded)
    }

    fn term(&self, recorded: u64) -> Option<u64> {
        Some(recorded)
    }

    fn shows_protocol(&self) -> bool {
        true
    }

    fn legend(&self) -> &'static str {
        "L leader, C candidate, F follower, with the term"
    }

    fn warning(&self) -> Option<&'static str> {
        None
    }

    fn missing_logs(&self) -> Option<&'static str> {
        None
    }

    fn committed(&self, index: u64) -> Option<String> {
        Some(if index == 0 {
            "nothing committed".to_string()
        } else {
            format!("committed up to index {index}")
        })
    }

    fn log_line(&self, _: &str) -> Option<String> {
        None
    }

    fn result(&self, back: &Return, ascii: bool) -> String {
        back.outcome.describe(ascii)
    }

    fn exchanges(&self, _: &[(Stamp, Record)], _: bool) -> Exchanges {
        Exchanges::default()
    }

    fn count_calls(&self, lines: &[(Stamp, Record)]) -> CallCounts {
        let mut counts = CallCounts::default();
        for (_, record) in lines {
            match record {
                Record::Noted { note: Note::Call(_), .. } => counts.calls += 1,
                Record::Noted { note: Note::Return(back), .. } => {
                    counts.served += u64::from(!matches!(back.outcome, Outcome::Refused | Outcome::Unknown));
                }
                _ => {}
            }
        }
        counts
    }
}

#[derive(Debug)]
struct ThroughClients {
    /// Whether the servers print their Raft events.
    has_events: bool,
}

impl Reader for ThroughClients {
    fn role(&self, recorded: Role) -> Option<Role> {
        (self.has_events || recorded == Role::Leader).then_some(recorded)
    }

    fn term(&self, recorded: u64) -> Option<u64> {
        self.has_events.then_some(recorded)
    }

    fn shows_protocol(&self) -> bool {
        false
    }

    fn legend(&self) -> &'static str {
        if self.has_events { FromInside.legend() } else { "U up, L leader when last asked" }
    }

    fn warning(&self) -> Option<&'static str> {
        Some(if self.has_events { DeclaredEvents::WARNING } else { Recognition::OPAQUE })
    }

    fn missing_logs(&self) -> Option<&'static str> {
        Some("The logs of these servers are not known.")
    }

    fn committed(&self, _: u64) -> Option<String> {
        None
    }

    fn log_line(&self, line: &str) -> Option<String> {
        Some(clipped(&LogLine::parse(line).text()))
    }

    fn result(&self, back: &Return, ascii: bool) -> String {
        exchanges::result(back, ascii)
    }

    fn exchanges(&self, lines: &[(Stamp, Record)], ascii: bool) -> Exchanges {
        Exchanges::among(lines, ascii)
    }

    fn count_calls(&self, lines: &[(Stamp, Record)]) -> CallCounts {
        let all = Exchanges::among(lines, false).all;
        CallCounts {
            calls: all.len() as u64,
            served: all.iter().filter(|call| call.is_served).count() as u64,
        }
    }
}
