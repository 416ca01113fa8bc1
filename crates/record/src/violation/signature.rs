//! The signature of a violation: its `Kind` as one line of text, which files store.

use super::kind::{Kind, without_numbers};
use super::{Property, RuleId, file_names, migrate, quotes};
use core::cmp::Ordering;
use core::fmt;
use serde::{Deserialize, Serialize};

/// A violation without the details that differ between runs.
/// Failures with the same signature most likely have the same cause.
///
/// It has the property, the rule, the variants among the facts, the step, and quoted text without numbers:
/// `durable_vote: vote_not_durable older_term`, or
/// `expectation: assert_failed in steps[#]: no_leader: # leads term #`. A signature of an earlier version
/// takes this form when it is read, and is written again as it was.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct Signature {
    text: String,
    /// The text in the file that it was read from, if that differs. It does not count in comparisons.
    stored: Option<String>,
}

impl Signature {
    /// Creates a signature. Stored facts may quote a message with its earlier words, which are replaced.
    pub(super) fn new(text: String) -> Self {
        Self { text: quotes::without_hints(migrate::in_current_words(text)), stored: None }
    }

    pub(super) fn with_fatal_line(self, line: &str) -> Self {
        let line = file_names::without_random(&without_numbers(line));
        Self::new(self.text + quotes::FATAL_LINE + &line)
    }

    /// Returns the signature that covers the same death with any fatal line, or with none.
    #[doc(hidden)]
    #[must_use]
    pub fn without_fatal_line(&self) -> Self {
        Self::new(quotes::without_fatal_line(&self.text).to_string())
    }

    /// Returns the signature as text.
    #[must_use]
    pub fn as_str(&self) -> &str {
        &self.text
    }

    /// Returns whether a failure that was `found` has this stored signature. One that leaves out a detail,
    /// such as the fatal line of a death or the anomaly in the answers of a server, stands for any.
    #[must_use]
    pub fn covers(&self, found: &Self) -> bool {
        self == found || migrate::stands_for(&self.text, &found.text)
    }

    /// Returns whether it is a signature of this rule. That of a revision which went back also stands for the
    /// old values in such answers.
    #[must_use]
    pub fn belongs_to(&self, rule: RuleId) -> bool {
        self.rule_id() == Some(rule)
            || (rule == RuleId::PositionWentBack && migrate::is_old_value(&self.text))
    }

    /// Returns the rule, or `None` if there is none. The rules of linearizability share a signature without
    /// a rule, unless it names an anomaly.
    #[must_use]
    pub fn rule_id(&self) -> Option<RuleId> {
        if self.lacks_verdict() {
            return Some(RuleId::NoVerdict);
        }
        let (property, rest) = self.text.split_once(": ")?;
        let rule: RuleId = rest.split([' ', ':']).next()?.parse().ok()?;
        (rule.property().name() == property).then_some(rule)
    }
}

impl From<String> for Signature {
    fn from(stored: String) -> Self {
        let rule = Self::new(stored.clone()).rule_id();
        let current = migrate::current_signature(rule, &stored).unwrap_or_else(|| stored.clone());
        let Self { text, .. } = Self::new(current);
        let stored = (text != stored).then_some(stored);
        Self { text, stored }
    }
}

impl From<Signature> for String {
    fn from(signature: Signature) -> Self {
        signature.stored.unwrap_or(signature.text)
    }
}

impl PartialEq for Signature {
    fn eq(&self, other: &Self) -> bool {
        self.text == other.text
    }
}

impl Eq for Signature {}

impl PartialOrd for Signature {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Signature {
    fn cmp(&self, other: &Self) -> Ordering {
        self.text.cmp(&other.text)
    }
}

impl fmt::Display for Signature {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl Kind {
    pub(super) fn signature(&self) -> Signature {
        let rule = self.rule;
        let property = self.rule.property();
        // The operations differ in every run, and so does whether the search ends in time.
        if property == Property::Linearizability && self.words.is_empty() {
            return Signature::new(property.to_string());
        }
        let mut text = format!("{property}: {rule}");
        for word in &self.words {
            text.extend([" ", word]);
        }
        if let Some(step) = &self.step {
            text.extend([" in ", step]);
        }
        if !self.quoted.is_empty() {
            text.extend([": ", &self.quoted]);
        }
        let text = migrate::with_current_keys(rule, &text).unwrap_or(text);
        Signature::new(quotes::shortened(rule, &text).unwrap_or(text))
    }
}
