//! Puts the machine of `seaworthy-linux` into a process of the runner, for any engine.
//!
//! A process has one timer, which is set for the earliest of all that its program waits for. Times are
//! nanoseconds on the program's clock.
//!
//! A program may wake up a thousand times a second only to sleep again. Few of those idle wake-ups count as
//! events. If the machine [hides](Machine::hide_idle_wake_ups) them, the others have no record either.

use crate::state::{Phase, state};
use crate::verdict::{Exemption, Incident, Ruling, Status, rule};
use seaworthy_linux::{Clock, FileRecord, Files, Host, Notebook, Sockets};
use seaworthy_record::record::timers::WAKE;
use seaworthy_record::record::{FileOperation, Note, ProgramNote};
use seaworthy_runner::adapter::program::{self, Fx, die, page};
use seaworthy_runner::adapter::{AnyProcess, LOG};
use sim_core::program::{Death, Stalls};
use sim_core::{DeathKind, Span, VirtualTime};

/// The purpose of the draw for a step.
const RANDOM: u32 = 19;

/// The first wake-ups in a row without any output count as events, and then one in `IDLE_ONE_IN`. If all
/// counted, a program that polls would reach the limit of a run, and get few runs in a shrink.
const IDLE_COUNTED: u64 = 2;
const IDLE_ONE_IN: u64 = 16;

/// The [`Host`] of every program in a run. It turns what a machine reports into the records of its process.
#[derive(Clone, Debug)]
pub struct MachineHost;

impl Host for MachineHost {
    type Process = AnyProcess;

    fn record(record: FileRecord, fx: Fx<'_, '_>) {
        let note = match record {
            FileRecord::Began(operation) => {
                program::visit_site(&operation, fx);
                ProgramNote::File(FileOperation { crash: fx.next_crash_point(), ..operation })
            }
            FileRecord::Failed(operation) => {
                let process = fx.id();
                if let Some(node) = state(fx).nodes.get_mut(process.index()) {
                    node.disk_errors += 1;
                }
                ProgramNote::FileFailed(operation)
            }
            FileRecord::Unsynced(operations) => ProgramNote::Unsynced(operations),
            FileRecord::WrittenBack(path) => return fx.notebook::<program::Notebook>().note_write_back(path),
        };
        fx.note(note.into());
    }

    fn awaits_stall_site(fx: Fx<'_, '_>) -> bool {
        let node = fx.id();
        fx.notebook::<program::Notebook>().awaits_stall_site(node)
    }

    fn stalls_before(operations: &[FileOperation], fx: Fx<'_, '_>) -> bool {
        let node = fx.id();
        fx.notebook::<program::Notebook>().stalls_before(node, operations)
    }

    fn notebook<'a>(fx: Fx<'a, '_>) -> &'a mut Notebook {
        page(fx)
    }
}

/// The files, the sockets, the clocks and the timer of a running program. An engine can keep a `T` with each
/// connection.
#[derive(Clone, Debug)]
pub struct Machine<T = ()> {
    /// Its files.
    pub files: Files<MachineHost>,
    /// Its connections.
    pub sockets: Sockets<MachineHost, T>,
    clock: Clock,
    /// How far a fault had put its time of day off at the last reading of that clock.
    wall_clock_error: i64,
    /// The number of steps at the last reading of that clock.
    steps: u64,
    /// The number of its wake-ups since the program was last active.
    idle_wake_ups: u64,
    /// The time for which [`WAKE`] is set.
    wake: Option<u64>,
    hides_wake_ups: bool,
    /// Whether the program runs for a wake-up that has no record so far.
    is_in_hidden_wake_up: bool,
    /// When it has first stored data again, after this many [excuses](Files::excuses) of its disk.
    recovery: Option<(VirtualTime, u64)>,
}

impl<T> Machine<T> {
    /// Mounts the disk and starts the clocks. Also returns whether the disk is new.
    pub fn start(has_strict_files: bool, life: u32, fx: Fx<'_, '_>) -> (Self, bool) {
        stalls(fx).note_start();
        let (files, is_new_disk) = Files::mount(LOG, has_strict_files, fx);
        let machine = Self {
            files,
            sockets: Sockets::default(),
            clock: Clock::start::<MachineHost>(life, fx),
            wall_clock_error: 0,
            steps: 0,
            idle_wake_ups: 0,
            wake: None,
            hides_wake_ups: false,
            is_in_hidden_wake_up: false,
            recovery: None,
        };
        (machine, is_new_disk)
    }

    /// Gives a program that has not run yet an empty disk.
    pub(crate) fn renew_disk(&mut self, fx: Fx<'_, '_>) {
        fx.discard_tree();
        self.files = Files::mount(LOG, false, fx).0;
    }

    /// Returns the time at which its clock was last read.
    #[must_use]
    pub const fn now(&self) -> u64 {
        self.clock.now()
    }

    /// Returns what its wall clock adds to that, apart from the date.
    #[must_use]
    pub const fn wall_offset(&self) -> u64 {
        self.clock.wall_offset().saturating_add_signed(self.wall_clock_error)
    }

    /// Sets its clock from that of the process, and returns its time.
    pub fn read_clock(&mut self, fx: Fx<'_, '_>) -> u64 {
        let id = fx.id();
        let errors = &fx.notebook::<program::Notebook>().wall_clock_errors;
        self.wall_clock_error = errors.get(&id).copied().unwrap_or(0);

        let before = self.clock.now();
        let now = self.clock.read(fx);
        if now > before {
            self.steps = 0;
        }
        now
    }

    /// Sets its clock ahead, without any time passing in the simulation.
    pub const fn skip(&mut self, nanos: u64) {
        self.clock.skip(nanos);
        self.wake = None;
    }

    /// Draws the source of all randomness in the program's next step.
    pub fn draw_step(&mut self, fx: Fx<'_, '_>) -> u64 {
        // Keyed by the time, so that the program draws the same after an earlier event is removed.
        let random = fx.draw(RANDOM, self.now() ^ self.steps.reverse_bits(), u64::MAX);
        self.steps += 1;
        random
    }

    /// Sets the timer of the process for a time, or cancels it.
    pub fn set_wake(&mut self, next: Option<u64>, fx: Fx<'_, '_>) {
        if next == self.wake {
            return;
        }

        self.wake = next;
        match next.map(|next| Span::from_nanos(next.saturating_sub(self.now()).max(1))) {
            Some(delay) if self.hides_wake_ups => fx.set_quiet_timer(WAKE, delay),
            Some(delay) => fx.set_timer(WAKE, delay),
            None => fx.cancel_timer(WAKE),
        }
    }

    /// Leaves most idle wake-ups out of the records. The engine must then call [`Self::show_wake_up`] before
    /// each record, and [`Self::end_hidden_wake_up`] after each step.
    pub const fn hide_idle_wake_ups(&mut self) {
        self.hides_wake_ups = true;
    }

    /// Notes that the timer of the process has fired.
    pub fn note_wake(&mut self, fx: Fx<'_, '_>) {
        self.idle_wake_ups += 1;
        self.wake = None;
        self.is_in_hidden_wake_up = self.hides_wake_ups;
        if self.counts_wake_up() {
            self.show_wake_up(fx);
        }
    }

    /// Records the current wake-up, if it is hidden so far.
    pub fn show_wake_up(&mut self, fx: Fx<'_, '_>) {
        if self.end_hidden_wake_up() {
            fx.record_timer(WAKE);
        }
    }

    /// Returns whether the program has run for a wake-up that stays without a record.
    pub const fn end_hidden_wake_up(&mut self) -> bool {
        core::mem::replace(&mut self.is_in_hidden_wake_up, false)
    }

    const fn counts_wake_up(&self) -> bool {
        self.idle_wake_ups <= IDLE_COUNTED || self.idle_wake_ups.is_multiple_of(IDLE_ONE_IN)
    }

    /// Notes that the program has got or done something besides a wake-up.
    pub const fn note_activity(&mut self) {
        self.idle_wake_ups = 0;
    }

    /// Leaves most idle wake-ups out of the events of the run. Call it at the end of a wake-up.
    pub const fn discount_idle_wake_up(&self, fx: Fx<'_, '_>) {
        if !self.counts_wake_up() {
            fx.count_as_poll();
        }
    }

    /// Notes that a sync has succeeded. That counts only while no thread is stalled, because the stalled one
    /// may have got an error that it has not acted on yet.
    pub(crate) fn note_sync(&mut self, fx: Fx<'_, '_>) {
        if !self.files.has_stored_again() || self.stored_again_at().is_some() {
            return;
        }

        let now = fx.now();
        if !stalls(fx).has_stalled_thread(now.nanos()) {
            self.recovery = Some((now, self.files.excuses()));
        }
    }

    /// Returns when the program first stored data after its last disk error.
    fn stored_again_at(&self) -> Option<VirtualTime> {
        let (time, excuses) = self.recovery?;
        (excuses == self.files.excuses()).then_some(time)
    }

    /// Returns the exemptions that its disk gives the program. An error or a lack of space counts until the
    /// program has both stored data and served a new write: a storage engine may keep its error until the
    /// next write, and serve reads until then.
    pub(crate) fn exemptions(&self, fx: Fx<'_, '_>) -> Vec<Exemption> {
        let id = fx.id();
        let has_damage = fx.tree().is_damaged();
        let cluster = state(fx);
        let is_damaged = has_damage || cluster.nodes.get(id.index()).is_some_and(|node| node.is_damaged);
        let has_served = |time| cluster.clients.served.has_written_since(id, time);

        let mut exemptions = Vec::from_iter(is_damaged.then_some(Exemption::Damaged));
        if self.files.excuses_exit() && !self.stored_again_at().is_some_and(has_served) {
            exemptions.push(if self.files.has_failed() { Exemption::DiskError } else { Exemption::LowSpace });
        }
        exemptions
    }

    /// Names the fault behind those exemptions.
    pub(crate) const fn disk_fault(&self) -> &'static str {
        match (self.files.has_failed(), self.files.excuses_exit()) {
            (true, _) => "an error of its disk",
            (false, true) => "its disk had shown little free space",
            (false, false) => "damage to its files",
        }
    }

    /// Ends the process after the program of a library has ended. That is a failure, unless its disk excuses
    /// it. A server reports to [its node](crate::ServerNode::on_end).
    pub fn on_death(&self, death: Death, fx: Fx<'_, '_>) {
        let status = Status { exemptions: self.exemptions(fx), no_verdict_reasons: Vec::new() };
        match rule(incident_of(death.kind), Phase::Serving, &status) {
            Ruling::Warn(_) => self.stop_after_disk_fault(&death, fx),
            _ => die(death, fx),
        }
    }

    pub(crate) fn stop_after_disk_fault(&self, death: &Death, fx: Fx<'_, '_>) {
        let what = format!("the program ended after {}: {}", self.disk_fault(), death.message);
        fx.note(Note::StorageFailed { what: what.into() });
        fx.keep_machine_running();
        fx.stop();
    }
}

/// Returns what a death of this kind is, if nothing else is known about it.
pub(crate) const fn incident_of(kind: DeathKind) -> Incident {
    match kind {
        DeathKind::Unsupported => Incident::Limit,
        DeathKind::Exit => Incident::Exit,
        DeathKind::Panic => Incident::Panic,
        _ => Incident::Crash,
    }
}

/// Returns the stalls that are still to come in the current process.
pub fn stalls<'a>(fx: Fx<'a, '_>) -> &'a mut Stalls {
    let id = fx.id();
    let true_time = fx.now().nanos();
    let stalls = fx.notebook::<program::Notebook>().stalls(id);
    stalls.set_time(true_time);
    stalls
}
