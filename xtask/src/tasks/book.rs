//! Builds the manual with mdBook, and checks the links of the result.

use crate::builds;
use crate::job::{Job, files, output, read};
use crate::tools;
use anyhow::{Context, Result, ensure};
use serde_json::Value;

/// The argument with which mdBook runs [`preprocess`]; see `book.toml`.
pub(crate) const PREPROCESSOR: &str = "book-links";

pub(crate) fn run(job: &Job) -> Result<()> {
    let directory = builds::target().join("book");
    let printed = job.run(job.command(tools::conda(job, "mdbook")?, "build --dest-dir").arg(&directory))?;
    ensure!(!printed.contains("WARN"), "mdBook has warnings");

    let is_index = |file: &&std::path::PathBuf| file.to_string_lossy().contains("searchindex");
    let index = read(files(&directory, ".js")?.iter().find(is_index).context("there is no search index")?)?;
    ensure!(index.contains("glossary.html"), "the search does not cover the glossary");

    // The page for missing files has links from the root of a server.
    let mut pages = files(&directory, ".html")?;
    pages.retain(|page| !page.ends_with("404.html"));
    let lychee = tools::conda(job, "lychee")?;
    output(
        job.command(lychee, "--offline --include-fragments --no-progress --output /dev/stderr").args(&pages),
    )?;
    job.say(format!("{}: {} pages", directory.join("index.html").display(), pages.len()));
    Ok(())
}

/// Reads a book from mdBook, and writes it back without the links that leave the manual.
pub(crate) fn preprocess() -> Result<()> {
    let (_context, mut book): (Value, Value) = serde_json::from_reader(std::io::stdin().lock())?;
    change_chapters(&mut book);
    Ok(serde_json::to_writer(std::io::stdout().lock(), &book)?)
}

fn change_chapters(value: &mut Value) {
    if let (Some(path), Some(content)) = (value["path"].as_str(), value["content"].as_str()) {
        value["content"] = without_outside_links(content, path.matches('/').count()).into();
    }
    match value {
        Value::Object(fields) => fields.values_mut().for_each(change_chapters),
        Value::Array(items) => items.iter_mut().for_each(change_chapters),
        _ => {}
    }
}

/// Replaces each link to another file of the repository by its text and the path of that file. The page is
/// `depth` directories below the manual.
fn without_outside_links(page: &str, depth: usize) -> String {
    let start = format!("]({}", "../".repeat(depth + 1));
    let mut parts = page.split(&start);
    let mut changed = parts.next().unwrap_or_default().to_string();

    for part in parts {
        let (target, rest) = part.split_once(')').unwrap_or((part, ""));
        let path = target.split('#').next().unwrap_or(target);
        let label = changed.split_off(changed.rfind('[').unwrap_or(changed.len()));
        let label = label.trim_start_matches('[');
        changed += &if path.ends_with(label.trim_matches('`')) {
            format!("`{path}`{rest}")
        } else {
            format!("{label} (`{path}`){rest}")
        };
    }
    changed
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_links_that_leave_the_manual_become_paths() {
        let page = "[a](../go.md), [`sim.go`](../../go/sim.go) and [an example](../../examples/etcd#run).";
        let expected = "[a](../go.md), `go/sim.go` and an example (`examples/etcd`).";
        assert_eq!(without_outside_links(page, 1), expected);
    }
}
