//! The project file, `seaworthy.toml`, as the user has written it.
//!
//! Must not depend on an engine, because a program that runs no server reads this file too. `config/` of
//! `seaworthy-server` checks the values of a server configuration, and says how to add a key.
//!
//! | module | job |
//! |---|---|
//! | `document.rs` | the nodes of a project file |
//! | [`keys`], [`scalars`], `value.rs` | the keys of a server, and the types of their values |
//! | [`forms`], [`place`] | how such a type is read; where a value was written |

mod document;
pub mod forms;
pub mod keys;
pub mod place;
pub mod scalars;
mod value;

pub use document::{Document, NodeSection, has_server, server_keys};
pub use value::SettingValue;

/// The maximum size of a project file in bytes.
pub const FILE_SIZE_MAX: u64 = 1 << 20;
