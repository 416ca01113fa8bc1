//! Describes the cluster of a test to Seaworthy.

use crate::monitor::events;
use crate::node::timing::{HEARTBEAT_MS, SILENCE_MS};
use seaworthy::node::Difference;
use seaworthy::prelude::{Server, ServerRole, ServiceModel, millis};
use seaworthy_library::parts::{TestNode, server_of};
use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::Value;
use std::cmp::Ordering;
use std::fmt::{self, Debug};
use std::marker::PhantomData;

/// The values that a search varies, the default first. The targeted search begins with the last ones.
///
/// They are the number of entries between two snapshots, the number that a purge keeps although a snapshot
/// covers them, and tokio's workers. A second worker lets blocking calls overlap, but slows a run down.
const SETTINGS: [(&str, &[u32]); 3] =
    [("snapshot_every", &[8, 400, 12, 25]), ("entries_kept", &[2, 1_000, 0]), ("threads", &[1, 2])];

/// Returns the server that runs this test on each node. Use it in place of `cluster` to add a model, or to
/// change the server configuration: `Cluster::builder().server(server(node)).service::<Model>()`.
///
/// # Panics
///
/// If `node` is not the name of a function with `#[test]`, or if that test panics.
#[track_caller]
pub fn server<C>(node: impl Fn() -> TestNode<C> + Copy) -> Server {
    let role = ServerRole::new().count([3]).votes(true).serves_clients(true).may_exit(true);
    let [min, max] = SILENCE_MS.map(millis);
    server_of(node)
        .role("node", role)
        .settings(SETTINGS.map(|(name, values)| (name, values.iter().copied())))
        .heartbeat(millis(HEARTBEAT_MS))
        .election_timeout(min, max)
        .events(events::PREFIX, &events::KINDS, &[Difference::InheritedCommitIndex])
}

/// Takes the place of a model for requests of the type `D`. It allows any answer.
pub struct NoModel<D>(PhantomData<fn(D)>);

/// The JSON of an answer that no model checks. **It equals any other**, so compare the value inside.
#[derive(Clone, Debug, Serialize, Deserialize)]
#[serde(transparent)]
pub struct UncheckedAnswer(pub Value);

impl PartialEq for UncheckedAnswer {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<D: Debug + Serialize + DeserializeOwned + 'static> ServiceModel for NoModel<D> {
    type Command = D;
    type Query = Value;
    type Answer = UncheckedAnswer;

    fn apply(&mut self, _: &D) -> UncheckedAnswer {
        UncheckedAnswer(Value::Null)
    }

    fn query(&self, _: &Value) -> UncheckedAnswer {
        UncheckedAnswer(Value::Null)
    }
}

// Derived traits would demand the same of `D`.
impl<D> Default for NoModel<D> {
    fn default() -> Self {
        Self(PhantomData)
    }
}

impl<D> Clone for NoModel<D> {
    fn clone(&self) -> Self {
        Self::default()
    }
}

impl<D> Debug for NoModel<D> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("NoModel")
    }
}

impl<D> PartialEq for NoModel<D> {
    fn eq(&self, _: &Self) -> bool {
        true
    }
}

impl<D> Eq for NoModel<D> {}

impl<D> PartialOrd for NoModel<D> {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl<D> Ord for NoModel<D> {
    fn cmp(&self, _: &Self) -> Ordering {
        Ordering::Equal
    }
}
