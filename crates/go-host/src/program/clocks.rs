//! Decides what the clocks of a program show when it starts.

use seaworthy_program::Module;
use seaworthy_runner::adapter::program::{Fx, page};

/// The purpose of the draws for wall clocks.
const WALL_CLOCK: u32 = 0x636c_6f63;

const MILLISECOND: u64 = 1_000_000;
const DAY: u64 = 86_400_000 * MILLISECOND;
/// What each restart adds to the wall clock of a node.
const RESTART: u64 = 100_003;

/// What the clocks of all programs in a run depend on.
#[derive(Clone, Debug, Default)]
struct Clocks {
    /// The time of day at which the run begins.
    beginning: Option<u64>,
    /// The instant of the last start, and the variants that have started in it.
    started_at: u64,
    variants: Vec<u8>,
}

/// Returns the [offset](seaworthy_program::Input::wall_offset) of a process.
pub(super) fn wall_offset(life: u32, fx: Fx<'_, '_>) -> u64 {
    let drawn = fx.draw(WALL_CLOCK, 0, DAY);
    let beginning = *page::<Clocks>(fx).beginning.get_or_insert(drawn);

    // Nodes agree as well as with NTP, but each has a millisecond of its own.
    let rank = u64::from(fx.id().0) ^ (beginning % 8);
    beginning + rank * 3 * MILLISECOND + fx.draw(WALL_CLOCK, 1, MILLISECOND) + u64::from(life) * RESTART
}

/// Returns the [variant](Module::start) of a process. Nodes that start together get different ones, or they
/// would draw the same timeouts from a generator that an initialiser has seeded.
pub(crate) fn variant(life: u32, fx: Fx<'_, '_>) -> u8 {
    let usual = u32::from(fx.id().0).wrapping_add(life).to_le_bytes()[0] % <dyn Module>::VARIANTS;
    let now = fx.now().nanos();
    let clocks = page::<Clocks>(fx);
    if clocks.started_at != now {
        clocks.started_at = now;
        clocks.variants.clear();
    }

    let variant = (usual..=u8::MAX).find(|variant| !clocks.variants.contains(variant)).unwrap_or(usual);
    clocks.variants.push(variant);
    variant
}
