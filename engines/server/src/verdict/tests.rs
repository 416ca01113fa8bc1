//! Pins the ruling on each case, and writes the manual's table from those cases.

use super::Exemption::*;
use super::Incident::*;
use super::NoVerdictReason::{FailedCommand, FalseStart, NoMajority, UnsupportedCall};
use super::Ruling::*;
use super::*;
use WarningKind::{AfterDiskFault, EarlyExit, PartialService, RefusingNode, SlowShutdown, SupervisedExit};
use std::path::Path;

const EARLY: &[Phase] = &[
    Phase::Starting,
    Phase::StepsInBootstrap { has_waited: false },
    Phase::StepsInBootstrap { has_waited: true },
];
const LATE: &[Phase] = &[Phase::Serving];
const ALWAYS: &[Phase] = &[EARLY[0], EARLY[1], EARLY[2], LATE[0]];

const CRASHES: &[Incident] = &[Panic, BusError, Crash];
const ON_PURPOSE: &[Incident] = &[Exit, Panic, BusError, SurvivedPanic, FailedAssertion, FailedPreparation];
const FAILURES: &[Incident] =
    &[Exit, Panic, BusError, Crash, SurvivedPanic, FailedAssertion, FailedStrictAssertion];
const OUTAGES: &[Incident] = &[Outage, BrokenPromise, Refusal];

const INCIDENTS: [Incident; 14] = [
    Exit,
    Panic,
    BusError,
    Crash,
    SurvivedPanic,
    FailedAssertion,
    FailedStrictAssertion,
    FailedPreparation,
    Limit,
    IgnoredSigterm,
    Outage,
    PartialOutage,
    BrokenPromise,
    Refusal,
];
const EXEMPTIONS: [Exemption; 12] = [
    AskedToStop,
    Supervised,
    NotMember,
    DiskError,
    LowSpace,
    Damaged,
    ActiveFault,
    UncertainQuorum,
    InterruptedSetup,
    Follower,
    UnprovenService,
    CatchesPanics,
];
const REASONS: [NoVerdictReason; 4] = [FailedCommand, UnsupportedCall, FalseStart, NoMajority];

/// What a row needs besides its incident and its phase.
#[derive(Clone, Copy)]
enum Needs {
    Nothing,
    AnyOf(&'static [Exemption]),
    Reason(NoVerdictReason),
}
use Needs::*;

/// A case in words, with its facts and its ruling.
type Row = (&'static str, &'static [Incident], &'static [Phase], Needs, Ruling);

/// The first row that fits decides.
#[rustfmt::skip]
const ROWS: &[Row] = &[
    ("A program reaches a simulator limit.",
        &[Limit], ALWAYS, Nothing, Inconclusive(NoVerdictReason::Limit)),

    ("A node exits after SIGTERM.",
        &[Exit], ALWAYS, AnyOf(&[AskedToStop]), Expected),
    ("A member with `may_exit` exits during bootstrap.",
        &[Exit], EARLY, AnyOf(&[Supervised]), Expected),
    ("A member with `may_exit` exits after bootstrap.",
        &[Exit], LATE, AnyOf(&[Supervised]), Warn(SupervisedExit)),
    ("During bootstrap, a node exits while joining, after its removal, or in a `while_forming` scenario.",
        &[Exit], EARLY, AnyOf(&[NotMember]), Warn(EarlyExit)),
    ("After bootstrap, a node exits while joining, or after a `remove` that may have taken effect.",
        &[Exit], LATE, AnyOf(&[NotMember]), Expected),

    ("After a disk error or low space, a process exits, panics, aborts, gets SIGBUS or fails an ordinary \
        assertion. After such an assertion, it must serve no further write.",
        ON_PURPOSE, ALWAYS, AnyOf(&[DiskError, LowSpace]), Warn(AfterDiskFault)),
    ("After damage to the node's files, a process exits, panics, crashes or fails an assertion.",
        &[Exit, Panic, BusError, Crash, SurvivedPanic, FailedAssertion, FailedStrictAssertion,
            FailedPreparation],
        ALWAYS, AnyOf(&[Damaged]), Warn(AfterDiskFault)),

    ("A thread dies, and the server configuration has `panics = \"warn\"`.",
        &[SurvivedPanic], ALWAYS, AnyOf(&[CatchesPanics]), Warn(WarningKind::SurvivedPanic)),
    ("A command that prepares the disk (`before` in the server configuration) fails.",
        &[FailedPreparation], ALWAYS, Nothing, Inconclusive(FailedCommand)),
    ("A node exits during bootstrap.",
        &[Exit], EARLY, Nothing, Inconclusive(FalseStart)),
    ("Without `while_forming`, at least half of the initial voters crash before the first write.",
        CRASHES, EARLY, Reason(NoMajority), Inconclusive(NoMajority)),
    ("A process crashes or a thread dies during bootstrap.",
        &[Panic, BusError, Crash, SurvivedPanic], EARLY, Nothing, Defer),
    ("After an unsupported system call, the same node exits, crashes, loses a thread or fails an assertion.",
        FAILURES, ALWAYS, Reason(UnsupportedCall), Inconclusive(UnsupportedCall)),
    ("A node exits, a process crashes, a thread dies or an assertion fails.",
        FAILURES, ALWAYS, Nothing, Fail),

    ("A node ignores SIGTERM while a fault is active or no majority is up. It is killed after 30 s or more.",
        &[IgnoredSigterm], ALWAYS, AnyOf(&[ActiveFault]), Warn(SlowShutdown)),
    ("A node ignores SIGTERM for 90 s, and one of its writes or syncs fails in that time.",
        &[IgnoredSigterm], ALWAYS, AnyOf(&[DiskError]), SignalAgain),
    ("A node ignores SIGTERM for 90 s.",
        &[IgnoredSigterm], ALWAYS, Nothing, Fail),

    ("A healed node refuses an operation, and there is no evidence that followers serve that operation.",
        &[Refusal], ALWAYS, AnyOf(&[Follower]), Expected),
    ("A healed node refuses an operation that it has never served, or the evidence on followers is weak.",
        &[Refusal], ALWAYS, AnyOf(&[UnprovenService]), Warn(RefusingNode)),
    ("A new cluster is unavailable, and the scenario begins with a fault.",
        &[Outage], ALWAYS, AnyOf(&[ActiveFault]), Expected),
    ("A healed cluster is unavailable, and may lack a quorum after a `join` or `remove` of unknown outcome.",
        &[Outage], ALWAYS, AnyOf(&[UncertainQuorum]), Unchecked(UncertainQuorum)),
    ("A healed cluster is unavailable, and a fault may have interrupted a `setup` hook.",
        &[Outage], ALWAYS, AnyOf(&[InterruptedSetup]), Unchecked(InterruptedSetup)),
    ("A `convergence` rule is violated, and a hook may be the cause.",
        OUTAGES, ALWAYS, Reason(FailedCommand), Inconclusive(FailedCommand)),
    ("A `convergence` rule is violated after an unsupported system call on any node.",
        OUTAGES, ALWAYS, Reason(UnsupportedCall), Inconclusive(UnsupportedCall)),
    ("The cluster never becomes available, and a node died at its first start.",
        OUTAGES, ALWAYS, Reason(FalseStart), Inconclusive(FalseStart)),
    ("The cluster or a node does not serve, a node keeps refusing, an operation fails, a watch stays silent \
        or a lease does not end.",
        OUTAGES, ALWAYS, Nothing, Fail),

    ("A [bare quorum](#a-bare-quorum) serves, but one of its nodes does not, and may depend on another node.",
        &[PartialOutage], ALWAYS, AnyOf(&[Follower]), Warn(PartialService)),
    ("A bare quorum serves, but one of its voters does not, although it otherwise serves as a follower.",
        &[PartialOutage], ALWAYS, Nothing, Fail),
];

fn subset<T: Copy>(all: &[T], bits: usize) -> Vec<T> {
    all.iter().enumerate().filter(|(index, _)| bits >> index & 1 == 1).map(|(_, item)| *item).collect()
}

#[test]
fn each_combination_of_facts_has_the_ruling_of_the_first_row_that_fits() {
    let mut is_used = [false; ROWS.len()];
    // No row combines more than two exemptions.
    for exemptions in (0_usize..1 << EXEMPTIONS.len()).filter(|bits| bits.count_ones() <= 3) {
        for reasons in 0..1 << REASONS.len() {
            let status = Status {
                exemptions: subset(&EXEMPTIONS, exemptions),
                no_verdict_reasons: subset(&REASONS, reasons),
            };
            for incident in INCIDENTS {
                for phase in ALWAYS {
                    let row = first_row(incident, *phase, &status);
                    is_used[row] = true;
                    assert_eq!(
                        rule(incident, *phase, &status),
                        ROWS[row].4,
                        "{incident:?} {phase:?} {status:?}"
                    );
                }
            }
        }
    }
    assert_eq!(is_used, [true; ROWS.len()], "an earlier row hides one");
}

fn first_row(incident: Incident, phase: Phase, status: &Status) -> usize {
    let found = ROWS.iter().position(|(_, incidents, phases, needs, _)| {
        let has_facts = match needs {
            Nothing => true,
            AnyOf(exemptions) => exemptions.iter().any(|exemption| status.exemptions.contains(exemption)),
            Reason(reason) => status.no_verdict_reasons.contains(reason),
        };
        has_facts && incidents.contains(&incident) && phases.contains(&phase)
    });
    found.expect("each case has a row")
}

fn result(ruling: Ruling) -> String {
    match ruling {
        Expected => "The run continues.".into(),
        Warn(kind) => format!("Warning `{}`.", kind.name()),
        Unchecked(_) => "The run passes with the `liveness_skipped` warning.".into(),
        Defer => "The crash **fails** the run once a successful bootstrap rules out a setup error.".into(),
        SignalAgain => "Warning `slow_shutdown`. The node gets SIGTERM again, and must then exit.".into(),
        Inconclusive(_) => "No verdict.".into(),
        Fail => "The run **fails**.".into(),
    }
}

/// To regenerate the table: `SEAWORTHY_BLESS=1 cargo test --lib verdict`.
#[test]
fn the_manual_has_the_rows_and_each_kind_of_warning() {
    const HEAD: &str = "| what happens | result |\n|---|---|\n";
    let path = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../docs/server-checks.md");
    let page = std::fs::read_to_string(&path).expect("the manual has this page");
    let (before, rest) = page.split_once(HEAD).expect("the page has the table");
    let (found, after) = rest.split_once("\n\n").expect("a paragraph follows the table");

    let rows = Vec::from_iter(ROWS.iter().map(|row| format!("| {} | {} |", row.0, result(row.4)))).join("\n");
    if std::env::var_os("SEAWORTHY_BLESS").is_some() {
        return std::fs::write(path, format!("{before}{HEAD}{rows}\n\n{after}"))
            .expect("the page is writable");
    }
    assert_eq!(found, rows, "the table is out of date; SEAWORTHY_BLESS=1 writes it");

    for kind in WarningKind::ALL {
        assert!(page.contains(&format!("\n| `{}` |", kind.name())), "the page lacks {}", kind.name());
    }
}
