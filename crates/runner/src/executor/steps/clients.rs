//! Steps about clients: single calls, and the clients of the workload.

use super::marks::mark_kind;
use crate::adapter::{Request, scripted_call};
use crate::driver::Halt;
use crate::driver::open_calls::OpenCall;
use crate::executor::Executor;
use crate::observers::Cluster;
use crate::observers::all_nodes;
use seaworthy_kv as kv;
use seaworthy_kv::{Asked, Script, Value};
use seaworthy_record::violation::Facts;
use seaworthy_scenario::{
    AwaitClients, Call, ClientSet, ClientsDone, Operation, Predicate, ReadKind, Step, Target,
};
use sim_core::ProcessId;
use sim_core::record::MarkKind;

impl Executor<'_> {
    pub(super) fn request_clients(
        &mut self,
        step: &Step,
        set: &ClientSet,
        request: impl Fn() -> Request,
    ) -> Result<(), Halt> {
        // Only clients of the workload can start and stop.
        let mut processes: Vec<ProcessId> = self.driver.memory.clients.workers().collect();
        if let Some(target) = &set.clients {
            let asked = self.nodes(step, target)?;
            processes.retain(|process| asked.contains(process));
        }

        let named = set.clients.as_ref().map_or_else(|| "all".to_string(), Target::to_string);
        self.driver.annotate(mark_kind(step), format_args!("{} ({named})", super::verb(step)));

        self.driver.result.add_effect(false);
        for process in processes {
            let client = |sim: &Cluster<'_>| {
                let process = sim.process(process)?;
                Some((process.client().map(|own| own.client().clone()), process.client_status()))
            };
            let before = client(&self.driver.sim);
            self.driver.request(process, request());
            self.driver.result.add_effect(client(&self.driver.sim) != before);
        }
        Ok(())
    }

    pub(super) fn await_clients(&mut self, awaited: &AwaitClients) -> Result<(), Halt> {
        let done = Predicate::ClientsDone(ClientsDone { clients: awaited.clients.clone() });
        let deadline = self.driver.sim.now().after(awaited.within);
        self.driver.advance_until(&done, deadline)?;

        if let Err(unmet) = self.driver.evaluator().explain(&done) {
            let facts = Facts::ClientsNotDone { within: awaited.within, reason: unmet.into_text() };
            return Err(self.driver.failed(None, facts));
        }
        self.driver.track_predicate("await_clients", &done);
        self.driver.annotate(MarkKind::Check, "waited until the clients are done");
        Ok(())
    }

    pub(super) fn call(&mut self, step: &Step, call: &Call) -> Result<(), Halt> {
        let to = call.to.as_ref().map(|target| self.one(step, target)).transpose()?;
        let client =
            self.driver.memory.clients.caller(&call.client).expect("every client of a `call` step exists");

        let calls_made = self.calls_made.get_or_default(client);
        *calls_made += 1;
        let open = OpenCall {
            client,
            number: *calls_made,
            within: call.within,
            expect: call.expect.clone(),
            to_one: to.is_some(),
            path: self.driver.path.text(),
        };
        self.driver.sim.observer_mut().requests.expect_call(client, open.number, call.within);

        let key_name = call.op.key().map(|key| key.as_str().into());
        let script = Script { asked: self.asked(call), to: to.map(|to| to.0), within: call.within, key_name };
        // Views know a client only by its number.
        let number = client.0 - self.driver.scenario.nodes;
        self.driver.annotate(
            mark_kind(step),
            super::Lazy(|| {
                let whom = to.map(|to| format!(" on node {to}")).unwrap_or_default();
                // The name that a client has by default says nothing.
                let name = if call.client.as_str() == "caller" {
                    String::new()
                } else {
                    format!(" ({})", call.client)
                };
                format!("client {number}{name} calls {}{whom}", scripted_call(&script).describe(false))
            }),
        );

        let sim = &self.driver.sim;
        if all_nodes(sim).any(|node| sim.is_up(node) && to.is_none_or(|to| to == node)) {
            self.driver.idle().note_receiver();
        }
        self.driver.request(client, Request::Call(Box::new(script)));
        if !call.wait {
            self.driver.open_calls.push(open);
            return Ok(());
        }

        // The client makes its earlier calls first.
        let longest = call.within.plus(self.driver.open_calls.longest(client));
        self.driver.wait_for(&open, longest)?;
        let result = self.driver.checked_result(&open)?;
        self.driver.sim.observer_mut().requests.forget_call(open.client, open.number);
        self.last_call = Some(result.outcome);
        self.bind_result(call.bind.as_ref(), result.by.into_iter().collect(), "no node answered the call")
    }

    fn asked(&self, call: &Call) -> Asked {
        let number = |key| *self.driver.memory.keys.get(key).expect("every key of the scenario has a number");
        let value = |text: &String| Value::new(text.as_bytes());
        let by = call.kind.map_or(kv::ReadKind::Log, |kind| match kind {
            ReadKind::ReadIndex => kv::ReadKind::ReadIndex,
            ReadKind::Lease => kv::ReadKind::Lease,
            ReadKind::Follower => kv::ReadKind::Follower,
            ReadKind::Local => kv::ReadKind::Local,
        });

        Asked::Write(match &call.op {
            Operation::Get(keyed) => return Asked::Read { key: number(&keyed.key), by },
            Operation::Query(query) if by != kv::ReadKind::Log => {
                return Asked::Query { query: value(query), by };
            }
            Operation::Query(query) => kv::Operation::Query { query: value(query) },
            Operation::Execute(command) => kv::Operation::Execute { command: value(command) },
            Operation::Put(put) => kv::Operation::Put { key: number(&put.key), value: value(&put.value) },
            Operation::Cas(cas) => kv::Operation::Cas {
                key: number(&cas.key),
                expected: cas.expected.as_ref().map(value),
                value: value(&cas.value),
            },
            Operation::Append(more) => {
                kv::Operation::Append { key: number(&more.key), value: value(&more.value) }
            }
            Operation::Delete(keyed) => kv::Operation::Delete { key: number(&keyed.key) },
        })
    }
}
