//! Tracks each unsupported system call until the program works around it.
//!
//! A call that is still open may cause a later death or outage, which then leaves the run without a verdict.
//! But most unsupported calls are harmless. For example, Go asks for a socket with multipath TCP whenever it
//! listens, and then takes a plain one. So a call is closed as soon as its usual replacement succeeds, or the
//! program gets far enough to listen for connections. A call stays open if the program loses messages without
//! it.

use seaworthy_kernel::CallRecord;
use sim_core::small_map::SmallSet;

/// The maximum number of open calls. A name may have a number that the program has chosen.
const OPEN_MAX: usize = 64;

/// What `connect` returns if it does not wait: `-EINPROGRESS`.
const IN_PROGRESS: i64 = -115;

const WRITES: &[&str] = &["write", "writev", "pwrite64", "pwritev", "sendto", "sendmsg", "sendfile"];
const WAITS: &[&str] = &["epoll_wait", "epoll_pwait", "poll", "ppoll"];

/// Returns the calls that programs use instead of an unsupported one.
fn replacements(unsupported: &str) -> &'static [&'static str] {
    match unsupported {
        "socket(IPPROTO_MPTCP)" => &["socket"],
        "MSG_FASTOPEN" => &["connect"],
        "openat2" => &["open", "openat"],
        "memfd_create(MFD_HUGETLB)" => &["memfd_create"],
        "renameat2(RENAME_EXCHANGE)" => &["rename", "renameat", "renameat2"],
        "fchmodat2" => &["fchmodat", "chmod"],
        "io_uring_setup" => WAITS,
        "splice" | "tee" => WRITES,
        _ if unsupported.starts_with("futex") => &["futex"],
        _ if unsupported.starts_with("fallocate") => &["fallocate", "ftruncate", "pwrite64", "pwritev"],
        _ => &[],
    }
}

/// Returns whether a call only tunes or inspects something. A program has done without it once it talks to
/// its peers or clients again.
fn is_optional(unsupported: &str) -> bool {
    const STARTS: [&str; 12] = [
        "setsockopt",
        "getsockopt",
        "adjtimex",
        "clock_adjtime",
        "ioctl(FS_IOC_",
        "prctl",
        "sched_",
        "get_mempolicy",
        "set_mempolicy",
        "mbind",
        "perf_event",
        "RWF_NOWAIT",
    ];
    is_path(unsupported) || STARTS.iter().any(|start| unsupported.starts_with(start))
}

/// Returns whether an unsupported call is an access to a file in `/proc`, `/sys` or `/dev`.
fn is_path(unsupported: &str) -> bool {
    unsupported.starts_with('/')
}

/// Returns whether a program misses messages, or the signals that announce them, without a call. Listening
/// and sending then prove nothing: a server that finds its peers by multicast does both, and stays alone.
fn loses_messages(unsupported: &str) -> bool {
    const PARTS: [&str; 7] =
        ["a multicast", "(IP_ADD_", "_JOIN_", "MSG_OOB", "MSG_MORE", "SO_PASSCRED", "O_ASYNC"];
    PARTS.iter().any(|part| unsupported.contains(part))
}

/// Returns whether an unsupported call may keep a client from reaching a correct server. Other calls do not
/// count: a client never listens, so its startup probes would stay open.
pub(crate) fn hinders_client(unsupported: &str) -> bool {
    const STARTS: [&str; 4] = ["setsockopt", "getsockopt", "sendmsg", "netlink"];
    STARTS.iter().any(|start| unsupported.starts_with(start)) || loses_messages(unsupported)
}

/// A change to the set of open calls.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Change {
    Unsupported(String),
    WorkedAround(String),
}

/// The unsupported system calls of one command that are still open.
#[derive(Clone, Debug, Default)]
pub(crate) struct UnsupportedCalls {
    open: Vec<String>,
    /// The paths that the command did not find. Each counts only once, because libraries for metrics keep
    /// asking.
    paths: SmallSet<String>,
    /// The changes during this step, the oldest first.
    pub(crate) changes: Vec<Change>,
}

impl UnsupportedCalls {
    pub(crate) fn on_unsupported(&mut self, call: &str) {
        let call = call.to_string();
        if self.open.len() >= OPEN_MAX || self.open.contains(&call) || self.paths.contains(&call) {
            return;
        }

        if is_path(&call) && self.paths.len() < OPEN_MAX {
            self.paths.insert(call.clone());
        }
        self.open.push(call.clone());
        self.changes.push(Change::Unsupported(call));
    }

    pub(crate) const fn is_any_open(&self) -> bool {
        !self.open.is_empty()
    }

    pub(crate) fn on_call(&mut self, call: &CallRecord) {
        let has_succeeded = call.result >= 0 || call.result == IN_PROGRESS;
        if has_succeeded && !self.open.is_empty() {
            let name = call.name();
            self.close(|unsupported| name == "listen" || replacements(unsupported).contains(&name));
        }
    }

    /// Notes that the program sends bytes to a peer or a client.
    pub(crate) fn on_send(&mut self) {
        self.close(is_optional);
    }

    /// Notes that the program creates a file with a name. Other opens prove nothing, because a panic reads
    /// files for its backtrace.
    pub(crate) fn on_create(&mut self) {
        self.close(|unsupported| unsupported == "open(O_TMPFILE)");
    }

    fn close(&mut self, is_worked_around: impl Fn(&str) -> bool) {
        let closed = self
            .open
            .extract_if(.., |unsupported| is_worked_around(unsupported) && !loses_messages(unsupported));
        self.changes.extend(closed.map(Change::WorkedAround));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Each unsupported call, with all its replacements.
    const ROWS: [(&str, &str); 12] = [
        ("socket(IPPROTO_MPTCP)", "socket"),
        ("renameat2(RENAME_EXCHANGE)", "rename renameat renameat2"),
        ("MSG_FASTOPEN", "connect"),
        ("open(O_TMPFILE)", ""),
        ("openat2", "open openat"),
        ("memfd_create(MFD_HUGETLB)", "memfd_create"),
        ("fchmodat2", "fchmodat chmod"),
        ("io_uring_setup", "epoll_wait epoll_pwait poll ppoll"),
        ("splice", "write writev pwrite64 pwritev sendto sendmsg sendfile"),
        ("tee", "write writev pwrite64 pwritev sendto sendmsg sendfile"),
        ("futex_waitv", "futex"),
        ("fallocate(8)", "fallocate ftruncate pwrite64 pwritev"),
    ];

    fn call(name: &str, result: i64) -> CallRecord {
        let mut calls = (0..512).map(|number| CallRecord { time: 0, thread: 1, number, address: 0, result });
        calls.find(|call| call.name() == name).expect("Linux has a call with this name")
    }

    fn is_closed_by(unsupported: &str, event: impl FnOnce(&mut UnsupportedCalls)) -> bool {
        let mut unsupported_calls = UnsupportedCalls::default();
        unsupported_calls.on_unsupported(unsupported);
        event(&mut unsupported_calls);
        unsupported_calls.changes
            == [Change::Unsupported(unsupported.into()), Change::WorkedAround(unsupported.into())]
    }

    #[test]
    fn an_unsupported_call_is_closed_only_by_the_success_of_its_own_replacements() {
        for name in ROWS.iter().flat_map(|(_, names)| names.split_whitespace()) {
            let success = call(name, 0);
            let failure = call(name, -1);
            for (unsupported, names) in ROWS {
                let replaces = names.split(' ').any(|own| own == name);
                assert_eq!(
                    is_closed_by(unsupported, |it| it.on_call(&success)),
                    replaces,
                    "{unsupported}, {name}"
                );
                assert!(!is_closed_by(unsupported, |it| it.on_call(&failure)), "{unsupported}, {name}");
            }
        }
    }

    #[test]
    fn a_new_file_replaces_only_a_file_without_a_name() {
        for (unsupported, _) in ROWS {
            let is_closed = is_closed_by(unsupported, UnsupportedCalls::on_create);
            assert_eq!(is_closed, unsupported == "open(O_TMPFILE)", "{unsupported}");
        }
    }

    #[test]
    fn a_connection_in_progress_counts_as_a_success() {
        assert!(is_closed_by("MSG_FASTOPEN", |it| it.on_call(&call("connect", IN_PROGRESS))));
    }

    #[test]
    fn listening_closes_an_unsupported_call_that_has_no_replacement() {
        assert!(!is_closed_by("ptrace", |it| it.on_call(&call("bind", 0))));
        assert!(is_closed_by("ptrace", |it| it.on_call(&call("listen", 0))));
    }

    #[test]
    fn neither_listening_nor_sending_closes_an_unsupported_call_that_loses_messages() {
        for unsupported in [
            "sending a broadcast or a multicast",
            "setsockopt(IP_ADD_MEMBERSHIP)",
            "setsockopt(IPV6_JOIN_GROUP)",
            "setsockopt(MCAST_JOIN_SOURCE_GROUP)",
            "setsockopt(SO_PASSCRED)",
            "MSG_OOB",
            "MSG_MORE for UDP",
            "O_ASYNC or O_DIRECT for a pipe or a socket",
        ] {
            assert!(!is_closed_by(unsupported, |it| it.on_call(&call("listen", 0))), "{unsupported}");
            assert!(!is_closed_by(unsupported, UnsupportedCalls::on_send), "{unsupported}");
        }
    }

    #[test]
    fn sending_closes_only_optional_calls() {
        let optional = [
            "/proc/PID/sched",
            "/sys/bus",
            "/dev/pts",
            "setsockopt(TCP_INQ)",
            "getsockopt(SO_COOKIE)",
            "adjtimex",
            "clock_adjtime",
            "prctl(PR_SET_SECCOMP)",
            "ioctl(FS_IOC_GETVERSION)",
            "sched_setattr",
            "get_mempolicy",
            "set_mempolicy",
            "mbind",
            "perf_event_open",
            "RWF_NOWAIT",
        ];
        for unsupported in optional {
            assert!(is_closed_by(unsupported, UnsupportedCalls::on_send), "{unsupported}");
        }
        for (unsupported, _) in ROWS {
            assert!(!is_closed_by(unsupported, UnsupportedCalls::on_send), "{unsupported}");
        }
    }

    #[test]
    fn only_the_miss_of_a_path_stays_closed_when_it_is_repeated() {
        for (unsupported, stays_closed) in [("/proc/net/sockstat", true), ("mbind", false)] {
            let repeat = |unsupported_calls: &mut UnsupportedCalls| {
                unsupported_calls.on_send();
                unsupported_calls.on_unsupported(unsupported);
            };
            assert_eq!(is_closed_by(unsupported, repeat), stays_closed, "{unsupported}");
        }
    }

    #[test]
    fn open_calls_are_reported_once_and_up_to_a_limit() {
        let mut unsupported_calls = UnsupportedCalls::default();
        for number in 0..=OPEN_MAX {
            unsupported_calls.on_unsupported(&number.to_string());
            unsupported_calls.on_unsupported("0");
        }
        let expected = Vec::from_iter((0..OPEN_MAX).map(|number| Change::Unsupported(number.to_string())));
        assert_eq!(unsupported_calls.changes, expected);
    }
}
