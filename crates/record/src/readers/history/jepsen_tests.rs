//! Tests of histories as Jepsen writes them.

use crate::history::{Action, History, Model, Operation, Outcome, Value};
use crate::readers::history::{parse, value_named};

#[track_caller]
fn read(text: &str) -> History {
    parse("test", text.as_bytes(), &Model::register()).unwrap_or_else(|error| panic!("{error}"))
}

#[track_caller]
fn refused(text: &str) -> String {
    parse("test", text.as_bytes(), &Model::kv()).expect_err("it is wrong").to_string()
}

/// Each operation as text: key, action and result.
fn summary(history: &History) -> Vec<String> {
    let value = |value: &Option<Value>| value.as_ref().map_or_else(|| "nil".to_string(), ToString::to_string);
    let one = |operation: &Operation| {
        let result = match &operation.outcome {
            Outcome::Read(read) => value(read),
            other => format!("{other:?}"),
        };
        let what = match &operation.action {
            Action::Put(new) | Action::Append(new) => format!(" {new}"),
            Action::Cas { expected, new } => format!(" {} {new}", value(expected)),
            Action::DeleteIf { expected } => format!(" {} nil", value(expected)),
            Action::Get | Action::Delete => String::new(),
        };
        format!("{} {}{what}: {result}", operation.key, operation.action.name())
    };
    history.operations().iter().map(one).collect()
}

#[test]
fn history_edn_is_read_as_jepsen_writes_it() {
    let edn = r#"; a comment
{:process :nemesis, :type :info, :f :start, :value {:a #{"n1"}}, :time 1}
{:type :invoke, :f :write, :value 3, :process 0, :time 5, :index 1}
#jepsen.history.Op{:index 2, :time 7, :type :ok, :process 0, :f :write, :value 3}
#_{:ignored true}
{:type :invoke :f :cas :value [3 4N] :process 1 :final? true}
{:type :fail :f :cas :value [3 4] :process 1
 :error [:failed "a \"b\" \u00e9 }" \} #"[a-z\]" ##NaN 1.5M 1/2 #object[java.net.Socket 0x1f "x"] #{1 [2 {3 4}]}]}
{"type" :invoke "f" :read "value" 3 "process" 2}
{"type" "ok", "f" "read", "value" 3, "process" 2}
"#;
    let history = read(edn);
    assert_eq!(summary(&history), ["\"\" put 3: Done", "\"\" cas 3 4: Failed", "\"\" get: 3"]);
    let put = &history.operations()[0];
    assert_eq!(put.call.number, 3);
    assert_eq!(put.end.map(|end| (end.number, end.at.nanos())), Some((4, 7)));
}

#[test]
fn history_txt_is_read_as_jepsen_writes_it() {
    let columns = "0\t:invoke\t:write\t3\n0\t:ok\t:write\t3\n:nemesis\t:info\t:start\t{:a #object[\n\
                   1\t:invoke\t:read\tnil\n1\t:info\t:read\tnil\tjava.lang.Exception: no\n  at line 7\n\
                   2   :invoke  :cas   [3 4]\n2   :ok  :cas   [3 4]\n";
    let history = read(columns);
    assert_eq!(summary(&history), ["\"\" put 3: Done", "\"\" get: Unknown", "\"\" cas 3 4: Done"]);
    assert_eq!(history.operations()[2].call.number, 7);
    let log = "INFO  jepsen.util - 0\t:invoke\t:read\tnil\nWARN  other - 7\n\n\
        INFO  jepsen.util - 0\t:ok\t:read\t5\n";
    assert_eq!(summary(&read(log)), ["\"\" get: 5"]);
}

#[test]
fn jepsen_log_is_read_in_old_and_new_layouts() {
    for before in [
        "INFO  jepsen.util - ",
        "2019-05-06 07:08:09,010{GMT}\tINFO\t[jepsen worker 3] jepsen.util: ",
        "2026-05-06 07:08:09,010{GMT}\tINFO\t[jepsen worker 3] jepsen.print: ",
        "INFO [2026-05-06 07:08:09,010] jepsen worker 3 - jepsen.print ",
        "[07:08:09] INFO [jepsen.util] ",
    ] {
        let lines = [
            "Running test:\n{:concurrency 5\n :name \"cas\"}",
            ":nemesis\t:info\t:start\tnil",
            "3\t:invoke\t:write\t[7 2]",
            "3\t:ok\t:write\t[7 2]",
            "3\t:invoke\t:cas\t[7 [2 4]]",
            "3\t:info\t:cas\t[7 [2 4]]\ttimeout\n\tat java.lang.Thread.run",
            "Not linearizable. The prefix was:\n3\t:invoke\t:write\t[7 2]",
        ];
        let history = read(&lines.map(|line| format!("{before}{line}\n")).concat());
        assert_eq!(summary(&history), ["7 put 2: Done", "7 cas 2 4: Unknown"], "{before}");
        assert_eq!(history.operations()[0].call.number, 5);
    }
}

#[test]
fn a_call_and_a_return_of_the_same_time_overlap_when_sorted() {
    let history = read(
        "{:process 0 :type :invoke :f :write :value 1 :time 10}\n{:process 0 :type :ok :f :write :time 20}\n\
         {:process 1 :type :invoke :f :read :time 20}\n{:process 1 :type :ok :f :read :value 1 :time 30}",
    );
    let sorted = history.sorted_by_time().unwrap();
    let numbers = sorted.operations().iter().map(|one| (one.call.number, one.end.unwrap().number));
    assert_eq!(Vec::from_iter(numbers), [(1, 3), (2, 4)]);
}

#[test]
fn a_time_may_be_missing() {
    for none in ["-1", "nil"] {
        let text = format!(
            "{{:process 4 :type :invoke :f :write :value 1 :time 70}}\n{{:process 4 :type :ok :f :write \
             :time {none}}}"
        );
        let history = read(&text);
        assert_eq!(summary(&history), ["\"\" put 1: Done"]);
        assert!(history.disorder().is_none() && history.sorted_by_time().is_none());
    }
    assert_eq!(read(r#"{"process": 0, "type": "invoke", "op": "get", "time": null}"#).operations().len(), 1);
    assert!(refused("{:process 0 :type :invoke :f :read :time -2}").contains("expected a time"));
}

#[test]
fn arrays_are_read_and_events_on_one_line_are_counted() {
    let array = r#"[{"process": 4, "type": "info", "f": "x"}, {"process": 0, "type": "invoke", "f": "write", "value": 1},
        {"process": 0, "type": "ok", "f": "write", "value": 1, "links": [[]]}]"#;
    let history = read(&array.replace("\"process\": 4", "\"process\": \"nemesis\""));
    assert_eq!(history.operations()[0].call.number, 2);
    assert_eq!(history.operations()[0].end.map(|end| end.number), Some(3));
    let pretty = "[\n  {\n    \"process\": 0,\n    \"type\": \"invoke\",\n    \"f\": \"write\",\n    \
        \"value\": 1\n  }\n]\n";
    assert_eq!(read(pretty).operations()[0].call.number, 2);
    // As `jq .` writes them.
    let alone = pretty.replace(['[', ']'], "");
    assert_eq!(read(&alone).operations()[0].call.number, 2);
    assert_eq!(
        read("({:process 0 :type :invoke :f :read} {:process 0 :type :ok :f :read :value 1})")
            .operations()
            .len(),
        1
    );
}

#[test]
fn keys_are_found_inside_the_values() {
    let keyed = r#"[{:process 0 :type :invoke :f :read :value ["k" nil]} {:process 0 :type :ok :f :read :value ["k" 1]}
        {:process 0 :type :invoke :f :cas :value ["k" [1 2]]} {:process 0 :type :ok :f :cas :value ["k" [1 2]]}
        {:process 0 :type :invoke :f :cas :value ["l" 1 2]} {:process 0 :type :fail :f :cas :value :timeout}]"#;
    let history = read(keyed);
    assert!(history.is_by_key());
    assert_eq!(summary(&history), ["\"k\" get: 1", "\"k\" cas 1 2: Done", "\"l\" cas 1 2: Failed"]);
    // A converter may have dropped the values of the calls.
    let late = r#"{"process": 0, "type": "invoke", "f": "read"}
{"process": 1, "type": "invoke", "f": "write", "value": ["b", 2]}
{"process": 0, "type": "ok", "f": "read", "value": ["a", 1]}"#;
    assert_eq!(summary(&read(late)), ["\"a\" get: 1", "\"b\" put 2: Unknown"]);
    let plain = "{:process 0 :type :invoke :f :cas :value [1 2]}";
    assert!(!read(plain).is_by_key());
    let mixed =
        "{:process 0 :type :invoke :f :read :value [1 nil]} {:process 1 :type :invoke :f :write :value 5}";
    assert!(
        refused(mixed).contains("test:1:95: found the number 5: expected a list of two, [key, value]"),
        "{}",
        refused(mixed)
    );
}

#[test]
fn versions_inside_the_values_are_ignored() {
    let keyed = r#"{:type :invoke, :f :read, :value [0 [nil nil]], :process 0}
{:type :ok, :f :read, :value [0 [0 nil]], :process 0}
{:type :invoke, :f :write, :value [0 [nil 4]], :process 1}
{:type :ok, :f :write, :value [0 [1 4]], :process 1}
{:type :invoke, :f :cas, :value [0 [nil [4 2]]], :process 1}
{:type :ok, :f :cas, :value [0 [2 [4 2]]], :process 1}
{:type :invoke, :f :read, :value [0 [nil nil]], :process 0}
{:type :ok, :f :read, :value [0 [2 2]], :process 0}"#;
    let history = read(keyed);
    assert!(history.had_versions() && history.is_by_key());
    assert_eq!(summary(&history), ["0 get: nil", "0 put 4: Done", "0 cas 4 2: Done", "0 get: 2"]);
    let single = "0 :invoke :write [nil 4]\n0 :ok :write [1 4]\n0 :invoke :read nil\n0 :ok :read [1 4]\n";
    assert_eq!(summary(&read(single)), ["\"\" put 4: Done", "\"\" get: 4"]);
    // A cas may expect nothing.
    assert_eq!(summary(&read("0 :invoke :cas [nil 4]\n0 :ok :cas [nil 4]\n")), ["\"\" cas nil 4: Done"]);
}

#[test]
fn errors_name_the_position_and_what_was_expected() {
    for (text, message) in [
        (
            "{:process 0 :type :invoke :f :txn :value [[:r 1 nil]]}",
            "test:1:30: found the operation `txn`: expected one of get,",
        ),
        ("{:process 0 :type :invoke", "test:1:26: found the end of the file: expected a value"),
        ("{:process 0 :type}", "test:1:18: found `}`: expected the value of `type`"),
        ("[{:process :nemesis}", "test:1:21: found the end of the file: expected an event or `]`"),
        ("{:process 0 :a [1 2)}", "test:1:20: found `)`: expected a value"),
        ("{:process 0 :a {1 2)}", "test:1:20: found `)`: expected `}`"),
        ("{:process 0 :a \"x}", "test:1:16: found a text without an end"),
        ("{:process 0 :a \"\\q\"}", "test:1:16: found an escape that EDN does not have"),
        ("{:process 0 :process 1}", "test:1:13: `process` appears twice"),
        (
            "[{\"process\": \"nemesis\"}",
            "test:1:24: found the end of the file: expected a comma or the closing bracket of the array",
        ),
        ("[{:process :nemesis}] x", "test:1:23: found `x`: expected the end of the file after the array"),
        (
            "0\t:invoke\t:read\tnil\nhello\n",
            "test:2:1: found `hello`: expected an event, as in Jepsen's history.txt",
        ),
        ("0\t:invoke\t:write\tNew York\n", "test:1:18: found more than one value in this column"),
        ("0\t:invoke\n", "test:1:10: found the end of the line: expected the column `f`"),
        ("0\t:invoke\t:write\t[1\n", "test:1:20: found the end of the line: expected a value"),
    ] {
        let error = refused(text);
        assert!(error.starts_with(message), "{text}: {error}");
    }
}

#[test]
fn maps_sets_and_lists_are_keys() {
    for (key, same) in [("{:a 1 :b 2}", "{:b 2, :a 1}"), ("#{1 2}", "#{2 1}"), ("[:t 1]", "(:t 1N)")] {
        let text = format!(
            "0 :invoke :cas [{key} [1 2]]\n0 :ok :cas [{same} [1 2]]\n\
             0 :invoke :read [{same} nil]\n0 :ok :read [{same} #{{3}}]\n"
        );
        assert_eq!(summary(&read(&text)), [format!("{key} cas 1 2: Done"), format!("{key} get: #{{3}}")]);
    }
    // Without such a read, a cas of two lists has no key.
    let pairs = "0 :invoke :write [1 2]\n0 :ok :write [1 2]\n0 :invoke :cas [[1 2] [3 4]]\n";
    assert_eq!(summary(&read(pairs)), ["\"\" put [1 2]: Done", "\"\" cas [1 2] [3 4]: Unknown"]);
}

#[test]
fn values_that_cannot_be_compared_are_refused() {
    let deep = format!("{}{}", "#{".repeat(100_000), "}".repeat(100_000));
    for (value, message) in [
        ("{:a 1 :a 2}", "found `:a` twice in a map or set"),
        ("#{7 7N}", "found `7` twice in a map or set"),
        ("{:a}", "found a map with a key that has no value"),
        ("#\"a+\"", "found a regular expression"),
        ("\\nope", "found `\\nope`: expected a character"),
        (&deep, "nested too deeply"),
    ] {
        let error = refused(&format!("0 :invoke :write {value}"));
        assert!(error.contains(message), "{error}");
    }
    for value in ["1/0", "08"] {
        let error = refused(&format!("{{:process 0, :type :invoke, :f :write, :value {value}}}"));
        assert!(error.contains(&format!("found `{value}`: expected a number")), "{error}");
    }
    let set = "0 :invoke :append 1\n0 :ok :append 1\n0 :invoke :read nil\n0 :ok :read #{1}\n";
    assert!(refused(set).contains("found a set: expected text or a list, because calls append"));
}

#[test]
fn a_user_names_a_value_in_edn_and_a_plain_string_without_quotes() {
    let numbers = read("0 :invoke :write 1\n1 :invoke :write done\n");
    let texts = read("0 :invoke :write \"1\"\n");
    for (text, of_numbers, of_texts) in [
        ("0", "0", "\"0\""),
        ("\"0\"", "\"0\"", "\"0\""),
        ("new", "\"new\"", "\"new\""),
        ("done", "done", "\"done\""),
        ("1 a", "\"1 a\"", "\"1 a\""),
        ("", "\"\"", "\"\""),
        ("{:b 1, :a 2}", "{:a 2 :b 1}", "\"{:b 1, :a 2}\""),
    ] {
        assert_eq!(value_named(&numbers, text).to_string(), of_numbers);
        assert_eq!(value_named(&texts, text).to_string(), of_texts);
    }
}

#[test]
fn a_log_without_operations_is_named_as_that() {
    let start = "2026-01-01 10:00:00,000{GMT}\tINFO\t[jepsen test runner] jepsen.core: Running test:\n";
    let trace = "java.net.ConnectException: refused\n\tat java.net.Socket.connect(Socket.java:589)\n";
    for log in [
        start,
        &format!("{start}{{:concurrency 5\n :name \"cas\"}}\n{trace}"),
        trace,
        "\tat clojure.main.main(main.java:40)\n",
        "INFO  jepsen.os.debian - :n1 setting up debian\n",
        "INFO [2026-05-06 07:08:09,010] main - jepsen.cli Test options:\n",
        "[07:08:09] WARN [main] Test crashed!\n",
        r#"{"@timestamp":"2026-05-06T07:08:09Z","message":"Running test","logger_name":"jepsen.core"}"#,
    ] {
        assert!(refused(log).contains("the log has no operation: expected"), "{}", refused(log));
    }

    let nemesis = ":nemesis\t:info\t:start\tnil\n";
    let only = "has no operation, only nemesis events";
    assert!(refused(&format!("{start}INFO  jepsen.util - {nemesis}")).contains(&format!("the log {only}")));
    assert!(refused(nemesis).contains(&format!("the history {only}")));
    assert!(refused("{:process :nemesis :type :info :f :start}").contains(&format!("the history {only}")));

    let other = refused(&format!("{start}INFO  my.logger - 0\t:invoke\t:read\tnil\n"));
    assert!(other.starts_with("test:2:21: found a call in a log of an unknown layout"), "{other}");
    let titled = refused("INFO export\n{\"process\": 1, \"type\": \"invoke\", \"op\": \"get\", \"key\": 1}");
    assert!(titled.contains("found `I`: expected an event"), "{titled}");
}

#[test]
fn a_cas_may_write_nil() {
    let single = "0 :invoke :cas [1 nil]\n0 :ok :cas [1 nil]\n0 :invoke :cas [nil nil]\n";
    assert_eq!(summary(&read(single)), ["\"\" cas 1 nil: Done", "\"\" cas nil nil: Unknown"]);
    assert_eq!(summary(&read("0 :invoke :cas [7 [1 nil]]\n")), ["7 cas 1 nil: Unknown"]);
}

#[test]
fn a_process_whose_id_is_no_number_is_no_client() {
    let write = "{:process 0 :type :invoke :f :write :value 1}";
    for process in [":checker", "\"monitor\"", "nil", "[:nemesis 1]", "watcher"] {
        let event = |rest: &str| format!("{{:process {process} {rest} :value {{:a 1}}}}\n");
        let text = event(":type :invoke :f :note") + &event(":type :info :f :read") + write;
        assert_eq!(summary(&read(&text)), ["\"\" put 1: Unknown"], "{process}");
        // The history would be incomplete without this call.
        let text = event(":type :invoke :f :write") + write;
        assert!(refused(&text).contains("expected the id of a process"), "{process}");
    }
    let columns = ":checker\t:ok\t:note\tall is well\n0\t:invoke\t:write\t1\n";
    assert_eq!(summary(&read(columns)), ["\"\" put 1: Unknown"]);
}

#[test]
fn a_test_may_add_fields_that_our_own_format_has() {
    let text = "{:op 17 :process 0 :type :invoke :f :write :value 1 :seen #{2}}\n\
                {:process 0 :type :ok :f :write :value 1 :op {:id 17} :seen 3}";
    assert_eq!(summary(&read(text)), ["\"\" put 1: Done"]);
}
