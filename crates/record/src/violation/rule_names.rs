//! Writes and reads the id of a rule.

use super::RuleId;
use core::fmt;
use core::str::FromStr;

impl fmt::Display for RuleId {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.name())
    }
}

impl FromStr for RuleId {
    type Err = String;

    fn from_str(text: &str) -> Result<Self, String> {
        let rule = Self::ALL.iter().copied().find(|rule| rule.name() == text);
        rule.ok_or_else(|| format!("there is no rule `{text}`"))
    }
}
