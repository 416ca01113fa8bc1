//! The finding that a run has no verdict.
//!
//! It has the form of a violation, so that reports, capsules and accepted failures need no second form. It
//! is the only finding of its run and accuses no node, so reports [label](Violation::label) it by its rule.

use super::kind::without_numbers;
use super::{Facts, Hindrance, RuleId, Signature, Violation, file_names, quotes};

/// What the engines put before the last line that a program has printed.
const LAST_LINE: &str = "; its last line: ";

/// What they put before the code at which it has stopped.
const LOCATION: &str = " (at ";

/// The second part of the signature of a mistake in a server configuration.
const CONFIG: &str = "server_configuration";

/// The same for a change on the host.
const HOST: &str = "host";

impl Hindrance {
    /// Says why the run is no failure.
    #[must_use]
    pub const fn excuse(self) -> &'static str {
        match self {
            Self::Node => {
                "this may be a limit of Seaworthy or of this machine, so it does not count as a node failure"
            }
            Self::Client(_) => "this is a client error, so it does not count as a server failure",
            Self::Replay => "a run that cannot be repeated does not count as a server failure",
            Self::TrialLimit => {
                "the search has set this limit, so it does not count as a server failure; to let the trial \
                 run longer, replay it without its `+limit:N` and `--digest`"
            }
            Self::MessageFlood => {
                "this suggests a livelock, but does not prove one; to let the run go on, set `events_max` in \
                 its scenario"
            }
            Self::EventFlood => {
                "this suggests a loop that prints events, but does not count as a server failure"
            }
            Self::Events => "the checks need every event, so this does not count as a server failure",
            Self::Host => {
                "the host is the cause, so this says nothing about the server or its client; try again while \
                 no program changes the host's files"
            }
            Self::Config => {
                "this points to a mistake in the server configuration, so it does not count as a server \
                 failure"
            }
        }
    }

    /// Returns whether a counter has ended the run. Earlier violations still count then.
    #[must_use]
    pub const fn is_count(self) -> bool {
        matches!(self, Self::TrialLimit | Self::MessageFlood | Self::EventFlood)
    }

    pub(super) fn sentence(self, node: &str, what: &str) -> String {
        match self {
            Self::Node => format!("cannot simulate {node}: {what}"),
            Self::Client(_) => format!("the client ended: {what}"),
            Self::Replay | Self::TrialLimit | Self::Host => what.to_string(),
            Self::MessageFlood => format!("a flood of messages: {what}"),
            Self::EventFlood => format!("a flood of events: {what}"),
            Self::Config => format!("the server configuration does not work on {node}: {what}"),
            Self::Events => format!("cannot check the events of {node}: {what}"),
        }
    }

    /// Returns the signature. It has no location, because a limit stops a program at any point.
    pub(super) fn signature(self, what: &str) -> Signature {
        let what = what.split(LOCATION).next().unwrap_or(what);
        let (reason, last_line) = what.split_once(LAST_LINE).unwrap_or((what, ""));
        let reason = quotes::first_line(reason);
        let mut text = match self {
            Self::Node => format!("node: {}", with_names_of_calls(reason)),
            Self::Client(_) => format!("client: {}", without_numbers(reason)),
            Self::Replay => "replay".to_string(),
            Self::Host => HOST.to_string(),
            Self::TrialLimit => "trial_limit".to_string(),
            Self::MessageFlood => "message_flood".to_string(),
            Self::EventFlood => "event_flood".to_string(),
            Self::Events => format!("events: {}", without_numbers(reason)),
            Self::Config => format!("{CONFIG}: {}", with_names_of_calls(reason)),
        };

        // Only a program that exits has had the time to say why.
        if !matches!(self, Self::Replay | Self::Host)
            && reason.contains("exit with status")
            && !last_line.is_empty()
        {
            text += &format!(": {}", without_numbers(last_line));
        }
        Signature::new(format!("{}: {}", RuleId::NoVerdict, file_names::without_random(&text)))
    }
}

/// Removes the numbers from a text, but keeps names in backquotes, such as `openat2`.
fn with_names_of_calls(text: &str) -> String {
    let is_name = |part: &str| {
        part.starts_with(char::is_lowercase) && part.chars().all(|c| c.is_ascii_alphanumeric() || c == '_')
    };
    let plain = |part: &str| if is_name(part) { part.to_string() } else { without_numbers(part) };
    Vec::from_iter(text.split('`').map(plain)).join("`")
}

impl Violation {
    /// Returns what has left the run without a verdict, if that is the finding.
    #[must_use]
    pub fn hindrance(&self) -> Option<Hindrance> {
        match self.own_facts()? {
            Facts::NoVerdict { hindrance, .. } => Some(*hindrance),
            _ => None,
        }
    }

    /// Returns the name of its property, or `no_verdict` if its run has none.
    #[must_use]
    pub fn label(&self) -> &'static str {
        if self.hindrance().is_some() { RuleId::NoVerdict.name() } else { self.property.name() }
    }
}

impl Signature {
    /// Returns whether it is that of a run without a verdict.
    #[must_use]
    pub fn lacks_verdict(&self) -> bool {
        self.as_str().split_once(": ").is_some_and(|(first, _)| first == RuleId::NoVerdict.name())
    }

    /// Returns whether it identifies a mistake in a server configuration.
    #[must_use]
    pub fn blames_config(&self) -> bool {
        self.lacks_verdict() && self.as_str().split(": ").nth(1) == Some(CONFIG)
    }

    /// Returns whether it identifies a change on the host.
    #[must_use]
    pub fn blames_host(&self) -> bool {
        self.lacks_verdict() && self.as_str().split(": ").nth(1) == Some(HOST)
    }
}
