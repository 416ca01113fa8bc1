//! Finds assertions that a text is absent, which would pass after any rewording. STYLE.md has the rule.
//!
//! The check sees `contains`, `starts_with` and `ends_with` after a `!`, with a literal or a constant. It
//! does not follow variables.

use crate::tidy::texts;
use regex::Regex;
use std::collections::BTreeSet;
use std::sync::LazyLock;

/// The words of Rust, Python, Go, Cargo, serde, JUnit and the SDK of Antithesis.
const OF_OTHERS: &[&str] = &[
    "panicked",
    "panicked at",
    "test result: ok",
    "clap::",
    "xc3",
    "Traceback",
    "go get seaworthy",
    "_test.go",
    " at line ",
    "JUnit",
    "antithesis_assert",
];

/// Names of files, programs, options, keys and steps, which releases have promised.
const RELEASED_NAMES: &[&str] = &[
    "docs/",
    "seaworthy.toml",
    "`seaworthy ",
    "  seaworthy ",
    "--initial",
    "\"differences\"",
    "\"slot\":2",
    "snapshot_index",
    "missing_reports",
    "host.",
    "pause",
    "hold_pending",
    "deliver_one",
    "tamper_",
    "k1000000",
    "put 1000000",
];

/// What tests put into their own scenarios, programs and files.
const TEST_DATA: &[&str] = &[
    "step 1 ",
    "v2",
    "took=19",
    "(*Node).RequestVote",
    "node.sh",
    "EVENT",
    "GET /keys/ship",
    "a secret",
    "compiles",
    "north",
];

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is valid")
}

/// Returns whether no rewording of ours can change a text.
fn is_foreign(text: &str) -> bool {
    let is_markup_or_path = text.starts_with(['<', '/']);
    let is_listed = [OF_OTHERS, RELEASED_NAMES, TEST_DATA].iter().any(|list| list.contains(&text));
    is_markup_or_path || is_listed || !text.contains(char::is_alphabetic)
}

/// Returns the code without comments and with `§N` for each string, and the contents of those strings.
fn split_off_strings(source: &str) -> (String, Vec<String>) {
    static TOKEN: LazyLock<Regex> = LazyLock::new(|| {
        pattern(r###"(?s)//[^\n]*|'(\\.|[^\\'])'|r##".*?"##|r#".*?"#|(?-u:\b)r"[^"]*"|"(\\.|[^"\\])*""###)
    });

    let mut code = String::new();
    let mut strings = Vec::new();
    let mut end = 0;
    for token in TOKEN.find_iter(source) {
        code += &source[end..token.start()];
        end = token.end();
        if let Some(rest) = token.as_str().trim_matches(['r', '#']).strip_prefix('"') {
            code += &format!("§{}", strings.len());
            strings.push(rest[..rest.len() - 1].replace("\\\"", "\""));
        }
    }
    (code + &source[end..], strings)
}

/// Returns the start of `code`, up to the end of its first operand.
fn first_operand(code: &str) -> &str {
    let mut depth = 0;
    for (index, character) in code.char_indices() {
        match character {
            ')' | ']' | '}' | ',' | '&' | '|' if depth == 0 => return &code[..index],
            '(' | '[' | '{' => depth += 1,
            ')' | ']' | '}' => depth -= 1,
            _ => {}
        }
    }
    code
}

/// Returns the strings and the constants that the assertions in `code` demand to be absent.
fn demanded_absent(code: &str) -> Vec<&str> {
    static ASSERTION: LazyLock<Regex> = LazyLock::new(|| pattern(r"assert(_eq)?!\([^;]*"));
    static NOT: LazyLock<Regex> = LazyLock::new(|| pattern(r"[\s(]!"));
    static SEARCH: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"(?:contains|starts_with|ends_with)\(\s*b?(§\d+|[A-Z][A-Z_]+)\s*\)"));

    let mut absent = Vec::new();
    for assertion in ASSERTION.find_iter(code).map(|found| found.as_str()) {
        for negated in NOT.find_iter(assertion).map(|not| &assertion[not.end()..]) {
            if !negated.starts_with('=') {
                let searches = SEARCH.captures_iter(first_operand(negated));
                absent.extend(searches.map(|search| search.extract::<1>().1[0]));
            }
        }
    }
    absent
}

/// Returns each text whose absence a function demands, although no other string of that function has it.
fn strings_without_contrast(source: &str) -> Vec<String> {
    static STRING: LazyLock<Regex> = LazyLock::new(|| pattern(r"§\d+"));
    let (code, strings) = split_off_strings(source);
    let contents = |name: &str| Some(&strings[name.strip_prefix('§')?.parse::<usize>().ok()?]);

    let mut found = Vec::new();
    for function in code.split("fn ") {
        let absent = demanded_absent(function);
        for text in absent.iter().filter_map(|name| contents(name)) {
            let others = STRING.find_iter(function).map(|name| name.as_str());
            let mut others = others.filter(|name| !absent.contains(name)).filter_map(contents);
            if !is_foreign(text) && !others.any(|other| other.contains(text)) {
                found.push(text.clone());
            }
        }
    }
    found
}

/// Returns each constant whose absence these sources demand, and which they use for nothing else.
fn constants_without_contrast(sources: &[&str]) -> BTreeSet<String> {
    static IMPORT: LazyLock<Regex> = LazyLock::new(|| pattern(r"(?m)^ *use [^;]*;"));
    let code = String::from_iter(sources.iter().map(|source| split_off_strings(source).0));
    let absent = demanded_absent(&code);

    // A format string may use a constant, so this counts in the sources.
    let has_contrast = |name: &str| {
        let mut uses = 0;
        for source in sources.iter().filter(|source| source.contains(name)) {
            let source = IMPORT.replace_all(source, "");
            uses += source.split(|c: char| !c.is_alphanumeric() && c != '_').filter(|it| *it == name).count();
            uses -= source.matches(&format!("const {name}:")).count();
        }
        uses > absent.iter().filter(|other| **other == name).count()
    };
    let constants = absent.iter().filter(|name| !name.starts_with('§'));
    constants.filter(|name| !has_contrast(name)).map(ToString::to_string).collect()
}

#[test]
fn an_absent_string_needs_a_contrast_in_its_function() {
    for body in [
        r#"assert!(!out.contains("was waived"), "{out}");"#,
        r#"assert!(out.contains("PASS") && !run(&["a", "b"]).stdout.starts_with("was waived"));"#,
        r#"assert!(!lines.iter().any(|line| line.is_empty() || line.ends_with("was waived")));"#,
        r#"assert!(!out.contains("was waived")); // "was waived""#,
        r#"assert!(!out.contains("was waived")); } fn other() { assert!(out.contains("was waived"));"#,
        r#"assert!(!out.contains("was waived") && lost.contains("is not checked"));"#,
    ] {
        assert_eq!(strings_without_contrast(&format!("fn test() {{ {body} }}")), ["was waived"], "{body}");
    }

    for body in [
        r#"assert!(!out.contains("was waived") && lost.contains("convergence was waived"));"#,
        r#"assert!(!out.is_empty() && out.contains("was waived"));"#,
        r#"assert!(code != 0 || out.contains("was waived"));"#,
        r#"assert!(!out.contains("<script") && !out.contains("panicked") && !out.contains('"'));"#,
        r#"let rest = lines.filter(|line| !line.contains("was waived"));"#,
    ] {
        assert_eq!(strings_without_contrast(&format!("fn test() {{ {body} }}")), [""; 0], "{body}");
    }
}

#[test]
fn an_absent_constant_needs_another_use() {
    let definition = r#"const WAIVED: &str = "was waived";"#;
    let absence = "use super::WAIVED;\nassert!(!out.contains(WAIVED));";
    assert_eq!(Vec::from_iter(constants_without_contrast(&[definition, absence])), ["WAIVED"]);

    for contrast in ["assert!(out.contains(WAIVED));", r#"ends(&format!("it {WAIVED}"));"#] {
        assert!(constants_without_contrast(&[definition, absence, contrast]).is_empty(), "{contrast}");
    }
}

#[test]
#[ignore = "slow"]
fn no_assertion_passes_after_any_rewording() {
    let mut sources = texts(&[".rs"]);
    sources.retain(|(path, text)| text.contains("#[test]") || path.contains("tests/"));
    sources.retain(|(path, _)| !path.starts_with("tests/promises") && path != "tests/it/absences.rs");

    let mut found = Vec::new();
    for (path, source) in &sources {
        found.extend(strings_without_contrast(source).iter().map(|text| format!("{path}: {text}")));
    }
    found.extend(constants_without_contrast(&Vec::from_iter(sources.iter().map(|(_, text)| &**text))));
    assert!(found.is_empty(), "check a fact, use `assert_omits`, or add a contrasting case: {found:#?}");
}
