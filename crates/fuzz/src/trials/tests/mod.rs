//! Tests of the names and the scenarios of trials. `tests/it/servers/trials.rs` runs them.

mod checksums;
mod learning;
mod overlapping;

use super::overlaps::{Held, Work};
use super::templates::tests::word;
use super::*;
use crate::servers::tests::{hit_roles, linux_server, offering_everything, with_roles};
use crate::{FaultKind, Scope, Strategy, draw_for, prepend_stranded_calls, replace_workload};
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_record::record::{Assertion, AssertionKind, ProgramNote, Record};
use seaworthy_runner::Run;
use seaworthy_scenario::{Administer, Call, CrashPoint, Operation, SiteAction, Sleep, Step, Target};
use sim_core::{ProcessId, RandomStream, Stamp, VirtualTime};

fn site(path: &str, at: &str) -> FileSite {
    FileSite { action: Some(SiteAction::Write), path: Some(path.into()), at: Some(at.into()) }
}

/// Returns each action that a trial can name, at a file operation if `is_at_file`.
fn actions(is_at_file: bool, server: &ServerOffer) -> Vec<Action> {
    let operations = server.administration.iter().cloned().map(Action::Administer);
    let overlaps =
        Work::all(server).into_iter().flat_map(|work| Held::ALL.map(|it| Action::Overlap(it, work.clone())));
    let all = Action::SIMPLE.into_iter().chain(operations).chain(overlaps);
    all.filter(|action| action.is_offered(is_at_file, server)).collect()
}

fn text(stream: &mut RandomStream) -> String {
    let characters = ['a', '0', '/', '*', '@', ',', '+', '%', ' ', '\'', '\n', '\u{1b}', 'ß'];
    (0..stream.between(1, 6)).map(|_| *stream.pick(&characters)).collect()
}

#[test]
#[ignore = "slow"]
fn a_trial_is_one_plain_word_that_gives_it_back_and_a_damaged_word_does_no_harm() {
    let node = offering_everything();
    let stream = &mut RandomStream::new(1, "words", 0);
    for seed in 0..1_000 {
        let visit = stream.coin().then(|| (site(&text(stream), &text(stream)), stream.between(1, 9)));
        let action = stream.pick(&actions(visit.is_some(), node.server().unwrap())).clone();
        let place =
            Place { step: stream.index(9), offset: Span::from_nanos(stream.below(3)), node: 0, visit };
        let discovery = stream.coin().then(|| *stream.pick(&Discovery::ALL));
        let trial = Trial {
            discovery,
            injections: vec![Injection { action, round: stream.bits(), place }; stream.index(4)],
            has_quorum_end: stream.coin(),
            has_brief_end: stream.coin(),
            events_max: stream.coin().then(|| stream.between(1, 999)),
        };

        let mut word = trial.to_string();
        assert!(word.chars().all(|c| c.is_ascii_alphanumeric() || "/._-+:,@%".contains(c)), "{word}");
        assert_eq!(word.parse(), Ok(trial));

        let index = stream.index(word.len());
        word.replace_range(index..=index, &text(stream));
        let drawn = draw_for(Strategy::Portfolio, seed, &node);
        if let Ok(scenario) = word.parse().and_then(|damaged: Trial| damaged.scenario(drawn, &node)) {
            assert_eq!(Scenario::parse("trial.json", &scenario.to_json()).ok(), Some(scenario));
        }
    }
}

#[test]
#[ignore = "slow"]
fn each_action_fits_each_step_of_each_discovery_run_and_keeps_the_steps_before_it() {
    let node = offering_everything();
    let drawn =
        (0..).map(|seed| draw_for(Strategy::Portfolio, seed, &node)).find(|it| it.nodes == 3).unwrap();
    let scenario_of =
        |trial: &Trial| trial.scenario(drawn.clone(), &node).unwrap_or_else(|_| panic!("{trial}"));
    let is_removal = |step: &Step| matches!(step, Step::Administer(it) if it.operation.as_str() == "remove");

    for discovery in Discovery::ALL {
        let parent = Trial { discovery: Some(discovery), ..Trial::default() };
        let steps = scenario_of(&parent).steps;
        for (step, kind) in steps.iter().enumerate() {
            for visit in [None, Some((site("/data/*.log", "log.c:7"), 2))] {
                for action in actions(visit.is_some(), node.server().unwrap()) {
                    let offset = Span::from_nanos(matches!(kind, Step::Sleep(_)).into());
                    let place = Place { step, offset, node: 1, visit: visit.clone() };
                    let trial = parent.with(Injection { action, round: 0, place });
                    if trial.to_string().contains("+administer:remove")
                        && steps[..=step].iter().any(is_removal)
                    {
                        assert_eq!(trial.scenario(drawn.clone(), &node), Err(TrialError::DoesNotFit));
                        continue;
                    }

                    let own = scenario_of(&trial).steps;
                    assert_eq!(own[..step], steps[..step]);
                    assert!(own.len() > trial.shared_steps() && own != steps);
                    assert_eq!(own, scenario_of(&trial).steps);
                }
            }
        }
    }
}

#[test]
fn only_the_first_crash_at_a_sync_loses_all_that_is_not_durable() {
    let node = offering_everything();
    for (round, action, expected) in [(0, "sync", Some(vec![])), (1, "sync", None), (0, "rename", None)] {
        let trial: Trial = format!("restart+crash,{round},1,0,0,1,{action},/log,").parse().unwrap();
        let scenario = trial.scenario(draw_for(Strategy::Portfolio, 1, &node), &node).unwrap();
        assert!(matches!(&scenario.steps[1], Step::CrashAt(crash) if crash.keep == expected), "{trial}");
    }
}

#[test]
fn a_trial_keeps_the_clients_of_a_test_and_repeats_none_of_their_calls() {
    let node = offering_everything();
    let calls = Vec::from_iter((0..12).map(|number| {
        let client = format!("user{}", 2 - number / 4).parse().unwrap();
        Step::Call(Call { client, wait: false, ..Call::of(Operation::Execute(format!("{number}"))) })
    }));
    let mut drawn = draw_for(Strategy::Portfolio, 1, &node);
    drawn.test_code.model = true;
    replace_workload(&mut drawn, 1, calls.clone());

    for word in [
        "restart",
        "random+kill,0,1,0,0",
        "random+pause,1,4,0,0",
        "restart+crash,0,1,0,0",
        "lag+overlap:disk:writes,0,1,0,0",
    ] {
        let scenario = word.parse::<Trial>().unwrap().scenario(drawn.clone(), &node).unwrap();
        assert_eq!(scenario.callers(), drawn.callers(), "{word}");
        assert!(calls.iter().all(|call| scenario.steps.iter().filter(|step| *step == call).count() <= 1));
    }
}

#[test]
fn a_node_misses_dozens_of_the_calls_of_a_test_before_its_catch_up() {
    let node = offering_everything();
    for (clients, count, missed) in [(1, 60, 40), (3, 60, 42), (3, 12, 6), (25, 200, 50)] {
        let calls = (0..count).map(|number| {
            let client = format!("user{}", number % clients).parse().unwrap();
            Step::Call(Call { client, wait: false, ..Call::of(Operation::Execute(format!("{number}"))) })
        });
        let mut drawn = draw_for(Strategy::Portfolio, 1, &node);
        drawn.test_code.model = true;
        replace_workload(&mut drawn, 1, calls.collect());

        let steps = "catch_up".parse::<Trial>().unwrap().scenario(drawn, &node).unwrap().steps;
        let since_kill = steps.iter().skip_while(|step| !matches!(step, Step::Kill(_)));
        let absence = since_kill.take_while(|step| !matches!(step, Step::Restart(_)));
        assert_eq!(absence.filter(|step| matches!(step, Step::Call(_))).count(), missed, "{clients} clients");
    }
}

#[test]
fn a_run_that_begins_with_stranded_calls_has_trials_and_needs_their_kinds_of_fault() {
    let node = offering_everything();
    let server = node.server().unwrap();
    let call = |number: u8| Call::of(Operation::Execute(format!("{number}")));
    let mut drawn = Scope { nodes: Some(vec![3]), ..Scope::default() }.draw(1, Some(&node)).unwrap();
    drawn.test_code.model = true;
    drawn.program.while_forming = false;
    replace_workload(&mut drawn, 1, (0..8).map(call).map(Step::Call).collect());

    let needed = [FaultKind::Partitions, FaultKind::Crashes, FaultKind::Operations];
    for excluded in FaultKind::ALL {
        let faults = Some(FaultKind::ALL.into_iter().filter(|kind| *kind != excluded).collect());
        let is_allowed = Scope { faults, ..Scope::default() }.allows_stranded_calls(&drawn, server);
        assert_eq!(is_allowed, !needed.contains(&excluded), "{excluded:?}");
    }

    prepend_stranded_calls(&mut drawn, server, (8..12).map(call).collect());
    for word in ["restart", "random+kill,0,1,0,0", "restart+crash,0,1,0,0"] {
        word.parse::<Trial>().unwrap().scenario(drawn.clone(), &node).expect(word);
    }
}

#[test]
fn a_trial_outside_the_scope_is_skipped() {
    let node = &offering_everything();
    let first_discovery = |scope: &Scope| {
        let draw = &|_| Scope { nodes: Some(vec![3]), ..Scope::default() }.draw(1, Some(node)).unwrap();
        // After the first rounds, the seed of a discovery run needs no search.
        let known = &InjectionPoints { discovery_runs: (0..700).collect(), ..InjectionPoints::default() };
        let whole = Share { index: 0, count: 1 };
        let context = TrialContext { node, draw, scope, seed: 1, chunk: 0, known, lane: whole, shard: whole };

        let mut planner = TrialPlanner::default();
        planner.add_random_run(&InjectionPoints { random_cost: 5_000, ..InjectionPoints::default() });
        planner.next(&context)?.trial.discovery
    };

    let only_crashes = Scope { faults: Some(vec![FaultKind::Crashes]), ..Scope::default() };
    assert_eq!(first_discovery(&Scope::default()), Some(Discovery::Election));
    assert_eq!(first_discovery(&only_crashes), Some(Discovery::Restart));
    assert_eq!(
        first_discovery(&Scope { duration_max: Some(Span::from_millis(1)), ..Scope::default() }),
        None
    );
}

#[test]
fn a_trial_targets_the_node_and_the_instant_of_an_assertion() {
    let node = &offering_everything();
    let drawn = (0..).map(|seed| draw_for(Strategy::Portfolio, seed, node)).find(|it| it.nodes == 3).unwrap();
    let mut scenario = within_model(drawn);
    scenario.program.while_forming = false;
    scenario.steps = vec![Step::Sleep(Sleep::For(Span::from_nanos(900)))];

    let assertion = ProgramNote::Assertion(Assertion {
        kind: AssertionKind::Sometimes,
        message: "a late step".into(),
        holds: true,
        location: Box::default(),
        details: Box::default(),
        is_excused: false,
    });
    let stamp = |number, nanos| Stamp { number, at: VirtualTime::from_nanos(nanos) };
    let mut planner = TrialPlanner::default();
    planner.add_random_run(&TrialPlanner::points_of(ObservedRun {
        scenario: &scenario,
        outcome: &Run::new(&Scenario::new("passes", 3)).run().unwrap(),
        records: &[(stamp(1, 600), Record::Noted { process: ProcessId(1), note: assertion.into() })],
        step_starts: &[stamp(0, 100), stamp(1, 1_000)],
    }));

    // With this cost, no discovery run is due.
    let known = &InjectionPoints { discovery_cost: 1, ..InjectionPoints::default() };
    let draw = &|_| scenario.clone();
    let scope = &Scope::default();
    let whole = Share { index: 0, count: 1 };
    let context = TrialContext { node, draw, scope, seed: 1, chunk: 0, known, lane: whole, shard: whole };
    let next = planner.next(&context).unwrap();

    let offset = Span::from_nanos(500);
    assert_eq!(next.trial.injections[0].place, Place { step: 0, offset, node: 1, visit: None });
    assert_eq!(next.scenario.steps[0], Step::Sleep(Sleep::For(offset)));
    assert_eq!(planner.next_point().unwrap(), "the assertion `a late step`");

    // The event limit follows the longest random run, and the trial's word gives it to a replay.
    for (longest_run, limit) in [(0, Some(200_000)), (30_000, Some(300_000)), (u64::MAX, None)] {
        let known = &InjectionPoints { longest_run, ..known.clone() };
        let next = planner.next(&TrialContext { known, ..context }).unwrap();
        let replayed = Trial::of_scenario(&next.scenario).unwrap().scenario(scenario.clone(), node).unwrap();
        assert_eq!([next.scenario.events_max, replayed.events_max], [limit; 2]);
    }
}

#[test]
fn a_trial_describes_each_of_its_faults() {
    let trial: Trial = "operations+error,0,5,1,2,1,sync,/data/@,log.c:7+kill,0,9,0,1".parse().unwrap();
    assert_eq!(
        trial.in_words(Some("the line `ready`")),
        "node 2 gets a disk error (sync of /data/* at log.c:7), then node 1 is killed (the line `ready`), in \
         a run that calls the admin operations"
    );
}

#[test]
fn a_random_name_that_looks_like_a_word_is_no_site_of_its_own() {
    let name = |path: &str, at: &str| site(path, at).to_string();
    let wide = name("/data/state.*", "s.c:4");
    let others = [
        name("/data/state.new", "s.c:4"),
        name("/data/state.backup", "s.c:9"),
        name("/data/state.backup-*", "s.c:4"),
    ];

    let mut planner = TrialPlanner::default();
    for name in [&name("/data/state.Mscuyt", "s.c:4"), &wide].into_iter().chain(&others) {
        let mut run = InjectionPoints::default();
        run.entry(name.clone(), points::Kind::Site).visits = 1;
        planner.add_random_run(&run);
    }
    assert_eq!(planner.learned().all.len(), 4);
    assert_eq!(planner.learned().all[&wide].visits, 2);
}

#[test]
fn a_sync_loses_a_random_name_together_with_its_site() {
    let sync = |path: &str| format!("sync 1 of a catch-up, on {path}");
    for kind in [points::Kind::Promise, points::Kind::Stage] {
        let mut run = InjectionPoints::default();
        for (path, at) in [("/data/*", "s.c:4"), ("/data/Mscuyt", "s.c:4"), ("/data/snapshot", "s.c:9")] {
            run.entry(site(path, at).to_string(), points::Kind::Site).visits = 1;
            run.entry(sync(path), kind).visits = 1;
        }

        survey::join_random_names(&mut run, &InjectionPoints::default());
        assert_eq!(run.names_of(&[kind]), [sync("/data/*"), sync("/data/snapshot")]);
        assert_eq!(run.all[&sync("/data/*")].visits, 2);
    }
}

#[test]
#[ignore = "slow"]
fn no_trial_hits_a_role_that_suffers_no_faults() {
    let node = with_roles();
    let mut hit = std::collections::BTreeSet::new();
    for (seed, discovery) in (0..60).zip(Discovery::ALL.into_iter().cycle()) {
        let drawn = draw_for(Strategy::Portfolio, seed, &node);
        for action in actions(false, node.server().unwrap()) {
            for number in 0..drawn.nodes {
                let place = Place { step: 5, offset: Span::ZERO, node: number, visit: None };
                let trial = Trial {
                    discovery: Some(discovery),
                    injections: vec![Injection { action: action.clone(), round: 0, place }],
                    ..Trial::default()
                };
                hit.extend(
                    trial.scenario(drawn.clone(), &node).iter().flat_map(hit_roles).map(|(_, role)| role),
                );
            }
        }
    }
    assert_eq!(Vec::from_iter(hit), ["proxy", "replica"]);
}

/// Returns a server with three plain operations, and a random scenario with three nodes.
fn with_operations() -> (Declaration, Scenario) {
    let node = linux_server(&[ClientOperation::Put, ClientOperation::Get]);
    let drawn =
        (0..).map(|seed| draw_for(Strategy::Portfolio, seed, &node)).find(|it| it.nodes == 3).unwrap();
    (node, drawn)
}

/// Returns the index of the step after the first operation of a discovery run, and that operation.
fn first_operation(drawn: &Scenario, node: &Declaration) -> (usize, Administer) {
    let steps = "operations".parse::<Trial>().unwrap().scenario(drawn.clone(), node).unwrap().steps;
    let operation =
        |(index, step)| if let Step::Administer(it) = step { Some((index + 1, it)) } else { None };
    steps.into_iter().enumerate().find_map(operation).unwrap()
}

#[test]
fn an_interrupted_operation_is_repeated_after_calls_and_the_other_operations_and_before_a_restart() {
    let (node, drawn) = with_operations();
    let (step, begun) = first_operation(&drawn, &node);
    let victim = (0..3).find(|number| begun.node == Target::node(*number)).unwrap();
    let ending = |action: &str, round: u64, step: usize, victim: u16| {
        let trial: Trial =
            format!("operations+{action},{round},{step},1,{victim},1,rename,/new,").parse().unwrap();
        trial.scenario(drawn.clone(), &node).unwrap().steps.split_off(trial.shared_steps())
    };
    let is_operation = |step: &Step| matches!(step, Step::Administer(_));

    let mut steps = ending("kill", 0, step, victim);
    assert!(matches!(&steps[0], Step::KillAt(kill) if kill.when == CrashPoint::Before));
    steps.retain(|step| !matches!(step, Step::Sleep(_)));
    let [
        ..,
        Step::StartClients(_),
        _,
        Step::Administer(_),
        Step::Administer(other),
        Step::Administer(again),
        Step::AwaitService(_),
        kill,
        Step::Restart(_),
    ] = &steps[..]
    else {
        panic!("{steps:?}");
    };
    assert_eq!(*again, Administer { wait: true, ..begun.clone() });
    assert!(other.operation != begun.operation && *kill == Step::Kill(crate::one(victim)));

    for action in ["crash", "error"] {
        assert!((1..9).any(|round| ending(action, round, step, victim).iter().any(is_operation)));
    }
    let on_other_node = ending("kill", 0, step, (victim + 1) % 3);
    let after_its_end = ending("kill", 0, step + 2, victim);
    for steps in
        [on_other_node, after_its_end, ending("stall", 0, step, victim), ending("error", 0, step, victim)]
    {
        assert!(!steps.iter().any(is_operation));
    }
}

#[test]
fn a_trial_ends_with_a_kill_as_often_as_with_a_power_loss() {
    let (node, drawn) = with_operations();
    let mut verbs = Vec::new();
    for round in 0..400 {
        let trial: Trial = format!("restart+shutdown,{round},1,1,0").parse().unwrap();
        verbs.extend(trial.scenario(drawn.clone(), &node).unwrap().steps.iter().map(Step::verb));
    }
    for verb in ["kill", "crash"] {
        let count = verbs.iter().filter(|it| **it == verb).count();
        assert!((35..=65).contains(&count), "{verb}: {count}");
    }
}

#[test]
fn the_recovery_from_an_interrupted_operation_keeps_the_step_numbers_of_stored_trials() {
    let (node, drawn) = with_operations();
    let (step, _) = first_operation(&drawn, &node);
    for victim in 0..3 {
        let trial: Trial = format!("operations+kill,0,{step},1,{victim}").parse().unwrap();
        let steps = trial.scenario(drawn.clone(), &node).unwrap().steps;
        let verbs = Vec::from_iter(steps[trial.shared_steps()..].iter().map(Step::verb));
        assert_eq!(verbs[..5], ["kill", "sleep", "stop_clients", "restart", "sleep"]);
    }
}

#[test]
fn the_discovery_run_of_the_operations_deletes_keys() {
    let node = &linux_server(&[ClientOperation::Put, ClientOperation::Get, ClientOperation::Delete]);
    let draw = &|seed| draw_for(Strategy::Portfolio, seed, node);
    let scope = &Scope::default();
    let known = &InjectionPoints { discovery_runs: (0..702).collect(), ..InjectionPoints::default() };
    let whole = Share { index: 0, count: 1 };
    for seed in 0..6 {
        let context = TrialContext { node, draw, scope, seed, chunk: 0, known, lane: whole, shard: whole };
        let mut planner = TrialPlanner::default();
        planner.add_random_run(&InjectionPoints { random_cost: 5_000, ..InjectionPoints::default() });

        let next = planner.next(&context).unwrap();
        assert_eq!(next.trial.discovery, Some(Discovery::Operations));
        assert!(next.scenario.workload.unwrap().mix.delete > 0);
    }
}

/// Returns the injection points of a random run in which a node prints each text in an instant of its own.
fn points_of_log(texts: impl IntoIterator<Item = String>) -> InjectionPoints {
    let mut records = Vec::new();
    for (nanos, text) in (1..).zip(texts) {
        for line in text.lines() {
            let stamp = Stamp { number: records.len() as u64 + 1, at: VirtualTime::from_nanos(nanos) };
            let note = ProgramNote::Printed(line.into()).into();
            records.push((stamp, Record::Noted { process: ProcessId(0), note }));
        }
    }

    let scenario = &Scenario::new("passes", 1);
    let outcome = &Run::new(scenario).run().unwrap();
    TrialPlanner::points_of(ObservedRun { scenario, outcome, records: &records, step_starts: &[] })
}

#[test]
fn each_message_is_one_injection_point_in_each_layout_with_or_without_a_random_word() {
    let messages = ["won the election", "stored a vote", "loaded a snapshot", "stepped down"];
    let layouts = [
        "[2027-03-04T05:06:NUMBER.5Z INFO  db::raft] MESSAGE, index: NUMBER",
        "2027-03-04T05:06:NUMBER.5Z DEBUG tokio-runtime-worker ThreadId(NUMBER) serve{group=users}:\
         RaftCore{id=2 group=users}:run_loop: openraft::core::raft_core: MESSAGE",
        r#"[2027/03/04 05:06:NUMBER.5 +00:00] [INFO] [peer.rs:88] ["MESSAGE"] [peer_id=NUMBER]"#,
        "2027.03.04 05:06:NUMBER.5 [ NUMBER ] {} <Debug> RaftInstance: MESSAGE",
        "  2027-03-04T05:06:NUMBER.5Z  WARN db::raft: MESSAGE\n    at src/node.rs:40\n    in db::tick\n\n",
        r#"{"level":"info","ts":NUMBER.5,"fields":{"event":"MESSAGE","index":NUMBER},"target":"db"}"#,
        r#"time=2027-03-04T05:06:NUMBER.5Z level=info text="MESSAGE" index=NUMBER"#,
    ];

    let stream = &mut RandomStream::new(1, "layouts", 0);
    for layout in layouts {
        for has_word in [false, true] {
            let line = |number: usize| {
                let word = if has_word { format!(" for {}", word(stream)) } else { String::new() };
                let message = format!("{}{word}", messages[number % 4]);
                layout.replace("NUMBER", &number.to_string()).replace("MESSAGE", &message)
            };
            let names = points_of_log((0..80).map(line)).names_of(&[points::Kind::Line]);
            assert_eq!(names.len(), 4, "{names:#?}");
            assert!(messages.iter().all(|message| names.iter().any(|name| name.contains(message))));
        }
    }
}

#[test]
fn a_line_with_a_random_word_does_not_hide_a_rare_line_of_its_instant() {
    let stream = &mut RandomStream::new(1, "hidden", 0);
    let text = |number| format!("got {}\n{}", word(stream), if number == 9 { "rare" } else { "" });
    let names = points_of_log((0..30).map(text)).names_of(&[points::Kind::Line]);
    assert_eq!(names, ["the line `got *`", "the line `rare`"]);
}

#[test]
fn a_random_word_is_learned_across_runs_and_chunks_and_from_stored_results() {
    let stream = &mut RandomStream::new(1, "chunks", 0);
    let mut known = InjectionPoints::default();
    let mut chunks = Vec::new();
    for _ in 0..5 {
        let mut chunk = points_of_log((0..6).map(|_| format!("got {}", word(stream))));
        let mut resumed: InjectionPoints = serde_json::from_value(serde_json::json!(known)).unwrap();
        survey::join_random_names(&mut chunk, &resumed);
        resumed.merge(&chunk);
        known.merge(&chunk);
        assert_eq!(known, resumed);
        chunks.push(InjectionPoints { discovery_cost: 1, ..chunk });
    }

    assert_eq!(known.all.len(), 1);
    assert_eq!(known.all["the line `got *`"].visits, 30);
    assert_eq!(chunks[4].names_of(&[points::Kind::Line]), ["the line `got *`"]);
    // The last of these four chunks joins the lines of the others.
    let reach = Reach::of(&Vec::from_iter(&chunks[..4]));
    assert_eq!((reach.other_points, reach.new_in_last_quarter), (1, Some(1)));
}
