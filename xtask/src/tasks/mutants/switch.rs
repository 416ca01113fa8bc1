//! Switches one mutant on. This file is no module of `xtask`: it becomes the module `mutant` of the library.
//!
//! `MUTANT=N` selects the mutant. With `MUTANT_LOG=FILE`, the library appends `N reached` to that file when
//! it first reaches a mutant, and `N differs` when the mutant would first decide differently.
#![allow(dead_code, reason = "a library may lack a kind of mutant")]

// The library may be `no_std`.
extern crate std;

use std::io::Write;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicU8, Ordering::Relaxed};

const NEW: u8 = 0;
const REACHED: u8 = 1;
/// The mutant is off, and there is nothing more to log.
const DONE: u8 = 2;

static STATES: [AtomicU8; super::MUTANTS] = [const { AtomicU8::new(NEW) }; super::MUTANTS];

struct Settings {
    active: Option<usize>,
    log: Option<std::fs::File>,
}

fn read_settings() -> Settings {
    let active = std::env::var("MUTANT").ok().map(|number| number.parse().expect("MUTANT is a number"));
    assert!(active < Some(super::MUTANTS), "MUTANT is less than {}", super::MUTANTS);

    let open = |path| std::fs::File::options().create(true).append(true).open(path);
    let log = std::env::var_os("MUTANT_LOG").map(|path| open(path).expect("MUTANT_LOG can be opened"));
    Settings { active, log }
}

#[cold]
fn visit(number: usize, differs: bool) -> bool {
    static SETTINGS: OnceLock<Settings> = OnceLock::new();
    let settings = SETTINGS.get_or_init(read_settings);
    if settings.active == Some(number) {
        return true;
    }

    let state = if differs || settings.log.is_none() { DONE } else { REACHED };
    let is_news = STATES[number].fetch_max(state, Relaxed) < state;
    if let (Some(mut log), true) = (settings.log.as_ref(), is_news) {
        let line = std::format!("{number} {}\n", if differs { "differs" } else { "reached" });
        log.write_all(line.as_bytes()).expect("MUTANT_LOG can be written");
    }
    false
}

#[inline(always)]
fn is_on(number: usize, differs: bool) -> bool {
    STATES[number].load(Relaxed) != DONE && visit(number, differs)
}

/// Returns whether a mutant is on that always makes a difference, such as a deleted statement.
#[inline(always)]
pub(crate) fn on(number: usize) -> bool {
    is_on(number, true)
}

#[inline(always)]
pub(crate) fn force(number: usize, forced: bool, value: bool) -> bool {
    if is_on(number, value != forced) { forced } else { value }
}

/// Chooses between the results of a comparison and of the one with the other boundary.
#[inline(always)]
pub(crate) fn boundary(number: usize, results: (bool, bool)) -> bool {
    force(number, results.1, results.0)
}

/// Returns whether `&&` or `||` needs its right side. The mutant swaps the two operators.
#[inline(always)]
pub(crate) fn needs_right(number: usize, is_and: bool, left: bool) -> bool {
    (left == is_and) != on(number)
}

#[inline(always)]
pub(crate) fn extreme<T: Ord>(number: usize, is_min: bool, left: T, right: T) -> T {
    if is_min != is_on(number, left != right) { left.min(right) } else { left.max(right) }
}
