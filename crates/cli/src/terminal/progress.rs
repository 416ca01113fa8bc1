//! The progress of long work: one line that changes on a terminal, elsewhere a new line every 20 seconds.
//!
//! A server run can take minutes, so the line also says how far the current run has come.

use crate::terminal::output::Output;
use core::time::Duration;
use indicatif::{ProgressBar, ProgressDrawTarget, ProgressStyle};
use seaworthy_campaign::Watch;
use seaworthy_failure::words::counted;
use seaworthy_runner::{Position, Watcher, Watching};
use seaworthy_scenario::Seed;
use std::sync::atomic::{AtomicU64, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

const PRINT_EVERY: Duration = Duration::from_secs(20);

const DRAW_EVERY: Duration = Duration::from_millis(100);

/// How long a single run takes before a terminal shows its progress.
const SINGLE_RUN_DELAY: Duration = Duration::from_secs(1);

/// The finished server runs, including replays and abandoned runs.
static SERVER_RUNS: AtomicU64 = AtomicU64::new(0);

/// Prints how many server runs the command made, if `--verbose` is set.
pub(crate) fn print_server_runs(output: &mut Output) {
    let runs = SERVER_RUNS.load(Ordering::Relaxed);
    if runs > 0 {
        output.detail(&format!("made {} of the server in all", counted(runs, "run")));
    }
}

/// Returns the duration and the speed of a campaign, such as "12.3 s, 1500 runs per second".
pub(crate) fn rate(runs: u64, elapsed: Duration) -> String {
    let millis = elapsed.as_millis().max(1);
    let per_minute = u128::from(runs) * 60_000 / millis;
    let (count, unit) = if per_minute < 300 { (per_minute, "minute") } else { (per_minute / 60, "second") };
    let speed = counted(count, "run");
    format!("{}.{} s, {speed} per {unit}", millis / 1_000, millis % 1_000 / 100)
}

/// Shows the progress of the work of this thread and of the threads that it starts, until it is dropped.
pub(crate) struct Progress {
    line: Line,
    _watching: Watching,
}

/// Changes the text of a [`Progress`], from any thread.
#[derive(Clone)]
pub(crate) struct Line(Arc<Mutex<Display>>, Watch);

/// What a line describes.
enum Work {
    /// Each run by itself, since this time. There is no line between runs.
    SingleRun(Duration),
    Search {
        runs: u64,
        /// `None` if the search makes no trials.
        trials: Option<u64>,
        failed: u64,
    },
    Described(String),
}

struct Display {
    work: Work,
    /// One of the runs in progress.
    run: Option<Position>,
    bar: Option<ProgressBar>,
    is_terminal: bool,
    quiet: bool,
    /// When the line was last shown.
    shown: Duration,
}

impl Progress {
    /// Shows each server run that takes long.
    pub(crate) fn of_single_runs(output: &Output) -> Self {
        Self::new(Work::SingleRun(Duration::ZERO), None, output)
    }

    /// Starts the progress of a search of `count` runs; none if the number is unknown.
    pub(crate) fn of_search(count: Option<u64>, output: &Output) -> Self {
        let template = if count.is_some() {
            "{bar:30} {pos}/{len} runs {eta} {wide_msg}"
        } else {
            "{spinner} {pos} runs {elapsed} {wide_msg}"
        };
        let bar = output.draws_progress().then(|| bar(count, template));
        Self::new(Work::Search { runs: 0, trials: None, failed: 0 }, bar, output)
    }

    /// Starts the progress of work that describes itself.
    pub(crate) fn described(text: &str, output: &Output) -> Self {
        let progress =
            Self::new(Work::Described(String::new()), output.draws_progress().then(spinner), output);
        progress.line.describe(text.to_string());
        progress
    }

    fn new(work: Work, bar: Option<ProgressBar>, output: &Output) -> Self {
        let is_terminal = output.draws_progress();
        let display =
            Display { work, run: None, bar, is_terminal, quiet: output.quiet, shown: Duration::ZERO };
        let line = Line(Arc::new(Mutex::new(display)), Watch::start());

        let watched = line.clone();
        let _watching = Watcher::show_with(move |run| {
            if run.is_none() {
                SERVER_RUNS.fetch_add(1, Ordering::Relaxed);
            }
            watched.display().follow(run, watched.1.elapsed());
        });
        Self { line, _watching }
    }

    pub(crate) fn line(&self) -> Line {
        self.line.clone()
    }
}

impl Drop for Progress {
    fn drop(&mut self) {
        self.line.display().clear();
    }
}

impl Line {
    /// Shows the numbers of runs, trials and failures of a search.
    pub(crate) fn at(&self, runs: u64, trials: Option<u64>, failed: u64) {
        self.set(Work::Search { runs, trials, failed });
    }

    pub(crate) fn describe(&self, text: String) {
        self.set(Work::Described(text));
    }

    /// Hides the line while `print` prints something else.
    pub(crate) fn suspend(&self, print: impl FnOnce()) {
        match &self.display().bar {
            Some(bar) => bar.suspend(print),
            None => print(),
        }
    }

    fn set(&self, work: Work) {
        let mut display = self.display();
        display.work = work;
        display.show(self.1.elapsed());
    }

    fn display(&self) -> MutexGuard<'_, Display> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

fn bar(count: Option<u64>, template: &str) -> ProgressBar {
    let bar = ProgressBar::with_draw_target(count, ProgressDrawTarget::stderr());
    bar.with_style(ProgressStyle::with_template(template).expect("the template is valid"))
}

fn spinner() -> ProgressBar {
    bar(None, "{spinner} {wide_msg}")
}

impl Display {
    /// Takes the position of a run, or its end.
    fn follow(&mut self, run: Option<Position>, now: Duration) {
        match (&mut self.work, self.run, run) {
            (Work::SingleRun(_), _, None) => self.clear(),
            (Work::SingleRun(began), None, Some(_)) => {
                *began = now;
                self.shown = now;
            }
            // The line stays with one run of several.
            (_, Some(shown), Some(other)) if shown.seed != other.seed => return,
            _ => {}
        }

        self.run = run;
        if run.is_some() && now >= self.shown + DRAW_EVERY {
            self.show(now);
        }
    }

    fn show(&mut self, now: Duration) {
        if !self.is_terminal {
            if let Some(line) = self.line_of_log(now) {
                // An error here could only be reported to the same stream.
                let _ = std::io::Write::write_all(&mut std::io::stderr(), (line + "\n").as_bytes());
            }
            return;
        }

        if matches!(self.work, Work::SingleRun(began) if now >= began + SINGLE_RUN_DELAY) {
            self.bar.get_or_insert_with(spinner);
        }
        let Some(bar) = &self.bar else { return };
        if let Work::Search { runs, .. } = self.work {
            bar.set_position(runs);
        }
        bar.set_message(self.text(now));
        bar.tick();
        self.shown = now;
    }

    /// Returns the next line for a log, if that is due.
    fn line_of_log(&mut self, now: Duration) -> Option<String> {
        if self.quiet || now < self.shown + PRINT_EVERY {
            return None;
        }
        self.shown = now;
        Some(match self.work {
            Work::Search { runs, .. } => format!("{}, {}", counted(runs, "run"), self.text(now)),
            _ => self.text(now),
        })
    }

    fn text(&self, now: Duration) -> String {
        let work = match &self.work {
            Work::SingleRun(began) => format!("running for {} s", now.saturating_sub(*began).as_secs()),
            Work::Search { trials: Some(trials @ 1..), failed, .. } => {
                format!("{}, {failed} failed in all", counted(*trials, "trial"))
            }
            Work::Search { failed: 0, .. } => "none failed".to_string(),
            Work::Search { failed, .. } => format!("{failed} failed"),
            Work::Described(text) => text.clone(),
        };
        let Some(run) = self.run else { return work };
        let tenths = run.now.nanos() / 100_000_000;
        let which = match self.work {
            // The run may be a trial, which its seed alone does not replay.
            Work::Search { trials: Some(_), .. } => "the current run".to_string(),
            _ => format!("seed {}", Seed(run.seed)),
        };
        format!("{work}; simulated {}.{} s of {which}", tenths / 10, tenths % 10)
    }

    fn clear(&mut self) {
        if let Some(bar) = self.bar.take() {
            bar.finish_and_clear();
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::{Span, VirtualTime};

    const SECOND: Duration = Duration::from_secs(1);

    fn log(work: Work) -> Display {
        Display { work, run: None, bar: None, is_terminal: false, quiet: false, shown: Duration::ZERO }
    }

    fn at(seed: u64, millis: u64) -> Option<Position> {
        Some(Position { seed, now: VirtualTime::default().after(Span::from_millis(millis)) })
    }

    #[test]
    fn a_log_gets_a_line_only_for_a_run_that_takes_long_by_itself() {
        let mut display = log(Work::SingleRun(Duration::ZERO));
        display.follow(at(1, 0), SECOND);
        display.follow(None, 15 * SECOND);
        display.follow(at(2, 12_345), 16 * SECOND);

        assert_eq!(display.line_of_log(35 * SECOND), None);
        assert_eq!(
            display.line_of_log(36 * SECOND).unwrap(),
            "running for 20 s; simulated 12.3 s of seed 0x2"
        );
        assert_eq!(display.line_of_log(55 * SECOND), None);
    }

    #[test]
    fn a_search_with_trials_counts_them_and_names_no_seed() {
        let mut display = log(Work::Search { runs: 4, trials: Some(9), failed: 5 });
        display.follow(at(1, 100), SECOND);
        assert_eq!(
            display.line_of_log(20 * SECOND).unwrap(),
            "4 runs, 9 trials, 5 failed in all; simulated 0.1 s of the current run"
        );
    }

    #[test]
    fn the_line_of_a_search_follows_one_run_until_a_run_ends() {
        let mut display = log(Work::Search { runs: 3, trials: None, failed: 1 });
        for run in [at(1, 100), at(2, 900), at(1, 200)] {
            display.follow(run, SECOND);
        }
        assert_eq!(
            display.line_of_log(20 * SECOND).unwrap(),
            "3 runs, 1 failed; simulated 0.2 s of seed 0x1"
        );

        display.follow(None, 21 * SECOND);
        assert_eq!(display.line_of_log(40 * SECOND).unwrap(), "3 runs, 1 failed");
    }
}
