//! `prctl`. An option that only asks gets the answer for a user without privileges, and one that Linux 6.1
//! lacks on x86-64 fails as it does there. Only the remaining options count as unsupported.

use crate::Current;
use crate::call::{Result, TRANSFER_MAX, fail_if, int, size};
use crate::calls::system_calls;
use crate::identity::LAST_CAPABILITY;
use crate::signals::Signal;
use syscalls::Errno;

/// The size of the name of a thread, with its final zero.
pub(crate) const NAME_SIZE: usize = 16;

/// The default slack of timers, in nanoseconds.
const TIMER_SLACK: u64 = 50_000;

/// The Linux options that we do not support, with their names and errors.
const UNSUPPORTED: [(i32, &str, Errno); 12] = [
    (14, "PR_SET_TIMING", Errno::EINVAL),
    (22, "PR_SET_SECCOMP", Errno::EINVAL),
    (24, "PR_CAPBSET_DROP", Errno::EPERM),
    (26, "PR_SET_TSC", Errno::EINVAL),
    (28, "PR_SET_SECUREBITS", Errno::EPERM),
    (33, "PR_MCE_KILL", Errno::EINVAL),
    (35, "PR_SET_MM", Errno::EPERM),
    (53, "PR_SET_SPECULATION_CTRL", Errno::ENXIO),
    (57, "PR_SET_IO_FLUSHER", Errno::EPERM),
    (58, "PR_GET_IO_FLUSHER", Errno::EPERM),
    (59, "PR_SET_SYSCALL_USER_DISPATCH", Errno::EINVAL),
    (62, "PR_SCHED_CORE", Errno::EINVAL),
];

const GET_SPECULATION_CONTROL: i32 = 52;

/// The settings that a process can read back, and that have no other effect. Its children inherit them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Controls {
    forbids_dumps: bool,
    keeps_capabilities: bool,
    pub(crate) forbids_privileges: bool,
    forbids_huge_pages: bool,
    timer_slack: Option<u64>,
}

impl Controls {
    pub(super) const fn reset_on_exec(&mut self) {
        self.forbids_dumps = false;
        self.keeps_capabilities = false;
    }
}

system_calls! {
    |this|
    prctl(option: Int, argument: Word, second: Word) => this.control_process(option, argument, second);
}

fn switch(argument: u64) -> Result<bool> {
    fail_if(argument > 1, Errno::EINVAL)?;
    Ok(argument == 1)
}

impl Current<'_> {
    fn control_process(&mut self, option: i32, argument: u64, second: u64) -> Result {
        let controls = &self.process().controls;
        Ok(match option {
            libc::PR_GET_DUMPABLE => (!controls.forbids_dumps).into(),
            libc::PR_GET_KEEPCAPS => controls.keeps_capabilities.into(),
            libc::PR_GET_SECUREBITS => u64::from(controls.keeps_capabilities) << 4,
            libc::PR_GET_NO_NEW_PRIVS => controls.forbids_privileges.into(),
            libc::PR_GET_THP_DISABLE => controls.forbids_huge_pages.into(),
            libc::PR_GET_TIMERSLACK => controls.timer_slack.unwrap_or(TIMER_SLACK),
            libc::PR_MCE_KILL_GET => libc::PR_MCE_KILL_DEFAULT.cast_unsigned().into(),
            libc::PR_GET_SECCOMP | libc::PR_GET_TIMING | GET_SPECULATION_CONTROL => 0,
            _ => {
                self.apply_control(option, argument, second)?;
                0
            }
        })
    }

    /// Handles the options that return 0.
    fn apply_control(&mut self, option: i32, argument: u64, second: u64) -> Result<()> {
        let process = self.process();
        match option {
            libc::PR_SET_NAME => {
                let mut name = self.read_string(argument, size(TRANSFER_MAX))?;
                name.truncate(NAME_SIZE - 1);
                self.thread().name = name;
            }
            libc::PR_GET_NAME => {
                let mut name = self.thread().name.clone();
                name.resize(NAME_SIZE, 0);
                self.write_bytes(argument, &name)?;
            }
            libc::PR_SET_PDEATHSIG if argument == 0 => process.orphan_signal = None,
            libc::PR_SET_PDEATHSIG => process.orphan_signal = Some(Signal::new(int(argument))?),
            libc::PR_GET_PDEATHSIG => {
                let number = process.orphan_signal.map_or(0, Signal::number);
                self.write::<i32>(argument, number)?;
            }
            libc::PR_SET_CHILD_SUBREAPER => process.adopts_orphans = argument != 0,
            libc::PR_GET_CHILD_SUBREAPER => {
                let adopts_orphans = process.adopts_orphans;
                self.write::<i32>(argument, adopts_orphans.into())?;
            }
            libc::PR_GET_TID_ADDRESS => {
                let address = self.thread().exit_futex;
                self.write::<u64>(argument, address)?;
            }
            libc::PR_GET_TSC => self.write::<i32>(argument, libc::PR_TSC_ENABLE)?,

            libc::PR_SET_DUMPABLE => process.controls.forbids_dumps = !switch(argument)?,
            libc::PR_SET_KEEPCAPS => process.controls.keeps_capabilities = switch(argument)?,
            libc::PR_SET_NO_NEW_PRIVS if argument == 1 => process.controls.forbids_privileges = true,
            libc::PR_SET_THP_DISABLE => process.controls.forbids_huge_pages = argument != 0,
            libc::PR_SET_TIMERSLACK => process.controls.timer_slack = (argument > 0).then_some(argument),
            libc::PR_SET_PTRACER
            | libc::PR_SET_VMA
            | libc::PR_TASK_PERF_EVENTS_DISABLE
            | libc::PR_TASK_PERF_EVENTS_ENABLE => {}

            // Programs count the capabilities by asking until this fails.
            libc::PR_CAPBSET_READ => fail_if(argument > LAST_CAPABILITY, Errno::EINVAL)?,
            libc::PR_CAP_AMBIENT => {
                let operations = libc::PR_CAP_AMBIENT_IS_SET..=libc::PR_CAP_AMBIENT_CLEAR_ALL;
                fail_if(!operations.contains(&int(argument)) || second > LAST_CAPABILITY, Errno::EINVAL)?;
                if int(argument) == libc::PR_CAP_AMBIENT_RAISE {
                    return Err(self.refuse("prctl(PR_CAP_AMBIENT_RAISE)", Errno::EPERM));
                }
            }
            _ => {
                let (_, name, error) = UNSUPPORTED.iter().find(|row| row.0 == option).ok_or(Errno::EINVAL)?;
                return Err(self.refuse(&format!("prctl({name})"), *error));
            }
        }
        Ok(())
    }
}
