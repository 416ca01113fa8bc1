//! Reads and changes the [`Notebook`] of a run: the stalls of threads, and what inferred records have shown.

use crate::adapter::Request;
use crate::adapter::program::{EventMeter, Flood, Notebook, Repeater};
use crate::driver::Driver;
use crate::driver::cluster_kind::ClusterKind;
use crate::limits::Limits;
use crate::observers::{Cluster, all_nodes};
use seaworthy_outcome::{RunWarning, WarningFacts, WarningKind};
use seaworthy_record::violation::Property;
use seaworthy_scenario::{FileSite, Jump, Scenario};
use sim_core::ProcessId;
use sim_core::program::{PlannedStall, Stalls};

/// Describes where a thread is to stall. `site` is its file site, if it has one.
pub(crate) fn point(stall: &PlannedStall, site: Option<&FileSite>) -> String {
    if let Some(site) = site {
        return format!(" before the {site}");
    }

    let side = if stall.is_after == Some(true) { "after" } else { "before" };
    let mut text = stall.call.as_ref().map(|call| format!(" {side} `{call}`")).unwrap_or_default();
    if !stall.frames.is_empty() {
        text += &format!(" at {}", stall.frames.join(", called from "));
    }
    text
}

/// Returns the flood that ends the run of a server.
#[inline(always)]
pub(crate) fn flood<'a>(sim: &'a Cluster<'_>, scenario: &Scenario) -> Option<&'a Flood> {
    match &sim.observer().stats.messages.as_ref()?.flood {
        Some(flood) if Limits::chosen_by(scenario).is_none() => Some(flood),
        _ => sim.notebook::<Notebook>()?.page::<EventMeter>()?.flood.as_ref(),
    }
}

/// Describes what a run has not tested: `stall` steps that had no effect, and logs that calls did not show.
pub(crate) fn program_warnings(
    sim: &Cluster<'_>,
    cluster: &dyn ClusterKind,
    scenario: &Scenario,
) -> Vec<RunWarning> {
    let Some(notebook) = sim.notebook::<Notebook>() else { return Vec::new() };
    let mut warnings = Vec::new();

    for (index, stall) in notebook.missed_stalls() {
        let node = all_nodes(sim).nth(index).expect("only nodes stall");
        let site = stall.file_site.map(|number| &notebook.stall_sites[number]);
        let point = point(stall, site).trim_start().to_string();
        warnings.push(RunWarning::new(WarningFacts::MissedStall { node, point }, &[]));
    }
    if notebook.has_opaque_entries {
        let properties = [Property::LogMatching, Property::LeaderCompleteness];
        warnings.push(RunWarning::new(WarningFacts::OpaqueEntries, &properties));
    }
    warnings.extend(server_warnings(sim, cluster, scenario));
    for path in notebook.written_back.iter().cloned() {
        warnings.push(RunWarning::new(WarningFacts::WrittenBack { path }, &[]));
    }
    for call in notebook.unsupported_calls.iter().cloned() {
        warnings.push(RunWarning::new(WarningFacts::UnsupportedCall { call }, &[]));
    }
    warnings
}

/// Returns the warnings about the programs of a run, the most suspicious first.
pub(crate) fn server_warnings(
    sim: &Cluster<'_>,
    cluster: &dyn ClusterKind,
    scenario: &Scenario,
) -> Vec<RunWarning> {
    let Some(notebook) = sim.notebook::<Notebook>() else { return Vec::new() };
    let mut warnings = Vec::from_iter(notebook.warnings.values().cloned());
    warnings.extend(cluster.untested(sim));

    let missed_lines = sim.observer().stats.lines.warning(scenario, &notebook.cut_logs);
    warnings.extend(missed_lines.map(|what| RunWarning::of_server(WarningKind::PartialCheck, None, what)));
    warnings
}

impl Driver<'_> {
    /// Adds a warning from [`RunWarning::of_server`] about something that was excused or left out.
    pub fn warn(&mut self, warning: RunWarning) {
        self.sim.notebook_mut::<Notebook>().warn(warning);
    }

    /// Gives the nodes a way to repeat their run, if they need one.
    pub(crate) fn set_repeater(&mut self, repeater: Option<Repeater>) {
        if repeater.is_some() {
            self.sim.notebook_mut::<Notebook>().repeater = repeater;
        }
    }

    /// Sets how far the time of day on a node is off.
    pub(crate) fn set_wall_clock(&mut self, node: ProcessId, off: Jump) {
        let nanos = i64::try_from(off.span().nanos()).unwrap_or(i64::MAX);
        let error = if off.is_back() { -nanos } else { nanos };
        let before = self.sim.notebook_mut::<Notebook>().wall_clock_errors.insert(node, error);
        let has_jumped = before.unwrap_or(0) != error;
        self.result.add_effect(has_jumped);

        if has_jumped {
            self.waive_leases_of_keys(node);
            if let Some(server) = &mut self.sim.observer_mut().stats.server {
                server.note_wall_clock_jump();
            }
        }
    }

    /// Gives every node the right time of day.
    pub fn heal_wall_clocks(&mut self) {
        self.sim.notebook_mut::<Notebook>().wall_clock_errors.clear();
    }

    /// Returns the stalls that are still to come on a node.
    pub(crate) fn stalls(&mut self, node: ProcessId) -> &mut Stalls {
        self.sim.notebook_mut::<Notebook>().stalls(node)
    }

    /// Lets the stalled threads of a node go on, and cancels its planned stalls.
    pub(crate) fn release_threads(&mut self, node: ProcessId) {
        let now = self.sim.now().nanos();
        let has_effect = self.stalls(node).release(now);
        self.result.add_effect(has_effect);
        self.request(node, Request::EndStalls);
    }

    /// Draws the random stalls from now on with another seed. The sites stay, because a step has chosen them.
    pub(crate) fn reseed_stalls(&mut self, seed: u64) {
        for node in all_nodes(&self.sim) {
            if self.kinds[node].abilities().can_stall {
                self.stalls(node).reseed(seed);
            }
        }
    }

    /// Ends the stalls of a node, those to come and those in progress, and counts its snapshots from now on.
    pub(crate) fn heal_threads_and_records(&mut self, node: ProcessId) {
        let abilities = self.kinds[node].abilities();
        if abilities.has_inferred_records {
            self.sim.notebook_mut::<Notebook>().forget_installs();
        }
        if abilities.can_stall {
            self.stalls(node).end();
            self.request(node, Request::EndStalls);
        }
    }

    /// Records what the threads of each running node do, to show why the run is stuck.
    pub fn show_threads(&mut self) {
        for node in all_nodes(&self.sim) {
            if self.kinds[node].abilities().can_stall && !self.sim.is_paused(node) {
                self.request(node, Request::ShowThreads);
            }
        }
    }
}
