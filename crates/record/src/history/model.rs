//! The object that the clients of a history use: a register or a key-value store.

use super::Value;

/// The object that clients use.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Model {
    pub(crate) kind: ModelKind,
    pub(crate) initial: Option<Value>,
}

/// Whether operations have keys.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ModelKind {
    /// A single register.
    Register,
    /// A key-value store.
    Kv,
}

impl Model {
    /// A single register. Keys are ignored.
    #[inline]
    #[must_use]
    pub const fn register() -> Self {
        Self { kind: ModelKind::Register, initial: None }
    }

    /// A key-value store.
    /// Keys are independent, so each is checked separately (Herlihy and Wing 1990, locality).
    #[inline]
    #[must_use]
    pub const fn kv() -> Self {
        Self { kind: ModelKind::Kv, initial: None }
    }

    /// Sets the initial value of every key. Without it, keys are absent.
    #[inline]
    #[must_use]
    pub fn starting_with(mut self, initial: Value) -> Self {
        self.initial = Some(initial);
        self
    }

    /// Returns whether it is a register or a store.
    #[must_use]
    pub const fn kind(&self) -> ModelKind {
        self.kind
    }

    /// Returns the initial value of every key, if there is one.
    #[inline]
    #[must_use]
    pub const fn initial(&self) -> Option<&Value> {
        self.initial.as_ref()
    }
}
