//! `seaworthy debug`: the debugger, with commands from a terminal or a pipe.

use crate::args::Debug;
use crate::context::Context;
use crate::input::subject::say_which_run;
use crate::reports::output_paths;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_debug::session::{self, Console, Ending};
use seaworthy_debug::{Debugger, Renderer};
use seaworthy_failure::replay::Subject;
use seaworthy_failure::words::shown;
use std::io;
use std::path::Path;

pub(crate) fn debug(args: &Debug, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let subject = args.run.open_to_change(&args.file, context, output)?;
    let Subject { scenario, seed, limits, replay, .. } = &subject;
    let renderer = Renderer { width: output.width, color: output.color, ascii: output.ascii };
    let debugger = Debugger::new(scenario.clone(), *seed, *limits, renderer)
        .map_err(|error| Failure::file(&args.file, error))?;
    say_which_run(&subject, &debugger.place().0.outcome, output);

    let file = replay.scenario.as_ref().unwrap_or(&args.file);
    match session::run(debugger, &mut ProgramConsole { file, output }) {
        Ok(Ending::Clean) => Ok(Exit::Clean),
        Ok(Ending::Refused) => Ok(Exit::Usage),
        Err(error) => Err(Failure::new(Exit::BadInput, error.to_string())),
    }
}

struct ProgramConsole<'a> {
    file: &'a Path,
    output: &'a mut Output,
}

impl Console for ProgramConsole<'_> {
    fn print(&mut self, text: &str) -> io::Result<()> {
        self.output.lines(text)
    }

    fn is_open(&self, path: &Path) -> bool {
        output_paths::is_same(path, self.file)
    }

    fn command_for(&self, scenario: &Path) -> String {
        format!("seaworthy run {}", shown(scenario))
    }
}
