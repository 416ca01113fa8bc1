//! Crashes in stripped files, which only their offsets tell apart.

use super::Project;
use super::crashes::violations;
use seaworthy_record::violation::Signature;
use std::collections::BTreeSet;
use test_host::needs;

/// A library that crashes at two places of its own, and at two in the C library.
const LIBRARY: &str = r"
#include <stdlib.h>
#include <string.h>
static char *volatile nowhere;
static void first(void) { *nowhere = 1; }
static void second(void) { *nowhere = 2; }
static void measure(void) { nowhere += strlen(nowhere); }
static void give_up(void) { abort(); }
void crash(int place) {
    void (*places[])(void) = {first, second, measure, give_up};
    places[place]();
}";

/// A program that calls it after a second. With a further argument, it ends in a handler, as Go does.
const MAIN: &str = r"
#include <signal.h>
#include <stdlib.h>
#include <unistd.h>
void crash(int place);
static void raise_again(int number) {
    sigset_t none = {0};
    signal(number, SIG_DFL);
    sigprocmask(SIG_SETMASK, &none, NULL);
    raise(number);
}
int main(int argc, char **argv) {
    if (argc > 2) {
        signal(SIGSEGV, raise_again);
        signal(SIGABRT, raise_again);
    }
    sleep(1);
    crash(atoi(argv[1]));
}";

const RUN: &str = "run story.json";

/// Returns a project with the library and the program, both stripped.
fn project(name: &str) -> Project {
    let project = Project::new(name, "");
    project.compile(LIBRARY, "-O0 -s -shared -fPIC -o libplaces.so.1");
    project.compile(MAIN, "-O0 -s -o main -L. -l:libplaces.so.1");
    project.write_scenario(r#""steps": [{ "sleep": "2s" }]"#);
    project
}

/// Lets the node run this command, and returns the signature of its crash.
fn crash(project: &Project, command: &str) -> Signature {
    project.set(&format!(
        "program = 'sh'\nfolders = ['store', 'main', 'libplaces.so.1']\n\
         environment = {{ LD_LIBRARY_PATH = '/opt' }}\n\
         arguments = ['-c', 'store serve /data on & exec {command}']"
    ));
    violations(project, RUN)[0].signature()
}

#[test]
#[ignore = "slow"]
fn each_place_in_a_stripped_library_has_its_own_signature_also_behind_a_handler() {
    needs!(native_engine);
    let project = project("stripped");
    let mut signatures = BTreeSet::new();
    for place in 0..4 {
        let signature = crash(&project, &format!("main {place}"));
        assert!(signature.as_str().contains("(libplaces.so.1+0x"), "{signature}");
        assert_eq!(crash(&project, &format!("main {place} handles")), signature);
        signatures.insert(signature);
    }
    assert_eq!(signatures.len(), 4);
}

#[test]
#[ignore = "slow"]
fn the_place_is_in_the_report_and_does_not_depend_on_where_the_library_is_loaded() {
    needs!(native_engine);
    let project = project("stripped-moved");
    let signature = crash(&project, "main 0");
    let place = &signature.as_str()[signature.as_str().find("(libplaces").unwrap()..];
    assert_eq!(project.ends(RUN, 1, &[place]), project.ends(RUN, 1, &[]));

    assert_eq!(crash(&project, "env LD_PRELOAD=libm.so.6 main 0"), signature);
}

#[test]
#[ignore = "slow"]
fn an_entry_accepts_one_offset_and_one_without_an_offset_accepts_all() {
    needs!(native_engine);
    let project = project("accepted-offset");
    let first = crash(&project, "main 0");
    project.accept(first.as_str());
    project.ends(RUN, 0, &["known"]);

    for place in ["crash", "unknown location"] {
        crash(&project, "main 1");
        project.accept(first.as_str());
        project.ends(RUN, 1, &["libplaces.so.1+0x"]);
        project.accept(&format!("no_panic: panicked: the program was ended by SIGSEGV ({place})"));
        project.ends(RUN, 0, &["known"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_stored_capsule_without_an_offset_still_matches_its_crash() {
    needs!(native_engine);
    const CAPSULE: &str = include_str!("stripped_capsule.json");
    let project = project("stored-capsule");
    let found = crash(&project, "main 0 handles");
    let stored: serde_json::Value = serde_json::from_str(CAPSULE).unwrap();
    let stored = Signature::from(stored["signature"].as_str().unwrap().to_string());
    assert!(stored != found && stored.covers(&found), "{stored} and {found}");

    project.write("capsule.json", CAPSULE);
    project.ends("replay capsule.json", 1, &["still there"]);
}
