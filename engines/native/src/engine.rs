//! Linux programs as an engine of `seaworthy-server`.

use crate::client::NativeClient;
use crate::node::NativeServer;
use crate::starts;
use seaworthy_runner::adapter::program::{ForeignProcess, Fx, KeptStarts};
use seaworthy_server::{
    Caller, ClientDescription, Engine, NoDescription, ServerNode, client_process, node_process,
};
use sim_core::Span;
use std::sync::Arc;

/// The time limit of a client's `Setup`, which may work only once.
const SETUP_LIMIT: Span = Span::from_secs(20);

/// A server and its client.
pub(crate) struct NativeEngine {
    /// What the nodes of each role run.
    pub(crate) servers: Vec<Arc<NativeServer>>,
    pub(crate) client: NativeClient,
    pub(crate) description: Result<ClientDescription, NoDescription>,
}

impl Engine for NativeEngine {
    fn describe_client(&self) -> Result<ClientDescription, NoDescription> {
        self.description.clone()
    }

    fn start_node(&self, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let program = self.servers[node.identity().role_index].start(&node, life, fx);
        node_process(program, node, fx)
    }

    fn start_client(&self, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let program = self.client.start(&caller, life, fx);
        client_process(program, caller, fx)
    }

    fn setup_limit(&self) -> Option<Span> {
        Some(SETUP_LIMIT)
    }

    fn stalls_at_sites(&self) -> bool {
        true
    }

    fn may_diverge(&self) -> bool {
        true
    }

    fn shares_starts(&self) -> bool {
        true
    }

    fn kept_starts(&self) -> Option<&KeptStarts> {
        Some(&starts::KEPT)
    }
}
