//! Lets `cpuid` fault in the owner's thread too, while it takes turns with a guest.
//!
//! Linux would otherwise switch that trap on and off at every turn, which takes a quarter of a turn in a
//! virtual machine. If the thread does execute `cpuid`, a handler of SIGSEGV switches the trap off, and the
//! instruction runs again. The handler passes all other faults on to the one before it. A new thread inherits
//! the trap and is treated alike, and `execve` ends it.

use core::cell::Cell;
use core::ffi::c_void;
use core::{mem, ptr};
use libc::{c_int, siginfo_t};
use std::sync::OnceLock;

const ARCH_GET_CPUID: u64 = 0x1011;
pub(crate) const ARCH_SET_CPUID: u64 = 0x1012;

thread_local! {
    /// Whether this thread has asked for the trap.
    static IS_TRAPPED: Cell<bool> = const { Cell::new(false) };
}

/// What SIGSEGV did before our handler.
static PREVIOUS: OnceLock<libc::sigaction> = OnceLock::new();

fn control(operation: u64, argument: u64) -> i64 {
    // SAFETY: neither operation has a pointer.
    unsafe { libc::syscall(libc::SYS_arch_prctl, operation, argument) }
}

/// Switches the trap on for the calling thread. Only speed depends on this, so it ignores errors.
pub(crate) fn trap_in_this_thread() {
    if !IS_TRAPPED.replace(true) && is_handled() {
        control(ARCH_SET_CPUID, 0);
    }
}

/// Switches it off again.
pub(crate) fn release_thread() {
    if IS_TRAPPED.replace(false) {
        control(ARCH_SET_CPUID, 1);
    }
}

/// Installs the handler the first time. Returns whether a fault of this thread would reach it.
fn is_handled() -> bool {
    let handler = on_fault as *const () as usize;
    PREVIOUS.get_or_init(|| {
        let previous = exchange_action(None);
        let flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
        exchange_action(Some(&libc::sigaction { sa_sigaction: handler, sa_flags: flags, ..previous }));
        previous
    });

    let mut blocked = 0_u64;
    let none = ptr::null::<u64>();
    // SAFETY: Linux writes one set of this size.
    unsafe { libc::syscall(libc::SYS_rt_sigprocmask, libc::SIG_BLOCK, none, &raw mut blocked, 8) };
    blocked & 1 << (libc::SIGSEGV - 1) == 0 && exchange_action(None).sa_sigaction == handler
}

/// Returns the action of SIGSEGV, and sets a new one if it is given.
fn exchange_action(new: Option<&libc::sigaction>) -> libc::sigaction {
    // SAFETY: zeros are the default action.
    let mut old = unsafe { mem::zeroed() };
    // SAFETY: the call reads one action and writes one. Each new one is ours, or has been set before.
    unsafe { libc::sigaction(libc::SIGSEGV, new.map_or(ptr::null(), ptr::from_ref), &raw mut old) };
    old
}

extern "C" fn on_fault(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes a `siginfo_t`.
    let code = unsafe { (*info).si_code };
    // If the fault has another cause, it comes again at once.
    if code == libc::SI_KERNEL && control(ARCH_GET_CPUID, 0) == 0 {
        IS_TRAPPED.set(false);
        control(ARCH_SET_CPUID, 1);
        return;
    }

    // Another thread is about to store it, and the fault comes again.
    let Some(previous) = PREVIOUS.get() else { return };
    match previous.sa_sigaction {
        libc::SIG_DFL | libc::SIG_IGN => {
            exchange_action(Some(previous));
        }
        address => {
            // SAFETY: Linux passes these three arguments to every handler, also to one that takes only the
            // first.
            let handler = unsafe {
                mem::transmute::<usize, extern "C" fn(c_int, *mut siginfo_t, *mut c_void)>(address)
            };
            handler(signal, info, context);
        }
    }
}
