//! Which test of the program is running.

use crate::testing::environment;
use std::backtrace::Backtrace;

/// The options of the harness whose value may be the next word.
const OPTIONS_WITH_VALUE: [&str; 6] =
    ["--color", "--format", "--logfile", "--shuffle-seed", "--test-threads", "-Z"];

/// What makes the harness run the current test again.
#[derive(Debug, Default, PartialEq, Eq)]
pub(super) struct Selection {
    /// The path of the test. A thread that the test has started may not know it.
    pub(super) test: Option<String>,
    /// The arguments that have chosen the tests of this run.
    pub(super) filters: Vec<String>,
    pub(super) runs_ignored: bool,
    /// False for a program that is one test, and prints no summary.
    pub(super) has_harness: bool,
}

/// What a thread shows about its test.
#[derive(Debug)]
pub(in crate::testing) struct TestThread {
    path: Option<String>,
    is_main: bool,
    /// Only printing it takes time.
    frames: Backtrace,
}

impl TestThread {
    pub(super) fn current() -> Self {
        let frames = Backtrace::force_capture();
        Self { path: environment::test_path(), is_main: environment::is_main_thread(), frames }
    }

    /// Returns whether the harness has not started this thread, so that its name is not that of a test.
    /// Returns false if the program has no symbols to show that.
    fn is_started_by_test(&self) -> bool {
        let frames = self.frames.to_string();
        // The standard library and the harness both begin a thread with a function of this name.
        frames.contains("::__rust_begin_short_backtrace")
            && !frames.contains(" test::__rust_begin_short_backtrace")
    }
}

impl Selection {
    pub(super) fn of_this_test() -> Self {
        Self::of_thread(&TestThread::current())
    }

    pub(super) fn of_thread(thread: &TestThread) -> Self {
        let mut selection = Self::of_arguments(arguments());
        if selection.test.is_none() && !thread.is_started_by_test() {
            selection.test.clone_from(&thread.path);
        }
        selection.has_harness = !thread.is_main;
        selection
    }

    fn of_arguments(mut arguments: impl Iterator<Item = String>) -> Self {
        let mut selection = Self::default();
        let mut names = Vec::new();
        while let Some(word) = arguments.next() {
            match word.as_str() {
                "--ignored" | "--include-ignored" => selection.runs_ignored = true,
                "--skip" => selection.filters.extend(arguments.next().map(|name| format!("--skip={name}"))),
                option if option == "--exact" || option.starts_with("--skip=") => {
                    selection.filters.push(word)
                }
                option if OPTIONS_WITH_VALUE.contains(&option) => drop(arguments.next()),
                option if option.starts_with('-') => {}
                _ => names.push(word),
            }
        }

        if names.len() == 1 && selection.filters.iter().any(|word| word == "--exact") {
            selection.test = names.first().cloned();
        }
        selection.filters.extend(names);
        selection
    }
}

fn arguments() -> impl Iterator<Item = String> {
    std::env::args_os().skip(1).map(|word| word.to_string_lossy().into_owned())
}

/// Returns whether the user has asked for exactly one test. nextest and proptest's `fork` always do that.
pub(in crate::testing) fn is_only_test() -> bool {
    Selection::of_arguments(arguments()).test.is_some() && !environment::may_time_out()
}

#[cfg(test)]
mod tests {
    use super::Selection;

    fn selection(arguments: &str) -> Selection {
        Selection::of_arguments(arguments.split(' ').map(str::to_string))
    }

    #[test]
    fn only_one_exact_filter_names_the_test() {
        let forked = selection("--quiet --test-threads 1 --nocapture --exact --ignored -- a::b");
        assert_eq!(forked.test.as_deref(), Some("a::b"));
        assert!(forked.runs_ignored);

        assert_eq!(selection("a::b").test, None);
        assert_eq!(selection("--exact a b").test, None);
        assert_eq!(selection("a --skip slow --color always --format=terse").filters, ["--skip=slow", "a"]);
    }
}
