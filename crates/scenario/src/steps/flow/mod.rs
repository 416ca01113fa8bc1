//! Steps that wait, check, name nodes, and contain other steps.

mod check;

pub use check::STEPS_MAX;

use crate::defaults::{WITHIN_DEFAULT, is_one, is_within_default, one, within_default};
use crate::inline::with_inline_field;
use crate::name::Name;
use crate::shorthand::{shorthand, written_in_full};
use crate::steps::Checker;
use crate::steps::predicate::{Predicate, THAT};
use crate::steps::{Sleep, Step, StepValue};
use crate::target::Target;
use serde::{Deserialize, Serialize, Serializer};
use sim_core::Span;

/// Fails the scenario unless a predicate holds now. Takes the predicate, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Assert", transform = crate::transforms::or_predicate))]
pub struct Assert {
    /// The predicate.
    #[cfg_attr(test, schemars(extend("inline" = "Predicate")))]
    pub that: Predicate,
    /// Binds the node that the predicate is about to a name: the leader of `single_leader`, or the node that
    /// has `printed` a line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<Name>,
}

impl Serialize for Assert {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        match self.bind {
            None => Serialize::serialize(&self.that, serializer),
            Some(_) => Self::serialize(self, serializer),
        }
    }
}

with_inline_field!(
    Assert,
    THAT,
    "a predicate, or an object with one",
    text = |that| Assert { that, bind: None }
);

/// Repeats steps.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Repeat {
    /// How often, 1 to 1000.
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000)))]
    pub times: u32,
    /// The steps to repeat. `{round}` in any of their texts (commands, keys, values, names and notes, but not
    /// numbers or durations) is the number of the round, from 1; in a nested `repeat`, that of the inner one.
    pub steps: Vec<Step>,
}

/// One branch of a `choose`: a list of steps, or an object with `steps`.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Branch", transform = crate::transforms::or_steps))]
pub struct Branch {
    /// The weight of this branch, 1 to 1000000. Default 1.
    #[serde(default = "one", skip_serializing_if = "is_one")]
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000)))]
    pub weight: u32,
    /// The steps. May be empty.
    pub steps: Vec<Step>,
}

shorthand!(Branch, "a list of steps, or an object with `steps`", Vec<Step>, |steps| Branch {
    weight: 1,
    steps
});

/// Runs steps depending on a predicate.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "If"))]
pub struct If {
    /// The predicate.
    #[cfg_attr(test, schemars(extend("inline" = "Predicate")))]
    pub that: Predicate,
    /// The steps if it holds now.
    pub then: Vec<Step>,
    /// The steps if it does not. Default: none.
    #[serde(default, rename = "else", skip_serializing_if = "Vec::is_empty")]
    pub otherwise: Vec<Step>,
}

written_in_full!(If);
with_inline_field!(If, THAT, "an object with a predicate and `then`");

/// Waits until a predicate holds, for a limited time. Takes the predicate, or an object.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Until", transform = crate::transforms::or_predicate))]
pub struct Until {
    /// The predicate.
    #[cfg_attr(test, schemars(extend("inline" = "Predicate")))]
    pub that: Predicate,
    /// How long to wait. Default 5s.
    #[serde(default = "within_default", skip_serializing_if = "is_within_default")]
    pub within: Span,
    /// Binds the node that the predicate is about to a name: the leader of `single_leader`, or the node that
    /// has `printed` a line.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub bind: Option<Name>,
}

written_in_full!(Until);
with_inline_field!(
    Until,
    THAT,
    "a predicate, or an object with one",
    text = |that| Until { that, within: WITHIN_DEFAULT, bind: None }
);

/// Lets time pass while a predicate must hold. The scenario fails as soon as it does not.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema), schemars(rename = "Always"))]
pub struct Always {
    /// The predicate.
    #[cfg_attr(test, schemars(extend("inline" = "Predicate")))]
    pub that: Predicate,
    /// How long.
    #[serde(rename = "for", alias = "during")]
    #[cfg_attr(test, schemars(extend("also" = "during")))]
    pub during: Span,
}

written_in_full!(Always);
with_inline_field!(Always, THAT, "an object with a predicate and `for`");

/// Binds the current nodes of a target to a name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Bind {
    /// The name. Binding it again replaces its nodes.
    pub name: Name,
    /// The nodes. If the target is a single leader, the name also remembers its term.
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub to: Target,
}

/// Binds random distinct nodes to a name.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub struct Pick {
    /// The name.
    pub name: Name,
    /// How many nodes, 1 to 255. The scenario fails if there are fewer to choose from.
    #[cfg_attr(test, schemars(range(min = 1, max = 255)))]
    pub count: u16,
    /// The nodes to choose from.
    #[serde(alias = "nodes")]
    #[cfg_attr(test, schemars(extend("also" = "nodes")))]
    pub from: Target,
}

/// Ends the run here with success: skips the remaining steps and the liveness check.
/// Takes a reason, or an object with `why`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(remote = "Self", default, deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(test, schemars(rename = "Stop", transform = crate::transforms::or_short_text))]
pub struct Stop {
    /// The reason, in one line of at most 200 characters.
    #[cfg_attr(test, schemars(length(max = 200)))]
    pub why: String,
}

shorthand!(Stop, "the reason to stop, or an object with `why`", String, |why| Stop { why }, |full| Some(
    &full.why
));

impl Step {
    /// Returns the predicate of an `until`, `try_until`, `assert`, `always` or `if`.
    #[must_use]
    #[inline]
    pub const fn predicate(&self) -> Option<&Predicate> {
        match self {
            Self::Until(Until { that, .. })
            | Self::TryUntil(Until { that, .. })
            | Self::Assert(Assert { that, .. })
            | Self::Always(Always { that, .. })
            | Self::If(If { that, .. }) => Some(that),
            _ => None,
        }
    }
}

impl StepValue for Sleep {
    fn check(&self, c: &mut Checker) {
        match self {
            Self::For(span) => c.time(*span),
            Self::Between(least, most) => {
                c.range(*least, *most);
                c.wrong_if(*most == Span::ZERO, || "no time at all: expected more than 0".to_owned());
            }
        }
    }
}

impl StepValue for Until {
    fn check(&self, c: &mut Checker) {
        c.asked(&self.that, self.bind.as_ref());
        c.under("within", |c| c.time(self.within));
    }
}

impl StepValue for Assert {
    fn check(&self, c: &mut Checker) {
        c.asked(&self.that, self.bind.as_ref());
    }
}

impl StepValue for Always {
    fn check(&self, c: &mut Checker) {
        c.under("that", |c| c.predicate(&self.that));
        c.under("for", |c| c.time(self.during));
    }
}

impl StepValue for Bind {
    fn check(&self, c: &mut Checker) {
        c.target_at("to", &self.to);
        c.give_nodes(&self.name);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.to]
    }
}

impl StepValue for Pick {
    fn check(&self, c: &mut Checker) {
        c.under("count", |c| c.up_to_field(self.count.into(), 1, "nodes", u64::from(c.nodes).max(1)));
        c.target_at("from", &self.from);
        c.give_nodes(&self.name);
    }

    fn targets_mut(&mut self) -> Vec<&mut Target> {
        vec![&mut self.from]
    }
}

impl StepValue for Repeat {
    fn check(&self, c: &mut Checker) {
        c.repeat(self);
    }
}

impl StepValue for Vec<Branch> {
    fn check(&self, c: &mut Checker) {
        c.choose(self);
    }
}

impl StepValue for If {
    fn check(&self, c: &mut Checker) {
        c.condition(self);
    }
}

impl StepValue for Stop {
    fn check(&self, c: &mut Checker) {
        c.under("why", |c| c.line(&self.why, 200));
    }
}
