//! The loop of a session: reads commands from a terminal or a pipe, prints the answers, and saves files.
//!
//! `seaworthy debug` and a Rust test both run it, each with its own [`Console`].

#[cfg(not(target_family = "wasm"))]
mod terminal;

use crate::{Debugger, Reply};
use anstyle::{AnsiColor, Style};
use core::fmt;
use seaworthy_failure::capsule;
use seaworthy_failure::file_kind::guard::{self, Contents};
use seaworthy_failure::words::shown;
use seaworthy_record::text::escaped;
use seaworthy_record::text::file::Text;
use std::io::{self, BufRead, Read};
use std::path::Path;

const PROMPT: &str = "(debug) ";

/// The maximum length of a piped line, in bytes. The rest of a longer line is skipped.
const LINE_MAX: u64 = 1 << 17;

/// What a session needs from the program that has started it.
pub trait Console {
    /// Prints a text that ends with a line break.
    ///
    /// # Errors
    ///
    /// If the session should end because nothing can be printed.
    fn print(&mut self, text: &str) -> io::Result<()>;

    /// Returns whether a path leads to the file that is being debugged.
    fn is_open(&self, path: &Path) -> bool;

    /// Returns the shell command that runs a saved scenario.
    fn command_for(&self, scenario: &Path) -> String;
}

/// How a session has ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Ending {
    /// The user has left it, or all piped commands have worked.
    Clean,
    /// A piped command was refused.
    Refused,
}

/// Why a session cannot go on.
#[derive(Debug)]
pub enum SessionError {
    /// The pipe cannot be read.
    Input(io::Error),
    /// The console cannot print.
    Output(io::Error),
    /// The terminal does not work.
    Terminal(io::Error),
}

impl fmt::Display for SessionError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Input(error) => write!(f, "standard input: {error}"),
            Self::Output(error) => write!(f, "standard output: {error}"),
            Self::Terminal(error) => write!(f, "the terminal: {error}"),
        }
    }
}

impl core::error::Error for SessionError {}

/// Prints the greeting, and executes the commands from standard input until they end.
///
/// # Errors
///
/// If the commands cannot be read, or the answers cannot be printed.
pub fn run(debugger: Debugger, console: &mut dyn Console) -> Result<Ending, SessionError> {
    let greeting = debugger.greeting();
    let mut session = Session { debugger, console };
    session.print(&greeting)?;

    #[cfg(not(target_family = "wasm"))]
    if terminal::is_in_use() {
        return session.at_terminal();
    }
    let input = Text::new(Box::new(io::stdin())).map_err(SessionError::Input)?;
    session.at_pipe(input.replacing())
}

/// Returns the number of columns, if a session would be at a terminal.
#[must_use]
pub fn terminal_width() -> Option<usize> {
    #[cfg(not(target_family = "wasm"))]
    if terminal::is_in_use() {
        return terminal::width();
    }
    None
}

struct Session<'a> {
    debugger: Debugger,
    console: &'a mut dyn Console,
}

/// The result of a line.
#[derive(Clone, Copy, PartialEq, Eq)]
enum LineResult {
    Done,
    Refused,
    Quit,
}

impl Session<'_> {
    fn print(&mut self, text: &str) -> Result<(), SessionError> {
        self.console.print(text).map_err(SessionError::Output)
    }

    fn execute(&mut self, line: &str) -> Result<LineResult, SessionError> {
        let answer = match self.debugger.execute(line) {
            Reply::Told(text) => Ok(text),
            Reply::Quit => return Ok(LineResult::Quit),
            Reply::Save { path, text } => self.save(line, Path::new(&path), &text),
            Reply::Refused(why) => Err(why),
        };

        match answer {
            Ok(text) => {
                self.print(&text)?;
                Ok(LineResult::Done)
            }
            Err(why) => {
                let has_color = self.debugger.renderer.color;
                let red = if has_color { AnsiColor::Red.on_default().bold() } else { Style::new() };
                self.print(&format!("{red}error{red:#}: {why}\n"))?;
                Ok(LineResult::Refused)
            }
        }
    }

    /// Writes the file that a line has asked for. Returns the answer, or why the file was not written.
    fn save(&self, line: &str, path: &Path, text: &str) -> Result<String, String> {
        if self.console.is_open(path) {
            return Err("this is the file that you are debugging; choose another name".to_string());
        }
        let is_report = line.trim_start().starts_with("report");
        let contents = if is_report { Contents::Report } else { Contents::SomeScenario };
        guard::check(path, contents).map_err(|protected| format!("this {protected}; choose another name"))?;
        capsule::replace(path, text).map_err(|error| format!("{}: {error}", shown(path)))?;

        if is_report {
            return Ok("saved; open it in a browser\n".to_string());
        }
        Ok(format!("saved; run it with `{}`\n", self.console.command_for(path)))
    }

    /// Echoes each command, so that the output reads like a session.
    fn at_pipe(&mut self, mut input: impl BufRead) -> Result<Ending, SessionError> {
        let mut ending = Ending::Clean;
        loop {
            let mut bytes = Vec::new();
            input.by_ref().take(LINE_MAX).read_until(b'\n', &mut bytes).map_err(SessionError::Input)?;
            if bytes.is_empty() {
                return Ok(ending);
            }
            if !bytes.ends_with(b"\n") {
                input.skip_until(b'\n').map_err(SessionError::Input)?;
            }

            let line = String::from_utf8_lossy(&bytes);
            let line = line.trim();
            if line.is_empty() || line.starts_with('#') {
                continue;
            }

            let echo = escaped(&line.chars().take(200).collect::<String>());
            self.print(&format!("\n{PROMPT}{echo}\n"))?;
            match self.execute(line)? {
                LineResult::Done => {}
                LineResult::Refused => ending = Ending::Refused,
                LineResult::Quit => return Ok(ending),
            }
        }
    }
}
