//! Lets the longest tests of the slow tier wait for a change in their part of the code.
//!
//! When the slow tier passes, the gate stores a hash of each part in the target directory. While a part keeps
//! that hash, the gate skips its tests. A cold gate, `--again` and the night run them all.

use crate::builds;
use crate::job::{Job, output, read, root, write};
use anyhow::Result;
use sha2::{Digest as _, Sha256};
use std::path::{Path, PathBuf};

/// Modules of long tests, and the code that they test. Both lists are separated by spaces.
struct Part {
    modules: &'static str,
    /// The beginnings of paths. The files of the modules belong to the part too.
    paths: &'static str,
}

/// Together, these take half of the slow tier's time.
const PARTS: &[Part] = &[
    Part {
        modules: "busy_waits servers::driving",
        paths: "engines/kernel/ engines/native/ engines/trap/ src/ tests/library/servers/",
    },
    Part { modules: "scenario_files", paths: "crates/scenario/ scenarios/ tests/it/malformed/" },
    Part {
        modules: "inspecting machines pasting replaying servers::keeping servers::timed text_machine",
        paths: "src/ crates/campaign/ crates/debug/ crates/failure/ tests/library/",
    },
    Part {
        modules: "servers::no_verdict servers::repetitions servers::reports servers::trials",
        paths: "crates/campaign/ crates/cli/ crates/failure/ crates/fuzz/ engines/ src/ tests/it/servers/",
    },
    Part {
        modules: "after_the_verdict campaigns capsules explaining impact interruptions shrinking",
        paths: "crates/campaign/ crates/cli/ crates/failure/ crates/fuzz/ crates/view/",
    },
    Part {
        modules: "html_reports marks show_invalid_traces views_wording",
        paths: "crates/cli/ crates/record/ crates/view/",
    },
];

/// The paths that belong to every part. The digests change whenever the runs of the built-in node do.
const SHARED: &str =
    "Cargo. tests/host/ tests/it/support.rs tests/it/golden.txt tests/it/example_digests.txt";

impl Part {
    fn has(&self, file: &str) -> bool {
        self.paths.split(' ').chain(SHARED.split(' ')).any(|path| file.starts_with(path))
            || self.modules.split(' ').any(|module| file.contains(&module.replace("::", "/")))
    }

    /// Hashes those of the `files` below `directory` that belong to the part.
    fn hash(&self, directory: &Path, files: &str) -> String {
        let mut hash = Sha256::new_with_prefix(self.modules);
        for file in files.split_terminator('\0').filter(|file| self.has(file)) {
            hash.update(file);
            // Git still lists a file whose removal is not staged.
            hash.update(std::fs::read(directory.join(file)).unwrap_or_default());
        }
        hash.finalize().iter().map(|byte| format!("{byte:02x}")).collect()
    }
}

/// The hash of each part, from before the tests have run.
pub(super) struct PartHashes(Vec<String>);

impl PartHashes {
    /// Hashes the parts. Without git, there are no hashes, so no test waits.
    pub(super) fn of_this_tree(job: &Job) -> Self {
        match output(&mut job.command("git", "ls-files -z --cached --others --exclude-standard")) {
            Ok(files) if !files.is_empty() => Self::of(root(), &files),
            _ => Self(Vec::new()),
        }
    }

    fn of(directory: &Path, files: &str) -> Self {
        Self(PARTS.iter().map(|part| part.hash(directory, files)).collect())
    }

    /// Returns the options with which the harness skips the unchanged parts, and lists those in the summary.
    pub(super) fn skip_options(&self, job: &Job) -> Vec<String> {
        let passed = if job.options.again { String::new() } else { read(record()).unwrap_or_default() };
        let modules = self.unchanged_modules(&passed);
        if !modules.is_empty() {
            job.skip(&format!(
                "slow tests whose part has not changed since they passed: {}",
                modules.join(" ")
            ));
        }
        modules.iter().map(|module| format!("--skip={module}::")).collect()
    }

    fn unchanged_modules(&self, passed: &str) -> Vec<&'static str> {
        let unchanged = PARTS.iter().zip(&self.0).filter(|(_, hash)| passed.contains(*hash));
        unchanged.flat_map(|(part, _)| part.modules.split(' ')).collect()
    }

    pub(super) fn record_pass(&self) -> Result<()> {
        write(record(), self.0.join("\n"))
    }
}

fn record() -> PathBuf {
    builds::side_target("passed-parts.txt")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_module_runs_again_after_a_change_of_its_part_its_own_file_or_the_digests() {
        let directory = tempfile::tempdir().unwrap();
        for (file, waits) in [
            ("crates/scenario/src/lib.rs", false),
            ("tests/it/scenario_files/help.rs", false),
            ("tests/it/golden.txt", false),
            ("crates/view/src/lib.rs", true),
        ] {
            let [before, after] = ["old", "new"].map(|text| {
                write(directory.path().join(file), text).unwrap();
                PartHashes::of(directory.path(), file)
            });
            assert_eq!(
                after.unchanged_modules(&before.0.join("\n")).contains(&"scenario_files"),
                waits,
                "{file}"
            );
            assert!(after.unchanged_modules("").is_empty());
        }
    }

    #[test]
    fn each_path_of_a_part_exists() {
        for path in PARTS.iter().flat_map(|part| part.paths.split(' ')) {
            assert!(root().join(path).is_dir(), "{path}");
        }
    }
}
