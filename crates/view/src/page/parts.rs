//! The constant parts of the HTML report.
//!
//! `cargo xtask playground` reads this file too, because its policy allows only these scripts and styles.

/// The template around the data. Each `{{name}}` is replaced by the value of that name.
pub(crate) const TEMPLATE: &str = include_str!("page.html");
pub(crate) const STYLE: &str =
    concat!(include_str!("base.css"), include_str!("style.css"), include_str!("../history/style.css"));
/// The script of Copy buttons, which other pages have too.
pub(crate) const COPY: &str = include_str!("copy.js");
/// The script for the times of a history, which its own page has too.
pub(crate) const TIMES: &str = include_str!("times.js");
/// The parts of the script, in the order in which they need each other.
pub(crate) const SCRIPT: [&str; 27] = [
    include_str!("run.js"),
    include_str!("nodes.js"),
    include_str!("elements.js"),
    COPY,
    TIMES,
    include_str!("axis.js"),
    include_str!("labels.js"),
    include_str!("diagram.js"),
    include_str!("lanes.js"),
    include_str!("programs.js"),
    include_str!("arrows.js"),
    include_str!("calls.js"),
    include_str!("finding.js"),
    include_str!("explanation.js"),
    include_str!("marks.js"),
    include_str!("event.js"),
    include_str!("logs.js"),
    include_str!("overview.js"),
    include_str!("likelihood.js"),
    include_str!("load.js"),
    include_str!("play.js"),
    include_str!("cluster.js"),
    include_str!("captions.js"),
    include_str!("search.js"),
    include_str!("address.js"),
    include_str!("pointer.js"),
    include_str!("page.js"),
];
