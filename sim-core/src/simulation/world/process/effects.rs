//! What a process can do: the only way in which a protocol affects the simulated world.

use crate::disk::WriteKind;
use crate::disk::tree::{Attributes, Change, Coverage, Entry, ErrorCursor, Inode, Tree};
use crate::record::Capture;
use crate::simulation::world::{DynObserver, MOUNTED, World};
use crate::{
    CrashPoint, DiskError, FileId, Latency, LocalTime, OperationFault, Process, ProcessId, Record, Reply,
    Span, TimerId, VirtualTime, WriteId,
};

/// What a process can do while it handles an event: send messages, write files, set timers. Each call takes
/// effect at once.
///
/// After the process has stopped, by [`Self::stop`] or at a crash point
/// ([`Fault::CrashAt`](crate::Fault::CrashAt)), the rest of its handler still runs, but has no effect.
pub struct Effects<'a, P: Process> {
    pub(crate) world: &'a mut World<P>,
    pub(crate) observer: DynObserver<'a, P>,
    pub(crate) process: ProcessId,
}

/// # Messages
impl<P: Process> Effects<'_, P> {
    /// Returns the ID of this process.
    #[must_use]
    pub fn id(&self) -> ProcessId {
        self.process
    }

    /// Returns the number of processes.
    #[must_use]
    pub fn process_count(&self) -> u16 {
        self.world.count
    }

    /// Sends a message. The link decides whether and when it arrives.
    ///
    /// # Panics
    ///
    /// If `to` is this process or does not exist.
    #[inline(always)]
    pub fn send(&mut self, to: ProcessId, message: P::Message) {
        self.world.send(self.observer, self.process, to, message);
    }

    /// Sends a copy of a message to every other process, in order of their IDs.
    pub fn broadcast(&mut self, message: &P::Message) {
        for to in ProcessId::all(self.world.count) {
            if to != self.process {
                self.send(to, message.clone());
            }
        }
    }
}

/// # Timers and clocks
impl<P: Process> Effects<'_, P> {
    /// Sets a timer to a fixed delay, measured by this process's clock.
    pub fn set_timer(&mut self, timer: TimerId, delay: Span) {
        self.set_random_timer(timer, delay, delay, 0);
    }

    /// Sets a timer to a random delay from `min` to `max`, both included, measured by this process's clock.
    /// `epoch` is the protocol's current phase, as in [`Label::epoch`](crate::Label::epoch).
    pub fn set_random_timer(&mut self, timer: TimerId, min: Span, max: Span, epoch: u64) {
        self.world.set_random_timer(self.observer, self.process, timer, min, max, epoch);
    }

    /// Sets a timer as [`Self::set_timer`] does, but no record shows that it is set or fires, and no pin
    /// applies. Its handler must call [`Self::record_timer`] before it does anything that has a record.
    pub fn set_quiet_timer(&mut self, timer: TimerId, delay: Span) {
        self.world.set_quiet_timer(self.process, timer, delay);
    }

    /// Records that a quiet timer has fired.
    pub fn record_timer(&mut self, timer: TimerId) {
        self.world.emit(self.observer, Record::TimerFired { process: self.process, timer });
    }

    /// Restarts a timer with the delay that it had last.
    #[inline]
    pub fn rearm_timer(&mut self, timer: TimerId) {
        self.world.rearm_timer(self.process, timer);
    }

    /// Cancels a timer.
    #[inline]
    pub fn cancel_timer(&mut self, timer: TimerId) {
        let index = World::<P>::timer_index(self.process, timer);
        self.world.timers[index].armed = false;
    }

    /// Returns a process to which a link of this one has broken and works again, once for each break. Only a
    /// link that [keeps its order](crate::Simulation::keep_order) breaks: when it loses a message, or its
    /// receiver crashes.
    #[inline]
    pub fn take_reconnected(&mut self) -> Option<ProcessId> {
        let network = &mut self.world.network;
        let status = &self.world.status;
        let works = |&(from, to): &(ProcessId, ProcessId)| {
            from == self.process && network.link(from, to).open && status[to.index()].up
        };
        let position = network.broken.iter().position(works)?;
        Some(network.broken.remove(position).1)
    }

    /// Returns what this process's clock shows. It is exact unless a
    /// [`Fault::SetClock`](crate::Fault::SetClock) changed it.
    #[inline]
    #[must_use]
    pub fn clock(&self) -> LocalTime {
        self.world.clocks.reading(self.process, self.world.now)
    }

    /// Returns the true time, which no real process can know. Use it for notes only; a protocol uses its
    /// timers and [`Self::clock`].
    #[must_use]
    pub fn now(&self) -> VirtualTime {
        self.world.now
    }
}

/// # Files
impl<P: Process> Effects<'_, P> {
    /// Returns the contents of a file, including data that is not durable yet.
    ///
    /// # Panics
    ///
    /// If there is no such file.
    #[inline]
    #[must_use]
    pub fn read(&self, file: FileId) -> &[u8] {
        &self.world.disks[self.process.index()].files()[file.index()]
    }

    /// Counts a read from the device. A process calls it before it reads, so that
    /// [`Fault::FailRead`](crate::Fault::FailRead) can affect it.
    ///
    /// # Errors
    ///
    /// If this read fails.
    pub fn begin_read(&mut self) -> Result<(), DiskError> {
        let left = &mut self.world.disks[self.process.index()].faults.fail_read_in;
        if core::mem::replace(left, left.saturating_sub(1)) == 1 { Err(DiskError::Device) } else { Ok(()) }
    }

    /// Appends `bytes` to a file. They are readable at once, and durable once a later [`Self::sync`]
    /// completes.
    ///
    /// # Errors
    ///
    /// If the disk is full or fails. The file is unchanged.
    ///
    /// # Panics
    ///
    /// If there is no such file.
    #[inline]
    pub fn append(&mut self, file: FileId, bytes: &[u8]) -> Result<(), DiskError> {
        self.world.modify_file(self.observer, self.process, WriteKind::Append, file, bytes)
    }

    /// Replaces the whole contents of a file atomically, like writing a new file and renaming it: after a
    /// crash, the file has either the old contents or the new. The disk needs room for both at once.
    ///
    /// # Errors
    ///
    /// If the disk is full or fails. The file is unchanged.
    ///
    /// # Panics
    ///
    /// If there is no such file.
    #[inline]
    pub fn replace(&mut self, file: FileId, bytes: &[u8]) -> Result<(), DiskError> {
        self.world.modify_file(self.observer, self.process, WriteKind::Replace, file, bytes)
    }

    /// Starts to make all previous changes to this process's files durable. [`Process::on_durable`] reports
    /// that it is done, [`Process::on_write_failed`] that it failed. `epoch` is the protocol's current phase,
    /// as in [`Label::epoch`](crate::Label::epoch).
    ///
    /// If the process crashes before that, [`CrashMode`](crate::CrashMode) decides what survives.
    #[inline]
    pub fn sync(&mut self, epoch: u64) -> WriteId {
        self.world.sync(self.observer, self.process, epoch)
    }

    /// Returns the ID that the next [`Self::sync`] will return. A process can then note what it is about to
    /// write before it writes, since a crash can interrupt the write.
    #[inline]
    #[must_use]
    pub fn next_sync_id(&self) -> WriteId {
        self.world.disks[self.process.index()].next_id()
    }
}

/// # Files and directories
///
/// For a process that needs more than appends to fixed files. Changes and syncs are storage operations, with
/// all their faults. All but [`Self::mount`] panic without a tree.
impl<P: Process> Effects<'_, P> {
    /// Gives the disk a tree with these empty directories, unless it has one. In faults and records, the tree
    /// stands for `file`. Returns whether the tree is new: at the first start, and after the disk was wiped.
    pub fn mount(&mut self, file: FileId, directories: &[&str]) -> bool {
        let tree = &mut self.world.disks[self.process.index()].tree;
        let is_new = tree.is_none();
        tree.get_or_insert_with(|| Box::new(Tree::new(file, directories)));
        is_new
    }

    /// Removes the tree, if there is one, in no storage operation. Only [`Self::mount`] may follow.
    pub fn discard_tree(&mut self) {
        self.world.disks[self.process.index()].tree = None;
    }

    /// Sets the most bytes of data that the tree [can hold](Tree::can_hold).
    pub fn set_tree_limit(&mut self, bytes: u64) {
        self.tree_mut().limit = bytes;
    }

    /// Adds an empty directory at a free entry, as if it had been there from the start: durably at once, in
    /// no storage operation. All pending changes become durable too.
    pub fn provide_directory(&mut self, entry: Entry) {
        if self.world.halted.is_none() {
            self.tree_mut().provide_directory(entry);
        }
    }

    /// Makes a change as if it had been there from the start: durably at once, in no storage operation.
    /// Pending changes stay pending, so none may concern the same name or bytes.
    pub fn provide(&mut self, inode: Inode, change: &Change) {
        self.tree_mut().provide(inode, change);
    }

    /// Returns the tree, including changes that are not durable yet.
    #[must_use]
    pub fn tree(&self) -> &Tree {
        self.world.disks[self.process.index()].tree.as_ref().expect(MOUNTED)
    }

    /// Returns the number that the next storage operation will have.
    #[must_use]
    pub fn next_operation(&self) -> u64 {
        self.world.disks[self.process.index()].operations + 1
    }

    /// Returns where in the next storage operation the process is killed or loses power, if it is.
    ///
    /// A kill does not count at the sync of a synchronous write, because that sync still completes.
    #[must_use]
    pub fn next_crash_point(&self) -> Option<CrashPoint> {
        let next = self.next_operation();
        let disk = &self.world.disks[self.process.index()];
        let bound_sync = disk.tree.as_ref().and_then(|tree| tree.bound_sync);
        let is_completed = disk.faults.is_kill && bound_sync.is_some_and(|(number, _)| number == next);
        if is_completed { None } else { disk.crash_point(next) }
    }

    /// Changes a file or a directory. The change is durable once a later [`Self::sync_only`] covers it.
    ///
    /// # Errors
    ///
    /// If the disk is full or fails. Nothing is changed.
    pub fn change(&mut self, inode: Inode, change: Change) -> Result<(), DiskError> {
        self.world.change_tree(self.observer, self.process, inode, change)
    }

    /// Sets the attributes of an inode, or of the next one: durably at once, in no storage operation.
    pub fn set_attributes(&mut self, inode: Inode, attributes: Attributes) {
        if self.world.halted.is_none() {
            self.tree_mut().set_attributes(inode, attributes);
        }
    }

    /// Returns the number of bytes that still fit on the disk.
    #[must_use]
    pub fn room(&self) -> u64 {
        self.world.disks[self.process.index()].room()
    }

    /// Announces that the next change and a sync after it are one system call, which a kill cannot divide.
    pub fn bind_sync(&mut self, coverage: impl Into<Coverage>) {
        self.tree_mut().bound_sync = Some((self.next_operation() + 1, coverage.into()));
    }

    /// Announces that the next change is no system call. A crash or an error of the device that is due at it
    /// hits the next operation instead.
    pub fn spare_next_change(&mut self) {
        let next = self.next_operation();
        self.world.disks[self.process.index()].set_faults(|faults| {
            faults.spared = next;
            if let Some((operation, _)) = &mut faults.crash
                && *operation == next
            {
                *operation += 1;
            }
            if faults.fail_in == 1 {
                faults.fail_in += 1;
            }
        });
    }

    /// Arms a fault for the storage operation that follows in this handler. Only its effect is recorded.
    ///
    /// Does nothing and returns false if the process has stopped, or if that operation is
    /// [spared](Self::spare_next_change) or has a crash point already.
    pub fn hit_next_operation(&mut self, fault: OperationFault) -> bool {
        let next = self.next_operation();
        let disk = &mut self.world.disks[self.process.index()];
        if self.world.halted.is_some() || disk.faults.spared == next || disk.crash_point(next).is_some() {
            return false;
        }

        disk.set_faults(|faults| match fault {
            OperationFault::Crash { when, kept, is_kill } => {
                faults.crash = Some((next, when));
                faults.kept = kept;
                faults.is_kill = is_kill;
            }
            OperationFault::FailChange => faults.fail_in = 1,
            OperationFault::FailSync(unsynced) => faults.fail_sync = Some((1, unsynced)),
        });
        true
    }

    /// Starts a sync as [`Self::sync`] does, for one file or directory, or for a part of a file.
    pub fn sync_only(&mut self, coverage: impl Into<Coverage>, epoch: u64) -> WriteId {
        self.world.sync_tree(self.observer, self.process, coverage.into(), epoch)
    }

    /// Returns whether a sync has failed that an open description has yet to report, and moves its
    /// [cursor](Tree::error_cursor) on. Call it when a sync of that description has ended.
    pub fn take_sync_error(&mut self, cursor: &mut ErrorCursor) -> bool {
        self.tree_mut().errors.take(cursor)
    }

    /// Makes all pending changes durable, as an operating system does when it is short of memory.
    pub fn write_back(&mut self) {
        if self.world.halted.is_none() {
            self.tree_mut().write_back();
        }
    }

    /// Makes all renames and removals durable, so that removed files can be [freed](Self::keep_only_open).
    /// The writes to other files stay pending.
    pub fn write_back_removals(&mut self) {
        if self.world.halted.is_none() {
            self.tree_mut().store_removals();
        }
    }

    /// Makes the changes of a file and of its names durable, in no storage operation.
    pub fn write_back_file(&mut self, inode: Inode) {
        if self.world.halted.is_none() {
            self.tree_mut().store_file(inode);
        }
    }

    /// Lets each later change become durable by itself at this age, also after the process has ended.
    pub fn write_back_after(&mut self, age: Span) {
        self.tree_mut().age_max = Some(age);
    }

    /// Frees the files that were removed, except those that are still open.
    pub fn keep_only_open(&mut self, open: impl IntoIterator<Item = Inode>) {
        self.tree_mut().keep_only(open);
    }

    fn tree_mut(&mut self) -> &mut Tree {
        self.world.disks[self.process.index()].tree.as_mut().expect(MOUNTED)
    }
}

/// # Notes, randomness and stopping
impl<P: Process> Effects<'_, P> {
    /// Records a note for the observer, such as a state change that an invariant check needs.
    // Inlined so that the compiler knows the variant of the note, and with it most of the work.
    #[inline(always)]
    pub fn note(&mut self, note: P::Note) {
        if self.world.halted.is_none() {
            self.world.emit_noted(self.observer, self.process, note);
        }
    }

    /// Takes the number of the request that is being handled, in order to [reply](Self::reply) now or later.
    /// Returns `None` in other handlers, and once it is taken.
    pub const fn take_request(&mut self) -> Option<u64> {
        self.world.current_request.take()
    }

    /// Reports the result of a request to the observer. Adds no record. Requests are numbered, so that each
    /// caller gets the answer to its own request.
    pub fn reply(&mut self, request: u64, reply: Reply<'_, P::Note>) {
        if !self.has_stopped() {
            self.observer.observe_reply(request, reply);
        }
    }

    /// Returns whether the observer wants captures. The answer must not affect the run.
    #[must_use]
    pub const fn is_capturing(&self) -> bool {
        self.world.interest.has_captures()
    }

    /// Shows the observer contents that no record has, if it wants them. Adds no record.
    pub fn capture(&mut self, capture: Capture<'_>) {
        if self.is_capturing() && !self.has_stopped() {
            self.world.capture(self.observer, capture);
        }
    }

    /// Returns a random number below `bound`: a function of the seed, this process, `purpose` and `which`.
    /// The same arguments give the same number again.
    #[must_use]
    pub fn draw(&self, purpose: u32, which: u64, bound: u64) -> u64 {
        self.world.draw(self.process, purpose, which, bound)
    }

    /// Returns a random span from a distribution. It uses the same random bits as [`Self::draw`] with the
    /// same `purpose` and `which`.
    #[must_use]
    pub fn sample(&self, purpose: u32, which: u64, latency: Latency) -> Span {
        latency.sample(self.world.chance.process(self.process, purpose, which))
    }

    /// Returns the [run state](crate::Simulation::notebook).
    pub fn notebook<T: Clone + Default + Send + Sync + 'static>(&mut self) -> &mut T {
        self.world.run_state.get_mut()
    }

    /// Returns whether this process has stopped, so that the rest of its handler has no effect.
    #[must_use]
    pub const fn has_stopped(&self) -> bool {
        self.world.halted.is_some()
    }

    /// Announces a [stop](Self::stop) or a panic that ends only the process, as a
    /// [kill](crate::Fault::Kill) does. It must follow in this handler.
    pub const fn keep_machine_running(&mut self) {
        self.world.keeps_machine |= !self.has_stopped();
    }

    /// Counts the current timer among the [polls](crate::Stats::polls) instead of the events, so that it uses
    /// up no limit of events. Call it at most once in a handler, and not for every timer.
    pub const fn count_as_poll(&mut self) {
        self.world.stats.polls += 1;
        // The event is added after its handler.
        self.world.stats.events = self.world.stats.events.saturating_sub(1);
    }

    /// Stops this process as a crash would. It stays down until it is restarted.
    pub fn stop(&mut self) {
        self.world.halt(None, false);
    }
}
