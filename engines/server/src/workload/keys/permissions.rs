//! `Permit` and `Access`. The permission of a user is checked as a key: granting it is a put, withdrawing it
//! is a delete, and using it is a get.

use crate::admin_client::tasks::clients;
use crate::admin_client::{AdminClient, Outage};
use crate::task::{Job, Reply, Served, bytes};
use crate::workload::turn::{Draw, Turn};
use seaworthy_kv::ServerWork;
use seaworthy_node::ClientOperation;
use seaworthy_record::record::{Action, Call, ReadKind, Return};
use sim_core::ProcessId;

/// The users of a run with permissions.
const USERS: [&str; 2] = ["user0", "user1"];

/// The value of the key that stands for a permission, while its user has it.
const ALLOWED: &str = "allowed";

/// Returns the users that the setup of the cluster must create.
pub(crate) const fn users(work: ServerWork) -> &'static [&'static str] {
    if work.permission > 0 { &USERS } else { &[] }
}

/// Returns the job for an action on the permission of the user with this index.
fn job(index: u64, action: Action) -> Job {
    let user = USERS[usize::try_from(index).expect("there are few users")];
    let key = Call::PERMISSION_KEY + index;
    let key_name = Some(format!("permission of {user}").into());
    let call = Call { client: 0, number: 0, key, key_name, action, read: ReadKind::Log };
    Job::Permission { user, call }
}

/// Draws a call. Half of the calls use a permission.
pub(crate) fn draw(turn: &Turn<'_>) -> Job {
    let action = match turn.below(Draw::First, 4) {
        0 => Action::Put(bytes(ALLOWED)),
        1 => Action::Delete,
        _ => Action::Get,
    };
    job(turn.below(Draw::Second, USERS.len() as u64), action)
}

pub(crate) fn grant_and_withdraw() -> Vec<Job> {
    vec![job(0, Action::Put(bytes(ALLOWED))), job(0, Action::Delete)]
}

/// Returns the use of the permission of the user with this index.
pub(crate) fn access(index: u64) -> Job {
    job(index, Action::Get)
}

/// Returns the record that ends a call. An access that is allowed has found the key.
pub(crate) fn returned(call: &Call, reply: &Reply) -> Return {
    let Reply::Served(served) = reply else { return super::returned(call, reply) };
    let value = served.is_true().then(|| bytes(ALLOWED));
    super::returned(call, &Reply::Served(Served { values: vec![value], ..Served::default() }))
}

/// Lets each of these nodes say what each user may do, if the run has users.
pub(crate) fn read_back(admin: &mut AdminClient<'_, '_>, nodes: Vec<ProcessId>) -> Result<(), Outage> {
    if !clients(admin.driver).tallies.has(ClientOperation::Permit) {
        return Ok(());
    }
    for node in nodes {
        for user in 0..USERS.len() as u64 {
            // A follower may refuse.
            drop(admin.read(&access(user), node)?);
        }
    }
    Ok(())
}
