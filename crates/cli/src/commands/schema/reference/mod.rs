//! Writes the reference of scenario files as Markdown, from their schema and from example scenarios.
//!
//! It is in the program because users ask for it with `schema --format markdown`, also with examples from
//! their own scenarios.
//!
//! This module lays out the page. The text about a field is the documentation of its type.

mod examples;
mod groups;
mod names;
#[cfg(test)]
mod tests;
mod words;

use examples::Examples;
use groups::{Group, title};
use seaworthy_record::text::json::one_line;
use seaworthy_scenario::{Predicate, STEP_GROUPS, Scenario, Step, shortest};
use serde_json::{Map, Value, json};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallSet;
use words::{
    alternatives, description, fields, fields_table, is_required, kind, link, properties, referred, tables,
    words,
};

/// The longest line of text.
const WIDTH: usize = 125;
/// An object with at least this many fields refers to another one with the same fields.
const MANY: usize = 10;

const BEGINNING: &str = r#"
A scenario is one JSON object: who takes part, what happens, and what must hold. This one is complete:

```json
{
  "name": "leader_crashes",
  "nodes": 3,
  "raft": { "pre_vote": true },
  "steps": [
    { "until": { "that": "single_leader", "bind": "old" } },
    { "crash": "old" },
    { "until": { "single_leader": { "not": "old" }, "within": "3s" } },
    { "restart": "old" }
  ]
}
```

- A *duration* is text with a unit: `"150ms"`, `"1.5s"`, `"2min"`; units are `ns`, `us`, `ms`, `s`, `min`, `h`, `d`.
- A *percentage* is text: `"10%"`, `"0.5%"`.
- The nodes of a step or predicate are a [target](#target): `2`, `[0, 1]`, `"leader"`, `"all but leader"`, or a bound name.
- Steps and predicates without options may be a single word: `"heal"`, `"synced"`.
- If a step or predicate needs only one field, its value may stand alone: `{ "committed": "x" }`. If it needs no field,
  its nodes may stand alone: `{ "synced": [0, 1] }`. The exception is `single_leader`, where you must write `is` or `nodes`.
- You may write a predicate without the field `that` around it, and an operation without `op`:
  `{ "until": { "committed": "x", "within": "2s" } }`.
- `nodes` names the nodes that a step or predicate is about. `for` is how long something lasts, and `within` a time limit.
- Comments (`//`, `/* */`) and commas before a closing bracket are allowed.
- Other spellings are read too if they can mean only one thing: `"10 ms"`, `"node 1"`, `dropPending`, or one value where a
  list belongs. The JSON schema accepts only the regular spelling, which `seaworthy validate` shows. Everything else is an error.
- Seaworthy reports the errors of a file together: up to 100, and fewer in a very long file. For the first ten, it shows a
  corrected line or an example, if it knows one. Three kinds of error can hide others: invalid JSON, a step that cannot be read,
  and an invalid value that other parts of the file refer to.

Everything that a file leaves out has a default, which the tables show.
"#;

/// A file with examples.
#[derive(Clone, Debug)]
pub(super) struct LibraryFile {
    /// The path in links to it.
    pub(super) path: String,
    /// Its text.
    pub(super) text: String,
    /// The scenario in it.
    pub(super) scenario: Scenario,
}

/// Returns the reference for the text of the schema. Without example files there are no examples.
pub(super) fn reference(schema: &str, library: &[LibraryFile]) -> String {
    let mut schema: Value = serde_json::from_str(schema).expect("the schema is JSON");
    names::keep_regular(&mut schema);
    let Some(definitions) = schema.get("$defs").and_then(Value::as_object) else {
        unreachable!("the types of a scenario have names");
    };
    let examples = Examples::of(library, &schema, definitions);
    Page { definitions, examples, text: String::new() }.write(&schema)
}

struct Page<'a> {
    definitions: &'a Map<String, Value>,
    examples: Examples<'a>,
    text: String,
}

/// A step or a predicate.
#[derive(Default)]
struct Entry<'a> {
    description: String,
    /// The kind of its value, if it has one.
    takes: Option<&'a Value>,
    /// Whether its name may stand alone.
    is_word: bool,
}

impl<'a> Page<'a> {
    fn write(mut self, schema: &'a Value) -> String {
        let named = fields(schema).into_iter().flat_map(|(_, field)| references(field)).collect();
        let mut settings = self.closure(named);
        let entries =
            ["Step", "Predicate"].into_iter().flat_map(|kind| self.inner(kind, &settings)).collect();
        let mut values = self.closure(entries);
        sort_by_key(&mut values, |name| title(name));
        // Values that steps use too are in their section.
        settings.retain(|name| !values.contains(name));

        self.text.push_str("# Scenario reference\n\n");
        self.paragraph(
            "This page describes every field, step and predicate of a scenario file. For an introduction to \
             the usual ones, read `seaworthy manual steps`.",
        );
        if !self.examples.files.is_empty() {
            self.text.push('\n');
            self.paragraph(
                "Each group of steps and of predicates begins with a scenario that you can run. The other \
                 examples are lines of the example scenarios. `seaworthy schema --format markdown --examples \
                 FOLDER` writes this page.",
            );
        }
        self.contents(&settings, &values);
        self.text.push_str("\n## The file\n");
        self.text.push_str(BEGINNING);
        self.settings("", schema);
        let mut earlier = Vec::new();
        for name in &settings {
            self.section(name, &mut earlier);
        }
        let sections = settings.iter().chain(&values).copied().collect();
        self.text.push_str("\n## Steps\n\n");
        self.paragraph(
            "Each step is an object with one key, its verb. Steps run in order; time passes only where a \
             step says so.",
        );
        self.entries("Step", STEP_GROUPS, &sections);
        self.text.push_str("\n## Predicates\n\n");
        self.paragraph(
            "A predicate is a condition that `until`, `assert`, `always` and `if` test. It is about the \
             state of the cluster at one moment, not about what nodes claim in their messages.",
        );
        self.entries("Predicate", groups::PREDICATES, &sections);
        self.text.push_str("\n## Values\n\n");
        self.paragraph("These are the types of values that the fields above refer to.");
        for name in &values {
            self.section(name, &mut earlier);
        }
        self.text
    }

    /// Returns these definitions and those that they refer to, except steps and predicates, each before those
    /// it refers to.
    fn closure(&self, wanted: Vec<&'a str>) -> Vec<&'a str> {
        let mut found = Vec::new();
        let mut next: Vec<&str> = wanted.into_iter().rev().collect();
        while let Some(name) = next.pop() {
            if !matches!(name, "Step" | "Predicate") && !found.contains(&name) {
                found.push(name);
                next.extend(references(&self.definitions[name]).into_iter().rev());
            }
        }
        found
    }

    /// Returns what several steps or predicates refer to, besides their own values.
    fn inner(&self, kind: &str, settings: &[&str]) -> Vec<&'a str> {
        let names = groups::of(kind).iter().flat_map(|(_, names)| *names);
        let takes = names.filter_map(|name| entry(&self.definitions[kind], name).takes);
        let inner = takes.flat_map(|takes| match referred(takes) {
            Some("Step" | "Predicate") => Vec::new(),
            Some(name) if settings.contains(&name) => Vec::new(),
            Some(name) => references(&self.definitions[name]),
            None => references(takes),
        });
        inner.collect()
    }

    fn contents(&mut self, settings: &[&str], values: &[&str]) {
        let links = |names: &[&str]| names.iter().map(|name| link(name)).collect::<Vec<_>>().join(", ");
        self.text.push_str(&format!("\n- [The file](#the-file): {}\n", links(settings)));
        for (title, groups) in [("Steps", STEP_GROUPS), ("Predicates", groups::PREDICATES)] {
            self.text.push_str(&format!("- [{title}](#{})\n", title.to_lowercase()));
            for (heading, names) in groups {
                let links = names.iter().map(|name| format!("[`{name}`](#{name})"));
                self.text.push_str(&format!("  - {heading}: {}\n", links.collect::<Vec<_>>().join(", ")));
            }
        }
        self.text.push_str(&format!("- [Values](#values): {}\n", links(values)));
    }

    fn entries(&mut self, kind: &str, groups: &[Group], sections: &SmallSet<&str>) {
        for (heading, names) in groups {
            self.text.push_str(&format!("\n### {heading}\n"));
            if let Some(file) = self.examples.whole(heading) {
                self.text.push_str(&whole(file));
            }
            for name in *names {
                self.text.push_str(&format!("\n#### `{name}`\n\n"));
                let entry = entry(&self.definitions[kind], name);
                self.entry(name, &entry, sections);
            }
        }
    }

    fn entry(&mut self, name: &str, entry: &Entry<'a>, sections: &SmallSet<&str>) {
        let own = entry.takes.and_then(referred).filter(|name| self.is_described_here(name, sections));
        let definition = own.map(|name| &self.definitions[name]);
        let text = match (definition, entry.takes) {
            (Some(takes), _) => match is_only_about_whom(takes) {
                Some(field) => format!(
                    "{} Takes a {}, or an object with it as `{field}`.",
                    entry.description,
                    link("Target")
                ),
                None if own.is_some_and(|name| self.is_shared(name)) => {
                    let what = description(takes);
                    let how = what.split_once(". ").map_or("", |(_, how)| how);
                    format!("{} {how}", entry.description)
                }
                None => description(takes),
            },
            (None, Some(takes)) if properties(takes).is_none_or(|fields| !fields.is_empty()) => {
                format!("{} Takes: {}.", entry.description, kind(takes))
            }
            (None, _) => entry.description.clone(),
        };
        let alone = if entry.is_word && entry.takes.is_some() { " The verb may stand alone." } else { "" };
        self.paragraph(&format!("{text}{alone}"));

        let examples = self.examples.best(name).into_iter().map(|example| {
            let name = example.file.rsplit_once("scenarios/").map_or(example.file, |(_, name)| name);
            format!("- `{}` in [{name}]({})\n", example.text, example.file)
        });
        // The example scenarios run on the built-in node, so entries for programs bring their own examples.
        let own =
            definition.into_iter().chain(entry.takes).find_map(|takes| takes.get("examples")?.as_array());
        let own = own.into_iter().flatten().map(|value| {
            let json = json!({ name: value }).to_string();
            let line = match Step::from_json(&json) {
                Ok(step) => one_line(&step),
                Err(_) => one_line(&Predicate::from_json(&json).ok()),
            };
            format!("- `{}`\n", shortest(&line))
        });
        let examples: String = examples.chain(own).collect();
        if !examples.is_empty() {
            self.text.push_str(&format!("\n{examples}"));
        }

        if let Some(takes) = definition.filter(|takes| is_only_about_whom(takes).is_none()) {
            self.text.push_str(&tables(takes));
        }
    }

    /// Whether several steps or predicates use it. Then its description comes first, and its form after it.
    fn is_shared(&self, name: &str) -> bool {
        let named = ["Step", "Predicate"].into_iter().flat_map(|kind| references(&self.definitions[kind]));
        named.filter(|other| *other == name).count() > 1
    }

    /// Returns whether a definition has no section of its own.
    fn is_described_here(&self, name: &str, sections: &SmallSet<&str>) -> bool {
        !matches!(name, "Step" | "Predicate") && !sections.contains(name)
    }

    /// Writes a definition that others refer to. `earlier` has the earlier ones.
    fn section(&mut self, name: &'a str, earlier: &mut Vec<&'a str>) {
        let definition = &self.definitions[name];
        self.text.push_str(&format!("\n### {}\n\n", title(name)));
        self.paragraph(&description(definition));

        let names = |definition: &'a Value| properties(definition).into_iter().flat_map(Map::keys);
        let own: SmallSet<_> = names(definition).collect();
        let same = earlier.iter().copied().find(|other| {
            let others: SmallSet<_> = names(&self.definitions[*other]).collect();
            own.len() >= MANY && own.iter().all(|name| others.contains(name))
        });
        earlier.push(name);

        if let Some(same) = same {
            let others = names(&self.definitions[same]).filter(|name| !own.contains(name));
            let others: Vec<_> = others.map(|name| format!("`{name}`")).collect();
            let but = if others.is_empty() { String::new() } else { format!(" but {}", others.join(", ")) };
            self.text.push_str(&format!("\nIt has the fields of {}{but}.\n", link(same)));
        } else if properties(definition).is_some() {
            self.settings(name, definition);
        } else {
            let tables = tables(definition);
            if tables.is_empty() {
                self.text.push('\n');
                self.paragraph(&format!("Written as: {}.", kind(definition)));
            }
            self.text.push_str(&tables);
        }
    }

    /// Writes the table of an object, with examples of its fields if there are any.
    fn settings(&mut self, name: &str, schema: &Value) {
        let given = |field: &str, schema: &Value| self.examples.setting(name, field, schema);
        let given: words::ExampleFinder<'_> = &given;
        let table = fields_table(schema, self.examples.has_settings_of(name, schema).then_some(given));
        self.text.push_str(&table);
    }

    /// Wraps a text.
    fn paragraph(&mut self, text: &str) {
        let mut used = 0;
        for word in text.split_whitespace() {
            let long = word.chars().count();
            let gap = match used {
                0 => "",
                used if used + 1 + long > WIDTH => "\n",
                _ => " ",
            };
            used = if gap == "\n" { long } else { used + gap.len() + long };
            self.text.push_str(gap);
            self.text.push_str(word);
        }
        self.text.push('\n');
    }
}

/// Writes a scenario as in its file, and the command that runs it.
fn whole(file: &LibraryFile) -> String {
    // The path of the schema is only for editors.
    let lines = file.text.lines().filter(|line| !line.trim_start().starts_with("\"$schema\""));
    let text: String = lines.map(|line| format!("{line}\n")).collect();
    let path = file.path.trim_start_matches("../");
    format!("\n```json\n{text}```\n\n[Run it](../{path}): `seaworthy run {path}`\n")
}

/// Returns every definition that a schema names, at any depth, in the order of its fields.
fn references(schema: &Value) -> Vec<&str> {
    let inner: Vec<&Value> = match schema {
        Value::Object(keywords) => {
            let others =
                keywords.iter().filter(|(keyword, _)| *keyword != "properties").map(|(_, value)| value);
            fields(schema).into_iter().map(|(_, field)| field).chain(others).collect()
        }
        Value::Array(items) => items.iter().collect(),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => Vec::new(),
    };
    referred(schema).into_iter().chain(inner.into_iter().flat_map(references)).collect()
}

/// Returns what the schema of all steps, or of all predicates, says about one.
fn entry<'a>(schema: &'a Value, name: &str) -> Entry<'a> {
    let mut found = Entry::default();
    for part in alternatives(schema) {
        found.is_word |= words(part).any(|word| word == name);
        for form in alternatives(part) {
            if form.get("const").and_then(Value::as_str) == Some(name) {
                found.description = description(form);
            } else if let Some(takes) = properties(form).and_then(|fields| fields.get(name)) {
                found.description = description(form);
                found.takes = Some(takes);
            }
        }
    }
    found
}

/// Returns the only field of an object that may be given as a target alone, if it is required.
fn is_only_about_whom(schema: &Value) -> Option<&str> {
    let [short, full] = alternatives(schema) else { return None };
    let [(name, field)] = fields(full)[..] else { return None };
    let is_target = |schema| referred(schema) == Some("Target");
    (is_target(short) && is_target(field) && is_required(full, name)).then_some(name)
}
