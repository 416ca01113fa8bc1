//! Resets the settings of a scenario to their defaults: whole groups first, then single settings.

use super::numbers;
use crate::shrink::plan::Plan;
use crate::shrink::reducer::Reducer;
use seaworthy_node::Program;
use seaworthy_scenario::{
    Core, DiskOptions, Drill, End, NetworkOptions, RaftOptions, Scenario, StorageOptions, document,
};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::Value;
use sim_core::order::retain_values;
use sim_core::{Latency, RandomStream, Span};

/// Simplifies a scenario. It may already be that simple.
type Simplify = fn(&mut Scenario);

const COARSE: [Simplify; 9] = [
    |file| file.workload = None,
    |file| file.members = None,
    |file| file.initial.clear(),
    |file| file.past = None,
    |file| file.clocks.clear(),
    |file| file.node_options.clear(),
    |file| file.network = NetworkOptions::default(),
    reset_disks,
    |file| {
        reset_disks(file);
        let nodes = core::mem::take(&mut file.storage.nodes);
        let StorageOptions { write, journal, .. } = file.storage;
        file.storage = StorageOptions { write, journal, nodes, ..StorageOptions::default() };
    },
];

const FINE: [Simplify; 18] = [
    |file| file.down.clear(),
    |file| file.pins.clear(),
    |file| file.network.links.clear(),
    |file| (file.network.bandwidth, file.storage.bandwidth) = Default::default(),
    |file| change_past(file, |past| past.behind.clear()),
    |file| change_past(file, |past| past.bytes = 0),
    |file| change_past(file, |past| past.sessions = 0),
    |file| change_past(file, |past| (past.entries, past.behind) = Default::default()),
    |file| change_past(file, |past| past.term = 1),
    |file| {
        change_past(file, |past| past.index = (past.commands() + u64::from(past.entries) + 1).min(past.index))
    },
    |file| file.storage.write = Latency::Constant(Span::from_millis(1)),
    |file| change_work(file, |work| work.clients = 1),
    |file| change_work(file, |work| work.clients = work.clients.max(2) - 1),
    |file| change_work(file, |work| work.keys = 1),
    |file| change_work(file, |work| work.operations = (work.operations / 2).max(1)),
    |file| change_work(file, |work| work.operations = work.operations.max(2) - 1),
    |file| change_work(file, |work| work.start = Span::ZERO),
    |file| {
        if let End::Live(live) = &mut file.end {
            live.core = Core::All;
            live.sustained = false;
        }
    },
];

fn with_all_calls(file: &mut Scenario) {
    if let End::Live(live) = &mut file.end {
        live.queued_calls_max = None;
    }
}

fn with_full_check(file: &mut Scenario) {
    if let End::Live(live) = &mut file.end {
        live.brief = false;
    }
}

const fn without_sustained_load(file: &mut Scenario) {
    if let End::Live(live) = &mut file.end {
        live.sustained = false;
    }
}

/// Resets the disks of single nodes, except their journals.
fn reset_disks(file: &mut Scenario) {
    retain_values(&mut file.storage.nodes, &|disk| disk.journal.is_some());
    for disk in file.storage.nodes.values_mut() {
        *disk = DiskOptions { journal: disk.journal, ..DiskOptions::default() };
    }
}

fn change_past(file: &mut Scenario, change: impl FnOnce(&mut seaworthy_scenario::Past)) {
    if let Some(past) = &mut file.past {
        change(past);
    }
}

fn change_work(file: &mut Scenario, change: impl FnOnce(&mut seaworthy_kv::Workload)) {
    if let Some(work) = &mut file.workload {
        change(work);
    }
}

/// Resets whole groups of settings.
pub(crate) fn coarse(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    attempt(reducer, plan, without_requests)
        | attempt(reducer, plan, without_first_agreement)
        | several(reducer, plan, &COARSE)
}

const fn without_first_agreement(file: &mut Scenario) {
    if let End::Live(live) = &mut file.end {
        live.agree_first = false;
    }
}

const fn without_requests(file: &mut Scenario) {
    if let End::Live(live) = &mut file.end {
        live.each_request = false;
    }
}

/// Applies all changes at once. If that fails, tries each half, and so on: few settings are ever needed.
fn several(reducer: &mut Reducer, plan: &mut Plan, ways: &[impl Fn(&mut Scenario)]) -> bool {
    let all_at_once = |file: &mut Scenario| {
        for simplify in ways {
            simplify(file);
        }
    };
    if attempt(reducer, plan, all_at_once) {
        return true;
    }
    let (one, other) = ways.split_at(ways.len() / 2);
    !one.is_empty() && several(reducer, plan, one) | several(reducer, plan, other)
}

/// Resets whole groups again, then single settings.
pub(crate) fn fine(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut changed = coarse(reducer, plan);
    for simplify in FINE {
        changed |= attempt(reducer, plan, simplify);
    }
    changed |= attempt(reducer, plan, with_full_check);
    changed |= attempt(reducer, plan, with_all_calls);
    changed |= fewer_drills(reducer, plan);
    changed |= reset_own_settings(reducer, plan);
    changed |= reset_options(reducer, plan, |file| &mut file.raft, &[]);
    for key in changed_fields(&plan.header.raft, &RaftOptions::default()) {
        let Some(current) = value(&plan.header.raft)[&key].as_u64() else { continue };
        changed |= numbers::lower(reducer, plan, current, |plan, number| {
            set_field(&mut plan.header.raft, &key, number)
        });
    }
    changed |= numbers::lower_settings(reducer, plan);
    changed |= reset_storage(reducer, plan);
    changed | reset_options(reducer, plan, |file| &mut file.network, &[])
}

/// Resets single settings, and lowers none.
pub(crate) fn reset(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    attempt(reducer, plan, without_sustained_load)
        | reset_own_settings(reducer, plan)
        | reset_options(reducer, plan, |file| &mut file.raft, &[])
        | reset_storage(reducer, plan)
        | attempt(reducer, plan, |file| never_slow(&mut file.storage.write))
        | attempt(reducer, plan, |file| never_slow(&mut file.network.latency))
        | reset_options(reducer, plan, |file| &mut file.network, &[])
}

/// Resets single options of storage. Journals stay: without one, a failure could become one that needs a
/// harsher file system.
fn reset_storage(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let mut kept = vec!["write", "journal"];
    if plan.header.storage.nodes.values().any(|disk| disk.journal.is_some()) {
        kept.push("nodes");
    }
    reset_options(reducer, plan, |file| &mut file.storage, &kept)
}

const fn never_slow(latency: &mut Latency) {
    if let Latency::Bimodal { fast, .. } = *latency {
        *latency = Latency::Uniform(fast.0, fast.1);
    }
}

/// Resets the settings that the node declares, and its timeout of calls.
fn reset_own_settings(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let without = |name: String| {
        move |file: &mut Scenario| {
            file.program.settings.remove(&name);
        }
    };
    // A failure on stand-ins would say less.
    let settings = plan.header.program.settings.iter();
    let others = settings.filter(|(name, value)| (name.as_str(), value.as_str()) != Program::REAL_PARTS);
    let ways: Vec<_> = others.map(|(name, _)| without(name.clone())).collect();
    several(reducer, plan, &ways) | attempt(reducer, plan, |file| file.program.call_timeout = None)
}

/// Removes the drills that the failure does not need.
fn fewer_drills(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let without = |drill: &'static Drill| {
        move |file: &mut Scenario| {
            if let End::Live(live) = &mut file.end {
                live.drills = live
                    .drills
                    .iter()
                    .flat_map(Drill::expanded)
                    .filter(|other| *other != drill)
                    .copied()
                    .collect();
            }
        }
    };
    matches!(&plan.header.end, End::Live(live) if !live.drills.is_empty())
        && several(reducer, plan, &Drill::EACH.iter().map(without).collect::<Vec<_>>())
}

/// Resets options to their defaults, except `others`.
fn reset_options<O: Serialize + DeserializeOwned + Default>(
    reducer: &mut Reducer,
    plan: &mut Plan,
    options: fn(&mut Scenario) -> &mut O,
    others: &[&str],
) -> bool {
    let keys = changed_fields(options(&mut plan.header.clone()), &O::default());
    let ways: Vec<_> = keys
        .into_iter()
        .filter(|key| !others.contains(&key.as_str()))
        .map(|key| move |file: &mut Scenario| reset_field(options(file), &O::default(), &key))
        .collect();
    !ways.is_empty() && several(reducer, plan, &ways)
}

/// Resets a random part of the settings.
pub(crate) fn some(file: &mut Scenario, draws: &mut RandomStream) {
    for simplify in COARSE.into_iter().chain(FINE) {
        if draws.one_in(6) {
            apply_if_valid(file, simplify);
        }
    }
    for key in changed_fields(&file.raft, &RaftOptions::default()) {
        if draws.one_in(3) {
            apply_if_valid(file, |file| reset_field(&mut file.raft, &RaftOptions::default(), &key));
        }
    }
}

fn apply_if_valid(file: &mut Scenario, simplify: impl Fn(&mut Scenario)) {
    let mut simpler = file.clone();
    simplify(&mut simpler);
    if simpler != *file && is_valid(&simpler) {
        *file = simpler;
    }
}

fn attempt(reducer: &mut Reducer, plan: &mut Plan, simplify: impl Fn(&mut Scenario)) -> bool {
    let mut candidate = plan.clone();
    simplify(&mut candidate.header);
    if candidate.header == plan.header || !is_valid(&candidate.header) {
        return false;
    }
    // Steps that are no longer possible are removed with the setting.
    let found = reducer.fails(&candidate);
    found.map(|done| *plan = done).is_some()
}

/// Returns whether a file with these settings and no steps is valid.
fn is_valid(header: &Scenario) -> bool {
    header.check().is_ok()
}

fn value(options: &impl Serialize) -> Value {
    serde_json::to_value(options).expect("options have a JSON form")
}

/// Returns the names of the fields that differ from their defaults, in order.
fn changed_fields<O: Serialize>(options: &O, default: &O) -> Vec<String> {
    let own = value(options);
    let default = value(default);
    let fields = own.as_object().into_iter().flatten();
    fields.filter(|(key, field)| default.get(key) != Some(field)).map(|(key, _)| key.clone()).collect()
}

/// Sets the number in a field.
fn set_field<O: Serialize + DeserializeOwned>(options: &mut O, key: &str, number: u64) {
    let mut own = value(options);
    let Some(field) = own.get_mut(key) else { return };
    *field = number.into();
    if let Ok(lower) = document(&own.to_string()) {
        *options = lower;
    }
}

/// Resets one field to its default.
fn reset_field<O: Serialize + DeserializeOwned>(options: &mut O, default: &O, key: &str) {
    let mut own = value(options);
    let default = value(default);
    if let Some(fields) = own.as_object_mut() {
        match default.get(key) {
            Some(field) => fields.insert(key.to_string(), field.clone()),
            None => fields.remove(key),
        };
    }
    if let Ok(simpler) = document(&own.to_string()) {
        *options = simpler;
    }
}
