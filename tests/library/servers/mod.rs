//! Tests of a server, whose client is this test program. `program.rs` is the server.

mod describing;
mod driving;
mod keeping;
mod mistakes;
mod operating;
#[expect(dead_code, reason = "it is a module only so that it is formatted and linted")]
mod program;
mod queue;
mod replaying;
mod reports;
mod roles;
mod timed;
mod undecided;

use crate::support::folder;
use queue::Command;
use seaworthy::client::{Client, NoEffect, Node, Result, block_on, time_left};
use seaworthy::prelude::*;
use std::io::{BufRead, BufReader, Write};
use std::net::TcpStream;
use std::path::PathBuf;
use std::sync::LazyLock;

static PROGRAM: LazyLock<PathBuf> = LazyLock::new(|| {
    // Under nextest, each test is a process of its own.
    let program = folder(&format!("server-{}", std::process::id())).join("store");
    let mut rustc = std::process::Command::new("rustc");
    rustc.args(["--edition=2024", "-Cdebuginfo=line-tables-only", "tests/library/servers/program.rs", "-o"]);
    rustc.current_dir(env!("CARGO_MANIFEST_DIR"));
    assert!(rustc.arg(&program).status().unwrap().success(), "the server compiles");
    program
});

fn server() -> Server {
    let bugs = [("no_sync", "It never syncs."), ("stack", "It pops the newest."), ("all_lead", "All lead.")];
    let bug = "{% for name in bugs %}{{ name if bugs[name] }}{% endfor %}";
    Server::new(&*PROGRAM)
        .arguments(["{{ index }}", bug])
        .bugs(bugs)
        .sizes([1])
        .election_timeout(millis(200), millis(400))
        .client(client)
}

struct Connection(BufReader<TcpStream>);

impl Connection {
    async fn open(node: &Node) -> Result<Self> {
        Ok(Self(BufReader::new(TcpStream::connect_timeout(&(node.ip, 8000).into(), time_left()?)?)))
    }

    fn ask(&mut self, request: &str) -> Result<Option<String>> {
        self.0.get_mut().set_read_timeout(Some(time_left()?))?;
        self.0.get_mut().write_all(format!("{request}\n").as_bytes())?;

        let mut line = String::new();
        self.0.read_line(&mut line)?;
        match line.strip_suffix('\n').ok_or("the connection has ended")? {
            "refused" => Err(NoEffect("this node does not lead".into()).into()),
            "" => Ok(None),
            answer => Ok(Some(answer.into())),
        }
    }

    fn number(&mut self, request: &str) -> Result<Option<u32>> {
        Ok(self.ask(request)?.map(|text| text.parse()).transpose()?)
    }

    async fn leads(&mut self) -> Result<bool> {
        Ok(self.ask("leads")?.as_deref() == Some("true"))
    }
}

#[test]
fn client() {
    let client = Client::new(Connection::open)
        .put(async |to, key, value| to.ask(&format!("put {key} {value}")).map(drop))
        .get(async |to, key| to.ask(&format!("get {key}")))
        .leader(Connection::leads)
        .invariant("one node leads", Connection::leads, |all| all.iter().filter(|it| **it).count() < 2);
    block_on(client.serve());
}

/// Returns a client without keys.
fn of_commands() -> Client<Connection> {
    Client::new(Connection::open)
        .execute(async |to, command: Command| match command {
            Command::Push(element) => to.number(&format!("push {element}")),
            Command::Pop => to.number("pop"),
        })
        .ping(async |to| to.ask("front").map(drop))
}

#[test]
fn client_of_the_queue() {
    block_on(of_commands().query(async |to, (): ()| to.number("front")).serve());
}

#[test]
fn client_without_queries() {
    block_on(of_commands().serve());
}
