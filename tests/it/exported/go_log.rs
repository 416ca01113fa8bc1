//! Writes a simulated run as the log of a Raft test in Go.

use seaworthy_record::record::{Hash64, Note, Record, Role};
use seaworthy_scenario::Scenario;
use sim_core::{ProcessId, Stamp, VirtualTime};

#[derive(Clone, Default)]
struct Node {
    term: u64,
    log: Vec<String>,
}

struct Log {
    nodes: Vec<Node>,
    lines: Vec<String>,
}

/// Returns the lines of the log. Returns nothing if a disk lost something, because such logs do not say what
/// a node finds.
pub(super) fn lines(scenario: &Scenario, records: &[(Stamp, Record)]) -> Option<Vec<String>> {
    let nodes = vec![Node::default(); usize::from(scenario.nodes)];
    let mut log = Log { nodes, lines: vec!["=== RUN   TestExported".to_string()] };
    for (Stamp { at, .. }, record) in records {
        match record {
            Record::Booted { process, .. } => log.say(*at, *process, "listening at 127.0.0.1:4100"),
            Record::Crashed { process, writes_lost: 0, synced_lost: 0, .. } => {
                log.say(*at, *process, "becomes Dead");
            }
            Record::Crashed { .. } | Record::Panicked { .. } | Record::WriteFailed { .. } => return None,
            Record::Noted { process, note } if process.0 < scenario.nodes => log.note(*at, *process, note),
            _ => {}
        }
    }
    Some(log.lines)
}

/// Returns an entry as Go prints it.
fn entry(command: Hash64, term: u64) -> String {
    format!("{{{command} {term}}}")
}

/// Returns an index as these programs count: from 0, with -1 for none.
fn from_0(index: u64) -> i64 {
    i64::try_from(index).expect("the log is short") - 1
}

impl Log {
    fn say(&mut self, at: VirtualTime, node: ProcessId, text: &str) {
        let micros = at.nanos() / 1_000;
        let seconds = micros / 1_000_000;
        let micros = micros % 1_000_000;
        let time =
            format!("{:02}:{:02}:{:02}.{micros:06}", 9 + seconds / 3_600, seconds / 60 % 60, seconds % 60);
        self.lines.push(format!("{time} [{node}] {text}"));
    }

    fn note(&mut self, at: VirtualTime, node: ProcessId, note: &Note) {
        let known = &mut self.nodes[node.index()];
        let text = match note {
            Note::Term { term } => {
                known.term = *term;
                format!("becomes Follower with term={term}; log=[{}]", known.log.join(" "))
            }
            Note::Role { role: Role::PreCandidate, .. } => return,
            Note::Role { role, term } => {
                known.term = *term;
                let log = known.log.join(" ");
                match role {
                    Role::Candidate => format!("becomes Candidate (currentTerm={term}); log=[{log}]"),
                    Role::Leader => {
                        format!("becomes Leader; term={term}, nextIndex=map[], matchIndex=map[]; log=[{log}]")
                    }
                    _ => format!("becomes Follower with term={term}; log=[{log}]"),
                }
            }
            Note::Vote { term, candidate } if *candidate != node => {
                let last = from_0(known.log.len() as u64);
                let request =
                    format!("{{Term:{term} CandidateId:{candidate} LastLogIndex:-1 LastLogTerm:-1}}");
                let state = format!("[currentTerm={term}, votedFor=-1, log index/term=({last}, 0)]");
                self.say(at, node, &format!("RequestVote: {request} {state}"));
                format!("... RequestVote reply: &{{Term:{term} VoteGranted:true}}")
            }
            Note::Append { index, term, command } => {
                known.log.truncate(usize::try_from(index - 1).expect("the log is short"));
                known.log.push(entry(*command, *term));
                format!("... log is now: [{}]", known.log.join(" "))
            }
            Note::Truncate { from } => {
                known.log.truncate(usize::try_from(from - 1).expect("the log is short"));
                format!("... log is now: [{}]", known.log.join(" "))
            }
            Note::Commit { index } => format!("... setting commitIndex={}", from_0(*index)),
            Note::Apply { index, term, command, .. } => {
                let entry = entry(*command, *term);
                format!("commitChanSender entries=[{entry}], savedLastApplied={}", from_0(index - 1))
            }
            _ => return,
        };

        self.say(at, node, &text);
    }
}
