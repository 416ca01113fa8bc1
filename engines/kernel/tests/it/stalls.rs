//! Stacks name the program's own lines, and threads stall at calls and at lines.

use crate::machine::{Log, Machine, Request};
use crate::programs::{FIRST, Program, finish, run, start};
use seaworthy_kernel::Setup;
use seaworthy_linux::coverage::FunctionCoverage;
use sim_core::program::{Frame, PlannedStall, RandomStalls, Site, Stall, StallKind, Stalls};
use sim_core::{Ratio, Simulation, Span, VirtualTime};
use std::sync::LazyLock;
use test_host::needs;

const SOURCE: &str = include_str!("../programs/stalls.c");
const SPAN: Span = Span::from_millis(50);

static STATIC: LazyLock<Program> = LazyLock::new(|| Program::compile("stalls", &["-static"]));
static DYNAMIC: LazyLock<Program> = LazyLock::new(|| Program::compile("stalls", &[]));

/// Returns the name of the line that ends with a comment.
fn line(comment: &str) -> String {
    let index = SOURCE.lines().position(|line| line.ends_with(&format!("// {comment}")));
    format!("stalls.c:{}", index.expect("a line has that comment") + 1)
}

fn names(frames: &[Frame]) -> Vec<String> {
    frames.iter().map(Frame::to_string).collect()
}

fn last_stack(program: &Program, arguments: &[&str]) -> Vec<String> {
    names(&run(program.setup(arguments), 1).death.expect("the program ends").stack)
}

fn at(frames: &[&str]) -> PlannedStall {
    let frames = frames.iter().map(ToString::to_string).collect();
    PlannedStall { file_site: None, call: None, is_after: None, frames, nth: 1, span: SPAN, kills: false }
}

fn plan(all: impl IntoIterator<Item = PlannedStall>) -> Stalls {
    let mut stalls = Stalls::default();
    all.into_iter().for_each(|stall| stalls.plan(stall));
    stalls
}

fn random(seed: u64, percent: u32) -> RandomStalls {
    RandomStalls {
        sites_seed: seed,
        seed,
        sites: Ratio::from_percent(percent),
        longest: SPAN,
        kills: Ratio::ZERO,
    }
}

fn randomly(seed: u64, percent: u32) -> Stalls {
    let mut stalls = Stalls::default();
    stalls.set_random(Some(random(seed, percent)));
    stalls
}

/// No thread stalls at a print. So `tick` gets a machine with input, whose output is an ordinary `write`.
fn start_plain(program: &Program, arguments: &[&str]) -> Simulation<Machine> {
    let mut setup = program.setup(arguments);
    setup.has_input = arguments.contains(&"tick");
    start(vec![setup], 1)
}

fn start_with(program: &Program, arguments: &[&str], stalls: Stalls) -> Simulation<Machine> {
    let mut sim = start_plain(program, arguments);
    assert!(sim.request(FIRST, Request::Stalls(stalls)));
    sim
}

fn run_with(program: &Program, arguments: &[&str], stalls: Stalls) -> Log {
    finish(&mut start_with(program, arguments, stalls))
}

fn wait(sim: &mut Simulation<Machine>, millis: u64) {
    sim.run_until(sim.now().after(Span::from_millis(millis)));
}

#[test]
fn a_fault_names_its_line_and_those_of_its_callers() {
    needs!(native_engine);
    for program in [&*STATIC, &*DYNAMIC] {
        let callers = ["store", "fault", "main"].map(line);
        assert_eq!(last_stack(program, &["fault"]), callers);
        assert_eq!(last_stack(program, &["handle", "fault"]), [&[line("give_up")], &callers[..]].concat());
        assert_eq!(last_stack(program, &["jump"]), [line("jump")]);
    }
}

#[test]
fn without_debug_information_a_stack_has_functions_and_a_stall_can_name_one() {
    needs!(native_engine);
    let program = Program::compile("stalls", &["-static", "-g0"]);
    assert_eq!(last_stack(&program, &["handle", "fault"]), ["give_up", "fault", "main"]);

    let log = run_with(
        &program,
        &["tick"],
        plan([PlannedStall { call: Some("write".into()), ..at(&["show_time", "tick"]) }]),
    );
    assert_eq!(log.stalled[0].site.to_string(), "before `write` at show_time");
    let log = run_with(&program, &["race"], plan([at(&["increment"])]));
    assert_eq!(log.stalled[0].site.to_string(), "before `line` at increment");
}

#[test]
fn a_stack_leads_through_functions_without_tables() {
    needs!(native_engine);
    let program = Program::compile("stalls", &["-static", "-g0", "-fno-asynchronous-unwind-tables"]);
    assert_eq!(last_stack(&program, &["handle", "fault"]), ["give_up", "fault", "main"]);
}

#[test]
fn a_stripped_program_has_sites_that_a_stall_can_name() {
    needs!(native_engine);
    let program = Program::compile("stalls", &["-static", "-s"]);
    let before_write = |stall| PlannedStall { call: Some("write".into()), ..stall };
    let first = run_with(&program, &["tick"], plan([before_write(at(&[]))]));
    let frames = names(&first.stalled[0].site.frames);
    assert!(frames.iter().all(|name| name.starts_with("program+0x")), "{frames:?}");

    let second = run_with(&program, &["tick"], plan([before_write(PlannedStall { frames, ..at(&[]) })]));
    assert_eq!(first.stalled, second.stalled);
}

#[test]
fn threads_say_where_they_wait() {
    needs!(native_engine);
    for program in [&*STATIC, &*DYNAMIC] {
        let mut sim = start_with(program, &["deadlock"], Stalls::default());
        wait(&mut sim, 100);
        let threads = sim.process(FIRST).unwrap().kernel.as_ref().unwrap().threads();
        let waits = threads.iter().map(|thread| (thread.waits_in.as_str(), thread.frames[0].to_string()));
        assert_eq!(Vec::from_iter(waits), [("pause", line("deadlock")), ("Lock", line("lock"))]);
    }
}

#[test]
#[ignore = "slow"]
fn a_stall_at_a_line_exposes_a_lost_update_that_no_switch_at_calls_shows() {
    needs!(native_engine);
    for seed in 0..20 {
        assert_eq!(run(STATIC.setup(&["race"]), seed).output(), ["counter 2"]);
    }
    for program in [&*STATIC, &*DYNAMIC] {
        assert_eq!(run_with(program, &["race"], plan([at(&[&line("increment")])])).output(), ["counter 1"]);
    }

    // Each edit of the program changes the draws, so a few seeds would say little about the rate.
    let loses = |seed: &u64| run_with(&STATIC, &["race"], randomly(*seed, 50)).output() == ["counter 1"];
    let losses = (0..100).filter(loses).count();
    assert!(losses >= 5, "{losses}");
}

#[test]
fn a_planned_stall_comes_before_or_after_the_call_that_it_names() {
    needs!(native_engine);
    for (is_after, printed) in [(false, 1), (true, 2)] {
        let call = Some("write".into());
        let stall = PlannedStall { call, is_after: Some(is_after), nth: 2, ..at(&[&line("tick")]) };
        let mut sim = start_with(&STATIC, &["tick"], plan([stall]));
        wait(&mut sim, 10);
        assert_eq!(sim.process(FIRST).unwrap().log().lines.len(), printed);

        let log = finish(&mut sim);
        assert_eq!(log.output(), ["0 ms", "0 ms", "50 ms"]);
        assert_eq!(names(&log.stalled[0].site.frames[..2]), ["show_time", "tick"].map(line));
    }
}

#[test]
fn a_breakpoint_on_an_emulated_instruction_causes_no_fault() {
    needs!(native_engine);
    for instruction in ["rdtsc", "cpuid"] {
        let second = PlannedStall { nth: 2, ..at(&[&line(instruction)]) };
        let log = run_with(&STATIC, &["emulated", "emulated"], plan([second]));
        assert!(log.output().is_empty());
        assert_eq!(log.stalled.len(), 1, "{instruction}");
    }
}

#[test]
fn a_drag_comes_before_every_call_of_its_site() {
    needs!(native_engine);
    let mut stalls = Stalls::default();
    stalls.add_drags(random(1, 100), vec![line("tick")]);
    let log = run_with(&STATIC, &["tick"], stalls);
    let writes = log.stalled.iter().filter(|stall| stall.site.call == "write");
    assert_eq!(writes.count(), 3);
    assert!(log.stalled.iter().all(|stall| stall.kind == StallKind::Drag && stall.site.call != Site::LINE));
}

#[test]
fn a_stall_ends_in_a_kill_unless_it_is_ended_first() {
    needs!(native_engine);
    let stalled = || {
        let mut sim = start_with(&STATIC, &["tick"], plan([PlannedStall { kills: true, ..at(&["tick"]) }]));
        wait(&mut sim, 10);
        assert!(sim.process(FIRST).unwrap().log().lines.is_empty());
        sim
    };

    let mut killed = stalled();
    wait(&mut killed, 50);
    assert!(killed.process(FIRST).is_none());

    let mut spared = stalled();
    assert!(spared.request(FIRST, Request::EndStalls));
    wait(&mut spared, 10);
    assert_eq!(spared.process(FIRST).unwrap().log().output().len(), 3);
}

#[test]
fn random_stalls_give_the_same_run_twice() {
    needs!(native_engine);
    let arguments = ["race", "spin", "tick", "child"];
    let logs = [1, 1, 2].map(|seed| run_with(&DYNAMIC, &arguments, randomly(seed, 60)));
    assert_eq!(logs[0].output(), logs[1].output());
    assert_eq!(logs[0].stalled, logs[1].stalled);
    assert_eq!(logs[0].digest, logs[1].digest);
    assert_ne!(logs[0].digest, logs[2].digest);

    let at_lines = logs[0].stalled.iter().filter(|stall| stall.site.call == Site::LINE).count();
    assert!(0 < at_lines && at_lines < logs[0].stalled.len());
}

#[test]
fn random_stalls_replay_as_planned_ones() {
    needs!(native_engine);
    let planned = |Stall { site, nth, span, .. }: &Stall| PlannedStall {
        file_site: None,
        call: Some(site.call.clone()),
        is_after: Some(site.is_after),
        frames: names(&site.frames),
        nth: *nth,
        span: *span,
        kills: false,
    };

    for seed in 0..4 {
        let arguments = ["race", "tick"];
        let drawn = run_with(&STATIC, &arguments, randomly(seed, 30));
        assert!(drawn.stalled.len() > 2);

        // As in a shrunk scenario, each stall is planned just before its instant.
        let mut sim = start_plain(&STATIC, &arguments);
        let stalls = Vec::from_iter(drawn.stalled_at.iter().zip(&drawn.stalled));
        for alike in stalls.chunk_by(|one, next| one.0 == next.0) {
            sim.run_until(VirtualTime::from_nanos(alike[0].0.nanos() - 1));
            assert!(sim.request(FIRST, Request::Stalls(plan(alike.iter().map(|it| planned(it.1))))));
        }

        let replayed = finish(&mut sim);
        assert_eq!(replayed.output(), drawn.output());
        assert_eq!(replayed.stalled, drawn.stalled);
        assert_eq!(replayed.digest, drawn.digest);
    }
}

#[test]
#[ignore = "slow"]
fn a_breakpoint_in_a_hot_loop_is_given_up_and_changes_nothing() {
    needs!(native_engine);
    let arguments = ["count", "race"];
    let never = plan([at(&[&line("count"), "no_such_caller"])]);
    let logs = [Stalls::default(), never].map(|stalls| run_with(&STATIC, &arguments, stalls));
    assert_eq!(logs[1].output(), ["counter 1000002"]);
    assert_eq!(logs[0].digest, logs[1].digest);

    let mut drawn = Stalls::default();
    drawn.set_random_at(random(1, 100), vec![line("count")]);
    assert!((1..=16).contains(&run_with(&STATIC, &arguments, drawn).stalled.len()));
}

#[test]
fn a_child_and_a_copy_keep_the_breakpoints_of_their_original() {
    needs!(native_engine);
    let mut original = start_with(&DYNAMIC, &["sleep", "child", "race"], plan([at(&[&line("increment")])]));
    wait(&mut original, 500);
    let mut copy = original.clone();
    let mut relieved = original.clone();
    assert!(relieved.request(FIRST, Request::Stalls(Stalls::default())));

    for sim in [&mut original, &mut copy] {
        assert_eq!(finish(sim).output(), ["counter 1", "status 0", "counter 2"]);
    }
    assert_eq!(finish(&mut relieved).output(), ["counter 2", "status 0", "counter 2"]);
}

#[test]
fn a_breakpoint_of_the_program_itself_is_a_signal() {
    needs!(native_engine);
    assert_eq!(run_with(&STATIC, &["trap"], randomly(1, 100)).end(), "the program was ended by SIGTRAP");
}

fn reached(coverage: &FunctionCoverage) -> String {
    let reached = coverage.snapshot().into_iter().filter(|(_, is_reached)| *is_reached);
    let mut names = Vec::from_iter(reached.map(|(function, _)| function.name.as_str()));
    names.sort_unstable();
    names.join(" ")
}

#[test]
fn counting_functions_changes_no_stall_and_no_stall_hides_a_function() {
    needs!(native_engine);
    let arguments = ["child", "spin", "emulated", "fault"];
    let at_entries = plan(["race", "increment", "fault"].map(|function| at(&[function])));
    for (program, stalls) in [(&*STATIC, at_entries), (&*DYNAMIC, randomly(1, 100))] {
        let plain = run_with(program, &arguments, stalls.clone());
        assert!(plain.stalled.iter().any(|stall| stall.site.call == Site::LINE));

        // The second run has only the probes that the first has left.
        let coverage = program.coverage();
        for _ in 0..2 {
            let mut sim =
                start(vec![Setup { coverage: Some(coverage.clone()), ..program.setup(&arguments) }], 1);
            assert!(sim.request(FIRST, Request::Stalls(stalls.clone())));
            let counted = finish(&mut sim);
            assert_eq!(counted.digest, plain.digest);
            assert_eq!(counted.stalled, plain.stalled);
            assert_eq!(counted.end(), plain.end());
            assert_eq!(
                reached(&coverage),
                "emulated fault increment main race race_in_child set_flag spin store"
            );
        }
    }
}

#[test]
fn the_copies_of_a_machine_count_functions_and_go_on_like_it() {
    needs!(native_engine);
    let setup = DYNAMIC.setup(&["sleep", "race"]);
    let plain = run(setup.clone(), 1);
    let coverage = DYNAMIC.coverage();
    let mut sim = start(vec![Setup { coverage: Some(coverage.clone()), ..setup }], 1);
    wait(&mut sim, 500);
    assert_eq!(reached(&coverage), "main");

    let mut early = sim.clone();
    assert_eq!(finish(&mut sim.clone()).digest, plain.digest);
    assert_eq!(reached(&coverage), "increment main race");
    for other in [&mut early, &mut sim.clone(), &mut sim] {
        assert_eq!(finish(other).digest, plain.digest);
    }
}
