//! Two-phase commit with presumed abort, checked with many seeds: correct, and with a classic bug.
//!
//! Process 0 is the coordinator, and the others are participants. A transaction commits if all participants
//! vote yes. A participant sends its vote once the vote is durable. After a yes it is in doubt: it asks for
//! the decision until it receives it. The coordinator makes a commit durable and then announces it. It does
//! not write aborts to disk: if a participant asks about a transaction that the coordinator does not know,
//! the answer is abort. This is correct because no participant learns of a commit before it is durable.
//!
//! The bug ([`Config::announces_early`]) announces a commit before it is durable. It is visible only if the
//! coordinator crashes between these two steps and a participant has missed the announcement. After the
//! restart the participant asks and is told to abort, while others have committed. About one run in 70 shows
//! it.
//!
//! ```text
//! cargo run --release -p sim-core --example two_phase_commit      both versions, seeds 0..1000
//! … -- --buggy --seeds 0..5000                                    only the buggy version, other seeds
//! ```
//!
//! You can use this example as a template: `protocol.rs` has the protocol, `oracle.rs` the invariant checks,
//! and this file runs them with many seeds and replays the first failure.

#![expect(clippy::print_stdout, reason = "this program prints its results")]

mod oracle;
mod protocol;

use oracle::{Oracle, Violation};
use protocol::{COORDINATOR, Config, Message, Node, Note, Outcome, PARTICIPANTS, TRANSACTIONS, Transaction};
use sim_core::{
    Digest, DiskQuality, FaultMix, FaultPlan, Latency, LinkQuality, Observer, Process, RandomStream, Ratio,
    Record, Settings, Simulation, Span, Stamp, VirtualTime,
};
use std::ops::Range;
use std::process::ExitCode;

/// The number of records to print before a violation.
const RECORDS_MAX: usize = 22;

/// A simulation that is observed by the oracle and by `W`.
type Sim<W> = Simulation<Node, (Oracle, W)>;

/// Runs the protocol with one seed, until the first violation or to the end.
fn run<W: Observer<Message, Note>>(config: Config, seed: u64, observer: W) -> Sim<W> {
    let link = LinkQuality {
        latency: Latency::Uniform(Span::from_millis(1), Span::from_millis(5)),
        loss: Ratio::from_percent(5),
        duplicate: Ratio::from_percent(1),
        ..LinkQuality::default()
    };
    let [min, typical, max] = [2, 10, 200].map(Span::from_millis);
    let disk = DiskQuality { write: Latency::HeavyTail { min, typical, max }, ..DiskQuality::default() };
    let settings = Settings { link, disk, ..Settings::default() };
    let processes = 1 + PARTICIPANTS;
    let mut sim =
        Sim::new(&settings, vec![config; usize::from(processes)], seed, (Oracle::default(), observer));
    sim.boot_all();

    // Transactions and faults begin within two seconds, and faults last up to 800 ms. The rest of the run has
    // no faults.
    let mut workload = RandomStream::new(seed, "workload", 0);
    for number in 1..=TRANSACTIONS {
        let at = VirtualTime::ZERO.after(workload.span(Span::ZERO, Span::from_secs(2)));
        sim.request_at(at, COORDINATOR, Transaction(number));
    }
    let everything = FaultMix::network_and_processes(VirtualTime::ZERO, 2).with_disks_and_clocks();
    let mix = FaultMix { crash: 4, ..everything };
    let is_violated = |sim: &Sim<W>| sim.observer().0.violation.is_some();
    for planned in FaultPlan::draw(&mix, processes, &settings, seed, 0).faults {
        if sim.run(planned.at, is_violated) {
            return sim;
        }
        sim.inject(&planned.fault).expect("a drawn fault is valid");
    }
    if !sim.run(VirtualTime::ZERO.after(Span::from_secs(5)), is_violated) {
        let stamp = Stamp { number: sim.records(), at: sim.now() };
        sim.observer_mut().0.check_progress(stamp);
    }
    sim
}

/// The results of many runs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
struct Sweep {
    runs: u64,
    committed: u64,
    aborted: u64,
    /// Forgotten in a crash of the coordinator, before any participant had voted.
    undecided: u64,
    failed: u64,
    first_failure: Option<Failure>,
    /// A digest of the digests of all runs.
    digest: u64,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Failure {
    seed: u64,
    digest: u64,
    violation: Violation,
}

fn sweep(config: Config, seeds: Range<u64>) -> Sweep {
    let mut sweep = Sweep::default();
    let mut digests = Digest::new();
    for seed in seeds {
        let sim = run(config, seed, ());
        let digest = sim.digest();
        digests.pair(seed, digest);

        let (oracle, ()) = sim.into_observer();
        for transaction in (1..=TRANSACTIONS).map(Transaction) {
            match oracle.outcome(transaction) {
                Some(Outcome::Commit) => sweep.committed += 1,
                Some(Outcome::Abort) => sweep.aborted += 1,
                None => sweep.undecided += 1,
            }
        }

        sweep.runs += 1;
        if let Some(violation) = oracle.violation {
            sweep.failed += 1;
            sweep.first_failure.get_or_insert(Failure { seed, digest, violation });
        }
    }

    sweep.digest = digests.value();
    sweep
}

/// Replays a failure and prints its last records. Returns whether the result is the same.
fn replay(config: Config, failure: &Failure) -> bool {
    let Failure { seed, digest, violation } = failure;
    println!("  first violation: seed {seed}, digest {digest:016x}");
    let about = violation.transaction.map(|Transaction(number)| format!("transaction {number}: "));
    println!("  {}{}", about.unwrap_or_default(), violation.text);
    let sim = run(config, *seed, Vec::new());
    let (oracle, records) = sim.observer();
    let mut lines = Vec::new();
    for (stamp, record) in records.iter().filter(|(stamp, _)| *stamp <= violation.stamp) {
        if let Some(text) = describe(record, violation.transaction) {
            lines.push(format!("    {:>5}  {:>12}  {text}", stamp.number, stamp.at.to_string()));
        }
    }
    println!("{}", lines[lines.len().saturating_sub(RECORDS_MAX)..].join("\n"));
    let is_same = sim.digest() == *digest && oracle.violation.as_ref() == Some(violation);
    let result = if is_same { "same result" } else { "DIFFERENT RESULT" };
    println!("  replayed: digest {:016x}, {result}", sim.digest());
    is_same
}

/// Describes a record if it is about this transaction or about a process as a whole.
fn describe(record: &Record<Message, Note>, about: Option<Transaction>) -> Option<String> {
    let is_wanted = |transaction| about.is_none_or(|about| about == transaction);
    match record {
        Record::Delivered { id, facts } if is_wanted(facts.transaction) => {
            Some(format!("{} receives {:?} from {}", id.to, facts.body, id.from))
        }
        Record::Dropped { id, reason } if is_wanted(Transaction(id.epoch)) => {
            let kind = Node::KINDS[usize::from(id.kind)];
            Some(format!("{} does not receive {kind} from {} ({reason:?})", id.to, id.from))
        }
        Record::Noted { process, note } if is_wanted(note.transaction) => {
            Some(format!("{process} notes {:?}", note.state))
        }
        Record::Crashed { process, writes_lost, .. } => {
            Some(format!("{process} crashes, losing {writes_lost} syncs"))
        }
        Record::Booted { process, life } => Some(format!("{process} boots (start {life})")),
        Record::Panicked { process, report, .. } => Some(format!("{process} panics: {}", report.message)),
        _ => None,
    }
}

/// Runs many seeds and prints the results. Returns whether they are as expected.
fn demonstrate(name: &str, config: Config, seeds: Range<u64>) -> bool {
    let Sweep { runs, committed, aborted, undecided, failed, first_failure, digest } = sweep(config, seeds);
    println!("{name}: {runs} seeds, {failed} violations");
    println!("  transactions: {committed} committed, {aborted} aborted, {undecided} undecided");
    println!("  digest of all runs: {digest:016x}");
    let is_reproduced = first_failure.as_ref().is_none_or(|failure| replay(config, failure));
    is_reproduced && first_failure.is_some() == config.announces_early
}

fn main() -> ExitCode {
    let Some((seeds, is_buggy_only)) = arguments(std::env::args().skip(1)) else {
        println!("usage: two_phase_commit [--seeds A..B] [--buggy]");
        return ExitCode::from(2);
    };
    let correct_passes = is_buggy_only || demonstrate("correct", Config::default(), seeds.clone());
    let bug_is_found = demonstrate("announces early", Config { announces_early: true }, seeds);
    if correct_passes && bug_is_found { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn arguments(mut words: impl Iterator<Item = String>) -> Option<(Range<u64>, bool)> {
    let mut seeds = 0..1_000;
    let mut is_buggy_only = false;
    while let Some(word) = words.next() {
        match word.as_str() {
            "--buggy" => is_buggy_only = true,
            "--seeds" => {
                let range = words.next()?;
                let (first, end) = range.split_once("..")?;
                seeds = first.parse().ok()?..end.parse().ok()?;
            }
            _ => return None,
        }
    }
    Some((seeds, is_buggy_only))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::protocol::State;
    use sim_core::ProcessId;

    /// One run in 70 shows the bug.
    const SEEDS: Range<u64> = 0..1_000;
    const BUGGY: Config = Config { announces_early: true };

    #[test]
    #[ignore = "slow"]
    fn the_correct_protocol_has_no_violations() {
        let sweep = sweep(Config::default(), SEEDS);
        assert_eq!(sweep.first_failure, None);
        for (end, count) in
            [("commit", sweep.committed), ("abort", sweep.aborted), ("no decision", sweep.undecided)]
        {
            assert!(count > 100, "only {count} end with {end}");
        }
    }

    #[test]
    #[ignore = "slow"]
    fn the_bug_is_found_and_can_be_replayed() {
        let failure = sweep(BUGGY, SEEDS).first_failure.expect("1,000 seeds are enough");
        assert!(failure.violation.text.starts_with("atomicity"), "{}", failure.violation.text);
        let again = sweep(BUGGY, failure.seed..failure.seed + 1).first_failure;
        assert_eq!(again, Some(failure.clone()));
        assert!(replay(BUGGY, &failure));
    }

    /// Returns the violation that the oracle finds in these notes about one transaction.
    fn checked(notes: &[(u16, State)]) -> String {
        let mut oracle = Oracle::default();
        let stamp = Stamp { number: 1, at: VirtualTime::ZERO };
        for (process, state) in notes {
            let note = Note { transaction: Transaction(1), state: *state };
            oracle.observe(stamp, &Record::Noted { process: ProcessId(*process), note });
        }
        oracle.check_progress(stamp);
        oracle.violation.map_or(String::new(), |violation| violation.text)
    }

    #[test]
    fn the_oracle_accepts_correct_histories_and_rejects_others() {
        const PREPARED: State = State::Prepared;
        const COMMIT: State = State::Ended(Outcome::Commit);
        const ABORT: State = State::Ended(Outcome::Abort);
        for (notes, expected) in [
            (vec![(1, PREPARED), (2, PREPARED), (0, COMMIT), (2, COMMIT), (1, COMMIT)], ""),
            (vec![(1, PREPARED), (2, ABORT), (0, ABORT), (1, ABORT), (1, ABORT)], ""),
            (vec![(1, PREPARED), (2, PREPARED), (1, COMMIT)], "progress: process 2"),
            (vec![(1, COMMIT), (2, ABORT)], "atomicity: process 2"),
            (
                vec![(0, COMMIT), (1, COMMIT), (2, ABORT)],
                "atomicity: process 2 says Ended(Abort), but process 1",
            ),
            (vec![(0, COMMIT), (1, ABORT)], "atomicity: process 1 says Ended(Abort), but process 0"),
            (vec![(0, COMMIT), (0, ABORT)], "stability: process 0"),
            (vec![(1, COMMIT), (1, PREPARED)], "stability: process 1"),
        ] {
            let text = checked(&notes);
            assert!(
                text.starts_with(expected) && text.is_empty() == expected.is_empty(),
                "{notes:?}: {text}"
            );
        }
    }
}
