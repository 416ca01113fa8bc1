//! Runs the model of a user's state machine.
//!
//! A model can be neither printed nor compared, so only its answers show that its copies share state.

use super::history::{Entry, History, Log};
use super::texts::{Query, contrasted, shown};
use crate::testing::machine::{ApplyContext, Machine, Model, from_json};
use core::fmt::Debug;
use std::sync::Arc;

/// A [`Model`] of any type.
pub(in crate::testing) trait AnyModel<M: Machine>: Send + Sync {
    /// Returns the model after a command, and its answer.
    fn after(&self, context: ApplyContext, command: &M::Command) -> (Arc<dyn AnyModel<M>>, M::Answer);

    fn answer(&self, query: &M::Query) -> M::Answer;
}

impl<M: Machine, T: Model<M>> AnyModel<M> for T {
    fn after(&self, context: ApplyContext, command: &M::Command) -> (Arc<dyn AnyModel<M>>, M::Answer) {
        let mut model = self.clone();
        let answer = model.apply_entry(context, command);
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
    last_query: Option<AskedQuery<M>>,
}

impl<M: Machine> Models<M> {
    pub(super) const fn new(create: NewModel<M>) -> Self {
        Self { create, last_query: None }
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
    pub(super) fn other_answer_to_command(
        &self,
        log: &Log<Entry>,
        history: History,
        expected: &M::Answer,
    ) -> Option<String> {
        let commands = log.of(history);
        let ((_, last), earlier) = commands.split_last()?;
        let model = self.replayed(earlier)?;

        // The second call gets another copy of the same model.
        let command: M::Command = from_json(&last.json);
        (0..2).find_map(|_| contradiction(&command, expected, &model.after(last.context, &command).1))
    }

    /// Gives the commands of a sequence and the last query to a new model. Describes a different answer.
    pub(super) fn other_answer_to_query(&self, log: &Log<Entry>, history: History) -> Option<String> {
        let AskedQuery { json, answer, .. } = self.last_query.as_ref()?;
        let query: M::Query = from_json(json);
        let again = self.replayed(&log.of(history))?.answer(&query);
        contradiction(&Query(&query), answer, &again)
    }

    fn replayed(&self, commands: &[(History, &Entry)]) -> Option<Arc<dyn AnyModel<M>>> {
        let mut model = (self.create)()?;
        for (_, entry) in commands.iter().filter(|(_, entry)| !entry.is_retry) {
            model = model.after(entry.context, &from_json(&entry.json)).0;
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
