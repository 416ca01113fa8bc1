//! Chooses the variant of a program that starts, and with it the time that its initialisers see.

use seaworthy_runner::adapter::program::{Fx, page};
use sim_core::program::Module;

/// The programs that have started last.
#[derive(Clone, Debug, Default)]
struct Starts {
    /// The instant of the last start, and the variants that have started in it.
    started_at: u64,
    variants: Vec<u8>,
}

/// Returns the [variant](Module::start) of a process. Nodes that start together get different ones, or they
/// would draw the same timeouts from a generator that an initialiser has seeded.
pub(crate) fn variant(life: u32, fx: Fx<'_, '_>) -> u8 {
    let usual = u32::from(fx.id().0).wrapping_add(life).to_le_bytes()[0] % <dyn Module>::VARIANTS;
    let now = fx.now().nanos();
    let starts = page::<Starts>(fx);
    if starts.started_at != now {
        starts.started_at = now;
        starts.variants.clear();
    }

    let variant = (usual..=u8::MAX).find(|variant| !starts.variants.contains(variant)).unwrap_or(usual);
    starts.variants.push(variant);
    variant
}
