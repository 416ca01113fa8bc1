//! Picks the Raft events out of the lines that a node prints. The judge checks their records.

use super::blame_table;
use crate::server::EventLines;
use seaworthy_checker::external::{FoundOnDisk, Header, What};
use seaworthy_checker::record::{Members, Note, ProgramNote};
use seaworthy_runner::adapter::program::{Fx, Notebook, page};
use sim_core::ProcessId;
use sim_core::small_map::{SmallMap, SmallSet};
use std::sync::Arc;

/// The nodes of a run that print events, as of their last start.
#[derive(Clone, Default)]
struct Printers {
    by_node: SmallMap<ProcessId, Arc<Printer>>,
    /// The nodes that last started with a version that prints none.
    silent: SmallSet<ProcessId>,
    has_printed: bool,
}

struct Printer {
    prefix: String,
    header: Header,
}

/// Prepares the start of a node. `voters` are those of the initial members.
pub(super) fn begin(lines: Option<&EventLines>, nodes: u16, voters: Vec<ProcessId>, fx: Fx<'_, '_>) {
    let node = fx.id();
    let Printers { by_node, silent, .. } = page(fx);
    let Some(EventLines { prefix, declared }) = lines else {
        by_node.remove(&node);
        silent.insert(node);
        return;
    };
    silent.remove(&node);

    let printer = Printer { prefix: prefix.clone(), header: Header::of_server(declared, nodes) };
    if by_node.insert(node, Arc::new(printer)).is_none() {
        fx.note(Note::Members { index: 0, members: Box::new(Members { voters, ..Members::default() }) });
    }
}

/// Returns whether any node of a run has printed an event.
pub(crate) fn has_any_event(notebook: Option<&Notebook>) -> bool {
    notebook.and_then(Notebook::page::<Printers>).is_some_and(|printers| printers.has_printed)
}

/// Returns whether a node of a run has a version that prints no events.
pub(crate) fn has_silent_node(notebook: Option<&Notebook>) -> bool {
    notebook.and_then(Notebook::page::<Printers>).is_some_and(|printers| !printers.silent.is_empty())
}

fn printer(fx: Fx<'_, '_>) -> Option<Arc<Printer>> {
    let process = fx.id();
    fx.notebook::<Notebook>().page::<Printers>()?.by_node.get(&process).cloned()
}

/// Records a printed line if it is an event, and returns whether it is one.
pub fn take_event(line: &str, fx: Fx<'_, '_>) -> bool {
    let Some(printer) = printer(fx) else { return false };
    // A logger may put a time before the prefix.
    let Some((_, text)) = line.split_once(printer.prefix.as_str()) else { return false };
    page::<Printers>(fx).has_printed = true;
    fx.note(ProgramNote::Event(text.trim().into()).into());

    if may_change_role_or_term(text) {
        note_role_or_term(text, &printer.header, fx);
    }
    true
}

/// Returns false for most other events, so that only the judge parses those. `append` has one `"term"`.
fn may_change_role_or_term(text: &str) -> bool {
    text.contains("\"role\"") || text.contains("\"boot\"") || text.matches("\"term\"").count() > 1
}

/// Gives steps and views the same records of roles and terms as for any other node.
fn note_role_or_term(text: &str, header: &Header, fx: Fx<'_, '_>) {
    match What::of_server(text, fx.id(), header) {
        Ok(What::Role { role, term }) => fx.note(Note::Role { role, term }),
        Ok(What::Term { term } | What::Boot(FoundOnDisk { hard: Some((term, _)), .. })) => {
            fx.note(Note::Term { term });
        }
        _ => {}
    }
}

/// Ends the run without a verdict if the process prints events, because the engine has dropped some lines.
pub fn note_dropped_lines(fx: Fx<'_, '_>) {
    if printer(fx).is_some() {
        blame_table("it prints more lines at once than Seaworthy keeps, so events may be missing", fx);
    }
}
