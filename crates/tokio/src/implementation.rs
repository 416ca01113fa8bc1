//! Turns an adapter into an implementation, whose declaration says what the adapter hides.

use crate::Adapter;
use crate::adapter::server::Settings;
use crate::node::TokioNode;
use crate::runtime::NO_FLAG;
use crate::sight::{Hidden, Sight};
use seaworthy_node::{Convention, Declaration, Difference, Implementation};
use std::sync::Arc;

/// Why no node can run whose leader nothing would show.
const NO_LEADER: &str = "\
the adapter does not show which node leads, and no scenario can run without that
return the role from `Adapter::status`, or describe AppendEntries in `Adapter::describe`
if each new leader appends an entry at once, it is enough to declare `Difference::AlwaysNoop`";

/// Creates an implementation whose nodes run the adapter `A`, each on a runtime of its own.
///
/// It adds what holds for every Raft on tokio to the declaration: [`Convention::LateAnswers`],
/// [`Difference::OwnTimers`] and [`Difference::LateSends`]. It also runs three nodes up to their first
/// command, to learn what the adapter shows. The checks and scenarios that need more are left out.
#[must_use]
pub fn implementation<A: Adapter>(declaration: Declaration, settings: A::Settings) -> Implementation {
    let declaration = declaration
        .with_conventions([Convention::LateAnswers])
        .with_differences([Difference::OwnTimers, Difference::LateSends])
        .with_abilities(|abilities| abilities.runs_on_tokio = true);
    let adapter = Arc::new(settings);
    let create = |declaration: Declaration, hidden, sight| {
        let has_blocking_storage = declaration.follows(Convention::BlockingStorage);
        let adapter = Arc::clone(&adapter);
        let settings = Settings { adapter, has_blocking_storage, hidden, sight };
        Implementation::new::<TokioNode<A>>(declaration, settings)
    };
    if !cfg!(tokio_unstable) {
        return create(declaration, Hidden::default(), None).unable_to_run(NO_FLAG);
    }

    let sight = Arc::new(Sight::default());
    let hidden = sight.try_out(&create(declaration.clone(), Hidden::default(), Some(Arc::clone(&sight))));
    let hides_leader = hidden.roles && hidden.entries && !declaration.differs(Difference::AlwaysNoop);
    let implementation = create(declare(declaration, hidden), hidden, None);
    if hides_leader { implementation.unable_to_run(NO_LEADER) } else { implementation }
}

fn declare(declaration: Declaration, hidden: Hidden) -> Declaration {
    // The commit index that we know is only a lower bound, so a new leader may announce a higher one.
    let inherited = hidden.empty_entries.then_some(Difference::InheritedCommitIndex);
    declaration.with_differences(inherited).with_abilities(|abilities| {
        abilities.hides_roles = hidden.roles;
        abilities.hides_messages = hidden.entries || hidden.acknowledgements || hidden.votes;
        // A lone voter sends nothing, and need not write its vote.
        abilities.needs_three_voters = hidden.roles;
    })
}
