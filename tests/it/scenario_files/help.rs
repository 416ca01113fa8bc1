//! A line that an error says to write never changes a value.

use super::{Site, sites};
use seaworthy_scenario::Scenario;
use serde_json::Value;

/// Returns the line that the first error says to write.
fn line_to_write(text: &str) -> Option<String> {
    let error = Scenario::parse("damaged.json", text).err()?;
    Some(
        error.problems()[0]
            .advice()?
            .lines()
            .next()?
            .strip_prefix("write ")?
            .trim_end_matches(',')
            .to_owned(),
    )
}

/// Returns the scenarios that result if `line` replaces the value at the site, or a step or field around it.
fn repaired(site: &Site, line: &str) -> Vec<Scenario> {
    let ends = site.pointer.match_indices('/').skip(1).map(|(at, _)| at).chain([site.pointer.len()]);
    let texts = ends.flat_map(|end| {
        let text = site.marked(&site.pointer[..end]);
        let key = site.pointer[..end].rsplit('/').next().unwrap_or_default();
        [text.replace("\"§\"", line), text.replace(&format!("\"{key}\":\"§\""), line)]
    });
    texts.filter_map(|text| Scenario::parse("repaired.json", &text).ok()).collect()
}

/// Returns mistakes in the notation of a value, and values that mean something else.
fn mistakes(value: &Value) -> [Vec<String>; 2] {
    let forms = |forms: &[&str], text: &str| forms.iter().map(|form| form.replace('§', text)).collect();
    match value {
        Value::Number(number) => {
            let number = number.to_string();
            let same = ["+§", "§.", "'§'", "[[§]]", "{\"value\":§}", "§;"];
            [
                forms(&same, &number),
                forms(&["§.5", "-1§", "1§e30", "\"§.5\"", "\"-1§\"", "1§,000", "01§", "\"§k\""], &number),
            ]
        }
        Value::Bool(truth) => {
            let same = if *truth { ["True", "\"yes\"", "1", "on"] } else { ["False", "\"no\"", "0", "off"] };
            [forms(&same, ""), forms(&["2", "\"!§\""], &truth.to_string())]
        }
        Value::String(text) if !text.contains(['"', '\'', '\\']) => [
            forms(&["'§'", "{\"value\":\"§\"}", "\"§"], text),
            forms(&["\"!§\"", "\"§ 7 8\"", "\"§_größer\""], text),
        ],
        _ => [Vec::new(), Vec::new()],
    }
}

#[test]
#[ignore = "slow"]
fn a_line_to_write_has_the_values_of_the_file_in_every_field() {
    let mut kept = 0;
    let mut changed = Vec::new();
    for site in sites() {
        let original = Scenario::parse("original.json", &site.scenario.to_string()).unwrap();
        let [notations, others] = mistakes(site.value());
        for (mistake, is_notation) in
            notations.iter().map(|one| (one, true)).chain(others.iter().map(|one| (one, false)))
        {
            let Some(line) = line_to_write(&site.with(mistake)) else { continue };
            // A line may keep a wrong value, or join its words to a name.
            let is_kept = if is_notation {
                repaired(&site, &line).contains(&original)
            } else {
                [mistake.clone(), mistake.replace(' ', "_")]
                    .iter()
                    .any(|kept| line.contains(kept.trim_matches('"')))
            };
            kept += usize::from(is_kept);
            if !is_kept {
                changed.push(format!("{} = {mistake}: write {line}", site.pointer));
            }
        }
    }
    assert!(changed.is_empty() && kept > 1_000, "{kept} kept\n{}", changed.join("\n"));
}
