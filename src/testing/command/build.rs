//! How Cargo has built the running test program.
//!
//! Cargo tells a running test neither its target nor its features. They are in the fingerprint that Cargo
//! keeps near the program. Its format is not stable, so what cannot be read is left out.

use super::usual_features::UsualFeatures;
use crate::testing::environment::variable;
use serde::Deserialize;
use serde::de::IgnoredAny;
use sim_core::order::sort;
use std::fs::read_to_string;
use std::path::{Path, PathBuf};
use std::sync::OnceLock;

/// The options that have built a test program.
#[derive(Default)]
pub(super) struct Build {
    pub(super) package: Option<String>,
    /// The words that choose the target, such as `--test first`.
    pub(super) target: Vec<String>,
    pub(super) lacks_default_features: bool,
    /// The features of the package, and as `MEMBER/FEATURE` those of its dependencies in the workspace.
    /// Those that Cargo enables anyway are left out.
    pub(super) features: Vec<String>,
    /// The directory of the profile, such as `debug`.
    pub(super) profile: Option<String>,
    /// The value of `--target`.
    pub(super) platform: Option<String>,
}

impl Build {
    pub(super) fn of_this_program() -> &'static Self {
        static BUILD: OnceLock<Build> = OnceLock::new();
        BUILD
            .get_or_init(|| std::env::current_exe().ok().and_then(|path| Self::of(&path)).unwrap_or_default())
    }

    fn of(program: &Path) -> Option<Self> {
        let (profile, unit) = program.ancestors().skip(2).take(4).find_map(|profile| {
            let unit = units(profile).find(|unit| unit.has_built(program))?;
            Some((profile, unit))
        })?;
        let (target, fingerprint) = unit.fingerprint("test-")?;

        let has_default = fingerprint.declared_features.contains("\"default\"");
        let lacks_default_features = has_default && !fingerprint.features.contains("\"default\"");
        let usual = UsualFeatures::new(&unit.package, lacks_default_features);
        let mut features = usual.leave_out(&unit.package, fingerprint.features());
        features.extend(features_of_members(profile, &unit, &fingerprint, &usual));

        let is_cross_compiled = fingerprint.compile_kind != 0;
        Some(Self {
            package: Some(unit.package),
            target: target_options(&target),
            lacks_default_features,
            features,
            profile: name_of(profile),
            platform: if is_cross_compiled { name_of(profile.parent()?) } else { None },
        })
    }
}

/// One call of the compiler.
struct Unit {
    package: String,
    hash: String,
    /// The directory of its fingerprint.
    directory: PathBuf,
    /// The directories that may have its output.
    outputs: Vec<PathBuf>,
}

#[derive(Deserialize)]
struct Fingerprint {
    /// A list in JSON.
    features: String,
    #[serde(default)]
    declared_features: String,
    /// For each dependency, the second field is the name in the code, and the last one its stamp.
    deps: Vec<(IgnoredAny, String, IgnoredAny, u64)>,
    #[serde(default)]
    compile_kind: u64,
}

impl Fingerprint {
    /// Returns the enabled features, except `default`.
    fn features(&self) -> Vec<String> {
        let mut features: Vec<String> = serde_json::from_str(&self.features).unwrap_or_default();
        features.retain(|feature| feature != "default");
        features
    }
}

impl Unit {
    fn has_built(&self, program: &Path) -> bool {
        program.file_stem().is_some_and(|name| name.to_string_lossy().ends_with(&format!("-{}", self.hash)))
    }

    /// Returns the fingerprint whose file name begins with `kind`, and the rest of that name.
    fn fingerprint(&self, kind: &str) -> Option<(String, Fingerprint)> {
        entries(&self.directory).find_map(|file| {
            let name = name_of(&file)?.strip_prefix(kind)?.strip_suffix(".json")?.to_string();
            Some((name, serde_json::from_str(&read_to_string(&file).ok()?).ok()?))
        })
    }

    /// Returns the number by which other fingerprints refer to this library.
    fn stamp(&self, library: &str) -> Option<u64> {
        let text = read_to_string(self.directory.join(format!("lib-{library}"))).ok()?;
        u64::from_str_radix(text.trim(), 16).ok().map(u64::swap_bytes)
    }

    /// Returns whether this library is in the workspace. The compiler lists such sources with relative paths.
    fn is_member(&self, library: &str) -> bool {
        let name = format!("{}-{}.d", library.replace('-', "_"), self.hash);
        let rules = self.outputs.iter().find_map(|directory| read_to_string(directory.join(&name)).ok());
        let sources = rules.as_deref().and_then(|rules| rules.split_once(".d: "));
        sources.is_some_and(|(_, sources)| !Path::new(sources).has_root())
    }
}

/// Returns the units in the directory of a profile, in both layouts that Cargo has.
fn units(profile: &Path) -> impl Iterator<Item = Unit> {
    let by_kind = entries(&profile.join(".fingerprint")).filter_map(|directory| {
        let name = name_of(&directory)?;
        let (package, hash) = name.rsplit_once('-')?;
        let outputs = vec![profile.join("deps")];
        Some(Unit { package: package.to_string(), hash: hash.to_string(), directory, outputs })
    });

    let by_package =
        entries(&profile.join("build")).flat_map(|package| entries(&package)).filter_map(|unit| {
            let directory = Some(unit.join("fingerprint")).filter(|directory| directory.is_dir())?;
            let outputs = vec![unit.join("out"), unit.join("deps")];
            Some(Unit { package: name_of(unit.parent()?)?, hash: name_of(&unit)?, directory, outputs })
        });
    by_kind.chain(by_package)
}

/// Returns the features of the test's dependencies in the workspace. Options such as `--all-features` enable
/// them, and so do other members that are built at the same time.
fn features_of_members(
    profile: &Path,
    test: &Unit,
    built: &Fingerprint,
    usual: &UsualFeatures<'_>,
) -> Vec<String> {
    let mut features = Vec::new();
    for unit in units(profile).filter(|unit| unit.package != test.package) {
        let Some((library, fingerprint)) = unit.fingerprint("lib-") else { continue };
        let stamp = unit.stamp(&library);
        let Some((_, in_code, ..)) = built.deps.iter().find(|(.., used)| Some(*used) == stamp) else {
            continue;
        };

        if unit.is_member(&library) {
            let unusual = usual.leave_out(&unit.package, fingerprint.features());
            let is_renamed = *in_code != library.replace('-', "_");
            let name = if is_renamed { as_in_manifest(in_code) } else { unit.package };
            features.extend(unusual.iter().map(|feature| format!("{name}/{feature}")));
        }
    }
    sort(&mut features);
    features.dedup();
    features
}

/// Returns the key of a renamed dependency, which may have hyphens where the code has underscores.
fn as_in_manifest(in_code: &str) -> String {
    let path = variable("CARGO_MANIFEST_DIR").map(|package| Path::new(&package).join("Cargo.toml"));
    let manifest = path.and_then(|path| read_to_string(path).ok()).unwrap_or_default();
    let mut words = manifest.split(|c: char| !c.is_alphanumeric() && !"-_".contains(c));
    words.find(|word| word.replace('-', "_") == in_code).unwrap_or(in_code).to_string()
}

/// Returns the options for a target that a fingerprint names, such as `integration-test-first`.
fn target_options(target: &str) -> Vec<String> {
    if target.starts_with("lib-") {
        return vec!["--lib".to_string()];
    }

    let kinds = [
        ("integration-test-", "--test"),
        ("bin-", "--bin"),
        ("example-", "--example"),
        ("bench-", "--bench"),
    ];
    let options = kinds.iter().find_map(|(kind, option)| Some([*option, target.strip_prefix(kind)?]));
    options.into_iter().flatten().map(str::to_string).collect()
}

fn entries(directory: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path())
}

fn name_of(path: &Path) -> Option<String> {
    Some(path.file_name()?.to_string_lossy().into_owned())
}
