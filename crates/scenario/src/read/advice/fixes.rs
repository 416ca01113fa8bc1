//! The fixes for each kind of mistake, the likeliest first.
//!
//! A fix may change the notation of a value, or move it. It must not change what the value means.

use super::json::{entry, object, quoted, written};
use super::site::{Site, parse};
use super::{Edit, examples, idioms, spelling, syntax, text};
use crate::Predicate;
use crate::read::{Flaw, Stage};
use crate::tree::Clue;
use crate::words;
use jsonc_parser::ast::{Object, ObjectProp, Value};
use jsonc_parser::common::Ranged;

/// Objects that fields are often written outside of: `"latency"` for `"network": { "latency": … }`.
const OUTER: [&str; 11] = [
    "that",
    "op",
    "live",
    "live core",
    "core",
    "quorum",
    "network",
    "raft",
    "storage",
    "workload",
    "members",
];

/// Keys that hold the verb in the formats of other tools: `{"type": "crash", "node": 0}`.
const TAGS: [&str; 10] = ["type", "step", "action", "do", "event", "op", "kind", "verb", "fault", "f"];

/// The steps and predicates that people mean for one node or link, even if they name none.
const FOR_ONE_NODE: [&str; 13] = [
    "bind",
    "crash_at",
    "deliver_one",
    "fail_write",
    "kill_at",
    "lose_file",
    "misdirect_write",
    "redirect",
    "role",
    "rot",
    "send_snapshot",
    "stall",
    "transfer",
];

/// The steps that take links in several forms.
const LINK_STEPS: [&str; 5] = ["cut", "join", "reset_connections", "hold", "release"];

/// Returns whether a key adds no meaning to its value, which belongs to the step or field `owner`:
/// `{"node": 1}` for `1`.
fn is_plain(property: &ObjectProp<'_>, owner: &str) -> bool {
    match property.name.as_str() {
        "node" | "nodes" | "id" | "target" | "server" | "value" => true,
        // Elsewhere the number would be read as a node.
        "count" => ["nodes", "times", "repeat"].contains(&owner),
        "duration" | "time" | "for" => owner == "sleep" || property.value.as_string_lit().is_some(),
        _ => false,
    }
}

/// Returns the fixes for a flaw.
pub(super) fn of(source: &str, flaw: &Flaw) -> Vec<Edit> {
    let Some(tree) = parse(source) else { return syntax::fixes(source, flaw) };
    if flaw.stage == Stage::Syntax {
        // The text is close to JSON: written as JSON, it is right.
        return vec![Edit::of(&tree, written(&tree))];
    }

    let site = Site::find(&tree, &flaw.range);
    let mut fixes = match (site.as_key(), site.parent()) {
        (Some(property), Some(parent)) => of_key(&site, property, parent, flaw.clue.words()),
        _ => of_value(&site, flaw).into_iter().map(|text| Edit::of(site.last().value, text)).collect(),
    };

    if flaw.stage == Stage::Types {
        // A list around the value comes last: the reader accepts its shape whatever is in it.
        let (lists, others): (Vec<_>, Vec<_>) =
            spelling::of(&site, flaw).into_iter().partition(|edit| edit.text.starts_with('['));
        fixes.splice(0..0, idioms::of(&site).into_iter().chain(others));
        fixes.extend(lists);
    }
    fixes
}

fn of_key(
    site: &Site<'_, '_>,
    property: &ObjectProp<'_>,
    parent: &Object<'_>,
    expected: &[&str],
) -> Vec<Edit> {
    let key = text::snake(property.name.as_str());
    let rename = |word: &str| Edit::of(&property.name, quoted(word));
    if expected.is_empty() {
        // The key is the number of a node, or the second verb of a step.
        let node = text::node(&key).map(|(number, _)| rename(&number));
        return node.into_iter().chain(one_key_too_many(site, parent)).collect();
    }

    let value = written(&property.value);
    // `key` has lost this sign, so the fixes below would say the opposite.
    if let Some(plain) = property.name.as_str().strip_prefix(['!', '~', '^']) {
        if !Predicate::NAMES.contains(&plain) {
            return Vec::new();
        }
        return vec![Edit::of(property, format!("\"not\": {{ {}: {value} }}", quoted(plain)))];
    }

    let mut fixes = Vec::from_iter(of_tagged(parent, expected).map(|text| Edit::of(parent, text)));
    if expected.contains(&"change") || expected.contains(&"changes") {
        fixes.extend(of_membership(&key, &property.value).map(|text| Edit::of(property, text)));
    }

    if expected.contains(&"single_leader") {
        fixes.extend(of_predicate(&key, property, parent));
    }

    // `{"value": 1}` is a wrapper rather than a misspelt field.
    if key == "value" && parent.properties.len() == 1 {
        fixes.push(Edit::of(parent, value.as_str()));
    }

    // `timeout_ms` has the unit of its value.
    let with_unit =
        key.rsplit_once('_').and_then(|(name, unit)| Some((name, text::with_unit(&value, unit)?)));
    match with_unit {
        Some((name, span)) => {
            let word = words::best(name, expected);
            fixes.extend(word.map(|word| Edit::of(property, format!("\"{word}\": \"{span}\""))));
        }
        // `never` is close to `always`, but would need the opposite predicate.
        None if key == "never" => {}
        None => fixes.extend(words::best(&key, expected).map(rename)),
    }

    fixes.extend(into_predicate(property, parent).map(|text| Edit::of(parent, text)));

    let whole = if site.key() == Some("sleep") { of_object(parent, "sleep") } else { ranges(parent) };
    fixes.extend(whole.into_iter().map(|text| Edit::of(parent, text)));
    for path in
        OUTER.iter().filter(|path| path.split(' ').next().is_some_and(|outer| expected.contains(&outer)))
    {
        let nested =
            path.rsplit(' ').fold(entry(property), |inner, outer| format!("\"{outer}\": {{ {inner} }}"));
        fixes.push(Edit::of(property, nested));
    }
    fixes
}

/// Moves a field that stands beside a predicate into it: `{"committed": "x", "nodes": "up"}`.
fn into_predicate(field: &ObjectProp<'_>, parent: &Object<'_>) -> Option<String> {
    let (first, rest) = parent.properties.split_first()?;
    let moved = entry(field);
    let (name, fields) = match (first.name.as_str(), &first.value) {
        ("that", Value::StringLit(word)) => (word.value.as_ref(), vec![moved]),
        ("committed", Value::StringLit(_)) => {
            ("committed", vec![format!("\"command\": {}", written(&first.value)), moved])
        }
        (name, Value::Object(inner)) if Predicate::NAMES.contains(&name) => {
            (name, inner.properties.iter().map(entry).chain([moved]).collect())
        }
        _ => return None,
    };

    let others = rest.iter().filter(|other| other.start() != field.start()).map(entry);
    let entries: Vec<String> =
        [format!("{}: {}", quoted(name), object(&fields))].into_iter().chain(others).collect();
    (first.start() != field.start()).then(|| object(&entries))
}

/// Fixes `{"voters": [0, 1]}`, `{"snapshot_index": …}` and `{"node": 1, "role": "follower"}`.
fn of_predicate(key: &str, property: &ObjectProp<'_>, parent: &Object<'_>) -> Option<Edit> {
    let with = |name: &str, first: String, value: &Value<'_>| {
        let others = match value {
            Value::Object(fields) => fields.properties.iter().map(entry).collect(),
            plain => vec![format!("\"is\": {}", written(plain))],
        };
        format!("{}: {}", quoted(name), object(&[vec![first], others].concat()))
    };

    match (key, parent.properties.as_slice()) {
        ("voters" | "learners", _) => {
            Some(Edit::of(property, format!(r#""members": {{ "nodes": "leader", {} }}"#, entry(property))))
        }
        ("applied_index" | "snapshot_index", _) => {
            let which = format!("\"which\": {}", quoted(key.strip_suffix("_index")?));
            Some(Edit::of(property, with("index", which, &property.value)))
        }
        ("node" | "nodes", [first, next, ..]) if first.start() == property.start() => {
            let nodes = format!("\"nodes\": {}", written(&first.value));
            Some(Edit::new(first.start()..next.end(), with(next.name.as_str(), nodes, &next.value)))
        }
        _ => None,
    }
}

/// Fixes `{"add_node": 3}` and `{"add_node": {"id": 3}}`.
fn of_membership(key: &str, value: &Value<'_>) -> Option<String> {
    let value = match value.as_object().map(|object| object.properties.as_slice()) {
        Some([only]) if is_plain(only, key) => written(&only.value),
        _ => written(value),
    };
    let sign = match key.split_once('_').unwrap_or((key, "")) {
        ("add", "learner" | "nonvoter" | "non_voter") | ("demote", _) => "learner +",
        ("add" | "promote", _) => "+",
        ("remove", _) => "-",
        _ => return None,
    };
    Some(format!("\"change\": {}", change(sign, value.trim_matches('"'))))
}

fn change(sign: &str, node: &str) -> String {
    quoted(&format!("{sign}{}", text::node(node).map_or_else(|| node.to_owned(), |(number, _)| number)))
}

/// Fixes `{"min": …, "max": …}`.
fn ranges(object: &Object<'_>) -> Vec<String> {
    let bound =
        |names: [&str; 3]| names.iter().find_map(|name| object.get(name)).map(|bound| written(&bound.value));
    match (bound(["min", "from", "low"]), bound(["max", "to", "high"]), object.properties.len()) {
        (Some(low), Some(high), 2) => range_forms(format!("[{low}, {high}]")).into(),
        _ => Vec::new(),
    }
}

fn range_forms(range: String) -> [String; 2] {
    [format!("{{ \"uniform\": {range} }}"), range]
}

/// Fixes `{"until": …, "within": "2s"}` and `{"crash": 0, "restart": 1}`.
fn one_key_too_many(site: &Site<'_, '_>, parent: &Object<'_>) -> Vec<Edit> {
    let [first, others @ ..] = parent.properties.as_slice() else { return Vec::new() };
    let under = |key: &str| vec![format!("\"{key}\": {}", written(&first.value))];
    let verb = first.name.as_str();
    let insides = match &first.value {
        Value::Object(object) => [Some(object.properties.iter().map(entry).collect()), Some(under("that"))],
        _ => [examples::first_field(verb, site.outer_key()).map(under), Some(under("nodes"))],
    };

    let inside = |mut entries: Vec<String>| {
        entries.extend(others.iter().map(entry));
        format!("{{ {}: {} }}", quoted(verb), object(&entries))
    };
    let steps: Vec<String> = parent.properties.iter().map(|property| object(&[entry(property)])).collect();
    insides
        .into_iter()
        .flatten()
        .map(inside)
        .chain([steps.join(", ")])
        .map(|text| Edit::of(parent, text))
        .collect()
}

/// Fixes `{"type": "crash", "node": 0}`.
fn of_tagged(parent: &Object<'_>, expected: &[&str]) -> Option<String> {
    let mut tags =
        parent.properties.iter().filter(|tag| TAGS.contains(&text::snake(tag.name.as_str()).as_str()));
    let (tag, word) =
        tags.find_map(|tag| Some((tag, words::best(&tag.value.as_string_lit()?.value, expected)?)))?;

    // Jepsen's operations have a `type` besides their verb.
    let is_type = |property: &ObjectProp<'_>| {
        ["\"type\": \"info\"", "\"type\": \"invoke\""].contains(&&*entry(property))
    };
    let rest = parent.properties.iter().filter(|other| other.range != tag.range && !is_type(other));
    let verb = quoted(word);
    let rest = rest.collect::<Vec<_>>();

    Some(match rest.as_slice() {
        [] => verb,
        [only] if is_plain(only, word) => {
            format!("{{ {verb}: {} }}", written(&only.value))
        }
        _ => format!("{{ {verb}: {} }}", object(&rest.into_iter().map(entry).collect::<Vec<_>>())),
    })
}

/// Returns JSON to write instead of the value at `site`.
fn of_value(site: &Site<'_, '_>, flaw: &Flaw) -> Vec<String> {
    let value = site.last().value;
    let key = site.key().unwrap_or_default();
    if let Clue::Missing(field) = flaw.clue {
        return completed(site, field);
    }

    let plain = written(value);
    let mut fixes = match value {
        Value::StringLit(text) => of_text(&text.value, flaw),
        _ if flaw.stage == Stage::Sense => reversed(value).into_iter().collect(),
        Value::NumberLit(number) => of_number(number.value, key),
        Value::BooleanLit(truth) if truth.value => vec!["{}".to_owned()],
        Value::BooleanLit(_) => Vec::new(),
        Value::NullKeyword(_) => vec!["{}".to_owned()],
        Value::Array(_) if site.links.len() == 1 => {
            vec![format!("{{ \"name\": \"x\", \"nodes\": 3, \"steps\": {plain} }}")]
        }
        Value::Array(array) => match array.elements.as_slice() {
            [one, other] if key == "cut" || key == "join" || key == "reset_connections" => {
                vec![format!("{{ \"between\": {}, \"and\": {} }}", written(one), written(other))]
            }
            [only] => vec![written(only)],
            // The nodes of the cluster are listed by name.
            names if key == "nodes" && site.links.len() == 2 => vec![names.len().to_string()],
            _ => Vec::new(),
        },
        Value::Object(object) => {
            of_object(object, key).into_iter().chain(with_both_ends(object, key)).collect()
        }
    };

    // The value may lack the key that it belongs under.
    let outer = match flaw.clue {
        Clue::OtherType => examples::first_field(key, site.outer_key()),
        Clue::Words(expected) => {
            let keys: &[&str] = match key {
                // Such a word is no value to read.
                "expect" if words::best(plain.trim_matches('"'), &["violation"]).is_some() => &[],
                "expect" => &["violation", "value"],
                "end" if plain.starts_with('"') && (plain.contains(' ') || plain == r#""stop""#) => &["stop"],
                _ if matches!(value, Value::Array(_)) => &["uniform"],
                _ => &["constant"],
            };
            keys.iter().copied().find(|key| expected.contains(key))
        }
        _ => None,
    };
    // One node stands for all its links.
    let other_end = if outer == Some("between") { r#", "and": "all""# } else { "" };
    fixes.extend(outer.map(|outer| format!("{{ \"{outer}\": {plain}{other_end} }}")));
    fixes
}

/// Returns what to write instead of an object that belongs to the step or field `owner`.
fn of_object(object: &Object<'_>, owner: &str) -> Vec<String> {
    match object.properties.as_slice() {
        [only] if is_plain(only, owner) => vec![written(&only.value)],
        // `{"seconds": 5}`
        [only] => Vec::from_iter(
            text::with_unit(&written(&only.value), only.name.as_str()).map(|span| quoted(&span)),
        ),
        _ => ranges(object),
    }
}

/// Returns a range of durations in the other order.
fn reversed(value: &Value<'_>) -> Option<String> {
    let [one, other] = value.as_array()?.elements.as_slice() else { return None };
    text::duration(&one.as_string_lit()?.value)?;
    Some(format!("[{}, {}]", written(other), written(one)))
}

/// Returns the object at `site` with a missing field. A missing target is all nodes, because the user has
/// excluded none. Any other field has the value of the example.
fn completed(site: &Site<'_, '_>, field: &str) -> Vec<String> {
    let Some(fields) = site.last().value.as_object() else { return Vec::new() };
    let is_for_one = site.key().is_none_or(|owner| FOR_ONE_NODE.contains(&owner));
    let all =
        (["from", "to", "nodes"].contains(&field) && !is_for_one).then(|| format!(r#""{field}": "all""#));

    let of_example = site.example(Clue::None).and_then(|example| {
        // Some examples are fields, without an object around them.
        let example = if example.starts_with('{') { example } else { format!("{{ {example} }}") };
        examples::find(&parse(&example)?, field)
    });
    all.into_iter().chain(of_example).map(|added| with_entries(fields, [added])).collect()
}

fn with_entries(fields: &Object<'_>, added: impl IntoIterator<Item = String>) -> String {
    object(&Vec::from_iter(fields.properties.iter().map(entry).chain(added)))
}

/// Returns links that lack one end or both, with all nodes in their place: `{"hold": {"from": 1}}`.
fn with_both_ends(links: &Object<'_>, owner: &str) -> Option<String> {
    let has = |key: &str| links.get(key).is_some();
    if !LINK_STEPS.contains(&owner) || has("nodes") || has("node") {
        return None;
    }
    let ends = if has("between") || has("and") { ["between", "and"] } else { ["from", "to"] };
    let missing = Vec::from_iter(ends.iter().filter(|end| !has(end)).map(|end| format!(r#""{end}": "all""#)));
    (!missing.is_empty()).then(|| with_entries(links, missing))
}

fn of_number(number: &str, key: &str) -> Vec<String> {
    // People count short waits in seconds, and all other times in milliseconds.
    let is_wait = ["sleep", "within", "during", "for"].contains(&key);
    let is_short =
        number.parse::<u64>().map_or_else(|_| number.contains('.'), |number| is_wait && number < 60);
    let voters = |count: u16| (0..count).map(|node| node.to_string()).collect::<Vec<_>>().join(", ");
    let count = number.parse().ok().filter(|count| key == "members" && (1..=16).contains(count));
    let fixes = [
        text::with_unit(number, if is_short { "s" } else { "ms" }).map(|span| quoted(&span)),
        text::percentage(number).map(|(share, _)| quoted(&share)),
        ["0", "1"].contains(&number).then(|| (number == "1").to_string()),
        count.map(|count| format!("{{ \"voters\": [{}] }}", voters(count))),
        (key == "change").then(|| change("+", number)),
    ];
    fixes.into_iter().flatten().collect()
}

fn of_text(source: &str, flaw: &Flaw) -> Vec<String> {
    let lower = source.trim().to_lowercase();
    let mut fixes = Vec::new();
    if flaw.stage == Stage::Types {
        if let Some((verb, rest)) = source.trim().split_once([' ', ':', '('])
            && words::best(verb, flaw.clue.words()).is_some()
        {
            // A whole step as one text: `crash leader`.
            let rest = rest.trim().trim_end_matches(')');
            let rest = if rest.parse::<u64>().is_ok() { rest.to_owned() } else { quoted(rest) };
            fixes.push(format!("{{ {}: {rest} }}", quoted(verb)));
        }

        // The first of several words would leave out the others.
        let is_first = |word: &&str| {
            source.trim().strip_prefix(*word).is_some_and(|rest| rest.starts_with([' ', ':', '_', '-']))
        };
        fixes.extend(words::best(source, flaw.clue.words()).filter(|word| !is_first(word)).map(quoted));
        fixes.extend(["yes", "on"].contains(&&*lower).then(|| "true".to_owned()));
        fixes.extend(["no", "off"].contains(&&*lower).then(|| "false".to_owned()));

        let span = text::duration(source).map(|(span, _)| quoted(&span));
        fixes.extend(span.clone());
        fixes.extend(text::percentage(source).map(|(share, _)| quoted(&share)));
        fixes.extend(text::range(source).map(range_forms).into_iter().flatten());
        if flaw.clue == Clue::None {
            // A single duration is both the shortest and the longest.
            fixes.extend(span.map(|span| format!("[{span}, {span}]")));
        }

        let has_number = source.contains(|c: char| c.is_ascii_digit());
        fixes.extend(
            words::best(source, crate::name::RESERVED)
                .filter(|word| !has_number && !is_first(word))
                .map(quoted),
        );
    }

    let rank = lower.strip_prefix("follower").map(|rest| rest.trim_matches([' ', '_', '#', '[', ']']));
    let changes = [("add ", "+"), ("join ", "+"), ("promote ", "+"), ("remove ", "-"), ("delete ", "-")];
    let nodes = [
        text::node(source).map(|(number, _)| number),
        text::nodes(source),
        rank.filter(|rank| rank.parse::<u16>().is_ok()).map(|rank| quoted(&format!("follower {rank}"))),
        (lower == "follower").then(|| quoted("follower 0")),
        changes.iter().find_map(|(verb, sign)| Some(change(sign, lower.strip_prefix(verb)?))),
    ];
    fixes.splice(0..0, nodes.into_iter().flatten());

    // Only case and word breaks may change: other characters would be lost.
    let is_words = source.starts_with(|c: char| c.is_ascii_alphabetic())
        && source.chars().all(|c| c.is_ascii_alphanumeric() || " _-".contains(c));
    fixes.extend(
        Some(text::snake(source)).filter(|snake| is_words && snake != source).map(|snake| quoted(&snake)),
    );
    fixes
}
