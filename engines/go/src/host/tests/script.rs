//! A program for tests, whose nodes do what a script says and nothing else.

use crate::host::error::ConnectError;
use crate::host::frames::ToProgram;
use crate::host::implementation;
use crate::host::value::Value;
use seaworthy_node::Implementation;
use seaworthy_outcome::Outcome;
use seaworthy_record::record::{Note, ProgramNote, Record};
use seaworthy_record::violation::RuleId;
use seaworthy_runner::{Run, Unavailable};
use seaworthy_scenario::Scenario;
use sim_core::DeathKind;
use sim_core::program::{Death, Frame, Input, Instance, Module, Output, Stalls, Thread};
use std::sync::Arc;

/// A method: its name, and the fields of its arguments and of its reply. A field is a number, or with `?` a
/// boolean, with `$` a text, with `#` the type of a message, and with `[…]` a list of structs.
pub(super) type Signature = [&'static str; 3];

pub(super) const VOTE: Signature = ["RequestVote", "Term LastLogIndex LastLogTerm", "Term VoteGranted?"];
pub(super) const APPEND: Signature =
    ["AppendEntries", "Term PrevLogIndex PrevLogTerm Entries[Term,Command$] LeaderCommit", "Term Success?"];

/// The caller and the receiver of a call.
pub(super) type Link = (u64, u64);

/// The fields of a reply, which comes `acts` later than its call.
#[derive(Clone, Copy)]
pub(super) struct Reply<'a> {
    fields: &'a [i64],
    acts: u64,
}

/// A reply without fields never comes.
pub(super) const NO_REPLY: Reply<'static> = late(&[], 0);

pub(super) const fn late(fields: &[i64], acts: u64) -> Reply<'_> {
    Reply { fields, acts }
}

pub(super) const fn at_once(fields: &[i64]) -> Reply<'_> {
    late(fields, 0)
}

/// The time between two acts, in nanoseconds. A call is answered before the next one.
const PACE: u64 = 10_000_000;

pub(super) fn numbers(all: &[i64]) -> Vec<Value<'static>> {
    all.iter().copied().map(Value::Number).collect()
}

fn struct_type(fields: impl Iterator<Item = &'static str>) -> Value<'static> {
    let field = |field: &'static str| {
        let (name, of) = field.split_at(field.find(['?', '$', '#', '[', '{']).unwrap_or(field.len()));
        let values = ["MsgApp", "MsgAppResp", "MsgVote", "MsgVoteResp", "MsgPreVoteResp"];
        let values = if of == "#" { Value::list(values) } else { Value::List(Vec::new()) };
        let of = match of {
            "" | "#" => Value::list([0]),
            "?" => Value::list([1]),
            "$" => Value::list([2]),
            inner if inner.starts_with('{') => struct_type(inner.trim_matches(['{', '}']).split(',')),
            list => Value::list([3.into(), struct_type(list.trim_matches(['[', ']']).split(','))]),
        };
        Value::list([name.into(), of, values])
    };
    Value::list([4.into(), Value::list(fields.map(field))])
}

pub(super) fn record<'a>(fields: &[(&'a str, Value<'a>)]) -> Value<'a> {
    Value::list(fields.iter().map(|(name, value)| Value::list([(*name).into(), value.clone()])))
}

fn bytes(value: &Value<'_>) -> Vec<u8> {
    let mut bytes = Vec::new();
    value.write(&mut bytes);
    bytes
}

/// What the nodes of a cluster do, one act after the other.
#[derive(Clone, Default)]
pub(super) struct Script {
    pub(super) methods: Vec<Signature>,
    pub(super) counts_from_zero: bool,
    pub(super) has_status: bool,
    pub(super) is_slowed: bool,
    /// Whether each node wakes up every millisecond.
    pub(super) polls: bool,
    pub(super) features: &'static [&'static str],
    /// The flags of its description that are set, besides those above.
    pub(super) declared: &'static [&'static str],
    pub(super) timing: [u64; 3],
    /// The kind and the message of a panic, if they are not the usual ones.
    pub(super) death: Option<(DeathKind, &'static str)>,
    /// More fields of the scenario, each with its comma.
    pub(super) options: &'static str,
    /// The time, the node and the frame of each act. An empty frame is a panic.
    acts: Vec<(u64, u64, Vec<u8>)>,
    steps: Vec<String>,
    now: u64,
}

impl Script {
    pub(super) fn of(methods: &[Signature]) -> Self {
        Self { methods: methods.to_vec(), ..Self::default() }
    }

    pub(super) fn raft() -> Self {
        Self::of(&[VOTE, APPEND])
    }

    /// Leaves out this many acts.
    pub(super) fn wait(mut self, acts: u64) -> Self {
        self.now += acts * PACE;
        self.steps.push(format!(r#"{{ "sleep": "{}ns" }}"#, acts * PACE));
        self
    }

    pub(super) fn restart(mut self, node: u64) -> Self {
        self.steps.push(format!(r#"{{ "crash": {node} }}, {{ "restart": {node} }}"#));
        self.wait(1)
    }

    pub(super) fn step(mut self, step: &str) -> Self {
        self.steps.push(step.to_string());
        self
    }

    fn act(mut self, node: u64, frame: Vec<u8>) -> Self {
        self.acts.push((self.now + PACE / 10, node, frame));
        self.wait(1)
    }

    pub(super) fn frame<'a>(self, node: u64, fields: impl IntoIterator<Item = Value<'a>>) -> Self {
        self.act(node, bytes(&Value::list(fields)))
    }

    /// Node 0 opens a TCP connection to node 1.
    pub(super) fn connect_to_node_1(self) -> Self {
        let [client, server] = [0x0a00_0001_8000, 0x0a00_0002_0050];
        self.frame(1, numbers(&[11, 0, 1, server, 8, 0, 0]))
            .frame(0, numbers(&[11, 3, 1, client, server, 0, 0]))
    }

    /// Removes the last steps, so that their acts come after the end.
    pub(super) fn end_early(mut self, steps: usize) -> Self {
        self.steps.truncate(self.steps.len() - steps);
        self
    }

    pub(super) fn panic(self, node: u64) -> Self {
        self.act(node, Vec::new())
    }

    /// Makes a call, whose reply may come late or never.
    pub(super) fn call_late(
        self,
        nodes: Link,
        method: u64,
        mut arguments: Vec<Value<'_>>,
        reply: Reply<'_>,
    ) -> Self {
        let (from, to) = nodes;
        // The simulator ignores fields that the description lacks.
        arguments.extend([Value::List(numbers(reply.fields)), reply.acts.into()]);
        let arguments = bytes(&Value::List(arguments));
        let number = self.acts.len() as u64 + 1;
        self.frame(from, [1.into(), number.into(), to.into(), method.into(), 0.into(), arguments[..].into()])
    }

    pub(super) fn call(self, nodes: Link, method: u64, arguments: &[i64], reply: &[i64]) -> Self {
        self.call_late(nodes, method, numbers(arguments), at_once(reply))
    }

    /// The second node votes for the first, whose log ends with this index and term.
    pub(super) fn vote(self, nodes: Link, term: i64, last: (i64, i64)) -> Self {
        self.call(nodes, 0, &[term, last.0, last.1], &[term, 1])
    }

    /// The first node sends entries, each a term and a text, after those with this index and term.
    pub(super) fn send(
        self,
        nodes: Link,
        term: i64,
        before: (i64, i64),
        entries: &[(u64, &str)],
        reply: Reply<'_>,
    ) -> Self {
        let mut arguments = numbers(&[term, before.0, before.1]);
        let entries = entries.iter().map(|(term, text)| Value::list([Value::from(*term), (*text).into()]));
        arguments.extend([Value::list(entries), 0.into()]);
        self.call_late(nodes, 1, arguments, reply)
    }

    /// The second node accepts these entries from the first.
    pub(super) fn append(self, nodes: Link, term: i64, before: (i64, i64), entries: &[(u64, &str)]) -> Self {
        self.send(nodes, term, before, entries, at_once(&[term, 1]))
    }

    pub(super) fn apply(self, node: u64, index: u64, text: &str) -> Self {
        self.frame(node, [4.into(), index.into(), text.into()])
    }

    /// Returns the fields of the description.
    pub(super) fn fields(&self) -> Vec<(&'static str, Value<'static>)> {
        let methods = self.methods.iter().map(|[name, arguments, reply]| {
            record(&[
                ("name", (*name).into()),
                ("arguments", struct_type(arguments.split_whitespace())),
                ("reply", struct_type(reply.split_whitespace())),
            ])
        });
        let [heartbeat, min, max] = self.timing.map(Value::from);
        let timing =
            record(&[("heartbeat_ns", heartbeat), ("election_min_ns", min), ("election_max_ns", max)]);
        let empty = || Value::List(Vec::new());
        let flag = |name| (name, self.declared.contains(&name).into());

        vec![
            ("name", "script".into()),
            ("version", "0".into()),
            ("methods", Value::list(methods)),
            ("counts_from_zero", self.counts_from_zero.into()),
            flag("describes_writes"),
            ("has_status", self.has_status.into()),
            ("features", Value::list(self.features.iter().copied())),
            ("differences", empty()),
            ("timing", timing),
            ("settings", empty()),
            ("bugs", empty()),
            ("files", "none".into()),
            ("real_parts", "".into()),
            ("lacks", empty()),
            ("has_sockets", false.into()),
            ("has_course_faults", false.into()),
            ("is_lab", false.into()),
            ("operations", empty()),
            ("drills", empty()),
            flag("has_stop"),
            flag("ends_requests"),
            flag("ends_heartbeats"),
            flag("starts_elections"),
        ]
    }

    fn description(&self) -> Vec<u8> {
        bytes(&Value::list([0.into(), record(&self.fields())]))
    }

    pub(super) fn connect(&self) -> Result<Implementation, ConnectError> {
        implementation(Arc::new(self.clone()))
    }

    /// Runs the script on this many nodes.
    pub(super) fn run_on(&self, nodes: u16) -> ScriptRun {
        self.try_on(nodes).expect("the program fits the scenario")
    }

    pub(super) fn try_on(&self, nodes: u16) -> Result<ScriptRun, Unavailable> {
        let text = format!(
            r#"{{ "name": "script", "nodes": {nodes}, "network": {{ "latency": {{ "constant": "1ms" }} }},
                "end": {{ "stop": "the script ends" }}, {} "steps": [{}] }}"#,
            self.options,
            self.steps.join(",")
        );
        let scenario = Scenario::parse("script.json", &text).expect("the scenario is valid");
        let program = self.connect().expect("the program is valid");

        let mut records = Vec::new();
        let run = Run::new(&scenario).observer(&mut records);
        let run = (0..nodes).fold(run, |run, node| run.implementation(node, program.clone()));
        let outcome = run.run()?;

        let notes = records.into_iter().filter_map(|(_, record)| match record {
            Record::Noted { process, note } => Some((process.0, note)),
            Record::Declared { note } => Some((0, note)),
            _ => None,
        });
        Ok(ScriptRun { outcome, notes: notes.collect() })
    }

    /// Runs the script on three nodes, and asserts that it passes.
    #[track_caller]
    pub(super) fn passes(&self) -> ScriptRun {
        let run = self.run_on(3);
        assert_eq!(run.outcome.violations, []);
        run
    }

    /// Runs the script on three nodes, and asserts that it breaks this rule first.
    #[track_caller]
    pub(super) fn breaks(&self, rule: RuleId) -> ScriptRun {
        let run = self.run_on(3);
        let first = run.outcome.violation();
        assert_eq!(first.and_then(|violation| violation.rule_id()), Some(rule), "{first:?}");
        run
    }
}

/// The outcome of a script, and the notes of its nodes.
pub(super) struct ScriptRun {
    pub(super) outcome: Outcome,
    notes: Vec<(u16, Note)>,
}

impl ScriptRun {
    /// Returns what `read` finds in the notes of a node.
    pub(super) fn of<T>(&self, node: u16, read: impl Fn(&Note) -> Option<T>) -> Vec<T> {
        self.notes.iter().filter(|(its, _)| *its == node).filter_map(|(_, note)| read(note)).collect()
    }

    /// Returns what a node has printed: its stored keys at each start, and how each of its calls ended.
    pub(super) fn printed(&self, node: u16) -> Vec<String> {
        self.of(node, |note| match note {
            Note::Program(note) => {
                if let ProgramNote::Printed(line) = &**note {
                    Some(line.to_string())
                } else {
                    None
                }
            }
            _ => None,
        })
    }
}

impl Module for Script {
    fn start(&self, _: u8) -> Result<Box<dyn Instance>, Death> {
        Ok(Box::new(Actor { script: self.clone(), due: Vec::new() }))
    }
}

#[derive(Clone)]
struct Actor {
    script: Script,
    /// The frames that it will emit, with their times.
    due: Vec<(u64, Vec<u8>)>,
}

impl Instance for Actor {
    fn step(
        &mut self,
        input: Input<'_>,
        _: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death> {
        let lists = (0..20).map(|count| [&[3, count], input.frames].concat());
        let list =
            lists.into_iter().find(|list| Value::parse(list).is_some()).expect("a step has few frames");

        for frame in Value::parse(&list).iter().flat_map(Value::items) {
            let field = |position: usize| frame.at(&[position]);
            match field(0).number() {
                0 => outputs.push(Output::Frame(self.script.description())),
                1 => {
                    let own = self
                        .script
                        .acts
                        .iter()
                        .filter(|(at, node, _)| *node == field(1).number() && *at > input.now);
                    self.due = own.map(|(at, _, frame)| (*at, frame.clone())).collect();
                    let stored = frame.items().last().into_iter().flat_map(Value::items);
                    outputs.extend(stored.map(|pair| Output::Line(format!("has {}", pair.at(&[0]).text()))));
                }
                2 => {
                    let arguments = Value::parse(field(3).bytes()).expect("the call is that of a script");
                    if let [.., reply, late] = arguments.items()
                        && !reply.items().is_empty()
                    {
                        let reply = bytes(reply);
                        let frame = Value::list([2.into(), field(1).clone(), true.into(), reply[..].into()]);
                        self.due.push((input.now + late.number() * PACE, bytes(&frame)));
                    }
                }
                3 => {
                    outputs.push(Output::Line(if field(2).is_true() { "answered" } else { "failed" }.into()))
                }
                kind if kind == ToProgram::Socket as u64 && matches!(field(1).number(), 4 | 5) => {
                    outputs.push(Output::Line("disconnected".into()));
                }
                _ => {}
            }
        }

        for (_, frame) in self.due.extract_if(.., |(at, _)| *at <= input.now) {
            if frame.is_empty() {
                let stack = vec![Frame { function: "tick".into(), file: "raft.go".into(), line: 7 }];
                let (kind, message) = self.script.death.unwrap_or((DeathKind::Panic, "panic: scripted"));
                return Err(Death { kind, message: message.into(), stack });
            }
            outputs.push(Output::Frame(frame));
        }
        let poll = self.script.polls.then_some(input.now + 1_000_000);
        Ok(self.due.iter().map(|(at, _)| *at).chain(poll).min())
    }

    fn copy(&self) -> Box<dyn Instance> {
        Box::new(self.clone())
    }

    fn is_slowed(&self) -> bool {
        self.script.is_slowed
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }
}
