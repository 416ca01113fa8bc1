//! Sends the messages of openraft 0.10 to other nodes. A snapshot travels in one piece.

use super::{Context, SupportedConfig};
use crate::node::or_stop;
use crate::snapshots::to_bytes;
use crate::wire::{CALL_LIMIT, Peer, Request, encode};
use openraft::errors::{RPCError, ReplicationClosed, StreamingError, Unreachable};
use openraft::network::RPCOption;
use openraft::raft::{
    AppendEntriesRequest, AppendResult, SnapshotResponse, StreamAppendResult, VoteRequest, VoteResponse,
};
use openraft::storage::{RaftLogStorage, RaftStateMachine};
use openraft::type_config::alias::SnapshotOf;
use openraft::{RaftNetworkFactory, RaftNetworkV2};
use openraft_0_10 as openraft;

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

impl<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>> RaftNetworkV2<C> for Link<C, L, M> {
    type SnapshotData = M::SnapshotData;

    async fn append_entries(
        &mut self,
        request: AppendEntriesRequest<C>,
        _: RPCOption,
    ) -> Result<AppendResult<C>, RPCError<C>> {
        let result = self.peer.call::<StreamAppendResult<C>>(Request::AppendEntries(encode(&request)), &[]);
        Ok(result.await.map_err(Unreachable::from_string)?.map_err(Into::into))
    }

    async fn vote(&mut self, request: VoteRequest<C>, _: RPCOption) -> Result<VoteResponse<C>, RPCError<C>> {
        Ok(self.peer.call(Request::Vote(encode(&request)), &[]).await.map_err(Unreachable::from_string)?)
    }

    async fn full_snapshot(
        &mut self,
        vote: C::Vote,
        snapshot: SnapshotOf<C, M::SnapshotData>,
        cancel: impl Future<Output = ReplicationClosed> + Send + 'static,
        _: RPCOption,
    ) -> Result<SnapshotResponse<C>, StreamingError<C>> {
        let bytes =
            or_stop("reading a snapshot", to_bytes(snapshot.snapshot, self.context.codec.as_ref()).await);
        let request = Request::InstallSnapshot(encode(&(vote, snapshot.meta)));
        tokio::select! {
            closed = cancel => Err(closed.into()),
            response = self.peer.call(request, &bytes) => Ok(response.map_err(Unreachable::from_string)?),
        }
    }
}
