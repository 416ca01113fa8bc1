//! The client, which sends the test's requests to the node that the simulator chooses, or to its leader.

use crate::Result;
use crate::wire::{Connection, Failure, Json, Request};
use seaworthy::client::{Client, NoEffect, Node};
use std::net::Ipv4Addr;

/// Serves the simulator until the process ends.
pub(crate) fn serve(has_queries: bool) {
    let mut client = Client::new(Api::connect)
        .execute(async |to, request| to.call(Request::Write(request)).await)
        .ping(async |to| to.call(Request::Ping).await.map(drop))
        .state(async |to| Ok(format!("{} applied entries", to.call(Request::Progress).await?)))
        .administer("snapshot", async |to| to.call(Request::BuildSnapshot).await.map(drop))
        .administer("reconfigure", async |to| to.call(Request::Reconfigure).await.map(drop))
        .join(async |to, node| to.call(Request::Join(node.index as usize)).await.map(drop))
        .remove(async |to, node| to.call(Request::Remove(node.index as usize)).await.map(drop));
    if has_queries {
        client = client.query(async |to, query| to.call(Request::Query(query)).await);
    }

    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    runtime.expect("a client can start a runtime").block_on(client.serve());
}

/// The connections for one node.
struct Api {
    own: Connection,
    /// The last leader to which that node has referred the client.
    leader: Option<(Ipv4Addr, Connection)>,
}

impl Api {
    async fn connect(node: &Node) -> Result<Self> {
        Ok(Self { own: Connection::open(node.ip).await?, leader: None })
    }

    async fn call(&mut self, request: Request) -> Result<Json> {
        let mut reply = self.own.call(&request, &[]).await;
        if let Err(Failure::NotLeader(Some(ip))) = reply {
            reply = self.leader_at(ip).await?.call(&request, &[]).await;
        }

        reply.map_err(|failure| match failure {
            Failure::NotLeader(_) => NoEffect(failure.to_string()).into(),
            Failure::Unknown(_) => failure.into(),
        })
    }

    async fn leader_at(&mut self, ip: Ipv4Addr) -> Result<&mut Connection, NoEffect> {
        let connection = match self.leader.take() {
            Some((known, connection)) if known == ip => connection,
            _ => {
                Connection::open(ip).await.map_err(|error| NoEffect(format!("no leader at {ip}: {error}")))?
            }
        };
        Ok(&mut self.leader.insert((ip, connection)).1)
    }
}
