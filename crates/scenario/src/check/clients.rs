//! Checks of workloads, clients and calls.

use super::Checker;
use crate::document::NODES_MAX;
use crate::path::Segment;
use crate::steps::{Call, CallAnswer, Operation, OperationKind};
use crate::target::{Client, Target};
use seaworthy_kv::Workload;
use sim_core::ProcessId;

/// The longest value that a call may write, in bytes.
const VALUE_MAX: usize = 1_000;

/// The longest command or query for the state machine of a test, in bytes.
const JSON_MAX: usize = 1 << 16;

impl Checker {
    pub(crate) fn workload(&mut self, workload: &Workload) {
        for wrong in workload.check() {
            let keys = wrong.path.iter().map(|key| Segment::Key((*key).to_owned()));
            self.path.0.extend(keys);
            self.wrong(wrong.problem);
            self.path.0.truncate(self.path.0.len() - wrong.path.len());
        }
    }

    /// Checks that all processes fit: each client name of a call is a process, like each node and each client
    /// of the workload.
    pub(crate) fn room_for_callers(&mut self) {
        let nodes = self.nodes;
        let clients = self.clients;
        let callers = self.callers.len();
        if nodes > NODES_MAX || clients > Workload::CLIENTS_MAX {
            return;
        }

        let most = i32::from(ProcessId::COUNT_MAX) - i32::from(nodes) - i32::from(clients);
        let Ok(most) = usize::try_from(most) else {
            let most = ProcessId::COUNT_MAX - nodes;
            self.wrong(format!(
                "{clients} clients of a workload and {nodes} nodes: expected at most {most} clients"
            ));
            return;
        };
        self.wrong_if(callers > most, || {
            format!(
                "{callers} clients that call, {nodes} nodes and {clients} clients of a workload: expected at \
                 most {most} that call"
            )
        });
    }

    pub(crate) fn client(&mut self, client: &Client) {
        match client {
            Client::Number(_) if !self.has_workload => {
                self.undefined(format!(
                    "there is no {client}: the scenario has no workload, so expected none"
                ));
            }
            Client::Number(number) => {
                let clients = self.clients;
                if *number >= clients {
                    self.undefined(format!(
                        "there is no {client}: the workload has {clients} clients, so expected less than \
                         {clients}"
                    ));
                }
            }
            Client::Name(name) => {
                if self.is_caller(name) {
                    return;
                }

                let hint = self.nearest(name.as_str(), self.callers.iter().map(crate::Name::as_str));
                let hint = hint.map_or_else(String::new, |word| format!("\ndid you mean `client {word}`?"));
                self.undefined(format!("there is no {client}: expected a client that a `call` names{hint}"));
            }
        }
    }

    pub(crate) fn any_clients(&mut self) {
        if !self.has_workload && self.callers.is_empty() {
            self.undefined("there are no clients: expected a `workload`, or steps that `call`");
        }
    }

    /// Checks a target that must be clients.
    pub(crate) fn client_target(&mut self, target: &Target) {
        match target {
            Target::Clients => self.any_clients(),
            Target::Client(client) => self.client(client),
            Target::List(items) => {
                self.wrong_if(items.is_empty(), || {
                    "an empty list names no client: expected at least one".to_owned()
                });
                self.each(items, Self::client_target);
            }
            other => {
                self.wrong(format!("`{other}` is no client: expected `clients`, or one, such as `client 0`"))
            }
        }
    }

    /// Checks clients of the workload; by default all.
    pub(crate) fn workload_clients(&mut self, clients: Option<&Target>) {
        if !self.has_workload {
            self.undefined("there are no clients to start or stop: expected a `workload`");
            return;
        }
        if let Some(target) = clients {
            self.under("clients", |c| c.worker_target(target));
        }
    }

    /// Checks a target that must be clients of the workload. Clients of `call` wait for steps: stopping one
    /// would end it for good, and its next call would never return.
    fn worker_target(&mut self, target: &Target) {
        match target {
            Target::Client(Client::Name(name)) if self.is_caller(name) => self.wrong(format!(
                "`{target}` makes only the calls of `call` steps: expected clients of the workload, such as \
                 `client 0`"
            )),
            Target::Clients if !self.callers.is_empty() => self.wrong(
                "`clients` are also those that make calls: expected clients of the workload, such as `client \
                 0`\nwithout a target all of the workload are meant",
            ),
            Target::List(items) if !items.is_empty() => self.each(items, Self::worker_target),
            target => self.client_target(target),
        }
    }

    /// Checks the clients of a step or predicate; by default all.
    pub(crate) fn awaited_clients(&mut self, clients: Option<&Target>) {
        match clients {
            Some(target) => self.under("clients", |c| c.client_target(target)),
            None => self.any_clients(),
        }
    }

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
                "only the state machine of a Rust test takes this call: expected `test_code` with `machine`",
            );
        }
        let length = json.len();
        self.wrong_if(length > JSON_MAX, || format!("{length} bytes of JSON: expected at most {JSON_MAX}"));
    }

    pub(crate) fn value(&mut self, value: &str) {
        let length = value.len();
        self.wrong_if(length > VALUE_MAX, || {
            format!("a value of {length} bytes: expected at most {VALUE_MAX}")
        });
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
