//! `seaworthy mutations`: lists the bugs that can be injected.

#[cfg(feature = "mutations")]
use crate::args::Format;
use crate::args::Mutations;
use crate::context::Context;
use crate::nodes::Nodes;
use crate::terminal::output::Output;
use crate::{Exit, Failure};

#[cfg(feature = "mutations")]
pub(crate) fn mutations(args: &Mutations, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let nodes = Nodes::new(&args.node, context, output)?;
    let node = nodes.declaration()?;
    let bugs = listing::of(node);

    match args.format {
        Format::Json => context.print_json(listing::json(node, &bugs), output)?,
        Format::Text => listing::print(node, &bugs, output)?,
    }
    Ok(Exit::Clean)
}

#[cfg(not(feature = "mutations"))]
pub(crate) fn mutations(args: &Mutations, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    Nodes::new(&args.node, context, output)?;
    let message = "this build has no injected bugs: build it with the default features";
    Err(Failure::new(Exit::NothingSelected, message))
}

#[cfg(feature = "mutations")]
mod listing {
    use super::Output;
    use indexmap::IndexMap;
    use seaworthy_failure::report::SCHEMA_VERSION;
    use seaworthy_failure::words::counted;
    use seaworthy_node::Declaration;
    use seaworthy_record::text::escaped;
    use seaworthy_runner::adapter::Mutation;
    use seaworthy_scenario::Scenario;
    use serde_json::{Value, json};

    /// A bug that fits a node.
    pub(super) struct Bug<'a> {
        name: &'a str,
        description: &'a str,
        /// Absent if the bug is one of the node's own program.
        ours: Option<Mutation>,
    }

    impl Bug<'_> {
        /// Returns where the bug is: a word for JSON, and a heading.
        fn location(&self, node: &Declaration) -> (&'static str, String) {
            match self.ours {
                Some(Mutation::Node(_)) => ("node", "In the built-in Raft node".into()),
                Some(Mutation::Host(_)) => ("host", "In the server around a node".into()),
                Some(Mutation::Tampering(_)) => ("any_node", "In the events and actions of any node".into()),
                None => ("program", format!("In {}", node.label())),
            }
        }
    }

    pub(super) fn of(node: &Declaration) -> Vec<Bug<'_>> {
        if node.abilities().owns_bugs {
            return node
                .bugs()
                .iter()
                .map(|(name, description)| Bug { name, description, ours: None })
                .collect();
        }

        let fits = |bug: &Mutation| {
            let mut scenario = Scenario::new("any", 1);
            scenario.implementation = node.label_in_files();
            scenario.mutation = Some(bug.name().to_string());
            seaworthy_runner::build::mutation(&scenario).is_ok()
        };
        let listed = |bug: Mutation| Bug { name: bug.name(), description: bug.what(), ours: Some(bug) };
        Mutation::every().filter(fits).map(listed).collect()
    }

    pub(super) fn json(node: &Declaration, bugs: &[Bug<'_>]) -> Value {
        let row = |bug: &Bug<'_>| {
            json!({
                "name": bug.name,
                "description": bug.description,
                "in": bug.location(node).0,
                "breaks": bug.ours.map(Mutation::breaks),
                "source": bug.ours.map(Mutation::source),
            })
        };
        let rows: Vec<Value> = bugs.iter().map(row).collect();
        json!({ "schema_version": SCHEMA_VERSION, "node": node.label(), "mutations": rows })
    }

    pub(super) fn print(node: &Declaration, bugs: &[Bug<'_>], output: &mut Output) -> std::io::Result<()> {
        let mut groups: IndexMap<String, Vec<&Bug<'_>>> = IndexMap::new();
        for bug in bugs {
            groups.entry(bug.location(node).1).or_default().push(bug);
        }

        for (heading, bugs) in groups {
            output.line(&format!("{heading} ({}):", bugs.len()))?;
            for Bug { name, description, ours } in bugs {
                let about =
                    ours.map_or_else(|| description.to_string(), |bug| format!("breaks {}", bug.breaks()));
                output.line(&escaped(&format!("  {name:<42} {about}")))?;
                if output.verbose
                    && let Some(bug) = ours
                {
                    output.line(&format!("      {description}\n      source: {}", bug.source()))?;
                }
            }
        }

        let more = if output.verbose || node.abilities().owns_bugs { "" } else { "; -v describes them" };
        output.line(&format!("{} for --mutation{more}", counted(bugs.len(), "bug")))
    }
}
