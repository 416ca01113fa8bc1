//! `seaworthy manual`: prints a page of the manual.

use crate::bundle::{Bundle, Page};
use crate::edition::quoted_program;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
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

/// Sections that have left a page which still exists: that page, the old anchor, and the page with the text.
const MOVED_SECTIONS: [(&str, &str, &str); 22] = [
    ("go-reference", "an-ordered-journal", "disks"),
    ("go-reference", "checks-of-whole-servers", "server-checks"),
    ("go-reference", "clocks", "network"),
    ("go-reference", "configuration-files", "disks"),
    ("go-reference", "crashes-and-exits", "server-checks"),
    ("go-reference", "faults", "disks"),
    ("go-reference", "faults-of-connections", "network"),
    ("go-reference", "the-end-of-a-run", "server-checks"),
    ("go-reference", "the-model-of-the-store", "server-checks"),
    ("go-reference", "what-a-crash-keeps", "disks"),
    ("go-reference", "what-a-kill-keeps", "disks"),
    ("servers", "in-cargo-test", "server-tests"),
    ("servers", "invariants", "server-tests"),
    ("servers", "limits", "server-reference"),
    ("servers", "scenarios", "server-reference"),
    ("servers", "settings-and-bugs", "server-reference"),
    ("servers", "the-client", "server-reference"),
    ("servers", "the-go-engine", "server-reference"),
    ("servers", "the-table", "server-reference"),
    ("servers", "two-versions", "server-reference"),
    ("servers", "what-is-checked", "server-checks"),
    ("servers", "your-own-operations", "server-tests"),
];

/// Returns the name of the page that a name or a link, such as `docs/servers.md#the-client`, leads to.
fn current_name(link: &str) -> &str {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let name = file.trim_start_matches("docs/").trim_end_matches(".md");
    for (old, section, new) in MOVED_SECTIONS {
        if old == name && section == anchor {
            return new;
        }
    }
    MOVED.into_iter().find(|(old, _)| *old == name).map_or(name, |(_, new)| new)
}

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
    output.next(&format!("{} manual tutorial", quoted_program()))
}

/// Prints a page of the manual, or its index.
pub(crate) fn manual(page: Option<&str>, output: &mut Output) -> Result<Exit, Failure> {
    let pages = Bundle::installed().pages()?;
    let Some(page) = page else {
        print_index(&pages, output)?;
        return Ok(Exit::Clean);
    };

    let wanted = current_name(page);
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
        for (old, section, new) in MOVED_SECTIONS {
            assert!(text_of(&pages, old).is_some() && text_of(&pages, new).is_some(), "{old}#{section}");
        }
    }

    #[test]
    fn an_anchor_leads_to_another_page_only_if_its_section_has_moved() {
        for (link, page) in [
            ("servers", "servers"),
            ("servers#fix-the-bug", "servers"),
            ("servers#the-client", "server-reference"),
            ("docs/go-reference.md#clocks", "network"),
            ("go-system#limits", "go-system"),
            ("judge#limits", "check-events"),
        ] {
            assert_eq!(current_name(link), page, "{link}");
        }
    }
}
