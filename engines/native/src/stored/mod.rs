//! Stores a server with the real files that its runs have read, and loads it on another machine.
//!
//! A *manifest* is one line of JSON. It has the text of the server configuration, the paths that were found
//! for it, and the [inventory](seaworthy_kernel::Inventory) of all runs so far. Loading looks nothing up on
//! the real machine: it reads only the copies, which are named by their hashes.

mod copies;
mod entries;

use crate::client::NativeClient;
use crate::engine::NativeEngine;
use crate::installation::{Installation, User};
use crate::node::NativeServer;
use entries::{Entry, Name};
use seaworthy_kernel::{Library, Mount, Root};
use seaworthy_node::FileStore;
use seaworthy_server::{ConfigText, ResolvedConfig};
use serde::{Deserialize, Serialize};
use std::io;
use std::path::Path;
use std::sync::Arc;

/// The version of the manifest.
const VERSION: u32 = 1;

/// A stored server.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Manifest {
    files_version: u32,
    /// Its server configuration.
    pub(crate) config: ConfigText,
    /// The hash of that configuration and its programs.
    pub(crate) digest: String,
    roles: Vec<Machine>,
    client: Machine,
    client_arguments: Vec<String>,
    paths: Vec<Entry>,
}

/// Read first, to recognize the manifest of a later version.
#[derive(Deserialize)]
struct Version {
    files_version: u32,
}

/// What was looked up on the real machine for one kind of simulated machine.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Machine {
    program: String,
    before: Vec<String>,
    hooks: Vec<String>,
    /// The path on the machine and the real path of each mount.
    mounts: Vec<(String, Name)>,
    root: Option<Name>,
    user: Option<User>,
    python_path: Option<String>,
}

impl Machine {
    fn of(program: &str, installation: &Installation) -> io::Result<Self> {
        let mut mounts = Vec::new();
        for Mount { path, real } in &installation.mounts {
            mounts.push((path.clone(), Name::of(&installation.library.without_links(real)?)));
        }
        Ok(Self {
            program: program.into(),
            before: Vec::new(),
            hooks: Vec::new(),
            mounts,
            root: installation.root.as_ref().map(|root| Name::of(&root.real)),
            user: installation.user.clone(),
            python_path: installation.python_path.clone(),
        })
    }

    fn of_server(server: &NativeServer) -> io::Result<Self> {
        let machine = Self::of(&server.program, &server.installation)?;
        Ok(Self { before: server.before.clone(), hooks: server.hooks.clone(), ..machine })
    }

    fn install(&self, bare: &Installation) -> Installation {
        let mounts = self.mounts.iter().map(|(path, real)| Mount { path: path.clone(), real: real.path() });
        Installation {
            mounts: mounts.collect(),
            root: self.root.as_ref().map(|real| Arc::new(Root { real: real.path() })),
            user: self.user.clone(),
            python_path: self.python_path.clone(),
            ..bare.clone()
        }
    }
}

/// Returns the function that stores the server of an engine.
pub(crate) fn file_store(engine: Arc<NativeEngine>, config: ConfigText, digest: String) -> FileStore {
    Arc::new(move |folder| {
        let NativeEngine { servers, client, .. } = &*engine;
        let library = &client.installation.library;
        let inventory = library.inventory()?;
        copies::write(&inventory, library, folder)?;

        let manifest = Manifest {
            files_version: VERSION,
            config: config.clone(),
            digest: digest.clone(),
            roles: servers.iter().map(|server| Machine::of_server(server)).collect::<io::Result<_>>()?,
            client: Machine::of(&client.program, &client.installation)?,
            client_arguments: client.arguments.clone(),
            paths: entries::of(&inventory),
        };
        Ok(serde_json::to_string(&manifest)?)
    })
}

impl Manifest {
    /// Reads a manifest.
    ///
    /// # Errors
    ///
    /// If it is damaged, or has another version.
    pub(crate) fn parse(line: &str) -> io::Result<Self> {
        let damaged =
            |error| io::Error::other(format!("expected the intact `.files` file next to a capsule: {error}"));
        let Version { files_version } = serde_json::from_str(line).map_err(damaged)?;
        if files_version != VERSION {
            return Err(io::Error::other(format!(
                "it has version {files_version}, expected {VERSION}: use the program that wrote it"
            )));
        }
        serde_json::from_str(line).map_err(damaged)
    }

    /// Checks the copies in a folder, and returns what the roles and the clients run. `config` was read from
    /// [`Self::config`].
    pub(crate) fn programs(
        &self,
        config: &ResolvedConfig,
        folder: &Path,
        bare: Installation,
    ) -> io::Result<(Vec<Arc<NativeServer>>, NativeClient)> {
        let misfit = || io::Error::other("it is damaged: its programs do not fit its server configuration");
        let inventory = entries::inventory(&self.paths);
        copies::check(&inventory, folder)?;
        let library = Library::of_stored_files(inventory, folder.canonicalize()?);
        let bare = Installation { library: Arc::new(library), ..bare };

        let mut servers = Vec::new();
        for (index, role) in config.role_configs().iter().enumerate() {
            let (native, machine) = role.native.as_ref().zip(self.roles.get(index)).ok_or_else(misfit)?;
            if machine.before.len() != native.before.len() || machine.hooks.len() != native.operator.len() {
                return Err(misfit());
            }
            servers.push(Arc::new(NativeServer {
                installation: machine.install(&bare).for_node(native),
                program: machine.program.clone(),
                before: machine.before.clone(),
                hooks: machine.hooks.clone(),
                catches_panics: native.catches_panics,
                coverage: None,
            }));
        }

        let client = NativeClient {
            installation: self.client.install(&bare).for_client(config.native.as_ref().ok_or_else(misfit)?),
            program: self.client.program.clone(),
            arguments: self.client_arguments.clone(),
            modules: Default::default(),
        };
        Ok((servers, client))
    }
}
