//! Crashes at every storage operation, and bit flips in every byte of every file.

use seaworthy_checker::oracles::Judge;
use seaworthy_kv::{Asked, Key, Operation, ReadKind, Script, ScriptOptions, Value};
use seaworthy_record::record::{Action, Call, MessageFacts, Note, Outcome, Record, Return};
use seaworthy_runner::adapter::{
    AnyProcess, Change, ChangeRequest, ClientConfig, Config, Configuration, LOG, NodeConfig, NodeOptions,
    ProcessConfig, Request, SNAPSHOT, ServiceOptions, TAIL, node_id,
};
use sim_core::{
    CrashPoint, Fault, FileId, Interest, Observer, ProcessId, RecordKind, Settings, Simulation, Span, Stamp,
    VirtualTime,
};

type Cluster = Simulation<AnyProcess, (Judge, StorageEvents)>;

/// Three voters, and a fourth node that joins later.
const NODES: u16 = 4;
/// The fourth node.
const JOINER: ProcessId = ProcessId(3);
/// The client, which appends to the only key, and reads it at the end.
const CLIENT: ProcessId = ProcessId(NODES);
const COMMANDS: u64 = 24;
const KEY: Key = Key(0);

/// What happened in a run.
#[derive(Clone, Debug, Default)]
struct StorageEvents {
    /// The crashed nodes, each with its storage operation.
    crashes: Vec<(ProcessId, Option<u64>)>,
    /// The nodes that installed a snapshot.
    installed: Vec<ProcessId>,
    /// The last value that the client sent.
    sent: String,
    /// The values whose append was acknowledged.
    acknowledged: Vec<String>,
    /// The value that the client read.
    read: Option<String>,
}

impl Observer<MessageFacts, Note> for StorageEvents {
    fn interest(&self) -> Interest {
        Interest::of(&[RecordKind::Crashed, RecordKind::Noted])
    }

    fn observe(&mut self, _: Stamp, record: &Record) {
        match record {
            Record::Crashed { process, operation, .. } => self.crashes.push((*process, *operation)),
            Record::Noted { process, note: Note::Installed(_) } => self.installed.push(*process),
            Record::Noted { note: Note::Call(call), .. } => {
                if let Call { action: Action::Append(text), .. } = &**call {
                    self.sent = text.to_string();
                }
            }
            Record::Noted { note: Note::Return(returned), .. } => match &**returned {
                Return { outcome: Outcome::Length(_), .. } => self.acknowledged.push(self.sent.clone()),
                Return { outcome: Outcome::Read(read), .. } => {
                    self.read = read.as_ref().map(ToString::to_string);
                }
                _ => {}
            },
            _ => {}
        }
    }
}

fn cluster(seed: u64) -> Cluster {
    let voters: Vec<_> = ProcessId::all(3).map(node_id).collect();
    let members = Configuration::of_voters(&voters).expect("the voters are distinct");
    let config = |node: ProcessId| {
        let membership = if node.0 < 3 { members.clone() } else { Configuration::default() };
        let options = NodeOptions { noop_on_election: true, snapshot_keep: 2, ..NodeOptions::default() };
        let service = ServiceOptions { snapshot_after: Some(8), ..ServiceOptions::default() };
        let raft = Config { id: node_id(node), membership, options };
        ProcessConfig::Node(Box::new(NodeConfig { raft, service }))
    };
    let options = ScriptOptions { clients: 1, timeout: Span::from_millis(60), doubles: false };
    let client = ClientConfig::Scripted { id: 0, servers: NODES, options };
    let client = ProcessConfig::Client(Box::new(client));
    let configs = ProcessId::all(NODES).map(config).chain([client]).collect();
    let settings = Settings { bystanders: 1, ..Settings::default() };
    Simulation::new(&settings, configs, seed, (Judge::new(NODES), StorageEvents::default()))
}

fn call(sim: &mut Cluster, asked: Asked) {
    let script = Script { asked, to: None, within: Span::from_secs(2), key_name: None };
    sim.request(CLIENT, Request::Call(Box::new(script)));
}

fn inject(sim: &mut Cluster, fault: &Fault) {
    sim.inject(fault).expect("the fault is possible");
}

fn leader(sim: &Cluster) -> Option<ProcessId> {
    let leads = |node: &ProcessId| {
        sim.process(*node)
            .and_then(AnyProcess::node)
            .is_some_and(seaworthy_runner::adapter::RaftProcess::leads)
    };
    ProcessId::all(NODES).find(leads)
}

/// Runs the cluster for a time, and restarts nodes 30 ms after they crash.
fn run_and_restart(sim: &mut Cluster, span: Span) {
    let until = sim.now().after(span);
    loop {
        let crashed = sim.run(until, |sim| ProcessId::all(NODES).any(|node| !sim.is_up(node)));
        if !crashed {
            return;
        }
        let later = sim.now().after(Span::from_millis(30));
        sim.run_until(later);
        for process in ProcessId::all(NODES).filter(|node| !sim.is_up(*node)).collect::<Vec<_>>() {
            inject(sim, &Fault::Restart { process });
        }
    }
}

/// Runs the cluster: a client appends values, nodes take snapshots, and a fourth voter joins. Then all nodes
/// catch up, and the client reads the value.
fn run_workload(sim: &mut Cluster) {
    sim.boot_all();
    for number in 0..COMMANDS {
        run_and_restart(sim, Span::from_millis(30));
        let value = Value::new(format!("{number};").as_bytes());
        call(sim, Asked::Write(Operation::Append { key: KEY, value }));
        let Some(leader) = leader(sim) else { continue };
        if number == COMMANDS / 2 {
            let change = ChangeRequest::auto(&[Change::AddVoter(node_id(JOINER))]);
            sim.request(leader, Request::Change(Box::new(change)));
        }
    }
    // By then there is a leader again. A new command also commits the entries of earlier terms.
    for round in 0..8 {
        run_and_restart(sim, Span::from_millis(300));
        if let Some(leader) = leader(sim) {
            sim.request(leader, Request::propose(&format!("last{round}")));
        }
    }
    call(sim, Asked::Read { key: KEY, by: ReadKind::Log });
    run_and_restart(sim, Span::from_millis(600));
    let stamp = Stamp { number: sim.records(), at: sim.now() };
    sim.observer_mut().0.conclude(stamp);
}

/// Asserts that no property is violated, every voter has applied all committed entries, and the client reads
/// every acknowledged value once.
#[track_caller]
fn assert_correct(sim: &Cluster, what: &str) {
    let (judge, seen) = sim.observer();
    assert!(judge.violations().is_empty(), "{what}: {:?}", judge.violations());
    assert!(seen.acknowledged.len() >= 20, "{what}: {:?}", seen.acknowledged);
    let read = seen.read.as_deref().unwrap_or_else(|| panic!("{what}: the client read nothing"));
    let values: Vec<&str> = read.split_inclusive(';').collect();
    for text in &seen.acknowledged {
        assert_eq!(values.iter().filter(|value| *value == text).count(), 1, "{what}: {text} in {read}");
    }
    let committed = judge.committed_log().last_index();
    assert!(committed >= 8, "{what}: only {committed} entries are committed");
    let cluster = judge.cluster();
    let members =
        &cluster.nodes.iter().max_by_key(|node| node.members_index).expect("there are nodes").members;
    for node in ProcessId::all(NODES).filter(|node| members.contains(*node)) {
        let applied = cluster.node(node).expect("it is a node").applied;
        assert_eq!(applied, committed, "{what}: node {node} has not applied all committed entries");
    }
}

#[test]
fn the_run_without_faults_takes_snapshots_and_adds_a_voter() {
    let mut sim = cluster(1);
    run_workload(&mut sim);
    assert_correct(&sim, "without faults");
    let cluster = sim.observer().0.cluster();
    assert!(
        cluster.nodes.iter().all(|node| node.snapshot.as_ref().is_some_and(|snapshot| snapshot.index >= 8)),
        "every node has a snapshot"
    );
    assert!(
        cluster.nodes.iter().all(|node| node.members.voters.len() == 4),
        "every node knows the fourth voter"
    );
    let (_, seen) = sim.observer();
    assert!(seen.installed.contains(&JOINER), "the fourth voter installs a snapshot");
    assert_eq!(seen.crashes, [], "no node crashes");
}

#[test]
fn a_torn_write_at_an_early_or_a_late_operation_loses_no_acknowledged_write() {
    for (process, operation) in [(ProcessId(0), 20), (ProcessId(1), 45), (JOINER, 3)] {
        let mut sim = cluster(1);
        sim.inject(&Fault::CrashAt { process, operation, when: CrashPoint::Torn }).unwrap();
        run_workload(&mut sim);
        assert_correct(&sim, &format!("node {process} crashed in operation {operation}"));
        assert_eq!(sim.observer().1.crashes, [(process, Some(operation))]);
    }
}

#[test]
#[ignore = "slow"]
fn crashes_at_any_storage_operation_lose_no_acknowledged_write() {
    let mut without_faults = cluster(1);
    run_workload(&mut without_faults);
    let mut runs = 0;
    let mut installed_again = 0;
    for process in ProcessId::all(NODES) {
        let operations = without_faults.storage_operations(process);
        assert!(operations > 60 || process == JOINER, "node {process}: {operations}");
        for operation in 1..=operations {
            for when in [CrashPoint::Before, CrashPoint::Torn, CrashPoint::After] {
                let mut sim = cluster(1);
                sim.inject(&Fault::CrashAt { process, operation, when }).unwrap();
                run_workload(&mut sim);
                let what = format!("node {process} crashed {when:?} operation {operation}");
                assert_correct(&sim, &what);
                let (_, seen) = sim.observer();
                assert_eq!(seen.crashes, [(process, Some(operation))], "{what}");
                let again = seen.installed.len() > without_faults.observer().1.installed.len();
                installed_again += u32::from(process == JOINER && again);
                runs += 1;
            }
        }
    }
    assert!(runs > 1_500, "{runs}");
    // If the fourth node crashes while it installs the snapshot, the leader sends it again.
    assert!(installed_again > 0);
}

#[test]
#[ignore = "slow"]
fn bit_flips_in_any_byte_are_detected_or_repaired() {
    let mut sim = cluster(2);
    run_workload(&mut sim);
    let process = ProcessId(1);
    let applied = sim.observer().0.cluster().node(process).unwrap().applied;
    sim.inject(&Fault::Crash { process }).unwrap();
    let counts = [LOG, TAIL, SNAPSHOT].map(|file| {
        let mut detected = 0;
        let mut repaired = 0;
        for offset in 0..sim.file(process, file).len() as u64 {
            match restart_with_bit_flip(sim.clone(), process, file, offset) {
                None => detected += 1,
                Some(sim) => {
                    repaired += 1;
                    let what = format!("byte {offset} of file {}", file.0);
                    assert!(sim.observer().0.violations().is_empty(), "{what}");
                    assert!(sim.observer().0.cluster().node(process).unwrap().applied >= applied, "{what}");
                }
            }
        }
        (detected, repaired)
    });
    let [log, tail, snapshot] = counts;
    // Old durable entries are only in the log. The latest frames are in the tail too. A snapshot has one
    // copy.
    assert!(log.0 > 100 && log.1 > 100, "{counts:?}");
    assert!(tail.0 == 0 && tail.1 > 1_000, "{counts:?}");
    assert!(snapshot.0 > 100 && snapshot.1 == 0, "{counts:?}");
}

/// Flips bits in a byte, restarts the node, and runs the cluster for a while. Returns `None` if the node
/// refuses to start.
fn restart_with_bit_flip(mut sim: Cluster, process: ProcessId, file: FileId, offset: u64) -> Option<Cluster> {
    inject(&mut sim, &Fault::FlipBits { process, file: Some(file), offset: Some(offset), bits: None });
    sim.observer_mut().0.damaged(process);
    inject(&mut sim, &Fault::Restart { process });
    let violations = sim.observer().0.violations();
    assert!(violations.is_empty(), "byte {offset} of file {}: {violations:?}", file.0);
    if !sim.is_up(process) {
        return None;
    }
    let until = sim.now().after(Span::from_millis(400));
    sim.run_until(until);
    Some(sim)
}

#[test]
fn runs_with_a_crash_are_reproducible() {
    let digest = |seed| {
        let mut sim = cluster(seed);
        sim.inject(&Fault::CrashAt { process: ProcessId(2), operation: 40, when: CrashPoint::Torn }).unwrap();
        run_workload(&mut sim);
        assert!(sim.now() > VirtualTime::ZERO);
        sim.digest()
    };
    assert_eq!(digest(3), digest(3));
    assert_ne!(digest(3), digest(4));
}
