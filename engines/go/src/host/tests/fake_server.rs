//! A server and a client without a network: all instances of a run share one store.

use crate::host::error::ConnectError;
use crate::host::frames::ToProgram;
use crate::host::server_implementation;
use crate::host::value::Value;
use seaworthy_node::{FaultTolerance, Implementation, Setting, TimeoutRange};
use seaworthy_outcome::Outcome;
use seaworthy_record::record::DeclaredEvents;
use seaworthy_runner::{Run, Unavailable};
use seaworthy_scenario::Scenario;
use seaworthy_server::{EventLines, Launch, Placement, Roster, Server, WarningKind};
use sim_core::program::{Death, Input, Instance, Module, Output, Stalls, Thread};
use sim_core::{DeathKind, Span};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// A task, as the client gets it.
pub(super) struct Asked {
    pub(super) operation: String,
    pub(super) node: u64,
    pub(super) key: String,
    /// The time in seconds.
    pub(super) at: u64,
    /// Whether the program of the client has started again.
    pub(super) is_reconnected: bool,
}

/// What the client does with a task.
pub(super) enum Deed {
    Serve,
    Return(&'static str),
    /// Acknowledges a write that no read finds, as a deposed leader does.
    Discard,
    /// Serves it after the log has lost its last two entries. That happens only once in a run.
    RollBack,
    /// Serves a read without the log entries from this second and the one before.
    Lag,
    Refuse,
    NotConnect,
    Fail,
    Hang,
    Panic,
}

#[derive(Default)]
pub(super) struct World {
    values: BTreeMap<String, String>,
    log: Vec<String>,
    append_times: Vec<u64>,
    has_rolled_back: bool,
    /// The version and the placement of each start.
    pub(super) starts: Vec<(&'static str, Placement)>,
    pub(super) asked: Vec<Asked>,
    /// For each start of node 0 that has made its directory, whether that was missing.
    pub(super) made: Vec<bool>,
}

#[derive(Clone)]
pub(super) struct Fake {
    pub(super) fields: &'static str,
    pub(super) deed: fn(&Asked) -> Deed,
    /// How a server ends at SIGTERM, if it does.
    pub(super) at_signal: Option<DeathKind>,
    /// The node that exits two seconds after the beginning.
    pub(super) exiting: Option<u64>,
    /// Whether node 0 makes a directory at each start, without a sync.
    pub(super) makes_directory: bool,
    /// The lines with Raft events that each node prints when it starts.
    pub(super) events: Vec<String>,
    pub(super) fail_on: Vec<WarningKind>,
    pub(super) fault_tolerance: FaultTolerance,
    pub(super) roster: Roster,
    /// Whether this instance has started after the beginning of the run.
    pub(super) is_late: bool,
    pub(super) world: Arc<Mutex<World>>,
    /// The task that watches the log, and the number of entries that it has passed.
    pub(super) watch: Option<(u64, usize)>,
}

impl Fake {
    pub(super) fn new(fields: &'static str, deed: fn(&Asked) -> Deed) -> Self {
        Self {
            fields,
            deed,
            at_signal: Some(DeathKind::Exit),
            exiting: None,
            makes_directory: false,
            events: Vec::new(),
            fail_on: Vec::new(),
            fault_tolerance: FaultTolerance::Undeclared,
            roster: Roster::default(),
            is_late: false,
            world: Arc::default(),
            watch: None,
        }
    }

    pub(super) fn connect(&self, version: &'static str) -> Result<Implementation, ConnectError> {
        server_implementation(self.server(version), Arc::new(self.clone()), Arc::new(self.clone()))
    }

    pub(super) fn server(&self, version: &'static str) -> Server {
        let world = self.world.clone();
        let declared = DeclaredEvents { tells: DeclaredEvents::USUAL.into(), differences: Vec::new() };
        Server {
            name: "fake".into(),
            version: version.into(),
            settings: vec![Setting { name: "sync".into(), values: vec!["on".into(), "off".into()] }],
            bugs: Vec::new(),
            idle_choices: Vec::new(),
            sizes: vec![3],
            timing: (100_000_000, TimeoutRange { min_ns: 500_000_000, max_ns: 1_000_000_000 }),
            start_interval: Span::ZERO,
            fault_tolerance: self.fault_tolerance,
            compares_replicas: false,
            fail_on: self.fail_on.clone(),
            events: (!self.events.is_empty()).then(|| EventLines { prefix: "EVENT ".into(), declared }),
            roster: self.roster.clone(),
            operator: None,
            launch: Arc::new(move |placement| {
                world.lock().unwrap().starts.push((version, placement.clone()));
                Ok(Launch::default())
            }),
        }
    }

    /// Runs a scenario of three nodes with these fields. Asserts that a second run is the same.
    pub(super) fn run(&self, fields: &str) -> Result<Outcome, Unavailable> {
        let text = format!(r#"{{ "name": "fake", "nodes": 3, {fields} }}"#);
        let scenario =
            Scenario::parse("fake.json", &text).unwrap_or_else(|it| panic!("{}", it.render(false, 99)));
        let server = self.connect("2").unwrap().with_previous(self.connect("1").unwrap()).unwrap();

        let once = || {
            *self.world.lock().unwrap() = World::default();
            (0..3).fold(Run::new(&scenario), |run, node| run.implementation(node, server.clone())).run()
        };
        let outcome = once()?;
        assert_eq!(outcome, once()?);
        Ok(outcome)
    }

    fn answer(&mut self, task: &Value<'_>, now: u64, outputs: &mut Vec<Output>) -> Result<(), Death> {
        let [operation, key] = [2, 5].map(|field| task.at(&[field]).text());
        let asked = Asked {
            operation,
            node: task.at(&[3]).number(),
            key,
            at: now / 1_000_000_000,
            is_reconnected: self.is_late,
        };
        let mut world = self.world.lock().unwrap();

        let (status, values) = match (self.deed)(&asked) {
            Deed::Serve if asked.operation == "Watch" => {
                self.watch = Some((task.at(&[1]).number(), world.log.len()));
                return Ok(());
            }
            Deed::Serve => (0, world.serve(&asked, task)),
            Deed::Return(value) => (0, vec![value.into()]),
            Deed::Discard => (0, vec![String::new()]),
            Deed::RollBack => {
                world.roll_back();
                (0, world.serve(&asked, task))
            }
            Deed::Lag => (0, world.serve_late(&asked, task)),
            Deed::Refuse => (1, vec!["not the leader".into()]),
            Deed::Fail => (2, vec!["broken".into()]),
            Deed::NotConnect => (3, vec!["refused".into()]),
            Deed::Hang => return Ok(()),
            Deed::Panic => return Err(death(DeathKind::Panic)),
        };
        let position = if asked.operation == "Append" { (world.log.len() as u64).into() } else { Value::Nil };
        world.asked.push(asked);

        let values = Value::list(values.iter().map(String::as_str));
        let number = task.at(&[1]).clone();
        emit([Value::Number(14), number, Value::Number(status), values, position, Value::Nil], outputs);
        Ok(())
    }

    /// Reports the new entries of the log. Returns when to look again.
    fn report_entries(&mut self, now: u64, outputs: &mut Vec<Output>) -> Option<u64> {
        let (task, passed) = self.watch.as_mut()?;
        for value in &self.world.lock().unwrap().log[*passed..] {
            *passed += 1;
            emit(
                [15.into(), (*task).into(), (*passed as u64).into(), "".into(), value.as_str().into()],
                outputs,
            );
        }
        Some(now + 50_000_000)
    }
}

impl World {
    fn serve_late(&mut self, asked: &Asked, task: &Value<'_>) -> Vec<String> {
        let recent = self.log.split_off(self.append_times.partition_point(|at| at + 1 < asked.at));
        let values = self.serve(asked, task);
        self.log.extend(recent);
        values
    }

    fn roll_back(&mut self) {
        if !self.has_rolled_back {
            self.log.truncate(self.log.len() - 2);
            self.has_rolled_back = true;
        }
    }

    fn serve(&mut self, asked: &Asked, task: &Value<'_>) -> Vec<String> {
        let [expected, value] = [6, 7].map(|field| task.at(&[field]).text());
        let found = self.values.get(&asked.key).cloned().unwrap_or_default();
        match asked.operation.as_str() {
            "CompareAndSwap" if found != expected => {}
            "Put" | "Delete" | "CompareAndSwap" => drop(self.values.insert(asked.key.clone(), value)),
            "Append" | "Publish" => {
                self.log.push(value);
                self.append_times.push(asked.at);
            }
            "Read" => {
                let entry = |at: &Value<'_>| self.log.get(usize::try_from(at.number() - 1).unwrap()).cloned();
                return task.at(&[8]).items().iter().map(|at| entry(at).unwrap_or_default()).collect();
            }
            _ => {}
        }
        vec![found]
    }
}

fn death(kind: DeathKind) -> Death {
    Death { kind, message: "the end".into(), stack: Vec::new() }
}

/// Splits the input of a step.
pub(super) fn frames(mut rest: &[u8]) -> impl Iterator<Item = Value<'_>> {
    core::iter::from_fn(move || {
        let (length, frame) = (1..=rest.len()).find_map(|end| Some((end, Value::parse(&rest[..end])?)))?;
        rest = &rest[length..];
        Some(frame)
    })
}

pub(super) fn emit<'a>(fields: impl IntoIterator<Item = Value<'a>>, outputs: &mut Vec<Output>) {
    let mut frame = Vec::new();
    Value::list(fields).write(&mut frame);
    outputs.push(Output::Frame(frame));
}

fn make_directory(outputs: &mut Vec<Output>) {
    // The frame, its number, the call, the descriptor, the mode and an unused number.
    let numbers = [10, 1, 13, 0, 0o700, 0].map(Value::Number);
    let time = Value::Bytes(&[0; 8]);
    emit(numbers.into_iter().chain([Value::Bytes(b"d"), time]), outputs);
}

impl Module for Fake {
    fn start(&self, _: u8) -> Result<Box<dyn Instance>, Death> {
        Ok(self.copy())
    }
}

impl Instance for Fake {
    fn step(
        &mut self,
        input: Input<'_>,
        _: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death> {
        for frame in frames(input.frames) {
            let is = |kind: ToProgram| frame.at(&[0]).number() == kind as u64;
            if is(ToProgram::Describe) {
                emit(
                    [
                        Value::Number(0),
                        Value::list(self.fields.split(' ')),
                        Value::list(["compact"]),
                        Value::Number(0),
                    ],
                    outputs,
                );
            } else if is(ToProgram::Launch) {
                self.is_late = input.now > 0;
                outputs.extend(self.events.iter().cloned().map(Output::Line));
                self.exiting.take_if(|node| *node != frame.at(&[1]).number() || input.now > 0);
                if self.makes_directory && frame.at(&[1]).number() == 0 {
                    make_directory(outputs);
                }
            } else if is(ToProgram::Done) {
                let answer = Value::parse(frame.at(&[2]).bytes()).expect("it is the answer of the disk");
                self.world.lock().unwrap().made.push(answer.at(&[0]).number() == 0);
            } else if is(ToProgram::Task) {
                self.answer(&frame, input.now, outputs)?;
            } else if is(ToProgram::Signal)
                && let Some(kind) = self.at_signal
            {
                return Err(death(kind));
            }
        }

        match self.exiting.is_some().then_some(2_000_000_000) {
            Some(time) if time <= input.now => Err(death(DeathKind::Exit)),
            timer => Ok(timer.or_else(|| self.report_entries(input.now, outputs))),
        }
    }

    fn copy(&self) -> Box<dyn Instance> {
        Box::new(self.clone())
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }
}
