//! The scenario as a whole.

mod check;
mod origin;
mod past;
mod roles;
mod source;
mod unused_keys;

pub(crate) use check::check;
pub use check::{InvalidScenario, Validator};
pub use origin::{Origin, Unsaved};
pub use past::Past;
pub use source::{NullField, Source};
pub(crate) use source::{Nulls, SourceFile};
pub use unused_keys::UnusedKeys;

use crate::clocks::ClockOptions;
use crate::end::End;
use crate::initial::{InitialMembers, InitialState};
use crate::name::Name;
use crate::network::NetworkOptions;
use crate::node_key::NodeKey;
use crate::program::ProgramOptions;
use crate::raft::{RaftChange, RaftOptions};
use crate::seed::Seed;
use crate::steps::round::InRounds;
use crate::steps::{Pin, Step, Verb};
use crate::storage::StorageOptions;
use crate::target::NODES_MAX;
use crate::test_code::{AttachedTest, Attachments, TestCode};
use core::fmt;
use seaworthy_kv::Workload;
use seaworthy_record::text::json::indented;
use seaworthy_record::violation::Property;
use serde::{Deserialize, Serialize};
use sim_core::Span;
use std::collections::{BTreeMap, BTreeSet};

/// A scenario for a Raft cluster: its nodes, what happens to them, and what must hold.
///
/// A scenario is data, and each field is a key of its file. There are three exceptions, which are not saved
/// and do not count in comparisons: [`origin`](Self::origin), a hidden record of the text that it was read
/// from, and a hidden link to the Rust test that has made it. A clone has all three, and so does a scenario
/// that is built with `..other`. One that is read back from a file lacks the code of the test.
#[derive(Clone, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(test, derive(schemars::JsonSchema))]
#[cfg_attr(
    test,
    schemars(
        title = "Seaworthy scenario",
        description = "A scenario for a Raft cluster: its nodes, what happens to them, and what must hold."
    )
)]
pub struct Scenario {
    /// The JSON schema of this file, for editors. Ignored.
    #[serde(rename = "$schema", default, skip_serializing_if = "Option::is_none")]
    pub schema: Option<String>,
    /// The name: lower-case letters, digits and `_`, at most 80.
    #[cfg_attr(test, schemars(regex(pattern = "^[a-z0-9_]{1,80}$")))]
    pub name: String,
    /// What the scenario shows, in one line of at most 200 characters.
    #[serde(default, skip_serializing_if = "String::is_empty")]
    #[cfg_attr(test, schemars(length(max = 200)))]
    pub shows: String,
    /// The number of nodes, 1 to 255. They are numbered from 0.
    #[cfg_attr(test, schemars(range(min = 1, max = 255)))]
    #[serde(deserialize_with = "node_count")]
    pub nodes: u16,
    /// The role of each node, for a server that is configured with roles. Default: `nodes` counts only the
    /// server's voters, and the nodes of its other roles follow them.
    #[serde(default, skip_serializing_if = "Vec::is_empty", deserialize_with = "roles::names")]
    #[cfg_attr(test, schemars(with = "Vec<crate::name::RoleName>"))]
    #[cfg_attr(test, schemars(extend("examples" = [["master", "master", "master", "volume", "filer"]])))]
    pub roles: Vec<Name>,
    /// The seed of all random draws. Default 0.
    #[serde(default)]
    pub seed: Seed,
    /// The initial configuration. Default: every node is a voter.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub members: Option<InitialMembers>,
    /// The numbers of nodes that are down at the beginning, until `restart`.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub down: Vec<u16>,
    /// The initial disk contents, by node number: `{"2": {"log": [1, 1, 2]}}`. Default: empty.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub initial: BTreeMap<NodeKey, InitialState>,
    /// Starts the run with an old cluster, which already has a snapshot and a log. Use it in place of
    /// `initial`. Absent: the cluster is new.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = [
        {"term": 65_535, "index": 4_294_967_290_u64, "entries": 300, "behind": {"2": 500}}
    ])))]
    pub past: Option<Past>,
    /// The options of all Raft nodes.
    #[serde(default)]
    pub raft: RaftOptions,
    /// The options of single nodes, by number: `{"2": {"heartbeat": "40ms"}}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub node_options: BTreeMap<NodeKey, RaftChange>,
    /// A node's own settings, and the options of Go programs and servers.
    #[serde(default, skip_serializing_if = "ProgramOptions::is_default")]
    #[cfg_attr(test, schemars(extend("examples" = [{"call_timeout": "200ms"}])))]
    pub program: ProgramOptions,
    /// How links treat messages.
    #[serde(default)]
    pub network: NetworkOptions,
    /// How disks treat writes.
    #[serde(default)]
    pub storage: StorageOptions,
    /// Clocks that deviate from true time, by node number: `{"3": {"drift": "-2%"}}`.
    #[serde(default, skip_serializing_if = "BTreeMap::is_empty")]
    pub clocks: BTreeMap<NodeKey, ClockOptions>,
    /// Clients of the key-value store that run during the steps. Absent: none.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub workload: Option<Workload>,
    /// How long the client of a `call` step waits for an answer before it asks again. Default 200ms.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = ["1s"])))]
    pub retry_after: Option<Span>,
    /// Random draws with a fixed result.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub pins: Vec<Pin>,
    /// The steps, in order.
    #[serde(default)]
    pub steps: Vec<Step>,
    /// How the run ends. Default: all faults are undone, and the cluster must make progress.
    #[serde(default)]
    pub end: End,
    /// The expected result. Default: pass.
    #[serde(default)]
    pub expect: Expect,
    /// Properties that fail the run even after a fault that Raft need not survive, such as a wiped disk.
    /// Default: such a fault waives them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["linearizability"]])))]
    pub check_anyway: Vec<Property>,
    /// The only properties that fail the run, besides `expectation` and those of `check_anyway`. The others
    /// are waived from the start, so the run goes on after a broken rule and shows its client-visible impact.
    /// Default: all properties.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["linearizability"]])))]
    pub check_only: Vec<Property>,
    /// Whether the run fails if a step is refused, has no effect or never fires; `--check-steps` sets it.
    /// Default: such a step is a warning, and fails the scenario only if it does nothing in every run.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub check_steps: bool,
    /// The verbs of steps that may do nothing, such as a `restart` of a random node. These steps get no line
    /// below the verdict, and do not fail the scenario.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["restart"]])))]
    pub may_do_nothing: Vec<Verb>,
    /// Whether another Raft must keep every rule, as the built-in node must.
    /// Default: a breach that is harmless is only a note.
    #[serde(default, skip_serializing_if = "core::ops::Not::not")]
    #[cfg_attr(test, schemars(extend("examples" = [true])))]
    pub strict: bool,
    /// The number of events, 1 to 1,000,000,000,000, after which the run counts as a livelock. Default: 50
    /// million. The caller of a run may set a lower limit, as capsules do. On a server, it replaces the
    /// limit for a flood of messages.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(range(min = 1, max = 1_000_000_000_000_u64)))]
    pub events_max: Option<u64>,
    /// The name of an injected bug, active in every node. If only the built-in node can have it, and `expect`
    /// is a violation, other nodes run the scenario without it and must pass.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub mutation: Option<String>,
    /// The Raft implementation to run, as `name` or `name@version`; `--node` overrides it. Default: the node
    /// that the command runs when none is named.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(extend("examples" = ["raft-rs"])))]
    pub implementation: Option<String>,
    /// Differences and conventions of other Raft implementations with which the scenario cannot hold, such as
    /// `configuration_on_apply` or `blocking_storage`. The scenario is skipped for a node that declares one
    /// of them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["configuration_on_apply"]])))]
    pub not_for: Vec<String>,
    /// Features that the scenario needs although no step or option shows it, such as `flow_control`. The
    /// scenario is skipped for a node that does not declare them.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [["flow_control"]])))]
    pub needs: Vec<String>,
    /// Why another correct Raft may fail the scenario, in one line of at most 200 characters. The scenario is
    /// then skipped for every node except the built-in one. The predicate `builtin_only` marks a single
    /// expectation.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    #[cfg_attr(test, schemars(length(min = 1, max = 200), extend("examples" = ["it counts messages"])))]
    pub builtin_only: Option<String>,
    /// The code of a Rust test that the scenario needs. Only a test with that code can run it. Default: none.
    #[serde(default, skip_serializing_if = "TestCode::is_empty")]
    #[cfg_attr(test, schemars(extend("examples" = [{"machine": true}])))]
    pub test_code: TestCode,
    /// Where it comes from. A scenario that is read from a file is always [`Origin::Written`].
    #[serde(skip)]
    pub origin: Unsaved<Origin>,
    /// Its written form, for reports.
    #[doc(hidden)]
    #[serde(skip)]
    pub source: Unsaved<Source>,
    /// The Rust test that has made it, if any.
    #[doc(hidden)]
    #[serde(skip)]
    pub attachments: Attachments,
}

impl fmt::Debug for Scenario {
    /// Writes the scenario as a file. proptest prints its failing input with `{:#?}`, which is one line for a
    /// drawn scenario.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if f.alternate() && self.attachments.test().is_some_and(AttachedTest::abbreviates_scenario) {
            return write!(f, "Scenario {{ seed: {}, nodes: {}, .. }}", self.seed, self.nodes);
        }
        f.write_str(self.to_text().trim_end())
    }
}

impl Scenario {
    /// Returns a scenario with the default options and no steps.
    #[must_use]
    pub fn new(name: impl Into<String>, nodes: u16) -> Self {
        Self {
            schema: None,
            name: name.into(),
            shows: String::new(),
            nodes,
            roles: Vec::new(),
            members: None,
            down: Vec::new(),
            initial: BTreeMap::new(),
            past: None,
            seed: Seed::default(),
            raft: RaftOptions::default(),
            node_options: BTreeMap::new(),
            program: ProgramOptions::default(),
            network: NetworkOptions::default(),
            storage: StorageOptions::default(),
            clocks: BTreeMap::new(),
            workload: None,
            retry_after: None,
            pins: Vec::new(),
            steps: Vec::new(),
            end: End::default(),
            expect: Expect::default(),
            check_anyway: Vec::new(),
            check_only: Vec::new(),
            check_steps: false,
            may_do_nothing: Vec::new(),
            strict: false,
            events_max: None,
            mutation: None,
            implementation: None,
            not_for: Vec::new(),
            needs: Vec::new(),
            builtin_only: None,
            test_code: TestCode::default(),
            origin: Origin::Written.into(),
            source: Unsaved::default(),
            attachments: Attachments::default(),
        }
    }

    /// Returns the scenario with all the fields of `other` that no file has.
    #[doc(hidden)]
    #[must_use]
    pub fn with_unsaved_of(self, other: &Self) -> Self {
        Self {
            origin: other.origin.clone(),
            source: other.source.clone(),
            attachments: other.attachments.clone(),
            ..self
        }
    }

    /// Returns the scenario with another seed.
    #[must_use]
    pub const fn seeded(mut self, seed: Seed) -> Self {
        self.seed = seed;
        self
    }

    /// Returns the scenario with more steps at its end.
    #[must_use]
    pub fn steps(mut self, steps: impl IntoIterator<Item = Step>) -> Self {
        self.steps.extend(steps);
        self
    }

    /// Returns the options of one node.
    #[must_use]
    #[inline]
    pub fn options_of(&self, node: u16) -> RaftOptions {
        self.node_options
            .get(&NodeKey(node))
            .map_or_else(|| self.raft.clone(), |change| self.raft.with(change))
    }

    /// Returns the clients that make calls by name, in the order of their first call.
    #[must_use]
    #[inline]
    pub fn callers(&self) -> Vec<Name> {
        let mut names = Vec::new();
        callers(&self.steps, &mut names);
        let mut seen = BTreeSet::new();
        names.retain(|name| seen.insert(name.clone()));
        names
    }

    /// Returns the captions of its steps, in order. `{round}` in a caption is the number of a round.
    #[must_use]
    pub fn captions(&self) -> Vec<String> {
        let mut captions = Vec::new();
        gather_captions(&self.steps, &mut captions);
        captions
    }

    /// Returns a copy in which these settings of a program replace those with the same names.
    #[doc(hidden)]
    #[must_use]
    pub fn with_program_settings(&self, settings: &BTreeMap<String, String>) -> Self {
        let mut scenario = self.clone();
        scenario.program.settings.extend(settings.clone());
        scenario
    }

    /// Returns the scenario as a file that [`Scenario::parse`] reads back.
    ///
    /// # Panics
    ///
    /// Never: every value of a scenario has a JSON form.
    #[must_use]
    pub fn to_json(&self) -> String {
        indented(self) + "\n"
    }
}

#[inline]
pub(crate) fn callers(steps: &[Step], names: &mut Vec<Name>) {
    for step in steps {
        if let Step::Call(call) = step {
            names.push(call.client.clone());
        }
        let first = names.len();
        step.for_each_block(|steps| callers(steps, names));
        Name::number_rounds(names, first, step);
    }
}

fn gather_captions(steps: &[Step], captions: &mut Vec<String>) {
    for step in steps {
        if let Step::Note(text) = step {
            captions.push(text.clone());
        }
        step.for_each_block(|steps| gather_captions(steps, captions));
    }
}

/// Reads a number of nodes.
/// A number too large for its type gets the same message as one too large for a cluster.
fn node_count<'de, D: serde::Deserializer<'de>>(deserializer: D) -> Result<u16, D::Error> {
    struct CountVisitor;
    impl serde::de::Visitor<'_> for CountVisitor {
        type Value = u16;

        fn expecting(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
            f.write_str("the number of nodes, 1 to 255")
        }

        fn visit_u64<E: serde::de::Error>(self, number: u64) -> Result<u16, E> {
            u16::try_from(number).map_err(|_| E::custom(nodes_message(number)))
        }
    }
    deserializer.deserialize_u16(CountVisitor)
}

/// Returns the error for a cluster of this size.
pub(crate) fn nodes_message(number: u64) -> String {
    format!("a cluster of {number} nodes: expected 1 to {NODES_MAX}")
}

/// The most events that a file may allow: about a month of computing.
pub const EVENTS_MAX: u64 = 1_000_000_000_000;

/// The expected result of a run.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
#[cfg_attr(test, derive(schemars::JsonSchema))]
pub enum Expect {
    /// No violation.
    #[default]
    Pass,
    /// A violation of this property. The run ends at the first event that breaks any property, so that event
    /// must break this property.
    Violation(Property),
}
