//! Every field of the example scenarios, written in other ways: the help of errors, and the JSON schema.

mod help;
mod schema;
mod short_forms;

use crate::support::example_scenarios;
use seaworthy_scenario::Scenario;
use serde_json::Value;
use std::collections::BTreeSet;

/// A value in a valid scenario.
struct Site {
    scenario: Value,
    /// Where the value is, as a JSON pointer.
    pointer: String,
}

impl Site {
    fn value(&self) -> &Value {
        self.scenario.pointer(&self.pointer).expect("the value is there")
    }

    /// Returns the file with this text instead of the value.
    fn with(&self, text: &str) -> String {
        self.marked(&self.pointer).replace("\"§\"", text)
    }

    /// Returns the file with `"§"` at a pointer. Each field and each step has its own line.
    fn marked(&self, pointer: &str) -> String {
        let mut scenario = self.scenario.clone();
        *scenario.pointer_mut(pointer).expect("the value is there") = "§".into();
        let field = |(key, value): (&String, &Value)| match value.as_array() {
            Some(steps) if key == "steps" => format!(
                "\"steps\":[\n{}\n]",
                steps.iter().map(Value::to_string).collect::<Vec<_>>().join(",\n")
            ),
            _ => format!("\"{key}\":{value}"),
        };
        format!(
            "{{\n{}\n}}",
            scenario.as_object().expect("an object").iter().map(field).collect::<Vec<_>>().join(",\n")
        )
    }
}

/// Returns one site for each kind of value that a field has in the examples. Its scenario has only the steps
/// that it needs.
fn sites() -> Vec<Site> {
    fn walk(value: &Value, pointer: &str, seen: &mut BTreeSet<String>, found: &mut Vec<String>) {
        let keys: Vec<&str> =
            pointer.rsplit('/').filter(|key| key.parse::<usize>().is_err()).take(2).collect();
        if !pointer.is_empty() && seen.insert(format!("{keys:?} {:?}", core::mem::discriminant(value))) {
            found.push(pointer.to_owned());
        }
        let fields = value.as_object().into_iter().flatten().map(|(key, inner)| (key.clone(), inner));
        let items = value
            .as_array()
            .into_iter()
            .flatten()
            .enumerate()
            .map(|(index, inner)| (index.to_string(), inner));
        for (key, inner) in fields.chain(items) {
            walk(inner, &format!("{pointer}/{key}"), seen, found);
        }
    }

    let everything = Scenario::parse("everything.json", include_str!("../malformed/everything.json"));
    let mut scenarios: Vec<Scenario> =
        example_scenarios().into_iter().map(|(_, scenario)| scenario).collect();
    scenarios.push(everything.expect("it is valid"));
    let mut texts: Vec<String> = scenarios.iter().map(Scenario::to_text).collect();
    texts.sort_by_key(String::len);

    let mut seen = BTreeSet::new();
    let mut sites = Vec::new();
    for text in texts {
        let scenario: Value = serde_json::from_str(&text).expect("it is JSON");
        let mut pointers = Vec::new();
        walk(&scenario, "", &mut seen, &mut pointers);
        sites.extend(pointers.into_iter().map(|pointer| alone(Site { scenario: scenario.clone(), pointer })));
    }

    assert!(sites.len() > 400, "{} sites", sites.len());
    sites
}

/// Removes the other steps, if the scenario is valid without them.
fn alone(site: Site) -> Site {
    let mut scenario = site.scenario.clone();
    let pointer = match site.pointer.strip_prefix("/steps/") {
        Some(within) => {
            let index = within.split('/').next().expect("a step has an index");
            scenario["steps"] =
                Value::Array(scenario.pointer(&format!("/steps/{index}")).cloned().into_iter().collect());
            format!("/steps/0{}", &within[index.len()..])
        }
        None => {
            scenario["steps"] = Value::Array(vec!["heal".into()]);
            site.pointer.clone()
        }
    };
    if Scenario::parse("alone.json", &scenario.to_string()).is_ok() {
        Site { scenario, pointer }
    } else {
        site
    }
}
