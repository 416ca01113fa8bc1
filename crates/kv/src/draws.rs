//! The random decisions of a client.
//!
//! Names each decision. Must not know where the random numbers come from.

/// What a draw decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Purpose {
    /// The kind of operation.
    Operation,
    /// The key.
    Key,
    /// How a get is performed.
    ReadKind,
    /// The server to ask.
    Server,
    /// The server to ask to open a session.
    OpenServer,
    /// The server to ask to close the session at the end.
    CloseServer,
}

/// The key of a draw: what it decides. Omitting an operation from a workload therefore leaves all other draws
/// unchanged.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct Decision {
    /// The client.
    pub client: u16,
    /// The number of its operation, from 1.
    pub operation: u64,
    /// What is decided about the operation.
    pub purpose: Purpose,
    /// Distinguishes decisions with the same purpose for the same operation, such as those of retries.
    pub ordinal: u32,
}

impl Decision {
    /// Returns the purpose as a number, for hosts that key their draws by numbers.
    #[must_use]
    pub const fn purpose_code(self) -> u32 {
        match self.purpose {
            Purpose::Operation => 0,
            Purpose::Key => 1,
            Purpose::ReadKind => 2,
            Purpose::Server => 3,
            Purpose::OpenServer => 4,
            Purpose::CloseServer => 5,
        }
    }

    /// Returns the operation and the ordinal as one number. It is unique, since a client has at most
    /// 1,000,000 operations.
    #[must_use]
    pub const fn which(self) -> u64 {
        self.operation << 32 | self.ordinal as u64
    }
}

/// A source of random numbers for clients.
pub trait Draws {
    /// Returns a number below `bound`, which is at least 1. The number must depend on `which`, and not on
    /// earlier draws.
    fn below(&mut self, which: Decision, bound: u64) -> u64;
}

/// Draws an index into `weights`, with a probability proportional to its weight.
///
/// # Panics
///
/// If all weights are 0.
pub(crate) fn weighted(draws: &mut impl Draws, which: Decision, weights: &[u32]) -> usize {
    let total: u64 = weights.iter().map(|weight| u64::from(*weight)).sum();
    assert!(total > 0, "at least one weight is above 0");
    let mut rest = draws.below(which, total);
    for (index, weight) in weights.iter().enumerate() {
        match rest.checked_sub(u64::from(*weight)) {
            Some(left) => rest = left,
            None => return index,
        }
    }
    unreachable!("a draw is below its bound")
}
