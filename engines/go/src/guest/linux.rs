//! Makes a build for WebAssembly take the files that a build for Linux would.
//!
//! Go's WebAssembly has pointers of 64 bits, so the structs of linux/arm64 fit it. Only the runtime, and
//! packages that would need assembly, keep their own files.

use super::modules;
use super::toolchain::{Busy, Platform};
use super::{Build, GENERATED, HOST, Package};
use seaworthy_cli::go_build::BuildError;
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// The package that starts a server or its client.
const PROCESS: &str = "seaworthy/internal/process";

/// The package through which a server imports it.
const SERVER: &str = "seaworthy/server";

/// What ends the name of a file that was named for Linux or a processor. Go sees no condition in it.
const RENAMED: &str = "_.go";

/// The ends of a name that are such a condition.
const CONDITIONS: [&str; 3] = ["_linux", "_arm64", "_riscv64"];

/// A package as the build for WebAssembly has it, and as it should be.
struct Choice {
    given: Package,
    wanted: Package,
}

/// A file that the user has written.
pub(super) struct OwnFile {
    /// Where the build finds it.
    pub(super) path: PathBuf,
    /// Its name in the user's package.
    pub(super) name: String,
}

/// Returns a name for a file that every platform builds.
fn neutral_name(name: &str) -> String {
    let (stem, rest) = name.split_once('.').unwrap_or((name, ""));
    if CONDITIONS.iter().any(|end| stem.ends_with(end)) { format!("{stem}_.{rest}") } else { name.into() }
}

/// Returns the name that a file of the build has on the disk.
pub(crate) fn original_name(name: &str) -> String {
    let original = name.strip_suffix(RENAMED).map(|stem| format!("{stem}.go"));
    original.filter(|original| neutral_name(original) == name).unwrap_or_else(|| name.into())
}

/// Returns a source that every platform builds. Its lines keep their numbers, and its version of Go stays.
fn without_conditions(source: &str) -> String {
    let mut is_header = true;
    let lines = source.trim_start_matches('\u{feff}').split_inclusive('\n').map(|line| {
        is_header &= !line.starts_with("package ");
        if !is_header {
            return line.to_string();
        }

        let comment = line.trim_start().strip_prefix("//").unwrap_or_default();
        if comment.trim_start().starts_with("+build") {
            return "\n".to_string();
        }

        let Some(condition) = comment.strip_prefix("go:build") else { return line.to_string() };
        let is_version = |term: &&str| term.strip_prefix("go1.").is_some_and(|it| it.parse::<u8>().is_ok());
        let version = condition.split("&&").map(str::trim).find(is_version);
        version.map_or_else(|| "\n".to_string(), |version| format!("//go:build {version}\n"))
    });
    lines.collect()
}

/// Returns a source of the runtime that uses `simGOOS`, because `GOOS` is Linux for all other packages.
fn with_private_system(source: &str) -> String {
    let is_part = |letter: char| letter.is_alphanumeric() || matches!(letter, '_' | '.');
    let words = source.split_inclusive(|letter| !is_part(letter));
    let prefix = |word: &str| if word.trim_end_matches(|it| !is_part(it)) == "GOOS" { "sim" } else { "" };
    words.flat_map(|word| [prefix(word), word]).collect()
}

/// Returns the file that replaces the assembly of a package, if that only makes system calls.
fn system_calls(package: &Package) -> Option<String> {
    const ENTRY: &str = include_str!("../../overlay/entry.go");

    Some(match &*package.import_path {
        "syscall" => include_str!("../../overlay/syscall.go").into(),
        "internal/runtime/syscall/linux" => ENTRY.into(),
        // Until Go 1.25.
        "internal/runtime/syscall" => ENTRY.replace("package linux", "package syscall"),
        path if path.ends_with("golang.org/x/sys/unix") => include_str!("../../overlay/unix.go").into(),
        _ => return None,
    })
}

/// Gives a body to the `dup2` that old versions of x/sys/unix only declare for arm64.
fn with_dup2(source: &str) -> String {
    const DECLARED: &str = "\nfunc dup2(oldfd int, newfd int) error";
    source.replace(&format!("{DECLARED}\n"), &format!("{DECLARED} {{ return Dup3(oldfd, newfd, 0) }}\n"))
}

fn needs_assembly(package: &Package) -> bool {
    // A file without a function only allows declarations without a body.
    let has_code =
        |name| std::fs::read_to_string(package.dir.join(name)).map_or(true, |it| it.contains("TEXT"));
    system_calls(package).is_none() && package.s_files.iter().any(has_code)
}

/// Returns whether a package must stay as WebAssembly has it, whatever the processor.
fn keeps_its_files(linux: &Package, given: &Package) -> bool {
    let imports = |package: &Package, fits: fn(&str) -> bool| package.imports.iter().any(|path| fits(path));
    if linux.standard {
        let uses_system = |package| imports(package, |path| matches!(path, "syscall" | "os"));
        return system_calls(linux).is_none()
            && (!uses_system(linux) && !uses_system(given) || needs_assembly(linux));
    }

    // An adapter may be written for `wasip1` only.
    let is_adapter = |package| imports(package, |path| path.starts_with("seaworthy/"));
    [HOST, PROCESS].contains(&&*linux.import_path)
        || linux.go_files.is_empty()
        || is_adapter(given) && !is_adapter(linux)
}

impl Build<'_> {
    /// Gives the main package `target`, and all that it imports, their files for Linux. Returns them all.
    pub(super) fn use_linux_files(
        &mut self,
        target: &str,
        busy: Busy<'_>,
    ) -> Result<Vec<Package>, BuildError> {
        let choices = self.choose(target, busy)?;
        let may_use_cgo =
            |one: &Package| !one.standard && !one.ignored_go_files.is_empty() && one.dir.exists();
        if choices.values().any(|choice| may_use_cgo(&choice.wanted)) {
            self.with_cgo = self.list(target, Platform::LinuxWithCgo, busy)?;
            self.with_cgo.retain(|one| !one.standard && !one.cgo_files.is_empty());
        }

        let server = self.server.clone();
        let is_server = |package: &Package| server.as_ref() == Some(&package.import_path);
        let differs = |it: &&Choice| {
            it.given.go_files != it.wanted.go_files || is_server(&it.wanted) || self.counts(&it.wanted)
        };

        // No overlay may change the module cache. And in a workspace, Go would write the absolute path of a
        // replacement into the program.
        let environment = &self.go.environment;
        let cached = choices.values().filter(differs).filter(|it| environment.is_cached(&it.wanted.dir));
        let in_workspace = environment.workspace().is_some();
        let replaced =
            choices.values().filter(|it| in_workspace && it.wanted.module.is_replaced_by_directory());
        let modules = cached.chain(replaced).map(|it| &it.wanted.module);
        let modules: BTreeMap<_, _> = modules.map(|module| (&module.path, module)).collect();

        let mut roots = BTreeMap::new();
        for (path, module) in modules {
            roots.insert(path, modules::relocate(&self.go, &self.directory, module, &mut self.overlay)?);
        }

        for Choice { given, wanted } in choices.values() {
            let below = wanted.dir.strip_prefix(&wanted.module.dir).ok();
            let moved = roots.get(&wanted.module.path).zip(below).map(|(root, below)| root.join(below));
            if is_server(wanted) {
                let path = moved.as_ref().unwrap_or(&wanted.dir).join(GENERATED);
                self.overlay.write(&path, &format!("package main\nimport _ \"{SERVER}\"\n"))?;
            }

            let own = self.has_raft(wanted).then(|| self.own_files(given, wanted, moved.as_deref()));
            match &moved {
                Some(directory) => self.place(given, wanted, directory)?,
                None if given.go_files != wanted.go_files => self.place(given, wanted, &wanted.dir)?,
                None if given.import_path == "runtime" => self.hide_system(given)?,
                None => {}
            }
            if let Some(files) = own {
                self.instrument(wanted, moved.as_deref().unwrap_or(&wanted.dir), files, busy)?;
            }
        }
        self.overlay.save()?;
        Ok(choices.into_values().map(|choice| choice.wanted).collect())
    }

    /// Adds reports of blocks and answers to the files of a package, which the build finds in `directory`.
    fn instrument(
        &mut self,
        package: &Package,
        directory: &Path,
        files: Vec<OwnFile>,
        busy: Busy<'_>,
    ) -> Result<(), BuildError> {
        // This comes first, because a block has the columns of the user's file.
        if self.counts(package) {
            self.count(package, directory, &files, busy)?;
        }
        // A server reports no replies, and no overlay may change the module cache.
        if self.server.is_some() || self.go.environment.is_cached(&package.dir) {
            return Ok(());
        }
        self.mark_answers(&package.name, directory, files.into_iter().map(|file| file.path), busy)
    }

    /// Returns the files of a package that the user has written.
    fn own_files(&self, given: &Package, wanted: &Package, moved: Option<&Path>) -> Vec<OwnFile> {
        let is_unchanged = |name: &&String| !self.overlay.replaced.contains_key(&wanted.dir.join(name));
        let file = |name: &String| {
            let built = if given.go_files.contains(name) { name.clone() } else { neutral_name(name) };
            OwnFile { path: moved.unwrap_or(&wanted.dir).join(built), name: name.clone() }
        };
        wanted.go_files.iter().filter(is_unchanged).map(file).collect()
    }

    /// Chooses the files of each package, by its path.
    fn choose(&self, target: &str, busy: Busy<'_>) -> Result<BTreeMap<String, Choice>, BuildError> {
        let mut choices = BTreeMap::new();
        let mut missing = vec![target.to_string()];
        if self.server.is_some() {
            missing.push(SERVER.to_string());
        }
        let mut requested = BTreeSet::new();

        // Other files may have other imports.
        while !missing.is_empty() {
            let mut found = self.list_all(Platform::Linux, &["-deps"], &missing, busy)?;
            found.retain(|package| package.dir.is_absolute() && !choices.contains_key(&package.import_path));
            let mut given = self.list_again(Platform::Wasm, found.iter(), busy)?;
            let with_assembly = found.iter().filter(|package| !package.standard && needs_assembly(package));
            let mut portable = self.list_again(Platform::PortableLinux, with_assembly, busy)?;

            for linux in found {
                let Some(given) = given.remove(&linux.import_path) else { continue };
                let linux = portable.remove(&linux.import_path).unwrap_or(linux);
                let is_kept = keeps_its_files(&linux, &given) || needs_assembly(&linux);
                let wanted = if is_kept { given.clone() } else { linux };
                choices.insert(wanted.import_path.clone(), Choice { given, wanted });
            }

            let imports = choices.values().flat_map(|choice: &Choice| &choice.wanted.imports);
            let unknown = imports.filter(|path| !choices.contains_key(*path)).cloned();
            missing = unknown.filter(|path| requested.insert(path.clone())).collect();
        }
        Ok(choices)
    }

    /// Returns packages as another platform has them, by their paths.
    fn list_again<'p>(
        &self,
        platform: Platform,
        packages: impl Iterator<Item = &'p Package>,
        busy: Busy<'_>,
    ) -> Result<BTreeMap<String, Package>, BuildError> {
        let paths: Vec<_> = packages.map(|package| package.import_path.clone()).collect();
        let listed = self.list_all(platform, &[], &paths, busy)?;
        Ok(listed.into_iter().map(|package| (package.import_path.clone(), package)).collect())
    }

    /// Makes Go find the wanted files of a package in a directory, and no others.
    fn place(&mut self, given: &Package, wanted: &Package, directory: &Path) -> Result<(), BuildError> {
        let (shared, added): (Vec<_>, Vec<_>) =
            wanted.go_files.iter().partition(|name| given.go_files.contains(name));

        if directory == wanted.dir {
            for name in given.go_files.iter().filter(|name| !shared.contains(name)).chain(&given.s_files) {
                self.overlay.hide(&directory.join(name));
            }
        } else {
            for name in shared.into_iter().chain(&wanted.embed_files) {
                self.overlay.link(&directory.join(name), &wanted.dir.join(name));
            }
        }

        for name in added {
            let source = with_dup2(&self.overlay.read(&wanted.dir.join(name))?);
            self.overlay.write(&directory.join(neutral_name(name)), &without_conditions(&source))?;
        }
        system_calls(wanted)
            .map_or(Ok(()), |source| self.overlay.write(&directory.join("seaworthy.go"), &source))
    }

    fn hide_system(&mut self, runtime: &Package) -> Result<(), BuildError> {
        for name in runtime.go_files.iter().filter(|name| !name.starts_with("seaworthy")) {
            let path = runtime.dir.join(name);
            let source = self.overlay.read(&path)?;
            if source.contains("GOOS") {
                self.overlay.write(&path, &with_private_system(&source))?;
            }
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_name_with_a_condition_changes_and_reports_show_the_original() {
        let names = ["db_linux.go", "db_linux_arm64.go", "db_unix.go", "linux.go", "db_.go"];
        let neutral = names.map(neutral_name);
        assert_eq!(neutral, ["db_linux_.go", "db_linux_arm64_.go", "db_unix.go", "linux.go", "db_.go"]);
        assert_eq!(neutral.map(|name| original_name(&name)), names);
    }

    #[test]
    fn a_source_loses_its_platform_but_not_its_language_or_its_lines() {
        let body = "\r\npackage a\r\n\r\nvar text = `\n//go:build linux\n`";
        for (header, expected) in [
            ("\u{feff}//go:build linux\r\n// +build linux\r\n", "\n\n"),
            ("//go:build (linux || darwin) && go1.22\n", "//go:build go1.22\n"),
            ("// Licence\n//go:build unix && !go1.99\n", "// Licence\n\n"),
        ] {
            assert_eq!(without_conditions(&format!("{header}{body}")), format!("{expected}{body}"));
        }
    }

    #[test]
    fn only_a_dup2_without_a_body_gets_one() {
        let complete = with_dup2("package unix\nfunc dup2(oldfd int, newfd int) error\n");
        assert!(complete.ends_with("error { return Dup3(oldfd, newfd, 0) }\n"));
        assert_eq!(with_dup2(&complete), complete);
    }

    #[test]
    fn the_runtime_keeps_its_own_system() {
        assert_eq!(
            with_private_system("const GOOS = (goos.GOOS) + myGOOS"),
            "const simGOOS = (goos.GOOS) + myGOOS"
        );
    }
}
