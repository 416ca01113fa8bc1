//! The same seed gives the same run, and removing a fault from a run leaves the rest of it unchanged.

use crate::common::{Beater, Config, LAST, Line, Sim, at, fates, ms};
use sim_core::record::MarkKind;
use sim_core::{
    Checkpoints, Fault, FaultMix, FaultPlan, Latency, LinkQuality, Ratio, Record, Settings, Simulation, Step,
    VirtualTime,
};

fn rough() -> Settings {
    let link = LinkQuality {
        latency: Latency::Uniform(ms(1), ms(30)),
        loss: Ratio::from_percent(10),
        duplicate: Ratio::from_percent(10),
        reorder: Ratio::from_percent(10),
        ..LinkQuality::default()
    };
    Settings { link, ..Settings::default() }
}

fn config() -> Vec<Config> {
    vec![Config { writes: true, alarm: ms(25), ..Config::default() }; 5]
}

fn plan(seed: u64) -> FaultPlan {
    let everything = FaultMix::network_and_processes(VirtualTime::ZERO, 2).with_disks_and_clocks();
    let mix = FaultMix { count: (12, 20), ..everything };
    FaultPlan::draw(&mix, 5, &rough(), seed, 0)
}

fn play(sim: &mut Sim, plan: &FaultPlan) {
    for planned in &plan.faults {
        sim.run_until(planned.at);
        sim.inject(&planned.fault).expect("a drawn fault is valid");
    }
    sim.run_until(at(4_000));
}

#[test]
fn a_caption_counts_in_the_digest_but_its_text_is_only_for_observers() {
    struct UnreadCaption;
    impl core::fmt::Display for UnreadCaption {
        fn fmt(&self, _: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
            panic!("no observer reads this")
        }
    }
    let mut watched = crate::common::start(&rough(), &config(), 1);
    let mut unwatched: Simulation<Beater> = Simulation::new(&rough(), config(), 1, ());
    unwatched.boot_all();
    watched.caption(format_args!("step {}", 1));
    assert_ne!(watched.digest(), unwatched.digest());
    unwatched.caption(UnreadCaption);
    assert_eq!(watched.digest(), unwatched.digest());
    assert_eq!(watched.records(), unwatched.records());
    assert!(matches!(watched.observer().last(), Some((_, Record::Marked { text })) if text == "step 1"));

    watched.caption_as(MarkKind::Check, "step 2");
    unwatched.caption_as(MarkKind::Action, UnreadCaption);
    assert_eq!(watched.digest(), unwatched.digest());
    assert_eq!(watched.observer().last().unwrap().1.mark(), Some((MarkKind::Check, "step 2")));
}

fn stormy(seed: u64) -> Sim {
    let mut sim = crate::common::start(&rough(), &config(), seed);
    play(&mut sim, &plan(seed));
    sim
}

#[test]
#[ignore = "slow"]
fn the_same_seed_gives_the_same_run() {
    for seed in 0..20 {
        let one = stormy(seed);
        let two = stormy(seed);
        assert_eq!(one.observer(), two.observer());
        assert_eq!(one.digest(), two.digest());
        assert_eq!(one.checkpoints(), two.checkpoints());
        assert_ne!(one.digest(), stormy(seed + 1_000).digest());
    }
}

#[test]
#[ignore = "slow"]
fn random_runs_include_every_kind_of_fault() {
    let faults: Vec<Fault> =
        (0..20).flat_map(|seed| plan(seed).faults).map(|planned| planned.fault).collect();
    let sims: Vec<Sim> = (0..20).map(stormy).collect();
    let records = || sims.iter().flat_map(|sim| sim.observer());
    assert!(faults.iter().any(|fault| matches!(fault, Fault::SetClock { .. })));
    assert!(faults.iter().any(|fault| matches!(fault, Fault::StallDisk { .. })));
    let is_at_operation =
        |record: &Record<_, _>| matches!(record, Record::Crashed { operation: Some(_), .. });
    assert!(records().filter(|(_, record)| is_at_operation(record)).count() > 5);
}

#[test]
fn an_observer_does_not_change_the_run() {
    let watched = stormy(3);
    let mut alone: Simulation<Beater> = Simulation::new(&rough(), config(), 3, ());
    alone.boot_all();
    for planned in &plan(3).faults {
        alone.run_until(planned.at);
        alone.inject(&planned.fault).unwrap();
    }
    alone.run_until(at(4_000));
    assert_eq!(alone.digest(), watched.digest());
    assert_eq!(alone.records(), watched.observer().len() as u64);
}

#[test]
fn a_clone_continues_as_the_original_does() {
    let mut original = crate::common::start(&rough(), &config(), 9);
    original.run_until(at(500));
    let mut copy = original.clone();
    original.inject(&Fault::Crash { process: crate::common::P(1) }).unwrap();
    original.run_until(at(900));
    copy.inject(&Fault::Crash { process: crate::common::P(1) }).unwrap();
    while copy.next_due().is_some_and(|due| due <= at(900)) {
        assert_eq!(copy.step(), Step::Ran);
    }
    assert_eq!(original.observer(), copy.observer());
    assert_eq!(original.digest(), copy.digest());
}

#[test]
#[ignore = "slow"]
fn a_clone_made_between_faults_continues_as_the_original_does() {
    for seed in 0..30 {
        let mut plan = plan(seed);
        let rest = FaultPlan { faults: plan.faults.split_off(plan.faults.len() / 2) };
        let mut original = crate::common::start(&rough(), &config(), seed);
        for planned in &plan.faults {
            original.run_until(planned.at);
            original.inject(&planned.fault).unwrap();
        }
        let mut copy = original.clone();
        play(&mut original, &rest);
        play(&mut copy, &rest);
        assert_eq!(original.observer(), copy.observer());
        assert_eq!(original.digest(), copy.digest());
        for process in (0..5).map(crate::common::P) {
            assert_eq!(original.file(process, LAST), copy.file(process, LAST));
            assert_eq!(original.durable_file(process, LAST), copy.durable_file(process, LAST));
            assert_eq!(original.clock(process), copy.clock(process));
        }
    }
}

#[test]
fn single_steps_and_a_whole_run_give_the_same_records() {
    let mut run = crate::common::start(&rough(), &config(), 4);
    run.run_until(at(300));
    let mut stepped = crate::common::start(&rough(), &config(), 4);
    let mut steps = 0;
    while stepped.next_due().is_some_and(|due| due <= at(300)) && stepped.step() == Step::Ran {
        steps += 1;
    }
    // Moving the old key of a restarted timer is no event, so the last step may go further than the run.
    let shared = run.observer().len().min(stepped.observer().len());
    assert_eq!(run.observer()[..shared], stepped.observer()[..shared]);
    assert_eq!(stepped.stats().events, steps);
}

#[test]
fn the_positions_of_checkpoints_depend_only_on_the_number_of_records() {
    let sim = stormy(1);
    let places: Vec<u64> = sim.checkpoints().iter().map(|checkpoint| checkpoint.records).collect();
    assert_eq!(places, Checkpoints::places(sim.records()));
    let lines: &Vec<Line> = sim.observer();
    for checkpoint in sim.checkpoints() {
        let (stamp, _) = &lines[usize::try_from(checkpoint.records - 1).unwrap()];
        assert_eq!(stamp.at, checkpoint.at);
    }
}

/// At least 95% of the messages that are in both runs keep their latency and loss.
#[test]
#[ignore = "slow"]
fn removing_a_fault_leaves_other_messages_unchanged() {
    let mut same = 0u64;
    let mut all = 0u64;
    for seed in 0..40 {
        let plan = plan(seed);
        let with = stormy(seed);
        let taken = usize::try_from(seed).unwrap() % plan.faults.len();
        let mut rest = plan.clone();
        let gone = rest.faults.remove(taken);
        let mut without = crate::common::start(&rough(), &config(), seed);
        play(&mut without, &rest);
        let with = fates(with.observer());
        let without = fates(without.observer());
        let mut changed = 0u64;
        let both: Vec<_> = with.iter().filter_map(|(id, fate)| Some((id, fate, without.get(id)?))).collect();
        for (_, one, other) in &both {
            changed += u64::from(one != other);
        }
        let kept = both.len() as u64 - changed;
        // Only messages that the fault itself affects may differ. A fault of one link affects few.
        if matches!(gone.fault, Fault::Cut { .. } | Fault::Clog { .. } | Fault::Restore { .. }) {
            assert!(kept * 100 >= 95 * both.len() as u64, "seed {seed}: {changed} of {} changed", both.len());
        }
        same += kept;
        all += both.len() as u64;
    }
    assert!(same * 100 >= 95 * all, "{same} of {all} messages kept their fate");
}
