//! Tests of what is drawn for a server.

mod chains;
mod endings;
mod sizes;
mod victims;
mod work;

use super::{is_chain, replace_workload};
use crate::walk::for_each_step;
use crate::{FaultKind, Scope, Strategy, draw_for, duration, within_model};
use seaworthy_node::{ClientOperation, Declaration, NodeRole, Program, ServerOffer, Setting};
use seaworthy_scenario::{Call, Cut, Ends, Nodes, Operation, Scenario, Sleep, Step, Target};
use sim_core::Span;
use std::collections::BTreeSet;
use std::sync::LazyLock;

const RUNS: u64 = 1_000;

fn server(operations: &[ClientOperation], administration: &[&str]) -> Declaration {
    Declaration::new("server", "1").with_program(program(operations, administration))
}

pub(crate) fn program(operations: &[ClientOperation], administration: &[&str]) -> Program {
    let mut program = Program::default();
    program.has_files = true;
    program.has_sockets = true;
    program.settings = vec![Setting { name: "sync".into(), values: vec!["lazy".into(), "always".into()] }];
    program.server = Some(ServerOffer {
        sizes: vec![3, 1, 5],
        operations: operations.to_vec(),
        administration: administration.iter().map(ToString::to_string).collect(),
        stalls_at_sites: true,
        ..ServerOffer::default()
    });

    program
}

fn drawn(node: &Declaration) -> Vec<Scenario> {
    (0..RUNS).map(|seed| draw_for(Strategy::Portfolio, seed, node)).collect()
}

/// Returns as many runs that are no chains.
fn drawn_with_load(node: &Declaration) -> Vec<Scenario> {
    let all = (0..).map(|seed| draw_for(Strategy::Portfolio, seed, node));
    all.filter(|it| !is_chain(it)).zip(0..RUNS).map(|(scenario, _)| scenario).collect()
}

pub(crate) fn offering_everything() -> Declaration {
    let operations = [ClientOperation::Put, ClientOperation::Get, ClientOperation::Leader];
    server(&operations, &["compact", "join", "remove"])
}

/// Returns the runs that many tests look at, and draws them only once.
fn with_everything() -> Vec<Scenario> {
    static DRAWN: LazyLock<Vec<Scenario>> = LazyLock::new(|| drawn(&offering_everything()));
    DRAWN.clone()
}

fn count(texts: &[String], word: &str) -> usize {
    texts.iter().filter(|text| text.contains(&format!("\"{word}\""))).count()
}

fn texts(scenarios: &[Scenario]) -> Vec<String> {
    scenarios.iter().map(Scenario::to_json).collect()
}

fn verbs(scenario: &Scenario) -> BTreeSet<&'static str> {
    let mut verbs = BTreeSet::new();
    for_each_step(&mut scenario.steps.clone(), |step| {
        verbs.insert(step.verb());
    });
    verbs
}

#[track_caller]
fn assert_valid(scenario: &Scenario) {
    let read = Scenario::parse("drawn.json", &scenario.to_json());
    assert_eq!(read.unwrap_or_else(|error| panic!("{}", error.render(false, 100))), *scenario);
}

const DAMAGE: [&str; 5] = ["rot", "lose_file", "wipe", "misdirect_write", "lie_about_fsync"];

#[test]
#[ignore = "slow"]
fn scenarios_are_valid_and_repeatable() {
    let scenarios = with_everything();
    assert_eq!(scenarios, drawn(&offering_everything()));
    scenarios.iter().for_each(assert_valid);
}

#[test]
#[ignore = "slow"]
fn each_fault_operation_and_setting_is_in_some_runs_and_missing_in_others() {
    let texts = texts(&with_everything());
    let words = "kill kill_at crash_at shutdown pause partition cut isolate hold set_link reset_connections \
                 slow_disk hold_writes fill_disk fail_write fail_read wall drift drag kills leader \
                 while_forming stop_clients compact join remove lazy always";
    for word in words.split_whitespace().chain(DAMAGE).chain(["client 0"]) {
        assert!((5..700).contains(&count(&texts, word)), "{word}: {}", count(&texts, word));
    }
}

#[test]
fn most_runs_have_a_kill_or_a_power_loss() {
    let crashes = BTreeSet::from(["kill", "kill_at", "crash", "crash_at"]);
    let count = with_everything().iter().filter(|scenario| !verbs(scenario).is_disjoint(&crashes)).count();
    assert!(count > 650, "{count}");
}

#[test]
#[ignore = "slow"]
fn only_a_minority_without_the_first_node_is_damaged_and_only_beyond_the_model() {
    for scenario in with_everything() {
        let mut damaged = BTreeSet::new();
        for mut step in scenario.steps.iter().filter(|step| DAMAGE.contains(&step.verb())).cloned() {
            damaged.extend(step.targets_mut()[0].literal().unwrap());
        }
        assert!(damaged.len() * 2 < scenario.nodes.into() && !damaged.contains(&0), "{scenario:?}");

        let within = within_model(scenario.clone());
        assert_eq!(within == scenario, damaged.is_empty());
        assert!(DAMAGE.iter().all(|verb| !verbs(&within).contains(verb)));
    }
}

#[test]
#[ignore = "slow"]
fn a_scope_keeps_only_its_kinds_of_fault() {
    let node = offering_everything();
    let drawn_with = |kinds: &[FaultKind]| {
        let scope = Scope { faults: Some(kinds.to_vec()), ..Scope::default() };
        let scenarios = (0..300).map(|seed| scope.draw(seed, Some(&node)).unwrap());
        BTreeSet::from_iter(scenarios.inspect(assert_valid).flat_map(|scenario| verbs(&scenario)))
    };

    let harmless = BTreeSet::from(["heal", "sleep", "start_clients", "stop_clients"]);
    assert_eq!(drawn_with(&[]), harmless);
    let of_messages = &drawn_with(&[FaultKind::Messages]) - &harmless;
    assert_eq!(of_messages, BTreeSet::from(["reset_connections", "set_link"]));

    let of_disks = drawn_with(&[FaultKind::Disks, FaultKind::Crashes]);
    assert!(of_disks.contains("fail_write") && DAMAGE.iter().all(|verb| !of_disks.contains(verb)));
    assert!(drawn_with(&FaultKind::ALL).contains("rot"));
}

#[test]
fn runs_have_several_sizes() {
    let scenarios = with_everything();
    let count = |is_meant: &dyn Fn(&Scenario) -> bool| scenarios.iter().filter(|it| is_meant(it)).count();
    let timeouts = |it: &Scenario| duration::of_steps(it).nanos() / it.raft.election_timeout.0.nanos();
    let is_busy = |it: &Scenario| {
        let workload = it.workload.as_ref().unwrap();
        (600..3_010).contains(&(workload.operations * u32::from(workload.clients)))
    };

    assert!((100..300).contains(&count(&|it| timeouts(it) < 6)));
    assert!((25..75).contains(&count(&|it| duration::of_steps(it) >= Span::from_secs(60))));
    assert!((20..60).contains(&count(&is_busy)));
    assert!((248..=252).contains(&count(&|it| it.nodes == 5)));
}

#[test]
fn in_a_ring_each_of_five_nodes_reaches_two_others() {
    let is_ring = |steps: &[Step]| {
        let mut lost = [0; 5];
        for step in steps {
            let Step::Cut(Cut { ends: Ends::Between(Target::Node(one), others), .. }) = step else {
                return false;
            };
            for other in others.literal().unwrap_or_default() {
                lost[usize::from(*one)] += 1;
                lost[usize::from(other)] += 1;
            }
        }
        lost == [2; 5]
    };
    assert!(with_everything().iter().any(|scenario| scenario.steps.windows(3).any(is_ring)));
}

#[test]
#[ignore = "slow"]
fn the_calls_of_a_test_follow_bootstrap_and_their_clients_get_the_pauses() {
    let call = Call { wait: false, ..Call::of(Operation::Execute("1".into())) };
    let mut scenarios = with_everything();
    for scenario in &mut scenarios {
        let start = scenario.steps.iter().position(|step| matches!(step, Step::StartClients(_)));
        let bootstrap = if scenario.program.while_forming { start } else { None };
        scenario.test_code.model = true;
        replace_workload(scenario, 1, vec![Step::Call(call.clone()); 20]);

        assert_eq!(scenario.check(), Ok(()));
        assert!(scenario.steps.iter().position(|step| matches!(step, Step::Call(_))) >= bootstrap);
    }
    assert!(count(&texts(&scenarios), "client caller") > 20);
}

#[test]
#[ignore = "slow"]
fn nothing_is_drawn_that_the_client_does_not_offer() {
    let texts = texts(&drawn(&server(&[ClientOperation::Put, ClientOperation::Get], &[])));
    for word in ["leader", "administer", "restart_with"] {
        assert_eq!(count(&texts, word), 0, "{word}");
    }
}

#[test]
fn some_runs_begin_with_the_long_absence_of_one_node() {
    let is_absence = |scenario: &&Scenario| {
        let steps = &scenario.steps;
        let Some(healed) = steps.iter().position(|step| *step == Step::Heal) else { return false };
        let until_healed = steps[..healed].iter().skip_while(|step| !matches!(step, Step::Partition(_)));
        let slept = until_healed.fold(Span::ZERO, |sum, step| match step {
            Step::Sleep(Sleep::For(span)) => sum.plus(*span),
            _ => sum,
        });
        slept >= scenario.raft.election_timeout.0.times(4)
    };
    let mut with_peers = with_everything();
    with_peers.retain(|it| it.nodes > 1 && !is_chain(it));
    let percent = 100 * with_peers.iter().filter(is_absence).count() / with_peers.len();
    assert!((12..25).contains(&percent), "{percent}");
}

#[test]
#[ignore = "slow"]
fn some_leaders_stall_for_longer_than_a_lease_and_some_watches_fall_behind() {
    use ClientOperation::{Get, Leader, Lease, Put, Renew, Watch};
    let mut program = program(&[Put, Get, Leader, Lease, Renew, Watch], &[]);
    program.server.as_mut().unwrap().value_max = 1 << 20;
    let node = Declaration::new("server", "1").with_program(program);
    let scenarios = drawn(&node);
    assert_eq!(scenarios, drawn(&node));

    let release = Step::ReleaseWrites(Nodes { nodes: Target::All });
    let mut stalls = 0;
    let mut slow_watches = 0;
    for scenario in &scenarios {
        let workload = scenario.workload.as_ref().unwrap();
        if scenario.steps.contains(&release) {
            assert_valid(scenario);
            assert!(workload.server.lease > 0 && duration::of_steps(scenario) > Span::from_secs(5));
            stalls += 1;
        }
        if workload.operations * u32::from(workload.clients) == 1_200 && verbs(scenario).contains("pause") {
            assert_valid(scenario);
            slow_watches += 1;
        }
    }
    assert!(stalls > 5 && slow_watches > 5, "{stalls}, {slow_watches}");
}

/// Returns a server with cluster checkpoints, whose client has these operations and everything else.
pub(crate) fn linux_server(operations: &[ClientOperation]) -> Declaration {
    let mut program = program(operations, &["compact", "defragment", "join", "remove", "transfer"]);
    program.shares_starts = true;
    program
        .settings
        .push(Setting { name: "size".into(), values: ["s", "m", "l", "xl"].map(String::from).into() });
    let server = program.server.as_mut().unwrap();
    server.sizes = vec![3];
    server.deduplicates = true;
    server.value_max = 1 << 20;
    Declaration::new("server", "1").with_program(program)
}

#[test]
#[ignore = "slow"]
fn the_first_sixteen_runs_of_each_block_have_each_operation_and_each_value_of_a_setting() {
    use ClientOperation::*;
    let node = linux_server(&[Put, Get, Delete, Range, RangeAt, Transact, Lease, Permit, WatchFrom]);
    let words = "range range_at transaction lease permission watches retries value_size compact defragment \
                 join remove transfer lazy always s m l xl";

    for block in drawn(&node).chunks_exact(64) {
        let first = &block[..16];
        let workloads = Vec::from_iter(first.iter().map(|it| it.workload.clone().unwrap()));
        assert!(workloads.iter().any(|it| it.mix.cas > 0) && workloads.iter().any(|it| it.mix.delete > 0));
        assert_eq!(workloads.iter().filter(|it| it.server.lease > 0).count(), 4);

        let texts = texts(first);
        for word in words.split_whitespace() {
            assert!(count(&texts, word) > 0, "{word} in the block of {:?}", first[0].seed);
        }
    }
}

#[test]
#[ignore = "slow"]
fn a_few_runs_have_patient_clients_and_a_fault_that_can_outlast_their_patience() {
    let node = linux_server(&[ClientOperation::Put, ClientOperation::Get]);
    let mut patient = drawn_with_load(&node);
    patient.retain(|it| it.workload.as_ref().unwrap().give_up >= Span::from_secs(30));
    assert!((10..80).contains(&patient.len()), "{}", patient.len());

    let longest_pause = |scenario: &Scenario| {
        let paused = scenario.steps.iter().skip_while(|step| step.verb() != "pause");
        paused.take_while(|step| step.verb() != "resume").fold(Span::ZERO, |sum, step| match step {
            Step::Sleep(Sleep::For(span)) => sum.plus(*span),
            _ => sum,
        })
    };
    assert!(patient.iter().any(|it| longest_pause(it) > Span::from_secs(30)));

    let pauses_all = |scenario: &&Scenario| {
        let all = Target::nodes(0..scenario.nodes);
        scenario.steps.iter().any(|step| matches!(step, Step::Pause(paused) if paused.nodes == all))
    };
    assert!(patient.iter().filter(pauses_all).count() > patient.len() / 4);
    patient.iter().for_each(assert_valid);
}

#[test]
#[ignore = "slow"]
fn some_clients_hold_messages_or_delete_everything_if_they_can() {
    use ClientOperation::{Acknowledge, Delete, Dequeue, Enqueue, Get, Put};
    let habits = |operations: &[ClientOperation]| {
        let with_load = drawn_with_load(&linux_server(operations)).into_iter();
        let works = Vec::from_iter(with_load.map(|it| it.workload.unwrap().server));
        let holds = works.iter().filter(|it| it.hold > Span::ZERO).count();
        let purges = works.iter().filter(|it| it.purge > Span::ZERO).count();
        [holds, purges].map(|count| (10 * count + works.len() / 2) / works.len())
    };
    // These are tenths of the runs.
    assert_eq!(habits(&[Enqueue, Dequeue, Acknowledge]), [5, 1]);
    assert_eq!(habits(&[Put, Get, Delete]), [0, 1]);
    assert_eq!(habits(&[Put, Get]), [0, 0]);
}

#[test]
#[ignore = "slow"]
fn many_runs_with_slow_consumers_begin_with_a_paused_leader() {
    use ClientOperation::{Acknowledge, Dequeue, Enqueue, Leader};
    let pauses_leader = |scenario: &Scenario| {
        let first = scenario.steps.iter().find(|step| matches!(step, Step::If(_)));
        matches!(first, Some(Step::If(it)) if it.then == [Step::Pause(Nodes { nodes: Target::Leader })])
    };
    let mut scenarios = drawn(&linux_server(&[Enqueue, Dequeue, Acknowledge, Leader]));
    scenarios.retain(pauses_leader);

    let slow = scenarios.iter().filter(|it| it.workload.as_ref().unwrap().server.hold > Span::ZERO).count();
    assert!(slow > 100 && slow > scenarios.len() * 3 / 4, "{slow} of {}", scenarios.len());
}

#[test]
#[ignore = "slow"]
fn some_runs_with_leases_go_on_without_faults_until_a_lease_has_expired() {
    let mut scenarios =
        drawn(&linux_server(&[ClientOperation::Put, ClientOperation::Get, ClientOperation::Lease]));
    scenarios.retain(|it| duration::of_steps(it) < Span::from_secs(10));
    scenarios.retain(
        |it| matches!(it.steps.last(), Some(Step::Sleep(Sleep::For(calm))) if *calm > Span::from_secs(4)),
    );
    assert!(
        scenarios.len() > 20 && scenarios.iter().all(|it| it.workload.as_ref().unwrap().server.lease > 0)
    );
}

/// Counts the runs in which steps with these verbs follow each other at one instant.
fn count_with_sequence(sequence: &[&str]) -> usize {
    let is_meant = |steps: &[Step]| steps.iter().map(Step::verb).eq(sequence.iter().copied());
    with_everything().iter().filter(|scenario| scenario.steps.windows(sequence.len()).any(is_meant)).count()
}

#[test]
fn some_nodes_start_on_a_slow_disk() {
    assert!(count_with_sequence(&["slow_disk", "restart"]) > 100);
}

#[test]
fn in_some_runs_the_clients_work_in_bursts() {
    // On a single node, no fault stops the clients.
    let has_bursts = |scenario: &&Scenario| {
        scenario.nodes == 1 && scenario.steps.iter().filter(|step| step.verb() == "stop_clients").count() > 1
    };
    let count = with_everything().iter().filter(has_bursts).count();
    assert!((15..60).contains(&count), "{count}");
}

#[test]
#[ignore = "slow"]
fn clients_that_stop_start_again_except_in_a_chain() {
    for scenario in drawn_with_load(&offering_everything()) {
        let last = scenario.steps.iter().map(Step::verb).rfind(|verb| verb.ends_with("_clients"));
        assert_ne!(last, Some("stop_clients"));
    }
}

#[test]
fn some_runs_end_with_a_kill_of_all_nodes() {
    let kill = Step::Kill(Nodes { nodes: Target::All });
    let count = with_everything().iter().filter(|scenario| scenario.steps.last() == Some(&kill)).count();
    assert!((130..230).contains(&count), "{count}");
}

#[test]
#[ignore = "slow"]
fn most_checkpoints_of_a_linux_server_save_idle_time_and_their_clients_rest() {
    let mut program = program(&[ClientOperation::Put, ClientOperation::Get], &[]);
    program.shares_starts = true;
    let node = Declaration::new("server", "1").with_program(program);
    let scenarios = drawn(&node);
    assert_eq!(scenarios, drawn(&node));

    for (seed, scenario) in (0..).zip(&scenarios) {
        assert_valid(scenario);
        assert_eq!(
            scenario.program,
            scenarios[usize::try_from(node.abilities().start_seed(seed)).unwrap()].program
        );
        let last = scenario.steps.iter().map(Step::verb).rfind(|verb| verb.ends_with("_clients"));
        assert_eq!(last == Some("stop_clients"), is_chain(scenario));
    }

    for sixteen in scenarios.chunks_exact(16) {
        assert_eq!(sixteen.iter().filter(|it| it.program.poll_interval.is_none()).count(), 4);
    }

    let (cheap, usual): (Vec<_>, Vec<_>) =
        scenarios.into_iter().partition(|it| it.program.poll_interval.is_some());
    assert!(cheap.iter().any(|it| it.program.one_core) && cheap.iter().any(|it| !it.program.one_core));
    assert!(usual.iter().all(|it| !it.program.one_core));

    let percent_that_stop = |all: &[Scenario]| 100 * count(&texts(all), "stop_clients") / all.len();
    assert!(percent_that_stop(&cheap) > percent_that_stop(&usual) + 10);
    assert!(with_everything().iter().all(|it| it.program.poll_interval.is_none()));
}

/// Returns a server with voters, proxies that can be drained, and a database that suffers no faults.
pub(crate) fn with_roles() -> Declaration {
    let operations = [ClientOperation::Put, ClientOperation::Get, ClientOperation::Leader];
    let mut program = program(&operations, &["drain", "join", "remove"]);
    let role = |name: &str| NodeRole { name: name.into(), votes: false, ..NodeRole::default() };
    program.server.as_mut().unwrap().roles = vec![
        NodeRole { suffers_faults: false, ..role("database") },
        NodeRole { counts: vec![3, 1, 5], votes: true, ..role("replica") },
        NodeRole { counts: vec![1, 2], administration: vec!["drain".into()], ..role("proxy") },
    ];
    Declaration::new("server", "1").with_program(program)
}

/// Returns the verb of each step about single nodes, with each role that it hits. Repairs are left out.
pub(crate) fn hit_roles(scenario: &Scenario) -> BTreeSet<(String, String)> {
    let others = "restart resume reconnect disarm release release_writes partition cut join hold set_link \
                  reset_connections bind";
    let mut hits = BTreeSet::new();
    let inner = scenario.steps.iter().flat_map(Step::blocks).flatten();
    for step in
        scenario.steps.iter().chain(inner).filter(|step| others.split(' ').all(|it| it != step.verb()))
    {
        let verb = if let Step::Administer(it) = step { it.operation.as_str() } else { step.verb() };
        for target in &step.named_targets() {
            let is_hit = |node: &u16| [Target::All, Target::Node(*node)].contains(target);
            for node in (0..scenario.nodes).filter(is_hit) {
                hits.insert((verb.to_string(), scenario.role_of(node).unwrap().to_string()));
            }
        }
    }
    hits
}

#[test]
#[ignore = "slow"]
fn each_role_gets_its_counts_and_only_the_steps_that_suit_it() {
    let scenarios = drawn(&with_roles());
    assert_eq!(scenarios, drawn(&with_roles()));
    assert_eq!(BTreeSet::from_iter(scenarios.iter().map(|it| &it.roles)).len(), 6);
    scenarios.iter().for_each(assert_valid);

    let hits = BTreeSet::from_iter(scenarios.iter().flat_map(hit_roles));
    let roles_of = |verb: &str| Vec::from_iter(hits.iter().filter(|it| it.0 == verb).map(|it| it.1.as_str()));
    assert!(hits.iter().all(|(_, role)| role != "database"), "{hits:?}");
    assert_eq!(roles_of("kill"), ["proxy", "replica"]);
    assert_eq!(roles_of("drain"), ["proxy"]);
    for verb in ["remove", "join", "rot"] {
        assert_eq!(roles_of(verb), ["replica"], "{verb}");
    }
}
