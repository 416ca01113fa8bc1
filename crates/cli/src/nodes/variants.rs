//! Keeps a variant's capsule from running on the main server configuration. A variant is `like` the main one.
//!
//! Both configurations declare the same name, so only the version in the capsule tells them apart.

use super::project::Server;
use super::{Nodes, name, version};
use crate::Failure;
use seaworthy_record::text::escaped;
use seaworthy_server::ResolvedConfig;
use std::path::Path;

impl Nodes<'_> {
    /// Fails if a capsule comes from a different server configuration, unless the command line chose the
    /// running one.
    pub(crate) fn check_variant(&self, path: &Path, recorded: Option<&str>) -> Result<(), Failure> {
        let Some(label) = recorded else { return Ok(()) };
        let Some(running) = self.default.get() else { return Ok(()) };
        if self.chosen.is_some() || running.declaration().label() == label {
            return Ok(());
        }

        let is_its_variant = |server: &Server| self.is_variant_of(&server.config, label);
        let Some(own) = self.project.nodes.iter().find(|node| node.server().is_some_and(is_its_variant))
        else {
            return Ok(());
        };
        let message = format!(
            "this was recorded with {}, and a file never chooses a program\nadd `--node {}` to run that \
             server configuration, or `--node {}` to see whether the main one fails too",
            escaped(label),
            own.name,
            running.declaration().name()
        );
        Err(Failure::file(path, message))
    }

    /// Returns whether a server configuration is `like` another one, and has this label.
    fn is_variant_of(&self, config: &ResolvedConfig, label: &str) -> bool {
        let Some((variant, recorded)) = config.variant.as_deref().zip(version(label)) else { return false };
        // Only a build shows the version of a Go module, but its server configuration is usually named after
        // it.
        let has_version = match &config.version {
            Some(own) => own == recorded,
            None => variant.rsplit('-').next() == Some(recorded),
        };

        // The main configuration may have had that version, and a suite is there to try old capsules on a new
        // one.
        config.name == name(label) && (variant == recorded || has_version && !self.is_for_suite)
    }
}
