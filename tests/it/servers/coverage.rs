//! `--cover-profile` lists the functions of a server that never ran, and changes no run.

use super::Project;
use test_host::needs;

const KEYS: &str = "program = './counted'\nclient = ['./counted', 'client']\n\
                    before = [['mkdir', '/data'], ['counted', 'format', '/data']]";
const FUZZ: &str = "fuzz story.json --seeds 1..4 -v";

#[test]
#[ignore = "slow"]
fn a_campaign_is_the_same_with_a_profile_and_the_profile_is_the_same_with_two_jobs() {
    needs!(native_engine);
    let project = Project::new("coverage", KEYS);
    project.compile(include_str!("store.c"), "-O1 -g -o counted");
    project.write_scenario(r#""steps": [{ "call": { "put": { "key": "a", "value": "1" } } }]"#);
    let digest = |options: &str, texts: &[&str]| {
        let output = project.ends(&format!("{FUZZ} {options}"), 0, texts);
        output.lines().find(|line| line.contains("digest of all runs")).unwrap().to_string()
    };
    let read = |name: &str| std::fs::read_to_string(project.path().join(name)).unwrap();

    let plain = digest("--jobs 1", &[]);
    assert_eq!(plain, digest("--jobs 1 --cover-profile one", &["functions that never ran:"]));
    assert_eq!(plain, digest("--jobs 2 --cover-profile two --html page.html", &["the profile is in two"]));
    let profile = read("one");
    assert_eq!(profile, read("two"));
    assert!(read("page.html").contains("client, beat"));

    // The client is the same program, but runs on another machine.
    for (name, state) in [("main", "ran"), ("put", "ran"), ("beat", "never ran"), ("client", "never ran")] {
        let line = profile.lines().find(|line| line.ends_with(&format!("\t{name}")));
        assert!(line.is_some_and(|line| line.starts_with(state)), "{name} in:\n{profile}");
    }
}

#[test]
fn a_program_whose_functions_cannot_be_seen_is_refused() {
    needs!(native_engine);
    let project = Project::new("coverage-refused", "");
    project.compile("int main(void) { return 0; }", "-s -o stripped");
    project.write_program("start", "#!/bin/sh\n");

    let cases = [
        ("./stripped", "it has no symbols"),
        ("./start", "cannot see the functions of a script"),
        ("sh", "not those of the code that it runs"),
    ];
    for (program, why) in cases {
        project.set(&format!("program = '{program}'\nbefore = []"));
        project.ends("fuzz --runs 1 --cover-profile profile", 3, &[why]);
    }
}
