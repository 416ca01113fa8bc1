//! Idle steps on a server, and the advice of `check-node` for a server that stops serving.

use super::Project;
use test_host::needs;

#[test]
#[ignore = "slow"]
fn a_server_gets_a_few_further_seeds_for_an_idle_step() {
    needs!(native_engine);
    let project = Project::new("always-idle", "");
    project.write_scenario(r#""steps": [{ "restart": 0 }]"#);
    project.ends("run story.json --view none", 1, &["steps[0] did nothing in each of 13 runs"]);

    project.write_scenario(r#""steps": [{ "slow_disk": { "nodes": 0, "write": { "constant": "1s" } } }]"#);
    project.ends("run story.json --view none", 1, &["`slow_disk` lasted no time"]);

    project.write_scenario(r#""steps": [{ "crash": 0 }]"#);
    project.ends("run story.json --view none", 0, &[]);
}

#[test]
#[ignore = "slow"]
fn a_server_that_stops_after_some_calls_gets_no_advice_about_its_address() {
    needs!(native_engine);
    let keys = "program = './tired'\nbefore = [['mkdir', '/data'], ['tired', 'format', '/data']]";
    let project = Project::new("service-stops", keys);
    let tires = "static int calls;\n#define accept(...) (++calls > 10 ? pause() : accept(__VA_ARGS__))";
    let store = include_str!("store.c");
    let source = format!("#define _GNU_SOURCE\n#include <sys/socket.h>\n{tires}\n{store}");
    project.compile(&source, "-o tired");
    project.ends("check-node", 1, &["PASS write", "mistake: service_stops"]);
}
