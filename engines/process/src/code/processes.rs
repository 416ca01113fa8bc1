//! Asks Linux what the processes of a command run. Other systems have no `/proc`, and give no answer.

use std::fs;
use std::path::{Path, PathBuf};

/// A running process.
pub(super) struct Process {
    /// Its arguments, separated by spaces.
    pub(super) command: String,
    pub(super) directory: PathBuf,
    /// Its program, and the libraries that it has loaded.
    pub(super) binaries: Vec<PathBuf>,
}

/// Returns the processes in the group of a shell, which has only those of its command.
pub(super) fn started_with(shell: u32) -> Vec<Process> {
    // In another PID namespace, `/proc` would describe strangers.
    let own = std::process::id().to_string();
    if !fs::read_link("/proc/self").is_ok_and(|link| link.as_os_str() == &*own) {
        return Vec::new();
    }
    let Some(group) = group_of(Path::new(&format!("/proc/{shell}"))) else { return Vec::new() };

    // The leader of the group only guards it.
    let is_member = |path: &PathBuf| !path.ends_with(&group) && group_of(path).as_ref() == Some(&group);
    let all = fs::read_dir("/proc").into_iter().flatten().flatten().map(|entry| entry.path());
    all.filter(is_member).filter_map(|path| describe(&path)).collect()
}

fn text(path: &Path) -> Option<String> {
    fs::read(path).ok().map(|bytes| String::from_utf8_lossy(&bytes).into_owned())
}

fn group_of(process: &Path) -> Option<String> {
    // The name may hold any byte. The state, the parent and the group follow it.
    Some(text(&process.join("stat"))?.rsplit_once(')')?.1.split_whitespace().nth(2)?.to_string())
}

fn describe(process: &Path) -> Option<Process> {
    let maps = text(&process.join("maps"))?;
    let is_executable = |line: &&str| line.split(' ').nth(1).is_some_and(|rights| rights.contains('x'));
    let files = maps.lines().filter(is_executable).filter_map(|line| Some(&line[line.find(" /")? + 1..]));
    Some(Process {
        command: text(&process.join("cmdline"))?.replace('\0', " "),
        directory: fs::read_link(process.join("cwd")).ok()?,
        binaries: files.map(PathBuf::from).collect(),
    })
}
