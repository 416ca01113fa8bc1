//! Calls between nodes: a request and a reply, which the network may each lose, delay or duplicate.

use super::{Body, Packet, Server};
use crate::Adapter;
use core::fmt;
use seaworthy_node::{Action, NodeId};
use std::collections::BTreeMap;
use std::time::Duration;
use tokio::sync::oneshot;

/// The error of a call whose reply has not come in time. The other node may still have handled the request.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct NoReply;

impl fmt::Display for NoReply {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("the call has timed out")
    }
}

impl std::error::Error for NoReply {}

pub(super) struct Calls<A: Adapter> {
    last_id: u64,
    /// The calls that wait, by their receiver and id.
    open: BTreeMap<(NodeId, u64), oneshot::Sender<A::Reply>>,
    /// What the node has sent to itself. That never reaches the network.
    own_messages: Vec<Packet<A>>,
}

impl<A: Adapter> Calls<A> {
    /// Counts ids from the seed of this start, so that a reply from before a crash matches no new call.
    pub(super) const fn new(seed: u64) -> Self {
        // Multiplied, so that neighbouring seeds are far apart too.
        let last_id = seed.wrapping_mul(0x9E37_79B9_7F4A_7C15);
        Self { last_id, open: BTreeMap::new(), own_messages: Vec::new() }
    }
}

/// Forgets a call when it ends, also if its future is dropped.
struct OpenCall<'a, A: Adapter> {
    server: &'a Server<A>,
    key: (NodeId, u64),
}

impl<A: Adapter> Drop for OpenCall<'_, A> {
    fn drop(&mut self) {
        self.server.state().calls.open.remove(&self.key);
    }
}

/// # Network
impl<A: Adapter> Server<A> {
    /// Sends a request, and waits for the first reply. The receiver may get the request more than once.
    ///
    /// # Errors
    ///
    /// If no reply comes within the longest election timeout.
    pub async fn call(&self, to: NodeId, request: A::Request) -> Result<A::Reply, NoReply> {
        self.call_within(to, request, *self.election_timeout().end()).await
    }

    /// Does the same as [`Server::call`], with a time limit of your own.
    ///
    /// # Errors
    ///
    /// If no reply comes within `limit`.
    pub async fn call_within(
        &self,
        to: NodeId,
        request: A::Request,
        limit: Duration,
    ) -> Result<A::Reply, NoReply> {
        let (sender, reply) = oneshot::channel();
        let call = self.open_call(to, sender);
        self.transmit(to, Body::Request { call: Some(call.key.1), request });
        tokio::time::timeout(limit, reply).await.ok().and_then(Result::ok).ok_or(NoReply)
    }

    /// Sends a message that has no reply. [`Adapter::serve`] gets it.
    pub fn send(&self, to: NodeId, message: A::Request) {
        self.transmit(to, Body::Request { call: None, request: message });
    }

    fn open_call(&self, to: NodeId, sender: oneshot::Sender<A::Reply>) -> OpenCall<'_, A> {
        let calls = &mut self.state().calls;
        calls.last_id = calls.last_id.wrapping_add(1);
        let key = (to, calls.last_id);
        calls.open.insert(key, sender);
        OpenCall { server: self, key }
    }

    pub(crate) fn transmit(&self, to: NodeId, body: Body<A>) {
        let packet = Packet::new(body);
        if to == self.id() {
            self.state().calls.own_messages.push(packet);
        } else {
            self.push(Action::Send(to, packet));
        }
    }

    pub(crate) fn take_own_messages(&self) -> Vec<Packet<A>> {
        core::mem::take(&mut self.state().calls.own_messages)
    }

    /// Hands a reply to its call, if that still waits.
    pub(crate) fn finish_call(&self, from: NodeId, call: u64, reply: A::Reply) {
        let caller = self.state().calls.open.remove(&(from, call));
        if let Some(caller) = caller {
            let _ = caller.send(reply);
        }
    }
}
