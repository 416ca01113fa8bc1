//! Makes a program report each block of the user's code when it first runs. `go tool cover` finds the blocks,
//! and keeps every statement in its line.

use super::linux::OwnFile;
use super::outline::{self, Outline};
use super::toolchain::{self, Busy};
use super::{Build, Package};
use seaworthy_cli::CodeBlock;
use seaworthy_cli::go_build::BuildError;
use std::path::{Path, PathBuf};

/// The variable in which the code of `go tool cover` counts.
const COUNTERS: &str = "seaworthyCounters";

/// The file that a counted package gets. Stacks leave out a file whose name begins like this.
const REPORTER: &str = "seaworthy_generated_counting.go";

/// Returns the code that reports the blocks of a package, whose first one has the number `first`.
fn reporter(package: &str, first: usize, count: usize) -> String {
    format!(
        "package {package}\n\
         //go:wasmimport seaworthy reach\n\
         func seaworthyReport(block uint32)\n\
         var seaworthyReached [{count}]bool\n\
         func seaworthyReach(block uint32) {{\n\
         if !seaworthyReached[block] {{ seaworthyReached[block] = true; seaworthyReport({first} + block) }}\n\
         }}\n"
    )
}

/// Splits the output of `go tool cover` into the code and the blocks of its table. The code reports them
/// with the numbers from `first` on.
fn split(output: &str, file: &str, first: usize) -> Option<(String, Vec<CodeBlock>)> {
    // The first line gives the file the absolute path of its copy.
    let output =
        output.strip_prefix("//line ").map_or(Some(output), |rest| Some(rest.split_once('\n')?.1))?;
    let (code, table) = output.rsplit_once(&format!("\nvar {COUNTERS} = struct"))?;

    let number = |word: &str| match word.strip_prefix("0x") {
        Some(digits) => u32::from_str_radix(digits, 16).ok(),
        None => word.parse().ok(),
    };
    let row = |line: &str| line.split_once(", //")?.0.trim().split(", ").map(number).collect();
    let rows: Vec<Vec<u32>> = table.lines().filter_map(row).collect();
    let (positions, sizes) = rows.split_at(rows.len() / 2);

    let block = |(position, size): (&Vec<u32>, &Vec<u32>)| {
        let (&[first_line, last_line, columns], &[statements]) = (&position[..], &size[..]) else {
            return None;
        };
        let start = (first_line, columns & 0xffff);
        let end = (last_line, columns >> 16);
        Some(CodeBlock { file: file.into(), start, end, statements, function: None })
    };
    let blocks: Vec<CodeBlock> = positions.iter().zip(sizes).map(block).collect::<Option<_>>()?;

    let counter = format!("{COUNTERS}.Count[");
    let mut parts = code.split(&counter);
    let mut reporting = parts.next()?.to_string();
    for part in parts {
        let (index, rest) = part.split_once("] = 1")?;
        reporting += &format!("seaworthyReach({}){rest}", first + index.parse::<usize>().ok()?);
    }
    Some((reporting, blocks))
}

fn name_functions(blocks: &mut [CodeBlock], outline: &Outline) {
    for block in blocks {
        let mut around = outline.functions.iter().filter(|it| (it.first..=it.last).contains(&block.start.0));
        block.function = around.next_back().map(|function| (function.full_name(), function.first));
    }
}

impl Build<'_> {
    /// Returns whether the blocks of a package are counted.
    pub(super) fn counts(&self, package: &Package) -> bool {
        self.is_counted && self.has_raft(package)
    }

    /// Lets some files of a package in `directory` report their blocks, and adds those to the build's.
    pub(super) fn count(
        &mut self,
        package: &Package,
        directory: &Path,
        files: &[OwnFile],
        busy: Busy<'_>,
    ) -> Result<(), BuildError> {
        let files: Vec<_> = files.iter().filter(|file| file.name != "seaworthy.go").collect();
        if files.is_empty() {
            return Ok(());
        }

        let copies: Vec<PathBuf> = files.iter().map(|file| self.overlay.on_disk(&file.path)).collect();
        let outlines = outline::of(&copies, self.cache, busy)?;

        let first = self.blocks.len();
        for ((OwnFile { path, name }, copy), outline) in files.into_iter().zip(&copies).zip(&outlines) {
            let mut command = self.go.command(&["tool", "cover", "-mode=set", "-var", COUNTERS]);
            // The build reports an error in the file.
            let Ok(output) = toolchain::run(command.arg(copy), busy) else { continue };

            let file = format!("{}/{name}", package.import_path);
            let (code, mut blocks) = split(&output, &file, self.blocks.len() - first).ok_or_else(|| {
                BuildError::Toolchain(format!("`go tool cover` printed something unexpected for {file}"))
            })?;
            name_functions(&mut blocks, outline);
            self.blocks.append(&mut blocks);
            self.overlay.write(path, &code)?;
        }

        self.overlay
            .write(&directory.join(REPORTER), &reporter(&package.name, first, self.blocks.len() - first))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn counters_become_reports_and_their_table_becomes_blocks() {
        let output = "//line /a.go:1:1\npackage a\nfunc f() {seaworthyCounters.Count[0] = 1; g() }\n\n\
            var seaworthyCounters = struct {\n\tCount [1]uint32\n} {\n\tPos: [3 * 1]uint32{\n\
            \t\t2, 3, 0x11000a, // [0]\n\t},\n\tNumStmt: [1]uint16{\n\t\t4, // 0\n\t},\n}\n";
        let (code, blocks) = split(output, "m/a.go", 7).unwrap();

        assert_eq!(code, "package a\nfunc f() {seaworthyReach(7); g() }\n");
        let expected =
            CodeBlock { file: "m/a.go".into(), start: (2, 10), end: (3, 17), statements: 4, function: None };
        assert_eq!(blocks, [expected]);
        assert_eq!(split("package a\n", "m/a.go", 0), None);
    }
}
