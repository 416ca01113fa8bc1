//! Tests of the zones: what they decide, what they leave undecided, and their explanations.

use crate::linear::testing::script;

#[test]
fn overlapping_gets_may_see_the_old_value_before_the_new_one() {
    let script = script().puts(1, "a").put(1, "b");
    script.clone().reads(2, "a").reads(2, "b").ok(1).holds();
    let (calls, why) = script.reads(2, "b").reads(2, "a").ok(1).breaks();
    assert_eq!(calls, [1, 3, 4, 6]);
    let forced = r#"and get #4 began after put #1 of "a" had completed"#;
    assert_eq!(
        why,
        format!(r#"get #6 returned "a", although it began after get #4 had returned "b", {forced}"#)
    );
}

#[test]
fn a_stale_get_is_a_violation_unless_it_overlaps_the_put() {
    let (calls, _) = script().puts(1, "a").puts(1, "b").reads(2, "a").breaks();
    assert_eq!(calls, [1, 3, 5]);
    script().puts(1, "a").get(2).puts(1, "b").read(2, "a").holds();
}

#[test]
fn the_initial_value_comes_first() {
    script().reads(1, "-").puts(1, "a").holds();
    let (calls, why) = script().puts(1, "a").reads(1, "-").breaks();
    assert_eq!(calls, [1, 3]);
    assert_eq!(why, r#"get #3 returned nothing, although it began after put #1 of "a" had completed"#);
    script().starting_with("0").reads(1, "0").puts(1, "a").holds();
    script().starting_with("0").puts(1, "a").reads(1, "0").breaks();
    script().starting_with("0").reads(1, "-").breaks();
}

#[test]
fn a_value_that_was_never_written_is_a_violation() {
    let (calls, why) = script().puts(1, "a").reads(1, "b").breaks();
    assert_eq!(calls, [3]);
    assert_eq!(why, "#3 found \"b\", which the key can never have held");
    script().put(1, "a").failed(1).reads(1, "a").breaks();
}

#[test]
fn a_get_that_returns_before_the_put_is_called_is_a_violation() {
    let (calls, why) = script().reads(1, "a").puts(2, "a").breaks();
    assert_eq!(calls, [1, 3]);
    assert_eq!(why, "get #1 saw the value of put #3 of \"a\", but returned before that call began");
    script().get(1).put(2, "a").read(1, "a").ok(2).holds();
}

#[test]
fn a_lost_put_may_take_effect_late_or_never_but_not_twice() {
    let script = script().put(9, "late").puts(1, "a");
    script.clone().reads(1, "a").holds();
    script.clone().reads(1, "a").reads(1, "late").holds();
    script.reads(1, "a").reads(1, "late").reads(1, "a").breaks();
}

#[test]
fn cas_operations_form_chains() {
    let chain = script().puts(1, "a").cas(1, "a", "b").ok(1).cas(2, "b", "c").ok(2);
    chain.clone().reads(1, "c").holds();
    let (calls, _) = chain.reads(1, "b").breaks();
    assert_eq!(calls, [1, 3, 5, 7], "with all that the values come from");
    let (calls, why) = script().puts(1, "a").cas(1, "a", "b").cas(2, "a", "c").ok(1).ok(2).breaks();
    assert_eq!(calls, [1, 3, 4]);
    assert_eq!(
        why,
        "cas #3 to \"b\" and cas #4 to \"c\" both replaced the value of put #1 of \"a\", which can be \
         replaced once"
    );
    let (_, why) = script().cas(1, "a", "b").cas(2, "b", "a").ok(1).ok(2).breaks();
    assert_eq!(why, "each of these needs a value that only another of them can have made");
}

#[test]
fn a_put_may_not_come_between_the_two_values_of_a_cas() {
    // The put of c ends before the cas begins, and begins after a is there.
    let script = script().puts(1, "a").puts(2, "c").cas(1, "a", "b").ok(1);
    script.breaks();
}

#[test]
fn a_failed_cas_is_a_get() {
    script().puts(1, "a").cas(1, "z", "b").saw(1, "a").holds();
    script().puts(1, "a").puts(1, "c").cas(1, "z", "b").saw(1, "a").breaks();
    let (calls, why) = script().puts(1, "a").cas(1, "a", "b").saw(1, "a").breaks();
    assert_eq!(calls, vec![3]);
    assert_eq!(why.as_str(), "#3 failed, though it saw what it expected");
}

#[test]
fn a_lost_cas_counts_only_if_its_value_was_observed() {
    let script = script().puts(1, "a").cas(8, "a", "b").cas(9, "b", "c");
    script.clone().reads(1, "a").holds();
    script.clone().reads(1, "c").holds();
    // If c was there, so was b before it, and a before that.
    script.reads(1, "c").reads(1, "a").breaks();
}

#[test]
fn gets_determine_the_order_of_appends() {
    let script = script().append(1, "p,").append(2, "q,").ok(1).ok(2);
    script.clone().reads(1, "q,p,").holds();
    script.clone().appends(1, "r,").reads(1, "p,q,r,").holds();
    let (calls, why) = script.clone().get(1).get(2).read(1, "p,q,").read(2, "q,p,").breaks();
    assert_eq!(calls, [1, 2, 5, 6]);
    assert!(why.contains("saw different values right before"), "{why}");
    script.clone().appends(1, "r,").reads(1, "p,r,").breaks();
    script.clone().appends(1, "r,").reads(1, "r,p,q,").breaks();
    script.puts(1, "new,").appends(1, "r,").reads(1, "new,r,").holds();
}

#[test]
fn an_unobserved_append_may_come_before_any_put() {
    script().append(1, "p,").append(2, "q,").ok(1).ok(2).put(1, "a,").reads(2, "a,").ok(1).holds();
    script().appends(1, "p,").puts(1, "a,").reads(1, "a,").holds();
    script().puts(1, "a,").appends(1, "p,").reads(1, "a,").breaks();
}

#[test]
fn values_written_twice_are_left_to_the_search_if_they_were_observed() {
    script().puts(1, "a").puts(1, "b").puts(1, "a").reads(1, "a").holds_after_search();
    script().puts(1, "a").puts(1, "b").puts(1, "a").puts(1, "c").reads(1, "c").holds();
    script().puts(1, "a").delete(1).ok(1).reads(1, "-").holds_after_search();
    script().starting_with("0").puts(1, "a").delete(1).ok(1).reads(1, "-").holds();
    // An observation that is impossible in any case is still reported.
    script().puts(1, "a").puts(1, "a").reads(1, "a").reads(1, "b").breaks();
}

#[test]
fn appends_that_can_be_split_in_several_ways_are_left_to_the_search() {
    script().appends(1, "a").appends(1, "aa").reads(1, "aaa").holds_after_search();
    script().appends(1, "").reads(1, "").holds_after_search();
}
