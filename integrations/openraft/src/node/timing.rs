//! The timeouts of a node.

use seaworthy_library::parts::launch::Launch;

/// Faults and time limits scale with the election timeout. So few heartbeats in it make a run cheap.
pub(crate) const HEARTBEAT_MS: u64 = 400;
pub(crate) const ELECTION_TIMEOUT_MS: [u64; 2] = [600, 1_000];

/// How long a follower really waits. It adds the leader's lease, which is the longest election timeout, and
/// looks at its clock only after each one and a half heartbeats.
pub(crate) const SILENCE_MS: [u64; 2] =
    [ELECTION_TIMEOUT_MS[0] + ELECTION_TIMEOUT_MS[1], 2 * ELECTION_TIMEOUT_MS[1] + HEARTBEAT_MS * 3 / 2];

/// How much the heartbeats of consecutive nodes differ, and after how many nodes that repeats.
const HEARTBEAT_STEP_MS: u64 = 10;
const HEARTBEAT_STEPS: u64 = 8;

/// openraft's limit for sending and installing a snapshot. The transport has a shorter one.
pub(crate) const SNAPSHOT_TIMEOUT_MS: u64 = 10_000;

/// Returns the heartbeat interval of a node. The ticks of openraft follow from it, and are coarser than the
/// range of election timeouts. With equal ticks, nodes that start together split every vote.
pub(crate) const fn heartbeat_ms(launch: &Launch) -> u64 {
    HEARTBEAT_MS - HEARTBEAT_STEP_MS * (launch.number as u64 % HEARTBEAT_STEPS)
}
