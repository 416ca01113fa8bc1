//! Builds modules of every layout. These tests do not compile the results to machine code, which takes much
//! longer.

#[path = "../../tests/it/package.rs"]
mod package;

use super::*;
use package::Package as Files;

const ADAPTER: &str = "//go:build seaworthy\n\npackage app\n\nimport _ \"seaworthy/sim\"\n";

/// Returns a file that leaves a text in the program.
fn marking(package: &str, text: &str) -> String {
    format!("package {package}\n\nfunc init() {{ println({text:?}) }}\n")
}

fn holds(guest: &Guest, text: &str) -> bool {
    String::from_utf8_lossy(&guest.wasm).contains(text)
}

/// Builds a package, and checks that no file of the user changes. The cache is new, unless one is given.
fn built(files: &Files, directory: &str, cache: Option<&Cache>) -> Result<Guest, BuildError> {
    let before = files.files();
    let parent = Files::new(&[]);
    let own = Cache::open_in(parent.path()).expect("the directory is ours");
    let guest = build(
        &files.path().join(directory),
        Options::default(),
        cache.unwrap_or(&own),
        "app.wasm",
        &mut || (),
    );
    assert!(files.files() == before, "the build changed the user's files");
    guest
}

/// Runs Go as the user would.
fn go(directory: &Path, arguments: &str) {
    let mut command = Command::new("go");
    let output = command.args(arguments.split(' ')).current_dir(directory).env("GOPROXY", "off").output();
    let output = output.expect("Go is installed");
    assert!(output.status.success() && output.stderr.is_empty(), "go {arguments}: {output:?}");
}

/// A module in `app` that needs a library in `lib`. Only the library's `go` line allows its loop.
fn with_library(manifest: &str) -> Files {
    Files::new(&[
        (
            "app/go.mod",
            &format!("module example.com/app\n\ngo 1.23\n\nrequire example.com/libraft v1.0.0\n{manifest}"),
        ),
        ("app/seaworthy.go", ADAPTER),
        ("app/app.go", "package app\n\nimport _ \"example.com/libraft\"\n"),
        ("lib/go.mod", "module example.com/libraft\n\ngo 1.22\n"),
        ("lib/loop.go", "package libraft\n\nfunc Loop() {\n\tfor range 3 {\n\t}\n}\n"),
        ("lib/lib.go", &marking("libraft", "first library")),
    ])
}

#[test]
fn the_users_go_line_decides_the_language_and_the_defaults() {
    let files = Files::new(&[("seaworthy.go", ADAPTER), ("go.mod", "module example.com/app")]);
    assert!(holds(&built(&files, "", None).unwrap(), "panicnil=1"));
    files.write("loop.go", "package app\n\nfunc Loop() {\n\tfor range 3 {\n\t}\n}\n");
    files.write("go.mod", "module example.com/app\r\n\r\ngo 1.16\r\n");
    assert!(built(&files, "", None).is_err_and(|error| error.to_string().contains("requires go1.22")));
    files.write("go.mod", "module example.com/app\n\ngo 1.22\n");
    assert!(!holds(&built(&files, "", None).unwrap(), "panicnil=1"));
}

#[test]
fn the_package_may_be_internal_or_main_with_or_without_its_function() {
    let files = Files::new(&[
        ("go.mod", "module example.com/app\n\ngo 1.21\n"),
        ("internal/app/seaworthy.go", ADAPTER),
        ("internal/app/app.go", &marking("app", "internal mark")),
        ("cmd/main.go", "package main\n\nimport _ \"example.com/app/internal/app\"\n"),
    ]);
    assert!(holds(&built(&files, "internal/app", None).unwrap(), "internal mark"));
    assert!(built(&files, "cmd", None).unwrap().has_adapter);
    files.write("cmd/serve.go", "package main\n\nfunc main() {}\n");
    assert_eq!(built(&files, "cmd", None).unwrap().own, ["example.com/app", HASHICORP]);
}

#[test]
fn an_edit_of_a_dependency_is_noticed_and_the_place_of_the_files_does_not_matter() {
    let [files, copy] = [(); 2].map(|()| with_library("\nreplace example.com/libraft => ../lib\n"));
    let parent = Files::new(&[]);
    let cache = Cache::open_in(parent.path()).unwrap();
    let first = built(&files, "app", Some(&cache)).unwrap();
    assert_eq!(first.own, ["example.com/app", "example.com/libraft", HASHICORP]);
    assert!(built(&copy, "app", None).unwrap().wasm == first.wasm);

    let mut is_busy = false;
    let again =
        build(&files.path().join("app"), Options::default(), &cache, "app.wasm", &mut || is_busy = true)
            .unwrap();
    assert!(again.wasm == first.wasm && !is_busy);
    files.write("lib/lib.go", &marking("libraft", "other library"));
    assert!(holds(&built(&files, "app", Some(&cache)).unwrap(), "other library"));
}

#[test]
fn an_adapter_disturbs_neither_tidy_nor_vendor_and_vendored_code_is_used() {
    let files = with_library("\nreplace example.com/libraft => ../lib\n");
    let app = files.path().join("app");
    let before = files.files();
    go(&app, "mod tidy");
    assert!(files.files() == before);
    go(&app, "mod vendor");
    fs::remove_dir_all(files.path().join("lib")).unwrap();
    assert!(holds(&built(&files, "app", None).unwrap(), "first library"));
    files.write("app/go.mod", "module example.com/app\n\ngo 1.23\n\nrequire example.com/libraft v1.1.0\n");
    assert!(built(&files, "app", None).is_err_and(|error| error.to_string().contains("go mod vendor")));
}

#[test]
fn a_workspace_gives_its_modules_replacements_settings_and_vendor_directory() {
    let files = with_library("");
    files.write(
        "go.work",
        "go 1.23\n\ngodebug panicnil=1\n\nuse app\n\nreplace (\n\texample.com/libraft => ./lib\n)\n",
    );
    let guest = built(&files, "app", None).unwrap();
    assert!(holds(&guest, "first library") && holds(&guest, "panicnil=1"));
    go(files.path(), "work vendor");
    files.write("lib/lib.go", &marking("libraft", "other library"));
    assert!(holds(&built(&files, "app", None).unwrap(), "first library"));
    fs::remove_dir_all(files.path().join("vendor")).unwrap();
    files.write("app/go.mod", "module example.com/app\n\ngo 1.23\n");
    files.write("go.work", "go 1.23\n\nuse (\n\t./app\n\t./lib\n)\n");
    assert!(holds(&built(&files, "app", None).unwrap(), "other library"));
}

#[test]
fn the_place_of_a_workspace_does_not_matter() {
    let [one, other] = [(); 2].map(|()| {
        let files = with_library("\nreplace example.com/libraft => ../lib\n");
        files.write("go.work", "go 1.23\n\nuse app\n");
        files.write("lib/data/text", "embedded text");
        files.write(
            "lib/text_linux.go",
            "package libraft\n\nimport _ \"embed\"\n\n//go:embed data/text\nvar text string\n\n\
             func init() { println(text) }\n",
        );
        built(&files, "app", None).unwrap()
    });
    assert!(one.wasm == other.wasm && holds(&one, "embedded text"));
}

#[test]
fn each_package_gets_its_files_for_linux_unless_they_need_assembly() {
    let tagged = |tag, package, text| format!("//go:build {tag}\n\n{}", marking(package, text));
    let files = Files::new(&[
        ("go.mod", "module example.com/app\n\ngo 1.21\n"),
        ("seaworthy.go", ADAPTER),
        ("app_linux_arm64.go", "package app\n\nimport _ \"example.com/app/sum\"\n"),
        ("unix.go", &tagged("unix", "app", "chosen for unix")),
        ("other.go", &tagged("!linux", "app", "wrongly chosen")),
        ("sum/sum_arm64.s", "TEXT ·sum(SB),$0\n\tRET\n"),
        ("sum/sum_arm64.go", &marking("sum", "wrongly chosen")),
        ("sum/plain_linux.go", "//go:build !arm64\n\npackage sum\n\nimport _ \"example.com/app/table\"\n"),
        ("table/table_linux.go", &marking("table", "chosen for a portable file")),
    ]);

    let guest = built(&files, "", None).unwrap();
    assert!(holds(&guest, "chosen for unix") && holds(&guest, "chosen for a portable file"));
    assert!(!holds(&guest, "wrongly chosen"));
}

#[test]
fn a_copy_of_our_module_for_an_editor_is_not_built() {
    let files = Files::new(&[
        (
            "go.mod",
            "module example.com/app\n\ngo 1.24\n\nrequire seaworthy v0.0.0\n\nreplace seaworthy v0.0.0 => \
             ./old\n",
        ),
        ("seaworthy.go", ADAPTER),
        ("old/go.mod", "module seaworthy\n\ngo 1.24\n"),
        ("old/sim/sim.go", "package sim\n\nvar _ int = \"outdated\"\n"),
    ]);
    assert!(built(&files, "", None).unwrap().has_adapter);
    files.write("go.work", "go 1.24\n\nuse .\nuse ./old\n");
    assert!(built(&files, "", None).unwrap().has_adapter);
}

#[test]
fn the_first_adapter_for_hashicorp_raft_builds_and_names_the_users_state_machine() {
    let example = |name| {
        fs::read_to_string(format!("{}/../../examples/hashicorp/{name}", env!("CARGO_MANIFEST_DIR"))).unwrap()
    };
    let source = "package store\n\nimport \"github.com/hashicorp/raft\"\n\ntype table struct{}\n\n\
        func (t *table) Apply(entry *raft.Log) any { return nil }\n";
    let files = Files::new(&[
        ("go.mod", &example("go.mod")),
        ("go.sum", &example("go.sum")),
        ("store/store.go", source),
    ]);
    let parent = Files::new(&[]);
    let cache = Cache::open_in(parent.path()).unwrap();
    let text = adapter::first(&files.path().join("store"), &cache).unwrap();
    assert!(text.contains("return an empty `table` here"), "{text}");
    files.write("store/seaworthy.go", &text);
    assert!(built(&files, "store", None).unwrap().has_adapter);
}

#[test]
fn a_build_is_skipped_until_an_input_changes() {
    let embeds = "package app\n\nimport \"embed\"\nimport _ \"example.com/app/sum\"\n\n//go:embed data\n\
        var data embed.FS\n\nfunc init() { println(&data) }\n";
    let files = Files::new(&[
        ("go.mod", "module example.com/app\n\ngo 1.21\n"),
        ("seaworthy.go", ADAPTER),
        ("app.go", embeds),
        ("fast.go", "package app\n\nimport \"C\"\n"),
        ("data/first", ""),
        ("sum/sum_arm64.s", "TEXT ·sum(SB),$0\n\tRET\n"),
        ("sum/sum.go", "package sum\n"),
        ("sum/plain.go", "//go:build !arm64\n\npackage sum\n\nimport _ \"example.com/app/table\"\n"),
        ("table/table.go", "package table\n"),
    ]);
    let parent = Files::new(&[]);
    let cache = Cache::open_in(parent.path()).unwrap();
    let again = || built(&files, "", Some(&cache)).unwrap();
    assert_eq!(again().without_cgo, ["example.com/app"]);

    // Only a portable file imports `table`.
    for (name, text) in
        [("table/table.go", "mark 1"), ("table/table.go", "mark 2"), ("data/new/file", "mark 3")]
    {
        files.write(name, &marking("table", text));
        assert!(holds(&again(), text), "{text}");
    }

    let marked = Record { without_cgo: vec!["skipped".into()], ..Record::read(&cache, "app.wasm") };
    marked.store(&cache, "app.wasm").unwrap();
    assert_eq!(again().without_cgo, ["skipped"]);
}

#[cfg(all(target_os = "linux", target_arch = "x86_64"))]
#[test]
fn a_native_client_is_the_same_program_in_any_directory() {
    const CLIENT: &str = "//go:build seaworthy\n\npackage app\n\nimport \"context\"\n\
        import \"seaworthy/client\"\n\n\
        func connect(context.Context, client.Node) (int, error) { return 0, nil }\n\
        func init() { client.Register(client.Client[int]{Connect: connect, StaleReads: true}) }\n";
    let native = |client: &str| {
        let files = Files::new(&[("go.mod", "module example.com/app\n\ngo 1.24\n"), ("client.go", client)]);
        seaworthy_cli::go_build::native_client(files.path(), MODULE, &mut |_| ())
    };

    let program = native(CLIENT).unwrap();
    assert_eq!(native(CLIENT).unwrap(), program);
    let greeted =
        Command::new("sh").args(["-c", r#"echo '{"operation":"hello"}' | "$0""#]).arg(program).output();
    assert!(String::from_utf8_lossy(&greeted.unwrap().stdout).contains(r#""stale_reads":true"#));

    assert!(native("package app\n").unwrap_err().to_string().contains("has no client file"));
    assert!(native(&CLIENT.replace("0, nil", "nil")).unwrap_err().to_string().contains("client.go:8:"));
}
