//! Adds the module `seaworthy` to the user's modules, without a change to their files or to the version of
//! any dependency.
//!
//! The module exists only in an overlay, below the user's. Go writes the path of a replacement into the
//! program, so a path in the cache would give each user another program.

use crate::go_build::errors::BuildError;
use crate::go_build::overlay::{Files, Overlay, read};
use crate::go_build::toolchain::{Busy, Toolchain, values};
use serde::Deserialize;
use std::fmt::Write;
use std::fs;
use std::path::{Path, PathBuf};

/// The path and the text of each file of the module.
pub type Sources = &'static [(&'static str, &'static str)];

/// The path of the module.
const NAME: &str = "seaworthy";

/// Its directory in the user's module.
const DIRECTORY: &str = ".seaworthy_generated";

/// A module, as Go describes it.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
pub struct Module {
    /// Its path, as `go.mod` has it.
    pub path: String,
    /// Its version. That of a directory is empty.
    pub version: String,
    /// Whether it is the user's module, or another one of their workspace.
    pub main: bool,
    /// The directory with its files.
    pub dir: PathBuf,
    /// The path of its `go.mod`.
    pub go_mod: PathBuf,
    replace: Option<Box<Self>>,
}

impl Module {
    /// Returns whether a `replace` names a directory for it.
    pub fn is_replaced_by_directory(&self) -> bool {
        self.replace.as_ref().is_some_and(|other| other.version.is_empty())
    }
}

/// What `go work edit -json` prints.
#[derive(Default, Deserialize)]
#[serde(default, rename_all = "PascalCase")]
struct Workspace {
    replace: Option<Vec<Replacement>>,
}

#[derive(Deserialize)]
#[serde(rename_all = "PascalCase")]
struct Replacement {
    old: Module,
    new: Module,
}

/// A line of `go.mod` or `go.work`.
struct Line<'a> {
    text: &'a str,
    /// The directive, or that of the block around the line.
    verb: &'a str,
    /// The first argument; empty for the parentheses of a block.
    subject: &'a str,
}

fn lines(text: &str) -> impl Iterator<Item = Line<'_>> {
    let mut block = None;
    text.lines().map(move |text| {
        let code = text.split("//").next().unwrap_or_default().trim();
        let mut words = code.split([' ', '\t', '(', ')', '"', '`']).filter(|word| !word.is_empty());
        let verb = block.or_else(|| words.next()).unwrap_or_default();
        block = (code.ends_with('(') || (block.is_some() && code != ")")).then_some(verb);
        Line { text, verb, subject: words.next().unwrap_or_default() }
    })
}

/// Returns a `go.mod` or `go.work` with the unwanted lines blank, so that the others keep their numbers.
fn without(text: &str, is_unwanted: impl Fn(&Line<'_>) -> bool) -> String {
    lines(text).flat_map(|line| [if is_unwanted(&line) { "" } else { line.text }, "\n"]).collect()
}

/// Returns whether a `go.mod` is that of the module `path`, or requires it.
pub fn uses(manifest: &str, path: &str) -> bool {
    lines(manifest).any(|line| matches!(line.verb, "module" | "require") && line.subject == path)
}

/// Returns the flag that compiles our module in the version of Go in which it is written.
pub fn language_flag(module: Sources) -> String {
    let (_, manifest) = module.iter().find(|(name, _)| *name == "go.mod").expect("a module has a go.mod");
    let line = lines(manifest).find(|line| line.verb == "go").expect("it has a go line");
    format!("-gcflags={NAME}/...=-lang=go{}", line.subject)
}

/// Returns the path and the text of the user's `go.mod`.
pub fn manifest(go: &Toolchain, package: &Path) -> Result<(PathBuf, String), BuildError> {
    let named = go.environment.flag("modfile").map(|file| package.join(file));
    let path = named.unwrap_or_else(|| go.environment.gomod.clone());
    let text = read(&path)?;
    Ok((path, text))
}

/// Returns a text as a string of `go.mod`.
fn quoted(text: impl AsRef<Path>) -> String {
    serde_json::Value::from(text.as_ref().to_string_lossy()).to_string()
}

/// Returns the path, the version and the version of Go of each module in `vendor/modules.txt`.
fn vendored(list: &str) -> Vec<(&str, &str, Option<&str>)> {
    let mut modules = Vec::new();
    for line in list.lines() {
        let mut words = line.split([' ', ';']).filter(|word| !word.is_empty());
        match (words.next(), words.next(), words.clone().next()) {
            (Some("#"), Some(path), Some(version)) if version != "=>" => modules.push((path, version, None)),
            (Some("##"), first, _) => {
                if let Some((.., language)) = modules.last_mut() {
                    *language = first.into_iter().chain(words).skip_while(|word| *word != "go").nth(1);
                }
            }
            _ => {}
        }
    }
    modules.retain(|(path, ..)| *path != NAME);
    modules
}

/// Returns the overlay that adds our module. In a workspace, it makes `go` use a copy of `go.work` in
/// `scratch`, because Go updates the checksums next to that file.
pub fn add(
    go: &mut Toolchain,
    module: Sources,
    package: &Path,
    scratch: &Path,
    busy: Busy<'_>,
) -> Result<Files, BuildError> {
    let environment = &go.environment;
    let parent = |file: &Path| file.parent().unwrap_or(file).to_path_buf();
    let workspace = environment.workspace().map(Path::to_path_buf);
    let ours = parent(&environment.gomod).join(DIRECTORY);
    let root = parent(workspace.as_ref().unwrap_or(&environment.gomod));
    let list = read(&root.join("vendor/modules.txt")).ok().filter(|list| {
        environment.flag("mod").is_none_or(|mode| mode == "vendor")
            && list.starts_with("## workspace") == workspace.is_some()
    });
    // This also lets Go check the user's files as they are.
    let mode = if list.is_some() { "-mod=vendor" } else { "-mod=readonly" };
    let members: Vec<Module> = values(&mut go.command(&["list", "-m", "-json", mode]), busy)?;

    let sources = module.iter().filter(|(name, _)| *name != "go.mod");
    let mut overlay: Files = sources.map(|(name, text)| (ours.join(name), (*text).to_string())).collect();
    // Without a `go` line, it asks for no newer Go than the user's module does.
    let mut own_manifest = format!("module {NAME}\n");
    let mut replacements = String::new();
    // No overlay can add a module to a vendor directory, so each vendored module becomes a replacement.
    for (path, version, language) in vendored(list.as_deref().unwrap_or_default()) {
        let language = language.map(|language| format!("go {language}\n")).unwrap_or_default();
        let directory = root.join("vendor").join(path);
        overlay.push((directory.join("go.mod"), format!("module {}\n{language}", quoted(path))));
        let target = if workspace.is_some() { directory } else { format!("./vendor/{path}").into() };
        let _ = writeln!(own_manifest, "require {} {version}", quoted(path));
        let _ = writeln!(replacements, "replace {} => {}", quoted(path), quoted(target));
    }
    overlay.push((ours.join("go.mod"), own_manifest));

    let Some(workspace) = workspace else {
        let (path, text) = manifest(go, package)?;
        let text = without(&text, |line| match line.verb {
            "replace" if list.is_some() => true,
            "replace" | "require" => line.subject == NAME,
            _ => false,
        });
        overlay.push((
            path,
            format!("{text}require {NAME} v0.0.0\nreplace {NAME} => ./{DIRECTORY}\n{replacements}"),
        ));
        return Ok(overlay);
    };
    let mut text = without(&read(&workspace)?, |line| matches!(line.verb, "use" | "replace"));
    let members = members.iter().filter(|member| member.path != NAME).map(|member| &*member.dir);
    for directory in members.chain([&*ours]) {
        let _ = writeln!(text, "use {}", quoted(directory));
    }
    if list.is_none() {
        let parsed: Vec<Workspace> = values(&mut go.command(&["work", "edit", "-json"]), busy)?;
        let all = parsed.iter().flat_map(|own| own.replace.iter().flatten());
        for Replacement { old, new } in all.filter(|own| own.old.path != NAME) {
            let target = if new.version.is_empty() { root.join(&new.path) } else { new.path.clone().into() };
            let _ = writeln!(
                text,
                "replace {} {} => {} {}",
                quoted(&old.path),
                old.version,
                quoted(target),
                new.version
            );
        }
    }
    let mut sums = workspace.into_os_string();
    sums.push(".sum");
    let sums = read(Path::new(&sums)).unwrap_or_default();
    for (name, text) in [("go.work", text + &replacements), ("go.work.sum", sums)] {
        fs::write(scratch.join(name), text)
            .map_err(|error| BuildError::File(scratch.into(), error.to_string()))?;
    }
    go.set("GOWORK", scratch.join("go.work"));
    Ok(overlay)
}

/// Replaces a module by a directory of the overlay, which has only its `go.mod` so far, and returns that.
pub fn relocate(
    go: &Toolchain,
    package: &Path,
    module: &Module,
    overlay: &mut Overlay<'_>,
) -> Result<PathBuf, BuildError> {
    let (manifest, mut root) = match go.environment.workspace() {
        Some(_) => (overlay.scratch().join("go.work"), overlay.scratch().to_path_buf()),
        None => (manifest(go, package)?.0, go.environment.gomod.with_file_name("")),
    };

    // `seaworthy/hashicorp` learns from the path whether the library is the original.
    let is_original = |other: &Module| other.path.ends_with(&format!("/vendor/{}", module.path));
    let kind = if module.replace.as_deref().is_none_or(is_original) { "vendor" } else { "replaced" };
    let below = format!("{DIRECTORY}/{kind}/{}", module.path);
    root.extend(below.split('/'));
    overlay.link(&root.join("go.mod"), &module.go_mod);

    // A replacement of one version comes before one of all versions, but may not stand twice.
    let is_same = |line: &Line<'_>| {
        let old = line.text.split("=>").next().unwrap_or_default();
        line.verb == "replace" && line.subject == module.path && old.trim_end().ends_with(&module.version)
    };
    let mut text = without(&overlay.read(&manifest)?, is_same);
    let target = quoted(format!("./{below}"));
    let _ = writeln!(text, "replace {} {} => {target}", quoted(&module.path), module.version);
    overlay.write(&manifest, &text).map(|()| root)
}

#[cfg(test)]
mod tests {
    use super::*;

    const MANIFEST: &str = "module \"a.example/m\" // require b.example/comment\r\n\
        require(\r\n\tb.example/b v1.0.0 // indirect (\r\n\r\n\t`c.example/c` v1.0.0\r\n)\r\n\
        exclude d.example/d v1.0.0\r\nreplace ()\r\nreplace (\r\n\te.example/e => \"./x (1)\"\r\n)\r\n\
        require f.example/f v1.0.0";

    #[test]
    fn a_module_uses_itself_and_what_it_requires() {
        let used = |path: &&str| uses(MANIFEST, path);
        assert!(["a.example/m", "b.example/b", "c.example/c", "f.example/f"].iter().all(used));
        assert!(!["b.example/comment", "d.example/d", "e.example/e", "b.example"].iter().any(used));
    }

    #[test]
    fn a_block_is_removed_with_its_parentheses_and_other_lines_stay_in_place() {
        let text = without(MANIFEST, |line| line.verb == "replace");
        assert!(
            text.ends_with(")\nexclude d.example/d v1.0.0\n\n\n\n\nrequire f.example/f v1.0.0\n"),
            "{text}"
        );
    }

    #[test]
    fn vendored_modules_keep_their_version_of_go() {
        let list = "## workspace\n# a.example/a v1.2.0\n## explicit; go 1.21\na.example/a/x\n\
            # b.example/b v0.1.0 => ../b\n## go 1.16\n\
            # c.example/c v1.0.0\n## explicit\n# seaworthy v0.0.0 => ./s\n## explicit; go 1.24\n\
            # b.example/b => ../b\n";
        let expected = [
            ("a.example/a", "v1.2.0", Some("1.21")),
            ("b.example/b", "v0.1.0", Some("1.16")),
            ("c.example/c", "v1.0.0", None),
        ];
        assert_eq!(vendored(list), expected);
    }
}
