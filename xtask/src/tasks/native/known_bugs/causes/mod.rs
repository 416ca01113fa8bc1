//! Recognises the cause of each entry in a failed run.
//!
//! A function gets a violation with one of the entry's symptoms. It looks only at what the server did, and
//! never at the steps, because the search reaches a bug in other ways than its scenario.

pub(super) mod dqlite;
pub(super) mod etcd;
pub(super) mod nats;
pub(super) mod restate;
