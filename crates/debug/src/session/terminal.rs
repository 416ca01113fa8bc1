//! The prompt at a terminal, with editing, history and completion.

use super::{Ending, LineResult, PROMPT, Session, SessionError};
use crate::{COMMANDS, Debugger, STEPS};
use rustyline::completion::Completer;
use rustyline::error::ReadlineError;
use rustyline::highlight::Highlighter;
use rustyline::hint::Hinter;
use rustyline::history::DefaultHistory;
use rustyline::validate::Validator;
use rustyline::{Editor, Helper};
use std::io::{self, IsTerminal};

type Prompt = Editor<CommandCompleter, DefaultHistory>;

/// Returns whether a user types the commands and reads the answers.
pub(super) fn is_in_use() -> bool {
    io::stdin().is_terminal() && io::stdout().is_terminal()
}

pub(super) fn width() -> Option<usize> {
    let (columns, _) = Prompt::new().ok()?.dimensions()?;
    Some(columns.into())
}

impl Session<'_> {
    pub(super) fn at_terminal(&mut self) -> Result<Ending, SessionError> {
        let wrong = |error: ReadlineError| SessionError::Terminal(io::Error::other(error));
        let mut editor = Prompt::new().map_err(wrong)?;
        editor.set_helper(Some(CommandCompleter));

        let mut last = String::new();
        loop {
            let line = match editor.readline(PROMPT) {
                Ok(line) => line,
                Err(ReadlineError::Eof) => return Ok(Ending::Clean),
                Err(ReadlineError::Interrupted) => {
                    self.print("`quit` or Ctrl-D ends the session\n")?;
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
                return Ok(Ending::Clean);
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
