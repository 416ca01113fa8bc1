//! Recognizes a state machine whose values share their state.
//!
//! Only replicated state counts. Values may share what `==` and snapshots leave out, such as metrics.

use super::texts::{contrasted, shown};
use crate::testing::machine::{Machine, sorted_bytes};
use core::fmt::Debug;

/// A machine in its initial state that gets no command. It changes only if `Default` shares its state.
///
/// It is never compared with `==`: that is true for one shared state, or takes the same lock twice.
pub(super) struct Bystander<M> {
    machine: M,
    text: String,
    snapshot: Vec<u8>,
}

impl<M: Machine> Bystander<M> {
    /// Returns `None` if the initial state has no snapshot, which a run may never need.
    pub(super) fn new() -> Option<Self> {
        let machine = M::default();
        let snapshot = sim_core::catch_panic(|| machine.snapshot()).ok()?;
        Some(Self { text: format!("{machine:?}"), snapshot, machine })
    }

    /// Returns the message for the user, if the command of another machine has changed this one.
    pub(super) fn change(&self, command: &dyn Debug) -> Option<String> {
        let text = format!("{:?}", self.machine);
        if text == self.text {
            return None;
        }

        // A snapshot may have the time, and a hash map any order.
        let restored = |snapshot: &[u8]| {
            let text = sim_core::catch_panic(|| M::restore(snapshot).map(|machine| format!("{machine:?}")));
            Some(sorted_bytes(&text.ok()?.ok()?))
        };
        let snapshot = self.machine.snapshot();
        if snapshot == self.snapshot {
            return None;
        }

        // The texts show nothing if each restore prints another one, for example with a counter or a time.
        let initial = restored(&self.snapshot)?;
        if restored(&self.snapshot)? != initial || restored(&snapshot)? == initial {
            return None;
        }

        let [before, after] = contrasted(&format_args!("{}", self.text), &self.machine);
        Some(format!(
            "the `Default` of your state machine shares its state\n\
             one machine got the command {}, and another one changed:\nbefore: {before}\nafter: {after}\n\
             `Default` must create a new state, and use no `static`",
            shown(command)
        ))
    }
}

/// Returns the message for a clone that the command of its original has changed.
pub(super) fn changed_clone<M: Machine>(command: &dyn Debug, before: &M, after: &M) -> String {
    let [before, after] = contrasted(before, after);
    format!(
        "the `Clone` of your state machine shares its state\n\
         a machine got the command {}, and its clone changed:\nbefore: {before}\nafter: {after}\n\
         `Clone` must copy deeply, also what is behind an `Arc`: the checks keep clones of earlier states",
        shown(command)
    )
}
