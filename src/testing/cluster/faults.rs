//! The usual faults. Each is the scenario step of the same name, and takes no virtual time.

use super::Cluster;
use crate::testing::IntoNodes;
use seaworthy_scenario::{Crash, Isolate, LinkRule, Nodes, Partition, Step};
use sim_core::{InFlight, Latency, Span};

impl<M> Cluster<M> {
    /// Separates these nodes from the others, in place of an earlier partition.
    /// Clients still reach all nodes.
    #[track_caller]
    pub fn partition(&mut self, nodes: impl IntoNodes) {
        let groups = vec![self.target(nodes)];
        self.step(Step::Partition(Partition { groups, in_flight: InFlight::Drop }));
    }

    /// Cuts each of these nodes off from all other nodes and from the clients.
    #[track_caller]
    pub fn isolate(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Isolate(Isolate { nodes, in_flight: InFlight::Drop }));
    }

    /// Undoes [`isolate`](Self::isolate).
    #[track_caller]
    pub fn reconnect(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Reconnect(Nodes { nodes }));
    }

    /// Ends every partition, isolation and cut. Crashed nodes stay down, and delays stay.
    #[track_caller]
    pub fn heal(&mut self) {
        self.step(Step::Heal);
    }

    /// Sets the time that messages take in one direction, from now on. This is the step `set_link`.
    #[track_caller]
    pub fn delay(&mut self, from: impl IntoNodes, to: impl IntoNodes, latency: impl Into<Span>) {
        let links = LinkRule::new(self.target(from), self.target(to));
        self.step(Step::SetLink(LinkRule { latency: Some(Latency::Constant(latency.into())), ..links }));
    }

    /// Crashes nodes. They lose their memory, and the writes that are not durable.
    #[track_caller]
    pub fn crash(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Crash(Crash::of(nodes)));
    }

    /// Starts nodes from their disks. Does nothing to a node that is up.
    #[track_caller]
    pub fn restart(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Restart(Nodes { nodes }));
    }

    /// Pauses nodes, as a long garbage collection does. They keep their memory.
    #[track_caller]
    pub fn pause(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Pause(Nodes { nodes }));
    }

    /// Undoes [`pause`](Self::pause).
    #[track_caller]
    pub fn resume(&mut self, nodes: impl IntoNodes) {
        let nodes = self.target(nodes);
        self.step(Step::Resume(Nodes { nodes }));
    }
}
