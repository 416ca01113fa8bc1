//! Why a predicate does not hold.

use seaworthy_checker::violation::Detail;
use seaworthy_scenario::Count;

/// Why a predicate does not hold. Signatures quote the text without its numbers, so its words must not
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

    pub(super) const fn too_high(mut self, is_too_high: bool) -> Self {
        self.detail.is_too_high = is_too_high;
        self
    }

    /// Notes on which side of its bounds a number is.
    pub(super) fn outside(self, bounds: &Count, number: u64) -> Self {
        self.too_high(bounds.at_most.into_iter().chain(bounds.equals).any(|most| number > most))
    }
}
