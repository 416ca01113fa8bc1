//! What the second version added to the documented API, checked by the compiler in the manner of `../../api`.
#![allow(unused, unused_qualifications, clippy::all, reason = "a table for the compiler, not a program")]

#[rustfmt::skip]
mod node;
#[rustfmt::skip]
mod raft_node;
#[rustfmt::skip]
mod root;
#[rustfmt::skip]
mod runtime;
#[rustfmt::skip]
mod scenario;
#[rustfmt::skip]
mod sim_core;

// The names that it gave to modules and items of the first version, and those that its documented functions take.
use seaworthy::execute::{Done, Manner, Reseed, Unavailable};
use seaworthy::{campaign_results, cluster_state, fingerprint, parallel, point_of_no_return, score, text};

const _: Manner = Manner::ToTheLetter;
