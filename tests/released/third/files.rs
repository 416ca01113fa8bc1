//! Runs the command lines of the third version, and opens the files that it wrote.

use crate::commands::assert_work;
use crate::program::{Version, matches};
use seaworthy::capsule::Capsule;
use serde_json::Value;

#[test]
fn command_lines_work() {
    assert_work(Version::Third, include_str!("commands.txt"), include_str!("output.json"));
}

#[cfg(unix)]
#[test]
fn the_adapter_in_python_works() {
    test_host::needs!("python3");
    assert_work(Version::Third, include_str!("python_commands.txt"), "{}");
}

#[test]
fn capsules_keep_their_run_when_they_are_written_again() {
    for name in ["capsules/operations.json", "capsules/no_panic.json", "python_capsule.json"] {
        let text = Version::Third.read(name);
        let capsule = Capsule::parse(&text).unwrap_or_else(|error| panic!("{name}: {error}"));
        let old: Value = serde_json::from_str(&text).expect("a capsule is JSON");
        let new: Value = serde_json::from_str(&capsule.to_json()).expect("a capsule is JSON");

        for field in ["sim_version", "seed", "violation", "signature", "digest", "size", "schedule"] {
            assert_eq!(matches(&old[field], &new[field], &Value::Null, field), Ok(()), "{name}");
        }
        assert_eq!(Capsule::parse(&new.to_string()), Ok(capsule), "{name}");
    }
}
