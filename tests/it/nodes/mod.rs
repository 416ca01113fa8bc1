//! Other Raft implementations behind the trait: the small Raft of `docs/your-raft.md`, and the built-in node
//! as a guest.

#[cfg(unix)]
mod adapter_mistakes;
mod command_line;
mod configurations;
mod conventions;
mod designs;
mod elect;
mod fitting;
mod invalid_actions;
mod legal;
mod mixed;
mod own;
mod postconditions;
mod promises;
#[path = "../../../examples/small-raft/src/raft.rs"]
mod raft;
mod repetition;
mod reports;
mod search;
mod service;
mod slow_start;
mod stalls;
mod upgrades;
mod wrapped;

use seaworthy::Scenario;
use seaworthy_node::{Builtin, BuiltinSettings, Declaration, Feature, Implementation, find, register};

/// Returns the declaration of a node. `guest` is the built-in node, run like any other.
fn node(name: &str) -> Declaration {
    for implementation in raft::implementations() {
        register(implementation);
    }
    let guest = Declaration::new("guest", "1").with_features(Feature::ALL.iter().copied());
    register(Implementation::new::<Builtin>(guest, BuiltinSettings::default()));
    find(name).expect("the node is registered").declaration().clone()
}

fn on(name: &str, mut scenario: Scenario) -> Scenario {
    seaworthy_runner::adapt(&mut scenario, &node(name));
    scenario
}
