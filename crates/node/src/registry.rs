//! The implementations that this program has, by name.
//!
//! Scenarios, capsules and campaign results hold only a name, never a command: a file must not decide which
//! program runs.

use crate::{BUILTIN, Builtin, Implementation};
use std::sync::{LazyLock, PoisonError, RwLock};

static REGISTRY: LazyLock<RwLock<Vec<Implementation>>> =
    LazyLock::new(|| RwLock::new(vec![Builtin::implementation()]));

/// Makes an implementation available to every scenario that names it. Replaces one of the same name.
///
/// # Panics
///
/// If its name is [`BUILTIN`].
pub fn register(implementation: Implementation) {
    let name = implementation.declaration().name();
    assert!(name != BUILTIN, "the name `{BUILTIN}` belongs to Seaworthy's own node");
    let mut all = REGISTRY.write().unwrap_or_else(PoisonError::into_inner);
    match all.iter_mut().find(|other| other.declaration().name() == name) {
        Some(earlier) => *earlier = implementation,
        None => all.push(implementation),
    }
}

/// Returns the implementation for `name` or `name@version`. The version is not compared: a failure of one
/// version is replayed on the next to see whether it is fixed.
#[must_use]
pub fn find(label: &str) -> Option<Implementation> {
    let name = label.split_once('@').map_or(label, |(name, _)| name);
    let all = REGISTRY.read().unwrap_or_else(PoisonError::into_inner);
    all.iter().find(|one| one.declaration().name() == name).cloned()
}

/// Returns every implementation: the built-in one, then the others in the order of their registration.
#[must_use]
pub fn registered() -> Vec<Implementation> {
    REGISTRY.read().unwrap_or_else(PoisonError::into_inner).clone()
}
