//! The words for nodes, messages and calls, which all output shares.

pub use crate::violation::death::{Tense, death_phrase};

use crate::record::{
    Action, Answer, Bytes, Call, Found, LeaseAction, MESSAGE_KINDS, MessageFacts, Outcome, ReadKind, Reply,
    Request, Transaction,
};
use crate::text::{inert, quoted, short};
use crate::violation::node_list;
use sim_core::ProcessId;
use sim_core::tcp::SegmentKind;

/// The most items that a list spells out.
const LISTED_MAX: usize = 7;

/// Returns "a", "a and b", "a, b and c", or the first few and "and 9 more".
#[must_use]
pub fn joined(items: &[impl ToString]) -> String {
    let shown = if items.len() > LISTED_MAX { LISTED_MAX - 1 } else { items.len() };
    let mut parts: Vec<String> = items[..shown].iter().map(ToString::to_string).collect();
    parts.extend((shown < items.len()).then(|| format!("{} more", items.len() - shown)));
    match parts.split_last() {
        Some((last, before @ [_, ..])) => format!("{} and {last}", before.join(", ")),
        _ => parts.concat(),
    }
}

/// Like [`node_list`], but counts the rest of a long list.
fn named_nodes(nodes: &[ProcessId]) -> String {
    if nodes.len() > LISTED_MAX { format!("nodes {}", joined(nodes)) } else { node_list(nodes) }
}

/// Names the processes of a run with `count` nodes: "nodes 0 and 2", "client 1", "node 0 and client 1".
#[must_use]
pub fn named_processes(processes: &[ProcessId], count: u16) -> String {
    let nodes: Vec<ProcessId> = processes.iter().copied().filter(|process| process.0 < count).collect();
    let clients: Vec<u16> = processes.iter().filter_map(|process| process.0.checked_sub(count)).collect();
    let plural = if clients.len() == 1 { "" } else { "s" };
    match (nodes.is_empty(), clients.is_empty()) {
        (_, true) => named_nodes(&nodes),
        (true, false) => format!("client{plural} {}", joined(&clients)),
        (false, false) => format!("{} and client{plural} {}", named_nodes(&nodes), joined(&clients)),
    }
}

/// Returns "index 3", "indexes 3 and 4" or "indexes 3 to 5".
#[must_use]
pub fn named_indexes(first: u64, last: u64) -> String {
    match last.saturating_sub(first) {
        0 => format!("index {first}"),
        1 => format!("indexes {first} and {last}"),
        _ => format!("indexes {first} to {last}"),
    }
}

/// Names a message of which only the [kind](MessageFacts::kind) is known.
#[must_use]
pub fn named_kind(kind: u8) -> String {
    match MESSAGE_KINDS.get(usize::from(kind)).copied().unwrap_or("message") {
        "ClientRequest" => "request".to_string(),
        "ClientReply" => "reply".to_string(),
        "Other" => "message".to_string(),
        "Forward" => "forwarded command".to_string(),
        name => {
            name.strip_suffix("Response").map_or_else(|| name.to_string(), |to| format!("answer to {to}"))
        }
    }
}

/// How many fields of a message its description has.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Fields {
    /// Enough to recognize the message.
    Few,
    /// Also those that decide the answer.
    Most,
    /// All.
    All,
}

const fn named_segment(kind: SegmentKind) -> &'static str {
    match kind {
        SegmentKind::Connect => "TCP connect",
        SegmentKind::Accept => "TCP accept",
        SegmentKind::Data => "TCP data",
        SegmentKind::Window => "TCP window update",
        SegmentKind::Close => "TCP close",
        SegmentKind::Reset => "TCP reset",
    }
}

impl MessageFacts {
    /// Describes the message: a request by its name in Raft, and an answer by what its sender does.
    #[must_use]
    pub fn describe(&self, fields: Fields) -> String {
        let what = match *self {
            Self::RequestVoteResponse { granted, .. } | Self::PreVoteResponse { granted, .. } => {
                format!("{} its {}", if granted { "grants" } else { "refuses" }, self.vote())
            }
            Self::AppendEntries { entries: 0, .. } => "heartbeat".to_string(),
            Self::AppendEntriesAccepted { match_index, .. } => format!("acknowledges index {match_index}"),
            Self::AppendEntriesRefused { .. } => "rejects AppendEntries".to_string(),
            Self::InstallSnapshotResponse { index, received, installed, .. } => {
                format!("acknowledges {}", snapshot_part(index, received, installed))
            }
            Self::ReadIndexResponse { read, index: Some(index), .. } => {
                format!("confirms index {index} for read {read}")
            }
            Self::ReadIndexResponse { read, index: None, .. } => format!("refuses read {read}"),
            Self::ClientRequest { number, read } => {
                return format!("{}request {number}", if read { "read " } else { "" });
            }
            Self::ClientReply { number, reply } => {
                return format!("answers request {number} ({})", replied(reply));
            }
            Self::Tcp(kind) => return named_segment(kind).to_string(),
            Self::Other { kind, term: 0 } => return kind.as_str().to_string(),
            Self::Other { kind, .. } => kind.as_str().to_string(),
            _ => named_kind(self.kind()),
        };

        format!("{what} ({})", self.fields(fields))
    }

    /// Describes the message as the object of "sends" or "receives".
    #[must_use]
    pub fn noun(&self, fields: Fields) -> String {
        let what = match *self {
            Self::RequestVoteResponse { granted, .. } | Self::PreVoteResponse { granted, .. } => {
                format!("a {}{}", if granted { "" } else { "refusal to " }, self.vote())
            }
            Self::AppendEntries { entries: 0, .. } | Self::Forward { .. } => {
                return format!("a {}", self.describe(fields));
            }
            Self::AppendEntriesAccepted { match_index, .. } => {
                format!("an acknowledgement of index {match_index}")
            }
            Self::AppendEntriesRefused { .. } => "a rejection of AppendEntries".to_string(),
            Self::InstallSnapshotResponse { index, received, installed, .. } => {
                format!("an acknowledgement of {}", snapshot_part(index, received, installed))
            }
            Self::ReadIndexResponse { read, index: Some(index), .. } => {
                format!("a confirmation of index {index} for read {read}")
            }
            Self::ReadIndexResponse { read, index: None, .. } => format!("a refusal of read {read}"),
            Self::ClientReply { number, reply } => {
                return format!("the answer to request {number} ({})", replied(reply));
            }
            _ => return self.describe(fields),
        };

        format!("{what} ({})", self.fields(fields))
    }

    const fn vote(&self) -> &'static str {
        if matches!(self, Self::PreVoteResponse { .. }) { "pre-vote" } else { "vote" }
    }

    /// Lists the fields, by their names in the Raft paper.
    fn fields(&self, fields: Fields) -> String {
        let mut parts = vec![format!("term {}", self.term())];
        let mut add = |from: Fields, text: String| {
            if fields >= from {
                parts.push(text);
            }
        };

        match *self {
            Self::RequestVote { last_index, last_term, .. } | Self::PreVote { last_index, last_term, .. } => {
                let from = if last_index == 0 { Fields::All } else { Fields::Most };
                add(from, format!("lastLogIndex {last_index}, lastLogTerm {last_term}"));
                if matches!(self, Self::RequestVote { transfer: true, .. }) {
                    add(Fields::Most, "leadership transfer".to_string());
                }
            }
            Self::AppendEntries { prev_index, prev_term, entries, commit, .. } => {
                if entries > 0 {
                    let last = prev_index.saturating_add(entries.into());
                    add(Fields::Few, named_indexes(prev_index.saturating_add(1), last));
                } else {
                    add(Fields::All, format!("prevLogIndex {prev_index}"));
                }
                let from = if entries == 0 || prev_index == 0 { Fields::All } else { Fields::Most };
                add(from, format!("prevLogTerm {prev_term}"));
                add(Fields::All, format!("leaderCommit {commit}"));
            }
            Self::AppendEntriesRefused { prev_index, conflict_index, conflict_term, .. } => {
                add(
                    if prev_index == 0 { Fields::All } else { Fields::Most },
                    format!("prevLogIndex {prev_index}"),
                );
                let term = conflict_term.map(|term| format!(" of term {term}")).unwrap_or_default();
                add(Fields::All, format!("conflict at index {conflict_index}{term}"));
            }
            Self::InstallSnapshot { index, offset, bytes, done, .. } => {
                add(Fields::Few, format!("up to index {index}"));
                add(
                    Fields::All,
                    format!("{bytes} bytes at offset {offset}{}", if done { ", done" } else { "" }),
                );
            }
            Self::ReadIndex { read, .. } => add(Fields::Few, format!("read {read}")),
            Self::Forward { bytes, .. } => add(Fields::All, format!("{bytes} bytes")),
            _ => {}
        }

        parts.join(", ")
    }
}

fn snapshot_part(index: u64, received: u64, installed: bool) -> String {
    let part = if installed { String::new() } else { format!("{received} bytes of ") };
    format!("{part}the snapshot up to index {index}")
}

fn replied(reply: Reply) -> String {
    match reply {
        Reply::Done(index) => format!("done at index {index}"),
        Reply::NotLeader(Some(leader)) => format!("not the leader, try node {leader}"),
        Reply::NotLeader(None) => "not the leader".to_string(),
        Reply::Unavailable => "unavailable".to_string(),
        Reply::SessionExpired => "session expired".to_string(),
    }
}

fn value(bytes: Option<&Bytes>, ascii: bool) -> String {
    match bytes.map(|bytes| (bytes, str::from_utf8(&bytes.0))) {
        None => "nothing".to_string(),
        Some((_, Ok(text))) => quoted(text, ascii),
        Some((bytes, Err(_))) => inert(&bytes.quoted(), ascii),
    }
}

/// Describes an entry of a stream: `"a"` in the log, `"k" = "a"` or `delete "k"`.
#[must_use]
pub fn change(key: &Bytes, new: Option<&Bytes>, ascii: bool) -> String {
    let text = |bytes| short(&value(bytes, ascii)).replace('…', "...");
    match new {
        _ if key.0.is_empty() => text(new),
        Some(_) => format!("{} = {}", text(Some(key)), text(new)),
        None => format!("delete {}", text(Some(key))),
    }
}

impl Request {
    /// Describes the request, such as `append "1" to the log`. With `ascii`, escapes all other characters.
    #[must_use]
    pub fn describe(&self, ascii: bool) -> String {
        match self {
            Self::Append(new) => format!("append {} to the log", value(Some(new), ascii)),
            Self::ReadLog { from, .. } => format!("read the log from position {from}"),
            Self::ReadEntry(position) => format!("read position {position} of the log"),
            Self::Administer(name) => format!("run {}", quoted(name, ascii)),
            Self::State => "read the replica".to_string(),

            Self::Enqueue(message) => format!("enqueue {}", value(Some(message), ascii)),
            Self::Dequeue { .. } => "dequeue".to_string(),
            Self::Acknowledge(message) => format!("acknowledge {}", value(Some(message), ascii)),

            Self::Range { prefix, revision } => {
                let at = revision.map(|revision| format!(" at revision {revision}")).unwrap_or_default();
                format!("read the keys that begin with {}{at}", value(Some(prefix), ascii))
            }
            Self::Transaction(transaction) => transaction.describe(ascii),
            Self::Lease { key, action } => {
                let name = value(Some(key), ascii);
                match action {
                    LeaseAction::Grant { value, lifetime } => {
                        format!("put {} with a lease of {lifetime}", change(key, Some(value), ascii))
                    }
                    LeaseAction::Renew => format!("renew the lease of {name}"),
                    LeaseAction::Revoke => format!("revoke the lease of {name}"),
                    LeaseAction::Read => format!("get {name}"),
                }
            }
        }
    }
}

impl Transaction {
    /// Returns `transaction (read "a", "b"; if "a" = "1"; put "b" = "2")`.
    fn describe(&self, ascii: bool) -> String {
        let reads = self.reads.iter().map(|key| value(Some(key), ascii));
        let expected = self.expected.iter().map(|(key, old)| holding(key, old.as_ref(), ascii));
        let writes = self.writes.iter().map(|(key, new)| holding(key, Some(new), ascii));

        let parts: [(&str, Vec<String>); 3] =
            [("read", reads.collect()), ("if", expected.collect()), ("put", writes.collect())];
        let parts = parts.iter().filter(|(_, items)| !items.is_empty());
        let parts: Vec<String> = parts.map(|(verb, items)| format!("{verb} {}", items.join(", "))).collect();
        format!("transaction ({})", parts.join("; "))
    }
}

/// Describes the state of a key: `"k" = "a"` or `no "k"`.
#[must_use]
pub fn holding(key: &Bytes, held: Option<&Bytes>, ascii: bool) -> String {
    match held {
        Some(_) => change(key, held, ascii),
        None => format!("no {}", value(Some(key), ascii)),
    }
}

impl Found {
    /// The most keys that a description lists.
    const LISTED_MAX: usize = 4;

    fn describe(&self) -> String {
        let keys = match self.pairs.len() {
            0 => "no key".to_string(),
            1..=Self::LISTED_MAX => {
                let each = self.pairs.iter().map(|(key, held)| holding(key, Some(held), true));
                Vec::from_iter(each).join(", ")
            }
            count => format!("{count} keys"),
        };
        let at = self.revision.map(|revision| format!(" at revision {revision}")).unwrap_or_default();
        format!("finds {keys}{at}")
    }
}

impl Answer {
    /// Describes the result, such as `succeeds at position 3`.
    #[must_use]
    pub fn describe(&self) -> String {
        match self {
            Self::Done => "succeeds".to_string(),
            Self::Unknown => "has an unknown outcome".to_string(),
            Self::Refused => "is refused".to_string(),
            Self::Appended(position) => format!("succeeds at position {position}"),
            Self::Entries(entries) => match entries.as_slice() {
                [] => "returns no entry".to_string(),
                [only] => format!("returns the entry at position {}", only.position),
                [.., last] => format!("returns {} entries up to position {}", entries.len(), last.position),
            },

            Self::State(state) => format!("returns a state of {} bytes", state.0.len()),
            Self::Found(found) => found.describe(),
            Self::Expired => "finds that the lease has ended".to_string(),
            Self::Message(None) => "returns no message".to_string(),
            Self::Message(Some(message)) => {
                format!("returns {}", change(&Bytes::default(), Some(message), true))
            }
        }
    }
}

impl Call {
    /// Returns the key as a scenario writes it: `x`, or `k7` for a key of the workload.
    #[inline]
    #[must_use]
    pub fn key_text(&self) -> String {
        self.key_name.as_deref().map_or_else(|| format!("k{}", self.key), ToString::to_string)
    }

    /// Describes the operation, such as `put "x" = "1"`. With `ascii`, escapes all other characters.
    #[must_use]
    pub fn describe(&self, ascii: bool) -> String {
        let key = quoted(&self.key_text(), ascii);
        let how = match self.read {
            ReadKind::Log => "",
            ReadKind::ReadIndex => " by ReadIndex",
            ReadKind::Lease => " by lease",
            ReadKind::Follower => " from a follower",
            ReadKind::Local => " locally",
        };
        match &self.action {
            Action::Get => format!("get {key}{how}"),
            Action::Execute(command) => format!("execute {}", inert(&short(command), ascii)),
            Action::Query(query) => format!("query {}{how}", inert(&short(query), ascii)),
            Action::Put(new) => format!("put {key} = {}", value(Some(new), ascii)),
            Action::Cas(old, new) => {
                format!("cas {key} from {} to {}", value(old.as_ref(), ascii), value(Some(new), ascii))
            }
            Action::Append(more) => format!("append {} to {key}", value(Some(more), ascii)),
            Action::Delete => format!("delete {key}"),
        }
    }
}

impl Outcome {
    /// Describes the result, such as `reads "1"`. With `ascii`, escapes all other characters.
    #[must_use]
    pub fn describe(&self, ascii: bool) -> String {
        match self {
            Self::Read(read) => format!("reads {}", value(read.as_ref(), ascii)),
            Self::Done | Self::Deleted(true) => "succeeds".to_string(),
            Self::Length(length) => format!("succeeds with length {length}"),
            Self::Deleted(false) => "finds nothing".to_string(),
            Self::Mismatch(saw) => format!("fails and finds {}", value(saw.as_ref(), ascii)),
            Self::Refused => "is refused".to_string(),
            Self::Unknown => "gets no answer".to_string(),
            Self::Answer { answer, .. } => format!("returns {}", inert(&short(answer), ascii)),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lists_of_nodes_and_clients_are_english() {
        let named = |count: u16| named_processes(&ProcessId::all(count).collect::<Vec<_>>(), 9);
        assert_eq!([0, 1, 2, 3].map(named), ["no node", "node 0", "nodes 0 and 1", "nodes 0, 1 and 2"]);
        assert_eq!(named(10), "nodes 0, 1, 2, 3, 4, 5 and 3 more and client 0");
        assert_eq!(named_processes(&[ProcessId(3), ProcessId(5)], 3), "clients 0 and 2");
    }

    #[test]
    fn a_call_shows_the_key_and_the_value_as_they_were_written() {
        let put = |value: &[u8], key_name: Option<&str>| {
            let action = Action::Put(Bytes(value.into()));
            let key_name = key_name.map(Into::into);
            Call { client: 0, number: 1, key: 7, key_name, action, read: ReadKind::Log }.describe(false)
        };
        assert_eq!(put("né\n".as_bytes(), Some("colour")), r#"put "colour" = "né\n""#);
        assert_eq!(put(b"\xff\"", None), r#"put "k7" = "\xff\"""#);
    }
}
