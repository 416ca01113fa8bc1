//! Reads and writes the messages in an events file.

use crate::events::EventError;
use crate::events::fields::Fields;
use crate::record::{MESSAGE_KINDS, MessageFacts};
use serde_json::{Map, Value, json};

/// The number of message kinds in a file: those between nodes that every Raft has.
const KINDS: usize = 9;

/// Reads the field `message` and the fields of that kind.
pub(super) fn read(fields: &mut Fields<'_>) -> Result<MessageFacts, EventError> {
    let names = &MESSAGE_KINDS[..KINDS];
    let find = |name: &str| names.iter().copied().find(|known| *known == name);
    let kind = fields.word("message", || names.join(", "), find)?;
    let term = fields.number("term", 0)?;

    Ok(match kind {
        "RequestVote" => MessageFacts::RequestVote {
            term,
            last_index: fields.number("last_index", 0)?,
            last_term: fields.number("last_term", 0)?,
            transfer: fields.flag("transfer")?,
        },
        "RequestVoteResponse" => {
            MessageFacts::RequestVoteResponse { term, granted: fields.yes_or_no("granted")? }
        }
        "AppendEntries" => MessageFacts::AppendEntries {
            term,
            prev_index: fields.number("prev_index", 0)?,
            prev_term: fields.number("prev_term", 0)?,
            entries: small(fields, "entries")?,
            commit: fields.number("commit", 0)?,
        },
        "AppendEntriesResponse" if fields.yes_or_no("success")? => {
            MessageFacts::AppendEntriesAccepted { term, match_index: fields.number("match_index", 0)? }
        }
        "AppendEntriesResponse" => MessageFacts::AppendEntriesRefused {
            term,
            prev_index: fields.number_if_any("prev_index", 0)?.unwrap_or(0),
            conflict_index: fields.number_if_any("conflict_index", 0)?.unwrap_or(0),
            conflict_term: fields.number_if_any("conflict_term", 0)?,
        },
        "PreVote" => MessageFacts::PreVote {
            term,
            last_index: fields.number("last_index", 0)?,
            last_term: fields.number("last_term", 0)?,
        },
        "PreVoteResponse" => MessageFacts::PreVoteResponse { term, granted: fields.yes_or_no("granted")? },
        "InstallSnapshot" => MessageFacts::InstallSnapshot {
            term,
            index: fields.number("index", 1)?,
            offset: fields.number_if_any("offset", 0)?.unwrap_or(0),
            bytes: small(fields, "bytes")?,
            done: !fields.flag("more")?,
        },
        "InstallSnapshotResponse" => MessageFacts::InstallSnapshotResponse {
            term,
            index: fields.number("index", 0)?,
            received: fields.number_if_any("received", 0)?.unwrap_or(0),
            installed: fields.yes_or_no("installed")?,
        },
        _ => MessageFacts::TimeoutNow { term },
    })
}

/// Reads a number of entries or bytes; 0 if it is missing.
fn small(fields: &mut Fields<'_>, name: &'static str) -> Result<u32, EventError> {
    let number = fields.number_if_any(name, 0)?.unwrap_or(0);
    u32::try_from(number)
        .map_err(|_| fields.wrong(name, format_args!("found {number}, expected at most {}", u32::MAX)))
}

/// Writes the fields of a message. Messages between clients and nodes have only a name and a term, because no
/// file contains them.
pub(super) fn write(facts: &MessageFacts, line: &mut Map<String, Value>) {
    let fields = match *facts {
        MessageFacts::RequestVote { last_index, last_term, transfer: false, .. }
        | MessageFacts::PreVote { last_index, last_term, .. } => {
            json!({ "last_index": last_index, "last_term": last_term })
        }
        MessageFacts::RequestVote { last_index, last_term, transfer, .. } => {
            json!({ "last_index": last_index, "last_term": last_term, "transfer": transfer })
        }
        MessageFacts::RequestVoteResponse { granted, .. } | MessageFacts::PreVoteResponse { granted, .. } => {
            json!({ "granted": granted })
        }
        MessageFacts::AppendEntries { prev_index, prev_term, entries, commit, .. } => {
            json!({ "prev_index": prev_index, "prev_term": prev_term, "entries": entries, "commit": commit })
        }
        MessageFacts::AppendEntriesAccepted { match_index, .. } => {
            json!({ "success": true, "match_index": match_index })
        }
        MessageFacts::AppendEntriesRefused { prev_index, conflict_index, conflict_term, .. } => json!({
            "success": false,
            "prev_index": prev_index,
            "conflict_index": conflict_index,
            "conflict_term": conflict_term,
        }),
        MessageFacts::InstallSnapshot { index, offset, bytes, done, .. } => {
            json!({ "index": index, "offset": offset, "bytes": bytes, "more": !done })
        }
        MessageFacts::InstallSnapshotResponse { index, received, installed, .. } => {
            json!({ "index": index, "received": received, "installed": installed })
        }
        MessageFacts::TimeoutNow { .. }
        | MessageFacts::ReadIndex { .. }
        | MessageFacts::ReadIndexResponse { .. }
        | MessageFacts::Forward { .. }
        | MessageFacts::Other { .. }
        | MessageFacts::Tcp(_)
        | MessageFacts::ClientRequest { .. }
        | MessageFacts::ClientReply { .. } => json!({}),
    };

    line.insert("message".to_string(), MESSAGE_KINDS[usize::from(facts.kind())].into());
    line.insert("term".to_string(), facts.term().into());
    if let Value::Object(fields) = fields {
        line.extend(fields);
    }
}
