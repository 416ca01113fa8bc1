//! Workloads: what clients do, as data.
//!
//! Defines the fields and their limits. Must not know how a client performs its operations.

use serde::{Deserialize, Serialize};
use sim_core::Span;

/// What the clients do. Each client performs one operation at a time.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Workload {
    /// The number of clients, 1 to 1000. Default 4.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 1_000)))]
    pub clients: u16,
    /// The number of operations that each client performs, 1 to 1000000. Default 100.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 1_000_000)))]
    pub operations: u32,
    /// The number of keys, 1 to 10000. All are equally likely. Default 5.
    #[cfg_attr(feature = "schema", schemars(range(min = 1, max = 10_000)))]
    pub keys: u32,
    /// How often each kind of operation occurs. By default, there are 4 gets to 3 puts, 2 compare-and-sets
    /// and 2 appends.
    pub mix: Mix,
    /// How gets are performed. By default, all of them go through the log.
    pub reads: ReadMix,
    /// The shortest and the longest pause between two operations of a client. Default 0ms to 20ms.
    pub think: (Span, Span),
    /// How long a client waits for an answer before it asks another server, more than 0. Default 200ms.
    pub timeout: Span,
    /// How long a client waits for the result of an operation before it gives up, at least `timeout`. The
    /// outcome is then unknown. Default 2s.
    pub give_up: Span,
    /// When the clients start. Each of them pauses once before its first operation. Default 0ms.
    pub start: Span,
    /// Further operations for a server. Those that its client lacks are skipped.
    #[serde(skip_serializing_if = "ServerWork::is_none")]
    #[cfg_attr(feature = "schema", schemars(extend("examples" = [{"transaction": 3, "watches": 2}])))]
    pub server: ServerWork,
}

impl Default for Workload {
    fn default() -> Self {
        Self {
            clients: 4,
            operations: 100,
            keys: 5,
            mix: Mix::default(),
            reads: ReadMix::default(),
            think: (Span::ZERO, Span::from_millis(20)),
            timeout: Span::from_millis(200),
            give_up: Span::from_secs(2),
            start: Span::ZERO,
            server: ServerWork::default(),
        }
    }
}

/// How often each kind of operation occurs, relative to the others, 0 to 1000000. A kind that is left out
/// never occurs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct Mix {
    /// Reads a key. `reads` sets how.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub get: u32,
    /// Sets the value of a key.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub put: u32,
    /// Sets the value of a key if the key still has the value that the client last saw (compare-and-set).
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub cas: u32,
    /// Appends to the value of a key.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub append: u32,
    /// Removes a key.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub delete: u32,
    /// Sets a key to the empty value. All other writes have values that differ from each other.
    #[serde(default, skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub put_empty: u32,
}

fn is_zero<T: Default + PartialEq>(amount: &T) -> bool {
    *amount == T::default()
}

impl Default for Mix {
    fn default() -> Self {
        Self { get: 4, put: 3, cas: 2, append: 2, delete: 0, put_empty: 0 }
    }
}

impl Mix {
    /// Returns the weights, in the order of the fields.
    pub(crate) const fn weights(self) -> [u32; 6] {
        [self.get, self.put, self.cas, self.append, self.delete, self.put_empty]
    }
}

/// How often each kind of read is used for gets, relative to the others, 0 to 1000000. A kind that is left
/// out is never used.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ReadMix {
    /// Through the log, like a write.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub log: u32,
    /// From the leader, after a majority has confirmed that it leads.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub read_index: u32,
    /// From the leader, without a confirmation while its lease is valid.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub lease: u32,
    /// From any server, after it has caught up with the leader's commit index.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub follower: u32,
    /// From any server at once. It may be stale, so linearizability leaves it out.
    #[serde(default)]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub local: u32,
}

impl Default for ReadMix {
    fn default() -> Self {
        Self { log: 1, read_index: 0, lease: 0, follower: 0, local: 0 }
    }
}

impl ReadMix {
    /// Returns the weights, in the order of the fields.
    pub(crate) const fn weights(self) -> [u32; 5] {
        [self.log, self.read_index, self.lease, self.follower, self.local]
    }
}

/// What only the clients of a server do. `transaction`, `range`, `range_at`, `lease` and `permission` are
/// weights, like those of `mix`. A field that is left out is 0.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default, deny_unknown_fields)]
#[cfg_attr(feature = "schema", derive(schemars::JsonSchema))]
pub struct ServerWork {
    /// Reads all keys with a prefix.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub range: u32,
    /// Reads all keys with a prefix as they were at an earlier revision.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub range_at: u32,
    /// Reads, compares and writes several of the keys `t0` to `t3` at once.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub transaction: u32,
    /// Writes a key with a lease, reads such a key, or renews or revokes a lease.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub lease: u32,
    /// Grants, withdraws or uses the permission of a user.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_000_000)))]
    pub permission: u32,
    /// The number of short watches that each client keeps open, from past and future positions. At most 16.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 16)))]
    pub watches: u32,
    /// How long half of the `watches` wait after each event.
    #[serde(skip_serializing_if = "is_zero")]
    pub watch_pause: Span,
    /// How often a write with an unknown outcome is sent again with the same identifier. At most 10.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 10)))]
    pub retries: u32,
    /// The most bytes in a large value, at most 1048576. A quarter of the writes are large, until a run has
    /// written 3 MiB.
    #[serde(skip_serializing_if = "is_zero")]
    #[cfg_attr(feature = "schema", schemars(range(max = 1_048_576)))]
    pub value_size: u32,
    /// The longest time for which a slow consumer holds a message before it acknowledges. All clients but
    /// the first then hold a third of their messages. Some of the other messages stay unacknowledged.
    #[serde(skip_serializing_if = "is_zero")]
    pub hold: Span,
    /// The length of alternating periods. In every second one, the calls of `mix` delete all their keys or
    /// empty the queue, and write no value.
    #[serde(skip_serializing_if = "is_zero")]
    pub purge: Span,
}

impl ServerWork {
    /// Returns the weight of each kind of call, with its key in a scenario.
    #[inline]
    pub const fn weights_mut(&mut self) -> [(&'static str, &mut u32); 5] {
        [
            ("range", &mut self.range),
            ("range_at", &mut self.range_at),
            ("transaction", &mut self.transaction),
            ("lease", &mut self.lease),
            ("permission", &mut self.permission),
        ]
    }

    /// Returns the field that asks for a client operation, by its key in a scenario.
    ///
    /// # Panics
    ///
    /// If the key is neither `watches` nor that of a weight.
    pub fn amount_mut(&mut self, key: &str) -> &mut u32 {
        if key == "watches" {
            return &mut self.watches;
        }
        let field = self.weights_mut().into_iter().find(|(name, _)| *name == key);
        field.expect("each key in the table of operations has a field").1
    }

    /// Returns the value of the field that [`Self::amount_mut`] finds.
    #[must_use]
    pub fn amount(mut self, key: &str) -> u32 {
        *self.amount_mut(key)
    }

    /// Returns whether it asks for nothing.
    #[must_use]
    pub fn is_none(&self) -> bool {
        *self == Self::default()
    }
}

/// A problem in a workload.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Wrong {
    /// The path of the field, outermost first.
    pub path: Vec<&'static str>,
    /// What is wrong, and what was expected.
    pub problem: String,
}

/// The longest duration in a workload: 100 days, as in all scenarios.
const SPAN_MAX: Span = Span::from_secs(100 * 24 * 60 * 60);
/// The highest weight.
const WEIGHT_MAX: u32 = 1_000_000;

impl Workload {
    /// The most clients of a workload.
    pub const CLIENTS_MAX: u16 = 1_000;

    /// Returns all problems of the workload. A client can run it if there are none.
    #[must_use]
    pub fn check(&self) -> Vec<Wrong> {
        let mut wrong = Vec::new();
        let mut wrong_if = |is_wrong: bool, path: &[&'static str], problem: &dyn Fn() -> String| {
            if is_wrong {
                wrong.push(Wrong { path: path.to_vec(), problem: problem() });
            }
        };

        let bounded: [(u32, u32, &'static [_]); 3] = [
            (u32::from(self.clients), u32::from(Self::CLIENTS_MAX), &["clients"]),
            (self.operations, 1_000_000, &["operations"]),
            (self.keys, 10_000, &["keys"]),
        ];
        for (number, most, path) in bounded {
            wrong_if(number == 0 || number > most, path, &|| {
                format!("{number} is out of range: expected 1 to {most}")
            });
        }

        let limited: [(u32, u32, &'static [_]); 3] = [
            (self.server.watches, 16, &["server", "watches"]),
            (self.server.retries, 10, &["server", "retries"]),
            (self.server.value_size, 1 << 20, &["server", "value_size"]),
        ];
        for (number, most, path) in limited {
            wrong_if(number > most, path, &|| format!("{number} is out of range: expected 0 to {most}"));
        }

        let weights = [
            (self.mix.get, ["mix", "get"]),
            (self.mix.put, ["mix", "put"]),
            (self.mix.cas, ["mix", "cas"]),
            (self.mix.append, ["mix", "append"]),
            (self.mix.delete, ["mix", "delete"]),
            (self.mix.put_empty, ["mix", "put_empty"]),
            (self.reads.log, ["reads", "log"]),
            (self.reads.read_index, ["reads", "read_index"]),
            (self.reads.lease, ["reads", "lease"]),
            (self.reads.follower, ["reads", "follower"]),
            (self.reads.local, ["reads", "local"]),
        ];
        let mut server = self.server;
        let of_server = server.weights_mut().map(|(key, weight)| (*weight, ["server", key]));
        for (weight, path) in weights.into_iter().chain(of_server) {
            wrong_if(weight > WEIGHT_MAX, &path, &|| {
                format!("{weight} is out of range: expected 0 to {WEIGHT_MAX}")
            });
        }
        wrong_if(self.mix.weights() == [0; 6], &["mix"], &|| {
            "no operation has any weight: expected at least one above 0".to_owned()
        });
        wrong_if(self.mix.get > 0 && self.reads.weights() == [0; 5], &["reads"], &|| {
            "no kind of read has any weight: expected at least one above 0, because the mix has gets"
                .to_owned()
        });

        let (least, most) = self.think;
        wrong_if(least > most, &["think"], &|| {
            format!("the range is reversed, {least} to {most}: expected the shorter duration first")
        });
        let spans: [(Span, &'static [_]); 7] = [
            (least.max(most), &["think"]),
            (self.timeout, &["timeout"]),
            (self.give_up, &["give_up"]),
            (self.start, &["start"]),
            (self.server.watch_pause, &["server", "watch_pause"]),
            (self.server.hold, &["server", "hold"]),
            (self.server.purge, &["server", "purge"]),
        ];
        for (span, path) in spans {
            wrong_if(span > SPAN_MAX, path, &|| format!("{span} is too long: expected at most {SPAN_MAX}"));
        }
        wrong_if(self.timeout == Span::ZERO, &["timeout"], &|| {
            "0ms is too short: expected more than 0".to_owned()
        });
        wrong_if(self.give_up < self.timeout, &["give_up"], &|| {
            format!("{} is below the timeout ({}): expected at least as long", self.give_up, self.timeout)
        });
        wrong
    }
}
