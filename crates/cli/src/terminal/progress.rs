//! The progress of a campaign: a bar on a terminal, elsewhere a line every 20 seconds.

use crate::terminal::output::Output;
use core::time::Duration;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use seaworthy_failure::search::Watch;
use seaworthy_failure::words::counted;

/// Returns the duration and the speed of a campaign, such as "12.3 s, 1500 runs per second".
pub(crate) fn rate(runs: u64, elapsed: Duration) -> String {
    let millis = elapsed.as_millis().max(1);
    let per_minute = u128::from(runs) * 60_000 / millis;
    let (count, unit) = if per_minute < 300 { (per_minute, "minute") } else { (per_minute / 60, "second") };
    let speed = counted(count, "run");
    format!("{}.{} s, {speed} per {unit}", millis / 1_000, millis % 1_000 / 100)
}

/// The progress of a campaign.
pub(crate) struct Progress {
    bar: Option<ProgressBar>,
    lines: Lines,
}

/// Progress without a terminal.
pub(crate) struct Lines {
    quiet: bool,
    printed: Duration,
}

const PRINT_EVERY: Duration = Duration::from_secs(20);

impl Lines {
    pub(crate) const fn new(output: &Output) -> Self {
        Self { quiet: output.quiet, printed: Duration::ZERO }
    }

    pub(crate) fn print_if_due(&mut self, watch: &Watch, line: impl FnOnce() -> String) {
        if !self.quiet && watch.elapsed() >= self.printed + PRINT_EVERY {
            self.printed = watch.elapsed();
            // An error here could only be reported to the same stream.
            let _ = std::io::Write::write_all(&mut std::io::stderr(), (line() + "\n").as_bytes());
        }
    }
}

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
            if let Ok(style) = ProgressStyle::with_template(template) {
                bar.set_style(style);
            }
            bar
        });
        Self { bar, lines: Lines::new(output) }
    }

    pub(crate) fn at(&mut self, runs: u64, failed: u64, watch: &Watch) {
        let result = if failed == 0 { "none failed".to_string() } else { format!("{failed} failed") };
        if let Some(bar) = &self.bar {
            bar.set_position(runs);
            bar.set_message(result);
        } else {
            self.lines.print_if_due(watch, || format!("{}, {result}", counted(runs, "run")));
        }
    }

    pub(crate) fn finish(&mut self) {
        if let Some(bar) = &self.bar {
            bar.finish_and_clear();
        }
    }
}
