//! What the roles of a server configuration share, and what they may be called.

use super::{ROLES, RUN, project, worker, write_steps};
use test_host::needs;

#[test]
#[ignore = "slow"]
fn each_role_takes_the_hooks_that_it_does_not_set_from_the_configuration() {
    needs!(native_engine);
    let shared = "operator = { after_start = [['echo', '{{ role }}']], leader = ['false'] }";
    let outer = ROLES.replace("program = 'sh'", &format!("program = 'sh'\n{shared}"));
    let project = project("shared", "");
    let others = format!("operator.setup = [['true']]\n{}operator.after_start = []", worker("sleep 9999"));
    project.write("seaworthy.toml", &format!("{outer}{others}"));
    write_steps(&project, "");

    let hook = |role: &str| format!("`after_start` of the role {role}");
    let output = project.ends(RUN, 0, &[&hook("front"), &hook("master")]);
    assert!(!output.contains(&hook("worker")), "{output}");

    project.write("seaworthy.toml", &format!("{outer}operator.leader = ['true']"));
    project.ends(RUN, 3, &["each role has its own `leader`"]);
}

#[test]
#[ignore = "slow"]
fn a_role_may_be_called_as_a_target() {
    needs!(native_engine);
    let project = project("client", &worker("sleep 9999").replace("worker", "client"));
    let steps = r#""steps": [{ "kill": "role client" }, { "restart": ["role client 0"] }]"#;
    for nodes in [r#""nodes": 3"#, r#""nodes": 3, "roles": ["master", "front", "client"]"#] {
        project.write("story.json", &format!(r#"{{ "name": "story", {nodes}, {steps} }}"#));
        project.ends(RUN, 0, &["(client)"]);
    }
}
