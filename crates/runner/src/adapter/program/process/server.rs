//! What a process does besides the usual if it is a whole server, or one of its clients.

use super::{Fx, ProgramProcess, beyond_limit, invalid};
use crate::adapter::program::Notebook;
use crate::adapter::program::files::Files;
use crate::adapter::program::frames::{FromProgram, ToProgram};
use crate::adapter::program::server::{ConnectedServer, FromClient, Launch, Placement, Standing, knowledge};
use crate::adapter::program::value::Value;
use crate::adapter::{ClientStatus, Request};
use seaworthy_program::DeathKind;
use sim_core::Span;

const SIGTERM: u64 = 15;

/// The age by which Linux has stored a change, by default. Pages become due after 30 s, the flusher wakes
/// every 5 s, and ext4 commits its journal every 5 s.
const WRITE_BACK: Span = Span::from_secs(40);

impl ProgramProcess {
    /// Starts a server or a client.
    pub(super) fn launch(&mut self, server: &ConnectedServer, is_new: bool, fx: Fx<'_, '_>) {
        // Nothing is inferred, but the files of each process ask for its term.
        let processes = fx.process_count();
        fx.notebook::<Notebook>().inference.begin(processes, || self.config.founders());

        if self.caller.is_some() {
            self.write_launch("client", &Launch::default(), fx);
            ToProgram::Founders.write(&mut self.frames, [Value::list(self.config.founders().voters)]);
        } else {
            fx.write_back_after(WRITE_BACK);
            Files::report_crash(fx);
            let launch = (server.server.launch)(&self.placement(is_new, fx));
            let launch = launch.unwrap_or_else(|why| beyond_limit(&why, fx));
            self.write_launch(&server.server.name, &launch, fx);
        }
        self.run(fx);
    }

    fn placement(&self, is_new: bool, fx: Fx<'_, '_>) -> Placement {
        let node = fx.id();
        let is_joining = knowledge(fx).joined.contains(&node);
        let mut members = if is_joining {
            knowledge(fx).nodes(Standing::may_be_member)
        } else {
            self.config.founders().voters
        };
        if let Err(index) = members.binary_search(&node) {
            members.insert(index, node);
        }

        let members = members.iter().map(|member| member.0).collect();
        Placement { node: node.0, members, is_joining, is_restart: !is_new, ..self.config.kind.placement() }
    }

    fn write_launch(&mut self, name: &str, launch: &Launch, fx: Fx<'_, '_>) {
        let environment: Vec<String> =
            launch.environment.iter().map(|(name, value)| format!("{name}={value}")).collect();
        let fields = [
            fx.id().into(),
            u64::from(self.config.kind.nodes).into(),
            Value::list([name].into_iter().chain(launch.arguments.iter().map(String::as_str))),
            Value::list(environment.iter().map(String::as_str)),
            Value::list(launch.files.iter().map(|(path, text)| Value::list([path.as_str(), text.as_str()]))),
        ];
        ToProgram::Launch.write(&mut self.frames, fields);
    }

    pub(in crate::adapter::program) fn on_opaque_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        let now = self.read_clock(fx);
        match (request, &mut self.caller) {
            (request, Some(caller)) => caller.on_request(request, now, fx),
            (Request::Terminate, None) => {
                self.is_terminating = true;
                ToProgram::Signal.write(&mut self.frames, [SIGTERM.into()]);
            }
            _ => return,
        }
        self.run(fx);
    }

    /// Passes on the tasks that are due, if this is a client.
    pub(super) fn call_if_due(&mut self, fx: Fx<'_, '_>) {
        if let Some(caller) = &mut self.caller {
            caller.on_time(self.now, fx);
            self.frames.append(&mut caller.frames);
        }
    }

    /// Acts on a frame of a server or a client, which have only system calls and the results of tasks.
    pub(super) fn act_as_opaque(&mut self, frame: &Value<'_>, fx: Fx<'_, '_>) {
        if let Some(caller) = &mut self.caller
            && let Some(frame) = FromClient::read(frame)
        {
            return caller.on_frame(frame, self.now, fx);
        }

        match FromProgram::read(frame, 0) {
            Some(FromProgram::Socket(socket, call)) => self.call_socket(socket, call, fx),
            Some(FromProgram::File { number, descriptor, call }) => {
                if let Some(answer) = self.files.call(number, descriptor, call, fx) {
                    self.done(number, &answer);
                }
            }
            _ => invalid("a server or its client must not use the package `sim`", fx),
        }
    }

    /// Returns whether this is a server that may end in this way: after SIGTERM, or as no member.
    pub(super) fn may_end(&self, kind: DeathKind, fx: Fx<'_, '_>) -> bool {
        let node = fx.id().index();
        match knowledge(fx).standings.get(node) {
            None | Some(Standing::Member) => self.is_terminating && kind == DeathKind::Exit,
            Some(Standing::Joining) => kind == DeathKind::Exit,
            Some(Standing::Uncertain | Standing::Removed | Standing::Spare) => kind.is_on_purpose(),
        }
    }

    /// Returns what it is doing, if this is a client.
    pub(in crate::adapter) fn client_status(&self) -> Option<ClientStatus> {
        Some(self.caller.as_ref()?.status())
    }
}
