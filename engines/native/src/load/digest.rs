//! Hashes what a server configuration runs, so that a different build cannot match saved results. No real
//! path enters the hash.

use super::mounts::{Located, shown};
use crate::installation::Installation;
use seaworthy_kernel::{Library, Mount};
use seaworthy_node::NodeRole;
use seaworthy_server::{NativeConfig, OperatorCommand, ResolvedConfig, ServerError};
use serde_json::json;
use sim_core::Digest;
use std::collections::VecDeque;
use std::fs::{self, DirEntry};
use std::os::unix::ffi::OsStrExt;
use std::path::Path;

/// The entries of a mounted folder after which no further subfolder is read.
const ENTRIES_MAX: usize = 10_000;

/// The most bytes that are read of a mounted folder. Of its further files, only the size counts.
const BYTES_MAX: u64 = 64 << 20;

/// Hashes one role's server configuration, its programs, and the files and folders of its machines.
pub(super) fn add(
    digest: &mut Digest,
    config: &ResolvedConfig,
    native: &NativeConfig,
    programs: &[&Located],
    machines: [&Installation; 2],
    library: &Library,
) -> Result<(), ServerError> {
    digest.text(&config.essence());
    digest.pair(native.memory.unwrap_or(0), config.disk.unwrap_or(0));
    digest.word(native.catches_panics.into());
    for command in native.before.iter().chain(&native.client) {
        digest.word(command.arguments.len() as u64);
        for argument in &command.arguments {
            digest.text(&argument.text);
        }
    }

    // Only keys that are set enter the hash, because stored results contain it.
    let NodeRole { name, counts, votes, serves_clients, suffers_faults, may_exit, .. } = &config.role;
    if !name.is_empty() {
        digest.text(&format!(
            "role {}",
            json!([name, counts, votes, serves_clients, suffers_faults, may_exit])
        ));
    }
    if let Some(host) = &config.host {
        digest.text(&format!("host {}", host.text));
    }
    if let Some(directory) = &native.working_directory {
        digest.text(&format!("working_directory {directory}"));
    }
    if let Some(user) = &native.user {
        digest.text(&format!("user {}", user.text));
    }
    for OperatorCommand { run, rule } in &native.operator {
        let arguments = Vec::from_iter(run.arguments.iter().map(|argument| &argument.text));
        let parts = json!([arguments, rule.output, rule.no_effect, rule.timeout.nanos()]);
        digest.text(&format!("operator {} {parts}", rule.occasion));
    }
    for (path, mode) in &native.file_options.modes {
        digest.text(&format!("mode {mode} {path}"));
    }
    for path in &native.file_options.writable {
        digest.text(&format!("writable {path}"));
    }
    for (key, machine) in ["root", "client_root"].into_iter().zip(machines) {
        if let Some(root) = &machine.root {
            digest.text(key);
            digest.word(of_folder(&root.real, library));
        }
    }

    let mounts = machines.into_iter().flat_map(|machine| &machine.mounts);
    let of_programs = programs.iter().map(|program| (&program.path, program.real.as_ref()));
    let of_mounts = mounts.map(|mount| (&mount.path, Some(&mount.real)));
    for (path, real) in of_programs.chain(of_mounts) {
        digest.text(path);
        match real {
            Some(real) if real.is_file() => {
                let unreadable = |error| ServerError::Build(format!("cannot read {}: {error}", shown(real)));
                digest.word(library.hash(real).map_err(unreadable)?);
            }
            Some(real) => digest.word(of_folder(real, library)),
            None => {}
        }
    }
    Ok(())
}

/// Returns the hash of what a folder has, level by level. What cannot be read is left out: a run that needs
/// it has no verdict.
fn of_folder(real: &Path, library: &Library) -> u64 {
    let mut digest = Digest::new();
    let mut folders = VecDeque::from([real.to_path_buf()]);
    let mut count = 0;
    let mut bytes_left = BYTES_MAX;

    while let Some(folder) = folders.pop_front()
        && count < ENTRIES_MAX
    {
        let mut entries: Vec<DirEntry> = fs::read_dir(folder).into_iter().flatten().flatten().collect();
        entries.retain(|entry| entry.file_name() != Mount::HIDDEN);
        entries.sort_by_cached_key(DirEntry::file_name);
        count += entries.len();
        digest.word(entries.len() as u64);

        for entry in entries {
            digest.bytes(entry.file_name().as_bytes());
            match entry.metadata() {
                Ok(status) if status.is_dir() => folders.push_back(entry.path()),
                Ok(status) if status.is_file() && status.len() <= bytes_left => {
                    bytes_left -= status.len();
                    digest.word(library.hash(&entry.path()).unwrap_or(0));
                }
                Ok(status) if status.is_file() => digest.word(status.len()),
                Ok(status) if status.is_symlink() => {
                    let target = fs::read_link(entry.path()).unwrap_or_default();
                    digest.bytes(target.strip_prefix(real).unwrap_or(&target).as_os_str().as_bytes());
                }
                _ => {}
            }
        }
    }
    digest.value()
}

#[cfg(test)]
mod tests {
    use super::*;

    fn of_files(files: &[(&str, &str)]) -> u64 {
        let folder = tempfile::tempdir().unwrap();
        for (name, text) in files {
            let path = folder.path().join(name);
            fs::create_dir_all(path.parent().unwrap()).unwrap();
            fs::write(path, text).unwrap();
        }
        of_folder(folder.path(), &Library::default())
    }

    #[test]
    fn a_folder_counts_by_its_files_but_not_by_its_path_or_the_cache_of_python() {
        let first = of_files(&[("a", "1"), ("libs/b.jar", "2")]);
        assert_eq!(of_files(&[("libs/b.jar", "2"), ("__pycache__/c", ""), ("a", "1")]), first);
        assert_ne!(of_files(&[("a", "1"), ("libs/b.jar", "3")]), first);
        assert_ne!(of_files(&[("a", "1"), ("libs/c.jar", "2")]), first);
    }

    #[test]
    fn a_link_counts_by_its_target_within_the_folder() {
        let with_link = |name: &str| {
            let folder = tempfile::tempdir().unwrap();
            std::os::unix::fs::symlink(folder.path().join(name), folder.path().join("current")).unwrap();
            of_folder(folder.path(), &Library::default())
        };
        assert_eq!(with_link("v1"), with_link("v1"));
        assert_ne!(with_link("v1"), with_link("v2"));
    }
}
