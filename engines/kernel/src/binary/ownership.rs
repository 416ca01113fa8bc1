//! Decides whose code a function is.
//!
//! A line has the path of its file, which says most. A Go function has its package. For any other function we
//! judge by its name, and by what else the file contains.

use crate::binary::file::File;
use crate::binary::names::{Language, Name};
use crate::binary::symbols::Symbols;
use memchr::memmem;
use seaworthy_linux::go_names;
use sim_core::small_map::SmallSet;

/// Whose code something is, from the least to the most telling.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Owner {
    /// A language's library or a runtime, such as libc, `std` or tokio. No stack shows it.
    System,
    /// Another library, such as openraft or RocksDB. A stack shows it if it has no code of the program.
    Dependency,
    /// The program. That of Go includes its libraries for consensus and storage, as in the Go engine.
    Program,
}

/// The shared libraries of the system, without their versions.
const SYSTEM_LIBRARIES: [&str; 14] = [
    "[vdso]",
    "ld",
    "libc",
    "libc++",
    "libc++abi",
    "libdl",
    "libgcc_s",
    "libjemalloc",
    "libm",
    "libpthread",
    "librt",
    "libstd",
    "libstdc++",
    "libunwind",
];

/// Parts of the paths of their sources, and of those of Rust's library.
const SYSTEM_PATHS: [&str; 13] = [
    "/rustc/",
    "/rust/deps/",
    "/rustlib/",
    "/usr/include/",
    "/usr/lib/gcc/",
    "/include/c++/",
    "/lib/clang/",
    "/glibc-",
    "/sysdeps/",
    "/musl-1.",
    "/musl-cross-make/",
    "/libgcc/",
    "/libstdc++-v3/",
];

/// The crates and namespaces that only carry out what their callers ask for.
const RUNTIMES: [&str; 31] = [
    "__gnu_cxx",
    "__cxxabiv1",
    "__rustc",
    "absl",
    "alloc",
    "asio",
    "async_executor",
    "async_io",
    "async_task",
    "boost",
    "core",
    "crossbeam_channel",
    "futures_channel",
    "futures_core",
    "futures_executor",
    "futures_util",
    "hashbrown",
    "libc",
    "lock_api",
    "mio",
    "nix",
    "panic_abort",
    "panic_unwind",
    "parking_lot",
    "parking_lot_core",
    "rustix",
    "socket2",
    "std",
    "tokio",
    "tokio_util",
    "tracing",
];

/// The namespaces of libraries that a program in C++ often contains.
const CPP_LIBRARIES: [&str; 6] = ["folly", "google", "grpc", "grpc_core", "leveldb", "rocksdb"];

/// The functions of the C library that the linker puts before its others, and those that start Go's threads.
const SYSTEM_FUNCTIONS: [&str; 5] = ["abort", "crosscall", "libc_start", "threadentry", "x_cgo_"];

/// The folders of other people's packages, each with the number of folders between it and a package.
const PACKAGE_FOLDERS: [(&str, usize); 6] = [
    ("/registry/src/", 1),
    ("/git/checkouts/", 0),
    ("/vendor/", 0),
    ("/third_party/", 0),
    ("/third-party/", 0),
    ("/_deps/", 0),
];

impl Owner {
    /// Returns the most that any code of a program or shared library can be, by its path on the machine.
    #[must_use]
    pub fn of_binary(path: &[u8]) -> Self {
        let name = path.rsplit(|byte| *byte == b'/').next().unwrap_or_default();
        let stem = name.split(|byte| b".-".contains(byte)).next().unwrap_or_default();
        let is_library = path == b"[vdso]" || name.windows(3).any(|part| part == b".so");

        if !is_library {
            Self::Program
        } else if SYSTEM_LIBRARIES.iter().any(|library| library.as_bytes() == stem) {
            Self::System
        } else if path.starts_with(b"/usr/lib") || path.starts_with(b"/lib") {
            Self::Dependency
        } else {
            Self::Program
        }
    }

    /// Returns the owner of a source file in any language but Go.
    pub(crate) fn of_source(path: &str) -> Self {
        if SYSTEM_PATHS.iter().any(|part| path.contains(part)) {
            return Self::System;
        }
        match package(path) {
            Some(package) if RUNTIMES.contains(&package.as_str()) => Self::System,
            Some(_) => Self::Dependency,
            None => Self::Program,
        }
    }
}

/// Returns the package of another author that a path leads into, as its crate would be named.
fn package(path: &str) -> Option<String> {
    let mut folders = PACKAGE_FOLDERS.iter();
    let folder = folders.find_map(|(part, between)| path.split_once(part)?.1.split('/').nth(*between))?;

    let is_version =
        |word: &str| word.contains('.') || (word.len() == 16 && u64::from_str_radix(word, 16).is_ok());
    let words: Vec<&str> = folder.split('-').take_while(|word| !is_version(word)).collect();
    Some(words.join("_"))
}

/// Returns the package in the name of a Go function.
pub(crate) fn go_package(name: &str) -> &str {
    let name = name.split('[').next().unwrap_or_default();
    let last_part = name.rfind('/').map_or(0, |slash| slash + 1);
    name[last_part..].find('.').map_or(name, |dot| &name[..last_part + dot])
}

/// Returns the owner of a Go function, in a program whose main module has the path `module`.
pub(crate) fn of_go_function(module: &str, name: &str) -> Owner {
    let package = go_package(name);
    // A program that is built without modules has its own copies of libraries.
    let package = package.split_once("/vendor/").map_or(package, |(_, rest)| rest);

    let is_in_module =
        package.strip_prefix(module).is_some_and(|rest| rest.is_empty() || rest.starts_with('/'));
    let has_host = package.split('/').next().is_some_and(|host| host.contains('.'));
    if package == "main" || is_in_module || (has_host && go_names::belongs_to(module, package)) {
        Owner::Program
    } else if has_host && !package.starts_with("golang.org/x/") {
        Owner::Dependency
    } else {
        Owner::System
    }
}

/// Returns the paths of the main modules in the build information of a Go program, or else that of its main
/// package. After `go build main.go`, the main modules are listed as dependencies without a version.
pub(crate) fn go_modules(information: &str) -> Vec<String> {
    let paths = |kind: &str, is_meant: fn(&str) -> bool| {
        let lines = information.split(kind).skip(1).filter_map(|rest| rest.lines().next());
        let paths = lines.filter(|line| is_meant(line)).filter_map(|line| line.split('\t').next());
        Vec::from_iter(paths.map(String::from))
    };
    let has_no_version = |line: &str| line.split('\t').nth(1) == Some("(devel)");
    let all = [paths("\nmod\t", |_| true), paths("\ndep\t", has_no_version), paths("path\t", |_| true)];
    all.into_iter().find(|paths| !paths.is_empty()).unwrap_or_else(|| vec!["main".into()])
}

/// What a file says about the owners of its functions without lines.
pub(crate) struct Authorship {
    /// Whether the program's own functions are elsewhere: in Rust, in Go, or among those with lines.
    has_foreign_c: bool,
    /// The crates whose panics name a path in Cargo's folders.
    dependencies: SmallSet<String>,
    /// The address from which a static program has the C library. The linker adds that last.
    libc_start: u64,
}

impl Authorship {
    pub(crate) fn read(file: &File, symbols: &Symbols, has_lines: impl Fn(u64) -> bool) -> Self {
        const PATH_MAX: usize = 160;

        let mut is_rust = false;
        let mut dependencies = SmallSet::new();
        let constant = file.layout.segments.iter().filter(|segment| !segment.is_writable);
        for bytes in constant.filter_map(|segment| file.at(segment.address)) {
            is_rust |= memmem::find(bytes, b"/rustc/").is_some();
            for start in PACKAGE_FOLDERS[..2].iter().flat_map(|(folder, _)| memmem::find_iter(bytes, folder))
            {
                let path = &bytes[start..bytes.len().min(start + PATH_MAX)];
                dependencies.extend(package(&String::from_utf8_lossy(path)));
            }
        }

        let address_of =
            |name: &[u8]| Some(symbols.all().iter().find(|it| it.name(file) == name)?.addresses.start);
        let is_go = file.section(".go.buildinfo").is_some();
        Self {
            has_foreign_c: is_rust || is_go || address_of(b"main").is_some_and(has_lines),
            dependencies,
            libc_start: address_of(b"__libc_start_main").unwrap_or(u64::MAX),
        }
    }

    /// Returns the owner of a function that has no lines.
    pub(crate) fn owner(&self, name: &Name, address: u64) -> Owner {
        let root = name.root();
        let is_reserved =
            root.starts_with('_') || SYSTEM_FUNCTIONS.iter().any(|start| root.starts_with(start));
        match name.language {
            Language::Rust | Language::Cpp if RUNTIMES.contains(&root) => Owner::System,
            Language::Rust if self.dependencies.contains(root) => Owner::Dependency,
            Language::Rust => Owner::Program,
            Language::C if root == "main" && self.has_foreign_c => Owner::System,
            Language::C if root == "main" => Owner::Program,
            Language::C if is_reserved || address >= self.libc_start => Owner::System,
            Language::Cpp if CPP_LIBRARIES.contains(&root) => Owner::Dependency,
            Language::C | Language::Cpp if self.has_foreign_c => Owner::Dependency,
            Language::C | Language::Cpp => Owner::Program,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::Owner::{Dependency, Program, System};
    use super::*;

    #[test]
    fn a_source_file_is_judged_by_its_path() {
        let cases = [
            ("/src/store/src/store.rs", Program),
            ("/rustc/1a2b/library/std/src/fs.rs", System),
            ("/a/.cargo/registry/src/index-1a2b/tokio-1.47.0/src/net/mod.rs", System),
            ("/a/.cargo/registry/src/index-1a2b/tokio-raft-0.1.0-alpha.2/src/lib.rs", Dependency),
            ("/a/.cargo/git/checkouts/tokio-0123456789abcdef/1a2b3c4/tokio/src/lib.rs", System),
            (
                "/a/.cargo/registry/src/index-1a2b/librocksdb-sys-0.17.1+9.9.3/rocksdb/db/db_impl.cc",
                Dependency,
            ),
            ("/usr/include/c++/12/mutex", System),
        ];
        for (path, owner) in cases {
            assert_eq!(Owner::of_source(path), owner, "{path}");
        }
    }

    #[test]
    fn a_binary_is_judged_by_its_path() {
        let cases = [
            ("/usr/lib/store/bin/store", Program),
            ("/opt/libstore.so", Program),
            ("/usr/lib/libraft.so.2", Dependency),
            ("/opt/lib/libc.so.6", System),
            ("/lib64/ld-linux-x86-64.so.2", System),
            ("[vdso]", System),
        ];
        for (path, owner) in cases {
            assert_eq!(Owner::of_binary(path.as_bytes()), owner, "{path}");
        }
    }

    #[test]
    fn a_go_function_is_judged_by_its_package() {
        let cases = [
            ("main.run", Program),
            ("go.etcd.io/etcd/pkg/v3/wait.(*list[a/b.c]).Trigger", Program),
            ("go.etcd.io/bbolt.(*Tx).Commit", Program),
            ("go.uber.org/zap.(*Logger).Panic", Dependency),
            ("go.etcd.io/etcd/vendor/go.uber.org/zap.New", Dependency),
            ("golang.org/x/sys/unix.Fdatasync", System),
            ("net/http.(*conn).serve", System),
            ("runtime.main", System),
        ];
        for (name, owner) in cases {
            assert_eq!(of_go_function("go.etcd.io/etcd/server/v3", name), owner, "{name}");
        }
        assert_eq!(of_go_function("store", "store/log.Append"), Program);
    }

    #[test]
    fn a_go_program_has_its_module_also_if_it_is_built_from_a_file() {
        let others = "dep\ta.org/b\tv1.0.0\th1:x\ndep\ta.org/c\tv0.0.0\n=>\t../c\t(devel)\t\n";
        for start in [
            "path\tcommand-line-arguments\ndep\ta.org/store\t(devel)\t\n",
            "path\ta.org/store/cmd\nmod\ta.org/store\t(devel)\t\ndep\ta.org/d\t(devel)\t\n",
            "path\ta.org/store\n",
        ] {
            assert_eq!(go_modules(&format!("{start}{others}")), ["a.org/store"], "{start}");
        }
    }

    #[test]
    fn a_function_without_lines_is_judged_by_its_name() {
        let dependencies = ["openraft".into()].into();
        let authorship = Authorship { has_foreign_c: true, dependencies, libc_start: 100 };
        let cases = [
            (Language::Rust, "store::apply", 1, Program),
            (Language::Rust, "openraft::core::run", 1, Dependency),
            (Language::Rust, "tokio::spawn", 1, System),
            (Language::Cpp, "rocksdb::DBImpl::Write", 1, Dependency),
            (Language::C, "sqlite3_step", 1, Dependency),
            (Language::C, "start_thread", 100, System),
        ];
        for (language, path, address, owner) in cases {
            assert_eq!(authorship.owner(&Name { language, path: path.into() }, address), owner, "{path}");
        }
    }
}
