//! Takes a node through small steps, finds the mistakes in its adapter, and says what to change.
//!
//! Each step is a scenario that every correct Raft passes, and needs little more than the steps before it. So
//! the first step that fails points to one mistake: a node that passes `start` and fails `timer` does not ask
//! for votes. `diagnosis` names the mistake, `remedy` looks for a declaration with which the step passes, and
//! `advice` has the words. After the steps, `design` finds the differences that a node should declare. A
//! server has no adapter, and takes the steps in `server`.
//!
//! Must not know the command line.

mod advice;
mod design;
mod determinism;
mod diagnosis;
mod evidence;
mod inspections;
mod on_tokio;
mod remedy;
mod server;
mod steps;
#[cfg(test)]
mod tests;

pub(crate) use design::Design;
pub(crate) use steps::Step;

use advice::{Interface, Mistake};
use evidence::{Evidence, ObservedMistake};
use remedy::Remedy;
use seaworthy_failure::report::Replay;
use seaworthy_fuzz::{FaultKind, FaultKinds};
use seaworthy_node::{BUILTIN, Declaration, Implementation, ServerOffer};
use seaworthy_outcome::{Outcome, RunWarningKind};
use seaworthy_process::Program;
use seaworthy_record::violation::{RuleId, Violation};
use seaworthy_runner::{Unavailable, fit};
use steps::DETERMINISM;

/// The group of examples that holds the scenarios of the steps. `example:all` leaves it out.
const GROUP: &str = "check-node/";

/// A run with more records is shown without its heartbeats, timers and writes.
const RECORDS_IN_FULL: u64 = 300;

/// The check of one node.
#[derive(Clone, Copy)]
pub(crate) enum Check<'a> {
    /// Checks what its adapter reports.
    Adapter(&'a Implementation),
    /// Checks a server's configuration and its client.
    Server(&'a Declaration, &'a ServerOffer),
}

impl<'a> Check<'a> {
    /// Returns the check for a node. A Go program reports nothing and has no client, so it has none.
    pub(crate) fn of(implementation: &'a Implementation) -> Option<Self> {
        let node = implementation.declaration();
        match node.server() {
            Some(offer) => Some(Self::Server(node, offer)),
            None if node.abilities().has_inferred_records => None,
            None => Some(Self::Adapter(implementation)),
        }
    }

    /// Returns the steps that the node takes, in their order.
    pub(crate) fn steps(self) -> Vec<&'static Step> {
        match self {
            Self::Adapter(node) => steps::all().filter(|step| step.applies_to(node.declaration())).collect(),
            Self::Server(node, _) => server::steps(node).collect(),
        }
    }

    /// Returns a kind of fault that a step needs, and that is not among `faults`.
    pub(crate) fn missing_fault(self, step: &Step, faults: FaultKinds) -> Option<FaultKind> {
        match self {
            Self::Adapter(_) => faults.missing_in(&step.scenario()),
            Self::Server(..) => {
                let lacks_restarts = server::restarts(step) && !faults.contains(FaultKind::Crashes);
                lacks_restarts.then_some(FaultKind::Crashes)
            }
        }
    }

    /// Takes the node through one step. `programs` run the node, if it is in a child process.
    pub(crate) fn take(
        self,
        step: &Step,
        replay: &Replay,
        programs: &[&Program],
    ) -> Result<Verdict, Unavailable> {
        match self {
            Self::Adapter(implementation) => take(step, implementation, replay, programs),
            Self::Server(node, offer) => server::take(step, node, offer, replay),
        }
    }

    /// Returns the failure of a node whose process has died after its last step, in a probe of its design.
    pub(crate) fn late_death(programs: &[&Program]) -> Option<Verdict> {
        let ObservedMistake { mistake, what } = unrepeated_death(programs)?;
        Some(Verdict::Failed(Report { mistake, what, log: Vec::new(), advice: Vec::new(), command: None }))
    }

    /// Returns the advice on the node's design. `ending` is the verdict of the step that has ended the check
    /// early: after most mistakes, no run can be trusted.
    pub(crate) fn design(self, ending: Option<&Verdict>, programs: &[&Program]) -> Design {
        let works = match ending {
            Some(Verdict::Failed(report)) => report.mistake == Mistake::CampaignIgnored,
            other => other.is_none(),
        };
        match self {
            Self::Adapter(node) if works && node.declaration().name() != BUILTIN => {
                muted(programs, || Design::observe(node))
            }
            Self::Adapter(_) | Self::Server(..) => Design::default(),
        }
    }
}

/// Returns the steps of all kinds of node.
pub(crate) fn steps() -> impl Iterator<Item = &'static Step> {
    steps::all().chain(server::STEPS)
}

/// Returns the scenario of the step that the name of an example stands for.
pub(crate) fn example(name: &str) -> Option<String> {
    let Some(name) = name.strip_prefix(GROUP) else { return server::example(name) };
    steps::all().find(|step| step.name == name).map(Step::text)
}

/// The result of a step.
pub(crate) enum Verdict {
    /// With the harmless breaches of rules in its run.
    Passed(Vec<Violation>),
    Skipped(String),
    Failed(Report),
    /// A check has given up, as this sentence says.
    Undecided(String),
}

impl Verdict {
    /// Returns the result of a step whose run shows no mistake.
    fn without_mistake(outcome: Outcome) -> Self {
        match outcome.caveats.iter().find(|warning| warning.kind() == RunWarningKind::Undecided) {
            Some(warning) => Self::Undecided(warning.to_string()),
            None => Self::Passed(outcome.notes()),
        }
    }
}

/// What is wrong, and what to do.
pub(crate) struct Report {
    pub(crate) mistake: Mistake,
    pub(crate) what: String,
    /// The output of a server's nodes.
    pub(crate) log: Vec<String>,
    pub(crate) advice: Vec<String>,
    /// The command that shows the run, if it took one to find the mistake.
    pub(crate) command: Option<String>,
}

/// Takes a node with an adapter through one step.
fn take(
    step: &Step,
    implementation: &Implementation,
    replay: &Replay,
    programs: &[&Program],
) -> Result<Verdict, Unavailable> {
    let node = implementation.declaration();

    // A feature may be of no use without another one.
    let scenario = match fit(&step.scenario(), node) {
        Ok(scenario) => scenario,
        Err(reason) => return Ok(Verdict::Skipped(reason)),
    };

    let evidence = Evidence::gather(&scenario, implementation)?;
    let finding = diagnosis::diagnose(step, &evidence);
    if finding.is_none() && step.name != DETERMINISM {
        return Ok(Verdict::without_mistake(evidence.outcome));
    }

    // Further runs would each wait for the same hang, or the same livelock.
    let rule = evidence.outcome.violation().and_then(|violation| violation.rule_id());
    let has_lost_process = programs.iter().any(|program| !program.lost_processes().is_empty());
    let is_slow = rule == Some(RuleId::EventLimit) || (finding.is_some() && has_lost_process);
    // A node that is not deterministic can fail any step in any way, so that mistake comes first.
    let unsteady = muted(programs, || if is_slow { None } else { determinism::check(&evidence) });
    // A death that does not recur may have hit any of these runs, and makes the node only seem unsteady.
    let unsteady = unrepeated_death(programs).or(unsteady);
    let may_have_remedy = unsteady.is_none() && !is_slow;
    let Some(ObservedMistake { mistake, what }) = unsteady.or(finding) else {
        return Ok(Verdict::without_mistake(evidence.outcome));
    };

    let remedy = muted(programs, || may_have_remedy.then(|| Remedy::find(step, implementation))).flatten();
    let mistakes = remedy.as_ref().map_or_else(|| vec![mistake], |remedy| remedy.mistakes(mistake));
    let interface = Interface::of(implementation);
    let advice = mistakes.iter().map(|mistake| match on_tokio::advice(*mistake) {
        Some(text) if node.abilities().runs_on_tokio => text.to_string(),
        _ => mistake.advice(interface),
    });
    let may_be_bug = may_have_remedy && remedy.is_none() && mistake != Mistake::Unsafe;
    let way_on = may_be_bug.then(|| {
        format!("If the adapter is right, your Raft may have a bug. Go on with --skip {}.", step.name)
    });
    let remedy = remedy.map(|remedy| remedy.sentence(interface));
    let advice = remedy.into_iter().chain(advice).chain(way_on).collect();

    let run = Replay { scenario: Some(format!("example:{GROUP}{}", step.name).into()), ..replay.clone() };
    let view = if evidence.outcome.records <= RECORDS_IN_FULL { "full" } else { "table" };
    let command = format!("{} --view {view}", run.command("run", None));
    Ok(Verdict::Failed(Report {
        mistake: mistakes[0],
        what,
        log: Vec::new(),
        advice,
        command: Some(command),
    }))
}

/// Returns the mistake of a program whose process has died, although a new one survives the same events.
fn unrepeated_death(programs: &[&Program]) -> Option<ObservedMistake> {
    programs.iter().find_map(|program| program.unrepeated_death()).map(|what| Mistake::Panic.because(what))
}

/// Drops the standard error of programs during experiments that the user has not asked for.
fn muted<T>(programs: &[&Program], experiments: impl FnOnce() -> T) -> T {
    let set_muted = |is_muted| {
        for program in programs {
            program.set_muted(is_muted);
        }
    };

    set_muted(true);
    let result = experiments();
    set_muted(false);
    result
}
