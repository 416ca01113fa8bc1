//! The context of a read request, which raft-rs passes along as bytes.

/// What the crate carries along with a read. It is unique in the cluster, as the crate requires.
pub struct Context {
    /// The node that reads, or `INVALID_ID` for a round that renews the lease.
    pub node: u64,
    /// The id of the read, or the number of the round.
    pub number: u64,
}

impl Context {
    pub fn encode(&self) -> Vec<u8> {
        [self.node.to_le_bytes(), self.number.to_le_bytes()].concat()
    }

    /// Decodes the output of [`Context::encode`], and ignores what follows it.
    pub fn decode(bytes: &[u8]) -> Self {
        let (words, _) = bytes.as_chunks();
        Self { node: u64::from_le_bytes(words[0]), number: u64::from_le_bytes(words[1]) }
    }
}
