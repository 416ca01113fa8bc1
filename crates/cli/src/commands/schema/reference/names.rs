//! Reduces the schema to one name for each field, because the reference has one row for it.
//!
//! The schema lists a field under each of its names. A rule in the object's `allOf` allows only one of them,
//! and has the regular name first.

use serde_json::{Map, Value};

/// The keyword under which [`keep_regular`] notes the other name of a field.
pub(super) const ALSO_KEYWORD: &str = "also";

/// Removes the other names of all fields, at any depth.
pub(super) fn keep_regular(schema: &mut Value) {
    match schema {
        Value::Object(object) => {
            if let Some(Value::Array(rules)) = object.remove("allOf") {
                for rule in &rules {
                    merge_names(object, rule);
                }
            }
            object.values_mut().for_each(keep_regular);
        }
        Value::Array(items) => items.iter_mut().for_each(keep_regular),
        Value::Null | Value::Bool(_) | Value::Number(_) | Value::String(_) => {}
    }
}

/// Turns the names in a rule into one field of the object.
fn merge_names(object: &mut Map<String, Value>, rule: &Value) {
    // A required field must have exactly one of its names. An optional field must not have both.
    let required_forms = rule["oneOf"].as_array();
    let names: Vec<&str> = match required_forms {
        Some(forms) => forms.iter().filter_map(|form| form["required"][0].as_str()).collect(),
        None => rule["not"]["required"].as_array().into_iter().flatten().filter_map(Value::as_str).collect(),
    };
    let (&regular, others) = names.split_first().expect("a rule lists the names of a field");

    if required_forms.is_some() {
        object["required"].as_array_mut().expect("the object has a list of them").push(regular.into());
    }
    let fields = object["properties"].as_object_mut().expect("the object has fields");
    fields.retain(|name, _| !others.contains(&name.as_str()));
    // Several other names are the variants that may take the place of the field. The page lists them anyway.
    if let [other] = *others {
        fields[regular][ALSO_KEYWORD] = other.into();
    }
}
