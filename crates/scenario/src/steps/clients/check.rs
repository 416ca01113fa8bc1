//! Checks of a call, and of the answer that it expects.

use super::{Call, CallAnswer, Operation, OperationKind};
use crate::steps::Checker;

/// The longest command or query for the state machine of a test, in bytes.
const JSON_MAX: usize = 1 << 16;

impl Checker {
    pub(crate) fn call(&mut self, call: &Call) {
        self.some_target("to", call.to.as_ref());
        self.under("op", |c| c.operation(&call.op));
        self.under("within", |c| c.time(call.within));

        let kind = call.op.kind();
        self.under("kind", |c| {
            c.wrong_if(
                call.kind.is_some() && !matches!(kind, OperationKind::Get | OperationKind::Query),
                || "only a `get` or `query` has a `kind`: expected none".to_owned(),
            );
        });
        if let Some(answer) = &call.expect {
            self.under("expect", |c| c.call_answer(answer, call, kind));
        }

        if let Some(name) = &call.bind {
            self.under("bind", |c| {
                c.wrong_if(call.expect == Some(CallAnswer::Timeout), || {
                    "a call without an answer binds no node: expected `ok` with `bind`".to_owned()
                });
                c.wrong_if(!call.wait, || {
                    "a call without `wait` has no answer yet: expected `wait` with `bind`".to_owned()
                });
            });
            self.give_nodes(name);
        }
    }

    fn operation(&mut self, operation: &Operation) {
        match operation {
            Operation::Get(_) | Operation::Delete(_) => {}
            Operation::Execute(json) => self.under("execute", |c| c.for_machine(json)),
            Operation::Query(json) => self.under("query", |c| c.for_machine(json)),
            Operation::Put(written) => self.under("put", |c| c.under("value", |c| c.value(&written.value))),
            Operation::Append(written) => {
                self.under("append", |c| c.under("value", |c| c.value(&written.value)));
            }
            Operation::Cas(cas) => self.under("cas", |c| {
                if let Some(expected) = &cas.expected {
                    c.under("expected", |c| c.value(expected));
                }
                c.under("value", |c| c.value(&cas.value));
            }),
        }
    }

    /// Checks a command or a query for the state machine of a test.
    fn for_machine(&mut self, json: &str) {
        if !self.has_machine {
            self.undefined(
                "only a Rust test takes this call: expected `test_code` with `machine` or `model`",
            );
        }
        let length = json.len();
        self.wrong_if(length > JSON_MAX, || format!("{length} bytes of JSON: expected at most {JSON_MAX}"));
    }

    fn call_answer(&mut self, answer: &CallAnswer, call: &Call, kind: OperationKind) {
        let fits = match answer {
            CallAnswer::Ok | CallAnswer::Timeout => true,
            CallAnswer::NotLeader => {
                self.wrong_if(call.to.is_none(), || {
                    "a client without `to` looks for the leader and is never refused: expected `to` with \
                     `not_leader`"
                        .to_owned()
                });
                true
            }
            CallAnswer::Value(value) => {
                self.under("value", |c| c.value(value));
                matches!(
                    kind,
                    OperationKind::Get | OperationKind::Cas | OperationKind::Execute | OperationKind::Query
                )
            }
            CallAnswer::Mismatch => kind == OperationKind::Cas,
            CallAnswer::NotFound => matches!(kind, OperationKind::Get | OperationKind::Delete),
        };

        self.wrong_if(!fits, || {
            "this operation never has that answer: expected `ok` or `timeout`\n`value` is of `get` and \
             `cas`, `mismatch` of `cas`, `not_found` of `get` and `delete`"
                .to_owned()
        });
    }
}
