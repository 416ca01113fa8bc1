//! How a node is run: what it does by itself, and what the simulator can do to it and know about it.
//!
//! Other code asks for the one ability that it depends on, and never for the kind of a node. Must not
//! depend on any such kind.

/// How a node is run. Each field is independent of the others.
///
/// The default is a [`Node`](crate::Node), whose host does everything for it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Abilities {
    /// It has threads, which steps can stall and reports can show. A thread waits for its own writes.
    pub can_stall: bool,
    /// It reports nothing. Its records are inferred, and may be late or missing.
    pub has_inferred_records: bool,
    /// It talks over its own connections, so its peers can tell a kill from a crash.
    pub has_sockets: bool,
    /// Its adapter does not describe its messages.
    pub hides_messages: bool,
    /// Its adapter does not show its role, which is only inferred from what it writes and sends.
    pub hides_roles: bool,
    /// To run or copy it costs so much that searches make few runs.
    pub is_costly: bool,
    /// Only its own clients see it. No record shows its terms, its log or its configuration.
    pub is_opaque: bool,
    /// Any edit of its code can change the run of a seed, and the source lines in a capsule.
    pub is_sensitive_to_edits: bool,
    /// It sends calls that the simulator encodes, pairs with their replies and times out.
    pub makes_calls: bool,
    /// It runs on the real processor, so two runs of a seed can differ. A replay must confirm its verdicts.
    pub may_diverge: bool,
    /// It may not be written for one or two voters, so shrinking keeps three.
    pub needs_three_voters: bool,
    /// It has only the injected bugs that it declares, and switches them on itself.
    pub owns_bugs: bool,
    /// It applies entries at its own pace, to a state machine that a test cannot replace.
    pub owns_state_machine: bool,
    /// It draws and runs its timers, so no step can hold, fire or pin them.
    pub owns_timers: bool,
    /// It is an adapter of `seaworthy-tokio`. Its batch timer only wakes it up, often without an action.
    pub runs_on_tokio: bool,
    /// Its cluster takes so long to start that runs share one start: see [`Self::start_seed`].
    pub shares_starts: bool,
    /// Where it keeps its durable state.
    pub storage: Storage,
}

impl Abilities {
    /// Returns the number of consecutive seeds whose runs have the same start.
    #[must_use]
    pub const fn seeds_per_start(self) -> u64 {
        if self.shares_starts { 4 } else { 1 }
    }

    /// Returns the number of seeds in a *block*: consecutive seeds that share no start with any others. The
    /// search deals its choices for a server to the seeds of a block, also if they share no start.
    #[must_use]
    pub const fn seeds_per_block(self) -> u64 {
        if self.shares_starts || self.is_opaque { 64 } else { 1 }
    }

    /// Returns the seed with which the cluster of a run starts. The run's own seed takes over after that.
    ///
    /// The four starts of a block take turns, so that a few runs still see several settings. For example,
    /// the seeds 4 to 7, 20 to 23, 36 to 39 and 52 to 55 have the start seed 4.
    #[must_use]
    pub const fn start_seed(self, seed: u64) -> u64 {
        const STARTS: u64 = 4;
        if !self.shares_starts {
            return seed;
        }
        let in_block = seed % self.seeds_per_block();
        seed - in_block + in_block / self.seeds_per_start() % STARTS * self.seeds_per_start()
    }

    /// Returns the seed for the run with this number, in the block of the seed `drawn`. A search draws again
    /// after each [`Self::seeds_per_block`] runs.
    #[must_use]
    pub const fn seed_in_block(self, drawn: u64, run: u64) -> u64 {
        drawn - drawn % self.seeds_per_block() + run % self.seeds_per_block()
    }

    /// Returns whether the simulator decides the order of all that the node does, as `explore` requires.
    #[must_use]
    pub const fn can_be_explored(self) -> bool {
        !self.owns_timers && !self.can_stall
    }

    /// Returns whether the node has its own format on disk, and compacts its log by itself.
    #[must_use]
    pub const fn owns_storage(self) -> bool {
        match self.storage {
            Storage::HostLog => false,
            Storage::OwnKeys | Storage::OwnFiles => true,
        }
    }
}

/// Where a node keeps its durable state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Storage {
    /// In the host's write-ahead log, which a scenario can fill, inspect and damage.
    #[default]
    HostLog,
    /// In values of its own format, which the simulator stores by key and never damages.
    OwnKeys,
    /// In files of its own format, which a scenario can damage.
    OwnFiles,
}
