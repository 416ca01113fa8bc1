//! A simulated network for client tests: three servers, one of which leads, with one state machine behind
//! them, and a channel that loses, delays and duplicates messages. The seed determines the whole run.

use crate::{
    Answer, Applied, Asked, Body, Client, ClientTimer, Command, Config, Decision, Draws, Input, Key, Machine,
    Operation, Output, ReadKind, Request, RequestId, Returned, Script, ScriptOptions, SessionId, Value,
    Workload,
};
use sim_core::{Digest, RandomStream, Span};
use std::collections::BTreeMap;

/// Draws that depend only on the decision and a seed.
#[derive(Clone, Copy, Debug)]
pub(super) struct SeededDraws(pub(super) u64);

impl Draws for SeededDraws {
    fn below(&mut self, which: Decision, bound: u64) -> u64 {
        assert!(bound > 0, "the bound is above 0");
        let mut digest = Digest::new();
        digest.pair(self.0, u64::from(which.client) << 32 | u64::from(which.purpose_code()));
        digest.word(which.which());
        digest.value() % bound
    }
}

/// How the network and the servers behave.
#[derive(Clone, Copy, Debug)]
pub(super) struct Conditions {
    /// The percentage of messages that are lost.
    pub(super) loss: u64,
    /// The percentage of messages that arrive twice.
    pub(super) duplicate: u64,
    /// The longest delay of a message, in milliseconds.
    pub(super) delay: u64,
    /// The longest time that a server leads, in milliseconds.
    pub(super) leads_for: u64,
    pub(super) sessions_max: u32,
    /// After how many entries the machine is replaced by one that is restored from its snapshot.
    pub(super) snapshot_every: usize,
    /// When all clients are stopped, in milliseconds.
    pub(super) stop_at: Option<u64>,
    /// The bug that sessions prevent: every copy of a command counts as a new command.
    pub(super) ignores_sessions: bool,
    /// The operations that every client omits.
    pub(super) omitted: &'static [u64],
    /// The number of scripts for each of two additional clients.
    pub(super) scripts: u64,
    /// Whether these clients know that requests may arrive twice.
    pub(super) expects_duplicates: bool,
}

/// The number of clients with scripts, if there are scripts.
pub(super) const SCRIPTED: u16 = 2;

pub(super) const RELIABLE: Conditions = Conditions {
    loss: 0,
    duplicate: 0,
    delay: 5,
    leads_for: 100_000,
    sessions_max: 64,
    snapshot_every: usize::MAX,
    stop_at: None,
    ignores_sessions: false,
    omitted: &[],
    scripts: 0,
    expects_duplicates: true,
};

pub(super) const UNRELIABLE: Conditions = Conditions {
    loss: 15,
    duplicate: 20,
    delay: 400,
    leads_for: 700,
    sessions_max: 64,
    snapshot_every: 7,
    ..RELIABLE
};

/// An event of the history.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum HistoryEvent {
    /// With the index that was applied at the time.
    Call {
        process: u32,
        number: u64,
        asked: Asked,
        applied: u64,
    },
    Return {
        process: u32,
        number: u64,
        returned: Returned,
    },
    Unknown {
        process: u32,
        number: u64,
    },
    Refused {
        process: u32,
        number: u64,
    },
    Stop,
}

enum ChannelEvent {
    Request { client: usize, server: u16, request: Request },
    Reply { client: usize, id: RequestId, answer: Answer },
    Fire { client: usize, timer: ClientTimer, set: u64 },
    Do { client: usize, script: Script },
    Lead,
    Stop,
}

/// A run and its results.
pub(super) struct Channel {
    conditions: Conditions,
    stream: RandomStream,
    draws: SeededDraws,
    now: u64,
    events: BTreeMap<(u64, u64), ChannelEvent>,
    ordinal: u64,
    leader: u16,
    pub(super) clients: Vec<Client>,
    timers: BTreeMap<(usize, ClientTimer), u64>,
    pub(super) machine: Machine,
    pub(super) log: Vec<Vec<u8>>,
    pub(super) applied: Vec<Applied>,
    pub(super) history: Vec<HistoryEvent>,
    /// The commands that were sent for each operation.
    pub(super) sent: BTreeMap<(u32, u64), Vec<(SessionId, u64)>>,
    /// The number of scripts that no client has been given yet.
    scripts_left: u64,
}

const SERVERS: u16 = 3;
const MS: u64 = 1_000_000;
/// The time limit of a run, in milliseconds.
const END: u64 = 600_000;

impl Channel {
    /// Runs `workload` until every client is done.
    pub(super) fn run(workload: &Workload, conditions: &Conditions, seed: u64) -> Self {
        let scripted = if conditions.scripts > 0 { SCRIPTED } else { 0 };
        let clients = workload.clients + scripted;
        let options =
            ScriptOptions { clients, timeout: workload.timeout, doubles: conditions.expects_duplicates };
        let client = |id| {
            if id >= workload.clients {
                return Client::scripted(id, SERVERS, options);
            }
            let client = Client::new(id, SERVERS, workload.clone()).among(clients);
            client.without(conditions.omitted.iter().copied())
        };

        let mut channel = Self {
            conditions: *conditions,
            stream: RandomStream::new(seed, "channel", 0),
            draws: SeededDraws(seed),
            now: 0,
            events: BTreeMap::new(),
            ordinal: 0,
            leader: 0,
            clients: (0..clients).map(client).collect(),
            timers: BTreeMap::new(),
            machine: Machine::new(
                Config::new(conditions.sessions_max).expect("the number of sessions is valid"),
            ),
            log: Vec::new(),
            applied: Vec::new(),
            history: Vec::new(),
            sent: BTreeMap::new(),
            scripts_left: 0,
        };

        channel.later(0, ChannelEvent::Lead);
        if let Some(at) = conditions.stop_at {
            channel.later(at * MS, ChannelEvent::Stop);
        }
        for client in 0..channel.clients.len() {
            channel.send_input(client, Input::Start);
        }
        for id in workload.clients..clients {
            channel.schedule_scripts(id, workload);
        }

        while let Some(((now, _), event)) = channel.events.pop_first() {
            if channel.is_over(usize::from(workload.clients)) {
                break;
            }
            assert!(now < END * MS, "the clients finish in time");
            channel.now = now;
            channel.handle(event);
        }

        for client in usize::from(workload.clients)..channel.clients.len() {
            channel.send_input(client, Input::Stop);
        }
        channel
    }

    /// Returns whether the workload and all scripts are done.
    fn is_over(&self, drawn: usize) -> bool {
        let (drawn, scripted) = self.clients.split_at(drawn);
        let is_idle = |client: &Client| !client.is_pending() && client.queued() == 0;
        drawn.iter().all(Client::is_done) && self.scripts_left == 0 && scripted.iter().all(is_idle)
    }

    /// Schedules a client's scripts: appends and all kinds of reads, for any server or a certain one.
    fn schedule_scripts(&mut self, id: u16, workload: &Workload) {
        let mut stream = RandomStream::new(self.draws.0, "scripts", u64::from(id));
        for number in 1..=self.conditions.scripts {
            let key =
                Key(u32::try_from(stream.below(u64::from(workload.keys))).expect("the number is small"));
            let value = Value::from(format!("{id}.{number};").as_str());
            let by =
                [ReadKind::Log, ReadKind::ReadIndex, ReadKind::Lease, ReadKind::Follower, ReadKind::Local];
            let kind = usize::try_from(stream.below(10)).expect("the number is small");
            let asked = match by.get(kind) {
                Some(by) => Asked::Read { key, by: *by },
                None => Asked::Write(Operation::Append { key, value }),
            };
            let to = u16::try_from(stream.below(u64::from(SERVERS) + 1)).expect("the number is small");
            let within = Span::from_millis(stream.between(1, 2_000));
            let script = Script { asked, to: Some(to).filter(|to| *to < SERVERS), within, key_name: None };
            self.later(
                stream.below(self.conditions.scripts * 500 * MS),
                ChannelEvent::Do { client: id.into(), script },
            );
            self.scripts_left += 1;
        }
    }

    fn later(&mut self, delay: u64, event: ChannelEvent) {
        self.ordinal += 1;
        self.events.insert((self.now + delay, self.ordinal), event);
    }

    fn happens(&mut self, percent: u64) -> bool {
        self.stream.below(100) < percent
    }

    /// Sends a message, which may be lost or arrive twice.
    fn deliver(&mut self, event: impl Fn() -> ChannelEvent) {
        let copies = if self.happens(self.conditions.duplicate) { 2 } else { 1 };
        for _ in 0..copies {
            let delay = self.stream.between(MS, self.conditions.delay * MS);
            if !self.happens(self.conditions.loss) {
                self.later(delay, event());
            }
        }
    }

    fn handle(&mut self, event: ChannelEvent) {
        match event {
            ChannelEvent::Request { client, server, request } => self.serve(client, server, &request),
            ChannelEvent::Reply { client, id, answer } => {
                self.send_input(client, Input::Reply { id, answer })
            }
            ChannelEvent::Fire { client, timer, set } => {
                if self.timers.get(&(client, timer)) == Some(&set) {
                    self.timers.remove(&(client, timer));
                    self.send_input(client, Input::Fired(timer));
                }
            }

            ChannelEvent::Do { client, script } => {
                self.scripts_left -= 1;
                self.send_input(client, Input::Do(script));
            }
            ChannelEvent::Lead => {
                self.leader =
                    u16::try_from(self.stream.below(u64::from(SERVERS))).expect("the number is small");
                let leads_for = self.stream.between(1, self.conditions.leads_for * MS);
                self.later(leads_for, ChannelEvent::Lead);
            }
            ChannelEvent::Stop => {
                self.history.push(HistoryEvent::Stop);
                for client in 0..self.clients.len() {
                    self.send_input(client, Input::Stop);
                }
            }
        }
    }

    fn serve(&mut self, client: usize, server: u16, request: &Request) {
        let anywhere = matches!(request.body, Body::Read { by: ReadKind::Follower | ReadKind::Local, .. });
        let answer = if server != self.leader && !anywhere {
            // A hint may be right, wrong or missing.
            let hint = match self.stream.below(4) {
                0 => None,
                1 => u16::try_from(self.stream.below(9)).ok(),
                _ => Some(self.leader),
            };
            Answer::NotLeader { hint }
        } else if self.conditions.loss > 0 && self.happens(5) {
            Answer::Unavailable
        } else {
            match &request.body {
                Body::Log(command) => {
                    let response = self.apply(command).response;
                    // The leader may lose its leadership before it can answer.
                    if self.conditions.loss > 0 && self.happens(5) {
                        Answer::Unavailable
                    } else {
                        Answer::Done(response)
                    }
                }
                Body::Query { .. } => unreachable!("a workload has no queries"),
                Body::Read { key, .. } => {
                    Answer::Read { value: self.machine.read(*key).cloned(), index: self.machine.applied() }
                }
            }
        };

        let id = request.id;
        self.deliver(|| ChannelEvent::Reply { client, id, answer: answer.clone() });
    }

    fn apply(&mut self, command: &Command) -> Applied {
        let mut command = command.clone();
        let index = self.log.len() as u64 + 1;
        if self.conditions.ignores_sessions && command.operation != Operation::OpenSession {
            command.number = index;
        }
        let bytes = command.encode();
        let applied = self.machine.apply(index, &bytes);
        self.log.push(bytes);
        self.applied.push(applied.clone());
        if self.log.len().is_multiple_of(self.conditions.snapshot_every) {
            self.machine = Machine::restore(&self.machine.snapshot()).expect("the snapshot is valid");
        }
        applied
    }

    fn send_input(&mut self, client: usize, input: Input) {
        let mut out = Vec::new();
        self.clients[client].step(input, &mut self.draws, &mut out);

        for output in out {
            match output {
                Output::Send { server, request } => {
                    assert!(server < SERVERS, "the server exists");
                    self.remember(client, &request);
                    self.deliver(|| ChannelEvent::Request { client, server, request: request.clone() });
                }
                Output::SetTimer { timer, min, max, .. } => {
                    let delay = self.stream.span(min, max);
                    assert!(delay >= min && max < Span::from_secs(END), "the range of the timer is valid");
                    self.later(delay.nanos(), ChannelEvent::Fire { client, timer, set: self.ordinal + 1 });
                    self.timers.insert((client, timer), self.ordinal);
                }
                Output::CancelTimer(timer) => {
                    self.timers.remove(&(client, timer));
                }

                Output::Call { process, number, asked } => {
                    let applied = self.machine.applied();
                    self.history.push(HistoryEvent::Call { process, number, asked, applied });
                }
                Output::Return { process, number, returned } => {
                    self.history.push(HistoryEvent::Return { process, number, returned });
                }
                Output::Unknown { process, number } => {
                    self.history.push(HistoryEvent::Unknown { process, number });
                }
                Output::Refused { process, number, .. } => {
                    self.history.push(HistoryEvent::Refused { process, number });
                }
                Output::Done => assert!(self.clients[client].is_done()),
            }
        }
    }

    fn remember(&mut self, client: usize, request: &Request) {
        if let Body::Log(command) = &request.body
            && self.clients[client].is_pending()
            && command.operation != Operation::OpenSession
        {
            let operation = (self.clients[client].process(), command.number);
            let sent = self.sent.entry(operation).or_default();
            if sent.last() != Some(&(command.session, command.number)) {
                sent.push((command.session, command.number));
            }
        }
    }
}
