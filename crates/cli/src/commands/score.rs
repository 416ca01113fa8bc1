//! `seaworthy score`: measures how well nodes serve their clients in a set of situations.

use crate::args::{Format, ScoreArgs};
use crate::context::{Context, Started};
use crate::input::{files, text_file};
use crate::nodes::implied::{self, Implied};
use crate::nodes::project::Project;
use crate::nodes::{self, go};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_campaign::parallel::{Flow, in_order};
use seaworthy_failure::report::quoted;
use seaworthy_node::Implementation;
use seaworthy_process::Program;
use seaworthy_record::text::escaped;
use seaworthy_scenario::SIZE_MAX;
use seaworthy_score::{Contender, Sample, Score, Scorecard, Situation, Trial, Variant, chart, table};
use sim_core::order::set_of;
use std::collections::BTreeMap;
use std::path::Path;
use std::sync::Arc;

/// The most contenders on a scorecard: the chart has this many colours.
const CONTENDERS_MAX: usize = 8;

/// The programs of `--node-command`. Their processes end with the command.
struct Programs(Vec<Arc<Program>>);

impl Drop for Programs {
    fn drop(&mut self) {
        for program in &self.0 {
            program.close();
        }
    }
}

pub(crate) fn score(args: &ScoreArgs, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let situations = situations(args, output)?;
    let mut card = Scorecard::new(&situations, args.seeds.0.clone());
    for path in &args.load {
        let saved = Scorecard::parse(&read(path)?).map_err(|why| Failure::file(path, why))?;
        check_count(card.contenders.len() + saved.contenders.len())?;
        if args.no_run && card.contenders.is_empty() {
            card = saved;
        } else {
            card.merge(saved).map_err(|why| Failure::file(path, why))?;
        }
    }

    let loaded = card.contenders.len();
    if !args.no_run {
        add_contenders(args, &situations, &mut card, context, output)?;
    }
    if let Some(path) = &args.svg
        && let Err(error) = seaworthy_failure::capsule::replace(path, &chart(&card))
    {
        output.not_written(Failure::file(path, error));
    }

    let scores = || card.contenders[loaded..].iter().flat_map(|contender| contender.scores.values());
    let exit = if scores().any(|score| matches!(score, Score::Failed { .. })) {
        Exit::Violation
    } else if !args.no_run && scores().all(|score| matches!(score, Score::Skipped { .. })) {
        Exit::NothingSelected
    } else {
        Exit::Clean
    };

    match args.format {
        Format::Text if output.quiet && exit == Exit::Clean => {}
        Format::Text => output.line(&table(&card, output.width, output.ascii).join("\n"))?,
        Format::Json => {
            let json = serde_json::to_string_pretty(&card).expect("a scorecard has a JSON form");
            output.json(&json)?;
        }
    }
    Ok(exit)
}

fn read(path: &Path) -> Result<String, Failure> {
    text_file::read_text(path, SIZE_MAX as u64).map_err(|error| Failure::file(path, error))
}

fn check_count(count: usize) -> Result<(), Failure> {
    if count > CONTENDERS_MAX {
        let message = format!("{count} nodes and variants to compare: expected at most {CONTENDERS_MAX}");
        return Err(Failure::new(Exit::Usage, message));
    }
    Ok(())
}

fn situations(args: &ScoreArgs, output: &Output) -> Result<Vec<Situation>, Failure> {
    if args.files.is_empty() {
        return Ok(Situation::standard());
    }
    let mut situations: Vec<Situation> = Vec::new();
    for path in files::find(&args.files)? {
        let text = read(&path)?;
        // This reports errors with an excerpt of the file.
        let name = files::parse(&path, &text, output)?.name;
        if situations.iter().any(|other| other.name() == name) {
            return Err(Failure::file(
                &path,
                format!("a second scenario is named `{name}`: expected different names"),
            ));
        }
        situations.push(Situation::parse(&text).map_err(|why| Failure::file(&path, why))?);
    }
    Ok(situations)
}

fn nodes(
    args: &ScoreArgs,
    programs: &mut Programs,
    context: &Context,
    output: &mut Output,
) -> Result<Vec<Implementation>, Failure> {
    let mut register = |Started { node, program, .. }| {
        programs.0.extend(program);
        let name = node.declaration().name();
        if seaworthy_node::find(name).is_some() {
            let message =
                format!("two nodes are named {name}: save the scorecard of one, and compare with --load");
            return Err(Failure::new(Exit::Usage, message));
        }
        seaworthy_node::register(node.clone());
        Ok(node)
    };

    let project = Project::open(args.project.as_deref(), output)?;
    let mut started = Vec::new();
    let mut nodes = Vec::new();
    for command in &args.node_command {
        started.push(register(nodes::start(command, args.node_timeout)?)?);
    }

    let names_none = args.node.is_empty() && args.node_command.is_empty() && args.go.is_empty();
    let mut packages = args.go.clone();
    let mut labels = args.node.clone();
    match names_none.then(|| Implied::find(&project, context.edition)) {
        None => {}
        Some(Implied::Usual) => {
            go::warn_of_builtin(context.edition, output);
            nodes.push(implied::usual());
        }
        Some(Implied::Named(name)) => labels.push(name),
        Some(Implied::Package) => packages.push(".".into()),
        Some(Implied::Unclear(text)) => return Err(Failure::new(Exit::Usage, text)),
    }
    for directory in &packages {
        let server = nodes::start_server_in(&project, directory, context, output)?;
        let built = server.map_or_else(|| nodes::start_go(directory, None, context, output), Ok)?;
        started.push(register(built)?);
    }

    for label in &labels {
        let node = match nodes::start_named(&project, label, args.node_timeout, context, output)? {
            Some(named) => register(named)?,
            None => nodes::named(&project, label, output)?,
        };
        started.retain(|other| other.declaration() != node.declaration());
        nodes.push(node);
    }

    nodes.extend(started);
    Ok(nodes)
}

/// Measures each node, with the options of the situations and with each variant.
fn add_contenders(
    args: &ScoreArgs,
    situations: &[Situation],
    card: &mut Scorecard,
    context: &Context,
    output: &mut Output,
) -> Result<(), Failure> {
    let mut programs = Programs(Vec::new());
    let nodes = nodes(args, &mut programs, context, output)?;
    check_count(card.contenders.len() + nodes.len() * (1 + args.with.len()))?;

    // All options are checked before the first run.
    let mut planned = Vec::new();
    for (position, node) in nodes.iter().map(Implementation::declaration).enumerate() {
        let name = match &args.label {
            Some(label) if position == 0 => label,
            _ => node.name(),
        };
        for variant in [&Variant::default()].into_iter().chain(&args.with) {
            let with = variant.to_string();
            let trials: Result<Vec<Trial>, String> =
                situations.iter().map(|one| Trial::new(one, node, variant)).collect();
            let invalid = |why: String| {
                Failure::new(Exit::Usage, format!("--with {}: {}", quoted(&with), escaped(&why)))
            };
            let trials = trials.map_err(invalid)?;

            let needs_name =
                with.is_empty() || nodes.len() > 1 || args.label.is_some() || !args.load.is_empty();
            let contender = Contender {
                label: if needs_name { format!("{name} {with}").trim_end().to_owned() } else { with.clone() },
                node: node.label(),
                with,
                sim_version: seaworthy_failure::SIM_VERSION,
                ignored: set_of(trials.iter().flat_map(|trial| trial.ignored.clone())),
                scores: BTreeMap::new(),
            };
            planned.push((contender, trials));
        }
    }

    for (mut contender, trials) in planned {
        if output.draws_progress() {
            output.info(&format!("scoring {}", escaped(&contender.label)));
        }
        for (situation, trial) in situations.iter().zip(&trials) {
            contender.scores.insert(situation.name().to_owned(), measure(trial, args)?);
        }
        card.add(contender);
    }
    Ok(())
}

/// Runs all seeds, or those up to the first that fails.
fn measure(trial: &Trial, args: &ScoreArgs) -> Result<Score, Failure> {
    let seeds = &args.seeds.0;
    let mut sum = Sample::default();
    let mut ended = None;
    let run = |index| Some(trial.run(seeds.start + index));
    in_order(seeds.end - seeds.start, args.jobs.count(), run, |_, result| {
        match result {
            Ok(Ok(sample)) => sum.add(&sample),
            Ok(Err(score)) => ended = Some(Ok(score)),
            Err(unavailable) => ended = Some(Err(unavailable.into())),
        }
        if ended.is_some() { Flow::Stop } else { Flow::Continue }
    });
    ended.unwrap_or_else(|| Ok(Score::from(&sum)))
}
