//! Finds the node that answered a call. A client library may look up a primary, or follow a redirect.
//!
//! The records show traffic, but not what it means. A node counts only if the call was served, the client
//! sent bytes to that node during the call, and the last bytes that the client received came from it. Unless
//! the client was given that node, it must also have sent those bytes after all replies of other nodes. So
//! neither the events of a watch nor parallel requests look like a redirect. No verdict depends on this.

use super::{ClientNote, MessageFacts, Note, Outcome, Record, Request};
use sim_core::small_map::SmallMap;
use sim_core::tcp::SegmentKind;
use sim_core::{Interest, ProcessId, RecordKind, Stamp};

/// A served call, with the node that answered it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Response {
    /// The record that begins the call.
    pub call: u64,
    /// The record that ends it.
    pub end: Stamp,
    /// The node that the client was given.
    pub asked: ProcessId,
    /// The node that answered.
    pub node: ProcessId,
}

impl Response {
    /// Returns whether the answer came from a node other than the one that the client was given.
    #[must_use]
    pub fn is_redirected(&self) -> bool {
        self.node != self.asked
    }
}

/// Follows the traffic of the open calls of a server's clients.
#[derive(Clone, Debug, Default)]
pub struct ResponseTracker {
    /// The node of each client's last `Asks`, until it is clear whether that is for a call or for a watch.
    asked: SmallMap<ProcessId, ProcessId>,
    open: SmallMap<ProcessId, OpenCall>,
}

#[derive(Clone, Debug)]
struct OpenCall {
    begin: u64,
    asked: ProcessId,
    /// The record of the last bytes to each node.
    requests: SmallMap<ProcessId, u64>,
    /// The record of the last bytes from each of those nodes.
    replies: SmallMap<ProcessId, u64>,
    /// The sender of the last bytes, and the record of the request before them, if there was one.
    last: Option<(ProcessId, u64)>,
}

impl ResponseTracker {
    /// The records that it needs.
    pub const INTEREST: Interest =
        Interest::of(&[RecordKind::Noted, RecordKind::Sent, RecordKind::Delivered]);

    /// Reads the next record. Returns a response if the record ends a call whose traffic shows one.
    pub fn observe(&mut self, stamp: Stamp, record: &Record) -> Option<Response> {
        match record {
            Record::Sent { id, facts, .. } if has_payload(facts) => {
                self.open.get_mut(&id.from)?.requests.insert(id.to, stamp.number);
            }
            Record::Delivered { id, facts } if has_payload(facts) => {
                let call = self.open.get_mut(&id.to)?;
                call.last = call.requests.get(&id.from).map(|request| (id.from, *request));
                if call.last.is_some() {
                    call.replies.insert(id.from, stamp.number);
                }
            }

            Record::Noted { process, note: Note::Call(_) } => self.begin(stamp, *process),
            Record::Noted { process, note: Note::Return(back) } => {
                return self.end(
                    stamp,
                    *process,
                    !matches!(back.outcome, Outcome::Unknown | Outcome::Refused),
                );
            }
            _ => match ClientNote::of(record)? {
                (client, ClientNote::Asks(node)) => {
                    self.note_retry(client);
                    self.asked.insert(client, *node);
                }
                // A hook may do an administrative operation, without any traffic of the client.
                (client, ClientNote::WatchBegins { .. } | ClientNote::Request(Request::Administer(_))) => {
                    self.asked.remove(&client);
                }
                (client, ClientNote::Request(_)) => self.begin(stamp, client),
                (client, ClientNote::Answer(answer)) => return self.end(stamp, client, answer.is_served()),
                _ => {}
            },
        }
        None
    }

    fn begin(&mut self, stamp: Stamp, client: ProcessId) {
        let Some(asked) = self.asked.remove(&client) else { return };
        let call = OpenCall {
            begin: stamp.number,
            asked,
            requests: SmallMap::new(),
            replies: SmallMap::new(),
            last: None,
        };
        self.open.insert(client, call);
    }

    /// Notes that an `Asks` which began neither a call nor a watch was for a retry of the open call.
    fn note_retry(&mut self, client: ProcessId) {
        if let Some(node) = self.asked.remove(&client)
            && let Some(call) = self.open.get_mut(&client)
        {
            call.asked = node;
        }
    }

    fn end(&mut self, end: Stamp, client: ProcessId, is_served: bool) -> Option<Response> {
        self.note_retry(client);
        let OpenCall { begin, asked, replies, last, .. } = self.open.remove(&client)?;
        let (node, request) = last?;

        let follows_others = replies.iter().all(|(other, reply)| *other == node || *reply < request);
        (is_served && (node == asked || follows_others)).then_some(Response { call: begin, end, asked, node })
    }
}

const fn has_payload(facts: &MessageFacts) -> bool {
    match facts {
        MessageFacts::Tcp(kind) => matches!(kind, SegmentKind::Data),
        _ => true,
    }
}
