//! An engine that behaves like the native one, without any program. Its store is in the run state.

use seaworthy_node::{ClientOperation, Setting, TimeoutRange};
use seaworthy_outcome::{LoadedFile, SystemCall};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{Action, Bytes, FileAction, FileOperation, Hash64, ProgramNote};
use seaworthy_runner::adapter::program::{ClientStatus, ForeignProcess, Fx, Notebook, beyond_limit, page};
use seaworthy_runner::adapter::{Message, Request, RunningNode};
use seaworthy_server::{
    Caller, ClientDescription, ClientOutput, Engine, Job, Launch, NoDescription, Reply, Served, Server,
    ServerNode,
};
use sim_core::program::{Death, Thread};
use sim_core::tcp::{Event, SocketId};
use sim_core::{DiskError, Span, WriteId};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard};

/// What a test sets and counts.
#[derive(Debug, Default)]
pub(super) struct Switches {
    /// The hash of the server's binary. It changes the addresses of calls.
    pub(super) build: u64,
    /// Whether the restart of a node empties the store.
    pub(super) forgets: bool,
    /// Whether a call of node 1 returns the number of clusters so far.
    pub(super) diverges: bool,
    /// Whether each node syncs a file at regular times, which gives trials their injection points.
    pub(super) has_files: bool,
    pub(super) refuses_copies: bool,
    /// Whether the engine itself panics at the restart of a node.
    pub(super) panics: bool,
    /// The number of clusters after which a file of the client has changed on the host.
    pub(super) host_changes_after: Option<i64>,
    /// The number of clusters that have started.
    pub(super) clusters: i64,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct Fake(Arc<Mutex<Switches>>);

/// Returns the configuration of a fake server.
pub(super) fn server(name: &str) -> Server {
    Server {
        name: name.into(),
        version: "1".into(),
        settings: vec![Setting { name: "sync".into(), values: vec!["on".into(), "off".into()] }],
        bugs: Vec::new(),
        idle_choices: Vec::new(),
        sizes: vec![3, 5],
        timing: (100_000_000, TimeoutRange { min_ns: 500_000_000, max_ns: 1_000_000_000 }),
        start_interval: Span::from_millis(1),
        fault_tolerance: seaworthy_node::FaultTolerance::Undeclared,
        compares_replicas: false,
        fail_on: Vec::new(),
        events: None,
        roster: Default::default(),
        operator: None,
        launch: Arc::new(|_| Ok(Launch::default())),
    }
}

impl Fake {
    /// Registers a server. Each test needs its own name.
    pub(crate) fn register(name: &str) -> Self {
        let fake = Self::default();
        let node = seaworthy_server::implementation(server(name), Arc::new(fake.clone()));
        seaworthy_node::register(node.expect("the server is valid"));
        fake
    }

    pub(super) fn switches(&self) -> MutexGuard<'_, Switches> {
        self.0.lock().expect("no test panics under this lock")
    }

    /// Returns the number of clusters that have started since the last call.
    pub(super) fn take_clusters(&self) -> i64 {
        core::mem::take(&mut self.switches().clusters)
    }
}

impl Engine for Fake {
    fn describe_client(&self) -> Result<ClientDescription, NoDescription> {
        let operations = vec![ClientOperation::Put, ClientOperation::Get];
        Ok(ClientDescription { operations, ..ClientDescription::default() })
    }

    fn start_node(&self, _: ServerNode, life: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let panics = self.switches().panics && life > 1;
        assert!(!panics, "the engine has a bug");

        let mut switches = self.switches();
        let node = fx.id().0;
        switches.clusters += i64::from(node == 0 && life == 1);
        if switches.forgets && life > 1 {
            page::<Store>(fx).0.clear();
        }

        let result = if switches.diverges && node == 1 { switches.clusters } else { 0 };
        let call =
            SystemCall { time: 0, thread: 100, name: "getpid", address: switches.build, result, bytes: 0 };
        let hash = Hash64(switches.build << 32 | result.cast_unsigned());
        fx.note(ProgramNote::SystemCalls { count: 1, hash, observed: Vec::new() }.into());

        let now = fx.now();
        let process = fx.id();
        let state = fx.notebook::<Notebook>();
        state.system_calls.add(process, now, &[call]);
        state.unsupported_calls.insert(if life == 1 { "io_uring_setup" } else { "fallocate" }.into());
        let files = [("libc.so.6", 7), ("server", switches.build)];
        state.files.extend(files.map(|(name, hash)| LoadedFile { name: name.into(), hash: Hash64(hash) }));

        if switches.has_files {
            fx.set_timer(WAKE, SYNC_INTERVAL);
        }
        Box::new(Process { caller: None, can_copy: !switches.refuses_copies })
    }

    fn start_client(&self, caller: Caller, _: u32, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let Switches { host_changes_after, clusters, .. } = *self.switches();
        if host_changes_after.is_some_and(|last| clusters > last) {
            beyond_limit(&format!("cannot read `/etc/table`{}", Death::HOST_CHANGED), fx);
        }
        Box::new(Process { caller: Some(caller), can_copy: true })
    }

    fn may_diverge(&self) -> bool {
        true
    }

    fn shares_starts(&self) -> bool {
        true
    }
}

#[derive(Clone, Default)]
struct Store(BTreeMap<u64, Bytes>);

impl Store {
    fn serve(&mut self, job: Job) -> Reply {
        let Job::Key(call) = job else { panic!("the client has no {}", job.name()) };
        let found = self.0.get(&call.key).cloned();
        if let Action::Put(value) = call.action {
            self.0.insert(call.key, value);
        }
        Reply::Served(Served { values: vec![found], ..Served::default() })
    }
}

const SYNC_INTERVAL: Span = Span::from_millis(200);

/// Reports the sync of one of many files, and the system calls that make a long run costly.
fn sync_file(fx: Fx<'_, '_>) {
    const WORDS: [&str; 8] = ["log", "vote", "state", "index", "table", "lock", "keys", "users"];
    let turn = fx.now().nanos() / SYNC_INTERVAL.nanos();
    let word = |number: u64| WORDS[usize::try_from(number % 8).expect("it is small")];
    let path = format!("/{}/{}", word(turn / 8), word(turn));

    fx.note(ProgramNote::File(FileOperation::new(turn, FileAction::Sync, &path)).into());
    fx.note(ProgramNote::SystemCalls { count: 10 * turn, hash: Hash64(0), observed: Vec::new() }.into());
    fx.set_timer(WAKE, SYNC_INTERVAL);
}

/// A client, or a node that does almost nothing.
#[derive(Clone, Debug)]
struct Process {
    caller: Option<Caller>,
    can_copy: bool,
}

impl ForeignProcess for Process {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        assert!(self.can_copy);
        Box::new(self.clone())
    }

    fn can_copy(&self) -> bool {
        self.can_copy
    }

    fn node(&self) -> Option<&dyn RunningNode> {
        self.caller.is_none().then_some(self)
    }

    fn client_status(&self) -> Option<ClientStatus> {
        self.caller.as_ref().map(Caller::status)
    }

    fn threads(&self) -> Vec<Thread> {
        Vec::new()
    }

    fn on_socket(&mut self, _: SocketId, _: &Event<Message>, _: Fx<'_, '_>) {}

    fn on_wake(&mut self, fx: Fx<'_, '_>) {
        let Some(caller) = &mut self.caller else { return sync_file(fx) };
        let now = fx.now().nanos();

        caller.on_time(now, fx);
        for (number, task) in caller.take_tasks() {
            let reply = page::<Store>(fx).serve(task.job);
            caller.on_output(ClientOutput::Result(number, reply), now, fx);
        }
        if let Some(deadline) = caller.deadline() {
            fx.set_timer(WAKE, Span::from_nanos(deadline.saturating_sub(now).max(1)));
        }
    }

    fn on_sync(&mut self, _: WriteId, _: Result<(), DiskError>, _: Fx<'_, '_>) -> bool {
        true
    }

    fn on_request(&mut self, request: Request, fx: Fx<'_, '_>) {
        if let Some(caller) = &mut self.caller {
            caller.on_request(request, fx.now().nanos(), fx);
            fx.set_timer(WAKE, Span::from_micros(1));
        }
    }
}

impl RunningNode for Process {}
