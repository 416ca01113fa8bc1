//! Each kind is recognized in each of its notations, and reports are not taken for inputs.

use super::FileKind;

#[test]
fn inputs_are_recognized_in_every_notation() {
    for (kind, texts) in [
        (
            FileKind::Scenario,
            &["// Mine.\n{ \"name\": \"a\",\n \"nodes\": 3 }", r#"/* a */ {"steps": [{"#][..],
        ),
        (
            FileKind::History,
            &[
                r#"{"process": 0, "type": "Invoke"}"#,
                r#"[{"type": ":invoke", "f": ":read", "name": "a", "nodes": 3}]"#,
                "#jepsen.history.Op{:index 0, :type :invoke}",
                r#"{"type" :invoke}"#,
                r#"{"schema_version":1,"type":"invoke"} {"schema_version":1,"type":"ok"}"#,
                ":nemesis\t:info\t:start\tnil\n0\t:invoke\t:write\t\"a\"",
                "2024-01-01T00:00:00.0Z 0 invoke read nil",
                "INFO [jepsen test runner] jepsen.core: Running test:",
            ],
        ),
        (FileKind::Project, &["# Ours.\n[node.mine]\n", "[[ accept ]]", "node.mine.command = './raft'"]),
        (FileKind::StoredFiles, &[r#"{"files_version":1,"config":{}}"#]),
        (FileKind::Scorecard, &[r#"{ "schema_version": 1, "situations": [] }"#]),
        (
            FileKind::TestLog,
            &["=== RUN   TestElection", "19:13:08.952016 [2] becomes Candidate", r#"{"Action":"output"}"#],
        ),
    ] {
        for text in texts {
            assert_eq!(FileKind::of_text(text), Some(kind), "{text}");
        }
    }
}

#[test]
fn reports_that_quote_an_input_are_no_inputs() {
    for text in [
        "",
        "<?xml version=\"1.0\"?>\n<failure>\n[[accept]]\n{\"steps\": []}</failure>",
        r#"{"schema_version":1,"name":"a","nodes":3,"steps":[]}"#,
        r#"1.5 n0 write(1, "=== RUN   TestA 0 :invoke :read jepsen.core {\"type\":\"invoke\"}", 64) = 64"#,
        "mode: set\nexample.com/raft/node.go:10.2,12.3 1 0",
    ] {
        assert_eq!(FileKind::of_text(text), None, "{text}");
    }
}
