//! `seaworthy manual`: prints a page of the manual.

use crate::cli::edition::program;
use crate::cli::input::embedded::PAGES;
use crate::cli::terminal::output::Output;
use crate::cli::{Exit, Failure};
use crate::report::quoted;
use crate::text::diagnostics::did_you_mean;
use crate::text::escaped;

/// Prints a page of the manual, or its index.
pub(crate) fn manual(page: Option<&str>, output: &mut Output) -> Result<Exit, Failure> {
    let pages = || PAGES.iter().filter(|(name, _)| *name != "README");
    let Some(page) = page else {
        for (name, text) in pages() {
            output.line(&format!(
                "{name:<30} {}",
                text.lines().next().unwrap_or_default().trim_start_matches("# ")
            ))?;
        }
        output.next(&format!("{} manual tutorial", quoted(&program())))?;
        return Ok(Exit::Clean);
    };

    // Pages link to each other by the names of their files.
    let wanted = page.split('#').next().unwrap_or(page).trim_start_matches("docs/").trim_end_matches(".md");
    let Some((_, text)) = PAGES.iter().find(|(name, _)| *name == wanted) else {
        let similar = did_you_mean(wanted, pages().map(|(name, _)| *name));
        return Err(Failure::new(
            Exit::Usage,
            format!("the manual has no page `{}`{similar}", escaped(page)),
        ));
    };

    let link = |text: String, (name, _): &(&str, _)| {
        text.replace(&format!("]({name}.md"), &format!("](seaworthy manual {name}"))
    };
    output.raw(PAGES.iter().fold((*text).to_string(), link).as_bytes())?;
    Ok(Exit::Clean)
}
