//! What all nodes of an implementation share.

use crate::Adapter;
use crate::sight::{Hidden, Sight};
use std::sync::Arc;

pub(crate) struct Settings<A: Adapter> {
    pub(crate) adapter: Arc<A::Settings>,
    pub(crate) has_blocking_storage: bool,
    pub(crate) hidden: Hidden,
    /// Collects what the adapter shows, during its trial run.
    pub(crate) sight: Option<Arc<Sight>>,
}
