//! A job queue with acknowledgements and a delivery limit. It filters retries itself.

use std::collections::{BTreeMap, VecDeque};
use std::error::Error;

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};

use super::bugs::{Bug, has};

/// The queue drops a job that workers have returned this many times.
const DELIVERY_LIMIT: u8 = 3;

/// A worker holds at most one job, from `Take` until `Finish` or `Return`.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum Command {
    Push { payload: u8 },
    Take { worker: u8 },
    Finish { worker: u8 },
    Return { worker: u8 },
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub(super) struct Job {
    id: u64,
    payload: u8,
    deliveries: u8,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Queue {
    last_id: u64,
    /// The jobs that wait for a worker, oldest first.
    ready: VecDeque<Job>,
    /// The job that each worker holds.
    taken: BTreeMap<u8, Job>,
    /// The last sequence number and answer of each client.
    sessions: BTreeMap<u64, (u64, Option<Job>)>,
}

impl Machine for Queue {
    type Command = Command;
    /// A position among the waiting jobs.
    type Query = usize;
    /// The job that a call affected or found.
    type Answer = Option<Job>;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, command: &Command) -> Option<Job> {
        if let Some(&(sequence, answer)) = self.sessions.get(&context.client)
            && context.sequence <= sequence
        {
            if has(Bug::LateRetryApplied) && context.sequence < sequence {
                return self.apply(command);
            }
            return answer;
        }
        let answer = self.apply(command);
        self.sessions.insert(context.client, (context.sequence, answer));
        answer
    }

    fn apply(&mut self, command: &Command) -> Option<Job> {
        match *command {
            Command::Push { payload } => {
                self.last_id += 1;
                self.ready.push_back(Job { id: self.last_id, payload, deliveries: 0 });
                self.ready.back().copied()
            }
            Command::Take { worker } if self.taken.contains_key(&worker) => None,
            Command::Take { worker } => {
                let mut job = self.ready.pop_front()?;
                job.deliveries += 1;
                self.taken.insert(worker, job);
                Some(job)
            }
            Command::Finish { worker } => self.taken.remove(&worker),
            Command::Return { worker } => {
                let job = self.taken.remove(&worker)?;
                if job.deliveries < DELIVERY_LIMIT {
                    let position = self.ready.partition_point(|other| other.id < job.id);
                    self.ready.insert(position, job);
                }
                Some(job)
            }
        }
    }

    fn query(&self, position: &usize) -> Option<Job> {
        self.ready.get(*position).copied()
    }

    fn snapshot(&self) -> Vec<u8> {
        let mut saved = self.clone();
        if has(Bug::DeliveriesNotSaved) {
            for job in &mut saved.ready {
                job.deliveries = 0;
            }
        }
        if has(Bug::SessionsNotSaved) {
            saved.sessions.clear();
        }
        serde_json::to_vec(&saved).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(serde_json::from_slice(snapshot)?)
    }

    fn install(&mut self, snapshot: &[u8]) -> Result<(), Box<dyn Error>> {
        let mut new = Self::restore(snapshot)?;
        if has(Bug::InstallAppends) {
            new.ready = self.ready.drain(..).chain(new.ready).collect();
        }
        *self = new;
        Ok(())
    }
}

#[derive(Clone, Copy, PartialEq)]
enum Status {
    Ready,
    Taken(u8),
    Gone,
}

/// Every job that was ever pushed, in order.
#[derive(Clone, Default)]
struct QueueModel(Vec<(Job, Status)>);

impl Model<Queue> for QueueModel {
    fn apply(&mut self, command: &Command) -> Option<Job> {
        let (from, to) = match *command {
            Command::Push { payload } => {
                let job = Job { id: self.0.len() as u64 + 1, payload, deliveries: 0 };
                self.0.push((job, Status::Ready));
                return Some(job);
            }
            Command::Take { worker } if self.0.iter().any(|it| it.1 == Status::Taken(worker)) => return None,
            Command::Take { worker } => (Status::Ready, Status::Taken(worker)),
            Command::Finish { worker } => (Status::Taken(worker), Status::Gone),
            Command::Return { worker } => (Status::Taken(worker), Status::Ready),
        };
        let (job, status) = self.0.iter_mut().find(|it| it.1 == from)?;
        job.deliveries += u8::from(from == Status::Ready);
        *status = if to == Status::Ready && job.deliveries == DELIVERY_LIMIT { Status::Gone } else { to };
        Some(*job)
    }

    fn query(&self, position: &usize) -> Option<Job> {
        self.0.iter().filter(|it| it.1 == Status::Ready).map(|it| it.0).nth(*position)
    }
}

pub(super) fn cluster() -> Builder<Queue> {
    Cluster::builder().machine::<Queue>().model::<QueueModel>().invariant("no taken job is ready", |view| {
        view.machines().all(|it| it.taken.values().all(|job| it.ready.iter().all(|other| other.id != job.id)))
    })
}

pub(super) fn commands() -> impl Strategy<Value = Command> {
    prop_oneof![
        (0..10_u8).prop_map(|payload| Command::Push { payload }),
        (0..3_u8).prop_map(|worker| Command::Take { worker }),
        (0..3_u8).prop_map(|worker| Command::Finish { worker }),
        (0..3_u8).prop_map(|worker| Command::Return { worker }),
    ]
}

pub(super) fn queries() -> impl Strategy<Value = usize> {
    0..3_usize
}
