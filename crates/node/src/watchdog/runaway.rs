//! The report about a node that cannot be stopped.

use seaworthy_record::record::DeathKind;
use seaworthy_record::record::wording::{Tense, death_phrase};
use seaworthy_record::violation::Property;
use std::io::{self, Write};
use std::sync::{Arc, OnceLock};

/// The exit code of a failed Rust test.
const TEST_FAILED: u8 = 101;

/// Returns the command that replays a runaway.
pub(super) type ReplayLine = Arc<dyn Fn(&Runaway) -> String + Send + Sync>;

type Reporter = Box<dyn Fn(&Runaway) -> u8 + Send + Sync>;

static REPORTER: OnceLock<Reporter> = OnceLock::new();

/// The node whose code runs, and its event.
pub(super) struct Site {
    pub(super) node: u16,
    pub(super) event: String,
    pub(super) may_sleep: bool,
}

/// A node that has not returned from an event, or is about to end the process.
pub struct Runaway {
    /// Its id.
    pub node: u16,
    /// The event, such as "on the election timer".
    pub event: String,
    /// How it has died.
    pub kind: DeathKind,
    /// The message of its death.
    pub message: String,
    /// The seed of its run, or the one from which that run follows.
    pub seed: Option<u64>,
    /// The failure that was being shrunk, if the run is a variant of another one.
    pub shrinking: Option<Arc<str>>,
    pub(super) replay: Option<ReplayLine>,
}

impl Runaway {
    /// The property that it violates.
    pub const PROPERTY: Property = Property::NoPanic;

    /// Says what has happened, in one line.
    #[must_use]
    pub fn finding(&self) -> String {
        let death = death_phrase(Some(self.kind), &self.message, Tense::Past);
        format!("node {} {death} ({})", self.node, self.event)
    }

    /// Returns the command that replays it, if the caller of the run has named one.
    #[must_use]
    pub fn replay(&self) -> Option<String> {
        self.replay.as_ref().map(|line| line(self))
    }

    /// Returns the whole report.
    #[must_use]
    pub fn text(&self) -> String {
        let seed = self.seed.map(|seed| format!("  seed {seed:#x}")).unwrap_or_default();
        let mut text = format!("FAIL {}{seed}\n  {}\n", Self::PROPERTY, self.finding());
        if let Some(failure) = &self.shrinking {
            text += &format!("  this run was tried while shrinking another failure: {failure}\n");
        }
        text += "  the node's thread cannot go on, so the process ends here, without a capsule\n";
        text.extend(self.replay().map(|line| format!("replay: {line}\n")));
        text
    }

    /// Prints the report, and returns the exit code.
    pub(super) fn report(&self) -> u8 {
        if let Some(reporter) = REPORTER.get() {
            return reporter(self);
        }
        // The harness of a test has begun a line.
        print_error(&format!("\n{}", self.text()));
        TEST_FAILED
    }
}

/// Lets `reporter` report a runaway and choose the exit code, in place of the report for a Rust test.
pub fn report_with(reporter: impl Fn(&Runaway) -> u8 + Send + Sync + 'static) {
    REPORTER.get_or_init(|| Box::new(reporter));
}

/// Writes to standard output, whose lock the node may hold.
pub fn print_result(text: &str) {
    write_past_lock(io::stdout(), text);
}

/// Does the same for standard error.
pub fn print_error(text: &str) {
    write_past_lock(io::stderr(), text);
}

#[cfg(unix)]
fn write_past_lock(stream: impl std::os::fd::AsFd, text: &str) {
    let copy = stream.as_fd().try_clone_to_owned().map(std::fs::File::from);
    // The exit code remains if the stream is closed.
    let _ = copy.and_then(|mut copy| copy.write_all(text.as_bytes()));
}

#[cfg(windows)]
fn write_past_lock(stream: impl std::os::windows::io::AsHandle, text: &str) {
    let copy = stream.as_handle().try_clone_to_owned().map(std::fs::File::from);
    // The exit code remains if the stream is closed.
    let _ = copy.and_then(|mut copy| copy.write_all(text.as_bytes()));
}

#[cfg(not(any(unix, windows)))]
fn write_past_lock(mut stream: impl Write, text: &str) {
    // The exit code remains if the stream is closed.
    let _ = stream.write_all(text.as_bytes()).and_then(|()| stream.flush());
}
