//! The serving end of pipelined appends. It puts the requests of a stream in order, as a connection would.

use crate::message::{Response, StreamPosition, span};
use crate::server::{Handle, Raft};
use crate::types::{Types, position};
use futures_util::{StreamExt, stream};
use openraft::raft::AppendEntriesRequest;
use seaworthy::node::NodeId;
use std::collections::{BTreeMap, VecDeque};
use std::pin::pin;
use std::sync::Arc;
use tokio::sync::mpsc::{UnboundedReceiver, UnboundedSender, unbounded_channel};

/// The most open streams. No message closes one, so a new stream replaces the oldest.
const STREAMS_MAX: usize = 16;

/// A request with the id of its call.
type Call = (u64, AppendEntriesRequest<Types>);

#[derive(Default)]
pub(crate) struct Streams(VecDeque<OpenStream>);

struct OpenStream {
    id: u64,
    next_seq: usize,
    early: BTreeMap<usize, Call>,
    calls: UnboundedSender<Call>,
}

impl Streams {
    /// Adds a request to its stream. Returns the calls of a new stream, for [`Streams::serve`].
    pub(crate) fn receive(
        &mut self,
        position: StreamPosition,
        call: Call,
    ) -> Option<UnboundedReceiver<Call>> {
        if let Some(stream) = self.0.iter_mut().find(|stream| stream.id == position.stream) {
            stream.add(position.seq, call);
            return None;
        }

        let (calls, receiver) = unbounded_channel();
        let mut stream = OpenStream { id: position.stream, next_seq: 0, early: BTreeMap::new(), calls };
        stream.add(position.seq, call);
        self.0.push_front(stream);
        self.0.truncate(STREAMS_MAX);
        Some(receiver)
    }

    pub(crate) async fn serve(
        raft: Arc<Raft>,
        server: Handle,
        from: NodeId,
        mut calls: UnboundedReceiver<Call>,
    ) {
        let (sender, mut unanswered) = unbounded_channel();
        let contacted = server.clone();
        let requests = stream::poll_fn(move |context| calls.poll_recv(context)).map(move |(id, request)| {
            let term = request.vote.leader_id.term;
            contacted.lock().on_leader_contact(term);
            _ = sender.send((id, term, span(&request)));
            request
        });

        let mut results = pin!(raft.stream_append(requests));
        while let Some(Ok(result)) = results.next().await {
            let (id, term, (prev_index, last_index)) =
                unanswered.try_recv().expect("each result has a request");
            let last_index = result.as_ref().map_or(last_index, |matched| position(*matched).0);
            let response = Response::Append { term, prev_index, last_index, response: result.into() };
            server.lock().respond(from, id, response);
        }
    }
}

impl OpenStream {
    fn add(&mut self, seq: usize, call: Call) {
        if seq >= self.next_seq {
            self.early.insert(seq, call);
        }
        while let Some(call) = self.early.remove(&self.next_seq) {
            self.next_seq += 1;
            _ = self.calls.send(call);
        }
    }
}
