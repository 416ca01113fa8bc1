//! The items that the seventh version added for tests, and for the client of a server. Nothing here runs.
#![allow(unused, unused_qualifications, clippy::all, reason = "a table for the compiler, not a program")]

use seaworthy::client::Client;
use seaworthy::node::Difference;
use seaworthy::prelude::*;
use seaworthy::strategy::{disturbance, fault_plan};
use seaworthy::{Caveat, ServerWarning};
use sim_core::ProcessId;
use std::{error::Error, fmt::Debug, time::Duration};

const CONTEXT: ApplyContext = ApplyContext::new(1_u64, 2_u64, 3_u64);
const _: fn(ApplyContext) -> [u64; 3] = |it| [it.index, it.client, it.sequence];
fn machine<M: Machine>(machine: &mut M, model: &mut impl Model<M>, command: &M::Command) -> [M::Answer; 2] {
    let _: bool = M::FILTERS_RETRIES;
    let _: Result<(), Box<dyn Error>> = machine.install(&[0_u8]);
    [machine.apply_entry(CONTEXT, command), model.apply_entry(CONTEXT, command)]
}

fn server(text: &str, texts: Vec<String>, differences: &[Difference]) -> Server {
    Server::from_test(|| (), &texts)
        .user(text)
        .role(text, ServerRole::new().user(text))
        .fail_on(WARNINGS)
        .events(text, &[text], differences)
}
const WARNINGS: [WarningKind; 14] = {
    use seaworthy::WarningKind::*;
    [
        SurvivedPanic, MissingMessages, SeveralLeaders, RefusingNode, SuspiciousAnswer, SupervisedExit, EarlyExit,
        SlowShutdown, UncheckedAssertions, AfterDiskFault, UnfinishedCommand, UnservedOperation, LimitedClient,
        PartialCheck,
    ]
};
const _: fn(WarningKind) -> (&'static str, bool) = |it| (it.name(), it.is_suspicious());
const _: fn(Caveat) -> (Option<WarningKind>, Option<ServerWarning>) = |it| (it.warning_kind(), it.warning);
const _: fn(ServerWarning) -> (WarningKind, String, Option<ProcessId>) = |it| (it.kind, it.subject, it.node);
fn traits(all: (ApplyContext, WarningKind, ServerWarning)) -> impl Clone + Debug + Eq + Send + Sync {
    all
}

/// A time can be a `Span` or a `Duration`.
fn times<M: Machine>(cluster: &mut Cluster<M>, search: Search<M>, server: Server, time: Duration, span: Span) {
    cluster.advance(time);
    cluster.set_timeout(time);
    cluster.delay(0, 1, time);
    cluster.assert_during(time, |_| true);
    search.duration_max(time).run_for(span);
    let _: Server = server.election_timeout(time, span).heartbeat(time).start_interval(time);
    let _: ServerCommand = ServerCommand::new(["true"]).timeout(time);
    let _ = (disturbance(3, time), fault_plan(3, time));
}

fn client(client: Client<String>) -> Client<String> {
    client.cumulative(true).detaches(true)
}
