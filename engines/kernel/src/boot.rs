//! What a machine keeps until it loses power: its boot id, its monotonic clock and its last process id.
//!
//! A kernel ends with its first program, but after a kill or an exit the machine runs on. The next kernel
//! then continues the [`Boot`] of the last one. It detects a power loss through a marker in a directory that
//! every crash empties. A machine with a new disk lacks that marker too.
//!
//! Only the list of [copies](Copies) on the disk survives a power loss.

use crate::files::Copies;
use crate::time::SECOND;
use crate::world::World;
use crate::{Kernel, Step, TaskId};
use seaworthy_linux::{Errno, FileCall, Handle, Update};
use sim_core::RandomStream;
use std::sync::Arc;

/// The directory and the mark, on the disk. The mount at `/proc` hides both from programs.
const DIRECTORY: &[u8] = b"/proc";
const MARK: &[u8] = b"/proc/booted";

/// The minimum and maximum uptime at which a machine starts its first program, also after a power loss. So
/// the clock usually goes back at a reboot, as on a real server.
const FIRST_UPTIME: [u64; 2] = [3_600 * SECOND, 240 * 3_600 * SECOND];
const LATER_UPTIME: [u64; 2] = [5 * SECOND, 120 * SECOND];

/// The range of the first process id. All have six digits, so that the draw changes the length of no text.
const FIRST_ID: [u64; 2] = [100_000, 900_000];

/// The state of a machine that outlasts its programs.
#[derive(Clone, Debug)]
pub struct Boot {
    /// The number of earlier boots.
    number: u64,
    /// The random bits of `boot_id`.
    pub(crate) id: [u64; 2],
    pub(crate) last_task: TaskId,
    /// A time of a [`Step`], and what the monotonic clock has shown then.
    step_time: u64,
    uptime: u64,
    pub(crate) copies: Arc<Copies>,
}

impl Boot {
    /// Continues the last boot of a machine, or draws a new one if the machine has lost power since.
    pub(crate) fn begin(last: Option<Self>, step: Step, world: &mut dyn World) -> Self {
        let has_new_disk = !provide(DIRECTORY, world);
        world.file(0, Handle::ROOT, FileCall::Update(Update::KeepInMemory(DIRECTORY), 0));
        let had_mark = provide(MARK, world);

        let copies = match &last {
            Some(last) if !has_new_disk => last.copies.clone(),
            _ => Arc::default(),
        };
        let boot = match last {
            // The clock of the steps may have jumped back since the last program has started.
            Some(last) if had_mark => Self { step_time: last.step_time.min(step.now), ..last },
            Some(last) => Self::draw(last.number + 1, LATER_UPTIME, step),
            None => Self::draw(0, FIRST_UPTIME, step),
        };
        Self { copies, ..boot }
    }

    fn draw(number: u64, uptimes: [u64; 2], step: Step) -> Self {
        let mut random = RandomStream::new(step.random, "power", number);
        Self {
            number,
            id: [random.bits(), random.bits()],
            last_task: TaskId(crate::call::int(random.between(FIRST_ID[0], FIRST_ID[1]))),
            step_time: step.now,
            uptime: random.between(uptimes[0], uptimes[1]),
            copies: Arc::default(),
        }
    }

    /// Returns what the monotonic clock shows at the time of a step.
    pub(crate) const fn uptime_at(&self, step_time: u64) -> u64 {
        self.uptime.saturating_add(step_time.saturating_sub(self.step_time))
    }

    /// Does the opposite.
    pub(crate) const fn step_time_at(&self, uptime: u64) -> u64 {
        self.step_time.saturating_add(uptime.saturating_sub(self.uptime))
    }

    /// Returns what the wall clock adds to the monotonic one during a step: the wall time of the boot.
    pub(crate) const fn wall_offset(&self, step: Step) -> u64 {
        (crate::time::FIRST_DAY + step.wall_offset).saturating_add(self.step_time).saturating_sub(self.uptime)
    }
}

/// Creates a directory in no storage operation, and returns whether it was there already.
fn provide(path: &[u8], world: &mut dyn World) -> bool {
    let call = FileCall::Update(Update::ProvideDirectory(path), 0);
    matches!(world.file(0, Handle::ROOT, call), Some(Err(Errno::Exists)))
}

impl Kernel {
    /// Returns what the [next kernel](Self::boot) of this machine needs. Keep it after each run.
    #[must_use]
    pub fn current_boot(&self) -> Boot {
        Boot { step_time: self.step_time(), uptime: self.now, ..self.boot.clone() }
    }

    /// Returns the present time on the clock of the steps.
    pub(crate) const fn step_time(&self) -> u64 {
        self.boot.step_time_at(self.now)
    }
}
