//! Tests stores for openraft 0.9 that implement `RaftLogStorage` and `RaftStateMachine`.
//!
//! Import this module with `*`, which also imports Seaworthy's prelude.

mod facts;
mod log;
mod machine;
mod network;
mod raft;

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
use openraft_0_9::RaftTypeConfig;
use openraft_0_9::impls::OneshotResponder;
use openraft_0_9::storage::{RaftLogStorage, RaftStateMachine};
use std::fmt::Debug;
use std::marker::PhantomData;
use std::path::Path;

/// A type configuration with openraft's default responder.
pub trait SupportedConfig: RaftTypeConfig<Responder = OneshotResponder<Self>> {}

impl<C: RaftTypeConfig<Responder = OneshotResponder<C>>> SupportedConfig for C {}

/// Names the type configuration, the log store and the state machine of an application on openraft 0.9.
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
pub fn cluster<C: RaftTypeConfig<D: Debug>>(
    node: impl Fn() -> TestNode<C> + Copy,
) -> Builder<Service<NoModel<C::D>>> {
    Cluster::builder().server(server(node)).service()
}

/// The context of a node on this version.
type Context<C, L, M> = std::sync::Arc<crate::node::Context<OnOpenraft<C, L, M>>>;
