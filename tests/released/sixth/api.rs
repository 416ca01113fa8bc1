//! The items that the sixth version added for tests, and for the client of a server. Nothing here runs.
#![allow(unused, unused_qualifications, clippy::all, reason = "a table for the compiler, not a program")]

use seaworthy::client::{self, Blocking, Client, Node, Result};
use seaworthy::prelude::*;
use seaworthy::{Caveat, CaveatFacts, CaveatKind, IdleReason, IdleStep, Outcome};
use std::{fmt::Debug, path::Path, rc::Rc, time::Duration};

fn server(server: Server, path: &Path, text: &str) -> Server {
    server
        .file(ServerFile::new(text, text).mode(0o600_u32).writable(true))
        .root(path)
        .client_root(text)
        .client_venv(path)
        .working_directory(text)
        .host(text)
        .operator(ServerOperator::default())
        .role(text, ServerRole::default())
}
fn role(path: &Path, text: &str, texts: Vec<String>) -> ServerRole {
    ServerRole::new()
        .count([3_u16, 1])
        .count(1..=3)
        .votes(true)
        .serves_clients(true)
        .suffers_faults(true)
        .may_exit(true)
        .program(path)
        .arguments(&texts)
        .environment([(text, text)])
        .file(ServerFile::new(text, text))
        .before([vec![text]])
        .operator(ServerOperator::new())
        .folders([path])
        .root(text)
        .working_directory(text)
        .host(text)
        .memory_mib(1_u64)
        .disk_mib(1_u64)
        .fail_on_panic(true)
}
fn command(text: &str, texts: Vec<String>) -> [ServerCommand; 2] {
    [ServerCommand::new(&texts).output(text).timeout(secs(1)).no_effect([text]), [text, text].into()]
}
fn operator(it: impl Into<ServerCommand> + Copy, name: &str) -> ServerOperator {
    ServerOperator::new().setup(it).after_start(it).leader(it).join(it).remove(it).administer(name, it)
}
fn traits(all: (ServerRole, ServerOperator, ServerCommand, ServerFile)) -> impl Clone + Debug + Send + Sync {
    all
}
fn run_for<M>(search: Search<M>, time: Duration) {
    search.run_for(time)
}
const _: fn(u32) -> ProptestConfig = cases;

const _: fn(Outcome) -> Vec<Caveat> = |it| it.caveats;
const _: fn(Caveat) -> (CaveatKind, CaveatFacts, Option<String>) = |it| (it.kind(), it.facts, it.step);
const _: fn(IdleStep) -> (String, String, IdleReason) = |it| (it.step, it.verb, it.reason);

/// The connection need not be `Send`.
fn queue(name: &str) -> Client<Blocking<Rc<String>>> {
    Client::new(async |_: &Node| Blocking::connect(|| Ok(Rc::new(String::new()))).await)
        .ordered(true)
        .settings([name])
        .enqueue(async |_, value: &str| Ok(()))
        .dequeue(async |to| to.call(|it: &mut Rc<String>| Ok(Some(it.to_string()))).await)
        .acknowledge(async |_, value: &str| Ok(()))
}
const _: fn(Node) -> String = |node| node.role;
const _: fn(&str) -> &'static str = client::setting;
const _: fn(&str) -> Result<String> = client::output;
