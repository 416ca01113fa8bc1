//! The processes of nodes and clients: what each event of the simulator means for a program of any engine.
//!
//! A program is told of an event, and then runs until it waits. For example, the end of a sync becomes the
//! result of the call that waits for it, and in the run after that the program answers its client.

use crate::client::Caller;
use crate::commands::Order;
use crate::duties::Duties;
use crate::machine::Machine;
use crate::node::ServerNode;
use crate::task::Reconnect;
use core::fmt::Debug;
use seaworthy_linux::{FileResult, SocketEvent};
use seaworthy_record::record::ProgramNote;
use seaworthy_runner::adapter::program::{ClientStatus, Footprint, ForeignProcess, Fx, count_own_message};
use seaworthy_runner::adapter::{Message, Request, RunningNode};
use sim_core::program::Thread;
use sim_core::program::tracing::Traceable;
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, ProcessId, WriteId};
use std::sync::Arc;

/// A running program of an engine. Its clone continues exactly like it.
pub trait Program: Clone + Debug + Send + Sync + 'static {
    /// What the engine keeps with each connection.
    type SocketData: Default;

    /// Returns its machine.
    fn machine(&self) -> &Machine<Self::SocketData>;

    /// Returns its machine to change it.
    fn machine_mut(&mut self) -> &mut Machine<Self::SocketData>;

    /// Returns whether a clone can be made now.
    fn can_copy(&self) -> bool {
        true
    }

    /// Returns what it takes of the real machine, or `None` if it is a clone that this machine has refused.
    fn footprint(&self) -> Option<Footprint> {
        Some(Footprint::default())
    }

    /// Returns what its threads do.
    fn threads(&self) -> Vec<Thread>;

    /// Returns what gdb can read of it, if it runs on the real processor.
    fn traceable(&self) -> Option<&dyn Traceable> {
        None
    }

    /// Passes on an event of the socket with this number in the next run.
    fn add_socket_event(&mut self, number: u64, event: SocketEvent<'_>);

    /// Passes on the result of a call that has waited for a sync in the next run.
    fn add_file_result(&mut self, waiter: u64, result: FileResult);

    /// Passes on a message besides those of TCP in the next run. Returns false if the engine ignores it.
    fn add_message(&mut self, _: &Message) -> bool {
        false
    }

    /// Acts at the end of each wake-up.
    fn end_wake_up(&self, _: Fx<'_, '_>) {}

    /// Records the threads of a run that is stuck.
    fn show_threads(&self, fx: Fx<'_, '_>) {
        fx.note(ProgramNote::Threads(self.threads()).into());
    }

    /// Takes an event of a socket. Returns false if the program has closed that socket.
    fn take_socket_event(&mut self, socket: SocketId, event: &Event<Message>) -> bool {
        let Some((number, seen)) = self.machine_mut().sockets.on_event(socket, event) else { return false };
        self.add_socket_event(number, seen);
        true
    }

    /// Answers the call that waits for a sync. Returns false if the sync is not that of a file.
    fn end_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        let Some((waiter, result)) = self.machine_mut().files.end_sync(sync, result, fx) else {
            return false;
        };
        if result.is_ok() {
            self.machine_mut().note_sync(fx);
        }
        self.add_file_result(waiter, result);
        true
    }
}

/// The program of a node.
pub trait NodeProgram: Program {
    /// Runs it until it waits, and sets the timer of the process. The clock is up to date.
    fn run_node(&mut self, node: &ServerNode, fx: Fx<'_, '_>);

    /// Gives it SIGTERM in the next run.
    fn terminate(&mut self);

    /// Lets all stalled threads go on in the next run. Returns whether there are any.
    fn end_stalls(&mut self) -> bool;

    /// Returns the commands that run next to it, if its engine can run any.
    fn duties(&mut self) -> Option<&mut Duties> {
        None
    }
}

/// The program of a client.
pub trait ClientProgram: Program {
    /// Runs it with the tasks of its caller until it waits, and sets the timer of the process. The clock is
    /// up to date.
    fn run_client(&mut self, caller: &mut Caller, fx: Fx<'_, '_>);
}

/// Runs the program of a node for the first time, and returns its process.
pub fn node_process(program: impl NodeProgram, node: ServerNode, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
    Process { program, part: node }.begin(fx)
}

/// Runs the program of a client for the first time, and returns its process.
pub fn client_process(
    program: impl ClientProgram,
    caller: Caller,
    fx: Fx<'_, '_>,
) -> Box<dyn ForeignProcess> {
    let unstarted = caller.is_admin_client().then(|| Arc::new(program.clone()));
    Process { program, part: Client { caller, unstarted } }.begin(fx)
}

/// A program with the part that it plays.
#[derive(Clone, Debug)]
struct Process<P, T> {
    program: P,
    part: T,
}

/// What differs between the processes of nodes and those of clients.
trait Part<P>: Clone + Debug + Send + Sync + 'static {
    /// Whether it is a node.
    const IS_NODE: bool;

    /// Runs the program, whose clock is up to date.
    fn run(&mut self, program: &mut P, fx: Fx<'_, '_>);

    /// Takes a request. Returns whether the program must run then.
    fn on_request(&mut self, program: &mut P, request: Request, fx: Fx<'_, '_>) -> bool;

    fn client_status(&self) -> Option<ClientStatus> {
        None
    }
}

impl<P: NodeProgram> Part<P> for ServerNode {
    const IS_NODE: bool = true;

    fn run(&mut self, program: &mut P, fx: Fx<'_, '_>) {
        program.run_node(self, fx);
    }

    fn on_request(&mut self, program: &mut P, request: Request, fx: Fx<'_, '_>) -> bool {
        match request {
            Request::EndStalls => return program.end_stalls(),
            Request::ShowThreads => program.show_threads(fx),
            Request::Terminate => {
                self.note_sigterm();
                program.terminate();
                return true;
            }
            Request::Operate(order) => {
                let order = order.downcast_ref::<Order>().expect("only this crate gives a node orders");
                if let Some(duties) = program.duties() {
                    duties.add(order.clone(), self, fx);
                }
                return true;
            }
            // A server takes all other requests from its clients. Its clock still sees the time.
            _ => drop(program.machine_mut().read_clock(fx)),
        }
        false
    }
}

#[derive(Clone, Debug)]
struct Client<P> {
    caller: Caller,
    /// The admin client's program before its first step, from which it can restart.
    unstarted: Option<Arc<P>>,
}

impl<P: ClientProgram> Part<P> for Client<P> {
    const IS_NODE: bool = false;

    fn run(&mut self, program: &mut P, fx: Fx<'_, '_>) {
        program.run_client(&mut self.caller, fx);
    }

    fn on_request(&mut self, program: &mut P, request: Request, fx: Fx<'_, '_>) -> bool {
        let now = program.machine_mut().read_clock(fx);
        let reconnects = matches!(&request, Request::Operate(what) if what.is::<Reconnect>());
        self.caller.on_request(request, now, fx);
        if !reconnects {
            return true;
        }

        // A client may keep its leader anywhere, even in a file, so a new connection is not enough.
        program.machine_mut().sockets.close_all(fx);
        *program = P::clone(self.unstarted.as_ref().expect("only the operator reconnects"));
        program.machine_mut().renew_disk(fx);
        true
    }

    fn client_status(&self) -> Option<ClientStatus> {
        Some(self.caller.status())
    }
}

impl<P: Program, T: Part<P>> Process<P, T> {
    fn begin(mut self, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        self.run(fx);
        Box::new(self)
    }

    fn run(&mut self, fx: Fx<'_, '_>) {
        self.program.machine_mut().read_clock(fx);
        self.part.run(&mut self.program, fx);
    }
}

impl<P: Program, T: Part<P>> ForeignProcess for Process<P, T> {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        Box::new(self.clone())
    }

    fn can_copy(&self) -> bool {
        self.program.can_copy()
    }

    fn footprint(&self) -> Option<Footprint> {
        self.program.footprint()
    }

    fn node(&self) -> Option<&dyn RunningNode> {
        if T::IS_NODE { Some(self) } else { None }
    }

    fn client_status(&self) -> Option<ClientStatus> {
        self.part.client_status()
    }

    fn threads(&self) -> Vec<Thread> {
        self.program.threads()
    }

    fn traceable(&self) -> Option<&dyn Traceable> {
        self.program.traceable()
    }

    fn on_message(&mut self, _: ProcessId, message: Message, fx: Fx<'_, '_>) {
        if self.program.add_message(&message) {
            self.run(fx);
        }
    }

    fn on_socket(&mut self, socket: SocketId, event: &Event<Message>, fx: Fx<'_, '_>) {
        if T::IS_NODE && socket.peer() == fx.id() {
            count_own_message(fx);
        }
        if self.program.take_socket_event(socket, event) {
            self.run(fx);
        }
    }

    fn on_wake(&mut self, fx: Fx<'_, '_>) {
        self.program.machine_mut().note_wake(fx);
        self.run(fx);
        self.program.end_wake_up(fx);
    }

    fn on_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        let is_handled = self.program.end_sync(sync, result, fx) || result.is_ok();
        if is_handled {
            self.run(fx);
        }
        is_handled
    }

    fn on_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        if self.part.on_request(&mut self.program, request, fx) {
            self.run(fx);
        }
    }
}

impl<P: Program, T: Part<P>> RunningNode for Process<P, T> {
    fn has_disk_error(&self) -> bool {
        self.program.machine().files.excuses_exit()
    }
}
