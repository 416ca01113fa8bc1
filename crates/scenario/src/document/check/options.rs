//! Checks of options of nodes, the network and disks, and of pins.

use crate::document::Scenario;
use crate::network::LinkRule;
use crate::steps::Pin;
use crate::steps::checker::Checker;
use crate::storage::StorageOptions;
use crate::target::Target;

impl Checker {
    pub(crate) fn options(&mut self, scenario: &Scenario) {
        let found = self.findings.len();
        self.under("raft", |c| c.raft(&scenario.raft, &scenario.raft));
        let raft_is_sound = self.findings.len() == found;
        self.under("node_options", |c| {
            for (key, change) in &scenario.node_options {
                c.under(&key.to_string(), |c| {
                    c.node_key(*key);
                    // Problems of the common options were reported above.
                    if raft_is_sound {
                        c.raft(&scenario.raft.with(change), &scenario.raft);
                    }
                });
            }
        });
        if self.findings.len() == found {
            self.options = (0..scenario.nodes).map(|node| scenario.options_of(node)).collect();
        }

        self.under("program", |c| {
            c.under("call_timeout", |c| c.some_time(scenario.program.call_timeout));
            c.under("settings", |c| {
                for (name, value) in &scenario.program.settings {
                    c.under(name, |c| {
                        c.line(name, 200);
                        c.line(value, 200);
                    });
                }
            });
        });

        self.under("network", |c| {
            let network = &scenario.network;
            c.under("latency", |c| c.latency(&network.latency));
            c.under("reorder_by", |c| c.longest(network.reorder_by));
            c.under("links", |c| c.each(&network.links, Self::initial_link));
        });

        if let Some(workload) = &scenario.workload {
            self.under("workload", |c| c.workload(workload));
        }
        self.under("storage", |c| c.storage(&scenario.storage));
        self.under("pins", |c| c.each(&scenario.pins, Self::initial_pin));
    }

    fn storage(&mut self, storage: &StorageOptions) {
        self.under("write", |c| c.latency(&storage.write));
        self.under("notice", |c| c.latency(&storage.notice));
        self.capacity(storage.capacity);

        self.under("nodes", |c| {
            for (key, disk) in &storage.nodes {
                c.under(&key.to_string(), |c| {
                    c.node_key(*key);
                    c.wrong_if(disk.is_empty(), || {
                        "this disk has no options: expected `write`, `notice`, `crash`, `torn`, `journal`, \
                         `capacity` or `bandwidth`"
                            .to_owned()
                    });
                    c.some_latency("write", disk.write.as_ref());
                    c.some_latency("notice", disk.notice.as_ref());
                    c.capacity(disk.capacity);
                });
            }
        });
    }

    fn capacity(&mut self, capacity: Option<u64>) {
        self.under("capacity", |c| {
            c.wrong_if(capacity == Some(0), || {
                "a capacity of 0 bytes: expected at least 1\n`fill_disk` fills a disk later".to_owned()
            });
        });
    }

    fn initial_link(&mut self, rule: &LinkRule) {
        self.known_ends(&rule.from, &rule.to);
        self.link_rule(rule);
    }

    fn initial_pin(&mut self, pin: &Pin) {
        if let Pin::Message(pin) = pin {
            self.under("message", |c| c.known_ends(&pin.from, &pin.to));
        }
        self.pin(pin);
    }

    fn known_ends(&mut self, from: &Target, to: &Target) {
        for (key, target) in [("from", from), ("to", to)] {
            self.under(key, |c| {
                c.wrong_if(!is_known_from_the_start(target), || {
                    format!(
                        "`{target}` is not known before the run: expected numbers, `all`, `all but` numbers, \
                         or clients"
                    )
                });
            });
        }
    }
}

/// Returns whether the target means the same nodes in every state.
fn is_known_from_the_start(target: &Target) -> bool {
    match target {
        Target::All | Target::Clients | Target::Client(_) => true,
        Target::AllBut(other) => is_known_from_the_start(other),
        Target::List(items) => items.iter().all(is_known_from_the_start),
        other => other.literal().is_some(),
    }
}
