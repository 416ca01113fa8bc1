//! Go as an engine of `seaworthy-server`: a server is a `main` package, and its client registers with
//! `go/client`.
//!
//! Both run their initialisers at each start, and then get their arguments in a frame. Neither may use the
//! package `sim`: their frames are system calls, and the client's also the results of its tasks.

mod client;
mod frames;
mod node;

use crate::host::error::ConnectError;
use crate::host::frames::{FromProgram, REPLY_TO_NO_REQUEST, SocketFrame, UNREADABLE_CALL};
use crate::host::program::RunningProgram;
use crate::host::value::Value;
use seaworthy_node::Implementation;
use seaworthy_runner::adapter::program::{ForeignProcess, Fx, invalid_action};
use seaworthy_server::{
    Caller, ClientDescription, Engine, NoDescription, Server, ServerNode, client_process, node_process,
};
use sim_core::program::{Death, Module};
use std::sync::Arc;

/// The epoch of every sync. No record shows the term of a server.
const EPOCH: u64 = 0;

/// Returns the implementation whose nodes run the `main` package of a server. `client` is the package that
/// calls `client.Register`.
///
/// # Errors
///
/// If the client dies or registers too little, or the server's declaration is invalid.
pub(crate) fn server_implementation(
    server: Server,
    main: Arc<dyn Module>,
    client: Arc<dyn Module>,
) -> Result<Implementation, ConnectError> {
    Ok(seaworthy_server::implementation(server, Arc::new(GoEngine { main, client }))?)
}

struct GoEngine {
    main: Arc<dyn Module>,
    client: Arc<dyn Module>,
}

impl Engine for GoEngine {
    fn describe_client(&self) -> Result<ClientDescription, NoDescription> {
        client::describe(&*self.client)
    }

    fn start_node(&self, node: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let program = node::start(&*self.main, &node, life, fx);
        node_process(program, node, fx)
    }

    fn start_client(&self, caller: Caller, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let program = client::start(&*self.client, &caller, life, fx);
        client_process(program, caller, fx)
    }
}

/// Makes the system call in a frame.
///
/// # Errors
///
/// If the frame is one of the package `sim`.
fn system_call(program: &mut RunningProgram, frame: &Value<'_>, fx: Fx<'_, '_>) -> Result<(), Death> {
    match FromProgram::read(frame, 0) {
        Some(FromProgram::Socket(number, frame)) => match frame {
            SocketFrame::Call(call) => program.call_socket(number, call, fx),
            _ if program.remote_peer(number, fx).is_none() => {}
            SocketFrame::Request { .. } => return Err(invalid_action(UNREADABLE_CALL)),
            SocketFrame::Reply { .. } => return Err(invalid_action(REPLY_TO_NO_REQUEST)),
        },
        Some(FromProgram::File { number, handle, call }) => {
            program.call_file(number, handle, call, EPOCH, fx);
        }
        _ => return Err(invalid_action("a server or its client must not use the package `sim`")),
    }
    Ok(())
}
