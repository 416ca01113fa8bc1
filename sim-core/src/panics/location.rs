//! Makes the location of a panic independent of the machine, and of the way in which Cargo got the sources.
//!
//! Cargo gives the compiler relative paths only for the workspace that it builds. Must not read files or the
//! environment.

/// Our packages, each with its directory in the repository. A registry and `cargo vendor` keep only the name.
const PACKAGES: [(&str, &str); 27] = [
    ("raft-node", "raft-node/"),
    ("seaworthy", ""),
    ("seaworthy-campaign", "crates/campaign/"),
    ("seaworthy-checker", "crates/checker/"),
    ("seaworthy-cli", "crates/cli/"),
    ("seaworthy-client", "crates/client/"),
    ("seaworthy-debug", "crates/debug/"),
    ("seaworthy-failure", "crates/failure/"),
    ("seaworthy-fuzz", "crates/fuzz/"),
    ("seaworthy-kernel", "engines/kernel/"),
    ("seaworthy-kv", "crates/kv/"),
    ("seaworthy-library", "crates/library/"),
    ("seaworthy-linux", "engines/linux/"),
    ("seaworthy-native", "engines/native/"),
    ("seaworthy-node", "crates/node/"),
    ("seaworthy-outcome", "crates/outcome/"),
    ("seaworthy-process", "engines/process/"),
    ("seaworthy-record", "crates/record/"),
    ("seaworthy-runner", "crates/runner/"),
    ("seaworthy-runtime", "crates/runtime/"),
    ("seaworthy-scenario", "crates/scenario/"),
    ("seaworthy-score", "crates/score/"),
    ("seaworthy-server", "engines/server/"),
    ("seaworthy-tokio", "crates/tokio/"),
    ("seaworthy-trap", "engines/trap/"),
    ("seaworthy-view", "crates/view/"),
    ("sim-core", "sim-core/"),
];

/// The path of this file in the repository.
const THIS_FILE: &str = "sim-core/src/panics/location.rs";

/// Returns a location relative to its repository, or else to the directory that holds its package.
pub(super) fn portable(location: &str) -> String {
    portable_in_build(location, file!())
}

/// Does the same for a build in which the compiler knows this file as `this_file`.
fn portable_in_build(location: &str, this_file: &str) -> String {
    let location = location.replace('\\', "/");
    let this_file = this_file.replace('\\', "/");

    // The version of another package stays: project files accept signatures that have it.
    if let Some(path) = below(&location, "/registry/src/", 1) {
        return in_repository(path);
    }

    if let Some(path) = below(&location, "/git/checkouts/", 2) {
        return path.to_string();
    }

    // A signature also has `#` for the hash of the compiler.
    if let Some(path) = in_standard_library(&location) {
        return format!("/rustc/#/library/{path}");
    }

    if let Some(path) = generated(&location) {
        return path.to_string();
    }

    // This is our checkout, or the directory of `cargo vendor`.
    let root = this_file.strip_suffix(THIS_FILE).filter(|root| !root.is_empty());
    match root.and_then(|root| location.strip_prefix(root)) {
        Some(path) => in_repository(path),
        None if is_absolute(&location) => in_repository(from_package(&location)),
        None => location,
    }
}

/// Returns what follows the last `marker` and `depth` more directories.
fn below<'a>(location: &'a str, marker: &str, depth: usize) -> Option<&'a str> {
    let (_, rest) = location.rsplit_once(marker)?;
    rest.splitn(depth + 1, '/').nth(depth)
}

/// Returns the path in the standard library. The compiler names the installed sources if there are any.
fn in_standard_library(location: &str) -> Option<&str> {
    let installed = below(location, "/lib/rustlib/src/rust/", 0);
    installed.or_else(|| below(location, "/rustc/", 1))?.strip_prefix("library/")
}

/// Returns the path of a file that a build script wrote.
fn generated(location: &str) -> Option<&str> {
    below(location, "/build/", 1).filter(|path| path.starts_with("out/"))
}

/// Returns whether a path is absolute on Unix or on Windows.
fn is_absolute(location: &str) -> bool {
    location.starts_with('/') || location.get(1..3) == Some(":/")
}

/// Returns a location from the directory that holds `src` on, or without `src` from the name of the file on.
fn from_package(location: &str) -> &str {
    let end = location.rfind("/src/").unwrap_or(location.len());
    let start = location[..end].rfind('/').map_or(0, |slash| slash + 1);
    &location[start..]
}

/// Replaces one of our packages at the start of a path by its directory in the repository.
fn in_repository(path: &str) -> String {
    let moved = |(name, directory): &(&str, &str)| {
        let (suffix, rest) = path.strip_prefix(name)?.split_once('/')?;
        let version = suffix.strip_prefix('-').unwrap_or_default();
        let is_package = suffix.is_empty() || version.starts_with(|first: char| first.is_ascii_digit());
        is_package.then(|| format!("{directory}{rest}"))
    };

    PACKAGES.iter().find_map(moved).unwrap_or_else(|| path.to_string())
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Checks a path on Unix and on Windows.
    #[track_caller]
    fn assert_portable(path: &str, this_file: &str, expected: &str) {
        let on_windows = |path: &str| path.replace("/home/", "C:/Users/").replace('/', "\\");
        let location = format!("{path}:3:1");
        let expected = format!("{expected}:3:1");

        assert_eq!(portable_in_build(&location, this_file), expected);
        assert_eq!(portable_in_build(&on_windows(&location), &on_windows(this_file)), expected);
    }

    #[test]
    fn this_file_knows_its_path() {
        assert_eq!(portable(file!()), THIS_FILE);
    }

    #[test]
    fn our_locations_are_the_same_in_every_checkout() {
        for root in
            ["", "third_party/sim/", "/home/a/src/sim/", "/home/a/.cargo/git/checkouts/sim-1f/4d778b4/"]
        {
            for (_, directory) in PACKAGES {
                let path = format!("{directory}src/a/b.rs");
                assert_portable(&format!("{root}{path}"), &format!("{root}{THIS_FILE}"), &path);
            }
        }
    }

    #[test]
    fn our_locations_are_the_same_from_a_registry_and_vendored() {
        let layouts = [
            ("/home/a/.cargo/registry/src/index-1/", "-0.2.0-rc.1"),
            ("/home/a/src/app/vendor/", ""),
            ("/home/a/src/app/vendor/", "-0.1.0"),
        ];

        for (root, version) in layouts {
            let this_file = format!("{root}sim-core{version}/src/panics/location.rs");
            for (name, directory) in PACKAGES {
                let path = format!("{root}{name}{version}/src/a/b.rs");
                assert_portable(&path, &this_file, &format!("{directory}src/a/b.rs"));
            }
        }
    }

    #[test]
    fn other_locations_are_the_same_on_every_machine() {
        let cases = [
            ("crates/queue/src/lib.rs", "crates/queue/src/lib.rs"),
            (
                "/home/a/.cargo/git/checkouts/app-1f/0a1b2c3/crates/queue/src/lib.rs",
                "crates/queue/src/lib.rs",
            ),
            ("/home/a/.cargo/registry/src/index-1/queue-0.7.0/src/lib.rs", "queue-0.7.0/src/lib.rs"),
            ("/home/a/app/vendor/queue-0.7.0/src/lib.rs", "queue-0.7.0/src/lib.rs"),
            ("/home/a/src/queue/src/lib.rs", "queue/src/lib.rs"),
            ("/home/a/seaworthy-queue/src/lib.rs", "seaworthy-queue/src/lib.rs"),
            ("/home/a/queue/lib.rs", "lib.rs"),
            ("/home/a/src/app/target/debug/build/queue-1f/out/wire.rs", "out/wire.rs"),
            ("/rustc/59807616e/library/core/src/time.rs", "/rustc/#/library/core/src/time.rs"),
            (
                "/home/a/stable/lib/rustlib/src/rust/library/core/src/time.rs",
                "/rustc/#/library/core/src/time.rs",
            ),
        ];

        for (path, expected) in cases {
            assert_portable(path, THIS_FILE, expected);
            assert_portable(path, &format!("/home/a/sim/{THIS_FILE}"), expected);
        }
    }
}
