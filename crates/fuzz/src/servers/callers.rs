//! Replaces the workload of a server's run by the calls of a test.

use crate::spread;
use crate::walk::retain_steps;
use seaworthy_scenario::{Client, Scenario, Step, Target};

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
