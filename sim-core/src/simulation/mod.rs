//! The simulation: its settings, and the methods that set it up, drive it and read its results.
//!
//! A simulation has processes, a world and an observer. One step takes the earliest event from the world's
//! queue, advances the time to it, and calls a handler of one process. A handler takes no time. It acts
//! through [`Effects`], which changes the world and adds later events to the queue. Everything that happens
//! becomes a record, which goes into the digest and to the observer.
//!
//! | module | contents |
//! |---|---|
//! | `run.rs` | the event loop, and how processes start and stop |
//! | `world/` | the state outside the processes; its `process/` has [`Process`] and [`Effects`] |
//! | `inject/` | validates and applies faults |
//! | `inspect.rs`, `pending.rs`, `held.rs` | read the state without a record |
//! | `timer_control.rs`, `reseed.rs` | control one timer; continue a run with another seed |

mod held;
mod inject;
pub mod inspect;
mod pending;
mod reseed;
mod run;
mod timer_control;
mod world;

pub use inject::FaultError;
pub use world::{Effects, Label, Process};

use crate::chance::Chance;
use crate::inspect::{DiskStatus, LinkStatus, PendingEvent, Stats, TimerControl};
use crate::panics::catch_panic;
use crate::queue::Key;
use crate::record::MarkKind;
use crate::simulation::world::{SLAB, Scheduled, TAG, World};
use crate::{
    Checkpoint, CrashMode, DiskQuality, Fault, FileId, LinkQuality, MessagePin, Observer, ProcessId, Record,
    TimerId, VirtualTime,
};

/// The initial state of the network and the disks.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub struct Settings {
    /// Latency, loss and other properties of every link ([`Fault::SetQuality`] changes one).
    pub link: LinkQuality,
    /// Latencies of every disk ([`Fault::SetDisk`] changes one).
    pub disk: DiskQuality,
    /// What survives a crash of data that is not durable ([`Fault::SetCrashMode`] changes it for one disk).
    pub crash: CrashMode,
    /// The number of bystanders, such as the clients of a cluster: the last processes are bystanders. A
    /// [`Fault::Partition`] that does not name a bystander leaves it connected to every group. In all other
    /// respects bystanders are ordinary processes.
    pub bystanders: u16,
}

/// The result of [`Simulation::step`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Step {
    /// One event was executed.
    Ran,
    /// No event is scheduled.
    Idle,
}

/// Processes of type `P`, the simulated world that they run in, and an observer of type `O`.
///
/// Everything that happens is a function of the settings, the configurations, the seed, and the calls made to
/// the simulation, in order. A simulation is plain data: a clone continues exactly as the original would, so
/// you can try several continuations of one run.
#[derive(Clone, Debug)]
pub struct Simulation<P: Process, O = ()> {
    pub(crate) world: World<P>,
    pub(crate) processes: Vec<Option<P>>,
    pub(crate) configs: Vec<P::Config>,
    pub(crate) observer: O,
}

/// # Setting up
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Creates a simulation with one process for each of `configs`. [`Self::boot_all`] starts them.
    ///
    /// # Panics
    ///
    /// If there are no processes or more than [`ProcessId::COUNT_MAX`], or more bystanders than processes.
    #[must_use]
    pub fn new(settings: &Settings, configs: Vec<P::Config>, seed: u64, observer: O) -> Self {
        let count = u16::try_from(configs.len()).ok().filter(|n| (1..=ProcessId::COUNT_MAX).contains(n));
        let count = count.expect("a simulation has 1 to 1,024 processes");
        assert!(settings.bystanders <= count, "{} of {count} processes are bystanders", settings.bystanders);
        let world = World::new(settings, seed, count, observer.interest());
        Self { world, processes: configs.iter().map(|_| None).collect(), configs, observer }
    }

    /// Sets the durable contents that a file has when its process next boots. This is not recorded and does
    /// not count as a storage operation.
    ///
    /// # Panics
    ///
    /// If there is no such process or file, or if the process is up.
    pub fn put_file(&mut self, process: ProcessId, file: FileId, bytes: impl Into<Vec<u8>>) {
        assert!(!self.is_up(process), "process {process} is up");
        self.world.disks[process.index()].set_initial(file, bytes.into());
    }

    /// Sets the configuration with which a process boots from now on. This is not recorded.
    ///
    /// # Panics
    ///
    /// If there is no such process.
    pub fn set_config(&mut self, process: ProcessId, config: P::Config) {
        self.configs[process.index()] = config;
    }

    /// Starts every process that is down, in order of their IDs.
    pub fn boot_all(&mut self) {
        for process in ProcessId::all(self.world.count) {
            if !self.is_up(process) {
                self.boot(process);
            }
        }
    }
}

/// # Running
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Executes the next event.
    pub fn step(&mut self) -> Step {
        if self.run(VirtualTime::MAX, |_| true) { Step::Ran } else { Step::Idle }
    }

    /// Executes all events up to and including `until`, and advances the time to it. With
    /// [`VirtualTime::MAX`], runs until there are no more events, and the time remains that of the last one.
    pub fn run_until(&mut self, until: VirtualTime) {
        self.run(until, |_| false);
    }

    /// Executes events up to and including `until`, and calls `stop` after each one. Returns true as soon as
    /// `stop` does. Otherwise returns false, and the time is as after [`Simulation::run_until`].
    pub fn run(&mut self, until: VirtualTime, mut stop: impl FnMut(&Self) -> bool) -> bool {
        loop {
            let outcome = catch_panic(|| {
                while let Some(key) = self.world.queue.peek().filter(|key| key.due() <= until) {
                    self.world.queue.pop();
                    if self.execute(key) && stop(self) {
                        return true;
                    }
                }
                false
            });

            match outcome {
                Ok(true) => return true,
                Ok(false) => {
                    if until < VirtualTime::MAX {
                        self.world.now = self.world.now.max(until);
                    }
                    return false;
                }
                Err(report) => {
                    self.handle_panic(report);
                    if stop(self) {
                        return true;
                    }
                }
            }
        }
    }
}

/// # Injecting faults and sending requests
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Applies a fault, or ends one, now. A fault without effect is allowed, such as crashing a process that
    /// is already down.
    ///
    /// # Errors
    ///
    /// If the fault is invalid. Nothing has changed then.
    pub fn inject(&mut self, fault: &Fault) -> Result<(), FaultError> {
        self.check(fault)?;
        self.apply(fault);
        Ok(())
    }

    /// Returns the number that the next request gets. Its [reply](Observer::observe_reply) has that number.
    #[must_use]
    pub const fn next_request(&self) -> u64 {
        self.world.next_request
    }

    const fn number_request(&mut self) -> u64 {
        self.world.next_request += 1;
        self.world.next_request - 1
    }

    /// Sends a request to a process now. Returns false if the process is down; a paused process handles the
    /// request when it is resumed.
    pub fn request(&mut self, process: ProcessId, request: P::Request) -> bool {
        let number = self.number_request();
        let Some(status) = self.world.status.get(process.index()) else { return false };
        if !status.up {
            return false;
        }
        if status.paused {
            let slot = self.world.store(Scheduled::Request { process, number, request });
            self.world.push_backlog(process, SLAB | slot);
            return true;
        }
        if let Err(report) = catch_panic(|| self.run_request(process, number, request)) {
            self.handle_panic(report);
        }
        true
    }

    /// Schedules a request to a process. The request is lost if the process is down at that time.
    ///
    /// # Panics
    ///
    /// If there is no such process.
    pub fn request_at(&mut self, at: VirtualTime, process: ProcessId, request: P::Request) {
        assert!(process.0 < self.world.count, "there is no process {process}");
        let at = at.max(self.world.now);
        let number = self.number_request();
        let slot = self.world.store(Scheduled::Request { process, number, request });
        self.world.requests += 1;
        // Each request has its own tie-break. Otherwise the slab index, which depends on unrelated events,
        // would order requests that are due at the same time.
        let tie = self.world.chance.tie(process, SLAB | self.world.requests & !TAG, at);
        self.world.queue.push(Key::new(at, tie, SLAB | slot));
    }

    /// Returns the run state, if there is one: a value that all processes share, and that outlasts their
    /// crashes. It is for code that watches or disturbs a protocol from inside its processes. A protocol
    /// itself must not use it. Returns `None` if the run has none of this type.
    #[must_use]
    pub fn notebook<T: 'static>(&self) -> Option<&T> {
        self.world.run_state.get()
    }

    /// Returns the [run state](Self::notebook) to change it. The first call creates it.
    ///
    /// # Panics
    ///
    /// If the run state has another type.
    pub fn notebook_mut<T: Clone + Default + Send + Sync + 'static>(&mut self) -> &mut T {
        self.world.run_state.get_mut()
    }

    /// Adds a [`Record::Marked`] to the run, for example to name the current phase of a test.
    pub fn mark(&mut self, text: impl Into<String>) {
        self.world.emit(&mut self.observer, Record::Marked { text: text.into() });
    }

    /// Adds a [`Record::Declared`]: a note that comes from no process, such as a change of the rules that
    /// observers check. Unlike a call of the observer, it is part of the digest and of traces.
    pub fn declare(&mut self, note: P::Note) {
        self.world.emit(&mut self.observer, Record::Declared { note });
    }

    /// Adds a [`Record::Marked`] whose text is only for readers. The digest includes the record but not its
    /// text, and the text is formatted only if the observer is interested.
    pub fn caption(&mut self, text: impl core::fmt::Display) {
        self.caption_as(MarkKind::Note, text);
    }

    /// Adds a [`Record::Captioned`], or a [`Record::Marked`] for a note. The digest is the same as with
    /// [`Self::caption`], whatever the kind.
    pub fn caption_as(&mut self, kind: MarkKind, text: impl core::fmt::Display) {
        self.world.emit_caption(&mut self.observer, kind, &text);
    }
}

/// # Reading results
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns the current time.
    #[must_use]
    pub fn now(&self) -> VirtualTime {
        self.world.now
    }

    /// Returns the state of a process, or `None` if it is down.
    #[must_use]
    pub fn process(&self, process: ProcessId) -> Option<&P> {
        self.processes.get(process.index())?.as_ref()
    }

    /// Returns whether a process is up. A paused process is up.
    #[must_use]
    pub fn is_up(&self, process: ProcessId) -> bool {
        self.world.status.get(process.index()).is_some_and(|status| status.up)
    }

    /// Returns the observer.
    #[must_use]
    pub fn observer(&self) -> &O {
        &self.observer
    }

    /// Returns the observer for modification. It cannot affect the run.
    pub fn observer_mut(&mut self) -> &mut O {
        &mut self.observer
    }

    /// Ends the simulation and returns the observer.
    #[must_use]
    pub fn into_observer(self) -> O {
        self.observer
    }

    /// Returns counters of events, messages and writes.
    #[must_use]
    pub fn stats(&self) -> &Stats {
        &self.world.stats
    }

    /// Returns the number of records so far.
    #[must_use]
    pub fn records(&self) -> u64 {
        self.world.records
    }

    /// Returns a digest of all records so far. Runs with equal digests are identical.
    #[must_use]
    pub fn digest(&self) -> u64 {
        self.world.digest.value()
    }

    /// Returns the digests at up to 16 earlier points, to find where two runs diverge (see
    /// [`Checkpoints`](crate::Checkpoints)).
    #[doc(hidden)]
    #[must_use]
    pub fn checkpoints(&self) -> &[Checkpoint] {
        self.world.checkpoints.as_slice()
    }

    /// Turns the digest off, so that a benchmark can measure its cost.
    #[doc(hidden)]
    pub fn measure_without_digest(&mut self) {
        self.world.digest_on = false;
    }
}

/// # Inspecting the state
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns every pending event: first the scheduled ones in order of time, then those held back by links,
    /// timers and disks, then those that wait for paused processes.
    #[must_use]
    pub fn pending_events(&self) -> Vec<PendingEvent<P::Facts>> {
        self.world.pending_events()
    }

    /// Returns the state of the link from one process to another.
    ///
    /// # Panics
    ///
    /// If there is no such process.
    #[must_use]
    pub fn link_status(&self, from: ProcessId, to: ProcessId) -> LinkStatus {
        LinkStatus {
            is_open: self.is_open(from, to),
            is_held: self.is_held(from, to),
            held: self.held_on(from, to).collect(),
            quality: self.quality(from, to),
        }
    }

    /// Returns the state of a process's disk.
    ///
    /// # Panics
    ///
    /// If there is no such process.
    #[must_use]
    pub fn disk_status(&self, process: ProcessId) -> DiskStatus {
        DiskStatus {
            quality: self.disk_quality(process),
            crash_mode: self.crash_mode(process),
            bytes: self.disk_bytes(process),
            capacity: self.disk_capacity(process),
            operations: self.storage_operations(process),
            syncs: self.syncs_under_way(process),
            is_stalled: self.is_stalled(process),
            crash_point: self.crash_point(process),
        }
    }

    /// Returns the contents of a file as its process reads it, including data that is not durable yet.
    ///
    /// # Panics
    ///
    /// If there is no such process or file.
    #[must_use]
    pub fn file(&self, process: ProcessId, file: FileId) -> &[u8] {
        &self.world.disks[process.index()].files()[file.index()]
    }

    /// Returns the contents that a file would have after a crash that keeps only durable data. This copies
    /// the disk, so it is meant for tests.
    ///
    /// # Panics
    ///
    /// If there is no such process or file.
    #[must_use]
    pub fn durable_file(&self, process: ProcessId, file: FileId) -> Vec<u8> {
        self.world.durable_files(process).swap_remove(file.index())
    }

    /// Returns a copy of the simulation without its observer, to inspect the current state later.
    #[doc(hidden)]
    #[must_use]
    pub fn unwatched(&self) -> Simulation<P> {
        let mut world = self.world.clone();
        world.interest = Observer::<P::Facts, P::Note>::interest(&());
        Simulation { world, processes: self.processes.clone(), configs: self.configs.clone(), observer: () }
    }
}

/// # Controlling timers, messages and randomness
impl<P: Process, O: Observer<P::Facts, P::Note>> Simulation<P, O> {
    /// Returns the control of a timer, which can fire it early, hold it back or fix its delay.
    ///
    /// # Panics
    ///
    /// If there is no such process or timer.
    pub fn timer(&mut self, process: ProcessId, timer: TimerId) -> TimerControl<'_, P, O> {
        assert!(process.0 < self.world.count, "there is no process {process}");
        TimerControl { simulation: self, index: World::<P>::timer_index(process, timer) }
    }

    /// Fixes the latency of certain messages sent from now on, or drops them. If several pins match a
    /// message, the newest applies. With a `count`, these pins apply to only that many messages in all.
    pub fn pin_messages(&mut self, pins: Vec<MessagePin>, count: Option<u32>) {
        self.world.network.pins.add(pins, count);
    }

    /// Removes every pin of messages ([`Self::pin_messages`]) and timers ([`TimerControl::pin`]).
    pub fn unpin_all(&mut self) {
        self.world.network.pins.clear();
        for timer in &mut self.world.timers {
            timer.pins.clear();
        }
    }

    /// Removes the pins of a process's timers and of the messages that it sends.
    #[doc(hidden)]
    pub fn unpin(&mut self, process: ProcessId) {
        self.world.network.pins.remove_sender(process);
        for timer in self.world.timers_of(process) {
            timer.pins.clear();
        }
    }

    /// Draws all further random decisions from a new seed. Clones of one simulation that are reseeded
    /// differently continue the same past in different ways.
    ///
    /// What has been decided stays: which messages were sent, lost or damaged, and what is on the disks. What
    /// is open is the time of pending events: messages in flight get a new latency from now on, and armed
    /// timers a new delay from the same range, longer than the time that has already passed. Pinned delays
    /// and syncs in progress do not change. A `fifo` link keeps its order, and also its times of arrival if a
    /// pinned message is in flight on it.
    ///
    /// The call is not recorded.
    pub fn reseed(&mut self, seed: u64) {
        self.world.chance = Chance::new(seed);
        self.reschedule_messages();
        for index in 0..self.world.timers.len() {
            self.world.redraw_timer(index);
        }
    }
}
