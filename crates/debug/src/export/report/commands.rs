//! Collects the commands that the machines of a run start, and lists each different one once.

use super::markdown::{Markdown, SECTION_MAX, code, lines_of};
use seaworthy_failure::report::Shell;
use seaworthy_failure::words::counted;
use seaworthy_record::text::time;
use sim_core::order::sort_by_key;
use sim_core::record::{Command, CommandKind};
use sim_core::{ProcessId, Stamp};

/// The most different commands that are kept.
const COMMANDS_MAX: usize = 256;

/// The most bytes that are shown of a configuration file, and the most start times of a command.
const FILE_MAX: usize = 8 << 10;
const TIMES_MAX: usize = 6;

/// The length from which a command gets a line for each option.
const ONE_LINE_MAX: usize = 110;

/// What a command starts with.
#[derive(PartialEq, Eq)]
pub(super) struct Launch {
    /// The node, or `None` for the clients.
    node: Option<ProcessId>,
    is_main: bool,
    /// What the command is for, in Markdown.
    purpose: String,
    pub(super) host: String,
    pub(super) version: String,
    words: Vec<String>,
    directory: Option<String>,
    environment: Vec<(String, String)>,
    files: Vec<(String, String)>,
}

impl Launch {
    /// Returns the command as lines for a shell.
    pub(super) fn script(&self) -> Vec<String> {
        let mut lines = Vec::from_iter(self.directory.iter().map(|path| format!("cd {}", quoted(path))));
        let words = Vec::from_iter(self.words.iter().map(|word| quoted(word)));
        let mut text = words.join(" ");
        if text.len() > ONE_LINE_MAX {
            let options = words.chunk_by(|_, next| !next.trim_start_matches('\'').starts_with('-'));
            text = Vec::from_iter(options.map(|option| option.join(" "))).join(" \\\n    ");
        }
        lines.extend(lines_of(&text));
        lines
    }
}

fn quoted(word: &str) -> String {
    Shell::Posix.quoted(word)
}

/// The commands of a run so far.
#[derive(Default)]
pub(crate) struct Commands {
    /// Each different command, with all its starts.
    all: Vec<(Launch, Vec<Stamp>)>,
    left_out: u64,
}

impl Commands {
    /// Notes that a node starts a command. Without a node, a client does.
    pub(crate) fn add(&mut self, stamp: Stamp, node: Option<ProcessId>, command: &Command<'_>) {
        let purpose = match command.kind {
            CommandKind::Main if node.is_none() => "the test client".to_string(),
            CommandKind::Main => "the server".to_string(),
            CommandKind::Preparation => "a command that prepares its empty disk".to_string(),
            CommandKind::Hook(name) => format!("a command for {}, in the server's environment,", code(name)),
        };
        let launch = Launch {
            node,
            is_main: command.kind == CommandKind::Main,
            purpose,
            host: command.host.into(),
            version: command.version.into(),
            words: command.words.to_vec(),
            directory: command.directory.map(String::from),
            environment: command.environment.to_vec(),
            files: command.files.to_vec(),
        };

        match self.all.iter().position(|(known, _)| *known == launch) {
            Some(index) => self.all[index].1.push(stamp),
            None if self.all.len() < COMMANDS_MAX => self.all.push((launch, vec![stamp])),
            None => self.left_out += 1,
        }
    }

    /// Returns the commands of a node, in the order of their first starts.
    pub(super) fn of(&self, node: ProcessId) -> impl Iterator<Item = &Launch> {
        self.all.iter().map(|(launch, _)| launch).filter(move |launch| launch.node == Some(node))
    }

    /// Returns the first start of a node's server after a record.
    pub(super) fn server_after(&self, node: ProcessId, record: u64) -> Option<&Launch> {
        let own = self.all.iter().filter(|(launch, _)| launch.is_main && launch.node == Some(node));
        let starts = own.flat_map(|(launch, starts)| starts.iter().map(move |start| (start.number, launch)));
        let first = starts.filter(|(start, _)| *start > record).min_by_key(|(start, _)| *start);
        first.map(|(_, launch)| launch)
    }

    /// Returns whether a path is a word of any command.
    pub(super) fn names(&self, path: &str) -> bool {
        self.all.iter().flat_map(|(launch, _)| &launch.words).any(|word| word == path)
    }

    pub(super) fn write(&self, out: &mut Markdown) {
        if self.all.is_empty() {
            return;
        }
        out.section("Commands and configuration", 2 * SECTION_MAX);
        out.paragraph(
            "The paths are those on the simulated machines. An environment or a set of configuration files \
             is listed only where it differs from that of the command above.",
        );
        if self.left_out > 0 {
            out.paragraph(&format!("This list leaves out {}.", counted(self.left_out, "later command")));
        }

        let mut sorted = Vec::from_iter(&self.all);
        sort_by_key(&mut sorted, |(launch, _)| launch.node);
        let mut above: Option<&Launch> = None;
        for (launch, starts) in sorted {
            let machine = match launch.node {
                Some(node) => format!("**Node {node}** ({})", code(&launch.host)),
                None => "**Each client**".to_string(),
            };
            out.block(
                &format!("{machine} starts {} at {}:", launch.purpose, times(starts)),
                &launch.script(),
            );

            // A hook has neither an environment nor files of its own.
            if launch.is_main || !launch.environment.is_empty() {
                write_configuration(launch, above, out);
                above = Some(launch);
            }
        }
    }
}

fn times(starts: &[Stamp]) -> String {
    let mut times = Vec::from_iter(starts.iter().map(|start| time(start.at.nanos())));
    times.dedup();
    if times.len() <= TIMES_MAX {
        return times.join(", ");
    }
    format!("{} and {}", times[..TIMES_MAX].join(", "), counted(times.len() - TIMES_MAX, "later time"))
}

/// Writes the environment and the files of a command, where they differ from those of the command above.
fn write_configuration(launch: &Launch, above: Option<&Launch>, out: &mut Markdown) {
    if above.is_none_or(|above| above.environment != launch.environment) {
        let variables = launch.environment.iter().map(|(name, value)| format!("{name}={}", quoted(value)));
        out.short_block("Its environment:", &Vec::from_iter(variables), FILE_MAX);
        if launch.environment.is_empty() {
            out.paragraph("The test sets no environment variables for it.");
        }
    }

    let earlier = above.map(|above| above.files.as_slice()).unwrap_or_default();
    if earlier == launch.files.as_slice() {
        return;
    }
    if launch.files.is_empty() {
        out.paragraph("It has no configuration files.");
    }
    for file in &launch.files {
        let (path, text) = file;
        let name = format!("Its file {}", code(path));
        if text.is_empty() {
            out.paragraph(&format!("{name} is empty."));
        } else if earlier.contains(file) {
            out.paragraph(&format!("{name} is the same as above."));
        } else {
            out.short_block(&format!("{name}:"), &lines_of(text), FILE_MAX);
        }
    }
}
