//! Binds a thread and a process group to one core, and lets the scheduler choose it again in each period.

use rustix::thread::Pid;
use seaworthy_trap::affinity::{bind, bind_thread, current_core, has_several_cores, is_free};
use std::fmt::Display;
use std::process::Child;
use std::str::FromStr;
use std::time::Duration;

/// The exchanges of one period: about a tenth of a second.
const PERIOD: u32 = 4_096;

/// The thread is free during the first exchanges of a period. If its core is contended, the scheduler moves
/// it to an idle one.
const FREE: u32 = 32;

/// A program that takes longer for an average answer gains little, and may have use for several cores.
const ANSWER_MAX: Duration = Duration::from_micros(500);

/// Lets the running thread or process finish its turn when the calling thread wakes up (`SCHED_BATCH`).
pub(crate) fn wake_without_preempting() {
    use thread_priority::{NormalThreadSchedulePolicy::Batch, ThreadPriority, ThreadSchedulePolicy::Normal};
    // The library also sets the niceness, from a scale on which 99 is -20 and 0 is 19. It must stay as it is.
    let priority = status::<i32>("thread-self", NICENESS).map(|nice| 99 - ((nice + 20) * 99 + 38) / 39);
    if let Some(priority) =
        priority.and_then(|value| ThreadPriority::try_from(u8::try_from(value).ok()?).ok())
    {
        let thread = thread_priority::thread_native_id();
        let _ = thread_priority::set_thread_priority_and_policy(thread, priority, Normal(Batch));
    }
}

/// Returns the ids in a directory of `/proc`.
fn ids_in(directory: &str) -> impl Iterator<Item = Pid> + use<> {
    let entries = std::fs::read_dir(directory).into_iter().flatten().flatten();
    entries.filter_map(|entry| Pid::from_raw(entry.file_name().to_str()?.parse().ok()?))
}

/// Fields of a `stat` file, numbered as in proc(5).
const GROUP: usize = 5;
const NICENESS: usize = 19;

/// Reads a field of `/proc/TASK/stat`. In rustix, `getpgid` aborts for a kernel thread.
fn status<T: FromStr>(task: impl Display, field: usize) -> Option<T> {
    let line = std::fs::read(format!("/proc/{task}/stat")).ok()?;
    // The second field is the name, which may hold any byte.
    String::from_utf8_lossy(&line).rsplit_once(')')?.1.split_whitespace().nth(field - 3)?.parse().ok()
}

fn group_of(process: Pid) -> Option<Pid> {
    Pid::from_raw(status(process.as_raw_pid(), GROUP)?)
}

/// The core of one child, and of the processes that it has started.
pub(crate) struct Affinity {
    group: Option<Pid>,
    /// The processes of the group. They are looked up once, because that visits every process of the machine.
    members: Option<Vec<Pid>>,
    core: Option<usize>,
    /// The exchanges of this period, and the time that they took.
    exchanges: u32,
    waited: Duration,
}

impl Affinity {
    /// Starts without a core. The child must be in a process group that has only the program.
    pub(crate) fn of(child: &Child) -> Self {
        // In another PID namespace, `/proc` would describe strangers.
        let own = std::process::id().to_string();
        let is_own_proc = std::fs::read_link("/proc/self").is_ok_and(|link| link.as_os_str() == &*own);
        let group = if has_several_cores() && is_own_proc { group_of(Pid::from_child(child)) } else { None };

        // The first period is short, and ends once the program has warmed up.
        Self { group, members: None, core: None, exchanges: PERIOD - PERIOD / 16, waited: Duration::ZERO }
    }

    /// Puts the calling thread and the child on the same core, if that pays.
    pub(crate) fn before_exchange(&mut self) {
        self.exchanges = (self.exchanges + 1) % PERIOD;
        if self.exchanges == FREE {
            let is_fast = core::mem::take(&mut self.waited) < ANSWER_MAX * PERIOD;
            self.move_to(if is_fast { current_core() } else { None });
        }
        bind_thread(self.core());
    }

    /// Returns the core for the threads that talk to the child.
    pub(crate) fn core(&self) -> Option<usize> {
        if self.exchanges >= FREE { self.core } else { None }
    }

    /// Counts time that the child took.
    pub(crate) fn waited(&mut self, time: Duration) {
        self.waited += time;
    }

    fn move_to(&mut self, core: Option<usize>) {
        let Some(group) = self.group else { return };
        if core == self.core {
            return;
        }

        self.core = core;
        let is_member = |process: &Pid| group_of(*process) == Some(group);
        // A program that has chosen its own cores keeps them.
        let is_free = |process: &Pid| is_free(process.as_raw_pid());
        let members =
            self.members.get_or_insert_with(|| ids_in("/proc").filter(is_member).filter(is_free).collect());
        // The id of a process that has ended may belong to a stranger by now.
        members.retain(is_member);
        for process in members {
            for thread in ids_in(&format!("/proc/{}/task", process.as_raw_pid())) {
                bind(thread.as_raw_pid(), core);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::group::Group;
    use rustix::thread::{CpuSet, sched_getaffinity};

    const CORE: usize = 39;

    #[test]
    fn a_fast_child_shares_the_core_of_its_thread_and_a_slow_one_is_free() {
        let all = sched_getaffinity(None).unwrap();
        let group = Group::spawn("exec cat", None).unwrap();
        let mut affinity = Affinity::of(&group.shell);
        let cores = || [None, Some(Pid::from_child(&group.shell))].map(|id| sched_getaffinity(id).unwrap());
        let mut exchange_until = |position, time| loop {
            affinity.before_exchange();
            affinity.waited(time);
            if affinity.exchanges == position {
                return cores();
            }
        };
        let [thread, child] = exchange_until(FREE, Duration::ZERO);
        assert!(
            thread == child && thread.count() == 1 && thread.is_set(status("thread-self", CORE).unwrap())
        );
        bind_thread(None);
        assert!(cores() == [all, child]);
        assert!(exchange_until(FREE + 1, Duration::ZERO) == [child, child]);
        assert!(exchange_until(0, 2 * ANSWER_MAX) == [all, child]);
        assert!(exchange_until(FREE, Duration::ZERO) == [all, all]);
    }

    #[test]
    fn a_child_that_chose_its_core_stays_there() {
        let group = Group::spawn("exec cat", None).unwrap();
        let child = Some(Pid::from_child(&group.shell));
        let mut affinity = Affinity::of(&group.shell);
        let all = sched_getaffinity(None).unwrap();
        let mut cores = (0..CpuSet::MAX_CPU).filter(|core| all.is_set(*core));
        bind(Pid::as_raw(child), cores.next());
        let chosen = sched_getaffinity(child).unwrap();
        affinity.move_to(cores.next());
        assert!(sched_getaffinity(child).unwrap() == chosen);
    }

    #[test]
    fn a_thread_keeps_its_niceness_with_the_batch_policy() {
        const POLICY: usize = 41;
        let niceness: i32 = status("thread-self", NICENESS).unwrap();
        wake_without_preempting();
        assert_eq!([NICENESS, POLICY].map(|field| status("thread-self", field)), [Some(niceness), Some(3)]);
    }
}
