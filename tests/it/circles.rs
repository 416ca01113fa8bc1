//! Sibling modules do not import each other in circles.
//!
//! A module imports what its `use` trees and its inline paths name. A path is followed through the re-exports
//! of the module's ancestors, so `use crate::Driver` imports `driver`. A module stands for all of its
//! descendants: if `a::x` imports `b::y`, then `a` imports `b`. A parent and its children may import each
//! other. Comments, strings and items under `#[cfg(test)]` or `#[cfg(doc)]` do not count.

use std::collections::{BTreeMap, BTreeSet};

/// The segments of a path. For a module, they start below the root of the crate.
type Path<'a> = Vec<&'a str>;

/// The modules that a path leads through, with those of each re-export on its way, and last its item.
type Route<'a> = Vec<Path<'a>>;

/// The text of each file, by its path.
pub(crate) type Sources = BTreeMap<String, String>;

/// For each pair of an importing and an imported sibling, the imported items by the importing file.
type Imports<'a> = BTreeMap<(Path<'a>, Path<'a>), BTreeMap<&'a str, BTreeSet<String>>>;

/// The keywords that the name of a new item follows.
const DEFINING: [&str; 8] = ["struct", "enum", "union", "trait", "type", "fn", "const", "static"];

fn is_in_word(letter: char) -> bool {
    letter.is_alphanumeric() || letter == '_'
}

/// Splits Rust code into words, `::` and single signs, without its comments, strings and characters.
pub(crate) fn tokens(mut text: &str) -> Vec<&str> {
    let mut tokens = Vec::new();
    while let Some(first) = text.chars().next() {
        if let Some(len) = comment_len(text).or_else(|| literal_len(text)) {
            text = &text[len..];
            continue;
        }

        let len = match first {
            ':' if text.starts_with("::") => 2,
            _ if is_in_word(first) => text.find(|letter| !is_in_word(letter)).unwrap_or(text.len()),
            _ => first.len_utf8(),
        };
        if !first.is_whitespace() {
            tokens.push(&text[..len]);
        }
        text = &text[len..];
    }
    tokens
}

/// Returns the length of the comment that `text` starts with.
fn comment_len(text: &str) -> Option<usize> {
    if text.starts_with("//") {
        return Some(text.find('\n').unwrap_or(text.len()));
    }
    Some(text.strip_prefix("/*")?.find("*/")? + 4)
}

/// Returns the length of the string or character that `text` starts with. A lifetime is neither.
fn literal_len(text: &str) -> Option<usize> {
    if let Some(raw) = text.strip_prefix('r').or_else(|| text.strip_prefix("br")) {
        let quoted = raw.trim_start_matches('#');
        let body = quoted.strip_prefix('"')?;
        let end = format!("\"{}", &raw[..raw.len() - quoted.len()]);
        return Some(text.len() - body.len() + body.find(&end)? + end.len());
    }

    let is_character = text.starts_with("'\\") || (text.starts_with('\'') && text.chars().nth(2)? == '\'');
    if !is_character && !text.starts_with('"') {
        return None;
    }

    let bytes = text.as_bytes();
    let mut at = 1;
    while *bytes.get(at)? != bytes[0] {
        at += if bytes[at] == b'\\' { 2 } else { 1 };
    }
    Some(at + 1)
}

/// Returns the number of tokens through the first of `ends` that leaves no bracket open.
fn len_through(code: &[&str], ends: &[&str]) -> usize {
    let mut depth = 0;
    for (index, token) in code.iter().enumerate() {
        match *token {
            "{" | "(" | "[" => depth += 1,
            "}" | ")" | "]" => depth -= 1,
            _ => {}
        }
        if depth < 0 {
            return index;
        }
        if depth == 0 && ends.contains(token) {
            return index + 1;
        }
    }
    code.len()
}

/// Returns each path of a `use` tree with the name that it binds, which is `*` for a glob.
fn flatten<'a>(tree: &[&'a str]) -> Vec<(&'a str, Path<'a>)> {
    let mut bound = Vec::new();
    let mut prefixes = vec![Path::new()];
    let mut path = Path::new();
    let mut name = None;

    let mut rest = tree.iter().copied();
    while let Some(token) = rest.next() {
        match token {
            "::" => {}
            "as" => name = rest.next(),
            "*" => name = Some("*"),
            "self" if !path.is_empty() => name = path.last().copied(),
            "{" => prefixes.push(path.clone()),
            "," | "}" | ";" => {
                bound.extend(name.take().map(|name| (name, path.clone())));
                if token == "}" {
                    prefixes.pop();
                }
                path = prefixes.last().cloned().unwrap_or_default();
            }
            segment => {
                path.push(segment);
                name = Some(segment);
            }
        }
    }
    bound
}

#[derive(Default)]
struct Module<'a> {
    file: &'a str,
    /// The names of its own items.
    defined: BTreeSet<&'a str>,
    /// What its `use` items bind, outside of functions.
    bound: Vec<(&'a str, Path<'a>)>,
    /// The part of `bound` that it re-exports.
    exported: Vec<(&'a str, Path<'a>)>,
    /// Every path in its code.
    mentioned: BTreeSet<Path<'a>>,
}

impl<'a> Module<'a> {
    /// Records the path that `code` starts with, and returns the number of its tokens.
    fn mention(&mut self, code: &[&'a str]) -> usize {
        let mut path = vec![code[0]];
        let mut len = 1;
        while let ["::", segment, ..] = code[len..] {
            if !segment.starts_with(is_in_word) {
                break;
            }
            path.push(segment);
            len += 2;
        }

        let is_variable = len == 1 && !code[0].starts_with(char::is_uppercase) && code.get(1) != Some(&"(");
        if !is_variable {
            self.mentioned.insert(path);
        }
        len
    }
}

struct Crate<'a> {
    sources: &'a Sources,
    /// The directory of the root file.
    directory: &'a str,
    modules: BTreeMap<Path<'a>, Module<'a>>,
}

impl<'a> Crate<'a> {
    /// Adds the module `name`, which has this code, and its descendants.
    fn read(&mut self, name: Path<'a>, file: &'a str, code: &[&'a str]) {
        let mut module = Module { file, ..Module::default() };
        let mut depth = 0;
        let mut at = 0;

        while at < code.len() {
            let rest = &code[at..];
            at += match *rest {
                ["#", "[", "cfg", "(", "test" | "doc", ..]
                | ["#", "[", "cfg", "(", "all", "(", "test", ..] => len_through(rest, &[";", "}"]),
                ["pub", "(", ..] => len_through(rest, &[")"]),
                ["mod", child, ";", ..] => {
                    self.read_file([&name[..], &[child]].concat());
                    3
                }
                ["mod", child, "{", ..] => {
                    let len = len_through(rest, &["}"]);
                    self.read([&name[..], &[child]].concat(), file, &rest[3..len - 1]);
                    len
                }
                ["use", next, ..] if next != "<" => {
                    let len = len_through(rest, &[";"]);
                    let bound = flatten(&rest[1..len]);
                    module.mentioned.extend(bound.iter().map(|(_, path)| path.clone()));
                    if depth == 0 && matches!(code[..at], [.., "pub" | ")"]) {
                        module.exported.extend(bound.clone());
                    }
                    if depth == 0 {
                        module.bound.extend(bound);
                    }
                    len
                }
                [keyword, item, ..] if DEFINING.contains(&keyword) && depth == 0 => {
                    module.defined.insert(item);
                    1
                }
                // The name of a method or field, or the rest of a path that starts with `<T>`.
                ["fn", word, ..] if word.starts_with(is_in_word) => 2,
                [".", word, next, ..] if word.starts_with(is_in_word) && next != "::" => 2,
                ["::", word, ..] if word.starts_with(is_in_word) => 2,
                [word, ..] if word.starts_with(is_in_word) => module.mention(rest),
                _ => {
                    depth += i32::from(rest[0] == "{") - i32::from(rest[0] == "}");
                    1
                }
            };
        }

        self.modules.insert(name, module);
    }

    /// Adds the module `name` from its file. A module with a `#[path]` is not found, and is left out.
    fn read_file(&mut self, name: Path<'a>) {
        let stem = format!("{}/{}", self.directory, name.join("/"));
        let files = [format!("{stem}.rs"), format!("{stem}/mod.rs")];
        if let Some((file, text)) = files.iter().find_map(|file| self.sources.get_key_value(file)) {
            self.read(name, file, &tokens(text));
        }
    }

    /// Returns the route of `path`, which stands in `scope`, or `None` if it starts outside the crate.
    ///
    /// `open` has the names that are being looked up, so that globs which include each other end.
    fn resolve(&self, scope: &[&'a str], path: &[&'a str], open: &mut Vec<Path<'a>>) -> Option<Route<'a>> {
        let mut route = vec![scope.to_vec()];
        for segment in path {
            let reached = route.last()?.clone();
            match *segment {
                _ if !self.modules.contains_key(&reached) => break,
                "crate" => route.push(Path::new()),
                "super" => route.push(reached.split_last()?.1.to_vec()),
                "self" => {}
                name => match self.look_up(&reached, name, scope, open) {
                    Some(further) => route.extend(further),
                    None if route.len() == 1 => return None,
                    // A macro defines the item, or another crate does.
                    None => route.push([&reached[..], &[name]].concat()),
                },
            }
        }
        Some(route)
    }

    /// Returns the route to what `name` means in `scope`, for the module `user`.
    fn look_up(
        &self,
        scope: &[&'a str],
        name: &'a str,
        user: &[&'a str],
        open: &mut Vec<Path<'a>>,
    ) -> Option<Route<'a>> {
        let module = self.modules.get(scope)?;
        let own = [scope, &[name]].concat();
        if self.modules.contains_key(&own) || module.defined.contains(name) {
            return Some(vec![own]);
        }
        if open.contains(&own) {
            return None;
        }

        let visible = if user.starts_with(scope) { &module.bound } else { &module.exported };
        open.push(own.clone());
        let route = match visible.iter().find(|(bound, _)| *bound == name) {
            Some((_, path)) => Some(self.resolve(scope, path, open).unwrap_or_else(|| vec![own])),
            None => visible.iter().filter(|(bound, _)| *bound == "*").find_map(|(_, path)| {
                let mut route = self.resolve(scope, path, open)?;
                route.extend(self.look_up(route.last()?, name, scope, open)?);
                Some(route)
            }),
        };
        open.pop();
        route
    }

    fn imports(&self) -> Imports<'a> {
        let mut imports = Imports::new();
        for (name, module) in &self.modules {
            for path in &module.mentioned {
                let route = self.resolve(name, path, &mut Vec::new()).unwrap_or_default();
                // From here on, the route is an import of the module that it has entered.
                let is_other = |stop: &&Path<'_>| !name.starts_with(stop) && self.modules.contains_key(*stop);
                let Some(other) = route.iter().find(is_other) else { continue };
                let Some(level) = name.iter().zip(other).position(|(ours, theirs)| ours != theirs) else {
                    continue;
                };

                let item = route.last().expect("the route has a stop").join("::");
                let files = imports.entry((name[..=level].to_vec(), other[..=level].to_vec())).or_default();
                files.entry(module.file).or_default().insert(item);
            }
        }
        imports
    }
}

/// Returns the modules that `start` imports, directly or through others.
fn reachable<'a, 'b>(imports: &'b Imports<'a>, start: &'b Path<'a>) -> BTreeSet<&'b Path<'a>> {
    let mut reached = BTreeSet::new();
    let mut pending = vec![start];
    while let Some(module) = pending.pop() {
        for (from, to) in imports.keys() {
            if from == module && reached.insert(to) {
                pending.push(to);
            }
        }
    }
    reached
}

/// Describes each circle in the crate whose root file is `root`. Circles that share a module count as one.
pub(crate) fn circles(sources: &Sources, root: &str) -> Vec<String> {
    let (directory, _) = root.rsplit_once('/').expect("the root file is in a directory");
    let mut read = Crate { sources, directory, modules: BTreeMap::new() };
    read.read(Path::new(), root, &tokens(&sources[root]));
    let imports = read.imports();

    let reach: BTreeMap<_, _> = read.modules.keys().map(|name| (name, reachable(&imports, name))).collect();
    let mut circles = BTreeSet::new();
    for (module, reached) in &reach {
        let members: Vec<_> = reached.iter().copied().filter(|other| reach[other].contains(module)).collect();
        if !members.is_empty() {
            circles.insert(members);
        }
    }

    circles.iter().map(|members| describe(members, &imports)).collect()
}

fn describe(members: &[&Path<'_>], imports: &Imports<'_>) -> String {
    let names: Vec<String> = members.iter().map(|member| member.join("::")).collect();
    let mut lines = vec![format!("a circle of {}:", names.join(", "))];
    for ((from, to), files) in imports {
        if !members.contains(&from) || !members.contains(&to) {
            continue;
        }

        lines.push(format!("  {} -> {}", from.join("::"), to.join("::")));
        for (file, items) in files {
            let items: Vec<&str> = items.iter().map(String::as_str).collect();
            lines.push(format!("    {file}: {}", items.join(", ")));
        }
    }
    lines.join("\n")
}

#[test]
#[ignore = "slow"]
fn sibling_modules_do_not_import_each_other_in_circles() {
    let sources: Sources = crate::tidy::texts(&[".rs"]).into_iter().collect();
    let is_root = |path: &&String| path.ends_with("src/lib.rs") || path.ends_with("src/main.rs");
    let roots: Vec<&String> = sources.keys().filter(is_root).collect();
    assert!(roots.len() > 10, "too few crates are found");

    let found: Vec<String> = roots.iter().flat_map(|root| circles(&sources, root)).collect();
    let advice = "move what the modules share, or nest a module in the one that it serves";
    assert!(found.is_empty(), "{advice}:\n{}", found.join("\n"));
}

#[cfg(test)]
mod tests {
    use super::*;

    fn circles_in(code: &str) -> Vec<String> {
        circles(&Sources::from([("src/lib.rs".into(), code.into())]), "src/lib.rs")
    }

    /// Returns whether this code in `b` closes a circle with `a`, which imports `b`.
    fn closes_a_circle(code: &str) -> bool {
        let a = "mod a { use crate::b; pub struct A; pub struct Globbed; pub mod deep { pub fn f() {} } }";
        let root = "pub use a::{A as Renamed, deep}; pub use a::*; pub struct Own;";
        !circles_in(&format!("{root} {a} mod b {{ {code} }}")).is_empty()
    }

    #[test]
    fn a_circle_is_reported_with_the_file_and_the_item_of_each_import() {
        let files = [
            ("src/lib.rs", "mod a; mod b; mod c; mod outside;"),
            ("src/a.rs", "use crate::b::B; pub struct A;"),
            ("src/b/mod.rs", "mod inner; pub struct B;"),
            ("src/b/inner.rs", "fn f() { crate::c::g() }"),
            ("src/c.rs", "use super::a::A; pub fn g() {}"),
            ("src/outside.rs", "use crate::a::A;"),
        ];
        let sources = files.map(|(path, text)| (path.into(), text.into())).into();
        let expected = [
            "a circle of a, b, c:",
            "  a -> b",
            "    src/a.rs: b::B",
            "  b -> c",
            "    src/b/inner.rs: c::g",
            "  c -> a",
            "    src/c.rs: a::A",
        ];
        assert_eq!(circles(&sources, "src/lib.rs"), [expected.join("\n")]);
    }

    #[test]
    fn every_way_to_name_a_sibling_counts() {
        for code in [
            "use crate::{Own, a::{self, deep::f}};",
            "use super::a::*;",
            "use crate::Renamed;",
            "use crate::Globbed;",
            "use super::*; fn g(_: Renamed) {}",
            "fn g<'x>(_: &'x str) { let _ = ('\"', crate::deep::f()); }",
            "fn g() { use crate::a::A; }",
            "mod inner { type T = super::super::a::A; }",
            "#[cfg(test)] mod tests; use crate::a::A;",
        ] {
            assert!(closes_a_circle(code), "{code}");
        }
    }

    #[test]
    fn comments_strings_tests_and_the_items_of_the_parent_do_not_count() {
        for code in [
            "// crate::a::A\n /* crate::a::A */",
            r#"const S: &str = "\" crate::a::A";"#,
            r##"const S: &str = r#"" crate::a::A"#;"##,
            "#[cfg(test)] mod tests { use crate::a::A; }",
            "#[cfg(all(test, unix))] mod tests { use crate::a::A; }",
            "#[cfg(doc)] use crate::a::A;",
            "use crate::Own;",
            "use super::*; fn g(a: Own) { a.deep(); }",
            "use other::a::A;",
        ] {
            assert!(!closes_a_circle(code), "{code}");
        }
    }

    #[test]
    fn a_parent_and_its_children_may_import_each_other() {
        let code = "mod a { use x::X; pub struct A; mod x { use crate::a::A; pub struct X; } }";
        assert_eq!(circles_in(code), [""; 0]);
    }

    #[test]
    fn a_circle_below_the_root_is_found() {
        let code = "mod a { use x::X; mod x { use super::y; pub struct X; } mod y { use super::X; } }";
        assert!(circles_in(code)[0].starts_with("a circle of a::x, a::y:"));
    }

    #[test]
    fn a_glob_does_not_pass_on_private_imports() {
        let code = "pub use a::*; made!(Made); mod a { use crate::{Made, b}; } mod b { use crate::Made; }";
        assert_eq!(circles_in(code), [""; 0]);
    }
}
