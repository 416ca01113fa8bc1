//! Checks of workloads and clients.

use super::Checker;
use crate::path::Segment;
use crate::target::{Client, NODES_MAX, Target};
use seaworthy_kv::Workload;
use sim_core::ProcessId;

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
}
