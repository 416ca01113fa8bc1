//! A transfer that fails in a calm cluster, and that its operator tries again. With a slow network or stalls,
//! few leaders last that long, and a costly node has too few runs to get there by chance.
//!
//! These runs therefore use no random stalls and the longest `call_timeout`. The sequence was written for
//! `transfer_never_ends` in hashicorp/raft.

use super::LONG_CALL;
use crate::shares::Percent;
use crate::swarm::work::{if_follows, if_led};
use crate::{Strategy, random_node};
use seaworthy_scenario::{Answer, Isolate, Propose, Scenario, Sleep, Step, Target, Transfer};
use sim_core::{InFlight, RandomStream};

/// One in this many runs of `crashes` gets the transfers. That strategy has the calmest clusters. The share
/// is small because these runs lose their random stalls.
const TRANSFERS_ONE_IN: u64 = 6;

/// Ends some runs with transfers to a follower that is unreachable and lags. The leader is cut off during the
/// last one.
pub(super) fn add_failed_transfers(stream: &mut RandomStream, scenario: &mut Scenario) {
    if Strategy::of_scenario(scenario) != Some(Strategy::Crashes) || !stream.one_in(TRANSFERS_ONE_IN) {
        return;
    }

    // The calls of the first try must still be in flight during the last.
    scenario.program.call_timeout = Some(LONG_CALL.of_timeout(scenario));
    scenario.steps.retain(|step| !matches!(step, Step::StallRandomly(_)));

    let sleep = |share: Percent| Step::Sleep(Sleep::For(share.of_timeout(scenario)));
    let isolate = |nodes| Step::Isolate(Isolate { nodes, in_flight: InFlight::Drop });
    let successor = Target::node(random_node(stream, scenario.nodes));
    let transfer = Transfer { from: Target::Leader, to: successor.clone(), expect: Answer::Any };

    let mut steps = vec![isolate(successor.clone())];
    for number in 1..=3 {
        steps.extend([
            sleep(Percent(30)),
            if_led(vec![Step::Propose(Propose::to_leader(format!("y{number}")))]),
        ]);
    }
    for _ in 0..stream.between(1, 2) {
        let gap = Percent::draw(stream, Percent(101)..=Percent(150));
        steps.extend([if_led(vec![Step::Transfer(transfer.clone())]), sleep(gap)]);
    }
    steps.extend([if_led(vec![Step::Transfer(transfer), isolate(Target::Leader)]), sleep(Percent(300))]);

    let election = sleep(Percent(500));
    scenario.steps.extend([election, if_follows(successor, steps)]);
}
