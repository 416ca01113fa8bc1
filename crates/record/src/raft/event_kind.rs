//! The kinds of events, by name.

/// The table of kinds: name in Rust, name in files, and meaning.
macro_rules! kinds {
    ($($kind:ident, $name:literal, $what:literal;)*) => {
        /// A kind of event. A header lists the kinds that the file records whenever they happen.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, serde::Deserialize)]
        pub enum EventKind {
            $(#[doc = $what] #[serde(rename = $name)] $kind,)*
        }

        impl EventKind {
            /// Every kind.
            pub const ALL: &[Self] = &[$(Self::$kind,)*];

            /// Returns the name in files.
            #[inline]
            #[must_use]
            pub const fn name(self) -> &'static str {
                match self {
                    $(Self::$kind => $name,)*
                }
            }
        }
    };
}

kinds! {
    Boot, "boot", "A node starts.";
    Crash, "crash", "A node stops and loses its memory.";
    Panic, "panic", "A node panics and stops.";
    Role, "role", "A node changes its role.";
    Term, "term", "A node advances to a term.";
    Vote, "vote", "A node votes.";
    Append, "append", "A node appends an entry to its log.";
    Truncate, "truncate", "A node removes the end of its log.";
    Persist, "persist", "Everything that a node has reported so far is on its disk.";
    Commit, "commit", "A node advances its commit index.";
    Apply, "apply", "A node applies an entry to its state machine.";
    Config, "config", "A node uses a configuration from now on.";
    Snapshot, "snapshot", "A node takes a snapshot.";
    Install, "install", "A node replaces its state by a snapshot.";
    Compact, "compact", "A node drops the beginning of its log.";
    Send, "send", "A node sends a message.";
    Receive, "receive", "A node receives a message.";
    ReadAsked, "read_asked", "A node receives a request for a read that bypasses the log.";
    ReadReady, "read_ready", "A node may serve that read.";
    ReadRefused, "read_refused", "A node will not serve that read.";
    Isolate, "isolate", "A node is isolated from all others.";
    Reconnect, "reconnect", "A node is reconnected.";
    Mark, "mark", "A comment that is shown with the run.";
}

impl EventKind {
    /// Returns the kind with this name.
    #[must_use]
    pub fn named(name: &str) -> Option<Self> {
        Self::ALL.iter().copied().find(|kind| kind.name() == name)
    }

    /// Returns the names of all kinds, separated by commas.
    #[must_use]
    pub fn list() -> String {
        Self::ALL.iter().map(|kind| kind.name()).collect::<Vec<_>>().join(", ")
    }
}
