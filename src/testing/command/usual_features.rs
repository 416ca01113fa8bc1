//! Asks Cargo which features it enables without `--features`, so that a command need not name them.

use crate::testing::environment::variable;
use core::cell::OnceCell;
use std::process::Command;

/// The features with which Cargo tests one package, if that is the only one selected.
pub(super) struct UsualFeatures<'a> {
    package: &'a str,
    lacks_default_features: bool,
    /// A line `FEATURES|NAME VERSION (SOURCE)` for the package and each direct dependency. It is empty if
    /// Cargo has not answered, and the command then names all features.
    tree: OnceCell<String>,
}

impl<'a> UsualFeatures<'a> {
    pub(super) const fn new(package: &'a str, lacks_default_features: bool) -> Self {
        Self { package, lacks_default_features, tree: OnceCell::new() }
    }

    /// Removes the usual features from those of a package.
    pub(super) fn leave_out(&self, package: &str, mut features: Vec<String>) -> Vec<String> {
        features.retain(|feature| !self.has(package, feature));
        features
    }

    fn has(&self, package: &str, feature: &str) -> bool {
        let tree = self.tree.get_or_init(|| self.ask_cargo().unwrap_or_default());
        let rows = tree.lines().filter_map(|line| line.split_once('|'));
        let mut versions = rows.filter(|(_, name)| name.split(' ').next() == Some(package)).peekable();
        versions.peek().is_some() && versions.all(|(usual, _)| usual.split(',').any(|it| it == feature))
    }

    fn ask_cargo(&self) -> Option<String> {
        let mut cargo = Command::new(variable("CARGO")?);
        cargo.current_dir(variable("CARGO_MANIFEST_DIR")?);
        cargo.args(["tree", "--frozen", "--package", self.package, "--depth=1", "--edges=normal,dev"]);
        cargo.args(["--prefix=none", "--color=never", "--format={f}|{p}"]);
        if self.lacks_default_features {
            cargo.arg("--no-default-features");
        }
        String::from_utf8(cargo.output().ok()?.stdout).ok()
    }
}
