//! Conventions in whole runs: the built-in node, made to depend on each of them.

use super::on;
use crate::support::{play, scenario};
use seaworthy::Run;
use seaworthy_node::{
    Action, Actions, Builtin, BuiltinSettings, Change, Convention, Declaration, Event, Feature, Host,
    Implementation, MessageFacts, Node, NodeId, Payload, PersistId, Refusal, Start, Timer, register,
};
use seaworthy_outcome::RunWarningKind;
use std::collections::BTreeMap;
use test_host::bulk;

const NOT_CHECKED: &str = "is not checked";

type Raft = <Builtin as Node>::Message;

/// A message with its number on its link.
#[derive(Clone, Debug)]
struct Numbered(u64, Raft);

/// The built-in node in a server that takes each write for durable, never accepts a proposal in words,
/// refuses one only at its next event, and panics if a connection loses, repeats or reorders a message.
struct SynchronousServer {
    node: Builtin,
    actions: Actions<Raft>,
    writes: PersistId,
    sent: BTreeMap<NodeId, u64>,
    received: BTreeMap<NodeId, u64>,
    refused: Vec<(Payload, Refusal)>,
}

impl SynchronousServer {
    fn perform(&mut self, proposal: Option<&Payload>, host: &mut impl Host<Numbered>) {
        while !self.actions.list.is_empty() {
            for action in core::mem::take(&mut self.actions.list) {
                match (action, proposal) {
                    (Action::Send(to, message), _) => {
                        host.send(
                            to,
                            Numbered(
                                *self.sent.entry(to).and_modify(|count| *count += 1).or_default(),
                                message,
                            ),
                        );
                    }
                    (Action::Persist(write), _) => {
                        self.writes = host.persist(&write);
                        self.node.handle(Event::Durable(self.writes), &mut self.actions);
                    }

                    (Action::Refuse(reason), Some(command)) => self.refused.push((command.clone(), reason)),
                    (Action::Refuse(reason), None) => host.refuse(reason),
                    (Action::Accept(..), _) => {}

                    (Action::SetTimer(timer, range), _) => host.set_timer(timer, range),
                    (Action::RearmTimer(timer), _) => host.rearm_timer(timer),
                    (Action::CancelTimer(timer), _) => host.cancel_timer(timer),
                    (Action::Apply(index, entry), _) => host.apply(index, &entry),
                    (Action::Report(report), _) => host.report(&report),
                    (other, _) => unreachable!("{other:?} needs a feature"),
                }
            }
        }
    }
}

impl Node for SynchronousServer {
    type Message = Numbered;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Numbered>) -> Self {
        let mut actions = Actions::default();
        let node = Builtin::start(&BuiltinSettings::default(), start, &mut actions);
        let (sent, received, refused) = Default::default();
        let mut started = Self { node, actions, writes: PersistId(0), sent, received, refused };
        started.perform(None, host);
        started
    }

    fn handle(&mut self, event: Event<Numbered>, host: &mut impl Host<Numbered>) {
        for (command, reason) in self.refused.drain(..) {
            host.refuse_proposal(&command, reason);
        }
        let proposal = if let Event::Propose(command) = &event { Some(command.clone()) } else { None };
        match &event {
            Event::Durable(_) => return,
            Event::Reconnected(node) => _ = self.received.remove(node),
            Event::Message { from, message: Numbered(number, _) } => {
                let last = self.received.insert(*from, *number);
                assert!(last.is_none_or(|last| last + 1 == *number), "a connection is out of order");
            }
            _ => {}
        }
        self.actions.now = host.now();
        self.node.handle(event.map(|Numbered(_, message)| message), &mut self.actions);
        self.perform(proposal.as_ref(), host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(Numbered(_, message): &Numbered) -> MessageFacts {
        Builtin::describe(message)
    }
}

const NEEDED: [Convention; 3] =
    [Convention::BlockingStorage, Convention::OrderedTransport, Convention::LateAnswers];

/// Registers the node with all conventions that it needs but one, and returns its name.
fn without(lacking: Option<Convention>) -> String {
    let name = format!("trusting-{}", lacking.map_or("all", Convention::name));
    let conventions = NEEDED.into_iter().filter(|convention| Some(*convention) != lacking);
    let node =
        Declaration::new(&name, "1").with_features([Feature::OptionalNoop]).with_conventions(conventions);
    register(Implementation::new::<SynchronousServer>(node, ()));
    name
}

const ROUGH: &str = r#""network": { "latency": { "uniform": ["1ms", "40ms"] }, "loss": "5%", "duplicate": "10%" },
    "workload": { "clients": 2, "operations": 10 },
    "steps": [
        { "until": { "that": "single_leader", "within": "30s" } },
        { "propose": { "command": "a", "expect": "accepted" } }, { "propose": { "command": "b", "expect": "accepted" } },
        { "hold": "all" }, { "sleep": "120ms" }, { "duplicate_pending": {} }, { "release": "all" },
        { "provoke": { "length": 4 } }]"#;

#[test]
fn a_node_passes_only_with_the_conventions_that_it_relies_on() {
    let failure = |lacking| Some(play(&on(&without(lacking), scenario(ROUGH))).violation()?.property.name());
    assert_eq!(failure(None), None);
    assert!(matches!(failure(Some(Convention::BlockingStorage)), Some("message_sanity" | "durable_vote")));
    assert_eq!(failure(Some(Convention::OrderedTransport)), Some("no_panic"));
    assert_eq!(failure(Some(Convention::LateAnswers)), Some("expectation"));
}

#[test]
fn runs_with_conventions_pass_and_repeat() {
    let scenario = on(&without(None), scenario(&ROUGH.replace(r#", "expect": "accepted""#, "")));
    for seed in 0..bulk(10, 2_000) {
        let [first, second] = [(); 2].map(|()| Run::new(&scenario).seed(seed).run().unwrap());
        assert_eq!((first.violation(), first.digest), (None, second.digest), "seed {seed}");
    }
}

#[test]
fn a_late_refusal_sends_a_client_to_the_leader_before_its_timeout() {
    // Whichever node the client asks first, it is a follower in two of the runs.
    for leader in 0..3 {
        let fields = r#""steps": [{ "elect": LEADER }, { "sleep": "200ms" },
            { "call": { "op": { "put": { "key": "k", "value": "v" } }, "within": "150ms", "expect": "ok" } }]"#;
        let scenario = scenario(&fields.replace("LEADER", &leader.to_string()));
        assert_eq!(play(&on(&without(None), scenario)).violation(), None, "leader {leader}");
    }
}

/// The built-in node, which sees each proposal only at its next event.
struct Slow(Builtin, Vec<Event<Raft>>);

impl Node for Slow {
    type Message = Raft;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Raft>) -> Self {
        Self(Builtin::start(&BuiltinSettings::default(), start, host), Vec::new())
    }

    fn handle(&mut self, event: Event<Raft>, host: &mut impl Host<Raft>) {
        let waits = matches!(event, Event::Propose(_));
        self.1.push(event);
        if !waits {
            for event in self.1.drain(..) {
                self.0.handle(event, host);
            }
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Raft) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
fn a_step_that_expects_or_binds_an_acceptance_waits_for_a_late_one() {
    register(Implementation::new::<Slow>(
        Declaration::new("slow-answers", "1").with_conventions([Convention::LateAnswers]),
        (),
    ));
    for field in [r#""expect": "accepted""#, r#""bind": "taker""#] {
        let fields =
            format!(r#""steps": [{{ "elect": 0 }}, {{ "propose": {{ "command": "a", {field} }} }}]"#);
        assert_eq!(play(&on("slow-answers", scenario(&fields))).violation(), None, "{field}");
    }
}

#[test]
fn a_later_answer_settles_only_its_own_request() {
    let node = |name| Declaration::new(name, "1").with_features([Feature::OptionalNoop, Feature::Transfer]);
    register(Implementation::new::<Slow>(node("deferring").with_conventions([Convention::LateAnswers]), ()));
    register(Implementation::new::<SynchronousServer>(node("blocked").with_conventions(NEEDED), ()));

    let fields = r#""steps": [{ "elect": 0 }, { "sleep": "100ms" }, { "propose": "a" }, { "propose": "b" },
        { "transfer": { "to": 1, "expect": "any" } }, { "propose": { "to": 0, "command": "c" } },
        { "sleep": "100ms" }]"#;
    // The first node names no command, so its refusal fits the transfer too.
    for (name, lines) in [("deferring", &["steps[4]", "steps[5]"][..]), ("blocked", &["steps[5]"])] {
        let idle = play(&on(name, scenario(fields))).idle_steps();
        assert_eq!(Vec::from_iter(idle.iter().map(|it| it.step.as_str())), lines, "{name}");
    }
}

#[test]
fn a_transfer_that_waits_for_a_write_counts_by_its_later_answer() {
    let node = Declaration::new("writing", "1").with_features([Feature::OptionalNoop, Feature::Transfer]);
    register(Implementation::new::<SynchronousServer>(node.with_conventions(NEEDED), ()));

    // Node 1 refuses, and a node whose write never ends has not seen the request.
    for (from, last, lines) in [(0, "release_writes", 0), (1, "release_writes", 1), (0, "crash", 1)] {
        let fields = format!(
            r#""steps": [{{ "elect": 0 }}, {{ "sleep": "100ms" }}, {{ "hold_writes": {from} }},
            {{ "propose": "a" }}, {{ "sleep": "30ms" }},
            {{ "transfer": {{ "from": {from}, "to": 2, "expect": "any" }} }},
            {{ "{last}": {from} }}, {{ "sleep": "100ms" }}]"#
        );
        let idle = play(&on("writing", scenario(&fields))).idle_steps();
        assert_eq!(Vec::from_iter(idle.iter().map(|it| it.step.as_str())), ["steps[5]"][..lines], "{fields}");
    }
}

#[test]
fn each_late_refusal_without_a_command_has_its_reason() {
    register(Implementation::new::<Slow>(
        Declaration::new("nameless", "1").with_conventions([Convention::LateAnswers]),
        (),
    ));
    let fields = r#""steps": [{ "elect": 0 }, { "propose": { "to": 1, "command": "a" } }, { "sleep": "200ms" },
        { "propose": { "to": 1, "command": "b" } }, { "sleep": "200ms" }]"#;

    let idle = play(&on("nameless", scenario(fields))).idle_steps();
    assert_eq!(idle.iter().filter(|it| it.to_string().contains("was refused")).count(), 2, "{idle:?}");
}

/// The built-in node, which drops some requests without a word, and sees the others only at its next event.
struct Dropping(Slow);

impl Node for Dropping {
    type Message = Raft;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Raft>) -> Self {
        Self(Slow::start(&(), start, host))
    }

    fn handle(&mut self, event: Event<Raft>, host: &mut impl Host<Raft>) {
        match &event {
            Event::Propose(command) if command.as_slice() == b"dropped" => {}
            Event::Change(request) if request.changes[..] == [Change::Remove(NodeId(1))] => {}
            Event::Change(_) => self.0.1.push(event),
            _ => self.0.handle(event, host),
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Raft) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
fn a_step_does_not_take_the_acceptance_of_another_request_for_its_own() {
    let features = [Feature::OptionalNoop, Feature::ConfigurationChanges];
    let node = Declaration::new("dropping", "1").with_features(features);
    register(Implementation::new::<Dropping>(node.with_conventions([Convention::LateAnswers]), ()));

    let proposals = [r#""propose": { "command": "a""#, r#""propose": { "command": "dropped""#];
    let changes = [r#""change": { "changes": "-2""#, r#""change": { "changes": "-1""#];
    for [taken, dropped] in [proposals, changes] {
        for (first, second, expected, passes) in [
            (taken, dropped, "accepted", false),
            (taken, dropped, "refused", true),
            (dropped, taken, "accepted", true),
            (dropped, taken, "refused", false),
        ] {
            let fields = format!(
                r#""steps": [{{ "elect": 0 }}, {{ "propose": "first" }}, {{ "sleep": "200ms" }},
                {{ {first}, "expect": "any" }} }}, {{ {second}, "expect": "{expected}" }} }}]"#
            );
            let run = play(&on("dropping", scenario(&fields)));
            let broken = run.violation().map(|it| it.property.name());
            assert_eq!(broken, (!passes).then_some("expectation"), "{fields}: {:?}", run.violation());
        }
    }
}

/// Returns the broken property and the lines of idle steps, for steps that follow the election of node 0.
fn verdict_with_late_answers<N: Node<Settings = ()>>(name: &str, steps: &str) -> Vec<String> {
    let features = [Feature::OptionalNoop, Feature::ConfigurationChanges, Feature::Transfer];
    let node = Declaration::new(name, "1").with_features(features);
    register(Implementation::new::<N>(node.with_conventions([Convention::LateAnswers]), ()));

    let fields =
        format!(r#""steps": [{{ "elect": 0 }}, {{ "sleep": "200ms" }}, {steps}, {{ "sleep": "500ms" }}]"#);
    let run = play(&on(name, scenario(&fields)));
    let failure = run.violation().map(|it| it.what.clone());
    failure.into_iter().chain(run.idle_steps().iter().map(|it| format!("{} {it}", it.step))).collect()
}

#[test]
fn the_late_refusal_of_a_follower_meets_only_its_own_reason() {
    for (reason, passes) in [("refused", true), ("not_leader", true), ("transferring", false)] {
        let step = format!(r#"{{ "propose": {{ "to": 1, "command": "a", "expect": "{reason}" }} }}"#);
        let verdict = verdict_with_late_answers::<Slow>("late-follower", &step);
        assert_eq!(verdict.is_empty(), passes, "{reason}: {verdict:?}");
    }
}

#[test]
fn silence_meets_only_a_reason_that_fits_the_role() {
    for (node, reason, passes) in [
        (0, "transferring", true),
        (0, "not_leader", false),
        (1, "transferring", false),
        (1, "not_leader", true),
    ] {
        let step =
            format!(r#"{{ "propose": {{ "to": {node}, "command": "dropped", "expect": "{reason}" }} }}"#);
        let verdict = verdict_with_late_answers::<Dropping>("silent", &step);
        assert_eq!(verdict.is_empty(), passes, "{step}: {verdict:?}");
    }
}

/// The built-in node, which keeps proposals until it leads.
struct Queuing(Builtin, NodeId, Vec<Event<Raft>>);

impl Node for Queuing {
    type Message = Raft;
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<Raft>) -> Self {
        Self(Builtin::start(&BuiltinSettings::default(), start, host), start.id, Vec::new())
    }

    fn handle(&mut self, event: Event<Raft>, host: &mut impl Host<Raft>) {
        match event {
            Event::Propose(_) => self.2.push(event),
            event => self.0.handle(event, host),
        }
        if self.0.leader() == Some(self.1) {
            for event in self.2.drain(..) {
                self.0.handle(event, host);
            }
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Raft) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
fn an_acceptance_after_silence_fails_the_step_that_expected_a_refusal() {
    let refused = r#"{ "propose": { "to": 1, "command": "a", "expect": "refused" } }"#;
    let verdict = |steps: &str| verdict_with_late_answers::<Queuing>("queuing", steps);

    let once = verdict(&format!(r#"{refused}, {{ "transfer": {{ "to": 1 }} }}"#));
    assert!(once[0].starts_with("steps[2]") && once[0].contains("accept"), "{once:?}");

    // It is open which of two equal commands an entry belongs to.
    let twice = verdict(&format!(r#"{refused}, {refused}, {{ "transfer": {{ "to": 1 }} }}"#));
    let line = "`propose` is not checked: an answer of node 1 fits several open requests";
    assert_eq!(twice, [2, 3].map(|step| format!("steps[{step}] {line}")));
}

#[test]
fn the_entry_of_a_later_equal_proposal_does_not_fail_an_earlier_step() {
    let steps = r#"{ "propose": { "to": 1, "command": "a", "expect": "refused" } },
        { "propose": { "to": 0, "command": "a" } }, { "sleep": "100ms" }, { "transfer": { "to": 1 } }"#;
    let verdict = verdict_with_late_answers::<Queuing>("equal-commands", steps);
    assert!(
        verdict.len() == 1 && verdict[0].starts_with(&format!("steps[2] `propose` {NOT_CHECKED}")),
        "{verdict:?}"
    );
}

#[test]
fn a_transfer_that_has_succeeded_leaves_later_refusals_to_their_own_steps() {
    let steps = r#"{ "transfer": { "to": 1 } }, { "sleep": "300ms" },
        { "propose": { "to": 0, "command": "a", "expect": "accepted" } }"#;
    let verdict = verdict_with_late_answers::<Slow>("transferred", steps);
    assert!(verdict.len() == 1 && !verdict[0].contains(NOT_CHECKED), "{verdict:?}");
}

#[test]
fn a_refusal_without_a_command_decides_no_step_while_several_requests_are_open() {
    let steps = r#"{ "propose": { "to": 1, "command": "dropped" } },
        { "change": { "to": 1, "changes": "-2", "expect": "change_pending" } }"#;
    let line = "is not checked: an answer of node 1 fits several open requests";
    assert_eq!(
        verdict_with_late_answers::<Dropping>("ambiguous", steps),
        [format!("steps[2] `propose` {line}"), format!("steps[3] `change` {line}")]
    );
}

/// Node 0 sends one message to node 1 at its start, and another one whenever it learns that their connection
/// broke.
struct ResendingNode(Start);

impl Node for ResendingNode {
    type Message = ();
    type Settings = ();

    fn start((): &(), start: &Start, host: &mut impl Host<()>) -> Self {
        host.set_timer(Timer::Heartbeat, start.heartbeat());
        let mut node = Self(start.clone());
        node.handle(Event::Reconnected(NodeId(1)), host);
        node
    }

    fn handle(&mut self, event: Event<()>, host: &mut impl Host<()>) {
        match event {
            Event::Timer(timer) => host.rearm_timer(timer),
            Event::Reconnected(NodeId(1)) if self.0.id == NodeId(0) => host.send(NodeId(1), ()),
            _ => {}
        }
    }

    fn leader(&self) -> Option<NodeId> {
        None
    }

    fn describe((): &()) -> MessageFacts {
        MessageFacts::other("Hello", 0)
    }
}

#[test]
fn a_sender_learns_of_a_loss_once_the_link_works_although_nothing_comes_back() {
    let node = Declaration::new("patient", "1").with_conventions([Convention::OrderedTransport]);
    register(Implementation::new::<ResendingNode>(node, ()));
    for (faults, sent) in [
        (r#"{ "note": "none" }"#, 1),
        (r#"{ "drop_pending": {} }"#, 2),
        (r#"{ "drop_pending": {} }, { "isolate": 1 }"#, 1),
        (r#"{ "drop_pending": {} }, { "isolate": 1 }, { "sleep": "1s" }, { "reconnect": 1 }"#, 2),
        (r#"{ "sleep": "1s" }, { "crash": 1 }"#, 1),
        (r#"{ "sleep": "1s" }, { "crash": 1 }, { "sleep": "1s" }, { "restart": 1 }"#, 2),
    ] {
        let fields = format!(r#""end": {{ "stop": "no Raft" }}, "steps": [{faults}, {{ "sleep": "1s" }}]"#);
        let run = play(&on("patient", scenario(&fields)));
        assert_eq!((run.violation(), run.stats.traffic(None, None).messages), (None, sent), "{faults}");
    }
}

#[test]
fn a_node_that_answers_late_gets_all_links_while_it_waits_for_its_disk_or_state_machine() {
    let node = Declaration::new("waiting", "1").with_features(Feature::ALL.iter().copied());
    let node = node.with_conventions([Convention::LateAnswers]);
    register(Implementation::new::<Builtin>(node, BuiltinSettings::default()));

    for (step, delay, waits) in
        [("hold_writes", "1ms", true), ("release_writes", "200ms", true), ("release_writes", "1ms", false)]
    {
        let fields = format!(
            r#""raft": {{ "pre_vote": true, "check_quorum": true,
                          "apply_delay": {{ "constant": "{delay}" }} }},
               "steps": [{{ "elect": 0 }}, {{ "{step}": "all" }},
                         {{ "propose": "a" }}, {{ "sleep": "90ms" }}],
               "end": {{ "live": {{ "core": {{ "quorum": {{ "connectivity": "chain" }} }} }} }}"#
        );
        let five = seaworthy::Scenario { nodes: 5, ..scenario(&fields) };
        let instead = play(&on("waiting", five)).sentences(RunWarningKind::HealedInstead).concat();
        assert_eq!(instead.ends_with("input that it has not handled"), waits, "{step}, {delay}: {instead}");
    }
}
