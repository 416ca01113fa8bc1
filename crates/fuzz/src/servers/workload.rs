//! What the clients of a server do in one run.

use super::Drawing;
use crate::shares::Percent;
use seaworthy_kv::{Mix, Workload};
use sim_core::Span;

impl Drawing<'_> {
    pub(super) fn workload(&mut self) {
        // A stale read shows on few keys. A lost write shows on many, where no later write hides it.
        let (keys, get) = *self.stream.pick(&[(3, 8), (20, 4), (200, 1)]);
        let cas = *self.stream.pick(&[0, 2]);
        let delete = *self.stream.pick(&[0, 0, 2]);
        let give_up = self.one_share_of_timeout(&[50, 100, 100, 300].map(Percent));

        self.scenario.workload = Some(Workload {
            clients: self.scenario.nodes.clamp(3, 5),
            // The clients work until the steps end.
            operations: 10_000,
            keys,
            mix: Mix { get, put: 6, cas, append: 0, delete, put_empty: 0 },
            think: (Span::ZERO, self.one_share_of_timeout(&[10, 20, 30].map(Percent))),
            timeout: give_up,
            give_up,
            ..Workload::default()
        });
    }
}
