//! Holds a thread of this process that is about to end it, so that another thread can report why.
//!
//! Only a [marked](mark) thread is held, at an abort, a fault or a call of `exit`. Any other thread dies as
//! it would without this module.

use libc::{SIG_DFL, SIG_IGN, SIGABRT, SIGBUS, SIGFPE, SIGILL, SIGSEGV, c_int, c_void, siginfo_t};
use std::cell::Cell;
use std::mem::MaybeUninit;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU64, Ordering};

const SIGNALS: [c_int; 5] = [SIGABRT, SIGSEGV, SIGBUS, SIGILL, SIGFPE];

/// A fault this close to the end of the thread's stack is taken for a stack overflow.
const GUARD: usize = 64 << 10;

/// The seconds after which a held thread goes on, if no other thread has ended the process.
const HOLD_SECONDS: u32 = 30;

/// How a thread was about to end the process.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Cause {
    /// It called `abort`, as Rust does after a failed allocation or a second panic.
    Abort,
    /// It used up its stack.
    StackOverflow,
    /// It accessed invalid memory, or executed an invalid instruction.
    Fault,
    /// It called `exit`.
    Exit,
}

const CAUSES: [Cause; 4] = [Cause::Abort, Cause::StackOverflow, Cause::Fault, Cause::Exit];

thread_local! {
    /// The mark of this thread. A signal handler may read it, because it has neither an initialiser nor a
    /// destructor.
    static MARK: Cell<u32> = const { Cell::new(0) };

    /// The lowest address of its stack, likewise.
    static STACK_END: Cell<Option<usize>> = const { Cell::new(None) };
}

/// The mark of the first thread that was held in the upper half, and its cause in the lower one.
static HELD: AtomicU64 = AtomicU64::new(0);

/// The earlier action for each of [`SIGNALS`].
static EARLIER: OnceLock<[libc::sigaction; 5]> = OnceLock::new();

/// Marks this thread with a number that [`held`] returns. 0 removes the mark.
#[inline]
pub fn mark(number: u32) {
    MARK.set(number);
}

/// Finds the end of this thread's stack, so that an overflow differs from other faults.
pub fn measure_stack() {
    let mut attributes = MaybeUninit::uninit();
    // SAFETY: the call has no preconditions.
    let thread = unsafe { libc::pthread_self() };
    // SAFETY: the call only writes to the attributes.
    if unsafe { libc::pthread_getattr_np(thread, attributes.as_mut_ptr()) } != 0 {
        return;
    }

    let mut end = std::ptr::null_mut();
    let mut size = 0;
    // SAFETY: the attributes are initialised.
    unsafe { libc::pthread_attr_getstack(attributes.as_ptr(), &raw mut end, &raw mut size) };
    // SAFETY: they are initialised, and not used again.
    unsafe { libc::pthread_attr_destroy(attributes.as_mut_ptr()) };
    STACK_END.set(Some(end.addr()));
}

/// Returns the mark of the first thread that was held, and why it was.
#[must_use]
pub fn held() -> Option<(u32, Cause)> {
    let held = HELD.load(Ordering::Acquire);
    (held != 0).then(|| ((held >> 32) as u32, CAUSES[(held & 3) as usize]))
}

/// Begins to hold marked threads. Call it once.
pub fn install() {
    let earlier = EARLIER.get_or_init(|| SIGNALS.map(action_of));
    for (signal, mut action) in SIGNALS.into_iter().zip(*earlier) {
        if action.sa_sigaction != SIG_IGN {
            action.sa_sigaction = (on_signal as *const ()).addr();
            action.sa_flags = libc::SA_SIGINFO | libc::SA_ONSTACK;
            // SAFETY: the action is valid, and its handler calls only functions that a handler may call.
            unsafe { libc::sigaction(signal, &raw const action, std::ptr::null_mut()) };
        }
    }
    // SAFETY: the function does not unwind, and reads only a thread-local value without a destructor.
    unsafe { libc::atexit(on_exit) };
}

/// Ends the process without its exit handlers, in which a held thread may be.
pub fn exit(code: u8) -> ! {
    // SAFETY: `_exit` has no preconditions.
    unsafe { libc::_exit(code.into()) }
}

fn action_of(signal: c_int) -> libc::sigaction {
    // SAFETY: all zeros are the default action.
    let mut action = unsafe { std::mem::zeroed() };
    // SAFETY: the call only writes to `action`.
    unsafe { libc::sigaction(signal, std::ptr::null(), &raw mut action) };
    action
}

/// Holds this thread if it is marked.
fn hold(cause: Cause) {
    let number = MARK.get();
    if number == 0 {
        return;
    }

    let held = u64::from(number) << 32 | cause as u64;
    let _ = HELD.compare_exchange(0, held, Ordering::Release, Ordering::Relaxed);
    for _ in 0..HOLD_SECONDS {
        // SAFETY: a signal handler may call `sleep`.
        unsafe { libc::sleep(1) };
    }
}

extern "C" fn on_exit() {
    hold(Cause::Exit);
}

extern "C" fn on_signal(signal: c_int, info: *mut siginfo_t, context: *mut c_void) {
    // SAFETY: Linux passes a valid description to a handler with `SA_SIGINFO`.
    let description = unsafe { &*info };
    // `kill` has this code. Its signal may reach any thread.
    let is_own = description.si_code != libc::SI_USER;

    if is_own && signal == SIGABRT {
        hold(Cause::Abort);
    } else if is_own && signal == SIGSEGV {
        // SAFETY: the description of this signal has an address.
        let address = unsafe { description.si_addr() }.addr();
        if STACK_END.get().is_some_and(|end| end.abs_diff(address) < GUARD) {
            hold(Cause::StackOverflow);
        }
    }

    // A runtime such as that of WebAssembly handles its own faults. Rust's handler restores the default.
    if pass_on(signal, info, context) && action_of(signal).sa_sigaction != SIG_DFL {
        return;
    }
    if is_own && signal != SIGABRT {
        hold(Cause::Fault);
    }
    // SAFETY: the default action is valid for these signals.
    unsafe { libc::signal(signal, SIG_DFL) };
    // SAFETY: a signal handler may call `raise`. The signal arrives when the handler returns.
    unsafe { libc::raise(signal) };
}

/// Calls the earlier handler of a signal. Returns false if there was none.
fn pass_on(signal: c_int, info: *mut siginfo_t, context: *mut c_void) -> bool {
    let position = SIGNALS.iter().position(|own| *own == signal);
    let Some((earlier, position)) = EARLIER.get().zip(position) else { return false };
    let libc::sigaction { sa_sigaction: handler, sa_flags: flags, .. } = earlier[position];
    if handler == SIG_DFL {
        return false;
    }

    if flags & libc::SA_SIGINFO == 0 {
        // SAFETY: a handler without that flag has this type.
        let handler = unsafe { std::mem::transmute::<usize, extern "C" fn(c_int)>(handler) };
        handler(signal);
    } else {
        type Handler = extern "C" fn(c_int, *mut siginfo_t, *mut c_void);
        // SAFETY: a handler with that flag has this type.
        let handler = unsafe { std::mem::transmute::<usize, Handler>(handler) };
        handler(signal, info, context);
    }
    true
}
