//! The tests of `server-tests.md` and of `init --server --proptest`, and the calls that `server-setup.md` and
//! `clients.md` name.
//!
//! The server is the stored one, which has one node. A socket of the standard library replaces reqwest, and
//! `block_on` replaces tokio.

use crate::store::store;
use seaworthy::client::{Blocking, Client, NoEffect, Node, Result, block_on, time_left};
use seaworthy::node::FaultTolerance;
use seaworthy::prelude::*;
use std::io::{Read, Write};
use std::net::{Ipv4Addr, TcpStream};
use std::path::Path;

fn server(program: &Path) -> Server {
    Server::new(program)
        .before([["store", "format", "/"]])
        .arguments(["serve", "/", "on"])
        .sizes([1])
        .election_timeout(millis(200), millis(400))
        .fault_tolerance(FaultTolerance::Minority)
}

#[test]
fn a_write_survives_a_power_loss() {
    let Some(store) = store() else { return };
    let mut cluster = Cluster::builder().server(server(store).client(client)).start();
    cluster.put("x", "1").unwrap();
    cluster.crash("all");
    cluster.restart("all");
    cluster.advance(millis(100));
    assert_eq!(cluster.get("x").unwrap().as_deref(), Some("1"));
}

/// The simulator starts this test as each client.
#[test]
fn client() {
    block_on(Client::new(Api::connect).put(Api::put).get(Api::get).stale_reads(false).serve());
}

/// A connection to one node.
struct Api(Ipv4Addr);

impl Api {
    async fn connect(node: &Node) -> Result<Self> {
        Ok(Self(node.ip))
    }

    async fn put(&mut self, key: &str, value: &str) -> Result<()> {
        self.send("PUT", key, value).map(drop)
    }

    async fn get(&mut self, key: &str) -> Result<Option<String>> {
        self.send("GET", key, "")
    }

    fn send(&self, method: &str, key: &str, body: &str) -> Result<Option<String>> {
        let Ok(mut stream) = TcpStream::connect_timeout(&(self.0, 8000).into(), time_left()?) else {
            return Err(NoEffect("cannot connect".to_string()).into());
        };
        stream.set_read_timeout(Some(time_left()?))?;
        let length = body.len();
        let request = format!("{method} /keys/{key} HTTP/1.1\r\nContent-Length: {length}\r\n\r\n{body}");
        stream.write_all(request.as_bytes())?;

        let mut answer = String::new();
        stream.read_to_string(&mut answer)?;
        let (head, body) = answer.split_once("\r\n\r\n").ok_or("the connection has ended")?;
        Ok(head.starts_with("HTTP/1.1 200").then(|| body.to_string()))
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Register(Option<String>);

impl ServiceModel for Register {
    type Command = String;
    type Query = ();
    type Answer = Option<String>;

    fn apply(&mut self, value: &String) -> Option<String> {
        self.0 = Some(value.clone());
        None
    }

    fn query(&self, _: &()) -> Option<String> {
        self.0.clone()
    }
}

#[test]
fn register_client() {
    let client = Client::new(Api::connect)
        .execute(async |api, value: String| api.send("PUT", "register", &value).map(|_| None::<String>))
        .query(async |api, (): ()| api.send("GET", "register", ""))
        .ping(async |api| api.send("GET", "register", "").map(drop));
    block_on(client.serve());
}

#[test]
fn a_register_survives_a_power_loss() {
    let Some(store) = store() else { return };
    let server = server(store).client(register_client);
    let mut cluster = Cluster::builder().server(server).service::<Register>().start();
    cluster.call("1".into()).unwrap();
    cluster.crash(0);
    cluster.restart(0);
    cluster.advance(millis(100));
    assert_eq!(cluster.query(()), Ok(Some("1".into())));
}

#[expect(dead_code, reason = "the compiler checks it")]
fn search_with_a_model(builder: Builder) -> Search<Service<Register>> {
    builder.service::<Register>().search().commands(any::<String>()).queries(Just(()))
}

#[expect(dead_code, reason = "the compiler checks it")]
fn call_from_another_client(cluster: &mut Cluster<Service<Register>>) {
    cluster.add_client("other");
    cluster.send("other", "1".to_string());
}

#[expect(dead_code, reason = "the compiler checks it")]
fn describe_a_server(server: Server) -> Server {
    server
        .files([("store.conf", "id = {{ id }}")])
        .environment([("RUST_LOG", "info")])
        .folders(["lib"])
        .before([["mkdir", "/data"]])
        .fault_tolerance(FaultTolerance::Voters(0))
        .memory_mib(64)
        .disk_mib(64)
        .fail_on([WarningKind::SurvivedPanic])
        .root("rootfs")
        .client_root("rootfs")
        .working_directory("/data")
        .file(ServerFile::new("key", "text").mode(0o600).writable(true))
        .operator(ServerOperator::new().setup(ServerCommand::new(["store", "init"]).output("key")))
        .role("proxy", ServerRole::new().program("proxy"))
}

#[expect(dead_code, reason = "the compiler checks it")]
fn add_an_invariant(client: Client<Api>) -> Client<Api> {
    client.invariant("equal", async |_| Ok(0_u8), |all: &[u8]| all.iter().all(|one| *one == all[0]))
}

#[expect(dead_code, reason = "the compiler checks it")]
fn wrap_a_blocking_library() -> Client<Blocking<String>> {
    Client::new(async |_: &Node| Blocking::connect(|| Ok(String::new())).await)
}

#[expect(dead_code, reason = "the compiler checks it")]
fn use_the_library_within_an_operation() -> Result<()> {
    use seaworthy::client::{expect, founders, output, revision, setting, users, write_id};

    revision(1);
    expect(founders().len() > users().len(), "there are more nodes than users", write_id());
    expect(output("init")? == setting("sync"), "the hook prints the setting", 1);
    Ok(())
}
