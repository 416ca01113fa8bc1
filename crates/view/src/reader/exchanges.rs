//! The calls and requests of an opaque server's clients, each with all that its records say.

use crate::program::clipped;
use seaworthy_record::record::{
    Answer, ClientNote, Note, Outcome, Record, Request, Response, ResponseTracker, Return,
};
use seaworthy_record::text::{inert, time};
use seaworthy_record::violation::Violation;
use sim_core::record::MarkKind;
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Stamp};

/// The most redirected calls that a report names.
const REDIRECTS_MAX: usize = 4;

/// Returns a line for each of the last conflicting calls that were redirected to another node.
#[must_use]
pub fn redirects(violation: &Violation, responses: &[Response]) -> Vec<String> {
    let calls = violation.conflicting_calls();
    let conflicts = |it: &Response| calls.contains(&it.call) || calls.contains(&it.end.number);

    let mut lines = Vec::new();
    for Response { call, end, asked, node } in
        responses.iter().filter(|it| it.is_redirected() && conflicts(it))
    {
        let at = time(end.at.nanos());
        lines.push(format!(
            "call #{call} was answered by node {node} at {at}; its client was given node {asked}"
        ));
    }
    lines.split_off(lines.len().saturating_sub(REDIRECTS_MAX))
}

/// Describes the result of a call.
pub(super) fn result(back: &Return, ascii: bool) -> String {
    let text = back.outcome.describe(ascii);
    match back.index {
        _ if back.outcome == Outcome::Unknown => Answer::Unknown.describe(),
        Some(revision) => format!("{text} at revision {revision}"),
        None => text,
    }
}

/// A call or a request, with all that its records say.
pub(crate) struct Exchange {
    /// The node that the client was given.
    pub(crate) node: Option<ProcessId>,
    /// The node that answered, if the traffic shows it.
    pub(crate) response: Option<Response>,
    pub(crate) begin: Stamp,
    pub(crate) end: Option<Stamp>,
    pub(crate) is_served: bool,
    /// Whether a step has asked for it, and not the workload or a check.
    pub(crate) is_of_step: bool,
    operation: String,
    result: String,
    error: Option<String>,
}

impl Exchange {
    /// Returns `put "x" = "1" at node 2`, and the node that answered if that is another one.
    pub(crate) fn operation(&self) -> String {
        let operation = &self.operation;
        match (self.response.filter(Response::is_redirected), self.node) {
            (Some(Response { asked, node, .. }), _) => {
                format!("{operation} at node {asked} (answered by node {node})")
            }
            (None, Some(node)) => format!("{operation} at node {node}"),
            (None, None) => operation.clone(),
        }
    }

    /// Returns `succeeds at revision 7`, or the error.
    pub(crate) fn result(&self) -> String {
        self.error.as_ref().map_or_else(|| self.result.clone(), |error| format!("{}: {error}", self.result))
    }
}

/// The exchanges of a run. There are none unless its nodes are opaque.
#[derive(Default)]
pub(crate) struct Exchanges {
    pub(crate) all: Vec<Exchange>,
    /// The index of each, by its first record and by its last.
    indexes: SmallMap<u64, usize>,
    open: SmallMap<ProcessId, usize>,
    asked: SmallMap<ProcessId, ProcessId>,
    /// The kind of the last mark, until an exchange has taken it as its step.
    mark: Option<MarkKind>,
}

impl Exchanges {
    pub(super) fn among(lines: &[(Stamp, Record)], ascii: bool) -> Self {
        let mut exchanges = Self::default();
        let mut responses = ResponseTracker::default();
        for (stamp, record) in lines {
            exchanges.learn(*stamp, record, ascii);
            if let Some(response) = responses.observe(*stamp, record)
                && let Some(index) = exchanges.indexes.get(&response.call)
            {
                exchanges.all[*index].response = Some(response);
            }
        }
        exchanges
    }

    /// Returns the exchange that begins or ends with a record.
    pub(crate) fn at(&self, record: u64) -> Option<&Exchange> {
        self.indexes.get(&record).map(|index| &self.all[*index])
    }

    fn learn(&mut self, stamp: Stamp, record: &Record, ascii: bool) {
        self.mark = record.mark_kind().or(self.mark);
        let Record::Noted { process, note } = record else { return };
        match (note, ClientNote::of(record).map(|(_, note)| note)) {
            (Note::Call(call), _) => self.begin(stamp, *process, call.describe(ascii), false),
            (_, Some(ClientNote::Request(request))) => {
                // The setup of a new cluster is tried again and again.
                let is_administrative =
                    matches!(request, Request::Administer(_)) && self.all.iter().any(|it| it.is_served);
                self.begin(stamp, *process, request.describe(ascii), is_administrative);
            }

            (Note::Return(back), _) => {
                let is_served = !matches!(back.outcome, Outcome::Unknown | Outcome::Refused);
                self.end(stamp, *process, result(back, ascii), is_served);
            }
            (_, Some(ClientNote::Answer(answer))) => {
                self.end(stamp, *process, answer.describe(), answer.is_served())
            }

            (_, Some(ClientNote::Asks(node))) => {
                self.asked.insert(*process, *node);
            }
            (_, Some(ClientNote::WatchBegins { .. })) => {
                self.asked.remove(process);
            }
            // A client that gives no reason has the name of its result as its error.
            (_, Some(ClientNote::Error(error))) if !matches!(&**error, "unknown" | "no_effect") => {
                if let Some(index) = self.open.get(process) {
                    self.all[*index].error = Some(inert(&clipped(error), ascii));
                }
            }
            _ => {}
        }
    }

    fn begin(&mut self, begin: Stamp, process: ProcessId, operation: String, is_administrative: bool) {
        self.open.insert(process, self.all.len());
        self.indexes.insert(begin.number, self.all.len());
        let node = self.asked.remove(&process);
        self.all.push(Exchange {
            node,
            response: None,
            begin,
            end: None,
            is_served: false,
            is_of_step: is_administrative || self.mark.take() == Some(MarkKind::Call),
            operation,
            result: String::new(),
            error: None,
        });
    }

    fn end(&mut self, end: Stamp, process: ProcessId, result: String, is_served: bool) {
        let Some(index) = self.open.remove(&process) else { return };
        self.indexes.insert(end.number, index);

        let exchange = &mut self.all[index];
        exchange.node = self.asked.remove(&process).or(exchange.node);
        exchange.end = Some(end);
        exchange.result = result;
        exchange.is_served = is_served;
        if is_served {
            exchange.error = None;
        }
    }
}
