//! Finds the threads and tasks that an uncaught exception has ended, in the log of a machine.
//!
//! The runtimes of Python, Java and Ruby announce such a death, and let the process go on. An exception that
//! a program catches and logs has no announcement. The death of a main thread usually ends its process,
//! which `deaths.rs` describes. Java's counts here only if the process outlives it.

use sim_core::program::{Death, Frame};
use sim_core::{DeathKind, Span};

/// How long Java may take to exit after the death of its main thread.
const EXIT_DELAY_MAX: Span = Span::from_secs(5);

/// The most characters of an exception.
const LENGTH_MAX: usize = 400;

/// The most frames that are kept, and the most deaths between two steps.
const FRAMES_MAX: usize = 32;
const DEATHS_MAX: usize = 8;

/// The most lines between an announcement of Python and its traceback. Other threads may print there.
const GAP_MAX: u32 = 16;

/// How Python's modules `threading` and `_thread` begin an announcement.
const OF_PYTHON: [&str; 2] = ["Exception in thread ", "Exception ignored in thread started by"];

/// What `asyncio` logs for a task, after the prefix of the program's logger.
const OF_ASYNCIO: &str = "Task exception was never retrieved";

const OF_JAVA: &str = "Exception in thread \"";
const OF_RUBY: &str = " terminated with exception (report_on_exception is true):";

/// The deaths that a log has shown.
#[derive(Clone, Debug, Default)]
pub(crate) struct DeadThreads {
    open: Option<Open>,
    found: Vec<Death>,
    /// The death of Java's main thread with its time, until a process fails or outlives it.
    of_main: Option<(Death, u64)>,
}

/// An announcement whose next lines are still to come.
#[derive(Clone, Debug)]
enum Open {
    /// Python has printed this many other lines, and no traceback yet.
    BeforeTraceback(u32),
    /// Python prints the outermost frame first, and the exception last.
    Traceback(Vec<Frame>),
    /// Java has printed this exception. Its innermost frame follows.
    Java { exception: String, is_main: bool },
    /// Ruby prints the innermost frame and the exception in the next line.
    Ruby,
}

impl DeadThreads {
    /// Reads a line of the log. `now` is on the clock of the machine.
    pub(crate) fn read(&mut self, line: &str, now: u64) {
        let open = self.open.take();
        if let Some(Open::Java { exception, is_main }) = &open {
            let stack = Vec::from_iter(java_frame(line));
            if *is_main {
                self.of_main = Some((death(exception, stack), now));
            } else {
                self.add(exception, stack);
            }
        }

        // A further thread may die while Python prints a traceback, which then stands for both.
        self.open = match open {
            Some(Open::Traceback(frames)) => self.read_traceback(frames, line),
            Some(Open::BeforeTraceback(_)) if line.ends_with("Traceback (most recent call last):") => {
                Some(Open::Traceback(Vec::new()))
            }
            Some(Open::BeforeTraceback(lines)) if lines < GAP_MAX => Some(Open::BeforeTraceback(lines + 1)),
            Some(Open::Ruby) => {
                let (place, exception) = line.split_once("': ").unwrap_or(("", line));
                self.add(exception, Vec::from_iter(ruby_frame(place)));
                None
            }
            _ => announcement(line),
        };
    }

    fn read_traceback(&mut self, mut frames: Vec<Frame>, line: &str) -> Option<Open> {
        // The traceback of a group of exceptions has a margin.
        let line = line.strip_prefix("  | ").unwrap_or(line);
        if is_python_exception(line) {
            self.add(line, frames);
            return None;
        }

        if let Some(frame) = python_frame(line) {
            frames.insert(0, frame);
            frames.truncate(FRAMES_MAX);
        }
        Some(Open::Traceback(frames))
    }

    fn add(&mut self, exception: &str, stack: Vec<Frame>) {
        if self.found.len() < DEATHS_MAX {
            self.found.push(death(exception, stack));
        }
    }

    /// Notes that a child process has failed. A start script may run a tool in Java, and try it again.
    pub(crate) fn note_failed_child(&mut self) {
        self.of_main = None;
    }

    /// Takes the deaths since the last call.
    pub(crate) fn take(&mut self, now: u64) -> Vec<Death> {
        let outlived = self.of_main.take_if(|(_, time)| now - *time > EXIT_DELAY_MAX.nanos());
        self.found.extend(outlived.map(|(death, _)| death));
        core::mem::take(&mut self.found)
    }
}

fn death(exception: &str, stack: Vec<Frame>) -> Death {
    let exception: String = exception.trim().chars().take(LENGTH_MAX).collect();
    Death { kind: DeathKind::Panic, message: format!("uncaught exception: {exception}"), stack }
}

fn announcement(line: &str) -> Option<Open> {
    if let Some(rest) = line.strip_prefix(OF_JAVA) {
        let (thread, exception) = rest.split_once("\" ")?;
        return Some(Open::Java { exception: exception.into(), is_main: thread == "main" });
    }
    if line.starts_with("#<Thread:") && line.ends_with(OF_RUBY) {
        return Some(Open::Ruby);
    }

    let is_of_python = OF_PYTHON.iter().any(|start| line.starts_with(start)) || line.ends_with(OF_ASYNCIO);
    is_of_python.then_some(Open::BeforeTraceback(0))
}

/// Returns whether a line is such as `KeyError: 'a'` or `queue.Empty`, and none of another thread's logger.
fn is_python_exception(line: &str) -> bool {
    let path = line.split_once(": ").map_or(line, |(path, _)| path);
    let name = path.rsplit('.').next().unwrap_or(path).trim_start_matches('_');
    let is_name = path.chars().all(|it| it.is_alphanumeric() || "_.<>".contains(it));
    // A few classes of the standard library, such as `struct.error`, are in lower case.
    let is_class = name.starts_with(char::is_uppercase) || path.contains('.');
    is_name && is_class && name.starts_with(char::is_alphabetic) && name.contains(char::is_lowercase)
}

/// Reads `  File "/app/store.py", line 7, in apply`.
fn python_frame(line: &str) -> Option<Frame> {
    let (path, rest) = line.trim_start().strip_prefix("File \"")?.split_once("\", line ")?;
    let (number, function) = rest.split_once(", in ")?;
    Some(frame(function, path, number.parse().ok()?))
}

/// Reads `\tat app.Store.apply(Store.java:7)`.
fn java_frame(line: &str) -> Option<Frame> {
    let (function, place) = line.strip_prefix("\tat ")?.strip_suffix(')')?.split_once('(')?;
    Some(match Frame::line_named(place) {
        Some((file, line)) => frame(function, file, line),
        None => Frame::without_line(function.into()),
    })
}

/// Reads ``/app/store.rb:7:in `apply``.
fn ruby_frame(place: &str) -> Option<Frame> {
    let (place, function) = place.split_once(":in ")?;
    let (path, line) = Frame::line_named(place)?;
    Some(frame(function.trim_start_matches(['`', '\'']), path, line))
}

fn frame(function: &str, path: &str, line: u32) -> Frame {
    let file = path.rsplit('/').next().unwrap_or(path);
    Frame { function: function.into(), file: file.into(), line }
}

#[cfg(test)]
mod tests {
    use super::*;

    const TRACEBACK: &str = "Traceback (most recent call last):\n  File \"/lib/threading.py\", line 1038, in \
        _bootstrap_inner\n    self.run()\n  File \"/app/store.py\", line 7, in apply\n    log[index]\n";

    /// Returns the exception and the innermost frame of each death in a log.
    fn deaths(log: &str) -> Vec<String> {
        let mut threads = DeadThreads::default();
        for line in log.lines() {
            threads.read(line, 0);
        }
        let describe = |death: Death| {
            let place = death.stack.first().map(ToString::to_string).unwrap_or_default();
            format!("{} @{place}", death.message.strip_prefix("uncaught exception: ").unwrap())
        };
        threads.take(0).into_iter().map(describe).collect()
    }

    #[test]
    fn each_announcement_of_python_gives_the_exception_and_its_line() {
        for announcement in [
            "Exception in thread Thread-1 (apply):",
            "Exception ignored in thread started by: <function apply at 0x7f3a>",
            "Task exception was never retrieved\nfuture: <Task finished name='Task-2'>",
            "12:00 ERROR asyncio: Task exception was never retrieved\nfuture: <Task finished>",
        ] {
            for exception in ["KeyError: 3", "_queue.Empty", "struct.error: too short"] {
                let log = format!("{announcement}\n{TRACEBACK}INFO: another thread\nready\n{exception}\n");
                assert_eq!(deaths(&log), [format!("{exception} @store.py:7")], "{log}");
            }
        }
    }

    #[test]
    fn a_group_of_exceptions_counts_as_one() {
        let log = "Exception in thread worker:\n  + Exception Group Traceback (most recent call last):\n  \
            |   File \"/app/store.py\", line 7, in apply\n  \
            | ExceptionGroup: two errors (2 sub-exceptions)\n  +-+---- 1 ----\n    | KeyError: 3\n";
        assert_eq!(deaths(log), ["ExceptionGroup: two errors (2 sub-exceptions) @store.py:7"]);
    }

    #[test]
    fn java_and_ruby_give_the_exception_and_its_line() {
        let java = "Exception in thread \"pool-1-thread-2\" java.lang.IllegalStateException: no term\n\
            \tat app.Store.apply(Store.java:7)\n\tat java.base/java.lang.Thread.run(Thread.java:840)\n";
        let expected = "java.lang.IllegalStateException: no term @Store.java:7";
        assert_eq!(deaths(&java.repeat(2)), [expected, expected]);

        let ruby = "#<Thread:0x7f3a store.rb:3 run> terminated with exception \
            (report_on_exception is true):\n/app/store.rb:7:in `apply': no term (RuntimeError)\n";
        assert_eq!(deaths(ruby), ["no term (RuntimeError) @store.rb:7"]);
    }

    #[test]
    fn the_main_thread_of_java_counts_if_its_process_lives_on() {
        for (has_failed_child, count) in [(false, 1), (true, 0)] {
            let mut threads = DeadThreads::default();
            threads.read("Exception in thread \"main\" java.io.IOException: closed", 0);
            threads.read("\tat app.Store.main(Store.java:7)", 0);
            if has_failed_child {
                threads.note_failed_child();
            }
            assert_eq!(threads.take(Span::from_secs(6).nanos()).len(), count);
        }
    }

    #[test]
    fn an_exception_that_was_caught_or_that_ends_the_main_thread_is_no_dead_thread() {
        for log in [
            format!("{TRACEBACK}KeyError: 3"),
            format!("Exception occurred during processing of request from ('a', 1)\n{TRACEBACK}KeyError: 3"),
            format!("Exception in thread pool, will retry\n{}{TRACEBACK}KeyError: 3", "ready\n".repeat(20)),
            "java.io.IOException: closed\n\tat app.Store.apply(Store.java:7)".into(),
            "Exception in thread \"main\" java.io.IOException: closed\n\tat app.Store.main(Store.java:7)"
                .into(),
        ] {
            assert_eq!(deaths(&log), [""; 0], "{log}");
        }
    }
}
