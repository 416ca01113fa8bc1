//! The documentation: its reference is current, its examples and commands are valid, and its links work.

use crate::support::{program, root, text};
use crate::tidy::texts;
use seaworthy_scenario::{Predicate, Scenario, Step, shortest};
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};

fn read(path: &str) -> String {
    std::fs::read_to_string(root().join(path)).unwrap_or_else(|error| panic!("{path}: {error}"))
}

/// To regenerate it: `SEAWORTHY_BLESS=1 cargo test --all-features --test it the_reference`.
#[test]
fn the_reference_is_current() {
    let arguments = ["schema", "--format", "markdown", "--examples", "../scenarios"];
    let output =
        program().args(arguments).current_dir(root().join("docs")).output().expect("the program starts");
    assert_eq!(output.status.code(), Some(0), "{}", text(&output.stderr));
    let written = text(&output.stdout);
    let file = root().join("docs/scenario-reference.md");
    if std::env::var_os("SEAWORTHY_BLESS").is_some() {
        std::fs::write(&file, &written).expect("the file can be written");
    }
    let committed = std::fs::read_to_string(&file).unwrap_or_default();
    let differs = committed.lines().zip(written.lines()).find(|(old, new)| old != new);
    assert!(
        committed == written,
        "docs/scenario-reference.md is out of date ({differs:?}). Regenerate it:\n    SEAWORTHY_BLESS=1 \
         cargo test --all-features --test it the_reference"
    );
    let without: Vec<&str> =
        written.split("\n#### ").skip(1).filter(|entry| !entry.contains("\n- `")).collect();
    assert!(without.is_empty(), "no example scenario uses these: {without:#?}");
    let without: Vec<&str> = written.lines().filter(|line| line.contains("| `` |")).collect();
    assert!(without.is_empty(), "no example scenario sets these: {without:#?}");
}

#[test]
fn only_the_markdown_reference_has_examples() {
    let output = program().args(["schema", "--examples", "scenarios"]).output().expect("the program starts");
    let error = text(&output.stderr);
    assert_eq!((output.status.code(), output.stdout.len()), (Some(2), 0), "{error}");
    assert!(error.contains("--examples needs --format markdown"), "{error}");
}

/// Returns the examples in a part of the reference: list items with code and a link.
fn examples(part: &str) -> Vec<&str> {
    let rows = part.lines().filter_map(|line| line.strip_prefix("- `")?.split_once("` in ["));
    rows.map(|(example, _)| example).collect()
}

#[test]
fn every_example_in_the_reference_is_valid() {
    let page = read("docs/scenario-reference.md");
    let (before, after) = page.split_once("\n## Predicates\n").expect("there are predicates");
    let steps = examples(before);
    let predicates = examples(after);
    for step in &steps {
        serde_json::from_str::<Step>(step).unwrap_or_else(|error| panic!("{step}: {error}"));
    }
    for predicate in &predicates {
        serde_json::from_str::<Predicate>(predicate).unwrap_or_else(|error| panic!("{predicate}: {error}"));
    }
    assert!(
        steps.len() > 70 && predicates.len() > 40,
        "{} steps, {} predicates",
        steps.len(),
        predicates.len()
    );

    // A row is | `setting` | value | `example` | meaning |.
    let mut count = 0;
    for (heading, field) in [
        ("## The file", None),
        ("### Raft options", Some("raft")),
        ("### Network options", Some("network")),
        ("### Storage options", Some("storage")),
        ("### Workload", Some("workload")),
    ] {
        let (_, section) = page.split_once(&format!("\n{heading}\n")).expect("the section exists");
        let section = section.split("\n##").next().expect("the section has text");
        for row in section.lines().filter(|line| line.starts_with("| `")) {
            let cells: Vec<&str> = row.split(" | ").collect();
            let name = cells[0].trim_matches(['|', ' ', '`']);
            let example = cells[2].trim_matches('`');
            let setting = format!("{{ \"{name}\": {example} }}");
            let given = match field {
                Some(field) => format!("{{ \"{field}\": {setting} }}"),
                None => setting,
            };
            let given: Value = serde_json::from_str(&given).unwrap_or_else(|error| panic!("{row}: {error}"));
            let mut scenario = json!({ "name": "x", "nodes": 3 });
            let fields = scenario.as_object_mut().expect("it is an object");
            fields.extend(given.as_object().expect("it is an object").clone());
            serde_json::from_value::<Scenario>(scenario).unwrap_or_else(|error| panic!("{row}: {error}"));
            count += 1;
        }
    }
    assert!(count > 60, "only {count} settings are found");
}

#[test]
fn every_scenario_in_the_documentation_is_valid() {
    let mut count = 0;
    for (path, document) in texts(&[".md"]) {
        for block in document.split("```json\n").skip(1) {
            let block = block.split("```").next().expect("the section has text");
            if block.starts_with("{\n  \"name\"") {
                let parsed = Scenario::parse(&path, block);
                assert!(parsed.is_ok(), "{}", parsed.expect_err("it is invalid").render(false, 120));
                count += 1;
            }
        }
    }
    assert!(count >= 3, "only {count} scenarios are found");
}

#[test]
#[ignore = "slow"]
fn the_page_of_the_usual_steps_has_fifteen_and_its_examples_work() {
    let page = read("docs/steps.md");
    let rows = |heading: &str| -> Vec<&str> {
        let table =
            page.split_once(heading).expect("the table exists").1.split("\n\n").next().unwrap_or_default();
        let cells = table.lines().filter_map(|line| line.strip_prefix("| `")?.split_once("` |"));
        cells.flat_map(|(examples, _)| examples.split("`, `")).collect()
    };

    let verbs: BTreeSet<&str> =
        rows("| step |").iter().map(|step| Step::from_json(step).unwrap().verb()).collect();
    assert_eq!(verbs.len(), 15);
    let predicates = rows("| predicate |").into_iter().map(|that| format!(r#"{{ "assert": {that} }}"#));
    let steps = [rows("| step |"), rows("| with options |")].concat().into_iter().map(String::from);
    for step in steps.chain(predicates) {
        let text = format!(r#"{{ "name": "x", "nodes": 4, "workload": {{}}, "steps": [{step}] }}"#);
        assert_eq!(Scenario::parse("steps.md", &text).err().map(|error| error.to_string()), None, "{step}");
        assert_eq!(shortest(&step), step);
    }

    for block in page.split("```json\n").skip(1).filter_map(|rest| rest.split("```").next()) {
        let scenario = Scenario { check_steps: true, ..Scenario::parse("steps.md", block).unwrap() };
        for seed in 0..20 {
            let outcome = seaworthy::Run::new(&scenario).seed(seed).run().unwrap();
            assert!(outcome.verdict.as_expected(), "{outcome}");
        }
    }
}

/// Returns the numbered lines of a document outside its code blocks.
fn prose(document: &str) -> impl Iterator<Item = (usize, &str)> {
    let mut is_code = false;
    (1..).zip(document.lines()).filter(move |(_, line)| {
        let is_fence = line.trim_start().starts_with("```");
        is_code ^= is_fence;
        !is_code && !is_fence
    })
}

/// Returns the anchors that GitHub generates for the headings of a document.
fn anchors(document: &str) -> Vec<String> {
    let mut seen = BTreeMap::new();
    let headings = prose(document).filter(|(_, line)| line.starts_with('#'));
    headings
        .filter_map(|(_, line)| line.trim_start_matches('#').strip_prefix(' '))
        .map(|heading| {
            let kept = |c: &char| c.is_alphanumeric() || matches!(c, ' ' | '-' | '_');
            let anchor: String = heading.trim().to_lowercase().chars().filter(kept).collect();
            let anchor = anchor.replace(' ', "-");
            let count = seen.entry(anchor.clone()).or_insert(0);
            *count += 1;
            if *count == 1 { anchor } else { format!("{anchor}-{}", *count - 1) }
        })
        .collect()
}

#[test]
fn every_link_between_documents_works() {
    let documents: BTreeMap<String, String> = texts(&[".md"]).into_iter().collect();
    let mut broken = Vec::new();
    let mut count = 0;
    for (path, document) in &documents {
        let directory = root().join(path).parent().expect("a file has a parent").to_path_buf();
        for (number, line) in prose(document) {
            let links = line.split("](").skip(1).filter_map(|rest| rest.split([')', ' ']).next());
            for link in links.filter(|link| !link.contains("://")) {
                count += 1;
                let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
                let target = if file.is_empty() { root().join(path) } else { directory.join(file) };
                let has_anchor = |text: String| anchors(&text).iter().any(|one| one == anchor);
                let is_found = anchor.is_empty() || std::fs::read_to_string(&target).is_ok_and(has_anchor);
                if !target.exists() || !is_found {
                    broken.push(format!("{path}:{number}: {link}"));
                }
            }
        }
    }
    assert!(count > 500, "only {count} links are found");
    assert!(broken.is_empty(), "broken links: {broken:#?}");
}

/// Returns every `seaworthy` command in a document, in code blocks and in sentences.
fn commands(document: &str) -> Vec<String> {
    let joined = document.replace("\\\n", " ");
    let blocks = joined.lines().filter_map(|line| {
        let line = line.trim_start().trim_start_matches("$ ");
        // Commands with their own manifest start another program.
        let is_other = |rest: &&str| rest.contains("--manifest-path ") || rest.contains("--example ");
        let of_cargo = || line.strip_prefix("cargo run ").filter(|rest| !is_other(rest));
        line.strip_prefix("seaworthy ").or_else(|| of_cargo()?.split_once(" -- ").map(|(_, rest)| rest))
    });
    // Code in a sentence may continue on the next line.
    let inline = document.split('`').filter_map(|code| code.strip_prefix("seaworthy "));
    blocks.chain(inline).map(|command| command.split_whitespace().collect::<Vec<_>>().join(" ")).collect()
}

/// With `--help` at the end, the program parses the arguments but does nothing.
#[test]
#[ignore = "slow"]
fn every_command_in_the_documentation_is_valid() {
    let mut count = 0;
    for (path, document) in texts(&[".md"]) {
        for command in commands(&document).iter().filter(|command| !command.starts_with('=')) {
            let end = [" #", " |", " >", "`"].iter().filter_map(|end| command.find(end)).min();
            // Every second part is in quotes, and is one word.
            let parts = command[..end.unwrap_or(command.len())].split('"').enumerate();
            let words = parts.flat_map(|(index, part)| part.split(move |c| c == ' ' && index % 2 == 0));
            let words = words.filter(|word| !["", "…"].contains(word));
            // What follows `--` belongs to another program, and so would `--help`.
            let words = words.take_while(|word| *word != "--");

            // Replace placeholders by values, and remove the brackets around optional arguments.
            let words = words.map(|word| match word.trim_start_matches('[').trim_end_matches([']', '.']) {
                "SEED" | "STEPS" | "$SLURM_ARRAY_TASK_ID" | "$night" => "7",
                "CAPSULE" => "capsule.json",
                // Take the first alternative.
                word => word.split('|').next().unwrap_or(word),
            });
            let output = program().args(words).arg("--help").output().expect("the program starts");
            assert_eq!(
                output.status.code(),
                Some(0),
                "{path}: seaworthy {command}: {}",
                text(&output.stderr)
            );
            count += 1;
        }
    }
    assert!(count > 50, "only {count} commands are found");
}

#[test]
fn the_table_of_limits_is_current() {
    let page = read("docs/performance.md");
    for (command, limit) in crate::manual::limits::rows() {
        assert!(
            page.contains(&format!("| {command} | {limit} |")),
            "`cargo bench --bench limits` writes: {limit}"
        );
    }
}

#[test]
fn the_exit_codes_are_those_of_the_help() {
    let help = text(&program().arg("--help").output().expect("the program starts").stdout);
    let (_, help) = help.split_once("Exit codes:").expect("the help has exit codes");
    let page = read("docs/checks.md");
    let (_, section) = page.split_once("| JUnit | verdict |\n|---|---|---|---|\n").expect("the table exists");
    // A row is | code | meaning | JUnit | verdict |.
    let rows = section.lines().take_while(|line| line.starts_with('|'));
    let documented: Vec<&str> =
        rows.flat_map(|row| row.split('|').skip(1).take(2)).flat_map(str::split_whitespace).collect();
    assert_eq!(documented.join(" "), help.split_whitespace().collect::<Vec<_>>().join(" "));
}

/// Returns the words that look like a commit hash, short or in full.
fn commit_hashes(text: &str) -> Vec<&str> {
    let is_hash = |word: &&str| {
        matches!(word.len(), 7..=12 | 40)
            && word.bytes().all(|byte| matches!(byte, b'0'..=b'9' | b'a'..=b'f'))
            && word.contains(char::is_alphabetic)
            && word.contains(char::is_numeric)
    };
    text.split(|c: char| !c.is_alphanumeric()).filter(is_hash).collect()
}

#[test]
fn commit_hashes_are_told_from_numbers_words_and_digests() {
    let text =
        "at 499fc97, scorecard/a84b4d6.json: 1048576 bytes defaced, digest 8543ef5a7cc2944f, seed 0x47ed913";
    assert_eq!(commit_hashes(text), ["499fc97", "a84b4d6"]);
}

/// The manual and the examples describe the present. History belongs in commits and in the changelog.
#[test]
fn the_manual_and_the_examples_have_no_history() {
    let is_manual = |path: &str| {
        let is_example_page = path.starts_with("examples/") && path.ends_with(".md");
        is_example_page || path.starts_with("docs/") || ["README.md", "scenarios/README.md"].contains(&path)
    };
    let mut found = Vec::new();
    for (path, document) in texts(&[".md", ".svg", ".json"]).into_iter().filter(|(path, _)| is_manual(path)) {
        for (number, line) in (1..).zip(document.lines()) {
            let phrases = ["first version", "earlier version", "previous version"];
            let phrases = phrases.into_iter().filter(|phrase| line.contains(phrase));
            found.extend(phrases.chain(commit_hashes(line)).map(|what| format!("{path}:{number}: {what}")));
        }
    }
    assert!(found.is_empty(), "describe the present instead: {found:#?}");
}

#[test]
fn the_index_of_the_manual_lists_every_page() {
    let index = read("docs/SUMMARY.md");
    let pages =
        texts(&[".md"]).into_iter().filter_map(|(path, _)| Some(path.strip_prefix("docs/")?.to_string()));
    let missing: Vec<String> =
        pages.filter(|page| page != "SUMMARY.md" && !index.contains(&format!("]({page})"))).collect();
    assert!(missing.is_empty(), "add these to docs/SUMMARY.md: {missing:?}");
}

/// A guide takes one reader through one task. References have no limit.
#[test]
fn a_guide_has_at_most_1600_words() {
    let index = read("docs/SUMMARY.md");
    let groups = index.split("\n# ").filter_map(|group| group.split_once('\n'));
    let guides: Vec<&str> = groups
        .filter(|(heading, _)| heading.contains("Guides"))
        .flat_map(|(_, list)| list.split("](").skip(1))
        .filter_map(|link| link.split(')').next())
        .collect();
    assert!(guides.contains(&"tutorial.md"), "the guides are not found: {guides:?}");

    for guide in guides {
        let words = read(&format!("docs/{guide}")).split_whitespace().count();
        assert!(words <= 1_600, "docs/{guide} has {words} words: move details to a reference page");
    }
}
