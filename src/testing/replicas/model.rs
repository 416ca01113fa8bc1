//! Runs the model of a user's state machine.
//!
//! A model can be neither printed nor compared, so only its answers show that its copies share state.

use super::history::{Commands, History};
use super::texts::{Query, contrasted, shown};
use crate::testing::machine::{Machine, Model, from_json};
use core::fmt::Debug;
use std::sync::Arc;

/// A [`Model`] of any type.
pub(in crate::testing) trait AnyModel<M: Machine>: Send + Sync {
    /// Returns the model after a command, and its answer.
    fn after(&self, command: &M::Command) -> (Arc<dyn AnyModel<M>>, M::Answer);

    fn answer(&self, query: &M::Query) -> M::Answer;
}

impl<M: Machine, T: Model<M>> AnyModel<M> for T {
    fn after(&self, command: &M::Command) -> (Arc<dyn AnyModel<M>>, M::Answer) {
        let mut model = self.clone();
        let answer = model.apply(command);
        (Arc::new(model), answer)
    }

    fn answer(&self, query: &M::Query) -> M::Answer {
        self.query(query)
    }
}

pub(super) type NewModel<M> = fn() -> Option<Arc<dyn AnyModel<M>>>;

/// A query, with the copy of the model that has answered it.
#[derive(Clone)]
struct AskedQuery<M: Machine> {
    model: Arc<dyn AnyModel<M>>,
    json: Arc<[u8]>,
    answer: M::Answer,
}

/// Asks the model, and checks that it always gives the same answer after the same commands.
#[derive(Clone)]
pub(super) struct Models<M: Machine> {
    /// Creates the model. It runs inside a node, so that a panic is reported.
    pub(super) create: NewModel<M>,
    commands: Commands<Arc<[u8]>>,
    last_query: Option<AskedQuery<M>>,
}

impl<M: Machine> Models<M> {
    pub(super) const fn new(create: NewModel<M>) -> Self {
        Self { create, commands: Commands::new(), last_query: None }
    }

    /// Notes a command that the model has executed after the sequence `before`.
    pub(super) fn add_command(&mut self, before: History, json: &[u8]) {
        self.commands.add(before, before.then(json), || json.into());
    }

    /// Returns the answer of a model to a query.
    pub(super) fn ask(&mut self, model: &Arc<dyn AnyModel<M>>, json: &[u8]) -> M::Answer {
        let answer = model.answer(&from_json(json));
        self.last_query =
            Some(AskedQuery { model: Arc::clone(model), json: json.into(), answer: answer.clone() });
        answer
    }

    /// Returns the old and the new answer to the last query, if the same copy now gives another one.
    pub(super) fn changed_answer(&self) -> Option<String> {
        let AskedQuery { model, json, answer } = self.last_query.as_ref()?;
        let query: M::Query = from_json(json);
        contradiction(&Query(&query), answer, &model.answer(&query))
    }

    /// Gives the commands of a sequence to a new model. Describes its last answer, unless it is `expected`.
    pub(super) fn other_answer_to_command(&self, history: History, expected: &M::Answer) -> Option<String> {
        let commands = self.commands.of(history);
        let ((_, last), earlier) = commands.split_last()?;
        let model = self.replayed(earlier)?;

        // The second call gets another copy of the same model.
        let command: M::Command = from_json(last);
        (0..2).find_map(|_| contradiction(&command, expected, &model.after(&command).1))
    }

    /// Gives the commands of a sequence and the last query to a new model. Describes a different answer.
    pub(super) fn other_answer_to_query(&self, history: History) -> Option<String> {
        let AskedQuery { json, answer, .. } = self.last_query.as_ref()?;
        let query: M::Query = from_json(json);
        let again = self.replayed(&self.commands.of(history))?.answer(&query);
        contradiction(&Query(&query), answer, &again)
    }

    fn replayed(&self, commands: &[(History, &Arc<[u8]>)]) -> Option<Arc<dyn AnyModel<M>>> {
        let mut model = (self.create)()?;
        for (_, json) in commands {
            model = model.after(&from_json(json)).0;
        }
        Some(model)
    }
}

/// Returns the message for two answers of a model in the same state, if they differ.
fn contradiction<A: Debug + PartialEq>(call: &dyn Debug, first: &A, second: &A) -> Option<String> {
    // NaN is not equal to itself.
    if first == second || format!("{first:?}") == format!("{second:?}") {
        return None;
    }

    let [first, second] = contrasted(first, second);
    Some(format!(
        "your model shares state through its `Clone` or its `Default`, or is not deterministic\n\
         after the same commands, it gave two answers to {}:\nfirst: {first}\nthen: {second}\n\
         `Clone` must copy deeply, also what is behind an `Arc`, and `Default` must create a new state",
        shown(call)
    ))
}
