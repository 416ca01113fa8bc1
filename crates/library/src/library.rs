//! What a test says about its library.

use crate::node::kind_of;
use crate::parts::wire::{Json, decode, encode};
use crate::parts::{Part, process};
use crate::service::{Function, Functions, Service};
use crate::{Member, Node, TestNode, client};
use seaworthy::client::block_on;
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fmt::Debug;
use std::pin::Pin;

type Start<R> = Box<dyn FnOnce(Node) -> Pin<Box<dyn Future<Output = R>>>>;

/// A Raft library, which runs as a value of the type `R`. The function [`library`] creates it.
///
/// Each call of one of its functions has a thread of its own, inside a tokio runtime. So it may await or
/// block. A call that still awaits something after ten election timeouts is cancelled.
#[must_use = "end the test with `serve`"]
pub struct Library<R> {
    start: Start<R>,
    functions: Functions<R>,
    resumes: bool,
}

/// Describes a library by the function that starts it, at each start of a node.
///
/// That function runs on tokio, and may start threads or another runtime. It returns what the other functions
/// need, such as a handle of the library. The node answers nothing before then, so do not wait for a leader.
pub fn library<R: Send + Sync + 'static>(start: impl AsyncFnOnce(Node) -> R + 'static) -> Library<R> {
    let start: Start<R> = Box::new(|node| Box::pin(start(node)));
    Library { start, functions: Functions::default(), resumes: false }
}

/// What a function of the test returns: `()`, a `bool`, an `Option` or a `Result`.
pub trait Success {
    /// Returns why the function has failed, if it has.
    fn failure(self) -> Option<String>;
}

impl Success for () {
    fn failure(self) -> Option<String> {
        None
    }
}

impl Success for bool {
    fn failure(self) -> Option<String> {
        (!self).then(|| "false".into())
    }
}

impl<T> Success for Option<T> {
    fn failure(self) -> Option<String> {
        self.is_none().then(|| "None".into())
    }
}

impl<T, E: Debug> Success for Result<T, E> {
    fn failure(self) -> Option<String> {
        self.err().map(|error| format!("{error:?}"))
    }
}

impl<R: Send + Sync + 'static> Library<R> {
    /// Sets the function that passes a command to the library. The command is UTF-8.
    ///
    /// It may return at once, or after the commit. A follower may fail, forward the command or drop it. The
    /// node proposes the command on the other nodes too, until it has [applied](Node::apply) it.
    pub fn propose<S: Success>(
        mut self,
        run: impl AsyncFn(&R, Vec<u8>) -> S + Send + Sync + 'static,
    ) -> Self {
        self.functions.propose =
            Some(function(async move |raft, command| run(raft, command).await.failure()));
        self
    }

    /// Adds a function that answers the [calls](Node::call) with a request of the type `Q`. It also gets the
    /// id of the caller. Add one for each type of request.
    ///
    /// # Panics
    ///
    /// If another function answers that type.
    pub fn answer<Q: DeserializeOwned + 'static, A: Serialize>(
        mut self,
        run: impl AsyncFn(&R, u64, Q) -> A + Send + Sync + 'static,
    ) -> Self {
        let answer =
            async move |raft: &R, (from, body): (u64, Json)| encode(&run(raft, from, decode(&body)).await);
        let earlier = self.functions.answers.insert(kind_of::<Q>(), function(answer));
        assert!(earlier.is_none(), "two functions answer `{}`", kind_of::<Q>());
        self
    }

    /// Sets the function that says whether this node leads. The search can then aim faults at the leader.
    pub fn leader(mut self, run: impl AsyncFn(&R) -> bool + Send + Sync + 'static) -> Self {
        self.functions.leader = Some(function(async move |raft, ()| run(raft).await));
        self
    }

    /// Lets reads bypass the log. The function must succeed only once this node has handed over every
    /// command that was committed before the call.
    pub fn read<S: Success>(mut self, run: impl AsyncFn(&R) -> S + Send + Sync + 'static) -> Self {
        self.functions.read = Some(function(async move |raft, ()| run(raft).await.failure()));
        self
    }

    /// Sets the function that adds a voter. It must succeed only after the commit.
    ///
    /// The new node starts after that, with an empty disk, so do not wait until it has caught up.
    pub fn join<S: Success>(mut self, run: impl AsyncFn(&R, Member) -> S + Send + Sync + 'static) -> Self {
        self.functions.join = Some(function(async move |raft, member| run(raft, member).await.failure()));
        self
    }

    /// Sets the function that removes a member. It must succeed only after the commit.
    pub fn remove<S: Success>(mut self, run: impl AsyncFn(&R, Member) -> S + Send + Sync + 'static) -> Self {
        self.functions.remove = Some(function(async move |raft, member| run(raft, member).await.failure()));
        self
    }

    /// Adds an operation that the search runs on any node at any time, such as `snapshot` or `transfer`.
    ///
    /// Its name has lower-case letters, digits and `_`.
    pub fn administer<S: Success>(
        mut self,
        name: &str,
        run: impl AsyncFn(&R) -> S + Send + Sync + 'static,
    ) -> Self {
        self.functions
            .operations
            .insert(name.into(), function(async move |raft, ()| run(raft).await.failure()));
        self
    }

    /// Says that the library resumes after its last applied command when it restarts. The store then survives
    /// a crash, and ignores the commands that it gets again.
    ///
    /// By default, a crash empties the store, and the library must restore it from its snapshot and its log.
    pub const fn resumes(mut self) -> Self {
        self.resumes = true;
        self
    }

    /// Runs a node or a client until the process ends, if the simulator has started this test. Among the
    /// other tests, it only checks that nothing is missing.
    ///
    /// # Panics
    ///
    /// Without [`Self::propose`], or with only one of [`Self::join`] and [`Self::remove`].
    #[track_caller]
    pub fn serve(self) -> TestNode {
        let Self { start, functions, resumes } = self;
        assert!(functions.propose.is_some(), "the library gets no commands: add `.propose(FUNCTION)`");
        assert!(
            functions.join.is_some() == functions.remove.is_some(),
            "the search replaces members: add both `.join(FUNCTION)` and `.remove(FUNCTION)`"
        );

        TestNode::play(|part| match part {
            Part::Client => client::serve(&functions),
            Part::Node(launch) => process::run(None, async {
                let node = Node::new(launch, resumes);
                process::create_directory();
                let raft = start(node.clone()).await;
                Service::listen(node, raft, functions).await;
                std::future::pending().await
            }),
        })
    }
}

/// Erases the type of a function of the test. Its future need not be `Send`, because it stays on one thread.
fn function<R, Input, Output>(
    run: impl AsyncFn(&R, Input) -> Output + Send + Sync + 'static,
) -> Function<R, Input, Output> {
    Box::new(move |raft, input, limit| {
        // Inside tokio's own `block_on`, a library could not call `blocking_send` and the like.
        block_on(async { tokio::time::timeout(limit, run(raft, input)).await.ok() })
    })
}
