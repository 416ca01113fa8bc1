//! Takes the place of `unstable.rs` in a build without tokio's flag, so that a run can name the flag.

use super::NO_FLAG;
use sim_core::DeathKind;
use std::convert::Infallible;
use std::time::Duration;
use tokio::runtime::{Builder, Handle};

pub(super) struct EventLoop(Infallible);

impl EventLoop {
    pub(super) const fn handle(&self) -> &Handle {
        match self.0 {}
    }

    pub(super) const fn next_sleep(&self) -> Option<Duration> {
        match self.0 {}
    }

    pub(super) const fn tick(&mut self, _: usize) -> usize {
        match self.0 {}
    }

    pub(super) const fn shutdown_background(self) {}
}

pub(super) fn build(_: Builder, _: u64, _: impl Fn() + Send + Sync + 'static) -> EventLoop {
    DeathKind::Unsupported.raise(NO_FLAG.into())
}
