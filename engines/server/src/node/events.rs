//! Picks the Raft events out of the lines that a node prints. The judge checks their records.

use super::blame_config;
use crate::machine::MachineHost;
use crate::server::EventLines;
use seaworthy_linux::Host as _;
use seaworthy_record::events::{FoundOnDisk, Header, What};
use seaworthy_record::record::{Members, Note, ProgramNote};
use seaworthy_runner::adapter::program::{Fx, Notebook, admit_event, page};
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
    let Some(text) = after_prefix(line, &printer.prefix) else { return false };
    page::<Printers>(fx).has_printed = true;
    if !admit_event(line, fx) {
        return true;
    }

    let what = What::of_server(text, fx.id(), &printer.header);
    if what.is_err() {
        // It may be an ordinary line, so the log keeps it. The judge quotes it from there.
        fx.note(ProgramNote::Printed(line.trim_end().into()).into());
    }
    fx.note(ProgramNote::Event(text.into()).into());
    let node = fx.id();
    MachineHost::notebook(fx).note_event(node, matches!(what, Ok(What::Commit { .. })));

    // Steps and views get the same records of roles and terms as for any other node.
    match what {
        Ok(What::Role { role, term }) => fx.note(Note::Role { role, term }),
        Ok(What::Term { term } | What::Boot(FoundOnDisk { hard: Some((term, _)), .. })) => {
            fx.note(Note::Term { term });
        }
        _ => {}
    }
    true
}

/// Returns what follows the first `prefix` that is not part of a longer word. A logger may put a time before
/// it.
fn after_prefix<'a>(line: &'a str, prefix: &str) -> Option<&'a str> {
    let is_letter = |letter: char| letter.is_alphanumeric() || letter == '_';
    let is_one_word = |left: &str, right: &str| left.ends_with(is_letter) && right.starts_with(is_letter);

    line.match_indices(prefix).find_map(|(start, _)| {
        let before = &line[..start];
        let after = &line[start + prefix.len()..];
        let begins_word = !is_one_word(before, prefix) || ends_with_colour(before);
        (begins_word && !is_one_word(prefix, after)).then(|| after.trim())
    })
}

/// Returns whether a text ends with a sequence that sets a colour, whose last character is a letter.
fn ends_with_colour(text: &str) -> bool {
    let is_parameter = |letter: char| letter.is_ascii_digit() || letter == ';';
    text.strip_suffix('m').is_some_and(|rest| rest.trim_end_matches(is_parameter).ends_with("\x1b["))
}

/// Ends the run without a verdict if the process prints events, because the engine has dropped some lines.
pub fn note_dropped_lines(fx: Fx<'_, '_>) {
    if printer(fx).is_some() {
        blame_config("it prints more lines at once than Seaworthy keeps, so events may be missing", fx);
    }
}

#[cfg(test)]
mod tests {
    use super::after_prefix;

    #[test]
    fn a_prefix_does_not_match_inside_a_word() {
        for line in ["could not PREVENT a retry", "NO_EVENT {}", "2EVENT {}", "éEVENT {}"] {
            assert_eq!(after_prefix(line, "EVENT "), None, "{line}");
        }
        assert_eq!(after_prefix("3 EVENTS are queued", "EVENT"), None);
    }

    #[test]
    fn a_prefix_matches_after_any_other_text() {
        let lines =
            ["EVENT {}", "12:00 EVENT {}\r", "[raft]EVENT {}", "PREVENT it: EVENT {}", "\x1b[0mEVENT {}"];
        for line in lines {
            assert_eq!(after_prefix(line, "EVENT "), Some("{}"), "{line}");
            assert_eq!(after_prefix(line, "EVENT"), Some("{}"), "{line}");
        }
        assert_eq!(after_prefix("raft>>{}", ">>"), Some("{}"));
    }
}
