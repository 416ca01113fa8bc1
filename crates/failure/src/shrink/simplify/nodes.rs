//! Removes nodes and renumbers those after them.

use crate::shrink::plan::{Form, Plan, TimedStep};
use crate::shrink::reducer::Reducer;
use seaworthy_scenario::{NodeKey, Pin, Scenario, Step, Target};
use sim_core::order::map_of;
use std::collections::BTreeMap;

/// Removes every node that the failure does not need.
pub(crate) fn fewer(reducer: &mut Reducer, plan: &mut Plan) -> bool {
    // Names and predicates may depend on any node.
    if plan.form == Form::Written {
        return false;
    }

    let mut changed = false;
    let mut node = plan.header.nodes;
    while node > 0 && plan.header.nodes > 1 {
        node -= 1;
        if let Some(done) = reducer.fails(&without(plan, node)) {
            *plan = done;
            changed = true;
        }
    }

    // Four nodes need the same quorum as five, so removing two may work where removing one does not.
    let count = plan.header.nodes;
    if count > 2 {
        let pairs = (0..count).rev().flat_map(|high| (0..high).rev().map(move |low| (low, high)));
        for (low, high) in pairs {
            if let Some(done) = reducer.fails(&without(&without(plan, high), low)) {
                *plan = done;
                return true;
            }
        }
    }

    // Let another node do what the removed one did.
    for gone in (0..plan.header.nodes).rev() {
        for successor in (0..plan.header.nodes).filter(|successor| *successor != gone) {
            if let Some(done) = reducer.fails(&without(&with_successor(plan, gone, successor), gone)) {
                *plan = done;
                return true;
            }
        }
    }
    changed
}

/// Returns the plan in which `successor` takes over the events of `gone`.
fn with_successor(plan: &Plan, gone: u16, successor: u16) -> Plan {
    let mut plan = plan.clone();
    plan.events.retain_mut(|event| {
        for target in event.step.targets_mut() {
            if *target == Target::Node(gone) {
                *target = Target::Node(successor);
            }
        }
        // A node does not send messages to itself.
        !matches!(&event.step, Step::DeliverOne(one) if one.from == one.to)
            && !matches!(&event.step, Step::Transfer(transfer) if transfer.from == transfer.to)
    });
    plan
}

/// Returns the plan without a node.
pub(crate) fn without(plan: &Plan, gone: u16) -> Plan {
    let header = header_without(&plan.header, gone);
    let events = plan.events.iter().filter_map(|event| {
        let step = step_without(&event.step, gone)?;
        Some(TimedStep { at: event.at, step })
    });
    Plan { header, events: events.collect(), ..plan.clone() }
}

/// Returns the new number of a node, or `None` if it is the removed one.
const fn moved(node: u16, gone: u16) -> Option<u16> {
    if node == gone {
        None
    } else if node > gone {
        Some(node - 1)
    } else {
        Some(node)
    }
}

fn header_without(header: &Scenario, gone: u16) -> Scenario {
    let mut header = header.clone();
    header.nodes -= 1;
    if !header.roles.is_empty() {
        header.roles.remove(gone.into());
    }

    let list = |nodes: &mut Vec<u16>| *nodes = nodes.iter().filter_map(|node| moved(*node, gone)).collect();
    list(&mut header.down);
    if let Some(members) = &mut header.members {
        list(&mut members.voters);
        list(&mut members.learners);
        if members.voters.is_empty() {
            header.members = None;
        }
    }

    move_keys(&mut header.initial, gone);
    for state in header.initial.values_mut() {
        state.vote = state.vote.and_then(|vote| moved(vote, gone));
    }
    move_keys(&mut header.node_options, gone);
    if let Some(past) = &mut header.past {
        move_keys(&mut past.behind, gone);
    }
    move_keys(&mut header.clocks, gone);
    move_keys(&mut header.storage.nodes, gone);

    header.network.links.retain_mut(|rule| {
        target_without(&mut rule.from, gone).is_some() && target_without(&mut rule.to, gone).is_some()
    });
    header.pins.retain_mut(|pin| match pin {
        Pin::ElectionTimeout(pin) => {
            let Some(node) = moved(pin.node, gone) else { return false };
            pin.node = node;
            true
        }
        Pin::Message(pin) => {
            target_without(&mut pin.from, gone).is_some() && target_without(&mut pin.to, gone).is_some()
        }
    });
    header
}

fn move_keys<V: Clone>(map: &mut BTreeMap<NodeKey, V>, gone: u16) {
    let kept = map.iter().filter_map(|(key, value)| Some((NodeKey(moved(key.0, gone)?), value.clone())));
    *map = map_of(kept);
}

fn step_without(step: &Step, gone: u16) -> Option<Step> {
    let mut step = step.clone();
    if let Step::Pin(Pin::ElectionTimeout(pin)) = &mut step {
        pin.node = moved(pin.node, gone)?;
    }
    if let Step::Change(change) = &mut step {
        change.changes.0.retain(|one| one.nodes() != &Target::Node(gone));
        if change.changes.0.is_empty() {
            return None;
        }
    }
    for target in step.targets_mut() {
        target_without(target, gone)?;
    }
    Some(step)
}

/// Removes a node from a target. Returns `None` if the target is then empty.
fn target_without(target: &mut Target, gone: u16) -> Option<()> {
    match target {
        Target::Node(node) => *node = moved(*node, gone)?,
        Target::List(items) => {
            items.retain_mut(|item| target_without(item, gone).is_some());
            if items.is_empty() {
                return None;
            }
        }
        Target::AllBut(inner) => {
            let is_empty = target_without(inner, gone).is_none();
            if is_empty {
                *target = Target::All;
            }
        }
        // Other targets are resolved during the run.
        _ => {}
    }

    Some(())
}
