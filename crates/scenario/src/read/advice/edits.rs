//! Draws up edits that may repair a flaw, the likeliest first. The search tries them.

use super::site::{Site, parse, quoted, written};
use super::{Edit, examples, syntax, text, words};
use crate::read::{Clue, Flaw, Stage};
use jsonc_parser::ast::{Object, ObjectProp, Value};
use jsonc_parser::common::Ranged;

/// Keys under which a value is often written without them: `"latency": "10ms"` for `{"constant": "10ms"}`.
const WRAPS: [&str; 25] = [
    "that",
    "constant",
    "uniform",
    "voters",
    "violation",
    "live",
    "core",
    "quorum",
    "connectivity",
    "within",
    "op",
    "command",
    "kind",
    "times",
    "count",
    "clients",
    "nodes",
    "node",
    "of",
    "to",
    "key",
    "value",
    "drift",
    "log",
    "at_least",
];

/// Objects that fields are often written outside of: `"latency"` for `"network": { "latency": … }`.
const OUTER: [&str; 9] = ["that", "op", "live", "core", "quorum", "network", "raft", "storage", "workload"];

/// Keys that hold the verb in the formats of other tools: `{"type": "crash", "node": 0}`.
const TAGS: [&str; 10] = ["type", "step", "action", "do", "event", "op", "kind", "verb", "fault", "f"];

/// Returns the edits for a flaw.
pub(super) fn edits(source: &str, flaw: &Flaw) -> Vec<Edit> {
    let Some(tree) = parse(source) else {
        return syntax::edits(source, flaw);
    };
    if flaw.stage == Stage::Syntax {
        // The text is close to JSON: written as JSON, it is right.
        return vec![Edit::new(tree.range(), written(&tree))];
    }
    let site = Site::find(&tree, &flaw.range);
    let mut edits = if site.is_key { of_key(&site, flaw) } else { of_value(&site, flaw) };
    // Whatever only changes the spelling comes first.
    edits.sort_by_key(|edit| !edit.is_certain);
    edits
}

fn words_of(flaw: &Flaw) -> &'static [&'static str] {
    match flaw.clue {
        Clue::Words(expected) => expected,
        Clue::Missing(_) | Clue::None => &[],
    }
}

fn entry(property: &ObjectProp<'_>) -> String {
    format!("{}: {}", quoted(property.name.as_str()), written(&property.value))
}

/// Returns an object of these entries.
fn object(entries: &[String]) -> String {
    if entries.is_empty() { "{}".to_owned() } else { format!("{{ {} }}", entries.join(", ")) }
}

fn of_key(site: &Site<'_, '_>, flaw: &Flaw) -> Vec<Edit> {
    let (Some(property), Some(parent)) = (site.last().property, site.parent()) else {
        return Vec::new();
    };
    let key = property.name.as_str();
    let expected = words_of(flaw);
    let mut edits = Vec::new();
    let rename =
        |(word, is_certain): (&str, bool)| Edit::new(property.name.range(), quoted(word)).certain(is_certain);
    if expected.is_empty() {
        // Keys that are numbers of nodes.
        edits.extend(text::node(key).map(|(number, is_certain)| rename((&number, is_certain))));
        edits.extend(one_key_too_many(parent, property));
    }
    if expected.contains(&"change") {
        edits.extend(of_request(property));
    }
    edits.extend(words::ours(key, expected).into_iter().map(rename));
    if let Value::Object(_) = property.value
        && parent.properties.len() == 1
    {
        edits.push(Edit::new(parent.range, written(&property.value)));
    }
    edits.extend(pairs(parent).into_iter().map(|pair| Edit::new(parent.range, pair)));
    edits.extend(of_tagged(parent, expected));
    let wrap = |wrap: &&str| Edit::new(property.range(), format!("\"{wrap}\": {{ {} }}", entry(property)));
    edits.extend(OUTER.iter().filter(|outer| expected.contains(outer)).map(wrap));
    edits
}

/// Returns edits for steps that name what a step of ours has as its value: `{"put": …}` and `{"add_node": 3}`.
fn of_request(property: &ObjectProp<'_>) -> Option<Edit> {
    let (key, value) = (text::snake(property.name.as_str()), written(&property.value));
    if ["get", "put", "cas", "append", "delete"].contains(&key.as_str()) {
        return Some(Edit::new(
            property.range(),
            format!("\"call\": {{ \"op\": {{ \"{key}\": {value} }} }}"),
        ));
    }
    let sign =
        ["add_", "remove_"].iter().position(|start| key.starts_with(start)).map(|place| ["+", "-"][place])?;
    let node = text::node(value.trim_matches('"')).map_or(value, |(number, _)| number);
    let sign = if key.contains("learner") { "learner +" } else { sign };
    Some(Edit::new(property.range(), format!("\"change\": \"{sign}{}\"", node.trim_matches('"'))))
}

/// Returns two values of an object as a range.
fn pairs(object: &Object<'_>) -> Vec<String> {
    let [one, other] = object.properties.as_slice() else {
        return Vec::new();
    };
    let pair = format!("[{}, {}]", written(&one.value), written(&other.value));
    vec![format!("{{ \"uniform\": {pair} }}"), pair]
}

/// Returns edits for `{"until": …, "within": "2s"}` and `{"crash": 0, "restart": 1}`.
fn one_key_too_many(parent: &Object<'_>, extra: &ObjectProp<'_>) -> Vec<Edit> {
    let Some(first) = parent.properties.first().filter(|first| first.range != extra.range) else {
        return Vec::new();
    };
    let others = parent.properties[1..].iter().map(entry);
    let name = quoted(first.name.as_str());
    let inside = |mut entries: Vec<String>| {
        entries.extend(others.clone());
        Edit::new(parent.range, format!("{{ {name}: {} }}", object(&entries)))
    };
    let mut edits = Vec::new();
    match &first.value {
        Value::Object(object) => {
            edits.push(inside(object.properties.iter().map(entry).collect()));
            edits.push(inside(vec![format!("\"that\": {}", written(&first.value))]));
        }
        value => {
            edits.extend(WRAPS.iter().map(|wrap| inside(vec![format!("\"{wrap}\": {}", written(value))])));
        }
    }
    let steps: Vec<String> =
        parent.properties.iter().map(|property| format!("{{ {} }}", entry(property))).collect();
    edits.push(Edit::new(parent.range, steps.join(", ")));
    edits
}

/// Returns edits for `{"type": "crash", "node": 0}`.
fn of_tagged(parent: &Object<'_>, expected: &[&str]) -> Vec<Edit> {
    let is_tag = |property: &&ObjectProp<'_>| TAGS.contains(&text::snake(property.name.as_str()).as_str());
    let verb = |property: &ObjectProp<'_>| match &property.value {
        Value::StringLit(verb) => words::best(&verb.value, expected),
        _ => None,
    };
    let Some(verb) = parent.properties.iter().filter(is_tag).find_map(verb).map(quoted) else {
        return Vec::new();
    };
    let rest: Vec<&ObjectProp<'_>> = parent.properties.iter().filter(|property| !is_tag(property)).collect();
    let whole = |value: &str| Edit::new(parent.range, format!("{{ {verb}: {value} }}"));
    match rest.as_slice() {
        [] => vec![Edit::new(parent.range, verb)],
        [only] => vec![whole(&written(&only.value)), whole(&object(&[entry(only)]))],
        many => vec![whole(&object(&many.iter().map(|property| entry(property)).collect::<Vec<_>>()))],
    }
}

fn of_value(site: &Site<'_, '_>, flaw: &Flaw) -> Vec<Edit> {
    let value = site.last().value;
    let range = value.range();
    let plain = written(value);
    let with = |text: String| Edit::new(range, text);
    let mut edits = Vec::new();
    if let Clue::Missing(field) = flaw.clue {
        edits.extend(completed(site, value, field));
    }
    match value {
        Value::StringLit(text) => of_text(&text.value, flaw, &mut |text, is_certain| {
            edits.push(with(text).certain(is_certain));
        }),
        Value::NumberLit(number) => {
            let number = number.value;
            edits.push(with(quoted(number)).certain(true));
            // People count short waits in seconds, and all other times in milliseconds.
            let is_wait = ["sleep", "within", "during", "for"].iter().any(|key| site.key() == Some(key));
            let is_short =
                number.parse::<u64>().map_or_else(|_| number.contains('.'), |number| is_wait && number < 60);
            let seconds = is_short.then(|| (format!("{number}s"), false));
            let spelt = [seconds, text::duration(number), text::percentage(number)];
            edits.extend(spelt.into_iter().flatten().map(|(text, _)| with(quoted(&text))));
            let truth = match number {
                "0" => Some("false"),
                "1" => Some("true"),
                _ => None,
            };
            edits.extend(
                truth.filter(|_| flaw.message.ends_with("true or false")).map(|truth| with(truth.to_owned())),
            );
            if let (Some("members"), Ok(count @ 1..=16)) = (site.key(), number.parse::<u16>()) {
                let voters: Vec<String> = (0..count).map(|node| node.to_string()).collect();
                edits.push(with(format!("{{ \"voters\": [{}] }}", voters.join(", "))));
            }
            edits.extend((site.key() == Some("change")).then(|| with(format!("\"+{number}\""))));
        }
        Value::BooleanLit(_) | Value::NullKeyword(_) => edits.push(with("{}".to_owned())),
        Value::Array(array) => {
            if let [only] = array.elements.as_slice() {
                edits.push(with(written(only)));
            }
            if let [one, other] = array.elements.as_slice() {
                edits.push(with(format!("[{}, {}]", written(other), written(one))));
                edits.push(with(format!("{{ \"between\": {}, \"and\": {} }}", written(one), written(other))));
            }
            if site.key() == Some("nodes") {
                edits.push(with(array.elements.len().to_string()));
            }
        }
        Value::Object(object) => {
            edits.extend(of_tagged(object, words_of(flaw)));
            if let [only] = object.properties.as_slice() {
                edits.push(with(written(&only.value)));
            }
            edits.extend(pairs(object).into_iter().map(with));
        }
    }
    if site.links.len() == 1 && matches!(value, Value::Array(_)) {
        edits.push(with(format!("{{ \"name\": \"x\", \"nodes\": 3, \"steps\": {plain} }}")));
    }
    if flaw.stage == Stage::Types {
        let wants_list = flaw.message.contains("a list") || flaw.message.contains("groups");
        let is_single = wants_list && !matches!(value, Value::Array(_) | Value::NullKeyword(_));
        edits.extend(is_single.then(|| with(format!("[{plain}]")).certain(true)));
        // `stop` is a step too, which takes any text.
        let stop = (site.key() == Some("end")).then_some("stop");
        edits.extend(WRAPS.into_iter().chain(stop).map(|wrap| with(format!("{{ \"{wrap}\": {plain} }}"))));
    }
    edits
}

/// Returns the object with a missing field, which has the value of the example.
fn completed(site: &Site<'_, '_>, value: &Value<'_>, field: &str) -> Option<Edit> {
    let example = site.example(Clue::None)?;
    // Some examples are fields, without an object around them.
    let example = if example.starts_with('{') { example } else { format!("{{ {example} }}") };
    let example = parse(&example)?;
    let Value::Object(object) = value else { return None };
    let mut entries: Vec<String> = object.properties.iter().map(entry).collect();
    entries.push(examples::find(&example, field)?);
    Some(Edit::new(value.range(), self::object(&entries)))
}

/// Proposes JSON to write instead of a text, each with whether only the spelling differs.
fn of_text(source: &str, flaw: &Flaw, propose: &mut dyn FnMut(String, bool)) {
    if flaw.stage == Stage::Types {
        words::ours(source, words_of(flaw))
            .into_iter()
            .for_each(|(word, is_certain)| propose(quoted(word), is_certain));
        if source.parse::<u64>().is_ok() {
            propose(source.to_owned(), true);
        }
        match source.to_lowercase().as_str() {
            truth @ ("true" | "false") => propose(truth.to_owned(), true),
            "yes" | "on" => propose("true".to_owned(), false),
            "no" | "off" => propose("false".to_owned(), false),
            _ => {}
        }
        let spelt = [text::duration(source), text::percentage(source)];
        spelt.into_iter().flatten().for_each(|(text, is_certain)| propose(quoted(&text), is_certain));
    }
    if let Some((number, is_certain)) = text::node(source) {
        propose(number, is_certain && flaw.stage == Stage::Types);
    }
    if let Some(nodes) = text::nodes(source) {
        propose(nodes, false);
    }
    if let Some(range) = text::range(source) {
        propose(format!("{{ \"uniform\": {range} }}"), false);
        propose(range, false);
    } else if let Some((span, _)) = text::duration(source).filter(|_| flaw.stage == Stage::Types) {
        // The same duration as the shortest and the longest.
        propose(format!("[\"{span}\", \"{span}\"]"), false);
    }
    if let Some(digits) =
        source.strip_prefix("follower").map(|rest| rest.trim_matches(|c: char| !c.is_ascii_digit()))
        && digits.parse::<u16>().is_ok()
    {
        propose(quoted(&format!("follower {digits}")), false);
    }
    for (sign, names) in [("+", ["add ", "join "]), ("-", ["remove ", "delete "])] {
        let nodes = names.iter().find_map(|name| source.to_lowercase().strip_prefix(name).map(str::to_owned));
        let node = |nodes: String| text::node(&nodes).map_or(nodes, |(number, _)| number);
        nodes.map(node).into_iter().for_each(|nodes| propose(quoted(&format!("{sign}{nodes}")), false));
    }
    // A name that is not bound is most likely misspelt, or bound too late.
    let targets =
        if flaw.stage == Stage::Types { words::ours(source, crate::name::RESERVED) } else { Vec::new() };
    for (word, is_certain) in targets {
        propose(quoted(word), is_certain);
        propose(quoted(&format!("{word} 0")), false);
    }
    let snake = text::snake(source);
    if snake != source && !snake.is_empty() {
        propose(quoted(&snake), false);
    }
    if let Some((verb, rest)) = source.trim().split_once([' ', ':', '(']) {
        // A whole step as one text: `crash leader`.
        let rest = rest.trim().trim_end_matches(')');
        let rest = if rest.parse::<u64>().is_ok() { rest.to_owned() } else { quoted(rest) };
        propose(format!("{{ {}: {rest} }}", quoted(verb)), false);
    }
}
