//! A sequence of steps in which a node leads again while its old messages are still in flight.
//!
//! It needs three leader changes and two delays in order. `reactive` gets there too, but takes several times
//! as many runs. This sequence was written for the injected bug `earlier_round_answered`.

use super::{MS, work};
use crate::timeline::Timeline;
use seaworthy_scenario::{
    Answer, Bind, Cut, Deliver, Ends, Held, HeldLinks, Hold, HowMany, Links, MessageKind, Name, Propose,
    Read, ReadKind, Scenario, Sleep, Step, Target, Transfer,
};
use sim_core::{InFlight, RandomStream, Span};

/// Adds the sequence to one scenario in eight, once or twice.
pub(crate) fn draw(timeline: &mut Timeline, stream: &mut RandomStream, scenario: &Scenario, horizon: Span) {
    // It needs a quorum without the old leader.
    if scenario.nodes < 3 || !stream.one_in(8) {
        return;
    }
    for number in 1..=stream.between(1, 2) {
        let at = stream.span(MS(100), horizon);
        timeline.at(at, work::if_led(leads_again(stream, number, scenario)));
    }
}

fn name(word: &str, number: u64) -> Name {
    format!("{word}{number}").parse().expect("letters and digits")
}

fn pause(stream: &mut RandomStream, least: Span, most: Span) -> Step {
    Step::Sleep(Sleep::For(stream.span(least.max(Span::from_micros(1)), most.max(least))))
}

fn in_flight(stream: &mut RandomStream) -> InFlight {
    if stream.coin() { InFlight::Keep } else { InFlight::Drop }
}

/// Holds the messages of a new leader to enough followers for a majority. Reads make it send many messages.
/// It hands over leadership and gets it back. Only then do these followers receive the old messages. Their
/// responses are held until the others have elected a new leader, and then the old leader gets a read.
fn leads_again(stream: &mut RandomStream, number: u64, scenario: &Scenario) -> Vec<Step> {
    let [first, late, other] = ["again", "hears", "next"].map(|word| name(word, number));
    let old = || Target::Named(first.clone());
    let late_followers = || Target::Named(late.clone());
    let next = || Target::Named(other.clone());
    let old_messages = || Held::OneWay { from: old(), to: late_followers() };
    let responses = || Held::OneWay { from: Target::all_but(old()), to: old() };
    let ends = || Ends::OneWay { from: old(), to: Target::all_but(old()) };

    let deliver = |from, to, index| {
        let kind = MessageKind::from_index(index);
        Step::Deliver(Deliver { from: Some(from), to: Some(to), kind, count: HowMany::All })
    };
    let hand_over = |to| Step::Transfer(Transfer { from: Target::Leader, to, expect: Answer::Any });
    let read = |kind, within| Step::Read(Read { at: old(), within, ..Read::at_leader(kind) });

    let mut positions: Vec<u16> = (0..=(scenario.nodes - 1) / 2).collect();
    stream.shuffle(&mut positions);
    let mut positions = positions.into_iter().map(Target::Follower);
    let followers = positions.len() as u64;
    let successor = positions.next().unwrap_or(Target::Follower(0));

    let mut steps = vec![
        Step::Bind(Bind { name: first.clone(), to: Target::Leader }),
        Step::Bind(Bind { name: late.clone(), to: Target::List(positions.collect()) }),
        Step::Bind(Bind { name: other.clone(), to: successor }),
        Step::Hold(Hold { links: old_messages(), capture: stream.coin() }),
    ];
    for _ in 0..stream.between(3, 10) {
        steps.extend([read(ReadKind::ReadIndex, Span::ZERO), pause(stream, Span::ZERO, MS(5))]);
    }

    steps.extend([pause(stream, MS(1), MS(30)), work::if_led(vec![hand_over(next())])]);
    steps.extend([pause(stream, MS(5), MS(30)), work::if_led(vec![hand_over(old())])]);
    steps.push(pause(stream, MS(5), MS(40)));

    steps.push(Step::Hold(Hold { links: responses(), capture: stream.coin() }));
    // The first message brings the followers to the term in which they then receive messages of an earlier
    // one.
    steps.extend([
        deliver(old(), late_followers(), 0),
        pause(stream, MS(1), MS(20)),
        deliver(old(), late_followers(), 2),
    ]);

    steps.push(Step::Cut(Cut { ends: ends(), in_flight: in_flight(stream) }));
    steps.push(until_nodes_vote_again(stream, scenario));
    steps.push(work::if_follows(next(), vec![Step::Campaign(next())]));
    steps.push(pause(stream, MS(3), MS(30)));
    steps.push(work::if_led(vec![Step::Propose(Propose::to_leader(format!("more{number}x")))]));
    steps.push(pause(stream, MS(3), MS(30)));

    if stream.coin() {
        steps.push(read(ReadKind::ReadIndex, Span::ZERO));
    }
    steps.push(deliver(late_followers(), old(), 3));
    steps.push(read(*stream.pick(&[ReadKind::Lease, ReadKind::ReadIndex]), MS(1)));

    steps.extend([old_messages(), responses()].map(|links| Step::Release(HeldLinks { links })));
    steps.push(Step::Join(Links { ends: ends() }));

    let if_followed = |then| work::if_led(vec![work::if_any(Target::Followers, followers, then)]);
    // A new leader has sent few rounds of heartbeats. Names are known only in the block that binds them.
    let begin = if_followed(vec![hand_over(Target::Follower(u16::from(stream.coin())))]);
    vec![begin, pause(stream, MS(5), MS(30)), if_followed(steps)]
}

/// Waits until nodes that heard from the leader vote again, which is after the shortest election timeout.
fn until_nodes_vote_again(stream: &mut RandomStream, scenario: &Scenario) -> Step {
    let (shortest, longest) = scenario.raft.election_timeout;
    pause(stream, shortest, shortest.plus(scenario.raft.heartbeat).min(longest))
}
