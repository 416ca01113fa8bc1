//! What the second version added to `sim_core`.

mod root {
    use sim_core::{Effects, Fault, FaultMix, MessageId, Observer, PlannedFault, Process, ProcessId, RandomStream, Simulation,
        Span, TimerId, VirtualTime, WriteId, with_names};
    fn effects_process_count<P: Process>(it: &Effects<'_, P>) -> u16 { <Effects<'_, P>>::process_count(it) }
    fn effects_set_random_timer<P: Process>(it: &mut Effects<'_, P>, timer: TimerId, min: Span, max: Span, epoch: u64) {
        <Effects<'_, P>>::set_random_timer(it, timer, min, max, epoch) }
    fn effects_next_sync_id<P: Process>(it: &Effects<'_, P>) -> WriteId { <Effects<'_, P>>::next_sync_id(it) }
    fn fault_hold_pending(from: Option<ProcessId>, to: Option<ProcessId>, kind: Option<u8>) -> Fault { Fault::HoldPending {
        from, to, kind } }
    const _: fn(VirtualTime, u16) -> FaultMix = FaultMix::network_and_processes;
    const _: fn(MessageId) -> MessageId = MessageId::original;
    fn simulation_watched_by<P: Process, O: Observer<P::Facts, P::Note>, Q: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>,
        observer: Q) -> Simulation<P, Q> { <Simulation<P, O>>::watched_by::<Q>(it, observer) }
    fn simulation_held_contents<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, from: ProcessId, to:
        ProcessId) -> impl Iterator<Item = (MessageId, &P::Message)> { <Simulation<P, O>>::held_contents(it, from, to) }
    fn simulation_next_unheld<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, count: u16) ->
        Option<VirtualTime> { <Simulation<P, O>>::next_unheld(it, count) }
    fn simulation_hash_surroundings<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, process: ProcessId,
        state: &mut impl std::hash::Hasher) { <Simulation<P, O>>::hash_surroundings(it, process, state) }
    fn simulation_all_held<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, matches: impl Fn(&MessageId) ->
        bool) -> Vec<MessageId> { <Simulation<P, O>>::all_held(it, matches) }
    fn simulation_newest_in_flight<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, matches: impl
        Fn(&MessageId) -> bool) -> Option<MessageId> { <Simulation<P, O>>::newest_in_flight(it, matches) }
    fn simulation_caption<P: Process, O: Observer<P::Facts, P::Note>>(it: &mut Simulation<P, O>, text: impl std::fmt::Display) {
        <Simulation<P, O>>::caption(it, text) }
    fn simulation_pending_events<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>) ->
        Vec<sim_core::inspect::PendingEvent<P::Facts>> { <Simulation<P, O>>::pending_events(it) }
    fn simulation_process_status<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, process: ProcessId) ->
        sim_core::inspect::ProcessStatus { <Simulation<P, O>>::process_status(it, process) }
    fn simulation_link_status<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, from: ProcessId, to: ProcessId)
        -> sim_core::inspect::LinkStatus { <Simulation<P, O>>::link_status(it, from, to) }
    fn simulation_disk_status<P: Process, O: Observer<P::Facts, P::Note>>(it: &Simulation<P, O>, process: ProcessId) ->
        sim_core::inspect::DiskStatus { <Simulation<P, O>>::disk_status(it, process) }
    fn simulation_reseed<P: Process, O: Observer<P::Facts, P::Note>>(it: &mut Simulation<P, O>, seed: u64) { <Simulation<P,
        O>>::reseed(it, seed) }
    fn call_with_names<T>(names: std::sync::Arc<[Box<str>]>, run: impl FnOnce() -> T) -> T { with_names::<T>(names, run) }
}

mod clock {
    use sim_core::clock::{ClockChange, LocalTime};
}

mod disk {
    use sim_core::disk::{CrashKeeps, CrashMode, CrashPoint, DiskError, DiskQuality, DiskView, FsyncMode, Unsynced};
}

mod inspect {
    use sim_core::inspect::{DiskStatus, Due, EventKind, LinkStatus, PendingEvent, ProcessStatus, Stats, TimerControl, Traffic};
    fn disk_status_fields(it: &DiskStatus) { let _: &sim_core::DiskQuality = &it.quality; let _: &sim_core::disk::CrashMode =
        &it.crash_mode; let _: &u64 = &it.bytes; let _: &Option<u64> = &it.capacity; let _: &u64 = &it.operations; let _: &usize
        = &it.syncs; let _: &bool = &it.is_stalled; let _: &Option<(u64, sim_core::disk::CrashPoint)> = &it.crash_point; }
    fn link_status_fields(it: &LinkStatus) { let _: &bool = &it.is_open; let _: &bool = &it.is_held; let _:
        &Vec<sim_core::MessageId> = &it.held; let _: &sim_core::LinkQuality = &it.quality; }
    fn process_status_fields(it: &ProcessStatus) { let _: &bool = &it.is_up; let _: &bool = &it.is_paused; let _: &bool =
        &it.is_isolated; let _: &u32 = &it.life; let _: &sim_core::clock::LocalTime = &it.clock; }
    fn timer_control_fire<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &mut TimerControl<'_, P, O>) ->
        bool { <TimerControl<'_, P, O>>::fire(it) }
    fn timer_control_lengthen_pinned<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &mut TimerControl<'_,
        P, O>, min: sim_core::Span) { <TimerControl<'_, P, O>>::lengthen_pinned(it, min) }
    fn timer_control_hold<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &mut TimerControl<'_, P, O>) {
        <TimerControl<'_, P, O>>::hold(it) }
    fn timer_control_release<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &mut TimerControl<'_, P, O>) {
        <TimerControl<'_, P, O>>::release(it) }
    fn timer_control_pin<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &mut TimerControl<'_, P, O>,
        delays: impl IntoIterator<Item = sim_core::Span>) { <TimerControl<'_, P, O>>::pin(it, delays) }
    fn timer_control_deadline<P: sim_core::Process, O: sim_core::Observer<P::Facts, P::Note>>(it: &TimerControl<'_, P, O>) ->
        Option<sim_core::VirtualTime> { <TimerControl<'_, P, O>>::deadline(it) }
    implement! { [DiskStatus, LinkStatus, ProcessStatus]: Clone + Debug + Eq + Send + Sync }
}

mod network {
    use sim_core::network::{Fate, MessagePin};
}

mod record {
    use sim_core::record::{Interest};
    const _: fn(Interest, Interest) -> Interest = Interest::union;
}
