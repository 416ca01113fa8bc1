//! A refused socket option must not make a correct server fail.

use super::Project;
use test_host::needs;

/// Returns a project whose server or client is `./changed`: the store with a macro in place of one call.
fn with_macro(name: &str, keys: &str, definition: &str) -> Project {
    let project = Project::new(name, keys);
    let store = include_str!("store.c");
    let source = format!("#define _GNU_SOURCE\n#include <sys/socket.h>\n#define {definition}\n{store}");
    // The macro may ignore an argument.
    project.compile(&source, "-Wno-unused-variable -o changed");
    project.write_scenario(r#""steps": []"#);
    project
}

#[test]
#[ignore = "slow"]
fn a_server_that_listens_but_cannot_join_its_multicast_group_has_no_verdict() {
    needs!(native_engine);
    let listen = "listen(fd, backlog) \
        (setsockopt(fd, IPPROTO_IP, IP_ADD_MEMBERSHIP, NULL, 0), listen(fd, backlog), pause())";
    let project = with_macro("multicast", "program = './changed'\nfolders = ['store']", listen);
    project.ends("run story.json", 3, &["refused it `setsockopt(IP_ADD_MEMBERSHIP)`"]);
}

#[test]
fn a_client_that_gives_up_after_a_refused_option_accuses_no_server() {
    needs!(native_engine);
    let connect = "connect(fd, ...) setsockopt(fd, SOL_SOCKET, SO_TIMESTAMP, &(int){1}, sizeof(int))";
    let project = with_macro("client-option", "client = ['./changed', 'client']", connect);
    project.ends("run story.json", 3, &["refused it `setsockopt(SO_TIMESTAMP)`"]);
}
