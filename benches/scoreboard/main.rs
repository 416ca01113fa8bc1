//! How many runs the search takes to find each injected bug, how long that takes on one core, and how small
//! the minimal reproductions are.
//!
//! Run it with `cargo bench --profile release --bench scoreboard`. The campaigns of a bug use the seeds 0, 1,
//! 2 and so on, and the faults of `fuzz --beyond-model`. A few campaigns show that a bug is found, but only
//! roughly how soon, so use many to compare two searches.
//!
//! | option | meaning |
//! |---|---|
//! | `--campaigns N` | Campaigns for each bug (default 30) |
//! | `--runs N` | Runs of a campaign, at most (default 100,000) |
//! | `--strategy S` | How scenarios are drawn (default: the portfolio) |
//! | `--nodes N` | Only clusters of this size |
//! | `--bugs B` | `known` (default), `fresh`, `held_out`, `second_fresh` or `second_held_out` |
//! | `--mutation M` | Only this bug |
//! | `--guided` | Splice half of the runs from earlier ones that reached new protocol states |
//! | `--shrink N` | Shrink what the first N campaigns find (default 3) |
//! | `--print` | Print the minimal reproductions too |
//! | `--jobs N` | Threads (default 1) |
//!
//! | set | bugs |
//! |---|---|
//! | `known` | Bugs of the built-in node and its server; `known_bugs.txt` records their run counts |
//! | `fresh`, `held_out` | Further protocol bugs |
//! | `second_fresh`, `second_held_out` | Bugs in storage, snapshots, sessions, flow control and operations |
//!
//! A model wrote the last four sets without reading the search, and `tests/bugs/` holds their scenarios. No
//! set is a blind test: `DESIGN.md` says where the search was tuned, and what it misses.
//!
//! Sizes are compared with the shortest known reproduction that violates the same property, of these or of
//! the shrunk scenario in `scenarios/mutations/`. All results except the times are the same on every machine.
//! Times count only while the thread was busy, if the system reports that.
//!
//! Without the feature `mutations` there is nothing to find, and the program does nothing.

#[cfg(feature = "mutations")]
mod search;

#[cfg(not(feature = "mutations"))]
fn main() {}

#[cfg(feature = "mutations")]
fn main() -> std::process::ExitCode {
    scoreboard::main()
}

#[cfg(feature = "mutations")]
mod scoreboard {
    #![expect(
        clippy::print_stdout,
        clippy::print_stderr,
        clippy::disallowed_types,
        reason = "a benchmark measures wall time and prints it; nothing here decides a run"
    )]

    use crate::search::{Field, Found, percentile, row, shown};
    use seaworthy_campaign::parallel::{Flow, in_order};
    use seaworthy_failure::shrink::{Shrunk, shrink};
    use seaworthy_fuzz::{LIMITS, Strategy};
    use seaworthy_record::violation::Property;
    use seaworthy_runner::adapter::Mutation;
    use seaworthy_scenario::{Scenario, Step};
    use std::collections::BTreeMap;
    use std::path::Path;
    use std::process::ExitCode;
    use std::str::FromStr;
    use std::time::{Duration, Instant};

    struct Settings {
        campaigns: u64,
        field: Field,
        reproductions: u64,
        jobs: usize,
        bugs: Vec<Mutation>,
        /// Whether to print the minimal reproductions.
        prints: bool,
    }

    fn value<T: FromStr>(option: &str, text: Option<String>) -> Result<T, String> {
        let text = text.ok_or_else(|| format!("{option} needs a value"))?;
        text.parse().map_err(|_| format!("{option}: invalid value `{text}`"))
    }

    const SETS: &str = "known, fresh, held_out, second_fresh or second_held_out";

    fn settings() -> Result<Settings, String> {
        let mut settings = Settings {
            campaigns: 30,
            field: Field { runs: 100_000, nodes: None, strategy: Strategy::Portfolio, is_guided: false },
            reproductions: 3,
            jobs: 1,
            bugs: Mutation::ALL.to_vec(),
            prints: false,
        };

        let mut arguments = std::env::args().skip(1);
        while let Some(option) = arguments.next() {
            let mut next = || arguments.next();
            match option.as_str() {
                "--campaigns" => settings.campaigns = value(&option, next())?,
                "--runs" => settings.field.runs = value(&option, next())?,
                "--shrink" | "--stories" => settings.reproductions = value(&option, next())?,
                "--jobs" => settings.jobs = value(&option, next())?,
                "--nodes" => settings.field.nodes = Some(value(&option, next())?),
                "--strategy" => settings.field.strategy = value(&option, next())?,
                "--mutation" => settings.bugs = vec![value(&option, next())?],
                "--bugs" => {
                    settings.bugs = match next().as_deref() {
                        Some("known") => Mutation::ALL.to_vec(),
                        Some("fresh") => Mutation::FRESH.to_vec(),
                        Some("held_out") => Mutation::HELD_OUT.to_vec(),
                        Some("second_fresh") => Mutation::SECOND_FRESH.to_vec(),
                        Some("second_held_out") => Mutation::SECOND_HELD_OUT.to_vec(),
                        _ => return Err(format!("--bugs: expected {SETS}")),
                    };
                }
                "--print" | "--tell" => settings.prints = true,
                "--guided" => settings.field.is_guided = true,
                // An argument that cargo adds.
                "--bench" => {}
                other => return Err(format!("unknown option `{other}`")),
            }
        }
        Ok(settings)
    }

    /// Limits that a minimal reproduction should not exceed: its size relative to the shortest known, in
    /// hundredths; faults and commands; and the time to shrink.
    const RATIO_MAX: u64 = 300;
    const OPERATIONS_MAX: u64 = 12;
    const TOOK_MAX: Duration = Duration::from_secs(2);

    /// A start time, by the processor time of this thread where the system reports it, as Linux does, so that
    /// other programs have no effect.
    struct Stopwatch {
        clock: Instant,
        busy: Option<Duration>,
    }

    impl Stopwatch {
        fn now() -> Self {
            Self { clock: Instant::now(), busy: Self::busy() }
        }

        fn busy() -> Option<Duration> {
            let text = std::fs::read_to_string("/proc/thread-self/schedstat").ok()?;
            text.split(' ').next()?.parse().ok().map(Duration::from_nanos)
        }

        fn elapsed(&self) -> Duration {
            let busy = self.busy.zip(Self::busy()).map(|(begin, end)| end.saturating_sub(begin));
            busy.unwrap_or_else(|| self.clock.elapsed())
        }
    }

    /// One campaign: the run in which it found the bug, if it did, and its duration.
    struct Campaign {
        found: Option<u64>,
        took: Duration,
        /// The minimal reproduction, if requested.
        reproduction: Option<Reproduction>,
    }

    /// A minimal reproduction.
    #[derive(Clone)]
    struct Reproduction {
        scenario: Scenario,
        property: Property,
        deliveries: u64,
        externals: u64,
        is_minimal: bool,
        took: Duration,
    }

    impl Reproduction {
        fn of(scenario: &Scenario) -> Option<Self> {
            let begin = Stopwatch::now();
            let Shrunk { scenario, outcome, size, is_minimal, .. } =
                shrink(scenario, scenario.seed.0, LIMITS).expect("the build has the bug")?;
            let property = outcome.violation()?.property;
            let deliveries = size.deliveries;
            let externals = size.externals;
            Some(Self { scenario, property, deliveries, externals, is_minimal, took: begin.elapsed() })
        }

        /// Faults, commands and initial disk contents: all external events except timers fired by steps.
        fn operations(&self) -> u64 {
            let ticks = self.scenario.steps.iter().filter(|step| matches!(step, Step::Tick(_))).count();
            self.externals.saturating_sub(ticks as u64)
        }

        /// At least one, so that there is a ratio.
        fn events(&self) -> u64 {
            (self.deliveries + self.externals).max(1)
        }
    }

    /// Shrinks the example scenario for this bug.
    fn example(mutation: Mutation) -> Reproduction {
        let path =
            |folder| Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("{folder}/{}.json", mutation.name()));
        let sets =
            ["fresh", "held_out", "second_fresh", "second_held_out"].map(|set| format!("tests/bugs/{set}"));
        let paths: Vec<_> =
            sets.iter().map(String::as_str).chain(["scenarios/mutations"]).map(path).collect();
        let scenario =
            paths.iter().find_map(|path| Scenario::read(path).ok()).expect("every bug has an example");
        Reproduction::of(&scenario).expect("the example fails")
    }

    fn campaign(settings: &Settings, mutation: Mutation, number: u64) -> Campaign {
        let begin = Stopwatch::now();
        let found = settings.field.search(mutation, number);
        let took = begin.elapsed();
        let shrunk = if number < settings.reproductions { found.as_ref() } else { None };
        let reproduction = shrunk.and_then(|Found { scenario, .. }| Reproduction::of(scenario));
        Campaign { found: found.map(|found| found.run), took, reproduction }
    }

    fn hundredths(duration: Duration) -> u64 {
        u64::try_from(duration.as_millis() / 10).unwrap_or(u64::MAX)
    }

    fn seconds(duration: Duration) -> String {
        with_hundredths(hundredths(duration))
    }

    fn with_hundredths(value: u64) -> String {
        format!("{}.{:02}", value / 100, value % 100)
    }

    pub(super) fn main() -> ExitCode {
        let settings = match settings() {
            Ok(settings) => settings,
            Err(why) => {
                eprintln!("{why}");
                return ExitCode::FAILURE;
            }
        };

        let bugs = &settings.bugs;
        let nodes =
            settings.field.nodes.map_or_else(|| "of every size".to_string(), |nodes| format!("of {nodes}"));
        println!(
            "{} campaigns of at most {} runs, clusters {nodes}, by {}\n",
            settings.campaigns, settings.field.runs, settings.field.strategy
        );
        println!(
            "| bug | found | runs, median | runs, p90 | runs, most | events, median | \
             shortest known | ratio |"
        );
        println!("|---|---|---|---|---|---|---|---|");

        let mut all: Vec<(Mutation, Vec<Campaign>)> = Vec::new();
        let examples: BTreeMap<&str, Reproduction> = if settings.reproductions > 0 {
            bugs.iter().map(|bug| (bug.name(), example(*bug))).collect()
        } else {
            BTreeMap::new()
        };
        let work = |index: u64| {
            let bug = bugs[usize::try_from(index / settings.campaigns).expect("an index fits")];
            Some(campaign(&settings, bug, index % settings.campaigns))
        };

        let count = bugs.len() as u64 * settings.campaigns;
        in_order(count, settings.jobs, work, |index, result| {
            let bug = bugs[usize::try_from(index / settings.campaigns).expect("an index fits")];
            if index % settings.campaigns == 0 {
                all.push((bug, Vec::new()));
            }

            let (_, campaigns) = all.last_mut().expect("the bug has a list");
            campaigns.push(result);
            if campaigns.len() as u64 == settings.campaigns {
                let found: Vec<Option<u64>> = campaigns.iter().map(|one| one.found).collect();
                if settings.prints {
                    for (number, reproduction) in campaigns.iter().enumerate() {
                        let Some(reproduction) = &reproduction.reproduction else { continue };
                        println!(
                            "\n{} in campaign {number}:\n{}\n",
                            bug.name(),
                            reproduction.scenario.to_json()
                        );
                    }
                }
                println!(
                    "| {} | {} | {} |",
                    bug.name(),
                    row(&found),
                    sizes(examples.get(bug.name()), campaigns)
                );
            }
            Flow::Continue
        });

        times(&settings, &all);
        reproductions(&all, &examples);
        let found_all =
            all.iter().all(|(_, campaigns)| campaigns.iter().all(|campaign| campaign.found.is_some()));
        if found_all { ExitCode::SUCCESS } else { ExitCode::FAILURE }
    }

    /// Writes the number of events, the shortest known one, and their ratio.
    fn sizes(example: Option<&Reproduction>, campaigns: &[Campaign]) -> String {
        let reproductions = rated(example, campaigns);
        let mut ratios: Vec<u64> = reproductions.iter().map(|one| one.ratio).collect();
        ratios.sort_unstable();
        let mut events: Vec<u64> = reproductions.iter().map(|one| one.reproduction.events()).collect();
        events.sort_unstable();
        let ratio = percentile(&ratios, 50).map(with_hundredths);
        let shortest = events.first().copied().into_iter().chain(example.map(Reproduction::events)).min();
        format!("{} | {} | {}", shown(percentile(&events, 50)), shown(shortest), shown(ratio))
    }

    /// A minimal reproduction and its size relative to the shortest known for its property, in hundredths.
    struct RatedReproduction<'a> {
        campaign: usize,
        reproduction: &'a Reproduction,
        ratio: u64,
    }

    fn rated<'a>(example: Option<&'a Reproduction>, campaigns: &'a [Campaign]) -> Vec<RatedReproduction<'a>> {
        let reproductions = || {
            campaigns
                .iter()
                .enumerate()
                .filter_map(|(number, one)| Some((number, one.reproduction.as_ref()?)))
        };
        let shortest = |property| {
            let same = reproductions()
                .map(|(_, reproduction)| reproduction)
                .chain(example)
                .filter(|reproduction| reproduction.property == property);
            same.map(Reproduction::events).min().unwrap_or(1)
        };

        let rate = |(campaign, reproduction): (usize, &'a Reproduction)| RatedReproduction {
            campaign,
            reproduction,
            ratio: reproduction.events() * 100 / shortest(reproduction.property),
        };
        reproductions().map(rate).collect()
    }

    /// Writes the statistics of all minimal reproductions.
    fn reproductions<'a>(all: &'a [(Mutation, Vec<Campaign>)], examples: &'a BTreeMap<&str, Reproduction>) {
        let of_bug = |(bug, campaigns): &'a (Mutation, Vec<Campaign>)| {
            let rated = rated(examples.get(bug.name()), campaigns);
            rated.into_iter().map(|one| (bug.name(), one))
        };
        let reproductions: Vec<(&str, RatedReproduction<'_>)> = all.iter().flat_map(of_bug).collect();

        println!(
            "\n| {} minimal reproductions | median | p90 | most |\n|---|---|---|---|",
            reproductions.len()
        );
        let row = |name: &str, value: &dyn Fn(&RatedReproduction<'_>) -> u64, show: fn(u64) -> String| {
            let mut values: Vec<u64> = reproductions.iter().map(|(_, one)| value(one)).collect();
            values.sort_unstable();
            let show = |hundredths| shown(percentile(&values, hundredths).map(show));
            println!("| {name} | {} | {} | {} |", show(50), show(90), show(100));
        };
        row("size against the shortest known", &|one| one.ratio, with_hundredths);
        row("faults and commands", &|one| one.reproduction.operations(), |count| count.to_string());
        row("faults, commands and timers", &|one| one.reproduction.externals, |count| count.to_string());
        row("seconds to shrink", &|one| hundredths(one.reproduction.took), with_hundredths);

        let minimal = reproductions.iter().filter(|(_, one)| one.reproduction.is_minimal).count();
        println!("\n{minimal} of {} are 1-minimal; for the others, the budget ran out", reproductions.len());

        let is_beyond = |one: &RatedReproduction<'_>| {
            !one.reproduction.is_minimal
                || one.ratio > RATIO_MAX
                || one.reproduction.operations() > OPERATIONS_MAX
                || one.reproduction.took > TOOK_MAX
        };
        println!("\nMinimal reproductions beyond the limits:\n");
        for (bug, RatedReproduction { campaign, reproduction, ratio }) in
            reproductions.iter().filter(|(_, one)| is_beyond(one))
        {
            println!(
                "- {bug} in campaign {campaign}: {} events, {} times the shortest, {} of them faults and \
                 commands, in {} s ({})",
                reproduction.events(),
                with_hundredths(*ratio),
                reproduction.operations(),
                seconds(reproduction.took),
                reproduction.property
            );
        }
    }

    /// Writes the durations, and the time of one campaign for all safety bugs together.
    fn times(settings: &Settings, all: &[(Mutation, Vec<Campaign>)]) {
        println!("\n| bug | seconds, median | seconds, p90 |\n|---|---|---|");
        for (bug, campaigns) in all {
            let mut times: Vec<Duration> = campaigns.iter().map(|one| one.took).collect();
            times.sort_unstable();
            let show = |hundredths| shown(percentile(&times, hundredths).map(seconds));
            println!("| {} | {} | {} |", bug.name(), show(50), show(90));
        }
        let is_about_safety = |name: &str| {
            name != "convergence" && Property::SERVICE.iter().all(|property| property.name() != name)
        };
        let safety = || all.iter().filter(|(bug, _)| is_about_safety(bug.breaks()));
        let number = usize::try_from(settings.campaigns).expect("there are few campaigns");
        let mut sums: Vec<Duration> =
            (0..number).map(|one| safety().map(|(_, campaigns)| campaigns[one].took).sum()).collect();
        sums.sort_unstable();
        let show = |hundredths| shown(percentile(&sums, hundredths).map(seconds));
        println!("| all {} of safety together | {} | {} |", safety().count(), show(50), show(90));
    }
}
