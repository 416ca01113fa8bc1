//! Tells a limit of this machine or of the simulator, which is an error of the tool, from a runaway program.

use super::memory::SIZE_MAX;
use seaworthy_program::{Death, DeathKind};
use wasmtime::ResourceLimiter;

/// The memory of the simulated machine: `memorySize` in `go/internal/linux`.
const SIMULATED_MEMORY: u64 = 1 << 30;

const SEE_LIMITS: &str = "see `seaworthy-go manual go-time`";

/// Returns whether the address space of this process is limited, as by `ulimit -v`.
pub(super) fn has_little_address_space() -> bool {
    let limits = std::fs::read_to_string("/proc/self/limits").unwrap_or_default();
    let limit = limits.lines().find_map(|line| line.strip_prefix("Max address space"));
    limit.is_some_and(|limit| !limit.trim_start().starts_with("unlimited"))
}

/// Returns the end of a node for which the system has no memory.
pub(super) fn of_machine(error: &wasmtime::Error) -> Death {
    let message = format!(
        "this machine has no memory or address space for a node ({}): use fewer `--jobs`, or raise \
         `ulimit -v` and `ulimit -d`",
        error.root_cause()
    );
    Death { kind: DeathKind::Unsupported, message, stack: Vec::new() }
}

/// Decides whether a program that has used up its memory has run away. It has `size` bytes, had `at_rest`
/// when it last waited, and has asked for `request` at once.
pub(super) fn of_memory(death: Death, size: usize, at_rest: Option<usize>, request: u64) -> Death {
    if at_rest.is_some_and(|at_rest| size > at_rest + SIZE_MAX / 2 || request >= SIMULATED_MEMORY) {
        return death;
    }

    let message =
        format!("the program needs more memory than the simulator's {} MiB; {SEE_LIMITS}", SIZE_MAX >> 20);
    Death { kind: DeathKind::Unsupported, message, ..death }
}

/// Returns the end of a goroutine that has filled its stack without a deep recursion.
pub(super) fn of_stack(death: Death) -> Death {
    let message = format!("a goroutine needs more stack than the simulator's 4 MiB; {SEE_LIMITS}");
    Death { kind: DeathKind::Unsupported, message, ..death }
}

/// Stops a program when the system refuses memory. Go would take that for the limit of the simulator.
#[derive(Default)]
pub(super) struct Growth {
    pub(super) refusal: Option<Death>,
}

impl ResourceLimiter for Growth {
    fn memory_growing(&mut self, _: usize, desired: usize, _: Option<usize>) -> wasmtime::Result<bool> {
        Ok(desired <= SIZE_MAX)
    }

    fn memory_grow_failed(&mut self, error: wasmtime::Error) -> wasmtime::Result<()> {
        self.refusal = Some(of_machine(&error));
        Err(error)
    }

    fn table_growing(&mut self, _: usize, _: usize, _: Option<usize>) -> wasmtime::Result<bool> {
        Ok(true)
    }
}
