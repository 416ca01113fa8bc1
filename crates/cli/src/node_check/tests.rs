//! The steps themselves. `tests/it/nodes/adapter_mistakes.rs` has the mistakes in adapters.

use super::steps::Subject;
use super::*;
use seaworthy_node::{
    Builtin, BuiltinSettings, Convention, Declaration, Event, Feature, Host, MessageFacts, Node, NodeId,
    Options, Refusal, Start, register,
};
use seaworthy_runner::Run;

/// The built-in node, without the options and events of any feature. With the setting `true`, it also misses
/// its timers.
struct Featureless(Builtin, bool);

impl Node for Featureless {
    type Message = <Builtin as Node>::Message;
    type Settings = bool;

    fn start(misses_timers: &bool, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let Options { heartbeat_ns, election_timeout_ns, .. } = &start.options;
        let mut start = start.clone();
        start.options = Options {
            heartbeat_ns: *heartbeat_ns,
            election_timeout_ns: *election_timeout_ns,
            ..Options::default()
        };
        Self(Builtin::start(&BuiltinSettings::default(), &start, host), *misses_timers)
    }

    fn handle(&mut self, event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        match event {
            Event::Timer(_) if self.1 => {}
            Event::Message { .. }
            | Event::Timer(_)
            | Event::Durable(_)
            | Event::Propose(_)
            | Event::Campaign => {
                self.0.handle(event, host);
            }
            Event::Change(_) => host.refuse(Refusal::Busy),
            _ => {}
        }
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

/// Returns a node that declares every feature, and has none.
fn featureless(name: &str, misses_timers: bool) -> Implementation {
    let declaration = Declaration::new(name, "1").with_features(Feature::ALL.iter().copied());
    let implementation = Implementation::new::<Featureless>(declaration, misses_timers);
    register(implementation.clone());
    implementation
}

#[test]
fn every_feature_and_convention_has_a_step() {
    let features = Feature::ALL.iter().map(|one| Subject::Feature(*one));
    for subject in features.chain(Convention::ALL.iter().map(|one| Subject::Convention(*one))) {
        assert!(steps::all().any(|step| step.subject == subject), "{subject:?}");
    }
}

#[test]
#[ignore = "slow"]
fn no_step_depends_on_its_seed() {
    for step in steps::all() {
        for seed in 0..10 {
            let outcome = Run::new(&step.scenario()).seed(seed).run().unwrap();
            assert_eq!(outcome.violation(), None, "{}, seed {seed}", step.name);
        }
    }
}

#[test]
fn a_node_fails_the_steps_of_the_features_that_it_ignores() {
    let node = featureless("deaf", false);
    let passes = |step: &&Step| {
        diagnosis::diagnose(step, &Evidence::gather(&step.fitted(node.declaration()), &node).unwrap())
            .is_none()
    };
    let features = steps::all().filter(|step| matches!(step.subject, Subject::Feature(_)));
    let passed: Vec<&str> = features.filter(passes).map(|step| step.name).collect();
    // A hint may be ignored, a node without a lease cannot misuse it, flow control needs no option, and the
    // server around a node does the operations.
    assert_eq!(passed, ["report_unreachable", "clock_goes_back", "flow_control", "operations"]);
}

#[test]
fn a_rust_node_gets_advice_in_the_words_of_the_trait() {
    let node = featureless("idle", true);
    let failure = steps::all().find_map(|step| match take(step, &node, &Replay::default(), &[]).unwrap() {
        Verdict::Failed(report) => Some((step.name, report)),
        _ => None,
    });
    let (step, report) = failure.unwrap();
    assert_eq!(step, "timer");
    assert_eq!(report.mistake, Mistake::NoElection);
    assert!(report.advice[0].starts_with("Start an election when `Timer::Election` fires"));
}

/// Something that a node does and the built-in node does not.
#[derive(Clone, Copy)]
enum Quirk {
    CampaignsAtStart,
    PanicsAtPreVote,
    AlwaysJoint,
}

/// The built-in node with a quirk.
struct Quirky(Builtin, Quirk);

impl Node for Quirky {
    type Message = <Builtin as Node>::Message;
    type Settings = Quirk;

    fn start(quirk: &Quirk, start: &Start, host: &mut impl Host<Self::Message>) -> Self {
        let mut node = Builtin::start(&BuiltinSettings::default(), start, host);
        if matches!(quirk, Quirk::CampaignsAtStart) && start.id == NodeId(0) {
            node.handle(Event::Campaign, host);
        }
        Self(node, *quirk)
    }

    fn handle(&mut self, mut event: Event<Self::Message>, host: &mut impl Host<Self::Message>) {
        match (self.1, &mut event) {
            (Quirk::PanicsAtPreVote, Event::Message { message, .. }) => {
                assert!(!matches!(Self::describe(message), MessageFacts::PreVote { .. }), "a bug");
            }
            (Quirk::AlwaysJoint, Event::Change(request)) => {
                request.transition = seaworthy_node::Transition::Implicit;
            }
            _ => {}
        }
        self.0.handle(event, host);
    }

    fn leader(&self) -> Option<NodeId> {
        self.0.leader()
    }

    fn describe(message: &Self::Message) -> MessageFacts {
        Builtin::describe(message)
    }
}

#[test]
#[ignore = "slow"]
fn a_node_with_every_feature_gets_advice_only_on_its_difference() {
    let line = |node: Implementation| {
        register(node.clone());
        Design::observe(&node).declaration.map(|(_, line)| line)
    };
    let declare = |name| Declaration::new(name, "1").with_features(Feature::ALL.iter().copied());
    assert_eq!(line(Implementation::new::<Builtin>(declare("same"), BuiltinSettings::default())), None);
    assert_eq!(
        line(Implementation::new::<Quirky>(declare("joint"), Quirk::AlwaysJoint)).unwrap(),
        ".with_differences([Difference::AlwaysJoint])"
    );
}

#[test]
#[ignore = "slow"]
fn neither_an_election_at_the_start_nor_a_panic_shows_a_design() {
    for (name, quirk) in [("eager", Quirk::CampaignsAtStart), ("panicking", Quirk::PanicsAtPreVote)] {
        let declaration = Declaration::new(name, "1").with_features(Feature::ALL.iter().copied());
        let node = Implementation::new::<Quirky>(declaration, quirk);
        register(node.clone());
        let observations = Design::observe(&node).observations;
        assert_eq!(Vec::from_iter(observations.iter().map(|it| it.what)), [""; 0], "{name}");
    }
}

#[test]
fn a_step_whose_check_gives_up_has_not_passed() {
    use seaworthy_outcome::{RunWarning, WarningFacts};
    use seaworthy_runner::Run;

    let mut outcome = Run::new(&seaworthy_scenario::Scenario::new("story", 1)).run().unwrap();
    outcome.caveats.push(RunWarning::new(WarningFacts::Undecided { what: "it gave up".into() }, &[]));
    assert!(matches!(Verdict::without_mistake(outcome), Verdict::Undecided(why) if why == "it gave up"));
}
