//! What the servers of a run printed, and how the operations of their clients ended.

use seaworthy_failure::words::counted;
use seaworthy_node::operations::recorded::{operation_of_call, operation_of_request};
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_record::record::{Answer, ClientNote, Note, Outcome, ProgramNote, Record};
use seaworthy_scenario::Scenario;
use sim_core::small_map::SmallMap;
use sim_core::{DeathKind, ProcessId};

/// How many of its first lines a log shows. The error about a flag comes before a long list of all flags.
const FIRST_LINES: usize = 5;

/// How many of its last lines it shows.
const LAST_LINES: usize = 12;

/// The attempts at one operation.
#[derive(Default)]
struct Attempts<'a> {
    count: usize,
    has_succeeded: bool,
    last_error: Option<&'a str>,
}

/// The first node or client whose program has died.
#[derive(Clone, Copy)]
pub(super) struct FirstDeath {
    pub(super) process: ProcessId,
    /// Whether it has met a limit of the simulator.
    pub(super) is_limit: bool,
}

/// The records of a run, by node and by operation.
pub(super) struct Transcript<'a> {
    scenario: &'a Scenario,
    /// For each node and client, its lines since its last start.
    logs: SmallMap<ProcessId, Vec<&'a str>>,
    first_death: Option<FirstDeath>,
    has_client_error: bool,
    /// By the name of the operation.
    operations: SmallMap<&'static str, Attempts<'a>>,
    /// The open operation of each client.
    open: SmallMap<ProcessId, ClientOperation>,
    /// The operation of the watch that each client has selected.
    watches: SmallMap<ProcessId, ClientOperation>,
}

impl<'a> Transcript<'a> {
    pub(super) fn new(records: impl IntoIterator<Item = &'a Record>, scenario: &'a Scenario) -> Self {
        let mut transcript = Self {
            scenario,
            logs: SmallMap::new(),
            first_death: None,
            has_client_error: false,
            operations: SmallMap::new(),
            open: SmallMap::new(),
            watches: SmallMap::new(),
        };
        for record in records {
            match record {
                Record::Booted { process, .. } => drop(transcript.logs.remove(process)),
                Record::Panicked { process, report, .. } => {
                    let is_limit = report.kind == Some(DeathKind::Unsupported);
                    transcript.first_death.get_or_insert(FirstDeath { process: *process, is_limit });
                }
                Record::Noted { process, note } => transcript.add(*process, note),
                _ => {}
            }
        }
        transcript
    }

    fn add(&mut self, process: ProcessId, note: &'a Note) {
        match note {
            Note::Call(call) => self.begin(process, operation_of_call(call)),
            Note::Return(end) => {
                let may_refuse = self.open.get(&process).is_some_and(|operation| operation.row().may_refuse);
                let is_refused = end.outcome == Outcome::Refused && !may_refuse;
                self.end(process, !is_refused && end.outcome != Outcome::Unknown);
            }

            Note::Program(note) => match &**note {
                ProgramNote::Printed(line) => self.logs.get_or_default(process).push(line),
                ProgramNote::Client(note) => self.add_of_client(process, note),
                _ => {}
            },
            _ => {}
        }
    }

    fn add_of_client(&mut self, client: ProcessId, note: &'a ClientNote) {
        let watch = self.watches.get(&client).copied().unwrap_or(ClientOperation::Watch);
        match note {
            ClientNote::Request(request) => self.begin(client, operation_of_request(request)),
            // Empty states would always be equal.
            ClientNote::Answer(Answer::State(state)) => self.end(client, !state.0.is_empty()),
            ClientNote::Answer(answer) => self.end(client, answer.is_served()),
            ClientNote::Error(error) => {
                self.has_client_error = true;
                if let Some(operation) = self.open.get(&client).copied() {
                    self.attempts(operation).last_error = Some(error);
                }
            }

            ClientNote::SelectsWatch(number) => {
                let watch = if *number == 0 { ClientOperation::Watch } else { ClientOperation::WatchFrom };
                self.watches.insert(client, watch);
            }
            ClientNote::WatchBegins { .. } => self.attempts(watch).count += 1,
            ClientNote::Watched(_) => self.attempts(watch).has_succeeded = true,
            ClientNote::WatchEnds(Some(error)) => self.attempts(watch).last_error = Some(error),
            _ => {}
        }
    }

    fn attempts(&mut self, operation: ClientOperation) -> &mut Attempts<'a> {
        self.operations.get_or_default(operation.name())
    }

    fn begin(&mut self, client: ProcessId, operation: Option<ClientOperation>) {
        let Some(operation) = operation else { return };
        self.open.insert(client, operation);
        self.attempts(operation).count += 1;
    }

    fn end(&mut self, client: ProcessId, has_succeeded: bool) {
        if let Some(operation) = self.open.remove(&client) {
            self.attempts(operation).has_succeeded |= has_succeeded;
        }
    }

    /// Describes an operation that never succeeded. A search would take its errors for unknown outcomes.
    pub(super) fn failing_operation(&self, offer: &ServerOffer) -> Option<String> {
        let (name, attempts) = self.operations.iter().find(|(_, attempts)| !attempts.has_succeeded)?;
        // `Publish` has the records of `Append`.
        let is_publish = *name == ClientOperation::Append.name() && offer.offers(ClientOperation::Publish);
        let name = if is_publish { ClientOperation::Publish.name() } else { name };
        let error = attempts.last_error.map(|error| format!("; its last error: {error}")).unwrap_or_default();
        Some(format!("`{name}` gave no result in {}{error}", counted(attempts.count, "attempt")))
    }

    /// Returns whether the operation with this name, or with `None` any operation, has ever succeeded.
    pub(super) fn has_served(&self, operation: Option<&str>) -> bool {
        let mut served = self.operations.iter().filter(|(_, attempts)| attempts.has_succeeded);
        served.any(|(name, _)| operation.is_none_or(|operation| operation == *name))
    }

    pub(super) const fn has_client_error(&self) -> bool {
        self.has_client_error
    }

    pub(super) const fn first_death(&self) -> Option<FirstDeath> {
        self.first_death
    }

    /// Returns both ends of the log of a node or a client, or else of every node.
    pub(super) fn log(&self, suspect: Option<ProcessId>) -> Vec<String> {
        let mut shown = Vec::new();
        for process in
            suspect.map_or_else(|| ProcessId::all(self.scenario.nodes).collect(), |suspect| vec![suspect])
        {
            let log = self.logs.get(&process).map_or(&[][..], Vec::as_slice);
            let who = if process.0 < self.scenario.nodes {
                format!("node {process}{}", self.scenario.role_note(&[process]))
            } else {
                "the client".into()
            };
            let what = if log.is_empty() { " nothing" } else { ":" };
            shown.push(format!("since its last start, {who} has printed{what}"));

            let mut lines: Vec<String> = log.iter().map(|line| format!("| {line}")).collect();
            let middle = FIRST_LINES..lines.len().saturating_sub(LAST_LINES);
            if middle.len() > 1 {
                lines.splice(middle.clone(), [format!("({} more lines)", middle.len())]);
            }
            shown.extend(lines);
        }
        shown
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use seaworthy_record::record::{Bytes, Request};

    fn noted(process: u16, note: impl Into<Note>) -> Record {
        Record::Noted { process: ProcessId(process), note: note.into() }
    }

    #[test]
    fn an_operation_fails_unless_one_attempt_succeeds() {
        let notes = [
            ClientNote::Request(Request::ReadLog { from: 1, is_complete: false }),
            ClientNote::Error("404".into()),
            ClientNote::Answer(Answer::Unknown),
            ClientNote::Request(Request::ReadLog { from: 1, is_complete: false }),
            ClientNote::Answer(Answer::Entries(Vec::new())),
        ];
        let records = notes.map(|note| noted(1, note));
        let scenario = Scenario::new("one", 1);

        let failing = |count: usize| {
            Transcript::new(&records[..count], &scenario).failing_operation(&ServerOffer::default())
        };
        assert_eq!(failing(4).as_deref(), Some("`Read` gave no result in 2 attempts; its last error: 404"));
        assert_eq!(failing(5), None);
    }

    #[test]
    fn a_failing_write_to_a_log_has_the_name_that_the_client_uses() {
        let records = [noted(1, ClientNote::Request(Request::Append(Bytes::default())))];
        for (operation, name) in [(ClientOperation::Append, "Append"), (ClientOperation::Publish, "Publish")]
        {
            let offer = ServerOffer { operations: vec![operation], ..ServerOffer::default() };
            let failing = Transcript::new(&records, &Scenario::new("one", 1)).failing_operation(&offer);
            assert_eq!(failing, Some(format!("`{name}` gave no result in 1 attempt")));
        }
    }

    #[test]
    fn a_long_log_shows_both_ends() {
        let line = |number: u32| noted(0, ProgramNote::Printed(number.to_string().into()));
        let records: Vec<Record> = (1..=30).map(line).collect();
        let log = Transcript::new(&records, &Scenario::new("two", 2)).log(None);
        assert_eq!(log[5..8], ["| 5", "(13 more lines)", "| 19"]);
        assert_eq!(log[18..], ["| 30", "since its last start, node 1 has printed nothing"]);
    }

    #[test]
    fn a_log_names_the_role_of_its_node() {
        let scenario = Scenario { roles: vec!["filer".parse().unwrap()], ..Scenario::new("one", 1) };
        let log = Transcript::new([], &scenario).log(None);
        assert_eq!(log, ["since its last start, node 0 (filer) has printed nothing"]);
    }
}
