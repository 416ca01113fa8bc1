//! The system calls that send, block, catch and await signals.

use super::{Cause, Signal, Target};
use crate::abi::{Action, SignalHead};
use crate::call::{Event, Incomplete, OnSignal, Result, Wait, fail_if, word};
use crate::calls::system_calls;
use crate::{Current, TaskId};
use syscalls::Errno;

const UNTIL_SIGNAL: Wait = Wait { event: Event::Wake, until: None, on_signal: OnSignal::Fails };

system_calls! {
    |this|
    rt_sigaction(signal: Int, new: In<Action>, old: Out<Action>, mask_size: Size) =>
        this.set_action(signal, new, old);
    rt_sigprocmask(how: Int, new: Address, old: Address, mask_size: Size) => this.set_mask(how, new, old);
    sigaltstack(new: In<StackSetting>, old: Out<StackSetting>) => this.set_signal_stack(new, old);
    rt_sigreturn() => Err(this.leave_handler());
    rt_sigpending(result: Address, mask_size: Size) => {
        let set = this.pending_signals() & this.thread().signals.mask;
        this.write::<u64>(result, set)?;
        Ok(0)
    };

    pause() => Err(Incomplete::Waits(UNTIL_SIGNAL));
    rt_sigsuspend(mask: Address, mask_size: Size) => {
        this.mask_during_call(mask)?;
        Err(Incomplete::Waits(UNTIL_SIGNAL))
    };
    rt_sigtimedwait(mask: Address, info: Out<SignalHead>, timeout: In<Time>, mask_size: Size) =>
        this.await_signal(mask, info, timeout);

    kill(process: Int, signal: Int) => this.kill(process, signal, this.sent(libc::SI_USER, 0));
    tkill(thread: Int, signal: Int) => this.kill_thread(None, thread, signal, this.sent(libc::SI_TKILL, 0));
    tgkill(process: Int, thread: Int, signal: Int) =>
        this.kill_thread(Some(process), thread, signal, this.sent(libc::SI_TKILL, 0));
    rt_sigqueueinfo(process: Int, signal: Int, info: In<SignalHead>) => {
        let cause = this.read_cause(info)?;
        this.kill(process, signal, cause)
    };
    pidfd_send_signal(descriptor: Descriptor, signal: Int, info: In<SignalHead>, flags: Flags) => {
        fail_if(flags != 0, Errno::EINVAL)?;
        let process = this.named_process(descriptor)?;
        let cause = if info == 0 { this.sent(libc::SI_USER, 0) } else { this.read_cause(info)? };
        this.kill(process.0, signal, cause)
    };
    rt_tgsigqueueinfo(process: Int, thread: Int, signal: Int, info: In<SignalHead>) => {
        let cause = this.read_cause(info)?;
        this.kill_thread(Some(process), thread, signal, cause)
    };
}

impl Current<'_> {
    fn set_action(&mut self, number: i32, new: u64, old: u64) -> Result {
        let signal = Signal::new(number)?;
        let before = self.process().signals.action(signal);

        if new != 0 {
            fail_if(signal.bit() & Signal::UNBLOCKABLE != 0, Errno::EINVAL)?;
            let action: Action = self.read(new)?;
            self.process().signals.actions.insert(signal, action);
            if action.ignores(signal) {
                self.discard_pending(signal);
            }
        }
        self.offer(old, before)?;
        Ok(0)
    }

    fn discard_pending(&mut self, signal: Signal) {
        self.process().signals.pending.discard(signal);
        for thread in self.kernel.threads.values_mut().filter(|thread| thread.process == self.process) {
            thread.signals.pending.discard(signal);
        }
    }

    fn set_mask(&mut self, how: i32, new: u64, old: u64) -> Result {
        let before = self.thread().signals.mask;
        if new != 0 {
            let set: u64 = self.read(new)?;
            let mask = match how {
                libc::SIG_BLOCK => before | set,
                libc::SIG_UNBLOCK => before & !set,
                libc::SIG_SETMASK => set,
                _ => return Err(Errno::EINVAL.into()),
            };
            self.thread().signals.mask = mask & !Signal::UNBLOCKABLE;
        }
        self.offer::<u64>(old, before)?;
        Ok(0)
    }

    fn await_signal(&mut self, set: u64, info: u64, timeout: u64) -> Result {
        let set: u64 = self.read(set)?;
        let until = self.timeout_at(timeout, None)?;
        if let Some((signal, cause)) = self.take_signal(set & !Signal::UNBLOCKABLE) {
            self.offer(info, cause.info(signal))?;
            return Ok(word(signal.0));
        }

        fail_if(self.is_due(until), Errno::EAGAIN)?;
        Err(self.wait_for_change(until, OnSignal::Fails))
    }

    const fn sent(&self, code: i32, value: u64) -> Cause {
        Cause::Sent { code, sender: self.process, value }
    }

    fn read_cause(&mut self, address: u64) -> Result<Cause> {
        let SignalHead { code, value, .. } = self.read(address)?;
        Ok(self.sent(code, value))
    }

    /// Sends a signal to the processes that `id` selects. The signal 0 only tests whether there are any.
    fn kill(&mut self, id: i32, number: i32, cause: Cause) -> Result {
        let signal = if number == 0 { None } else { Some(Signal::new(number)?) };
        let mut targets = self.select_processes(id);
        if id == -1 {
            targets.retain(|target| *target != self.process);
        }

        fail_if(TaskId(id) == TaskId::INIT, Errno::EPERM)?;
        fail_if(targets.is_empty(), Errno::ESRCH)?;
        let Some(signal) = signal else { return Ok(0) };
        for target in targets {
            self.send_or_refuse(Target::Process(target), signal, cause)?;
        }
        Ok(0)
    }

    fn send_or_refuse(&mut self, target: Target, signal: Signal, cause: Cause) -> Result<()> {
        if signal.0 == libc::SIGSTOP {
            return Err(self.refuse("kill(SIGSTOP)", Errno::EPERM));
        }
        self.kernel.send_signal(target, signal, cause);
        Ok(())
    }

    fn kill_thread(&mut self, process: Option<i32>, thread: i32, number: i32, cause: Cause) -> Result {
        fail_if(thread <= 0 || process.is_some_and(|id| id <= 0), Errno::EINVAL)?;
        let owner = self.kernel.threads.get(&TaskId(thread)).ok_or(Errno::ESRCH)?.process;
        fail_if(process.is_some_and(|id| TaskId(id) != owner), Errno::ESRCH)?;

        if number != 0 {
            self.send_or_refuse(Target::Thread(TaskId(thread)), Signal::new(number)?, cause)?;
        }
        Ok(0)
    }
}
