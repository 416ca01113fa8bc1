//! Lends connections to operations, and decides what their errors mean.

use crate::Result;
use crate::executor::BoxFuture;
use crate::protocol::Node;
use crate::task::within_limit;
use std::cell::RefCell;
use std::collections::BTreeMap;
use std::error::Error;
use std::{fmt, iter};

/// Says that an operation has certainly had no effect, and never will: for example, the node has answered
/// that it does not lead. It may be the source of another error.
#[derive(Debug)]
pub struct NoEffect(pub String);

impl fmt::Display for NoEffect {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.0)
    }
}

impl Error for NoEffect {}

/// The results of the protocol other than `ok`.
#[derive(Clone, Copy, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "snake_case")]
pub(crate) enum FailureKind {
    NoEffect,
    Unconnected,
    Unknown,
}

pub(crate) struct Failure {
    pub(crate) kind: FailureKind,
    pub(crate) error: String,
}

type Cause = dyn Error + 'static;

impl Failure {
    fn new(kind: FailureKind, error: &Cause) -> Self {
        let texts: Vec<String> = causes(error).map(ToString::to_string).collect();
        Self { kind, error: texts.join(": ") }
    }

    fn of_operation(error: &Cause) -> Self {
        let has_no_effect = causes(error).any(Cause::is::<NoEffect>);
        Self::new(if has_no_effect { FailureKind::NoEffect } else { FailureKind::Unknown }, error)
    }
}

fn causes(error: &Cause) -> impl Iterator<Item = &Cause> {
    iter::successors(Some(error), |&error| error.source())
}

/// Erases the type of the function that connects.
trait Connect<C> {
    fn connect<'a>(&'a self, node: &'a Node) -> BoxFuture<'a, Result<C>>;
}

impl<C: 'static, F: AsyncFn(&Node) -> Result<C>> Connect<C> for F {
    fn connect<'a>(&'a self, node: &'a Node) -> BoxFuture<'a, Result<C>> {
        Box::pin(self(node))
    }
}

/// A connection, with the message of its last dequeue if that is not acknowledged.
pub(crate) struct Pooled<C> {
    pub(crate) connection: C,
    pub(crate) message: Option<String>,
}

pub(crate) struct Connections<C> {
    connector: Box<dyn Connect<C>>,
    /// The connections that no operation uses, by the index of their node.
    idle: RefCell<BTreeMap<u64, Vec<Pooled<C>>>>,
}

impl<C: 'static> Connections<C> {
    pub(crate) fn new(connect: impl AsyncFn(&Node) -> Result<C> + 'static) -> Self {
        Self { connector: Box::new(connect), idle: RefCell::default() }
    }

    /// Runs an operation on an idle or new connection, and keeps that unless the outcome is unknown.
    pub(crate) async fn lend<T>(
        &self,
        node: &Node,
        run: impl AsyncFnOnce(&mut C) -> Result<T>,
    ) -> Result<T, Failure> {
        let mut pooled = self.take(node).await?;
        let result = attempt(run(&mut pooled.connection)).await;
        self.give_back(node, pooled, result)
    }

    /// Returns an idle or new connection.
    pub(crate) async fn take(&self, node: &Node) -> Result<Pooled<C>, Failure> {
        let idle = self.idle.borrow_mut().entry(node.index).or_default().pop();
        match idle {
            Some(pooled) => Ok(pooled),
            None => Ok(Pooled { connection: self.open(node).await?, message: None }),
        }
    }

    /// Returns the connection that has got a message. On another one, its tag could mean another message.
    pub(crate) fn take_holder(&self, node: &Node, message: &str) -> Result<Pooled<C>, Failure> {
        let mut all = self.idle.borrow_mut();
        let idle = all.entry(node.index).or_default();
        let Some(index) = idle.iter().rposition(|pooled| pooled.message.as_deref() == Some(message)) else {
            let error = "no free connection holds the message".to_string();
            return Err(Failure { kind: FailureKind::NoEffect, error });
        };
        Ok(Pooled { connection: idle.remove(index).connection, message: None })
    }

    /// Keeps a connection unless the outcome of its operation is unknown, and returns that outcome.
    pub(crate) fn give_back<T>(
        &self,
        node: &Node,
        pooled: Pooled<C>,
        result: Result<T, Failure>,
    ) -> Result<T, Failure> {
        if !result.as_ref().is_err_and(|failure| failure.kind == FailureKind::Unknown) {
            self.idle.borrow_mut().entry(node.index).or_default().push(pooled);
        }
        result
    }

    pub(crate) async fn open(&self, node: &Node) -> Result<C, Failure> {
        let connection = within_limit(self.connector.connect(node)).await;
        connection.map_err(|error| Failure::new(FailureKind::Unconnected, &*error))
    }
}

/// Runs an operation that has its connection, until the time limit.
pub(crate) async fn attempt<T>(operation: impl Future<Output = Result<T>>) -> Result<T, Failure> {
    within_limit(operation).await.map_err(|error| Failure::of_operation(&*error))
}
