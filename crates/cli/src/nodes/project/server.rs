//! A server of the project file. A program without the feature `servers` reads only its name.

use seaworthy_scenario::project::NodeSection;
use seaworthy_scenario::project::place::ConfigError;

/// A `[node.NAME]` table that is a server configuration.
#[derive(Debug)]
pub(crate) struct Server {
    /// The name that it declares, which is that of the node that it is `like`, if any.
    pub(crate) name: String,
    /// The directory of its client, if that is in Go.
    pub(crate) directory: Option<String>,
    #[cfg(feature = "servers")]
    pub(crate) config: seaworthy_server::ResolvedConfig,
}

#[cfg(feature = "servers")]
impl Server {
    /// Reads and checks `section`, which is one of `sections`.
    pub(super) fn read(section: &NodeSection<'_>, sections: &[NodeSection<'_>]) -> Result<Self, ConfigError> {
        let configured = seaworthy_server::config::resolve(section, sections)?;
        let config = configured.server;
        Ok(Self { name: config.name.clone(), directory: configured.directory, config })
    }

    /// Returns the keys that say what it runs, each with its value.
    pub(crate) fn rows(&self) -> Vec<(&'static str, String)> {
        use seaworthy_failure::report::quoted;

        let config = &self.config;
        let mut rows = Vec::from_iter(self.directory.clone().map(|directory| ("go", directory)));
        let Some(native) = &config.native else {
            rows.push(("server", config.package.clone()));
            return rows;
        };
        rows.insert(0, ("program", native.program.text.clone()));
        if !config.roles.is_empty() {
            rows.push(("roles", config.role_names().join(", ")));
        }
        if let Some(client) = &native.client {
            let words = [&client.program].into_iter().chain(&client.arguments).map(|word| quoted(&word.text));
            rows.push(("client", words.collect::<Vec<_>>().join(" ")));
        }
        rows
    }
}

#[cfg(not(feature = "servers"))]
impl Server {
    /// Takes the name of a section, and leaves its keys to a program that can run it.
    pub(super) fn read(section: &NodeSection<'_>, _: &[NodeSection<'_>]) -> Result<Self, ConfigError> {
        Ok(Self { name: section.name.value.clone(), directory: None })
    }

    /// Returns a row that says why it cannot run.
    pub(crate) fn rows(&self) -> Vec<(&'static str, String)> {
        vec![("server", "needs the feature `servers`, which this program lacks".into())]
    }
}
