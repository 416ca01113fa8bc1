//! The client protocol: the JSON lines that a client reads on its standard input, and those that it prints.
//! `docs/clients.md` describes them for users. This module does no I/O.
//!
//! # The model
//!
//! The first line greets the client, which describes itself. Each further line is a task with a number. The
//! client gives one result for each task, in any order and at any time: its [`Caller`] keeps the time limits.
//!
//! A printed line that begins with `{` is a message, and any other belongs to the client's log. A message
//! must have exactly the fields that its task asks for, or it is a [`Mistake`]. A guess would accuse the
//! server: a `get` whose `value` is misspelt would look like a lost write.
//!
//! [`Caller`]: seaworthy_server::Caller

mod error;
mod fields;
mod messages;
mod requests;
#[cfg(test)]
mod tests;

use core::fmt;
use error::LineError;
use fields::Fields;
use messages::Expected;
use seaworthy_node::operations::Returns;
use seaworthy_record::text::{escaped, short};
use seaworthy_server::{ClientDescription, ClientOutput, Job, Layout, NamedTexts, Task};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Span};

/// The version of the protocol.
const VERSION: u64 = 1;

/// The most bytes in a line that a client prints.
const LINE_MAX: usize = 4 << 20;

/// The time for which a client's tasks may run out before its first result. A cluster gets longer to serve.
const SILENCE_MAX: Span = Span::from_secs(30);

const SEE_MANUAL: &str = "see `seaworthy manual clients`";

/// What a client does if it never describes itself. It continues "the client …".
pub(crate) const SILENT: &str = "does not answer the `hello` on its standard input: print one line of \
    JSON, and flush it; see `seaworthy manual clients`";

/// A line that a client has printed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum Line {
    /// Its answer to the greeting.
    Description(ClientDescription),
    /// A result, an event or a failed assertion.
    Output(ClientOutput),
    /// A line of its log.
    Log(String),
}

/// A breach of the protocol. Its text continues "the client …", and is safe in a terminal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Mistake {
    /// The beginning of the line.
    line: String,
    why: LineError,
}

impl Mistake {
    fn new(line: &[u8], why: LineError) -> Self {
        Self { line: short(&String::from_utf8_lossy(line)).into_owned(), why }
    }
}

impl fmt::Display for Mistake {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let why = escaped(&self.why.to_string());
        write!(f, "prints the invalid line `{}`: {why}; {SEE_MANUAL}", escaped(&self.line))
    }
}

impl core::error::Error for Mistake {}

/// The mistake of a client that has never given a result. Its text continues "the client …".
#[derive(Clone, Copy, Debug)]
pub(crate) struct Silence;

impl fmt::Display for Silence {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "has given no result in {SILENCE_MAX}, not even an error after `timeout_ms`; {SEE_MANUAL}")
    }
}

/// The simulator's side of the protocol, for one process of a client.
#[derive(Clone, Debug)]
pub(crate) struct Conversation {
    layout: Layout,
    /// The lines that the client has not got yet.
    input: Vec<u8>,
    /// What it has printed since its last line break.
    unfinished: Vec<u8>,
    is_described: bool,
    /// The outputs of commands, and whether the next task must bring them.
    outputs: NamedTexts,
    has_new_outputs: bool,
    /// The tasks without a result, by their numbers.
    open: SmallMap<u64, Expected>,
    /// The time limits of all tasks before the latest, and that of the latest. `None` after the first result.
    silence: Option<[Span; 2]>,
}

impl Conversation {
    /// Greets a client, and tells it the nodes with which the cluster begins, its users and its settings.
    pub(crate) fn begin(
        layout: Layout,
        initial_members: &[ProcessId],
        users: &[&str],
        settings: &NamedTexts,
    ) -> Self {
        let mut input = Vec::new();
        requests::write_greeting(&layout, initial_members, users, settings, &mut input);
        Self {
            layout,
            input,
            unfinished: Vec::new(),
            is_described: false,
            outputs: NamedTexts::new(),
            has_new_outputs: false,
            open: SmallMap::new(),
            silence: Some([Span::ZERO; 2]),
        }
    }

    /// Lets the next task bring the outputs of commands, if they have changed.
    pub(crate) fn set_outputs(&mut self, outputs: &NamedTexts) {
        if self.outputs != *outputs {
            self.outputs.clone_from(outputs);
            self.has_new_outputs = true;
        }
    }

    /// Adds a task to the client's input.
    pub(crate) fn send(&mut self, number: u64, task: &Task) {
        let outputs = core::mem::take(&mut self.has_new_outputs).then_some(&self.outputs);
        requests::write_task(&self.layout, number, task, outputs, &mut self.input);
        self.open.insert(number, Expected::of(&task.job));

        // The other tasks follow each other.
        let is_concurrent = matches!(task.job, Job::Invariant { .. })
            || task.job.operation().is_some_and(|operation| operation.row().is_concurrent);
        if !is_concurrent && let Some([earlier, latest]) = self.silence {
            self.silence = Some([earlier.plus(latest), task.limit]);
        }
    }

    /// Returns a mistake if the client has never given a result, although many tasks have run out. That would
    /// otherwise look like a server that does not answer.
    pub(crate) fn check_silence(&self) -> Result<(), Silence> {
        match self.silence {
            Some([earlier, _]) if earlier > SILENCE_MAX => Err(Silence),
            _ => Ok(()),
        }
    }

    /// Removes and returns the bytes for the client's standard input.
    pub(crate) fn take_input(&mut self) -> Vec<u8> {
        core::mem::take(&mut self.input)
    }

    /// Reads more of the client's standard output, and returns the lines that are now complete.
    ///
    /// # Errors
    ///
    /// If a line breaks the protocol. The conversation cannot go on then.
    pub(crate) fn receive(&mut self, output: &[u8]) -> Result<Vec<Line>, Mistake> {
        let mut lines = Vec::new();
        for piece in output.split_inclusive(|byte| *byte == b'\n') {
            self.unfinished.extend_from_slice(piece);
            if self.unfinished.len() > LINE_MAX {
                return Err(Mistake::new(&core::mem::take(&mut self.unfinished), LineError::TooLong));
            }

            if piece.ends_with(b"\n") {
                let line = core::mem::take(&mut self.unfinished);
                lines.extend(self.read_line(line.trim_ascii_end())?);
            }
        }
        Ok(lines)
    }

    fn read_line(&mut self, line: &[u8]) -> Result<Option<Line>, Mistake> {
        match line.first() {
            None => Ok(None),
            Some(b'{') => self.read_message(line).map(Some).map_err(|why| Mistake::new(line, why)),
            Some(_) => Ok(Some(Line::Log(String::from_utf8_lossy(line).into_owned()))),
        }
    }

    fn read_message(&mut self, line: &[u8]) -> Result<Line, LineError> {
        let mut fields = Fields::parse(line)?;
        if fields.has("assertion") {
            return messages::assertion(fields).map(Line::Output);
        }
        if !self.is_described {
            let description = messages::description(fields)?;
            self.is_described = true;
            return Ok(Line::Description(description));
        }

        let number: u64 = fields.required("task")?;
        let Some(&expected) = self.open.get(&number) else {
            return Err(LineError::UnknownTask(number));
        };
        let output = if expected.returns == Returns::Events && fields.has("event") {
            ClientOutput::Event(number, messages::event(fields)?)
        } else if expected.returns == Returns::Events && fields.has("progress") {
            ClientOutput::Progress(number, messages::progress(fields)?)
        } else {
            self.open.remove(&number);
            self.silence = None;
            ClientOutput::Result(number, messages::reply(fields, expected)?)
        };
        Ok(Line::Output(output))
    }
}
