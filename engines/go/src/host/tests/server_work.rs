//! Tests the further work of a server's clients: each kind passes on a correct store, and finds its bugs.

use super::fake_server::{Deed, Fake};
use super::fake_store::Store;
use super::program_warnings;
use seaworthy_record::violation::{RuleId, Violation};

const KEYS: &str = "Put Get CompareAndSwap Delete Range RangeAt Transact Lease Renew Revoke Permit Access \
                    Watch WatchFrom Consecutive Deduplicates";
const UNWATCHED_KEYS: &str = "Put Get Range Transact Lease Renew Revoke";
const LOG: &str = "Append Read Watch WatchFrom Consecutive Deduplicates";
const PUBLISHED_LOG: &str = "Publish Read";
const REDELIVERED_LOG: &str = "Publish Read Watch WatchFrom Redelivers";

const ALL: &str = r#""range": 1, "range_at": 1, "transaction": 2, "lease": 4, "permission": 2, "watches": 2,
                     "watch_pause": "10ms", "retries": 2, "value_size": 100000"#;

#[test]
#[ignore = "slow"]
fn a_correct_store_passes_with_all_work_and_gets_each_operation_that_it_offers() {
    for fields in [KEYS, UNWATCHED_KEYS, LOG, PUBLISHED_LOG, REDELIVERED_LOG] {
        let store = Store::new(fields, "");
        let outcome = store.run(ALL, "");
        assert_eq!(outcome.violations, [], "{fields}");
        let warnings = program_warnings(&outcome);
        let [lacking] = &warnings[..] else { panic!("{warnings:?}") };
        assert!(lacking.ends_with(" value_size"), "{lacking}");
        assert_eq!(lacking.contains("retries"), !fields.contains("Deduplicates"), "{lacking}");

        let data = store.data.lock().unwrap();
        let mut operations = Vec::from_iter(fields.split_whitespace());
        operations.retain(|field| !["Consecutive", "Deduplicates", "Redelivers"].contains(field));
        assert!(operations.iter().all(|name| data.asked.iter().any(|asked| asked == name)), "{fields}");
        assert!(data.asked.iter().all(|asked| operations.contains(&asked.as_str())), "{fields}");

        assert_eq!(data.repeats > 0, fields.contains("Deduplicates"), "{fields}");
        assert_eq!(data.users.len(), if fields.contains("Permit") { 2 } else { 0 });
        assert_eq!(data.history.iter().flatten().map(|(_, value)| value.len()).max(), Some(2_000));
    }
}

#[test]
#[ignore = "slow"]
fn each_kind_of_work_finds_the_bugs_that_no_other_shows() {
    use RuleId::*;
    let cases = [
        (KEYS, "future_watch", r#""watches": 2"#, WatchWentBack),
        (KEYS, "half_a_transaction", r#""transaction": 3"#, WatchGap),
        (KEYS, "ignores_revision", r#""range_at": 3"#, RevisionDiffers),
        (UNWATCHED_KEYS, "old_key_in_range", r#""range": 3"#, NotLinearizable),
        (UNWATCHED_KEYS, "writes_one_key", r#""transaction": 3"#, NotLinearizable),
        (KEYS, "short_leases", r#""lease": 6"#, LeaseEndedEarly),
        (UNWATCHED_KEYS, "short_leases", r#""lease": 6"#, LeaseEndedEarly),
        (KEYS, "ignores_revoke", r#""lease": 6"#, LeaseCameBack),
        (KEYS, "no_expiry", r#""lease": 6"#, LeaseNeverEnds),
        (KEYS, "keeps_permission", r#""permission": 6"#, NotLinearizable),
        (LOG, "forgets_ids", r#""retries": 1"#, EntryRepeated),
        (LOG, "cuts_values", r#""value_size": 1000"#, EntryInvented),
    ];
    for (fields, bug, work, rule) in cases {
        let store = Store::new(fields, bug);
        assert_eq!(store.run("", "").violations, [], "{bug}");
        assert_eq!(store.run(work, "").violation().and_then(Violation::rule_id), Some(rule), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn claims_of_watches_and_logs_with_weaker_promises_are_checked() {
    let cases = [
        (KEYS, "early_progress", RuleId::WatchGap),
        (PUBLISHED_LOG, "drops_append", RuleId::AppendLost),
        (REDELIVERED_LOG, "skips_entry", RuleId::NeverDelivered),
    ];
    for (fields, bug, rule) in cases {
        let outcome = Store::new(fields, bug).run("", "");
        assert_eq!(outcome.violation().and_then(Violation::rule_id), Some(rule), "{bug}");
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_clock_excuses_a_short_lease_with_a_warning() {
    for field in ["step", "wall"] {
        let jump = format!(r#"{{ "set_clock": {{ "nodes": 1, "{field}": "+5s" }} }},"#);
        let outcome = Store::new(KEYS, "short_leases").run(r#""lease": 6"#, &jump);
        assert_eq!(outcome.violations, []);
        assert_eq!(outcome.tolerated()[0].rule_id(), Some(RuleId::LeaseEndedEarly));
        assert!(outcome.waived()[0].1.starts_with("the clock of node 1 is wrong"), "{:?}", outcome.waived());
    }
}

#[test]
fn a_step_cannot_use_a_key_of_transactions_or_leases() {
    for (work, key) in [(r#""transaction": 1"#, "t0"), (r#""lease": 1"#, "lease3")] {
        let call = format!(r#"{{ "call": {{ "get": "{key}" }} }},"#);
        let error = Store::new(KEYS, "").run_once(work, &call).unwrap_err();
        assert!(error.message.contains(&format!("needs the key `{key}`")), "{}", error.message);
        assert_eq!(Store::new(KEYS, "").run_once("", &call).unwrap().violations, []);
    }
}

#[test]
fn operations_that_do_not_fit_together_are_refused() {
    let cases = [
        ("Put Get Renew", "has `Renew`, so it also needs `Lease`"),
        ("Put Get Permit", "has `Permit`, so it also needs `Access`"),
        ("Put Get Lease StaleReads", "has `Lease` and stale reads"),
        ("Put Get Watch Redelivers", "only the watch of a log"),
        ("Append Publish Read", "has `Append` and `Publish`"),
        ("Put Get Enqueue Dequeue", "has a queue, so it cannot"),
        ("Put Get Ordered", "only a queue"),
        ("Enqueue Dequeue Cumulative", "also needs `Acknowledge`"),
        ("Put Get Detaches", "also needs `Lease`"),
        ("Publish Read Range", "for keys and for a log"),
    ];
    for (fields, reason) in cases {
        let error = Fake::new(fields, |_| Deed::Serve).connect("1").unwrap_err().to_string();
        assert!(error.contains(reason), "{error}");
    }
}
