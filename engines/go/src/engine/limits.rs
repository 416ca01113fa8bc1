//! Tells a limit of this machine or of the simulator, which is an error of the tool, from a runaway program.
//!
//! A program that reaches a limit gets no verdict unless it would fail on a real machine too. For example,
//! one that fills its 256 MiB may only need more, so the run ends with an error of the tool. One that asks
//! for 1 GiB at once, after its start, is out of memory.

use super::memory::SIZE_MAX;
use sim_core::DeathKind;
use sim_core::program::{Death, Frame, Output};
use wasmtime::ResourceLimiter;

/// The memory of the simulated machine: `memorySize` in `go/internal/linux`.
const SIMULATED_MEMORY: u64 = 1 << 30;

const SEE_LIMITS: &str = "see `seaworthy-go manual library-reference`";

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

/// Returns the end of a program that may have run away, or may only need more than the simulator offers.
fn inconclusive(need: &str, suspicion: &str, stack: Vec<Frame>) -> Death {
    let message = format!("{need}, and may be {suspicion}; {SEE_LIMITS}");
    Death { kind: DeathKind::Unsupported, message, stack }
}

/// Returns the end of a program that has used up its memory, and has asked for `request` bytes at once.
/// What it takes before it has waited is a setting, which may be meant for a larger machine.
pub(super) fn of_memory(death: Death, has_waited: bool, request: u64) -> Death {
    if has_waited && request >= SIMULATED_MEMORY {
        return death;
    }

    let need = format!("the program needs more memory than the simulator's {} MiB", SIZE_MAX >> 20);
    inconclusive(&need, "allocating without end", death.stack)
}

/// Returns the end of a goroutine that has filled its stack. Native Go allows 1 GB.
pub(super) fn of_stack(stack: Vec<Frame>) -> Death {
    inconclusive("a goroutine needs more stack than the simulator's 4 MiB", "in an endless recursion", stack)
}

/// Returns the end of a computation that is not known to be endless.
pub(super) fn of_work(stack: Vec<Frame>) -> Death {
    inconclusive("a goroutine computes beyond the simulator's work limit", "in an endless loop", stack)
}

/// Turns a death into an error of the tool if its reason names cgo, as the error of a stub does. `packages`
/// were built without their cgo, and `outputs` are those of the last step.
pub(super) fn of_cgo(death: Death, outputs: &[Output], packages: &[String]) -> Death {
    if !death.kind.is_on_purpose() || packages.is_empty() {
        return death;
    }

    let last_line = outputs.iter().rev().find_map(|output| match output {
        Output::Line(line) if death.kind == DeathKind::Exit => Some(line),
        _ => None,
    });
    let names_cgo = |text: &&String| {
        text.split(|letter: char| !letter.is_alphanumeric()).any(|word| word.eq_ignore_ascii_case("cgo"))
    };
    let Some(reason) = [&death.message].into_iter().chain(last_line).find(names_cgo) else { return death };

    let message = format!("{} needs cgo, which WebAssembly lacks: {reason}", packages.join(" or "));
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
