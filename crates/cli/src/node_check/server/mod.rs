//! The steps for a server. They find mistakes in its configuration and its client, and inject no faults.

mod events;
mod transcript;

use super::advice::{Interface, Mistake};
use super::steps::{START, Step};
use super::{Report, Verdict};
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::report::Replay;
use seaworthy_node::{ClientOperation, Declaration, IdleChoice, ServerOffer};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::Record;
use seaworthy_record::text::escaped;
use seaworthy_record::violation::{Facts, Property, RuleId, Violation};
use seaworthy_runner::internals::require_verdict;
use seaworthy_runner::{Limits, Run, Unavailable, adapt_written};
use seaworthy_scenario::{NODES_MAX, Scenario};
use serde_json::json;
use sim_core::Stamp;
use transcript::{FirstDeath, Transcript};

/// The group of examples that holds the scenarios. The number of nodes and the name of a step follow,
/// and perhaps a setting.
const GROUP: &str = "check-server/";

/// What follows that setting. The name of an example loses a `/` or a `.json` at its end, and a value must
/// not.
const END: &str = "/run";

const STOP: &str = r#""end": { "stop": "the step is done" },"#;

/// The step in which each operation of the client must succeed.
const CLIENTS: &str = "clients";

/// What stands in the workload of that step for the keys that the table of operations gives.
const OPERATIONS: &str = "OPERATIONS";

/// The step for a client that names the leader.
const LEADER: &str = "leader";

/// The step for a server that prints its Raft events.
const EVENTS: &str = "events";

/// The step that runs once for each value of each setting, besides the default.
const SETTINGS: &str = "settings";

/// The step that fails for a bug that changes nothing. A server without such a bug does not take it.
const BUGS: &str = "bugs";

/// The writes before a restart, and that restart.
const WRITES: &str = r#""workload": { "clients": 1, "operations": 10, "mix": { "put": 1 } },"#;
const RESTART: &str =
    r#"{ "await_clients": { "within": "5min" } }, { "shutdown": "all" }, { "restart": "all" }"#;

/// The steps of a scenario begin after the first write.
pub(super) const STEPS: &[Step] = &[
    Step::new(START, "every node starts from an empty disk, and keeps running", Mistake::ServerEnds)
        .with(STOP)
        .run(r#"{ "sleep": "2s" }"#),
    Step::new("write", "the cluster serves a first write", Mistake::NoService)
        .with(STOP)
        .run(r#"{ "sleep": "10ms" }"#),
    Step::new(LEADER, "the client names one leader", Mistake::UnnamedLeader)
        .with(STOP)
        .run(r#"{ "until": { "that": "single_leader", "within": "30s" } }"#),
    Step::new(CLIENTS, "client operations succeed, and their answers are right", Mistake::NoService)
        .with(
            r#""workload": {
    "clients": 3, "operations": 30, "mix": { "get": 2, "put": 2, "cas": 1, "delete": 1 },
    "server": {
      OPERATIONS, "value_size": 20000
    }
  },"#,
        )
        .run(r#"{ "await_clients": { "within": "5min" } }"#),
    Step::new("restart", "after SIGTERM every node starts again, and no write is lost", Mistake::NoRestart)
        .with(WRITES)
        .run(RESTART),
    Step::new(EVENTS, "the nodes print each kind of event that they declare", Mistake::WrongEvents)
        .with(WRITES)
        .run(RESTART),
    Step::new(SETTINGS, "the cluster works with each value of each setting", Mistake::BadSetting)
        .with(WRITES)
        .run(RESTART),
    Step::new(BUGS, "each injected bug changes how a node starts", Mistake::IdleBug).with(STOP),
];

/// Returns the steps that a server takes.
pub(super) fn steps(node: &Declaration) -> impl Iterator<Item = &'static Step> {
    let has_values = other_values(node).next().is_some();
    STEPS.iter().filter(move |step| match step.name {
        SETTINGS => has_values || idle_report(step, node).is_some(),
        BUGS => idle_report(step, node).is_some(),
        EVENTS => node.server().is_some_and(|offer| offer.prints_events),
        _ => true,
    })
}

/// Returns whether a step restarts the nodes.
pub(super) fn restarts(step: &Step) -> bool {
    step.steps == RESTART
}

/// Reports the settings or the bugs that change nothing, if the step is about those.
fn idle_report(step: &Step, node: &Declaration) -> Option<Report> {
    let mistake = match step.name {
        SETTINGS => Mistake::IdleSetting,
        BUGS => Mistake::IdleBug,
        _ => return None,
    };
    let belongs_here = |choice: &&IdleChoice| matches!(choice, IdleChoice::Bug { .. }) == (step.name == BUGS);
    let idle =
        Vec::from_iter(node.server()?.idle_choices.iter().filter(belongs_here).map(ToString::to_string));
    if idle.is_empty() {
        return None;
    }

    let advice = vec![mistake.advice(Interface::Protocol)];
    Some(Report { mistake, what: idle.join("; "), log: Vec::new(), advice, command: None })
}

/// Returns `NAME=VALUE` for each value of each setting, besides the default.
fn other_values(node: &Declaration) -> impl Iterator<Item = String> {
    let settings = node.settings().iter();
    settings.flat_map(|it| it.values.iter().skip(1).map(move |value| format!("{}={value}", it.name)))
}

/// One run of a step.
struct Attempt<'a> {
    step: &'a Step,
    nodes: u16,
    /// The setting that differs from its default, as `NAME=VALUE`.
    setting: Option<&'a str>,
}

/// Returns the scenario of the step that the name of an example stands for.
pub(super) fn example(name: &str) -> Option<String> {
    let mut parts = name.strip_prefix(GROUP)?.splitn(3, '/');
    let nodes = parts.next()?.parse().ok().filter(|nodes| (1..=NODES_MAX).contains(nodes))?;
    let name = parts.next()?;
    let step = STEPS.iter().find(|step| step.name == name)?;

    let setting = match parts.next() {
        Some(setting) => Some(setting.strip_suffix(END).filter(|setting| setting.contains('='))?),
        None => None,
    };
    Some(Attempt { step, nodes, setting }.text())
}

/// Takes a cluster of the usual size through one step.
pub(super) fn take(
    step: &Step,
    node: &Declaration,
    offer: &ServerOffer,
    replay: &Replay,
) -> Result<Verdict, Unavailable> {
    if let Some(report) = idle_report(step, node) {
        return Ok(Verdict::Failed(report));
    }
    if step.name == LEADER && !offer.names_leader() {
        return Ok(Verdict::Skipped("the client has no `Leader`".into()));
    }
    if step.fields.contains("workload") && !offer.stores_values() {
        return Ok(Verdict::Skipped("the client has neither keys nor a log nor a queue".into()));
    }

    let nodes = *offer.sizes.first().expect("a server has a size");
    if step.name != SETTINGS {
        return Attempt { step, nodes, setting: None }.run(node, offer, replay);
    }

    let mut notes = Vec::new();
    for setting in other_values(node) {
        match (Attempt { step, nodes, setting: Some(&setting) }).run(node, offer, replay)? {
            Verdict::Passed(more) => notes.extend(more),
            failed => return Ok(failed),
        }
    }
    Ok(Verdict::Passed(notes))
}

impl Attempt<'_> {
    fn text(&self) -> String {
        let Step { name, shows, fields, steps, .. } = self.step;
        let work = ClientOperation::ALL.into_iter().filter_map(|operation| operation.row().work);
        let work = Vec::from_iter(work.map(|work| format!("\"{}\": {}", work.key, work.in_check)));
        let fields = fields.replace(OPERATIONS, &work.join(", "));

        let nodes = self.nodes;
        let setting = self.setting.and_then(|setting| setting.split_once('='));
        let program = setting.map(|(name, value)| json!({ "settings": { name: value } }));
        let program = program.map(|program| format!("\n  \"program\": {program},")).unwrap_or_default();

        format!(
            r#"{{
  "name": "check_server_{name}", "shows": "{shows}", "nodes": {nodes},{program}
  {fields}
  "steps": [{steps}]
}}
"#
        )
    }

    fn run(&self, node: &Declaration, offer: &ServerOffer, replay: &Replay) -> Result<Verdict, Unavailable> {
        let step = self.step;
        let mut scenario = Scenario::parse(step.name, &self.text()).expect("the steps are valid");
        adapt_written(&mut scenario, node);
        let mut records: Vec<(Stamp, Record)> = Vec::new();
        let outcome = Run::unchecked(&scenario).observer(&mut records).run_for_report()?;
        let transcript = Transcript::new(records.iter().map(|(_, record)| record), &scenario);
        if let Some(violation) = outcome.violation().filter(|it| events::have_caused(it)) {
            return Ok(self.failed(Mistake::WrongEvents, violation.what.clone(), Vec::new(), replay));
        }

        let result = require_verdict(&scenario, &outcome).map(|()| outcome);
        let outcome = match (result, transcript.first_death()) {
            (Ok(outcome), _) => outcome,
            // This death has no verdict in a search, because the server configuration may be the cause.
            (Err(error), Some(FirstDeath { process, is_limit: false })) if process.0 < scenario.nodes => {
                let what = error.message.lines().next().unwrap_or_default().to_string();
                return Ok(self.failed(Mistake::ServerEnds, what, transcript.log(Some(process)), replay));
            }
            (Err(error), Some(FirstDeath { process, .. })) => {
                let log = transcript.log(Some(process)).iter().map(|line| escaped(line)).collect::<Vec<_>>();
                return Err(Unavailable {
                    message: format!("{error}\n{}\nsee the run: {}", log.join("\n"), self.command(replay)),
                    ..error
                });
            }
            // Neither does an outage after an unsupported system call. The step after the start reports it.
            (Err(error), None) if transcript.has_client_error() => {
                if step.name == START {
                    return Ok(Verdict::Passed(Vec::new()));
                }
                let what = error.message.lines().next().unwrap_or_default().to_string();
                return Ok(self.failed(suspect(step, &transcript), what, transcript.log(None), replay));
            }
            (Err(error), None) => return Err(error),
        };

        if step.name == CLIENTS {
            Recordings::default().confirm_always(&scenario, Limits::default(), &outcome)?;
        }

        // What the client gets is the subject of the next step.
        let belongs_here =
            |violation: &&Violation| step.name != START || violation.property == Property::NoPanic;
        let violation = outcome.violation().filter(belongs_here);
        // An operation may have had its first turn only after the service had stopped.
        let blames_client = step.name == CLIENTS && !violation.is_some_and(|it| has_stopped(it, &transcript));
        let failing = if blames_client { transcript.failing_operation(offer) } else { None };
        let (mistake, what) = match (violation, failing) {
            (_, Some(what)) if violation.is_none_or(|one| one.property == Property::Convergence) => {
                (Mistake::FailingOperation, what)
            }
            (Some(violation), _) => (mistake(step, violation, &transcript), violation.what.clone()),
            (None, _) if step.name == EVENTS => return Ok(self.check_kinds(&outcome, &records, replay)),
            (None, _) => return Ok(Verdict::without_mistake(outcome)),
        };

        let culprit = violation.and_then(|violation| violation.node).filter(|node| node.0 < scenario.nodes);
        Ok(self.failed(mistake, what, transcript.log(culprit), replay))
    }

    /// Names the declared kinds of event that a run lacks.
    fn check_kinds(&self, outcome: &Outcome, records: &[(Stamp, Record)], replay: &Replay) -> Verdict {
        let declared = outcome.recognition.as_ref().and_then(|it| it.events.as_ref());
        let missing = declared.map(|it| events::missing(it, self.nodes, records)).unwrap_or_default();
        let what = format!("no node has printed {}", events::names(&missing));
        if missing.is_empty() {
            Verdict::Passed(Vec::new())
        } else if missing.iter().copied().all(events::is_rare) {
            Verdict::Skipped(format!("{what}, which a short run without faults need not have"))
        } else {
            self.failed(Mistake::WrongEvents, what, Vec::new(), replay)
        }
    }

    /// Returns the command that draws the run.
    fn command(&self, replay: &Replay) -> String {
        let setting = self.setting.map(|setting| format!("/{setting}{END}")).unwrap_or_default();
        let example = format!("example:{GROUP}{}/{}{setting}", self.nodes, self.step.name);
        let run = Replay { scenario: Some(example.into()), ..replay.clone() };
        format!("{} --view table", run.command("run", None))
    }

    fn failed(&self, mistake: Mistake, what: String, log: Vec<String>, replay: &Replay) -> Verdict {
        // The same runs have passed with the default.
        let (mistake, what) = match self.setting {
            Some(setting) => (self.step.suspect, format!("with {setting}: {what}")),
            None => (mistake, what),
        };

        Verdict::Failed(Report {
            mistake,
            what,
            log,
            advice: vec![mistake.advice(Interface::Protocol)],
            command: Some(self.command(replay)),
        })
    }
}

/// Returns whether the cluster no longer serves an operation that it has served before.
fn has_stopped(violation: &Violation, transcript: &Transcript<'_>) -> bool {
    let Some(Facts::NoService { operation: Some(name), .. }) = violation.facts.as_deref() else {
        return false;
    };
    transcript.has_served(Some(name))
}

/// Returns the usual mistake of a step. A cluster that has served a call listens on the right address.
fn suspect(step: &Step, transcript: &Transcript<'_>) -> Mistake {
    match step.suspect {
        Mistake::NoService if transcript.has_served(None) => Mistake::ServiceStops,
        usual => usual,
    }
}

fn mistake(step: &Step, violation: &Violation, transcript: &Transcript<'_>) -> Mistake {
    match (violation.rule_id(), violation.property) {
        (Some(RuleId::ServerAssertion), _) => Mistake::FailedAssertion,
        (_, Property::ReplicaConsistency) => Mistake::LocalState,
        _ if step.suspect == Mistake::NoRestart => step.suspect,
        (Some(RuleId::MessageLost), _) => Mistake::LostMessage,
        (_, Property::NoPanic) => Mistake::ServerEnds,
        (Some(RuleId::ClientAssertion), _)
        | (_, Property::Linearizability | Property::StreamConsistency | Property::LeaseConsistency) => {
            Mistake::WrongAnswer
        }
        (Some(RuleId::NoFirstWrite), _) => step.suspect,
        _ => suspect(step, transcript),
    }
}
