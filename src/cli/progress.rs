//! The progress of a campaign: a bar on a terminal, elsewhere a line every 20 seconds. Only this module reads the wall clock.

use crate::cli::output::{Output, counted};
use crate::fuzz::run_seed;
use core::time::Duration;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};

/// A stopwatch for progress and `--time`. A run never sees wall time.
#[expect(clippy::disallowed_types, reason = "a campaign may be bounded by wall time; no run ever sees it")]
pub(crate) struct Watch(std::time::Instant);

#[expect(clippy::disallowed_types, reason = "see Watch")]
impl Watch {
    pub(crate) fn start() -> Self {
        Self(std::time::Instant::now())
    }

    pub(crate) fn elapsed(&self) -> Duration {
        self.0.elapsed()
    }

    /// Returns a new seed for a campaign without `--seed`. It is printed, and determines every run.
    pub(crate) fn new_seed() -> u64 {
        let now = std::time::SystemTime::now()
            .duration_since(std::time::SystemTime::UNIX_EPOCH)
            .unwrap_or_default();
        run_seed(u64::from(std::process::id()), u64::try_from(now.as_nanos()).unwrap_or(now.as_secs()))
    }
}

/// Returns the duration and the speed of a campaign, such as "12.3 s, 1500 runs per second".
pub(crate) fn rate(runs: u64, elapsed: Duration) -> String {
    let millis = elapsed.as_millis().max(1);
    let speed = counted(u128::from(runs) * 1_000 / millis, "run");
    format!("{}.{} s, {speed} per second", millis / 1_000, millis % 1_000 / 100)
}

/// The progress of a campaign.
pub(crate) struct Progress {
    bar: Option<ProgressBar>,
    quiet: bool,
    printed: Duration,
}

const PRINT_EVERY: Duration = Duration::from_secs(20);

impl Progress {
    /// Starts the progress of a campaign of `count` runs; none if the number is unknown.
    pub(crate) fn new(count: Option<u64>, output: &Output) -> Self {
        let bar = output.draws_progress().then(|| {
            let bar = ProgressBar::with_draw_target(count, ProgressDrawTarget::stderr());
            let template = if count.is_some() {
                "{bar:30} {pos}/{len} runs {msg} {eta}"
            } else {
                "{spinner} {pos} runs {msg} {elapsed}"
            };
            ProgressStyle::with_template(template).map(|style| bar.set_style(style)).unwrap_or_default();
            bar
        });
        Self { bar, quiet: output.quiet, printed: Duration::ZERO }
    }

    pub(crate) fn at(&mut self, runs: u64, failed: u64, watch: &Watch) {
        let result = if failed == 0 { "none failed".to_string() } else { format!("{failed} failed") };
        if let Some(bar) = &self.bar {
            bar.set_position(runs);
            bar.set_message(result);
        } else if !self.quiet && watch.elapsed() >= self.printed + PRINT_EVERY {
            self.printed = watch.elapsed();
            let line = format!("{}, {result}\n", counted(runs, "run"));
            // An error here could only be reported to the same stream.
            let _ = std::io::Write::write_all(&mut std::io::stderr(), line.as_bytes());
        }
    }

    pub(crate) fn finish(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
