//! Describes a server for a test: how its nodes start, and which client uses them.
//!
//! Each method sets one key of a server configuration, so tests and project files share the same parser and
//! the same errors.

use super::builder::Builder;
use super::case::CallTypes;
use super::environment;
use super::own_test::{self, OwnTest};
use super::server_load::{Source, load_named};
use super::service::{self, Service, ServiceModel};
use crate::WarningKind;
use crate::node::{ClientOperation, Difference, FaultTolerance, Implementation};
use crate::text::{escaped, file, toml_string};
use core::fmt::Display;
use core::panic::Location;
use seaworthy_native::load_stored;
use seaworthy_server::BuiltClient;
use seaworthy_server::config::FILE_SIZE_MAX;
use serde_json::Value;
use sim_core::Span;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::sync::{Mutex, PoisonError};

/// The servers that this program has loaded. Loading reads and hashes whole binaries, so tests share it.
static LOADED: Mutex<BTreeMap<Server, Implementation>> = Mutex::new(BTreeMap::new());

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
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[must_use = "pass it to `Builder::server`"]
pub struct Server {
    /// The name of its server configuration.
    name: String,
    project: Option<PathBuf>,
    /// The keys that the test has set, each with its value in TOML.
    pub(super) keys: BTreeMap<String, String>,
    /// The roles in the key `roles`, each with its keys.
    pub(super) roles: Vec<(String, BTreeMap<String, String>)>,
    /// The files in the key `files`.
    files: Vec<ServerFile>,
    /// The name of the test that is its client.
    client: Option<String>,
}

/// A configuration file of a [`Server`] that has a mode, or is writable.
///
/// ```
/// # use seaworthy::prelude::*;
/// let settings = ServerFile::new("/data/store.conf", "id = {{ id }}").mode(0o600).writable(true);
/// let server = Server::new("target/debug/store").file(settings);
/// ```
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[must_use = "pass it to `Server::file`"]
pub struct ServerFile {
    path: String,
    text: String,
    mode: Option<u32>,
    is_writable: bool,
}

impl ServerFile {
    /// Describes a read-only file by its path on the machine, and the template of its contents.
    pub fn new(path: &str, text: &str) -> Self {
        Self { path: path.into(), text: text.into(), mode: None, is_writable: false }
    }

    /// Sets its permissions, such as `0o600`. The default is `0o755`.
    pub fn mode(self, mode: u32) -> Self {
        Self { mode: Some(mode), ..self }
    }

    /// Says whether it is written to each new disk, where the server can change it.
    pub fn writable(self, is_writable: bool) -> Self {
        Self { is_writable, ..self }
    }

    fn value(&self) -> String {
        let text = toml_string(&self.text);
        if self.mode.is_none() && !self.is_writable {
            return text;
        }
        let mode = self.mode.map(|mode| format!(", mode = \"{mode:o}\"")).unwrap_or_default();
        format!("{{ text = {text}{mode}, writable = {} }}", self.is_writable)
    }
}

impl Server {
    /// Describes a server by the path of its program, such as `env!("CARGO_BIN_EXE_store")`.
    /// Reports call it by the name of that file, with `_` for each character that a node's name cannot have.
    pub fn new(program: impl AsRef<Path>) -> Self {
        let name = node_name(&program.as_ref().file_name().unwrap_or_default().to_string_lossy());
        Self::named(&name).program(program)
    }

    /// Describes a server by the table `[node.NAME]` of a project file. Each further method replaces a key of
    /// that table. The file's `[[accept]]` entries do not hold for tests.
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

    pub(super) fn named(name: &str) -> Self {
        Self {
            name: name.into(),
            project: None,
            roles: Vec::new(),
            keys: BTreeMap::new(),
            files: Vec::new(),
            client: None,
        }
    }

    /// Sets the path of the program.
    pub fn program(self, path: impl AsRef<Path>) -> Self {
        self.with("program", path_value(path))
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
    pub fn arguments(self, templates: impl IntoIterator<Item = impl AsRef<str>>) -> Self {
        self.with("arguments", strings(templates))
    }

    /// Sets the name and the value of each environment variable, such as `RUST_LOG`.
    pub fn environment<'a>(self, variables: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.with("environment", table(variables, toml_string))
    }

    /// Sets the path and the contents of each configuration file.
    pub fn files<'a>(self, files: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        let files = files.into_iter().map(|(path, text)| ServerFile::new(path, text)).collect();
        Self { files, ..self }.with_files()
    }

    /// Adds a file to those that this test has set. Together they replace the `files` of the project file.
    pub fn file(mut self, file: ServerFile) -> Self {
        self.files.push(file);
        self.with_files()
    }

    /// Sets the directory of an unpacked image, which the nodes see in place of the real system.
    pub fn root(self, path: impl AsRef<Path>) -> Self {
        self.with("root", path_value(path))
    }

    /// Sets the same for the client.
    pub fn client_root(self, path: impl AsRef<Path>) -> Self {
        self.with("client_root", path_value(path))
    }

    /// Sets the virtual environment of the Python client that the project file names.
    pub fn client_venv(self, path: impl AsRef<Path>) -> Self {
        self.with("client_venv", path_value(path))
    }

    /// Sets the directory of the machine in which the server starts. The default is `/`.
    pub fn working_directory(self, path: &str) -> Self {
        self.with("working_directory", toml_string(path))
    }

    /// Sets the user of the server: a name of its image or an id, perhaps with `:` and a group.
    pub fn user(self, user: &str) -> Self {
        self.with("user", toml_string(user))
    }

    /// Sets the host name of each node, such as `store-{{ index }}.example`.
    pub fn host(self, template: &str) -> Self {
        self.with("host", toml_string(template))
    }

    /// Sets the commands that prepare a new disk, each with its arguments.
    pub fn before<'a>(self, commands: impl IntoIterator<Item = impl IntoIterator<Item = &'a str>>) -> Self {
        self.with("before", list(commands.into_iter().map(strings)))
    }

    /// Sets the real files and folders that the server may read, each at `/opt/NAME`.
    pub fn folders(self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.with("folders", list(paths.into_iter().map(path_value)))
    }

    /// Sets the same for the client.
    pub fn client_folders(self, paths: impl IntoIterator<Item = impl AsRef<Path>>) -> Self {
        self.with("client_folders", list(paths.into_iter().map(path_value)))
    }

    /// Sets the numbers of nodes that a search tries, the usual one first. The default is `[3]`.
    pub fn sizes(self, sizes: impl IntoIterator<Item = u16>) -> Self {
        self.with("sizes", list(sizes))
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
    pub fn settings<'a>(
        self,
        settings: impl IntoIterator<Item = (&'a str, impl IntoIterator<Item = impl Into<Value>>)>,
    ) -> Self {
        self.with("settings", table(settings, |values| list(values.into_iter().map(setting_value))))
    }

    /// Sets the name and the description of each bug that [`Builder::bug`] can switch on.
    pub fn bugs<'a>(self, bugs: impl IntoIterator<Item = (&'a str, &'a str)>) -> Self {
        self.with("bugs", table(bugs, toml_string))
    }

    /// Sets the server's own election timeouts, which scale faults and time limits. The default is 1 to 2 s.
    pub fn election_timeout(self, min: impl Into<Span>, max: impl Into<Span>) -> Self {
        self.with("election_timeout", strings([min.into(), max.into()].map(|span| span.to_string())))
    }

    /// Sets the interval of its heartbeats. The default is a tenth of the shortest election timeout.
    pub fn heartbeat(self, interval: impl Into<Span>) -> Self {
        self.with("heartbeat", toml_string(&interval.into().to_string()))
    }

    /// Sets the time between the first starts of two nodes, for servers that join through the first.
    pub fn start_interval(self, interval: impl Into<Span>) -> Self {
        self.with("start_interval", toml_string(&interval.into().to_string()))
    }

    /// Says how many voters the server can lose and still serve. The default is any minority.
    pub fn fault_tolerance(self, tolerance: FaultTolerance) -> Self {
        let value = match tolerance {
            FaultTolerance::Voters(count) => count.to_string(),
            _ => toml_string("minority"),
        };
        self.with("fault_tolerance", value)
    }

    /// Sets the most memory of a node. The default is 2,048 MiB.
    pub fn memory_mib(self, mebibytes: u64) -> Self {
        self.with("memory", format!("\"{mebibytes}MiB\""))
    }

    /// Sets the most data on the disk of a node. The default is 64 MiB.
    pub fn disk_mib(self, mebibytes: u64) -> Self {
        self.with("disk", format!("\"{mebibytes}MiB\""))
    }

    /// Says whether a panic fails the run even if the server survives it, as tokio lets it for a task.
    /// By default it does. Otherwise it gives a warning.
    pub fn fail_on_panic(self, fails: bool) -> Self {
        self.with("panics", toml_string(if fails { "fail" } else { "warn" }))
    }

    /// Makes these kinds of warning fail the run.
    pub fn fail_on(self, kinds: impl IntoIterator<Item = WarningKind>) -> Self {
        let names = Vec::from_iter(kinds.into_iter().map(|kind| toml_string(kind.name())));
        self.with("fail_on", format!("[{}]", names.join(", ")))
    }

    /// Checks Raft's inner properties on the events that the server prints after `prefix`. `tells` names
    /// their kinds, such as `role`, `append` and `commit`. `docs/server-events.md` explains them.
    pub fn events(self, prefix: &str, tells: &[&str], differences: &[Difference]) -> Self {
        let tells = Vec::from_iter(tells.iter().map(|kind| toml_string(kind))).join(", ");
        let differences = Vec::from_iter(differences.iter().map(|it| toml_string(it.name()))).join(", ");
        let prefix = toml_string(prefix);
        self.with(
            "events",
            format!("{{ prefix = {prefix}, tells = [{tells}], differences = [{differences}] }}"),
        )
    }

    fn with_files(self) -> Self {
        let value = table(self.files.iter().map(|file| (file.path.as_str(), file)), ServerFile::value);
        self.with("files", value)
    }

    pub(super) fn with(mut self, key: &str, value: String) -> Self {
        self.keys.insert(key.into(), value);
        self
    }

    /// Returns its node. `caller` has asked for it.
    fn node(self, caller: &Location<'_>) -> Result<Implementation, String> {
        if environment::variable("SEAWORTHY_CLIENT").is_some_and(|value| value == "1") {
            return Err("this test runs a server itself: give `.client` a test that only serves".into());
        }

        let mut loaded = LOADED.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(node) = loaded.get(&self) {
            return Ok(node.clone());
        }

        let mut node = environment::stored_files().map_or_else(|| self.load(caller), |path| stored(&path))?;
        if environment::stores_files() {
            node = node.storing_files().unwrap_or(node);
        }
        loaded.insert(self, node.clone());
        Ok(node)
    }

    fn load(&self, caller: &Location<'_>) -> Result<Implementation, String> {
        if self.project.is_none() && self.client.is_none() {
            return Err("the server has no client: add `.client(TEST)`".into());
        }
        let client = self.client.as_deref().map(own_test::command).transpose()?;

        let project = self.project.as_deref().map(read_project).transpose()?;
        let file = project.as_ref().map(|(name, text)| Source { name, text });
        let parent = self.project.as_deref().and_then(Path::parent).filter(|it| !it.as_os_str().is_empty());

        let text: String = self.keys.iter().map(|(key, value)| format!("{key} = {value}\n")).collect();
        // An error appends a line and a column in the server configuration.
        let name = format!("the server of {}:{}, as TOML", caller.file(), caller.line());
        let keys = Source { name: &name, text: &text };
        let loaded = load_named(&self.name, file, parent.unwrap_or_else(|| Path::new(".")), keys, client);
        loaded.map_err(|error| self.with_advice(error.to_string()))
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

impl Builder {
    /// Runs a server on every node, instead of the built-in Raft. Needs the feature `servers`.
    ///
    /// # Panics
    ///
    /// If the server configuration is invalid, a program cannot start, or its client does not serve or lacks
    /// an operation.
    #[track_caller]
    pub fn server(self, server: Server) -> Self {
        match server.node(Location::caller()) {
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

/// Returns the name of a project file for messages, and its text.
fn read_project(path: &Path) -> Result<(String, String), String> {
    let name = escaped(&path.to_string_lossy());
    match file::read_text(path, FILE_SIZE_MAX) {
        Ok(text) => Ok((name, text)),
        Err(error) => Err(format!("{name}: {error}")),
    }
}

fn path_value(path: impl AsRef<Path>) -> String {
    toml_string(&path.as_ref().to_string_lossy())
}

fn setting_value(value: impl Into<Value>) -> String {
    match value.into() {
        Value::String(text) => toml_string(&text),
        other => other.to_string(),
    }
}

pub(super) fn strings(texts: impl IntoIterator<Item = impl AsRef<str>>) -> String {
    list(texts.into_iter().map(|text| toml_string(text.as_ref())))
}

pub(super) fn list(values: impl IntoIterator<Item = impl Display>) -> String {
    format!("[{}]", Vec::from_iter(values.into_iter().map(|value| value.to_string())).join(", "))
}

pub(super) fn table<'a, T>(
    entries: impl IntoIterator<Item = (&'a str, T)>,
    write: impl Fn(T) -> String,
) -> String {
    let entries = entries.into_iter().map(|(key, value)| format!("{} = {}", toml_string(key), write(value)));
    format!("{{ {} }}", Vec::from_iter(entries).join(", "))
}
