//! `seaworthy manual`: prints a page of the manual.

use crate::bundle::{Bundle, Page};
use crate::edition::quoted_program;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_record::text::diagnostics::{did_you_mean, is_within_one_typo};
use seaworthy_record::text::escaped;

/// Returns the name of the page that a name or a link, such as `docs/servers.md#the-client`, leads to.
fn page_name(link: &str) -> &str {
    let file = link.split_once('#').map_or(link, |(file, _)| file);
    file.trim_start_matches("../").trim_start_matches("docs/").trim_end_matches(".md")
}

fn text_of<'a>(pages: &'a [Page], page: &str) -> Option<&'a str> {
    pages.iter().find(|(name, _)| name == page).map(|(_, text)| text.as_ref())
}

/// Returns a help line if `wanted` is a mistyped name. Pages on different topics have similar names, so only
/// one typing error counts.
fn suggestion<'a>(wanted: &str, names: impl Iterator<Item = &'a str>) -> String {
    let wanted = wanted.to_lowercase();
    did_you_mean(&wanted, names.filter(|name| is_within_one_typo(&wanted, &name.to_lowercase())))
}

/// Lists the pages in the order and the groups of the book.
fn print_index(pages: &[Page], output: &mut Output) -> std::io::Result<()> {
    for line in text_of(pages, "SUMMARY").unwrap_or_default().lines() {
        let link = line.strip_prefix("- [").and_then(|link| link.strip_suffix(".md)")?.split_once("]("));
        if let Some((title, name)) = link {
            output.line(&format!("{name:<30} {title}"))?;
        } else if let Some(group) = line.strip_prefix("# ").filter(|group| *group != "Summary") {
            output.line(&format!("\n{group}:"))?;
        }
    }
    output.next(&format!("{} manual tutorial", quoted_program()))
}

/// Prints a page of the manual, or its index.
pub(crate) fn manual(page: Option<&str>, output: &mut Output) -> Result<Exit, Failure> {
    let pages = Bundle::installed().pages()?;
    let Some(page) = page else {
        print_index(&pages, output)?;
        return Ok(Exit::Clean);
    };

    let wanted = page_name(page);
    let Some(text) = text_of(&pages, wanted) else {
        let similar = suggestion(wanted, pages.iter().map(|(name, _)| name.as_str()));
        let index = format!("`{} manual` lists the pages", quoted_program());
        let message = format!("the manual has no page `{}`{similar}\n{index}", escaped(page));
        return Err(Failure::new(Exit::Usage, message));
    };

    let parent = "../".repeat(wanted.matches('/').count());
    let link = |text: String, (name, _): &Page| {
        let command = format!("](seaworthy manual {name}");
        text.replace(&format!("]({parent}{name}.md"), &command)
    };
    output.raw(pages.iter().fold(text.to_string(), link).as_bytes())?;
    Ok(Exit::Clean)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_link_leads_to_its_page() {
        for link in ["page", "page#section", "../page.md#section", "docs/page.md"] {
            assert_eq!(page_name(link), "page", "{link}");
        }
    }

    #[test]
    fn only_a_mistyped_name_gets_a_suggestion() {
        let suggested = |wanted: &str| suggestion(wanted, ["README", "server-checks"].into_iter());
        assert_eq!(suggested("server-check"), "\ndid you mean `server-checks`?");
        assert_eq!(suggested("readme"), "\ndid you mean `README`?");
        assert_eq!(suggested("server-tests"), "");
        assert_eq!(suggested("server-events"), "");
    }
}
