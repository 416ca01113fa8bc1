//! The rules that keep a safe cluster from stalling or wasting resources, and the injected bugs against them.

mod catch_up;
mod flow_control;
mod hand_over;
mod quorum;
mod reads;
mod slow_host;

use crate::host::{Host, accepted, events, sends};
use raft_node::{Input, Mutation, Options, Output, ReadId, ReadMode};

/// Returns a leader of three in term 1, in its first round. All nodes have its only entry.
fn settled(options: Options) -> Host {
    let mut host = Host::leader_with(3, 1, &[], options);
    host.propose("x=1");
    host.receive(1, accepted(1, 1));
    host.receive(2, accepted(1, 1));
    host
}

fn read(host: &mut Host, id: u64, mode: ReadMode) -> Vec<String> {
    events(&host.run(Input::Read { id: ReadId(id), mode }))
}

/// Returns the messages to one node.
fn sends_to(to: u16, out: &[Output]) -> Vec<String> {
    sends(out).iter().filter_map(|line| line.strip_prefix(&format!("{to}: "))).map(str::to_owned).collect()
}

/// Checks the result of `run` without the injected bug, and with it if the build has injected bugs.
#[track_caller]
fn assert_rule<T: PartialEq + std::fmt::Debug>(run: impl Fn(Options) -> T, right: T, bug: &str, wrong: T) {
    assert_eq!(run(Options::default()), right);
    if cfg!(feature = "mutations") {
        let mutation = bug.parse::<Mutation>().ok();
        assert_eq!(run(Options { mutation, ..Options::default() }), wrong, "with {bug}");
    }
}
