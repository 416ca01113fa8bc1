//! The sockets of all machines. [`crate::tcp`] describes their model, and has the types that a process sees.

mod arrival;
mod calls;
mod deadlines;
mod send_queue;
mod sending;
mod state;

pub(crate) use state::Tcp;
