//! The parts of tokio that exist only with `--cfg tokio_unstable`.

pub(super) use tokio::runtime::event_loop::EventLoop;

use tokio::runtime::{Builder, RngSeed, UnhandledPanic};

/// Builds a runtime that calls `after_poll` each time that a task yields or ends.
pub(super) fn build(
    mut builder: Builder,
    seed: u64,
    after_poll: impl Fn() + Send + Sync + 'static,
) -> EventLoop {
    builder.rng_seed(RngSeed::from_bytes(&seed.to_le_bytes()));
    builder.unhandled_panic(UnhandledPanic::ShutdownRuntime);
    builder.on_after_task_poll(move |_| after_poll());
    builder.build_event_loop().expect("a runtime without I/O needs nothing from the system")
}
