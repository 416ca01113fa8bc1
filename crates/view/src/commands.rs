//! Finds out what the commands in logs are. Logs hold only their hashes.

use seaworthy_record::record::{Call, Hash64, MessageFacts, Note, Record};
use sim_core::ProcessId;
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;

/// A command in a log.
#[derive(Clone, Debug)]
pub(crate) enum Command {
    /// The text that a step has proposed.
    Text(Box<str>),
    /// The call of the client that is this process.
    Call(ProcessId, Box<Call>),
    /// A command that the user did not write, in words.
    Internal(&'static str),
}

/// Reads records, and returns the commands that they reveal.
#[derive(Clone, Debug, Default)]
pub(crate) struct CommandReader {
    /// The last call of each client, until it becomes a command.
    calls: SmallMap<ProcessId, Box<Call>>,
    /// Whether the previous record delivered the request of a client.
    is_request: bool,
    /// Whether the liveness check has begun. From then on, only checks and clients propose.
    is_after_steps: bool,
    /// The last entry that was appended: its node and index, and its command.
    appended: Option<((ProcessId, u64), Hash64)>,
}

impl CommandReader {
    /// Returns the command that a record reveals. The first result for a hash is the best one.
    pub(crate) fn read(&mut self, record: &Record) -> Option<(Hash64, Command)> {
        let is_request =
            matches!(record, Record::Delivered { facts: MessageFacts::ClientRequest { .. }, .. });
        let was_request = core::mem::replace(&mut self.is_request, is_request);
        self.is_after_steps |= record.mark_kind() == Some(MarkKind::Liveness);

        let Record::Noted { process, note } = record else { return None };
        match note {
            Note::Call(call) => {
                self.calls.insert(*process, call.clone());
            }
            Note::Submitted { command, .. } => {
                return Some((*command, Command::Call(*process, self.calls.remove(process)?)));
            }
            Note::Proposed { command, text } if was_request => return Some((*command, of_client(text))),
            Note::Proposed { command, .. } if self.is_after_steps => {
                return Some((*command, Command::Internal("test command")));
            }
            Note::Proposed { command, text } => return Some((*command, Command::Text(text.clone()))),
            Note::Append { index, command, .. } => self.appended = Some(((*process, *index), *command)),
            Note::Members { index, .. } => {
                let (_, command) =
                    self.appended.take().filter(|(appended, _)| *appended == (*process, *index))?;
                return Some((command, Command::Internal("configuration change")));
            }
            _ => {}
        }
        None
    }
}

/// Reads a command in the notation of the store. A call, which has the user's text, is known before that.
fn of_client(text: &str) -> Command {
    match text {
        "open session" => Command::Internal("open session"),
        text if text.ends_with(" close session") => Command::Internal("close session"),
        text => Command::Text(text.into()),
    }
}
