//! Joins the files that `seaworthy init --library` writes into one module, and injects bugs into its Raft.

use std::path::Path;
use std::{env, fs};

/// A text of the template, and what replaces it.
const CHANGES: [(&str, &str); 7] = [
    ("library(async |node| {", "library(async |node| { crate::note_bugs(&node);"),
    (
        "self.file.sync_data()",
        r#"if crate::has_bug("log_not_synced") && matches!(change, Change::Entries { .. }) {
            return Ok(());
        }
        self.file.sync_data()"#,
    ),
    ("vote = saved_vote;", r#"vote = if crate::has_bug("vote_forgotten") { None } else { saved_vote };"#),
    (
        "if known < entries.len() {",
        r#"let is_late = matched < self.last_index() && crate::has_bug("truncates_at_late_message");
        if known < entries.len() || is_late {"#,
    ),
    (
        "votes.len() > self.config.voters.len() / 2",
        r#"votes.len() > (self.config.voters.len() - usize::from(crate::has_bug("half_commits"))) / 2"#,
    ),
    (
        "stored[(stored.len() - 1) / 2]",
        r#"stored[(stored.len() - usize::from(!crate::has_bug("half_commits"))) / 2]"#,
    ),
    // Our tests fix their seeds.
    ("proptest_config(cases(20))", "proptest_config(crate::fixed_cases(4))"),
];

fn main() {
    let templates = Path::new("../../templates");
    println!("cargo::rerun-if-changed={}", templates.display());
    let read = |path| fs::read_to_string(templates.join(path)).expect("the template exists");

    let mut text = read("library/main.rs")
        .replace("mod files;", &format!("pub(crate) mod files {{\n{}}}", read("library/files.rs")))
        .replace("mod raft;", &format!("pub(crate) mod raft {{\n{}}}", read("tokio/raft.rs")))
        .replace("fn node()", "pub(crate) fn node()");
    for (old, new) in CHANGES {
        assert_eq!(text.matches(old).count(), 1, "the template must contain `{old}` once");
        text = text.replace(old, new);
    }

    let output = Path::new(&env::var_os("OUT_DIR").expect("Cargo sets it")).join("template.rs");
    fs::write(output, format!("mod template {{\n{text}}}\n")).expect("the directory is writable");
}
