//! Drives machines through typed calls, in the smallest process that can contain one.

mod clock;
mod crashes;
mod files;
mod losses;
mod sockets;

use crate::{
    Access, Clock, Errno, FileAnswer, FileCall, FileRecord, FileResult, Files, Flags, Handle, Host, Notebook,
    Query, SocketAnswer, SocketCall, SocketEvent, Sockets, SyncCall, Update,
};
use sim_core::program::WantedFile;
use sim_core::tcp::{Event, Header, SocketId};
use sim_core::{
    CrashKeeps, CrashMode, Digest, DiskError, DiskView, Effects, Encode, Fault, FileId, Label, Observer,
    Process, ProcessId, Record, Settings, Simulation, Span, Stamp, WriteId,
};

const FIRST: ProcessId = ProcessId(0);
const SECOND: ProcessId = ProcessId(1);

/// The number by which every call waits for its sync.
const WAITER: u64 = 7;

/// The epoch of every sync.
const EPOCH: u64 = 0;

/// The time of every update.
const TIME: i64 = 1_000;

#[derive(Clone, Debug)]
struct TestHost;

impl Host for TestHost {
    type Process = Machine;

    fn record(record: FileRecord, fx: &mut Effects<'_, Machine>) {
        fx.note(Note(record));
    }

    fn notebook<'a>(fx: &'a mut Effects<'_, Machine>) -> &'a mut Notebook {
        fx.notebook()
    }
}

#[derive(Clone, Debug)]
struct Note(FileRecord);

impl Encode for Note {
    fn encode(&self, digest: &mut Digest) {
        digest.text(&format!("{:?}", self.0));
    }
}

#[derive(Clone, Debug)]
enum Call {
    File(Handle, FileCall<'static>),
    Socket(u64, SocketCall<'static>),
    ReadClock,
    Skip(u64),
    SetLimit(u64),
    WriteBackAfter(Span),
    PrintEvent { is_commit: bool },
    TakeWanted,
}

/// A process that makes the calls of a test, and keeps their results.
#[derive(Clone, Debug)]
struct Machine {
    files: Files<TestHost>,
    sockets: Sockets<TestHost>,
    clock: Clock,
    file_result: Option<FileResult>,
    socket_result: Option<Result<SocketAnswer, Errno>>,
    /// The events of its sockets except `Data`, and the bytes of those.
    events: Vec<(u64, SocketEvent<'static>)>,
    received: Vec<u8>,
    wanted: Vec<WantedFile>,
}

impl Machine {
    fn end_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: &mut Effects<'_, Self>) {
        let (waiter, result) = self.files.end_sync(sync, result, fx).unwrap();
        assert_eq!(waiter, WAITER);
        self.file_result = Some(result);
    }
}

impl Process for Machine {
    /// Whether its files are strict.
    type Config = bool;
    /// The epoch of a segment.
    type Message = u64;
    type Facts = u64;
    type Note = Note;
    type Request = Call;
    const FILES: &'static [&'static str] = &["disk"];
    const KINDS: &'static [&'static str] = &["Segment"];

    fn label(epoch: &u64) -> Label {
        Label { kind: 0, epoch: *epoch, bytes: 0 }
    }

    fn facts(epoch: &u64) -> u64 {
        *epoch
    }

    fn segment(header: Header, _: Option<&u64>) -> u64 {
        header.epoch
    }

    fn is_segment(_: &u64) -> bool {
        true
    }

    fn boot(_: ProcessId, life: u32, is_strict: &bool, _: &DiskView<'_>, fx: &mut Effects<'_, Self>) -> Self {
        let (files, is_new) = Files::mount(FileId(0), *is_strict, fx);
        assert_eq!(is_new, life == 1);
        Files::<TestHost>::track_losses(fx);
        Files::<TestHost>::report_crash(fx);
        Self {
            files,
            sockets: Sockets::default(),
            clock: Clock::start::<TestHost>(life, fx),
            file_result: None,
            socket_result: None,
            events: Vec::new(),
            received: Vec::new(),
            wanted: Vec::new(),
        }
    }

    fn on_message(&mut self, _: ProcessId, _: u64, _: &mut Effects<'_, Self>) {
        unreachable!("every message is a segment");
    }

    fn on_request(&mut self, call: Call, fx: &mut Effects<'_, Self>) {
        match call {
            Call::File(handle, call) => self.file_result = self.files.call(WAITER, handle, call, EPOCH, fx),
            Call::Socket(number, call) => self.socket_result = Some(self.sockets.call(number, call, fx)),
            Call::ReadClock => _ = self.clock.read(fx),
            Call::SetLimit(bytes) => fx.set_tree_limit(bytes),
            Call::WriteBackAfter(age) => fx.write_back_after(age),
            Call::PrintEvent { is_commit } => TestHost::notebook(fx).note_event(FIRST, is_commit),
            Call::TakeWanted => self.wanted = Files::<TestHost>::take_wanted(fx),
            Call::Skip(nanos) => self.clock.skip(nanos),
        }
    }

    fn on_durable(&mut self, sync: WriteId, fx: &mut Effects<'_, Self>) {
        self.end_sync(sync, Ok(()), fx);
    }

    fn on_write_failed(&mut self, sync: WriteId, error: DiskError, fx: &mut Effects<'_, Self>) {
        self.end_sync(sync, Err(error), fx);
    }

    fn on_socket(&mut self, id: SocketId, event: Event<u64>, _: &mut Effects<'_, Self>) {
        let Some((number, event)) = self.sockets.on_event(id, &event) else { return };
        let event = match event {
            SocketEvent::Data(bytes) => return self.received.extend(bytes),
            SocketEvent::Incoming { local, remote } => SocketEvent::Incoming { local, remote },
            SocketEvent::Connected => SocketEvent::Connected,
            SocketEvent::WindowUpdate(bytes) => SocketEvent::WindowUpdate(bytes),
            SocketEvent::Ended => SocketEvent::Ended,
            SocketEvent::Failed(errno) => SocketEvent::Failed(errno),
        };
        self.events.push((number, event));
    }
}

#[derive(Clone, Debug, Default)]
struct FileRecords(Vec<FileRecord>);

impl Observer<u64, Note> for FileRecords {
    fn observe(&mut self, _: Stamp, record: &Record<u64, Note>) {
        if let Record::Noted { note, .. } = record {
            self.0.push(note.0.clone());
        }
    }
}

/// Two machines. File calls go to the first.
#[derive(Clone)]
struct World {
    sim: Simulation<Machine, FileRecords>,
}

impl World {
    /// Returns a world in which a crash loses all that is not durable.
    fn new() -> Self {
        Self::with(1, CrashKeeps::Nothing, false)
    }

    fn with(seed: u64, kept: CrashKeeps, is_strict: bool) -> Self {
        let settings = Settings { crash: CrashMode { kept, ..CrashMode::default() }, ..Settings::default() };
        let mut sim = Simulation::new(&settings, vec![is_strict; 2], seed, FileRecords::default());
        sim.boot_all();
        Self { sim }
    }

    fn machine(&self, process: ProcessId) -> &Machine {
        self.sim.process(process).unwrap()
    }

    fn records(&self) -> &[FileRecord] {
        &self.sim.observer().0
    }

    fn inject(&mut self, fault: Fault) {
        self.sim.inject(&fault).unwrap();
    }

    fn crash_and_restart(&mut self) {
        self.inject(Fault::Crash { process: FIRST });
        self.inject(Fault::Restart { process: FIRST });
    }

    /// Lets a second pass, in which every sync ends and every segment arrives.
    fn settle(&mut self) {
        self.sim.run_until(self.sim.now().after(Span::from_secs(1)));
    }

    /// Makes a file call, and returns its result unless it waits.
    fn begin(&mut self, handle: Handle, call: FileCall<'static>) -> Option<FileResult> {
        assert!(self.sim.request(FIRST, Call::File(handle, call)));
        self.machine(FIRST).file_result.clone()
    }

    fn call(&mut self, handle: Handle, call: FileCall<'static>) -> FileResult {
        self.begin(handle, call).unwrap_or_else(|| {
            self.settle();
            self.machine(FIRST).file_result.clone().unwrap()
        })
    }

    fn query(&mut self, handle: Handle, query: Query<'static>) -> FileResult {
        self.call(handle, FileCall::Query(query))
    }

    fn update(&mut self, handle: Handle, update: Update<'static>) -> FileResult {
        self.call(handle, FileCall::Update(update, TIME))
    }

    fn sync(&mut self, handle: Handle) -> FileResult {
        self.call(handle, FileCall::Sync(SyncCall::File))
    }

    fn open(&mut self, path: &'static str, flags: Flags) -> Result<Handle, Errno> {
        match self.update(Handle::ROOT, Update::Open { path: path.as_bytes(), flags, mode: 0o644 })? {
            FileAnswer::Opened { handle, .. } => Ok(handle),
            other => panic!("`Open` returns {other:?}"),
        }
    }

    fn create(&mut self, path: &'static str) -> Handle {
        self.open(path, Flags { creates: true, ..read_write() }).unwrap()
    }

    fn write(&mut self, handle: Handle, bytes: &'static [u8]) -> FileResult {
        self.update(handle, Update::Write { offset: None, flags: read_write(), bytes })
    }

    fn contents(&mut self, path: &'static str) -> FileResult {
        let handle = self.open(path, Flags::default())?;
        self.query(handle, Query::Read { offset: None, count: u64::MAX })
    }

    /// Makes a socket call, and waits for what follows from it.
    fn socket(
        &mut self,
        process: ProcessId,
        number: u64,
        call: SocketCall<'static>,
    ) -> Result<SocketAnswer, Errno> {
        assert!(self.sim.request(process, Call::Socket(number, call)));
        self.settle();
        self.machine(process).socket_result.unwrap()
    }
}

fn read_write() -> Flags {
    Flags { access: Access::ReadWrite, ..Flags::default() }
}

fn bytes(text: &str) -> FileAnswer {
    FileAnswer::Bytes(text.into())
}

/// Uses files, sockets and a crash, and returns the digest and the contents of a file after the crash.
fn finish(mut world: World) -> (u64, FileResult) {
    let log = world.create("log");
    world.write(log, b"durable").unwrap();
    world.sync(log).unwrap();
    for _ in 0..8 {
        world.write(log, b", pending").unwrap();
    }
    world.socket(FIRST, sockets::CLIENT, SocketCall::Send(&[1; 20_000])).unwrap();

    world.crash_and_restart();
    let contents = world.contents("log");
    (world.sim.digest(), contents)
}

#[test]
fn a_seed_gives_the_same_run_twice_and_so_does_a_copy() {
    let start = |seed| {
        let mut world = World::with(seed, CrashKeeps::Any, false);
        world.connect();
        world
    };

    for seed in 0..10 {
        let world = start(seed);
        let first = finish(world.clone());
        assert_eq!(finish(world), first);
        assert_eq!(finish(start(seed)), first);
        assert_ne!(finish(start(seed + 1)).0, first.0);
    }
}
