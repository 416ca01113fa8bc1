//! Remembers which kinds of reads and writes the nodes of a run have served.
//!
//! A bare quorum must serve those kinds again, and so must each node that has served them as a follower.

use crate::task::{CallKind, Job};
use sim_core::small_map::{SmallMap, SmallSet};
use sim_core::{ProcessId, VirtualTime};

/// What is known about one kind of call.
#[derive(Clone, Debug)]
struct KindHistory {
    last_job: Job,
    nodes: SmallSet<ProcessId>,
    /// Those of the nodes that had served it before the first fault.
    nodes_before_faults: SmallSet<ProcessId>,
    /// The same two for only the calls that go to the Raft group of the admin client's probes.
    nodes_of_one_group: SmallSet<ProcessId>,
    nodes_of_one_group_before_faults: SmallSet<ProcessId>,
}

/// The reads and writes that have succeeded in a run.
#[derive(Clone, Debug, Default)]
pub(crate) struct ServedCalls {
    kinds: SmallMap<CallKind, KindHistory>,
    /// The nodes that have served a call, each with the beginning of its latest write, if it has served one.
    nodes: SmallMap<ProcessId, Option<VirtualTime>>,
}

impl ServedCalls {
    pub(crate) fn add(&mut self, job: &Job, node: ProcessId, began: VirtualTime) {
        let Some(kind) = job.kind() else { return };
        let latest_write = self.nodes.get_or_default(node);
        if kind.always_writes() {
            *latest_write = Some(began).max(*latest_write);
        }

        let history = self.kinds.get_or_insert_with(kind, || KindHistory {
            last_job: job.clone(),
            nodes: SmallSet::new(),
            nodes_before_faults: SmallSet::new(),
            nodes_of_one_group: SmallSet::new(),
            nodes_of_one_group_before_faults: SmallSet::new(),
        });
        history.last_job.clone_from(job);
        history.nodes.insert(node);
        history.nodes_of_one_group.extend(job.goes_with_probes().then_some(node));
    }

    pub(crate) fn kinds(&self) -> Vec<CallKind> {
        self.kinds.keys().copied().collect()
    }

    pub(crate) fn last_job(&self, kind: CallKind) -> Option<Job> {
        self.kinds.get(&kind).map(|history| history.last_job.clone())
    }

    pub(crate) fn has_served(&self, node: ProcessId) -> bool {
        self.nodes.contains_key(&node)
    }

    pub(crate) fn has_served_kind(&self, node: ProcessId, kind: CallKind) -> bool {
        self.kinds.get(&kind).is_some_and(|history| history.nodes.contains(&node))
    }

    /// Returns whether a node has served a write that began at this time or later.
    pub(crate) fn has_written_since(&self, node: ProcessId, time: VirtualTime) -> bool {
        self.nodes.get(&node).is_some_and(|began| *began >= Some(time))
    }

    /// Notes that no fault has hit the cluster so far.
    pub(crate) fn note_calm(&mut self) {
        for history in self.kinds.values_mut() {
            history.nodes_before_faults.clone_from(&history.nodes);
            history.nodes_of_one_group_before_faults.clone_from(&history.nodes_of_one_group);
        }
    }

    pub(crate) fn nodes_before_faults(&self, kind: CallKind) -> Vec<ProcessId> {
        self.kinds.get(&kind).into_iter().flat_map(|it| it.nodes_before_faults.iter().copied()).collect()
    }

    /// Returns whether a node has ever served a call for the Raft group of the admin client's probes.
    pub(crate) fn has_served_probes(&self, node: ProcessId) -> bool {
        self.kinds.values().any(|history| history.nodes_of_one_group.contains(&node))
    }

    /// Returns the nodes that had served a kind of call for that group before the first fault.
    pub(crate) fn nodes_of_one_group(&self, kind: CallKind) -> Vec<ProcessId> {
        let history = self.kinds.get(&kind);
        history.into_iter().flat_map(|it| it.nodes_of_one_group_before_faults.iter().copied()).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::fixtures::{call, put};
    use seaworthy_record::record::Action;

    #[test]
    fn only_a_call_that_certainly_writes_shows_that_a_node_can_write() {
        let node = ProcessId(1);
        let swap = Action::Cas(None, Default::default());
        for (action, since, has_written) in
            [(put("a"), 5, true), (put("a"), 6, false), (swap, 0, false), (Action::Get, 0, false)]
        {
            let mut served = ServedCalls::default();
            // A slow call may end after a later one.
            for began in [5, 3] {
                served.add(&Job::Key(call(0, action.clone())), node, VirtualTime::from_nanos(began));
            }
            assert!(served.has_served(node) && !served.has_served(ProcessId(0)));
            assert_eq!(served.has_written_since(node, VirtualTime::from_nanos(since)), has_written);
        }
    }
}
