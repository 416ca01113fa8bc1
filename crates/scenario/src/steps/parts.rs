//! The parts of steps and predicates that depend on the node: who leads, and `builtin_only`.

use crate::{Predicate, SingleLeader, Step, Target};

impl Step {
    /// Returns the targets that it names, with lists and complements taken apart. It covers only the
    /// predicates that servers support.
    #[doc(hidden)]
    #[must_use]
    pub fn named_targets(&self) -> Vec<Target> {
        let mut found = Vec::new();
        for target in self.clone().targets_mut() {
            take_apart(target, &mut found);
        }
        if let Some(predicate) = self.predicate() {
            add_targets_of(predicate, &mut found);
        }
        found
    }

    /// Returns whether one of its [targets](Self::named_targets) depends on who leads.
    #[doc(hidden)]
    #[must_use]
    pub fn needs_leader(&self) -> bool {
        self.named_targets().iter().any(depends_on_leader)
    }
}

impl Predicate {
    /// Returns whether its result on servers depends on who leads.
    #[must_use]
    pub fn needs_leader(&self) -> bool {
        let mut targets = Vec::new();
        add_targets_of(self, &mut targets);
        targets.iter().any(depends_on_leader)
    }

    /// Returns the only nodes whose leadership decides its result, if it names them.
    #[must_use]
    pub fn possible_leaders(&self) -> Option<&Target> {
        let among = match self {
            Self::SingleLeader(asked) => asked.among.as_ref()?,
            Self::NoLeader(asked) => asked.among.as_ref()?,
            _ => return None,
        };

        // The predicate itself counts as one such target.
        let mut targets = Vec::new();
        add_targets_of(self, &mut targets);
        (targets.iter().filter(|target| depends_on_leader(target)).count() == 1).then_some(among)
    }

    /// Replaces each `builtin_only` by the constant that helps the predicate to have the `wanted` result.
    pub fn leave_out_builtin_only(&mut self, wanted: bool) {
        match self {
            Self::BuiltinOnly(_) if wanted => *self = Self::All(Vec::new()),
            Self::BuiltinOnly(_) => *self = Self::All(Vec::new()).negated(),
            Self::All(parts) | Self::Any(parts) => {
                for part in parts {
                    part.leave_out_builtin_only(wanted);
                }
            }
            Self::Not(inner) => inner.leave_out_builtin_only(!wanted),
            _ => {}
        }
    }
}

/// Covers the predicates that servers have. One about leaders counts as the target `leader`.
fn add_targets_of(predicate: &Predicate, found: &mut Vec<Target>) {
    let leader = Some(&Target::Leader);
    let targets = match predicate {
        Predicate::SingleLeader(SingleLeader { not, is, among, .. }) => {
            vec![leader, not.as_ref(), is.as_ref(), among.as_ref()]
        }
        Predicate::NoLeader(asked) => vec![leader, asked.among.as_ref()],
        Predicate::LeaderIs(target) => vec![leader, Some(target)],
        Predicate::Count(asked) => vec![Some(&asked.of)],
        Predicate::Printed(asked) => vec![asked.nodes.as_ref()],
        Predicate::Halted(asked) => vec![Some(&asked.of)],
        Predicate::BuiltinOnly(_) => return,
        _ => Vec::new(),
    };

    for target in targets.into_iter().flatten() {
        take_apart(target, found);
    }
    for part in predicate.parts() {
        add_targets_of(part, found);
    }
}

fn take_apart(target: &Target, found: &mut Vec<Target>) {
    match target {
        Target::List(items) => {
            for item in items {
                take_apart(item, found);
            }
        }
        Target::AllBut(other) => take_apart(other, found),
        target => found.push(target.clone()),
    }
}

const fn depends_on_leader(target: &Target) -> bool {
    match target {
        Target::Leader | Target::Follower(_) | Target::Followers => true,
        Target::Minority { with_leader } | Target::Majority { with_leader } => *with_leader,
        _ => false,
    }
}
