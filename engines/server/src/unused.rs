//! Finds the keys of a scenario that have no effect, where that depends on more than a declaration.

use crate::server::{ConnectedServer, Placement, tree};
use crate::workload::large_values::SIZE_MIN;
use seaworthy_record::text::escaped;
use seaworthy_scenario::{Scenario, Step, UnusedKeys};

const SAME_START: &str = "here: each node gets the same arguments, environment and files without it";

/// Adds those keys.
pub(crate) fn find(server: &ConnectedServer, scenario: &Scenario, unused: &mut UnusedKeys) {
    let value_size = scenario.workload.as_ref().map_or(0, |workload| workload.server.value_size);
    if (1..SIZE_MIN).contains(&value_size.into()) {
        unused.add("workload.server.value_size", &format!("below {SIZE_MIN} bytes"));
    }
    choices(server, scenario, unused);
}

/// Adds the settings and the bug of a scenario that do not change how its servers start.
/// They may matter in other scenarios, for example with more nodes or with another setting.
fn choices(connected: &ConnectedServer, scenario: &Scenario, unused: &mut UnusedKeys) {
    // The nodes may then start with other settings, or with another version's server configuration.
    if scenario.has_step(&|step| matches!(step, Step::RestartWith(_))) {
        return;
    }

    let server = &connected.server;
    let defaults = server.settings.iter().map(|setting| (setting.name.clone(), setting.values[0].clone()));
    let chosen = Placement {
        layout: connected.layout(scenario.nodes, &scenario.roles),
        settings: tree(defaults.clone().chain(scenario.program.settings.clone())),
        bug: scenario.mutation.clone(),
        ..Placement::default()
    };
    let launches = |cluster: Placement| cluster.all_starts().map(|start| (server.launch)(&start));
    let is_ignored = |other: Placement| other != chosen && launches(other).eq(launches(chosen.clone()));

    let operator = server.operator.as_ref();
    let is_bug_read = operator.zip(chosen.bug.as_ref()).is_some_and(|(it, bug)| it.bugs.contains(bug));
    if !is_bug_read && is_ignored(Placement { bug: None, ..chosen.clone() }) {
        unused.add("mutation", SAME_START);
    }
    for (name, default) in defaults {
        if connected.client_settings.contains(&name) || operator.is_some_and(|it| it.settings.contains(&name))
        {
            continue;
        }
        let key = format!("program.settings.{}", escaped(&name));
        let mut without = chosen.clone();
        without.settings.insert(name, default);
        if is_ignored(without) {
            unused.add(key, SAME_START);
        }
    }
}
