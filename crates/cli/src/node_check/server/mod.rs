//! The steps for a whole server. They find mistakes in its table and its client, and have no fault.

mod transcript;

use super::advice::{Interface, Mistake};
use super::steps::{START, Step};
use super::{Report, Verdict};
use seaworthy_checker::record::Record;
use seaworthy_checker::violation::{Property, RuleId, Violation};
use seaworthy_failure::report::Replay;
use seaworthy_node::{ClientOperation, Declaration, ServerOffer};
use seaworthy_runner::{Run, Unavailable, adapt_written};
use seaworthy_scenario::{NODES_MAX, Scenario};
use sim_core::Stamp;
use transcript::Transcript;

/// The group of examples that holds the scenarios. The number of nodes and the name of a step follow.
const GROUP: &str = "check-server/";

const STOP: &str = r#""end": { "stop": "the step is done" },"#;

/// The step in which each operation of the client must succeed.
const CLIENTS: &str = "clients";

/// The step for a client that names the leader.
const LEADER: &str = "leader";

/// The steps of a scenario begin after the first write.
pub(super) const STEPS: &[Step] = &[
    Step::new(START, "every node starts from an empty disk, and keeps running", Mistake::ServerEnds)
        .with(STOP)
        .run(r#"{ "sleep": "2s" }"#),
    Step::new("write", "the cluster serves a first write", Mistake::NoService).with(STOP).run(r#"{ "sleep": "10ms" }"#),
    Step::new(LEADER, "the client names one leader", Mistake::UnnamedLeader)
        .with(STOP)
        .run(r#"{ "until": { "that": "single_leader", "within": "30s" } }"#),
    Step::new(CLIENTS, "the operations of clients succeed, and their answers are right", Mistake::NoService)
        .with(
            r#""workload": { "clients": 3, "operations": 30, "mix": { "get": 2, "put": 2, "cas": 1, "delete": 1 } },"#,
        )
        .run(r#"{ "await_clients": { "within": "5min" } }"#),
    Step::new("restart", "after SIGTERM every node starts again, and no write is lost", Mistake::NoRestart)
        .with(r#""workload": { "clients": 1, "operations": 10, "mix": { "put": 1 } },"#)
        .run(r#"{ "await_clients": { "within": "5min" } }, { "shutdown": "all" }, { "restart": "all" }"#),
];

/// Returns the scenario of the step that the name of an example stands for.
pub(super) fn example(name: &str) -> Option<String> {
    let (nodes, name) = name.strip_prefix(GROUP)?.split_once('/')?;
    let nodes = nodes.parse().ok().filter(|nodes| (1..=NODES_MAX).contains(nodes))?;
    STEPS.iter().find(|step| step.name == name).map(|step| text(step, nodes))
}

fn text(Step { name, shows, fields, steps, .. }: &Step, nodes: u16) -> String {
    format!(
        r#"{{
  "name": "check_server_{name}", "shows": "{shows}", "nodes": {nodes},
  {fields}
  "steps": [{steps}]
}}
"#
    )
}

/// Takes a cluster of the usual size through one step.
pub(super) fn take(
    step: &Step,
    node: &Declaration,
    offer: &ServerOffer,
    replay: &Replay,
) -> Result<Verdict, Unavailable> {
    if step.name == LEADER && !offer.offers(ClientOperation::Leader) {
        return Ok(Verdict::Skipped("the client has no `Leader`".into()));
    }

    let nodes = *offer.sizes.first().expect("a server has a size");
    let mut scenario = Scenario::parse(step.name, &text(step, nodes)).expect("the steps are valid");
    adapt_written(&mut scenario, node);
    let mut records: Vec<(Stamp, Record)> = Vec::new();
    let outcome = Run::unchecked(&scenario).observer(&mut records).run()?;
    let transcript = Transcript::new(records.iter().map(|(_, record)| record), nodes);

    // What the client gets is the subject of the next step.
    let belongs_here = |violation: &&Violation| step.name != START || violation.property == Property::NoPanic;
    let violation = outcome.violation().filter(belongs_here);
    let failing = if step.name == CLIENTS { transcript.failing_operation() } else { None };
    let (mistake, what) = match (violation, failing) {
        (_, Some(what)) if violation.is_none_or(|one| one.property == Property::Convergence) => {
            (Mistake::FailingOperation, what)
        }
        (Some(violation), _) => (mistake(step, violation), violation.what.clone()),
        (None, _) => return Ok(Verdict::Passed(outcome.notes)),
    };

    let run =
        Replay { scenario: Some(format!("example:{GROUP}{nodes}/{}", step.name).into()), ..replay.clone() };
    Ok(Verdict::Failed(Report {
        mistake,
        what,
        log: transcript.log(violation.and_then(|violation| violation.node)),
        advice: vec![mistake.advice(Interface::Protocol)],
        command: format!("{} --view table", run.command("run", None)),
    }))
}

fn mistake(step: &Step, violation: &Violation) -> Mistake {
    match (violation.rule_id(), violation.property) {
        (_, Property::ReplicaConsistency) => Mistake::LocalState,
        _ if step.suspect == Mistake::NoRestart => step.suspect,
        (_, Property::NoPanic) => Mistake::ServerEnds,
        (Some(RuleId::ClientAssertion), _) | (_, Property::Linearizability | Property::StreamConsistency) => {
            Mistake::WrongAnswer
        }
        _ => step.suspect,
    }
}
