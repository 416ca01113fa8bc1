//! Links, cuts, partitions and held messages.

use crate::common::{BEAT_KIND, P, at, broadcaster, dropped, ms, received, steady};
use sim_core::{
    Bandwidth, DropReason, Fate, Fault, FaultError, InFlight, Latency, LinkQuality, MessagePin, Ratio,
    Record, Settings, Span,
};

#[test]
fn messages_arrive_after_their_latency() {
    let mut sim = broadcaster(&steady(4), 1, 1);
    sim.run_until(at(35));
    assert_eq!(received(&sim, 1), [(14, 1), (24, 2), (34, 3)]);
    assert_eq!(sim.stats().delivered, 3);
    assert_eq!(sim.stats().traffic(Some(P(0)), Some(BEAT_KIND)).bytes, 48);
}

#[test]
fn an_isolated_process_receives_nothing_until_it_is_reconnected() {
    let mut sim = broadcaster(&steady(1), 2, 1);
    sim.inject(&Fault::Isolate { process: P(1), in_flight: InFlight::Drop }).unwrap();
    sim.run_until(at(25));
    sim.inject(&Fault::Reconnect { process: P(1) }).unwrap();
    sim.run_until(at(45));
    assert_eq!(received(&sim, 1), [(31, 3), (41, 4)]);
    assert_eq!(received(&sim, 2).len(), 4);
    assert_eq!(dropped(&sim, DropReason::Cut), 2);
}

#[test]
fn messages_in_flight_are_lost_or_kept_as_the_cut_says() {
    for (in_flight, first) in [(InFlight::Drop, vec![]), (InFlight::Keep, vec![(15, 1)])] {
        let mut sim = broadcaster(&steady(5), 1, 1);
        sim.run_until(at(12));
        sim.inject(&Fault::Cut { from: P(0), to: P(1), in_flight }).unwrap();
        sim.run_until(at(28));
        assert_eq!(received(&sim, 1), first);
        assert_eq!(dropped(&sim, DropReason::CutInFlight), 1 - first.len());
        sim.inject(&Fault::Restore { from: P(0), to: P(1) }).unwrap();
        sim.run_until(at(36));
        assert_eq!(received(&sim, 1).last(), Some(&(35, 3)));
    }
}

#[test]
fn a_second_cut_does_not_drop_messages_that_an_earlier_one_kept() {
    let mut sim = broadcaster(&steady(5), 2, 1);
    sim.run_until(at(12));
    sim.inject(&Fault::Cut { from: P(0), to: P(1), in_flight: InFlight::Keep }).unwrap();
    sim.inject(&Fault::Isolate { process: P(2), in_flight: InFlight::Drop }).unwrap();
    sim.run_until(at(20));
    assert_eq!(received(&sim, 1), [(15, 1)]);
    assert_eq!(received(&sim, 2), []);
}

#[test]
fn partitions_connect_only_processes_of_the_same_group() {
    let mut sim = broadcaster(&steady(1), 3, 1);
    let groups = vec![vec![P(0), P(2)], vec![P(1)]];
    sim.inject(&Fault::Partition { groups, in_flight: InFlight::Drop }).unwrap();
    sim.run_until(at(15));
    assert_eq!([1, 2, 3].map(|p| received(&sim, p).len()), [0, 1, 0]);
    sim.inject(&Fault::Heal).unwrap();
    sim.run_until(at(25));
    assert_eq!([1, 2, 3].map(|p| received(&sim, p).len()), [1, 2, 1]);
}

#[test]
fn bystanders_stay_connected_to_all_groups_that_do_not_name_them() {
    let settings = Settings { bystanders: 1, ..steady(1) };
    let mut sim = broadcaster(&settings, 2, 1);
    let partition = |groups| Fault::Partition { groups, in_flight: InFlight::Drop };
    sim.inject(&partition(vec![vec![P(0)], vec![P(1)]])).unwrap();
    sim.run_until(at(15));
    assert_eq!([1, 2].map(|p| received(&sim, p).len()), [0, 1]);
    assert!(sim.is_open(P(1), P(2)) && !sim.is_open(P(0), P(1)));
    sim.inject(&partition(vec![vec![P(0)], vec![P(1), P(2)]])).unwrap();
    sim.run_until(at(25));
    assert_eq!([1, 2].map(|p| received(&sim, p).len()), [0, 1], "now the partition names it");
    sim.inject(&Fault::Heal).unwrap();
    sim.inject(&Fault::Isolate { process: P(2), in_flight: InFlight::Drop }).unwrap();
    sim.run_until(at(35));
    assert_eq!(
        [1, 2].map(|p| received(&sim, p).len()),
        [1, 1],
        "a bystander can be isolated like any other process"
    );
}

#[test]
#[should_panic(expected = "3 of 2 processes are bystanders")]
fn more_bystanders_than_processes_are_rejected() {
    broadcaster(&Settings { bystanders: 3, ..steady(1) }, 1, 1);
}

#[test]
fn held_messages_wait_for_their_release() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let from = P(0);
    let to = P(1);
    sim.run_until(at(12));
    sim.inject(&Fault::Hold { from, to, capture: false }).unwrap();
    sim.run_until(at(42));
    assert_eq!(received(&sim, 1), [(15, 1)], "the message in flight is not held");
    sim.inject(&Fault::DeliverOne { from, to, kind: Some(BEAT_KIND) }).unwrap();
    sim.run_until(at(42));
    assert_eq!(received(&sim, 1)[1..], [(42, 2)], "the oldest one, at once");
    sim.inject(&Fault::Release { from, to }).unwrap();
    sim.run_until(at(48));
    let mut rest = received(&sim, 1)[2..].to_vec();
    rest.sort_unstable();
    assert_eq!(rest, [(47, 3), (47, 4)], "the others, with a new latency");
}

#[test]
fn a_held_message_or_a_copy_of_it_can_be_delivered_by_id() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let from = P(0);
    let to = P(1);
    sim.inject(&Fault::Hold { from, to, capture: false }).unwrap();
    sim.run_until(at(42));
    let names: Vec<_> = sim.held_on(from, to).collect();
    assert_eq!(names.iter().map(|id| id.ordinal).collect::<Vec<_>>(), [0, 1, 2, 3], "oldest first");
    let third = names[2];
    for copy in [true, false] {
        sim.inject(&Fault::DeliverThis { id: third, copy }).unwrap();
        sim.run_until(at(42));
    }
    assert_eq!(received(&sim, 1), [(42, 3), (42, 3)]);
    assert_eq!(sim.stats().duplicated, 1);
    let copied = |(_, record): &&(_, _)| matches!(record, Record::Duplicated { id } if id.copy == 2);
    let copy = sim.observer().iter().find(copied).expect("the copy was recorded");
    assert!(matches!(copy.1, Record::Duplicated { id } if id.original() == third));
    assert_eq!(sim.held_on(from, to).map(|id| id.ordinal).collect::<Vec<_>>(), [0, 1, 3]);
    let before = sim.digest();
    let gone = Err(FaultError::NothingHeld { from, to });
    for copy in [true, false] {
        assert_eq!(sim.inject(&Fault::DeliverThis { id: third, copy }), gone);
    }
    assert_eq!(sim.digest(), before, "a rejected fault changes nothing");
}

#[test]
fn a_held_message_has_at_most_as_many_copies_as_there_are_ids() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let from = P(0);
    let to = P(1);
    sim.inject(&Fault::Hold { from, to, capture: false }).unwrap();
    sim.run_until(at(12));
    let id = sim.held_on(from, to).next().expect("the message is held");
    for _ in 0..300 {
        sim.inject(&Fault::DeliverThis { id, copy: true }).unwrap();
        sim.run_until(at(12));
    }
    assert_eq!(received(&sim, 1).len(), 254, "copies 2 to 255");
    assert_eq!(sim.held_on(from, to).count(), 1);
}

#[test]
fn a_hold_can_capture_messages_in_flight() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    sim.run_until(at(12));
    sim.inject(&Fault::Hold { from: P(0), to: P(1), capture: true }).unwrap();
    sim.run_until(at(18));
    assert_eq!(received(&sim, 1), []);
    sim.inject(&Fault::Heal).unwrap();
    sim.run_until(at(24));
    assert_eq!(received(&sim, 1), [(23, 1)], "healing releases it");
}

#[test]
fn delivering_from_a_link_without_held_messages_is_rejected() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let before = sim.digest();
    let fault = Fault::DeliverOne { from: P(0), to: P(1), kind: None };
    assert_eq!(sim.inject(&fault), Err(FaultError::NothingHeld { from: P(0), to: P(1) }));
    assert_eq!(sim.digest(), before);
}

#[test]
fn invalid_network_faults_are_rejected() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let in_flight = InFlight::Drop;
    for (fault, error) in [
        (Fault::Crash { process: P(2) }, FaultError::UnknownProcess(P(2))),
        (Fault::Cut { from: P(1), to: P(1), in_flight }, FaultError::SameEnds(P(1))),
        (Fault::Partition { groups: vec![vec![P(0)], vec![P(0)]], in_flight }, FaultError::InTwoGroups(P(0))),
        (Fault::DropPending { from: None, to: None, kind: Some(9) }, FaultError::UnknownKind(9)),
        (Fault::DropPending { from: Some(P(7)), to: None, kind: None }, FaultError::UnknownProcess(P(7))),
    ] {
        assert_eq!(sim.inject(&fault), Err(error), "{fault:?}");
    }
}

#[test]
fn pending_messages_can_be_dropped_in_flight_and_held() {
    let mut sim = broadcaster(&steady(5), 2, 1);
    sim.inject(&Fault::Hold { from: P(0), to: P(2), capture: false }).unwrap();
    sim.run_until(at(12));
    sim.inject(&Fault::DropPending { from: Some(P(0)), to: None, kind: Some(BEAT_KIND) }).unwrap();
    assert_eq!(dropped(&sim, DropReason::Ordered), 2);
    sim.inject(&Fault::Heal).unwrap();
    sim.run_until(at(19));
    assert_eq!((received(&sim, 1), received(&sim, 2)), (vec![], vec![]));
    sim.run_until(at(26));
    assert_eq!(received(&sim, 1), [(25, 2)]);
}

#[test]
fn a_clogged_link_delivers_after_the_clog() {
    let mut sim = broadcaster(&steady(2), 1, 1);
    sim.inject(&Fault::Clog { from: P(0), to: P(1), span: ms(35) }).unwrap();
    sim.run_until(at(45));
    let mut received = received(&sim, 1);
    received.sort_unstable();
    assert_eq!(received, [(37, 1), (37, 2), (37, 3), (42, 4)]);
}

#[test]
fn a_fifo_link_keeps_the_order_and_other_links_do_not() {
    for fifo in [true, false] {
        let link = LinkQuality { latency: Latency::Uniform(ms(1), ms(80)), fifo, ..LinkQuality::default() };
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 3);
        sim.run_until(at(2_000));
        let beats: Vec<u64> = received(&sim, 1).iter().map(|(_, beat)| *beat).collect();
        assert_eq!(beats.is_sorted(), fifo);
        assert!(beats.len() > 150);
    }
}

#[test]
fn loss_and_duplication_match_their_probabilities() {
    let link = LinkQuality {
        loss: Ratio::from_percent(20),
        duplicate: Ratio::from_percent(30),
        ..LinkQuality::default()
    };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 5);
    sim.run_until(at(100_000));
    let sent = sim.stats().traffic(None, None).messages;
    let lost = dropped(&sim, DropReason::Loss) as u64;
    let copies = sim.stats().duplicated;
    assert_eq!(sent, 10_000);
    assert!((2_800..3_200).contains(&copies), "{copies} copies");
    // Copies can be lost too.
    assert!((2_350..2_850).contains(&lost), "{lost} lost");
}

#[test]
fn reordered_messages_are_overtaken() {
    let link = LinkQuality { reorder: Ratio::from_percent(30), reorder_by: ms(25), ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 5);
    sim.run_until(at(1_000));
    let received = received(&sim, 1);
    assert!(!received.iter().map(|(_, beat)| beat).is_sorted());
    assert!(received.len() >= 95);
}

#[test]
fn pins_override_randomness() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let pin = |ordinal, fate| MessagePin {
        from: P(0),
        to: P(1),
        kind: BEAT_KIND,
        epoch: Some(0),
        ordinal,
        fate,
        only_data: false,
    };
    sim.pin_messages(vec![pin(Some(0), Fate::Latency(ms(17)))], None);
    sim.pin_messages(vec![pin(Some(1), Fate::Drop)], None);
    sim.run_until(at(36));
    assert_eq!(received(&sim, 1), [(27, 1), (35, 3)]);
}

#[test]
fn one_link_can_be_changed_alone() {
    let mut sim = broadcaster(&steady(1), 2, 1);
    let quality = LinkQuality { latency: Latency::Constant(Span::from_millis(7)), ..LinkQuality::default() };
    sim.inject(&Fault::SetQuality { from: P(0), to: P(2), quality }).unwrap();
    sim.run_until(at(18));
    assert_eq!((received(&sim, 1), received(&sim, 2)), (vec![(11, 1)], vec![(17, 1)]));
}

#[test]
fn simultaneous_deliveries_happen_in_random_order() {
    let mut orders = std::collections::BTreeSet::new();
    for seed in 0..200 {
        let mut sim = broadcaster(&steady(1), 3, seed);
        sim.run_until(at(11));
        let order: Vec<u16> = sim
            .observer()
            .iter()
            .filter_map(|(_, record)| match record {
                Record::Delivered { id, .. } => Some(id.to.0),
                _ => None,
            })
            .collect();
        orders.insert(order);
    }
    assert_eq!(orders.len(), 6, "all six orders of three deliveries");
}

#[test]
fn captured_messages_are_released_once_and_oldest_first() {
    let link =
        LinkQuality { duplicate: Ratio::ONE, latency: Latency::Constant(ms(15)), ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    sim.run_until(at(22));
    sim.inject(&Fault::Hold { from: P(0), to: P(1), capture: true }).unwrap();
    sim.inject(&Fault::DeliverOne { from: P(0), to: P(1), kind: None }).unwrap();
    sim.run_until(at(22));
    assert_eq!(received(&sim, 1), [(22, 1)]);
    sim.inject(&Fault::Release { from: P(0), to: P(1) }).unwrap();
    sim.run_until(at(38));
    let mut rest = received(&sim, 1)[1..].to_vec();
    rest.sort_unstable();
    assert_eq!(rest, [(37, 1), (37, 2), (37, 2)], "each message and its copy, once");
}

#[test]
fn a_held_message_can_be_delivered_at_once_over_a_clogged_link() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let from = P(0);
    let to = P(1);
    sim.inject(&Fault::Hold { from, to, capture: false }).unwrap();
    sim.inject(&Fault::Clog { from, to, span: ms(500) }).unwrap();
    sim.run_until(at(12));
    sim.inject(&Fault::DeliverOne { from, to, kind: None }).unwrap();
    sim.run_until(at(12));
    assert_eq!(received(&sim, 1), [(12, 1)]);
}

#[test]
fn healing_starts_a_new_stream_on_fifo_links() {
    let link = LinkQuality { latency: Latency::Constant(ms(5)), fifo: true, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    sim.inject(&Fault::Clog { from: P(0), to: P(1), span: ms(100_000) }).unwrap();
    sim.run_until(at(12));
    sim.inject(&Fault::Heal).unwrap();
    sim.run_until(at(26));
    assert_eq!(received(&sim, 1), [(25, 2)]);
}

#[test]
#[ignore = "slow"]
fn a_large_network_can_be_cut_link_by_link() {
    let mut sim = broadcaster(&steady(5), 120, 1);
    for from in 0..121 {
        for to in (0..121).filter(|to| *to != from) {
            sim.inject(&Fault::Cut { from: P(from), to: P(to), in_flight: InFlight::Drop }).unwrap();
        }
    }
    sim.run_until(at(30));
    assert_eq!(sim.stats().delivered, 0);
}

#[test]
fn more_groups_than_processes_are_rejected() {
    let mut sim = broadcaster(&steady(5), 1, 1);
    let fault = Fault::Partition { groups: vec![vec![]; 70_000], in_flight: InFlight::Drop };
    assert_eq!(sim.inject(&fault), Err(FaultError::TooManyGroups(70_000)));
}

#[test]
fn a_fifo_link_does_not_wait_for_removed_messages() {
    let link = LinkQuality { latency: Latency::Constant(ms(5)), fifo: true, ..LinkQuality::default() };
    let from = P(0);
    let to = P(1);
    let slow = |ordinal, millis| {
        let kind = BEAT_KIND;
        let epoch = Some(0);
        let fate = Fate::Latency(ms(millis));
        MessagePin { from, to, kind, epoch, ordinal: Some(ordinal), fate, only_data: false }
    };
    let ways: [&[Fault]; 3] = [
        &[Fault::DropPending { from: Some(from), to: None, kind: None }],
        &[Fault::Cut { from, to, in_flight: InFlight::Drop }, Fault::Restore { from, to }],
        &[
            Fault::Hold { from, to, capture: true },
            Fault::DropPending { from: None, to: Some(to), kind: None },
        ],
    ];

    for way in ways {
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
        sim.pin_messages(vec![slow(0, 500)], None);
        sim.run_until(at(12));
        for fault in way {
            sim.inject(fault).unwrap();
        }
        sim.inject(&Fault::Release { from, to }).unwrap();
        sim.run_until(at(36));
        assert_eq!(received(&sim, 1), [(25, 2), (35, 3)], "{way:?}");
    }

    // It waits for the remaining messages, but not for those of an earlier stream.
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 2, 1);
    sim.pin_messages(vec![slow(0, 100)], None);
    sim.run_until(at(12));
    sim.inject(&Fault::SetQuality { from, to, quality: link }).unwrap();
    sim.pin_messages(vec![slow(1, 15)], None);
    sim.run_until(at(22));
    sim.inject(&Fault::Cut { from, to: P(2), in_flight: InFlight::Drop }).unwrap();
    sim.run_until(at(42));
    assert_eq!(received(&sim, 1), [(35, 2), (35, 3)]);

    sim.inject(&Fault::DropPending { from: Some(from), to: Some(to), kind: Some(9) }).unwrap_err();
    sim.run_until(at(130));
    assert_eq!(received(&sim, 1)[2..5], [(45, 4), (55, 5), (65, 6)]);
}

/// Returns links on which a beat takes 40 ms to enter, and then 15 ms to arrive.
fn narrow() -> Settings {
    let link = LinkQuality { bandwidth: Bandwidth::per_second(400), fifo: true, ..steady(15).link };
    Settings { link, ..Settings::default() }
}

#[test]
fn a_crash_loses_only_what_has_not_entered_the_link_and_frees_it() {
    let mut sim = broadcaster(&narrow(), 1, 1);
    sim.run_until(at(55));
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    assert_eq!(dropped(&sim, DropReason::SenderDown), 4);
    sim.inject(&Fault::Restart { process: P(0) }).unwrap();
    sim.run_until(at(125));
    assert_eq!(received(&sim, 1).iter().map(|(time, _)| *time).collect::<Vec<_>>(), [65, 120]);
}

#[test]
fn dropped_messages_use_no_bandwidth() {
    let mut sim = broadcaster(&narrow(), 1, 1);
    sim.run_until(at(55));
    sim.inject(&Fault::Cut { from: P(0), to: P(1), in_flight: InFlight::Drop }).unwrap();
    sim.inject(&Fault::Restore { from: P(0), to: P(1) }).unwrap();
    sim.run_until(at(120));
    assert_eq!(received(&sim, 1), [(115, 6)]);
}

#[test]
fn the_copy_of_a_queued_message_is_lost_with_it() {
    let mut sim = broadcaster(&narrow(), 1, 1);
    sim.run_until(at(35));
    sim.inject(&Fault::DuplicatePending { from: None, to: None, kind: None }).unwrap();
    sim.inject(&Fault::Crash { process: P(0) }).unwrap();
    assert_eq!(dropped(&sim, DropReason::SenderDown), 6);
}
