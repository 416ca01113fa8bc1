//! A crash within the writes of an election. What the node then finds on its disk may be a mix of two terms
//! or two votes, so its earlier votes differ, and a node with an old log asks it first.
//!
//! This sequence was written for `half_written_vote` in hashicorp/raft.

use super::{campaign, sleep};
use crate::one;
use crate::swarm::work::if_led;
use seaworthy_scenario::{
    Answer, CrashAt, CrashPoint, Fate, Isolate, MessageKind, MessagePin, OperationRef, Pin, Propose, Step,
    Target, Transfer, Unpin,
};
use sim_core::{InFlight, RandomStream};

/// The place of RequestVote among the kinds of message.
const REQUEST_VOTE: u8 = 0;

/// Returns the steps that make a node a candidate. Some nodes vote for it only after a transfer.
fn nominate(node: u16) -> [Step; 4] {
    let transfer = Transfer { from: Target::Leader, to: Target::node(node), expect: Answer::Any };
    [if_led(vec![Step::Transfer(transfer)]), sleep(10), campaign(node), sleep(15)]
}

fn write(command: &str) -> [Step; 2] {
    [if_led(vec![Step::Propose(Propose::to_leader(command))]), sleep(15)]
}

fn other_than(stream: &mut RandomStream, nodes: u16, taken: &[u16]) -> u16 {
    let free: Vec<u16> = (0..nodes).filter(|node| !taken.contains(node)).collect();
    *stream.pick(&free)
}

/// Draws the steps that follow the election of node 0.
pub(super) fn draw(stream: &mut RandomStream, nodes: u16) -> Vec<Step> {
    let mut steps = Vec::new();

    // A second election, in which one node may not be asked.
    let leader = other_than(stream, nodes, &[0]);
    let unasked = other_than(stream, nodes, &[0, leader]);
    if !stream.one_in(4) {
        let from = Target::All;
        let to = Target::node(unasked);
        let kind = MessageKind::from_index(REQUEST_VOTE).expect("it is a place in the list of kinds");
        let pin = MessagePin::new(from, to, kind, Fate::Drop);
        steps.push(Step::Pin(Pin::Message(pin)));
    }
    steps.extend(nominate(leader));
    steps.push(Step::Unpin(Unpin { of: None }));

    // One node, mostly the old leader, misses an entry and the third election.
    let late = if !stream.one_in(3) { 0 } else { other_than(stream, nodes, &[leader]) };
    steps.push(Step::Isolate(Isolate { nodes: Target::node(late), in_flight: InFlight::Drop }));
    steps.extend(write("b"));

    let candidate = other_than(stream, nodes, &[leader, late]);
    let victim = if stream.coin() && unasked != late { unasked } else { other_than(stream, nodes, &[late]) };
    let operation = OperationRef::Coming(stream.between(1, 7));
    let when = *stream.pick(&[CrashPoint::Before, CrashPoint::Before, CrashPoint::Torn]);
    steps.push(Step::CrashAt(CrashAt {
        node: Target::node(victim),
        operation,
        when,
        keep: None,
        site: None,
    }));
    steps.extend(nominate(candidate));

    steps.extend([Step::Disarm(one(victim)), Step::Restart(one(victim)), sleep(5), Step::Heal]);
    steps.extend([campaign(late), sleep(15)]);
    steps.extend(write("after"));
    steps
}
