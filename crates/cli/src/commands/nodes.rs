//! `seaworthy nodes`: lists the Raft implementations, and what they declare.

use crate::args::NodeArgs;
use crate::context::Context;
use crate::nodes::Nodes;
use crate::nodes::implied::Implied;
use crate::nodes::project::{NamedNode, Source};
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_node::{Declaration, Difference, Feature, NodeRole};
use seaworthy_record::text::{escaped, wrap};

/// Returns what `nodes` says about a node besides its features, each text with its label.
fn declared_rows(node: &Declaration) -> Vec<(&'static str, String)> {
    let mut rows = Vec::new();
    if let Some(offer) = node.server() {
        rows.push(("sizes", offer.sizes.iter().map(u16::to_string).collect::<Vec<_>>().join(", ")));
        rows.extend(offer.roles.iter().map(|role| ("role", role_in_words(role))));
    }

    for setting in node.settings() {
        let values = setting.values.iter().enumerate();
        let values =
            values.map(|(at, value)| if at == 0 { format!("{value} (default)") } else { value.clone() });
        rows.push(("setting", format!("{}: {}", setting.name, values.collect::<Vec<_>>().join(", "))));
    }
    rows.push(("operations", node.operations().join(", ")));
    rows.push(("drills", node.drills().join(", ")));
    rows.extend(node.drawn_parts().map(|parts| ("parts", parts)));
    rows.push(("bugs", node.bugs().iter().map(|(name, _)| name.as_str()).collect::<Vec<_>>().join(", ")));

    if let Some(recognition) = node.recognition() {
        rows.extend(recognition.recognised.iter().map(|what| ("recognised", what.clone())));
        for (properties, why) in &recognition.unchecked {
            let names: Vec<&str> = properties.iter().map(|property| property.name()).collect();
            rows.push(("unchecked", format!("{}: {why}", names.join(", "))));
        }
    }

    rows.into_iter().map(|(label, text)| (label, escaped(&text))).collect()
}

fn role_in_words(role: &NodeRole) -> String {
    let counts = Vec::from_iter(role.counts.iter().map(u16::to_string)).join(" or ");
    let mut text = format!("{}: {counts} {}", role.name, if counts == "1" { "node" } else { "nodes" });
    for (is_so, words) in [
        (role.votes, ", votes"),
        (role.serves_clients, ", serves clients"),
        (!role.suffers_faults, ", suffers no faults"),
        (role.may_exit, ", may exit"),
    ] {
        if is_so {
            text += words;
        }
    }
    text
}

/// Returns the rows with the features that a node has and lacks, and with its differences.
fn feature_rows(node: &Declaration) -> Vec<(&'static str, String)> {
    let features = |has: bool| {
        let features = Feature::ALL.iter().filter(|feature| node.has(**feature) == has);
        features.map(|feature| feature.name()).collect::<Vec<_>>().join(", ")
    };

    let mut rows = vec![("supports", features(true)), ("lacks", features(false))];
    for difference in Difference::ALL.iter().filter(|difference| node.differs(**difference)) {
        rows.push(("differs", format!("{}: {difference}", difference.name())));
    }
    rows
}

/// Returns the keys of the project file that say where a node comes from, each with its value.
fn source_rows(source: &Source) -> Vec<(&'static str, String)> {
    match source {
        Source::Command { command, .. } => vec![("command", command.clone())],
        Source::Go(package) => vec![("go", package.clone())],
        Source::Server(server) => server.rows(),
    }
}

pub(crate) fn nodes(args: &NodeArgs, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    const LABEL: usize = 12;

    let nodes = Nodes::new(args, context, output)?;
    for (node, is_default) in nodes.listed()? {
        let node = node.declaration();
        output.line(&format!("{}{}", node.label(), if is_default { "  (default)" } else { "" }))?;

        // The Raft of a server may have any feature.
        let mut rows = if node.server().is_some() { Vec::new() } else { feature_rows(node) };
        rows.extend(declared_rows(node));
        rows.retain(|(_, text)| !text.is_empty());

        let indent = rows.iter().map(|(label, _)| label.len() + 4).fold(LABEL, usize::max);
        for (mut label, text) in rows {
            for line in wrap(&[text], output.width.min(80) - indent) {
                output.line(&format!(
                    "{:<indent$}{}",
                    format!("  {}", core::mem::take(&mut label)),
                    line.trim()
                ))?;
            }
        }
    }

    let not_started = if args.is_used() { &[] } else { nodes.project.nodes.as_slice() };
    for NamedNode { name, source } in not_started {
        let default = if matches!(&nodes.implied, Implied::Named(implied) if implied == name) {
            "default, "
        } else {
            ""
        };
        output.line(&format!("{name}  ({default}in {})", nodes.project.name()))?;
        for (label, text) in source_rows(source) {
            output.line(&format!("{:<LABEL$}{}", format!("  {label}"), escaped(&text)))?;
        }
    }

    let has_server = nodes.project.nodes.iter().any(|node| node.server().is_some());
    let page = if has_server {
        "servers"
    } else if context.package_digest().is_some() {
        "go"
    } else {
        "node-protocol"
    };
    output.next(&format!("{} manual {page}", crate::edition::quoted_program()))?;
    Ok(Exit::Clean)
}
