//! Server configurations in the project file, and the choice among several. No test here builds a server.

use crate::support::{Package, go, root};

/// The error for a client that does not exist. Any error in the server configuration is reported first.
const VALID: &str = "there is no such directory";

#[test]
fn an_error_in_a_server_configuration_has_its_position_and_comes_before_the_build() {
    let errors = [
        ("argument = []", "4:1", "did you mean `arguments`?"),
        ("command = 'x'", "3:10", "not both"),
        ("arguments = '-a -b'", "4:13", "expected a list of strings"),
        ("arguments = [1]", "4:14", "expected a string"),
        ("environment = { 'A=B' = '' }", "4:17", "without `=`"),
        ("files = { 'a/../b' = '' }", "4:11", "without `..`"),
        ("files = { '/a' = '', 'a/b' = '' }", "4:22", "another file has this path"),
        ("files = { a.conf = '' }", "4:13", "quotes around a path"),
        ("sizes = []", "4:9", "expected 1 to 64 values"),
        ("sizes = [0]", "4:10", "expected 1 to"),
        ("sizes = [3, 3]", "4:13", "has this value already"),
        ("settings = { a-b = ['1'] }", "4:14", "a name for templates"),
        ("settings = { a = '1' }", "4:18", "with the default first"),
        ("heartbeat = '1s'", "4:13", "less than the shortest"),
        ("election_timeout = ['2s', '1s']", "4:20", "the shortest and the longest"),
        ("start_interval = '2min'", "4:18", "expected 1ms to"),
        ("version = 'a b'", "4:11", "is invalid"),
        ("like = 'a'", "4:8", "and no `like`"),
        ("like = 'b'", "4:8", "has no node `b`"),
        ("[node.b]\ngo = '.'\nsizes = [1]", "4:7", "has no `server`"),
        ("[node.b]\nserver = '.'", "4:7", "has no `go`"),
        ("[node.b]\nserver = 'a.org/b@v1'", "5:10", "without a version"),
        ("[node.b]\nserver = './...'", "5:10", "one main package"),
        ("arguments = ['ä{{ hots }}']", "4:19", "the variables are"),
        ("arguments = [\"\\t{{ hots }}\"]", "4:14", "undefined"),
        ("files.a = '''\nx\n{% fi %}'''", "6:4", "syntax error"),
        ("arguments = ['{{ settings.b if id > 9 }}']", "4:18", "undefined setting `b`"),
        ("arguments = ['-x={{ x if id > 9 }}']", "4:21", "undefined variable `x`"),
        ("arguments = ['{{ ips[3] if restart }}']", "4:", "undefined"),
        ("arguments = ['{{ ips[1] }}']\nsizes = [3, 1]", "4:", "node 0 of 1"),
        ("arguments = ['{{ settings.a | int }}']\nsettings.a = ['1', 'x']", "4:", "invalid"),
        ("arguments = [\"\\u0000\"]", "4:14", "zero byte"),
        ("files.a = '{{ host * 300000 }}'", "4:", "more than 1048576 bytes"),
        ("files.a = '{% for a in range(99999) %}{% endfor %}'", "4:", "more than 100000 steps"),
    ];

    for (keys, position, message) in errors {
        let text = format!("[node.a]\ngo = 'missing'\nserver = '.'\n{keys}\n");
        let project = Package::new(&[("seaworthy.toml", &text)]);
        go(project.path(), "check-node").ends(3, &[&format!("seaworthy.toml:{position}"), message]);
    }
}

#[test]
fn the_server_configurations_in_the_reference_and_the_examples_are_valid() {
    let read = |path: &str| std::fs::read_to_string(root().join(path)).expect("the file exists");
    let page = read("docs/library-reference.md");
    let blocks: Vec<&str> = page.split("```").filter_map(|block| block.strip_prefix("toml\n")).collect();
    let in_go = blocks.iter().find(|block| block.contains("\nserver = ")).expect("it has a Go package");
    let examples = ["etcd", "nats"].map(|name| read(&format!("examples/{name}-server/seaworthy.toml")));

    for text in [in_go.to_string()].into_iter().chain(examples) {
        let project = Package::new(&[("seaworthy.toml", &text.replace("go = \"", "go = \"missing/"))]);
        go(project.path(), "check-node").ends(3, &[VALID]);
    }
}

#[test]
fn a_name_or_a_directory_chooses_the_server() {
    // The error in its template shows which one is chosen.
    let configs = "[node.new]\ngo = 'client'\nserver = '..'\narguments = ['{{ in_new }}']\n\
        [node.old]\nlike = 'new'\ngo = 'old'\narguments = ['{{ in_old }}']\n";
    let empty = [".git/HEAD", "p/go.mod", "p/client/seaworthy.go", "p/old/a.go", "p/other/a.go"];
    let files = Package::new(&empty.map(|path| (path, "")));
    files.write("p/seaworthy.toml", configs);
    let check =
        |directory: &str, options: &str| go(files.path().join(directory), &format!("check-node {options}"));

    for (directory, options, chosen) in [
        ("p", "", "in_new"),
        ("p", "--node old", "in_old"),
        ("p", "--go .", "in_new"),
        ("p", "--go old", "in_old"),
        ("p", "--go . --node old", "in_old"),
        ("p/client", "", "in_new"),
        ("p/old", "", "in_old"),
        ("p/other", "", "in_new"),
        ("", "--go p", "in_new"),
        ("", "--go p/old", "in_old"),
        ("", "--project p/seaworthy.toml", "in_new"),
    ] {
        check(directory, options).ends(3, &[chosen]);
    }
    check("p", "--go old --node new").ends(2, &["`--node old`"]);
    go(files.path().join("p"), "nodes").ends(0, &["new  (default, in", "old  (in", "manual servers"]);

    files.write("p/seaworthy.toml", &configs.replace("like = 'new'", "server = '..'"));
    for options in ["", "--go ."] {
        check("p", options).ends(2, &["--node new", "--node old"]);
    }
}

#[test]
fn init_names_the_main_package_from_the_client_and_replaces_no_file() {
    for (main, written) in
        [(".", ".."), ("./cmd/a/", "../cmd/a"), ("cmd/a", "../cmd/a"), ("a.org/b", "a.org/b")]
    {
        let files = Package::new(&[("main.go", ""), ("cmd/a/main.go", "")]);
        go(files.path(), "init --server ./cmd").ends(3, &["main package"]);
        go(files.path(), &format!("init --server {main}")).ends(0, &["client.go", "check-node"]);
        go(files.path(), "nodes").ends(0, &[&format!("server    {written}\n")]);

        std::fs::remove_dir_all(files.path().join("seaworthy")).expect("init has written it");
        go(files.path(), "check-node").ends(3, &[VALID]);

        files.write("seaworthy.toml", "# mine");
        go(files.path(), "init --server .").ends(0, &["add this to", "[node.my-server]"]);
        assert_eq!(files.files()[&files.path().join("seaworthy.toml")], b"# mine");
        go(files.path(), "init --server .").ends(3, &["exists already"]);
    }
}
