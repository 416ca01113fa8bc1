//! The hash of a stalled disk.

use super::{Disk, Sync};
use core::hash::{Hash, Hasher};

impl Disk {
    /// Hashes everything but what decides latencies: a stalled disk completes a sync only on request.
    pub(crate) fn hash_stalled(&self, state: &mut impl Hasher) {
        // Without `..`, so that a new field does not compile until it is hashed or left out here.
        let Self {
            quality: _,
            last_due: _,
            new_bytes: _,
            ordinals: _,
            spare: _,
            mode,
            fsync,
            stalled,
            is_owner_killed,
            released,
            operations,
            has_faults,
            faults,
            syncs,
            last_id,
            files,
            volatile,
            generations,
            has_anomalies,
            damage,
            flips,
            misdirected,
            tree,
        } = self;

        (mode, fsync, stalled, released, operations, has_faults, faults, last_id, tree).hash(state);
        (files, volatile, generations, has_anomalies, damage, flips, misdirected, syncs.len()).hash(state);
        is_owner_killed.hash(state);
        for Sync { id, key: _, number, outcome, notice } in syncs {
            (id, number, outcome, notice).hash(state);
        }
    }
}
