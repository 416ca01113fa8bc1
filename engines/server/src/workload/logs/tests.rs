//! Pins the decisions about logs.

use super::scan::Scan;
use super::*;
use crate::fixtures::{call, offer, put, shown, values};
use crate::task::bytes;
use crate::workload::fixtures::{Choices, Client};
use ClientOperation::{Append, Publish};
use Draw::{Depth, IsAhead, Position};

fn log(positions: &[u64]) -> KnownLog {
    KnownLog { positions: positions.iter().copied().collect() }
}

#[test]
fn a_put_appends_and_any_other_call_reads_a_position() {
    for (operation, action, expected) in
        [(Append, put("a"), "Append a"), (Publish, put("a"), "Publish a"), (Append, Action::Get, "Read [5]")]
    {
        assert_eq!(shown(&job_of(call(5, action), &offer(&[operation]))), expected);
    }
}

#[test]
fn only_appends_and_reads_that_find_an_entry_show_its_position() {
    let at = |position| Served { position: Some(position), ..Served::default() };
    let read = Job::Read { positions: vec![2, 3, 4, 5], is_complete: false };
    let cases: [(Job, Served, &[u64]); 3] = [
        (Job::Append(bytes("a")), at(7), &[7]),
        (Job::Publish(bytes("a")), at(7), &[]),
        (read, values(&["a", "", "c", ""]), &[2, 4]),
    ];

    for (job, served, positions) in cases {
        let mut known = KnownLog::default();
        assert_eq!(known.note_result(&job, &served), positions.last().copied());
        assert_eq!(known.positions, log(positions).positions);
        assert_eq!(known.next_position(), positions.last().unwrap_or(&0) + 1);
    }
}

#[test]
fn most_reads_go_to_the_three_newest_entries() {
    let known = [10, 20, 30, 40, 50];
    let cases: [(_, &[u64], Choices<'_>, _); 7] = [
        (Append, &[], &[], 1),
        (Append, &known, &[(Position, 0)], 50),
        (Append, &known, &[], 30),
        (Append, &known, &[(Depth, 0)], 10),
        (Append, &known, &[(IsAhead, 0)], 30),
        (Publish, &known, &[(IsAhead, 0)], 61),
        (Publish, &known, &[], 30),
    ];
    for (operation, positions, choices, expected) in cases {
        let drawn = Client::of(&[operation]).turn(choices, |turn| log(positions).draw_position(turn, 60));
        assert_eq!(drawn, expected, "{operation:?}, {choices:?}");
    }
}

#[test]
fn the_final_read_includes_the_gaps_unless_they_are_too_large() {
    let cases: [(_, &[u64], _); 4] = [
        (Append, &[], "Read []"),
        (Append, &[3, 6], "Read [3 4 5 6]"),
        (Append, &[3, 5_000], "Read [3 5000]"),
        (Publish, &[3, 4], "Read [1 2 3 4]"),
    ];
    for (operation, positions, expected) in cases {
        assert_eq!(shown(&log(positions).final_read(&offer(&[operation]), true)), expected);
    }
}

#[test]
fn only_a_complete_read_grows_between_its_attempts() {
    let offer = offer(&[Append]);
    for (is_complete, expected) in [(true, "Read [1 2]"), (false, "Read [1]")] {
        let first = log(&[1]).final_read(&offer, is_complete);
        assert_eq!(shown(&log(&[1, 2]).updated(&first, &offer)), expected);
    }
}

#[test]
fn only_a_current_read_of_one_position_must_find_its_entry() {
    let of_log = |from, is_complete| Request::ReadLog { from, is_complete };
    let cases: [(&[u64], _, _, _); 5] = [
        (&[4], false, false, Request::ReadEntry(4)),
        (&[4], false, true, of_log(4, false)),
        (&[4], true, false, of_log(4, true)),
        (&[4, 5], false, false, of_log(4, false)),
        (&[], true, false, of_log(0, true)),
    ];
    for (positions, is_complete, has_stale_reads, expected) in cases {
        assert_eq!(read_request(positions, is_complete, has_stale_reads), expected);
    }
}

#[test]
fn the_answer_to_a_read_leaves_out_empty_positions() {
    let entry = StreamEntry { position: 5, key: Bytes::default(), value: Some(bytes("b")) };
    assert_eq!(read_answer(&[4, 5], &values(&["", "b"])), Answer::Entries(vec![entry]));
}

#[test]
fn each_attempt_of_a_scan_reads_twice_as_far() {
    let cases: [(&[u64], _); 2] =
        [(&[], [(10, 10), (9, 11), (7, 13)]), (&[10, 12], [(10, 11), (9, 14), (7, 16)])];
    for (entries, attempts) in cases {
        let mut scan = Scan::around(10);
        for (first, last) in attempts {
            assert_eq!(scan.widen(), first);
            let end =
                (first..100).find(|position| !scan.continues_after(*position, entries.contains(position)));
            assert_eq!(end, Some(last));
        }
    }
}
