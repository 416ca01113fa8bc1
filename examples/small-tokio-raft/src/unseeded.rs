//! A node whose random numbers come from the operating system, for `check-node` to find.

use seaworthy::node::{Declaration, Difference, Implementation, MessageFacts, NodeId, Payload, Refusal};
use seaworthy_tokio::{Adapter, Server, Status, reply_facts};
use std::time::Duration;

pub(crate) fn implementation() -> Implementation {
    // Without this difference, nothing would show which node leads.
    let declaration = Declaration::new("unseeded", "1.0").with_differences([Difference::AlwaysNoop]);
    seaworthy_tokio::implementation::<Unseeded>(declaration, ())
}

/// Sends a message after each timeout, and does nothing else.
struct Unseeded;

#[expect(clippy::disallowed_types, reason = "this is the mistake")]
fn timeout() -> Duration {
    Duration::from_millis(150 + std::hash::BuildHasher::hash_one(&std::hash::RandomState::new(), 0) % 150)
}

impl Adapter for Unseeded {
    type Request = ();
    type Reply = ();
    type Settings = ();

    async fn start((): &(), server: Server<Self>) -> Self {
        let peer = NodeId(u16::from(server.id().0 == 0));
        tokio::spawn(async move {
            loop {
                tokio::time::sleep(timeout()).await;
                server.send(peer, ());
            }
        });
        Self
    }

    async fn serve(&self, _: NodeId, (): ()) -> Option<()> {
        None
    }

    async fn propose(&self, _: Payload) -> Result<(), Refusal> {
        Err(Refusal::NotLeader { leader: None })
    }

    fn status(&self) -> Option<Status> {
        None
    }

    fn describe((): &()) -> MessageFacts {
        MessageFacts::other("Ping", 0)
    }

    fn describe_reply(request: MessageFacts, (): &()) -> MessageFacts {
        reply_facts(request, 0, true)
    }
}
