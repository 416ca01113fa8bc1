//! The overview that ends a campaign: one line for each kind of failure, the worst first.

use super::reach;
use crate::failures::impact::Impact;
use crate::failures::kind::FailureKind;
use core::fmt;
use seaworthy_failure::impact::ImpactKind;
use seaworthy_failure::report::clipped;
use seaworthy_failure::words::shown;
use seaworthy_fuzz::FaultKind;
use seaworthy_outcome::{Activity, ServerRun};
use seaworthy_record::violation::{Anomaly, Facts, Necessity, Property, RuleId, Violation};
use seaworthy_scenario::Step;
use serde_json::{Value, json};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;

/// What a failure means for the users of a cluster, the worst first.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Severity {
    LostData,
    /// A write is missing, and the run ends before it shows whether the write returns.
    PossibleLoss,
    WrongAnswer,
    Divergence,
    BrokenRule,
    Outage,
    Crash,
    Other,
}

impl Severity {
    fn of(violation: &Violation) -> Self {
        match violation.facts.as_deref().and_then(Facts::anomaly) {
            Some(Anomaly::LostWrite) => Self::LostData,
            Some(Anomaly::MissingWrite) => Self::PossibleLoss,
            Some(_) => Self::WrongAnswer,
            None => violation.rule_id().map_or(Self::Other, Self::of_rule),
        }
    }

    fn of_rule(rule: RuleId) -> Self {
        match (rule, rule.property()) {
            (RuleId::EntryLost | RuleId::AppendLost | RuleId::MessageLost, _) => Self::LostData,
            (RuleId::SigtermIgnored | RuleId::ServerWarning | RuleId::ServerAssertion, _) => Self::Other,
            (_, Property::Linearizability | Property::ReadSafety) => Self::WrongAnswer,
            (_, Property::StreamConsistency | Property::LeaseConsistency) => Self::WrongAnswer,
            (RuleId::ReplicasDisagree, _) | (_, Property::ReplicaConsistency) => Self::Divergence,
            (_, Property::Convergence | Property::Availability) => Self::Outage,
            (_, Property::NoPanic) => Self::Crash,
            (_, Property::Conformance) if rule.necessity() != Necessity::Safety => Self::Other,
            (_, property) if property.is_inner() && !Property::SERVICE.contains(&property) => {
                Self::BrokenRule
            }
            _ => Self::Other,
        }
    }

    const fn of_impact(impact: ImpactKind) -> Self {
        match impact {
            ImpactKind::LostWrite => Self::LostData,
            ImpactKind::WrongAnswer => Self::WrongAnswer,
            ImpactKind::TwoStates => Self::Divergence,
        }
    }

    const fn name(self) -> &'static str {
        match self {
            Self::LostData => "lost data",
            Self::PossibleLoss => "possible data loss",
            Self::WrongAnswer => "wrong answer",
            Self::Divergence => "diverged replicas",
            Self::BrokenRule => "broken safety rule",
            Self::Outage => "outage",
            Self::Crash => "process death",
            Self::Other => "failed check",
        }
    }
}

/// One kind of failure in the overview.
pub(super) struct Row<'a> {
    kind: &'a FailureKind<'a>,
    severity: Severity,
    /// The headline of its worst violation.
    what: String,
}

/// Returns a row for each kind of failure. Of two that are equally bad, the more frequent is first.
pub(super) fn overview<'a>(kinds: &[&'a FailureKind<'a>]) -> Vec<Row<'a>> {
    let mut rows = Vec::from_iter(kinds.iter().copied().map(Row::of));
    sort_by_key(&mut rows, |row| (row.severity, core::cmp::Reverse(row.kind.group.all.len())));
    rows
}

impl<'a> Row<'a> {
    fn of(kind: &'a FailureKind<'a>) -> Self {
        let Some(worst) = kind.violations().into_iter().min_by_key(|it| Severity::of(it)) else {
            // Without a replay, only its signatures are known.
            let rule = kind.accepted.new_signatures(kind.group.shortest).first().and_then(|it| it.rule_id());
            return Self {
                kind,
                severity: rule.map_or(Severity::Other, Severity::of_rule),
                what: kind.what(),
            };
        };

        let impact = kind.impact.as_ref().and_then(Impact::kind);
        let severity = impact.map_or(Severity::Other, Severity::of_impact).min(Severity::of(worst));
        let what = if worst.is_failed_step() { worst.first_line() } else { worst.headline() };
        Self { kind, severity, what }
    }

    /// Returns the shortest known run of a server with this failure.
    fn server_run(&self) -> Option<&ServerRun> {
        let whole = &self.kind.replayed.as_ref()?.outcome;
        self.kind.minimal_outcome.as_ref().unwrap_or(whole).run_stats.server.as_deref()
    }

    /// Returns the steps of its minimal reproduction.
    fn minimal_steps(&self) -> Option<&[Step]> {
        Some(&self.kind.saved.as_ref()?.capsule.reproduction.as_ref()?.scenario.steps[..])
    }

    /// Names the faults of its shortest known run. A library's are known only after shrinking.
    fn faults(&self) -> Option<String> {
        let steps = self.minimal_steps();
        if steps.is_none() && self.kind.group.shortest.trial.is_some() {
            return self.kind.group.shortest.trial_in_words();
        }

        let mut names = match self.server_run() {
            Some(run) => {
                let faults = run.activity.faults.iter().filter(|(_, runs)| **runs > 0);
                SmallSet::from_iter(faults.map(|(name, _)| name.as_str()))
            }
            None => {
                // A minimal reproduction also lists its ordinary events.
                let is_ordinary = |step: &Step| {
                    matches!(step, Step::DeliverOne(_) | Step::Tick(_) | Step::CompleteWrite(_))
                };
                SmallSet::from_iter(
                    steps?.iter().filter(|it| FaultKind::is_in(it) && !is_ordinary(it)).map(Step::verb),
                )
            }
        };
        for step in steps.unwrap_or_default() {
            if let Step::Administer(administer) = step {
                names.insert(administer.operation.as_str());
            }
        }
        Some(if names.is_empty() { "none".to_string() } else { Vec::from_iter(names).join(", ") })
    }

    /// Says whether a server's failure needs a disk that is harsher than ext4 and XFS.
    fn harsh_disk(&self) -> Option<&'static str> {
        let occurs_without_loss =
            self.kind.group.all.iter().any(|it| Activity::shows_intact_disks(&it.features));
        Some(if !self.server_run()?.has_harsh_disk() || occurs_without_loss {
            "not needed"
        } else if self.kind.saved.as_ref().is_some_and(|saved| saved.capsule.milder_disk().is_some()) {
            "probably needed"
        } else {
            "may be needed"
        })
    }

    pub(super) fn json(&self) -> Value {
        json!({
            "signature": self.kind.group.shortest.signature,
            "impact": self.severity.name(),
            "what": self.what,
            "count": self.kind.group.all.len(),
            "is_shrunk": self.minimal_steps().is_some(),
            "faults": self.faults(),
            "harsh_disk": self.harsh_disk(),
            "replay": self.kind.line,
        })
    }
}

impl fmt::Display for Row<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}: {}; {}", self.severity.name(), clipped(&self.what), reach::size(&self.kind.group))?;
        if let Some(faults) = self.faults() {
            let label = if self.minimal_steps().is_some() { "faults" } else { "faults before shrinking" };
            write!(f, "; {label}: {}", clipped(&faults))?;
        }
        if let Some(need) = self.harsh_disk() {
            write!(f, "; harsh disk: {need}")?;
        }
        match self.kind.saved.as_ref().and_then(|saved| saved.path.as_deref()) {
            Some(path) => write!(f, "; {}", shown(path)),
            None => write!(f, "; seed {}", self.kind.group.shortest.full_seed()),
        }
    }
}
