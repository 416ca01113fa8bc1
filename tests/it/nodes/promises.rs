//! What any node must do: serve each kind of request that it declares. It need not be quick to campaign.

use crate::support::{example_scenarios, play, scenario};
use seaworthy::{Run, Scenario};
use seaworthy_fuzz::{FaultKind, LIMITS, Scope, Strategy, draw_for, run_seed};
use seaworthy_node::{
    Builtin, BuiltinSettings, Change, Declaration, Event, Feature, Host, Implementation, MessageFacts, Node,
    NodeId, ReadMode, Start, TimeoutRange, Timer, register,
};
use seaworthy_outcome::RunWarningKind;
use seaworthy_scenario::{End, Expect};
use test_host::bulk;

type Message = <Builtin as Node>::Message;

/// The kinds of request, as signatures name them.
const KINDS: [&str; 6] = ["read", "lease_read", "follower_read", "forward", "change", "transfer"];

/// Of the events of a `kind`, a node handles only every `nth`. With the kind `lease`, it confirms lease reads
/// with a quorum instead. With `read_and_resign`, a leader begins a transfer in place of each read.
#[derive(Clone, Copy, Debug)]
struct Deafness {
    kind: &'static str,
    nth: u32,
}

/// The built-in node, which ignores some events. It takes any operation for a request to transfer.
#[derive(Clone)]
struct Deaf {
    node: Builtin,
    id: NodeId,
    timeout: TimeoutRange,
    deafness: Deafness,
    count: u32,
}

impl Deaf {
    fn kind_of(&self, event: &Event<Message>) -> &'static str {
        let follows = self.leader() != Some(self.id);
        match event {
            Event::Read { .. } if follows => "follower_read",
            Event::Read { mode: ReadMode::Lease, .. } => "lease_read",
            Event::Read { .. } => "read",
            Event::Propose(_) if follows => "forward",
            Event::Change(request) if matches!(request.changes[..], [Change::AddLearner(_)]) => "demotion",
            Event::Change(_) => "change",
            Event::Transfer { .. } => "transfer",
            Event::Timer(Timer::Election) if follows => "timeout",
            _ => "other",
        }
    }
}

impl Node for Deaf {
    type Message = Message;
    type Settings = Deafness;

    fn start(deafness: &Deafness, start: &Start, host: &mut impl Host<Message>) -> Self {
        let node = Builtin::start(&BuiltinSettings::default(), start, host);
        Self { node, id: start.id, timeout: start.election_timeout(), deafness: *deafness, count: 0 }
    }

    fn handle(&mut self, mut event: Event<Message>, host: &mut impl Host<Message>) {
        if let ("lease", Event::Read { mode, .. }) = (self.deafness.kind, &mut event) {
            *mode = ReadMode::Index;
        }

        if let ("read_and_resign", Event::Read { .. }) | (_, Event::Administer(_)) =
            (self.deafness.kind, &event)
        {
            event = Event::Transfer { to: NodeId((self.id.0 + 1) % 3) };
        }

        // The wait for an election begins anew with each message of the leader.
        let is_from_leader = matches!(event, Event::Message { from, .. } if self.leader() == Some(from));
        if self.deafness.kind == "timeout" && is_from_leader {
            self.count = 0;
        }

        let is_counted = self.kind_of(&event) == self.deafness.kind;
        self.count += u32::from(is_counted);
        if !is_counted || self.count.is_multiple_of(self.deafness.nth) {
            self.node.handle(event, host);
        } else if let Event::Timer(timer) = event {
            host.set_timer(timer, self.timeout);
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.node.leader()
    }

    fn describe(message: &Message) -> MessageFacts {
        Builtin::describe(message)
    }

    fn size(message: &Message) -> u32 {
        Builtin::size(message)
    }
}

/// Registers a node that promises no drills.
fn deaf(kind: &'static str, nth: u32) -> Declaration {
    let features = Feature::ALL.iter().copied().filter(|feature| *feature != Feature::Drills);
    let node = Declaration::new(&format!("deaf-{kind}-{nth}"), "1").with_features(features);
    let node = node.with_operations((kind == "lease").then_some("resign"));
    register(Implementation::new::<Deaf>(node.clone(), Deafness { kind, nth }));
    node
}

fn requests(node: &Declaration, each_request: bool) -> Scenario {
    let fields = format!(
        r#""raft": {{ "check_quorum": true, "lease_reads": true, "forward_proposals": true }},
           "end": {{ "live": {{ "each_request": {each_request} }} }}"#
    );
    Scenario { implementation: Some(node.label()), ..scenario(&fields) }
}

fn asks_for_requests(scenario: &Scenario) -> bool {
    matches!(&scenario.end, End::Live(live) if live.each_request)
}

#[test]
fn a_node_fails_if_it_never_serves_a_kind_of_request() {
    for kind in KINDS {
        let node = deaf(kind, u32::MAX);
        let outcome = play(&requests(&node, true));
        let signature = outcome.violation().expect(kind).signature();
        assert_eq!(signature.as_str(), format!("convergence: no_progress {kind} in end"));
        assert_eq!(play(&requests(&node, true)), outcome);

        assert_eq!(play(&requests(&node, false)).violations, []);
    }
}

#[test]
fn a_node_may_drop_most_requests() {
    for kind in KINDS {
        assert_eq!(play(&requests(&deaf(kind, 5), true)).violations, [], "{kind}");
    }
}

#[test]
fn a_node_with_learners_need_not_demote_a_voter() {
    assert_eq!(play(&requests(&deaf("demotion", u32::MAX), true)).violations, []);
}

#[test]
fn a_short_time_limit_leaves_a_request_all_its_attempts() {
    let violations = |kind, nth| {
        let hurried = scenario(r#""end": { "live": { "within": "2s", "each_request": true } }"#);
        play(&Scenario { implementation: Some(deaf(kind, nth).label()), ..hurried }).violations
    };
    assert_eq!(violations("demotion", u32::MAX), []);
    assert_eq!(violations("read", 20), []);

    let what = &violations("read", 21)[0].what;
    assert!(what.contains("(time limit 24s): attempt 20 was at node"), "{what}");
}

#[test]
fn a_request_fails_at_the_time_limit_if_leaders_keep_changing() {
    let node = deaf("read_and_resign", 1);
    for (within, limit) in [("2s", "24s"), ("50s", "50s")] {
        let end = format!(r#""end": {{ "live": {{ "within": "{within}", "each_request": true }} }}"#);
        let outcome = play(&Scenario { implementation: Some(node.label()), ..scenario(&end) });

        let what = &outcome.violations[0].what;
        assert!(what.contains(&format!("(time limit {limit}): attempt 1 was at node")), "{what}");
    }
}

#[test]
fn a_leader_may_lack_its_lease_only_after_a_transfer_or_an_operation() {
    let node = deaf("lease", u32::MAX);
    let drilled = |steps, drill| {
        let fields = format!(
            r#""raft": {{ "check_quorum": true, "lease_reads": true }},
               "steps": [{steps}],
               "end": {{ "live": {{ "drills": ["{drill}"] }} }}"#
        );
        play(&Scenario { implementation: Some(node.label()), ..scenario(&fields) })
    };

    let signature = drilled("", "requests").violation().unwrap().signature();
    assert!(signature.as_str().starts_with("availability: read_not_served lease"), "{signature:?}");

    let resign = r#"{ "elect": 0 }, { "administer": { "operation": "resign", "node": 0 } }"#;
    for outcome in [drilled("", "failed_transfer"), drilled(resign, "requests")] {
        assert_eq!(outcome.violations, []);
        assert_eq!(outcome.sentences(RunWarningKind::SkippedDrill), [""; 0]);
    }
}

#[test]
fn a_scope_without_membership_changes_has_no_requests() {
    let node = deaf("nothing", 1);
    for (kind, is_asked) in [(FaultKind::Membership, true), (FaultKind::Crashes, false)] {
        let scope = Scope { faults: Some(vec![kind]), ..Scope::default() };
        assert_eq!((0..40).any(|seed| asks_for_requests(&scope.draw(seed, Some(&node)).unwrap())), is_asked);
    }
}

#[test]
fn the_requests_leave_the_members_as_they_were() {
    let outcome =
        play(&scenario(r#""end": { "live": { "each_request": true, "drills": ["failed_transfer"] } }"#));
    assert_eq!(outcome.violations, []);
    assert_eq!(outcome.sentences(RunWarningKind::SkippedDrill), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn the_search_asks_for_each_request_and_accuses_no_correct_node() {
    let node = deaf("nothing", 1);
    let runs = bulk(400, 5_000);
    let mut asked = 0;
    for seed in (0..runs).map(|index| run_seed(5, index)) {
        let drawn = draw_for(Strategy::Portfolio, seed, &node);
        if asks_for_requests(&drawn) {
            asked += 1;
            assert_eq!(Run::new(&drawn).seed(seed).limits(LIMITS).run().unwrap().violations, [], "{seed:#x}");
        }
    }
    assert!(asked > runs / 3, "{asked}");
}

#[test]
fn shrinking_keeps_the_requests_only_if_the_failure_needs_them() {
    for (kind, is_needed) in [("transfer", true), ("timeout", false)] {
        let failing = requests(&deaf(kind, u32::MAX), true);
        let minimal = seaworthy_failure::shrink::shrink(&failing, 1, LIMITS).unwrap().unwrap().scenario;
        assert_eq!(asks_for_requests(&minimal), is_needed, "{kind}");
    }
}

#[test]
#[ignore = "slow"]
fn the_example_scenarios_pass_on_a_node_that_waits_three_timeouts_before_it_campaigns() {
    let node = deaf("timeout", 3);
    let mut passed = 0;
    let mut failed = Vec::new();
    for (path, example) in example_scenarios() {
        let Ok(fitted) = seaworthy_runner::fit(&example, &node) else { continue };
        if fitted.expect != Expect::Pass {
            continue;
        }

        let mut outcomes = (0..bulk(1, 10)).map(|seed| Run::new(&fitted).seed(seed).run().unwrap());
        match outcomes.find(|outcome| !outcome.verdict.as_expected()) {
            Some(outcome) => {
                failed.push(format!("{path:?}, seed {}: {}", outcome.seed, outcome.violations[0].what))
            }
            None => passed += 1,
        }
    }
    assert!(failed.is_empty(), "{}", failed.join("\n"));
    assert!(passed > 300, "{passed}");
}
