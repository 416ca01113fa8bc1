//! Old names, kept for programs that use them. No other code of this crate may use them.

use crate::{Debugger, Recording, Reply};

pub(crate) mod root {
    pub use crate::{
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
