//! Scenario files for Raft clusters: their format, their reader with diagnostics, and their JSON schema.
//!
//! A [`Scenario`] says what a cluster is, what happens to it, and what must hold. This crate reads, checks
//! and writes it; `seaworthy-runner` runs it.
//!
//! ```
//! use seaworthy_scenario::{Nodes, Scenario, Step, Target};
//!
//! let text = r#"{ "name": "restart", "nodes": 3, "steps": [
//!     { "until": "single_leader" },
//!     { "crahs": "leader" }
//! ] }"#;
//! // An error names the line, the column and what was expected.
//! let error = Scenario::parse("restart.json", text).expect_err("a step is misspelt");
//! assert_eq!(error.problems()[0].line(), 3);
//!
//! let text = text.replace("crahs", "crash");
//! let mut scenario = Scenario::parse("restart.json", &text).expect("the scenario is valid");
//! scenario.steps.push(Step::Restart(Nodes { nodes: Target::Crashed }));
//! assert_eq!(scenario.check(), Ok(()));
//! assert!(scenario.to_text().contains(r#"{ "restart": "crashed" }"#));
//! ```
//!
//! Every field of the file is a field of a type here, with the same name and documentation. [`Step`] has all
//! steps, [`Predicate`] all conditions, and [`Target`] all ways to name nodes.
//!
//! A test generates the JSON schema for editors, `scenarios/scenario.schema.json`, from these types. They
//! implement `JsonSchema` only under `cfg(test)`, because that code takes seconds to compile.
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `document/` | the scenario as a whole, and the checks of its fields |
//! | `raft/`, `network.rs`, `storage.rs`, `clocks.rs`, `program.rs` | the options |
//! | `initial.rs`, `end.rs`, `drill.rs` | how a run begins and ends |
//! | `seed.rs`, `test_code.rs`, `resolved.rs` | its seed, the Rust code that it needs, and its effective options |
//! | `steps/`, `target/` | the language: steps with their checks, `predicate/`, and the ways to name nodes |
//! | `answer.rs`, `bounds.rs`, `message_kind.rs`, `name.rs` | the values in steps and predicates |
//! | `node_key.rs`, `signed.rs`, `texts.rs`, `wildcard.rs` | node numbers as keys, drifts, sets of texts, patterns |
//! | `form.rs`, `defaults.rs`, `write.rs` | JSON forms, defaults, and the writing of a file |
//! | `schema.rs`, `transforms.rs` | generate the schema, in tests |
//! | `shorthand.rs`, `inline.rs` | read the short forms, which `shortest.rs` writes |
//! | `tree/` | passes a syntax tree to serde, and finds the first value that does not fit |
//! | `read/` | reads a file, and reports errors with positions and advice |
//! | `path.rs`, `words.rs` | the position of a value, and the words in errors |
//! | `adapt/` | adapts a scenario to what an implementation can do |
//! | `migrate.rs` | the old spellings of stored files |
//! | `unused/` | finds the keys that have no effect |
//! | `project/` | the keys of the project file as they are written, with the feature `project` |
//!
//! `seaworthy-runner` says how to add a step, a predicate or a drill.

pub mod adapt;
mod answer;
mod bounds;
mod clocks;
mod defaults;
mod document;
mod drill;
mod end;
mod form;
mod initial;
mod inline;
mod message_kind;
pub mod migrate;
mod name;
mod network;
mod node_key;
mod path;
mod program;
#[cfg(feature = "project")]
pub mod project;
mod raft;
mod read;
mod resolved;
#[cfg(test)]
mod schema;
mod seed;
mod shortest;
mod shorthand;
mod signed;
mod steps;
mod storage;
mod target;
mod test_code;
mod texts;
#[cfg(test)]
mod transforms;
mod tree;
mod unused;
mod wildcard;
mod words;
mod write;

pub use answer::Answer;
pub use bounds::{Count, IndexRef, TermRef};
pub use clocks::{ClockOptions, Periodic, SetClock};
pub use document::{EVENTS_MAX, Expect, InvalidScenario, Origin, Past, Scenario, Unsaved};
pub use document::{NullField, Source, UnusedKeys, Validator};
pub use drill::Drill;
pub use end::{Connectivity, Core, End, Live, Quorum};
pub use initial::{InitialEntry, InitialMembers, InitialSnapshot, InitialState};
pub use message_kind::MessageKind;
pub use name::{Name, RESERVED};
pub use network::{LinkRule, NetworkOptions, link_in_words};
pub use node_key::NodeKey;
pub use program::ProgramOptions;
pub use raft::{RaftChange, RaftOptions};
pub use read::SIZE_MAX;
pub use read::{
    DocumentError, ExtraCheck, Spelling, document, index_of_step, line_of_step, parse_document, without_mark,
};
pub use resolved::resolved;
pub use steps::STEP_GROUPS;
pub use steps::checker::Finding;
pub use steps::checker::SPAN_MAX;
pub use steps::predicate::{
    Among, Amount, BuiltinOnly, Calls, ClientsDone, Committed, CommittedAt, CountOf, DiskBytes, Elapsed,
    Entries, InConfig, Index, IndexIs, LastEntry, LeadersElected, MembersAre, Membership, MessageBytes,
    Messages, NotCommitted, Of, Predicate, PredicateError, Printed, Reads, RoleIs, SingleLeader, TermIs,
    ValueIs, VoteIs, Which, WithoutService,
};
pub use steps::predicate::{BoundNodes, PredicateWords};
pub use steps::round::InRounds;

pub use seed::Seed;
pub use shortest::shortest;
pub use signed::{Drift, Jump};
pub use steps::STEPS_MAX;
pub use steps::{
    Administer, Always, Assert, AwaitClients, AwaitService, Bind, Branch, Call, CallAnswer, CallOutcome,
    Change, ClientSet, Clog, Compact, CompareAndSwap, Crash, CrashAt, CrashPoint, Cut, Deliver, DeliverOne,
    DiskOperation, DropAfter, Ends, FailRead, FailWrite, Family, Fate, File, FilePlace, FileSite, FillDisk,
    Frames, HandOver, Held, HeldLinks, Hold, HowMany, If, Isolate, Key, KeyValue, Keyed, KillAt, LeaveJoint,
    LieAboutFsync, Links, LoseFile, MemberChange, MemberChanges, MessagePin, MisdirectWrite, Nodes,
    Operation, OperationKind, OperationRef, Partition, Pending, Pick, Pin, Propose, Provoke, Reaction, Read,
    ReadAnswer, ReadKind, ReadOutcome, Redirect, Repeat, Replace, ReportUnreachable, RestartWith, Rot,
    SendSnapshot, SetCrashMode, SiteAction, Sleep, SlowDisk, StallRandomly, StallThread, Step, Stop, Tick,
    TimeoutPin, TimerKind, Transfer, Transition, Trigger, Unpin, Until, Verb, Version, WITHIN_DEFAULT,
};
pub use storage::{DiskOptions, Journal, Keep, StorageOptions};
pub use target::{Client, NODES_MAX, Target};
pub use test_code::TestCode;
pub use test_code::{AttachedTest, Attachments, SimplerCalls};
pub use texts::Texts;
pub use unused::{RaftKey, changed_fields};
pub use write::FIELD_ORDER;
