//! Reads the messages of a client. Each error says what is wrong with the line.

use super::VERSION;
use super::error::LineError;
use super::fields::Fields;
use seaworthy_node::operations::Returns;
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_record::record::{Bytes, StreamEntry};
use seaworthy_record::text::short;
use seaworthy_server::{ClientDescription, ClientOutput, Job, Reply, Served};
use sim_core::small_map::SmallSet;
use std::collections::BTreeMap;

/// What a task returns if it succeeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Expected {
    pub(super) returns: Returns,
    /// The number of positions that it reads from a log.
    positions: usize,
}

impl Expected {
    pub(super) fn of(job: &Job) -> Self {
        Self {
            returns: job.operation().map_or(Returns::Nothing, |operation| operation.row().returns),
            positions: if let Job::Read { positions, .. } = job { positions.len() } else { 0 },
        }
    }
}

/// Reads the answer to the greeting.
pub(super) fn description(mut fields: Fields) -> Result<ClientDescription, LineError> {
    let version: u64 = fields.required("protocol").map_err(|why| LineError::NoDescription(Box::new(why)))?;
    if version != VERSION {
        return Err(LineError::OtherVersion(version));
    }

    let names: Vec<String> = fields.required("operations")?;
    let name_of = |operation: ClientOperation| operation.row().protocol_name;
    let mut known = ClientOperation::ALL.map(name_of).to_vec();
    known.extend([ServerOffer::JOIN, ServerOffer::REMOVE]);
    if let Some(unknown) = names.iter().find(|name| !known.contains(&name.as_str())) {
        return Err(LineError::UnknownOperation { name: short(unknown).into(), known });
    }

    let administration: Vec<String> = fields.optional("administer")?.unwrap_or_default();

    let has = |name: &str| names.iter().any(|own| own == name);
    let description = ClientDescription {
        operations: ClientOperation::ALL.into_iter().filter(|operation| has(name_of(*operation))).collect(),
        administration: SmallSet::from_iter(administration).into_iter().collect(),
        invariants: fields.optional("invariants")?.unwrap_or_default(),
        settings: fields.optional("settings")?.unwrap_or_default(),
        can_join: has(ServerOffer::JOIN),
        can_remove: has(ServerOffer::REMOVE),
        has_stale_reads: fields.optional("stale_reads")?.unwrap_or(false),
        is_consecutive: fields.optional("consecutive")?.unwrap_or(false),
        redelivers: fields.optional("redelivers")?.unwrap_or(false),
        is_ordered: fields.optional("ordered")?.unwrap_or(false),
        is_cumulative: fields.optional("cumulative")?.unwrap_or(false),
        detaches: fields.optional("detaches")?.unwrap_or(false),
        deduplicates: fields.optional("deduplicates")?.unwrap_or(false),
        value_max: fields.optional("value_max")?.unwrap_or(0),
    };
    fields.finish()?;
    Ok(description)
}

/// Reads a failed assertion.
pub(super) fn assertion(mut fields: Fields) -> Result<ClientOutput, LineError> {
    let name = fields.required("assertion")?;
    let details = fields.optional("details")?.unwrap_or_default();
    fields.finish()?;
    Ok(ClientOutput::Assertion { name, details })
}

/// Reads an event of a watch.
pub(super) fn event(mut fields: Fields) -> Result<StreamEntry, LineError> {
    let mut event: Fields = fields.required("event")?;
    fields.finish()?;

    let position = event.required("position")?;
    let key = bytes(event.optional("key")?).unwrap_or_default();
    let value = bytes(event.required("value")?);
    event.finish()?;
    Ok(StreamEntry { position, key, value })
}

/// Reads the position up to which a watch claims to have reported all changes.
pub(super) fn progress(mut fields: Fields) -> Result<u64, LineError> {
    let position = fields.required("progress")?;
    fields.finish()?;
    Ok(position)
}

/// Reads the result of a task.
pub(super) fn reply(mut fields: Fields, expected: Expected) -> Result<Reply, LineError> {
    let result: String = fields.required("result")?;
    let reply = match result.as_str() {
        "ok" => Reply::Served(served(&mut fields, expected)?),
        "no_effect" => Reply::NoEffect(fields.optional("error")?.unwrap_or(result)),
        "unconnected" => Reply::Unconnected(fields.optional("error")?.unwrap_or(result)),
        "unknown" => Reply::Unknown(fields.optional("error")?.unwrap_or(result)),
        other => return Err(LineError::UnknownResult(short(other).into())),
    };
    fields.finish()?;
    Ok(reply)
}

fn served(fields: &mut Fields, expected: Expected) -> Result<Served, LineError> {
    let values = match expected.returns {
        Returns::Nothing | Returns::Events | Returns::Revision | Returns::Position => Vec::new(),
        Returns::PairsAndRevision => return pairs(fields),
        Returns::Value | Returns::ValueAndRevision => vec![fields.required("value")?],
        Returns::Text(name) => vec![Some(fields.required(name)?)],
        Returns::Flag(name) => vec![Some(fields.required::<bool>(name)?.to_string())],
        Returns::Answer => {
            let mut answer: serde_json::Value = fields.required("answer")?;
            // Any crate of a user's build can switch on the feature that keeps the order of keys.
            answer.sort_all_objects();
            vec![Some(answer.to_string())]
        }
        Returns::Values => {
            let count = expected.positions;
            let values: Vec<Option<String>> = fields.required("values")?;
            if values.len() != count {
                return Err(LineError::WrongLength { found: values.len(), expected: count });
            }
            values
        }
    };

    let position = match expected.returns {
        Returns::Revision | Returns::ValueAndRevision => fields.optional("revision")?,
        Returns::Position => Some(fields.required("position")?),
        _ => None,
    };
    Ok(Served { values: values.into_iter().map(bytes).collect(), position, pairs: Vec::new() })
}

fn pairs(fields: &mut Fields) -> Result<Served, LineError> {
    let found: BTreeMap<String, Option<String>> = fields.required("found")?;
    let pairs = found.into_iter().filter_map(|(key, value)| bytes(Some(key)).zip(bytes(value))).collect();
    Ok(Served { values: Vec::new(), position: fields.optional("revision")?, pairs })
}

/// Converts a value of the store. An empty one stands for none.
fn bytes(text: Option<String>) -> Option<Bytes> {
    text.filter(|text| !text.is_empty()).map(|text| Bytes(text.into_bytes().into()))
}
