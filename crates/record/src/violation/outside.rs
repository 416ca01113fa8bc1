//! The sentences of the checks from outside.

use super::{Facts, RefusedWrite, Sighting, duration, node_list};
use crate::raft::Stream;
use crate::text::time;
use sim_core::ProcessId;

/// The advice for a cluster that only a second missing voter stops.
const THREE_COPIES: &str = "\nthe cluster serves without any one of them: if the server keeps only three \
    copies of its data, set `fault_tolerance = 1` in its configuration";

impl Sighting {
    /// Returns `position 3 ("a")`, or `a change ("k" = "a")` if no client knows its revision.
    fn entry(&self, stream: Stream) -> String {
        let content = self.content.as_ref().map(|content| format!(" ({content})")).unwrap_or_default();
        if stream == Stream::Keys && self.position == 0 && self.content.is_some() {
            return format!("a change{content}");
        }
        format!("{} {}{content}", stream.unit(), self.position)
    }

    /// Returns what the client saw, in words.
    fn text(&self) -> &str {
        self.content.as_deref().unwrap_or("a value")
    }

    /// Returns `a renewal at node 1 at 5.000ms`.
    fn event(&self) -> String {
        format!("{} at {} at {}", self.text(), named(self.node), time(self.at.nanos()))
    }

    /// Returns `node 1 had returned position 3 ("a") at 5.000ms`.
    fn earlier(&self, stream: Stream) -> String {
        format!("{} had returned {} at {}", named(self.node), self.entry(stream), time(self.at.nanos()))
    }
}

fn named(node: Option<ProcessId>) -> String {
    node.map_or_else(|| "the cluster".to_string(), |node| format!("node {node}"))
}

/// Returns the end of a sentence about a value that should not exist.
fn origin(refused: Option<&RefusedWrite>) -> String {
    refused.map_or_else(|| "which no client has written".to_string(), RefusedWrite::suspicion)
}

/// Returns a detail with the words that lead to it, or nothing if there is none.
fn after(words: &str, detail: Option<&str>) -> String {
    detail.map(|detail| [words, detail].concat()).unwrap_or_default()
}

impl Facts {
    /// Returns what clients saw of a stream that is not consistent. The wrong answer is the last.
    #[must_use]
    pub fn sightings(&self) -> Vec<&Sighting> {
        match self {
            Self::EntryLost { entry: first, read: second, .. }
            | Self::PositionReused { first, second, .. }
            | Self::PositionWentBack { first, second, .. }
            | Self::LogOutOfOrder { first, second }
            | Self::EntryRepeated { first, second }
            | Self::WriteRepeated { first, second }
            | Self::RevisionDiffers { entry: first, read: second }
            | Self::AppendLost { append: first, read: second }
            | Self::AppendsReordered { first, second }
            | Self::MessageDuplicated { removal: first, delivery: second }
            | Self::LeaseEndedEarly { renewal: first, ended: second, .. }
            | Self::LeaseCameBack { ended: first, alive: second, .. }
            | Self::WatchWentBack { first, second, .. } => vec![first, second],
            Self::WatchGap { first, second, skipped, .. } => {
                skipped.as_deref().into_iter().chain([first, second]).collect()
            }
            Self::EntryInvented { entry, .. } | Self::ValueInvented { read: entry, .. } => vec![entry],
            Self::KeyOutsideRange { read } | Self::MessageInvented { delivery: read, .. } => vec![read],
            Self::MessageLost { enqueue, delivery, read, .. } => {
                [enqueue].into_iter().chain(delivery.as_deref()).chain([read]).collect()
            }
            Self::MessagesReordered { enqueues, first, second } => {
                enqueues.iter().chain([first, second]).collect()
            }
            _ => Vec::new(),
        }
    }

    /// Returns the sentence of a rule that only opaque servers can break.
    #[rustfmt::skip]
    pub(super) fn outside_sentence(&self, subject: Option<ProcessId>) -> String {
        let node = named(subject);
        let last = |error: &str| if error.is_empty() { String::new() } else { format!(": {error}") };
        let line = |state: &str| if state.is_empty() { "(nothing more)" } else { state }.to_string();

        match self {
            Self::EntryLost { entry, count, .. } => format!(
                "{}, but the log that {node} returns lacks it{}",
                entry.earlier(Stream::Log),
                if *count > 1 { format!("; {count} entries are lost") } else { String::new() }),
            Self::PositionReused { stream, first, second } =>
                format!("{node} returned {}, but {}", second.entry(*stream), first.earlier(*stream)),
            Self::PositionWentBack { stream, first, second, .. } => format!(
                "{node} returned {} to a call that began after {}",
                second.entry(*stream), first.earlier(*stream)),
            Self::EntryInvented { stream, entry, refused } =>
                format!("{node} returned {}, {}", entry.entry(*stream), origin(refused.as_ref())),
            Self::ValueInvented { read, refused } =>
                format!("{node} returned {}, {}", read.text(), origin(refused.as_ref())),
            Self::EntryRepeated { first, second } =>
                format!("{node} returned {}, but {}", second.entry(Stream::Log), first.earlier(Stream::Log)),
            Self::WriteRepeated { first, second } => format!(
                "{node} returned {}, but {}", second.entry(Stream::Keys), first.earlier(Stream::Keys)),
            Self::LogOutOfOrder { first, second } => format!(
                "{node} returned a log with {} after {}",
                second.entry(Stream::Log), first.entry(Stream::Log)),
            Self::KeyOutsideRange { read } =>
                format!("{node} returned {}, which is outside the range", read.text()),
            Self::RevisionDiffers { entry, read } => format!(
                "{node} returned {} for revision {}, but {}",
                read.text(), read.position, entry.earlier(Stream::Keys)),
            Self::AppendLost { append, .. } => format!(
                "{} had acknowledged {} at {}, but the log that {node} returns lacks it",
                named(append.node), append.text(), time(append.at.nanos())),
            Self::AppendsReordered { first, second } => format!(
                "{} follows {} in the log, but was acknowledged before the append of that one began",
                second.entry(Stream::Log), first.entry(Stream::Log)),

            Self::MessageLost { enqueue, delivery, count, excused, .. } => {
                let fate = match delivery {
                    Some(last) => format!(
                        "did not deliver it again after {}, although no client acknowledged it",
                        time(last.at.nanos())),
                    None => "never delivered it".to_string(),
                };
                let others = match (count, excused) {
                    (1, _) => String::new(),
                    (_, 0) => format!("; {count} messages are lost"),
                    _ => format!(
                        "; {count} messages are missing, and dequeues with an unknown outcome explain at \
                         most {excused}"),
                };
                format!(
                    "{} had confirmed {} at {}, but the queue {fate}{others}",
                    named(enqueue.node), enqueue.text(), time(enqueue.at.nanos()))
            }
            Self::MessageInvented { delivery, refused } =>
                format!("{node} delivered {}, {}", delivery.text(), origin(refused.as_ref())),
            Self::MessageDuplicated { removal, delivery } => format!(
                "{node} delivered {} again, although a client had removed it through {} at {}",
                delivery.text(), named(removal.node), time(removal.at.nanos())),
            Self::MessagesReordered { first, second, .. } => format!(
                "{} delivered {newer} at {}, ahead of {}, which was confirmed before the enqueue of {newer} \
                 began",
                named(first.node), time(first.at.nanos()), second.text(), newer = first.text()),

            Self::LeaseEndedEarly { key, lifetime, renewal, ended } => format!(
                "the lease of {key} must last {} from {}, but {} shows that it had ended",
                duration(*lifetime), renewal.event(), ended.event()),
            Self::LeaseCameBack { key, ended, alive } => format!(
                "{} shows that the lease of {key} had ended, but {} found it alive",
                ended.event(), alive.event()),
            Self::LeaseNeverEnds { key, within } => format!(
                "after healing, {key} was not removed within {}, although no client renews its lease",
                duration(*within)),

            Self::WatchWentBack { stream, first, second } => format!(
                "{node} sent {} to a watch that had reached {}", second.entry(*stream), first.entry(*stream)),
            Self::WatchGap { stream: stream @ Stream::Keys, first, second, skipped: Some(skipped) }
                if skipped.position == 0 => format!(
                "between {} and {}, a watch on {node} skipped {}",
                first.entry(*stream), second.entry(*stream), skipped.entry(*stream)),
            Self::WatchGap { stream, first, second, skipped } => format!(
                "{node} sent {} to a watch that had only reached {}{}",
                second.entry(*stream), first.entry(*stream),
                String::from_iter(skipped.iter().map(|it| format!(", and skipped {}", it.entry(*stream))))),
            Self::QuietReplicasDiffer { state, other, other_state, .. } => format!(
                "the states of {node} and node {other} still differ in the quiet cluster, first here:\n\
                 {node}: {}\nnode {other}: {}",
                line(state), line(other_state)),

            Self::NoFirstWrite { within, error } =>
                format!("{node} served no first write within {}{}", duration(*within), last(error)),
            Self::NoService { within, error, operation } => format!(
                "after healing, {node} did not serve{} within {}{}",
                after(" ", operation.as_deref()), duration(*within), last(error)),
            Self::NotRestarted { within, error, operation } => format!(
                "{node} restarted, but did not serve{} within {}{}",
                after(" ", operation.as_deref()), duration(*within), last(error)),
            Self::NoQuorumService { down, within, error, operation, has_served, survives_one } => format!(
                "without {}, the cluster {} not serve{} within {}{}{}",
                node_list(down),
                if *has_served == Some(true) { "served at first, but then did" } else { "did" },
                after(" ", operation.as_deref()), duration(*within), last(error),
                if *survives_one == Some(true) { THREE_COPIES } else { "" }),
            Self::PartialQuorumService { down, within, error, operation } => format!(
                "without {}, {node} did not serve{} within {}, although another node did{}",
                node_list(down), after(" ", operation.as_deref()), duration(*within), last(error)),
            Self::Stuck { within, error, operation } => format!(
                "{node} did not serve{} within {}, although no fault was active{}",
                after(" ", operation.as_deref()), duration(*within), last(error)),
            Self::OperationFails { operation, key, within, error } => format!(
                "after healing, no node served {operation}{} within {}{}",
                after(" on the key ", key.as_deref()), duration(*within), last(error)),
            Self::OperationHangs { operation, within } => format!(
                "after healing, {node} let every {operation} time out for {}",
                duration(*within)),
            Self::SigtermIgnored { within } =>
                format!("{node} still ran {} after SIGTERM, although no fault was active", duration(*within)),
            Self::WatchSilent { within, error } => format!(
                "after healing, a watch on {node} reported no new write within {}{}",
                duration(*within), last(error)),
            Self::NeverDelivered { position, within } => format!(
                "after healing, a watch on {node} has passed position {position}, and did not deliver it \
                 within {}",
                duration(*within)),
            Self::ClientAssertion { name, details } =>
                format!("the assertion \"{name}\" failed{}", last(details)),
            Self::ReplicasDisagree { details } =>
                format!("{node} differs from another replica{}", last(details)),
            Self::ServerWarning { warning, what } => format!("`fail_on` names `{warning}`: {what}"),
            Self::ServerAssertion { message, location, details } => {
                let at = if location.is_empty() { "" } else { " at " };
                format!("{node} failed the assertion `{message}`{at}{location}{}", last(details))
            }
            _ => unreachable!("`sentence` words the other rules"),
        }
    }
}
