//! The forms in which a test gives durations, nodes and steps.

use core::fmt;
use core::ops::{Range, RangeInclusive};
use seaworthy_scenario::{Step, Target};
use sim_core::Span;

/// Returns a span of virtual time in milliseconds.
#[must_use]
pub const fn millis(count: u64) -> Span {
    Span::from_millis(count)
}

/// Returns a span of virtual time in seconds.
#[must_use]
pub const fn secs(count: u64) -> Span {
    Span::from_secs(count)
}

/// A text that is no target or no step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ParseError(String);

impl fmt::Display for ParseError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl core::error::Error for ParseError {}

/// One or more nodes: a number, a list, a range, or a target such as `"leader"` or `"all but 2"`.
pub trait IntoNodes {
    /// Returns the nodes as a target.
    ///
    /// # Errors
    ///
    /// If a text is no target.
    fn into_target(self) -> Result<Target, ParseError>;
}

macro_rules! into_nodes {
    ($($type:ty: |$nodes:ident| $target:expr;)*) => {
        $(impl IntoNodes for $type {
            fn into_target(self) -> Result<Target, ParseError> {
                let $nodes = self;
                $target
            }
        })*
    };
}

into_nodes! {
    Target: |target| Ok(target);
    &str: |text| text.parse().map_err(ParseError);
    u16: |node| Ok(Target::node(node));
    Vec<u16>: |nodes| Ok(Target::nodes(nodes));
    &Vec<u16>: |nodes| nodes.clone().into_target();
    &[u16]: |nodes| nodes.to_vec().into_target();
    Range<u16>: |nodes| Ok(Target::nodes(nodes));
    RangeInclusive<u16>: |nodes| Ok(Target::nodes(nodes));
}

impl<const N: usize> IntoNodes for [u16; N] {
    fn into_target(self) -> Result<Target, ParseError> {
        Ok(Target::nodes(self))
    }
}

/// A step of a scenario: a [`Step`], or its JSON, such as `json!({ "snapshot": leader })`.
pub trait IntoStep {
    /// Returns the step.
    ///
    /// # Errors
    ///
    /// If the JSON is no step.
    fn into_step(self) -> Result<Step, ParseError>;
}

impl IntoStep for Step {
    fn into_step(self) -> Result<Step, ParseError> {
        Ok(self)
    }
}

impl IntoStep for serde_json::Value {
    fn into_step(self) -> Result<Step, ParseError> {
        Step::from_json(&self.to_string()).map_err(|why| ParseError(format!("invalid step: {why}")))
    }
}
