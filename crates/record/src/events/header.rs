//! The first line of an events file: the nodes, and which kinds of event the file records.

use crate::events::fields::Fields;
use crate::events::{EventError, inert_name};
use crate::raft::{Difference, EventKind};
use crate::record::DeclaredEvents;
use crate::text::short;
use serde_json::{Map, Value, json};
use sim_core::ProcessId;
use sim_core::small_map::SmallSet;
use std::collections::{BTreeMap, BTreeSet};

/// The value of the field `format`.
pub const FORMAT: &str = "seaworthy-events";
/// The version of the format. Files with another version are refused.
pub const VERSION: u64 = 1;
/// The maximum length of the name of a node, a run or a log, in characters.
pub const NAME_MAX: usize = 64;

/// The unit of the field `at`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Unit {
    /// Nanoseconds.
    #[default]
    Nanoseconds,
    /// Microseconds.
    Microseconds,
    /// Milliseconds.
    Milliseconds,
    /// Seconds.
    Seconds,
}

impl Unit {
    const ALL: [Self; 4] = [Self::Nanoseconds, Self::Microseconds, Self::Milliseconds, Self::Seconds];

    /// Returns the name in files.
    #[must_use]
    pub const fn name(self) -> &'static str {
        match self {
            Self::Nanoseconds => "ns",
            Self::Microseconds => "us",
            Self::Milliseconds => "ms",
            Self::Seconds => "s",
        }
    }

    /// Returns the length in nanoseconds.
    #[must_use]
    pub const fn nanos(self) -> u64 {
        match self {
            Self::Nanoseconds => 1,
            Self::Microseconds => 1_000,
            Self::Milliseconds => 1_000_000,
            Self::Seconds => 1_000_000_000,
        }
    }
}

/// The first line of an events file.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Header {
    /// The names of the nodes, in column order: 1 to 1,024 different names of 1 to 64 characters.
    pub nodes: Vec<Box<str>>,
    /// The kinds of event that are recorded whenever they happen. The file has no others.
    pub tells: BTreeSet<EventKind>,
    /// The unit of `at`.
    pub unit: Unit,
    /// The name of the run, for views.
    pub name: Option<Box<str>>,
    /// The log that the `line` of an event refers to, if the events were imported.
    pub log: Option<Box<str>>,
    /// The initial voters; `None` for all nodes.
    pub voters: Option<Vec<ProcessId>>,
    /// How the nodes differ from the Raft paper.
    pub differences: BTreeSet<Difference>,
    /// Whether a `send` may be recorded after the sender's state has changed, so that it cannot be compared
    /// with that state.
    pub sends_are_late: bool,
    /// Whether every rule is checked, also those that a correct Raft may break.
    /// Otherwise such breaches are notes.
    pub strict: bool,
    by_name: BTreeMap<Box<str>, ProcessId>,
}

impl Header {
    /// Creates a header for these nodes, all of them voters, without a name.
    ///
    /// # Errors
    ///
    /// If there is no node or more than 1,024, or if a name is empty, too long or used twice.
    pub fn new(nodes: Vec<Box<str>>, kinds: BTreeSet<EventKind>) -> Result<Self, String> {
        let most = usize::from(ProcessId::COUNT_MAX);
        if nodes.is_empty() || nodes.len() > most {
            return Err(format!("{} nodes, expected 1 to {most}", nodes.len()));
        }
        let mut by_name = BTreeMap::new();
        for (id, name) in (0..).zip(&nodes) {
            if name.is_empty() || name.chars().count() > NAME_MAX {
                let found = inert_name(name);
                return Err(format!("the name {found} of a node, expected 1 to {NAME_MAX} characters"));
            }
            if by_name.insert(name.clone(), ProcessId(id)).is_some() {
                return Err(format!("two nodes are called {}", inert_name(name)));
            }
        }
        Ok(Self { nodes, tells: kinds, by_name, ..Self::default() })
    }

    /// Creates the header for the events of a server with 1 to 1,024 nodes. Their numbers are their names.
    #[must_use]
    pub fn of_server(declared: &DeclaredEvents, nodes: u16) -> Self {
        let names = (0..nodes).map(|node| node.to_string().into()).collect();
        let mut header = Self::new(names, BTreeSet::new()).expect("a cluster has that many nodes");
        header.tells.extend(&declared.tells);
        header.differences.extend(&declared.differences);
        header
    }

    /// Returns the number of nodes.
    #[must_use]
    pub fn count(&self) -> u16 {
        u16::try_from(self.nodes.len()).expect("there are at most 1,024 nodes")
    }

    /// Returns the node with this name.
    #[must_use]
    pub fn node(&self, name: &str) -> Option<ProcessId> {
        self.by_name.get(name).copied()
    }

    /// Returns the name of a node.
    #[must_use]
    pub fn name_of(&self, node: ProcessId) -> &str {
        self.nodes.get(node.index()).map_or("?", |name| name)
    }

    /// Returns whether this kind of event is recorded whenever it happens.
    #[must_use]
    pub fn records(&self, kind: EventKind) -> bool {
        self.tells.contains(&kind)
    }

    /// Returns whether the nodes differ in this way.
    #[must_use]
    pub fn differs(&self, difference: Difference) -> bool {
        self.differences.contains(&difference)
    }

    /// Returns why a file with this header cannot declare a difference, or `None` if it can.
    pub fn why_not(&self, difference: Difference) -> Option<&'static str> {
        match difference {
            Difference::PanicsAfterDataLoss => Some(
                "it excuses a panic after the simulator has taken data from a disk, and in a file every \
                 loss of durable data is a violation",
            ),
            Difference::AppliesOnlyCommands
                if self.records(EventKind::Apply) && !self.records(EventKind::Append) =>
            {
                Some("`tells` lacks `append`, and only the log shows that a skipped entry is no command")
            }
            _ => None,
        }
    }

    /// Returns whether the name of each node is its number.
    #[must_use]
    pub fn counts_nodes(&self) -> bool {
        self.nodes.iter().enumerate().all(|(index, name)| **name == *index.to_string())
    }

    /// Reads the first line of a file. `number` is that of the line, from 1.
    ///
    /// # Errors
    ///
    /// If the line is no header of this version.
    pub fn read(line: &str, number: u64) -> Result<Self, EventError> {
        let mut fields = Fields::parse(line, number)?;
        let format = fields.text("format")?;
        if &*format != FORMAT {
            let found = inert_name(&format);
            return Err(fields.wrong("format", format_args!("found {found}, expected \"{FORMAT}\"")));
        }
        let version = fields.number("version", 1)?;
        if version != VERSION {
            return Err(
                fields.wrong("version", format_args!("found {version}: this program reads {VERSION}"))
            );
        }

        let nodes = fields.texts("nodes")?.into_iter().map(Into::into).collect();
        let mut kinds = BTreeSet::new();
        for word in fields.texts("tells")? {
            let kind = EventKind::named(&word).ok_or_else(|| {
                let found = inert_name(&word);
                fields.wrong(
                    "tells",
                    format_args!("found {found}, expected kinds of events: {}", EventKind::list()),
                )
            })?;
            kinds.insert(kind);
        }
        let mut header = Self::new(nodes, kinds).map_err(|what| fields.wrong("nodes", what))?;

        if let Some(word) = fields.text_if_any("unit")? {
            let unit = Unit::ALL.into_iter().find(|unit| unit.name() == &*word);
            header.unit = unit.ok_or_else(|| {
                fields
                    .wrong("unit", format_args!("found {}, expected one of ns, us, ms, s", inert_name(&word)))
            })?;
        }
        for (name, field) in [("name", &mut header.name), ("log", &mut header.log)] {
            let text = fields.text_if_any(name)?;
            if text.as_ref().is_some_and(|text| text.chars().count() > NAME_MAX) {
                return Err(fields.wrong(name, format_args!("longer than {NAME_MAX} characters")));
            }
            *field = text;
        }
        if let Some(names) = fields.texts_if_any("voters")? {
            header.voters = Some(header.list(&names).map_err(|what| fields.wrong("voters", what))?);
        }
        for name in fields.texts_if_any("differences")?.unwrap_or_default() {
            let difference =
                short(&name).parse().map_err(|what: String| fields.wrong("differences", what))?;
            if let Some(why) = header.why_not(difference) {
                return Err(fields.wrong("differences", format_args!("`{name}` cannot apply here: {why}")));
            }
            header.differences.insert(difference);
        }

        header.sends_are_late = fields.flag("sends_are_late")?;
        header.strict = fields.flag("strict")?;
        fields.finish()?;
        Ok(header)
    }

    /// Returns the nodes with these names, in ascending order.
    pub(super) fn list(&self, names: &[String]) -> Result<Vec<ProcessId>, String> {
        let mut nodes = SmallSet::new();
        for name in names {
            let node = self.node(name);
            let node = node.ok_or_else(|| format!("there is no node {}", inert_name(name)))?;
            if !nodes.insert(node) {
                return Err(format!("{} appears twice", inert_name(name)));
            }
        }
        Ok(nodes.into_iter().collect())
    }

    /// Returns the header as a line of the file.
    #[must_use]
    pub fn to_json(&self) -> Value {
        let mut line = Map::new();
        let kinds: Vec<&str> = self.tells.iter().map(|kind| kind.name()).collect();
        let mut put = |name: &str, value: Value| line.insert(name.to_string(), value);
        put("format", FORMAT.into());
        put("version", VERSION.into());
        put("nodes", json!(self.nodes));
        put("tells", json!(kinds));

        if self.unit != Unit::default() {
            put("unit", self.unit.name().into());
        }
        for (name, text) in [("name", &self.name), ("log", &self.log)] {
            if let Some(text) = text {
                put(name, json!(text));
            }
        }
        if let Some(voters) = &self.voters {
            let names: Vec<&str> = voters.iter().map(|voter| self.name_of(*voter)).collect();
            put("voters", json!(names));
        }
        if !self.differences.is_empty() {
            let names: Vec<&str> = self.differences.iter().map(|difference| difference.name()).collect();
            put("differences", json!(names));
        }
        if self.sends_are_late {
            put("sends_are_late", true.into());
        }
        if self.strict {
            put("strict", true.into());
        }

        Value::Object(line)
    }
}
