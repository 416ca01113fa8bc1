//! `seaworthy debug`: the debugger, with commands from a terminal or a pipe.

use crate::args::Debug;
use crate::context::Context;
use crate::input::text_file;
use crate::reports::output_paths;
use crate::terminal::output::{Output, labelled};
use crate::{Exit, Failure};
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::DefaultHistory;
use rustyline::validate::Validator;
use rustyline::{Editor, Helper};
use seaworthy_debug::{COMMANDS, Debugger, Renderer, Reply, STEPS};
use seaworthy_failure::capsule;
use seaworthy_failure::replay::Subject;
use seaworthy_failure::words::shown;
use std::io::{self, BufRead, IsTerminal, Read};
use std::path::Path;

const PROMPT: &str = "(debug) ";

/// The maximum length of a piped line, in bytes. The rest of a longer line is skipped.
const LINE_MAX: u64 = 1 << 17;

pub(crate) fn debug(args: &Debug, context: &Context, output: &mut Output) -> Result<Exit, Failure> {
    let Subject { scenario, seed, limits, replay, .. } =
        args.run.open_to_change(&args.file, context, output)?;
    let renderer = Renderer { width: output.width, color: output.color, ascii: output.ascii };
    let debugger =
        Debugger::new(scenario, seed, limits, renderer).map_err(|error| Failure::file(&args.file, error))?;
    output.lines(&debugger.greeting())?;
    let mut session = Session { debugger, file: replay.scenario.as_ref().unwrap_or(&args.file), output };
    if io::stdin().is_terminal() && io::stdout().is_terminal() {
        session.at_terminal()
    } else {
        let input = text_file::open(Path::new("-"));
        let input =
            input.map_err(|error| Failure::new(Exit::BadInput, format!("standard input: {error}")))?;
        session.at_pipe(input.replacing())
    }
}

struct Session<'a> {
    debugger: Debugger,
    file: &'a Path,
    output: &'a mut Output,
}

/// The result of a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineResult {
    Done,
    Refused,
    Quit,
}

impl Session<'_> {
    fn execute(&mut self, line: &str) -> Result<LineResult, Failure> {
        let why = match self.debugger.execute(line) {
            Reply::Told(text) => {
                self.output.lines(&text)?;
                return Ok(LineResult::Done);
            }
            Reply::Quit => return Ok(LineResult::Quit),
            Reply::Save { path, .. } if output_paths::is_same(Path::new(&path), self.file) => {
                "this is the file that you are debugging; choose another name".to_string()
            }
            Reply::Save { path, text } => {
                let path = Path::new(&path);
                match capsule::replace(path, &text) {
                    Ok(()) => {
                        let is_report = line.trim_start().starts_with("report");
                        let advice = format!("run it with `seaworthy run {}`", shown(path));
                        self.output.line(&format!(
                            "saved; {}",
                            if is_report { "open it in a browser" } else { &advice }
                        ))?;
                        return Ok(LineResult::Done);
                    }
                    Err(error) => format!("{}: {error}", shown(path)),
                }
            }
            Reply::Refused(why) => why,
        };

        self.output.line(&labelled(self.output.color, &why))?;
        Ok(LineResult::Refused)
    }

    /// Echoes each command, so that the output reads like a session.
    fn at_pipe(&mut self, mut input: impl BufRead) -> Result<Exit, Failure> {
        let mut exit = Exit::Clean;
        let wrong = |error: io::Error| Failure::new(Exit::BadInput, format!("standard input: {error}"));
        loop {
            let mut bytes = Vec::new();
            input.by_ref().take(LINE_MAX).read_until(b'\n', &mut bytes).map_err(wrong)?;
            if bytes.is_empty() {
                return Ok(exit);
            }
            if !bytes.ends_with(b"\n") {
                input.skip_until(b'\n').map_err(wrong)?;
            }

            let line = String::from_utf8_lossy(&bytes);
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }

            let echo: String = seaworthy_text::escaped(&line.chars().take(200).collect::<String>());
            self.output.line(&format!("\n{PROMPT}{echo}"))?;
            match self.execute(line)? {
                LineResult::Done => {}
                LineResult::Refused => exit = Exit::Usage,
                LineResult::Quit => return Ok(exit),
            }
        }
    }

    fn at_terminal(&mut self) -> Result<Exit, Failure> {
        let wrong = |error: ReadlineError| Failure::new(Exit::BadInput, format!("the terminal: {error}"));
        let mut editor: Editor<CommandCompleter, DefaultHistory> = Editor::new().map_err(wrong)?;
        editor.set_helper(Some(CommandCompleter));

        let mut last = String::new();
        loop {
            let line = match editor.readline(PROMPT) {
                Ok(line) => line,
                Err(ReadlineError::Eof) => return Ok(Exit::Clean),
                Err(ReadlineError::Interrupted) => {
                    self.output.line("`quit` or Ctrl-D ends the session")?;
                    continue;
                }
                // The terminal was resized, or the program was stopped and continued.
                Err(ReadlineError::Signal(_)) => continue,
                Err(error) => return Err(wrong(error)),
            };

            let line = if line.trim().is_empty() {
                last.clone()
            } else {
                editor.add_history_entry(line.as_str()).map_err(wrong)?;
                line
            };
            last = if Debugger::is_move(&line) { line.clone() } else { String::new() };
            if self.execute(&line)? == LineResult::Quit {
                return Ok(Exit::Clean);
            }
        }
    }
}

/// Completes the first word of a line.
struct CommandCompleter;

impl Completer for CommandCompleter {
    type Candidate = String;

    fn complete(
        &self,
        line: &str,
        at: usize,
        _: &rustyline::Context<'_>,
    ) -> rustyline::Result<(usize, Vec<String>)> {
        let begun = &line[..at];
        let found = COMMANDS.iter().chain(&STEPS).filter(|command| command.starts_with(begun));
        Ok((0, found.map(|command| format!("{command} ")).collect()))
    }
}

impl Hinter for CommandCompleter {
    type Hint = String;
}

impl Highlighter for CommandCompleter {}

impl Validator for CommandCompleter {}

impl Helper for CommandCompleter {}
