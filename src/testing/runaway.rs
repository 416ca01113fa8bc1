//! Tells the watchdog which line replays the runs of a test, in case a node hangs or aborts.

use super::case::TestCase;
use super::command::TestCommand;
use super::environment::{self, NODE_TIMEOUT, SHRINK};
use super::failure::{FOLDER, command_for};
use super::replay::Source;
use seaworthy_failure::capsule;
use seaworthy_node::watchdog::{self, Context, Scope};
use seaworthy_scenario::Scenario;
use std::path::Path;
use std::time::Duration;

/// Says that `line` replays the following runs. It gets the test's command, and the seed of the run.
pub(crate) fn watch_with(
    command: TestCommand,
    line: impl Fn(&TestCommand, Option<u64>) -> String + Send + Sync + 'static,
) -> Scope {
    let mut command = command.for_any_thread();
    if let Some(limit) = environment::node_timeout() {
        watchdog::set_time_limit(Duration::from_nanos(limit.nanos()));
        command.set(NODE_TIMEOUT, &limit.to_string());
    }

    Context::replay_with(move |runaway| {
        let mut command = command.clone();
        if runaway.shrinking.is_some() {
            command.set(SHRINK, "1");
        }
        line(&command, runaway.seed)
    })
}

/// Watches the runs that `source` replays. The result must live as long as they do.
pub(crate) fn watch(case: &TestCase, source: Source, scenario: &Scenario) -> impl Sized + use<> {
    let command = command_for(case, source);
    let (replay, seed) = match source {
        Source::Seed(seed) => (watch_with(command, move |command, _| command.with_seed(seed)), seed),
        Source::WholeTest(seed) => (watch_with(command, |command, _| command.line()), seed),
        Source::File => (watch_scenario(command, scenario.clone()), scenario.seed.0),
    };
    // A tuple drops its fields in order, and the inner scope must end first.
    (Context::with_seed(seed), replay)
}

/// Watches a scenario that only a file can replay. That file is written for the report.
fn watch_scenario(command: TestCommand, scenario: Scenario) -> Scope {
    let name = format!("{}.json", environment::scenario_name());
    watch_with(command, move |command, _| {
        let file = environment::file()
            .or_else(|| capsule::write(Path::new(FOLDER), &name, &scenario.to_json()).ok());
        file.map_or_else(|| command.line(), |file| command.with_file(&file))
    })
}
