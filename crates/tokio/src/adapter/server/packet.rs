//! A message between two nodes: the library's value, and what we add to it.

use crate::Adapter;
use core::fmt;
use seaworthy_node::{LogIndex, MessageFacts, Term};

pub(crate) struct Packet<A: Adapter> {
    pub(crate) body: Body<A>,
    /// The adapter's description of the body.
    pub(crate) facts: MessageFacts,
    pub(crate) sender: Sender,
}

pub(crate) enum Body<A: Adapter> {
    /// Without a call, the sender wants no reply.
    Request {
        call: Option<u64>,
        request: A::Request,
    },
    Reply {
        call: u64,
        request: MessageFacts,
        reply: A::Reply,
    },
}

/// The state of the node that sends a packet. The library never sees it. It tells the receiver's server what
/// an adapter may not show.
#[derive(Clone, Copy, Default)]
pub(crate) struct Sender {
    /// The last term in which the node has led since its start.
    pub(crate) led: Option<Term>,
    /// Its last entry, if that is durable and of its current term.
    pub(crate) stored: Option<(LogIndex, Term)>,
    /// The last entry that it has applied, if that is in its log.
    pub(crate) applied: Option<(LogIndex, Term)>,
}

impl<A: Adapter> Body<A> {
    fn describe(&self) -> MessageFacts {
        match self {
            Self::Request { request, .. } => A::describe(request),
            Self::Reply { request, reply, .. } => A::describe_reply(*request, reply),
        }
    }
}

impl<A: Adapter> Packet<A> {
    pub(crate) fn new(body: Body<A>) -> Self {
        Self { facts: body.describe(), body, sender: Sender::default() }
    }

    pub(crate) fn set_term(&mut self, term: Term) {
        match &mut self.body {
            Body::Request { request, .. } => A::set_term(request, term),
            Body::Reply { reply, .. } => A::set_reply_term(reply, term),
        }
        self.facts = self.body.describe();
    }
}

impl<A: Adapter> Clone for Packet<A> {
    fn clone(&self) -> Self {
        let body = match &self.body {
            Body::Request { call, request } => Body::Request { call: *call, request: request.clone() },
            Body::Reply { call, request, reply } => {
                Body::Reply { call: *call, request: *request, reply: reply.clone() }
            }
        };
        Self { body, ..*self }
    }
}

/// Shows only the user's value, because reports print this text.
impl<A: Adapter> fmt::Debug for Packet<A> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.body {
            Body::Request { request, .. } => request.fmt(f),
            Body::Reply { reply, .. } => reply.fmt(f),
        }
    }
}
