//! What the second version added to `seaworthy::scenario`.

mod scenario {
    use seaworthy::scenario::{Also, Answer, Assert, CallAnswer, CallOutcome, Change, ClientSet, Compact, Core, Count, Crash,
        Drill, End, Family, FillDisk, InitialEntry, Isolate, Keyed, LeadersElected, LeaveJoint, LieAboutFsync, Live,
        MessageBytes, MessageKind, Messages, Name, Nodes, NotCommitted, Partition, Pending, Predicate, Problem, Propose,
        Provoke, RaftChange, RaftOptions, Reaction, SPAN_MAX, Scenario, ScenarioError, SendSnapshot, Step, Stop, Target,
        Transfer, Trigger, Unpin, WithoutService, without_mark};
    const _: [Answer; 1] = [Answer::TooMuchUnapplied];
    fn assert_serialize<__S>(a0: &Assert, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Assert::serialize::<__S>(a0, a1) }
    fn call_answer_serialize<__S>(a0: &CallAnswer, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        CallAnswer::serialize::<__S>(a0, a1) }
    fn call_answer_deserialize<'de, __D>(a0: __D) -> Result<CallAnswer, __D::Error> where __D: serde::Deserializer<'de> {
        CallAnswer::deserialize::<__D>(a0) }
    const _: [CallOutcome; 1] = [CallOutcome::Served];
    fn change_serialize<__S>(a0: &Change, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Change::serialize::<__S>(a0, a1) }
    fn change_deserialize<'de, __D>(a0: __D) -> Result<Change, __D::Error> where __D: serde::Deserializer<'de> {
        Change::deserialize::<__D>(a0) }
    fn client_set_serialize<__S>(a0: &ClientSet, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        ClientSet::serialize::<__S>(a0, a1) }
    fn client_set_deserialize<'de, __D>(a0: __D) -> Result<ClientSet, __D::Error> where ClientSet: Default, __D:
        serde::Deserializer<'de> { ClientSet::deserialize::<__D>(a0) }
    fn compact_serialize<__S>(a0: &Compact, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Compact::serialize::<__S>(a0, a1) }
    fn compact_deserialize<'de, __D>(a0: __D) -> Result<Compact, __D::Error> where __D: serde::Deserializer<'de> {
        Compact::deserialize::<__D>(a0) }
    fn core_serialize<__S>(a0: &Core, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Core::serialize::<__S>(a0, a1) }
    fn core_deserialize<'de, __D>(a0: __D) -> Result<Core, __D::Error> where __D: serde::Deserializer<'de> {
        Core::deserialize::<__D>(a0) }
    fn count_serialize<__S>(a0: &Count, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Count::serialize::<__S>(a0, a1) }
    fn count_deserialize<'de, __D>(a0: __D) -> Result<Count, __D::Error> where Count: Default, __D: serde::Deserializer<'de> {
        Count::deserialize::<__D>(a0) }
    fn crash_serialize<__S>(a0: &Crash, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Crash::serialize::<__S>(a0, a1) }
    fn crash_deserialize<'de, __D>(a0: __D) -> Result<Crash, __D::Error> where __D: serde::Deserializer<'de> {
        Crash::deserialize::<__D>(a0) }
    const _: [Drill; 11] = [Drill::All, Drill::Requests, Drill::SlowDisks, Drill::Rejoin, Drill::CatchUp,
        Drill::SlowStateMachine, Drill::Idle, Drill::Transfer, Drill::FailedTransfer, Drill::RollingRestart,
        Drill::RemoveLeader];
    const _: &[Drill] = Drill::EACH;
    const _: fn(&Drill) -> &[Drill] = Drill::expanded;
    fn end_serialize<__S>(a0: &End, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        End::serialize::<__S>(a0, a1) }
    fn end_deserialize<'de, __D>(a0: __D) -> Result<End, __D::Error> where __D: serde::Deserializer<'de> {
        End::deserialize::<__D>(a0) }
    const _: [Family; 9] = [Family::Flow, Family::Requests, Family::Clients, Family::Links, Family::Messages, Family::Processes,
        Family::Members, Family::Snapshots, Family::Disks];
    fn fill_disk_serialize<__S>(a0: &FillDisk, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        FillDisk::serialize::<__S>(a0, a1) }
    fn fill_disk_deserialize<'de, __D>(a0: __D) -> Result<FillDisk, __D::Error> where __D: serde::Deserializer<'de> {
        FillDisk::deserialize::<__D>(a0) }
    fn initial_entry_serialize<__S>(a0: &InitialEntry, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        InitialEntry::serialize::<__S>(a0, a1) }
    fn initial_entry_deserialize<'de, __D>(a0: __D) -> Result<InitialEntry, __D::Error> where __D: serde::Deserializer<'de> {
        InitialEntry::deserialize::<__D>(a0) }
    fn isolate_serialize<__S>(a0: &Isolate, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Isolate::serialize::<__S>(a0, a1) }
    fn isolate_deserialize<'de, __D>(a0: __D) -> Result<Isolate, __D::Error> where __D: serde::Deserializer<'de> {
        Isolate::deserialize::<__D>(a0) }
    fn keyed_serialize<__S>(a0: &Keyed, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Keyed::serialize::<__S>(a0, a1) }
    fn keyed_deserialize<'de, __D>(a0: __D) -> Result<Keyed, __D::Error> where __D: serde::Deserializer<'de> {
        Keyed::deserialize::<__D>(a0) }
    fn leaders_elected_fields(it: &LeadersElected) { let _: &Option<Name> = &it.since; let _: &Option<u64> = &it.at_least; let
        _: &Option<u64> = &it.at_most; }
    fn leave_joint_serialize<__S>(a0: &LeaveJoint, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        LeaveJoint::serialize::<__S>(a0, a1) }
    fn leave_joint_deserialize<'de, __D>(a0: __D) -> Result<LeaveJoint, __D::Error> where __D: serde::Deserializer<'de> {
        LeaveJoint::deserialize::<__D>(a0) }
    fn lie_about_fsync_serialize<__S>(a0: &LieAboutFsync, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        LieAboutFsync::serialize::<__S>(a0, a1) }
    fn lie_about_fsync_deserialize<'de, __D>(a0: __D) -> Result<LieAboutFsync, __D::Error> where __D: serde::Deserializer<'de> {
        LieAboutFsync::deserialize::<__D>(a0) }
    fn live_fields(it: &Live) { let _: &Option<sim_core::Span> = &it.stable_for; let _: &Vec<Drill> = &it.drills; }
    fn message_bytes_fields(it: &MessageBytes) { let _: &Option<MessageKind> = &it.kind; let _: &Option<Target> = &it.from; let
        _: &Option<Target> = &it.to; let _: &Option<bool> = &it.with_entries; }
    fn messages_fields(it: &Messages) { let _: &Option<Target> = &it.to; let _: &Option<bool> = &it.with_entries; }
    fn nodes_serialize<__S>(a0: &Nodes, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Nodes::serialize::<__S>(a0, a1) }
    fn nodes_deserialize<'de, __D>(a0: __D) -> Result<Nodes, __D::Error> where __D: serde::Deserializer<'de> {
        Nodes::deserialize::<__D>(a0) }
    fn not_committed_serialize<__S>(a0: &NotCommitted, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        NotCommitted::serialize::<__S>(a0, a1) }
    fn not_committed_deserialize<'de, __D>(a0: __D) -> Result<NotCommitted, __D::Error> where __D: serde::Deserializer<'de> {
        NotCommitted::deserialize::<__D>(a0) }
    fn partition_serialize<__S>(a0: &Partition, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Partition::serialize::<__S>(a0, a1) }
    fn partition_deserialize<'de, __D>(a0: __D) -> Result<Partition, __D::Error> where __D: serde::Deserializer<'de> {
        Partition::deserialize::<__D>(a0) }
    const _: fn(LeadersElected) -> Predicate = Predicate::LeadersElected;
    const _: fn(WithoutService) -> Predicate = Predicate::WithoutService;
    fn predicate_serialize<__S>(a0: &Predicate, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Predicate::serialize::<__S>(a0, a1) }
    fn predicate_deserialize<'de, __D>(a0: __D) -> Result<Predicate, __D::Error> where __D: serde::Deserializer<'de> {
        Predicate::deserialize::<__D>(a0) }
    fn propose_serialize<__S>(a0: &Propose, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Propose::serialize::<__S>(a0, a1) }
    fn propose_deserialize<'de, __D>(a0: __D) -> Result<Propose, __D::Error> where __D: serde::Deserializer<'de> {
        Propose::deserialize::<__D>(a0) }
    fn provoke_fields(it: &Provoke) { let _: &u32 = &it.length; let _: &Vec<Trigger> = &it.on; let _: &Vec<Reaction> = &it.with;
        let _: &Option<sim_core::Span> = &it.stop_after; }
    fn raft_change_fields(it: &RaftChange) { let _: &Option<u64> = &it.catch_up_keep; let _: &Option<u64> =
        &it.unapplied_entries; let _: &Option<bool> = &it.transfer_on_shutdown; }
    fn raft_options_fields(it: &RaftOptions) { let _: &u64 = &it.catch_up_keep; let _: &Option<u64> = &it.unapplied_entries; let
        _: &bool = &it.transfer_on_shutdown; }
    fn raft_options_serialize<__S>(a0: &RaftOptions, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        RaftOptions::serialize::<__S>(a0, a1) }
    fn raft_options_deserialize<'de, __D>(a0: __D) -> Result<RaftOptions, __D::Error> where RaftOptions: Default, __D:
        serde::Deserializer<'de> { RaftOptions::deserialize::<__D>(a0) }
    const _: fn() -> RaftOptions = RaftOptions::production;
    const _: [Reaction; 13] = [Reaction::Split, Reaction::Delay, Reaction::Duplicate, Reaction::Drop, Reaction::Deliver,
        Reaction::Crash, Reaction::Pause, Reaction::HoldWrites, Reaction::HoldApplies, Reaction::Compact, Reaction::Suspect,
        Reaction::Clock, Reaction::Heal];
    const _: &[Reaction] = Reaction::ALL;
    const _: sim_core::Span = SPAN_MAX;
    fn scenario_fields(it: &Scenario) { let _: &Option<String> = &it.implementation; let _: &Vec<String> = &it.not_for; }
    const _: fn(&std::path::Path, &[u8], Also) -> Result<Scenario, ScenarioError> = Scenario::of_bytes;
    const _: fn(&Scenario) -> Vec<String> = Scenario::unused;
    const _: fn(Vec<Problem>, usize) -> ScenarioError = ScenarioError::new;
    fn send_snapshot_serialize<__S>(a0: &SendSnapshot, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        SendSnapshot::serialize::<__S>(a0, a1) }
    fn send_snapshot_deserialize<'de, __D>(a0: __D) -> Result<SendSnapshot, __D::Error> where __D: serde::Deserializer<'de> {
        SendSnapshot::deserialize::<__D>(a0) }
    const _: fn(Pending) -> Step = Step::HoldPending;
    const _: fn(Nodes) -> Step = Step::Reboot;
    const _: fn(Provoke) -> Step = Step::Provoke;
    fn step_serialize<__S>(a0: &Step, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Step::serialize::<__S>(a0, a1) }
    fn step_deserialize<'de, __D>(a0: __D) -> Result<Step, __D::Error> where __D: serde::Deserializer<'de> {
        Step::deserialize::<__D>(a0) }
    const _: fn(&Step) -> Family = Step::family;
    fn step_verbs() -> impl Iterator<Item = &'static str> { Step::verbs() }
    const _: fn(&Step) -> bool = Step::is_about_nobody;
    fn stop_serialize<__S>(a0: &Stop, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Stop::serialize::<__S>(a0, a1) }
    fn stop_deserialize<'de, __D>(a0: __D) -> Result<Stop, __D::Error> where Stop: Default, __D: serde::Deserializer<'de> {
        Stop::deserialize::<__D>(a0) }
    fn transfer_serialize<__S>(a0: &Transfer, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Transfer::serialize::<__S>(a0, a1) }
    fn transfer_deserialize<'de, __D>(a0: __D) -> Result<Transfer, __D::Error> where __D: serde::Deserializer<'de> {
        Transfer::deserialize::<__D>(a0) }
    const _: [Trigger; 10] = [Trigger::Election, Trigger::NewLeader, Trigger::TwoLeaders, Trigger::Write, Trigger::Read,
        Trigger::Transfer, Trigger::Snapshot, Trigger::Change, Trigger::Restart, Trigger::OldMessage];
    const _: &[Trigger] = Trigger::ALL;
    fn unpin_serialize<__S>(a0: &Unpin, a1: __S) -> Result<__S::Ok, __S::Error> where __S: serde::Serializer {
        Unpin::serialize::<__S>(a0, a1) }
    fn unpin_deserialize<'de, __D>(a0: __D) -> Result<Unpin, __D::Error> where Unpin: Default, __D: serde::Deserializer<'de> {
        Unpin::deserialize::<__D>(a0) }
    fn without_service_fields(it: &WithoutService) { let _: &Option<Name> = &it.since; let _: &Option<sim_core::Span> =
        &it.at_least; let _: &Option<sim_core::Span> = &it.at_most; }
    const _: fn(&str) -> &str = without_mark;
    implement! { [Drill]: Copy + Debug + DeserializeOwned + Display + Eq + JsonSchema + Send + Serialize + Sync }
    implement! { [Family]: Copy + Debug + Eq + Send + Sync }
    implement! { [LeadersElected, Provoke, WithoutService]: Clone + Debug + Default + DeserializeOwned + Eq + JsonSchema + Send
        + Serialize + Sync }
    implement! { [Reaction, Trigger]: Copy + Debug + DeserializeOwned + Eq + JsonSchema + Send + Serialize + Sync }
}
