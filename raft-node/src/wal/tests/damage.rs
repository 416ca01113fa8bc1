//! Recovery when both copies of a frame are damaged. It refuses the log unless this could be a torn end.

use std::collections::BTreeMap;
use std::ops::Range;

use super::disk::{Files, SALT, recover};
use super::history;
use crate::storage::{Durable, HardState};
use crate::types::{LogIndex, PersistId, Term};
use crate::wal::frame::{Body, CompleteState, DecodedFrame, Frame, HEADER_BYTES, SEQ_MAX, header};
use crate::wal::{File, Recovered, Sink, Wal};

/// Files after some durable writes, and the states before the first write and after each write.
struct WrittenFiles {
    files: Files,
    states: Vec<Durable>,
}

/// Makes `count` writes durable, `together` at a time.
fn write(count: u64, together: u64) -> WrittenFiles {
    let mut files = Files::default();
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    let mut states = vec![Durable::default()];
    for id in 1..=count {
        let write = history::command(id, 5 + usize::try_from(id * 7 % 20).unwrap());
        let mut durable = states.last().unwrap().clone();
        durable.apply(write.clone());
        wal.persist_with_log(PersistId(id), &write, (durable.base, &durable.log), &mut files);
        states.push(durable);
        if id % together == 0 {
            files.settle(&mut wal);
        }
    }
    files.settle(&mut wal);
    WrittenFiles { files, states }
}

/// Returns the frames of a file by number: the position of each, and the frame that it records as durable.
fn frames(bytes: &[u8]) -> BTreeMap<u64, (Range<usize>, u64)> {
    let mut at = HEADER_BYTES;
    let mut frames = BTreeMap::new();
    while let Some((frame, len)) = DecodedFrame::decode(SALT, &bytes[at..]) {
        frames.insert(frame.seq, (at..at + len, frame.durable));
        at += len;
    }
    assert_eq!(at, bytes.len());
    frames
}

#[test]
fn a_frame_that_is_damaged_in_both_copies_is_reported_if_another_frame_records_it_as_durable() {
    for (count, together, expected) in [(8, 1, 7), (8, 3, 6), (9, 3, 6), (8, 100, 1)] {
        let WrittenFiles { files, states } = write(count, together);
        let log = frames(files.read(File::Log));
        let tail = frames(files.read(File::Tail));

        let mut reported = 0;
        for (seq, (range, _)) in log.iter().skip(1) {
            let mut files = files.clone();
            files.flip(File::Log, range.end * 8 - 1);
            files.flip(File::Tail, tail[seq].0.end * 8 - 1);

            // The start of the tail is never torn, because the tail was replaced atomically with at least one
            // frame.
            let begins_tail = tail.keys().next() == Some(seq);
            let claimed =
                log.iter().filter(|(other, _)| *other != seq).map(|(_, (_, durable))| *durable).max();
            match recover(&files) {
                Err(_) => {
                    assert!(claimed >= Some(*seq) || begins_tail, "{together} together, frame {seq}");
                    reported += 1;
                }
                Ok(recovered) => {
                    assert!(claimed < Some(*seq) && !begins_tail, "{together} together, frame {seq}");
                    // The first frame has the complete state before the first write.
                    let before = &states[usize::try_from(seq - 2).unwrap()];
                    assert_eq!(recovered.durable, *before, "{together} together, frame {seq}");
                }
            }
        }
        assert_eq!(reported, expected, "{count} writes, {together} together");
    }
}

/// Misdirects one or both copies of each write, to every position in the log.
#[test]
#[ignore = "slow"]
fn a_misdirected_write_is_never_mistaken_for_a_torn_end() {
    for together in [1, 3, 100] {
        let WrittenFiles { files, states } = write(8, together);
        let log = frames(files.read(File::Log));
        let tail = frames(files.read(File::Tail));

        let mut repaired = 0_u32;
        let mut reported = 0_u32;
        for (seq, (in_log, _)) in log.iter().skip(1) {
            let in_tail = &tail[seq].0;
            let elsewhere =
                [None, Some(0), Some(HEADER_BYTES), Some(in_tail.start / 2), in_tail.start.checked_sub(9)];
            for (to, tail_to) in (0..in_log.start).flat_map(|to| elsewhere.map(|tail_to| (to, tail_to))) {
                let mut files = files.clone();
                files.misdirect(File::Log, in_log.clone(), to);
                if let Some(to) = tail_to.filter(|to| *to < in_tail.start) {
                    files.misdirect(File::Tail, in_tail.clone(), to);
                }

                match recover(&files) {
                    Err(_) => reported += 1,
                    Ok(recovered) => {
                        assert_eq!(
                            recovered.durable,
                            *states.last().unwrap(),
                            "{seq} at {to} and {tail_to:?}"
                        );
                        assert!(recovered.repair.rewrites);
                        repaired += 1;
                    }
                }
            }
        }
        assert!(repaired > 100 && reported > 1000, "{together} together: {repaired} {reported}");
    }
}

#[test]
fn a_misdirected_write_in_the_tail_is_detected_if_the_log_is_damaged() {
    let WrittenFiles { files, states } = write(8, 100);
    let log = frames(files.read(File::Log));
    let tail = frames(files.read(File::Tail));
    let mut reported = 0;
    for (seq, (in_log, _)) in log.iter().skip(2) {
        let in_tail = &tail[seq].0;
        // The last position overwrites the previous frame.
        for to in (0..HEADER_BYTES + 1).chain(core::iter::once(in_tail.start - tail[&(seq - 1)].0.len())) {
            let mut files = files.clone();
            files.flip(File::Log, in_log.end * 8 - 1);
            files.misdirect(File::Tail, in_tail.clone(), to);
            match recover(&files) {
                Err(_) => reported += 1,
                Ok(recovered) => {
                    assert_eq!(recovered.durable, *states.last().unwrap(), "frame {seq} at {to}")
                }
            }
        }
    }
    assert!(reported > 100, "{reported}");
}

/// The end of the log is lost, and two bytes at the start of the tail are damaged. The rest of the tail
/// cannot be trusted, but it shows that more was written.
#[test]
fn an_intact_log_is_refused_if_a_damaged_tail_continues_after_it() {
    let WrittenFiles { files, states } = write(8, 100);
    let log = frames(files.read(File::Log));
    let last = *log.keys().last().unwrap();
    for (seq, (range, _)) in log {
        let mut files = files.clone();
        files.put(File::Log, |bytes| bytes.truncate(range.end));
        files.put(File::Tail, |bytes| bytes[HEADER_BYTES + 4..HEADER_BYTES + 6].fill(0));
        match recover(&files) {
            Err(refused) => {
                assert!(seq < last && refused.what.ends_with("are in the wrong place"), "{refused}");
            }
            Ok(recovered) => {
                assert_eq!(seq, last);
                assert_eq!(recovered.durable, *states.last().unwrap());
                assert!(recovered.repair.rewrites);
            }
        }
    }
}

#[test]
fn a_frame_with_an_invalid_number_is_damaged() {
    let state = CompleteState {
        hard: HardState::default(),
        snapshot: None,
        base: (LogIndex::ZERO, Term::ZERO),
        log: &[],
    };
    for seq in [0, u64::MAX] {
        let mut files = Files::default();
        files.put(File::Log, |bytes| {
            bytes.extend_from_slice(&header(File::Log, SALT));
            Frame { seq, durable: 0, position: 20, body: Body::Complete(state), metadata: &[] }
                .encode(SALT, bytes);
        });
        let refused = recover(&files).unwrap_err().to_string();
        assert_eq!(refused, "the log is corrupt at byte 20: the first frame is damaged", "{seq}");
    }
}

#[test]
fn frame_numbers_cannot_overflow() {
    let state = CompleteState {
        hard: HardState::default(),
        snapshot: None,
        base: (LogIndex::ZERO, Term::ZERO),
        log: &[],
    };
    let forged = |seq| {
        let mut files = Files::default();
        files.put(File::Log, |bytes| {
            bytes.extend_from_slice(&header(File::Log, SALT));
            Frame { seq, durable: 0, position: 20, body: Body::Complete(state), metadata: &[] }
                .encode(SALT, bytes);
        });
        files
    };
    // A log with the highest valid number can be recovered, repaired and recovered again.
    let mut files = forged(SEQ_MAX / 2 - 1);
    files.append(File::Log, &[1]);
    let mut wal = recover(&files).unwrap().wal;
    wal.start(&mut files);
    files.settle(&mut wal);
    assert!(recover(&files).is_ok());
    for seq in [SEQ_MAX / 2 + 1, SEQ_MAX] {
        let refused = recover(&forged(seq)).unwrap_err().to_string();
        assert!(refused.ends_with("a frame number is too high"), "{seq}: {refused}");
    }
}

/// Commands are stored unchanged, so a command could look like a frame if the frame around it is torn.
#[test]
fn a_command_that_looks_like_a_frame_is_ignored_without_the_salt() {
    let WrittenFiles { files, states } = write(3, 1);
    let torn = |salt, seq, durable| {
        let mut files = files.clone();
        let position = files.read(File::Log).len() as u64 + 9;
        let body = Body::Change { hard: None, snapshot: None, log: None };
        let mut fake = Vec::new();
        Frame { seq, durable, position, body, metadata: &[] }.encode(salt, &mut fake);
        files.append(File::Log, &[&[0; 9], &fake[..], &[0]].concat());
        files
    };
    for (seq, durable) in [(5, 0), (100, 99), (SEQ_MAX / 2, 0), (SEQ_MAX, 0)] {
        let mut files = torn(!SALT, seq, durable);
        let recovered = recover(&files).unwrap();
        assert_eq!(recovered.durable, *states.last().unwrap());
        let mut wal = recovered.wal;
        wal.start(&mut files);
        files.settle(&mut wal);
        assert_eq!(recover(&files).unwrap().durable, *states.last().unwrap(), "it can be recovered again");
    }
    // With the right salt the frame is trusted.
    assert!(recover(&torn(SALT, 100, 99)).is_err());
}

#[test]
fn a_log_keeps_its_first_salt() {
    let WrittenFiles { files, states } = write(3, 1);
    let again = |files: &Files, salt| {
        Wal::recover(files.read(File::Log), files.read(File::Tail), files.read(File::Snapshot), salt)
    };
    let mut files = files;
    for salt in [0, 1, 2] {
        files.append(File::Log, b"torn");
        let Recovered { mut wal, durable, .. } = again(&files, salt).unwrap();
        assert_eq!(durable, *states.last().unwrap());
        wal.start(&mut files);
        files.settle(&mut wal);
    }
    // The tail of another log is not a copy of this one.
    files.put(File::Tail, |bytes| bytes[..HEADER_BYTES].copy_from_slice(&header(File::Tail, 7)));
    assert!(again(&files, 0).unwrap().repair.rewrites);
}

/// One byte at the start of the tail is damaged, and the last frame of the log is torn. The frame is in the
/// tail, or torn there too.
#[test]
fn a_torn_end_is_cut_even_if_one_byte_at_the_start_of_the_tail_is_damaged() {
    for (together, bits) in [(1, 1_u8), (3, 0xff), (100, 0x18)] {
        let WrittenFiles { files, states } = write(8, together);
        let log = frames(files.read(File::Log));
        let tail = frames(files.read(File::Tail));
        let first = tail.values().next().unwrap().0.clone();
        let last = log.values().last().unwrap().0.clone();
        let before = &states[states.len() - 2];
        for at in 0..first.end {
            for left in [0, 1, last.len() / 2, last.len() - 1] {
                let mut torn = files.clone();
                torn.put(File::Log, |bytes| bytes.truncate(last.start + left));
                torn.put(File::Tail, |bytes| bytes[at] ^= bits);
                let recovered = recover(&torn).unwrap();
                assert_eq!(recovered.durable, *states.last().unwrap(), "byte {at}: the frame is in the tail");
                assert!(recovered.repair.rewrites);
                torn.put(File::Tail, |bytes| bytes.truncate(bytes.len() - 1 - left.min(last.len() - 2)));
                let recovered = recover(&torn).unwrap();
                assert_eq!(recovered.durable, *before, "byte {at}: the frame is torn in both copies");
                assert!(recovered.repair.rewrites);
            }
            // The last frame is damaged too, but its copy is intact. It was durable, so it is not cut.
            let mut damaged = files.clone();
            damaged.flip(File::Log, last.end * 8 - 1);
            damaged.put(File::Tail, |bytes| bytes[at] ^= bits);
            assert_eq!(recover(&damaged).unwrap().durable, *states.last().unwrap(), "byte {at}");
        }
    }
}

/// Two bytes at the start of the tail are damaged, or one there and one in the log's copy. Recovery does not
/// guess.
#[test]
fn more_than_one_damaged_byte_at_the_start_of_the_tail_is_not_repaired() {
    let WrittenFiles { files, .. } = write(8, 100);
    let log = frames(files.read(File::Log));
    let tail = frames(files.read(File::Tail));
    let (seq, first) = tail.iter().map(|(seq, (range, _))| (*seq, range.clone())).next().unwrap();
    let last = log.values().last().unwrap().0.clone();
    for at in first.start..first.end - 1 {
        for (file, other) in [(File::Tail, at + 1), (File::Log, log[&seq].0.start)] {
            let mut files = files.clone();
            files.put(File::Tail, |bytes| bytes[at] ^= 1);
            files.put(file, |bytes| bytes[other] ^= 1);
            files.put(File::Log, |bytes| bytes.truncate(last.end - 1));
            assert!(recover(&files).is_err(), "bytes {at} and {other} of {file:?}");
        }
    }
}
