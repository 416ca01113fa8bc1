//! What Jepsen's histories leave open, and what a verdict assumes about it.

use crate::history::{Action, History, Model, NullRead, Operation, Outcome, Value};

/// What a verdict assumes about a Jepsen test.
/// Empty if the history is linearizable without it, or if it is not one of Jepsen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Assumed {
    /// The value that every key held at first. Jepsen's histories do not say it.
    pub initial: Option<Value>,
    /// The number of reads that returned null. They were not checked: null means "not known", as in the
    /// registers of Jepsen's checker.
    pub nulls: usize,
}

impl Assumed {
    /// Returns what is open in this history.
    pub fn find(history: &History, model: &Model) -> Self {
        let leaves = history.leaves_open();
        let is_null = |operation: &&Operation| operation.outcome == Outcome::Read(None);
        let nulls = match leaves.null {
            NullRead::Absent => 0,
            NullRead::Unknown | NullRead::Either => history.operations().iter().filter(is_null).count(),
        };
        let initial =
            if leaves.initial && model.initial.is_none() { history.unstated_initial() } else { None };
        Self { initial, nulls }
    }
}

impl History {
    /// Returns why no order of the operations could be wrong, if that is so: then a check shows nothing.
    /// `assumed` is what the verdict assumed.
    #[must_use]
    pub fn nothing_to_check(&self, assumed: &Assumed) -> Option<&'static str> {
        let mut known = false;
        let mut reads = false;
        let mut writes = false;
        for operation in self.operations() {
            let is_unknown = match &operation.outcome {
                Outcome::Unknown | Outcome::Failed => true,
                Outcome::Read(None) => assumed.nulls > 0,
                Outcome::Read(Some(_)) | Outcome::Done | Outcome::Mismatch(_) => false,
            };
            known |= !is_unknown;
            reads |= !is_unknown && (operation.action == Action::Get || operation.action.is_cas());
            writes |= operation.action != Action::Get
                && !matches!(operation.outcome, Outcome::Failed | Outcome::Mismatch(_));
        }

        match (known, reads, writes) {
            (false, _, _) => Some("no call returned a result that is known"),
            (true, false, _) => Some("no call read anything"),
            (true, true, false) => Some("no call wrote anything"),
            (true, true, true) => None,
        }
    }
}
