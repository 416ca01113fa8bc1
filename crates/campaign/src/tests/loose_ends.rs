//! Tests of failures that no replay confirms, or that join no chunk.

use super::engine::Fake;
use super::stored::{entry_after, failed};
use super::{IDLE, RESTART, Search, scenario, sweep};
use crate::accepted::Finding;
use crate::chunks::{self, Collector, Piece, Worker};
use crate::parallel::{Flow, Series, Unwanted};
use crate::results::{CampaignResults, Chunk, EvidenceKind, OverlongRun};
use crate::tests::front_ends::Listener;
use crate::trial_runner::TrialRunner;
use crate::{Accepted, Watch};
use seaworthy_fuzz::Scope;
use seaworthy_record::violation::Hindrance;
use seaworthy_scenario::Seed;

const LOSS: &str = "the first run violates linearizability: ";

#[test]
fn a_failure_whose_replay_differs_is_quoted_and_stored() {
    let fake = Fake::register("quoted");
    fake.switches().forgets = true;
    fake.switches().diverges = true;
    let scenario = scenario("quoted", RESTART);

    let outcome = sweep(&scenario, 1..2, 1).unwrap().remove(0);
    assert!(outcome.lacks_verdict() && outcome.violations[0].what.contains(LOSS), "{:?}", outcome.violations);

    let text = Search::of_scenario(&scenario, 1).run().unwrap().results.text();
    let stored = CampaignResults::parse(&text).unwrap();
    let found = stored.failed().next().unwrap();
    assert!(found.lacks_verdict() && found.message.as_ref().unwrap().0.starts_with("linearizability: "));
}

#[test]
fn a_change_on_the_host_ends_a_campaign_and_its_error_quotes_the_failure() {
    let fake = Fake::register("host");
    fake.switches().forgets = true;
    fake.switches().host_changes_after = Some(0);
    let error = Search::of_scenario(&scenario("host", RESTART), 8).run().err().unwrap();
    assert!(error.blames_host() && error.message.contains(LOSS), "{error}");

    let outcome = sweep(&scenario("host", IDLE), 99..100, 1).unwrap().remove(0);
    assert_eq!(outcome.violations[0].hindrance(), Some(Hindrance::Host));
}

/// Makes one run of a campaign before its turn, and then ends the campaign.
fn make_and_leave_out(campaign: &Search, run: u64, accepted: &Accepted, results: &mut CampaignResults) {
    let scope = Scope::default();
    let node = seaworthy_node::find(campaign.campaign.node()).expect("the node is registered");
    let plan = campaign.plan(node.declaration(), &scope, accepted);

    let on_progress = &mut |_| {};
    let search = &chunks::Search::new(&plan, results, Watch::start(), on_progress);
    let mut listener = Listener::of(node.declaration().name());
    listener.campaign = campaign.campaign.clone();
    let worker = Worker { search, front_end: &listener };
    drop(worker.make(&Piece::Run(run), &mut TrialRunner::default(), &Unwanted::default()));
    Collector::new(search, results, &mut |_, _| Flow::Continue).finish().expect("the campaign can end");
}

#[test]
fn the_failure_of_a_run_that_never_has_its_turn_is_reported_and_stored_once() {
    Fake::register("stray").switches().forgets = true;
    let campaign = Search::of_scenario(&scenario("stray", RESTART), 4);
    let mut results = CampaignResults::new(campaign.campaign.clone(), campaign.bound());
    make_and_leave_out(&campaign, 2, &Accepted::default(), &mut results);

    let stored = CampaignResults::parse(&results.text()).unwrap();
    assert_eq!(Vec::from_iter(stored.failed().map(|found| found.seed)), [Seed(3)]);
    let whole = Search { failures_max: 9, ..campaign };
    assert_eq!(whole.resume(stored).unwrap().results.text(), whole.run().unwrap().results.text());
}

#[test]
fn a_run_that_never_has_its_turn_is_accepted_only_with_the_evidence_of_the_entry() {
    Fake::register("stray_evidence").switches().forgets = true;
    let scenario = scenario("stray_evidence", RESTART);
    let campaign = Search::of_scenario(&scenario, 4);
    let signatures = super::run(&scenario, 3).signatures();
    let signatures = Vec::from_iter(signatures.iter().map(|it| it.as_str()));

    for (event, expected) in [("restart", 0), ("partition", 1)] {
        let entry = |signature: &&str| entry_after(1, signature, event);
        let entries: Vec<Finding> = signatures.iter().map(entry).collect();
        let accepted = super::stored::accepted(&entries);

        // An accepted failure with the same signatures does not stand for a new one.
        let mut known = failed(&signatures);
        known.evidence = [(EvidenceKind::After, [(event.into(), 5)].into())].into();
        assert!(accepted.accepts(&known));
        for earlier in [Vec::new(), vec![known]] {
            let mut results = super::stored::results(campaign.campaign.clone(), &[0], earlier);
            make_and_leave_out(&campaign, 2, &accepted, &mut results);
            let added = Vec::from_iter(results.failed().filter(|found| found.seed == Seed(3)));
            assert_eq!(added.len(), expected, "{event}");
            assert!(added.iter().all(|found| !accepted.accepts(found)));
        }
    }
}

#[test]
fn an_overlong_run_counts_until_a_later_command_has_finished_it() {
    let mut results = CampaignResults::new(super::stored::campaign(), None);
    results.add_overlong(OverlongRun { chunk: 1, position: 2, seed: Seed(7), trial: None });
    let mut results = CampaignResults::parse(&results.text()).unwrap();
    for (runs, open) in [(2, 1), (3, 0)] {
        results.add(Chunk { number: 1, runs, ..Chunk::default() }).unwrap();
        assert_eq!(results.overlong().count(), open);
    }
}
