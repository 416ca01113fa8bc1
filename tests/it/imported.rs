//! Logs of Go's Raft tests as programs print them today, and logs of other programs.

use crate::support::{program, text};
use std::io::Write;
use std::process::{Output, Stdio};

const NOT_UNDERSTOOD: &str = "not understood";

/// Runs a command with this standard input.
fn piped(arguments: &[&str], input: &str) -> Output {
    let mut child = program()
        .args(arguments)
        .stdin(Stdio::piped())
        .stdout(Stdio::piped())
        .stderr(Stdio::piped())
        .spawn()
        .expect("the program starts");
    child.stdin.take().expect("a pipe").write_all(input.as_bytes()).expect("the program reads all of it");
    child.wait_with_output().expect("the program ends")
}

/// Imports and checks a log. Returns the verdict, and what `import` reported.
#[track_caller]
fn verdict(log: &str) -> (String, String) {
    let imported = piped(&["import", "-"], log);
    assert_eq!(imported.status.code(), Some(0), "{}", text(&imported.stderr));
    let judged = piped(&["check-events", "-"], &text(&imported.stdout));
    (text(&judged.stdout), text(&imported.stderr))
}

/// Node 1 is elected by all three nodes. Replies are details of the sentence before, which three dots mark.
const ELECTION: &str = "=== RUN   TestVotes
10:00:00.000100 [0] listening at 127.0.0.1:4100
10:00:00.000200 [1] listening at 127.0.0.1:4101
10:00:00.000300 [2] listening at 127.0.0.1:4102
10:00:00.000400 [1] becomes Candidate (currentTerm=1); log=[]
10:00:00.000500 [0] RequestVote: {Term:1 CandidateId:1 LastLogIndex:0 LastLogTerm:0} \
    [currentTerm=0, votedFor=-1]
10:00:00.000600 [0] becomes Follower with term=1; log=[]
10:00:00.000700 [0] ... RequestVote reply: &{Term:1 VoteGranted:true}
10:00:00.000800 [1] becomes Leader; term=1, log=[]
10:00:00.000900 [1] sending AppendEntries to 2: args={Term:1 LeaderId:1 PrevLogIndex:0 \
    PrevLogTerm:0 Entries:[] LeaderCommit:0}
";

#[test]
fn replies_marked_as_details_are_imported() {
    let (out, reported) = verdict(ELECTION);
    assert!(out.starts_with("PASS standard input  3 nodes, "), "{out}");
    assert!(!reported.contains(NOT_UNDERSTOOD), "{reported}");
    let refused = ELECTION.replace("VoteGranted:true", "VoteGranted:false");
    assert!(verdict(&refused).0.contains("with only the vote of node 1 (1 of 3 voters)"));
}

#[test]
fn threads_of_the_previous_test_are_not_nodes() {
    let late = "10:00:00.000350 [4] in election timer state=Dead, bailing out\n\
                10:00:00.000360 [4] sending AppendEntries to 0: ni=0, args={Term:7 LeaderId:4 \
                PrevLogIndex:0 PrevLogTerm:0 \
                Entries:[{x 7}] LeaderCommit:0}\n\
                10:00:00.000370 [2] sending AppendEntries to 0: ni=0, args={Term:7 LeaderId:2 \
                PrevLogIndex:0 PrevLogTerm:0 \
                Entries:[{x 7}] LeaderCommit:0}\n";
    let offset = ELECTION.find("10:00:00.000400").expect("the line is there");
    let (out, _) = verdict(&format!("{}{late}{}", &ELECTION[..offset], &ELECTION[offset..]));
    assert!(out.starts_with("PASS standard input  3 nodes, "), "{out}");
}

#[test]
fn nodes_keep_their_numbers() {
    // Some of these programs count nodes from 1.
    let number = |from: &str, to: &str, log: &str| log.replace(&format!("[{from}]"), &format!("[{to}]"));
    let log = number("0", "1", &number("1", "2", &number("2", "3", ELECTION)));
    let log =
        log.replace("CandidateId:1", "CandidateId:2").replace("AppendEntries to 2", "AppendEntries to 3");
    let (out, reported) = verdict(&log);
    assert!(out.starts_with("PASS standard input  3 nodes, "), "{out}");
    assert!(reported.contains("\"2\" leads term 1"), "{reported}");
    let (out, _) = verdict(&log.replace("VoteGranted:true", "VoteGranted:false"));
    assert!(out.contains("leader of term 1 with only the vote of node \"2\" (1 of 3 voters)"), "{out}");
}

#[test]
fn the_json_of_go_test_is_read() {
    let json = |line: &str| {
        let output =
            serde_json::json!({ "Action": "output", "Test": "TestVotes", "Output": format!("{line}\n") });
        format!("{output}\n")
    };
    let log: String = ELECTION.lines().map(json).collect();
    let of_json = piped(&["import", "-"], &format!("{{\"Action\":\"run\",\"Test\":\"TestVotes\"}}\n{log}"));
    let of_text = piped(&["import", "-"], &format!("\n{ELECTION}"));
    assert_eq!(text(&of_json.stdout), text(&of_text.stdout));
}

#[test]
fn unknown_lines_are_counted_and_shown() {
    let log = ELECTION.replace("becomes Leader; term=1, log=[]", "is the boss of term 1\u{1b}]0;x");
    let (_, reported) = verdict(&log);
    assert!(reported.contains(&format!("{NOT_UNDERSTOOD}: 1 of 9 lines of nodes")), "{reported}");
    assert!(reported.contains("\n  line 9: is the boss of term 1"), "{reported}");
    assert!(!reported.contains('\u{1b}'), "{reported:?}");
}

#[test]
fn logs_of_other_programs_are_refused() {
    let log = "2023/04/10 09:15:01.1 [0] started as Follower at term 0\n\
               2023/04/10 09:15:01.2 [0] becomes leader of term 1\n";
    let output = piped(&["import", "-"], log);
    assert_eq!((output.status.code(), text(&output.stdout).as_str()), (Some(3), ""));
    let error = text(&output.stderr);
    assert!(error.contains("line 1, column 1: no line of a node was understood"), "{error}");
    let output = piped(&["check-events", "-"], log);
    assert_eq!(output.status.code(), Some(3));
    assert!(text(&output.stderr).contains("`import` converts logs"), "{}", text(&output.stderr));
}
