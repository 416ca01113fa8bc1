//! Keeps a child process on the core of the thread that talks to it.
//!
//! `seaworthy_trap::affinity` does the binding, and says why it pays. This module decides when to bind a
//! program, which may be slow or have several processes. Only speed depends on it, so it ignores all errors.

#[cfg(target_os = "linux")]
mod linux;

#[cfg(target_os = "linux")]
pub(crate) use linux::{Affinity, wake_without_preempting};
#[cfg(target_os = "linux")]
pub(crate) use seaworthy_trap::affinity::bind_thread;

/// Does nothing: other systems place the processes themselves.
#[cfg(not(target_os = "linux"))]
pub(crate) struct Affinity;

#[cfg(not(target_os = "linux"))]
impl Affinity {
    pub(crate) const fn of(_: &std::process::Child) -> Self {
        Self
    }

    pub(crate) const fn before_exchange(&mut self) {}

    pub(crate) const fn core(&self) -> Option<usize> {
        None
    }

    pub(crate) const fn waited(&mut self, _: std::time::Duration) {}
}

#[cfg(not(target_os = "linux"))]
pub(crate) const fn bind_thread(_: Option<usize>) {}

#[cfg(not(target_os = "linux"))]
pub(crate) const fn wake_without_preempting() {}

/// Frees the calling thread. Threads and processes that it starts would inherit its core.
pub(crate) fn release_thread() {
    bind_thread(None);
}
