//! Checks whether calls are linearizable for a model that only its user knows, such as a lock or a queue.
//!
//! # The search
//!
//! It extends orders of calls, one call at a time. A call can come next if no other one returned before it
//! began. A command with an unknown outcome can come at any later point, or never.
//!
//! The search for keys drops such a command unless a read needs its value. Here nothing says who needs it: an
//! element may wait in a queue for long. So this search is best-first. It prefers orders that get far with
//! few of those commands, and so tries one of them at many points before it tries two. Three rules keep it
//! exact and small:
//!
//! - A query that fits comes at once, because it could come first in every order that follows.
//! - Of equal commands with unknown outcomes, the first one stands for all.
//! - An order is dropped if another one has reached the same state with the same answered calls, and with
//!   only some of its unknown ones.
//!
//! The work can still grow exponentially. A queue with ten unknown outcomes may exceed any budget, whether
//! its history is right or wrong.

use core::cmp::Reverse;
use sim_core::order::{map_of, sort_by_key};
use std::collections::{BTreeMap, BTreeSet, BinaryHeap};

/// How many answered calls an order must gain to make up for one more command with an unknown outcome.
const PENALTY: usize = 16;

/// The number of comparisons of two orders that count as one step.
const STEP_COMPARISONS: usize = 16;

/// A command or a query that may have reached the service.
#[derive(Clone, Debug, PartialEq, Eq, Hash)]
pub struct ServiceCall {
    /// The command or the query, as JSON.
    pub request: Box<str>,
    /// Whether it only reads.
    pub is_query: bool,
    /// The number of the record with which it began.
    pub began: u64,
    /// The number of the record with its answer, and that answer as JSON. `None` if its outcome is unknown.
    pub answer: Option<(u64, Box<str>)>,
}

/// A model whose states have numbers. The initial state is 0, and equal states have equal numbers.
pub trait Specification {
    /// Returns the state after the call with this index, unless the model answers otherwise than the service.
    fn after(&mut self, state: usize, call: usize) -> Option<usize>;
}

/// Whether calls are linearizable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ServiceVerdict {
    /// They are.
    Linearizable,
    /// They are not.
    Violation {
        /// The indexes of the calls in the order that gets furthest.
        order: Vec<usize>,
        /// The state after those.
        state: usize,
        /// The call that would have to come next, and that fits in no order.
        blocked: usize,
    },
    /// The budget ran out.
    Undecided,
}

/// Checks calls, which are in the order of their beginnings, in about `budget` steps.
pub fn check_service(calls: &[ServiceCall], model: &mut dyn Specification, budget: usize) -> ServiceVerdict {
    let mut search = Search::new(calls, model);
    let mut furthest = 0;

    while let Some((_, index)) = search.waiting.pop() {
        let reach = |index: usize| search.orders[index].reach();
        if search.orders[index].point.first_missing == search.answered.len() {
            return ServiceVerdict::Linearizable;
        }
        if search.steps > budget {
            return ServiceVerdict::Undecided;
        }
        if reach(index) > reach(furthest) {
            furthest = index;
        }
        search.extend(index);
    }

    let Point { first_missing, state, .. } = search.orders[furthest].point;
    ServiceVerdict::Violation {
        order: search.calls_of(furthest),
        state,
        blocked: search.answered[first_missing],
    }
}

/// The answered calls that an order has, and the state after it. Their ranks are those of their answers.
#[derive(Clone, Default, PartialEq, Eq, PartialOrd, Ord)]
struct Point {
    /// The lowest rank that it lacks.
    first_missing: usize,
    /// The higher ranks that it has.
    ahead: BTreeSet<usize>,
    state: usize,
}

/// An order in which the model gives the answers of the service.
#[derive(Clone, Default)]
struct Order {
    point: Point,
    /// The indexes of its commands with unknown outcomes.
    unknown: BTreeSet<usize>,
    /// The order that it extends, and the index of its last call.
    last: Option<(usize, usize)>,
}

impl Order {
    /// Returns a value that is greatest for the order that explains a violation best.
    fn reach(&self) -> impl Ord + use<> {
        (self.point.first_missing, Reverse(self.unknown.len()), self.point.ahead.len())
    }
}

struct Search<'a> {
    calls: &'a [ServiceCall],
    model: &'a mut dyn Specification,
    /// By rank: the index of an answered call.
    answered: Vec<usize>,
    /// By rank: the ranks of the calls that were open just before that answer, with its own first.
    concurrent: Vec<Vec<usize>>,
    /// The indexes of the commands with unknown outcomes.
    unknown: Vec<usize>,
    /// What the model has said, by state and call.
    transitions: BTreeMap<(usize, usize), Option<usize>>,
    orders: Vec<Order>,
    /// The orders that have reached each point.
    visited: BTreeMap<Point, Vec<usize>>,
    /// The orders that are not extended yet, each after its priority.
    waiting: BinaryHeap<(usize, usize)>,
    steps: usize,
}

impl<'a> Search<'a> {
    fn new(calls: &'a [ServiceCall], model: &'a mut dyn Specification) -> Self {
        let end = |index: usize| calls[index].answer.as_ref().map(|(record, _)| *record);
        let (mut answered, mut unknown): (Vec<usize>, Vec<usize>) =
            (0..calls.len()).partition(|index| end(*index).is_some());
        sort_by_key(&mut answered, |index| end(*index));
        unknown.retain(|index| !calls[*index].is_query);

        let mut concurrent = vec![Vec::new(); answered.len()];
        for (rank, index) in answered.iter().enumerate() {
            let first = answered.partition_point(|other| end(*other) < Some(calls[*index].began));
            for open in &mut concurrent[first..=rank] {
                open.push(rank);
            }
        }

        Self {
            calls,
            model,
            answered,
            concurrent,
            unknown,
            transitions: BTreeMap::new(),
            orders: vec![Order::default()],
            visited: map_of([(Point::default(), vec![0])]),
            waiting: BinaryHeap::from([(0, 0)]),
            steps: 0,
        }
    }

    /// Adds all orders that are one call longer than the one with this index.
    fn extend(&mut self, index: usize) {
        let order = self.orders[index].clone();
        let mut ranks = self.concurrent[order.point.first_missing].clone();
        ranks.retain(|rank| !order.point.ahead.contains(rank));

        let mut fitting = Vec::new();
        for rank in ranks {
            let call = self.answered[rank];
            let Some(state) = self.after(order.point.state, call) else { continue };
            if self.calls[call].is_query {
                return self.add_answered(index, rank, state);
            }
            fitting.push((rank, state));
        }

        self.add_unknown(index, &order);
        // Among equals, the order that is added last goes first.
        for (rank, state) in fitting.into_iter().rev() {
            self.add_answered(index, rank, state);
        }
    }

    fn add_answered(&mut self, before: usize, rank: usize, state: usize) {
        let mut order = Order { last: Some((before, self.answered[rank])), ..self.orders[before].clone() };
        order.point.state = state;
        order.point.ahead.insert(rank);
        while order.point.ahead.remove(&order.point.first_missing) {
            order.point.first_missing += 1;
        }
        self.add(order);
    }

    /// Extends an order by each command with an unknown outcome that can come next.
    fn add_unknown(&mut self, index: usize, order: &Order) {
        let calls = self.calls;
        let next_answer = calls[self.answered[order.point.first_missing]].answer.as_ref();
        let has_begun = |call: &usize| next_answer.is_some_and(|(record, _)| calls[*call].began < *record);
        let begun: Vec<usize> = self.unknown.iter().copied().take_while(has_begun).collect();

        let mut tried = BTreeSet::new();
        for call in begun {
            if order.unknown.contains(&call) || !tried.insert(&calls[call].request) {
                continue;
            }
            let after = self.after(order.point.state, call);
            let Some(state) = after.filter(|state| *state != order.point.state) else { continue };

            let mut longer = Order { last: Some((index, call)), ..order.clone() };
            longer.point.state = state;
            longer.unknown.insert(call);
            self.add(longer);
        }
    }

    fn after(&mut self, state: usize, call: usize) -> Option<usize> {
        self.steps += 1;
        *self.transitions.entry((state, call)).or_insert_with(|| self.model.after(state, call))
    }

    /// Adds an order, unless an earlier one leaves all its possibilities open.
    fn add(&mut self, order: Order) {
        let rivals = self.visited.entry(order.point.clone()).or_default();
        self.steps += rivals.len() / STEP_COMPARISONS;
        if rivals.iter().any(|rival| self.orders[*rival].unknown.is_subset(&order.unknown)) {
            return;
        }

        let unused = self.unknown.len() - order.unknown.len();
        let priority = order.point.first_missing + order.point.ahead.len() + PENALTY * unused;
        rivals.push(self.orders.len());
        self.waiting.push((priority, self.orders.len()));
        self.orders.push(order);
    }

    fn calls_of(&self, mut order: usize) -> Vec<usize> {
        let mut calls = Vec::new();
        while let Some((before, call)) = self.orders[order].last {
            calls.push(call);
            order = before;
        }
        calls.reverse();
        calls
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use sim_core::RandomStream;

    /// Runs `pop`, `len`, or else a push. Returns the answer.
    fn apply(queue: &mut Vec<String>, request: &str) -> String {
        match request {
            "len" => queue.len().to_string(),
            "pop" if queue.is_empty() => "none".into(),
            "pop" => queue.remove(0),
            element => {
                queue.push(element.into());
                "ok".into()
            }
        }
    }

    fn fits(queue: &mut Vec<String>, call: &ServiceCall) -> bool {
        let given = apply(queue, &call.request);
        call.answer.as_ref().is_none_or(|(_, answer)| **answer == given)
    }

    struct Queue<'a> {
        calls: &'a [ServiceCall],
        states: Vec<Vec<String>>,
        numbers: BTreeMap<Vec<String>, usize>,
    }

    impl Specification for Queue<'_> {
        fn after(&mut self, state: usize, call: usize) -> Option<usize> {
            let mut queue = self.states[state].clone();
            fits(&mut queue, &self.calls[call]).then(|| {
                *self.numbers.entry(queue).or_insert_with_key(|queue| {
                    self.states.push(queue.clone());
                    self.states.len() - 1
                })
            })
        }
    }

    fn verdict(calls: &[ServiceCall], budget: usize) -> ServiceVerdict {
        let numbers = BTreeMap::from([(Vec::new(), 0)]);
        check_service(calls, &mut Queue { calls, states: vec![Vec::new()], numbers }, budget)
    }

    /// Tries every order.
    fn has_order(queue: &[String], left: &[&ServiceCall]) -> bool {
        let Some(first_end) = left.iter().filter_map(|call| Some(call.answer.as_ref()?.0)).min() else {
            return true;
        };
        (0..left.len()).filter(|index| left[*index].began < first_end).any(|index| {
            let mut queue = queue.to_vec();
            fits(&mut queue, left[index]) && has_order(&queue, &[&left[..index], &left[index + 1..]].concat())
        })
    }

    /// Returns the calls to a correct queue. Each overlaps a few others, and one in `lost` gets no answer.
    fn history(draws: &mut RandomStream, count: u64, lost: u64, elements: u64) -> Vec<ServiceCall> {
        let mut queue = Vec::new();
        let mut calls = Vec::new();
        for number in 0..count {
            let element = format!("e{}", draws.below(elements));
            let request = *draws.pick(&["len", "pop", "pop", "pop", &element, &element]);
            let is_lost = draws.one_in(lost);
            let answer = if is_lost && draws.coin() { String::new() } else { apply(&mut queue, request) };

            let began = (number + 3 - draws.below(3)) * 2 * count + number;
            let ended = (number + 3 + draws.below(3)) * 2 * count + count + number;
            let answer = (!is_lost).then(|| (ended, answer.into()));
            calls.push(ServiceCall { request: request.into(), is_query: request == "len", began, answer });
        }
        calls.sort_by_key(|call| call.began);
        calls
    }

    #[test]
    fn the_search_agrees_with_one_that_tries_every_order() {
        let mut violations = 0;
        for seed in 0..1_500 {
            let mut draws = RandomStream::new(seed, "history", 0);
            let mut calls = history(&mut draws, 8, 3, 2);
            let changed = draws.index(calls.len());
            if let Some((_, answer)) = calls[changed].answer.as_mut().filter(|(_, it)| &**it != "ok") {
                *answer = (*draws.pick(&["none", "e0", "e1", "0", "1", "2"])).into();
            }

            let found = verdict(&calls, usize::MAX);
            assert_eq!(
                found == ServiceVerdict::Linearizable,
                has_order(&[], &Vec::from_iter(&calls)),
                "{seed}"
            );
            if let ServiceVerdict::Violation { order, blocked, .. } = found {
                let mut queue = Vec::new();
                assert!(order.iter().all(|call| fits(&mut queue, &calls[*call])), "{seed}");
                assert!(!fits(&mut queue, &calls[blocked]), "{seed}");
                violations += 1;
            }
        }
        assert!((300..1_200).contains(&violations), "{violations}");
    }

    /// A counter. `inc` adds one, `set` makes it one, and `take N` finds N and leaves zero.
    struct Counter<'a>(&'a [ServiceCall]);

    impl Specification for Counter<'_> {
        fn after(&mut self, count: usize, call: usize) -> Option<usize> {
            match &*self.0[call].request {
                "inc" => Some(count + 1),
                "set" => Some(1),
                take => (take == format!("take {count}")).then_some(0),
            }
        }
    }

    #[test]
    fn an_order_that_has_spent_another_unknown_command_replaces_no_order() {
        // Both commands lead to the same first `take`. Only `inc` can then make two of one.
        for unknown in [["inc", "set"], ["set", "inc"]] {
            let requests = unknown.into_iter().chain(["take 1", "set", "take 2"]);
            let calls =
                Vec::from_iter((0..).zip(requests).map(|(index, request): (u64, &str)| ServiceCall {
                    request: request.into(),
                    is_query: false,
                    began: 2 * index,
                    answer: (index >= 2).then(|| (2 * index + 1, "ok".into())),
                }));
            assert_eq!(check_service(&calls, &mut Counter(&calls), 1_000), ServiceVerdict::Linearizable);
        }
    }

    #[test]
    #[ignore = "slow"]
    fn most_long_histories_of_a_correct_queue_are_decided_and_none_is_accused() {
        let mut undecided = 0;
        for seed in 0..20 {
            let calls = history(&mut RandomStream::new(seed, "history", 0), 150, 15, 1_000);
            match verdict(&calls, 30_000) {
                ServiceVerdict::Linearizable => {}
                ServiceVerdict::Undecided => undecided += 1,
                violation => panic!("{seed}: {violation:?}"),
            }
        }
        assert!(undecided <= 3, "{undecided}");
    }

    #[test]
    fn a_search_that_exceeds_its_budget_is_undecided() {
        let calls = history(&mut RandomStream::new(1, "history", 0), 150, 15, 1_000);
        assert_eq!(verdict(&calls, 20), ServiceVerdict::Undecided);
    }
}
