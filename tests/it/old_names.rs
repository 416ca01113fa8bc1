//! Old names are defined in the `compat.rs` of their crate, and no product code uses them. Only the lists
//! that export them may name them.

use crate::tidy::texts;
use regex::Regex;
use std::collections::BTreeSet;

fn is_name(c: char) -> bool {
    c.is_alphanumeric() || c == '_'
}

/// Returns the code of a file without comments, string literals and unit tests.
fn code(text: &str) -> String {
    let before_tests = text.split("\nmod tests {").next().unwrap_or_default();
    let lines = before_tests.lines().filter(|line| !line.trim_start().starts_with("//"));
    lines.flat_map(|line| line.split('"').step_by(2).chain(["\n"])).collect()
}

/// Returns the names that follow one of these keywords.
fn names_after<'a>(code: &'a str, keywords: &[&str]) -> Vec<&'a str> {
    let words: Vec<&str> = code.split(|c| !is_name(c)).filter(|word| !word.is_empty()).collect();
    words.windows(2).filter(|pair| keywords.contains(&pair[0])).map(|pair| pair[1]).collect()
}

/// Returns whether the code has the name as an item: in a path or as a method, not as a variable or a field.
fn mentions(code: &str, name: &str) -> bool {
    code.match_indices(name).any(|(at, _)| {
        let before = &code[..at];
        let after = &code[at + name.len()..];
        let is_item = name.starts_with(char::is_uppercase)
            || before.ends_with("::")
            || after.starts_with("::")
            || after.starts_with('(');
        is_item && !before.ends_with(is_name) && !after.starts_with(is_name)
    })
}

/// Returns each use of an old name in these files, given as path and code.
fn uses(files: &[(String, String)]) -> Vec<String> {
    let (compat, product): (Vec<_>, Vec<_>) =
        files.iter().partition(|(path, _)| path.ends_with("/compat.rs"));
    let items = ["fn", "mod", "struct", "enum", "trait", "type", "const", "as"];
    let variant = |line: &str| line.trim_start().split(|c| !is_name(c)).next().map(str::to_string);
    let current: BTreeSet<String> = product
        .iter()
        .flat_map(|(_, code)| {
            let variants =
                code.lines().filter_map(variant).filter(|word| word.starts_with(char::is_uppercase));
            names_after(code, &items).into_iter().map(str::to_string).chain(variants)
        })
        .collect();

    let mut found = Vec::new();
    for (compat_path, compat_code) in compat {
        let own_crate = compat_path.trim_end_matches("compat.rs");
        // `and` is also a method of `Option`.
        for old in names_after(compat_code, &["as", "fn", "const"])
            .into_iter()
            .filter(|name| !["fn", "and"].contains(name))
        {
            // Where a current item has the same name, only a path through the root of the crate is certain.
            let is_ambiguous = current.contains(old);
            let is_used = |path: &str, code: &str| {
                if is_ambiguous {
                    compat_code.contains(&format!(" as {old}"))
                        && path.starts_with(own_crate)
                        && code.contains(&format!("crate::{old}::"))
                } else {
                    mentions(code, old)
                }
            };
            let users = product.iter().filter(|(path, code)| is_used(path, code));
            found.extend(users.map(|(path, _)| format!("{path}: `{old}`")));
        }
    }

    found
}

/// Returns the path and code of every file of the libraries and the program, without the lists that export
/// old names.
fn product() -> Vec<(String, String)> {
    let is_product = |path: &str| {
        ["src/", "crates/", "engines/", "sim-core/src/", "raft-node/src/"]
            .iter()
            .any(|root| path.starts_with(root))
            && !path.contains("test")
            && path != "src/listed.rs"
    };
    let files = texts(&[".rs"]).into_iter().filter(|(path, _)| is_product(path));
    let export = Regex::new(r"pub use (crate::)?compat::[^;]*;").expect("the pattern is valid");
    files.map(|(path, text)| (path, export.replace_all(&code(&text), "").into_owned())).collect()
}

#[test]
#[ignore = "slow"]
fn no_product_code_uses_an_old_name() {
    assert_eq!(uses(&product()), [""; 0]);
}

#[test]
#[ignore = "slow"]
fn a_use_of_an_old_name_is_noticed() {
    let mut files = product();
    let example = "use crate::campaign::Flow;\nlet _ = (Manner::ToTheLetter, judge.take_bereft());";
    files.push(("src/example.rs".to_string(), example.to_string()));
    let found = uses(&files);
    for old in ["campaign", "ToTheLetter", "take_bereft"] {
        assert!(found.contains(&format!("src/example.rs: `{old}`")), "{old}: {found:?}");
    }
}
