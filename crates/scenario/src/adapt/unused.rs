//! The keys of a written scenario that have no effect on one kind of node.
//!
//! Fitting removes some of them, so it leaves a note on the scenario. The others are still there at the end
//! of a run. `Scenario::unused` has the keys that have no effect on any node.

use crate::{Core, End, Scenario, Step, UnusedKeys, changed_fields};
use seaworthy_node::{ClientOperation, Declaration, ServerOffer, Storage};

const CLIENT_READS: &str = "on a server, whose client decides how it reads";

/// Notes in a fitted scenario the keys that it has lost.
pub(crate) fn note_removed(written: &Scenario, fitted: &mut Scenario, node: &Declaration) {
    let kept = fitted.raft_keys();
    let removed = &mut fitted.source.0.removed_keys;
    for key in written.raft_keys().iter().filter(|key| !kept.contains(key)) {
        removed.add(key.path(), &ignores_raft_option(node));
    }

    if node.server().is_none() && written.workload.as_ref().is_some_and(|it| !it.server.is_none()) {
        removed.add("workload.server", &on(node, "is not a server"));
    }
}

/// Returns a sentence for each key of a scenario that has no effect on a node.
/// `add_own` adds those that only the node itself knows of.
#[must_use]
pub fn unused(scenario: &Scenario, node: &Declaration, add_own: impl FnOnce(&mut UnusedKeys)) -> Vec<String> {
    let mut unused = scenario.source.removed_keys.clone();
    add_own(&mut unused);
    of_abilities(scenario, node, &mut unused);
    if let Some(offer) = node.server() {
        of_servers(scenario, node, &mut unused);
        of_server_steps(scenario, &mut unused);
        of_server_workload(scenario, node, offer, &mut unused);
    }

    scenario.find_unused(&mut unused);
    unused.sentences()
}

fn on(node: &Declaration, does: &str) -> String {
    format!("on {}, which {does}", node.name())
}

fn ignores_raft_option(node: &Declaration) -> String {
    match node.server() {
        Some(_) => on(node, "is a server: its options come from the server configuration"),
        None => on(node, "has no such option"),
    }
}

fn of_abilities(scenario: &Scenario, node: &Declaration, unused: &mut UnusedKeys) {
    let abilities = node.abilities();
    let program = &scenario.program;
    if matches!(&scenario.end, End::Live(live) if live.brief) && node.server().is_none() {
        unused.add("end.live.brief", &on(node, "is not a server"));
    }
    if let End::Live(live) = &scenario.end
        && live.sustained
    {
        if node.server().is_none() {
            unused.add("end.live.sustained", &on(node, "is not a server"));
        } else if live.core == Core::All {
            unused.add("end.live.sustained", "without `\"core\": \"quorum\"`");
        }
    }
    if program.fault_tolerance.is_some() && node.server().is_none() {
        unused.add("program.fault_tolerance", &on(node, "is not a server"));
    }
    if !program.settings.is_empty() && node.settings().is_empty() {
        unused.add("program.settings", &on(node, "has no settings"));
    }
    if program.while_forming && node.server().is_none() {
        unused.add("program.while_forming", &on(node, "is not a server"));
    }
    for (key, is_set) in [("poll_interval", program.poll_interval.is_some()), ("one_core", program.one_core)]
    {
        if is_set && !abilities.may_diverge {
            unused.add(format!("program.{key}"), &on(node, "is not a Linux server"));
        }
    }
    if program.call_timeout.is_some() && (abilities.is_opaque || !abilities.can_stall) {
        unused.add("program.call_timeout", &on(node, "makes no calls through the simulator"));
    }
    if scenario.strict && (abilities.is_opaque || abilities.has_inferred_records) {
        unused.add("strict", &on(node, "does not report what it does"));
    }

    if abilities.storage != Storage::OwnFiles {
        for key in scenario.crash_keys("journal") {
            unused.add(key, &on(node, "has no directories"));
        }
    }
    let keeps_writes = || ["crash", "keep"].iter().any(|option| !scenario.crash_keys(option).is_empty());
    if !abilities.owns_storage() && !scenario.improvises() && !keeps_writes() {
        for key in scenario.crash_keys("torn") {
            unused.add(key, "when a crash loses all writes that are not durable: keep `prefix` or `any`");
        }
    }

    unused.add_checks(
        scenario,
        |property| node.checks(property),
        &on(node, "shows too little for that check"),
    );
}

fn of_servers(scenario: &Scenario, node: &Declaration, unused: &mut UnusedKeys) {
    for key in scenario.raft_keys() {
        // Fitting copied these intervals from the server configuration.
        if !matches!(key.path().as_str(), "raft.heartbeat" | "raft.election_timeout") {
            unused.add(key.path(), &ignores_raft_option(node));
        }
    }

    if scenario.retry_after.is_some() {
        unused.add("retry_after", "on a server: a call waits for its answer until `within`");
    }
    if let End::Live(live) = &scenario.end {
        let keys = [
            ("stable_for", live.stable_for.is_some()),
            ("agree_first", live.agree_first),
            ("each_request", live.each_request),
        ];
        for (key, _) in keys.iter().filter(|(_, is_set)| *is_set) {
            unused.add(format!("end.live.{key}"), "on a server, whose end only checks its service");
        }
    }

    let may_start = |step: &Step| {
        matches!(step, Step::Administer(_) | Step::Restart(_) | Step::Reboot(_) | Step::RestartWith(_))
    };
    for spare in (0..scenario.nodes).filter(|node| !scenario.is_initial_member(*node)) {
        let index = scenario.down.iter().position(|node| *node == spare);
        let mut keys = Vec::from_iter(index.map(|index| format!("down[{index}]")));
        if !scenario.has_step(&may_start) {
            keys.extend(scenario.keys_of_node(spare));
        }
        for key in keys {
            unused.add(key, "on a server that is not in `members`: it starts only when it joins");
        }
    }
}

fn of_server_steps(scenario: &Scenario, unused: &mut UnusedKeys) {
    for step in scenario.all_steps() {
        match step {
            Step::Call(call) if call.kind.is_some() => unused.add("call.kind", CLIENT_READS),
            Step::Administer(administer) if !administer.wait && administer.changes_members() => {
                unused.add("administer.wait", "on `join` and `remove`, which always wait");
            }
            _ => {}
        }
    }
}

fn of_server_workload(scenario: &Scenario, node: &Declaration, offer: &ServerOffer, unused: &mut UnusedKeys) {
    let Some(workload) = &scenario.workload else { return };
    let given = changed_fields(workload);

    if given.contains_key("reads") {
        unused.add("workload.reads", CLIENT_READS);
    }
    // A short `give_up` is valid only with a `timeout` that is as short.
    if given.contains_key("timeout") && workload.timeout != workload.give_up {
        unused.add("workload.timeout", "on a server: a call waits for its answer until `give_up`");
    }
    if given.contains_key("keys") && offer.is_log() {
        unused.add("workload.keys", &on(node, "is a log"));
    }
    if given.contains_key("keys") && offer.is_queue() {
        unused.add("workload.keys", &on(node, "is a queue"));
    }

    let mix = workload.mix;
    let operations = [
        ("cas", mix.cas, offer.offers(ClientOperation::CompareAndSwap)),
        ("delete", mix.delete, offer.offers(ClientOperation::Delete)),
        ("append", mix.append, offer.is_log()),
        ("put_empty", mix.put_empty, false),
    ];
    for (name, weight, is_offered) in operations {
        if given.contains_key("mix") && weight > 0 && !is_offered {
            let why = on(node, "lacks that operation and gets a `put` instead");
            unused.add(format!("workload.mix.{name}"), &why);
        }
    }
}
