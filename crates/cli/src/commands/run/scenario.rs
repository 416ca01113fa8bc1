//! Runs one scenario with its seeds, concludes it, and reports it: in one line if it is one of a list.

use super::sweep;
use super::totals::Totals;
use crate::args::{Format, Run, View};
use crate::conclusion::{Conclusion, Warning, scenarios};
use crate::context::Context;
use crate::failures::{idle, seeds};
use crate::reports::junit::{self, Properties};
use crate::reports::play::{Play, announce, line_for_verdict, next_command, verdict_with_tools};
use crate::reports::warnings;
use crate::terminal::interrupt;
use crate::terminal::output::{Output, print_result};
use crate::{Exit, Failure};
use core::ops::Range;
use seaworthy_campaign::{Accepted, IdleFinding, Sweep, Watch};
use seaworthy_failure::fingerprint::Fingerprint;
use seaworthy_failure::recordings::Recordings;
use seaworthy_failure::replay::{RecordedRun, Subject};
use seaworthy_failure::report;
use seaworthy_outcome::{Activity, Outcome, RunWarningKind, Verdict};
use serde_json::json;
use std::io;

/// One scenario of the command line.
pub(super) struct ScenarioJob<'a> {
    pub(super) args: &'a Run,
    pub(super) subject: &'a Subject,
    /// Whether the command has other scenarios too.
    pub(super) is_list: bool,
    pub(super) context: &'a Context,
}

/// What the runs of a scenario show, besides their [`Sweep`].
struct Observed<'a> {
    /// The tests for JUnit, if the user wants that report.
    properties: Option<Properties<'a>>,
    /// The calls of the runs of a server that passed.
    activity: Activity,
}

impl Observed<'_> {
    fn add(&mut self, outcome: &Outcome, subject: &Subject) {
        if let Some(properties) = &mut self.properties {
            properties.add_run(outcome, &subject.replay);
        }
        if let Some(server) = &outcome.run_stats.server
            && outcome.violation().is_none()
        {
            self.activity.merge(&server.activity);
        }
    }
}

impl ScenarioJob<'_> {
    /// Runs and prints the scenario, and adds it to the totals and to the JUnit report. From its first
    /// failure on, a signal only ends the remaining work. Returns `None` if that leaves it without a result.
    pub(super) fn run(
        &self,
        accepted: &Accepted,
        totals: &mut Totals,
        junit: &mut junit::Report,
        output: &mut Output,
    ) -> Result<Option<Conclusion>, Failure> {
        let Self { args, subject, .. } = *self;
        let scenario = &subject.scenario;
        let watch = Watch::start();
        let mut sweep = Sweep { stop: interrupt::stop_flag(), ..Sweep::new(subject, accepted) };
        let properties = args.junit.is_some().then(|| Properties::new(Some(scenario)));
        let mut observed = Observed { properties, activity: Activity::default() };

        let conclusion = if let Some(range) = &args.seeds {
            self.run_seeds(range.0.clone(), &mut sweep, &mut observed, totals, output)?
        } else {
            Some(self.run_one_seed(&mut sweep, &mut observed, totals, output)?)
        };
        let Some(conclusion) = conclusion else { return Ok(None) };
        if conclusion.exit == Exit::Violation {
            interrupt::listen();
        }

        if args.format == Format::Text && self.is_brief(output) {
            print_row(&sweep, output)?;
            totals.keep_examples(&sweep, output);
        }
        let waits_for_list = self.is_list && (args.format == Format::Json || self.is_brief(output));
        if waits_for_list && let Some(outcome) = sweep.failures.first() {
            totals.announce_first(subject, outcome, output);
        }
        totals.add(&sweep, &conclusion);

        if let Some(mut properties) = observed.properties {
            properties.add_known(&sweep.known);
            if let Some(idle) = &sweep.always_idle {
                properties.add_always_idle(idle, scenario);
            }
            let file = subject.replay.scenario.as_deref();
            // The name of a drawn scenario depends on its seed.
            let name = if file.is_none() && subject.capsule.is_none() { "seed" } else { &scenario.name };
            let suite = junit.add_properties(name, file, properties, &conclusion.warnings, watch.elapsed());
            suite.add_property("implementation", report::node(scenario));
        }
        Ok(Some(conclusion))
    }

    fn view(&self) -> View {
        self.args.view.unwrap_or(if self.is_list { View::None } else { View::Auto })
    }

    /// Returns whether the scenario gets only a row.
    fn is_brief(&self, output: &Output) -> bool {
        self.is_list && self.view() == View::None && !output.verbose
    }

    fn check_idle_steps(
        &self,
        sweep: &mut Sweep<'_>,
        observed: &mut Observed<'_>,
        output: &mut Output,
    ) -> Result<(), Failure> {
        let Some(finding) = idle::of_sweep(sweep, output)? else { return Ok(()) };
        Ok(sweep.add_idle(finding, |outcome| observed.add(outcome, self.subject))?)
    }

    fn conclude(&self, sweep: &Sweep<'_>, observed: &Observed<'_>) -> Conclusion {
        // The lost processes of a list belong to the whole list.
        let lost = if self.is_list { None } else { self.context.loss_warning() };
        scenarios::of_scenario(sweep, &observed.activity, lost)
    }

    fn run_seeds(
        &self,
        seeds: Range<u64>,
        sweep: &mut Sweep<'_>,
        observed: &mut Observed<'_>,
        totals: &mut Totals,
        output: &mut Output,
    ) -> Result<Option<Conclusion>, Failure> {
        let Self { args, subject, .. } = *self;
        announce(&subject.scenario, &format!("seeds {}..{}", seeds.start, seeds.end), output);
        let is_printed = args.format == Format::Text && !self.is_brief(output);
        let mut failures = sweep::PrintedFailures::default();
        let mut printed = Ok(());
        let observe = |outcome: &Outcome, output: &mut Output| {
            observed.add(outcome, subject);
            if outcome.verdict.is_failure() {
                interrupt::listen();
                if !is_printed {
                    totals.announce_first(subject, outcome, output);
                } else if printed.is_ok() {
                    printed = failures.add(subject, outcome, &[], output);
                }
            }
        };
        seeds::run(sweep, seeds.clone(), args.jobs.count(), observe, output)?;
        printed?;

        let mut done = seeds.clone();
        if !interrupt::is_requested() {
            self.check_idle_steps(sweep, observed, output)?;
        } else if sweep.failed() > 0 {
            done.end = done.start + sweep.runs();
        } else {
            return Ok(None);
        }

        let mut conclusion = self.conclude(sweep, observed);
        if done != seeds {
            conclusion.interrupt(&format!("after {} of {} seeds", sweep.runs(), seeds.end - seeds.start));
        }
        totals.documents.extend(sweep::json(sweep, &conclusion, &done));
        if is_printed {
            sweep::print(sweep, failures, &conclusion, !self.is_list, output)?;
        }
        Ok(Some(conclusion))
    }

    fn run_one_seed(
        &self,
        sweep: &mut Sweep<'_>,
        observed: &mut Observed<'_>,
        totals: &mut Totals,
        output: &mut Output,
    ) -> Result<Conclusion, Failure> {
        let Self { args, subject, context, .. } = *self;
        let recordings = &Recordings::default();
        let play = Play {
            subject,
            recordings,
            trace: args.trace.as_deref(),
            strace: args.strace.as_deref(),
            html: args.html.as_deref(),
            view: self.view(),
            format: args.format,
            around: None,
            expected: None,
        };
        let (mut played, likelihood) = play.record(context, output)?;
        sweep.add(played.outcome.clone(), recordings, |outcome| observed.add(outcome, subject))?;
        // The replay for the evidence of a failure may have differed.
        if let Some(kind) = sweep.without_verdict.first() {
            played.outcome.clone_from(&kind.first);
        }
        self.check_idle_steps(sweep, observed, output)?;
        if sweep.always_idle.is_some() {
            played.outcome.verdict = Verdict::Failed;
        }
        let conclusion = self.conclude(sweep, observed);

        // The verdict of a single run includes its own warnings, and those about lost processes.
        let is_in_verdict =
            |warning: &&Warning| matches!(warning, Warning::OfRuns(_) | Warning::LostProcess(_));
        let further =
            Vec::from_iter(conclusion.warnings.iter().filter(|warning| !is_in_verdict(warning)).cloned());
        let mut on_page = Vec::from_iter(further.iter().map(ToString::to_string));
        on_page.extend(idle_notes(sweep));
        play.write_page(&played, likelihood, on_page, context, output);
        if args.format == Format::Json {
            let line = line_for_verdict(&subject.replay, &played.outcome, &Fingerprint::of(&played.outcome));
            let mut run = report::run_json(&subject.scenario, &played.outcome, &line);
            run["accepted"] = json!(sweep.known.runs > 0);
            if let Some(idle) = &sweep.always_idle {
                run["always_idle"] = json!(idle);
            }
            totals.documents.push(run);
            totals.documents.extend(
                sweep.further.iter().map(|outcome| {
                    report::run_json(&subject.scenario, outcome, &subject.replay_line(outcome))
                }),
            );
        } else if !self.is_brief(output) {
            self.print_one_seed(&play, &played, sweep, &further, output)?;
        }
        Ok(conclusion)
    }

    /// Prints a single run. `further` are the warnings that its verdict lacks.
    fn print_one_seed(
        &self,
        play: &Play<'_>,
        played: &RecordedRun,
        sweep: &Sweep<'_>,
        further: &[Warning],
        output: &mut Output,
    ) -> Result<(), Failure> {
        let is_known = sweep.known.runs > 0;
        let mut further = warnings::lines(further.iter().filter(|it| it.is_urgent() || !output.quiet));

        if !(is_known && output.quiet) {
            let has_next =
                !self.is_list && !is_known && sweep.always_idle.is_none() && sweep.further.is_none();
            let next = if has_next { next_command(self.subject, &played.outcome) } else { None };
            let mut notes = idle_notes(sweep);
            if !output.quiet && !is_known {
                notes.append(&mut further);
            }
            if !output.quiet && !self.is_list {
                notes.extend(report::recognition(sweep.recognition.as_ref()));
            }
            if played.outcome.violation().is_some() {
                // A failure is the last thing on the screen.
                for line in notes.drain(..) {
                    output.line(&line)?;
                }
            }

            play.print(played, &notes, next, self.context, output)?;
            if let Some(outcome) = &sweep.further {
                let why = [IdleFinding::WHY_FURTHER.to_string()];
                print_result(&verdict_with_tools(self.subject, outcome, &why, output), true, output)?;
            }
            if let Some(kind) = sweep.without_verdict.first() {
                sweep::propose_entry(sweep.known.accepted, &kind.finding, output)?;
            }
            if is_known {
                output.line(&sweep::row(sweep))?;
            }
        }

        let indent = if output.quiet { "" } else { "  " };
        for line in further {
            output.line(&format!("{indent}{line}"))?;
        }
        Ok(())
    }
}

/// Returns the lines that say why idle steps fail a single run, if they do. Its warnings have their reasons.
fn idle_notes(sweep: &Sweep<'_>) -> Vec<String> {
    sweep.always_idle.iter().flat_map(|idle| [idle.headline(), idle.advice()]).collect()
}

/// Prints the row of a scenario in a list, and its idle steps.
fn print_row(sweep: &Sweep<'_>, output: &mut Output) -> io::Result<()> {
    if output.quiet && !sweep.needs_attention() {
        return Ok(());
    }
    print_result(&sweep::row(sweep), !sweep.has_passed(), output)?;
    for line in sweep.warning_lines().iter().filter(|line| line.kind == RunWarningKind::IdleStep) {
        output.line(&format!("  {}", report::clipped(&line.to_string())))?;
    }
    sweep.always_idle.as_ref().map_or(Ok(()), |idle| output.line(&format!("  {}", idle.advice())))
}
