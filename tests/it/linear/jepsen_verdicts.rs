//! Tests of the verdicts on histories as Jepsen writes them.

use seaworthy_checker::linear::{Verdict, check, check_by_search};
use seaworthy_record::history::{Assumed, History, Model};
use seaworthy_record::readers::history::parse;

#[track_caller]
fn read(text: &str) -> History {
    parse("test", text.as_bytes(), &Model::register()).unwrap_or_else(|error| panic!("{error}"))
}

#[track_caller]
fn read_kv(text: &str) -> History {
    parse("test", text.as_bytes(), &Model::kv()).unwrap_or_else(|error| panic!("{error}"))
}

#[test]
fn elements_that_are_appended_to_a_list_need_no_brackets() {
    let text = r#"{:process 0 :type :invoke :f :append :value ["k" 3]}
{:process 0 :type :ok :f :append :value ["k" 3]}
{:process 0 :type :invoke :f :read :value ["k" nil]}
{:process 0 :type :ok :f :read :value ["k" [3]]}"#;
    let history = read_kv(text);
    assert_eq!(check(&history, &Model::kv(), 1_000).verdict, Verdict::Linearizable);
}

#[test]
fn null_may_mean_that_a_value_is_not_known() {
    let text = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read nil\n";
    let mut history = read(text);
    let checked = check(&history, &Model::register(), 1_000);
    assert!(matches!(checked.verdict, Verdict::Undecided { .. }) && checked.depends_on_null);
    history.take_null_as_unknown();
    let checked = check(&history, &Model::register(), 1_000);
    assert_eq!(checked.verdict, Verdict::Linearizable);
    assert_eq!(checked.assumed, Assumed { initial: None, nulls: 1 });
    history.take_null_as_absent();
    assert!(matches!(check(&history, &Model::register(), 1_000).verdict, Verdict::Violation(_)));
    // Null is a result where keys can be absent.
    let event = |kind: &str, rest: &str| format!("{{:process 0 :type :{kind} :key 1 {rest}}}\n");
    let put = event("invoke", ":f :put :value 1") + &event("ok", ":f :put");
    let text = put + &event("invoke", ":f :get") + &event("ok", ":f :get :value nil");
    assert!(matches!(check(&read_kv(&text), &Model::kv(), 1_000).verdict, Verdict::Violation(_)));
}

#[test]
fn the_initial_value_may_be_unstated() {
    let text = "0 :invoke :read nil\n0 :ok :read 0\n0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n\
        0 :ok :read 1\n";
    let checked = check(&read(text), &Model::register(), 1_000);
    assert_eq!(checked.verdict, Verdict::Linearizable);
    assert_eq!(checked.assumed.initial, Some("0".into()));
    // What was appended to the first value is part of it.
    let event = |process: u64, kind: &str, rest: &str| {
        format!("{{:process {process} :type :{kind} :key 1 {rest}}}\n")
    };
    let calls = event(0, "invoke", ":f :append :value \"b\"")
        + &event(1, "invoke", ":f :get")
        + &event(2, "invoke", ":f :get");
    let text = calls + &event(1, "ok", ":f :get :value \"a\"") + &event(2, "ok", ":f :get :value \"ab\"");
    let checked = check(&read_kv(&text), &Model::kv(), 1_000);
    assert_eq!(checked.verdict, Verdict::Linearizable);
    assert_eq!(checked.assumed.initial, Some("a".into()));
    // Read after the register had changed, the value did not come from the beginning.
    let text = "0 :invoke :write 1\n0 :ok :write 1\n0 :invoke :read nil\n0 :ok :read 0\n";
    let checked = check(&read(text), &Model::register(), 1_000);
    assert!(matches!(checked.verdict, Verdict::Violation(_)));
    assert_eq!(checked.assumed.initial, None);
}

#[test]
fn appends_keep_the_types_of_texts_and_elements() {
    for (first, second, read, passes) in [
        ("\"1\"", "\"2\"", "\"12\"", true),
        ("\"1\"", "\"2\"", "12", false),
        ("1", "2", "\"12\"", true),
        ("1", "\"2\"", "(1 \"2\")", true),
        ("1", "\"2\"", "[1 2]", false),
        ("[1]", "[2]", "\"1,2,\"", false),
        ("{:a 1 :b 2}", ":c", "[{:b 2 :a 1} :c]", true),
        ("{:a 1 :b 2}", ":c", "[{:b 2 :a 1} \":c\"]", false),
    ] {
        let call = |f: &str, asked: &str, answer: &str| {
            format!(
                "{{:process 0 :type :invoke :f :{f} :key 1 :value {asked}}}\n\
                 {{:process 0 :type :ok :f :{f} :key 1 :value {answer}}}\n"
            )
        };
        let text = call("append", first, first) + &call("append", second, second) + &call("get", "nil", read);
        let history = read_kv(&text);
        for checked in [check(&history, &Model::kv(), 1_000), check_by_search(&history, &Model::kv(), 1_000)]
        {
            assert_eq!(checked.verdict == Verdict::Linearizable, passes, "{text}");
        }
    }
}
