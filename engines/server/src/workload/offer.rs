//! Checks that the operations of a client fit together, and adapts a workload to them.

use crate::description::ClientDescription;
use core::fmt;
use core::mem::take;
use seaworthy_kv::{ServerWork, Workload};
use seaworthy_node::{ClientOperation, Recognition, ServerOffer};
use sim_core::Span;

/// Why the operations of a client do not fit together. Its text continues "the client …".
#[derive(Debug, PartialEq, Eq)]
pub(crate) enum OperationsError {
    KeysAndLog,
    NoWriteOrRead,
    NoPing,
    Requires { operation: ClientOperation, needed: ClientOperation },
    AppendAndPublish,
    LeaseWithStaleReads,
    RedeliversWithoutLog,
    QueueAndOthers,
    OrderedWithoutQueue,
    CumulativeWithoutAcknowledge,
    DetachesWithoutLease,
}

impl fmt::Display for OperationsError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::KeysAndLog => {
                f.write_str("has operations for keys and for a log: write one client for each")
            }
            Self::NoWriteOrRead => {
                f.write_str("needs `Put` and `Get`, or `Append` and `Read`, or `Enqueue` and `Dequeue`")
            }
            Self::NoPing => f.write_str(
                "has neither keys nor a log nor a queue, so it needs `Ping` to see whether the cluster \
                 serves",
            ),

            Self::Requires { operation, needed } => {
                write!(f, "has `{}`, so it also needs `{}`", operation.name(), needed.name())
            }
            Self::AppendAndPublish => {
                f.write_str("has `Append` and `Publish`: keep `Append` if the server names positions")
            }
            Self::LeaseWithStaleReads => {
                f.write_str("has `Lease` and stale reads: only current reads show when a lease ends")
            }
            Self::RedeliversWithoutLog => {
                f.write_str("redelivers, which only the watch of a log or a queue may do")
            }
            Self::QueueAndOthers => {
                f.write_str("has a queue, so it cannot have keys, a log, watches or stale reads")
            }
            Self::OrderedWithoutQueue => f.write_str("declares `Ordered`, which only a queue may do"),
            Self::CumulativeWithoutAcknowledge => {
                f.write_str("declares `Cumulative`, so it also needs `Acknowledge`")
            }
            Self::DetachesWithoutLease => f.write_str("declares `Detaches`, so it also needs `Lease`"),
        }
    }
}

/// Checks that the operations of a client fit together.
pub(crate) fn check_operations(client: &ClientDescription) -> Result<(), OperationsError> {
    use ClientOperation::*;
    let has = |operation| client.operations.contains(&operation);
    let has_keys = ClientOperation::OF_KEYS.into_iter().any(has);
    let has_log = ClientOperation::OF_LOG.into_iter().any(has);
    if has_keys && has_log {
        return Err(OperationsError::KeysAndLog);
    }

    let stores_values = [[Put, Get], [Append, Read], [Publish, Read], [Enqueue, Dequeue]]
        .into_iter()
        .any(|it| it.into_iter().all(has));
    let needs_values = has_keys || has_log || has(Watch) || has(WatchFrom) || client.has_stale_reads;
    let has_queue = has(Enqueue);
    if has_queue && needs_values {
        return Err(OperationsError::QueueAndOthers);
    }
    if !stores_values && (needs_values || !has(Execute)) {
        return Err(OperationsError::NoWriteOrRead);
    }
    if !stores_values && !has(Ping) {
        return Err(OperationsError::NoPing);
    }

    for operation in ClientOperation::ALL {
        if let Some(needed) = operation.row().requires
            && has(operation)
            && !has(needed)
        {
            return Err(OperationsError::Requires { operation, needed });
        }
    }
    if has(Append) && has(Publish) {
        return Err(OperationsError::AppendAndPublish);
    }
    if has(Lease) && client.has_stale_reads {
        return Err(OperationsError::LeaseWithStaleReads);
    }
    if client.is_ordered && !has_queue {
        return Err(OperationsError::OrderedWithoutQueue);
    }
    if client.is_cumulative && !has(Acknowledge) {
        return Err(OperationsError::CumulativeWithoutAcknowledge);
    }
    if client.detaches && !has(Lease) {
        return Err(OperationsError::DetachesWithoutLease);
    }
    if client.redelivers && !has_log && !has_queue {
        return Err(OperationsError::RedeliversWithoutLog);
    }
    Ok(())
}

/// Returns the phrases that tell the oracles which guarantees a client declares.
pub(crate) fn declarations(
    client: &ClientDescription,
    offer: &ServerOffer,
) -> impl Iterator<Item = &'static str> {
    let declarations = [
        (client.has_stale_reads, Recognition::STALE_READS),
        (offer.offers(ClientOperation::Acknowledge), Recognition::QUEUE_ACKNOWLEDGES),
        (client.is_cumulative, Recognition::QUEUE_CUMULATIVE),
        (client.is_ordered, Recognition::QUEUE_ORDERED),
        (client.redelivers && offer.is_queue(), Recognition::QUEUE_REDELIVERS),
    ];
    declarations.into_iter().filter_map(|(is_declared, phrase)| is_declared.then_some(phrase))
}

/// Returns a workload that puts in place of each operation that the server lacks.
pub(crate) fn offered_workload(mut workload: Workload, offer: &ServerOffer) -> Workload {
    let mix = &mut workload.mix;
    mix.put += take(&mut mix.append) + take(&mut mix.put_empty);
    if !offer.offers(ClientOperation::CompareAndSwap) {
        mix.put += take(&mut mix.cas);
    }
    if !offer.offers(ClientOperation::Delete) {
        mix.put += take(&mut mix.delete);
    }
    workload.server = offered_work(workload.server, offer);
    workload
}

/// Returns the part of a workload's further work that the client offers.
pub(crate) fn offered_work(mut work: ServerWork, offer: &ServerOffer) -> ServerWork {
    for operation in ClientOperation::ALL {
        if let Some(asking) = operation.row().work
            && !offer.offers(operation)
        {
            *work.amount_mut(asking.key) = 0;
        }
    }

    let can_purge = offer.offers(ClientOperation::Delete) || offer.is_queue();
    ServerWork {
        retries: if offer.deduplicates { work.retries } else { 0 },
        value_size: work.value_size.min(offer.value_max),
        hold: if offer.offers(ClientOperation::Acknowledge) { work.hold } else { Span::ZERO },
        purge: if can_purge { work.purge } else { Span::ZERO },
        ..work
    }
}

/// Returns the fields of a workload's further work that [`offered_work`] lowers.
pub(crate) fn not_offered(mut work: ServerWork, offer: &ServerOffer) -> Vec<&'static str> {
    let mut offered = offered_work(work, offer);
    let others = [
        ("watches", offered.watches < work.watches),
        ("retries", offered.retries < work.retries),
        ("value_size", offered.value_size < work.value_size),
        ("hold", offered.hold < work.hold),
        ("purge", offered.purge < work.purge),
    ];

    let weights = offered.weights_mut().into_iter().zip(work.weights_mut());
    let weights = weights.map(|((name, offered), (_, wanted))| (name, offered < wanted));
    weights.chain(others).filter_map(|(name, is_lower)| is_lower.then_some(name)).collect()
}
