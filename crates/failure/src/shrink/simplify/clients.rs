//! Replaces a workload with steps, because its operations depend on the number of nodes and on random draws.
//!
//! First tries proposals and reads at the nodes themselves. If only a client can see the violation, tries
//! calls of named clients.

use crate::shrink::plan::{Form, Plan, TimedStep, delivery_of, is_set_up, since_begin};
use crate::shrink::reducer::Reducer;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{self, Action, MessageFacts, Note, Record};
use seaworthy_runner::build::clients::Clients;
use seaworthy_runner::{Done, How};
use seaworthy_scenario::{
    Call, Client, CompareAndSwap, DeliverOne, Key, KeyValue, Keyed, Name, Operation, Propose, Read, ReadKind,
    Scenario, Step, Target,
};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use sim_core::{Interest, MessageId, Observer, ProcessId, RecordKind, Span, Stamp};

/// The node that a call of a named client goes to.
#[derive(Clone, Copy, PartialEq, Eq)]
enum AskedNode {
    First,
    Last,
}

/// What clients did in a run.
#[derive(Default)]
struct ClientLog {
    calls: Vec<(Stamp, ProcessId, record::Call)>,
    /// Requests that nodes received: the message, whether it is a read outside the log, and the kind of read.
    asked: Vec<(Stamp, MessageId, bool, record::ReadKind)>,
    now: SmallMap<ProcessId, record::ReadKind>,
}

impl Observer<MessageFacts, Note> for ClientLog {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Delivered, RecordKind::Noted])
    }

    fn observe(&mut self, stamp: Stamp, record: &Record) {
        match record {
            Record::Noted { process, note: Note::Call(call) } => {
                self.now.insert(*process, call.read);
                self.calls.push((stamp, *process, (**call).clone()));
            }
            Record::Delivered { id, facts: MessageFacts::ClientRequest { read, .. } } => {
                let kind = self.now.get(&id.from).copied().unwrap_or(record::ReadKind::Log);
                self.asked.push((stamp, *id, *read, kind));
            }
            _ => {}
        }
    }
}

/// Replaces the workload with steps. Returns whether the scenario still fails.
pub(crate) fn as_steps(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    let is_timed = plan.form == Form::Timed && reducer.abilities.owns_timers && !reducer.budget.is_spent();
    if !(plan.form == Form::ByHand || is_timed) || plan.header.workload.is_none() {
        return false;
    }

    let mut log = ClientLog::default();
    let observer: &mut dyn Observer<MessageFacts, Note> = &mut log;
    let Some((outcome, done)) = reducer.run_observed(plan, reducer.left(), observer) else { return false };

    let calls = |which| of_clients(plan, &log, &done, &outcome, which);
    let candidates = match is_timed {
        true => [of_nodes(&with_requests(plan, &log), &log), None, None],
        false => [of_nodes(plan, &log), calls(AskedNode::First), calls(AskedNode::Last)],
    };
    for candidate in candidates.into_iter().flatten() {
        if let Some(done) = reducer.fails(&candidate) {
            *plan = done;
            return true;
        }
    }
    false
}

/// Adds the deliveries of client requests to a timed plan.
fn with_requests(plan: &Plan, log: &ClientLog) -> Plan {
    let clients = Clients::of(&plan.header);
    let mut plan = plan.clone();
    let requests = log.asked.iter().map(|(stamp, id, ..)| TimedStep {
        at: since_begin(stamp.at),
        step: Step::DeliverOne(delivery_of(&clients, id)),
    });
    let over = plan.over;
    plan.events.extend(requests.filter(|event| event.at <= over));
    sort_by_key(&mut plan.events, |event| event.at);
    plan
}

/// Replaces client requests with proposals and reads at the nodes.
fn of_nodes(plan: &Plan, log: &ClientLog) -> Option<Plan> {
    let clients = Clients::of(&plan.header);
    let asked: Vec<(DeliverOne, bool, record::ReadKind)> =
        log.asked.iter().map(|(_, id, read, kind)| (delivery_of(&clients, id), *read, *kind)).collect();

    let mut number = 0;
    let mut events = Vec::new();
    for event in &plan.events {
        let step = match &event.step {
            Step::DeliverOne(one) if one.kind.is_some_and(|kind| kind.name() == "ClientRequest") => {
                let is_it = |(other, ..): &&(DeliverOne, bool, record::ReadKind)| {
                    (&other.from, &other.to, other.term, other.nth) == (&one.from, &one.to, one.term, one.nth)
                };
                let Some((_, read, kind)) = asked.iter().find(is_it) else { continue };
                match read_kind(*kind) {
                    Some(kind) if *read => {
                        Step::Read(Read { at: one.to.clone(), within: Span::ZERO, ..Read::at_leader(kind) })
                    }
                    _ => {
                        number += 1;
                        let command = format!("c{number}");
                        Step::Propose(Propose { to: one.to.clone(), ..Propose::to_leader(command.as_str()) })
                    }
                }
            }
            step if is_of_clients(step) => continue,
            step => step.clone(),
        };
        events.push(TimedStep { at: event.at, step });
    }

    Some(Plan { header: Scenario { workload: None, ..plan.header.clone() }, events, ..plan.clone() })
}

/// Replaces each call of a worker with a call of a named client, at the node that received the request first
/// or last.
fn of_clients(
    plan: &Plan,
    log: &ClientLog,
    done: &[Done],
    outcome: &Outcome,
    which: AskedNode,
) -> Option<Plan> {
    let workers = plan.header.workload.as_ref()?.clients;
    let nodes = plan.header.nodes;
    let name = |worker: u16| format!("c{worker}").parse::<Name>().ok();
    let broke = outcome.violation()?.record;

    let mut events: Vec<(u64, TimedStep)> = Vec::new();
    for done in done.iter().filter(|done| done.how != How::Skipped && done.after.number < broke) {
        let mut step = done.step.clone();
        if is_set_up(&step) || matches!(step, Step::StartClients(_) | Step::StopClients(_)) {
            continue;
        }
        for target in step.targets_mut() {
            if let Target::Client(Client::Number(worker)) = target {
                *target = Target::Client(Client::Name(name(*worker)?));
            }
        }
        events.push((done.after.number, TimedStep { at: since_begin(done.after.at), step }));
    }

    for (index, (stamp, process, call)) in log.calls.iter().enumerate() {
        let Some(worker) = process.0.checked_sub(nodes).filter(|worker| *worker < workers) else { continue };
        let next = log.calls[index + 1..].iter().find(|(_, other, _)| other == process);
        let until = next.map_or(u64::MAX, |(stamp, ..)| stamp.number);
        let is_its =
            |at: &Stamp, id: &MessageId| id.from == *process && (stamp.number..until).contains(&at.number);
        let mut asked = log.asked.iter().filter(|(at, id, ..)| is_its(at, id));
        let one = match which {
            AskedNode::First => asked.next(),
            AskedNode::Last => asked.next_back(),
        };
        let Some((_, id, ..)) = one else { continue };

        let call = Call {
            client: name(worker)?,
            to: Some(Target::Node(id.to.0)),
            kind: matches!(call.action, Action::Get).then(|| read_kind(call.read)).flatten(),
            wait: false,
            ..Call::of(operation(call)?)
        };
        events.push((stamp.number - 1, TimedStep { at: since_begin(stamp.at), step: Step::Call(call) }));
    }

    sort_by_key(&mut events, |(number, _)| *number);
    let events = events.into_iter().map(|(_, event)| event).collect();
    Some(Plan { header: Scenario { workload: None, ..plan.header.clone() }, events, ..plan.clone() })
}

fn operation(call: &record::Call) -> Option<Operation> {
    let key = || format!("k{}", call.key).parse::<Key>().ok();
    let text = |bytes: &record::Bytes| bytes.to_string();
    Some(match &call.action {
        Action::Get => Operation::Get(Keyed { key: key()? }),
        Action::Put(value) => Operation::Put(KeyValue { key: key()?, value: text(value) }),
        Action::Cas(expected, value) => Operation::Cas(CompareAndSwap {
            key: key()?,
            expected: expected.as_ref().map(text),
            value: text(value),
        }),
        Action::Append(value) => Operation::Append(KeyValue { key: key()?, value: text(value) }),
        Action::Delete => Operation::Delete(Keyed { key: key()? }),
        Action::Execute(command) => Operation::Execute(command.to_string()),
        Action::Query(query) => Operation::Query(query.to_string()),
    })
}

const fn read_kind(kind: record::ReadKind) -> Option<ReadKind> {
    match kind {
        record::ReadKind::Log => None,
        record::ReadKind::ReadIndex => Some(ReadKind::ReadIndex),
        record::ReadKind::Lease => Some(ReadKind::Lease),
        record::ReadKind::Follower => Some(ReadKind::Follower),
        record::ReadKind::Local => Some(ReadKind::Local),
    }
}

fn is_of_clients(step: &Step) -> bool {
    match step {
        Step::DeliverOne(one) => matches!(one.from, Target::Client(_)) || matches!(one.to, Target::Client(_)),
        Step::Call(_) | Step::StartClients(_) | Step::StopClients(_) => true,
        _ => false,
    }
}
