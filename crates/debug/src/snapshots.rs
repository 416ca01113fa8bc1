//! The state of the simulator after an event: queues, links, disks and timers, which records do not show.
//!
//! A copy of the simulator cannot continue the scenario, because its steps run as nested function calls. So
//! the scenario runs again up to the event, and copies of the states around that event are kept.

use super::recording::Recording;
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_runner::{Inspection, Inspector, Run};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Simulation};

/// The simulator after an event.
pub(super) type World = Simulation<AnyProcess>;

/// The most states that are kept on each side of the requested event.
const AROUND: usize = 32;

/// The memory for all kept states, in bytes (an estimate).
const BYTES_MAX: u64 = 64 << 20;

/// The size of a small state, and how many copies of each byte on disk a state holds: in files, logs and
/// state machines.
const BYTES_LEAST: u64 = 64 << 10;
const TIMES_ON_DISK: u64 = 6;

/// The kept states of one run.
#[derive(Default)]
pub(super) struct Snapshots {
    kept: SmallMap<usize, World>,
}

impl Snapshots {
    /// Returns the state after an event.
    pub(super) fn at(&mut self, recording: &Recording, event: usize) -> &World {
        if !self.kept.contains_key(&event) {
            self.kept = around(recording, event);
        }
        &self.kept[&event]
    }
}

fn around(recording: &Recording, event: usize) -> SmallMap<usize, World> {
    // A copy of such a node costs far more than one of its events.
    let reach = if recording.abilities.is_costly { 0 } else { AROUND };
    let first = event.saturating_sub(reach);
    let last = recording.last().min(event + reach);

    let mut next = first;
    let mut kept = SmallMap::new();
    let look = |inspection: &Inspection<'_>| {
        let sim = inspection.asking.sim;
        if sim.records() >= recording.seen(next) {
            let world = sim.unwatched();
            let is_full = kept.len() >= room(&world);
            if is_full && next > event {
                return None;
            }
            if is_full {
                kept.pop_first();
            }
            kept.insert(next, world);
            next += 1;
        }
        (next <= last).then(|| recording.seen(next))
    };

    let inspector = Inspector::after(recording.seen(first), look);
    Run::unchecked(&recording.scenario)
        .seed(recording.seed)
        .limits(recording.limits)
        .inspector(inspector)
        .run()
        .expect("the same scenario ran before");
    kept
}

/// Returns how many states of this size may be kept.
fn room(world: &World) -> usize {
    let on_disks: u64 = ProcessId::all(world.count()).map(|process| world.disk_bytes(process)).sum();
    let bytes = BYTES_LEAST + TIMES_ON_DISK * on_disks;
    usize::try_from(BYTES_MAX / bytes).unwrap_or(usize::MAX).max(1)
}
