//! Keeps a child process on the core of the thread that talks to it.
//!
//! The two take turns, so they never need two cores. Linux still gives each its own if one is idle. Every
//! event then costs two interrupts and two wake-ups of a sleeping core. Only speed depends on this module, so
//! it ignores all errors.

#[cfg(target_os = "linux")]
mod linux;

#[cfg(target_os = "linux")]
pub(crate) use linux::{Affinity, bind_thread, wake_without_preempting};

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
