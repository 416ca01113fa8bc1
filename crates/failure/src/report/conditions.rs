//! The conditions under which a server failed: what its maintainer needs besides the finding.

use crate::shrink::DiskTrial;
use crate::words::counted;
use seaworthy_kv::Workload;
use seaworthy_node::{Implementation, Program};
use seaworthy_outcome::{Outcome, PowerLosses, ServerRun};
use seaworthy_record::record::Safeguard;
use seaworthy_record::text::{escaped, time};
use seaworthy_record::violation::node_list;
use seaworthy_runner::build::node_of;
use seaworthy_scenario::Scenario;
use serde_json::{Value, json};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, VirtualTime};

/// The version of a server whose configuration names none.
const NO_VERSION: &str = "local";

/// The server, the steps and the disks of a run.
pub struct Conditions<'a> {
    node: Implementation,
    scenario: &'a Scenario,
    run: &'a ServerRun,
    /// The node that its violation is about.
    blamed: Option<ProcessId>,
    /// Whether the run came to its liveness check.
    was_healed: bool,
    /// Whether it has no verdict. No minimal reproduction shows its steps then.
    lacks_verdict: bool,
}

impl<'a> Conditions<'a> {
    /// Returns the conditions of a run, if its nodes are servers.
    #[must_use]
    pub fn of(scenario: &'a Scenario, outcome: &'a Outcome) -> Option<Self> {
        let run = outcome.run_stats.server.as_deref()?;
        Some(Self {
            node: node_of(scenario)?,
            scenario,
            run,
            blamed: outcome.violation().and_then(|violation| violation.node),
            was_healed: outcome.ending.is_some(),
            lacks_verdict: outcome.lacks_verdict(),
        })
    }

    /// Returns the server, the steps and the disk as printable lines.
    #[must_use]
    pub fn lines(&self) -> Vec<String> {
        [self.server(self.blamed), self.steps(), vec![disk(self.run)]].concat()
    }

    /// Returns the lines without the steps and the blamed node, for a report whose explanation has them.
    #[must_use]
    pub fn lines_without_steps(&self) -> Vec<String> {
        [self.server(None), vec![disk(self.run)]].concat()
    }

    /// Returns the conditions as JSON.
    #[must_use]
    pub fn json(&self) -> Value {
        let declaration = self.node.declaration();
        let settings = SmallMap::from_iter(self.settings().into_iter().map(|it| (it.name, it.value)));
        let step = |(at, text): &(VirtualTime, String)| json!({ "at_ns": at, "text": text });
        let mut conditions = json!({
            "name": declaration.name(),
            "version": self.version(),
            "nodes": self.scenario.nodes,
            "settings": settings,
            "poll_interval_ns": self.scenario.program.poll_interval.map(sim_core::Span::nanos),
            "one_core": self.scenario.program.one_core,
            "step_count": self.run.step_count,
            "first_steps": self.run.steps.iter().map(step).collect::<Vec<_>>(),
            "last_steps": self.run.last_steps.iter().map(step).collect::<Vec<_>>(),
            "power_losses": self.run.power_losses,
            "activity": self.run.activity,
        });
        if !self.scenario.roles.is_empty() {
            conditions["roles"] = json!(self.scenario.roles);
        }
        conditions
    }

    fn version(&self) -> Option<&str> {
        Some(self.node.declaration().version()).filter(|version| *version != NO_VERSION)
    }

    fn settings(&self) -> Vec<ChosenSetting<'_>> {
        settings(&self.node, self.scenario)
    }

    fn server(&self, blamed: Option<ProcessId>) -> Vec<String> {
        let name = self.node.declaration().name();
        let version = self.version().unwrap_or("(no `version` is configured)");
        let nodes = counted(self.scenario.nodes, "node");
        let bug = self.scenario.mutation.as_ref().map(|bug| format!(", with the injected bug {bug}"));
        let mut lines = vec![format!("server: {name} {version} on {nodes}{}", bug.unwrap_or_default())];
        lines.extend(roles(self.scenario, blamed));

        let settings = Vec::from_iter(self.settings().iter().map(ChosenSetting::in_words));
        if !settings.is_empty() {
            lines.push(format!("settings: {}", settings.join(", ")));
        }
        if let Some(interval) = self.scenario.program.poll_interval {
            lines.push(format!("poll_interval: a thread that only polls sleeps for at least {interval}"));
        }
        if self.scenario.program.one_core {
            lines.push("one_core: the server may use only one core".to_string());
        }
        lines.iter().map(|line| escaped(line)).collect()
    }

    /// Lists a few steps. Of many, it names the faults and the administrative operations.
    fn steps(&self) -> Vec<String> {
        let ServerRun { activity, steps, step_count, .. } = self.run;
        let mut lines = Vec::new();
        if let Some((workload, calls)) = self.scenario.workload.as_ref().zip(activity.calls_in_words()) {
            lines.push(format!("workload: {}; calls answered: {calls}", clients_in_words(workload)));
        }

        if *step_count > steps.len() as u64 {
            let faults = activity.all_faults().into_iter().filter(|(_, runs)| *runs > 0);
            // The others are operations of the client, such as `State`, which no step names.
            let of_steps =
                activity.administration.iter().filter(|(name, _)| !name.starts_with(char::is_uppercase));
            let operations = of_steps.filter(|(_, counts)| counts.called > 0);
            let names = faults.map(|(name, _)| name).chain(operations.map(|(name, _)| name.as_str()));
            lines.push(escaped(&format!("steps: {step_count}, with {}", Vec::from_iter(names).join(", "))));
            if self.lacks_verdict {
                lines.push("the last steps:".to_string());
                lines.extend(self.listed(&Vec::from(self.run.last_steps.clone())));
            }
        } else if steps.is_empty() && self.run.activity.quorum_checks == 0 {
            lines.push("steps: none".to_string());
        } else {
            lines.push("steps:".to_string());
            lines.extend(self.listed(steps));
        }
        lines
    }

    /// Returns a line for each of the steps with which the run ends.
    fn listed(&self, steps: &[(VirtualTime, String)]) -> Vec<String> {
        let mut lines = Vec::new();
        let times = Vec::from_iter(steps.iter().map(|(at, _)| time(at.nanos())));
        let width = times.iter().map(String::len).max().unwrap_or(0);
        for (at, (_, text)) in times.iter().zip(steps) {
            lines.push(format!("  {at:>width$}  {}", escaped(text)));
        }
        if self.run.activity.quorum_checks > 0 {
            lines.push(format!(
                "  {:>width$}  keep some voters down, heal the rest, and ask for service",
                "then"
            ));
        }
        if self.was_healed {
            lines.push(format!(
                "  {:>width$}  heal all faults, start all undamaged nodes, and check the cluster",
                "then"
            ));
        }
        lines
    }
}

/// Lists the roles with their nodes, if there are any, and names the role of the `blamed` node.
fn roles(scenario: &Scenario, blamed: Option<ProcessId>) -> Option<String> {
    let roles = scenario.nodes_by_role();
    let mut parts =
        Vec::from_iter(roles.iter().map(|(role, nodes)| format!("{role} on {}", node_list(nodes))));
    if let Some(node) = blamed
        && let Some(role) = scenario.role_of(node.0)
    {
        parts.push(format!("the finding is about node {node} ({role})"));
    }
    (!parts.is_empty()).then(|| format!("roles: {}", parts.join("; ")))
}

/// Describes the disks of a run. Only [`milder_disk`] says what other disks have shown.
fn disk(run: &ServerRun) -> String {
    let power = match run.power_losses {
        PowerLosses { count: 0, .. } => "no node loses power",
        PowerLosses { without_journal: 0, safeguard: Some(safeguard), .. } => without(safeguard),
        PowerLosses { without_journal: 0, leaves_zeros: true, .. } => without(Safeguard::DataBeforeSize),
        PowerLosses { without_journal: 0, .. } => {
            "power is lost with an ordered journal and whole sectors, as on ext4 and XFS"
        }
        PowerLosses { tears_sector: true, .. } => {
            "power is lost without an ordered journal, and a write tears inside a sector: harsher than \
             ext4 and XFS"
        }
        PowerLosses { .. } => "power is lost without an ordered journal: harsher than ext4 and XFS",
    };
    let cause = if run.power_losses.in_last_check {
        "the last check cuts the power after a disk error; "
    } else {
        ""
    };

    match &run.disk_faults[..] {
        [] => format!("disk: {cause}{power}"),
        faults => format!("disk: {}; {cause}{power}", faults.join(", ")),
    }
}

/// Describes a disk with an ordered journal that has lost what a safeguard of ext4 keeps.
const fn without(safeguard: Safeguard) -> &'static str {
    match safeguard {
        Safeguard::FlushOnRename => {
            "power is lost with an ordered journal and whole sectors, but a file loses its data after it has \
             replaced another by a rename: ext4 prevents that unless it is mounted with `noauto_da_alloc`"
        }
        Safeguard::FlushOnClose => {
            "power is lost with an ordered journal and whole sectors, but a file loses its data after it was \
             truncated, rewritten and closed: ext4 (`auto_da_alloc`) and XFS make that rare"
        }
        Safeguard::PeriodicCommit => {
            "power is lost with an ordered journal and whole sectors, but it undoes a change to a name or a \
             size after more than 5 s: ext4 commits those sooner unless `commit` is raised"
        }
        Safeguard::DataBeforeSize => {
            "power is lost with an ordered journal and whole sectors, but a file grows without its data: \
             that may be harsher than ext4 and XFS"
        }
    }
}

/// Returns all settings of a node, also those that the scenario leaves at their defaults.
fn settings<'a>(node: &'a Implementation, scenario: &'a Scenario) -> Vec<ChosenSetting<'a>> {
    let mut all = Vec::new();
    for setting in node.declaration().settings() {
        let Some(default) = setting.values.first() else { continue };
        let value = scenario.program.settings.get(&setting.name).unwrap_or(default);
        all.push(ChosenSetting { name: &setting.name, value, default });
    }
    all
}

/// Returns a sentence with the settings that a scenario changes, for a run without [`Conditions`].
#[must_use]
pub fn changed_settings(scenario: &Scenario) -> Option<String> {
    let node = node_of(scenario)?;
    let mut changed = settings(&node, scenario);
    // Shrinking keeps the real parts of a program even if the failure does not need them.
    changed.retain(|it| it.value != it.default && (it.name, it.value) != Program::REAL_PARTS);

    let words = Vec::from_iter(changed.iter().map(ChosenSetting::in_words));
    (!words.is_empty()).then(|| escaped(&format!("The nodes run with {}.", words.join(", "))))
}

/// A setting with its value in a run.
struct ChosenSetting<'a> {
    name: &'a str,
    value: &'a str,
    default: &'a str,
}

impl ChosenSetting<'_> {
    fn in_words(&self) -> String {
        let Self { name, value, default } = self;
        if value == default {
            format!("{name}={value}")
        } else {
            format!("{name}={value} (default {default})")
        }
    }
}

/// Says what a minimal reproduction has shown on a milder disk, and no more than that.
#[must_use]
pub fn milder_disk(DiskTrial { seeds, failures_on_own_disk, other_failures }: DiskTrial) -> String {
    let others = match other_failures {
        0 => String::new(),
        count => format!(" ({count} in another way)"),
    };
    format!(
        "milder disk: of {}, {failures_on_own_disk} failed in this way on its own disk, and 0 with an \
         ordered journal and whole sectors{others}; that is no proof that ext4 and XFS are safe",
        counted(seeds, "seed")
    )
}

/// Returns the number of clients, and what they do that their calls do not show.
fn clients_in_words(Workload { clients, server: work, .. }: &Workload) -> String {
    let mut text = counted(*clients, "client");
    if work.watches > 0 {
        text += &format!(", which watch from chosen positions ({} at once)", work.watches);
    }
    if work.value_size > 0 {
        text += &format!(", with values of up to {} bytes", work.value_size);
    }
    if work.retries > 0 {
        text += ", with write retries";
    }
    text
}

#[cfg(test)]
mod tests {
    use super::{PowerLosses, ProcessId, Safeguard, Scenario, ServerRun, disk, roles};
    use crate::report::role_counts;

    #[test]
    fn the_sentence_about_the_disk_names_the_last_check_only_if_it_has_cut_the_power() {
        let mut run = ServerRun { disk_faults: vec!["full disk"], ..ServerRun::default() };
        assert_eq!(disk(&run), "disk: full disk; no node loses power");

        let harsh = "power is lost without an ordered journal: harsher than ext4 and XFS";
        run.power_losses = PowerLosses { count: 1, without_journal: 1, ..PowerLosses::default() };
        assert_eq!(disk(&run), format!("disk: full disk; {harsh}"));

        run.power_losses.in_last_check = true;
        let cause = "the last check cuts the power after a disk error";
        assert_eq!(disk(&run), format!("disk: full disk; {cause}; {harsh}"));
    }

    #[test]
    fn a_disk_is_like_ext4_only_if_no_safeguard_prevents_its_losses() {
        let sentence = |safeguard| {
            let power_losses = PowerLosses { count: 1, safeguard, ..PowerLosses::default() };
            disk(&ServerRun { power_losses, ..ServerRun::default() })
        };
        assert!(sentence(None).ends_with("as on ext4 and XFS"));

        for (safeguard, option) in [
            (Safeguard::FlushOnRename, "`noauto_da_alloc`"),
            (Safeguard::FlushOnClose, "`auto_da_alloc`"),
            (Safeguard::PeriodicCommit, "`commit`"),
        ] {
            let text = sentence(Some(safeguard));
            assert!(text.contains(option) && !text.contains("as on ext4"), "{text}");
        }
    }

    #[test]
    fn a_report_lists_roles_only_if_the_scenario_has_them() {
        let mut scenario = Scenario::new("three", 3);
        assert_eq!(roles(&scenario, Some(ProcessId(2))), None);
        assert_eq!(role_counts(&scenario), "");

        scenario.roles = ["master", "volume", "volume"].iter().map(|role| role.parse().unwrap()).collect();
        let all = "roles: master on node 0; volume on nodes 1 and 2";
        let line = |blamed| roles(&scenario, Some(ProcessId(blamed))).unwrap();
        assert_eq!(line(2), format!("{all}; the finding is about node 2 (volume)"));
        assert_eq!(line(3), all, "a client has no role");
        assert_eq!(role_counts(&scenario), "  nodes: 1 master, 2 volume");
    }
}
