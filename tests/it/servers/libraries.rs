//! A program finds the libraries that lie next to it.

use super::Project;
use test_host::needs;

/// Builds `APP/bin/APP`, which returns `answer` through two libraries. The system may have a `libz.so.1` too.
fn build(project: &Project, app: &str, answer: u8, options: &str) {
    project.write(&format!("{app}/bin/notes"), "");
    project.write(&format!("{app}/lib/inner/notes"), "");
    let shared = format!("-shared -fPIC -o {app}/lib");
    project.compile("int inner(void) { return 0; }", &format!("{shared}/inner/libinner.so"));
    project.compile(
        &format!("int inner(void); int outer(void) {{ return inner() + {answer}; }}"),
        &format!("{shared}/libz.so.1 -L{app}/lib/inner -linner -Wl,-rpath,${{ORIGIN}}/inner"),
    );
    project.compile(
        "int outer(void); int main(void) { return outer(); }",
        &format!("-o {app}/bin/{app} -L{app}/lib -l:libz.so.1 -Wl,-rpath,/none:$ORIGIN/../lib{options}"),
    );
}

#[test]
#[ignore = "slow"]
fn a_program_gets_the_libraries_of_its_run_path_and_no_other_files() {
    needs!(native_engine);
    let project = Project::new("origin", "before = [['new/bin/new']]");
    build(&project, "new", 42, ",--enable-new-dtags");
    build(&project, "old", 43, ",--disable-new-dtags");
    std::os::unix::fs::symlink("new/bin/new", project.path().join("link")).unwrap();

    project.ends("exec -- old/bin/old", 43, &[]);
    project.ends("exec -- ./link", 42, &[]);
    for options in ["--env LD_LIBRARY_PATH=", "--folder new", "--folder new/bin", "--folder new/lib"] {
        project.ends(&format!("exec {options} -- new/bin/new"), 42, &[]);
    }

    project.ends("check-node", 1, &["`/opt/new` of `before` has failed: exit with status 42"]);
    project.ends("exec --node store -- env new", 42, &[]);
    assert_eq!(project.ends("exec --node store -q -- ls /lib/inner", 0, &[]), "libinner.so\n");

    project.ends("exec --node store -- old/bin/old", 3, &["at the same path", "`--folder`"]);
    project.ends("exec --node store --folder old -- old/bin/old", 43, &[]);
}
