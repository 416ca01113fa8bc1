//! The system calls of a program (WASI preview 1). It can print, exit, and read its simulated clock and
//! randomness.
//!
//! It has no environment, and no descriptor besides the standard ones. So it cannot name a file or a socket
//! of this machine. Only Go's runtime calls these; the calls of Linux end in `go/internal/linux`.

use super::host::{Host, Stop, serve};
use super::memory::{bytes, bytes_mut, half, write};
use super::rewrite::imports::WASI_MODULE;
use wasmtime::{Caller, Linker};

const SUCCESS: u32 = 0;
const BAD_DESCRIPTOR: u32 = 8;

/// Writes the result of a call to its address.
fn answer(caller: &mut Caller<'_, Host>, address: u32, result: &[u8]) -> wasmtime::Result<u32> {
    serve(caller, |memory, _| write(memory, address, result).map(|()| SUCCESS).ok_or(Stop::BadAddress))
}

/// Prints the buffers of a list, and returns the number of bytes.
fn print(memory: &[u8], host: &mut Host, stream: usize, list: u32, count: u32) -> Result<u32, Stop> {
    let mut total = 0_u32;
    for entry in (0..count).map(|index| u64::from(list) + 8 * u64::from(index)) {
        let buffer = half(memory, entry).zip(half(memory, entry + 4));
        let text =
            buffer.and_then(|(address, length)| bytes(memory, address, length)).ok_or(Stop::BadAddress)?;
        host.budget.spend(1 + text.len() / 4, memory)?;
        host.console.write(stream, text, &mut host.outputs);
        total = total.saturating_add(text.len() as u32);
    }
    Ok(total)
}

fn fill_randomly(memory: &mut [u8], host: &mut Host, address: u32, length: u32) -> Result<u32, Stop> {
    for chunk in bytes_mut(memory, address, length as usize).ok_or(Stop::BadAddress)?.chunks_mut(8) {
        // SplitMix64, with another increment than the program's own streams have.
        host.random = host.random.wrapping_add(0xd1b5_4a32_d192_ed03);
        let word = (host.random ^ host.random >> 30).wrapping_mul(0xbf58_476d_1ce4_e5b9);
        let word = (word ^ word >> 27).wrapping_mul(0x94d0_49bb_1331_11eb);
        chunk.copy_from_slice(&(word ^ word >> 31).to_le_bytes()[..chunk.len()]);
    }
    host.budget.spend(length as usize / 8, memory)?;
    Ok(SUCCESS)
}

/// Adds the system calls of Go's runtime.
pub(super) fn define(linker: &mut Linker<Host>) -> wasmtime::Result<()> {
    linker.func_wrap(
        WASI_MODULE,
        "clock_time_get",
        |mut caller: Caller<'_, Host>, _: u32, _: u64, time: u32| {
            let clock = caller.data().clock;
            answer(&mut caller, time, &clock.to_le_bytes())
        },
    )?;
    linker.func_wrap(
        WASI_MODULE,
        "random_get",
        |mut caller: Caller<'_, Host>, address: u32, length: u32| {
            serve(&mut caller, |memory, host| fill_randomly(memory, host, address, length))
        },
    )?;

    linker.func_wrap(WASI_MODULE, "proc_exit", |mut caller: Caller<'_, Host>, status: u32| {
        serve::<()>(&mut caller, |_, _| Err(Stop::Exit(status)))
    })?;

    let fd_write = |mut caller: Caller<'_, Host>, descriptor: u32, list: u32, count: u32, written: u32| {
        if !matches!(descriptor, 1 | 2) {
            return Ok(BAD_DESCRIPTOR);
        }
        let total =
            serve(&mut caller, |memory, host| print(memory, host, descriptor as usize - 1, list, count))?;
        answer(&mut caller, written, &total.to_le_bytes())
    };
    linker.func_wrap(WASI_MODULE, "fd_write", fd_write)?;
    Ok(())
}
