//! Tests of snapshots: they restore the same machine, and invalid bytes are refused.

use super::{KEY, append, apply, cas, get, open, put, value};
use crate::machine::{Config, Machine};
use crate::{Effect, Key, Operation, Response, RestoreError, SessionId};

/// Creates a machine with several keys, a session for each kind of response, and a session without one.
fn sample() -> Machine {
    let mut machine = Machine::new(Config::new(16).expect("the number of sessions is valid"));
    let delete = |key| Operation::Delete { key: Key(key) };
    machine.apply(1, b"x1");
    let steps = [
        get(),
        append("0.1;"),
        get(),
        cas(Some("nothing like it"), "0.2;"),
        cas(Some("0.1;"), "0.3;"),
        Operation::Cas { key: Key(300), expected: Some(value("")), value: value("0.4;") },
        delete(7),
        delete(7),
        put("0.5;"),
        Operation::Put { key: Key(u32::MAX), value: value("") },
    ];
    for operation in steps {
        let session = open(&mut machine);
        apply(&mut machine, session, session * 3, operation);
    }
    open(&mut machine);
    machine
}

#[test]
fn a_snapshot_restores_the_machine() {
    for machine in [Machine::default(), sample()] {
        let restored = Machine::restore(&machine.snapshot()).expect("the snapshot is valid");
        assert_eq!(restored, machine);
        assert_eq!(restored.hash(), machine.hash());
        assert_eq!(restored.snapshot(), machine.snapshot());
    }
}

#[test]
fn equal_machines_have_equal_snapshots() {
    let state = |order: [u32; 2]| {
        let mut machine = Machine::default();
        open(&mut machine);
        for (number, key) in (1..).zip(order) {
            apply(&mut machine, 1, number, Operation::Put { key: Key(key), value: value("v") });
        }
        machine
    };
    assert_eq!(state([1, 2]).snapshot(), state([2, 1]).snapshot());
    assert_ne!(state([1, 2]).snapshot(), state([1, 3]).snapshot());
}

#[test]
fn a_restored_machine_continues_like_the_original() {
    let mut machine = sample();
    let steps = [(2, 99, append("a")), (99, 1, get()), (4, 12, append("b"))];
    let mut restored = Machine::restore(&machine.snapshot()).expect("the snapshot is valid");
    for (session, number, operation) in steps {
        let applied = apply(&mut machine, session, number, operation.clone());
        assert_eq!(apply(&mut restored, session, number, operation), applied);
        assert_eq!(restored.hash(), machine.hash());
    }
}

#[test]
fn a_retry_after_a_restore_is_still_a_duplicate() {
    let mut machine = Machine::default();
    open(&mut machine);
    let before = apply(&mut machine, 1, 1, append("a")).response;
    let mut restored = Machine::restore(&machine.snapshot()).expect("the snapshot is valid");
    let again = apply(&mut restored, 1, 1, append("a"));
    assert_eq!(again.effect, Effect::Duplicate { session: SessionId(1), number: 1 });
    assert_eq!(again.response, before);
    assert_eq!(restored.read(KEY), Some(&value("a")));
}

#[test]
fn a_restored_machine_expires_the_same_session() {
    let mut machine = Machine::new(Config::new(2).expect("the number of sessions is valid"));
    let first = open(&mut machine);
    let second = open(&mut machine);
    apply(&mut machine, first, 1, get());
    let mut restored = Machine::restore(&machine.snapshot()).expect("the snapshot is valid");
    open(&mut restored);
    assert_eq!(apply(&mut restored, second, 1, get()).response, Response::SessionExpired);
}

#[test]
fn restored_machines_write_the_same_bytes() {
    let bytes = sample().snapshot();
    let mut restored = 0u32;
    let mut refused = 0u32;
    let mut hashes = std::collections::BTreeMap::new();
    for index in 0..bytes.len() {
        assert!(Machine::restore(&bytes[..index]).is_err(), "cut at {index}");
        for byte in 0..=u8::MAX {
            let mut bytes = bytes.clone();
            bytes[index] = byte;
            match Machine::restore(&bytes) {
                Ok(machine) => {
                    assert_eq!(machine.snapshot(), bytes, "byte {index} is {byte}");
                    assert_eq!(machine.hash(), machine.hash_from_scratch());
                    // Different snapshots have different hashes.
                    let before = hashes.insert(machine.hash(), bytes.clone());
                    assert!(before.is_none_or(|before| before == bytes), "byte {index} is {byte}");
                    restored += 1;
                }
                Err(_) => refused += 1,
            }
        }
    }
    assert!(restored > 1_000 && refused > 1_000, "{restored} and {refused}");
}

#[test]
fn random_bytes_do_not_panic() {
    let mut stream = sim_core::RandomStream::new(1, "hostile", 0);
    for length in 0..400 {
        let mut bytes = b"\xd7kv\x01".to_vec();
        bytes.extend((0..length).map(|_| u8::try_from(stream.below(256)).expect("the number fits a byte")));
        if let Ok(machine) = Machine::restore(&bytes) {
            assert_eq!(machine.snapshot(), bytes);
        }
    }
}

#[test]
fn restore_errors_name_the_invalid_part() {
    // The header of a machine with `sessions_max` 1 that has applied 5 entries, none of them opaque.
    let with = |rest: &[u8]| [&b"\xd7kv\x01\x01\x05\0\0\0\0\0\0\0\0"[..], rest].concat();
    let claims = b"\xff\xff\xff\xff\xff\xff\xff\xff\xff\x01";
    assert_eq!(Machine::restore(&with(b"\0\0")).map(|machine| machine.applied()), Ok(5));
    for (bytes, error) in [
        (Vec::new(), RestoreError::NotASnapshot),
        (b"\xd7kv\x02".to_vec(), RestoreError::NotASnapshot),
        (b"\xd7kv\x01\0".to_vec(), RestoreError::Malformed("header")),
        // The highest possible number of keys, or length of a value, and no data.
        (with(claims), RestoreError::Malformed("keys")),
        (with(&[&b"\x01\x07"[..], claims].concat()), RestoreError::Malformed("keys")),
        // Keys in the wrong order, and a key that is there twice.
        (with(b"\x02\x07\0\x06\0\0"), RestoreError::Malformed("keys")),
        (with(b"\x02\x07\0\x07\0\0"), RestoreError::Malformed("keys")),
        // More sessions than allowed; session 0; a session that was active before it was opened; one that was
        // active after the last applied entry.
        (with(b"\0\x02\x01\x01\0\x02\x02\0"), RestoreError::Malformed("sessions")),
        (with(b"\0\x01\0\0\0"), RestoreError::Malformed("sessions")),
        (with(b"\0\x01\x02\x01\0"), RestoreError::Malformed("sessions")),
        (with(b"\0\x01\x02\x06\0"), RestoreError::Malformed("sessions")),
        // An unknown response.
        (with(b"\0\x01\x02\x02\x01\x09"), RestoreError::Malformed("sessions")),
        (with(b"\0\0\0"), RestoreError::Trailing),
    ] {
        assert_eq!(Machine::restore(&bytes).map_err(|found| (found, bytes.clone())), Err((error, bytes)));
    }
}
