//! Varies how the runs of every strategy end, so that the liveness check hides fewer bugs.

use crate::stream_for;
use seaworthy_scenario::{Connectivity, Core, Crash, End, Quorum, Scenario, Step, Target};

/// One of this many runs must agree before the check proposes its command. In the others, that command
/// arrives while followers still catch up, which shows other bugs.
const AGREE_FIRST_ONE_IN: u64 = 4;

/// Draws the variations of a seed.
pub(crate) fn vary(seed: u64, scenario: &mut Scenario) {
    let stream = &mut stream_for(seed, "ending");
    let End::Live(live) = &mut scenario.end else { return };
    live.agree_first |= stream.one_in(AGREE_FIRST_ONE_IN);

    // After a power loss, all election timers start together. A bare quorum needs every vote, so only random
    // timeouts can end its split votes (Raft §5.2).
    let has_lost_power = scenario.steps.last() == Some(&Step::Crash(Crash::of(Target::All)));
    if has_lost_power && live.core == Core::All && live.drills.is_empty() && !stream.one_in(3) {
        live.core = Core::Quorum(Quorum { connectivity: Connectivity::Full });
    }
}
