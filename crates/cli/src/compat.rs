//! Old names, kept for programs that use them. No other code of this crate may use them.
//!
//! The module `x` re-exports the names in `in_x`.

use crate::debug::{Debugger, Recording, Reply};

pub(crate) mod in_debug {
    pub use crate::debug::{
        Direction as Way, FirstDifference as Parting, NodeStates as Picture, Recording as Tape,
        Renderer as Paper,
    };
}

#[doc(hidden)]
impl Debugger {
    pub fn obey(&mut self, line: &str) -> Reply {
        self.execute(line)
    }
}

#[doc(hidden)]
impl Recording {
    #[must_use]
    pub fn told(&self, event: usize) -> Vec<String> {
        self.describe(event)
    }
}
