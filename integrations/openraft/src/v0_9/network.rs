//! Sends the messages of openraft 0.9 to other nodes. A snapshot travels in one piece.

use super::{Context, SupportedConfig};
use crate::node::or_stop;
use crate::snapshots::to_bytes;
use crate::wire::{CALL_LIMIT, Failure, Peer, Request, encode};
use openraft::error::{
    Fatal, InstallSnapshotError, RPCError, RaftError, ReplicationClosed, StreamingError, Unreachable,
};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendEntriesResponse, InstallSnapshotRequest, InstallSnapshotResponse,
    SnapshotResponse, VoteRequest, VoteResponse,
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::{RaftNetwork, RaftNetworkFactory, Snapshot, Vote};
use openraft_0_9 as openraft;

pub(super) struct Network<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    pub(super) Context<C, L, M>,
);

pub(super) struct Link<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> {
    peer: Peer,
    context: Context<C, L, M>,
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftNetworkFactory<C>
    for Network<C, L, M>
{
    type Network = Link<C, L, M>;

    async fn new_client(&mut self, target: C::NodeId, _: &C::Node) -> Self::Network {
        Link { peer: Peer::new(self.0.ip_of(&target), CALL_LIMIT), context: self.0.clone() }
    }
}

fn unreachable(failure: Failure) -> Unreachable {
    Unreachable::new(&failure)
}

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftNetwork<C> for Link<C, L, M> {
    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendEntriesResponse<C::NodeId>, RPCError<C::NodeId, C::Node, RaftError<C::NodeId>>> {
        Ok(self.peer.call(Request::AppendEntries(encode(&request)), &[]).await.map_err(unreachable)?)
    }

    async fn vote(
        &mut self,
        request: VoteRequest<C::NodeId>,
        _: RPCOption,
    ) -> Result<VoteResponse<C::NodeId>, RPCError<C::NodeId, C::Node, RaftError<C::NodeId>>> {
        Ok(self.peer.call(Request::Vote(encode(&request)), &[]).await.map_err(unreachable)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: Vote<C::NodeId>,
        snapshot: Snapshot<C>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<C::NodeId>, StreamingError<C, Fatal<C::NodeId>>> {
        let bytes =
            or_stop("reading a snapshot", to_bytes(*snapshot.snapshot, self.context.codec.as_ref()).await);
        let request = Request::InstallSnapshot(encode(&(vote, snapshot.meta)));
        tokio::select! {
            closed = cancel => Err(closed.into()),
            response = self.peer.call(request, &bytes) => Ok(response.map_err(unreachable)?),
        }
    }

    async fn install_snapshot(
        &mut self,
        _: InstallSnapshotRequest<C>,
        _: RPCOption,
    ) -> Result<
        InstallSnapshotResponse<C::NodeId>,
        RPCError<C::NodeId, C::Node, RaftError<C::NodeId, InstallSnapshotError>>,
    > {
        unreachable!("only the default of `full_snapshot` sends chunks")
    }
}
