//! Adds a fault to the digest of a run.

use super::Fault;
use crate::{Digest, Encode, FileId, ProcessId};

impl Encode for Fault {
    fn encode(&self, digest: &mut Digest) {
        let link = |from: &ProcessId, to: &ProcessId| u64::from(from.0) << 16 | u64::from(to.0);
        // One more than the number, so that `None` is 0.
        let some = |process: &Option<ProcessId>| process.map_or(0, |p| u64::from(p.0) + 1);
        let some_kind = |kind: &Option<u8>| kind.map_or(0, |k| u64::from(k) + 1);
        let matching = |from: &Option<ProcessId>, to: &Option<ProcessId>| some(from) << 32 | some(to);
        let some_file = |file: &Option<FileId>| file.map_or(0, |file| u64::from(file.0) + 1);

        match self {
            Self::Cut { from, to, in_flight } => digest.pair(1 | (*in_flight as u64) << 8, link(from, to)),
            Self::Restore { from, to } => digest.pair(2, link(from, to)),
            Self::Isolate { process, in_flight } => {
                digest.pair(3 | (*in_flight as u64) << 8, u64::from(process.0));
            }
            Self::Reconnect { process } => digest.pair(4, u64::from(process.0)),
            Self::Partition { groups, in_flight } => {
                digest.pair(5 | (*in_flight as u64) << 8, groups.len() as u64);
                for group in groups {
                    digest.word(group.len() as u64);
                    for process in group {
                        digest.word(u64::from(process.0));
                    }
                }
            }
            Self::Heal => digest.word(6),
            Self::Hold { from, to, capture } => digest.pair(7 | u64::from(*capture) << 8, link(from, to)),
            Self::Release { from, to } => digest.pair(8, link(from, to)),
            Self::DeliverOne { from, to, kind } => digest.pair(9 | some_kind(kind) << 8, link(from, to)),
            Self::DropPending { from, to, kind } => {
                digest.pair(10 | some_kind(kind) << 8, matching(from, to));
            }
            Self::Clog { from, to, span } => {
                digest.pair(11, link(from, to));
                digest.word(span.nanos());
            }
            Self::SetQuality { from, to, quality } => {
                digest.pair(12, link(from, to));
                quality.encode(digest);
            }
            Self::Crash { process } => digest.pair(13, u64::from(process.0)),
            Self::Restart { process } => digest.pair(14, u64::from(process.0)),
            Self::Pause { process } => digest.pair(15, u64::from(process.0)),
            Self::Resume { process } => digest.pair(16, u64::from(process.0)),
            Self::SetDisk { process, quality } => {
                digest.pair(17, u64::from(process.0));
                quality.encode(digest);
            }
            Self::StallDisk { process } => digest.pair(18, u64::from(process.0)),
            Self::UnstallDisk { process } => digest.pair(19, u64::from(process.0)),
            Self::CompleteSync { process } => digest.pair(20, u64::from(process.0)),
            Self::FailOperation { process, nth } => {
                digest.pair(21 | u64::from(*nth) << 8, u64::from(process.0));
            }
            Self::FailSync { process, nth, unsynced } => {
                let which = u64::from(*nth) << 8 | *unsynced as u64;
                digest.pair(22 | which << 8, u64::from(process.0));
            }
            Self::LimitDisk { process, bytes } => {
                digest.pair(23 | u64::from(bytes.is_some()) << 8, u64::from(process.0));
                digest.word(bytes.unwrap_or(0));
            }
            Self::FlipBits { process, file, offset, bits } => {
                let location = u64::from(offset.is_some()) << 32 | some_file(file) << 16 | some_kind(bits);
                digest.pair(24 | location << 8, u64::from(process.0));
                digest.word(offset.unwrap_or(0));
            }
            Self::Misdirect { process, file, offset } => {
                let location = u64::from(offset.is_some()) << 8 | u64::from(file.0);
                digest.pair(25 | location << 8, u64::from(process.0));
                digest.word(offset.unwrap_or(0));
            }
            Self::SetHonesty { process, honesty } => {
                digest.pair(26 | (*honesty as u64) << 8, u64::from(process.0));
            }
            Self::WipeDisk { process } => digest.pair(27, u64::from(process.0)),
            Self::SetCrashMode { process, mode } => {
                let mode = (mode.journal as u64) << 16 | u64::from(mode.torn) << 8 | mode.kept as u64;
                digest.pair(28 | mode << 8, u64::from(process.0));
            }
            Self::CrashAt { process, operation, when } => {
                digest.pair(29 | (*when as u64) << 8 | u64::from(process.0) << 16, *operation);
            }
            Self::CrashAtComing { process, coming, when } => {
                digest.pair(30 | (*when as u64) << 8 | u64::from(process.0) << 16, *coming);
            }
            Self::DisarmCrash { process } => digest.pair(31, u64::from(process.0)),
            Self::HealDisk { process } => digest.pair(32, u64::from(process.0)),
            Self::SetClock { process, clock } => {
                digest.pair(33, u64::from(process.0));
                clock.encode(digest);
            }
            Self::DeliverAll { from, to, kind } => {
                digest.pair(34 | some_kind(kind) << 8, matching(from, to));
            }
            Self::DuplicatePending { from, to, kind } => {
                digest.pair(35 | some_kind(kind) << 8, matching(from, to));
            }
            Self::Shuffle { from, to, kind } => digest.pair(36 | some_kind(kind) << 8, matching(from, to)),
            Self::HoldPending { from, to, kind } => {
                digest.pair(40 | some_kind(kind) << 8, matching(from, to))
            }
            Self::DropAfter { process, count } => {
                digest.pair(37 | u64::from(*count) << 8, u64::from(process.0));
            }
            Self::StopDropping { process } => digest.pair(38, u64::from(process.0)),
            Self::Redirect { from, to, kinds, receiver } => {
                digest.pair(41 | u64::from(receiver.0) << 8, link(from, to));
                digest.word(*kinds);
            }
            Self::KeepAtCrash { process, kept } => digest.pair(42 | u64::from(process.0) << 8, *kept),
            Self::FailRead { process, nth } => digest.pair(43 | u64::from(*nth) << 8, u64::from(process.0)),
            Self::LoseFile { process, file } => {
                digest.pair(44 | u64::from(file.0) << 8, u64::from(process.0))
            }
            Self::Kill { process } => digest.pair(45, u64::from(process.0)),
            Self::KillInstead { process } => digest.pair(46, u64::from(process.0)),
            Self::ResetConnections { from, to } => digest.pair(47, link(from, to)),
            Self::DeliverThis { id, copy } => {
                digest.word(39 | u64::from(*copy) << 8);
                id.encode(digest);
            }
        }
    }
}
