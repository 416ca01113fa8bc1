//! Asks several nodes, and checks a condition on their answers.

use crate::Result;
use crate::connections::{Connections, Failure, FailureKind};
use crate::executor::join_all;
use crate::protocol::{Message, Request, expect};
use std::fmt::Debug;
use std::panic::{AssertUnwindSafe, catch_unwind};

pub(crate) async fn check<C: 'static, Status: Debug>(
    connections: &Connections<C>,
    request: &Request,
    ask: &impl AsyncFn(&mut C) -> Result<Status>,
    holds: &impl Fn(&[Status]) -> bool,
) -> Result<Message, Failure> {
    let results = join_all(request.nodes.iter().map(|node| connections.lend(node, ask))).await;

    let mut indexes = Vec::new();
    let mut answers = Vec::new();
    let mut error = String::from("there is no node to ask");
    for (node, result) in request.nodes.iter().zip(results) {
        match result {
            Ok(answer) => {
                indexes.push(node.index);
                answers.push(answer);
            }
            Err(failure) => error = failure.error,
        }
    }
    if answers.is_empty() {
        return Err(Failure { kind: FailureKind::Unknown, error });
    }

    if !catch_unwind(AssertUnwindSafe(|| holds(&answers))).unwrap_or(false) {
        let describe = |(index, answer)| format!("node {index}: {answer:?}");
        let details: Vec<String> = indexes.iter().zip(&answers).map(describe).collect();
        expect(false, request.name(), details.join("; "));
    }
    Ok(Message::default())
}
