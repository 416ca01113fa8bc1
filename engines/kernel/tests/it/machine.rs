//! The smallest process of a simulation that can contain a kernel.

use seaworthy_kernel::{Boot, BusyWaits, Kernel, Report, Setup, Step, World};
use seaworthy_linux::{
    Clock, Datagram, Errno, FileCall, FileRecord, FileResult, Files, Handle, Host, Notebook, SocketAnswer,
    SocketCall, Sockets,
};
use sim_core::program::{Death, Frame, Stall, Stalls};
use sim_core::tcp::{Event, Header, SocketId};
use sim_core::{
    Digest, DiskError, DiskView, Effects, FileId, Label, Process, ProcessId, Span, TimerId, VirtualTime,
    WriteId,
};
use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

const WAKE: TimerId = TimerId(0);
const RANDOM: u32 = 19;

/// What outlasts the programs of a run.
#[derive(Clone, Default)]
pub(crate) struct Notes {
    pub(crate) waits: BusyWaits,
    /// Makes the run again, without the requests of the test.
    pub(crate) repeat: Option<Arc<dyn Fn(BusyWaits) + Send + Sync>>,
    linux: Notebook,
    boots: BTreeMap<ProcessId, Boot>,
}

#[derive(Clone, Debug)]
struct TestHost;

impl Host for TestHost {
    type Process = Machine;

    fn record(_: FileRecord, _: &mut Effects<'_, Machine>) {}

    fn notebook<'a>(fx: &'a mut Effects<'_, Machine>) -> &'a mut Notebook {
        &mut fx.notebook::<Notes>().linux
    }
}

/// What a test can ask of a machine.
#[derive(Clone, Debug)]
#[expect(clippy::large_enum_variant, reason = "a test makes few requests")]
pub(crate) enum Request {
    Terminate,
    Input(Vec<u8>),
    Stalls(Stalls),
    EndStalls,
    LogCalls,
}

/// What travels between machines.
#[derive(Clone, Debug)]
pub(crate) enum Message {
    /// A segment of TCP with this epoch.
    Segment(u64),
    Datagram(Datagram),
}

/// What a machine has done since it started.
#[derive(Clone, Debug, Default)]
pub(crate) struct Log {
    pub(crate) lines: Vec<String>,
    pub(crate) unsupported: BTreeSet<String>,
    pub(crate) stalled: Vec<Stall>,
    /// The instant of each of those.
    pub(crate) stalled_at: Vec<VirtualTime>,
    pub(crate) calls: u64,
    /// How often it has had the run repeated.
    pub(crate) repetitions: u32,
    /// The line of each call since [`Request::LogCalls`].
    pub(crate) call_lines: Vec<String>,
    /// A hash of all calls and lines.
    pub(crate) digest: Digest,
    pub(crate) death: Option<Death>,
}

#[derive(Clone, Debug)]
struct Parts {
    files: Files<TestHost>,
    sockets: Sockets<TestHost>,
    clock: Clock,
    stalls: Stalls,
    steps: u64,
    logs_calls: bool,
    log: Log,
}

impl Parts {
    fn step(&mut self, fx: &Effects<'_, Machine>) -> Step {
        self.steps += 1;
        self.stalls.set_time(fx.now().nanos());
        let random = fx.draw(RANDOM, self.steps, u64::MAX);
        Step { now: self.clock.read(fx), wall_offset: self.clock.wall_offset(), random }
    }
}

struct TestWorld<'a, 'w> {
    parts: &'a mut Parts,
    fx: &'a mut Effects<'w, Machine>,
}

impl World for TestWorld<'_, '_> {
    fn file(&mut self, waiter: u64, handle: Handle, call: FileCall<'_>) -> Option<FileResult> {
        self.parts.files.call(waiter, handle, call, 0, self.fx)
    }

    fn set_place(&mut self, at: Option<Frame>) {
        self.parts.files.at = at;
    }

    fn socket(&mut self, number: u64, call: SocketCall<'_>) -> Result<SocketAnswer, Errno> {
        self.parts.sockets.call(number, call, self.fx)
    }

    fn send_datagram(&mut self, datagram: Datagram) -> Result<(), Errno> {
        datagram.send::<TestHost>(Message::Datagram, self.fx)
    }

    fn stalls(&mut self) -> &mut Stalls {
        &mut self.parts.stalls
    }

    fn busy_waits(&mut self) -> Option<&mut BusyWaits> {
        Some(&mut self.fx.notebook::<Notes>().waits)
    }

    fn repeat(&mut self, waits: BusyWaits) {
        self.parts.log.repetitions += 1;
        self.fx.notebook::<Notes>().repeat.as_ref().expect("`start` has set it")(waits);
    }

    fn logs_calls(&self) -> bool {
        self.parts.logs_calls || std::env::var_os("SEAWORTHY_CALLS").is_some()
    }

    #[expect(clippy::print_stderr, reason = "`SEAWORTHY_CALLS=1` shows the calls of a test that fails")]
    fn log_call(&mut self, time: u64, line: &str) {
        if self.parts.logs_calls {
            self.parts.log.call_lines.push(line.into());
        } else {
            eprintln!("{time} {line}");
        }
    }

    fn report(&mut self, report: Report<'_>) {
        let log = &mut self.parts.log;
        match report {
            Report::Called(call) => {
                log.calls += 1;
                log.digest.pair(call.time, call.address);
                log.digest.pair(call.thread.cast_unsigned().into(), call.result.cast_unsigned());
            }
            Report::Printed(_, line) => {
                log.digest.bytes(line);
                log.lines.push(String::from_utf8_lossy(line).into_owned());
            }
            Report::Asserted { bytes, .. } => log.digest.bytes(bytes),
            Report::Refused(what) => drop(log.unsupported.insert(what.into())),
            Report::Stalled(stall) => {
                log.stalled.push(stall);
                log.stalled_at.push(self.fx.now());
            }
            Report::Killed => {
                self.fx.keep_machine_running();
                self.fx.stop();
            }
            Report::Used { .. } | Report::Continued(_) | Report::Stack(_) | Report::ChildFailed { .. } => {}
        }
    }

    fn has_stopped(&self) -> bool {
        self.fx.has_stopped()
    }
}

/// A machine that stays up after its program has ended, so that a test can read its log.
#[derive(Clone, Debug)]
pub(crate) struct Machine {
    pub(crate) kernel: Option<Kernel>,
    parts: Parts,
}

impl Machine {
    pub(crate) const fn log(&self) -> &Log {
        &self.parts.log
    }

    /// Tells the kernel something, and lets it run.
    fn run(&mut self, fx: &mut Effects<'_, Self>, tell: impl FnOnce(&mut Kernel)) {
        let Some(kernel) = &mut self.kernel else { return };
        tell(kernel);

        let step = self.parts.step(fx);
        let result = kernel.run(step, &mut TestWorld { parts: &mut self.parts, fx });
        let id = fx.id();
        fx.notebook::<Notes>().boots.insert(id, kernel.current_boot());
        match result {
            Ok(Some(time)) => fx.set_timer(WAKE, Span::from_nanos(time - step.now)),
            Ok(None) => fx.cancel_timer(WAKE),
            Err(death) => {
                self.parts.log.death = Some(death);
                self.kernel = None;
            }
        }
    }

    fn end_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: &mut Effects<'_, Self>) {
        if let Some((waiter, result)) = self.parts.files.end_sync(sync, result, fx) {
            self.run(fx, |kernel| kernel.on_sync(waiter, result));
        }
    }
}

impl Process for Machine {
    type Config = Arc<Setup>;
    type Message = Message;
    type Facts = u64;
    type Note = ();
    type Request = Request;
    const FILES: &'static [&'static str] = &["disk"];
    const KINDS: &'static [&'static str] = &["Segment", "Datagram"];
    const TIMERS: &'static [&'static str] = &["wake"];

    fn label(message: &Message) -> Label {
        match message {
            Message::Segment(epoch) => Label { kind: 0, epoch: *epoch, bytes: 0 },
            Message::Datagram(_) => Label { kind: 1, epoch: 0, bytes: 0 },
        }
    }

    fn facts(message: &Message) -> u64 {
        Self::label(message).epoch
    }

    fn segment(header: Header, _: Option<&Message>) -> Message {
        Message::Segment(header.epoch)
    }

    fn is_segment(message: &Message) -> bool {
        matches!(message, Message::Segment(_))
    }

    fn boot(
        id: ProcessId,
        life: u32,
        setup: &Arc<Setup>,
        _: &DiskView<'_>,
        fx: &mut Effects<'_, Self>,
    ) -> Self {
        let mut parts = Parts {
            files: Files::mount(FileId(0), false, fx).0,
            sockets: Sockets::default(),
            clock: Clock::start::<TestHost>(life, fx),
            stalls: Stalls::default(),
            steps: u64::from(life) << 32,
            logs_calls: false,
            log: Log::default(),
        };

        let step = parts.step(fx);
        let last = fx.notebook::<Notes>().boots.get(&id).cloned();
        let booted = Kernel::boot(setup.clone(), last, step, &mut TestWorld { parts: &mut parts, fx });
        parts.log.death = booted.as_ref().err().cloned();
        fx.set_timer(WAKE, Span::from_micros(1));
        Self { kernel: booted.ok(), parts }
    }

    fn on_message(&mut self, _: ProcessId, message: Message, fx: &mut Effects<'_, Self>) {
        if let Message::Datagram(datagram) = message {
            self.run(fx, |kernel| kernel.on_datagram(&datagram));
        }
    }

    fn on_timer(&mut self, _: TimerId, fx: &mut Effects<'_, Self>) {
        self.run(fx, |_| {});
    }

    fn on_request(&mut self, request: Request, fx: &mut Effects<'_, Self>) {
        match request {
            Request::Terminate => self.run(fx, Kernel::terminate),
            Request::Input(bytes) => self.run(fx, |kernel| kernel.add_input(&bytes)),
            Request::Stalls(stalls) => self.parts.stalls = stalls,
            Request::LogCalls => self.parts.logs_calls = true,
            Request::EndStalls => self.run(fx, |kernel| assert!(kernel.end_stalls())),
        }
    }

    fn on_durable(&mut self, sync: WriteId, fx: &mut Effects<'_, Self>) {
        self.end_sync(sync, Ok(()), fx);
    }

    fn on_write_failed(&mut self, sync: WriteId, error: DiskError, fx: &mut Effects<'_, Self>) {
        self.end_sync(sync, Err(error), fx);
    }

    fn on_socket(&mut self, id: SocketId, event: Event<Message>, fx: &mut Effects<'_, Self>) {
        if let Some((number, event)) = self.parts.sockets.on_event(id, &event) {
            self.run(fx, |kernel| kernel.on_socket(number, event));
        }
    }
}
