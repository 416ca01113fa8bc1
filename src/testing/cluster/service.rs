//! Sends the commands and queries of a server through its client.

use super::{CallError, Cluster};
use crate::testing::machine::{from_json, to_json};
use crate::testing::{Service, ServiceModel};
use seaworthy_record::record::Outcome;
use seaworthy_scenario::Operation;

impl<S: ServiceModel> Cluster<Service<S>> {
    /// Executes a command on your server. The client tries each node until it may have had an effect.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn call(&mut self, command: S::Command) -> Result<S::Answer, CallError> {
        self.ask_server(Operation::Execute(to_json(&command)))
    }

    /// Reads from your server. The client tries each node until one answers.
    ///
    /// # Errors
    ///
    /// If there is no answer in time.
    #[track_caller]
    pub fn query(&mut self, query: S::Query) -> Result<S::Answer, CallError> {
        self.ask_server(Operation::Query(to_json(&query)))
    }

    /// Lets a client of [`add_client`](Self::add_client) execute a command after its earlier ones, and does
    /// not wait. The answer is still checked.
    #[track_caller]
    pub fn send(&mut self, client: &str, command: S::Command) {
        self.execute_later(client, to_json(&command));
    }

    #[track_caller]
    fn ask_server(&mut self, operation: Operation) -> Result<S::Answer, CallError> {
        match self.ask(operation, None)? {
            Outcome::Answer { answer, .. } => Ok(from_json(answer.as_bytes())),
            other => unreachable!("a client answers a command or a query with JSON, not with {other:?}"),
        }
    }
}
