//! The modules that offer the items of the crates below this package.
//!
//! Each lists its names. An item that a crate adds for another crate becomes a promise to users only when it
//! is added here.

/// Tells Seaworthy how to use a server, through the server's own client library.
///
/// Start with [`Client`](client::Client). The crate [`seaworthy_client`] has an example, and the rules for
/// errors.
#[cfg(feature = "servers")]
pub mod client {
    pub use seaworthy_client::{
        Blocking, Client, Found, NoEffect, Node, Result, Transaction, Watcher, block_on, expect, founders,
        output, revision, setting, time_left, users, write_id,
    };
}

/// Draws random Raft scenarios from seeds.
///
/// Start with [`draw`](fuzz::draw). The crate [`seaworthy_fuzz`] has an example.
pub mod fuzz {
    pub use seaworthy_fuzz::{
        CANARY, CANARY_RUNS, Coverage, FaultKind, LIMITS, OptionsChange, Runs, Scope, ScopeError, States,
        Strategy, Tally, Warnings, canary, draw, draw_by, draw_for, explored, has_canary, limits_for,
        run_seed, some_names, splice, spread, step_of, within_model,
    };
    #[doc(hidden)]
    pub use seaworthy_fuzz::{Timeline, replace_workload, trials};
}

/// A replicated key-value store: the state machine, its clients and their workloads.
///
/// Start with [`Machine`](kv::Machine). The crate [`seaworthy_kv`] has an example.
pub mod kv {
    #[cfg(feature = "mutations")]
    pub use seaworthy_kv::MachineBug;
    pub use seaworthy_kv::{
        Answer, Application, Applied, Asked, Body, Client, ClientTimer, Command, Config, ConfigError,
        Decision, Draws, Effect, Finished, Input, Key, Machine, Mix, Operation, Outcome, Output, Purpose,
        ReadKind, ReadMix, Request, RequestId, Response, RestoreError, Returned, SESSIONS_MAX_DEFAULT,
        SESSIONS_MAX_LIMIT, Script, ScriptOptions, ServerWork, SessionId, Value, Workload, Wrong,
    };
    #[doc(hidden)]
    pub use seaworthy_kv::{LastSeen, Mismatch, Model, choose};
}

/// Connects any Raft implementation to the simulator.
///
/// Implement [`Node`](node::Node). The crate [`seaworthy_node`] has an example.
pub mod node {
    #[doc(hidden)]
    pub use seaworthy_node::{
        Abilities, Builtin, BuiltinSettings, ClientOperation, Envelope, Guest, GuestSettings, IdleChoice,
        NodeRole, ServerOffer, Storage, operations, transcript,
    };
    pub use seaworthy_node::{
        Action, Actions, BUILTIN, BadChange, Change, ChangeRequest, Configuration, Convention, Deadlines,
        Declaration, Difference, Durable, Entries, Entry, EntryKind, Event, FaultTolerance, Feature,
        FileStore, HardState, Host, Implementation, LocalTime, LogIndex, LogWrite, MessageFacts, Node,
        NodeId, Options, Payload, PersistId, Program, ReadId, ReadMode, Recognition, Refusal, Report, Role,
        STORED_COPIES, STORED_LIST_MAX, Setting, Snapshot, Start, Tampering, Term, Ticks, TimeoutRange,
        Timer, Transition, Write, ensure, find, register, registered,
    };
}

/// Scenario files: their format, their reader and their JSON schema.
///
/// Start with [`Scenario`](scenario::Scenario) and [`Step`](scenario::Step). The crate [`seaworthy_scenario`]
/// has an example.
pub mod scenario {
    pub use seaworthy_scenario::{
        Administer, Always, Among, Amount, Answer, Assert, AwaitClients, AwaitService, Bind, Branch,
        BuiltinOnly, Call, CallAnswer, CallOutcome, Calls, Change, Client, ClientSet, ClientsDone,
        ClockOptions, Clog, Committed, CommittedAt, Compact, CompareAndSwap, Connectivity, Core, Count,
        CountOf, Crash, CrashAt, CrashPoint, Cut, Deliver, DeliverOne, DiskBytes, DiskOperation, DiskOptions,
        DocumentError, Drift, Drill, DropAfter, EVENTS_MAX, Elapsed, End, Ends, Entries, Expect, ExtraCheck,
        FailRead, FailWrite, Family, Fate, File, FilePlace, FileSite, FillDisk, Frames, HandOver, Held,
        HeldLinks, Hold, HowMany, If, InConfig, InRounds, Index, IndexIs, IndexRef, InitialEntry,
        InitialMembers, InitialSnapshot, InitialState, InvalidScenario, Isolate, Journal, Jump, Keep, Key,
        KeyValue, Keyed, KillAt, LastEntry, LeadersElected, LeaveJoint, LieAboutFsync, LinkRule, Links, Live,
        LoseFile, MemberChange, MemberChanges, MembersAre, Membership, MessageBytes, MessageKind, MessagePin,
        Messages, MisdirectWrite, NODES_MAX, Name, NetworkOptions, NodeKey, Nodes, NotCommitted, Of,
        Operation, OperationKind, OperationRef, Origin, Partition, Past, Pending, Periodic, Pick, Pin,
        Predicate, PredicateError, Printed, Problem, ProgramOptions, Propose, Provoke, Quorum, RESERVED,
        RaftChange, RaftOptions, Reaction, Read, ReadAnswer, ReadKind, ReadOutcome, Reads, Redirect, Repeat,
        Replace, ReportUnreachable, RestartWith, RoleIs, Rot, SIZE_MAX, SPAN_MAX, Scenario, ScenarioError,
        Seed, SendSnapshot, SetClock, SetCrashMode, SingleLeader, SiteAction, Sleep, SlowDisk, Spelling,
        StallRandomly, StallThread, Step, Stop, StorageOptions, Target, TermIs, TermRef, TestCode, Tick,
        TimeoutPin, TimerKind, Transfer, Transition, Trigger, Unpin, Unsaved, Until, ValueIs, Verb, Version,
        VoteIs, WITHIN_DEFAULT, Which, WithoutService, document, index_of_step, line_of_step, link_in_words,
        parse_document, resolved, schema, without_mark,
    };
    #[doc(hidden)]
    pub use seaworthy_scenario::{
        Also, Attachments, BoundNodes, Finding, NullField, PredicateWords, RaftKey, STEPS_MAX, Texts,
        UnusedKeys, Validator, changed_fields, shortest,
    };
}

/// The debugger for recorded runs.
#[doc(hidden)]
pub mod debug {
    pub use seaworthy_debug::{
        Branch, COMMANDS, Debugger, Direction, FirstDifference, Goal, NodeStates, Paper, Parting, Picture,
        RECORDS_MAX, Recording, Renderer, Reply, STEPS, Tape, Way, session,
    };
}

/// Runs scenarios: the runner, and what operates it.
#[doc(hidden)]
pub mod execute {
    pub use seaworthy_operate::{Ended, Recorder, explore};
    pub use seaworthy_runner::{
        Activity, AlwaysIdle, Bookmark, CallCounts, CallDifference, CallLog, CallMeter, Caveat, CaveatFacts,
        CaveatKind, CaveatLine, Caveats, Cluster, DISK_FAULTS, Done, DynObserver, Estimate, Evaluator,
        ExampleRun, Happened, How, IS_OPTIMISED, IdleReason, IdleStep, IdleSteps, IdleTracker, Inspection,
        Inspector, Invariant, KeptStart, Latencies, Limits, LoadedFile, LoadedFiles, LogExcerpt, Looking,
        Manner, Nearest, Observers, Outcome, Position, PowerLosses, RequestTracker, Reseed, Run, RunStats,
        Runs, ServerRun, ServerWarning, ServiceCheck, ServiceFigures, Sight, Situations, StatsCollector,
        StepEffects, SystemCall, Turn, Unavailable, UnknownMutation, UserCode, Verdict, WarningKind,
        Warnings, Watcher, Watching, adapt, adapt_written, adapter, add_counts, assign_roles, build, fit,
        internals, misdeclared, resolved, run, run_logged, run_looked_at, run_redrawn, skip_reason,
        some_names, step_skip_reason, unknown_mutation, unknown_name,
    };
}

/// The scorecard of a Raft implementation.
#[doc(hidden)]
pub mod score {
    pub use seaworthy_score::{
        Contender, Figures, Heading, Sample, Score, Scorecard, Situation, Trial, Variant, chart, table,
    };
}

/// Text for terminals.
#[doc(hidden)]
pub mod text {
    pub use seaworthy_text::{
        columns, diagnostics, escaped, file, inert, literal, pad, quoted, short, time, toml_string, width,
        wrap,
    };
}

/// Views of a run.
#[doc(hidden)]
pub mod view {
    pub use seaworthy_view::{
        About, ChromeWriter, Cluster, Content, Detail, Document, ExplainOptions, ExplainedEvent, Explanation,
        Heading, Inevitable, Keeper, Kept, Mark, Moment, Narrator, Past, Payloads, PointOfNoReturn, Reach,
        Records, Standing, TableOptions, Teller, chrome, configuration, course, diff, dump, mermaid,
        narrative, needs_no_caption, page, printable, recognition, record_to_mark, redirects, sentence,
        shiviz, since, state, state_of, story, style_of, svg, table, tells_itself, timeline, timer_name,
    };
}
