//! Describes one role of a server for a test, such as its workers or its proxy.

use super::server::{Server, ServerFile, list, table};
use super::server_operator::ServerOperator;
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
#[derive(Clone, Debug)]
#[must_use = "pass it to `Server::role`"]
pub struct ServerRole(Server);

impl Default for ServerRole {
    fn default() -> Self {
        Self::new()
    }
}

impl ServerRole {
    /// Describes a role that sets no key.
    pub fn new() -> Self {
        Self(Server::named(""))
    }

    /// Sets the numbers of its nodes that a search tries, the usual one first. The default is `[1]`.
    pub fn count(self, counts: impl IntoIterator<Item = u16>) -> Self {
        Self(self.0.with("count", list(counts)))
    }

    /// Says whether its nodes count for a quorum. By default they do not.
    pub fn votes(self, votes: bool) -> Self {
        self.flag("votes", votes)
    }

    /// Says whether they take the calls of clients. By default they do not.
    pub fn serves_clients(self, serves: bool) -> Self {
        self.flag("serves_clients", serves)
    }

    /// Says whether a search targets them with faults. By default it does.
    pub fn suffers_faults(self, suffers: bool) -> Self {
        self.flag("suffers_faults", suffers)
    }

    /// Says whether they may exit at any time, and are then started again. By default an exit fails the run.
    pub fn may_exit(self, may_exit: bool) -> Self {
        self.flag("may_exit", may_exit)
    }

    /// Sets the [program](Server::program) of its nodes.
    pub fn program(self, path: impl AsRef<Path>) -> Self {
        Self(self.0.program(path))
    }

    /// Sets their [arguments](Server::arguments).
    pub fn arguments(self, templates: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        Self(self.0.arguments(templates))
    }

    /// Sets their [environment variables](Server::environment).
    pub fn environment<'a>(self, variables: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        Self(self.0.environment(variables))
    }

    /// Adds one of their [configuration files](Server::file).
    pub fn file(self, file: ServerFile) -> Self {
        Self(self.0.file(file))
    }

    /// Sets the commands that [prepare their disks](Server::before).
    pub fn before<'a>(self, commands: impl IntoIterator<Item = impl IntoIterator<Item = &'a str>>) -> Self {
        Self(self.0.before(commands))
    }

    /// Sets their [hooks](Server::operator).
    pub fn operator(self, operator: ServerOperator) -> Self {
        Self(self.0.operator(operator))
    }

    /// Sets the [real files and folders](Server::folders) that they may read.
    pub fn folders(self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        Self(self.0.folders(paths))
    }

    /// Sets their [image](Server::root).
    pub fn root(self, path: impl AsRef<Path>) -> Self {
        Self(self.0.root(path))
    }

    /// Sets their [working directory](Server::working_directory).
    pub fn working_directory(self, path: &str) -> Self {
        Self(self.0.working_directory(path))
    }

    /// Sets their [user](Server::user).
    pub fn user(self, user: &str) -> Self {
        Self(self.0.user(user))
    }

    /// Sets their [host names](Server::host).
    pub fn host(self, template: &str) -> Self {
        Self(self.0.host(template))
    }

    /// Sets the most [memory](Server::memory_mib) of each.
    pub fn memory_mib(self, mebibytes: u64) -> Self {
        Self(self.0.memory_mib(mebibytes))
    }

    /// Sets the most data on the [disk](Server::disk_mib) of each.
    pub fn disk_mib(self, mebibytes: u64) -> Self {
        Self(self.0.disk_mib(mebibytes))
    }

    /// Says whether [a panic that they survive](Server::fail_on_panic) fails the run.
    pub fn fail_on_panic(self, fails: bool) -> Self {
        Self(self.0.fail_on_panic(fails))
    }

    fn flag(self, key: &str, is_on: bool) -> Self {
        Self(self.0.with(key, is_on.to_string()))
    }
}

impl Server {
    /// Adds a role. If the server or the project file already defines that role, this replaces only the keys
    /// that `role` sets.
    pub fn role(mut self, name: &str, ServerRole(role): ServerRole) -> Self {
        match self.roles.iter_mut().find(|(known, _)| known == name) {
            Some((_, keys)) => keys.extend(role.keys),
            None => self.roles.push((name.into(), role.keys)),
        }

        let roles = self.roles.iter().map(|(name, keys)| (name.as_str(), keys));
        let value =
            table(roles, |keys| table(keys.iter().map(|(key, it)| (key.as_str(), it)), String::clone));
        self.with("roles", value)
    }
}
