//! All that the usual test needs: `use seaworthy::prelude::*`.
//! With the feature `strategy`, it has the prelude of proptest too.

pub use crate::record::Role;
pub use crate::scenario::{RaftOptions, Scenario};
#[cfg(feature = "strategy")]
pub use crate::strategy::{FaultKind, Search, cases, check, search, seeds};
pub use crate::testing::{Builder, CallError, Cluster, Machine, Model, View, millis, secs};
#[cfg(feature = "servers")]
pub use crate::testing::{
    Server, ServerCommand, ServerFile, ServerOperator, ServerRole, Service, ServiceModel,
};
#[cfg(feature = "strategy")]
#[doc(no_inline)]
pub use proptest::prelude::*;
#[doc(no_inline)]
pub use serde_json::json;
