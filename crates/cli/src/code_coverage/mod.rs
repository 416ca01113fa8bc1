//! The code that a command's runs have executed: blocks in the Go engine, or functions in the native one.

#[cfg(feature = "servers")]
mod functions;

use serde::{Deserialize, Serialize};
use sim_core::small_map::SmallMap;
use std::collections::BTreeMap;
use std::fmt::Write;
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};

/// Statements that run one after the other, as `go tool cover` groups them.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct CodeBlock {
    /// The import path of its package, and the name of its file.
    pub file: String,
    /// The line and the column at which it begins.
    pub start: (u32, u32),
    /// The line and the column at which it ends.
    pub end: (u32, u32),
    /// The number of its statements.
    pub statements: u32,
    /// The name and the first line of the function around it.
    pub function: Option<(String, u32)>,
}

/// The functions of a native server. This erases the engine's type, which not every program has.
trait Functions: core::fmt::Debug + Send + Sync {
    /// Returns what has run so far.
    fn profile(&self) -> Profile<'_>;
}

/// Collects the code that runs. All threads share it.
#[derive(Debug, Default)]
pub struct CodeCoverage {
    blocks: OnceLock<Vec<(CodeBlock, AtomicBool)>>,
    functions: OnceLock<Box<dyn Functions>>,
}

impl CodeCoverage {
    /// Sets the blocks of the program. Only the first call counts.
    pub fn declare(&self, blocks: Vec<CodeBlock>) {
        self.blocks.get_or_init(|| blocks.into_iter().map(|block| (block, AtomicBool::new(false))).collect());
    }

    /// Notes that the block at this position has run.
    pub fn reach(&self, position: usize) {
        if let Some((_, is_reached)) = self.blocks.get().and_then(|blocks| blocks.get(position)) {
            is_reached.store(true, Ordering::Relaxed);
        }
    }

    /// Returns whether a program has declared its blocks or its functions.
    pub(crate) fn is_declared(&self) -> bool {
        self.blocks.get().is_some() || self.functions.get().is_some()
    }

    /// Returns what has run so far.
    pub(crate) fn profile(&self) -> Profile<'_> {
        if let Some(functions) = self.functions.get() {
            return functions.profile();
        }
        let blocks = self.blocks.get().into_iter().flatten();
        let blocks = blocks.map(|(block, is_reached)| (block, is_reached.load(Ordering::Relaxed)));
        Box::new(BlockProfile(blocks.collect()))
    }
}

/// What has run up to some moment.
pub(crate) type Profile<'a> = Box<dyn Executed + 'a>;

/// The report on the blocks or the functions that have run.
pub(crate) trait Executed {
    /// Returns the contents of its file.
    fn text(&self) -> String;

    /// Says how much has run.
    fn summary(&self) -> String;

    /// Returns the lines that follow the summary in a terminal.
    fn overview(&self) -> Vec<String> {
        Vec::new()
    }

    /// Says where it may be wrong.
    fn warning(&self) -> Option<&str> {
        None
    }

    /// Returns the functions that have never run, by file.
    fn unreached_functions(&self) -> SmallMap<&str, Vec<&str>>;
}

/// The blocks of a program, each with whether it has run.
struct BlockProfile<'a>(Vec<(&'a CodeBlock, bool)>);

impl Executed for BlockProfile<'_> {
    /// Returns the file that `go tool cover` reads.
    fn text(&self) -> String {
        let mut text = "mode: set\n".to_string();
        for (CodeBlock { file, start, end, statements, .. }, is_reached) in &self.0 {
            let range = format!("{}.{},{}.{}", start.0, start.1, end.0, end.1);
            let _ = writeln!(text, "{file}:{range} {statements} {}", u8::from(*is_reached));
        }
        text
    }

    /// Says how many statements have run.
    fn summary(&self) -> String {
        let statements = |(block, _): &(&CodeBlock, bool)| u64::from(block.statements);
        let all: u64 = self.0.iter().map(statements).sum();
        let reached: u64 = self.0.iter().filter(|(_, is_reached)| *is_reached).map(statements).sum();
        format!("the runs executed {reached} of {all} statements ({}%)", reached * 100 / all.max(1))
    }

    fn unreached_functions(&self) -> SmallMap<&str, Vec<&str>> {
        let mut functions = BTreeMap::new();
        for (block, is_reached) in &self.0 {
            if let Some((name, line)) = &block.function {
                *functions.entry((block.file.as_str(), *line, name.as_str())).or_insert(false) |= is_reached;
            }
        }

        let mut by_file = SmallMap::<_, Vec<_>>::new();
        for ((file, _, name), _) in functions.into_iter().filter(|(_, is_reached)| !is_reached) {
            by_file.get_or_default(file).push(name);
        }
        by_file
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_function_is_reached_by_any_of_its_blocks() {
        let block = |line, statements, function: Option<(&str, u32)>| CodeBlock {
            file: "m/a.go".into(),
            start: (line, 2),
            end: (line, 9),
            statements,
            function: function.map(|(name, line)| (name.to_string(), line)),
        };
        let coverage = CodeCoverage::default();
        let used = Some(("used", 2));
        coverage.declare(vec![
            block(1, 1, None),
            block(2, 1, used),
            block(3, 3, used),
            block(5, 4, Some(("f", 5))),
        ]);
        coverage.reach(2);
        coverage.reach(4);

        let profile = coverage.profile();
        assert_eq!(profile.summary(), "the runs executed 3 of 9 statements (33%)");
        assert_eq!(profile.unreached_functions(), SmallMap::from([("m/a.go", vec!["f"])]));
        assert!(
            profile
                .text()
                .starts_with("mode: set\nm/a.go:1.2,1.9 1 0\nm/a.go:2.2,2.9 1 0\nm/a.go:3.2,3.9 3 1\n")
        );
    }
}
