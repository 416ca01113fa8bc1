//! Traces written by hand, and how the views show them.

mod clues;
mod explaining;
mod golden;
mod inert;
mod kept;
mod losses;
mod outcomes;
mod overview;
mod programs;
mod selection;
mod servers;
mod summary;
mod suspects;
pub(super) mod trace;
mod words;

use super::{Detail, Heading, TableOptions, table};
use sim_core::VirtualTime;
use trace::Trace;

fn options(width: usize) -> TableOptions {
    TableOptions { width, color: false, ascii: false, detail: Detail::Folded, window: None, violation: None }
}

fn heading() -> Heading {
    Heading {
        name: "story".to_string(),
        verdict: "PASS".to_string(),
        failed: false,
        seed: "0x2a".to_string(),
        digest: "00c0ffee".to_string(),
        ended: VirtualTime::from_nanos(900_000_000),
    }
}

fn draw(trace: &Trace, options: &TableOptions) -> String {
    table(trace.nodes, &trace.lines, &heading(), options)
}

/// The text without its escape sequences of colour.
fn stripped(text: &str) -> String {
    let mut out = String::new();
    let mut chars = text.chars();
    while let Some(c) = chars.next() {
        if c == '\u{1b}' {
            assert_eq!(chars.next(), Some('['), "only sequences of colour");
            let parameters: String = chars.by_ref().take_while(|c| *c != 'm').collect();
            assert!(parameters.chars().all(|c| c.is_ascii_digit() || c == ';'), "only sequences of colour");
        } else {
            out.push(c);
        }
    }
    out
}
