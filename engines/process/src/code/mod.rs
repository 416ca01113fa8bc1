//! Hashes the code that a command runs, so that the results of edited code do not count for the new code.
//!
//! A command does not say which files it reads. The search begins with the files that the command names, and
//! on Linux with those that its processes name, execute or have loaded. It then follows names, as every
//! language's imports do: a file or folder next to known code counts if that code contains its name.
//!
//! Logs, results and unrelated scripts do not count, and neither do paths or the system's files. So equal
//! code has the same hash at any time and on every machine.

mod processes;

use seaworthy_record::text::file::is_executable;
use sim_core::Digest;
use sim_core::order::set_of;
use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};

/// The extensions of code that is loaded or compiled when a program starts.
const CODE: [&str; 34] = [
    "bash", "bat", "beam", "cjs", "class", "clj", "cmd", "dart", "dll", "erl", "ex", "exe", "exs", "go",
    "groovy", "jar", "java", "jl", "js", "kts", "lua", "mjs", "php", "pl", "pm", "py", "pyz", "rb", "rkt",
    "scala", "sh", "tcl", "ts", "wasm",
];

/// The extensions of settings. They count only if a command names them, because programs also write them.
const SETTINGS: [&str; 8] = ["cfg", "conf", "ini", "json", "properties", "toml", "yaml", "yml"];

/// The names that a language loads without being told.
const IMPLIED: [&str; 6] = ["__init__", "__main__", "index", "init", "main", "node_modules"];

/// The words with which a script reaches the folder above its own.
const UPWARDS: [&str; 3] = ["dirname", "parent", "parents"];

/// The variables that list folders with code.
const SEARCH_PATHS: [&str; 5] = ["CLASSPATH", "NODE_PATH", "PERL5LIB", "PYTHONPATH", "RUBYLIB"];

/// The folders whose files differ between machines, and are not the user's code.
const SYSTEM: [&str; 13] = [
    "/bin",
    "/dev",
    "/etc",
    "/lib",
    "/lib64",
    "/proc",
    "/sbin",
    "/sys",
    "/usr/bin",
    "/usr/lib",
    "/usr/lib64",
    "/usr/sbin",
    "/usr/share",
];

/// The most folders that are searched, and the most files that are hashed.
const PATHS_MAX: usize = 20_000;

/// A larger file is hashed, but not searched for names.
const TEXT_MAX: u64 = 4 << 20;

/// Returns the hash of a command that runs in a directory. `shell` is the id of its first process.
pub(crate) fn digest(command: &str, directory: &Path, shell: Option<u32>) -> u64 {
    let mut search = Search::default();
    search.add_command(command, directory);
    for process in shell.map(processes::started_with).unwrap_or_default() {
        search.add_command(&process.command, &process.directory);
        for binary in &process.binaries {
            search.add_file(binary);
        }
    }
    for list in SEARCH_PATHS.iter().filter_map(std::env::var_os) {
        for path in std::env::split_paths(&list) {
            search.add_path(&directory.join(path));
        }
    }
    while search.follow_names() {}

    let mut digest = Digest::new();
    for word in words_of(command) {
        digest.text(word.rsplit(['/', '\\']).next().unwrap_or(word));
    }
    for hash in set_of(search.files.values().copied()) {
        digest.word(hash);
    }
    digest.value()
}

/// Returns the words of a command, except the files that it writes.
fn words_of(command: &str) -> Vec<&str> {
    let is_separator = |c: char| c.is_whitespace() || "\"'=:;&|()<*".contains(c);
    let mut words = Vec::new();
    let mut is_output = false;
    for word in command.split(is_separator).filter(|word| !word.is_empty()) {
        if word == "tee" || word.ends_with('>') {
            is_output = true;
        } else if is_output {
            is_output = word.starts_with('-');
        } else if let Some((before, _)) = word.split_once('>') {
            words.extend(Some(before).filter(|it| it.parse::<u8>().is_err() && !it.is_empty()));
        } else if !has_extension(Path::new(word), &["log"]) {
            words.push(word);
        }
    }
    words
}

fn names_in(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|name| !name.is_empty())
}

fn has_extension(path: &Path, extensions: &[&str]) -> bool {
    path.extension().is_some_and(|own| extensions.iter().any(|it| own == *it))
}

fn is_code(path: &Path) -> bool {
    path.is_file() && (has_extension(path, &CODE) || is_executable(path))
}

/// Returns a path without links, unless it is missing or belongs to the system.
fn own(path: &Path) -> Option<PathBuf> {
    let path = path.canonicalize().ok()?;
    let is_own = path.parent().is_some() && !SYSTEM.iter().any(|folder| path.starts_with(folder));
    is_own.then_some(path)
}

/// The code that is known so far.
#[derive(Default)]
struct Search {
    /// The hash of each file.
    files: BTreeMap<PathBuf, u64>,
    /// The folders that were listed.
    folders: BTreeSet<PathBuf>,
    /// Their entries whose names have not occurred yet.
    candidates: Vec<PathBuf>,
    /// The names in the commands and the files.
    names: BTreeSet<String>,
}

impl Search {
    fn add_command(&mut self, command: &str, directory: &Path) {
        self.add_folder(directory);
        let words = words_of(command);
        self.names.extend(words.iter().flat_map(|word| names_in(word)).map(String::from));

        let mut directory = directory.to_path_buf();
        for (index, word) in words.iter().enumerate() {
            let path = directory.join(word);
            self.add_path(&path);
            if path.is_file() && has_extension(&path, &SETTINGS) {
                self.add_file(&path);
            }
            if index > 0 && words[index - 1] == "cd" {
                directory = path;
            }
        }
    }

    /// Adds a file if it is code, or a folder with its archives of classes.
    fn add_path(&mut self, path: &Path) {
        if is_code(path) {
            return self.add_file(path);
        }
        self.add_folder(path);
        let entries = fs::read_dir(path).into_iter().flatten().flatten().map(|entry| entry.path());
        for archive in entries.filter(|entry| has_extension(entry, &["jar"]) && entry.is_file()) {
            self.add_file(&archive);
        }
    }

    fn add_folder(&mut self, path: &Path) {
        let Some(path) = own(path) else { return };
        let Ok(entries) = fs::read_dir(&path) else { return };
        if self.folders.len() < PATHS_MAX && self.folders.insert(path) {
            self.candidates.extend(set_of(entries.flatten().map(|entry| entry.path())));
        }
    }

    fn add_file(&mut self, path: &Path) {
        let Some(path) = own(path) else { return };
        if self.files.len() >= PATHS_MAX || self.files.contains_key(&path) {
            return;
        }
        let Ok(bytes) = fs::read(&path) else { return };
        let mut digest = Digest::new();
        digest.bytes(&bytes);
        self.files.insert(path.clone(), digest.value());

        // Of all binary files, only a class names what it loads.
        let is_text = bytes.len() as u64 <= TEXT_MAX && !bytes.contains(&0);
        if (is_text || has_extension(&path, &["class"]))
            && let Some(folder) = path.parent()
        {
            self.add_text(&String::from_utf8_lossy(&bytes), folder);
        }
    }

    /// Adds the names and the paths in the code of a folder.
    fn add_text(&mut self, text: &str, folder: &Path) {
        self.add_folder(folder);
        let names = set_of(names_in(text));
        if UPWARDS.iter().any(|word| names.contains(word)) {
            self.add_folder(&folder.join(".."));
        }
        self.names.extend(names.into_iter().map(String::from));

        let words = text.split(|c: char| !c.is_alphanumeric() && !"_-./".contains(c));
        let is_far = |word: &&str| word.starts_with("../") || word.matches('/').count() > 1;
        for word in set_of(words.filter(is_far).filter(|word| !word.starts_with("//"))) {
            let path = folder.join(word);
            // An import may leave out the extension of its file.
            let parent = if path.is_dir() { Some(path.as_path()) } else { path.parent() };
            if let Some(parent) = parent {
                self.add_folder(parent);
            }
        }
    }

    /// Adds the candidates whose names have occurred, and returns whether there were any.
    fn follow_names(&mut self) -> bool {
        let is_named = |path: &mut PathBuf| {
            let stem = path.file_stem().unwrap_or_default().to_string_lossy();
            let is_known = |name| self.names.contains(name) || IMPLIED.contains(&name);
            !stem.starts_with('.') && names_in(&stem).all(is_known)
        };
        let named = Vec::from_iter(self.candidates.extract_if(.., is_named));
        for path in &named {
            if is_code(path) {
                self.add_file(path);
            } else {
                self.add_folder(path);
            }
        }
        !named.is_empty()
    }
}

#[cfg(test)]
mod tests;
