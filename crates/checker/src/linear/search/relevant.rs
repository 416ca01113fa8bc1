//! Decides which writes that never returned matter.
//!
//! Each of them doubles the work of a search. If no operation can have observed its value, it may be left out
//! of any order, so removing it does not change the verdict.

use crate::linear::part::{Item, NEVER};
use seaworthy_record::history::{Action, Value};

/// The maximum number of bytes that are searched for appended values. Keeping a write that could be removed
/// does not change the verdict either.
const LOOK_MAX: usize = 1 << 26;

/// Returns the items without the writes that never returned and that no operation can have observed.
pub(crate) fn relevant<'h>(items: &[Item<'h>]) -> Vec<Item<'h>> {
    let mut items: Vec<Item<'h>> = items.to_vec();
    // A cas that never returned observes only if it is kept, so this repeats until nothing more is removed.
    while items.iter().any(|item| item.end == NEVER) {
        let mut observed: Vec<Option<&Value>> = items.iter().filter_map(Item::observed).collect();
        observed.sort_unstable();
        observed.dedup();

        let appends = items.iter().any(|item| matches!(item.action, Action::Append(_)));
        let before = items.len();
        let unknown = items.iter().filter(|item| item.end == NEVER).count();
        let bytes: usize = observed.iter().flatten().map(|value| value.bytes().len()).sum();
        if appends && unknown.saturating_mul(bytes) > LOOK_MAX {
            break;
        }
        items.retain(|item| item.end != NEVER || is_observed(item, &observed, appends));
        if items.len() == before {
            break;
        }
    }
    items
}

/// Returns whether an operation may have observed what the item wrote, alone or as part of a longer value.
/// `observed` is sorted.
fn is_observed(item: &Item<'_>, observed: &[Option<&Value>], appends: bool) -> bool {
    match item.action {
        Action::Get => false,
        // An append after a delete starts from nothing, and does not show the old value.
        Action::Delete | Action::DeleteIf { .. } => appends || observed.binary_search(&None).is_ok(),
        Action::Put(value) | Action::Append(value) | Action::Cas { new: value, .. } => {
            if appends {
                let inside = |whole: &&Value| contains(whole.bytes(), value.bytes());
                observed.iter().flatten().any(inside)
            } else {
                observed.binary_search(&Some(value)).is_ok()
            }
        }
    }
}

fn contains(whole: &[u8], part: &[u8]) -> bool {
    part.is_empty() || whole.windows(part.len()).any(|window| window == part)
}
