//! Sends the calls and replies of a program, and passes on those that arrive.

use super::{Fx, ProgramProcess, beyond_limit, invalid};
use crate::adapter::Message;
use crate::adapter::program::Notebook;
use crate::adapter::program::calls::{Packet, PacketKind};
use crate::adapter::program::frames::ToProgram;
use crate::adapter::program::value::{DEPTH_MAX, Value};
use seaworthy_checker::record::MessageFacts;
use sim_core::ProcessId;
use std::sync::Arc;

/// Notes among the node's file operations that it sends something.
pub(super) fn note_message(fx: Fx<'_, '_>) {
    let id = fx.id();
    if let Some(operations) = fx.notebook::<Notebook>().file_operations.get_mut(&id) {
        operations.note_message();
    }
}

fn send(to: ProcessId, packet: Packet, fx: Fx<'_, '_>) {
    note_message(fx);
    fx.send(to, Message::Program(Arc::new(packet)));
}

/// Parses a request or a reply.
fn parse<'a>(bytes: &'a [u8], fx: Fx<'_, '_>) -> Option<Value<'a>> {
    let value = Value::parse(bytes);
    if value.is_none() && Value::is_too_deep(bytes) {
        beyond_limit(&format!("a request or a reply is nested more than {DEPTH_MAX} levels deep"), fx);
    }
    value
}

impl ProgramProcess {
    pub(super) fn call(
        &mut self,
        number: u64,
        to: ProcessId,
        (method, after): (u64, u64),
        arguments: &[u8],
        fx: Fx<'_, '_>,
    ) {
        if to.0 >= self.config.kind.nodes || to == fx.id() {
            invalid(&format!("a call to node {to}, which is not another node"), fx);
        }

        let kind = self.observe_request(to, (method, after), arguments, fx);
        self.calls.begin(number, self.now.saturating_add(self.config.call_timeout()));
        send(to, Packet { call: (self.life, number), kind, bytes: arguments.to_vec() }, fx);
    }

    /// Records what a request shows that the node is about to send.
    pub(super) fn observe_request(
        &mut self,
        to: ProcessId,
        (method, after): (u64, u64),
        arguments: &[u8],
        fx: Fx<'_, '_>,
    ) -> PacketKind {
        let program = self.config.kind.program.clone();
        let method = usize::try_from(method).ok().filter(|method| *method < program.methods.len());
        let Some((method, value)) = method.zip(parse(arguments, fx)) else {
            invalid("a call cannot be read", fx)
        };

        let observed = program.methods[method].call(&value, program.shift);
        self.campaigns += u64::from(matches!(
            observed.facts,
            MessageFacts::RequestVote { .. } | MessageFacts::PreVote { .. }
        ));

        let id = fx.id();
        let is_stray = fx.notebook::<Notebook>().inference.is_stray(id, observed.facts);
        let shown = if is_stray {
            MessageFacts::other("StrayRequestVote", observed.facts.term())
        } else {
            observed.facts
        };
        if let Some(request) = self.inbox.request_for(to, observed.facts) {
            self.observe(fx, |node| node.replies(to, &request, observed.facts));
        } else if !is_stray {
            self.observe(fx, |node| node.calls(&observed));
        }
        self.check_heartbeat(to, observed.facts, fx);

        PacketKind::Request { method, after, observed, shown }
    }

    pub(super) fn reply(&mut self, number: u64, is_ok: bool, reply: &[u8], fx: Fx<'_, '_>) {
        let Some((caller, request)) = self.calls.answer(number) else { invalid("a reply to no call", fx) };
        let kind = self.observe_reply(caller, &request, is_ok, reply, fx);
        send(caller, Packet { call: request.call, kind, bytes: reply.to_vec() }, fx);
        if let Some((number, next)) = self.calls.next_after(caller, request.call) {
            self.pass_on(number, &next);
        }
    }

    /// Records what a reply shows that the node is about to send.
    pub(super) fn observe_reply(
        &mut self,
        caller: ProcessId,
        request: &Packet,
        is_ok: bool,
        reply: &[u8],
        fx: Fx<'_, '_>,
    ) -> PacketKind {
        let PacketKind::Request { method, observed, .. } = &request.kind else {
            unreachable!("only requests are served")
        };

        let program = self.config.kind.program.clone();
        let facts = match parse(reply, fx).filter(|_| is_ok) {
            Some(value) => program.methods[*method].reply(observed.facts, &value, program.shift),
            None => MessageFacts::other("Error", 0),
        };
        if is_ok && program.methods[*method].envelope.is_none() {
            self.observe(fx, |node| node.replies(caller, observed, facts));
        }

        PacketKind::Reply { is_ok, facts }
    }

    /// Returns the highest term of a leader whose request the program handles.
    pub(super) fn leader_term(&self) -> u64 {
        let requests = self.calls.unanswered().chain(self.sockets.unanswered());
        let terms = requests.filter_map(|request| match request.facts() {
            MessageFacts::AppendEntries { term, .. } | MessageFacts::InstallSnapshot { term, .. } => {
                Some(term)
            }
            _ => None,
        });
        terms.fold(self.inbox.leader_term(), u64::max)
    }

    /// Notes a packet that has arrived.
    pub(super) fn receive(&mut self, from: ProcessId, packet: &Packet) {
        self.acknowledgements.note(from, packet.facts());
        if let PacketKind::Request { method, observed, .. } = &packet.kind
            && self.config.kind.program.methods.get(*method).is_some_and(|it| it.envelope.is_some())
        {
            self.inbox.add(from, observed);
        }
    }

    fn pass_on(&mut self, number: u64, request: &Packet) {
        let PacketKind::Request { method, .. } = request.kind else {
            unreachable!("only requests are served")
        };
        ToProgram::Request
            .write(&mut self.frames, [number.into(), (method as u64).into(), request.bytes[..].into()]);
    }

    pub(in crate::adapter) fn on_packet(&mut self, from: ProcessId, packet: &Arc<Packet>, fx: Fx<'_, '_>) {
        self.receive(from, packet);
        self.promises.hear(from);
        match packet.kind {
            // A process that stops has closed its port.
            PacketKind::Request { .. } if self.is_stopping() => return,
            PacketKind::Request { after, .. } => {
                let Some(number) = self.calls.arrive(from, packet, after) else { return };
                self.pass_on(number, packet);
            }
            PacketKind::Reply { is_ok, .. } if packet.call.0 == self.life => {
                let was_open = self.calls.end(packet.call.1);
                if !was_open {
                    return;
                }
                ToProgram::Reply
                    .write(&mut self.frames, [packet.call.1.into(), is_ok.into(), packet.bytes[..].into()]);
            }
            PacketKind::Reply { .. } => return,
        }

        self.run(fx);
    }
}
