//! What the second version added to `seaworthy::node`.

mod node {
    use seaworthy::node::{Action, Actions, BUILTIN, BadChange, Change, ChangeRequest, Configuration, Declaration, Difference,
        Durable, Entries, Entry, EntryKind, Event, Feature, HardState, Host, Implementation, LocalTime, LogIndex, LogWrite,
        MessageFacts, Node, NodeId, Options, Payload, PersistId, ReadId, ReadMode, Refusal, Report, Role, Snapshot, Start,
        Tampering, Term, TimeoutRange, Timer, Transition, Write, find, register, registered};
    fn action_send<M>() { let _: fn(NodeId, M) -> Action<M> = Action::Send; }
    fn action_persist<M>() { let _: fn(Write) -> Action<M> = Action::Persist; }
    fn action_set_metadata<M>() { let _: fn(Payload) -> Action<M> = Action::SetMetadata; }
    fn action_set_timer<M>() { let _: fn(Timer, TimeoutRange) -> Action<M> = Action::SetTimer; }
    fn action_rearm_timer<M>() { let _: fn(Timer) -> Action<M> = Action::RearmTimer; }
    fn action_cancel_timer<M>() { let _: fn(Timer) -> Action<M> = Action::CancelTimer; }
    fn action_apply<M>() { let _: fn(LogIndex, Entry) -> Action<M> = Action::Apply; }
    fn action_install<M>() { let _: fn(std::sync::Arc<Snapshot>) -> Action<M> = Action::Install; }
    fn action_accept<M>() { let _: fn(LogIndex, Term) -> Action<M> = Action::Accept; }
    fn action_refuse<M>() { let _: fn(Refusal) -> Action<M> = Action::Refuse; }
    fn action_forward<M>() { let _: fn(NodeId) -> Action<M> = Action::Forward; }
    fn action_serve_read<M>() { let _: fn(ReadId, LogIndex) -> Action<M> = Action::ServeRead; }
    fn action_refuse_read<M>() { let _: fn(ReadId) -> Action<M> = Action::RefuseRead; }
    fn action_report<M>() { let _: fn(Report) -> Action<M> = Action::Report; }
    fn action_variants<M>() -> [Action<M>; 1] { [Action::RequestSnapshot] }
    fn action_perform<M>(it: Action<M>, host: &mut impl Host<M>) { <Action<M>>::perform(it, host) }
    fn actions_fields<M>(it: &Actions<M>) { let _: &LocalTime = &it.now; let _: &Vec<Action<M>> = &it.list; }
    const _: &str = BUILTIN;
    const _: fn(&str, &str) -> Declaration = Declaration::new;
    const _: fn(&str, &str) -> Result<Declaration, String> = Declaration::try_new;
    fn declaration_with_features(it: Declaration, features: impl IntoIterator<Item = Feature>) -> Declaration {
        Declaration::with_features(it, features) }
    fn declaration_with_differences(it: Declaration, differences: impl IntoIterator<Item = Difference>) -> Declaration {
        Declaration::with_differences(it, differences) }
    const _: fn(&Declaration) -> &str = Declaration::name;
    const _: fn(&Declaration) -> &str = Declaration::version;
    const _: fn(&Declaration) -> String = Declaration::label;
    const _: fn(&Declaration) -> Option<String> = Declaration::label_in_files;
    const _: fn(&Declaration, usize, Transition, bool) -> Option<Feature> = Declaration::lacks_for_change;
    const _: fn(&Declaration, Feature) -> bool = Declaration::has;
    const _: fn(&Declaration, Difference) -> bool = Declaration::differs;
    const _: [Difference; 6] = [Difference::ConfigurationOnApply, Difference::AlwaysNoop, Difference::LateSends,
        Difference::PanicsAfterDataLoss, Difference::InheritedCommitIndex, Difference::SlowStart];
    const _: &[Difference] = Difference::ALL;
    const _: fn(Difference) -> &'static str = Difference::name;
    fn event_message<M>(from: NodeId, message: M) -> Event<M> { Event::Message { from, message } }
    fn event_timer<M>() { let _: fn(Timer) -> Event<M> = Event::Timer; }
    fn event_durable<M>() { let _: fn(PersistId) -> Event<M> = Event::Durable; }
    fn event_propose<M>() { let _: fn(Payload) -> Event<M> = Event::Propose; }
    fn event_applied<M>() { let _: fn(LogIndex) -> Event<M> = Event::Applied; }
    fn event_read<M>(id: ReadId, mode: ReadMode) -> Event<M> { Event::Read { id, mode } }
    fn event_transfer<M>(to: NodeId) -> Event<M> { Event::Transfer { to } }
    fn event_change<M>() { let _: fn(ChangeRequest) -> Event<M> = Event::Change; }
    fn event_snapshot_taken<M>(index: LogIndex, data: std::sync::Arc<[u8]>) -> Event<M> { Event::SnapshotTaken { index, data } }
    fn event_compact<M>(keep: u64) -> Event<M> { Event::Compact { keep } }
    fn event_send_snapshot<M>(to: NodeId) -> Event<M> { Event::SendSnapshot { to } }
    fn event_unreachable<M>() { let _: fn(NodeId) -> Event<M> = Event::Unreachable; }
    fn event_variants<M>() -> [Event<M>; 2] { [Event::Campaign, Event::ForgetLeader] }
    fn event_map<M, N>(it: Event<M>, convert: impl FnOnce(M) -> N) -> Event<N> { <Event<M>>::map::<N>(it, convert) }
    const _: [Feature; 32] = [Feature::OptionalNoop, Feature::PreVote, Feature::CheckQuorum, Feature::Priority,
        Feature::Transfer, Feature::ForgetLeader, Feature::ReportUnreachable, Feature::ForwardProposals, Feature::Reads,
        Feature::FollowerReads, Feature::LeaseReads, Feature::ClockGoesBack, Feature::ConfigurationChanges,
        Feature::JointConsensus, Feature::ExplicitJoint, Feature::Learners, Feature::LeadAfterRemoval, Feature::Snapshots,
        Feature::SendSnapshot, Feature::SnapshotChunks, Feature::EntriesPerAppend, Feature::BytesPerAppend,
        Feature::InFlightMessages, Feature::InFlightBytes, Feature::UncommittedBytes, Feature::BatchDelay, Feature::ApplyWindow,
        Feature::CatchUpKeep, Feature::UnappliedEntries, Feature::FlowControl, Feature::Drills, Feature::SetTerm];
    const _: &[Feature] = Feature::ALL;
    const _: fn(Feature) -> &'static str = Feature::name;
    fn host_now<M, This: Host<M>>(it: &This) -> LocalTime { This::now(it) }
    fn host_send<M, This: Host<M>>(it: &mut This, to: NodeId, message: M) { This::send(it, to, message) }
    fn host_persist<M, This: Host<M>>(it: &mut This, write: &Write) -> PersistId { This::persist(it, write) }
    fn host_set_metadata<M, This: Host<M>>(it: &mut This, bytes: &[u8]) { This::set_metadata(it, bytes) }
    fn host_set_timer<M, This: Host<M>>(it: &mut This, timer: Timer, range: TimeoutRange) { This::set_timer(it, timer, range) }
    fn host_rearm_timer<M, This: Host<M>>(it: &mut This, timer: Timer) { This::rearm_timer(it, timer) }
    fn host_cancel_timer<M, This: Host<M>>(it: &mut This, timer: Timer) { This::cancel_timer(it, timer) }
    fn host_apply<M, This: Host<M>>(it: &mut This, index: LogIndex, entry: &Entry) { This::apply(it, index, entry) }
    fn host_install<M, This: Host<M>>(it: &mut This, snapshot: &std::sync::Arc<Snapshot>) { This::install(it, snapshot) }
    fn host_request_snapshot<M, This: Host<M>>(it: &mut This) { This::request_snapshot(it) }
    fn host_accept<M, This: Host<M>>(it: &mut This, index: LogIndex, term: Term) { This::accept(it, index, term) }
    fn host_refuse<M, This: Host<M>>(it: &mut This, reason: Refusal) { This::refuse(it, reason) }
    fn host_forward<M, This: Host<M>>(it: &mut This, to: NodeId) { This::forward(it, to) }
    fn host_serve_read<M, This: Host<M>>(it: &mut This, id: ReadId, index: LogIndex) { This::serve_read(it, id, index) }
    fn host_refuse_read<M, This: Host<M>>(it: &mut This, id: ReadId) { This::refuse_read(it, id) }
    fn host_report<M, This: Host<M>>(it: &mut This, report: &Report) { This::report(it, report) }
    fn implementation_new<N: Node>(declaration: Declaration, settings: N::Settings) -> Implementation {
        Implementation::new::<N>(declaration, settings) }
    const _: fn(&Implementation) -> &Declaration = Implementation::declaration;
    fn node_start<This: Node>(settings: &This::Settings, start: &Start, host: &mut impl Host<This::Message>) -> This {
        This::start(settings, start, host) }
    fn node_handle<This: Node>(it: &mut This, event: Event<This::Message>, host: &mut impl Host<This::Message>) {
        This::handle(it, event, host) }
    fn node_leader<This: Node>(it: &This) -> Option<NodeId> { This::leader(it) }
    fn node_describe<This: Node>(message: &This::Message) -> MessageFacts { This::describe(message) }
    fn node_size<This: Node>(message: &This::Message) -> u32 { This::size(message) }
    fn node_set_term<This: Node>(message: &mut This::Message, term: Term) { This::set_term(message, term) }
    fn node_duplicate<This: Node>(it: &This) -> Option<This> { This::duplicate(it) }
    fn start_fields(it: &Start) { let _: &NodeId = &it.id; let _: &Configuration = &it.configuration; let _: &Options =
        &it.options; let _: &Durable = &it.durable; let _: &Vec<u8> = &it.metadata; let _: &u64 = &it.seed; }
    const _: fn(NodeId, Configuration, Options) -> Start = Start::new;
    const _: fn(&Start) -> TimeoutRange = Start::election_timeout;
    const _: fn(&Start) -> TimeoutRange = Start::heartbeat;
    const _: [Tampering; 11] = [Tampering::VoteNotPersisted, Tampering::TermNotPersisted, Tampering::VoteBeforeWrite,
        Tampering::AckBeforeWrite, Tampering::VoteForgotten, Tampering::LastEntryForgotten, Tampering::ReplaySkipsEntry,
        Tampering::StaleVoteAccepted, Tampering::StaleAppendAccepted, Tampering::ReadWithoutQuorum,
        Tampering::OldConfigurationInSnapshot];
    const _: &[Tampering] = Tampering::ALL;
    const _: fn(Tampering) -> &'static str = Tampering::name;
    const _: fn(Tampering) -> &'static [Feature] = Tampering::needs;
    const _: fn(Tampering) -> &'static str = Tampering::breaks;
    const _: fn(Tampering) -> &'static str = Tampering::what;
    const _: fn(&str) -> Option<Implementation> = find;
    const _: fn(Implementation) = register;
    const _: fn() -> Vec<Implementation> = registered;
    implement! { [Declaration]: Clone + Debug + Eq + Send + Sync }
    implement! { [Difference, Feature]: Copy + Debug + Display + FromStr + Ord + Send + Sync }
    implement! { [Implementation, Start]: Clone + Debug + Send + Sync }
    implement! { [Tampering]: Copy + Debug + Eq + Send + Sync }
}
