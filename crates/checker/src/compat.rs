//! The names that earlier versions used. Each module re-exports its part, hidden from the documentation.
//!
//! Only the programs of users need them: nothing in this repository may use one.

/// Old names in the root of the crate.
pub(crate) mod root {
    pub use crate::{cluster_state as mirror, external as foreign};
    pub use seaworthy_text as text;

    /// Errors in files, which are now in `seaworthy-text`.
    pub mod diagnostics {
        pub use seaworthy_text::diagnostics::{
            Excerpt, FileError as ScenarioError, FileError, Problem, did_you_mean, is_within_one_typo,
            nearest,
        };
    }
}

/// Old names in `cluster_state`.
pub(crate) mod cluster_state {
    use crate::cluster_state::Finding;
    pub use crate::cluster_state::{
        ClusterState as Mirror, DiskState as DurableMirror, LogState as LogMirror, NodeState as NodeMirror,
    };

    #[doc(hidden)]
    #[expect(non_upper_case_globals, reason = "these were variants")]
    impl Finding {
        pub const Lawful: Self = Self::Expected;
        pub const Unheard: Self = Self::Impossible;
    }
}

/// Old names in `oracles`.
pub(crate) mod oracles {
    use crate::cluster_state::ClusterState;
    use crate::oracles::{CommittedLog, Judge};
    pub use crate::oracles::{CommittedLog as Canon, Violations as Found, reference as audit};
    use crate::violation::Property;
    use sim_core::ProcessId;

    #[doc(hidden)]
    impl Judge {
        #[inline]
        #[must_use]
        pub fn mirror(&self) -> &ClusterState {
            self.cluster()
        }

        #[must_use]
        pub fn canon(&self) -> &CommittedLog {
            self.committed_log()
        }

        pub fn doubt(&mut self, node: ProcessId, waived: &'static [Property]) {
            self.allow_data_loss(node, waived);
        }

        pub fn trust(&mut self, node: ProcessId) {
            self.forbid_data_loss(node);
        }

        pub fn take_bereft(&mut self) -> Vec<ProcessId> {
            self.take_data_losses()
        }
    }
}

/// Old names in `oracles::testing`.
pub(crate) mod testing {
    pub use crate::oracles::testing::run as story;
}
