//! Signals: which thread gets one, and what it does.
//!
//! A signal is pending until its thread computes again. The handler of a signal for a whole process runs in
//! the oldest thread that does not block it: Linux also prefers the first thread, and programs such as Python
//! rely on that. No process can be stopped: a call that sends SIGSTOP fails, and any other signal that would
//! stop a process is discarded. Both are reported as unsupported. The fault `pause` stops a whole machine.

mod calls;
mod frames;
mod pending;
mod status;
mod timers;

use crate::abi::{Action, Plain, SignalHead, SignalInfo};
use crate::call::{Incomplete, Result, fail_if, int, word};
use crate::calls::system_calls;
use crate::identity::USER;
use crate::{Current, Kernel, Report, TaskId, Thread, unsupported};
use core::fmt;
use frames::SignalStack;
use pending::{PENDING_MAX, Pending};
use seaworthy_trap::{Registers, Vectors};
use sim_core::small_map::SmallMap;
use syscalls::Errno;

/// The names of the signals from 1 on, without `SIG`.
const NAMES: [&str; 31] = [
    "HUP", "INT", "QUIT", "ILL", "TRAP", "ABRT", "BUS", "FPE", "KILL", "USR1", "SEGV", "USR2", "PIPE",
    "ALRM", "TERM", "STKFLT", "CHLD", "CONT", "STOP", "TSTP", "TTIN", "TTOU", "URG", "XCPU", "XFSZ",
    "VTALRM", "PROF", "WINCH", "IO", "PWR", "SYS",
];

/// The number of a signal, from 1 to 64.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Signal(i32);

impl Signal {
    pub(crate) const ALARM: Self = Self(libc::SIGALRM);
    pub(crate) const BUS: Self = Self(libc::SIGBUS);
    pub(crate) const CHILD: Self = Self(libc::SIGCHLD);
    pub(crate) const KILL: Self = Self(libc::SIGKILL);
    pub(crate) const PIPE: Self = Self(libc::SIGPIPE);
    const SEGMENTATION_FAULT: Self = Self(libc::SIGSEGV);

    /// The signals that no program can block or catch.
    const UNBLOCKABLE: u64 = Self(libc::SIGKILL).bit() | Self(libc::SIGSTOP).bit();

    /// Returns whether it reports a fault or an abort of the program.
    const fn is_crash(self) -> bool {
        matches!(
            self.0,
            libc::SIGSEGV | libc::SIGBUS | libc::SIGILL | libc::SIGFPE | libc::SIGTRAP | libc::SIGABRT
        )
    }

    pub(crate) fn new(number: i32) -> Result<Self> {
        fail_if(!(1..=64).contains(&number), Errno::EINVAL)?;
        Ok(Self(number))
    }

    pub(crate) const fn number(self) -> i32 {
        self.0
    }

    /// Returns its bit in a set of signals.
    const fn bit(self) -> u64 {
        1 << (self.0 - 1)
    }

    const fn is_ignored_by_default(self) -> bool {
        matches!(self.0, libc::SIGCHLD | libc::SIGCONT | libc::SIGURG | libc::SIGWINCH)
    }

    const fn stops_by_default(self) -> bool {
        matches!(self.0, libc::SIGSTOP | libc::SIGTSTP | libc::SIGTTIN | libc::SIGTTOU)
    }
}

impl fmt::Display for Signal {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match NAMES.get(self.0.cast_unsigned() as usize - 1) {
            Some(name) => write!(f, "SIG{name}"),
            None => write!(f, "signal {}", self.0),
        }
    }
}

/// The receiver of a signal.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Target {
    Process(TaskId),
    Thread(TaskId),
}

/// How a process has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum End {
    Exited(u8),
    Killed(Signal),
}

/// Why a signal is sent: the rest of its `siginfo_t`.
#[derive(Clone, Copy, Debug)]
pub(crate) enum Cause {
    Kernel,
    Sent { code: i32, sender: TaskId, value: u64 },
    Timer { timer: i32, value: u64, overruns: i32 },
    Child { child: TaskId, end: End },
    Fault { code: i32, address: u64 },
}

impl Cause {
    /// Returns the `siginfo_t` of a signal with this cause.
    pub(crate) fn info(self, signal: Signal) -> SignalInfo {
        let plain = SignalHead { signal: signal.0, ..SignalHead::ZERO };
        let sent =
            |code, by: TaskId, value| SignalHead { code, process: by.0, user: int(USER), value, ..plain };

        let head = match self {
            Self::Kernel => SignalHead { code: libc::SI_KERNEL, ..plain },
            Self::Sent { code, sender, value } => sent(code, sender, value),
            Self::Timer { timer, value, overruns } => {
                SignalHead { code: libc::SI_TIMER, process: timer, user: overruns, value, ..plain }
            }
            Self::Child { child, end: End::Exited(status) } => sent(libc::CLD_EXITED, child, status.into()),
            Self::Child { child, end: End::Killed(by) } => sent(libc::CLD_KILLED, child, word(by.0)),
            Self::Fault { code, address } => {
                SignalHead { code, process: int(address), user: int(address >> 32), ..plain }
            }
        };
        SignalInfo { head, ..SignalInfo::ZERO }
    }
}

impl Action {
    /// The two values of `handler` that are no address.
    const DEFAULT: u64 = 0;
    const IGNORE: u64 = 1;

    fn has(&self, flag: i32) -> bool {
        self.flags & u64::from(flag.cast_unsigned()) != 0
    }

    const fn ignores(&self, signal: Signal) -> bool {
        self.handler == Self::IGNORE || (self.handler == Self::DEFAULT && signal.is_ignored_by_default())
    }
}

/// What a process knows about signals.
#[derive(Clone, Debug, Default)]
pub(crate) struct ProcessSignals {
    actions: SmallMap<Signal, Action>,
    pending: Pending,
}

impl ProcessSignals {
    fn action(&self, signal: Signal) -> Action {
        self.actions.get(&signal).copied().unwrap_or_default()
    }

    fn ignores(&self, signal: Signal) -> bool {
        self.action(signal).ignores(signal)
    }

    /// Returns what a child begins with.
    pub(crate) fn for_child(&self) -> Self {
        Self { actions: self.actions.clone(), pending: Pending::default() }
    }

    /// Forgets the handlers, whose code is gone.
    pub(crate) fn forget_handlers(&mut self) {
        self.actions.retain(|_, action| action.handler == Action::IGNORE);
    }

    /// Returns whether the process has said that it will not wait for its children.
    pub(crate) fn abandons_children(&self) -> bool {
        let action = self.action(Signal::CHILD);
        action.handler == Action::IGNORE || action.has(libc::SA_NOCLDWAIT)
    }
}

/// What a thread knows about signals.
#[derive(Clone, Debug, Default)]
pub(crate) struct ThreadSignals {
    /// The signals that it blocks.
    mask: u64,
    /// Its usual mask, while a call waits with another one.
    saved_mask: Option<u64>,
    pending: Pending,
    stack: SignalStack,
    /// The vector registers that each handler has interrupted, by the address of its frame.
    interrupted: SmallMap<u64, Vectors>,
    /// The signal of a crash whose handler has not returned, and the registers at that crash.
    crash: Option<Box<(Signal, Registers)>>,
}

impl ThreadSignals {
    /// Returns the registers at the crash whose handler causes this end of the process, if one does.
    pub(crate) fn crash_behind(&self, end: End) -> Option<&Registers> {
        let (signal, registers) = self.crash.as_deref()?;
        // A handler that has jumped out has restored the mask.
        let is_raised_again = matches!(end, End::Killed(last) if last == *signal);
        (is_raised_again || self.handles_crash()).then_some(registers)
    }

    fn handles_crash(&self) -> bool {
        self.crash.as_ref().is_some_and(|crash| self.blocks(crash.0))
    }

    const fn blocks(&self, signal: Signal) -> bool {
        self.mask & signal.bit() != 0
    }

    /// Returns what a new thread begins with. That of a new process also has the stack and the frames.
    pub(crate) fn for_child(&self, is_process: bool) -> Self {
        let inherited = if is_process { self.clone() } else { Self::default() };
        Self { mask: self.mask, pending: Pending::default(), ..inherited }
    }

    /// Forgets the stack and the frames, whose memory is gone.
    pub(crate) fn forget_handlers(&mut self) {
        self.stack = SignalStack::default();
        self.interrupted.clear();
    }

    /// Ends the effect of [`Current::mask_during_call`].
    pub(crate) fn restore_mask(&mut self) {
        self.mask = self.saved_mask.take().unwrap_or(self.mask);
    }
}

impl Kernel {
    /// Sends SIGTERM to the first program.
    pub fn terminate(&mut self) {
        let cause = Cause::Sent { code: libc::SI_USER, sender: TaskId::INIT, value: 0 };
        self.send_signal(Target::Process(self.first), Signal(libc::SIGTERM), cause);
    }

    /// Makes a signal pending, unless its target ignores it or has ended.
    pub(crate) fn send_signal(&mut self, target: Target, signal: Signal, cause: Cause) {
        let receiver = match target {
            Target::Process(id) => self.threads.values_mut().find(|thread| thread.process == id),
            Target::Thread(id) => self.threads.get_mut(&id),
        };
        let Some(thread) = receiver else { return };
        let process = &mut self.processes.get_mut(&thread.process).expect("a thread has a process").signals;

        // A signal that is blocked may get a handler before it is delivered.
        if process.ignores(signal) && !thread.signals.blocks(signal) {
            return;
        }

        let pending = match target {
            Target::Process(_) => &mut process.pending,
            Target::Thread(_) => &mut thread.signals.pending,
        };
        pending.add(signal, cause);
        if pending.is_overfull() {
            let why = format!("the program has more than {PENDING_MAX} pending signals");
            self.death.get_or_insert_with(|| unsupported(why));
        }

        match target {
            Target::Process(_) => self.rouse_all(),
            Target::Thread(id) => self.rouse(id),
        }
        self.note_change();
    }

    /// Returns whether a signal that a thread does not block waits for it or for its process.
    pub(crate) fn has_unblocked_signals(&self, thread: &Thread) -> bool {
        let of_process = self.processes[&thread.process].signals.pending.signals();
        thread.signals.pending.signals().chain(of_process).any(|signal| !thread.signals.blocks(signal))
    }

    /// Returns the signal on which a thread would act next.
    pub(crate) fn next_signal(&self, thread: &Thread) -> Option<Signal> {
        let process = &self.processes[&thread.process].signals;
        let acts_on = |signal: &Signal| !thread.signals.blocks(*signal) && !process.ignores(*signal);
        // A signal without a handler ends the process, in the first thread that runs.
        let receives = |signal: &Signal| {
            process.action(*signal).handler == Action::DEFAULT || self.is_oldest_open_to(*signal, thread)
        };

        let own = thread.signals.pending.signals().find(acts_on);
        own.or_else(|| process.pending.signals().filter(acts_on).find(receives))
    }

    /// Returns whether a thread is the oldest of its process that does not block a signal.
    fn is_oldest_open_to(&self, signal: Signal, thread: &Thread) -> bool {
        let is_open = |other: &&Thread| other.process == thread.process && !other.signals.blocks(signal);
        self.threads.values().find(is_open).is_some_and(|oldest| core::ptr::eq(oldest, thread))
    }
}

system_calls! {
    include calls;
}

impl Current<'_> {
    /// Returns whether this thread must act on a signal.
    pub(crate) fn has_signal(&self) -> bool {
        self.kernel.next_signal(&self.kernel.threads[&self.thread]).is_some()
    }

    /// Reserves the next signal for this thread, whose call it interrupts, so that its handler runs here.
    /// Returns whether the call may begin again.
    pub(crate) fn claim_signal(&mut self) -> bool {
        let Some((signal, cause)) = self.take_next_signal() else { return true };
        self.thread().signals.pending.put_back(signal, cause);
        let action = self.process().signals.action(signal);
        action.has(libc::SA_RESTART) || (action.handler == Action::DEFAULT && signal.stops_by_default())
    }

    fn take_next_signal(&mut self) -> Option<(Signal, Cause)> {
        let signal = self.kernel.next_signal(&self.kernel.threads[&self.thread])?;
        self.take_signal(signal.bit())
    }

    /// Returns the set of the signals that wait for this thread or its process.
    pub(crate) fn pending_signals(&mut self) -> u64 {
        self.thread().signals.pending.set() | self.process().signals.pending.set()
    }

    /// Removes and returns a pending signal of a set, whether the thread blocks it or not.
    pub(crate) fn take_signal(&mut self, set: u64) -> Option<(Signal, Cause)> {
        let own = self.thread().signals.pending.take(set);
        let (signal, cause) = own.or_else(|| self.process().signals.pending.take(set))?;
        self.process().timers.note_delivery(cause);
        Some((signal, cause))
    }

    /// Sends a signal to this thread, such as SIGPIPE after a write.
    pub(crate) fn raise(&mut self, signal: Signal) {
        let cause = Cause::Sent { code: libc::SI_USER, sender: self.process, value: 0 };
        self.kernel.send_signal(Target::Thread(self.thread), signal, cause);
    }

    /// Blocks the set of signals at an address until this call returns, as `ppoll` does. Null changes
    /// nothing.
    pub(crate) fn mask_during_call(&mut self, address: u64) -> Result<()> {
        if address != 0 && !self.thread().attempt.is_repeated {
            let mask: u64 = self.read(address)?;
            let signals = &mut self.thread().signals;
            signals.saved_mask = Some(signals.mask);
            signals.mask = mask & !Signal::UNBLOCKABLE;
        }
        Ok(())
    }

    /// Acts on the signals that the thread does not block, before it computes.
    pub(crate) fn deliver_signals(&mut self) -> Result<()> {
        self.discard_ignored();
        while let Some((signal, cause)) = self.take_next_signal() {
            let action = self.process().signals.action(signal);
            self.deliver(signal, cause, action)?;
        }
        self.thread().signals.restore_mask();
        Ok(())
    }

    /// Discards the ignored signals that were pending only because they were blocked.
    fn discard_ignored(&mut self) {
        let thread = &self.kernel.threads[&self.thread].signals;
        let process = &self.kernel.processes[&self.process].signals;
        let pending = thread.pending.signals().chain(process.pending.signals());
        for signal in Vec::from_iter(pending.filter(|it| !thread.blocks(*it) && process.ignores(*it))) {
            self.take_signal(signal.bit());
        }
    }

    /// Acts on a fault of the thread. One that it blocks or ignores ends the process.
    pub(crate) fn raise_fault(&mut self, number: i32, code: i32, address: u64) -> Result<()> {
        let signal = Signal(number);
        let action = self.process().signals.action(signal);
        if action.ignores(signal) || self.thread().signals.blocks(signal) {
            return Err(self.end_process(End::Killed(signal)));
        }
        self.deliver(signal, Cause::Fault { code, address }, action)
    }

    fn deliver(&mut self, signal: Signal, cause: Cause, action: Action) -> Result<()> {
        if action.handler == Action::DEFAULT && signal.stops_by_default() {
            self.world.report(Report::Refused(&format!("stopping a process with {signal}")));
            return Ok(());
        }
        if action.handler == Action::DEFAULT {
            return Err(self.end_process(End::Killed(signal)));
        }

        if action.has(libc::SA_RESETHAND) {
            self.process().signals.actions.remove(&signal);
        }
        match self.enter_handler(signal, cause, action) {
            Err(Incomplete::Failed(_)) => Err(self.end_at_bad_frame()),
            result => result,
        }
    }
}
