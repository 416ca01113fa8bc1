//! The public names of the crate, checked by the compiler.

#![allow(unused_imports, reason = "a list for the compiler")]

use seaworthy_for_openraft::{
    Application, NoModel, Result, Stores, TestNode, UncheckedAnswer, seaworthy, server,
};

macro_rules! names_of {
    ($version:ident) => {
        mod $version {
            use seaworthy_for_openraft::$version::{
                ApplyContext, Builder, CallError, Cluster, FaultKind, Just, Machine, Model, NoModel,
                OnOpenraft, ProptestConfig, RaftOptions, Role, Scenario, Search, Server, ServerCommand,
                ServerFile, ServerOperator, ServerRole, Service, ServiceModel, Span, Strategy,
                SupportedConfig, TestNode, View, WarningKind, any, cases, check, cluster, json, millis, prop,
                prop_assert, prop_oneof, proptest, search, secs, seeds, server, stores,
            };
        }
    };
}

names_of!(v0_9);
names_of!(v0_10);
