//! What a Raft that runs as a whole program declares besides its features.

use crate::{Abilities, Declaration, ServerOffer, Setting, Storage, TimeoutRange};
pub use seaworthy_record::record::Recognition;
use seaworthy_record::violation::Property;
use std::borrow::Cow;
use std::collections::BTreeMap;

/// The part of a [`Declaration`] that only a whole program has.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Program {
    /// Its own settings, which scenarios set and the search varies.
    pub settings: Vec<Setting>,
    /// The bugs that `--mutation` can switch on in it, each with its description.
    pub bugs: Vec<(String, String)>,
    /// Its heartbeat interval in nanoseconds and its election timeouts, if no scenario can set them.
    pub timing: Option<(u64, TimeoutRange)>,
    /// What the checks can know about it.
    pub recognition: Recognition,
    /// Whether it keeps its state in files.
    pub has_files: bool,
    /// Whether its nodes talk over their own connections.
    pub has_sockets: bool,
    /// The parts, with files, that replace its stand-ins if a scenario has [`Program::REAL_PARTS`].
    pub real_parts: Option<String>,
    /// Whether it is half done, and only elects leaders.
    pub lacks_commands: bool,
    /// Whether it is half done, and loses its state in a crash.
    pub lacks_persistence: bool,
    /// Whether the search draws only the faults that courses assume: crashes, partitions, stalls, and lost or
    /// late messages.
    pub has_course_faults: bool,
    /// Whether its timing is only a guess, so that the expectations of scenarios wait as long as a course's
    /// tester does.
    pub is_lab: bool,
    /// The names of the operations that the step `administer` runs on one of its nodes.
    pub operations: Vec<String>,
    /// The names of the drills that it passes, which the search may draw.
    pub drills: Vec<String>,
    /// Whether it stops by itself when it is shut down, and leaves no thread behind.
    pub has_stop: bool,
    /// Whether it ends every request, at the latest once the cluster is healthy.
    pub ends_requests: bool,
    /// Whether its heartbeats end with its leadership, and with the removal of their receiver.
    pub ends_heartbeats: bool,
    /// Whether each of its voters starts an election when it hears from no node.
    pub starts_elections: bool,
    /// Whether it shows its term and its role after each step.
    pub shows_status: bool,
    /// Whether it [may diverge](Abilities::may_diverge).
    pub may_diverge: bool,
    /// Whether its runs [share starts](Abilities::shares_starts).
    pub shares_starts: bool,
    /// What its client offers, if it is a server.
    pub server: Option<ServerOffer>,
}

impl Program {
    /// The setting and the value that choose the real parts. Shrinking keeps it.
    pub const REAL_PARTS: (&str, &str) = ("parts", "real");

    /// The search has the real parts in one of this many runs. They are about as many times slower.
    pub const REAL_PARTS_ONE_IN: u64 = 8;

    fn has_real_parts(settings: &BTreeMap<String, String>) -> bool {
        let (name, real) = Self::REAL_PARTS;
        settings.get(name).is_some_and(|value| value == real)
    }

    /// Returns how the program is run. Only this function derives abilities from a kind of node.
    pub(crate) const fn abilities(&self) -> Abilities {
        Abilities {
            can_stall: true,
            has_inferred_records: true,
            hides_messages: false,
            hides_roles: false,
            is_costly: true,
            is_opaque: self.server.is_some(),
            is_sensitive_to_edits: true,
            has_sockets: self.has_sockets,
            makes_calls: self.server.is_none(),
            may_diverge: self.may_diverge,
            needs_three_voters: self.server.is_none(),
            owns_bugs: true,
            owns_state_machine: true,
            owns_timers: true,
            runs_on_tokio: false,
            shares_starts: self.shares_starts,
            storage: if self.has_files || self.real_parts.is_some() {
                Storage::OwnFiles
            } else {
                Storage::OwnKeys
            },
        }
    }

    /// Returns whether the program shows enough for a property to be checked.
    #[must_use]
    pub fn checks(&self, property: Property) -> bool {
        !self.recognition.unchecked.iter().any(|(properties, _)| properties.contains(&property))
    }
}

impl Declaration {
    /// Returns what the client of an [opaque](Abilities::is_opaque) node offers.
    #[doc(hidden)]
    #[must_use]
    pub fn server(&self) -> Option<&ServerOffer> {
        self.program.as_ref()?.server.as_ref()
    }

    /// Returns whether it stops by itself when it is shut down.
    #[doc(hidden)]
    #[must_use]
    pub fn stops_itself(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.has_stop || program.server.is_some())
    }

    /// Returns whether it [ends every request](Program::ends_requests).
    #[doc(hidden)]
    #[must_use]
    pub fn ends_requests(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.ends_requests)
    }

    /// Returns whether [its heartbeats end](Program::ends_heartbeats) with their purpose.
    #[doc(hidden)]
    #[must_use]
    pub fn ends_heartbeats(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.ends_heartbeats)
    }

    /// Returns whether it is a program that [shows its status](Program::shows_status).
    #[doc(hidden)]
    #[must_use]
    pub fn shows_status(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.shows_status)
    }

    /// Returns whether [its voters start elections](Program::starts_elections) in time.
    #[doc(hidden)]
    #[must_use]
    pub fn starts_elections(&self) -> bool {
        self.program.as_ref().is_some_and(|program| program.starts_elections)
    }

    /// Returns the [real parts](Program::real_parts) of a program that also has stand-ins.
    #[must_use]
    pub fn real_parts(&self) -> Option<&str> {
        self.program.as_ref()?.real_parts.as_deref()
    }

    /// Names the parts that a scenario's settings choose, if the program has a choice.
    #[must_use]
    pub fn chosen_parts(&self, settings: &BTreeMap<String, String>) -> Option<String> {
        let which = if Program::has_real_parts(settings) { "the real" } else { "stand-ins for" };
        Some(format!("{which} {}", self.real_parts()?))
    }

    /// Says which parts the search chooses, if the program has a choice.
    #[must_use]
    pub fn drawn_parts(&self) -> Option<String> {
        let runs = Program::REAL_PARTS_ONE_IN;
        Some(format!("random runs have stand-ins, or one in {runs} the real {}", self.real_parts()?))
    }

    /// Returns the declaration for the parts that a scenario's settings choose. Its recognition names them.
    #[must_use]
    pub fn with_settings(&self, settings: &BTreeMap<String, String>) -> Cow<'_, Self> {
        let Some((program, parts)) = self.program.as_ref().zip(self.chosen_parts(settings)) else {
            return Cow::Borrowed(self);
        };

        let mut program = Program { real_parts: None, ..program.clone() };
        program.has_files |= Program::has_real_parts(settings);
        program.recognition.recognised.insert(0, format!("it runs on {parts}"));
        Cow::Owned(self.clone().with_program(program))
    }
}
