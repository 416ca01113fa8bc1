//! Reads what other systems wrote, as `docs/formats.md` describes it.
//!
//! Only commands read such files, so a user's property test does not compile this code. It is not in
//! `seaworthy-cli`, because the installed program does not optimise that crate.
//!
//! | module | reads |
//! |---|---|
//! | [`history`] | histories of client calls, in our format and in those of Jepsen |
//! | [`events`] | event files of any Raft implementation |
//! | [`test_logs`] | the logs of Go's Raft tests, which it converts into events |
//! | `lines` | lines of limited length |

pub mod events;
pub mod history;
mod lines;
pub mod test_logs;

pub use lines::LINE_MAX;
