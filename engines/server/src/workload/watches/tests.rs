//! Pins the decisions about watches.

use super::client::{Activity, Slot, draw_first_position, draw_lifetime};
use super::*;
use crate::fixtures::offer;
use crate::task::bytes;
use crate::workload::fixtures::chosen;
use crate::workload::turn::Draw;
use seaworthy_kv::ServerWork;
use seaworthy_node::ClientOperation::{Watch, WatchFrom};

const CLIENT: ProcessId = ProcessId(5);
const WITHIN: Span = Span::from_secs(60);

/// Lets a new main watch deliver these entries.
fn deliver(watchers: &mut Watchers, entries: &[(u64, &str)]) {
    watchers.begin(CLIENT, ProcessId(0));
    for (position, value) in entries {
        let entry = StreamEntry { position: *position, key: Bytes::default(), value: Some(bytes(value)) };
        watchers.add_event(CLIENT, &entry);
    }
}

fn debt(watchers: &Watchers, due: &[u64]) -> Option<Facts> {
    let probes = SmallSet::from_iter([bytes("probe.8;"), bytes("probe.9;")]);
    watchers.by_client[&CLIENT].debt(&probes, &due.iter().copied().collect(), WITHIN)
}

fn silent(error: &str) -> Option<Facts> {
    Some(Facts::WatchSilent { within: WITHIN, error: error.into() })
}

#[test]
fn a_watch_owes_a_new_write_and_each_due_entry_after_its_first() {
    let lacks = |position| Some(Facts::NeverDelivered { position, within: WITHIN });
    let cases: [(&[_], &[u64], _); 6] = [
        (&[], &[], silent("")),
        (&[(2, "a"), (4, "probe.1;")], &[3], silent("")),
        (&[(2, "a"), (9, "probe.9;")], &[], None),
        (&[(2, "a"), (9, "probe.9;")], &[1, 2], None),
        (&[(2, "a"), (9, "probe.9;")], &[2, 3, 4], lacks(3)),
        (&[(2, "a"), (9, "probe.9;"), (3, "b")], &[2, 3], None),
    ];
    for (entries, due, expected) in cases {
        let mut watchers = Watchers::default();
        deliver(&mut watchers, entries);
        assert_eq!(debt(&watchers, due), expected, "{entries:?}");
    }
}

#[test]
fn a_new_watch_does_not_owe_what_an_earlier_one_has_missed() {
    let mut watchers = Watchers::default();
    deliver(&mut watchers, &[(2, "a")]);
    deliver(&mut watchers, &[(9, "probe.9;")]);
    assert_eq!(debt(&watchers, &[2, 3]), None);
}

#[test]
fn an_error_explains_a_silence_only_until_the_next_event() {
    let mut watchers = Watchers::default();
    deliver(&mut watchers, &[]);
    watchers.end(CLIENT, Some("reset"));
    watchers.end(CLIENT, None);
    assert_eq!(debt(&watchers, &[]), silent("reset"));

    deliver(&mut watchers, &[(2, "a")]);
    assert_eq!(debt(&watchers, &[]), silent(""));
}

#[test]
fn a_run_gets_a_warning_if_none_of_its_watches_reports() {
    let mut watchers = Watchers::default();
    assert!(watchers.warning().is_none());
    watchers.begin(ProcessId(4), ProcessId(0));
    assert!(watchers.warning().is_some());
    deliver(&mut watchers, &[(2, "a")]);
    assert!(watchers.warning().is_none());
}

#[test]
fn a_client_starts_only_the_watches_that_it_has() {
    for (operation, watches, deadline) in [(Watch, 0, Some(7)), (WatchFrom, 0, None), (WatchFrom, 1, Some(7))]
    {
        let work = ServerWork { watches, ..ServerWork::default() };
        let mut all = Watches::default();
        all.start(work, &offer(&[operation]), 7);
        all.start(work, &offer(&[operation]), 9);
        assert_eq!(all.deadline(), deadline);
    }
}

#[test]
fn the_pause_doubles_after_each_watch_without_an_event() {
    let mut slot = Slot::default();
    for pause_ms in [100, 200, 400, 800, 1_600, 1_600] {
        slot.end(5);
        assert_eq!(slot.activity, Activity::Due(5 + Span::from_millis(pause_ms).nanos()));
    }
}

#[test]
fn a_watch_begins_at_a_recent_an_old_or_a_future_position() {
    for (highest, kind, lowest_draw, highest_draw) in
        [(50, 0, 51, 47), (50, 1, 1, 49), (50, 2, 52, 71), (0, 0, 1, 1), (0, 1, 1, 1)]
    {
        let positions = [0, u64::MAX].map(|start| {
            let choices = [(Draw::WatchStartKind, kind), (Draw::WatchStart, start)];
            draw_first_position(highest, &|purpose, bound| chosen(&choices, purpose as u32, bound))
        });
        assert_eq!(positions, [lowest_draw, highest_draw]);
    }
}

#[test]
fn a_watch_lasts_between_half_an_election_timeout_and_four() {
    let timeout = Span::from_nanos(1_000);
    assert_eq!(draw_lifetime(timeout, &|_, _| 0).nanos(), 500);
    assert_eq!(draw_lifetime(timeout, &|_, bound| bound - 1).nanos(), 3_999);
}
