//! Turns the errors of Go into messages that say what to do.

use super::toolchain::Platform;
use super::{Build, HASHICORP, HASHICORP_ADAPTER, Package, original_name};
use seaworthy_cli::go_build::errors::{BuildError, of_modules, shown};
use std::path::Path;

/// How to keep code out of the build.
const EXCLUDE: &str = "a file that begins with `//go:build !seaworthy`";

const PLATFORM: &str =
    "it is built from the files for linux/arm64 with the tag `seaworthy`, without cgo or assembly";

/// Returns the message for errors in the user's code.
pub(super) fn of_own_code(errors: &str, directory: &Path) -> String {
    format!("your code does not compile\n{}\n{PLATFORM}", shown(errors, directory))
}

/// Returns the shortest chain of imports from the user's package to `culprit`. Each package follows its
/// imports in `packages`.
fn chain<'a>(packages: &'a [Package], culprit: &'a str) -> Vec<&'a str> {
    let mut chains: Vec<Vec<&str>> = vec![vec![culprit]];
    for package in packages.iter().filter(|package| !package.import_path.ends_with("/seaworthy_generated")) {
        let imported = chains.iter().filter(|chain| package.imports.iter().any(|path| path == chain[0]));
        if let Some(shortest) = imported.min_by_key(|chain| chain.len()) {
            chains.push([&[&*package.import_path], &shortest[..]].concat());
        }
    }
    chains.pop().unwrap_or_default()
}

/// Returns our adapter if it imports a missing package that only a newer hashicorp/raft would bring.
fn adapter_that_needs<'a>(packages: &'a [Package], missing: &Package) -> Option<&'a Package> {
    let find = |path| packages.iter().find(|one| one.import_path == path && one.dir.is_absolute());
    let imports_it = |one: &&Package| one.imports.contains(&missing.import_path);

    let is_old = !missing.dir.is_absolute() && !imports_it(&find(HASHICORP)?);
    find(HASHICORP_ADAPTER).filter(|adapter| is_old && imports_it(adapter))
}

/// Rewords the error of a failed `go build`.
pub(super) fn of_build(build: &Build<'_>, target: &str, cause: &BuildError) -> BuildError {
    let errors = &cause.to_string();
    let packages = build.list(target, Platform::Wasm, &mut || ()).unwrap_or_default();
    let is_named =
        |package: &&Package| errors.lines().any(|line| line.strip_prefix("# ") == Some(&package.import_path));
    let unloaded = packages.iter().find(|package| package.error.is_some());
    let Some(culprit) = unloaded.or_else(|| packages.iter().find(is_named)) else {
        return BuildError::Command(format!("`go build` failed\n{}", shown(errors, build.named)));
    };
    let culprit = adapter_that_needs(&packages, culprit).unwrap_or(culprit);
    let Package { import_path: path, module, .. } = culprit;
    if !culprit.dir.is_absolute() {
        return of_modules(cause, build.named);
    }

    let errors = &with_original_paths(build, errors);
    let output = shown(errors, if module.path == "seaworthy" { Path::new(".") } else { build.named });
    let imported =
        |path| format!("it is imported like this: {}", chain(&packages, path).join("\n  imports "));

    // Without cgo, a package may still compile, and lack what its importers use.
    let is_cause = |one: &&Package| {
        let is_missed = errors.contains("undefined") && errors.contains(&format!("{}.", one.name));
        one.import_path == *path || is_missed && culprit.imports.contains(&one.import_path)
    };
    if let Some(Package { import_path, cgo_files, .. }) = build.with_cgo.iter().find(is_cause) {
        return BuildError::Source(format!(
            "{import_path} uses cgo in {}, and WebAssembly has no cgo\n{output}\n{}\n\
             move the code that needs it to {EXCLUDE}",
            cgo_files[0],
            imported(import_path)
        ));
    }

    // The standard library has no module. It fails if the changes of the engine do not fit it.
    if matches!(&*module.path, "seaworthy" | "") {
        if path == HASHICORP_ADAPTER
            && let Some(library) = packages.iter().find(|one| one.import_path == HASHICORP)
        {
            let version = &library.module.version;
            return BuildError::Source(format!(
                "Seaworthy's adapter does not compile with this hashicorp/raft {version}\n{output}\n\
                 it needs v1.7.0 or newer: run `go get {HASHICORP}@v1.7.3` in your module"
            ));
        }
        return BuildError::Toolchain(format!(
            "{path} does not compile with this Go\n{output}\n{}",
            super::toolchain::INSTALL
        ));
    }
    if module.main {
        return BuildError::Source(of_own_code(errors, build.named));
    }

    let why = culprit.error.as_ref().map_or(output, |error| error.err.clone());
    // The user knows the dependency that they import, but hardly the package that fails in it.
    let is_foreign = |path: &&str| packages.iter().any(|one| one.import_path == *path && !one.module.main);
    let dependency = chain(&packages, path).into_iter().find(is_foreign).unwrap_or(path);
    BuildError::Source(format!(
        "the dependency {dependency} does not compile for WebAssembly\n{why}\n{}\n{PLATFORM}\n\
         move the code that needs it to {EXCLUDE},\n\
         or move the adapter to a package that does not import it",
        imported(path)
    ))
}

/// Replaces the paths of the overlay's files, which are gone when the user reads the errors.
fn with_original_paths(build: &Build<'_>, errors: &str) -> String {
    let scratch = build.overlay.scratch();
    let rename = |line: &str| {
        // Go makes a path relative if that is shorter.
        let (_, rest) = line.split_once(&*scratch.file_name()?.to_string_lossy())?;
        let (name, rest) = rest.get(1..)?.split_once(':')?;
        let (path, _) = build.overlay.replaced.iter().find(|(_, copy)| **copy == scratch.join(name))?;

        let name = original_name(&path.file_name()?.to_string_lossy());
        let below = path.parent()?.strip_prefix(&build.directory).ok();
        let folder = below.filter(|folder| !folder.to_string_lossy().starts_with('.'));
        Some(format!("{}:{rest}", folder.unwrap_or_else(|| Path::new("")).join(name).display()))
    };
    errors.split_inclusive('\n').map(|line| rename(line).unwrap_or_else(|| line.to_string())).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_shortest_chain_of_imports_is_named() {
        let package = |path: &str, imports: &[&str]| Package {
            import_path: path.into(),
            imports: imports.iter().map(ToString::to_string).collect(),
            ..Package::default()
        };
        let packages = [
            package("bolt", &[]),
            package("store", &["bolt"]),
            package("detour", &["store"]),
            package("app", &["detour", "store"]),
            package("app/seaworthy_generated", &["app"]),
        ];
        assert_eq!(chain(&packages, "bolt"), ["app", "store", "bolt"]);
    }
}
