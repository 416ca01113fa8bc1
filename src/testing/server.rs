//! Describes a server for a test: how its nodes start, and which client uses them.
//!
//! Each method sets one key of a server configuration, so tests and project files share the same checks.

use super::builder::Builder;
use super::case::CallTypes;
use super::environment;
use super::own_test::{self, OwnTest};
use super::server_file::ServerFile;
use super::server_load;
use super::server_values::{
    command_list, entry, list, named_strings, panics, path_text, real_folders, set, strings,
};
use super::service::{self, Service, ServiceModel};
use crate::WarningKind;
use core::cmp::Ordering;
use seaworthy_native::load_stored;
use seaworthy_node::{ClientOperation, Difference, FaultTolerance, Implementation};
use seaworthy_record::text::escaped;
use seaworthy_scenario::project::SettingValue;
use seaworthy_scenario::project::forms::Entries;
use seaworthy_scenario::project::keys::{Events, ServerConfig};
use seaworthy_scenario::project::place::{Place, Text};
use seaworthy_scenario::project::scalars::{Mebibytes, Tolerance, WarningName};
use seaworthy_server::BuiltClient;
use seaworthy_server::config::keys_to_toml;
use serde_json::Value;
use sim_core::Span;
use sim_core::small_map::SmallMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// The servers that this program has loaded. Loading reads and hashes whole binaries, so tests share it.
static LOADED: Mutex<SmallMap<Server, Implementation>> = Mutex::new(SmallMap::new());

/// A Linux program that runs unchanged on each node, with its threads, storage and transport. It needs Linux
/// on x86-64.
///
/// ```
/// # use seaworthy::prelude::*;
/// # fn client() {}
/// let server = Server::new("target/debug/store") // In a test: `env!("CARGO_BIN_EXE_store")`.
///     .arguments(["--id={{ id }}", "--peers={{ hosts | join(',') }}"])
///     .client(client);
/// ```
///
/// Once that program is built, a cluster can run it:
///
/// ```no_run
/// # use seaworthy::prelude::*;
/// # let server = Server::new("target/debug/store");
/// let mut cluster = Cluster::builder().server(server).start();
/// cluster.put("x", "1").unwrap();
/// ```
///
/// Arguments, variables and files are templates. `seaworthy manual server-reference` lists their variables.
/// A relative path begins at the project file, or without one at the package.
#[derive(Clone, Debug)]
#[must_use = "pass it to `Builder::server`"]
pub struct Server {
    /// The name of its server configuration.
    name: Text,
    project: Option<PathBuf>,
    /// The keys that the test has set.
    pub(super) config: ServerConfig,
    /// The name of the test that is its client.
    client: Option<String>,
}

impl Server {
    /// Describes a server by the path of its program, such as `env!("CARGO_BIN_EXE_store")`.
    /// Reports call it by the name of that file, with `_` for each character that a node's name cannot have.
    #[track_caller]
    pub fn new(program: impl AsRef<Path>) -> Self {
        let name = node_name(&program.as_ref().file_name().unwrap_or_default().to_string_lossy());
        Self::named(&name).program(program)
    }

    /// Describes a server by a `[node.NAME]` of a project file. Each further method replaces one of its keys.
    /// The file's `[[accept]]` entries do not hold for tests.
    pub fn from_project(file: impl AsRef<Path>, name: &str) -> Self {
        Self { project: Some(file.as_ref().into()), ..Self::named(name) }
    }

    /// Describes a server that is a test of this test program, as [a client](Self::client) can be.
    /// Reports call it by the name of the test program's crate.
    ///
    /// Each node runs only that test, and gets these templates as its last arguments. The test must return
    /// at once if it runs among the other tests, without those arguments.
    ///
    /// # Panics
    ///
    /// If `test` is a closure or a pointer, which has no name.
    #[track_caller]
    pub fn from_test<R>(test: impl Fn() -> R, templates: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        let test = OwnTest::of(&test, "server");
        let BuiltClient { program, mut arguments } =
            own_test::command(&test.name).unwrap_or_else(|error| panic!("{error}"));
        // The harness takes them for the names of further tests, which do not exist.
        arguments.extend(templates.into_iter().map(|template| template.as_ref().to_string()));
        Self::named(&node_name(&test.program)).program(program).arguments(arguments)
    }

    #[track_caller]
    fn named(name: &str) -> Self {
        let name = Place::caller().holding(name.to_string());
        Self { name, project: None, config: ServerConfig::default(), client: None }
    }

    /// Sets the path of the program.
    #[track_caller]
    pub fn program(mut self, path: impl AsRef<Path>) -> Self {
        self.config.program = set(path_text(path));
        self
    }

    /// Sets the client to a test of this test program, which serves a [`Client`](crate::client::Client).
    ///
    /// ```no_run
    /// # use seaworthy::client::{Client, Node, block_on};
    /// #[test] // Or `#[tokio::test]` on an `async fn`.
    /// fn client() {
    ///     let client = Client::new(async |node: &Node| Ok(node.host.clone()));
    ///     // Add its operations here.
    ///     block_on(client.serve());
    /// }
    /// ```
    ///
    /// The simulator starts the test program again for each client, and runs only that test. Among the other
    /// tests it just checks that the client is complete.
    ///
    /// # Panics
    ///
    /// If `test` is a closure or a pointer, which has no name.
    #[track_caller]
    pub fn client<R>(self, test: impl Fn() -> R) -> Self {
        Self { client: Some(OwnTest::of(&test, "client").name), ..self }
    }

    /// Sets the arguments of the program.
    #[track_caller]
    pub fn arguments(mut self, templates: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.config.arguments = set(strings(templates));
        self
    }

    /// Sets the name and the value of each environment variable, such as `RUST_LOG`.
    #[track_caller]
    pub fn environment<'a>(mut self, variables: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.config.environment = set(named_strings(variables));
        self
    }

    /// Sets the path and the contents of each configuration file.
    #[track_caller]
    pub fn files<'a>(mut self, files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.config.files = set(Entries(Vec::new()));
        for (path, text) in files {
            ServerFile::new(path, text).add_to(&mut self.config.files);
        }
        self
    }

    /// Adds a file to those that this test has set. Together they replace the `files` of the project file.
    #[track_caller]
    pub fn file(mut self, file: ServerFile) -> Self {
        file.add_to(&mut self.config.files);
        self
    }

    /// Sets the directory of an unpacked image, which the nodes see in place of the real system.
    #[track_caller]
    pub fn root(mut self, path: impl AsRef<Path>) -> Self {
        self.config.root = set(path_text(path));
        self
    }

    /// Sets the same for the client.
    #[track_caller]
    pub fn client_root(mut self, path: impl AsRef<Path>) -> Self {
        self.config.client_root = set(path_text(path));
        self
    }

    /// Sets the virtual environment of the Python client that the project file names.
    #[track_caller]
    pub fn client_venv(mut self, path: impl AsRef<Path>) -> Self {
        self.config.client_venv = set(path_text(path));
        self
    }

    /// Sets the directory of the machine in which the server starts. The default is `/`.
    #[track_caller]
    pub fn working_directory(mut self, path: &str) -> Self {
        self.config.working_directory = set(path.to_string());
        self
    }

    /// Sets the user of the server: a name of its image or an id, perhaps with `:` and a group.
    #[track_caller]
    pub fn user(mut self, user: &str) -> Self {
        self.config.user = set(user.to_string());
        self
    }

    /// Sets the host name of each node, such as `store-{{ index }}.example`.
    #[track_caller]
    pub fn host(mut self, template: &str) -> Self {
        self.config.host = set(template.to_string());
        self
    }

    /// Sets the commands that prepare a new disk, each with its arguments.
    #[track_caller]
    pub fn before<'a>(
        mut self,
        commands: impl IntoIterator<Item = impl IntoIterator<Item = &'a str>>,
    ) -> Self {
        self.config.before = set(command_list(commands));
        self
    }

    /// Sets the real files and folders that the server may read, each at `/opt/NAME`.
    #[track_caller]
    pub fn folders(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.config.folders = set(real_folders(paths));
        self
    }

    /// Sets the same for the client.
    #[track_caller]
    pub fn client_folders(mut self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.config.client_folders = set(real_folders(paths));
        self
    }

    /// Sets the numbers of nodes that a search tries, the usual one first. The default is `[3]`.
    #[track_caller]
    pub fn sizes(mut self, sizes: impl IntoIterator<Item = u16>) -> Self {
        self.config.sizes = set(list(sizes));
        self
    }

    /// Sets the name and the values of each setting that a search varies, the default first.
    ///
    /// A value is a string, a boolean or a number. Use `json!` for settings of different types:
    ///
    /// ```
    /// # use seaworthy::prelude::*;
    /// let server = Server::new("store").settings([("sync", [true, false])]);
    /// let server = server.settings([("sync", [json!(true), json!(false)]), ("size", [json!(1), json!(8)])]);
    /// ```
    ///
    /// # Panics
    ///
    /// If a value has another type.
    #[track_caller]
    pub fn settings<'a>(
        mut self,
        settings: impl IntoIterator<Item = (&'a str, impl IntoIterator<Item = impl Into<Value>>)>,
    ) -> Self {
        let mut entries = Vec::new();
        for (name, values) in settings {
            let mut typed = Vec::new();
            for value in values {
                typed.push(setting_value(value.into()));
            }
            entries.push(entry(name, list(typed)));
        }
        self.config.settings = set(Entries(entries));
        self
    }

    /// Sets the name and the description of each bug that [`Builder::bug`] can switch on.
    #[track_caller]
    pub fn bugs<'a>(mut self, bugs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.config.bugs = set(named_strings(bugs));
        self
    }

    /// Sets the server's own election timeouts, which scale faults and time limits. The default is 1 to 2 s.
    #[track_caller]
    pub fn election_timeout(mut self, min: impl Into<Span>, max: impl Into<Span>) -> Self {
        self.config.election_timeout = set(list([min.into(), max.into()]));
        self
    }

    /// Sets the interval of its heartbeats. The default is a tenth of the shortest election timeout.
    #[track_caller]
    pub fn heartbeat(mut self, interval: impl Into<Span>) -> Self {
        self.config.heartbeat = set(interval.into());
        self
    }

    /// Sets the time between the first starts of two nodes, for servers that join through the first.
    #[track_caller]
    pub fn start_interval(mut self, interval: impl Into<Span>) -> Self {
        self.config.start_interval = set(interval.into());
        self
    }

    /// Says how many voters the server can lose and still serve. The default is any minority.
    #[track_caller]
    pub fn fault_tolerance(mut self, tolerance: FaultTolerance) -> Self {
        self.config.fault_tolerance = set(match tolerance {
            FaultTolerance::Voters(count) => Tolerance::Voters(count),
            _ => Tolerance::Minority,
        });
        self
    }

    /// Says whether the nodes compare the commands that they apply, with assertions of the type `agreement`.
    #[track_caller]
    pub fn compares_replicas(mut self, compares: bool) -> Self {
        self.config.compares_replicas = set(compares);
        self
    }

    /// Sets the most memory of a node. The default is 2,048 MiB.
    #[track_caller]
    pub fn memory_mib(mut self, mebibytes: u64) -> Self {
        self.config.memory = set(Mebibytes(mebibytes));
        self
    }

    /// Sets the most data on the disk of a node. The default is 64 MiB.
    #[track_caller]
    pub fn disk_mib(mut self, mebibytes: u64) -> Self {
        self.config.disk = set(Mebibytes(mebibytes));
        self
    }

    /// Says whether a panic fails the run even if the server survives it, as tokio lets it for a task.
    /// By default it does. Otherwise it gives a warning.
    #[track_caller]
    pub fn fail_on_panic(mut self, fails: bool) -> Self {
        self.config.panics = set(panics(fails));
        self
    }

    /// Makes these kinds of warning fail the run.
    #[track_caller]
    pub fn fail_on(mut self, kinds: impl IntoIterator<Item = WarningKind>) -> Self {
        self.config.fail_on = set(list(kinds.into_iter().map(|kind| WarningName(kind.name().into()))));
        self
    }

    /// Checks Raft's inner properties on the events that the server prints after `prefix`. `tells` names
    /// their kinds, such as `role`, `append` and `commit`. `docs/server-reference.md` explains them.
    #[track_caller]
    pub fn events(mut self, prefix: &str, tells: &[&str], differences: &[Difference]) -> Self {
        self.config.events = set(Events {
            prefix: set(prefix.to_string()),
            tells: set(strings(tells)),
            differences: set(list(differences.iter().copied())),
        });
        self
    }

    /// Returns what tells two servers apart. The places of their keys do not.
    fn identity(&self) -> (&str, Option<&Path>, Option<&str>, String) {
        (
            self.name.value.as_str(),
            self.project.as_deref(),
            self.client.as_deref(),
            keys_to_toml(&self.config),
        )
    }

    /// Returns its node.
    fn node(self) -> Result<Implementation, String> {
        if environment::variable("SEAWORTHY_CLIENT").is_some_and(|value| value == "1") {
            return Err("this test runs a server itself: give `.client` a test that only serves".into());
        }

        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(node) = loaded.get(&self) {
            return Ok(node.clone());
        }

        let mut node = environment::stored_files().map_or_else(|| self.load(), |path| stored(&path))?;
        if environment::stores_files() {
            node = node.storing_files().unwrap_or(node);
        }
        loaded.insert(self, node.clone());
        Ok(node)
    }

    fn load(&self) -> Result<Implementation, String> {
        if self.project.is_none() && self.client.is_none() {
            return Err("the server has no client: add `.client(TEST)`".into());
        }
        let client = self.client.as_deref().map(own_test::command).transpose()?;
        let loaded = server_load::load(&self.name, self.project.as_deref(), &self.config, client.as_ref());
        loaded.map_err(|error| self.with_advice(error))
    }

    /// Replaces the error about a client that has ended at once, if the harness's output shows why.
    fn with_advice(&self, error: String) -> String {
        match &self.client {
            Some(test) if error.contains("| running 0 tests") => format!(
                "the client `{test}` is no test of this test program: give it `#[test]` or `#[tokio::test]`"
            ),
            Some(test) if error.contains("| test result: ok. 1 passed") => {
                format!("the client `{test}` returns without serving: end it with `.serve().await`")
            }
            _ => error,
        }
    }
}

impl PartialEq for Server {
    fn eq(&self, other: &Self) -> bool {
        self.identity() == other.identity()
    }
}

impl Eq for Server {}

impl PartialOrd for Server {
    fn partial_cmp(&self, other: &Self) -> Option<Ordering> {
        Some(self.cmp(other))
    }
}

impl Ord for Server {
    fn cmp(&self, other: &Self) -> Ordering {
        self.identity().cmp(&other.identity())
    }
}

impl Builder {
    /// Runs a server on every node, instead of the built-in Raft. Needs the feature `servers`.
    ///
    /// # Panics
    ///
    /// If the server configuration is invalid, a program cannot start, or its client does not serve or lacks
    /// an operation.
    #[track_caller]
    pub fn server(self, server: Server) -> Self {
        match server.node() {
            Ok(node) => self.raft(node),
            Err(error) => panic!("{error}"),
        }
    }

    /// Checks that the commands and queries of the server are linearizable for this model.
    ///
    /// # Panics
    ///
    /// Unless the builder has a server whose client has `execute`.
    #[track_caller]
    pub fn service<S: ServiceModel>(mut self) -> Builder<Service<S>> {
        let offer = self.settings.server().expect("a `ServiceModel` needs a server: call `server` first");
        assert!(offer.offers(ClientOperation::Execute), "a `ServiceModel` needs a client with `execute`");

        self.settings.case.call_types = Some(CallTypes::of::<S::Command, S::Query>());
        self.settings.case.code.service = Some(service::check::<S>);
        self.of_type()
    }
}

/// Loads the server that was stored with a failure, and says so: its result is not that of today's build.
fn stored(path: &Path) -> Result<Implementation, String> {
    let what = escaped(&format!("{}={}", environment::USE_FILES, path.display()));
    let node = load_stored(path).map_err(|error| format!("{what}: {error}"))?.node;
    environment::warn(&format!("running the stored server and client of {what}, not those of this build"));
    Ok(node)
}

/// Returns a valid name for the node whose program is in this file.
fn node_name(file: &str) -> String {
    const LENGTH_MAX: usize = 64;

    let plain = |c: char| if c.is_ascii_alphanumeric() || ".+-".contains(c) { c } else { '_' };
    let from_first_letter = file.chars().skip_while(|c| !c.is_ascii_alphanumeric());
    let name: String = from_first_letter.map(plain).take(LENGTH_MAX).collect();
    if name.is_empty() { "server".to_string() } else { name }
}

#[track_caller]
fn setting_value(value: Value) -> SettingValue {
    match value {
        Value::String(text) => SettingValue::Text(text),
        Value::Bool(is_on) => SettingValue::Boolean(is_on),
        Value::Number(number) => SettingValue::Number(number),
        other => panic!("a setting has the value {other}: expected a string, a number, `true` or `false`"),
    }
}
