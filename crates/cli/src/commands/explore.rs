//! `seaworthy explore`: tries every order of the next events, and says what that shows.

use crate::args::{Explore, Format};
use crate::context::Context;
use crate::input::subject::say_which_run;
use crate::reports::output_paths::write_scenario;
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use indexmap::IndexMap;
use seaworthy_campaign::parallel::{Flow, in_order};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::report::{self, Replay};
use seaworthy_failure::words::{counted, grouped, shown};
use seaworthy_fuzz::stepwise::explore::{
    Bounds, Course, Ending, Exploration, Finding, Spread, Start, Variation, search,
};
use seaworthy_record::text::{escaped, time};
use seaworthy_scenario::{Scenario, Seed};
use serde_json::{Value, json};
use sim_core::VirtualTime;
use sim_core::order::sort;
use std::path::PathBuf;

/// What no search varies.
const NEVER_VARIED: &str = "clock faults, disk faults, the later steps of the scenario";

/// What no search checks.
const NEVER_CHECKED: &str = "liveness, service, the expectations of the scenario";

pub(crate) fn explore(args: &Explore, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let subject = args.run.open_to_change(&args.file, context, output)?;
    let bounds = bounds(args, &subject.scenario)?;
    if subject.capsule.is_some() {
        say_which_run(&subject, &subject.run()?, output);
    }
    let course = Course::of(&subject.scenario, subject.seed, subject.limits)?;
    if let Some(violation) = &course.violation {
        let property = violation.property;
        let at = time(violation.at.nanos());
        output.warn(&format!("note: the run itself violates {property} at {at}; `explain` shows how"));
    }

    let starts = starts(args, &course)?;
    let spread: Spread<'_> = &|count, work, take| {
        let work = |index| usize::try_from(index).ok().map(work);
        in_order(count as u64, args.jobs.count().min(count), work, |_, batch| {
            if take(batch) { Flow::Continue } else { Flow::Stop }
        });
    };
    let found = search(&course, &starts, &bounds, spread, &mut |depth, states| {
        if output.draws_progress() {
            output.info(&format!("depth {depth} completed, {} states", grouped(states)));
        }
    })?;

    let (exit, saved) = match &found.ending {
        Ending::Diverged => {
            return Err(Failure::new(
                Exit::NotReproduced,
                "the same events gave two different states: the node is not deterministic",
            ));
        }
        Ending::Violation(finding) => (Exit::Violation, Some(save(finding, &subject, args, output)?)),
        Ending::Budget if args.depth.is_some() || found.depth == 0 => (Exit::Undecided, None),
        Ending::Budget | Ending::Depth | Ending::Exhausted => (Exit::Clean, None),
    };

    let answer =
        ExplorationReport { subject: &subject, starts: &starts, bounds: &bounds, found: &found, exit, saved };
    match args.format {
        Format::Json => output.json(&answer.json(&course))?,
        Format::Text if output.quiet && exit == Exit::Clean => {}
        Format::Text => print_result(&answer.text(), exit != Exit::Clean, output)?,
    }
    Ok(exit)
}

fn bounds(args: &Explore, scenario: &Scenario) -> Result<Bounds, Failure> {
    let asked = if args.vary.is_empty() { Variation::defaults(scenario) } else { args.vary.clone() };
    if let Some(name) =
        asked.iter().find(|variation| !variation.fits(scenario)).map(|variation| variation.name())
    {
        return Err(Failure::new(
            Exit::Usage,
            format!("--vary {name} needs a node with the feature `{name}`"),
        ));
    }

    let is_varied = |variation: &Variation| {
        asked.contains(variation) && (args.interventions > 0 || *variation == Variation::Writes)
    };
    Ok(Bounds {
        depth: args.depth.unwrap_or(Explore::DEPTH_MAX),
        interventions: args.interventions,
        states: args.budget,
        variations: Variation::ALL.into_iter().filter(is_varied).collect(),
    })
}

fn starts(args: &Explore, course: &Course<'_>) -> Result<Vec<Start>, Failure> {
    let marks =
        args.at_mark.iter().map(|name| (course.at_mark(name), format!("the mark `{}`", escaped(name))));
    let steps = args.at_step.iter().map(|index| (course.before_step(*index), format!("steps[{index}]")));
    let times =
        args.at_time.iter().map(|span| (course.at_time(VirtualTime::ZERO.after(*span)), span.to_string()));
    let mut starts = Vec::new();
    for (start, what) in marks.chain(steps).chain(times) {
        let message =
            format!("the steps of the run do not reach {what}: they end at {}", time(course.ended().nanos()));
        starts.push(start.ok_or_else(|| Failure::new(Exit::Usage, message))?);
    }
    sort(&mut starts);
    starts.dedup_by(|one, other| one.is_same_moment(other));
    Ok(if starts.is_empty() { course.dangerous(args.starts.into()) } else { starts })
}

/// A violation with its scenario file.
struct SavedFinding<'a> {
    finding: &'a Finding,
    /// `None` if the file could not be written.
    path: Option<PathBuf>,
    replay: String,
}

/// Writes the scenario of a violation. Fails unless that text reproduces the violation.
fn save<'a>(
    finding: &'a Finding,
    subject: &Subject,
    args: &Explore,
    output: &mut Output,
) -> Result<SavedFinding<'a>, Failure> {
    let Finding { scenario, outcome, violation, .. } = finding;
    let path = args
        .output
        .clone()
        .unwrap_or_else(|| format!("{}-{:016x}.json", scenario.name, outcome.digest).into());
    let text = scenario.to_text();

    let problem = match Scenario::parse("the scenario", &text) {
        Err(error) => Some(format!("is not valid:\n{}", error.render(false, output.width))),
        Ok(read) if seaworthy_runner::Run::unchecked(&read).run()? != *outcome => {
            Some("gives another run each time".to_string())
        }
        Ok(_) if finding.is_reproduced() => None,
        Ok(_) => Some(match outcome.violation() {
            Some(other) => format!("ends with a violation of {} at another record", other.property),
            None => "passes".to_string(),
        }),
    };
    if let Some(problem) = problem {
        let property = violation.property;
        let events = counted(finding.events.len(), "event");
        let message =
            format!("the search saw a violation of {property} after {events}, but its scenario {problem}");
        return Err(Failure::new(Exit::NotReproduced, message));
    }

    let Replay { program, node, .. } = subject.replay.clone();
    let replay = Replay { program, node, scenario: Some(path.clone()), ..Replay::default() };
    let path = match write_scenario(&path, &text) {
        Ok(()) => Some(path),
        Err(failure) => {
            output.not_written(failure);
            None
        }
    };
    Ok(SavedFinding { finding, path, replay: replay.line(outcome.seed, &Fingerprint::of(outcome)) })
}

/// What a search has shown.
struct ExplorationReport<'a> {
    subject: &'a Subject,
    starts: &'a [Start],
    bounds: &'a Bounds,
    found: &'a Exploration,
    exit: Exit,
    saved: Option<SavedFinding<'a>>,
}

impl ExplorationReport<'_> {
    /// Returns the names of what was varied, or of what was not.
    fn variations(&self, is_varied: bool) -> Vec<&'static str> {
        let those =
            Variation::ALL.into_iter().filter(|variation| self.bounds.varies(*variation) == is_varied);
        those.map(Variation::name).collect()
    }

    fn text(&self) -> String {
        let Self { subject, starts, bounds, found, .. } = self;
        let run =
            format!("{}, seed {}", escaped(&report::search_title(&subject.scenario)), Seed(subject.seed));
        let moment = |start: &Start| format!("  {}  {}", time(start.at.nanos()), start.what);
        let counts =
            format!("distinct states: {}, events tried: {}", grouped(found.states), grouped(found.events));

        if let Some(SavedFinding { finding, path, replay }) = &self.saved {
            let events = counted(finding.events.len(), "event");
            let mut lines = vec![
                format!("A violation {events} after this state of {run}:"),
                moment(&starts[finding.start]),
            ];
            lines.extend((1..).zip(&finding.events).map(|(number, event)| format!("  {number:>2}. {event}")));
            lines.push(counts);
            lines.extend(path.iter().map(|path| format!("scenario: {}", shown(path))));
            lines.push(report::text(&finding.scenario, &finding.outcome, replay));
            return lines.join("\n");
        }

        let mut lines = Vec::new();
        if self.exit == Exit::Undecided {
            lines.push(format!("UNDECIDED: the budget ended after depth {} was completed.", found.depth));
        }
        let these = if starts.len() == 1 {
            "this state".to_string()
        } else {
            format!("these {} states", starts.len())
        };
        let events = match found.ending {
            Ending::Exhausted => "any number of events".to_string(),
            _ => counted(found.depth, "event"),
        };

        lines.push(format!("No violation within {events} of {these} of {run}:"));
        lines.extend(starts.iter().map(moment));
        lines.push(counts);
        match found.ending {
            Ending::Budget => lines.push(format!(
                "depth {} needs a larger --budget than {}",
                found.depth + 1,
                bounds.states
            )),
            Ending::Exhausted => lines.push("no new state is left".to_string()),
            _ => {}
        }

        lines.extend(self.scope());
        lines.join("\n")
    }

    /// Returns the lines that say what was varied and checked.
    fn scope(&self) -> Vec<String> {
        let mut varied = "varied: message order and loss".to_string();
        if self.bounds.varies(Variation::Writes) {
            varied += "; when writes complete";
        }

        let mut kinds = self.variations(true);
        kinds.retain(|name| *name != Variation::Writes.name());
        if !kinds.is_empty() {
            varied += &format!(
                "; at most {} ({})",
                counted(self.bounds.interventions, "intervention"),
                kinds.join(", ")
            );
        }

        let fixed = [self.variations(false), vec![NEVER_VARIED]].concat().join(", ");
        let mut lines = vec![varied, format!("not varied: {fixed}"), format!("not checked: {NEVER_CHECKED}")];

        let mut reasons: IndexMap<&str, Vec<&str>> = IndexMap::new();
        for (property, because) in &self.found.waived {
            reasons.entry(because).or_default().push(property.name());
        }
        lines.extend(
            reasons
                .iter()
                .map(|(because, names)| format!("not checked where {because}: {}", names.join(", "))),
        );
        lines
    }

    fn json(&self, course: &Course<'_>) -> Value {
        let Self { subject, starts, bounds, found, saved, .. } = self;
        let starts = starts.iter().map(|start| json!({ "at_ns": start.at, "what": start.what }));
        let waived = found
            .waived
            .iter()
            .map(|(property, because)| json!({ "property": property, "because": because }));
        let finding = saved.as_ref().map(|SavedFinding { finding, path, .. }| {
            json!({
                "start": finding.start,
                "events": finding.events,
                "file": path.as_ref().map(|path| path.to_string_lossy()),
            })
        });

        let exploration = json!({
            "name": subject.scenario.name,
            "implementation": subject.scenario.implementation,
            "node": report::node(&subject.scenario),
            "seed": Seed(subject.seed).to_string(),
            "ending": match found.ending {
                Ending::Depth => "depth",
                Ending::Exhausted => "exhausted",
                Ending::Budget => "budget",
                Ending::Violation(_) => "violation",
                Ending::Diverged => unreachable!("that is an error, and has no answer"),
            },
            "starts": starts.collect::<Vec<_>>(),
            "depth_max": bounds.depth,
            "depth_completed": found.depth,
            "interventions_max": bounds.interventions,
            "budget": bounds.states,
            "states": found.states,
            "events": found.events,
            "varied": self.variations(true),
            "not_varied": self.variations(false),
            "voided": waived.collect::<Vec<_>>(),
            "violation_of_the_run": course.violation,
            "finding": finding,
        });

        let runs = saved
            .iter()
            .map(|saved| report::run_json(&saved.finding.scenario, &saved.finding.outcome, &saved.replay));
        report::document(runs.collect(), json!({ "exploration": exploration }))
    }
}
