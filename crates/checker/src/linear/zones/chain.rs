//! Decides whether clusters and chains can be ordered in agreement with real time.

use crate::linear::explain::{began_after, named};
use crate::linear::part::Item;
use crate::linear::zones::Stop;
use crate::linear::zones::origin::{Origins, State};

/// The number of an event, and its item. The number of items stands for the initial value.
type Mark = (u64, usize);

/// The time from the first return to the last call of some operations.
#[derive(Clone, Copy)]
struct Zone {
    first_return: Mark,
    last_call: Mark,
}

impl Zone {
    fn take(&mut self, other: Self) {
        self.first_return = self.first_return.min(other.first_return);
        self.last_call = self.last_call.max(other.last_call);
    }

    /// Returns whether an operation in this zone must come before one in `other`.
    const fn before(&self, other: &Self) -> bool {
        self.first_return.0 < other.last_call.0
    }
}

/// Returns the zones of the clusters, by state.
fn clusters(items: &[Item<'_>], origins: &Origins) -> Result<Vec<Zone>, Stop> {
    let zone = |(index, item): (usize, &Item<'_>)| Zone {
        first_return: (item.end, index),
        last_call: (item.call, index),
    };
    let beginning = Zone { first_return: (0, items.len()), last_call: (0, items.len()) };
    let mut zones: Vec<Zone> = items.iter().enumerate().map(zone).chain([beginning]).collect();

    for (index, item) in items.iter().enumerate() {
        let Some(state) = origins.seen[index] else { continue };
        if let Some(writer) = items.get(state)
            && item.end < writer.call
        {
            let why = format!(
                "{} saw the value of {}, but returned before that call began",
                named(item),
                named(writer)
            );
            return Err(Stop::conflict(&origins.with_context(&[index, state]), why));
        }
        let reader = zones[index];
        zones[state].take(reader);
    }
    Ok(zones)
}

pub(super) fn order(items: &[Item<'_>], origins: &Origins) -> Result<(), Stop> {
    let clusters = clusters(items, origins)?;
    let explainer = Explainer { items, origins };

    let mut after: Vec<Option<State>> = vec![None; items.len() + 1];
    for (state, before) in origins.before.iter().enumerate() {
        let Some(before) = *before else { continue };
        if let Some(other) = after[before].replace(state) {
            return Err(explainer.fork(before, other, state));
        }
    }

    let is_write =
        |state: State| origins.seen.get(state).is_none_or(Option::is_none) && origins.occurs[state];
    let mut reached: usize = 0;
    let mut blocks = Vec::new();
    for head in (0..=items.len()).filter(|head| is_write(*head) && origins.before[*head].is_none()) {
        let mut block = clusters[head];
        reached += 1;
        let mut last = head;
        while let Some(state) = after[last] {
            let cluster = clusters[state];
            if cluster.first_return.0 < block.last_call.0 {
                return Err(explainer.chain(block.last_call.1, cluster.first_return.1));
            }
            block.take(cluster);
            reached += 1;
            last = state;
        }
        blocks.push(block);
    }

    if reached < (0..=items.len()).filter(|state| is_write(*state)).count() {
        return Err(explainer.circle());
    }
    disjoint(&mut blocks).map_err(|(one, two)| explainer.blocks(&one, &two))
}

/// Finds two blocks that must each come before the other.
fn disjoint(blocks: &mut [Zone]) -> Result<(), (Zone, Zone)> {
    let is_forward = |zone: &Zone| zone.first_return.0 < zone.last_call.0;
    // Forward zones first, in the order of their beginnings.
    blocks.sort_unstable_by_key(|zone| (!is_forward(zone), zone.first_return));
    let (forward, backward) = blocks.split_at(blocks.partition_point(is_forward));

    for pair in forward.windows(2) {
        if pair[1].before(&pair[0]) {
            return Err((pair[0], pair[1]));
        }
    }

    for inner in backward {
        let begun = forward.partition_point(|outer| outer.before(inner));
        if let Some(outer) = begun.checked_sub(1).map(|last| &forward[last])
            && inner.before(outer)
        {
            return Err((*outer, *inner));
        }
    }
    Ok(())
}

/// Describes conflicts.
struct Explainer<'a, 'h> {
    items: &'a [Item<'h>],
    origins: &'a Origins,
}

impl Explainer<'_, '_> {
    fn name(&self, state: State) -> String {
        self.items.get(state).map_or_else(|| "the beginning".to_string(), named)
    }

    fn stop(&self, indexes: &[usize], why: String) -> Stop {
        Stop::conflict(&self.origins.with_context(indexes), why)
    }

    fn fork(&self, before: State, one: State, two: State) -> Stop {
        let base = self.name(before);
        let one_name = self.name(one);
        let two_name = self.name(two);
        let what = if before == self.items.len() { "the initial value" } else { "the value of " };
        let base = if before == self.items.len() { String::new() } else { base };
        let why = format!("{one_name} and {two_name} both replaced {what}{base}, which can be replaced once");
        self.stop(&[before, one, two], why)
    }

    /// `late` is in a later cluster of the chain than `early`, but returned before `early` was called.
    fn chain(&self, early: usize, late: usize) -> Stop {
        let early_name = self.name(early);
        let late_name = self.name(late);
        let why = format!(
            "{late_name} returned before {early_name} began, but the values show that {early_name} came first"
        );
        self.stop(&[early, late], why)
    }

    fn circle(&self) -> Stop {
        // The way back from a state in a cycle never ends. From other states it does.
        let mut on_way = vec![0usize; self.items.len() + 1];
        for start in 0..self.items.len() {
            let mut state = start;
            while on_way[state] == 0 {
                on_way[state] = start + 1;
                match self.origins.before[state] {
                    Some(before) => state = before,
                    None => break,
                }
            }

            if on_way[state] == start + 1 && self.origins.before[state].is_some() {
                let mut circle = vec![state];
                while let Some(before) =
                    self.origins.before[circle[circle.len() - 1]].filter(|next| *next != state)
                {
                    circle.push(before);
                }
                let why = "each of these needs a value that only another of them can have made".to_string();
                return self.stop(&circle, why);
            }
        }
        unreachable!("states that no chain reaches stand in a circle")
    }

    fn blocks(&self, one: &Zone, two: &Zone) -> Stop {
        // The initial value needs no reason to come first.
        let forced = |(first, second): (&Zone, &Zone)| {
            Some((self.items.get(second.last_call.1)?, self.items.get(first.first_return.1)?))
        };
        let mut reasons: Vec<_> = [(two, one), (one, two)].into_iter().filter_map(forced).collect();
        // The last call is the one that a reader takes for wrong.
        if let [(first, _), (second, _)] = reasons[..]
            && first.call < second.call
        {
            reasons.reverse();
        }
        let reasons: Vec<String> =
            (0..).zip(reasons).map(|(at, (late, early))| began_after(late, early, at == 0)).collect();
        let marks = [one.first_return.1, one.last_call.1, two.first_return.1, two.last_call.1];
        self.stop(&marks, reasons.join(", and "))
    }
}
