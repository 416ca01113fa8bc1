//! Errors in a server configuration: each has its position, its cause and its remedy.

use super::{Project, STORE};
use crate::support::{program, root, text};
use test_host::{assert_compiles, c_compiler, needs};

#[track_caller]
fn refuses(project: &Project, errors: &[(&str, &str, &str)]) {
    for (keys, position, message) in errors {
        // The usual commands need the usual program.
        let before = if keys.starts_with("program =") { "\nbefore = []" } else { "" };
        project.set(&format!("{keys}{before}"));
        project.ends("check-node", 3, &[&format!("seaworthy.toml:{position}"), message]);
    }
}

#[test]
#[ignore = "slow"]
fn a_wrong_key_is_refused() {
    needs!(native_engine);
    let errors = [
        ("server = '.'", "3:11", "a `server` or a `program`, not both"),
        ("go = '.'", "4:10", "a `go` or a `client`, not both"),
        ("command = 'a'", "3:11", "a `command` or a `program`, not both"),
        ("program = '{{ host }}'", "2:11", "without a template"),
        ("before = ['mkdir', '/data']", "2:11", "a program and its arguments"),
        ("before = [[]]", "2:11", "a program and its arguments"),
        ("before = [['sh', '{{ hots }}']]", "2:22", "undefined variable `hots`"),
        ("folders = 'lib'", "2:11", "a list of real paths"),
        ("folders = { '/a/../b' = 'store' }", "2:13", "an absolute path on the machine"),
        ("working_directory = 'app'", "2:21", "an absolute path on the machine"),
        ("files.a = { mode = '600' }", "2:11", "has no `text`"),
        ("files.a = { text = '', mode = '680' }", "2:31", "an octal mode"),
        ("files.a = { text = '', writable = 1 }", "2:35", "`true` or `false`"),
        ("root = 'store'", "2:8", "an unpacked image"),
        ("root = '.'", "2:8", "contains the project file"),
        ("client_venv = 'store'", "2:15", "expected a virtual environment"),
        ("fault_tolerance = -1", "2:19", "the number of voters that may be down"),
        ("fault_tolerance = 'majority'", "2:19", "or \"minority\""),
        ("fault_tolerance = true", "2:19", "the number of voters that may be down"),
        ("memory = '4GB'", "2:10", "such as \"512MiB\""),
        ("disk = '99999999999999999GiB'", "2:8", "expected 1MiB to 1024GiB"),
    ];
    let project = Project::new("keys", "");
    refuses(&project, &errors);

    project.write("seaworthy.toml", "[node.a]\nprogram = 'a'");
    project.ends("check-node", 3, &["seaworthy.toml:1:7", "has no `client`"]);
    project.write("seaworthy.toml", "[node.a]\nserver = '.'\ngo = '.'\nmemory = '1GiB'");
    project.ends("check-node", 3, &["seaworthy.toml:4:10", "`memory` needs a `program`"]);
}

#[test]
#[ignore = "slow"]
fn a_file_that_cannot_be_used_is_refused() {
    needs!(native_engine);
    const MACHINE: usize = 18;
    const ARM: u8 = 183;
    const CRLF: &str = "windows.sh has Windows line ends";

    let project = Project::new("files", "");
    project.write("plain", "#!/bin/sh\n");
    project.write("other/store", "");
    project.write_program("windows", "#!/bin/sh\r\nexit\r\n");
    project.write("windows.sh", "cd /\r\nexit\r\n");
    project.write_program("marked", "\u{feff}#!/bin/sh\n");
    project.write_program("no-shell", "#!/bin/no-such-shell\n");
    project.write_program("text", "exit\n");
    project.write_program("arm", "");
    let mut bytes = std::fs::read(&*STORE).unwrap();
    bytes[MACHINE] = ARM;
    std::fs::write(project.path().join("arm"), bytes).unwrap();

    let errors = [
        ("program = 'target/missing'", "2:11", "build it, or correct the path"),
        ("program = 'windows'", "2:11", "write \"./windows\""),
        ("program = './plain'", "2:11", "chmod +x"),
        ("program = './other'", "2:11", "is no file"),
        ("program = './windows'", "2:11", "Windows line ends"),
        ("program = 'sh'\nfolders = ['windows.sh']\narguments = ['-e', 'opt/windows.sh']", "2:11", CRLF),
        ("before = [['sh', '/opt/windows.sh']]\nfolders = ['windows.sh']", "2:12", CRLF),
        ("client = ['sh', 'windows.sh']", "2:11", CRLF),
        ("program = './marked'", "2:11", "byte order mark"),
        ("program = './no-shell'", "2:11", "`/bin/no-such-shell` cannot run"),
        ("program = './text'", "2:11", "neither a Linux program nor a script"),
        ("program = './arm'", "2:11", "another processor"),
        ("before = [['no-such-program']]", "2:12", "neither the system nor your PATH"),
        ("before = [['mkdir /data']]", "2:12", "no shell splits this"),
        ("client = 'sh client.sh'", "2:10", "no shell splits this"),
        ("folders = ['~/missing']", "2:12", "write `$HOME`"),
        ("folders = ['${SEAWORTHY_NOT_SET}/a']", "2:12", "`SEAWORTHY_NOT_SET` is not set"),
        ("folders = ['missing']", "2:12", "cannot read missing"),
        ("folders = ['$SEAWORTHY_NOT_SET/a']", "2:12", "`SEAWORTHY_NOT_SET` is not set"),
        ("folders = { '/app' = '.' }", "2:22", "contains the project file"),
        ("folders = ['other/store']", "3:11", "already has /opt/store"),
    ];
    refuses(&project, &errors);
}

#[test]
fn the_configurations_of_the_reference_are_valid() {
    needs!(native_engine);
    let page = std::fs::read_to_string(root().join("docs/server-reference.md")).unwrap();
    // The later sections show other tables of the same name.
    let (basics, _) = page.split_once("\n## Container images\n").unwrap();
    let blocks = basics.split("```").filter_map(|block| block.strip_prefix("toml\n"));
    let project = Project::new("guide", "");
    project
        .write("seaworthy.toml", &String::from_iter(blocks.filter(|block| block.contains("\nprogram = "))));

    // This error comes after all those of the server configuration.
    project.ends("check-node", 3, &["cannot read target/debug/store"]);
    project.ends("check-node --node old", 3, &["cannot read releases/1.9/store"]);
}

#[test]
#[ignore = "slow"]
fn a_missing_library_is_named_and_found_in_a_folder() {
    needs!(native_engine);
    let project = Project::new("library", "");
    project.write("lib/own.c", "int own(void) { return 0; }");
    project.write("uses.c", "int own(void); int main(void) { return own(); }");
    for arguments in ["-shared -fPIC -o lib/libown.so lib/own.c", "-o uses uses.c -Llib -lown"] {
        assert_compiles(c_compiler().args(arguments.split(' ')).current_dir(project.path()));
    }

    let before = "before = [['./uses'], ['store', 'format', '/']]\narguments = ['serve', '/', 'on']";
    refuses(&project, &[(before, "2:12", "needs the library libown.so")]);

    project.set(&format!("{before}\nfolders = ['$OWN/lib']"));
    let mut command = program();
    command.current_dir(project.path()).env("OWN", project.path());
    let output = command.args(["check-node", "--skip", "start,clients,restart"]).output().unwrap();
    assert!(output.status.success(), "{}{}", text(&output.stdout), text(&output.stderr));
}

#[test]
#[ignore = "slow"]
fn a_client_that_does_not_describe_itself_is_refused_with_its_log() {
    needs!(native_engine);
    let project = Project::new("clients", "");
    project.write("client.sh", "echo \"I am $0\" >&2; exit 7");
    let errors = [
        ("client = ['sh', 'client.sh']", "2:11", "exit with status 7"),
        ("client = ['sh', 'client.sh']", "2:11", "| I am /opt/client.sh"),
        ("client = ['sh', '-c', 'read a; read b']", "2:11", "does not answer the `hello`"),
        ("client = ['echo', '{}']", "2:11", "prints the invalid line"),
    ];
    refuses(&project, &errors);
}

#[test]
#[ignore = "slow"]
fn a_program_is_looked_up_in_the_path_of_the_configuration() {
    needs!(native_engine);
    let keys = "program = 'serve'\nbefore = [['mkdir', '/data'], ['serve', 'format', '/data']]\n\
                folders = ['store', 'app']\nenvironment.PATH = '/absent:/opt/app/bin/'";
    let project = Project::new("path", keys);
    project.write_program("app/bin/serve", "#!/bin/sh\nexec /opt/store \"$@\"\n");
    project.write_program("app/bin/ls", "#!/bin/sh\necho of the table\n");
    project.write_scenario(r#""steps": []"#);

    project.ends("run story.json --seed 1", 0, &["PASS"]);
    project.ends("exec --node store -- ls", 0, &["of the table"]);
}

#[test]
#[ignore = "slow"]
fn a_failed_import_names_what_is_wrong_with_the_virtual_environment() {
    needs!(native_engine, system_python);
    let project =
        Project::new("venv-causes", "client = ['python3', '-Sc', 'import zmq']\nclient_venv = 'env'");
    let python = std::fs::canonicalize("/usr/bin/python3").unwrap();
    let packages = format!("env/lib/{}/site-packages", python.file_name().unwrap().to_str().unwrap());
    project.write(&format!("{packages}/zmq/__init__.py"), "import zmq.backend");
    let output = project.ends("check-node", 3, &["sees only `site-packages`"]);
    let offer = "adds a virtual environment";
    assert!(!output.contains("conda") && !output.contains(offer), "{output}");

    project.write("env/conda-meta/history", "");
    project.write("cache/backend.py", "");
    project.write(&format!("{packages}/own.pth"), "/src/own\n");
    let link = project.path().join(packages).join("zmq/backend.py");
    std::os::unix::fs::symlink(project.path().join("cache/backend.py"), link).unwrap();
    project.ends("check-node", 3, &["conda keeps", "zmq/backend.py is a symbolic link", "not read own.pth"]);

    project.set("client = ['python3', '-Sc', 'import zmq']");
    project.ends("check-node", 3, &[offer]);
}
