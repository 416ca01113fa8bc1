//! A small Raft store with switchable bugs (`server/`), its client (`client/`), and scenarios (`cases/`).
//!
//! `server/switches.h` lists the server's switches, and `client/client.c` the client's options.

use super::Project;
use crate::support::{directory_with, root};
use std::path::PathBuf;
use std::sync::LazyLock;
use test_host::{assert_compiles, c_compiler};

const PROGRAMS: [&str; 2] = ["server", "client"];

/// The further arguments that the server needs if its client changes the members.
const MEMBER_ARGUMENTS: &str =
    r#", 'members={{ members | join(",") }}', '{% if joining %}joining{% endif %}'"#;

/// The directory with the compiled programs.
static BUILD: LazyLock<PathBuf> = LazyLock::new(|| {
    let build = directory_with("raft-store", &[]);
    for program in PROGRAMS {
        let mut compiler = c_compiler();
        compiler.args(["-O1", "-g", "-o"]).arg(build.join(program)).args(files(program, "c"));
        assert_compiles(&mut compiler);
    }
    build
});

/// Returns the files with this extension in a folder of the store, sorted by name.
fn files(folder: &str, extension: &str) -> Vec<PathBuf> {
    let folder = root().join("tests/it/servers/raft_store").join(folder);
    let entries = std::fs::read_dir(folder).expect("the folder exists");

    let mut paths: Vec<PathBuf> = entries.map(|entry| entry.expect("it can be read").path()).collect();
    paths.retain(|path| path.extension().is_some_and(|it| it == extension));
    paths.sort();
    paths
}

/// Returns words as further items of a list in TOML.
fn further_items(words: &str) -> String {
    words.split_whitespace().flat_map(|word| [", '", word, "'"]).collect()
}

impl Project {
    /// Returns a project with the Raft store and its scenarios, so that `run failover.json` works in it.
    /// `switches` are those of the server and `options` those of the client, both separated by spaces.
    pub(super) fn raft_store(name: &str, switches: &str, options: &str) -> Self {
        let project = Self(directory_with(&format!("raft-store-{name}"), &[]));
        for program in PROGRAMS {
            std::fs::hard_link(BUILD.join(program), project.0.join(program)).expect("a link can be made");
        }
        for case in files("cases", "json") {
            let copy = project.0.join(case.file_name().expect("a file has a name"));
            std::fs::copy(case, copy).expect("a file can be copied");
        }

        project.switch(switches, options);
        project
    }

    /// Writes the project file of the Raft store again, with other switches and options.
    pub(super) fn switch(&self, switches: &str, options: &str) {
        let mut arguments = further_items(switches);
        if options.split_whitespace().any(|option| option == "members") {
            arguments.push_str(MEMBER_ARGUMENTS);
        }

        let config = [
            "[node.store]",
            "program = './server'",
            &format!("client = ['./client'{}]", further_items(options)),
            &format!("arguments = ['{{{{ index }}}}', '{{{{ count }}}}'{arguments}]"),
            "election_timeout = ['500ms', '1s']",
            "heartbeat = '150ms'\n",
        ];
        self.write("seaworthy.toml", &config.join("\n"));
    }

    /// Adds an entry to the project file that accepts the failures with this signature.
    pub(super) fn accept(&self, signature: &str) {
        let file = std::fs::read_to_string(self.0.join("seaworthy.toml")).expect("the project has its file");
        let entry = format!("[[accept]]\nnode = 'store'\nsignature = '''{signature}'''\nreason = 'known'\n");
        self.write("seaworthy.toml", &(file + &entry));
    }
}
