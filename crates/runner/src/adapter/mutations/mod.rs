//! The wrong versions of the server's code, which it calls with `bug_hook!`. Only with the feature
//! `mutations`.
//!
//! To add a bug of the server, give it a row in `catalogue.rs`, a method here, a `bug_hook!` in the code that
//! it changes, and a scenario in `scenarios/mutations/`.

mod founding;
mod server;
mod service;

pub(crate) use founding::with_founding_bug;
