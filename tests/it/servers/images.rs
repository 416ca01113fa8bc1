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
#[ignore = "slow"]
fn a_machine_sees_its_image_below_its_own_files_and_nothing_of_the_real_system() {
    needs!(native_engine);
    let keys = "environment.PATH = '/app/bin'\nfolders = ['extra']\n\
        files = { b = 'table', '/etc/a' = { text = 'new', writable = true } }";
    let project = with_image("image-view", keys);
    project.write("extra", "folder");
    project.write("rootfs/app/bin/a", "");
    project.compile(include_str!("tool.c"), "-o rootfs/app/bin/tool");

    let cases = [
        ("read a", "a: image;"),
        ("read /app/b", "/app/b: table;"),
        ("append c list .", ".: a b bin c;"),
        ("list /opt", "/opt: a extra;"),
        ("read /etc/hosts", "/etc/hosts: 127.0.0.1"),
        ("read /dev/a", "/dev/a: No such"),
        ("read /bin/sh", "/bin/sh: No such"),
        ("read /bin/outside", "/bin/outside: No such"),
        ("read /../store", "/../store: No such"),
        ("append /usr/local/data/d read /usr/local/data/d", "/usr/local/data/d: +;"),
        ("read /etc/a remove /etc/a read /etc/a", "/etc/a: new; /etc/a:; /etc/a: No such"),
        ("append /opt/a read /opt/a", "/opt/a: image+;"),
        ("append /usr/share/b list /usr/share", "/usr/share: a b;"),
        ("remove /var/lib/store list /var/lib", "/var/lib/store:; /var/lib:;"),
    ];
    let actions = cases.map(|(action, _)| action).join(" ");
    project.ends(&format!("exec --node store -- tool {actions}"), 0, &cases.map(|(_, printed)| printed));

    for program in ["sh", "/bin/sh", "outside"] {
        project.ends(&format!("exec --node store -- {program}"), 3, &["the image has no program"]);
    }
}

const TOOLS: &str = "sh cat chmod chown id ln ls mkdir mv rm rmdir sed sleep stat sync touch truncate";

/// Returns a project whose image has a shell, some tools and a user. It runs a script before the store.
fn with_entry_script(name: &str, keys: &str, script: &str) -> Project {
    let project = with_image(name, "");
    let config = IN_IMAGE
        .replace("program = 'store'", "program = 'sh'")
        .replace("'serve', '/var/lib/store', 'on'", "'/start', '{{ restart }}'");
    project.set(&format!("{config}\n{keys}"));
    project.write("rootfs/start", &format!("{script}\nexec store serve /var/lib/store ${{mode:-on}}\n"));
    project.write("rootfs/etc/passwd", "store:x:999:998::/home/store:/bin/sh\n");
    project.write("rootfs/etc/group", "store:x:998:\n");

    for tool in TOOLS.split(' ') {
        let real = ["/bin", "/usr/bin"].map(|directory| Path::new(directory).join(tool));
        let real = real.iter().find(|path| path.exists()).expect("the system has the tool");
        fs::copy(real, project.path().join("rootfs/usr/bin").join(tool)).expect("a tool can be copied");

        let listing = Command::new("ldd").arg(real).output().expect("the C library brings `ldd`");
        for library in text(&listing.stdout).split_whitespace().filter(|word| word.starts_with('/')) {
            let copy = project.path().join(format!("rootfs{library}"));
            if copy.symlink_metadata().is_err() {
                fs::create_dir_all(copy.parent().expect("it has a parent")).expect("a directory can be made");
                fs::copy(library, copy).expect("a library can be copied");
            }
        }
    }
    project
}

const RUN: &str = "run story.json --seed 1 --view full";

/// Writes a key, and then loses power and all that is not durable.
const POWER_LOSS: &str = r#""steps": [{ "call": { "put": { "key": "k", "value": "a" }, "expect": "ok" } },
    { "crash": { "nodes": 0, "keep": "lose" } }, { "restart": 0 }, { "until": { "printed": "serving" } }]"#;

#[test]
#[ignore = "slow"]
fn the_changes_of_an_entry_script_take_effect_and_outlast_a_power_loss() {
    needs!(native_engine);
    let script = r#"set -e
        if [ $1 = False ]; then
            exec 3</opt/a
            sed -i s/image/edited/ /app/a; echo -n + >>/opt/a; truncate -s 2 /etc/a; echo "held $(cat <&3)"
            echo '10.9.9.9 peer' >>/etc/hosts; echo 'new:x:7:7::/:/bin/sh' >>/etc/passwd
            chown -R store:store /usr; chmod -R g+w /usr /shipped; touch -d @5 /usr/share/a
            ln /usr/share/a /usr/share/b; mv /tree /moved; rm -r /gone; rmdir /usr/local/data; mkdir /gone
            rm /bin/outside; sync
        fi
        echo "$1:" $(cat /app/a /opt/a /etc/a /moved/1/2/3/a /usr/share/b /var/run/a /etc/os-release) \
            $(stat -c '%a %Y %h' /usr/share/a) $(id -u new) $(sed -n /peer/p /etc/hosts) \
            $(ls -d /tree /gone/* /usr/local/* /bin/outside 2>/dev/null) end"#;
    let project = with_entry_script("image-changes", "disk = '1MiB'", script);
    for path in ["tree/1/2/3/a", "gone/1/2/3/4/5/6/7/a", "gone/1/b", "var/run/a", "etc/os-release"] {
        project.write(&format!("rootfs/{path}"), "-");
    }
    project.write_scenario(POWER_LOSS);

    let seen = "editedimage+im-image-- 664 5 2 7";
    let [first, second] = [format!("False: {seen} 10.9.9.9 peer end"), format!("True: {seen} end")];
    project.ends(RUN, 0, &["held image+", &first, &second]);
    assert_eq!(digest(&project, 1, true), digest(&project, 1, true));
}

#[test]
#[ignore = "slow"]
fn only_the_edits_before_the_server_listens_need_no_sync_and_a_wipe_undoes_all() {
    needs!(native_engine);
    let script = r#"echo "$1:" $(cat /app/a /opt/a /shipped/a /etc/a /usr/share/a)
        [ $1 = False ] && sed -i s/image/1/ /app/a && echo -n 2 >/opt/a && rm /etc/a /shipped/a &&
            echo -n 3 >/shipped/a && { sleep 1; echo -n late >/usr/share/a; echo done; } &"#;
    let project = with_entry_script("image-unsynced", "", script);
    project.write_scenario(
        r#""steps": [{ "until": { "printed": "done" } }, { "crash": { "nodes": 0, "keep": "lose" } },
            { "restart": 0 }, { "until": { "printed": "serving" } },
            { "kill": 0 }, { "wipe": 0 }, { "restart": 0 }, { "until": { "printed": "serving" } }]"#,
    );
    let output = project.ends(RUN, 0, &["True: 123imageimage"]);
    assert_eq!(output.matches("False: imageimageimageimageimage").count(), 2, "{output}");
}

#[test]
#[ignore = "slow"]
fn a_port_of_udp_or_a_connection_to_another_node_ends_the_edits_without_a_sync() {
    needs!(native_engine);
    let script = r#"echo "$1:" $(cat /app/a /opt/a)
        [ $1 = False ] && reach && echo -n 1 >/app/a && reach it && echo -n 2 >/opt/a"#;
    let project = with_entry_script("image-network", "", script);
    project.write_scenario(POWER_LOSS);
    for call in [
        "to.sin_port = htons(count > 1 ? 53 : 0); bind(socket(AF_INET, SOCK_DGRAM, 0)",
        "to.sin_addr.s_addr = inet_addr(count > 1 ? \"10.0.0.2\" : \"127.0.0.1\"); \
         connect(socket(AF_INET, SOCK_STREAM | SOCK_NONBLOCK, 0)",
    ] {
        let source = format!(
            "#include <arpa/inet.h>\nint main(int count, char **words) {{ \
             struct sockaddr_in to = {{ AF_INET, 1 }}; {call}, (void *)&to, sizeof to); }}"
        );
        project.compile(&source, "-o rootfs/usr/bin/reach");
        project.ends(RUN, 0, &["True: 1image"]);
    }
}

#[test]
#[ignore = "slow"]
fn another_version_gets_its_own_files_and_each_start_gets_the_generated_hosts() {
    needs!(native_engine);
    let script = r#"chmod -R g+w /app /opt; echo -n + >>/etc/a; [ $1 = True ] && echo -n + >>/opt/a
        echo "$1:" $(cat /app/a /opt/a /etc/a /etc/new) $(stat -c %s /app/a) $(cat /etc/hostname)
        echo -n + >>/etc/hostname; echo "$1 edits" $(cat /etc/hostname /etc/resolv.conf); : >/etc/resolv.conf
        sync"#;
    let old = "sizes = [1]\n[node.old]\nlike = 'store'\nroot = 'old'\n\
        files = { '/etc/new' = { text = 'new', writable = true } }";
    let project = with_entry_script("image-versions", old, script);
    let copy = Command::new("cp").args(["-a", "rootfs", "old"]).current_dir(project.path()).status();
    assert!(copy.unwrap().success());
    for (path, text) in [("app/a", "a longer text,"), ("opt/a", "a,"), ("etc/a", "other")] {
        project.write(&format!("old/{path}"), text);
    }
    project.write_scenario(
        r#""steps": [{ "sleep": "1s" }, { "restart_with": { "nodes": 0, "version": "previous" } },
            { "until": { "printed": "serving" } }]"#,
    );
    let texts = ["True: a longer text,a,+image++new 14 node0", "True edits node0 +nameserver"];
    project.ends(&format!("{RUN} --previous old"), 0, &texts);
}

#[test]
#[ignore = "slow"]
fn a_client_and_a_new_name_in_a_folder_only_get_an_error() {
    needs!(native_engine);
    let project = with_entry_script("image-harmless", "", "mkdir /opt/extra/__pycache__");
    let config = fs::read_to_string(project.path().join("seaworthy.toml")).unwrap();
    let client = "['/bin/sh', '-c', 'touch /opt/extra/a; exec store client']\n\
        folders = ['extra']\nclient_folders = ['extra']";
    project.write("seaworthy.toml", &config.replace("['/bin/store', 'client']", client));
    project.write("extra/a", "");
    project.write_scenario(POWER_LOSS);
    project.ends(RUN, 0, &["Read-only file system"]);
}

#[test]
#[ignore = "slow"]
fn a_linked_passwd_and_the_peer_of_a_socket_show_the_effective_user() {
    needs!(native_engine);
    let project = with_entry_script("image-effective", "", "echo $(id -un) $(switch); exit");
    let image = project.path().join("rootfs");
    fs::rename(image.join("etc/passwd"), image.join("shipped/passwd")).unwrap();
    symlink("../shipped/passwd", image.join("etc/passwd")).unwrap();
    let switch = r#"#define _GNU_SOURCE
        #include <stdio.h>
        #include <sys/socket.h>
        #include <unistd.h>
        int main(void) {
            int ends[2];
            struct ucred peer;
            if (setresuid(999, 999, 0) || socketpair(AF_UNIX, SOCK_STREAM, 0, ends) || setuid(0)) return 1;
            getsockopt(ends[0], SOL_SOCKET, SO_PEERCRED, &peer, &(socklen_t){sizeof peer});
            printf("peer %d own %d", peer.uid, geteuid());
        }"#;
    project.compile(switch, "-o rootfs/usr/bin/switch");
    project.ends("exec --node store -- sh /start", 0, &["user peer 999 own 0"]);
}

#[test]
#[ignore = "slow"]
fn a_change_of_a_read_only_file_of_the_configuration_has_no_verdict() {
    needs!(native_engine);
    let script = "chown store /etc/mode && sed -i s/off/on/ /etc/mode; mode=$(cat /etc/mode)";
    let project = with_entry_script("image-refused", "files = { '/etc/mode' = 'off' }", script);
    project.write_scenario(POWER_LOSS);
    project.ends(RUN, 3, &["changes `/etc/mode`", "`writable = true`"]);
}

#[test]
#[ignore = "slow"]
fn the_configuration_or_the_entry_script_chooses_the_user() {
    needs!(native_engine);
    let script = "echo $(id) $HOME $(stat -c %u /app); switch; exit";
    let cases = [
        ("", "uid=1000(user) gid=1000(user) groups=1000(user) / 1000 uid=999(store) gid=998(store)"),
        ("user = 'store'", "uid=999(store) gid=998(store) groups=998(store) /home/store 999"),
        ("user = '1001'", "uid=1001(user) gid=0(root)"),
        ("user = 'root:store'", "uid=0(root) gid=998(store) groups=998(store) / 0 uid=999(store)"),
    ];
    for (index, (keys, printed)) in cases.into_iter().enumerate() {
        let project = with_entry_script(&format!("image-user-{index}"), keys, script);
        let switch = "#include <grp.h>\n#include <unistd.h>\nint main(void) { return setgroups(0, 0) || \
            setgid(998) || setuid(999) || !setuid(0) ? 0 : execl(\"/bin/id\", \"id\", NULL); }";
        project.compile(switch, "-o rootfs/usr/bin/switch");
        let output = project.ends("exec --node store -- sh /start", 0, &[printed]);
        assert!(keys != "user = '1001'" || !output.contains("999"), "{output}");
    }
    with_image("image-no-user", "user = 'nobody'").ends(
        "exec --node store -- store",
        3,
        &["no user `nobody`"],
    );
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
