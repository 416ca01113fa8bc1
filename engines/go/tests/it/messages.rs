//! A package that cannot be built or started gets a message that says what to do.

use crate::support::{CommandOutput, Package, go, program};

const MANIFEST: (&str, &str) = ("go.mod", "module example.com/app\n\ngo 1.21\n");

const ADAPTER: (&str, &str) =
    ("seaworthy.go", "//go:build seaworthy\n\npackage app\n\nimport _ \"seaworthy/sim\"\n");

/// Checks that `nodes` fails in a package, which needs no download, with these texts.
#[track_caller]
fn refused(package: &Package, texts: &[&str]) -> CommandOutput {
    let before = package.files();
    let ran = CommandOutput::of(program(package.path(), "nodes").env("GOPROXY", "off")).ends(3, texts);
    assert!(ran.stdout.is_empty() && package.files() == before, "{ran:?}");
    ran
}

#[test]
fn the_argument_must_be_a_directory_with_a_package_in_a_module() {
    let package = Package::new(&[ADAPTER]);
    go(package.path(), "fuzz --go other").ends(3, &["--go ./other: there is no such directory"]);
    go(package.path(), "fuzz --go seaworthy.go").ends(3, &["this is a file, expected the directory"]);
    refused(&package, &["there is no go.mod", "`go mod init NAME`"]);
    refused(&Package::new(&[MANIFEST, ("raft/raft.go", "package raft\n")]), &["no Go files", "--go DIR"]);
}

#[test]
fn a_package_without_an_adapter_is_told_what_to_write() {
    let package =
        Package::new(&[MANIFEST, ("app.go", "package app\n\n// \"seaworthy/sim\" is not imported.\n")]);
    refused(&package, &["has no adapter", "sim.Register", "`seaworthy-go init`", "`seaworthy-go manual go`"]);
}

#[test]
fn go_must_be_installed() {
    let package = Package::new(&[MANIFEST, ADAPTER]);
    let ran = CommandOutput::of(program(package.path(), "fuzz").env("PATH", package.path()));
    ran.ends(3, &["there is no program `go` in PATH", "install Go"]);
}

#[cfg(unix)]
#[test]
fn an_old_or_unknown_go_is_named() {
    let package = Package::new(&[MANIFEST, ADAPTER]);
    let root = package.path();
    for (version, message) in [
        ("go1.23.4", "go1.23.4 is too old"),
        ("", "this Go is too old"),
        ("go1.99.0", "is not supported: cannot read src/"),
    ] {
        let answer =
            serde_json::json!({ "GOVERSION": version, "GOROOT": root, "GOMOD": root.join("go.mod") });
        // With a link to the shell as `go`, the subcommand names the script. No test then starts a file that
        // is being written.
        package.write("env", &format!("read -r line <<'END'\n{answer}\nEND\necho \"$line\"\n"));
        package.write("list", "");
        let _ = std::os::unix::fs::symlink("/bin/sh", package.path().join("go"));
        CommandOutput::of(program(package.path(), "fuzz").env("PATH", package.path()))
            .ends(3, &[message, "GOTOOLCHAIN=go1.26"]);
    }
}

#[test]
fn errors_in_go_mod_and_go_sum_are_named() {
    refused(
        &Package::new(&[("go.mod", "module example.com/app\nrequier x\n"), ADAPTER]),
        &["go.mod:2", "requier"],
    );
    let manifest = format!("{}\nrequire github.com/hashicorp/raft v1.7.3\n", MANIFEST.1);
    let package = Package::new(&[("go.mod", &manifest), ("app.go", "package app\n")]);
    let ran = refused(&package, &["go.sum is incomplete", "github.com/hashicorp/raft", "run `go mod tidy`"]);
    assert!(!ran.stderr.contains("go get seaworthy"), "{ran:?}");
    let package =
        Package::new(&[MANIFEST, ADAPTER, ("app.go", "package app\n\nimport _ \"example.com/absent\"\n")]);
    refused(&package, &["app.go:3", "example.com/absent", "run `go mod tidy`"]);
}

#[test]
fn an_error_in_the_users_code_has_its_line_and_stays_text() {
    let source = "package app\n\nvar n int = `\u{1b}[2J\u{202e}`\n";
    let package = Package::new(&[MANIFEST, ("sub/seaworthy.go", ADAPTER.1), ("sub/app.go", source)]);
    let ran = go(package.path(), "fuzz --go sub")
        .ends(3, &["your code does not compile", "\n  sub/app.go:3:13: cannot use"]);
    assert!(!ran.stderr.contains(['\u{1b}', '\u{202e}']), "{ran:?}");
}

#[test]
fn a_broken_adapter_is_not_replaced_by_the_default() {
    let manifest = ("go.mod", "module github.com/hashicorp/raft\n");
    let package = Package::new(&[manifest, ("seaworthy.go", "package raft\n\nimport \"seaworthy/sim\n")]);
    refused(&package, &["your code does not compile", "seaworthy.go:3"]);
}

#[test]
fn a_dependency_that_needs_another_system_assembly_or_cgo_is_named_with_its_importers() {
    let manifest =
        format!("{}\nrequire example.com/bolt v1.0.0\n\nreplace example.com/bolt => ./bolt\n", MANIFEST.1);
    let package = Package::new(&[
        ADAPTER,
        ("go.mod", &manifest),
        ("app.go", "package app\n\nimport _ \"example.com/app/store\"\n"),
        ("store/store.go", "package store\n\nimport _ \"example.com/bolt\"\n"),
        ("bolt/go.mod", "module example.com/bolt\n"),
        ("bolt/unix/unix.go", "//go:build darwin\n\npackage unix\n"),
    ]);
    let chain = "example.com/app\n    imports example.com/app/store\n    imports example.com/bolt\n";
    let unfit = "the dependency example.com/bolt does not compile for WebAssembly";
    for (source, texts) in [
        ("package bolt\n\nfunc inAssembly()\n", [unfit, "missing function body", "without cgo or assembly"]),
        (
            "package bolt\n\nimport _ \"example.com/bolt/unix\"\n",
            [unfit, "build constraints exclude", "linux/arm64"],
        ),
        ("package bolt\n\nimport \"C\"\n", ["example.com/bolt uses cgo", "in bolt.go", "has no cgo"]),
    ] {
        package.write("bolt/bolt.go", source);
        refused(&package, &texts).ends(3, &[chain, "`//go:build !seaworthy`"]);
    }
}

#[test]
fn a_hashicorp_raft_that_lacks_what_the_adapter_needs_is_named() {
    let package = Package::new(&[]);
    let mut manifest = MANIFEST.1.to_string();
    for (name, declared) in [("raft", "raft"), ("go-hclog", "hclog")] {
        let path = format!("github.com/hashicorp/{name}");
        manifest += &format!("require {path} v1.1.0\nreplace {path} => ./{name}\n");
        package.write(&format!("{name}/go.mod"), &format!("module {path}\n"));
        package.write(&format!("{name}/old.go"), &format!("package {declared}\n"));
    }
    package.write("go.mod", &manifest);
    refused(&package, &["does not compile with this hashicorp/raft v1.1.0", "go-msgpack", "`go get "]);

    let path = "github.com/hashicorp/go-msgpack/v2";
    package.write("go.mod", &format!("{manifest}require {path} v2.0.0\nreplace {path} => ./msgpack\n"));
    package.write("msgpack/go.mod", &format!("module {path}\n"));
    package.write("msgpack/codec/old.go", "package codec\n");
    let ran =
        refused(&package, &["does not compile with this hashicorp/raft v1.1.0", "undefined: ", "`go get "]);
    assert!(!ran.stderr.contains("/go/tmp"), "{ran:?}");
}

#[test]
fn cgo_in_a_part_of_the_users_package_is_named() {
    let native = ("fast.go", "package app\n\nimport \"C\"\n\nfunc fast() {}\n");
    let package = Package::new(&[MANIFEST, ADAPTER, native, ("app.go", "package app\n\nvar _ = fast\n")]);
    refused(&package, &["example.com/app uses cgo in fast.go", "`//go:build !seaworthy`"]);
}

#[test]
fn cgo_is_named_if_only_its_importer_fails() {
    let package = Package::new(&[
        MANIFEST,
        ADAPTER,
        ("app_linux.go", "package app\n\nimport \"example.com/app/sqlite\"\n\nvar _ sqlite.Backup\n"),
        ("sqlite/real.go", "package sqlite\n\nimport \"C\"\n\ntype Backup int\n"),
        ("sqlite/stub.go", "//go:build !cgo\n\npackage sqlite\n"),
    ]);
    refused(&package, &["example.com/app/sqlite uses cgo in real.go", "\n  app_linux.go:5:14: undefined"]);
}

#[test]
fn a_package_that_registers_nothing_or_dies_in_init_is_refused() {
    let package = Package::new(&[MANIFEST, ADAPTER]);
    refused(&package, &["Register", "`seaworthy-go manual go`"]);
    package.write("app.go", "package app\n\nfunc init() {\n\tpanic(\"no licence key\")\n}\n");
    refused(&package, &["no licence key", "app.go:4"]);
}

#[cfg(unix)]
#[test]
fn a_cache_that_cannot_be_used_is_named() {
    let package = Package::new(&[MANIFEST, ADAPTER]);
    let ran = CommandOutput::of(program(package.path(), "fuzz").env("SEAWORTHY_CACHE", "go.mod"));
    ran.ends(3, &["cannot use the cache go.mod/go", "set SEAWORTHY_CACHE"]);
}
