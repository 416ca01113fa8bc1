//! Keeps the message of a panic. In wasm a panic ends the module at once, and only its memory can still be
//! read.

use crate::locked;
use std::sync::Mutex;

static MESSAGE: Mutex<String> = Mutex::new(String::new());

/// Installs a hook that keeps the messages of panics.
pub(crate) fn install_hook() {
    std::panic::set_hook(Box::new(|info| *locked(&MESSAGE) = info.to_string()));
}

/// Returns the message of the last panic: `panicked at file:line:column:` and the reason; or nothing.
pub(crate) fn message() -> String {
    locked(&MESSAGE).clone()
}
