//! Replaces the workload of a server's run by the calls of a test.

use crate::spread;
use crate::walk::retain_steps;
use seaworthy_scenario::{Call, Client, ClientsDone, Predicate, Scenario, Step, Target, Until};

/// The most election timeouts that the calls before the first step get.
const PREPENDED_TIMEOUTS: u64 = 10;

/// Removes the workload of a scenario that was drawn for a server, and [spreads](spread) these `call` steps
/// over the time after bootstrap. Their clients inherit the faults of the workload's clients.
pub fn replace_workload(scenario: &mut Scenario, seed: u64, calls: Vec<Step>) {
    scenario.workload = None;
    // The calls of a chain are on keys, which the test's server need not have.
    scenario.steps.retain(|step| !matches!(step, Step::Call(_)));

    // The first call waits for the cluster, as `start_clients` did.
    let start = scenario.steps.iter().position(|step| matches!(step, Step::StartClients(_)));
    let bootstrap_end = if scenario.program.while_forming { start.unwrap_or(0) } else { 0 };
    let bootstrap = Vec::from_iter(scenario.steps.drain(..bootstrap_end));
    scenario.steps.retain(|step| !matches!(step, Step::StartClients(_) | Step::StopClients(_)));
    spread(scenario, seed, calls);
    scenario.steps.splice(..0, bootstrap);

    let callers = scenario.callers();
    retain_steps(&mut scenario.steps, &mut |step| {
        for target in step.targets_mut() {
            match target {
                Target::Clients | Target::Client(_) if callers.is_empty() => return false,
                Target::Client(Client::Number(number)) => {
                    let name = callers[usize::from(*number) % callers.len()].clone();
                    *target = Target::Client(Client::Name(name));
                }
                _ => {}
            }
        }
        true
    });
}

/// Lets clients make these calls before the first step, so that the faults meet a long log.
pub fn prepend_calls(scenario: &mut Scenario, calls: Vec<Call>) {
    if calls.is_empty() {
        return;
    }

    // The faults begin at this limit even if a slow cluster has not served all calls.
    let within = scenario.raft.election_timeout.1.times(PREPENDED_TIMEOUTS);
    let that = Predicate::ClientsDone(ClientsDone::default());
    let wait = Step::TryUntil(Until { that, within, bind: None });
    scenario.steps.splice(..0, calls.into_iter().map(Step::Call).chain([wait]));
}
