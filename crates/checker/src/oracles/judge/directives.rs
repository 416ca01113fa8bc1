//! Follows the directives of a run, and gives its verdict.

use super::Judge;
use crate::cluster_state::DiskState;
use crate::external::EventKind;
use crate::oracles::Reports;
use crate::record::{Cause, Damage, Directive, NodeRules};
use crate::violation::{Property, Violation};
use core::hash::{Hash, Hasher};
use sim_core::{ProcessId, Stamp};

/// What directives have said that only reports need.
#[derive(Clone, Debug, Default)]
pub(super) struct Findings {
    waivers: Vec<(Property, String)>,
    causes: Vec<(Cause, String)>,
    failure: Option<Violation>,
}

/// Hashes nothing: no later check depends on it.
impl Hash for Findings {
    fn hash<H: Hasher>(&self, _: &mut H) {}
}

impl Judge {
    /// Follows a directive as if it were the record at `stamp`.
    /// One about a node that does not exist is ignored.
    pub fn follow(&mut self, stamp: Stamp, directive: &Directive) {
        let exists = |node: &ProcessId| self.cluster.node(*node).is_some();

        match directive {
            Directive::Rules(nodes) => self.set_rules(nodes),
            Directive::InitialDisk { node, disk } if exists(node) => self.begin_with(*node, disk.into()),
            Directive::Damage { node, damage } if exists(node) => self.set_damage(*node, damage),
            Directive::DataLoss { node, is_wiped } if exists(node) => self.lose_data(*node, *is_wiped),
            Directive::Contents { node, disk } => {
                self.losses.contents.insert(*node, DiskState::from(disk).log);
            }
            Directive::Replaced { node } if exists(node) => self.oracles.durable_vote.forget(*node),
            Directive::NewCluster { node, disk, lost } if exists(node) => {
                self.begin_anew(stamp, *node, disk, *lost)
            }
            Directive::InitialDisk { .. }
            | Directive::NewCluster { .. }
            | Directive::Damage { .. }
            | Directive::DataLoss { .. }
            | Directive::Replaced { .. } => {}
            Directive::Waiver { properties, cause, because } => self.waive(properties, *cause, because),
            Directive::Tolerated(violation) => {
                if self.is_waived(violation.property) && !self.violations.is_closed(violation.property) {
                    self.violations.push(violation.property, violation.clone());
                }
            }
            Directive::Found(violation) => self.violations.push_despite_waiver(violation.clone()),
            Directive::Noted(note) => self.violations.push_note(note),
            Directive::RepeatAllowed { follower } => self.allow_repeat(*follower),
            Directive::StepEnded { .. } => {}
            Directive::Checked(property) => self.count_check(*property),
            Directive::End { failure } => {
                // Views show a violation at its record, and they do not show directives.
                self.conclude(Stamp { number: stamp.number.saturating_sub(1), ..stamp });
                self.findings.failure.clone_from(failure);
            }
        }
    }

    fn set_rules(&mut self, nodes: &[NodeRules]) {
        self.flow_control.set_limits(nodes.iter().map(|rules| rules.send_limits).collect());
        let lenient = (0..=u16::MAX).zip(nodes).filter(|(_, rules)| rules.is_lenient);
        self.violations.set_lenient(lenient.map(|(node, _)| ProcessId(node)).collect());
        for (node, rules) in self.cluster.nodes.iter_mut().zip(nodes) {
            node.differences = rules.differences;
        }

        for program in nodes.iter().filter_map(|rules| rules.program.as_ref()) {
            self.has_inferred_records = true;
            self.violations.take_no_notes();
            for (properties, because) in &program.unchecked {
                self.waive(properties, Cause::MissingReports, because);
                for property in properties {
                    self.disable(*property);
                }
            }
        }

        for (node, rules) in nodes.iter().enumerate().filter(|(_, rules)| !rules.unreported.is_empty()) {
            for property in Self::SAFETY {
                if let Some(lack) = property.lacks(Reports::ALL.without(&rules.unreported)) {
                    let because = format!("node {node} does not report {lack}");
                    self.waive(&[property], Cause::MissingReports, &because);
                    self.disable(property);
                }
            }
            if rules.unreported.contains(&EventKind::Vote) {
                self.count_no_votes();
            }
        }
    }

    pub(super) fn waive(&mut self, properties: &[Property], cause: Cause, because: &str) {
        self.losses.has_left_the_model |= matches!(
            cause,
            Cause::WipedDisk
                | Cause::LyingFsync
                | Cause::DoubleDamage
                | Cause::DamagedFiles
                | Cause::OldBackup
        );
        self.losses.compares_commits |= self.losses.has_left_the_model || cause == Cause::CheckOnly;

        let before = self.findings.waivers.len();
        for property in properties {
            if !self.is_waived(*property) {
                self.violations.waive(*property);
                self.findings.waivers.push((*property, because.to_string()));
            }
        }
        if self.findings.waivers.len() > before {
            self.findings.causes.push((cause, because.to_string()));
        }
    }

    fn set_damage(&mut self, node: ProcessId, damage: &Damage) {
        if *damage == Damage::None {
            self.undamaged(node);
        } else {
            self.damaged(node);
        }
        match damage {
            Damage::Undetectable { waives } => self.allow_data_loss(node, waives),
            Damage::None | Damage::Detectable => self.forbid_data_loss(node),
        }
    }

    /// Returns the waived properties in the order of their waivers, each with its first reason.
    #[must_use]
    pub fn waivers(&self) -> &[(Property, String)] {
        &self.findings.waivers
    }

    /// Returns the faults that waived a property, in order, each with its sentence in [`Judge::waivers`].
    #[must_use]
    pub fn causes(&self) -> &[(Cause, String)] {
        &self.findings.causes
    }

    /// Returns the first violation of each property after its waiver. None of them fails the run.
    #[must_use]
    pub fn tolerated(&self) -> &[Violation] {
        self.violations.tolerated()
    }

    /// Returns whether the property is among [`Judge::waivers`].
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.waivers().iter().any(|(waived, _)| *waived == property)
    }

    /// Returns all violations of a run whose records the judge has seen to the end, in the order of their
    /// records: [`Judge::violations`], and the failure in [`Directive::End`].
    #[must_use]
    pub fn verdict(&self) -> Vec<Violation> {
        let mut all: Vec<Violation> =
            self.violations().iter().chain(&self.findings.failure).cloned().collect();
        all.sort_by_key(|violation| violation.record);
        all
    }
}
