//! The report on the functions of a native server.

use super::{CodeCoverage, Executed, Functions, Profile};
use core::cmp::Reverse;
use seaworthy_record::text::escaped;
use seaworthy_server::coverage::{FunctionCoverage, Inlining, SourceFunction};
use sim_core::order::sort_by_key;
use sim_core::small_map::SmallMap;
use std::fmt::Write;
use std::sync::Arc;

/// The most rows of the overview.
const ROWS_MAX: usize = 10;

/// The overview has a row for each file, unless the program has more folders than this.
const FOLDERS_MAX: usize = 20;

/// A part of the names of the files that protoc writes. They would fill the overview.
const GENERATED: &str = ".pb.";

const UNSEEN_COPIES: &str = "without debug information, a function that ran only where it is inlined \
                             counts as never called, or is missing";
const EMPTY_COPIES: &str = "inlined calls count too, unless the compiler has left no instruction of them";

impl CodeCoverage {
    /// Sets the functions of a native server. Only the first call counts.
    pub(crate) fn declare_functions(&self, functions: Arc<FunctionCoverage>) {
        self.functions.get_or_init(|| Box::new(functions));
    }
}

impl Functions for Arc<FunctionCoverage> {
    fn profile(&self) -> Profile<'_> {
        Box::new(FunctionProfile::new(self.snapshot()))
    }
}

/// The functions of a program in the order of their files and lines, each with whether it has run.
struct FunctionProfile<'a>(Vec<(&'a SourceFunction, bool)>);

/// The functions of a file or a folder.
#[derive(Clone, Copy, Default)]
struct Count {
    unreached: usize,
    all: usize,
}

/// Returns the file of a function, or else its module or type.
fn file_of(function: &SourceFunction) -> &str {
    match &function.source {
        Some((path, _)) => path,
        None => function.name.rsplit_once("::").map_or("(no file)", |(module, _)| module),
    }
}

/// Returns the folder of a function, which is its package in Go, or else its crate or namespace.
fn folder_of(function: &SourceFunction) -> &str {
    let file = file_of(function);
    file.rsplit_once('/').or_else(|| file.split_once("::")).map_or(file, |(folder, _)| folder)
}

impl<'a> FunctionProfile<'a> {
    fn new(mut functions: Vec<(&'a SourceFunction, bool)>) -> Self {
        sort_by_key(&mut functions, |&(function, _)| (&function.source, &function.name));
        Self(functions)
    }

    /// Says what inlining hides.
    fn inaccuracy(&self) -> &'static str {
        let lacks_lines = self.0.iter().any(|(function, _)| function.inlining == Inlining::Unknown);
        if lacks_lines { UNSEEN_COPIES } else { EMPTY_COPIES }
    }

    fn counts(&self, group_of: fn(&SourceFunction) -> &str) -> SmallMap<&'a str, Count> {
        let mut counts = SmallMap::<_, Count>::new();
        for (function, is_reached) in self.0.iter().filter(|(it, _)| !file_of(it).contains(GENERATED)) {
            let count = counts.get_or_default(group_of(function));
            count.all += 1;
            count.unreached += usize::from(!is_reached);
        }
        counts
    }
}

impl Executed for FunctionProfile<'_> {
    /// Returns a line for each function, with its state, its source and its name between tabs.
    fn text(&self) -> String {
        let mut text = format!("# {}\n# {}\n", self.summary(), self.inaccuracy());
        for (function, is_reached) in &self.0 {
            let state = match function.inlining {
                _ if *is_reached => "ran",
                Inlining::Absent => "never ran",
                Inlining::Seen => "never ran, inlined",
                Inlining::Unknown => "never called, may be inlined",
            };
            let source = match &function.source {
                Some((path, line)) => format!("{}:{line}", escaped(path)),
                None => "-".to_string(),
            };
            let _ = writeln!(text, "{state}\t{source}\t{}", escaped(&function.name));
        }
        text
    }

    fn summary(&self) -> String {
        let all = self.0.len();
        let reached = self.0.iter().filter(|(_, is_reached)| *is_reached).count();
        format!("the runs executed {reached} of {all} functions ({}%)", reached * 100 / all.max(1))
    }

    fn warning(&self) -> Option<&str> {
        Some(self.inaccuracy())
    }

    /// Returns lines about the files or folders with the most functions that have never run.
    fn overview(&self) -> Vec<String> {
        let folders = self.counts(folder_of);
        let counts = if folders.len() > FOLDERS_MAX { folders } else { self.counts(file_of) };
        let mut rows = Vec::from_iter(counts.into_iter().filter(|(_, count)| count.unreached > 0));
        sort_by_key(&mut rows, |(_, count)| Reverse(count.unreached));

        let mut lines = Vec::new();
        if !rows.is_empty() {
            let has_generated = self.0.iter().any(|(function, _)| file_of(function).contains(GENERATED));
            let omitted = if has_generated { ", apart from those that protoc has written" } else { "" };
            lines.push(format!("functions that never ran{omitted}:"));
        }
        for (name, Count { unreached, all }) in rows.iter().take(ROWS_MAX) {
            lines.push(format!("  {unreached:>5} of {all:>5} in {}", escaped(name)));
        }

        let others: usize = rows.iter().skip(ROWS_MAX).map(|(_, count)| count.unreached).sum();
        if others > 0 {
            lines.push(format!("  {others:>5} elsewhere"));
        }
        lines.push(self.inaccuracy().to_string());
        lines
    }

    fn unreached_functions(&self) -> SmallMap<&str, Vec<&str>> {
        let mut by_file = SmallMap::<_, Vec<_>>::new();
        for (function, _) in self.0.iter().filter(|(_, is_reached)| !is_reached) {
            by_file.get_or_default(file_of(function)).push(function.name.as_str());
        }
        by_file
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn function(path: String) -> SourceFunction {
        SourceFunction { name: "f\n\x1b".into(), source: Some((path, 1)), inlining: Inlining::Absent }
    }

    #[test]
    fn the_overview_of_a_large_program_has_its_worst_packages_and_the_file_has_all_functions() {
        let mut functions = Vec::from_iter((0..30).map(|package| function(format!("m/{package}/a.go"))));
        functions.extend(["m/7/b.go", "m/8/a.pb.go", "m/8/b.pb.go"].map(|path| function(path.into())));
        let profile = FunctionProfile::new(functions.iter().map(|function| (function, false)).collect());

        let overview = profile.overview();
        assert_eq!(overview[1].trim(), "2 of     2 in m/7");
        assert_eq!(overview[ROWS_MAX + 1].trim(), "20 elsewhere");
        assert_eq!(profile.text().lines().count(), 2 + functions.len());
        assert!(!profile.text().contains('\x1b'));
    }
}
