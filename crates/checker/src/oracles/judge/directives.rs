//! Follows the directives of a run, and gives its verdict.
//!
//! A directive says what no node can report: the rules for each node, the disks at the start, damage, and the
//! end. A waiver takes a property out of the verdict after a fault that Raft need not survive. A waiver for
//! lost data, as after a wiped disk, ends when the cluster is recovered. One for clocks or options lasts to
//! the end.

use super::Judge;
use crate::cluster_state::DiskState;
use crate::oracles::specification::Specification;
use core::hash::{Hash, Hasher};
use seaworthy_record::Reports;
use seaworthy_record::raft::EventKind;
use seaworthy_record::record::{Cause, Damage, Directive, NodeRules};
use seaworthy_record::violation::{Hindrance, Property, Remarks, RuleId, Violation};
use sim_core::{ProcessId, Stamp};

/// What directives have said that only reports need.
#[derive(Clone, Debug, Default)]
pub(super) struct Findings {
    waivers: Vec<(Property, String)>,
    causes: Vec<(Cause, String)>,
    /// For each of the `waivers`, the index of its cause.
    causes_of_waivers: Vec<usize>,
    /// At most one for each property and duration.
    in_force: Vec<Waiver>,
    failure: Option<Violation>,
    remarks: Remarks,
}

#[derive(Clone, Debug)]
struct Waiver {
    property: Property,
    cause: Cause,
    because: String,
    until: Until,
}

/// How long a waiver lasts. A recovery repairs neither clocks nor options.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Until {
    Recovery,
    End,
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
        // Views show a violation at its record, and they do not show directives.
        let before = Stamp { number: stamp.number.saturating_sub(1), ..stamp };

        match directive {
            Directive::Rules(nodes) => self.set_rules(nodes),
            Directive::InitialDisk { node, disk } if exists(node) => self.begin_with(*node, disk.into()),
            Directive::Damage { node, damage } if exists(node) => self.set_damage(*node, damage),
            Directive::DataLoss { node, is_wiped } if exists(node) => self.lose_data(*node, *is_wiped),
            Directive::Contents { node, disk } => {
                self.losses.contents.insert(*node, DiskState::from(disk).log);
            }
            Directive::Replaced { node } if exists(node) => {
                self.oracles.durable_vote.forget(*node);
                self.oracles.config_safety.forget(*node);
            }
            Directive::NewCluster { node, disk, lost } if exists(node) => self.begin_anew(*node, disk, *lost),
            Directive::DataRestored { node } => self.regain_data(*node),
            Directive::Backup => self.back_up(),
            Directive::Restored => self.restore(),
            Directive::HistoryEnds => self.check_history(before),
            Directive::WaiversEnd => self.end_waivers(),
            Directive::InitialDisk { .. }
            | Directive::NewHistory { .. }
            | Directive::NewCluster { .. }
            | Directive::Damage { .. }
            | Directive::DataLoss { .. }
            | Directive::Replaced { .. } => {}
            Directive::Waiver { properties, cause, because } => {
                // The fault does not excuse the wrong answers of a server before it.
                let mut new = properties.iter().filter(|property| !self.is_waived(**property));
                if self.outside.as_deref().is_some_and(|outside| new.any(|it| outside.may_hold_back(*it))) {
                    self.check_history(before);
                }
                self.waive(properties, *cause, because);
            }
            Directive::Tolerated(violation) => {
                if self.is_waived(violation.property) && !self.violations.is_closed(violation.property) {
                    self.violations.push(violation.property, violation.clone());
                }
            }
            // A run of servers goes on after some crashes and assertions. Each counts, as does each warning.
            Directive::Found(found)
                if self.outside.is_some() && (found.property == Property::NoPanic || is_warning(found)) =>
            {
                self.violations.push_another(found.clone());
            }
            Directive::Found(violation) => self.violations.push_despite_waiver(violation.clone()),
            Directive::Noted(note) => self.violations.push_note(note),
            Directive::RepeatAllowed { follower } => self.allow_repeat(*follower),
            Directive::StepEnded { .. }
            | Directive::Intervention { .. }
            | Directive::CommandSize { .. }
            | Directive::CompareReplicas(_)
            | Directive::QueueDrained
            | Directive::Settled(_) => {}
            Directive::Checked(property) => self.count_check(*property),
            Directive::End { failure, remarks } => {
                self.conclude(before);
                self.findings.failure.clone_from(failure);
                self.findings.remarks.clone_from(remarks);
            }
        }

        self.follow_outside(before, directive);
        if self.outside.is_some() {
            self.follow_server_events(before, directive);
        }
        // Last, because a recovery needs the old history to say what it has lost.
        self.linearizability.follow(directive);
    }

    fn set_rules(&mut self, nodes: &[NodeRules]) {
        self.flow_control.set_limits(nodes.iter().map(|rules| rules.send_limits).collect());
        match self.specification.as_deref_mut() {
            Some(specification) => specification.change_rules(nodes),
            None if self.cluster.nodes.iter().all(|node| node.life == 0) => {
                let is_whole = nodes.len() == self.cluster.nodes.len();
                self.specification = if is_whole { Specification::new(nodes).map(Box::new) } else { None };
            }
            None => {}
        }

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
        self.losses.has_left_the_model |= cause.is_of_disks();
        self.losses.compares_commits |= self.losses.has_left_the_model || cause == Cause::CheckOnly;
        let until = if cause.is_of_disks() { Until::Recovery } else { Until::End };
        self.add_waivers(properties, cause, because, until);
    }

    pub(super) fn add_waivers(&mut self, properties: &[Property], cause: Cause, because: &str, until: Until) {
        for property in properties.iter().copied() {
            if !self.is_waived(property) {
                self.violations.waive(property);
                self.report_waiver(property, cause, because);
            }
            let in_force = &mut self.findings.in_force;
            if !in_force.iter().any(|other| other.property == property && other.until == until) {
                in_force.push(Waiver { property, cause, because: because.to_string(), until });
            }
        }
    }

    fn report_waiver(&mut self, property: Property, cause: Cause, because: &str) {
        let waiver = (property, because.to_string());
        if !self.findings.waivers.contains(&waiver) {
            self.findings.waivers.push(waiver);
            let index = self.add_cause(cause, because);
            self.findings.causes_of_waivers.push(index);
        }
    }

    /// Adds a cause unless it is there, and returns its index.
    pub(super) fn add_cause(&mut self, cause: Cause, because: &str) -> usize {
        let cause = (cause, because.to_string());
        let causes = &mut self.findings.causes;
        causes.iter().position(|other| *other == cause).unwrap_or_else(|| {
            causes.push(cause);
            causes.len() - 1
        })
    }

    /// Checks the properties again that only lost data has waived.
    fn end_waivers(&mut self) {
        self.losses.has_left_the_model = false;
        let ended = self.findings.in_force.extract_if(.., |waiver| waiver.until == Until::Recovery);

        for Waiver { property, because, .. } in Vec::from_iter(ended) {
            let Findings { waivers, causes, in_force, .. } = &mut self.findings;
            let reasons = waivers.iter_mut().map(|(_, why)| why).chain(causes.iter_mut().map(|(_, why)| why));
            for reason in reasons.filter(|reason| **reason == because) {
                reason.push_str(" (until the cluster was recovered)");
            }

            match in_force.iter().find(|other| other.property == property).cloned() {
                Some(lasting) => self.report_waiver(property, lasting.cause, &lasting.because),
                None => self.violations.resume(property),
            }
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
    /// A property comes again if it is waived after a recovery too.
    #[must_use]
    pub fn waivers(&self) -> &[(Property, String)] {
        &self.findings.waivers
    }

    /// Returns the faults that waived a property, in order, each with its sentence in [`Judge::waivers`].
    /// The recoveries that lost a committed entry are among them, although they waive nothing.
    #[must_use]
    pub fn causes(&self) -> &[(Cause, String)] {
        &self.findings.causes
    }

    /// Returns the properties that the fault at this index of [`Judge::causes`] has waived.
    pub fn waived_by(&self, cause: usize) -> impl Iterator<Item = Property> {
        let waivers = self.findings.waivers.iter().zip(&self.findings.causes_of_waivers);
        waivers.filter(move |(_, index)| **index == cause).map(|((property, _), _)| *property)
    }

    /// Returns the first violation of each property after its waiver. None of them fails the run.
    #[must_use]
    pub fn tolerated(&self) -> &[Violation] {
        self.violations.tolerated()
    }

    /// Returns whether the property is among [`Judge::waivers`], and no recovery has ended its waiver.
    #[must_use]
    pub fn is_waived(&self, property: Property) -> bool {
        self.findings.in_force.iter().any(|waiver| waiver.property == property)
    }

    /// Returns all violations of a run whose records the judge has seen to the end, in the order of their
    /// records: [`Judge::violations`], and the failure in [`Directive::End`], with the remarks there. The
    /// broken rules of steps come after those, because they show its harm.
    #[must_use]
    pub fn verdict(&self) -> Vec<Violation> {
        // What has left a run without a verdict may have caused all else. But a limit that stops a server
        // explains no wrong answer that it has given before.
        if let Some(finding) = self.findings.failure.as_ref().filter(|it| it.hindrance().is_some()) {
            let mut wrong_answers = Vec::new();
            let keeps_crashes = finding.hindrance().is_some_and(Hindrance::is_count);
            let is_limit =
                matches!(finding.hindrance(), Some(Hindrance::Node | Hindrance::Config | Hindrance::Host));
            if self.outside.is_some() && (is_limit || keeps_crashes) {
                let counts = |it: &&Violation| keeps_crashes || it.property != Property::NoPanic;
                wrong_answers.extend(self.violations().iter().filter(counts).cloned());
            }
            return if wrong_answers.is_empty() { vec![finding.clone()] } else { wrong_answers };
        }

        let mut all: Vec<Violation> = Vec::new();
        for violation in self.violations().iter().chain(&self.findings.failure) {
            let position = all.partition_point(|earlier| earlier.record <= violation.record);
            all.insert(position, violation.clone());
            self.findings.remarks.add_to(&mut all[position]);
        }

        all.extend_from_slice(self.violations.deferred());

        // Any other violation says more than a warning that counts as one.
        let warnings = Vec::from_iter(all.extract_if(.., |violation| is_warning(violation)));
        all.extend(warnings);
        all
    }
}

fn is_warning(violation: &Violation) -> bool {
    violation.rule_id() == Some(RuleId::ServerWarning)
}
