//! The options of the configuration files that a program starts with.

/// Names the configuration files that are not simply mounted for reading and running.
#[derive(Clone, Debug, Default)]
pub struct FileOptions {
    /// The path and the permissions of each one that has a mode of its own.
    pub modes: Vec<(String, u16)>,
    /// The paths of those that are written once to each disk.
    pub writable: Vec<String>,
}
