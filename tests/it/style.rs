//! The rules of STYLE.md about the shape of Rust code that neither rustfmt nor clippy checks.

use crate::tidy::texts;
use regex::Regex;
use std::sync::LazyLock;

/// The width of `rustfmt.toml`.
const COLUMNS_MAX: usize = 110;

/// The number of lines from which a function needs paragraphs.
const LONG_FUNCTION: usize = 30;

/// The path and the text of each Rust file that may change, with its raw strings left blank.
static SOURCES: LazyLock<Vec<(String, String)>> = LazyLock::new(|| {
    let raw_string = pattern(r###"(?s)r(##".*?"##|#".*?"#)"###);
    let blank = |found: &regex::Captures<'_>| "\"\n".repeat(found[0].matches('\n').count()) + "\"";

    let mut sources = texts(&[".rs"]);
    sources.retain(|(path, _)| !path.starts_with("tests/promises") && path != "tests/it/style.rs");
    for (_, text) in &mut sources {
        *text = raw_string.replace_all(text, blank).into_owned();
    }
    sources
});

fn pattern(text: &str) -> Regex {
    Regex::new(text).expect("the pattern is valid")
}

/// Fails with the position of each line that breaks a rule. `breaks` gets a path, and the lines from one on.
#[track_caller]
fn assert_no_line(advice: &str, breaks: impl Fn(&str, &[&str]) -> bool) {
    let mut found = Vec::new();
    for (path, text) in SOURCES.iter() {
        let lines: Vec<&str> = text.lines().collect();
        let broken = (0..lines.len()).filter(|index| breaks(path, &lines[*index..]));
        found.extend(broken.map(|index| format!("{path}:{}", index + 1)));
    }

    assert!(found.is_empty(), "{advice}: {found:#?}");
}

#[test]
fn code_and_comments_have_one_width() {
    assert_no_line("wrap these lines", |_, lines| {
        let is_table_row = lines[0].ends_with('|');
        lines[0].chars().count() > COLUMNS_MAX && !is_table_row
    });
}

#[test]
fn a_statement_binds_one_thing() {
    let packed = pattern(r"^(let \([^=]*\)|_) = \(([^()]|\([^()]*\))*,.*\);$");
    assert_no_line("write a statement for each part", |_, lines| {
        lines[0].contains(" = (") && packed.is_match(lines[0].trim_start())
    });
}

/// Returns whether a line filters with a closure that ignores its item.
fn hides_a_condition(line: &str) -> bool {
    static CALL: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"\.(filter|take_if|take_while|skip_while|retain)\((move )?\|_\|"));
    line.contains("|_|") && CALL.is_match(line)
}

#[test]
fn a_condition_is_an_if() {
    assert!(hides_a_condition("let leader = known.filter(|_| is_up);"));
    assert!(!hides_a_condition("let leader = known.filter(|node| is_up(node)).map(|_| 1);"));

    assert_no_line("write an `if`", |_, lines| hides_a_condition(lines[0]));
}

/// Returns whether a function begins with the first line, and unpacks a tuple among its parameters.
fn packs_parameters(lines: &[&str]) -> bool {
    static TUPLE: LazyLock<Regex> =
        LazyLock::new(|| pattern(r"[(,] *&?\(([^(),:]|\([^():]*\))+,([^():]|\([^():]*\))*\): "));
    if before_fn(lines[0]).is_none() {
        return false;
    }

    let last = lines.iter().position(|line| line.ends_with(['{', ';', '}'])).unwrap_or(0);
    TUPLE.is_match(&lines[..=last].concat())
}

#[test]
fn parameters_are_not_packed_into_tuples() {
    assert!(packs_parameters(&["pub fn send((from, to): (u16, u16)) {"]));
    assert!(packs_parameters(&["fn send(", "    &self,", "    (id, (from, to)): Message,", ") {"]));
    assert!(!packs_parameters(&["fn start((): &(), base: (u64, u64)) -> (u8, u8) {"]));
    assert!(!packs_parameters(&["let ends = |(from, to): (u16, u16)| from + to;"]));

    assert_no_line("write plain parameters, or name a struct", |_, lines| packs_parameters(lines));
}

#[test]
fn long_functions_have_paragraphs() {
    assert_no_line("add a blank line where the thought changes", |_, lines| {
        let Some(function) = function_at(lines) else { return false };
        // One expression, such as a `match` that is a table, has only one thought.
        let statements = function.iter().filter(|line| line.ends_with(';')).count();
        function.len() >= LONG_FUNCTION && statements >= 3 && !function.contains(&"")
    });
}

/// Returns what stands before `fn`, if the line begins a function.
fn before_fn(line: &str) -> Option<&str> {
    let (before, _) = line.split_once("fn ")?;
    let is_qualifier = |word: &str| word.starts_with("pub") || ["const", "async"].contains(&word);
    before.split_whitespace().all(is_qualifier).then_some(before)
}

/// Returns the function that begins with the first line, if one does and its body has lines of its own.
fn function_at<'a>(lines: &'a [&'a str]) -> Option<&'a [&'a str]> {
    let before = before_fn(lines[0])?;
    let end_of_signature = lines.iter().find(|line| line.ends_with(['{', ';', '}']))?;
    if !end_of_signature.ends_with('{') {
        return None;
    }

    let indentation = &before[..before.len() - before.trim_start().len()];
    let last = lines.iter().position(|line| line.strip_prefix(indentation) == Some("}"))?;
    Some(&lines[..=last])
}

#[test]
fn a_module_with_children_is_in_its_mod_rs() {
    let paths: Vec<String> = SOURCES.iter().map(|(path, _)| path.clone()).collect();
    for (directory, _) in paths.iter().filter_map(|path| path.rsplit_once('/')) {
        assert!(!paths.contains(&format!("{directory}.rs")), "move {directory}.rs to {directory}/mod.rs");
    }
}

#[test]
fn no_code_asks_whether_a_node_is_a_program() {
    let questions = [
        " is_program",
        ".is_program",
        ":is_program",
        "has_programs",
        ".program().is_",
        "declaration().program()",
    ];
    assert_no_line("ask `Abilities` for what the code depends on", |_, lines| {
        questions.iter().any(|question| lines[0].contains(question))
    });
}

/// The modules of `crates/cli`. Each may import only later ones.
const CLI_LAYERS: [&str; 15] = [
    "commands",
    "reports",
    "conclusion",
    "failures",
    "input",
    "nodes",
    "context",
    "terminal",
    "args",
    "bundle",
    "edition",
    "code_coverage",
    "go_build",
    "exit",
    "node_check",
];

#[test]
fn commands_use_what_they_share_and_nothing_uses_a_command() {
    let import = pattern(r"\bcrate::(\{[^;]*\}|\w+)");
    let layer_of = |name: &str| CLI_LAYERS.iter().position(|layer| *layer == name);

    for (path, text) in SOURCES.iter() {
        let Some(module) = path.strip_prefix("crates/cli/src/") else { continue };
        let name = module.split(['/', '.']).next().unwrap();
        if name == "lib" {
            continue;
        }

        // No command imports another one.
        let first = layer_of(name).expect("the module has a layer").max(1);
        let product = text.split("#[cfg(test)]\nmod tests {").next().unwrap();
        let imports = import.find_iter(product).flat_map(|it| it.as_str().split([':', '{', '}', ',']));
        for used in imports.map(str::trim) {
            assert!(layer_of(used).is_none_or(|layer| layer >= first), "{path} imports `{used}`");
        }

        let is_library = first > layer_of("exit").unwrap();
        assert!(!is_library || !product.contains("clap::"), "{path} needs the command line");
    }
}
