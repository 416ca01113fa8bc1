//! The clients of a scenario: first those of the workload, then one for each client name in `call` steps.

use crate::adapter::ClientConfig;
use seaworthy_kv::ScriptOptions;
use seaworthy_scenario::{Client, Name, Scenario, Step, Target};
use sim_core::small_map::SmallMap;
use sim_core::{ProcessId, Ratio, Span};

/// How long a client of a `call` step waits for an answer before it retries, by default.
const CALL_TIMEOUT: Span = Span::from_millis(200);

/// The processes that are clients. Computed once, because a predicate may need it at every event.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Clients {
    /// The process of the first client.
    first: u16,
    /// The number of clients in the workload.
    workers: u16,
    /// The clients of `call` steps, each with its position. A map, because a scenario may have thousands.
    callers: SmallMap<Name, u16>,
}

impl Clients {
    /// Returns the clients of a scenario.
    pub fn of(scenario: &Scenario) -> Self {
        let workers = scenario.workload.as_ref().map_or(0, |workload| workload.clients);
        let mut callers = SmallMap::new();
        callers.extend(scenario.callers().into_iter().zip(0..));
        Self { first: scenario.nodes, workers, callers }
    }

    /// Returns the number of clients.
    pub fn count(&self) -> u16 {
        let callers = u16::try_from(self.callers.len()).expect("a scenario has fewer names than that");
        self.workers + callers
    }

    /// Returns the processes of the clients in the workload.
    pub fn workers(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (self.first..self.first + self.workers).map(ProcessId)
    }

    /// Returns the processes of the clients of `call` steps.
    pub(crate) fn callers(&self) -> impl Iterator<Item = ProcessId> + use<> {
        self.all().skip(self.workers.into())
    }

    /// Returns the processes of all clients.
    pub fn all(&self) -> impl Iterator<Item = ProcessId> + use<> {
        (self.first..self.first + self.count()).map(ProcessId)
    }

    /// Returns every client with its process.
    pub(crate) fn named(&self) -> impl Iterator<Item = (Client, ProcessId)> + '_ {
        let workers =
            (0..self.workers).map(|number| (Client::Number(number), ProcessId(self.first + number)));
        let first = self.first + self.workers;
        let callers = self.callers.iter();
        workers
            .chain(callers.map(move |(name, index)| (Client::Name(name.clone()), ProcessId(first + index))))
    }

    /// Returns the target that names a process: a client or a node.
    pub fn name(&self, process: ProcessId) -> Target {
        let client = self.named().find(|(_, other)| *other == process);
        client.map_or(Target::Node(process.0), |(client, _)| Target::Client(client))
    }

    /// Returns the process of a client.
    pub(crate) fn process(&self, client: &Client) -> Option<ProcessId> {
        match client {
            Client::Number(number) => self.workers().nth(usize::from(*number)),
            Client::Name(name) => self.caller(name),
        }
    }

    /// Returns the process of the client with this name in `call` steps.
    pub fn caller(&self, name: &Name) -> Option<ProcessId> {
        let index = *self.callers.get(name)?;
        Some(ProcessId(self.first + self.workers + index))
    }

    /// Returns the configurations of the clients, in the order of their processes.
    pub(crate) fn configs(&self, scenario: &Scenario) -> impl Iterator<Item = ClientConfig> {
        let servers = scenario.nodes;
        let workers = self.workers;
        let clients = self.count();
        let worker = move |id| {
            scenario.workload.clone().map(|workload| ClientConfig::Workload {
                id,
                servers,
                clients,
                workload,
            })
        };

        // Clients must expect duplicates if the network can make them.
        let doubles = scenario.network.duplicate > Ratio::ZERO
            || scenario.network.links.iter().any(|rule| rule.duplicate.is_some());
        let timeout = scenario.retry_after.unwrap_or(CALL_TIMEOUT);
        let caller = move |id| {
            let options = ScriptOptions { clients, timeout, doubles };
            ClientConfig::Scripted { id, servers, options }
        };

        (0..workers).filter_map(worker).chain((workers..clients).map(caller))
    }
}

/// Whether any step needs to know which node answered a call.
pub(crate) fn binds_an_answering_node(steps: &[Step]) -> bool {
    steps.iter().any(|step| {
        let mut binds = matches!(step, Step::Call(call) if call.bind.is_some());
        step.for_each_block(|steps| binds |= binds_an_answering_node(steps));
        binds
    })
}
