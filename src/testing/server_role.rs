//! Describes one role of a server for a test, such as its workers or its proxy.

use super::server::Server;
use super::server_file::ServerFile;
use super::server_operator::ServerOperator;
use super::server_values::{
    command_list, entry, list, named_strings, panics, path_text, real_folders, set, strings,
};
use seaworthy_scenario::project::forms::{Entries, OneOrMore};
use seaworthy_scenario::project::keys::{RoleConfig, ServerConfig};
use seaworthy_scenario::project::scalars::Mebibytes;
use std::path::Path;

/// The nodes of a [`Server`] that have one role. They take each key that the role does not set from that
/// server. `seaworthy manual server-reference` explains the keys.
///
/// ```
/// # use seaworthy::prelude::*;
/// let proxy = ServerRole::new().arguments(["proxy", "{{ roles.store.hosts | join(',') }}"]);
/// let server = Server::new("target/debug/store")
///     .role("store", ServerRole::new().count([3]).votes(true))
///     .role("proxy", proxy.serves_clients(true));
/// ```
#[derive(Clone, Debug, Default)]
#[must_use = "pass it to `Server::role`"]
pub struct ServerRole(RoleConfig);

impl ServerRole {
    /// Describes a role that sets no key.
    pub fn new() -> Self {
        Self::default()
    }

    /// Sets the numbers of its nodes that a search tries, the usual one first. The default is `[1]`.
    #[track_caller]
    pub fn count(mut self, counts: impl IntoIterator<Item = u16>) -> Self {
        self.0.count = set(OneOrMore::More(list(counts)));
        self
    }

    /// Says whether its nodes count for a quorum. By default they do not.
    #[track_caller]
    pub fn votes(mut self, votes: bool) -> Self {
        self.0.votes = set(votes);
        self
    }

    /// Says whether they take the calls of clients. By default they do not.
    #[track_caller]
    pub fn serves_clients(mut self, serves: bool) -> Self {
        self.0.serves_clients = set(serves);
        self
    }

    /// Says whether a search targets them with faults. By default it does.
    #[track_caller]
    pub fn suffers_faults(mut self, suffers: bool) -> Self {
        self.0.suffers_faults = set(suffers);
        self
    }

    /// Says whether they may exit at any time, and are then started again. By default an exit fails the run.
    #[track_caller]
    pub fn may_exit(mut self, may_exit: bool) -> Self {
        self.0.may_exit = set(may_exit);
        self
    }

    /// Sets the [program](Server::program) of its nodes.
    #[track_caller]
    pub fn program(mut self, path: impl AsRef<Path>) -> Self {
        self.0.program = set(path_text(path));
        self
    }

    /// Sets their [arguments](Server::arguments).
    #[track_caller]
    pub fn arguments(mut self, templates: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.0.arguments = set(strings(templates));
        self
    }

    /// Sets their [environment variables](Server::environment).
    #[track_caller]
    pub fn environment<'a>(mut self, variables: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.0.environment = set(named_strings(variables));
        self
    }

    /// Adds one of their [configuration files](Server::file).
    #[track_caller]
    pub fn file(mut self, file: ServerFile) -> Self {
        file.add_to(&mut self.0.files);
        self
    }

    /// Sets the commands that [prepare their disks](Server::before).
    #[track_caller]
    pub fn before<'a>(
        mut self,
        commands: impl IntoIterator<Item = impl IntoIterator<Item = &'a str>>,
    ) -> Self {
        self.0.before = set(command_list(commands));
        self
    }

    /// Sets their [hooks](Server::operator).
    #[track_caller]
    pub fn operator(mut self, operator: ServerOperator) -> Self {
        self.0.operator = set(operator.0);
        self
    }

    /// Sets the [real files and folders](Server::folders) that they may read.
    #[track_caller]
    pub fn folders(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.0.folders = set(real_folders(paths));
        self
    }

    /// Sets their [image](Server::root).
    #[track_caller]
    pub fn root(mut self, path: impl AsRef<Path>) -> Self {
        self.0.root = set(path_text(path));
        self
    }

    /// Sets their [working directory](Server::working_directory).
    #[track_caller]
    pub fn working_directory(mut self, path: &str) -> Self {
        self.0.working_directory = set(path.to_string());
        self
    }

    /// Sets their [user](Server::user).
    #[track_caller]
    pub fn user(mut self, user: &str) -> Self {
        self.0.user = set(user.to_string());
        self
    }

    /// Sets their [host names](Server::host).
    #[track_caller]
    pub fn host(mut self, template: &str) -> Self {
        self.0.host = set(template.to_string());
        self
    }

    /// Sets the most [memory](Server::memory_mib) of each.
    #[track_caller]
    pub fn memory_mib(mut self, mebibytes: u64) -> Self {
        self.0.memory = set(Mebibytes(mebibytes));
        self
    }

    /// Sets the most data on the [disk](Server::disk_mib) of each.
    #[track_caller]
    pub fn disk_mib(mut self, mebibytes: u64) -> Self {
        self.0.disk = set(Mebibytes(mebibytes));
        self
    }

    /// Says whether [a panic that they survive](Server::fail_on_panic) fails the run.
    #[track_caller]
    pub fn fail_on_panic(mut self, fails: bool) -> Self {
        self.0.panics = set(panics(fails));
        self
    }
}

impl Server {
    /// Adds a role. If the server or the project file already defines that role, this replaces only the keys
    /// that `role` sets.
    #[track_caller]
    pub fn role(mut self, name: &str, ServerRole(role): ServerRole) -> Self {
        let roles = set(Entries(vec![entry(name, role)]));
        self.config = ServerConfig { roles, ..ServerConfig::default() }.over(self.config);
        self
    }
}
