//! Reads what `init` must know of the user's Cargo package.

use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::short;
use serde::Deserialize;
use sim_core::small_map::SmallSet;
use std::path::Path;

/// What to do if a directory has no package.
pub(super) const NO_PACKAGE: &str = "name the directory of the package that has the server";

/// The parts of a `Cargo.toml` that name binaries.
#[derive(Deserialize)]
struct Manifest {
    package: Option<Target>,
    #[serde(default)]
    bin: Vec<Target>,
}

#[derive(Deserialize)]
struct Target {
    name: Option<String>,
    path: Option<String>,
}

pub(super) struct Package {
    /// The names that Cargo may give to its binaries. It may omit some, such as with `autobins = false`.
    binaries: SmallSet<String>,
}

impl Package {
    /// Reads the manifest of the package in `folder`.
    pub(super) fn read(folder: &Path, manifest: &str) -> Result<Self, String> {
        let Manifest { package, bin } = toml::from_str::<Manifest>(manifest).map_err(|error| {
            let start = error.span().map_or(0, |span| span.start);
            let line = manifest.bytes().take(start).filter(|byte| *byte == b'\n').count() + 1;
            format!("line {line}: invalid TOML: {}", error.message())
        })?;
        let name = package.and_then(|package| package.name);
        let name = name.ok_or_else(|| format!("this is no package; {NO_PACKAGE}"))?;

        let is_main_renamed = bin.iter().any(|binary| binary.path.as_deref() == Some("src/main.rs"));
        let mut binaries: SmallSet<String> = bin.into_iter().filter_map(|binary| binary.name).collect();
        if folder.join("src/main.rs").is_file() && !is_main_renamed {
            binaries.insert(name);
        }
        for entry in folder.join("src/bin").read_dir().into_iter().flatten().flatten() {
            let file = entry.file_name().to_string_lossy().into_owned();
            if entry.path().join("main.rs").is_file() {
                binaries.insert(file);
            } else if let Some(stem) = file.strip_suffix(".rs") {
                binaries.insert(stem.into());
            }
        }
        Ok(Self { binaries })
    }

    /// Checks that it has this binary. The compiler would say so only after minutes.
    pub(super) fn check_binary(&self, name: &str) -> Result<(), String> {
        if self.binaries.contains(name) {
            return Ok(());
        }
        if self.binaries.is_empty() {
            return Err(format!("this package has no binary; {NO_PACKAGE}"));
        }

        let all: Vec<&str> = self.binaries.iter().map(String::as_str).collect();
        let advice = did_you_mean(name, all.iter().copied());
        Err(format!("this package has no binary `{}`, only `{}`{advice}", short(name), all.join("`, `")))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn package(name: &str, rest: &str) -> Result<Package, String> {
        Package::read(Path::new("no/such"), &format!("[package]\nname = '{name}'\n{rest}"))
    }

    #[test]
    fn a_wrong_binary_is_refused_with_the_right_ones() {
        let team = package("team", "[[bin]]\nname = 'store'\n[[bin]]\nname = 'admin'").unwrap();
        assert_eq!(team.check_binary("store"), Ok(()));
        assert_eq!(
            team.check_binary("stroe").unwrap_err(),
            "this package has no binary `stroe`, only `admin`, `store`\ndid you mean `store`?"
        );

        let error = package("team", "").unwrap().check_binary("team").unwrap_err();
        assert!(error.starts_with("this package has no binary;"), "{error}");
    }

    #[test]
    fn an_invalid_manifest_is_refused_with_its_line() {
        let error = package("team", "x = ").err().unwrap();
        assert!(error.starts_with("line 3: invalid TOML"), "{error}");
    }
}
