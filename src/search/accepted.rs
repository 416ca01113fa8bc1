//! Decides whether the project file accepts a failed run.
//!
//! The decision needs only a [`FailedRun`]. Results files therefore hold every failure, and stay valid when
//! the project file changes.

use crate::campaign_results::FailedRun;
use crate::text::escaped;
use crate::violation::{Property, RuleId, Signature};
use std::sync::Arc;

/// One accepted kind of failure.
#[derive(Clone, Debug)]
pub(crate) struct Finding {
    pub(crate) node: String,
    /// The only scenario in which it is accepted.
    pub(crate) scenario: Option<String>,
    pub(crate) pattern: Pattern,
    pub(crate) reason: Arc<str>,
    /// The line of its entry.
    pub(crate) line: usize,
}

/// The violations that a finding accepts.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Pattern {
    Rule(RuleId),
    Signature(Signature),
    /// What a scenario expects, and the checks of service.
    Expectations,
}

impl Pattern {
    /// Returns whether it covers a violation. `None` stands for a demanded violation that did not occur.
    pub(super) fn covers(&self, signature: Option<&Signature>) -> bool {
        let rule = signature.and_then(Signature::rule_id);
        match self {
            Self::Rule(own) => rule == Some(*own),
            Self::Signature(own) => signature == Some(own),
            Self::Expectations => {
                let is_mild =
                    |property| property == Property::Expectation || Property::SERVICE.contains(&property);
                signature.is_none() || rule.map(RuleId::property).is_some_and(is_mild)
            }
        }
    }
}

/// The failures that are accepted for one node, in one scenario or in random ones.
#[derive(Debug, Default)]
pub(crate) struct Accepted {
    /// The project file, for messages.
    pub(super) file: String,
    pub(super) findings: Vec<Finding>,
    /// The findings of other nodes, in case a name is misspelled.
    others: Vec<Finding>,
    /// None for random scenarios.
    pub(crate) scenario: Option<String>,
    /// The node for new entries. None for the built-in node without a project file: its failures are for us
    /// to fix.
    node: Option<String>,
    /// Whether the command line injects a bug.
    has_bug: bool,
}

/// Returns the signatures of all violations of a run, or `None` once if a demanded violation did not occur.
pub(super) fn signatures(run: &FailedRun) -> impl Iterator<Item = Option<&Signature>> {
    [run.signature.as_ref()].into_iter().chain(run.other_signatures.iter().map(Some))
}

impl Accepted {
    /// Selects the findings of a `file` for a node with these `names`. `node` is its name in new entries.
    pub(crate) fn new(
        file: String,
        all: &[Finding],
        names: &[&str],
        node: Option<&str>,
        scenario: Option<&str>,
        has_bug: bool,
    ) -> Self {
        let applies =
            |finding: &&Finding| finding.scenario.as_deref().is_none_or(|only| Some(only) == scenario);
        let (own, others): (Vec<_>, Vec<_>) =
            all.iter().filter(applies).cloned().partition(|finding| names.contains(&finding.node.as_str()));
        let mut findings: Vec<Finding> = Vec::new();
        for finding in own {
            // An entry may have both names of the node.
            if !findings.iter().any(|other| (other.line, &other.pattern) == (finding.line, &finding.pattern))
            {
                findings.push(finding);
            }
        }

        let node = node.map(str::to_string);
        let scenario = scenario.map(str::to_string);
        Self { file, findings, others, scenario, node, has_bug }
    }

    /// Returns whether a decision needs the run without the injected bug.
    pub(crate) const fn needs_plain_run(&self) -> bool {
        self.has_bug && !self.findings.is_empty()
    }

    /// Returns whether a failure may come from the injected bug. No entry accepts it then, even if its
    /// signature is known.
    const fn blames_bug(&self, run: &FailedRun) -> bool {
        self.has_bug && !run.fails_without_bug
    }

    /// Returns whether one violation of a run is accepted.
    pub(crate) fn covers(&self, run: &FailedRun, signature: Option<&Signature>) -> bool {
        !self.blames_bug(run) && self.findings.iter().any(|finding| finding.pattern.covers(signature))
    }

    /// Returns whether every violation of a run is accepted.
    pub(crate) fn accepts(&self, run: &FailedRun) -> bool {
        signatures(run).all(|signature| self.covers(run, signature))
    }

    /// Returns the signatures of a run that are not accepted.
    pub(crate) fn new_signatures<'a>(&self, run: &'a FailedRun) -> Vec<&'a Signature> {
        signatures(run).flatten().filter(|signature| !self.covers(run, Some(signature))).collect()
    }

    /// Returns the entry that would accept a run. Its reason is empty, which the file does not allow: the
    /// user must write one.
    pub(crate) fn entry_for(&self, run: &FailedRun) -> Option<String> {
        let node = self.node.as_ref().filter(|_| !self.blames_bug(run))?;
        let mut lines = vec!["[[accept]]".to_string(), format!("node = {}", toml_string(node))];
        lines.extend(self.scenario.iter().map(|name| format!("scenario = {}", toml_string(name))));
        let new: Vec<String> = self.new_signatures(run).iter().map(|one| toml_string(one.as_str())).collect();
        match &new[..] {
            [] => {}
            [one] => lines.push(format!("signature = {one}")),
            all => lines.push(format!("signature = [{}]", all.join(", "))),
        }
        lines.push("reason = \"\"".to_string());
        let covers_new =
            |other: &&Finding| self.new_signatures(run).iter().any(|new| other.pattern.covers(Some(new)));
        if let Some(Finding { line, node, .. }) = self.others.iter().find(covers_new) {
            lines.push(format!("# The entry in line {line} accepts this only for {}.", toml_string(node)));
        }
        Some(lines.join("\n"))
    }

    /// Returns the path of the project file, for messages.
    pub(crate) fn file(&self) -> &str {
        &self.file
    }
}

/// Returns a text as a string of TOML that is safe to print.
pub(crate) fn toml_string(text: &str) -> String {
    let spell = |c: char| match c {
        '"' | '\\' => format!("\\{c}"),
        '\n' => "\\n".to_string(),
        c if c.is_control() || escaped(&c.to_string()) != c.to_string() => format!("\\U{:08X}", u32::from(c)),
        c => c.to_string(),
    };
    format!("\"{}\"", text.chars().map(spell).collect::<String>())
}
