//! `seaworthy manual`: prints a page of the manual.

use crate::bundle::{Bundle, Page};
use crate::edition::program;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_failure::report::quoted;
use seaworthy_text::diagnostics::did_you_mean;
use seaworthy_text::escaped;

/// Old names of pages, and the pages that have their text.
const MOVED: [(&str, &str); 15] = [
    ("clusters", "fuzzing"),
    ("go-files", "go-system"),
    ("go-network", "go-system"),
    ("go-time", "go-system"),
    ("history-format", "check-history"),
    ("how-it-works", "contributing/design"),
    ("idle-steps", "checks"),
    ("judge", "check-events"),
    ("other-rafts/courses", "contributing/courses"),
    ("other-rafts/etcd", "other-rafts"),
    ("other-rafts/hashicorp", "other-rafts"),
    ("other-rafts/noraft-and-pysyncobj", "other-rafts"),
    ("other-rafts/openraft", "other-rafts"),
    ("other-rafts/raft-rs", "other-rafts"),
    ("report", "views"),
];

fn text_of<'a>(pages: &'a [Page], page: &str) -> Option<&'a str> {
    pages.iter().find(|(name, _)| name == page).map(|(_, text)| text.as_ref())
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
    output.next(&format!("{} manual tutorial", quoted(&program())))
}

/// Prints a page of the manual, or its index.
pub(crate) fn manual(page: Option<&str>, output: &mut Output) -> Result<Exit, Failure> {
    let pages = Bundle::installed().pages()?;
    let Some(page) = page else {
        print_index(&pages, output)?;
        return Ok(Exit::Clean);
    };

    // Pages link to each other by the names of their files.
    let wanted = page.split('#').next().unwrap_or(page).trim_start_matches("docs/").trim_end_matches(".md");
    let wanted = MOVED.iter().find(|(old, _)| *old == wanted).map_or(wanted, |(_, new)| new);
    let Some(text) = text_of(&pages, wanted) else {
        let similar = did_you_mean(wanted, pages.iter().map(|(name, _)| name.as_str()));
        return Err(Failure::new(
            Exit::Usage,
            format!("the manual has no page `{}`{similar}", escaped(page)),
        ));
    };

    let link = |text: String, (name, _): &Page| {
        text.replace(&format!("]({name}.md"), &format!("](seaworthy manual {name}"))
    };
    output.raw(pages.iter().fold(text.to_string(), link).as_bytes())?;
    Ok(Exit::Clean)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bundle::tests::CHECKOUT;

    #[test]
    fn every_old_name_leads_to_a_page() {
        let pages = CHECKOUT.pages().unwrap();
        for (old, new) in MOVED {
            assert!(text_of(&pages, old).is_none() && text_of(&pages, new).is_some(), "{old}");
        }
    }
}
