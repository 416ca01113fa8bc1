//! Tests `.ci/mirror`, on which it rests that the gate checks exactly the files of a clone.
#![cfg(unix)]

use std::fs::{self, File};
use std::os::unix::fs::PermissionsExt;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::time::{Duration, SystemTime};
use tempfile::TempDir;

const LONG_AGO: SystemTime = SystemTime::UNIX_EPOCH;

/// Returns a directory with these files, which are older than any build.
fn clone_with(files: &[(&str, &str)]) -> TempDir {
    let clone = TempDir::new().expect("a directory can be made");
    for (name, text) in files {
        let path = clone.path().join(name);
        fs::create_dir_all(path.parent().expect("it is in the clone")).expect("a directory can be made");
        fs::write(&path, text).expect("a file can be written");
        File::open(&path).and_then(|file| file.set_modified(LONG_AGO)).expect("its time can be set");
    }
    clone
}

fn succeeds(clone: &Path, copy: &Path) -> bool {
    let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("../.ci/mirror");
    Command::new(script).arg(clone).arg(copy).status().expect("the script starts").success()
}

fn mirror(clone: &TempDir, copy: &TempDir) {
    assert!(succeeds(clone.path(), copy.path()));
}

fn modified(path: PathBuf) -> SystemTime {
    fs::metadata(path).and_then(|file| file.modified()).expect("the file has a time")
}

#[test]
fn the_copy_has_the_files_of_the_last_clone_and_no_others() {
    let copy = TempDir::new().unwrap();
    let in_copy = |name: &str| copy.path().join(name);
    mirror(&clone_with(&[("same", "1"), ("edited", "1"), ("removed/file", "1"), ("becomes", "1")]), &copy);
    fs::write(in_copy("same"), "a test has changed this").unwrap();
    fs::write(in_copy("ignored"), "a test has left this").unwrap();
    fs::write(in_copy("untracked"), "a test has left this").unwrap();

    let files = [("same", "1"), ("edited", "2\r\n"), ("becomes/directory", "3"), ("a script", "")];
    let clone = clone_with(&[&files[..], &[(".gitignore", "ignored"), ("ignored", "4")]].concat());
    fs::set_permissions(clone.path().join("a script"), fs::Permissions::from_mode(0o755)).unwrap();
    mirror(&clone, &copy);

    for (name, text) in files {
        assert_eq!(fs::read_to_string(in_copy(name)).unwrap(), text, "{name}");
    }
    for name in ["removed", "ignored", "untracked"] {
        assert!(!in_copy(name).exists(), "{name}");
    }
    assert_ne!(fs::metadata(in_copy("a script")).unwrap().permissions().mode() & 0o100, 0);
}

#[test]
fn only_a_file_that_differs_gets_a_new_time() {
    let copy = TempDir::new().unwrap();
    let in_copy = |name: &str| copy.path().join(name);
    mirror(&clone_with(&[("same", "1"), ("edited", "1")]), &copy);
    let built = modified(in_copy("same")).max(modified(in_copy("edited")));

    // File systems have coarse clocks.
    std::thread::sleep(Duration::from_millis(1100));
    mirror(&clone_with(&[("same", "1"), ("edited", "2")]), &copy);

    assert!(modified(in_copy("same")) <= built);
    assert!(modified(in_copy("edited")) > built);
}

#[test]
fn a_clone_in_the_copy_is_refused_and_keeps_its_files() {
    let copy = clone_with(&[("clone/file", "1")]);
    let clone = copy.path().join("clone");

    assert!(!succeeds(&clone, copy.path()));
    assert!(!succeeds(&clone, &clone));
    assert!(clone.join("file").exists());
}

#[test]
fn a_cache_in_the_clone_is_not_mirrored() {
    let clone = clone_with(&[("file", "1"), (".cache/copy/old", "2"), (".cache/target/built", "3")]);
    let copy = clone.path().join(".cache/copy");

    assert!(succeeds(clone.path(), &copy));
    assert!(copy.join("file").exists());
    assert!(!copy.join(".cache").exists());
}
