//! The command `gdb`: repeats the run, and lets gdb follow one process of a native node.
//!
//! gdb attaches as the current event begins, so a breakpoint sees how the node handles that event. If the
//! process does not run then, gdb attaches at its first instruction. Afterwards the run goes on to its end,
//! to check that it has stayed the same.
//!
//! | module | job |
//! |---|---|
//! | `follower` | chooses the process, and decides when it stops |
//! | `link` | exchanges the packets of gdb's remote protocol |
//! | `target` | answers gdb's questions about a process, and keeps its breakpoints |
//! | `launch` | starts gdb, and waits for its end |

mod follower;
mod launch;
mod link;
mod target;

use crate::parse;
use crate::recording::Recording;
use follower::Follower;
use launch::GdbCommand;
use seaworthy_record::record::Record;
use seaworthy_runner::adapter::AnyProcess;
use seaworthy_runner::{Inspection, Inspector, Run};
use sim_core::Stamp;
use sim_core::program::tracing;
use std::sync::{Arc, Mutex, PoisonError};

/// Runs `program`, which is gdb or a script around it. `line` has a node, perhaps a process, and options.
///
/// Returns the answer, and a record of the event at which gdb has left the run.
pub(crate) fn attach(
    recording: &Recording,
    event: usize,
    program: &str,
    line: &str,
) -> Result<(String, u64), String> {
    let words = shlex::split(line).ok_or_else(|| parse::expected("a closing quote", line))?;
    let mut words = words.into_iter().peekable();
    let node = parse::node(recording, &words.next().unwrap_or_default())?;
    let process = words.next_if(|word| !word.starts_with('-'));
    if !recording.abilities.may_diverge {
        return Err(format!("gdb cannot attach to node {node}: expected a server on the native engine"));
    }

    let begin = if event == 0 { recording.range().start() - 1 } else { recording.seen(event - 1) };
    let end = if recording.is_end_kept() { recording.seen(recording.last()) } else { u64::MAX };
    let command = GdbCommand { program: program.into(), options: words.collect() };
    let mut follower = Follower::new(node, process, command, begin..end);
    let is_start = |record: &Record| matches!(record, Record::Booted { process, .. } if *process == node);
    follower.start = recording.records(event).iter().find(|it| is_start(&it.1)).map(|it| it.0.number);

    let follower = Arc::new(Mutex::new(follower));
    let lock = || follower.lock().unwrap_or_else(PoisonError::into_inner);

    let look = |inspection: &Inspection<'_>| {
        let sim = inspection.asking.sim;
        let machine = sim.process(node).and_then(AnyProcess::traceable);
        let goes_on = lock().between_events(machine, Stamp { number: sim.records(), at: sim.now() });
        goes_on.then(|| begin.max(sim.records() + 1))
    };
    let outcome = {
        let _tracing = tracing::begin(node, follower.clone());
        let run = Run::unchecked(&recording.scenario).seed(recording.seed).limits(recording.limits);
        run.inspector(Inspector::after(begin, look)).run()
    };

    let finished = lock().finish();
    let outcome = outcome.map_err(|error| seaworthy_record::text::escaped(&error.to_string()))?;
    let (mut answer, record) = finished?;
    let has_same_calls = outcome.system_calls.strict_hash() == recording.outcome.system_calls.strict_hash();
    answer.push_str(if outcome.digest == recording.outcome.digest && has_same_calls {
        "gdb has ended, and the run had the same digest as before\n"
    } else {
        "gdb has ended, but it saw another run: the server was rebuilt, or does not repeat its runs\n"
    });
    Ok((answer, record.max(recording.head(event).number)))
}
