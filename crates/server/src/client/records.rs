//! Records the tasks of a client, and their results.

use crate::knowledge::knowledge;
use crate::task::{Job, Reply, Served};
use seaworthy_checker::record::{
    Action, Answer, Call, ClientNote, Note, Outcome, Request, Return, StreamEntry,
};
use seaworthy_runner::adapter::program::Fx;

pub(super) fn begin(job: &Job, has_stale_reads: bool, fx: Fx<'_, '_>) {
    let request = match job {
        Job::Key(call) => return fx.note(Note::Call(Box::new(call.clone()))),
        Job::Append(value) => Request::Append(value.clone()),
        Job::Read { positions, is_complete } => match positions[..] {
            [position] if !has_stale_reads && !is_complete => Request::ReadEntry(position),
            _ => {
                Request::ReadLog { from: positions.first().copied().unwrap_or(0), is_complete: *is_complete }
            }
        },
        Job::State => Request::State,
        Job::Setup => Request::Administer("setup".into()),
        Job::Ping => Request::Administer("ping".into()),
        Job::Administer { name, .. } => Request::Administer(name.as_str().into()),
        Job::Watch | Job::Leader | Job::Invariant { .. } => unreachable!("these run next to the open call"),
    };
    fx.note(ClientNote::Request(request).into());
}

pub(super) fn end(job: &Job, reply: &Reply, fx: Fx<'_, '_>) {
    if let Some(error) = reply.error() {
        fx.note(ClientNote::Error(error.into()).into());
    }

    let note = match (job, reply) {
        (Job::Key(call), _) => Note::Return(Box::new(returned(call, reply))),
        (_, Reply::Served(served)) => ClientNote::Answer(answer(job, served, fx)).into(),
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

fn answer(job: &Job, served: &Served, fx: Fx<'_, '_>) -> Answer {
    match job {
        Job::Append(_) => {
            knowledge(fx).positions.extend(served.position);
            served.position.map_or(Answer::Unknown, Answer::Appended)
        }
        Job::Read { positions, .. } => {
            let found = positions.iter().copied().zip(served.values.iter().cloned());
            let entries: Vec<StreamEntry> = found
                .filter(|(_, value)| value.is_some())
                .map(|(position, value)| StreamEntry { position, key: Default::default(), value })
                .collect();

            knowledge(fx).positions.extend(entries.iter().map(|entry| entry.position));
            Answer::Entries(entries)
        }
        Job::State => Answer::State(served.value().unwrap_or_default()),
        _ => Answer::Done,
    }
}
