//! Reads the processor time of processes from Linux's `/proc`.

use crate::job::read;
use anyhow::{Context, Result};
use std::fs;
use std::time::Duration;

const TICK: Duration = Duration::from_millis(10);

/// The parts of a process's `stat` file that are used here.
#[derive(Debug, PartialEq)]
struct Process {
    id: u32,
    parent: u32,
    own: Duration,
    ended_children: Duration,
}

impl Process {
    fn parse(status: &str) -> Option<Self> {
        /// The index of `utime` among the fields after the program's name. `stime`, `cutime` and `cstime`
        /// follow it.
        const USER_TIME: usize = 11;

        let (id, _) = status.split_once(' ')?;
        let (_, fields) = status.rsplit_once(") ")?;
        let number = |index: usize| fields.split(' ').nth(index)?.parse::<u32>().ok();
        let time = |index: usize| Some(TICK * (number(index)? + number(index + 1)?));
        Some(Self {
            id: id.parse().ok()?,
            parent: number(1)?,
            own: time(USER_TIME)?,
            ended_children: time(USER_TIME + 2)?,
        })
    }
}

/// Returns the time of all commands of this process that have ended.
pub(crate) fn of_ended_children() -> Result<Duration> {
    Ok(Process::parse(&read("/proc/self/stat")?).context("cannot parse the process status")?.ended_children)
}

/// Returns the time of a process and of all its descendants, whether they run or have ended.
pub(crate) fn of_tree(id: u32) -> Result<Duration> {
    // A process may end at any time, and some entries are not processes.
    let processes = fs::read_dir("/proc")?.filter_map(|entry| {
        let entry = entry.ok()?;
        entry.file_name().to_str()?.parse::<u32>().ok()?;
        Process::parse(&fs::read_to_string(entry.path().join("stat")).ok()?)
    });
    Ok(sum(&Vec::from_iter(processes), id))
}

fn sum(processes: &[Process], id: u32) -> Duration {
    let own = processes.iter().filter(|it| it.id == id).map(|it| it.own + it.ended_children);
    let children = processes.iter().filter(|it| it.parent == id).map(|child| sum(processes, child.id));
    own.chain(children).sum()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_tree_has_the_time_of_running_and_of_ended_descendants_and_no_other() {
        let process = |id: u32, parent: u32, times: &str| {
            Process::parse(&format!("{id} (a) b) S {parent} 0 0 0 0 0 0 0 0 0 {times} 20 0")).unwrap()
        };
        let processes = [
            process(1, 0, "900 0 0 0"),
            process(2, 1, "1 2 4 8"),
            process(3, 2, "16 0 0 0"),
            process(4, 3, "0 32 0 0"),
            process(5, 1, "900 0 0 0"),
        ];
        assert_eq!(processes[1].ended_children, TICK * 12);
        assert_eq!(sum(&processes, 2), TICK * 63);
    }
}
