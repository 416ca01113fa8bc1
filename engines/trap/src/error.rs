//! The errors of the real machine.

use core::fmt;
use std::io;

/// The oldest Linux that can intercept system calls.
const LINUX_MIN: [u32; 2] = [5, 11];

/// The errors of a machine that has run out of something, each with its remedy.
const SHORTAGES: [(i32, &str); 3] = [
    (libc::EAGAIN, "; lower --jobs, or raise `ulimit -u` or the container's limit of processes"),
    (libc::EMFILE, "; raise `ulimit -n`"),
    (libc::ENOMEM, "; lower --jobs, or check the free memory, `ulimit -v` and `vm.max_map_count`"),
];

/// Something that the real machine has refused or lost. It says nothing about the guest.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct HostError(pub(crate) String);

impl HostError {
    /// Describes a failed call. `purpose` follows "cannot".
    pub(crate) fn new(purpose: &str, error: &io::Error) -> Self {
        let shortage = SHORTAGES.iter().find(|(number, _)| error.raw_os_error() == Some(*number));
        let remedy = shortage.map_or("", |(_, remedy)| remedy);
        Self(format!("this machine cannot {purpose}: {error}{remedy}"))
    }

    /// Does the same for the call that has just failed.
    pub(crate) fn last(purpose: &str) -> Self {
        Self::new(purpose, &io::Error::last_os_error())
    }

    /// Adds a line with a cause and its remedy, unless a shortage explains the error.
    pub(crate) fn advise(self, advice: &str) -> Self {
        if SHORTAGES.iter().any(|(_, remedy)| self.0.ends_with(remedy)) {
            return self;
        }
        Self(format!("{}\n{advice}", self.0))
    }

    /// Adds the advice for a system call that this machine lacks or forbids.
    pub(crate) fn needs(self, call: &str) -> Self {
        let release = std::fs::read_to_string("/proc/sys/kernel/osrelease").unwrap_or_default();
        self.advise(&advice_for_call(call, release.trim()))
    }

    /// Does the same for a call that also needs the permission to trace a child process.
    pub(crate) fn needs_tracing(self, call: &str) -> Self {
        self.advise(&format!(
            "`{call}` needs the permission for `ptrace`: set the sysctl `kernel.yama.ptrace_scope` to 0 \
             or 1, or start the container with `--cap-add SYS_PTRACE`"
        ))
    }
}

/// Returns why a Linux with this release, such as `6.1.0-13-amd64`, refuses a call, and what helps.
fn advice_for_call(call: &str, release: &str) -> String {
    let numbers = release.split(['.', '-']).map_while(|part| part.parse().ok());
    let version: Vec<u32> = numbers.take(LINUX_MIN.len()).collect();
    if version.len() == LINUX_MIN.len() && version[..] < LINUX_MIN[..] {
        let [major, minor] = LINUX_MIN;
        return format!(
            "Seaworthy needs Linux {major}.{minor} or later, and this is {release}: upgrade it, or use a \
             virtual machine. Imitations of Linux, such as gVisor and WSL 1, are not enough"
        );
    }
    format!(
        "a seccomp profile forbids `{call}`, or a sandbox such as gVisor lacks it: allow it in the profile \
         (in Docker, `--security-opt seccomp=unconfined` allows all calls), or use a virtual machine"
    )
}

impl fmt::Display for HostError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for HostError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_old_linux_gets_the_advice_to_upgrade() {
        for (release, is_old) in
            [("4.19.0", true), ("5.9-rc1", true), ("5.11.0", false), ("6.1.0", false), ("", false)]
        {
            assert_eq!(advice_for_call("close_range", release).contains("upgrade"), is_old, "{release}");
        }
    }
}
