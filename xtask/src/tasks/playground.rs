//! Writes the playground: a single HTML page with the simulator, the example scenarios and everything else it
//! needs.
//!
//! Owns the assembly of the page. Its parts and the simulator that runs in it are in `crates/playground`.

// The HTML report of a run, which the playground shows.
#[path = "../../../crates/view/src/page/parts.rs"]
mod report;

use crate::builds;
use crate::job::{Job, files, read, root, write};
use anyhow::Result;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use flate2::Compression;
use flate2::write::GzEncoder;
use sha2::{Digest as _, Sha256};
use std::io::Write as _;

/// The parts of the page's script. Each uses only the parts before it.
const SCRIPT: [&str; 4] = ["packed.js", "library.js", "runner.js", "playground.js"];

pub(crate) fn run(job: &Job) -> Result<()> {
    let path = job.options.output.clone().unwrap_or_else(|| root().join("playground.html"));
    let page = page(job)?;
    write(&path, &page)?;
    job.say(format!("{}: {} KB. Open it in a browser.", path.display(), page.len() / 1000));
    Ok(())
}

pub(crate) fn page(job: &Job) -> Result<String> {
    let part = |name: &str| read(format!("crates/playground/page/{name}"));
    let module = packed(&std::fs::read(builds::wasm_module(job)?)?)?;
    let scenarios = packed(&serde_json::to_vec(&library()?)?)?;
    let style = [report::STYLE, &part("playground.css")?].concat();
    let worker = part("worker.js")?;
    let own: String = SCRIPT.into_iter().map(part).collect::<Result<_>>()?;
    let script = [report::COPY, &own].concat();

    let page = filled(&part("playground.html")?, |name| match name {
        "style" => style.clone(),
        "worker" => worker.clone(),
        "module" => module.clone(),
        "scenarios" => scenarios.clone(),
        "script" => script.clone(),
        // The hashes are filled in once everything else is in place.
        later => format!("{{{{{later}}}}}"),
    });

    // The policy also applies to the HTML reports that the page shows.
    let report = filled(report::TEMPLATE, |name| match name {
        "style" => report::STYLE.to_string(),
        "script" => report::SCRIPT.concat(),
        _ => String::new(),
    });
    let hashes = |tag| format!("{} {}", hash(&page, tag), hash(&report, tag));
    // Only the first occurrence is replaced: the policy comes first, and embedded text may contain the same
    // letters.
    Ok(page.replacen("{{scripts}}", &hashes("script"), 1).replacen("{{styles}}", &hashes("style"), 1))
}

/// Fills a template: replaces each `{{name}}` with `part(name)`.
fn filled(template: &str, part: impl Fn(&str) -> String) -> String {
    let mut pieces = template.split("{{");
    let mut text = pieces.next().unwrap_or_default().to_string();
    for piece in pieces {
        let (name, rest) = piece.split_once("}}").unwrap_or(("", piece));
        text.push_str(&part(name));
        text.push_str(rest);
    }
    text
}

/// Returns the hash of the page's last script or style, in the form that a content security policy uses.
fn hash(page: &str, tag: &str) -> String {
    let begin = format!("<{tag}>");
    let end = format!("</{tag}>");
    let text = page.rsplit(&begin).next().and_then(|rest| rest.split(&end).next()).unwrap_or_default();
    // Browsers normalize line endings before they hash.
    let text = text.replace("\r\n", "\n");
    format!("'sha256-{}'", BASE64_STANDARD.encode(Sha256::digest(text)))
}

/// Compresses bytes and encodes them as Base64.
fn packed(bytes: &[u8]) -> std::io::Result<String> {
    let mut packer = GzEncoder::new(Vec::new(), Compression::default());
    packer.write_all(bytes)?;
    Ok(BASE64_STANDARD.encode(packer.finish()?))
}

/// Returns the path and text of every example scenario, sorted by path.
fn library() -> Result<Vec<(String, String)>> {
    let directory = root().join("scenarios");
    let mut found = Vec::new();
    for path in files(&directory, ".json")? {
        let name = path.strip_prefix(&directory)?.to_string_lossy().replace('\\', "/");
        if !name.ends_with(".schema.json") {
            // Text boxes in browsers use these line endings.
            found.push((name, read(&path)?.replace("\r\n", "\n")));
        }
    }
    found.sort();
    Ok(found)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn parts_are_not_filled_again() {
        assert_eq!(filled("a}}{{x}}b{{y}}", |name| format!("{{{{{name}{name}}}}}")), "a}}{{xx}}b{{yy}}");
    }

    #[test]
    fn the_hash_is_that_of_the_last_element() {
        let empty = "'sha256-47DEQpj8HBSa+/TImW+5JCeuQeRkm5NMpJWZG3hSuFU='";
        assert_eq!(hash("<script>a</script><script></script>", "script"), empty);
    }
}
