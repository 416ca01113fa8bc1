//! `seaworthy regress`: checks whether the failures of capsules are fixed.

use crate::args::{Format, Regress};
use crate::conclusion::Conclusion;
use crate::conclusion::suite::SuiteCheck;
use crate::context::Context;
use crate::input::files;
use crate::nodes::Nodes;
use crate::reports::junit::{self, Package};
use crate::reports::suite;
use crate::reports::warnings::print_reason;
use crate::terminal::interrupt;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_campaign::Watch;

pub(crate) fn regress(args: &Regress, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    junit::reporting(args.junit.as_deref(), Package::Regress, context, output, |junit, output| {
        check_all(args, junit, context, output)
    })
}

fn check_all(
    args: &Regress,
    junit: &mut junit::Report,
    context: &Context,
    output: &mut Output,
) -> Result<Conclusion, Failure> {
    if args.node.use_files.is_some() {
        let message = "a regression suite tests today's build: for --use-files, give `replay` one capsule";
        return Err(Failure::new(Exit::Usage, message));
    }

    let paths = files::find_capsules(&args.files)?;
    let nodes = Nodes::for_any_file(&args.node, context, output)?;
    let mut check = SuiteCheck::new(&nodes, &args.nearby, args.format == Format::Text);
    let mut rows = Vec::new();
    let mut watching = None;
    for path in &paths {
        if interrupt::is_requested() {
            break;
        }
        let watch = Watch::start();
        let Some(result) = check.check(path, output) else { break };
        if check.has_failed() {
            watching.get_or_insert_with(|| interrupt::listen().watch_all());
        }

        suite::add_to_junit(junit, path, &result, watch.elapsed());
        match args.format {
            Format::Text => suite::print_row(path, &result, output)?,
            Format::Json => rows.push(suite::json_row(path, &result)),
        }
    }

    let (mut conclusion, counts) = check.conclude();
    if counts.all < paths.len() {
        conclusion.interrupt(&format!("after {} of {} capsules", counts.all, paths.len()));
    }
    match args.format {
        Format::Json => context.print_json(suite::document(&conclusion, counts, &rows), output)?,
        Format::Text if output.quiet && !conclusion.needs_attention() => {}
        Format::Text => output.line(&suite::summary(&conclusion, counts))?,
    }
    print_reason(&conclusion, output);
    Ok(conclusion)
}
