//! Tests stores for openraft 0.10.
//!
//! Import this module with `*`, which also imports Seaworthy's prelude.

mod facts;
mod log;
mod machine;
mod network;
mod raft;
mod responders;

#[doc(no_inline)]
pub use crate::{NoModel, TestNode, server};
#[doc(no_inline)]
pub use proptest::prelude::*;
#[doc(no_inline)]
pub use seaworthy::prelude::{
    ApplyContext, Builder, CallError, Cluster, FaultKind, Machine, Model, RaftOptions, Role, Scenario,
    Search, Server, ServerCommand, ServerFile, ServerOperator, ServerRole, Service, ServiceModel, Span, View,
    WarningKind, cases, check, json, millis, search, secs, seeds,
};

use crate::Stores;
use openraft_0_10::RaftTypeConfig;
use openraft_0_10::impls::{ChangeMembers, Membership};
use openraft_0_10::storage::{RaftLogStorage, RaftStateMachine};
use openraft_0_10::type_config::alias::{NodeIdOf, NodeOf};
use std::marker::PhantomData;
use std::path::Path;

/// A type configuration with openraft's own types for memberships.
pub trait SupportedConfig:
    RaftTypeConfig<
        Membership = Membership<NodeIdOf<Self>, NodeOf<Self>>,
        MembershipEdit = ChangeMembers<NodeIdOf<Self>, NodeOf<Self>>,
    >
{
}

impl<C> SupportedConfig for C where
    C: RaftTypeConfig<
            Membership = Membership<NodeIdOf<C>, NodeOf<C>>,
            MembershipEdit = ChangeMembers<NodeIdOf<C>, NodeOf<C>>,
        >
{
}

/// Names the type configuration, the log store and the state machine of an application on openraft 0.10.
pub struct OnOpenraft<C, L, M>(PhantomData<fn(C, L, M)>);

/// Describes the stores that `open` opens in a directory, at each start of a node. The directory exists.
pub fn stores<C: SupportedConfig, L: RaftLogStorage<C>, M: RaftStateMachine<C>>(
    open: impl AsyncFnOnce(&Path) -> crate::Result<(L, M)> + 'static,
) -> Stores<OnOpenraft<C, L, M>> {
    Stores::new(open)
}

/// Returns a cluster without a model, whose nodes run this test.
///
/// # Panics
///
/// As [`server`] does, and on a system that cannot run servers.
#[track_caller]
pub fn cluster<C: RaftTypeConfig>(node: impl Fn() -> TestNode<C> + Copy) -> Builder<Service<NoModel<C::D>>> {
    Cluster::builder().server(server(node)).service()
}

/// The context of a node on this version.
type Context<C, L, M> = std::sync::Arc<crate::node::Context<OnOpenraft<C, L, M>>>;
