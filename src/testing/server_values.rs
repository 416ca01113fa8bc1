//! Turns the arguments of a server's builders into the values of its configuration.
//!
//! Each value has the place of the test's call, so every function on the way to it needs `#[track_caller]`.

use seaworthy_scenario::project::forms::Entries;
use seaworthy_scenario::project::keys::{Folders, Words};
use seaworthy_scenario::project::place::{List, Located, Place, Text};
use seaworthy_scenario::project::scalars::Panics;
use std::path::Path;

/// Returns the value of a key that the caller sets.
#[track_caller]
pub(super) fn set<T>(value: T) -> Option<Located<T>> {
    Some(Place::caller().holding(value))
}

#[track_caller]
pub(super) fn list<T>(values: impl IntoIterator<Item = T>) -> List<T> {
    let place = Place::caller();
    values.into_iter().map(|value| place.holding(value)).collect()
}

#[track_caller]
pub(super) fn strings(texts: impl IntoIterator<Item = impl AsRef<str>>) -> List<String> {
    list(texts.into_iter().map(|text| text.as_ref().to_string()))
}

#[track_caller]
pub(super) fn entry<T>(name: &str, value: T) -> (Text, Located<T>) {
    let place = Place::caller();
    (place.holding(name.to_string()), place.holding(value))
}

/// Adds an entry to a key, which need not be set yet.
#[track_caller]
pub(super) fn add_entry<T>(key: &mut Option<Located<Entries<T>>>, name: &str, value: T) {
    let place = Place::caller();
    let entries = key.get_or_insert_with(|| place.holding(Entries(Vec::new())));
    entries.value.0.push(entry(name, value));
}

#[track_caller]
pub(super) fn named_strings<'a>(pairs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Entries<String> {
    let mut entries = Vec::new();
    for (name, text) in pairs {
        entries.push(entry(name, text.to_string()));
    }
    Entries(entries)
}

#[track_caller]
pub(super) fn command_list<'a>(
    commands: impl IntoIterator<Item = impl IntoIterator<Item = &'a str>>,
) -> List<Words> {
    let mut all = Vec::new();
    for words in commands {
        all.push(Words(strings(words)));
    }
    list(all)
}

#[track_caller]
pub(super) fn real_folders(paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Folders {
    Folders::Real(list(paths.into_iter().map(path_text)))
}

pub(super) fn path_text(path: impl AsRef<Path>) -> String {
    path.as_ref().to_string_lossy().into_owned()
}

pub(super) const fn panics(fails: bool) -> Panics {
    if fails { Panics::Fail } else { Panics::Warn }
}
