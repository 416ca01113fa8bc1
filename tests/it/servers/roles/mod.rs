//! Clusters whose nodes have roles. Only the store does any work: the other roles are scripts.

mod configurations;
mod exits;

use super::Project;
use crate::facts::Document;
use seaworthy::WarningKind;
use test_host::needs;

const RUN: &str = "run story.json --seed 1 --view full";

/// A store that comes first in the server configuration, and three voters.
const ROLES: &str = r#"[node.store]
program = 'sh'
client = ['./store', 'client']
election_timeout = ['100ms', '200ms']
bugs = { no_sync = 'It never syncs.' }

[node.store.roles.front]
serves_clients = true
program = './store'
before = [['mkdir', '/data'], ['store', 'format', '/data']]
arguments = ['serve', '/data', '{{ "off" if bugs.no_sync else "on" }}']

[node.store.roles.master]
count = [3, 1]
votes = true
arguments = ['-c', 'exec sleep 9999']
"#;

/// A shell command that counts a start of its node, and an expression for that count.
const COUNT_START: &str = "echo >>/starts";
const STARTS: &str = "$(wc -l </starts)";

/// Returns a project with more keys for the masters, and perhaps more roles.
fn project(name: &str, more: &str) -> Project {
    let project = Project::new(&format!("roles-{name}"), "");
    project.write("seaworthy.toml", &format!("{ROLES}{more}"));
    project
}

fn worker(script: &str) -> String {
    format!("[node.store.roles.worker]\narguments = ['-c', '{script}']\n")
}

fn write_steps(project: &Project, steps: &str) {
    project.write("story.json", &format!(r#"{{ "name": "story", "nodes": 3, "steps": [{steps}] }}"#));
}

/// Returns a project whose store votes, and is killed once. Its second `after_start` ends after about 40 s.
fn with_slow_replica(name: &str, more: &str) -> Project {
    let of_front = "serves_clients = true\nvotes = true\noperator.after_start = [['sleep', '20']]";
    let voters = ROLES.replace("serves_clients = true", of_front).replace("[3, 1]", "2");

    let project = project(name, "");
    project.write("seaworthy.toml", &format!("{voters}{more}"));
    write_steps(&project, r#"{ "kill": "role front" }"#);
    project
}

/// Returns such a project whose store exits during the second reading. From then on, its node runs the shell
/// commands `server` and `after_start`.
fn with_exit_in_second_reading(name: &str, server: &str, after_start: &str) -> Project {
    // That reading begins after 3 s in which the cluster settles. The worker makes it last beyond the exit.
    let worker = worker("sleep {{ 9999 if restart else 41 }}");
    let project = with_slow_replica(name, &(worker + "may_exit = true"));

    let after_exit = "test -e /exited &&";
    let server = format!("{after_exit} {server}; store $0 $@ & sleep 25; touch /exited; exit 4");
    let after_start = format!("{after_exit} exec {after_start}; sleep 20");
    let config = std::fs::read_to_string(project.path().join("seaworthy.toml"))
        .expect("the project has a table")
        .replace("program = './store'", "folders = ['store']\nmay_exit = true")
        .replace("['serve',", &format!("['-c', '{server}', 'serve',"))
        .replace("['sleep', '20']", &format!("['sh', '-c', '{after_start}']"));
    project.write("seaworthy.toml", &config);
    project
}

#[test]
#[ignore = "slow"]
fn each_node_has_its_role_and_host_name_and_the_run_repeats() {
    needs!(native_engine);
    let script = "echo {{ role }} {{ ordinal }} {{ index }} $(uname -n) {{ members | join }} \
                  {{ roles.front.ips[0] }}; grep {{ roles.worker.hosts[0] }} /etc/hosts; exec sleep 9999";
    let project = project("names", &(worker(script) + "count = 2\nhost = 'w-{{ ordinal }}.zone'"));
    write_steps(&project, r#"{ "sleep": "1s" }, { "kill": "role worker 1" }, { "kill": 2 }"#);

    let texts = [
        "worker 1 5 w-1.zone master0master1master2 10.0.0.4",
        "10.0.0.5 w-0.zone node4",
        "kill node 5 (role worker 1)",
        "kill node 2 (master)",
        "3 master, 1 front, 2 worker",
    ];
    assert_eq!(project.ends(RUN, 0, &texts), project.ends(RUN, 0, &[]));
    project.ends("exec --node store --role worker uname -n", 0, &["w-0.zone"]);
    project.ends("exec --node store --role work true", 2, &["expected one of front, master, worker"]);
    project.ends("check-node", 0, &[]);
}

#[test]
fn a_configuration_without_roles_can_name_its_hosts() {
    needs!(native_engine);
    let project = Project::new("roles-host", "host = 'store-{{ id }}'");
    project.ends("exec --node store uname -n", 0, &["store-1"]);
}

#[test]
#[ignore = "slow"]
fn a_minority_and_the_followers_are_voters() {
    needs!(native_engine);
    let leader = "operator.leader = ['test', '{{ ordinal }}', '=', '1']\n";
    let project = project("minority", &format!("{leader}{}count = 3", worker("exec sleep 9999")));
    write_steps(
        &project,
        r#"{ "assert": { "count": { "of": "followers", "equals": 2 } } },
        { "assert": { "count": { "of": "all but members", "equals": 0 } } },
        { "kill": "minority" },
        { "assert": { "count": { "of": "crashed", "equals": 1 } } },
        { "assert": { "count": { "of": ["crashed", "role master"], "equals": 3 } } }"#,
    );
    project.ends("run story.json --seeds 0..4", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn two_roles_that_vote_form_one_quorum() {
    needs!(native_engine);
    let project =
        project("witness", &(worker("echo {{ members | join }}; exec sleep 9999") + "votes = true"));
    write_steps(
        &project,
        r#"{ "sleep": "1s" }, { "kill": "minority" },
        { "assert": { "count": { "of": "crashed", "equals": 1 } } }"#,
    );
    project.ends(RUN, 0, &["2 master, 1 worker, 1 front", "master0master1worker0"]);
}

#[test]
#[ignore = "slow"]
fn a_node_leaves_and_joins_through_the_voters_unless_it_is_the_last_of_its_role() {
    needs!(native_engine);
    let operator = "operator.remove = ['test', '{{ role }} {{ subject.host }}', '=', 'master worker1']\n\
                    operator.join = ['test', '{{ role }} {{ subject.host }}', '=', 'master worker1']\n";
    let project = project("members", &format!("{operator}{}count = 2", worker("exec sleep 9999")));
    let step = |operation: &str, ordinal: u16| {
        format!(r#"{{ "administer": {{ "operation": "{operation}", "nodes": "role worker {ordinal}" }} }}"#)
    };

    write_steps(&project, &[step("remove", 1), step("join", 1)].join(","));
    project.ends("run story.json", 0, &[]);

    write_steps(&project, &[step("remove", 1), step("remove", 0)].join(","));
    project.ends("run story.json", 1, &["node 4 may be the last member with its role"]);
}

#[test]
#[ignore = "slow"]
fn each_role_has_its_own_commands_and_all_share_the_outputs() {
    needs!(native_engine);
    let of_masters = "operator.setup = [{ run = ['echo', 'from {{ host }}'], output = 'token' }]\n";
    let of_workers = "count = 2\noperator.setup = [['true']]\noperator.after_start = [['true']]\n\
                      operator.administer.drain = ['true']";
    let worker = worker("echo got {{ outputs.token }}; exec sleep 9999");
    let project = project("commands", &format!("{of_masters}{worker}{of_workers}"));

    write_steps(&project, r#"{ "administer": { "operation": "drain", "nodes": "role worker 1" } }"#);
    let output = project.ends(RUN, 0, &["got from master0"]);
    assert_eq!(output.matches("`setup` of the role").count(), 2, "{output}");
    assert_eq!(output.matches("`after_start` of the role worker").count(), 2, "{output}");

    write_steps(&project, r#"{ "administer": { "operation": "drain", "nodes": 0 } }"#);
    project.ends("run story.json", 1, &["has no such command"]);
}

#[test]
#[ignore = "slow"]
fn a_setup_that_has_begun_no_longer_waits_for_the_output_of_another_role() {
    needs!(native_engine);
    // The output comes shortly before the time for the setup runs out.
    let late = "echo >>/attempts; sleep 27; test $(wc -l </attempts) = 4 && echo 29";
    let first = format!("operator.setup = [{{ run = ['sh', '-c', '{late}'], output = 'time' }}]\n");
    let second = "operator.setup = [['sleep', '{{ outputs.time }}']]";
    let project = project("setup-begun", &format!("{first}{}{second}", worker("exec sleep 9999")));
    project.write_scenario(
        r#""program": { "while_forming": true }, "steps": [{ "sleep": "2s" }],
        "end": { "live": { "within": "3s" } }"#,
    );
    project.ends("run story.json --seed 1", 3, &["`setup` has not ended"]);
}

#[test]
#[ignore = "slow"]
fn a_proxy_that_refuses_all_reads_gives_a_warning() {
    needs!(native_engine);
    let project = project("proxies", "");
    let put = r#"{ "call": { "put": { "key": "k0", "value": "a" } } }"#;
    let deaf = worker("exec sleep 9999") + "serves_clients = true";
    let refusal = "node 4 has refused the last reads, although the role worker serves clients; \
                   the last error: cannot connect";

    let client = "['sh', '-c', '$0 client | sed -u s/unconnected/no_effect/', './store']";
    project.write("seaworthy.toml", &(ROLES.replace("['./store', 'client']", client) + &deaf));
    for steps in [put, ""] {
        write_steps(&project, steps);
        let output = project.ends("run story.json --format json", 0, &[refusal]);
        assert_eq!(Document::parse(&output).warned_nodes(WarningKind::RefusingNode), [Some(4)]);
    }
}

#[test]
#[ignore = "slow"]
fn a_node_that_refuses_one_key_gives_a_warning_only_if_it_does_so_in_the_last_reads() {
    needs!(native_engine);
    let project = with_slow_replica("one-key", &(worker("exec sleep 9999") + "serves_clients = true"));
    let put = r#"{ "call": { "put": { "key": "k0", "value": "a" }, "to": 0 } }"#;
    // After a fault, the client would start again for the second reading, and sed with it.
    write_steps(&project, put);
    let config = std::fs::read_to_string(project.path().join("seaworthy.toml")).unwrap();

    let config = config.replace("count = 2", "count = 1");

    // The client sends the tasks for the second replica and the worker to the first replica. Those that this
    // address of sed selects go to the master, which does not listen.
    for (refused, has_warning) in [("/k0/", true), ("0,/k0/", false)] {
        let route = |ip| format!("/{ip}/{{ {refused}s/{ip}/10.0.0.3/; s/{ip}/10.0.0.1/; }}");
        let routes = ["10.0.0.2", "10.0.0.4"].map(route).join(";");
        let script = format!(r#"sed -u "{routes}" | $0 client | sed -u s/unconnected/no_effect/"#);
        let client = format!("['sh', '-c', '{script}', './store']");
        project.write("seaworthy.toml", &config.replace("['./store', 'client']", &client));

        let output = project.ends(RUN, 0, &[]);
        assert_eq!(output.contains("node 3 has refused the last reads"), has_warning, "{output}");
        assert_eq!(output.contains("the client has no `State`"), has_warning, "{output}");
    }
}

#[test]
#[ignore = "slow"]
fn damage_to_a_node_that_does_not_vote_waives_its_data() {
    needs!(native_engine);
    let project = project("damage", "");
    write_steps(
        &project,
        r#"{ "call": { "put": { "key": "k0", "value": "a" } } },
        { "crash": "role front" }, { "wipe": "role front" }, { "restart": "role front" }"#,
    );
    project.ends("run story.json", 0, &["waived"]);
}

#[test]
#[ignore = "slow"]
fn the_search_spares_a_role_and_shrinking_names_the_others() {
    needs!(native_engine);
    let project = project("search", "suffers_faults = false");
    project.ends("fuzz --seed 1 --runs 4", 0, &["role master: kill 0, power loss 0", "role front: kill"]);
    let search = "fuzz --seed 1 --runs 20 --no-trials --max-fail 1 --mutation no_sync";
    let output = project.ends(search, 1, &["master on node 0; front on node 1", "front)"]);
    let capsule = output.lines().find_map(|line| line.strip_prefix("capsule: ")).unwrap();
    assert!(std::fs::read_to_string(project.path().join(capsule)).unwrap().contains("\"role front\""));
}

#[test]
#[ignore = "slow"]
fn a_scenario_whose_roles_do_not_suit_the_configuration_says_why() {
    needs!(native_engine);
    let project = project("scenarios", "");
    for (fields, text) in [
        (r#""nodes": 1, "steps": [{ "kill": "role back" }]"#, "no node has the role `back`"),
        (r#""nodes": 1, "steps": [{ "kill": "role master 1" }]"#, "at most `role master 0`"),
        (r#""nodes": 2, "roles": ["master", "back"]"#, "its roles are front, master"),
        (r#""nodes": 1, "roles": ["master"]"#, "needs an initial member with the role `front`"),
        (r#""nodes": 3, "roles": ["master", "front"]"#, "expected one role for each node"),
    ] {
        project.write("story.json", &format!(r#"{{ "name": "story", {fields} }}"#));
        project.ends("run story.json", 3, &[text]);
    }

    project.write("story.json", r#"{ "name": "story", "nodes": 2, "roles": ["front", "master"] }"#);
    project.ends("run story.json", 0, &["1 front, 1 master"]);
    project.set("");
    project.ends("run story.json", 4, &["store has no roles"]);
}

#[test]
#[ignore = "slow"]
fn a_mistake_in_the_roles_is_named() {
    let project = project("mistakes", "");
    for (old, new, text) in [
        ("votes = true", "", "no role votes"),
        ("serves_clients = true", "", "no role serves clients"),
        ("program = 'sh'", "", "this role has no `program`"),
        ("program = 'sh'", "program = 'sh'\narguments = []", "each role has its own `arguments`"),
        ("program = 'sh'", "program = 'sh'\nsizes = [3]", "give each role a `count`"),
        ("count = [3, 1]", "count = 255", "256 nodes together"),
        ("count = [3, 1]", "settings = {}", "holds for the whole cluster"),
        ("count = [3, 1]", "count = [1, 2]\nhost = 'db'", "both get the host name `db`"),
        ("count = [3, 1]", "host = 'node1'", "means another address"),
        ("count = [3, 1]", "host = 'a b'", "is no host name"),
        ("count = [3, 1]", "host = '{{ ip }}'", "`host` sees only"),
        ("roles.master", "roles.Master", "is not a name"),
        ("program = 'sh'", "program = 'sh'\noperator.setup = [['true']]", "whose first node runs it"),
        ("9999", "{{ roles.fron.hosts }}", "did you mean `front`"),
        ("9999", "{{ roles.front.host }}", "did you mean `hosts`"),
    ] {
        project.write("seaworthy.toml", &ROLES.replace(old, new));
        project.ends("check-node", 3, &[text, "seaworthy.toml:"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_configuration_that_is_like_another_replaces_single_keys_of_its_roles() {
    needs!(native_engine);
    let old = "[node.old]\nlike = 'store'\n\
               roles.master.arguments = ['-c', 'echo older {{ restart }}; exec sleep 9999']";
    let project = project("like", old);
    write_steps(
        &project,
        r#"{ "restart_with": { "nodes": "role master 2", "version": "previous" } },
        { "sleep": "1s" }, { "assert": { "printed": { "text": "older False", "nodes": 2 } } }"#,
    );
    project.ends("run story.json --node store --previous old", 0, &[]);
}
