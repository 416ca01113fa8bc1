//! Recognises a solution of the Raft lab of MIT 6.5840, and writes its adapter.
//!
//! The course's own files stay in the build, so that every year and every helper in them works. The overlay
//! changes only `ClientEnd.Call`, and adds a write to the methods of `Persister` that save. `go/lab` does the
//! rest.

use super::{connected, has_adapter, hidden, outlines, sources};
use crate::cache::Cache;
use crate::guest::outline::Outline;
use crate::guest::toolchain::Busy;
use seaworthy_cli::Lab;
use seaworthy_cli::go_build::BuildError;
use seaworthy_cli::go_build::overlay::Files;
use serde_json::json;
use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

/// Where the Raft is, from the directories in which a student works.
const PLACES: [&str; 7] = [".", "raft1", "raft", "src/raft1", "src/raft", "../raft1", "../raft"];

const CALL: &str = " *ClientEnd) Call(";
const PERSISTER: &str = "type Persister struct";

/// What each part adds, and what a solution lacks before it.
const PARTS: [(Lab, &str, &str); 4] = [
    (Lab::Elections, "elections (A)", ""),
    (Lab::Log, "the log (B)", "no code sets CommandValid"),
    (Lab::Persistence, "persistence (C)", "no code saves and decodes the state"),
    (Lab::Snapshots, "snapshots (D)", "no code has Snapshot and sets SnapshotValid"),
];

/// Returns the last part for which a solution has code.
fn last_part(code: &str) -> Lab {
    let sets = |field: &str| {
        let values = code.split(field).skip(1).filter_map(|rest| rest.strip_prefix([':', '=']));
        values.into_iter().any(|value| !value.starts_with("false") && !value.starts_with('='))
    };
    let has = |words: &[&str]| words.iter().any(|word| code.contains(word));
    let saves =
        has(&[".Save(", ".SaveRaftState(", ".SaveStateAndSnapshot("]) && has(&["Decode(", "Unmarshal("]);
    let later = [
        sets("CommandValid") || has(&["ApplyMsg{true"]),
        saves,
        sets("SnapshotValid") || has(&["ApplyMsg{false"]),
    ];
    PARTS[later.into_iter().take_while(|is_there| *is_there).count()].0
}

/// Returns the names of the methods that a solution calls; none if it puts a name together.
fn called(code: &str) -> BTreeSet<&str> {
    let names: BTreeSet<&str> =
        code.split("\"Raft.").skip(1).filter_map(|rest| rest.split('"').next()).collect();
    if names.iter().any(|name| name.is_empty() || name.starts_with('%')) { BTreeSet::new() } else { names }
}

/// A solution of the lab.
pub(super) struct Solution {
    /// The code of the student, and that of the course in the same package.
    own: String,
    course: String,
    /// The last part that is tested.
    part: Lab,
    is_chosen: bool,
    /// Whether it imports the course's packages as before Go had modules.
    pub(super) needs_module: bool,
}

impl Solution {
    /// Returns the solution that a directory holds, or is a part of, with the directory of its Raft.
    pub(super) fn find(
        named: &Path,
        chosen: Option<Lab>,
        cache: &Cache,
        busy: Busy<'_>,
    ) -> Result<Option<(PathBuf, Self)>, BuildError> {
        for place in PLACES {
            let directory = if place == "." { named.to_path_buf() } else { named.join(place) };
            if directory.join("../labrpc").is_dir()
                && !has_adapter(&directory)
                && let Some(solution) = Self::of(&outlines(&directory, cache, busy)?, chosen)
            {
                return Ok(Some((directory, solution)));
            }
        }
        Ok(None)
    }

    fn of(files: &[Outline], chosen: Option<Lab>) -> Option<Self> {
        let is_course = |file: &&Outline| {
            file.imports.iter().any(|path| path == "testing")
                || file.functions.iter().any(|function| function.name == "applierSnap")
                || file.has_type("Persister") && !file.has_type("Raft")
        };
        let (course, own): (Vec<&Outline>, Vec<&Outline>) = files.iter().partition(is_course);
        let function = |receiver, name| own.iter().find_map(|file| file.function(receiver, name));
        if function("", "Make").is_none() || !own.iter().any(|file| file.has_type("Raft")) {
            return None;
        }

        let code = |files: &[&Outline]| files.iter().map(|file| &*file.code).collect::<String>();
        // Until 2020, each student chose how the key/value lab asks for a snapshot.
        let takes_snapshots =
            function("Raft", "Snapshot").is_some_and(|it| it.parameters == ["int", "[]byte"]);
        let last =
            last_part(&code(&own)).min(if takes_snapshots { Lab::Snapshots } else { Lab::Persistence });

        let mut imports = files.iter().flat_map(|file| &file.imports);
        Some(Self {
            own: code(&own),
            course: code(&course),
            part: chosen.unwrap_or(last),
            is_chosen: chosen.is_some(),
            needs_module: imports.any(|path| path == "labrpc" || path == "../labrpc"),
        })
    }

    /// Says what is tested, and why no more.
    pub(super) fn describe(&self, directory: &Path) -> String {
        let tested: Vec<&str> =
            PARTS.iter().filter(|(part, ..)| *part <= self.part).map(|(_, name, _)| *name).collect();
        let rest = match PARTS.get(tested.len()) {
            Some((_, name, why)) if !self.is_chosen => format!("; not {name}, because {why}"),
            None if self.part == Lab::AllFaults => ", with more faults than the course assumes".to_string(),
            _ => String::new(),
        };
        let place = directory.strip_prefix(".").unwrap_or(directory).display().to_string();
        let place = if place.is_empty() { place } else { format!(" in {place}") };
        format!("the Raft lab{place}: testing {}{rest}", tested.join(", "))
    }

    /// Returns the files that connect the solution. `directory` is its absolute path, `name` the name of its
    /// package, and `path` its import path.
    pub(super) fn overlay(&self, directory: &Path, name: &str, path: &str) -> Result<Files, BuildError> {
        if called(&self.own) == BTreeSet::from(["RequestVote"]) {
            return Err(BuildError::Package(
                "there is nothing to test yet: no code sends AppendEntries, which part A needs".to_string(),
            ));
        }
        let root = directory.parent().unwrap_or(directory);
        let with = |package: &Path, text: &str| {
            sources(package).into_iter().find(|(_, source)| source.contains(text))
        };
        let changed = |what: &str| {
            format!("this looks like the Raft lab, but has no {what}\nrestore the course's file")
        };
        let (labrpc, source) = with(&root.join("labrpc"), CALL)
            .ok_or_else(|| BuildError::Package(changed("`ClientEnd.Call` in ../labrpc")))?;
        let rename = |line: &str| line.contains(CALL).then(|| line.replace(") Call(", ") callInCourse("));
        let call = "func (e *ClientEnd) Call(method string, args, reply interface{}) bool {\n\
            return seaworthylab.Call(e, method, args, reply)\n}\n";
        let mut overlay = vec![(labrpc, connected(&source, rename, call))];

        let own = with(directory, PERSISTER);
        let parent = path.rsplit_once('/').map_or("", |(parent, _)| parent);
        let (import, prefix) = match own {
            Some(_) => (String::new(), ""),
            None => {
                (format!("import seaworthytester {}", json!(format!("{parent}/tester1"))), "seaworthytester.")
            }
        };
        let persister = own.or_else(|| with(&root.join("tester1"), PERSISTER));
        let (persister, source) =
            persister.ok_or_else(|| BuildError::Package(changed("`Persister` here or in ../tester1")))?;
        let others = ["labgob", "tester1"].into_iter().flat_map(|package| sources(&root.join(package)));
        overlay.extend(
            others.filter(|(path, _)| *path != persister).map(|(path, source)| (path, hidden(&source))),
        );
        overlay.push((
            persister,
            connected(&source, saving, include_str!("../../../templates/lab_persister.txt")),
        ));

        let called: Vec<String> = called(&self.own).iter().map(|name| json!(name).to_string()).collect();
        let values = [
            ("$package", name),
            ("$import", &import),
            ("$prefix", prefix),
            ("$part", &(self.part as u8).to_string()),
            ("$asks", &self.course.contains(".CondInstallSnapshot(").to_string()),
            ("$skips", &self.course.contains("m.CommandIndex>lastApplied").to_string()),
            ("$called", &called.join(", ")),
        ];
        let template = include_str!("../../../templates/lab.txt").to_string();
        overlay.push((
            directory.join("seaworthy.go"),
            values.iter().fold(template, |text, (name, value)| text.replace(name, value)),
        ));
        Ok(overlay)
    }
}

/// Adds a write to the first line of a method of `Persister` that saves.
fn saving(line: &str) -> Option<String> {
    let (receiver, rest) = line.strip_prefix("func (")?.split_once(" *Persister) ")?;
    if !rest.starts_with("Save") {
        return None;
    }

    let (head, body) = line.split_once(") {")?;
    Some(format!("{head}) {{ defer {receiver}.seaworthySave(); {body}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_part_counts_when_it_and_all_before_it_have_code() {
        let applies = "ch <- ApplyMsg{CommandValid: true, SnapshotValid: false}";
        let saves = "rf.persister.Save(state, nil); d.Decode(&term)";
        for (source, part) in [
            (
                "type ApplyMsg struct { CommandValid bool }; if m.CommandValid == true {}".to_string(),
                Lab::Elections,
            ),
            (saves.to_string(), Lab::Elections),
            (applies.to_string(), Lab::Log),
            (format!("{applies}; rf.persister.Save(state, nil); m.SnapshotValid = true"), Lab::Log),
            (format!("{applies}; {saves}"), Lab::Persistence),
            (format!("m.CommandValid = valid; {saves}; m.SnapshotValid = true"), Lab::Snapshots),
        ] {
            assert_eq!(last_part(&source.replace(' ', "")), part, "{source}");
        }
    }

    #[test]
    fn all_methods_are_served_unless_every_name_is_spelt_out() {
        assert_eq!(called(r#"Call("Raft.B");Call("Raft.A")"#), BTreeSet::from(["A", "B"]));
        assert!(called(r#"Call("Raft.B");Call("Raft."+name)"#).is_empty());
    }
}
