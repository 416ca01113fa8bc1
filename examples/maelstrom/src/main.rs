//! Runs a node for Maelstrom's `lin-kv` workload as a server, and is also its client.
//!
//! Usage: `maelstrom-bridge INDEX IPS PROGRAM [ARGUMENT…]`, where commas separate the addresses of all nodes.

mod bridge;
mod numbers;

use bridge::{Bridge, Request};
use seaworthy_library::parts::api::{self, Api};
use seaworthy_library::parts::wire::decode;
use seaworthy_library::parts::{is_client, process};
use seaworthy_library::seaworthy::client::{Client, NoEffect};
use std::net::Ipv4Addr;
use std::process::{Command, ExitCode};

fn main() -> ExitCode {
    if is_client() {
        api::serve(client());
        return ExitCode::SUCCESS;
    }

    let Some((index, ips, program)) = arguments() else {
        eprintln!(
            "usage: maelstrom-bridge INDEX IPS PROGRAM [ARGUMENT…]; Seaworthy starts it from seaworthy.toml"
        );
        return ExitCode::from(2);
    };
    process::run(Some(1), Bridge::run(index, &ips, program))
}

fn arguments() -> Option<(usize, Vec<Ipv4Addr>, Command)> {
    let mut arguments = std::env::args().skip(1);
    let index = arguments.next()?.parse().ok()?;
    let ips: Vec<_> = arguments.next()?.split(',').map(|ip| ip.parse().ok()).collect::<Option<_>>()?;
    let mut program = Command::new(arguments.next()?);
    program.args(arguments);
    (index < ips.len()).then_some((index, ips, program))
}

fn client() -> Client<Api> {
    Client::new(Api::connect)
        .put(async |to, key, value| {
            to.call(Request::Write { key: key.into(), value: value.into() }).await.map(drop)
        })
        .get(async |to, key| Ok(decode(&to.call(Request::Read { key: key.into() }).await?)))
        .compare_and_swap(async |to, key, expected, value| {
            let from = expected.ok_or_else(|| NoEffect("`cas` needs a key that exists".into()))?;
            to.call(Request::Cas { key: key.into(), from: from.into(), to: value.into() }).await?;
            Ok(Some(from.into()))
        })
}
