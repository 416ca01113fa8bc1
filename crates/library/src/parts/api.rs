//! Sends the requests of a client to the node that the simulator chooses, or to its leader.

use super::wire::{Connection, Failure, Json};
use seaworthy::client::{Client, NoEffect, Node, Result};
use serde::Serialize;
use std::net::Ipv4Addr;

/// The connections for one node.
pub struct Api {
    own: Connection,
    /// The last leader to which that node has referred the client.
    leader: Option<(Ipv4Addr, Connection)>,
}

impl Api {
    /// Connects to a node.
    ///
    /// # Errors
    ///
    /// If it cannot be reached.
    pub async fn connect(node: &Node) -> Result<Self> {
        Ok(Self { own: Connection::open(node.ip).await?, leader: None })
    }

    /// Sends a request, and returns its answer.
    ///
    /// # Errors
    ///
    /// [`NoEffect`] if the node has refused it, and any other error if its outcome is unknown.
    pub async fn call(&mut self, request: impl Serialize) -> Result<Json> {
        let mut reply = self.own.call(&request, &[]).await;
        if let Err(Failure::NotLeader(Some(ip))) = reply {
            reply = self.leader_at(ip).await?.call(&request, &[]).await;
        }

        reply.map_err(|failure| match failure {
            Failure::NotLeader(_) | Failure::Refused(_) => NoEffect(failure.to_string()).into(),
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

/// Serves the simulator until the process ends.
pub fn serve(client: Client<Api>) {
    let runtime = tokio::runtime::Builder::new_current_thread().enable_io().build();
    runtime.expect("a client can start a runtime").block_on(client.serve());
}
