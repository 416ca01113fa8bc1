//! A library that is no Raft: the first node passes each command to all members. It is enough for runs
//! without faults, and its bugs are easy to place.

use crate::{failure, put, run};
use seaworthy_library::prelude::*;
use std::io::{Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;
use std::thread;

const BUGS: [(&str, &str); 3] = [
    ("skips", "the last node skips a command"),
    ("garbles", "the last node loses the last byte of a command"),
    ("floods", "a node forwards a command to itself for ever"),
];

const UNPOISONED: &str = "a panic ends the process";

struct Primary {
    node: Node,
    members: Mutex<Vec<u64>>,
    /// The members that have joined later. They get a snapshot in place of each command.
    joined: Mutex<Vec<u64>>,
}

impl Primary {
    fn propose(&self, command: Vec<u8>) -> bool {
        let is_marked = String::from_utf8_lossy(&command).contains("marked");
        if is_marked && self.node.has_bug("floods") {
            flood(&self.node);
        }
        if self.node.id() != 1 {
            return false;
        }

        for member in self.members.lock().expect(UNPOISONED).iter() {
            let is_hit = |bug| is_marked && *member == 3 && self.node.has_bug(bug);
            let length = command.len() - usize::from(is_hit("garbles"));
            if self.joined.lock().expect(UNPOISONED).contains(member) {
                let snapshot = String::from_utf8(self.node.snapshot()).expect("a snapshot is UTF-8");
                _ = block_on(self.node.call::<_, ()>(*member, &snapshot));
            } else if !is_hit("skips") {
                _ = block_on(self.node.call::<_, ()>(*member, &command[..length].to_vec()));
            }
        }
        true
    }

    fn change(&self, member: Member, joins: bool) -> bool {
        let mut members = self.members.lock().expect(UNPOISONED);
        members.retain(|id| *id != member.id);
        if joins {
            members.push(member.id);
            self.joined.lock().expect(UNPOISONED).push(member.id);
        }
        self.node.id() == 1
    }
}

fn flood(node: &Node) {
    let listener = TcpListener::bind(node.address()).expect("the port is free");
    let mut one = TcpStream::connect(node.address()).expect("it listens");
    let (mut other, _) = listener.accept().expect("it has connected");
    thread::spawn(move || while one.write_all(b"x").and_then(|()| other.read(&mut [0])).is_ok() {});
}

#[test]
fn node() -> TestNode {
    let start = async |node: Node| {
        let members = Mutex::new(node.members().map(|member| member.id).collect());
        Primary { node, members, joined: Mutex::default() }
    };
    library(start)
        .propose(async |primary, command| primary.propose(command))
        .answer(async |primary, _, command: Vec<u8>| primary.node.apply(command))
        .answer(async |primary, _, snapshot: String| primary.node.restore(snapshot))
        .join(async |primary, member| primary.change(member, true))
        .remove(async |primary, member| primary.change(member, false))
        // The first node applies each command before the others, and before it answers.
        .read(async |primary| primary.node.id() == 1)
        .administer("snapshot", async |primary| primary.node.restore(primary.node.snapshot()))
        .serve()
}

fn primary() -> Builder {
    Cluster::builder().server(server(node).bugs(BUGS))
}

#[test]
fn a_member_is_replaced_and_gets_a_snapshot() {
    let administer =
        |operation| format!(r#"{{ "administer": {{ "operation": "{operation}", "nodes": 2 }} }}"#);
    let steps =
        [put("1", "2"), administer("snapshot"), administer("remove"), put("2", "1"), administer("join")];
    assert_eq!(failure(primary(), 3, &steps.join(r#", { "sleep": "3s" }, "#)), "");
}

#[test]
fn replicas_that_differ_show_the_first_such_command() {
    let steps = [put("marked", "0"), put("next", "0")].join(", ");
    let skipped = failure(primary().bug("skips"), 3, &steps);
    assert!(skipped.starts_with("state_machine_safety: replicas_disagree: node 2 differs"), "{skipped}");
    assert!(skipped.contains("it applies `put x = next` (id 0.0."), "{skipped}");
    assert!(skipped.contains("but node 0 applied `put x = marked` (id 0.0."), "{skipped}");

    let garbled = failure(primary().bug("garbles"), 3, &steps);
    assert!(
        garbled.starts_with("state_machine_safety") && garbled.contains("no client has proposed"),
        "{garbled}"
    );
}

#[test]
fn a_node_that_floods_itself_ends_its_run_without_a_verdict() {
    let steps = format!(r#"{}, {{ "sleep": "1min" }}"#, put("marked", "0"));
    let error = run(primary().bug("floods"), 3, &steps).expect_err("the run has no verdict");
    assert!(error.to_string().contains("node 0 and itself exchanged"), "{error}");
}
