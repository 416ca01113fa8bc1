//! Raft options that differ from those of a situation.

use core::fmt;
use core::str::FromStr;
use serde_json::{Map, Value, json};

/// Changed Raft options, written `pre_vote=false,election_timeout=1s..2s`. `preset=none` removes the preset.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Variant {
    text: String,
    options: Map<String, Value>,
}

impl Variant {
    pub(super) fn apply(&self, options: &mut Map<String, Value>) {
        for (key, value) in &self.options {
            match (key.as_str(), value.as_str()) {
                ("preset", Some("none")) => options.remove(key),
                (_, Some("none")) => options.insert(key.clone(), Value::Null),
                _ => options.insert(key.clone(), value.clone()),
            };
        }
    }
}

impl fmt::Display for Variant {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.text)
    }
}

impl FromStr for Variant {
    type Err = &'static str;

    fn from_str(text: &str) -> Result<Self, Self::Err> {
        let mut depth = 0;
        let is_separator = |c: char| {
            depth += i64::from("[{".contains(c)) - i64::from("]}".contains(c));
            c == ',' && depth == 0
        };

        let mut options = Map::new();
        for part in text.split(is_separator) {
            let (key, value) = part.split_once('=').ok_or("expected OPTION=VALUE, such as pre_vote=false")?;
            let value = value.trim();
            let plain = |_| value.split_once("..").map_or_else(|| json!(value), |range| json!(range));
            let value = serde_json::from_str(value).unwrap_or_else(plain);
            if options.insert(key.trim().to_owned(), value).is_some() {
                return Err("an option is set twice: expected each value in a --with of its own");
            }
        }
        Ok(Self { text: text.to_owned(), options })
    }
}

#[cfg(test)]
mod tests {
    use crate::Situation;
    use seaworthy_scenario::RaftOptions;
    use sim_core::Span;

    #[test]
    fn a_variant_sets_options_and_removes_limits_and_the_preset() {
        let situation = &Situation::standard()[0];
        let options = |text: &str| situation.scenario(&text.parse().unwrap()).unwrap().raft;
        assert_eq!(options("preset=none"), RaftOptions::default());
        let election_timeout = (Span::from_secs(1), Span::from_secs(2));
        let expected = RaftOptions { election_timeout, snapshot_after: None, ..RaftOptions::production() };
        assert_eq!(options("election_timeout=1s..2s, snapshot_after=none"), expected);
        assert_eq!(options(r#"election_timeout=["1s","2s"],snapshot_after=null"#), expected);
    }
}
