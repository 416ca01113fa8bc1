//! What a team brings along: its image, files with a mode or on the disk, and a virtual environment.

use super::runs::{FAULTS, digest};
use super::{Project, STORE};
use crate::support::{root, text};
use std::fs;
use std::os::unix::fs::symlink;
use std::path::Path;
use std::process::Command;
use test_host::needs;

const IN_IMAGE: &str = "root = 'rootfs'\nclient_root = 'rootfs'\nworking_directory = '/app'\n\
    program = 'store'\nclient = ['/bin/store', 'client']\n\
    before = [['store', 'format', '/var/lib/store']]\narguments = ['serve', '/var/lib/store', 'on']";

/// Returns a project with an image. The links to its programs and libraries work only within it.
pub(super) fn with_image(name: &str, keys: &str) -> Project {
    let project = Project::new(name, &format!("{IN_IMAGE}\n{keys}"));
    for path in ["app/a", "etc/a", "etc/hosts", "opt/a", "usr/share/a", "shipped/a", "dev/a"] {
        project.write(&format!("rootfs/{path}"), "image");
    }
    let image = project.path().join("rootfs");
    for path in ["var/lib/store", "usr/local/data"] {
        fs::create_dir_all(image.join(path)).expect("a directory can be made");
    }
    let link = |path: &str, target: &Path| {
        let path = image.join(path.trim_start_matches('/'));
        fs::create_dir_all(path.parent().expect("a link has a parent")).expect("a directory can be made");
        symlink(target, path).expect("a link can be made");
    };

    let listing = Command::new("ldd").arg(&*STORE).output().expect("the C library brings `ldd`");
    for library in text(&listing.stdout).split_whitespace().filter(|word| word.starts_with('/')) {
        let copy = Path::new("shipped").join(Path::new(library).file_name().expect("it has a name"));
        fs::copy(library, image.join(&copy)).expect("a library can be copied");
        link(library, &Path::new("/").join(copy));
    }
    fs::hard_link(&*STORE, image.join("shipped/store")).expect("a link can be made");
    link("bin", Path::new("/usr/bin"));
    link("usr/bin/store", Path::new("../../../../shipped/store"));
    link("usr/bin/outside", &project.path().join("store"));
    project
}

#[test]
#[ignore = "slow"]
fn a_cluster_in_an_image_keeps_its_data_and_repeats_in_another_folder() {
    needs!(native_engine);
    let [one, other] = ["image-here", "image-elsewhere"].map(|name| with_image(name, ""));
    one.write_scenario(FAULTS);
    other.write_scenario(FAULTS);
    assert_eq!(digest(&one, 1, true), digest(&other, 1, true));
}

#[test]
fn a_machine_sees_its_image_below_its_own_files_and_nothing_of_the_real_system() {
    needs!(native_engine);
    let keys = "folders = ['extra']\nfiles = { b = 'table', '/etc/a' = { text = 'new', writable = true } }";
    let project = with_image("image-view", keys);
    project.write("extra", "folder");
    project.compile(include_str!("tool.c"), "-o rootfs/usr/bin/tool");

    let cases = [
        ("read a", "a: image;"),
        ("read /app/b", "/app/b: table;"),
        ("append c list .", ".: a b c;"),
        ("list /opt", "/opt: a extra;"),
        ("read /etc/hosts", "/etc/hosts: 127.0.0.1"),
        ("read /dev/a", "/dev/a: No such"),
        ("read /bin/sh", "/bin/sh: No such"),
        ("read /bin/outside", "/bin/outside: No such"),
        ("read /../store", "/../store: No such"),
        ("append /usr/local/data/d read /usr/local/data/d", "/usr/local/data/d: +;"),
        ("read /etc/a remove /etc/a read /etc/a", "/etc/a: new; /etc/a:; /etc/a: No such"),
        ("append /opt/a", "changing /opt/a of the image"),
        ("append /usr/share/b", "changing /usr/share of the image"),
        ("remove /var/lib/store", "changing /var/lib/store of the image"),
    ];
    let actions = cases.map(|(action, _)| action).join(" ");
    project.ends(&format!("exec --node store -- tool {actions}"), 0, &cases.map(|(_, printed)| printed));

    for program in ["sh", "/bin/sh", "outside"] {
        project.ends(&format!("exec --node store -- {program}"), 3, &["the image has no program"]);
    }
}

#[test]
#[ignore = "slow"]
fn a_writable_file_is_durable_keeps_its_changes_and_returns_after_a_wipe() {
    needs!(native_engine);
    let keys = "program = './tool'\n\
        arguments = ['mode', '/key', 'mode', '/x', 'read', '/x', 'append', '/x', 'read', '/y', \
        'exec', '/opt/store', 'serve', '/', 'on']\n\
        before = []\nfolders = ['store']\n\
        files.key = { text = 'secret', mode = '400' }\n\
        files.log = { text = '', writable = true }\n\
        files.x = { text = '{{ host }}', mode = '600', writable = true }\n\
        files.y = { text = 'unsynced', writable = true }";
    let project = Project::new("writable", keys);
    project.compile(include_str!("tool.c"), "-o tool");
    project.write_scenario(
        r#""steps": [{ "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }, { "until": { "printed": "serving" } },
            { "kill": 0 }, { "wipe": 0 }, { "restart": 0 }, { "until": { "printed": "serving" } }]"#,
    );

    let output =
        project.ends("run story.json --seed 1 --view full", 0, &["/key: 400;", "/x: 600;", "/x: node0+;"]);
    assert_eq!(output.matches("/x: node0;").count(), 2, "{output}");
    assert_eq!(output.matches("/y: unsynced;").count(), output.matches("/y:").count(), "{output}");
    assert_eq!(digest(&project, 1, true), digest(&project, 1, true));
}

#[test]
#[ignore = "slow"]
fn a_client_imports_a_library_from_its_virtual_environment_and_outlasts_a_call_that_blocks() {
    needs!(native_engine, system_python);
    let keys = "client = ['/usr/bin/python3', '-S', 'client.py']\nclient_venv = 'venv'";
    let python = fs::canonicalize("/usr/bin/python3").unwrap();
    let packages = format!("venv/lib/{}/site-packages", python.file_name().unwrap().to_str().unwrap());
    let template = |name: &str| fs::read_to_string(root().join("templates/server").join(name)).unwrap();
    let blocking = "if key == 'stuck': __import__('time').sleep(9999)\n        \
                    if key == 'odd': __import__('strict').parse()\n        # An exception means";

    let [one, other] = ["venv-here", "venv-elsewhere"].map(|name| {
        let project = Project::new(name, keys);
        project.write(&format!("{packages}/seaworthy_client.py"), &template("seaworthy_client.py"));
        project.write(&format!("{packages}/strict.py"), "def parse(): assert False");
        project.write("client.py", &template("client.py").replace("# An exception means", blocking));
        project.write_scenario(
            r#""steps": [{ "call": { "put": { "key": "stuck", "value": "1" }, "expect": "timeout" } },
                { "call": { "put": { "key": "odd", "value": "1" }, "expect": "timeout" } },
                { "call": { "put": { "key": "a", "value": "1" }, "expect": "ok" } }]"#,
        );
        digest(&project, 1, true)
    });
    assert_eq!(one, other);
}
