//! What a run costs the budget of a search, in events of the built-in node.
//!
//! A costly node and a node in a child process are slower, and may hang. Fixed weights keep the results of
//! their searches repeatable. The wall clock counts only if a child process is far slower than they assume.

use seaworthy_outcome::Outcome;
use seaworthy_record::violation::Violation;
use seaworthy_runner::adapter::program::has_run_away;
use seaworthy_runner::build;
use seaworthy_scenario::Scenario;

/// The cost of a run besides its events: building and checking the scenario and the cluster takes as long as
/// this many events.
pub(crate) const SET_UP: u64 = 300;

/// How many entries of an initial log a node writes and reads in the time of one event.
const ENTRIES_PER_EVENT: u64 = 4;

/// How many links between processes are set up in that time.
const LINKS_PER_EVENT: u64 = 2;

/// How many bytes of a test's state machine are copied, saved and restored in that time. Only the growth of
/// its snapshot counts, because a large fixed part is usually plain bytes.
const STATE_BYTES_PER_EVENT: u64 = 32;

/// The cost of an event of a node on tokio, which runs several tasks. An idle wake-up costs 1.
const TOKIO_EVENT: u64 = 6;

/// The cost of a Rust node that runs into its limit of host calls or polls in one event.
const CHEAP_HANG: u64 = 10_000;

/// The cost of an event of a costly node. With these weights, the budget of a shrink lasts about a minute.
const COSTLY_EVENT: u64 = 4;

/// The cost of starting one costly node. Without it, short runs of large clusters would look almost free.
const COSTLY_START: u64 = 100;

/// The cost of a costly node that loops or allocates without end. Detecting that takes long, but produces few
/// events.
const COSTLY_HANG: u64 = 150_000;

/// The least cost of a run of an opaque node, which takes about a second.
pub(crate) const OPAQUE_RUN: u64 = 40_000;

/// The election timeouts that this cost pays for. A run that waits in vain for service lasts far longer.
const OPAQUE_TIMEOUTS: u64 = 40;

/// Counts the cost of the runs of one search.
#[derive(Debug)]
pub(crate) enum Meter {
    Cheap,
    Tokio,
    Opaque {
        timeout_ns: u64,
    },
    Costly {
        nodes: u64,
    },
    #[cfg(feature = "cli")]
    Child(child::Meter),
}

impl Meter {
    /// Starts to count for the node of a scenario.
    pub(crate) fn of(scenario: &Scenario) -> Self {
        #[cfg(feature = "cli")]
        if scenario
            .implementation
            .as_deref()
            .and_then(seaworthy_node::find)
            .is_some_and(|node| node.is_in_child_process())
        {
            return Self::Child(child::Meter::start());
        }

        let abilities = build::abilities(scenario);
        if abilities.is_opaque {
            Self::Opaque { timeout_ns: scenario.raft.election_timeout.0.nanos().max(1) }
        } else if abilities.is_costly {
            Self::Costly { nodes: scenario.nodes.into() }
        } else if abilities.runs_on_tokio {
            Self::Tokio
        } else {
            Self::Cheap
        }
    }

    /// Returns the cost of the run that has just ended, without [`SET_UP`].
    pub(crate) fn cost(&mut self, scenario: &Scenario, outcome: &Outcome) -> u64 {
        let of_state = outcome.run_stats.growth_checked / STATE_BYTES_PER_EVENT;
        self.cost_of_events(outcome) + further_set_up(scenario) + of_state
    }

    fn cost_of_events(&mut self, outcome: &Outcome) -> u64 {
        let hangs = breaches(outcome).filter(|found| has_run_away(found)).count() as u64;
        match self {
            Self::Cheap => outcome.stats.events + hangs * CHEAP_HANG,
            Self::Tokio => outcome.stats.events * TOKIO_EVENT + outcome.stats.polls + hangs * CHEAP_HANG,
            Self::Opaque { timeout_ns } => {
                let timeouts = (outcome.at.nanos() / *timeout_ns).max(OPAQUE_TIMEOUTS);
                outcome.stats.events.max(timeouts.saturating_mul(OPAQUE_RUN) / OPAQUE_TIMEOUTS)
            }
            Self::Costly { nodes } => {
                outcome.stats.events * COSTLY_EVENT + *nodes * COSTLY_START + hangs * COSTLY_HANG
            }
            #[cfg(feature = "cli")]
            Self::Child(child) => child.cost(outcome),
        }
    }
}

/// Returns what a long initial log and many processes cost beyond [`SET_UP`].
fn further_set_up(scenario: &Scenario) -> u64 {
    let nodes = u64::from(scenario.nodes);
    let entries = scenario.past.as_ref().map_or(0, |past| u64::from(past.entries));
    let processes = nodes + scenario.workload.as_ref().map_or(0, |workload| u64::from(workload.clients));
    (nodes * entries / ENTRIES_PER_EVENT + processes.pow(2) / LINKS_PER_EVENT).saturating_sub(SET_UP)
}

/// Returns the violations of a run, those of waived properties too: a hang takes as long if it fails nothing.
fn breaches(outcome: &Outcome) -> impl Iterator<Item = &Violation> {
    outcome.violations.iter().chain(outcome.tolerated())
}

#[test]
fn only_long_logs_many_clients_and_growing_states_cost_more_than_their_events() {
    let further = |fields: &str, growth: u64| {
        let text = format!(r#"{{ "name": "cost", "nodes": 4 {fields} }}"#);
        let scenario = Scenario::parse("cost", &text).expect("it is valid");
        let mut outcome = seaworthy_runner::Run::new(&Scenario::new("plain", 1)).run().expect("it runs");
        outcome.run_stats.growth_checked = growth;
        Meter::of(&scenario).cost(&scenario, &outcome) - outcome.stats.events
    };
    assert_eq!(further(r#", "workload": { "clients": 5 }, "past": { "entries": 200 }"#, 0), 0);
    assert_eq!(further(r#", "past": { "entries": 1000 }"#, 0), 708);
    assert_eq!(further(r#", "workload": { "clients": 96 }"#, 0), 4_700);
    assert_eq!(further("", 3_200), 100);
}

#[cfg(feature = "cli")]
#[expect(clippy::disallowed_types, reason = "only the wall clock can tell that a process is slow")]
mod child {
    use seaworthy_outcome::Outcome;
    use seaworthy_process::Loss;
    use std::time::{Duration, Instant};

    /// The cost of an event, which includes a round trip to the child process.
    const EVENT: u64 = 12;

    /// The cost of replacing a process. A node that exits in every run must use up the budget, although its
    /// runs contain few events.
    const RESTART: u64 = 20_000;

    /// The cost of a hang: the budget of a shrink pays for 20.
    const HANG: u64 = 400_000;

    /// The time that costs nothing. A search that ends within it gives the same result on every machine.
    const FREE: Duration = Duration::from_secs(30);

    /// The least cost of each later millisecond: the budget of a shrink lasts 80 seconds.
    const MILLISECOND: u64 = 100;

    #[derive(Debug)]
    pub(crate) struct Meter {
        began: Instant,
        total: u64,
    }

    impl Meter {
        pub(super) fn start() -> Self {
            Self { began: Instant::now(), total: 0 }
        }

        pub(super) fn cost(&mut self, outcome: &Outcome) -> u64 {
            let losses = super::breaches(outcome).filter_map(Loss::of);
            let losses: u64 = losses.map(|loss| if loss == Loss::Hang { HANG } else { RESTART }).sum();
            self.add(outcome.stats.events * EVENT + losses, self.began.elapsed())
        }

        /// Adds a cost, raised so that the total keeps up with the time, and returns it.
        fn add(&mut self, cost: u64, elapsed: Duration) -> u64 {
            let late = u64::try_from(elapsed.saturating_sub(FREE).as_millis()).expect("a search ends");
            let cost = cost.max((late * MILLISECOND).saturating_sub(self.total));
            self.total += cost;
            cost
        }
    }

    #[test]
    fn time_counts_only_when_the_runs_fall_behind_it() {
        let mut meter = Meter::start();
        let costs = [(7, 29), (999_993, 35), (7, 40), (7, 50)];
        assert_eq!(
            costs.map(|(cost, at)| meter.add(cost, Duration::from_secs(at))),
            [7, 999_993, 7, 999_993]
        );
    }
}
