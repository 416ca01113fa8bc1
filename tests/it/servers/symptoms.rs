//! What a correct server cannot do fails the run by default, and what it may do passes.

use super::Project;
use super::crashes::violations;
use seaworthy::WarningKind;
use test_host::needs;

const DISK_ERROR: &str = r#"{ "name": "disk_error", "nodes": 3, "steps": [
    { "fail_write": { "nodes": 1, "what": "fsync" } },
    { "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }] }"#;

/// The switches of the store, a scenario that shows their bug, and the beginning of its signature.
const BUGS: [(&str, &str, &str); 9] = [
    ("renew_denies_live_lease", "leases", "lease_consistency: lease_ended_early"),
    ("lease_ten_times_too_long", "leases", "lease_consistency: lease_never_ends"),
    ("range_invents_keys", "ranges", "stream_consistency: value_invented"),
    ("watch_from_is_silent", "watches", "convergence: operation_fails WatchFrom"),
    ("always_fails:delete", "plain", "convergence: operation_fails Delete"),
    ("node_1_refuses", "restart_one", "convergence: no_service"),
    ("all_claim_to_lead", "failover", "convergence: no_progress elect"),
    ("task_panics", "failover", "no_panic: panicked: panic: attempt to subtract with overflow"),
    ("disk_error_ignored asserts_durability", "disk_error", "no_panic: server_assertion: an acknowledged"),
];

#[test]
#[ignore = "slow"]
fn each_symptom_fails_twice_in_the_same_way_until_it_is_accepted() {
    needs!(native_engine);
    let project = Project::raft_store("symptoms", "", "");
    project.write("disk_error.json", DISK_ERROR);
    for (switches, case, signature) in BUGS {
        let run = format!("run {case}.json --seed 1");
        project.switch("", "");
        project.ends(&run, 0, &[]);

        project.switch(switches, "");
        let found = violations(&project, &run);
        assert!(found[0].signature().as_str().starts_with(signature), "{switches}: {found:#?}");
        assert_eq!(found, violations(&project, &run));

        for violation in found {
            project.accept(violation.signature().as_str());
        }
        project.ends(&run, 0, &["known"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_correct_store_may_have_its_own_key_a_longer_lease_or_followers_that_refuse() {
    needs!(native_engine);
    let project = Project::raft_store("legal-symptoms", "has_own_key", "");
    let document = project.document("run ranges.json --seed 1", 0);
    assert!(document.warnings().iter().any(|it| it.warning_kind() == Some(WarningKind::SuspiciousAnswer)));

    for (switches, case) in [
        ("lease_lasts_twice leader_extends_leases", "leases"),
        ("followers_refuse", "restart_one"),
        ("followers_refuse_writes", "restart_one"),
    ] {
        project.switch(switches, "");
        project.ends(&format!("run {case}.json --seeds 1..4"), 0, &[]);
    }
}

/// Fails in a thread, in a task or in a handler that catches the exception, as its argument says.
const RAISING: &str = r#"
import asyncio, sys, threading, time, traceback

def apply():
    raise KeyError("no term")

async def task():
    apply()

async def main():
    asyncio.create_task(task())
    await asyncio.sleep(0.1)

if sys.argv[1] == "thread":
    threading.Thread(target=apply).start()
elif sys.argv[1] == "task":
    asyncio.run(main())
else:
    try:
        apply()
    except KeyError:
        traceback.print_exc()
time.sleep(1000)
"#;

#[test]
#[ignore = "slow"]
fn an_exception_of_python_fails_the_run_if_it_ends_a_thread_or_a_task() {
    needs!(native_engine, system_python);
    let project = Project::new("dead-threads", "");
    project.write("raising.py", RAISING);
    project.write_scenario(r#""steps": [{ "sleep": "2s" }]"#);

    let signature = "no_panic: panicked: uncaught exception: KeyError: 'no term' (raising.py:#)";
    for (way, code) in [("thread", 1), ("task", 1), ("caught", 0)] {
        project.set(&format!(
            "program = 'python3'\nfolders = ['store', 'raising.py']\narguments = ['-S', '-c', \
             'import os; os.system(\"store serve /data on &\"); \
             exec(compile(open(\"/opt/raising.py\").read(), \"raising.py\", \"exec\"))', '{way}']"
        ));
        project.ends("run story.json", code, &[]);
        if code == 1 {
            assert_eq!(violations(&project, "run story.json")[0].signature().as_str(), signature);
        }
    }
}
