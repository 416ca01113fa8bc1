//! `Execute` and `Query`: the commands and queries of a Rust test's own model.
//!
//! Only the test knows what they mean. So no workload draws them, and the admin client can only repeat them.
//! A command such as `create` need not succeed twice, so errors from all nodes cause only a warning.

use super::Demand;
use super::keys::Key;
use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Attempt, Outage};
use crate::tallies::{Tallies, last_error, unserved};
use crate::task::{CallKind, Job};
use core::ops::ControlFlow::{Break, Continue};
use seaworthy_node::{ClientOperation, ServerOffer};
use seaworthy_outcome::RunWarning;
use seaworthy_record::record::{Action, Call, ReadKind};
use sim_core::small_map::SmallSet;

/// The maximum number of distinct queries that the admin client repeats at the end.
const QUERIES_MAX: usize = 32;

/// The queries that the scenario's clients have asked, as JSON.
#[derive(Clone, Debug, Default)]
pub(crate) struct Queries(SmallSet<Box<str>>);

impl Queries {
    /// Notes that one of the scenario's clients begins a call.
    pub(crate) fn note_call(&mut self, call: &Call) {
        if let Action::Query(query) = &call.action {
            self.0.insert(query.clone());
        }
    }

    pub(crate) fn final_reads(&self, read: ReadKind) -> impl Iterator<Item = Job> {
        let actions = self.0.iter().take(QUERIES_MAX).cloned().map(Action::Query);
        actions
            .map(move |action| Job::Key(Call { client: 0, number: 0, key: 0, key_name: None, action, read }))
    }

    /// Returns a warning if the run has commands but no query, although the client could ask one.
    pub(crate) fn warning(&self, offer: &ServerOffer, tallies: &Tallies) -> Option<RunWarning> {
        let omits_queries = offer.offers(ClientOperation::Query) && self.0.is_empty();
        let what = "the run has no query, so nothing has read back its last commands";
        (tallies.has(ClientOperation::Execute) && omits_queries)
            .then(|| unserved(what, "; in a search, add `.queries`"))
    }
}

/// Returns the kinds of call of this model that the cluster has served.
pub(crate) fn served_kinds(admin: &mut AdminClient<'_, '_>) -> Vec<CallKind> {
    let mut kinds = clients(admin.driver).served.kinds();
    kinds.retain(|kind| matches!(kind, CallKind::Execute | CallKind::Query));
    kinds
}

/// Repeats the last query and the last command until any node of a bare quorum serves them.
pub(crate) fn await_any_node(admin: &mut AdminClient<'_, '_>) -> Result<(), Outage> {
    let kinds = served_kinds(admin);
    if kinds.contains(&CallKind::Query) {
        let mut demand = Demand::new(CallKind::Query, Key::probe());
        admin.retry_on_any(|admin, node| admin.try_demand(&mut demand, node))?;
    }
    if kinds.contains(&CallKind::Execute)
        && let Some(error) = await_command(admin)?
    {
        admin
            .driver
            .warn(unserved("no node of a bare quorum served the last command again", &last_error(&error)));
    }
    Ok(())
}

/// Repeats the last command until one node serves it, or all answer with an error. Returns the last of those.
pub(super) fn await_command(admin: &mut AdminClient<'_, '_>) -> Result<Option<String>, Outage> {
    let mut demand = Demand::new(CallKind::Execute, Key::probe());
    admin.repeat(None, &mut |admin| {
        let mut last = String::new();
        let mut timeout = None;
        for node in admin.candidates.clone() {
            match admin.try_demand(&mut demand, node)? {
                Attempt::Served(()) => return Ok(Break(None)),
                Attempt::Failed(error) if admin.has_hung => timeout = Some(error),
                Attempt::Failed(error) => last = error,
            }
        }
        Ok(timeout.map_or(Break(Some(last)), Continue))
    })
}

/// Gives the last command to each node of a healed cluster. Unlike in a bare quorum, it is an outage if one
/// of them hangs, even after another has served.
pub(crate) fn await_each_node(admin: &mut AdminClient<'_, '_>) -> Result<(), Outage> {
    let mut demand = Demand::new(CallKind::Execute, Key::probe());
    let mut errors = Vec::new();
    for node in admin.nodes.clone() {
        errors.extend(admin.await_answer(&mut demand, node, 1)?.error());
    }

    if errors.len() == admin.nodes.len()
        && let Some(error) = errors.last()
    {
        admin
            .driver
            .warn(unserved("after healing, no node served the last command again", &last_error(error)));
    }
    Ok(())
}
