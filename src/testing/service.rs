//! The model of a server with commands of its own, and the check of a run against it.

use core::any::type_name;
use core::fmt::Debug;
use core::marker::PhantomData;
use seaworthy_checker::linear::{ServiceCall, ServiceVerdict, Specification, check_service};
use seaworthy_record::text::{escaped, short};
use seaworthy_record::violation::Facts;
use serde::Serialize;
use serde::de::DeserializeOwned;
use sim_core::order::map_of;
use std::collections::BTreeMap;

/// The steps of a search, and those that each call adds: a few seconds without optimisation.
const BUDGET: usize = 300_000;
const BUDGET_PER_CALL: usize = 200;

/// The most calls of the longest order that a failure lists.
const LISTED_MAX: usize = 6;

/// The simplest program that gives the right answers for a server, one call at a time. It starts as its
/// `Default`.
///
/// ```
/// # use seaworthy::prelude::*;
/// #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
/// struct Counter(u64);
///
/// impl ServiceModel for Counter {
///     type Command = u64;
///     type Query = ();
///     type Answer = u64;
///
///     fn apply(&mut self, amount: &u64) -> u64 {
///         self.0 += amount;
///         self.0
///     }
///
///     fn query(&self, (): &()) -> u64 {
///         self.0
///     }
/// }
/// ```
///
/// At the end of a run, a search looks for an order of all calls in which the model gives the answers of the
/// server. A command with an unknown outcome may take effect at any later time, or never. So the model must
/// take any command in any state, and its `Clone` must copy deeply. `Ord` lets the search recognise a state
/// that it has seen. If the search gives up, the run is undecided. That happens to models with many
/// states, such as a queue, after about ten unknown outcomes.
///
/// Commands, queries and answers travel as JSON, with integers of at most 64 bits.
pub trait ServiceModel: Clone + Debug + Default + Ord + 'static {
    /// What changes the state. The client gets it in `execute`.
    type Command: Debug + Serialize + DeserializeOwned;

    /// What reads the state. The client gets it in `query`. Use `()` if there is at most one kind of read.
    type Query: Debug + Serialize + DeserializeOwned;

    /// What the client returns for a command or a query.
    type Answer: Debug + PartialEq + Serialize + DeserializeOwned;

    /// Applies a command.
    fn apply(&mut self, command: &Self::Command) -> Self::Answer;

    /// Answers a query.
    fn query(&self, query: &Self::Query) -> Self::Answer;
}

/// Marks a builder, a cluster or a search whose server has the model `S`.
///
/// ```
/// # use seaworthy::prelude::*;
/// fn five_nodes<S: ServiceModel>(server: Server) -> Builder<Service<S>> {
///     Cluster::builder().server(server).service::<S>().nodes(5)
/// }
/// ```
#[derive(Clone, Copy, Debug)]
pub struct Service<S>(PhantomData<fn() -> S>);

enum Request<S: ServiceModel> {
    Command(S::Command),
    Query(S::Query),
}

/// A call in the types of the model.
struct TypedCall<S: ServiceModel> {
    request: Request<S>,
    answer: Option<S::Answer>,
}

impl<S: ServiceModel> TypedCall<S> {
    fn read(call: &ServiceCall) -> Result<Self, String> {
        let request = if call.is_query {
            Request::Query(typed(&call.request, "the query", "Query")?)
        } else {
            Request::Command(typed(&call.request, "the command", "Command")?)
        };
        let answer = call.answer.as_ref().map(|(_, json)| typed(json, "the client's answer", "Answer"));
        Ok(Self { request, answer: answer.transpose()? })
    }

    /// Makes the call on a model, and returns its answer.
    fn make(&self, model: &mut S) -> S::Answer {
        match &self.request {
            Request::Command(command) => model.apply(command),
            Request::Query(query) => model.query(query),
        }
    }

    fn describe(&self) -> String {
        let request = match &self.request {
            Request::Command(command) => shown(command),
            Request::Query(query) => format!("the query {}", shown(query)),
        };
        match &self.answer {
            Some(answer) => format!("{request} returned {}", shown(answer)),
            None => format!("{request} had an unknown outcome"),
        }
    }
}

/// Reads a part of a call as the model's type `name`.
fn typed<T: DeserializeOwned>(json: &str, part: &str, name: &str) -> Result<T, String> {
    serde_json::from_str(json).map_err(|error| {
        escaped(&format!("{part} {} does not fit `{name} = {}`: {error}", short(json), type_name::<T>()))
    })
}

/// The calls of a run, and the states of the model that the search has met.
struct States<S: ServiceModel> {
    calls: Vec<TypedCall<S>>,
    all: Vec<S>,
    numbers: BTreeMap<S, usize>,
}

impl<S: ServiceModel> Specification for States<S> {
    fn after(&mut self, state: usize, call: usize) -> Option<usize> {
        let call = &self.calls[call];
        let mut model = self.all[state].clone();
        let answer = call.make(&mut model);
        if call.answer.as_ref().is_some_and(|given| !is_received_as(&answer, given)) {
            return None;
        }

        Some(*self.numbers.entry(model).or_insert_with_key(|model| {
            self.all.push(model.clone());
            self.all.len() - 1
        }))
    }
}

impl<S: ServiceModel> States<S> {
    /// Says why a call fits in no order, first in one line. `order` leads to the state `state`.
    fn explain(&self, blocked: usize, order: &[usize], state: usize) -> String {
        let model = &self.all[state];
        let expected = self.calls[blocked].make(&mut model.clone());

        let mut lines =
            vec![format!("{}, which no order of the calls allows", self.calls[blocked].describe())];
        if !order.is_empty() {
            lines.push("the order that gets furthest ends with:".to_string());
            lines.extend(order.iter().map(|call| format!("  {}", self.calls[*call].describe())));
        }
        lines.push(format!("then the model is {}, and answers {}", shown(model), shown(&expected)));
        lines.join("\n")
    }
}

/// Returns whether an answer arrives as `given`. JSON may change it: `Some(())` becomes `None`, for example.
fn is_received_as<A: PartialEq + Serialize + DeserializeOwned>(answer: &A, given: &A) -> bool {
    let received = || serde_json::from_slice::<A>(&serde_json::to_vec(answer).ok()?).ok();
    answer == given || received().is_some_and(|received| received == *given)
}

fn shown(value: &impl Debug) -> String {
    const LENGTH_MAX: usize = 200;

    let text = escaped(&format!("{value:?}"));
    match text.char_indices().nth(LENGTH_MAX) {
        Some((end, _)) => format!("{}…", &text[..end]),
        None => text,
    }
}

/// Checks the calls of a run. A panic of the model, or JSON that does not fit it, is a mistake of the test.
pub(super) fn check<S: ServiceModel>(calls: &[ServiceCall]) -> Option<Facts> {
    let why = match sim_core::catch_panic(|| search::<S>(calls)) {
        Ok(Ok(facts)) => return facts,
        Ok(Err(why)) => why,
        Err(panic) => format!("{} (at {})", panic.message, panic.place),
    };
    Some(Facts::TestFailed { message: format!("the model cannot check the calls: {why}") })
}

fn search<S: ServiceModel>(calls: &[ServiceCall]) -> Result<Option<Facts>, String> {
    let mut states = States {
        calls: calls.iter().map(TypedCall::read).collect::<Result<_, _>>()?,
        all: vec![S::default()],
        numbers: map_of([(S::default(), 0)]),
    };

    let budget = BUDGET + BUDGET_PER_CALL * calls.len();
    Ok(match check_service(calls, &mut states, budget) {
        ServiceVerdict::Linearizable => None,
        ServiceVerdict::Undecided => Some(Facts::Undecided { steps: budget as u64, applied: None }),
        ServiceVerdict::Violation { order, state, blocked } => {
            let listed = &order[order.len().saturating_sub(LISTED_MAX)..];
            let operations = states.explain(blocked, listed, state);
            let calls = listed.iter().chain([&blocked]).map(|call| calls[*call].began).collect();
            Some(Facts::NotLinearizable { operations, calls, applied: None, anomaly: None })
        }
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Keeps all elements. A query says whether it has an element.
    #[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
    struct List(Vec<u64>);

    impl ServiceModel for List {
        type Command = u64;
        type Query = u64;
        type Answer = Result<Option<()>, bool>;

        fn apply(&mut self, element: &u64) -> Self::Answer {
            self.0.push(*element);
            Ok(Some(()))
        }

        fn query(&self, element: &u64) -> Self::Answer {
            Err(self.0.contains(element))
        }
    }

    fn call(number: u64, is_query: bool, answer: Option<&str>) -> ServiceCall {
        let answer = answer.map(|json| (2 * number + 1, json.into()));
        ServiceCall { request: number.to_string().into(), is_query, began: 2 * number, answer }
    }

    #[test]
    fn an_answer_that_changes_in_json_accuses_no_server() {
        assert_eq!(check::<List>(&[call(0, false, Some(r#"{"Ok":null}"#))]), None);
    }

    #[test]
    #[ignore = "slow"]
    fn a_wrong_history_with_too_many_unknown_outcomes_is_undecided() {
        let after_unknown = |count| {
            let unknown = (0..count).map(|number| call(number, false, None));
            check::<List>(&Vec::from_iter(unknown.chain([call(count, true, Some(r#"{"Err":true}"#))])))
        };
        assert!(matches!(after_unknown(3), Some(Facts::NotLinearizable { .. })));
        assert!(matches!(after_unknown(12), Some(Facts::Undecided { .. })));
    }
}
