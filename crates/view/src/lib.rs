//! Views of a Raft run: tables and sentences for a terminal, an HTML report, SVG pictures, timelines of
//! client calls, comparisons of two runs, and formats of other tools.
//!
//! Every view is a pure function of the records of a run. It gives the same result for a run that just ended
//! and for a trace from a file, of any Raft implementation. Views select records by `MarkKind`, `StepResult`
//! and `DeathKind`, never by their captions.
//!
//! ```
//! use seaworthy_runner::Run;
//! use seaworthy_scenario::Scenario;
//! use seaworthy_view::{mermaid, narrative};
//!
//! let text = r#"{ "name": "election", "nodes": 3, "steps": [{ "until": { "that": "single_leader" } }] }"#;
//! let scenario = Scenario::parse("election.json", text).expect("the scenario is valid");
//! let mut lines = Vec::new();
//! Run::new(&scenario).observer(&mut lines).run().expect("the scenario names no injected bug");
//! assert!(narrative(3, &lines, None).contains("becomes leader in term 1"));
//! assert!(mermaid(3, &lines, None, None).starts_with("sequenceDiagram"));
//! ```
//!
//! # Source files
//!
//! | path in `src/` | contents |
//! |---|---|
//! | `records/`, `past.rs`, `cluster.rs` | the records that a view shows, and the state before and among them |
//! | `keeper.rs` | keeps the records of a run, or the last ones of a long run |
//! | `commands.rs`, `cuts.rs`, `kills.rs`, `marks.rs` | recognize commands, network faults, kills and steps in records |
//! | `node_roles.rs` | the roles that a scenario gives to a server's nodes |
//! | `payloads.rs`, `message_texts.rs` | the bytes or the `Debug` text of messages; bytes as lines of text |
//! | `reader/` | how views read each of the two kinds of cluster |
//! | `selection/` | what each record is, and how much of it each view shows |
//! | `words/`, `program/` | records in words; the stalls, stacks and files of whole programs |
//! | `overview/`, `rows.rs`, `table_writer.rs` | the default view of a run; the table |
//! | `layout.rs`, `summary.rs`, `timeline.rs` | the columns of the table; a run in two lines; client calls in time |
//! | `narration/` | the explanation, for `explain` and the report |
//! | `page/`, `document.rs` | the HTML report, prepared in Rust and drawn by a script; plain pages |
//! | `svg/`, `logs/`, `history/`, `diff/` | pictures of events, logs and client calls; the comparison of two runs |
//! | `chrome/`, `mermaid.rs`, `shiviz.rs` | the formats of other viewers |
//! | `text.rs`, `json.rs` | counts and times as text; JSON that is safe to print |
//!
//! A new kind of record needs its class and levels in `selection/`, and its text in `words/`.

mod chrome;
mod cluster;
mod commands;
mod cuts;
pub mod diff;
mod document;
mod history;
mod json;
mod keeper;
mod kills;
mod layout;
mod logs;
mod marks;
mod mermaid;
mod message_texts;
mod narration;
mod node_roles;
mod overview;
mod page;
mod past;
mod payloads;
mod program;
mod reader;
mod records;
mod rows;
mod selection;
mod shiviz;
mod summary;
mod svg;
mod table_writer;
mod text;
mod timeline;
mod words;

#[cfg(test)]
mod tests;

pub use chrome::{ChromeWriter, chrome};
pub use cluster::{Cluster, Mark, Reach, Standing};
pub use document::{Content, Document};
pub use json::printable;
pub use keeper::{Keeper, Kept};
pub use mermaid::mermaid;
pub use narration::likelihood::{Moment, PointOfNoReturn, course, since};
pub use narration::{ExplainOptions, ExplainedEvent, Explanation, Narrator, narrative, sentence};
pub use page::state_of;
pub use page::{About, page, state};
pub use past::Past;
pub use payloads::{Payloads, dump};
pub use reader::{recognition, redirects};
pub use records::{Records, record_to_mark};
pub use shiviz::shiviz;
pub use svg::svg;
pub use table_writer::style_of;
pub use timeline::timeline;
pub use words::notes::configuration;
pub use words::timer_name;

use core::ops::RangeInclusive;
use seaworthy_record::record::Record;
use sim_core::{Stamp, VirtualTime};

/// The most lines of [`Detail::Essentials`], without the heading.
const ESSENTIAL_LINES: usize = 50;

/// The heading of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Heading {
    /// The name of the scenario.
    pub name: String,
    /// The verdict: `PASS`, `FAIL election_safety`, …
    pub verdict: String,
    /// Whether the run failed, which sets the colour of the verdict.
    pub failed: bool,
    /// The seed, as `0x…`.
    pub seed: String,
    /// The digest of the run.
    pub digest: String,
    /// When the run ended.
    pub ended: VirtualTime,
}

/// How much a table shows.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Default)]
pub enum Detail {
    /// A message and what it causes are one entry, quiet heartbeats are counted, and records that change
    /// nothing are left out.
    #[default]
    Folded,
    /// Every record is an entry.
    Full,
    /// The [overview](Records::overview): elections, faults and commits in at most 50 lines, however long the
    /// run is.
    Essentials,
}

/// Options of a table.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableOptions {
    /// The width of the terminal. No line is wider, except that a table has at least 32 columns.
    pub width: usize,
    /// Whether to use colours.
    pub color: bool,
    /// Whether to use only ASCII, for terminals and fonts without box-drawing characters.
    pub ascii: bool,
    /// How much to show.
    pub detail: Detail,
    /// Shows only records with these numbers. Roles and terms are those of the whole run.
    pub window: Option<RangeInclusive<u64>>,
    /// The number of the record to point at: see [`record_to_mark`].
    pub violation: Option<u64>,
}

/// Returns the records of a run with `nodes` nodes as a table. Processes beyond the nodes are clients.
#[must_use]
pub fn table(nodes: u16, lines: &[(Stamp, Record)], heading: &Heading, options: &TableOptions) -> String {
    Records::whole(nodes, lines).table(heading, options)
}

impl Records<'_> {
    /// See [`table`].
    #[must_use]
    pub fn table(self, heading: &Heading, options: &TableOptions) -> String {
        let options =
            &TableOptions { violation: options.violation.map(|at| self.showing(at)), ..options.clone() };
        let layout = layout::Layout::new(self, options);
        let mut pen = table_writer::Pen::new(layout, options, self);
        pen.heading(heading, self);
        if options.detail == Detail::Essentials {
            return pen.finish() + &self.overview(options, ESSENTIAL_LINES);
        }
        pen.top();
        let mut pen = rows::draw(self, options, pen);
        pen.bottom();
        pen.finish()
    }
}
