//! `seaworthy manual`: prints a page of the manual.

use crate::bundle::{Bundle, Page};
use crate::edition::quoted_program;
use crate::terminal::output::Output;
use crate::{Exit, Failure};
use seaworthy_record::text::diagnostics::did_you_mean;
use seaworthy_record::text::escaped;

/// Old page names, and the pages that replace them.
const MOVED: [(&str, &str); 48] = [
    ("aimed-search", "campaigns"),
    ("capsules", "fuzzing"),
    ("check-events", "formats"),
    ("check-history", "formats"),
    ("client-protocol", "clients"),
    ("clusters", "fuzzing"),
    ("comparison", "README"),
    ("contributing/courses", "labs"),
    ("contributing/harm", "contributing/design"),
    ("contributing/historic-bugs", "performance"),
    ("contributing/measurements", "performance"),
    ("contributing/mutation-testing", "contributing/design"),
    ("contributing/scoreboard", "contributing/design"),
    ("contributing/search", "contributing/design"),
    ("disks", "fault-model"),
    ("explore", "campaigns"),
    ("figure-8", "debugger"),
    ("gdb", "debugger"),
    ("go-files", "go"),
    ("go-network", "go"),
    ("go-reference", "library-reference"),
    ("go-system", "go"),
    ("go-time", "library-reference"),
    ("hashicorp", "go"),
    ("history-format", "formats"),
    ("how-it-works", "contributing/design"),
    ("idle-steps", "checks"),
    ("images", "server-setup"),
    ("judge", "formats"),
    ("network", "fault-model"),
    ("operations", "steps"),
    ("operator", "server-setup"),
    ("other-protocols", "test-reference"),
    ("other-rafts", "findings"),
    ("other-rafts/courses", "labs"),
    ("other-rafts/etcd", "findings"),
    ("other-rafts/hashicorp", "findings"),
    ("other-rafts/noraft-and-pysyncobj", "findings"),
    ("other-rafts/openraft", "findings"),
    ("other-rafts/raft-rs", "findings"),
    ("playground", "README"),
    ("queues", "clients"),
    ("report", "debugger"),
    ("roles", "server-setup"),
    ("scorecard", "campaigns"),
    ("server-assertions", "server-checks"),
    ("service", "steps"),
    ("views", "debugger"),
];

/// Sections that moved apart from the rest of their page: the old page, the old anchor, and the new page.
const MOVED_SECTIONS: [(&str, &str, &str); 39] = [
    ("campaigns", "file-format", "formats"),
    ("campaigns", "the-output-of-explain", "formats"),
    ("contributing/courses", "elibenraft", "library-reference"),
    ("contributing/design", "the-simulated-environment", "fault-model"),
    ("disks", "losses-in-reports", "server-checks"),
    ("go-reference", "an-ordered-journal", "fault-model"),
    ("go-reference", "checks-of-whole-servers", "server-checks"),
    ("go-reference", "clocks", "fault-model"),
    ("go-reference", "configuration-files", "fault-model"),
    ("go-reference", "crashes-and-exits", "server-checks"),
    ("go-reference", "faults", "fault-model"),
    ("go-reference", "faults-of-connections", "fault-model"),
    ("go-reference", "the-end-of-a-run", "server-checks"),
    ("go-reference", "the-model-of-the-store", "server-checks"),
    ("go-reference", "what-a-crash-keeps", "fault-model"),
    ("go-reference", "what-a-kill-keeps", "fault-model"),
    ("go-system", "limits", "library-reference"),
    ("go-system", "network", "library-reference"),
    ("go-system", "time-and-loops", "library-reference"),
    ("native", "no-verdict", "server-checks"),
    ("queues", "the-end-of-a-run", "server-checks"),
    ("queues", "what-is-checked", "server-checks"),
    ("server-reference", "declarations", "clients"),
    ("server-reference", "modules-of-a-python-client", "clients"),
    ("server-reference", "operations", "clients"),
    ("server-reference", "the-client", "clients"),
    ("server-reference", "your-own-client-library", "clients"),
    ("servers", "in-cargo-test", "server-tests"),
    ("servers", "invariants", "server-tests"),
    ("servers", "limits", "server-reference"),
    ("servers", "scenarios", "server-reference"),
    ("servers", "settings-and-bugs", "server-reference"),
    ("servers", "the-client", "clients"),
    ("servers", "the-go-engine", "server-reference"),
    ("servers", "the-table", "server-reference"),
    ("servers", "two-versions", "server-reference"),
    ("servers", "what-is-checked", "server-checks"),
    ("servers", "your-own-operations", "server-tests"),
    ("views", "records-in-traces", "formats"),
];

/// Returns the name of the page that a name or a link, such as `docs/servers.md#the-client`, leads to.
fn current_name(link: &str) -> &str {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let name = file.trim_start_matches("../").trim_start_matches("docs/").trim_end_matches(".md");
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
    use crate::bundle::tests::CHECKOUT;

    #[test]
    fn every_old_name_leads_to_a_page() {
        let pages = CHECKOUT.pages().unwrap();
        for (old, new) in MOVED {
            assert!(text_of(&pages, old).is_none() && text_of(&pages, new).is_some(), "{old}");
        }
        for (old, section, new) in MOVED_SECTIONS {
            let rest = current_name(old);
            assert!(text_of(&pages, rest).is_some() && text_of(&pages, new).is_some(), "{old}#{section}");
            assert_ne!(rest, new, "{old}#{section} needs no entry");
        }
    }

    /// Page names that users' scripts, comments and saved reports may contain. Never remove one.
    const PUBLISHED: &str = "\
        README SUMMARY aimed-search campaigns capsules check-events check-history checks ci \
        client-operations client-protocol comparison contributing/courses contributing/design \
        contributing/harm contributing/historic-bugs contributing/measurements \
        contributing/mutation-testing contributing/scoreboard contributing/search debugger disks explore \
        figure-8 findings fuzzing gdb glossary go go-reference go-system hashicorp images install labs \
        library-reference native network node-protocol operations operator other-protocols other-rafts \
        performance playground project-file queues roles rules scenario-reference scorecard \
        server-assertions server-checks server-reference server-tests servers service steps test-reference \
        testing-your-code tutorial views your-raft";

    #[test]
    fn every_published_name_leads_to_a_page() {
        let pages = CHECKOUT.pages().unwrap();
        for name in PUBLISHED.split_whitespace() {
            assert!(text_of(&pages, current_name(name)).is_some(), "add `{name}` to `MOVED`");
        }
    }

    #[test]
    fn an_anchor_leads_to_another_page_only_if_its_section_has_moved() {
        for (link, page) in [
            ("servers", "servers"),
            ("../steps.md#drills", "steps"),
            ("servers#fix-the-bug", "servers"),
            ("servers#the-client", "clients"),
            ("docs/go-reference.md#clocks", "fault-model"),
            ("go-system#files", "go"),
            ("go-system#limits", "library-reference"),
            ("judge#limits", "formats"),
        ] {
            assert_eq!(current_name(link), page, "{link}");
        }
    }
}
