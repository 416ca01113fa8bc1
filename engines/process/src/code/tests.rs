//! Tests of which edits change the hash of a command.

use super::{digest, words_of};
use std::fs;
use tempfile::TempDir;

const FILES: [(&str, &str); 11] = [
    (
        "app/node.py",
        "import storage\nfrom proto.votes import grant\nsys.path.append('../shared/py')\nimport clock",
    ),
    ("app/storage.py", "import checksums"),
    ("app/checksums.py", ""),
    ("app/proto/__init__.py", ""),
    ("app/proto/votes.py", ""),
    ("shared/py/clock.py", ""),
    ("options.toml", ""),
    ("app/plot.py", ""),
    ("app/storage.txt", ""),
    ("errors.json", ""),
    ("node.log", ""),
];

/// The number of those files that the command runs or reads. They come first.
const USED: usize = 7;

const COMMAND: &str = "python3 app/node.py --options=options.toml --log node.log 2>>errors.json";

fn project() -> TempDir {
    let folder = TempDir::new().unwrap();
    for (name, text) in FILES {
        let path = folder.path().join(name);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(path, text).unwrap();
    }
    folder
}

#[test]
fn only_an_edit_of_a_file_that_the_command_uses_changes_its_hash() {
    let first = digest(COMMAND, project().path(), None);
    for (index, (name, text)) in FILES.into_iter().enumerate() {
        let folder = project();
        fs::write(folder.path().join(name), format!("{text}\n# edited")).unwrap();
        assert_eq!(digest(COMMAND, folder.path(), None) != first, index < USED, "{name}");
    }
}

#[test]
fn the_options_of_a_command_count_but_not_its_paths() {
    let folder = project();
    let of = |command: &str| digest(command, folder.path(), None);
    assert_ne!(of("python3 app/node.py"), of("python3 app/node.py --fixed"));
    assert_eq!(of("python3 app/node.py"), of("/usr/bin/python3 ./app/node.py"));
}

#[test]
fn the_words_of_a_command_leave_out_what_it_writes() {
    assert_eq!(words_of("tee -a events.json | ./node --fast>out 2> errors"), ["./node", "--fast"]);
}
