//! The role, term and reachability of every node over time.
//!
//! Unlike the checker's `ClusterState` it holds no logs, so it stays small in any run, and it
//! keeps the term of a node that is down.
//!
//! An opaque node leads from the moment at which a client says so. Clients ask only when a step needs the
//! leader, so such a claim also ends when the node restarts, resumes, or reaches a majority again.

use crate::node_roles::NodeRoles;
use crate::program::{observed_in, recognition_in};
use crate::reader::{self, Reader};
use seaworthy_record::record::{Answer, ClientNote, Note, Observation, ProgramNote, Record, Request, Role};
use sim_core::{Fault, ProcessId};
use std::collections::BTreeSet;

/// The state of a node, as one letter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Standing {
    /// Has not started yet.
    #[default]
    Absent,
    /// Leader.
    Leader,
    /// Candidate.
    Candidate,
    /// Candidate that asks for pre-votes.
    PreCandidate,
    /// Follower.
    Follower,
    /// Running, in a role that no record shows.
    Up,
    /// Paused.
    Paused,
    /// Crashed or shut down.
    Down,
}

impl Standing {
    pub(crate) const fn letter(self) -> char {
        match self {
            Self::Absent => ' ',
            Self::Leader => Role::Leader.letter(),
            Self::Candidate => Role::Candidate.letter(),
            Self::PreCandidate => Role::PreCandidate.letter(),
            Self::Follower => Role::Follower.letter(),
            Self::Up => 'U',
            Self::Paused => 'Z',
            Self::Down => 'X',
        }
    }

    /// Returns the name in lower case.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Absent => "not started",
            Self::Leader => Role::Leader.name(),
            Self::Candidate => Role::Candidate.name(),
            Self::PreCandidate => "pre-candidate",
            Self::Follower => Role::Follower.name(),
            Self::Up => "up",
            Self::Paused => "paused",
            Self::Down => "down",
        }
    }
}

/// The nodes that a node can reach.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Default)]
pub enum Reach {
    /// All.
    #[default]
    Everybody,
    /// Those on its side of a partition.
    Side(u8),
    /// Some: single links are cut.
    Partly,
    /// None.
    Isolated,
}

/// The mark next to a node's number in each row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Mark {
    /// The state.
    pub standing: Standing,
    /// None if the records show no terms.
    pub(crate) term: Option<u64>,
    /// The nodes that it can reach.
    pub reach: Reach,
}

impl Default for Mark {
    fn default() -> Self {
        Self { standing: Standing::Absent, term: Some(0), reach: Reach::Everybody }
    }
}

impl Mark {
    /// Returns the letter, and the term if it is known.
    pub(crate) fn badge(self) -> String {
        let letter = self.standing.letter();
        self.term.map_or_else(|| letter.to_string(), |term| format!("{letter}{term}"))
    }
}

#[derive(Clone, Debug, Default)]
struct Node {
    started: bool,
    up: bool,
    paused: bool,
    role: Option<Role>,
    term: u64,
    isolated: bool,
    side: Option<u8>,
    /// The number of links from or to it that were cut one by one.
    cuts: usize,
}

/// Counts the voters of opaque servers. Records do not say which node a `join` or a `remove` is about.
#[derive(Clone, Debug, Default)]
struct Voters {
    /// The initial members that have started, and the joins that have succeeded.
    added: usize,
    /// The removals that were not refused.
    removed: usize,
    /// Whether a node that starts for the first time may have joined later.
    has_seen_join: bool,
    /// The clients that wait for the answer to such a request.
    joining: Option<ProcessId>,
    removing: Option<ProcessId>,
}

impl Voters {
    const fn at_least(&self) -> usize {
        self.added.saturating_sub(self.removed)
    }

    fn note_first_start(&mut self) {
        self.added += usize::from(!self.has_seen_join);
    }

    fn apply(&mut self, client: ProcessId, note: &ClientNote) {
        match note {
            ClientNote::Request(Request::Administer(name)) if &**name == "join" => {
                self.has_seen_join = true;
                self.joining = Some(client);
            }
            ClientNote::Request(Request::Administer(name)) if &**name == "remove" => {
                self.removed += 1;
                self.removing = Some(client);
            }
            ClientNote::Answer(answer) if self.joining == Some(client) => {
                self.joining = None;
                self.added += usize::from(answer.is_served());
            }
            ClientNote::Answer(answer) if self.removing == Some(client) => {
                self.removing = None;
                self.removed -= usize::from(matches!(answer, Answer::Refused));
            }
            _ => {}
        }
    }
}

/// The state of all nodes, derived from the records so far.
#[derive(Clone, Debug)]
pub struct Cluster {
    nodes: Vec<Node>,
    cuts: BTreeSet<(ProcessId, ProcessId)>,
    voters: Voters,
    pub(crate) roles: NodeRoles,
    reader: &'static dyn Reader,
}

impl Cluster {
    /// Returns a cluster before its first record.
    pub fn new(nodes: u16) -> Self {
        Self {
            nodes: vec![Node::default(); usize::from(nodes)],
            cuts: BTreeSet::new(),
            voters: Voters::default(),
            roles: NodeRoles::default(),
            reader: reader::of(None),
        }
    }

    /// Returns the role that the scenario gives to a node, such as `volume`.
    pub fn role_of(&self, node: ProcessId) -> Option<&str> {
        self.roles.of(node)
    }

    /// Returns the mark of a process.
    pub fn mark(&self, process: ProcessId) -> Mark {
        let Some(node) = self.nodes.get(process.index()) else { return Mark::default() };
        let standing = match self.reader.role(node.role.unwrap_or(Role::Follower)) {
            _ if !node.started => Standing::Absent,
            _ if !node.up => Standing::Down,
            _ if node.paused => Standing::Paused,
            Some(Role::Leader) => Standing::Leader,
            Some(Role::Candidate) => Standing::Candidate,
            Some(Role::PreCandidate) => Standing::PreCandidate,
            Some(Role::Follower) => Standing::Follower,
            None => Standing::Up,
        };

        let links = 2 * self.nodes.len().saturating_sub(1);
        let reach = match node.side {
            _ if node.isolated || node.cuts > 0 && node.cuts == links => Reach::Isolated,
            Some(side) => Reach::Side(side),
            None if node.cuts > 0 => Reach::Partly,
            None => Reach::Everybody,
        };

        Mark { standing, term: self.reader.term(node.term), reach }
    }

    /// Returns the nodes with which a node cannot exchange messages, if the rest is certainly no majority of
    /// the voters.
    pub(crate) fn cut_off_from(&self, process: ProcessId) -> Option<Vec<ProcessId>> {
        let (apart, rest) = self.split_by(process)?;
        let lacks_majority = if self.roles.all().is_empty() {
            2 * rest.len() <= self.voters.at_least()
        } else {
            // Any of the roles may vote, and a membership change may concern any of them.
            let has_changed = self.voters.has_seen_join || self.voters.removed > 0;
            !has_changed && self.roles.groups().iter().all(|(role, _)| self.misses_half(process, role))
        };
        (!apart.is_empty() && lacks_majority).then_some(apart)
    }

    /// Splits the nodes that have started into those with which a node cannot exchange messages, and the
    /// rest.
    fn split_by(&self, process: ProcessId) -> Option<(Vec<ProcessId>, Vec<ProcessId>)> {
        let own = self.nodes.get(process.index())?;
        let started = (0..=u16::MAX).map(ProcessId).zip(&self.nodes).filter(|(_, node)| node.started);
        let is_apart = |id: &ProcessId| {
            let other = &self.nodes[id.index()];
            let is_cut = self.cuts.contains(&(process, *id)) || self.cuts.contains(&(*id, process));
            *id != process && (is_cut || own.isolated || other.isolated || own.side != other.side)
        };
        Some(started.map(|(id, _)| id).partition(is_apart))
    }

    /// Returns whether a node is cut off from at least half of the nodes of a role.
    fn misses_half(&self, process: ProcessId, role: &str) -> bool {
        let count = |nodes: &[ProcessId]| nodes.iter().filter(|it| self.role_of(**it) == Some(role)).count();
        self.split_by(process).is_some_and(|(apart, rest)| count(&rest) <= count(&apart))
    }

    /// Returns whether a leader is so cut off that another may replace it. Only its role is known to vote.
    fn may_be_replaced(&self, leader: ProcessId) -> bool {
        match self.role_of(leader) {
            Some(role) => self.misses_half(leader, role),
            None => self.cut_off_from(leader).is_some(),
        }
    }

    /// Returns the opaque nodes that have said that they lead.
    pub(crate) fn claimants(&self) -> Vec<ProcessId> {
        if self.reader.shows_roles() {
            return Vec::new();
        }
        let nodes = (0..=u16::MAX).map(ProcessId).zip(&self.nodes);
        nodes.filter(|(_, node)| node.up && node.role == Some(Role::Leader)).map(|(id, _)| id).collect()
    }

    fn set_claim(&mut self, process: ProcessId, leads: bool) {
        if let Some(node) = self.nodes.get_mut(process.index()) {
            node.role = leads.then_some(Role::Leader);
        }
    }

    pub(crate) fn marks(&self) -> impl Iterator<Item = Mark> {
        // A simulation has at most 1,024 processes, and `new` was given a u16.
        (0..=u16::MAX).zip(&self.nodes).map(|(node, _)| self.mark(ProcessId(node)))
    }

    /// Updates the state with a record.
    pub fn apply(&mut self, record: &Record) {
        if let Some(recognition) = recognition_in(record) {
            self.reader = reader::of(Some(recognition));
        }
        if let Record::Injected { fault } = record {
            return self.inject(fault);
        }

        if let Some((client, ProgramNote::Client(note))) = ProgramNote::of(record) {
            self.voters.apply(client, note);
        }
        for observation in observed_in(record) {
            if let Observation::Claim { node, leads } = observation
                && !self.reader.shows_roles()
            {
                self.set_claim(*node, *leads);
            }
        }

        let Some(node) = record.process().and_then(|process| self.nodes.get_mut(process.index())) else {
            return;
        };
        match record {
            Record::Booted { .. } => {
                if !node.started {
                    self.voters.note_first_start();
                }
                node.started = true;
                node.up = true;
                node.paused = false;
                node.role = Some(Role::Follower);
            }
            Record::Crashed { .. } | Record::Panicked { .. } => {
                node.up = false;
                node.paused = false;
            }
            Record::Paused { .. } => node.paused = true,
            Record::Resumed { .. } => {
                node.paused = false;
                if !self.reader.shows_roles() {
                    node.role = None;
                }
            }
            Record::Noted { note: Note::Role { role, term }, .. } => {
                node.role = Some(*role);
                node.term = *term;
            }
            Record::Noted { note: Note::Term { term } | Note::Recovered { term, .. }, .. } => {
                node.term = *term
            }
            _ => {}
        }
    }

    fn inject(&mut self, fault: &Fault) {
        let mut cut_off = self.claimants();
        cut_off.retain(|node| self.may_be_replaced(*node));
        self.change_links(fault);

        for node in cut_off {
            self.set_claim(node, self.may_be_replaced(node));
        }
    }

    fn change_links(&mut self, fault: &Fault) {
        match fault {
            Fault::Cut { from, to, .. } if self.cuts.insert((*from, *to)) => self.recount(*from, *to, 1),
            Fault::Restore { from, to } if self.cuts.remove(&(*from, *to)) => self.recount(*from, *to, -1),
            Fault::Isolate { process, .. } => self.set_isolated(*process, true),
            Fault::Reconnect { process } => {
                self.set_isolated(*process, false);
                let gone: Vec<_> =
                    self.cuts.iter().filter(|(from, to)| from == process || to == process).copied().collect();
                for (from, to) in gone {
                    self.cuts.remove(&(from, to));
                    self.recount(from, to, -1);
                }
            }

            Fault::Partition { groups, .. } => {
                let last = side(groups.len());
                for (index, node) in self.nodes.iter_mut().enumerate() {
                    let own =
                        groups.iter().position(|group| group.iter().any(|member| member.index() == index));
                    node.side = Some(own.map_or(last, side));
                }
            }
            Fault::Heal => {
                self.cuts.clear();
                for node in &mut self.nodes {
                    node.isolated = false;
                    node.side = None;
                    node.cuts = 0;
                }
            }
            _ => {}
        }
    }

    fn set_isolated(&mut self, process: ProcessId, isolated: bool) {
        if let Some(node) = self.nodes.get_mut(process.index()) {
            node.isolated = isolated;
        }
    }

    fn recount(&mut self, from: ProcessId, to: ProcessId, by: isize) {
        for end in [from, to] {
            if let Some(node) = self.nodes.get_mut(end.index()) {
                node.cuts = node.cuts.saturating_add_signed(by);
            }
        }
    }
}

/// Returns the side of a partition for its `group`-th group. Sides past the alphabet share its last letter.
fn side(group: usize) -> u8 {
    u8::try_from(group).unwrap_or(u8::MAX).min(25)
}

/// Returns whether a fault can cut a node off from another.
pub(crate) fn cuts(fault: &Fault) -> bool {
    matches!(fault, Fault::Cut { .. } | Fault::Isolate { .. } | Fault::Partition { .. })
}
