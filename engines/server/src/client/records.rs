//! Records the tasks of a client, and their results.

use crate::task::{Job, Reply, Served};
use crate::workload::{knowledge, leases, logs};
use seaworthy_checker::record::{
    Action, Answer, Bytes, Call, ClientNote, Found, Note, Outcome, Request, Return,
};
use seaworthy_runner::adapter::program::{Fx, count_call};

pub(super) fn begin(job: &Job, has_stale_reads: bool, fx: Fx<'_, '_>) {
    count_call(fx);
    let request = match job {
        Job::Key(call) | Job::Permission { call, .. } => return fx.note(Note::Call(Box::new(call.clone()))),
        Job::Append(value) | Job::Publish(value) => Request::Append(value.clone()),
        Job::Read { positions, is_complete } => logs::read_request(positions, *is_complete, has_stale_reads),
        Job::Range { prefix, revision } => Request::Range { prefix: prefix.clone(), revision: *revision },
        Job::Transact(transaction) => Request::Transaction(Box::new(transaction.clone())),
        Job::Lease { key, action, .. } => Request::Lease { key: key.clone(), action: action.clone() },

        Job::Enqueue(message) => Request::Enqueue(message.clone()),
        Job::Dequeue { is_final } => Request::Dequeue { is_final: *is_final },
        Job::Acknowledge(message) => Request::Acknowledge(message.clone()),

        Job::State => Request::State,
        Job::Setup => Request::Administer("setup".into()),
        Job::Ping => Request::Administer("ping".into()),
        Job::Administer { name, .. } => Request::Administer(name.as_str().into()),
        Job::Watch | Job::WatchFrom { .. } | Job::Leader | Job::Invariant { .. } => {
            unreachable!("these run next to the open call")
        }
    };
    fx.note(ClientNote::Request(request).into());
}

pub(super) fn end(job: &Job, reply: &Reply, fx: Fx<'_, '_>) {
    if let Some(error) = reply.error() {
        fx.note(ClientNote::Error(error.into()).into());
    }

    if let Reply::Served(served) = reply {
        let known = knowledge(fx);
        let highest = known.log.note_result(job, served).max(served.position);
        known.note_position(highest.unwrap_or(0));
    }

    let note = match (job, reply) {
        (Job::Permission { call, .. }, Reply::Served(served)) => {
            let value = served.is_true().then(|| Bytes(Job::ALLOWED.as_bytes().into()));
            let as_key = Reply::Served(Served { values: vec![value], ..Served::default() });
            Note::Return(Box::new(returned(call, &as_key)))
        }
        (Job::Key(call) | Job::Permission { call, .. }, _) => Note::Return(Box::new(returned(call, reply))),
        (_, Reply::Served(served)) => ClientNote::Answer(answer(job, served)).into(),
        (_, Reply::NoEffect(_) | Reply::Unconnected(_)) => ClientNote::Answer(Answer::Refused).into(),
        (_, Reply::Unknown(_)) => ClientNote::Answer(Answer::Unknown).into(),
    };
    fx.note(note);
}

pub(super) fn returned(call: &Call, reply: &Reply) -> Return {
    let outcome = match (reply, &call.action) {
        (Reply::NoEffect(_) | Reply::Unconnected(_), _) => Outcome::Refused,
        (Reply::Unknown(_), _) => Outcome::Unknown,
        (Reply::Served(served), Action::Get) => Outcome::Read(served.value()),
        (Reply::Served(served), Action::Cas(expected, _)) if served.value() != *expected => {
            Outcome::Mismatch(served.value())
        }
        (Reply::Served(served), Action::Execute(_) | Action::Query(_)) => {
            let json = served.value().unwrap_or_default().0;
            // No record shows how many commands a server has executed.
            Outcome::Answer { answer: String::from_utf8_lossy(&json).into(), commands: 0 }
        }
        (Reply::Served(_), _) => Outcome::Done,
    };
    let index = if let Reply::Served(served) = reply { served.position } else { None };
    Return { client: call.client, number: call.number, outcome, index }
}

fn answer(job: &Job, served: &Served) -> Answer {
    match job {
        Job::Append(_) => served.position.map_or(Answer::Unknown, Answer::Appended),
        Job::Read { positions, .. } => logs::read_answer(positions, served),

        // The revision that such an answer names is that of the store now, which is not what it has read.
        Job::Range { revision: Some(_), .. } => Answer::Found(Found { revision: None, ..served.found() }),
        Job::Range { .. } | Job::Transact(_) => Answer::Found(served.found()),
        Job::Lease { key, action, .. } => leases::answer(key, action, served),

        Job::Dequeue { .. } => Answer::Message(served.value()),
        Job::State => Answer::State(served.value().unwrap_or_default()),
        _ => Answer::Done,
    }
}
