//! Faults of pending messages: duplicating, shuffling and delivering them, and silencing their sender.

use crate::common::{BEAT_KIND, Note, P, Sim, at, broadcaster, dropped, inject, ms, received, steady};
use sim_core::inspect::{Due, EventKind};
use sim_core::{
    DropReason, Fault, FaultError, InFlight, Latency, LinkQuality, MessageId, ProcessId, Ratio, Record,
    Settings,
};

const ALL: Fault = Fault::DuplicatePending { from: None, to: None, kind: None };

fn shuffle(from: Option<ProcessId>) -> Fault {
    Fault::Shuffle { from, to: None, kind: None }
}

fn deliver_all(to: Option<ProcessId>) -> Fault {
    Fault::DeliverAll { from: None, to, kind: None }
}

fn drop_after(count: u32) -> Fault {
    Fault::DropAfter { process: P(0), count }
}

/// Returns the number of messages in flight to one process, or to all.
fn in_flight(sim: &Sim, to: Option<ProcessId>) -> usize {
    let scheduled = sim.pending_events().into_iter().filter(|event| matches!(event.when, Due::At(_)));
    let is_receiver = |process| to.is_none_or(|to| to == process);
    scheduled
        .filter(|event| matches!(event.what, EventKind::Message { id, .. } if is_receiver(id.to)))
        .count()
}

/// Returns the IDs of the delivered messages.
fn delivered(sim: &Sim) -> Vec<MessageId> {
    let lines = sim.observer().iter();
    lines
        .filter_map(|(_, record)| match record {
            Record::Delivered { id, .. } => Some(*id),
            _ => None,
        })
        .collect()
}

/// Returns the beats that a process received, in order.
fn beats_of(sim: &Sim, process: u16) -> Vec<u64> {
    received(sim, process).into_iter().map(|(_, beat)| beat).collect()
}

fn beats(sim: &Sim) -> Vec<u64> {
    beats_of(sim, 1)
}

#[test]
fn copies_made_by_a_fault_have_their_own_ids_and_latencies() {
    let link = LinkQuality {
        latency: Latency::Uniform(ms(30), ms(60)),
        duplicate: Ratio::ONE,
        ..LinkQuality::default()
    };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 2, 1);
    sim.run_until(at(12));
    assert_eq!(in_flight(&sim, Some(P(1))), 2, "the message and its duplicate from the link");

    inject(&mut sim, Fault::DuplicatePending { from: Some(P(0)), to: Some(P(1)), kind: Some(BEAT_KIND) });
    inject(&mut sim, Fault::DuplicatePending { from: None, to: Some(P(1)), kind: None });
    assert_eq!(in_flight(&sim, Some(P(1))), 8);
    inject(&mut sim, Fault::DuplicatePending { from: Some(P(1)), to: None, kind: None });
    assert_eq!(in_flight(&sim, Some(P(2))), 2, "these were not selected");

    inject(&mut sim, Fault::Cut { from: P(0), to: P(1), in_flight: InFlight::Keep });
    inject(&mut sim, Fault::DuplicatePending { from: None, to: Some(P(1)), kind: None });
    sim.run_until(at(80));
    let mut copies: Vec<u8> = delivered(&sim).iter().filter(|id| id.to == P(1)).map(|id| id.copy).collect();
    copies.sort_unstable();
    assert_eq!(copies, (0..16).collect::<Vec<u8>>(), "a cut does not drop messages in flight");

    let times: std::collections::BTreeSet<u64> = received(&sim, 1).iter().map(|(at, _)| *at).collect();
    assert!(times.len() > 8, "they arrive at {times:?}");
    assert!(times.iter().all(|at| (40..=72).contains(at)));
    let records = sim.observer().iter().filter(|(_, record)| matches!(record, Record::Duplicated { .. }));
    assert_eq!(records.count() as u64, sim.stats().duplicated);
}

#[test]
fn held_messages_can_be_duplicated_by_a_fault_and_later_by_the_link() {
    let from = P(0);
    let to = P(1);
    let link = LinkQuality { duplicate: Ratio::ONE, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    inject(&mut sim, Fault::Hold { from, to, capture: false });
    sim.run_until(at(22));
    assert!(sim.is_held(from, to) && !sim.is_held(to, from));
    inject(&mut sim, ALL);
    assert_eq!(sim.held_messages(Some(from), None, Some(BEAT_KIND)), 4);
    assert_eq!(sim.held_messages(Some(to), None, None), 0);
    for expected in [1, 2, 1] {
        inject(&mut sim, Fault::DeliverOne { from, to, kind: None });
        sim.run_until(at(22));
        assert_eq!(beats(&sim).last(), Some(&expected), "copies come after the messages that were there");
    }
}

#[test]
fn copies_are_numbered_even_if_the_original_is_gone() {
    let from = P(0);
    let to = P(1);
    let link = LinkQuality { duplicate: Ratio::ONE, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    inject(&mut sim, Fault::Hold { from, to, capture: false });
    sim.run_until(at(12));
    inject(&mut sim, ALL);
    inject(&mut sim, Fault::Release { from, to });
    assert_eq!(in_flight(&sim, None), 3, "the link has duplicated the original");
    inject(&mut sim, Fault::Hold { from, to, capture: true });
    inject(&mut sim, ALL);
    inject(&mut sim, Fault::DropPending { from: None, to: None, kind: None });
    let of = |record: &Record<_, _>| match record {
        Record::Dropped { id, .. } => Some(id.copy),
        _ => None,
    };
    let mut copies: Vec<u8> = sim.observer().iter().filter_map(|(_, record)| of(record)).collect();
    copies.sort_unstable();
    assert_eq!(copies, [0, 1, 2, 3, 4, 5], "no ID is used twice");
    // The copies of the next message have their own numbers.
    sim.run_until(at(22));
    inject(&mut sim, ALL);
    inject(&mut sim, deliver_all(None));
    sim.run_until(at(22));
    assert_eq!(delivered(&sim).iter().map(|id| (id.ordinal, id.copy)).collect::<Vec<_>>(), [(1, 0), (1, 2)]);
}

#[test]
fn a_message_in_flight_has_at_most_as_many_copies_as_there_are_ids() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    sim.run_until(at(12));
    for _ in 0..12 {
        inject(&mut sim, ALL);
    }
    assert_eq!(in_flight(&sim, None), 255, "copy 1 is reserved for the link");
    sim.run_until(at(19));
    assert_eq!(in_flight(&sim, None), 0);
}

#[test]
fn a_copy_of_a_corrupted_message_is_corrupted() {
    let link = LinkQuality { corrupt: Ratio::ONE, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    sim.run_until(at(10));
    inject(&mut sim, ALL);
    sim.run_until(at(15));
    assert_eq!(dropped(&sim, DropReason::Corrupt), 2);
}

#[test]
fn the_oldest_held_message_can_be_found_across_links() {
    let mut sim = broadcaster(&steady(2), 2, 1);
    for to in [2, 1] {
        inject(&mut sim, Fault::Hold { from: P(0), to: P(to), capture: false });
        sim.run_until(at(if to == 2 { 15 } else { 25 }));
    }
    let oldest = |sim: &Sim, to: u16| sim.oldest_held(|id| id.to == P(to)).map(|id| (id.to, id.ordinal));
    assert_eq!(oldest(&sim, 1), Some((P(1), 1)), "the first message was sent before the link was held");
    assert_eq!(sim.oldest_held(|_| true).map(|id| (id.to, id.ordinal)), oldest(&sim, 2));
    inject(&mut sim, Fault::DeliverOne { from: P(0), to: P(2), kind: None });
    assert_eq!(oldest(&sim, 2), Some((P(2), 1)));
    assert_eq!(sim.oldest_held(|id| id.to == P(0)), None);
}

#[test]
fn the_pins_of_one_process_can_be_removed() {
    let mut sim = broadcaster(&steady(2), 1, 1);
    let pin = |from: u16, to: u16| {
        let kind = BEAT_KIND;
        let fate = sim_core::Fate::Drop;
        sim_core::MessagePin {
            from: P(from),
            to: P(to),
            kind,
            epoch: None,
            ordinal: None,
            fate,
            only_data: false,
        }
    };
    sim.pin_messages(vec![pin(0, 1)], None);
    sim.unpin(P(1));
    sim.run_until(at(25));
    assert_eq!(beats(&sim), [0; 0], "messages of other processes stay pinned");
    sim.unpin(P(0));
    sim.run_until(at(45));
    assert_eq!(beats(&sim), [3, 4]);
}

#[test]
fn shuffled_messages_in_flight_exchange_their_times_of_arrival() {
    let link = LinkQuality { latency: Latency::Uniform(ms(100), ms(200)), ..LinkQuality::default() };
    let run = |shuffles: &[u64], lost: Option<u32>| {
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
        sim.run_until(at(85));
        if let Some(ordinal) = lost {
            let fate = sim_core::Fate::Drop;
            let from = P(0);
            let to = P(1);
            let kind = BEAT_KIND;
            sim.pin_messages(
                vec![sim_core::MessagePin {
                    from,
                    to,
                    kind,
                    epoch: None,
                    ordinal: Some(ordinal),
                    fate,
                    only_data: false,
                }],
                None,
            );
        }

        for time in shuffles {
            sim.run_until(at(*time));
            inject(&mut sim, shuffle(Some(P(0))));
        }
        sim.run_until(at(96));
        inject(&mut sim, Fault::Isolate { process: P(0), in_flight: InFlight::Keep });
        sim.run_until(at(400));
        received(&sim, 1)
    };

    let shuffled = run(&[95], None);
    let plain = run(&[], None);
    let times = |received: &[(u64, u64)]| received.iter().map(|(at, _)| *at).collect::<Vec<_>>();
    let order = |received: &[(u64, u64)]| received.iter().map(|(_, beat)| *beat).collect::<Vec<_>>();
    assert_eq!(shuffled.len(), 9);
    assert_eq!(times(&shuffled), times(&plain), "the times are the same");
    assert_ne!(order(&shuffled), order(&plain), "the order is different");
    assert_eq!(run(&[95, 95], None), shuffled, "two shuffles at the same time are one");
    assert_ne!(order(&run(&[95, 96], None)), order(&shuffled), "a later shuffle is different");

    // One message less leaves the others in their order.
    let without = order(&run(&[95], Some(8)));
    assert_eq!(without, order(&shuffled).into_iter().filter(|beat| *beat != 9).collect::<Vec<_>>());
}

#[test]
fn a_shuffle_mixes_links_but_not_fifo_links() {
    let fifo = LinkQuality { latency: Latency::Constant(ms(50)), fifo: true, ..LinkQuality::default() };
    let loose = LinkQuality { fifo: false, ..fifo };
    let slow = LinkQuality { latency: Latency::Constant(ms(90)), ..loose };
    let mut swapped = std::collections::BTreeSet::new();
    for seed in 0..20 {
        let mut sim = broadcaster(&Settings { link: fifo, ..Settings::default() }, 3, seed);
        for (to, quality) in [(2, loose), (3, slow)] {
            inject(&mut sim, Fault::SetQuality { from: P(0), to: P(to), quality });
        }
        sim.run_until(at(42));
        inject(&mut sim, shuffle(None));
        inject(&mut sim, Fault::Isolate { process: P(0), in_flight: InFlight::Keep });
        sim.run_until(at(200));
        let stream = [(60, 1), (70, 2), (80, 3), (90, 4)];
        assert_eq!(received(&sim, 1), stream, "seed {seed}: the stream keeps its order");
        let two = received(&sim, 2);
        let three = received(&sim, 3);
        let mut times: Vec<u64> = two.iter().chain(&three).map(|(at, _)| *at).collect();
        times.sort_unstable();
        assert_eq!(times, [60, 70, 80, 90, 100, 110, 120, 130], "seed {seed}");
        swapped.insert(two.iter().filter(|(at, _)| *at > 90).count());
    }
    assert!(swapped.len() > 2, "messages of fast and slow links are mixed in different ways: {swapped:?}");
}

#[test]
fn shuffled_held_messages_stay_on_their_link() {
    let hold = |to| Fault::Hold { from: P(0), to: P(to), capture: false };
    let mut orders = std::collections::BTreeSet::new();
    for seed in 0..40 {
        let mut sim = broadcaster(&steady(1), 2, seed);
        inject(&mut sim, hold(1));
        inject(&mut sim, hold(2));
        sim.run_until(at(32));
        inject(&mut sim, Fault::Shuffle { from: None, to: Some(P(1)), kind: None });

        let mut one_by_one = sim.clone();
        for _ in 0..3 {
            inject(&mut one_by_one, Fault::DeliverOne { from: P(0), to: P(1), kind: None });
            one_by_one.run_until(at(32));
        }

        inject(&mut sim, deliver_all(None));
        sim.run_until(at(32));
        assert_eq!(beats(&sim), beats(&one_by_one), "seed {seed}: the first in the row is the oldest");
        assert_eq!(
            received(&sim, 2),
            [(32, 1), (32, 2), (32, 3)],
            "seed {seed}: this link was not asked for"
        );
        orders.insert(beats(&sim));
    }
    assert_eq!(orders.len(), 6, "all six orders of three messages");

    let fifo = LinkQuality { fifo: true, ..LinkQuality::default() };
    for seed in 0..10 {
        let mut sim = broadcaster(&Settings { link: fifo, ..Settings::default() }, 1, seed);
        inject(&mut sim, hold(1));
        sim.run_until(at(32));
        inject(&mut sim, shuffle(None));
        inject(&mut sim, Fault::Heal);
        sim.run_until(at(35));
        assert_eq!(beats(&sim), [1, 2, 3], "seed {seed}: a stream keeps its order");
    }
}

#[test]
fn all_held_messages_can_be_delivered_at_once_and_oldest_first() {
    for seed in 0..20 {
        let mut sim = broadcaster(&steady(1), 2, seed);
        for to in [1, 2] {
            inject(&mut sim, Fault::Hold { from: P(0), to: P(to), capture: false });
        }
        sim.run_until(at(42));
        inject(&mut sim, Fault::Cut { from: P(0), to: P(1), in_flight: InFlight::Drop });
        inject(&mut sim, Fault::Clog { from: P(0), to: P(2), span: ms(500) });
        assert!(sim.request(P(1), 1));
        sim.request_at(at(42), P(1), 2);
        let mut some = sim.clone();
        inject(&mut sim, deliver_all(None));
        assert_eq!(sim.held_messages(None, None, None), 0);
        sim.run_until(at(42));
        let order: Vec<(u32, ProcessId)> = delivered(&sim).iter().map(|id| (id.ordinal, id.to)).collect();
        let expected: Vec<_> = (0..4).flat_map(|ordinal| [(ordinal, P(1)), (ordinal, P(2))]).collect();
        assert_eq!(order, expected, "seed {seed}");
        let notes = crate::common::notes(&sim, 1);
        assert_eq!(notes.last(), Some(&(42, Note::Request(2))), "before any other event that is due");
        inject(&mut some, deliver_all(Some(P(2))));
        inject(&mut some, Fault::DeliverAll { from: Some(P(1)), to: None, kind: None });
        assert_eq!(some.held_messages(None, None, None), 4);
        some.run_until(at(42));
        assert_eq!((received(&some, 1).len(), received(&some, 2).len()), (0, 4));
        assert!(some.is_held(P(0), P(2)), "the link stays held");
    }
}

#[test]
fn captured_messages_come_before_newer_ones() {
    let from = P(0);
    let to = P(1);
    let mut sim = broadcaster(&steady(15), 1, 1);
    sim.run_until(at(12));
    inject(&mut sim, Fault::Hold { from, to, capture: false });
    sim.run_until(at(22));
    inject(&mut sim, Fault::Hold { from, to, capture: true });
    for expected in [1, 2] {
        inject(&mut sim, Fault::DeliverOne { from, to, kind: None });
        sim.run_until(at(22));
        assert_eq!(beats(&sim).last(), Some(&expected));
    }
}

#[test]
fn a_process_can_be_silenced_between_two_messages_of_a_broadcast() {
    let mut sim = broadcaster(&steady(1), 3, 1);
    assert_eq!(sim.messages_left(P(0)), None);
    sim.run_until(at(5));
    inject(&mut sim, drop_after(4));
    sim.run_until(at(35));
    assert_eq!(
        [1, 2, 3].map(|p| beats_of(&sim, p)),
        [vec![1, 2], vec![1], vec![1]],
        "in the order of sending"
    );
    assert_eq!(dropped(&sim, DropReason::Ordered), 5);
    assert_eq!(sim.messages_left(P(0)), Some(0));
    // A crash does not end it, and a new limit replaces the old one.
    inject(&mut sim, Fault::Crash { process: P(0) });
    inject(&mut sim, Fault::Restart { process: P(0) });
    sim.run_until(at(46));
    assert_eq!(dropped(&sim, DropReason::Ordered), 8);
    inject(&mut sim, drop_after(1));
    sim.run_until(at(57));
    assert_eq!(received(&sim, 1).last(), Some(&(56, 2)));
    assert_eq!(dropped(&sim, DropReason::Ordered), 10);
    // Messages that a cut link drops count too.
    inject(&mut sim, drop_after(2));
    inject(&mut sim, Fault::Cut { from: P(0), to: P(1), in_flight: InFlight::Drop });
    sim.run_until(at(67));
    assert_eq!(dropped(&sim, DropReason::Cut), 1);
    assert_eq!((received(&sim, 2).last(), received(&sim, 3).last()), (Some(&(66, 3)), Some(&(11, 1))));
}

#[test]
fn silence_ends_when_it_is_undone_or_the_network_is_healed() {
    let process = P(0);
    for end in [Fault::StopDropping { process }, Fault::Reconnect { process }, Fault::Heal] {
        let mut sim = broadcaster(&steady(1), 2, 1);
        inject(&mut sim, drop_after(0));
        inject(&mut sim, Fault::DropAfter { process: P(1), count: 7 });
        sim.run_until(at(15));
        inject(&mut sim, Fault::StopDropping { process: P(2) });
        inject(&mut sim, end.clone());
        assert_eq!(sim.messages_left(P(0)), None, "{end:?}");
        assert_eq!(sim.messages_left(P(1)).is_some(), end != Fault::Heal, "{end:?}");
        sim.run_until(at(25));
        assert_eq!((received(&sim, 1), received(&sim, 2)), (vec![(21, 2)], vec![(21, 2)]), "{end:?}");
    }
}

#[test]
fn messages_sent_before_the_silence_are_not_dropped() {
    let from = P(0);
    let to = P(1);
    let mut sim = broadcaster(&steady(5), 1, 1);
    sim.run_until(at(12));
    inject(&mut sim, Fault::Hold { from, to, capture: true });
    inject(&mut sim, drop_after(0));
    inject(&mut sim, Fault::Release { from, to });
    sim.run_until(at(30));
    assert_eq!(received(&sim, 1), [(17, 1)]);
}

#[test]
fn invalid_message_faults_are_rejected_and_change_nothing() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let digest = sim.digest();
    let unknown = P(2);
    let kind = Some(9);
    for (fault, error) in [
        (
            Fault::DeliverAll { from: Some(unknown), to: None, kind: None },
            FaultError::UnknownProcess(unknown),
        ),
        (
            Fault::DuplicatePending { from: None, to: Some(unknown), kind },
            FaultError::UnknownProcess(unknown),
        ),
        (Fault::Shuffle { from: None, to: None, kind }, FaultError::UnknownKind(9)),
        (Fault::DropAfter { process: unknown, count: 1 }, FaultError::UnknownProcess(unknown)),
        (Fault::StopDropping { process: unknown }, FaultError::UnknownProcess(unknown)),
    ] {
        assert_eq!(sim.inject(&fault), Err(error), "{fault:?}");
    }
    assert_eq!(sim.digest(), digest);
    for fault in [ALL, shuffle(None), deliver_all(None), Fault::StopDropping { process: P(1) }] {
        inject(&mut sim, fault);
    }
    sim.run_until(at(16));
    assert_eq!(received(&sim, 1), [(15, 1)], "faults without effect are allowed");
}
