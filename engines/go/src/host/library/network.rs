//! Sends the calls and replies of a program, and passes on those that arrive.

use super::{LibraryProcess, evidence};
use crate::host::frames::{ToProgram, UNREADABLE_CALL};
use crate::host::packet::{Packet, PacketKind};
use crate::host::value::{DEPTH_MAX, Value};
use seaworthy_linux::Host;
use seaworthy_record::record::MessageFacts;
use seaworthy_runner::adapter::Message;
use seaworthy_runner::adapter::program::{ForeignMessage, Fx, beyond_limit, invalid};
use seaworthy_server::MachineHost;
use sim_core::ProcessId;
use std::sync::Arc;

fn send(to: ProcessId, packet: Packet, fx: Fx<'_, '_>) {
    let id = fx.id();
    MachineHost::notebook(fx).note_message(id);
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

impl LibraryProcess {
    pub(super) fn call(
        &mut self,
        number: u64,
        to: ProcessId,
        method: u64,
        after: u64,
        arguments: &[u8],
        fx: Fx<'_, '_>,
    ) {
        if to.0 >= self.config.choices.nodes || to == fx.id() {
            invalid(&format!("a call to node {to}, which is not another node"), fx);
        }

        let kind = self.observe_request(to, method, after, arguments, fx);
        self.calls.begin(number, self.program.machine.now().saturating_add(self.config.call_timeout()));
        send(to, Packet { call: (self.life, number), kind, bytes: arguments.to_vec() }, fx);
    }

    /// Records what a request shows that the node is about to send.
    pub(super) fn observe_request(
        &mut self,
        to: ProcessId,
        method: u64,
        after: u64,
        arguments: &[u8],
        fx: Fx<'_, '_>,
    ) -> PacketKind {
        let library = self.config.library.clone();
        let method = usize::try_from(method).ok().filter(|method| *method < library.methods.len());
        let Some((method, value)) = method.zip(parse(arguments, fx)) else { invalid(UNREADABLE_CALL, fx) };

        let observed = library.methods[method].call(&value, library.shift);
        self.campaigns += u64::from(matches!(
            observed.facts,
            MessageFacts::RequestVote { .. } | MessageFacts::PreVote { .. }
        ));

        let id = fx.id();
        let is_stray = evidence(fx).inference.is_stray(id, observed.facts);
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

        let library = self.config.library.clone();
        let facts = match parse(reply, fx) {
            Some(value) if is_ok => library.methods[*method].reply(observed.facts, &value, library.shift),
            _ => MessageFacts::other("Error", 0),
        };
        if is_ok && library.methods[*method].envelope.is_none() {
            self.observe(fx, |node| node.replies(caller, observed, facts));
        }

        PacketKind::Reply { is_ok, facts }
    }

    /// Returns the highest term of a leader whose request the program handles.
    pub(super) fn leader_term(&self) -> u64 {
        let reported = self.program.machine.sockets.all_data().flat_map(|calls| &calls.unanswered);
        let requests = self.calls.unanswered().chain(reported);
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
            && self.config.library.methods.get(*method).is_some_and(|it| it.envelope.is_some())
        {
            self.inbox.add(from, observed);
        }
    }

    fn pass_on(&mut self, number: u64, request: &Packet) {
        let PacketKind::Request { method, .. } = request.kind else {
            unreachable!("only requests are served")
        };
        ToProgram::Request.write(
            &mut self.program.frames,
            [number.into(), (method as u64).into(), request.bytes[..].into()],
        );
    }

    pub(super) fn on_packet(&mut self, from: ProcessId, packet: &Arc<Packet>, fx: Fx<'_, '_>) {
        self.receive(from, packet);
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
                ToProgram::Reply.write(
                    &mut self.program.frames,
                    [packet.call.1.into(), is_ok.into(), packet.bytes[..].into()],
                );
            }
            PacketKind::Reply { .. } => return,
        }

        self.run(fx);
    }
}
