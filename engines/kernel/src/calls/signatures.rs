//! Lists the table of system calls, so that a test can make each of them.

use super::Rows;

/// A system call that has a row in the table.
#[derive(Clone, Debug)]
pub struct Signature {
    /// Its number on x86-64.
    pub number: i32,
    /// Its name, such as `openat`.
    pub name: &'static str,
    /// The name and the type of each argument, such as `path` and `Text`. The type of a pointer to a
    /// structure is one word, such as `InTime`.
    pub parameters: Vec<(&'static str, &'static str)>,
}

impl Signature {
    /// Returns all of them. The calls of one module are neighbours.
    #[must_use]
    pub fn all() -> Vec<Self> {
        let mut all = Vec::new();
        add(&crate::CALLS, &mut all);
        all
    }
}

fn add(rows: &Rows, all: &mut Vec<Signature>) {
    for row in rows.own {
        let names = row.parameters.iter().map(|(name, _)| *name);
        let parameters = names.zip(row.kinds.iter().copied()).collect();
        all.push(Signature { number: row.number.id(), name: row.number.name(), parameters });
    }
    for child in rows.children {
        add(child, all);
    }
}
