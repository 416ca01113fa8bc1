//! Recognises a solution of the Raft lab of MIT 6.5840, and writes its adapter.
//!
//! The course's own files stay in the build, so that every year and every helper in them works. The overlay
//! changes only `ClientEnd.Call`, and adds a write to the methods of `Persister` that save. `go/lab` does the
//! rest.

use super::modules::Overlay;
use seaworthy::cli::Lab;
use serde_json::json;
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};

/// Where the Raft is, from the directories in which a student works.
const PLACES: [&str; 7] = [".", "raft1", "raft", "src/raft1", "src/raft", "../raft1", "../raft"];

const IMPORT: &str = "import seaworthylab \"seaworthy/lab\"";
const CALL: &str = " *ClientEnd) Call(";
const PERSISTER: &str = "type Persister struct";

/// What each part adds, and what a solution lacks before it.
const PARTS: [(Lab, &str, &str); 4] = [
    (Lab::Elections, "elections (A)", ""),
    (Lab::Log, "the log (B)", "no code sets CommandValid"),
    (Lab::Persistence, "persistence (C)", "no code saves and decodes the state"),
    (Lab::Snapshots, "snapshots (D)", "no code sets SnapshotValid"),
];

/// The Go files of a package, except its tests, each with its text.
fn sources(directory: &Path) -> Vec<(PathBuf, String)> {
    let paths = directory.read_dir().into_iter().flatten().flatten().map(|entry| entry.path());
    let is_built =
        |name: &str| name.ends_with(".go") && !name.ends_with("_test.go") && !name.starts_with(['.', '_']);
    let paths: BTreeSet<PathBuf> =
        paths.filter(|path| is_built(&path.file_name().unwrap_or_default().to_string_lossy())).collect();
    let read = |path: PathBuf| {
        let text = String::from_utf8_lossy(&fs::read(&path).ok()?).trim_start_matches('\u{feff}').to_string();
        (!text.lines().any(|line| line.trim_end() == "//go:build ignore")).then_some((path, text))
    };
    paths.into_iter().filter_map(read).collect()
}

/// Returns a source without its comments and white space.
fn code(source: &str) -> String {
    let mut code = String::new();
    let mut rest = source;
    while let Some(first) = rest.chars().next() {
        let through =
            |start: usize, end: &str| rest[start..].find(end).map_or(rest.len(), |at| start + at + end.len());
        let length = match first {
            '/' if rest.starts_with("//") => through(2, "\n"),
            '/' if rest.starts_with("/*") => through(2, "*/"),
            '`' => through(1, "`"),
            '"' | '\'' => {
                let mut is_escaped = false;
                let ends = |c: char| {
                    let was_escaped = is_escaped;
                    is_escaped = c == '\\' && !was_escaped;
                    c == first && !was_escaped
                };
                rest[1..].find(ends).map_or(rest.len(), |at| at + 2)
            }
            _ => first.len_utf8(),
        };

        let (token, after) = rest.split_at(length);
        if !first.is_whitespace() && (first != '/' || length == 1) {
            code += token;
        }
        rest = after;
    }
    code
}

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

/// Returns a file of the course that stacks leave out, so that they begin at the student's line.
fn hidden(source: &str) -> String {
    format!("//line /course/files.go:1\n{source}")
}

/// Returns a file of the course that imports our package, with `change` applied to each line, and more code.
fn connected(source: &str, change: impl Fn(&str) -> Option<String>, more: &str) -> String {
    let line = |line: &str| match line.strip_prefix("package ") {
        Some(_) => format!("{line}\n{IMPORT}\n"),
        None => change(line).unwrap_or_else(|| line.to_string()) + "\n",
    };
    hidden(&source.lines().map(line).collect::<String>()) + more
}

/// A solution of the lab.
pub(crate) struct Solution {
    /// The directory of its Raft.
    pub(crate) directory: PathBuf,
    /// The code of the student, and that of the course in the same package.
    own: String,
    course: String,
    /// The last part that is tested.
    part: Lab,
    is_chosen: bool,
}

impl Solution {
    /// Returns the solution that a directory holds, or is a part of. A package with an adapter is none.
    pub(crate) fn find(named: &Path, chosen: Option<Lab>) -> Option<Self> {
        let has_adapter =
            |all: &[(PathBuf, String)]| all.iter().any(|(_, text)| text.contains("\"seaworthy/"));
        let at = |place: &str| {
            let directory = if place == "." { named.to_path_buf() } else { named.join(place) };
            let all = directory.join("../labrpc").is_dir().then(|| sources(&directory))?;
            let is_course = |code: &String| {
                ["\"testing\"", ")applierSnap(", "typePersisterstruct"].iter().any(|it| code.contains(it))
            };
            let (course, own): (Vec<String>, Vec<String>) =
                all.iter().map(|(_, text)| code(text)).partition(is_course);
            let own = own.concat();
            let course = course.concat();
            let part = chosen.unwrap_or_else(|| last_part(&own));
            let is_raft = own.contains("funcMake(") && own.contains("typeRaftstruct") && !has_adapter(&all);
            is_raft.then_some(Self { directory, own, course, part, is_chosen: chosen.is_some() })
        };
        PLACES.into_iter().find_map(at).filter(|_| !has_adapter(&sources(named)))
    }

    /// Says what is tested, and why no more.
    pub(crate) fn describe(&self) -> String {
        let tested: Vec<&str> =
            PARTS.iter().filter(|(part, ..)| *part <= self.part).map(|(_, name, _)| *name).collect();
        let rest = match PARTS.get(tested.len()) {
            Some((_, name, why)) if !self.is_chosen => format!("; not {name}, because {why}"),
            None if self.part == Lab::AllFaults => ", with more faults than the course assumes".to_string(),
            _ => String::new(),
        };
        let place = self.directory.strip_prefix(".").unwrap_or(&self.directory).display().to_string();
        let place = if place.is_empty() { place } else { format!(" in {place}") };
        format!("the Raft lab{place}: testing {}{rest}", tested.join(", "))
    }

    /// Returns the files that connect the solution. `directory` is its absolute path, and `package` its name
    /// and import path.
    pub(super) fn overlay(&self, directory: &Path, (name, path): (&str, &str)) -> Result<Overlay, String> {
        if called(&self.own) == BTreeSet::from(["RequestVote"]) {
            return Err(
                "there is nothing to test yet: no code sends AppendEntries, which part A needs".to_string()
            );
        }
        let root = directory.parent().unwrap_or(directory);
        let with = |package: &Path, text: &str| {
            sources(package).into_iter().find(|(_, source)| source.contains(text))
        };
        let changed = |what: &str| {
            format!("this looks like the Raft lab, but has no {what}\nrestore the course's file")
        };
        let (labrpc, source) =
            with(&root.join("labrpc"), CALL).ok_or_else(|| changed("`ClientEnd.Call` in ../labrpc"))?;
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
        let (persister, source) = persister.ok_or_else(|| changed("`Persister` here or in ../tester1"))?;
        let others = ["labgob", "tester1"].into_iter().flat_map(|package| sources(&root.join(package)));
        overlay.extend(
            others.filter(|(path, _)| *path != persister).map(|(path, source)| (path, hidden(&source))),
        );
        overlay
            .push((persister, connected(&source, saving, include_str!("../../templates/lab_persister.txt"))));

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
        let template = include_str!("../../templates/lab.txt").to_string();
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
    let (head, body) = line.split_once(") {").filter(|_| rest.starts_with("Save"))?;
    Some(format!("{head}) {{ defer {receiver}.seaworthySave(); {body}"))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn comments_are_no_code_and_strings_are_no_comments() {
        let source = "a := b / c // \"x\r\n/* y\n */ f(\"// \\\" é\", '\\'', '\"', `\\`, \"\\\\\") /* open";
        assert_eq!(code(source), "a:=b/cf(\"// \\\" é\",'\\'','\"',`\\`,\"\\\\\")");
        for cut in (0..source.len()).filter(|cut| source.is_char_boundary(*cut)) {
            assert!(code(&source[..cut]).len() <= cut);
        }
    }

    #[test]
    fn a_part_counts_when_it_and_all_before_it_have_code() {
        let applies = "ch <- ApplyMsg{CommandValid: true, SnapshotValid: false}";
        let saves = "rf.persister.Save(state, nil); d.Decode(&term)";
        for (source, part) in [
            (
                "type ApplyMsg struct { CommandValid bool }; if m.CommandValid == true {}".to_string(),
                Lab::Elections,
            ),
            (format!("// {applies}\n{saves}"), Lab::Elections),
            (format!("{applies}\n// {saves}"), Lab::Log),
            (format!("{applies}; rf.persister.Save(state, nil); m.SnapshotValid = true"), Lab::Log),
            (format!("{applies}; {saves}"), Lab::Persistence),
            (format!("m.CommandValid = valid; {saves}; m.SnapshotValid = true"), Lab::Snapshots),
        ] {
            assert_eq!(last_part(&code(&source)), part, "{source}");
        }
    }

    #[test]
    fn all_methods_are_served_unless_every_name_is_spelt_out() {
        assert_eq!(called(r#"Call("Raft.B");Call("Raft.A")"#), BTreeSet::from(["A", "B"]));
        assert!(called(r#"Call("Raft.B");Call("Raft."+name)"#).is_empty());
    }
}
