//! The names that earlier versions used, hidden from the documentation.
//!
//! Only the programs of users need them: nothing in this repository may use one.

use crate::events::{EventKind, Header, Leaders};

#[doc(hidden)]
impl Header {
    #[must_use]
    pub fn tells(&self, kind: EventKind) -> bool {
        self.records(kind)
    }
}

#[doc(hidden)]
impl Leaders {
    #[must_use]
    pub fn story(&self, header: &Header) -> String {
        self.summary(header)
    }
}
