//! The admin client, which takes its tasks from the cluster and can restart.

use super::{Caller, Source};
use crate::state::clients;
use crate::task::{Job, Reply, Task};
use seaworthy_runner::adapter::program::Fx;

impl Caller {
    pub(crate) const fn is_admin_client(&self) -> bool {
        matches!(self.source, Source::AdminClient)
    }

    /// Begins an admin client task. A poll runs next to the open task, and any other replaces it.
    pub(super) fn operate(&mut self, task: Task, now: u64, fx: Fx<'_, '_>) {
        if let Job::Leader = task.job {
            let number = self.send(&task);
            self.polls.insert(task.node, number);
            return;
        }

        self.end_operation(now, fx);
        let (watches, mut owner) = self.watches();
        if let Some(call) = watches.begin_for_admin_client(task, &mut owner, now, fx) {
            self.begin(call, now, fx);
        }
    }

    /// Ends all tasks, because its program starts again.
    pub(super) fn forget_tasks(&mut self, now: u64, fx: Fx<'_, '_>) {
        self.end_operation(now, fx);
        self.polls.clear();
        self.invariants.open.clear();
    }

    fn end_operation(&mut self, now: u64, fx: Fx<'_, '_>) {
        self.look_for_reply(now, fx);
        // An operation that no step waits for goes on, but nothing needs its result.
        self.end(Reply::Unknown("no answer before the next operation".into()), now, fx);
        self.watches.end_for_admin_client(None, fx);
        clients(fx).reply = None;
    }
}
