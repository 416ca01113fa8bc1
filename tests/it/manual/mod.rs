//! Generates the parts of the manual that no command prints.

pub(crate) mod limits;
