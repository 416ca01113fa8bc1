//! Where a value of a server configuration was written, so that an error can point at it.

use core::fmt::{self, Debug};
use core::ops::Range;
use core::panic::Location;
use seaworthy_record::text::short;

/// Where a value was written.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Place {
    /// These bytes of the project file, with the quotes of a string.
    File(Range<usize>),
    /// A call in a Rust test.
    Code(&'static Location<'static>),
}

impl Default for Place {
    fn default() -> Self {
        Self::File(0..0)
    }
}

impl Place {
    /// Returns the call of the function that asks, which needs `#[track_caller]`.
    #[must_use]
    #[track_caller]
    pub fn caller() -> Self {
        Self::Code(Location::caller())
    }

    /// Returns its bytes in the project file. A call has none.
    #[must_use]
    pub fn span(&self) -> Range<usize> {
        match self {
            Self::File(span) => span.clone(),
            Self::Code(_) => 0..0,
        }
    }

    /// Returns a value at this place.
    pub fn holding<T>(&self, value: T) -> Located<T> {
        Located { value, place: self.clone() }
    }
}

/// A value with its place.
#[derive(Clone)]
pub struct Located<T> {
    /// The value.
    pub value: T,
    /// Where it was written.
    pub place: Place,
}

/// A string with its place.
pub type Text = Located<String>;

/// The items of a list, each with its place.
pub type List<T> = Vec<Located<T>>;

impl<T: Debug> Located<T> {
    /// Returns an error about this value.
    pub fn error(&self, message: impl Into<String>) -> ConfigError {
        let found = short(&format!("{:?}", self.value)).into_owned();
        ConfigError { place: self.place.clone(), found, message: message.into() }
    }

    /// Returns it without its type.
    pub(super) fn erased(&self) -> Located<&dyn Debug> {
        let value: &dyn Debug = &self.value;
        self.place.holding(value)
    }
}

impl<T: Debug> Debug for Located<T> {
    /// Writes only the value, because errors quote this form.
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        Debug::fmt(&self.value, f)
    }
}

/// A mistake in a project file, or in the keys that a test sets.
#[derive(Clone, Debug)]
pub struct ConfigError {
    /// Where it is.
    pub place: Place,
    /// The beginning of the wrong value, for a place whose line cannot be shown.
    pub found: String,
    /// What is wrong. Lines after the first are advice.
    pub message: String,
}

impl ConfigError {
    /// Creates an error about these bytes of the project file.
    #[must_use]
    pub const fn in_file(span: Range<usize>, message: String) -> Self {
        Self { place: Place::File(span), found: String::new(), message }
    }
}
