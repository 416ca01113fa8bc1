//! Why a predicate does not hold.

use seaworthy_record::violation::Detail;
use seaworthy_scenario::{Count, PredicateError};

/// The two ways in which a predicate does not hold.
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum Unmet {
    /// It is false now.
    False(Reason),
    /// It is neither true nor false.
    Error(PredicateError),
}

impl Unmet {
    /// Returns the result for a cluster that lacks something now, such as a leader.
    pub(crate) fn for_now(text: impl Into<String>) -> Self {
        Self::False(Reason::from(text.into()))
    }

    /// Returns the text of the reason or of the error.
    pub(crate) fn into_text(self) -> String {
        match self {
            Self::False(reason) => reason.text,
            Self::Error(error) => error.to_string(),
        }
    }
}

impl From<PredicateError> for Unmet {
    fn from(error: PredicateError) -> Self {
        Self::Error(error)
    }
}

/// Why a predicate is false. Signatures quote the text without its numbers, so its words must not
/// change: reword it with [`Reason::worded`].
#[derive(Debug, Default, PartialEq, Eq)]
pub(crate) struct Reason {
    pub(crate) text: String,
    pub(crate) detail: Detail,
}

impl From<String> for Reason {
    fn from(text: String) -> Self {
        Self { text, detail: Detail::default() }
    }
}

impl Reason {
    /// Creates a reason from the `text` of a `template`. People read it after the predicate, so they do not
    /// need an end that repeats what was expected.
    pub(super) fn of(template: &str, text: String) -> Self {
        const DEMAND: &str = ", expected ";
        let found = if template.contains(DEMAND) { text.rsplit_once(DEMAND) } else { None };
        let detail = Detail { text: found.map(|(found, _)| found.to_string()), ..Detail::default() };
        Self { text, detail }
    }

    /// Returns the reason why none of several predicates holds.
    pub(super) fn all_of(reasons: &[Self]) -> Self {
        let joined = |text: fn(&Self) -> &str| {
            format!("none of these holds: {}", reasons.iter().map(text).collect::<Vec<_>>().join("; "))
        };
        Self::from(joined(|reason| &reason.text))
            .worded(joined(|reason| reason.detail.text.as_ref().unwrap_or(&reason.text)))
            .too_high(reasons.iter().any(|reason| reason.detail.is_too_high))
    }

    /// Sets the text that people read.
    pub(super) fn worded(mut self, text: String) -> Self {
        self.detail.text = Some(text);
        self
    }

    /// Adds a cause to the text that people read.
    pub(super) fn because(self, cause: &str) -> Self {
        let text = format!("{}; {cause}", self.detail.text.as_ref().unwrap_or(&self.text));
        self.worded(text)
    }

    pub(super) const fn too_high(mut self, is_too_high: bool) -> Self {
        self.detail.is_too_high = is_too_high;
        self
    }

    /// Notes on which side of its bounds a number is.
    pub(super) fn outside(self, bounds: &Count, number: u64) -> Self {
        self.too_high(bounds.at_most.into_iter().chain(bounds.equals).any(|most| number > most))
    }
}
