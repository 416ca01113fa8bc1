//! Errors in files, shown with the source line and a caret.

mod error;
mod excerpt;
mod suggest;

pub use error::{FileError, Problem};
pub use excerpt::Excerpt;
pub use suggest::{did_you_mean, is_within_one_typo, nearest};
