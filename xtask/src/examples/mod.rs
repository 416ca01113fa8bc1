//! Checks the other Rafts in `examples/`. Their project files list the failures that are known.

mod checks;
pub(crate) mod etcd;
pub(crate) mod events;
pub(crate) mod figures;
pub(crate) mod noraft;
pub(crate) mod openraft;
pub(crate) mod pysyncobj;
pub(crate) mod python;
pub(crate) mod raft_rs;
pub(crate) mod small_raft;

use crate::builds;
use crate::job::Job;
use crate::tasks::lints;
use anyhow::Result;

/// The scenario that every Raft passes.
const REFERENCE: &str = "scenarios/leader_disconnect_reconnect_5.json";

pub(crate) fn tests(job: &Job) -> Result<()> {
    builds::example(job, "small-raft")?;
    job.run(&mut builds::cargo_for_examples(job, "test"))?;
    lints::deny_warnings(job, builds::cargo_for_examples(job, "clippy"))
}
