//! `seaworthy mutations`: lists the bugs that can be injected.

use crate::cli::args::NodeArgs;
use crate::cli::context::Context;
use crate::cli::nodes::Nodes;
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use crate::scenario::Scenario;
use crate::text::escaped;
use crate::words::counted;
use indexmap::IndexMap;

#[cfg(feature = "mutations")]
pub(crate) fn mutations(args: &NodeArgs, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    use crate::adapter::Mutation;

    let nodes = Nodes::new(args, context, output)?;
    let node = nodes.declaration()?;
    if node.abilities().owns_bugs {
        let bugs = node.bugs();
        output.line(&format!("In {} ({}):", node.label(), bugs.len()))?;
        for (name, what) in bugs {
            output.line(&escaped(&format!("  {name:<42} {what}")))?;
        }
        output.line(&format!("{} for --mutation", counted(bugs.len(), "bug")))?;
        return Ok(Exit::Clean);
    }

    let mut scenario = Scenario::new("any", 1);
    scenario.implementation = node.label_in_files();
    let mut groups: IndexMap<&str, Vec<Mutation>> = IndexMap::new();
    for bug in Mutation::every() {
        scenario.mutation = Some(bug.name().to_string());
        let heading = match bug {
            Mutation::Node(_) => "In the built-in Raft node",
            Mutation::Host(_) => "In the server around a node",
            Mutation::Tampering(_) => "In the events and actions of any node",
        };
        if crate::execute::build::mutation(&scenario).is_ok() {
            groups.entry(heading).or_default().push(bug);
        }
    }

    for (heading, bugs) in &groups {
        output.line(&format!("{heading} ({}):", bugs.len()))?;
        for bug in bugs {
            output.line(&format!("  {:<42} breaks {}", bug.name(), bug.breaks()))?;
            if output.verbose {
                output.line(&format!("      {}\n      source: {}", bug.what(), bug.source()))?;
            }
        }
    }

    let more = if output.verbose { "" } else { "; -v describes them" };
    output.line(&format!(
        "{} for --mutation{more}",
        counted(groups.values().map(Vec::len).sum::<usize>(), "bug")
    ))?;
    Ok(Exit::Clean)
}

#[cfg(not(feature = "mutations"))]
pub(crate) fn mutations(args: &NodeArgs, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    Nodes::new(args, context, output)?;
    let message = "this build has no injected bugs: build it with the default features";
    Err(Failure::new(Exit::NothingSelected, message))
}
