//! What a test says about the stores of its application.

use crate::monitor::ComparedOrder;
use crate::node::machine::{Reader, Readers};
use crate::node::{self, Application, Setup, Version};
use crate::sample::Sample;
use crate::snapshots::{Codec, is};
use crate::wire::{Json, decode, encode};
use crate::{LocalFuture, Result, client};
use seaworthy_library::parts::{Part, TestNode};
use serde::Serialize;
use serde::de::DeserializeOwned;
use serde_json::json;
use std::any::type_name;
use std::path::Path;
use std::rc::Rc;

/// The log store and the state machine of an application. The function `stores` creates it.
#[must_use = "end the test with `serve`"]
pub struct Stores<A: Application> {
    setup: Setup<A>,
}

#[expect(private_bounds, reason = "only this crate connects a version of openraft")]
impl<A: Version> Stores<A> {
    pub(crate) fn new(open: impl AsyncFnOnce(&Path) -> Result<(A::Log, A::Machine)> + 'static) -> Self {
        let setup = Setup {
            open: Box::new(|directory| Box::pin(async move { open(&directory).await })),
            member: Box::new(usual_member::<A>),
            codec: Codec::usual(A::leaves_snapshots_at_end()),
            readers: Readers { state: None, query: None },
            compared_order: ComparedOrder::Replicas,
        };
        Self { setup }
    }

    /// Sets a function that returns all data of the state machine.
    ///
    /// The result is compared with that of the other replicas after each `apply`, each installed snapshot and
    /// each restart. Without it, a wrong state shows only in a later answer.
    pub fn state<State: Serialize>(
        mut self,
        read: impl AsyncFn(&mut A::Machine) -> Result<State> + 'static,
    ) -> Self {
        self.setup.readers.state =
            Some(reader(async move |machine, ()| Ok(Sample::of(&read(machine).await?))));
        self
    }

    /// Sets a function that answers the queries of a model. It runs on the leader, after a read barrier.
    pub fn query<Query: DeserializeOwned + 'static, Answer: Serialize>(
        mut self,
        read: impl AsyncFn(&mut A::Machine, Query) -> Result<Answer> + 'static,
    ) -> Self {
        let answer =
            async move |machine: &mut _, query: Json| Ok(encode(&read(machine, decode(&query)).await?));
        self.setup.readers.query = Some(reader(answer));
        self
    }

    /// Lets states and answers differ in the order within a list, a tuple or a byte string.
    ///
    /// By default, that fails the run. The order within a hash set or a map never counts, so this is only
    /// for a list that is filled from one, and that you cannot sort.
    pub const fn ignore_order(mut self) -> Self {
        self.setup.compared_order = ComparedOrder::Nothing;
        self
    }

    /// Also fails the run if a restart reorders a collection within an entry, although its type does not show
    /// whether it has an order. By default, that gets a warning.
    pub const fn compare_order(mut self) -> Self {
        self.setup.compared_order = ComparedOrder::Everything;
        self
    }

    /// Sets the id and the description of each node, by its number from 0. The ids must ascend.
    ///
    /// By default, the ids are numbers or strings that count from 1. The transport ignores addresses.
    pub fn members(mut self, member: impl Fn(u64) -> (A::NodeId, A::Node) + 'static) -> Self {
        self.setup.member = Box::new(member);
        self
    }

    /// Sets the functions that turn snapshot data into bytes on the sender, and back on the receiver.
    ///
    /// `Cursor<Vec<u8>>`, `Vec<u8>` and `tokio::fs::File` need none. With openraft 0.9, a received cursor or
    /// file is then positioned at its end, as openraft's own transport leaves it. With 0.10 or the feature
    /// `generic-snapshot-data`, it is positioned at its start. With 0.10, a file has no name. If your
    /// transport does something else, use these functions.
    pub fn snapshots<Bytes, Data>(
        mut self,
        to_bytes: impl Fn(A::SnapshotData) -> Bytes + Send + Sync + 'static,
        from_bytes: impl Fn(Vec<u8>) -> Data + Send + Sync + 'static,
    ) -> Self
    where
        Bytes: Future<Output = Result<Vec<u8>>> + Send + 'static,
        Data: Future<Output = Result<A::SnapshotData>> + Send + 'static,
    {
        self.setup.codec = Some(Codec {
            to_bytes: Box::new(move |data| Box::pin(to_bytes(data))),
            from_bytes: Box::new(move |bytes| Box::pin(from_bytes(bytes))),
        });
        self
    }

    /// Runs a node or a client until the process ends, if the simulator has started this test. Among the
    /// other tests, it only checks that nothing is missing.
    ///
    /// # Panics
    ///
    /// If the types of the application need [`Self::members`] or [`Self::snapshots`].
    #[track_caller]
    pub fn serve(self) -> TestNode<A::Config> {
        let setup = self.setup;
        assert!(
            setup.codec.is_some() || is::<A::SnapshotData, tokio::fs::File>(),
            "the test cannot send a `{}`: add `.snapshots(TO_BYTES, FROM_BYTES)`",
            type_name::<A::SnapshotData>()
        );
        let ids = [0, 1, 2].map(|number| (setup.member)(number).0);
        assert!(ids.is_sorted_by(|one, next| one < next), "the ids of `members` must ascend");

        TestNode::play(|part| match part {
            Part::Node(launch) => node::run(setup, launch),
            Part::Client => client::serve(setup.readers.query.is_some()),
        })
    }
}

/// Erases the type of a function that reads the state machine.
fn reader<M: 'static, Input: 'static, Output>(
    read: impl AsyncFn(&mut M, Input) -> Result<Output> + 'static,
) -> Reader<M, Input, Output> {
    let read = Rc::new(read);
    Box::new(move |machine, input| -> LocalFuture<'_, _> {
        let read = Rc::clone(&read);
        Box::pin(async move { read(machine, input).await })
    })
}

fn usual_member<A: Version>(number: u64) -> (A::NodeId, A::Node) {
    let ids = [json!(number + 1), json!((number + 1).to_string())];
    let id = ids.into_iter().find_map(|id| serde_json::from_value(id).ok());
    id.zip(A::usual_node()).unwrap_or_else(|| {
        let id = type_name::<A::NodeId>();
        let node = type_name::<A::Node>();
        panic!("the test cannot make up a `{id}` and a `{node}`: add `.members(|number| (ID, NODE))`")
    })
}
