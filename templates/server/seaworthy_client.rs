//! Speaks Seaworthy's client protocol, version 1. It needs no changes, and only the standard library: build a
//! [`Client`], and call [`Client::serve`].
//!
//! An error means that the outcome of an operation is unknown, unless it is [`NoEffect`]. So never retry a
//! write: it could take effect twice. A panic ends the run without a verdict. Print logs with `eprintln!`.

#![allow(dead_code, reason = "a client offers only some of the operations")]

use std::collections::BTreeMap;
use std::io::{self, Write};
use std::net::Ipv4Addr;
use std::panic::{AssertUnwindSafe, catch_unwind};
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, OnceLock};
use std::thread::{self, Scope};
use std::time::{Duration, Instant};
use std::{error, fmt, iter, process};

const PROTOCOL: u64 = 1;

static FOUNDERS: OnceLock<Vec<Node>> = OnceLock::new();

/// The result of an operation. `?` converts any error, and a text with `.into()`.
pub(crate) type Result<T> = std::result::Result<T, Box<dyn error::Error + Send + Sync>>;

/// The value of a key or a position. An empty one counts as none.
pub(crate) type Value = Option<String>;

/// Says that an operation has certainly had no effect, and never will: for example, the node has answered
/// that it does not lead. It may be the source of another error.
#[derive(Debug)]
pub(crate) struct NoEffect(pub(crate) String);

impl fmt::Display for NoEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl error::Error for NoEffect {}

/// A machine that runs the server.
#[derive(Clone, Debug)]
pub(crate) struct Node {
    /// Its number from 0, as in scenarios.
    pub(crate) index: u64,
    /// Its number from 1.
    pub(crate) id: u64,
    /// Its name, such as `node0`.
    pub(crate) host: String,
    /// Its address.
    pub(crate) ip: Ipv4Addr,
}

impl Node {
    fn read(node: &Json) -> Self {
        Self {
            index: node.field("index").number(),
            id: node.field("id").number(),
            host: node.field("host").text().to_string(),
            ip: node.field("ip").text().parse().expect("a node has an address"),
        }
    }
}

/// Returns the nodes with which the cluster begins.
pub(crate) fn founders() -> &'static [Node] {
    FOUNDERS.get().expect("only operations ask for the founders")
}

/// Fails the run, as a failure of the server, unless a condition holds. Failures with the same name count as
/// one kind, so put values into the details.
pub(crate) fn expect(holds: bool, name: &str, details: impl fmt::Display) {
    if !holds {
        emit(&format!(r#""assertion":{},"details":{}"#, quoted(name), quoted(&details.to_string())));
    }
}

/// An operation in progress.
pub(crate) struct Task<'a> {
    request: &'a Json,
    deadline: Instant,
    revision: Option<u64>,
}

impl<'a> Task<'a> {
    fn begin(request: &'a Json) -> Self {
        let limit = Duration::from_millis(request.field("timeout_ms").number());
        Self { request, deadline: Instant::now() + limit, revision: None }
    }

    /// Returns the time that it has left, or an error if there is none. Pass it to each call that waits.
    pub(crate) fn time_left(&self) -> io::Result<Duration> {
        let left = self.deadline.saturating_duration_since(Instant::now());
        if left.is_zero() { Err(io::ErrorKind::TimedOut.into()) } else { Ok(left) }
    }

    /// Reports the revision of the whole store that this operation on a key has made or read.
    pub(crate) fn revision(&mut self, revision: u64) {
        self.revision = Some(revision);
    }

    fn text(&self, name: &str) -> &'a str {
        self.request.field(name).text()
    }

    /// Returns the fields of the result of an operation on a key.
    fn found(&self, value: Value) -> String {
        let revision = self.revision.map_or_else(|| "null".into(), |number| number.to_string());
        format!(r#","value":{},"revision":{revision}"#, nullable(value.as_deref()))
    }
}

/// Takes the changes that a watch sees.
pub(crate) struct Watcher {
    task: u64,
}

impl Watcher {
    /// Reports the value at a position of the log, whose key is empty, or a change with its revision.
    pub(crate) fn report(&self, position: u64, key: &str, value: Option<&str>) {
        let event = format!(r#""position":{position},"key":{},"value":{}"#, quoted(key), nullable(value));
        emit(&format!(r#""task":{},"event":{{{event}}}"#, self.task));
    }
}

type Connect<C> = Box<dyn Fn(&Node, &Task<'_>) -> Result<C> + Sync>;

/// Runs an operation, and returns the further fields of its result, each after a comma.
type Operation<C> = Box<dyn Fn(&mut C, &mut Task<'_>) -> Result<String> + Sync>;

/// The operations of a server, on connections of the type `C`. It needs either `put` and `get`, or `append`
/// and `read`. A connection serves one operation at a time, and is dropped after an unknown outcome.
pub(crate) struct Client<C> {
    connect: Connect<C>,
    operations: BTreeMap<&'static str, Operation<C>>,
    administration: BTreeMap<&'static str, Operation<C>>,
    has_stale_reads: bool,
    is_consecutive: bool,
    /// The connections to each node that no operation uses.
    unused: Mutex<BTreeMap<u64, Vec<C>>>,
    /// The number of threads without a task.
    idle: AtomicUsize,
}

impl<C: Send> Client<C> {
    /// Creates a client from the function that connects to one node.
    pub(crate) fn new(connect: impl Fn(&Node, &Task<'_>) -> Result<C> + Sync + 'static) -> Self {
        Self {
            connect: Box::new(connect),
            operations: BTreeMap::new(),
            administration: BTreeMap::new(),
            has_stale_reads: false,
            is_consecutive: false,
            unused: Mutex::default(),
            idle: AtomicUsize::new(1),
        }
    }

    fn with(
        mut self,
        name: &'static str,
        run: impl Fn(&mut C, &mut Task<'_>) -> Result<String> + Sync + 'static,
    ) -> Self {
        self.operations.insert(name, Box::new(run));
        self
    }

    /// Says whether a read may return an old state, such as that of a follower.
    pub(crate) fn stale_reads(self, has_stale_reads: bool) -> Self {
        Self { has_stale_reads, ..self }
    }

    /// Says whether positions or revisions rise by one, so that a watch must see every number.
    pub(crate) fn consecutive(self, is_consecutive: bool) -> Self {
        Self { is_consecutive, ..self }
    }

    /// Prepares a new cluster. It is tried on each node in turn until it succeeds.
    pub(crate) fn setup(self, run: impl Fn(&mut C, &mut Task<'_>) -> Result<()> + Sync + 'static) -> Self {
        self.with("setup", move |to, task| run(to, task).map(|()| String::new()))
    }

    /// Sets a key to a value.
    pub(crate) fn put(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &str, &str) -> Result<()> + Sync + 'static,
    ) -> Self {
        self.with("put", move |to, task| {
            run(to, task, task.text("key"), task.text("value")).map(|()| task.found(None))
        })
    }

    /// Returns the value of a key.
    pub(crate) fn get(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &str) -> Result<Value> + Sync + 'static,
    ) -> Self {
        self.with("get", move |to, task| run(to, task, task.text("key")).map(|value| task.found(value)))
    }

    /// Takes a key, the expected value and a new one. Returns what it found: the expected value after a swap.
    /// If the server does not say which other value it found, return [`NoEffect`].
    pub(crate) fn compare_and_swap(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &str, Option<&str>, &str) -> Result<Value> + Sync + 'static,
    ) -> Self {
        self.with("compare_and_swap", move |to, task| {
            let expected = Some(task.text("expected")).filter(|value| !value.is_empty());
            run(to, task, task.text("key"), expected, task.text("value")).map(|value| task.found(value))
        })
    }

    /// Removes a key, if it exists.
    pub(crate) fn delete(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &str) -> Result<()> + Sync + 'static,
    ) -> Self {
        self.with("delete", move |to, task| run(to, task, task.text("key")).map(|()| task.found(None)))
    }

    /// Adds a value to the end of the log, and returns its position.
    pub(crate) fn append(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &str) -> Result<u64> + Sync + 'static,
    ) -> Self {
        self.with("append", move |to, task| {
            Ok(format!(r#","position":{}"#, run(to, task, task.text("value"))?))
        })
    }

    /// Returns the value at a position of the log.
    pub(crate) fn read(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, u64) -> Result<Value> + Sync + 'static,
    ) -> Self {
        self.with("read", move |to, task| {
            let mut values = Vec::new();
            for position in task.request.field("positions").items() {
                let value = run(to, &mut Task::begin(task.request), position.number())?;
                values.push(nullable(value.as_deref()));
            }
            Ok(format!(r#","values":[{}]"#, values.join(",")))
        })
    }

    /// Reports all changes in order and without gaps. It may begin anywhere, and has no time limit.
    pub(crate) fn watch(self, run: impl Fn(&mut C, &Watcher) -> Result<()> + Sync + 'static) -> Self {
        self.with("watch", move |to, task| {
            run(to, &Watcher { task: task.request.field("task").number() }).map(|()| String::new())
        })
    }

    /// Returns the data of the connection's own node, or a hash of them.
    pub(crate) fn state(
        self,
        run: impl Fn(&mut C, &mut Task<'_>) -> Result<String> + Sync + 'static,
    ) -> Self {
        self.with("state", move |to, task| Ok(format!(r#","value":{}"#, quoted(&run(to, task)?))))
    }

    /// Returns whether the connection's own node believes that it leads.
    pub(crate) fn leader(self, run: impl Fn(&mut C, &mut Task<'_>) -> Result<bool> + Sync + 'static) -> Self {
        self.with("leader", move |to, task| Ok(format!(r#","leads":{}"#, run(to, task)?)))
    }

    /// Adds a node to the cluster, through a connection to a member.
    pub(crate) fn join(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &Node) -> Result<()> + Sync + 'static,
    ) -> Self {
        self.with("join", move |to, task| {
            run(to, task, &Node::read(task.request.field("member"))).map(|()| String::new())
        })
    }

    /// Removes a node from the cluster, through a connection to a member.
    pub(crate) fn remove(
        self,
        run: impl Fn(&mut C, &mut Task<'_>, &Node) -> Result<()> + Sync + 'static,
    ) -> Self {
        self.with("remove", move |to, task| {
            run(to, task, &Node::read(task.request.field("member"))).map(|()| String::new())
        })
    }

    /// Adds an operation that changes no value, such as `compact`.
    pub(crate) fn administer(
        mut self,
        name: &'static str,
        run: impl Fn(&mut C, &mut Task<'_>) -> Result<()> + Sync + 'static,
    ) -> Self {
        self.administration.insert(name, Box::new(move |to, task| run(to, task).map(|()| String::new())));
        self
    }

    /// Runs the client until its standard input ends.
    pub(crate) fn serve(self) {
        let hello = next_request();
        FOUNDERS.get_or_init(|| hello.field("founders").items().iter().map(Node::read).collect());

        let [operations, administration] = [&self.operations, &self.administration]
            .map(|offered| offered.keys().copied().map(quoted).collect::<Vec<_>>().join(","));
        let offer = format!(r#""operations":[{operations}],"administer":[{administration}]"#);
        let promises =
            format!(r#""stale_reads":{},"consecutive":{}"#, self.has_stale_reads, self.is_consecutive);
        emit(&format!(r#""protocol":{PROTOCOL},{offer},{promises}"#));

        thread::scope(|scope| self.work(scope));
    }

    /// Runs tasks. One thread always waits for the next line, so no task delays another.
    fn work<'a>(&'a self, scope: &'a Scope<'a, '_>) {
        loop {
            let request = next_request();
            if self.idle.fetch_sub(1, Ordering::SeqCst) == 1 {
                self.idle.fetch_add(1, Ordering::SeqCst);
                scope.spawn(|| self.work(scope));
            }

            let Ok(result) = catch_unwind(AssertUnwindSafe(|| self.run(&request))) else {
                process::exit(101)
            };
            self.idle.fetch_add(1, Ordering::SeqCst);
            emit(&format!(r#""task":{},{result}"#, request.field("task").number()));
        }
    }

    /// Runs a task, and returns the fields of its result.
    fn run(&self, request: &Json) -> String {
        let mut task = Task::begin(request);
        let node = Node::read(request.field("node"));
        let name = task.text("operation");
        let operation = match name {
            "administer" => &self.administration[task.text("name")],
            _ => &self.operations[name],
        };

        let unused = || self.unused.lock().expect("no operation runs under this lock");
        let is_watch = name == "watch";
        let taken = if is_watch { None } else { unused().entry(node.index).or_default().pop() };
        let mut connection = match taken.map_or_else(|| (self.connect)(&node, &task), Ok) {
            Ok(connection) => connection,
            Err(error) => return failure("unconnected", &*error),
        };

        let result = match operation(&mut connection, &mut task) {
            Ok(fields) => format!(r#""result":"ok"{fields}"#),
            Err(error) if causes(&*error).any(<dyn error::Error>::is::<NoEffect>) => {
                failure("no_effect", &*error)
            }
            Err(error) => return failure("unknown", &*error),
        };
        if !is_watch {
            unused().entry(node.index).or_default().push(connection);
        }
        result
    }
}

type Cause = dyn error::Error + 'static;

fn causes(error: &Cause) -> impl Iterator<Item = &Cause> {
    iter::successors(Some(error), |&error| error.source())
}

fn failure(result: &str, error: &Cause) -> String {
    let texts: Vec<String> = causes(error).map(ToString::to_string).collect();
    format!(r#""result":"{result}","error":{}"#, quoted(&texts.join(": ")))
}

/// Prints a message. Its first line break ends whatever `print!` has left.
fn emit(fields: &str) {
    io::stdout().write_all(format!("\n{{{fields}}}\n").as_bytes()).expect("the simulator reads");
}

fn quoted(text: &str) -> String {
    let mut json = String::from('"');
    for c in text.chars() {
        match c {
            '"' | '\\' | ..' ' => json += &format!("\\u{:04x}", u32::from(c)),
            _ => json.push(c),
        }
    }
    json + "\""
}

fn nullable(text: Option<&str>) -> String {
    text.map_or_else(|| "null".into(), quoted)
}

/// Waits for the next line, and ends the process if there is none.
fn next_request() -> Json {
    let Some(Ok(line)) = io::stdin().lines().next() else { process::exit(0) };
    Json::parse(&mut line.as_str())
}

/// A value that the simulator has written: without spaces, and with surrogates in no escape.
enum Json {
    /// A number, `true`, `false` or `null`.
    Word(String),
    Text(String),
    Array(Vec<Self>),
    Object(BTreeMap<String, Self>),
}

impl Json {
    fn parse(rest: &mut &str) -> Self {
        if skip(rest, '"') {
            return Self::Text(parse_text(rest));
        }
        if skip(rest, '[') {
            let mut items = Vec::new();
            while !skip(rest, ']') {
                items.push(Self::parse(rest));
                skip(rest, ',');
            }
            return Self::Array(items);
        }
        if skip(rest, '{') {
            let mut fields = BTreeMap::new();
            while !skip(rest, '}') {
                let name = Self::parse(rest).text().to_string();
                skip(rest, ':');
                fields.insert(name, Self::parse(rest));
                skip(rest, ',');
            }
            return Self::Object(fields);
        }

        let end = rest.find([',', ']', '}']).filter(|end| *end > 0).expect("a request is JSON");
        let word = rest[..end].to_string();
        *rest = &rest[end..];
        Self::Word(word)
    }

    fn field(&self, name: &str) -> &Self {
        let Self::Object(fields) = self else { panic!("expected an object with `{name}`") };
        &fields[name]
    }

    fn number(&self) -> u64 {
        let Self::Word(word) = self else { panic!("expected a number") };
        word.parse().expect("a number is whole")
    }

    /// Returns a string, or an empty one for `null`.
    fn text(&self) -> &str {
        if let Self::Text(text) = self { text } else { "" }
    }

    fn items(&self) -> &[Self] {
        if let Self::Array(items) = self { items } else { &[] }
    }
}

fn skip(rest: &mut &str, expected: char) -> bool {
    let Some(after) = rest.strip_prefix(expected) else { return false };
    *rest = after;
    true
}

/// Reads a string after its first quotation mark.
fn parse_text(rest: &mut &str) -> String {
    let mut chars = rest.chars();
    let mut next = || chars.next().expect("a string ends");
    let mut text = String::new();
    loop {
        text.push(match next() {
            '"' => break,
            '\\' => match next() {
                'b' => '\u{8}',
                'f' => '\u{c}',
                'n' => '\n',
                'r' => '\r',
                't' => '\t',
                'u' => {
                    let digits: String = iter::repeat_with(&mut next).take(4).collect();
                    u32::from_str_radix(&digits, 16).ok().and_then(char::from_u32).expect("it is a character")
                }
                other => other,
            },
            other => other,
        });
    }
    *rest = chars.as_str();
    text
}
