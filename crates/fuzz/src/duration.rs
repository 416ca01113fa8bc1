//! Estimates and limits the virtual time that drawn steps take.

use seaworthy_scenario::{Provoke, RaftOptions, Scenario, Sleep, Step};
use sim_core::Span;

/// Returns `span` times `numerator` divided by `denominator`.
pub(crate) fn scaled(span: Span, numerator: Span, denominator: Span) -> Span {
    Span::from_nanos(proportion(span.nanos(), numerator.nanos(), denominator.nanos()))
}

/// Returns `value` times `numerator` divided by `denominator`, without overflow.
pub(crate) fn proportion(value: u64, numerator: u64, denominator: u64) -> u64 {
    let product = u128::from(value) * u128::from(numerator);
    let quotient = product / u128::from(denominator.max(1));

    u64::try_from(quotient).unwrap_or(u64::MAX)
}

/// Estimates the time of a chain: half an election timeout for each trigger, and for the repairs.
pub(crate) fn of_chain(chain: &Provoke, raft: &RaftOptions) -> Span {
    let half_timeout = Span::from_nanos(raft.election_timeout.0.nanos().div_ceil(2));
    let whole = half_timeout.times(u64::from(chain.length) + 1);

    chain.stop_after.map_or(whole, |stop| stop.min(whole))
}

/// Returns the longest time that a drawn step waits, or an estimate for a chain.
fn of_step(step: &Step, raft: &RaftOptions) -> Span {
    match step {
        Step::Sleep(Sleep::For(span)) => *span,
        Step::TryUntil(until) => until.within,
        Step::Call(call) if call.wait => call.within,
        Step::Read(read) => read.within,
        Step::Replace(replace) => replace.within,
        Step::Provoke(chain) => of_chain(chain, raft),
        _ => {
            let inner = step.blocks().into_iter().flatten();
            inner.map(|step| of_step(step, raft)).fold(Span::ZERO, Span::plus)
        }
    }
}

/// Estimates the time of all steps.
pub(crate) fn of_steps(scenario: &Scenario) -> Span {
    scenario.steps.iter().map(|step| of_step(step, &scenario.raft)).fold(Span::ZERO, Span::plus)
}

/// Removes the steps after `max`, and breaks off chains that would exceed it.
pub(crate) fn limit(scenario: &mut Scenario, max: Span) {
    let spare = truncate(scenario, max);

    let Scenario { steps, raft, .. } = scenario;
    let mut chains = Vec::new();
    for step in steps {
        if let Step::Provoke(chain) = step {
            chains.push(chain);
        }
    }

    // The chains share the time that the other steps leave.
    let estimated = chains.iter().map(|chain| of_chain(chain, raft)).fold(Span::ZERO, Span::plus);
    for chain in chains {
        let share = scaled(of_chain(chain, raft), estimated.plus(spare), estimated);
        chain.stop_after = Some(chain.stop_after.map_or(share, |stop| stop.min(share)));
    }
}

/// Keeps the first steps whose estimates fit into `max`. Returns the time that is left.
fn truncate(scenario: &mut Scenario, max: Span) -> Span {
    let mut left = max;

    for mut step in core::mem::take(&mut scenario.steps) {
        let needed = of_step(&step, &scenario.raft);
        if needed < left {
            left = Span::from_nanos(left.nanos() - needed.nanos());
            scenario.steps.push(step);
            continue;
        }

        match &mut step {
            Step::Provoke(chain) => chain.stop_after = Some(left),
            _ => step = Step::Sleep(Sleep::For(left)),
        }
        scenario.steps.push(step);
        return Span::ZERO;
    }

    left
}
