//! Each anomaly has its own signature, and none hides another.

use super::several_keys::{found, range, writes};
use super::*;
use seaworthy_record::record::LeaseAction;
use sim_core::Span;

const ADMIN_CLIENT: u16 = 7;

/// Returns the signatures of all violations, without their properties.
fn signatures(run: Run) -> Vec<String> {
    let all = run.directed(Directive::end(None)).judge().verdict();
    all.iter().map(|it| it.signature().as_str().split_once(": ").unwrap().1.to_string()).collect()
}

impl Run {
    fn on_key(self, process: u16, key: u64, action: Action, outcome: Outcome) -> Self {
        let client = self.history.len() as u64;
        let call = Call { client, number: 1, key, key_name: None, action, read: ReadKind::Log };
        let mut run = self.note(process, Note::Call(Box::new(call)));
        if outcome == Outcome::Refused {
            run = run.note(process, ClientNote::Error("status 307".into()).into());
        }
        run.note(process, Note::Return(Box::new(Return { client, number: 1, outcome, index: None })))
    }

    fn stores(self, value: &str) -> Self {
        self.on_key(CALLER, 0, Action::Put(bytes(value)), Outcome::Done)
    }

    fn gets(self, value: &str, revision: Option<u64>) -> Self {
        self.calls(Action::Get, Outcome::Read(Some(bytes(value))), revision)
    }

    fn ends_with(self, value: &str) -> Self {
        let probed = self.on_key(ADMIN_CLIENT, Call::PROBE_KEY, Action::Put(bytes("probe")), Outcome::Done);
        probed.on_key(ADMIN_CLIENT, 0, Action::Get, Outcome::Read(Some(bytes(value))))
    }
}

#[test]
fn later_reads_tell_a_stale_read_from_a_lost_write() {
    let missed = || servers().stores("a").stores("b").crash(0).gets("a", None);
    assert_eq!(signatures(missed().ends_with("b")), ["not_linearizable stale_read"]);
    assert_eq!(signatures(missed().ends_with("a")), ["not_linearizable lost_write"]);
    assert_eq!(signatures(missed().stores("c").ends_with("c")), ["not_linearizable missing_write"]);

    let both = missed().gets("b", None).stores("c").ends_with("b");
    assert_eq!(signatures(both), ["not_linearizable lost_write", "not_linearizable stale_read"]);
}

#[test]
fn only_a_read_of_the_settled_cluster_proves_a_lost_write() {
    let healed = || servers().stores("a").stores("b").directed(Directive::Settled(false));
    let settled = |early, late| healed().ends_with(early).directed(Directive::Settled(true)).ends_with(late);
    assert_eq!(signatures(settled("b", "a")), ["not_linearizable lost_write"]);
    assert_eq!(signatures(settled("a", "a")), ["not_linearizable lost_write"]);
    assert_eq!(signatures(settled("a", "b")), ["not_linearizable stale_read"]);
    assert_eq!(signatures(healed().ends_with("a")), ["not_linearizable stale_read"]);
}

#[test]
fn only_a_read_of_the_settled_cluster_proves_that_the_end_of_a_log_is_lost() {
    const WHOLE: &[(u64, &str)] = &[(1, "a"), (2, "b")];
    let healed =
        || servers().publishes("a", Some(1)).publishes("b", Some(2)).directed(Directive::Settled(false));
    let settled = |run: Run, entries| run.directed(Directive::Settled(true)).reads_log(true, entries);
    let behind = || healed().reads_log(true, &WHOLE[..1]);
    assert_eq!(signatures(settled(behind(), WHOLE)), ["entry_lost stale_read"]);
    assert_eq!(signatures(settled(behind(), &WHOLE[..1])), ["entry_lost lost_write"]);
    assert_eq!(signature(&healed().reads_log(true, &WHOLE[1..])), "entry_lost lost_write");

    let published = servers().requests(0, Request::Append(bytes("a")), Answer::Done);
    let behind = || published.clone().directed(Directive::Settled(false)).reads_log(true, &[]);
    assert_eq!(signature(&settled(behind(), &WHOLE[..1])), "");
    assert_eq!(signature(&settled(behind(), &[])), "append_lost");
    let skipped = published.clone().directed(Directive::Settled(false)).requests(
        0,
        Request::Append(bytes("b")),
        Answer::Done,
    );
    let skipped = skipped.reads_log(true, &WHOLE[1..]);
    assert_eq!(signature(&skipped), "", "the settled cluster may keep `a` and lose `b`");
    assert_eq!(signature(&settled(skipped, WHOLE)), "append_lost");
}

#[test]
fn the_next_write_tells_a_stale_revision_from_a_lost_one() {
    let behind = || servers().puts("a", 2).puts("b", 3).crash(0).gets("a", Some(2));
    assert_eq!(behind().judge().violations(), [], "the run goes on");
    assert_eq!(signature(&behind()), "position_went_back keys missing_write");
    assert_eq!(signature(&behind().puts("c", 3)), "position_went_back keys lost_write");

    let stale = ["position_went_back keys stale_read", "not_linearizable stale_read"];
    assert_eq!(signatures(behind().puts("c", 4)), stale);
    assert_eq!(signatures(behind().puts("c", 4).puts("d", 4)), ["position_reused keys", stale[0], stale[1]]);
}

#[test]
fn a_node_that_goes_on_from_an_old_revision_has_lost_writes_that_the_others_still_have() {
    let asks = |run: Run, node| run.note(CALLER, ClientNote::Asks(ProcessId(node)).into());
    let behind = asks(servers().puts("a", 2).puts("b", 3).crash(1), 1).gets("a", Some(2));
    let diverged = asks(asks(behind, 0).puts("c", 4), 1).puts("d", 4);
    assert_eq!(signature(&diverged), "position_went_back keys lost_write");
}

#[test]
fn a_loss_that_revisions_values_and_replicas_show_is_one_violation() {
    let asks = |run: Run, node| run.note(CALLER, ClientNote::Asks(ProcessId(node)).into());
    let compared = |crashed, differing| {
        let written = servers().puts("a", 2).puts("b", 3).crash(crashed);
        let mut run = asks(written, 1).gets("a", Some(2)).ends_with("a");
        for node in 0..3 {
            let state = bytes(if node == differing { "a" } else { "b" });
            run = run.requests(node, Request::State, Answer::State(state));
        }
        signatures(run.directed(Directive::CompareReplicas(ProcessId::all(3).collect())))
    };
    assert_eq!(compared(1, 1), ["position_went_back keys lost_write"]);
    assert_eq!(compared(0, 1)[0], "quiet_replicas_differ");
    assert_eq!(compared(1, 2)[0], "quiet_replicas_differ");
}

#[test]
fn stale_reads_accuse_no_lease_and_hide_none_that_a_watch_shows() {
    let on_lease = |action| Request::Lease { key: bytes("lease0"), action };
    let grant = on_lease(LeaseAction::Grant { value: bytes("v"), lifetime: Span::from_secs(5) });
    let missed =
        servers().requests(0, grant, Answer::Done).requests(0, on_lease(LeaseAction::Read), found("", None));
    assert_eq!(signatures(missed.clone()), ["lease_ended_early"]);

    let properties = vec![Property::LeaseConsistency];
    let waiver = Directive::Waiver { properties, cause: Cause::WipedDisk, because: String::new() };
    assert_eq!(signatures(missed.clone().directed(waiver)), ["lease_ended_early"]);

    let stale = missed.stores("a").stores("b").gets("a", None);
    assert_eq!(signatures(stale.clone()), ["not_linearizable stale_read"]);
    let properties = vec![Property::Linearizability];
    let waiver = Directive::Waiver { properties, cause: Cause::CheckOnly, because: String::new() };
    assert_eq!(signatures(stale.clone().directed(waiver)), ["lease_ended_early"]);

    let deletion = StreamEntry { value: None, ..entry(9, "lease0", "") };
    let watched = stale.watches(Stream::Keys, None, false).sees(deletion);
    assert_eq!(signatures(watched), ["lease_ended_early", "not_linearizable stale_read"]);
}

#[test]
fn a_broken_swap_hides_no_gap_of_a_watch_in_another_key() {
    let swapped = servers().on_key(CALLER, 1, Action::Put(bytes("x")), Outcome::Done);
    let swapped = swapped.on_key(CALLER, 1, Action::Cas(None, bytes("y")), Outcome::Done);
    let run = swapped.puts("a", 3).stores("b").puts("c", 5).watches(Stream::Keys, Some(3), false);
    let run = run.sees(entry(3, "k0", "a")).sees(entry(5, "k0", "c"));
    let run = run.note(WATCHER, ClientNote::WatchReaches(5).into());
    assert_eq!(signatures(run), ["watch_gap keys", "not_linearizable broken_swap"]);
}

#[test]
fn the_final_read_tells_a_stale_read_of_the_log_from_a_lost_entry() {
    let missed = || three_appends().crash(0).requests(1, Request::ReadEntry(4), Answer::Entries(Vec::new()));
    assert_eq!(signatures(missed().reads_log(true, &[(1, "a"), (4, "c")])), ["entry_lost stale_read"]);
    assert_eq!(signatures(missed().reads_log(true, &[(1, "a")])), ["entry_lost lost_write"]);
    assert_eq!(signatures(missed().publishes("d", Some(4))), ["entry_lost lost_write"]);
}

#[test]
fn a_waiver_does_not_excuse_an_earlier_answer() {
    let properties = Property::OUTSIDE.to_vec();
    let waiver = Directive::Waiver { properties, cause: Cause::WipedDisk, because: String::new() };
    let run = servers().puts("a", 2).gets("a", Some(1)).directed(waiver);
    assert_eq!(signatures(run), ["position_went_back keys stale_read"]);
}

#[test]
fn each_kind_of_wrong_answer_in_one_history_is_reported() {
    let run = servers().stores("a").stores("b").gets("a", None).gets("z", None);
    let run = run.requests(0, range("k0", None), found("k0=a", None));
    let run = run.calls(Action::Cas(Some(bytes("a")), bytes("c")), Outcome::Done, None);
    let run = run.on_key(CALLER, Call::PERMISSION_KEY, Action::Get, Outcome::Read(Some(bytes("allowed"))));

    let expected = ["invented_value", "broken_swap", "wrong_permission", "broken_range", "stale_read"];
    assert_eq!(signatures(run), expected.map(|anomaly| format!("not_linearizable {anomaly}")));
}

#[test]
fn the_value_of_a_refused_write_has_its_own_headline_and_the_signature_of_its_rule() {
    let put = || servers().on_key(CALLER, 0, Action::Put(bytes("a")), Outcome::Refused);
    let swap = || servers().calls(Action::Cas(Some(bytes("b")), bytes("a")), Outcome::Mismatch(None), None);
    let append = || servers().requests(0, Request::Append(bytes("a")), Answer::Refused);
    let runs = [
        (put().gets("a", None), "not_linearizable refused_write"),
        (put().requests(0, range("k", Some(2)), found("k0=a", None)), "value_invented"),
        (put().watches(Stream::Keys, None, false).sees(entry(2, "k0", "a")), "entry_invented keys"),
        (swap().watches(Stream::Keys, None, false).sees(entry(2, "k0", "a")), "entry_invented keys"),
        (append().reads_log(true, &[(1, "a")]), "entry_invented log"),
    ];
    for (run, signature) in runs {
        let found = run.verdict().unwrap();
        assert_eq!(found.headline(), "A write that the client reported as without effect has had one");
        assert!(found.rule().starts_with("A write that is refused"), "{found}");
        assert!(found.signature().as_str().ends_with(signature), "{}", found.signature());
    }

    let invented = servers().reads_log(true, &[(1, "a")]).verdict().unwrap();
    assert!(invented.headline().ends_with("returned an entry that no client wrote"), "{invented}");
}

#[test]
fn the_value_of_a_refused_write_names_that_write_and_suspects_both_sides() {
    let refused = || servers().on_key(CALLER, 0, Action::Put(bytes("a")), Outcome::Refused);
    let runs = [
        refused().gets("a", None),
        refused().calls(Action::Cas(None, bytes("b")), Outcome::Mismatch(Some(bytes("a"))), None),
        refused().requests(0, range("k", None), found("k0=a", None)),
        refused().requests(0, range("k", Some(2)), found("k0=a", None)),
        refused().watches(Stream::Keys, None, false).sees(entry(2, "k0", "a")),
    ];
    for found in runs.map(|run| run.verdict().unwrap()) {
        assert!(found.what.contains(r#"comes from put "k0" = "a" (#2)"#), "{found}");
        assert!(
            found.what.ends_with("as `NoEffect: status 307`; the server or the client is wrong about that"),
            "{found}"
        );
        assert!(found.conflicting_calls().contains(&2), "{found}");
    }

    let aborted = servers().requests(0, writes("t0=a t1=a"), Answer::Refused);
    let runs = [
        aborted.requests(0, range("t", None), found("t1=a", None)),
        servers().requests(0, Request::Append(bytes("a")), Answer::Refused).reads_log(true, &[(1, "a")]),
    ];
    for found in runs.map(|run| run.verdict().unwrap()) {
        assert!(
            found.what.ends_with("as `NoEffect`; the server or the client is wrong about that"),
            "{found}"
        );
    }
}

#[test]
fn with_stale_reads_no_revision_of_a_read_must_be_current() {
    let program = Some(Recognition::opaque(vec![Recognition::STALE_READS.into()]));
    let rules = Directive::Rules(vec![NodeRules { program, ..NodeRules::default() }; 3]);
    let written = || run(3).directed(rules.clone()).puts("a", 2).puts("b", 4);
    let ranges = |text, revision| signature(&written().requests(0, range("k", None), found(text, revision)));

    assert_eq!(signature(&written().gets("b", Some(3))), "");
    assert_eq!([ranges("k0=a", Some(2)), ranges("k0=a", None)], ["", ""]);
    assert_eq!(ranges("k0=a", Some(4)), "revision_differs");
    assert_eq!(signature(&written().ends_with("a")), "not_linearizable lost_write");
}
