//! Messages that are corrupted in flight.

use crate::common::{BEAT_KIND, P, at, broadcaster, dropped, ms, received, steady};
use sim_core::{
    DropReason, Fate, Fault, Latency, LinkQuality, MessageId, MessagePin, Ratio, Record, Settings,
};

#[test]
fn a_corrupted_message_is_dropped_on_arrival() {
    let link = LinkQuality {
        latency: Latency::Constant(ms(4)),
        corrupt: Ratio::from_percent(25),
        ..LinkQuality::default()
    };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    let mut sound = broadcaster(&steady(4), 1, 1);
    sim.run_until(at(10_004));
    sound.run_until(at(10_004));
    let lost: Vec<u64> = sim
        .observer()
        .iter()
        .filter_map(|(stamp, record)| match record {
            Record::Dropped { reason: DropReason::Corrupt, .. } => Some(stamp.at.nanos() / 1_000_000),
            _ => None,
        })
        .collect();
    assert!((200..300).contains(&lost.len()), "{} of 1,000", lost.len());
    assert!(lost.iter().all(|at| at % 10 == 4), "each 4 ms after it was sent");
    let mut all: Vec<u64> = received(&sim, 1).iter().map(|(at, _)| *at).chain(lost).collect();
    all.sort_unstable();
    assert_eq!(all, received(&sound, 1).iter().map(|(at, _)| *at).collect::<Vec<_>>());
}

#[test]
fn corruption_changes_no_other_draw_and_is_drawn_for_each_copy() {
    let rough = LinkQuality {
        latency: Latency::Uniform(ms(1), ms(30)),
        loss: Ratio::from_percent(10),
        duplicate: Ratio::from_percent(30),
        reorder: Ratio::from_percent(10),
        ..LinkQuality::default()
    };
    let arrivals = |corrupt| {
        let link = LinkQuality { corrupt, ..rough };
        let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 3);
        sim.run_until(at(3_000));
        let lines = sim.observer().iter();
        let arrived = lines.filter_map(|(stamp, record)| match record {
            Record::Delivered { id, .. } => Some((stamp.at, *id, true)),
            Record::Dropped { id, reason: DropReason::Corrupt } => Some((stamp.at, *id, false)),
            _ => None,
        });
        arrived.collect::<Vec<_>>()
    };

    let sound = arrivals(Ratio::ZERO);
    let damaged = arrivals(Ratio::from_percent(50));
    assert!(sound.iter().all(|(.., whole)| *whole));
    let ids =
        |arrivals: &[(_, _, bool)]| -> Vec<_> { arrivals.iter().map(|(at, id, _)| (*at, *id)).collect() };
    assert_eq!(ids(&sound), ids(&damaged), "the same messages arrive at the same times");

    let is_whole = |copy, of: &MessageId| {
        let id = MessageId { copy, ..*of };
        damaged.iter().find(|(_, other, _)| *other == id).map(|(.., whole)| *whole)
    };
    let pairs: Vec<_> = damaged
        .iter()
        .filter(|(_, id, _)| id.copy == 1)
        .map(|(_, id, whole)| (is_whole(0, id), *whole))
        .collect();
    for pair in [(Some(true), true), (Some(true), false), (Some(false), true), (Some(false), false)] {
        assert!(pairs.contains(&pair), "{pair:?}");
    }
}

#[test]
fn corruption_is_detected_by_a_paused_receiver_but_not_by_a_crashed_one() {
    let link = LinkQuality { corrupt: Ratio::ONE, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    sim.inject(&Fault::Pause { process: P(1) }).unwrap();
    sim.run_until(at(15));
    assert_eq!(dropped(&sim, DropReason::Corrupt), 1);
    sim.inject(&Fault::Crash { process: P(1) }).unwrap();
    sim.run_until(at(25));
    assert_eq!((dropped(&sim, DropReason::Corrupt), dropped(&sim, DropReason::Down)), (1, 1));
}

#[test]
fn pinned_and_manually_delivered_messages_are_never_corrupted() {
    let from = P(0);
    let to = P(1);
    let link =
        LinkQuality { latency: Latency::Constant(ms(5)), corrupt: Ratio::ONE, ..LinkQuality::default() };
    let mut sim = broadcaster(&Settings { link, ..Settings::default() }, 1, 1);
    let fate = Fate::Latency(ms(2));
    sim.pin_messages(
        vec![MessagePin { from, to, kind: BEAT_KIND, epoch: None, ordinal: Some(0), fate, only_data: false }],
        None,
    );
    sim.run_until(at(22));
    assert_eq!(received(&sim, 1), [(12, 1)], "the pin applies");

    sim.inject(&Fault::Hold { from, to, capture: true }).unwrap();
    sim.run_until(at(32));
    let mut released = sim.clone();
    sim.inject(&Fault::DeliverOne { from, to, kind: None }).unwrap();
    sim.inject(&Fault::DeliverOne { from, to, kind: None }).unwrap();
    sim.run_until(at(32));
    assert_eq!(received(&sim, 1).len(), 3);

    // A released message stays as it was.
    let quality = LinkQuality { corrupt: Ratio::ZERO, ..link };
    released.inject(&Fault::SetQuality { from, to, quality }).unwrap();
    released.inject(&Fault::Release { from, to }).unwrap();
    released.run_until(at(38));
    assert_eq!(dropped(&released, DropReason::Corrupt), 1, "it was corrupted before it was captured");
    assert_eq!(received(&released, 1), [(12, 1), (37, 3)], "nothing was decided about the other one");
}

#[cfg(feature = "serde")]
#[test]
fn a_link_quality_without_corruption_in_json_has_none() {
    let text = r#"{"latency":{"constant":"1ms"},"loss":"0%","duplicate":"0%","reorder":"0%","reorder_by":"20ms","fifo":false}"#;
    assert_eq!(serde_json::from_str::<LinkQuality>(text).unwrap(), LinkQuality::default());
    let damaged = LinkQuality { corrupt: Ratio::from_percent(3), ..LinkQuality::default() };
    let text = serde_json::to_string(&damaged).unwrap();
    assert_eq!(serde_json::from_str::<LinkQuality>(&text).unwrap(), damaged, "{text}");
}
