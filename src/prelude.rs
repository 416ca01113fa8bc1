//! All that the usual test needs: `use seaworthy::prelude::*`.
//! With the feature `strategy`, it has the prelude of proptest too.

#[cfg(feature = "servers")]
#[doc(no_inline)]
pub use crate::WarningKind;
/// ```
/// # use seaworthy::prelude::*;
/// proptest!(cases(5), |(scenario in search().faults([FaultKind::Crashes, FaultKind::Partitions]))| {
///     check(&scenario)?;
/// });
/// ```
#[cfg(feature = "strategy")]
#[doc(inline)]
pub use crate::strategy::FaultKind;
#[cfg(feature = "strategy")]
pub use crate::strategy::{Search, cases, check, search, seeds};
/// ```
/// # use seaworthy::prelude::*;
/// let mut cluster = Cluster::new(3);
/// cluster.advance(millis(500));
/// cluster.advance(std::time::Duration::from_millis(1_500));
/// assert_eq!(cluster.view().now(), Span::from_secs(2));
/// ```
#[doc(inline)]
pub use crate::testing::Span;
pub use crate::testing::{ApplyContext, Builder, CallError, Cluster, Machine, Model, View, millis, secs};
#[cfg(feature = "servers")]
pub use crate::testing::{
    Server, ServerCommand, ServerFile, ServerOperator, ServerRole, Service, ServiceModel,
};
#[cfg(feature = "strategy")]
#[doc(no_inline)]
pub use proptest::prelude::*;
/// ```
/// # use seaworthy::prelude::*;
/// let mut cluster = Cluster::new(3);
/// let leader = cluster.wait_for_leader();
/// assert_eq!(cluster.node(leader).role(), Role::Leader);
/// ```
#[doc(inline)]
pub use seaworthy_record::record::Role;
/// ```
/// # use seaworthy::prelude::*;
/// let builder = Cluster::builder().options(|raft| {
///     *raft = RaftOptions::production();
///     raft.heartbeat = millis(20);
/// });
/// builder.start().wait_for_leader();
/// ```
#[doc(inline)]
pub use seaworthy_scenario::RaftOptions;
/// ```
/// # use seaworthy::prelude::*;
/// let text = r#"{ "name": "election", "nodes": 3, "steps": [{ "until": "single_leader" }] }"#;
/// let scenario = Scenario::parse("election.json", text).unwrap();
/// assert!(seaworthy::Run::new(&scenario).run().unwrap().verdict.as_expected());
/// ```
#[doc(inline)]
pub use seaworthy_scenario::Scenario;
#[doc(no_inline)]
pub use serde_json::json;
