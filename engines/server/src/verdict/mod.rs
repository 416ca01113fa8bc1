//! Decides what an exit, a crash or an outage of a server means for its run.
//!
//! An engine reports what happened to a process, and the admin client reports what the cluster failed to do.
//! The caller of [`rule`] adds what is known about the node, and carries the ruling out: `node/ends.rs` for
//! processes, and `cluster/outage.rs`, `cluster/shutdown.rs` and `admin_client/refusals.rs` for the rest.
//!
//! Wrong answers are not decided here. The checker finds them, and no exemption covers one.
//!
//! A new case is an arm of [`rule`] and a row in `tests.rs`, from which the manual gets its table.

#[cfg(test)]
mod tests;

use crate::state::Phase;
use seaworthy_outcome::WarningKind;

/// What has happened.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Incident {
    /// The first process of a node has exited with any status, or SIGTERM has ended it.
    Exit,
    /// Any process of a node has ended itself with a panic, a failed `assert` or SIGABRT.
    Panic,
    /// Any process of a node has died of SIGBUS, with which a full disk refuses a store to a mapped file.
    BusError,
    /// Any process of a node has died otherwise: of SIGSEGV, or of Go's `panic: runtime error`, for example.
    Crash,
    /// A thread or a task has died of a panic or an uncaught exception, and its process goes on.
    SurvivedPanic,
    /// An assertion of the server's Antithesis SDK is false.
    FailedAssertion,
    /// An assertion is false that the server must also keep after a disk error.
    FailedStrictAssertion,
    /// A `before` command failed.
    FailedPreparation,
    /// A process needs more than the simulator offers.
    Limit,
    /// A node still runs at the time limit after SIGTERM.
    IgnoredSigterm,
    /// The cluster or one of its nodes has not served in time.
    Outage,
    /// The cluster serves while some voters are down, but one of the other nodes does not.
    PartialOutage,
    /// A healed cluster serves, but a kind of call fails or hangs, a watch is silent, or a lease never ends.
    BrokenPromise,
    /// A healed node that has served before gives only errors for a kind of call that another one serves.
    Refusal,
}

/// Why a node need not work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Exemption {
    /// It has got SIGTERM.
    AskedToStop,
    /// It is a member whose role has `may_exit`.
    Supervised,
    /// It joins, is an initial member under `while_forming` that has not served, or is or may be removed.
    NotMember,
    /// Its disk has given it an error, and it has not stored data and served a write since. For an ignored
    /// SIGTERM, only an error since that signal counts.
    DiskError,
    /// The same, but its disk has only shown it that little space is left.
    LowSpace,
    /// A fault has damaged or wiped its files, at any time in the run.
    Damaged,
    /// A fault is active, such as a partition or a slow disk.
    ActiveFault,
    /// A quorum may need a node whose `join` or `remove` has an unknown outcome.
    UncertainQuorum,
    /// A fault may have interrupted a `setup` that works only once.
    InterruptedSetup,
    /// Nothing shows that other nodes than the leader serve such a call.
    Follower,
    /// The node has never served such a call, or too little shows that followers serve it.
    UnprovenService,
    /// Its server configuration has `panics = "warn"`.
    CatchesPanics,
}

/// Why the simulator or the server configuration may be at fault, rather than the server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum NoVerdictReason {
    /// The simulator has met its limit.
    Limit,
    /// A hook or a `before` command does not succeed, or a template waits for an output.
    FailedCommand,
    /// The program made an unsupported system call, and nothing shows that it can do without the call.
    UnsupportedCall,
    /// An initial member ended at its first start, and the cluster never served.
    FalseStart,
    /// Without `while_forming`, half of the initial members crashed before any write, so no write can follow.
    NoMajority,
}

/// What is known about a node, or about the cluster, at an incident.
#[derive(Clone, Debug, Default)]
pub(crate) struct Status {
    pub(crate) exemptions: Vec<Exemption>,
    pub(crate) no_verdict_reasons: Vec<NoVerdictReason>,
}

/// What an incident means for the run.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Ruling {
    /// The run goes on without a word.
    Expected,
    /// The run goes on with a warning.
    Warn(WarningKind),
    /// The run passes with the warning that its liveness was not checked.
    Unchecked(Exemption),
    /// The run goes on, and fails if the cluster serves later.
    Defer,
    /// The run gets the warning `slow_shutdown`. The node gets SIGTERM again, and the rule then applies anew.
    SignalAgain,
    /// The run has no verdict.
    Inconclusive(NoVerdictReason),
    Fail,
}

/// Returns the meaning of an incident. An exemption that covers it comes first, then a reason to give no
/// verdict. Otherwise the run fails.
pub(crate) fn rule(incident: Incident, phase: Phase, status: &Status) -> Ruling {
    use Exemption::*;
    use Incident::*;
    use NoVerdictReason::{FailedCommand, FalseStart, NoMajority, UnsupportedCall};
    use Ruling::*;

    let has = |exemption| status.exemptions.contains(&exemption);
    let has_served = phase == Phase::Serving;
    let has_disk_fault = has(DiskError) || has(LowSpace) || has(Damaged);
    let inconclusive_or = |reasons: &[NoVerdictReason], ruling| {
        reasons
            .iter()
            .copied()
            .find(|reason| status.no_verdict_reasons.contains(reason))
            .map_or(ruling, Inconclusive)
    };

    match incident {
        Limit => Inconclusive(NoVerdictReason::Limit),

        Exit if has(AskedToStop) => Expected,
        // A node with `may_exit` may wait for the others in this way.
        Exit if has(Supervised) && !has_served => Expected,
        Exit if has(Supervised) => Warn(WarningKind::SupervisedExit),
        Exit if has(NotMember) && !has_served => Warn(WarningKind::EarlyExit),
        Exit if has(NotMember) => Expected,

        // A program may give up on purpose when its disk fails. Only damaged files explain a wild crash.
        Exit | Panic | BusError | SurvivedPanic | FailedAssertion | FailedPreparation if has_disk_fault => {
            Warn(WarningKind::AfterDiskFault)
        }
        Crash | FailedStrictAssertion if has(Damaged) => Warn(WarningKind::AfterDiskFault),

        SurvivedPanic if has(CatchesPanics) => Warn(WarningKind::SurvivedPanic),
        SurvivedPanic if !has_served => Defer,
        FailedPreparation => Inconclusive(FailedCommand),
        Exit if !has_served => Inconclusive(FalseStart),
        Panic | BusError | Crash if !has_served => inconclusive_or(&[NoMajority], Defer),
        Exit | Panic | BusError | Crash | SurvivedPanic | FailedAssertion | FailedStrictAssertion => {
            inconclusive_or(&[UnsupportedCall], Fail)
        }

        IgnoredSigterm if has(ActiveFault) => Warn(WarningKind::SlowShutdown),
        // It may stay up to keep the data that it could not save.
        IgnoredSigterm if has(DiskError) => SignalAgain,
        IgnoredSigterm => Fail,

        Outage if has(ActiveFault) => Expected,
        Outage if has(UncertainQuorum) => Unchecked(UncertainQuorum),
        Outage if has(InterruptedSetup) => Unchecked(InterruptedSetup),
        Outage | BrokenPromise => inconclusive_or(&[FailedCommand, UnsupportedCall, FalseStart], Fail),

        // A node that does not vote, or that leaves calls to others, may depend on a missing voter.
        PartialOutage if has(Follower) => Warn(WarningKind::PartialService),
        PartialOutage => Fail,
        Refusal if has(Follower) => Expected,
        Refusal if has(UnprovenService) => Warn(WarningKind::RefusingNode),
        Refusal => inconclusive_or(&[FailedCommand, UnsupportedCall, FalseStart], Fail),
    }
}
