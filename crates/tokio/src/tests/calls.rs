//! Calls between nodes, and answers to clients.

use super::{MS, Probe, Rig, append, millis, setup, start};
use crate::adapter::server::{Body, Packet};
use seaworthy_node::{Action, Event, MessageFacts, NodeId, Payload, ReadId, ReadMode, Refusal};

async fn call_twice(probe: Probe) {
    probe.log(format!("{:?}", probe.server.call(NodeId(1), append(1, 0)).await));
    probe.log(format!("{:?}", probe.server.call_within(NodeId(1), append(1, 0), millis(20)).await));
}

/// Returns a reply to the only request that the node has sent.
fn reply(rig: &mut Rig, term: u64) -> Packet<Probe> {
    match rig.take_actions()[..] {
        [Action::Send(_, Packet { body: Body::Request { call: Some(call), request }, .. })] => {
            Packet::new(Body::Reply { call, request, reply: (term, true) })
        }
        ref other => panic!("expected one call: {other:?}"),
    }
}

#[test]
fn a_call_takes_only_its_own_reply_and_only_once() {
    let before_crash = reply(&mut Rig::with(&start(1), setup(call_twice), false), 8);
    let mut rig = Rig::with(&start(2), setup(call_twice), false);
    let own = reply(&mut rig, 9);

    rig.handle(Event::Message { from: NodeId(1), message: before_crash });
    rig.handle(Event::Message { from: NodeId(2), message: own.clone() });
    assert_eq!(rig.log(), [""; 0]);
    rig.handle(Event::Message { from: NodeId(1), message: own.clone() });
    rig.handle(Event::Message { from: NodeId(1), message: own });
    assert_eq!(rig.log(), ["0ns Ok((9, true))"]);
}

#[test]
fn a_call_times_out_and_its_late_reply_is_ignored() {
    let mut rig = Rig::new(call_twice);
    let late = reply(&mut rig, 9);
    rig.run_to(310 * MS);
    rig.handle(Event::Message { from: NodeId(1), message: late });
    rig.run_to(400 * MS);
    assert_eq!(rig.log(), ["300ms Err(NoReply)", "320ms Err(NoReply)"]);
}

#[test]
fn a_call_to_the_node_itself_stays_off_the_network() {
    let mut rig = Rig::new(|probe| async move {
        probe.log(format!("{:?}", probe.server.call(NodeId(0), append(4, 0)).await));
    });
    assert_eq!(rig.log(), ["0ns serves 0", "0ns Ok((4, true))"]);
    assert!(rig.take_actions().is_empty());
}

#[test]
fn a_reply_is_described_by_its_request_and_shows_only_the_users_value() {
    let mut rig = Rig::new(|_| async {});
    let request = MessageFacts::AppendEntries { term: 3, prev_index: 4, prev_term: 2, entries: 2, commit: 0 };
    rig.handle(Event::Message {
        from: NodeId(1),
        message: Packet::new(Body::Request { call: None, request }),
    });
    assert!(rig.take_actions().is_empty());

    rig.request(1, request);
    let [Action::Send(NodeId(1), reply)] = &rig.take_actions()[..] else { panic!("expected one reply") };
    assert_eq!(reply.facts, MessageFacts::AppendEntriesAccepted { term: 3, match_index: 6 });
    assert_eq!(format!("{reply:?}"), "(3, true)");
    assert_eq!(
        format!("{:?}", Packet::<Probe>::new(Body::Request { call: Some(1), request })),
        format!("{request:?}")
    );
}

#[test]
fn a_late_refusal_names_its_proposal_or_is_dropped() {
    let mut rig = Rig::new(|_| async {});
    rig.handle(Event::Propose(Payload::new(b"slow")));
    rig.handle(Event::Transfer { to: NodeId(2) });
    rig.handle(Event::Transfer { to: NodeId(0) });
    rig.run_to(20 * MS);

    let actions = rig.take_actions();
    let [Action::Refuse(Refusal::NotAMember(NodeId(0))), Action::RefuseProposal(command, _)] = &actions[..]
    else {
        panic!("{actions:?}")
    };
    assert_eq!(command.as_slice(), b"slow");
}

#[test]
fn an_error_refuses_a_read_and_means_nothing_for_an_event_without_an_answer() {
    let mut rig = Rig::new(|_| async {});
    rig.handle(Event::Campaign);
    rig.handle(Event::Read { id: ReadId(3), mode: ReadMode::Index });
    assert!(matches!(rig.take_actions()[..], [Action::RefuseRead(ReadId(3))]));
}
