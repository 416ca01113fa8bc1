//! Checks through the admin client that healthy servers serve. It must not name an operation of a data model.
//!
//! | module | asks |
//! |---|---|
//! | `healed.rs` | for all that a healed cluster must do, in order, and whether it has settled |
//! | `each_node.rs` | each node for one write and one read, in a cluster that may lack some voters |
//! | `failed_disks.rs` | the nodes whose disks have failed, before they are restarted |

mod each_node;
mod failed_disks;
mod healed;
#[cfg(test)]
mod tests;

pub(super) use each_node::NodeService;
