//! Turns the symbol of a function into its path, without types and closures, as a user would write it.

use gimli::{DW_LANG_C_plus_plus, DW_LANG_Rust};

/// The most characters of a name. A scenario cannot have a much longer one.
const LENGTH_MAX: usize = 200;

/// The language that has mangled a symbol.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Language {
    Rust,
    Cpp,
    /// None has.
    C,
}

/// The name of a function, such as `store::Store::apply`.
#[derive(Debug)]
pub(crate) struct Name {
    pub(crate) language: Language,
    pub(crate) path: String,
}

impl Name {
    pub(crate) fn of_symbol(symbol: &str) -> Self {
        let (language, path) = if let Some(name) = addr2line::demangle(symbol, DW_LANG_Rust) {
            (Language::Rust, rust_path(&name))
        } else if let Some(name) = demangle_cpp(symbol) {
            (Language::Cpp, cpp_path(&name))
        } else {
            // A compiler names its copies of a function like `apply.part.0`.
            (Language::C, symbol.split(['.', '<', '@']).next().unwrap_or_default().to_string())
        };

        let parts: Vec<&str> = path.split("::").filter(|part| !part.is_empty()).collect();
        let path = if parts.is_empty() { symbol.into() } else { parts.join("::") };
        let path: String = path.chars().take(LENGTH_MAX).collect();
        Self { language, path: path.trim_end_matches(':').into() }
    }

    /// Returns its crate or its outermost namespace.
    pub(crate) fn root(&self) -> &str {
        self.path.split("::").next().unwrap_or_default()
    }
}

fn demangle_cpp(symbol: &str) -> Option<String> {
    // A name such as `f` would be read as a type.
    if symbol.starts_with("_Z") { addr2line::demangle(symbol, DW_LANG_C_plus_plus) } else { None }
}

/// Removes all brackets with their contents. A bracket that closes without having opened stays.
fn without_brackets(name: &str) -> String {
    let mut depth = 0_u32;
    let mut outside = String::new();
    for letter in name.replace("->", "").chars() {
        match letter {
            '<' | '(' | '[' | '{' => depth += 1,
            '>' | ')' | ']' | '}' if depth > 0 => depth -= 1,
            _ if depth == 0 => outside.push(letter),
            _ => {}
        }
    }
    outside
}

/// Turns `<a::Store<T> as b::Machine>::apply::{{closure}}` into `a::Store::apply::`.
fn rust_path(name: &str) -> String {
    let Some(qualified) = name.strip_prefix('<').map(without_brackets) else { return without_brackets(name) };
    let (owners, method) = qualified.split_once('>').unwrap_or((&qualified, ""));

    // A type such as `T` or `[u8]` says less than its trait.
    let owner = owners.split([' ', '&', '*']).find(|word| word.contains("::"));
    format!("{}{method}", owner.unwrap_or("core"))
}

/// Turns `void a::Store<int>::apply(int) const` into `a::Store::apply`.
fn cpp_path(name: &str) -> String {
    let mut name = without_brackets(name).replace(" const", "").replace(" volatile", "");

    // The sign of an operator may be a bracket, and its type may have several words.
    let is_word = |letter: char| letter.is_alphanumeric() || letter == '_';
    let mut ends = name.match_indices("operator").map(|(start, word)| (start, start + word.len()));
    if let Some((_, end)) =
        ends.find(|(start, end)| !name[..*start].ends_with(is_word) && !name[*end..].starts_with(is_word))
    {
        name.truncate(end);
    }
    name.rsplit(' ').find(|word| word.contains(is_word)).unwrap_or_default().to_string()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_symbol_becomes_a_path_without_hash_types_and_closures() {
        let cases = [
            ("f", "f"),
            ("apply.part.0", "apply"),
            (
                "_ZN5store5Store5apply28_$u7b$$u7b$closure$u7d$$u7d$17h0123456789abcdefE",
                "store::Store::apply",
            ),
            (
                "_ZN49_$LT$a..Store$LT$T$GT$$u20$as$u20$b..Machines$GT$5apply17h0123456789abcdefE",
                "a::Store::apply",
            ),
            ("_RNvNtCs1234_7mycrate3foo3bar", "mycrate::foo::bar"),
            ("_ZNK7rocksdb6DBImpl5WriteEi", "rocksdb::DBImpl::Write"),
            ("_ZN1a3getIiEEvT_", "a::get"),
            ("_ZN12_GLOBAL__N_14syncEv.cold", "sync"),
            ("_ZN1a1BlsEi", "a::B::operator"),
            ("_ZN1a12add_operatorEv", "a::add_operator"),
            ("<", "<"),
        ];
        for (symbol, path) in cases {
            assert_eq!(Name::of_symbol(symbol).path, path);
        }
        assert_eq!(rust_path("<&mut F as core::ops::FnOnce<fn() -> u8>>::call"), "core::ops::FnOnce::call");
    }
}
