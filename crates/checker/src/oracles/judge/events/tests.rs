//! Plays the records of servers that print events, through changes of their disks and members.

use crate::oracles::testing::{Run, run};
use seaworthy_record::raft::{Difference, EventKind};
use seaworthy_record::record::{
    Damage, DeclaredEvents, Directive, Members, NodeRules, Note, ProgramNote, Recognition, Record,
};
use seaworthy_record::violation::Property;
use sim_core::ProcessId;

/// The records of three servers.
#[derive(Clone)]
struct Servers(Run);

impl Servers {
    /// Returns a cluster in which node 0 leads term 1, and all nodes have one committed entry.
    fn new(differences: &[Difference]) -> Self {
        use EventKind::{Append, Boot, Commit, Config, Persist, Role, Term, Vote};
        let mut tells = vec![Boot, Role, Term, Vote, Append, Persist, Commit, Config];
        tells.sort_unstable();
        let events = DeclaredEvents { tells, differences: differences.to_vec() };
        let program = Some(Recognition::with_events(Vec::new(), events));
        let rules = Directive::Rules(vec![NodeRules { program, ..NodeRules::default() }; 3]);

        let mut servers = Self(run(3)).direct(rules);
        servers.0 = servers.0.note(0, Note::Members { index: 0, members: Box::new(Members::voters(3)) });
        servers
            .start(0, EMPTY)
            .start(1, EMPTY)
            .start(2, EMPTY)
            .print(&[0, 1, 2], r#""config","index":0,"voters":["0","1","2"]"#)
            .print(&[0], r#""role","role":"candidate","term":1"#)
            .print(&[0, 2], r#""vote","term":1,"for":"0""#)
            .print(&[0], r#""role","role":"leader","term":1"#)
            .append(&[0, 1, 2], 1)
            .print(&[0], r#""commit","index":1"#)
    }

    fn direct(self, directive: Directive) -> Self {
        Self(self.0.record(Record::Declared { note: directive.into() }))
    }

    fn print(mut self, nodes: &[u16], event: &str) -> Self {
        for node in nodes {
            self.0 = self.0.note(*node, ProgramNote::Event(format!(r#"{{"event":{event}}}"#).into()).into());
        }
        self
    }

    fn append(self, nodes: &[u16], index: u64) -> Self {
        let event = format!(r#""append","index":{index},"term":1,"command":"{index}""#);
        self.print(nodes, &event).print(nodes, r#""persist""#)
    }

    fn start(self, node: u16, found: &str) -> Self {
        let life = self.0.node(node).life + 1;
        let run = self.0.record(Record::Booted { process: ProcessId(node), life });
        Self(run).print(&[node], &format!(r#""boot",{found}"#))
    }

    fn crash(self, node: u16) -> Self {
        let process = ProcessId(node);
        Self(self.0.record(Record::Crashed { process, writes_lost: 0, synced_lost: 0, operation: None }))
    }

    fn lose_data(self, node: u16, is_wiped: bool) -> Self {
        self.crash(node).direct(Directive::DataLoss { node: ProcessId(node), is_wiped })
    }

    fn remove_node_2(self) -> Self {
        let config = r#""config","index":2,"voters":["0","1"]"#;
        self.append(&[0, 1], 2).print(&[0, 1], config).print(&[0], r#""commit","index":2"#)
    }

    fn rejoin_node_2(self) -> Self {
        self.lose_data(2, true).direct(Directive::Replaced { node: ProcessId(2) }).start(2, EMPTY)
    }

    fn violated(&self) -> Vec<Property> {
        self.0.judge().violations().iter().map(|violation| violation.property).collect()
    }

    /// Returns why the checks of the events have ended, if they have.
    fn waiver(&self) -> Option<String> {
        let judge = self.0.judge();
        let waiver = judge.waivers().iter().find(|(property, _)| *property == Property::ElectionSafety);
        waiver.map(|(_, because)| because.clone())
    }
}

const EMPTY: &str = r#""term":0,"last_index":0,"last_term":0"#;

const CHANGED_DISK: &str = "the disk of node 2 no longer holds what its events have reported";

#[test]
fn a_node_that_joins_again_has_made_no_promise() {
    let joined = Servers::new(&[]).remove_node_2().rejoin_node_2();
    let servers = joined.print(&[2], r#""vote","term":1,"for":"1""#).append(&[2], 1).append(&[2], 2).crash(2);
    assert_eq!((servers.violated(), servers.waiver()), (vec![], None));
}

#[test]
fn a_node_that_has_joined_again_is_checked_like_any_other() {
    let joined = Servers::new(&[]).remove_node_2().rejoin_node_2().append(&[2], 1);
    assert_eq!(joined.clone().crash(2).start(2, EMPTY).violated(), [Property::Durability]);

    let usurper = joined.print(&[2], r#""role","role":"leader","term":1"#);
    assert!(usurper.violated().contains(&Property::ElectionSafety));
}

#[test]
fn the_commit_of_a_removal_may_rest_on_the_disk_of_the_old_node() {
    let committed = Servers::new(&[Difference::ConfigurationOnApply]).append(&[0, 2], 2);
    let removed = committed
        .print(&[0], r#""commit","index":2"#)
        .print(&[0], r#""config","index":2,"voters":["0","1"]"#);
    let servers = removed.rejoin_node_2().crash(1);
    assert_eq!((servers.violated(), servers.waiver()), (vec![], None));
}

#[test]
fn a_changed_disk_ends_the_checks_only_when_its_node_runs() {
    let wiped = Servers::new(&[]).lose_data(2, true);
    assert_eq!(wiped.waiver(), None);
    let restarted = wiped.start(2, EMPTY);
    assert_eq!((restarted.violated(), restarted.waiver()), (vec![], Some(CHANGED_DISK.into())));

    let damage = Directive::Damage { node: ProcessId(2), damage: Damage::Detectable };
    assert_eq!(Servers::new(&[]).direct(damage.clone()).waiver().unwrap(), CHANGED_DISK);
    assert_eq!(Servers::new(&[]).remove_node_2().crash(2).direct(damage).rejoin_node_2().waiver(), None);
}

#[test]
fn a_removed_node_with_an_old_backup_is_no_new_node() {
    let restored = Servers::new(&[]).remove_node_2().lose_data(2, false);
    let servers = restored.direct(Directive::Replaced { node: ProcessId(2) }).start(2, EMPTY);
    assert_eq!(servers.waiver().unwrap(), CHANGED_DISK);
}

#[test]
fn a_malformed_event_is_quoted_with_its_whole_line() {
    let text = "a retry that failed, for a reason that takes more than sixty characters to explain";
    let line = format!("12:00 WARN dropping EVENT {text}");
    let printed = Servers::new(&[]).0.note(1, ProgramNote::Printed(line.as_str().into()).into());
    let judge = printed.note(1, ProgramNote::Event(text.into()).into()).judge();
    assert!(judge.violations()[0].what.ends_with(&line), "{:?}", judge.violations());
}
