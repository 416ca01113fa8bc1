//! Examples of steps, predicates and options, taken from scenario files.

use super::LibraryFile;
use super::words::{alternatives, fields, properties, referred};
use seaworthy_record::text::json::one_line;
use seaworthy_scenario::{Predicate, Step, shortest};
use serde::Serialize;
use serde_json::{Map, Value};
use sim_core::small_map::SmallMap;

/// The longest second example, in characters: it shows more fields than the first, not all at once.
const LONG: usize = 120;
/// The longest example of an option, if there are shorter ones.
const SHORT: usize = 45;

/// Headings whose files in `guide/` keep the names of earlier headings.
const FILES: &[(&str, &str)] = &[
    ("Links", "links_that_are_cut_or_slow"),
    ("Messages in flight", "messages_on_their_way"),
    ("Fixed random draws", "chance_that_is_fixed"),
    ("Configuration changes", "members_of_the_cluster"),
    ("Leaders, terms and votes", "who_leads"),
    ("Committed commands", "what_is_committed"),
    ("Configurations", "who_belongs_to_the_cluster"),
];

/// A use of a step or a predicate.
#[derive(Debug)]
pub(super) struct Example<'a> {
    pub(super) text: String,
    pub(super) file: &'a str,
}

impl Example<'_> {
    /// The number of keys in it: more keys show more.
    fn keys(&self) -> usize {
        self.text.matches("\": ").count()
    }
}

/// Writes a value without options as people do: `"synced"`, not `{ "synced": { } }`.
fn with_bare_words(mut text: String) -> String {
    while let Some(end) = text.find("\": { } }") {
        let begin = text[..end].rfind("{ \"").expect("a key has an object around it");
        text.replace_range(end..end + "\": { } }".len(), "\"");
        text.replace_range(begin..begin + "{ ".len(), "");
    }
    text
}

/// All uses, by name. No step has the name of a predicate.
pub(super) struct Examples<'a> {
    pub(super) files: &'a [LibraryFile],
    definitions: &'a Map<String, Value>,
    used: SmallMap<&'static str, Vec<Example<'a>>>,
    /// By definition and field: how often each value is given.
    settings: SmallMap<(&'a str, &'a str), SmallMap<String, u32>>,
}

impl<'a> Examples<'a> {
    /// Collects the examples of these files.
    pub(super) fn of(
        files: &'a [LibraryFile],
        schema: &'a Value,
        definitions: &'a Map<String, Value>,
    ) -> Self {
        let mut found = Self { files, definitions, used: SmallMap::new(), settings: SmallMap::new() };
        for LibraryFile { path, scenario, .. } in files {
            found.steps(path, &scenario.steps);
            let short = serde_json::from_str(&scenario.to_text()).expect("what is written is JSON");
            found.settings("", schema, &short);
        }
        found
    }

    /// Returns the file that shows a group.
    /// It is named after the heading, or after the heading's earlier wording.
    pub(super) fn whole(&self, heading: &str) -> Option<&'a LibraryFile> {
        let earlier = FILES.iter().find(|(now, _)| *now == heading).map(|(_, file)| (*file).to_owned());
        let name = earlier.unwrap_or_else(|| heading.to_lowercase().replace(',', "").replace(' ', "_"));
        let end = format!("guide/{name}.json");
        self.files.iter().find(|file| file.path.ends_with(&end))
    }

    /// Returns the shortest example of a name, and one with more fields if there is one.
    pub(super) fn best(&self, name: &str) -> Vec<&Example<'a>> {
        let all = self.used.get(name).map(Vec::as_slice).unwrap_or_default();
        let Some(short) = all.iter().min_by_key(|example| (example.text.len(), example.file)) else {
            return Vec::new();
        };
        let fuller = all
            .iter()
            .filter(|example| example.text.len() <= LONG && example.keys() > short.keys())
            .min_by_key(|example| (usize::MAX - example.keys(), example.text.len(), example.file));
        core::iter::once(short).chain(fuller).collect()
    }

    /// Returns whether files set fields of a definition, with examples of at least half of them.
    pub(super) fn has_settings_of(&self, definition: &str, schema: &Value) -> bool {
        let fields = fields(schema);
        let shown =
            fields.iter().filter(|(name, field)| self.setting(definition, name, field).is_some()).count();
        shown * 2 >= fields.len() && self.settings.keys().any(|(name, _)| *name == definition)
    }

    /// Returns the most frequent value of a field, or else its default or the example in its schema.
    pub(super) fn setting(&self, definition: &str, name: &str, field: &Value) -> Option<String> {
        let given = self.settings.get(&(definition, name)).into_iter().flatten();
        let most = given.min_by_key(|(text, count)| (text.len() > SHORT, u32::MAX - **count, text.len()));
        most.map(|(text, _)| text.clone())
            .or_else(|| field.get("default").or_else(|| field.pointer("/examples/0")).map(one_line))
    }

    fn add(&mut self, name: &'static str, file: &'a str, what: &impl Serialize) {
        let text = shortest(&one_line(what));
        // It is written between backticks.
        if !text.contains('`') {
            self.used.get_or_default(name).push(Example { text, file });
        }
    }

    fn steps(&mut self, file: &'a str, steps: &[Step]) {
        for step in steps {
            self.add(step.verb(), file, step);
            match step {
                Step::Until(until) | Step::TryUntil(until) => self.predicate(file, &until.that),
                Step::Assert(assert) => self.predicate(file, &assert.that),
                Step::Always(always) => self.predicate(file, &always.that),
                Step::If(condition) => self.predicate(file, &condition.that),
                // No other step contains a predicate.
                _ => {}
            }
            for block in step.blocks() {
                self.steps(file, block);
            }
        }
    }

    fn predicate(&mut self, file: &'a str, predicate: &Predicate) {
        self.add(predicate.name(), file, predicate);
        for part in predicate.parts() {
            self.predicate(file, part);
        }
    }

    /// Returns a value without the fields that have their defaults.
    fn unusual(&self, schema: &Value, value: &Value) -> Value {
        let schema = alternatives(schema).iter().find(|part| referred(part).is_some()).unwrap_or(schema);
        let schema = referred(schema).map_or(schema, |name| &self.definitions[name]);
        let (Some(fields), Value::Object(given)) = (properties(schema), value) else { return value.clone() };
        let rest = given
            .iter()
            .filter(|(name, value)| fields.get(*name).and_then(|field| field.get("default")) != Some(value));
        let mut unusual = Map::new();
        unusual.extend(rest.map(|(name, value)| (name.clone(), self.unusual(&fields[name], value))));
        unusual.into()
    }

    /// Collects the fields of a value that a schema names. `definition` is the one that contains the schema.
    fn settings(&mut self, definition: &'a str, schema: &'a Value, value: &Value) {
        match referred(schema) {
            Some("Step" | "Predicate" | "Target") => return,
            Some(inner) => return self.settings(inner, &self.definitions[inner], value),
            None => {}
        }

        if let (Some(fields), Value::Object(given)) = (properties(schema), value) {
            for (name, field) in fields {
                let Some(given) = given.get(name) else { continue };
                if field.get("default") != Some(given) {
                    let text = with_bare_words(one_line(&self.unusual(field, given)));
                    *self.settings.get_or_default((definition, name)).get_or_default(text) += 1;
                }
                self.settings(definition, field, given);
            }
        }

        let by_number = schema.get("patternProperties").and_then(Value::as_object);
        if let (Some(each), Value::Object(given)) = (by_number.and_then(|all| all.values().next()), value) {
            for given in given.values() {
                self.settings(definition, each, given);
            }
        }
        if let (Some(each), Value::Array(given)) = (schema.get("items"), value) {
            for given in given {
                self.settings(definition, each, given);
            }
        }
        for part in alternatives(schema) {
            self.settings(definition, part, value);
        }
    }
}
