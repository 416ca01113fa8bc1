//! Asks the healed cluster what an earlier outage of a bare quorum, or of one of its nodes, shows.
//!
//! These calls follow the whole liveness check, so they cannot hide another failure. A run without such an
//! outage makes none of them.

use super::round::{Round, Service};
use super::{survey, why_not_asked};
use crate::admin_client::tasks::{reachable, state};
use crate::admin_client::{AdminClient, wait_limit};
use crate::cluster::service::NodeService;
use crate::server::ConnectedServer;
use crate::verdict::{Exemption, Incident, Ruling, Status, rule};
use seaworthy_record::record::Directive;
use seaworthy_record::violation::{Facts, Violation, node_list};
use seaworthy_runner::internals::{Driver, Halt, Liveness};
use sim_core::record::MarkKind;
use sim_core::{ProcessId, Span, Stamp};

/// An outage counts as repeated after this many of the longest election timeouts. No verdict depends on it.
const REPEAT_TIMEOUTS: u64 = 10;

/// Fails the run if a node should have served in its bare quorum. Otherwise finds out whether only a second
/// missing voter has stopped a quorum.
pub(in crate::cluster) fn diagnose(
    liveness: &mut Liveness<'_, '_>,
    server: &ConnectedServer,
) -> Result<(), Halt> {
    if why_not_asked(liveness.driver).is_some() {
        return Ok(());
    }
    check_unserving_nodes(liveness.driver, server)?;

    let Some(outage) = state(liveness.driver).quorum_outage.clone() else { return Ok(()) };
    let Some(mut facts) = outage.facts.as_deref().cloned() else { return Ok(()) };
    let Facts::NoQuorumService { down, has_served: None, survives_one, .. } = &mut facts else {
        return Ok(());
    };
    if down.len() < 2 || !survives_only_one(liveness, server, down)? {
        return Ok(());
    }

    *survives_one = Some(true);
    let stamp = Stamp { number: outage.record, at: outage.at };
    let step = outage.step.unwrap_or_default();
    state(liveness.driver).quorum_outage = Some(Violation::of(facts, stamp, None).in_step(&step));
    Ok(())
}

/// Fails the run if a voter that did not serve in a bare quorum serves as a follower again.
fn check_unserving_nodes(driver: &mut Driver<'_>, server: &ConnectedServer) -> Result<(), Halt> {
    for (node, violation) in core::mem::take(&mut state(driver).partial_outages) {
        let nodes = reachable(driver);
        let within = wait_limit(driver, server);
        let is_due = AdminClient::new(driver, server, nodes, within).serves_as_follower(node)?;

        let exemptions = Vec::from_iter((!is_due).then_some(Exemption::Follower));
        let status = Status { exemptions, ..Status::default() };
        if rule(Incident::PartialOutage, state(driver).phase, &status) == Ruling::Fail {
            return Err(Halt::Failed(violation.into()));
        }
    }
    Ok(())
}

/// Returns whether the cluster behaves like one that keeps three copies: it stops again without all these
/// voters, and each other node serves under load without any one of them.
fn survives_only_one(
    liveness: &mut Liveness<'_, '_>,
    server: &ConnectedServer,
    down: &[ProcessId],
) -> Result<bool, Halt> {
    let survey = survey(liveness.driver, server);
    if !survey.tolerates(down) || !down.iter().all(|node| survey.tolerates(&[*node])) {
        return Ok(false);
    }
    let members = state(liveness.driver).members();
    let mut stragglers = Span::ZERO;
    liveness.driver.direct(Directive::Settled(false));

    // An outage that does not repeat has come from the state in which the faults left the cluster.
    annotate(liveness.driver, down);
    let mut round = Round::begin(liveness, server, &members, down, &mut stragglers)?;
    round.within = round.within.min(server.election_timeout_max().times(REPEAT_TIMEOUTS));
    if round.ask(&mut round.admin_client(liveness.driver), Service::EachKind)?.is_ok() {
        return Ok(false);
    }

    for single in down.chunks(1) {
        annotate(liveness.driver, single);
        let round = Round::begin(liveness, server, &members, single, &mut stragglers)?;
        let mut admin = round.admin_client(liveness.driver);
        let Ok(probe) = round.ask(&mut admin, Service::UnderWrites)? else { return Ok(false) };
        for node in round.quorum.iter().copied() {
            if !matches!(admin.ask_node(node, &probe)?, NodeService::Serves) {
                return Ok(false);
            }
        }
    }
    Ok(true)
}

fn annotate(driver: &mut Driver<'_>, down: &[ProcessId]) {
    let caption = format!("end: to explain the outage, ask the cluster without {}", node_list(down));
    driver.annotate(MarkKind::Check, caption);
}
