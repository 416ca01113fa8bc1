//! What the project file says about a whole server, for the program that builds it.

use core::ops::Range;
use seaworthy_node::{Setting, TimeoutRange};
use sim_core::Span;

/// A `[node.NAME]` table with a `server`. `docs/servers.md` explains the keys.
#[derive(Clone, Debug, Default)]
#[non_exhaustive]
pub struct ServerTable {
    /// The name that the node declares.
    pub name: String,
    /// The name of the table, if it is `like` the one with that name.
    pub variant: Option<String>,
    /// The version, if the table has one.
    pub version: Option<String>,
    /// The main package: an import path, or a path from the directory of the client.
    pub package: String,
    /// The arguments, without the name of the program.
    pub arguments: Vec<Template>,
    /// The name and the value of each variable.
    pub environment: Vec<(String, Template)>,
    /// The path and the contents of each configuration file.
    pub files: Vec<(String, Template)>,
    /// The numbers of nodes that a search tries. The first is the usual one.
    pub sizes: Vec<u16>,
    /// What a search varies.
    pub settings: Vec<Setting>,
    /// The name and the description of each injected bug.
    pub bugs: Vec<(String, String)>,
    /// The interval of heartbeats.
    pub heartbeat_ns: u64,
    /// The shortest and the longest election timeout.
    pub election_timeout_ns: [u64; 2],
    /// The time between the first starts of two nodes.
    pub start_interval: Span,
}

impl ServerTable {
    /// Returns the interval of heartbeats in nanoseconds, and the election timeouts.
    #[must_use]
    pub const fn timing(&self) -> (u64, TimeoutRange) {
        let [min_ns, max_ns] = self.election_timeout_ns;
        (self.heartbeat_ns, TimeoutRange { min_ns, max_ns })
    }
}

/// A string of the project file that is filled in for each node.
#[derive(Clone, Debug, Default)]
pub struct Template {
    /// The value of the string.
    pub text: String,
    /// Its bytes in the file, with the quotes.
    pub span: Range<usize>,
}

impl Template {
    /// Returns where a part of the text is in the file. If the string has escapes, that is all of it.
    pub(crate) fn locate(&self, part: Option<Range<usize>>, file: &str) -> Range<usize> {
        let offset = file.get(self.span.clone()).and_then(|written| written.find(&self.text));
        match (part.filter(|part| self.text.get(part.clone()).is_some()), offset) {
            (Some(part), Some(offset)) => {
                let start = self.span.start + offset;
                start + part.start..start + part.end
            }
            _ => self.span.clone(),
        }
    }
}

/// Why a server cannot be a node. A text may have several lines, and need not be escaped.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub enum ServerError {
    /// A template is wrong.
    Template {
        /// The template.
        template: Template,
        /// The wrong bytes of its text, if they are known.
        part: Option<Range<usize>>,
        /// What is wrong.
        message: String,
    },
    /// The server or its client cannot be built or started.
    Build(String),
}
