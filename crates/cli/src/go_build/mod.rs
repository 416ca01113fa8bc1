//! Builds Go packages with the user's Go, and with our module `seaworthy`. It changes none of their files.
//!
//! [`native_client`] builds the client of a server for Linux. The Go engine builds for WebAssembly with the
//! same parts. This module must not depend on that engine: `seaworthy` has no wasmtime.
//!
//! | module | job |
//! |---|---|
//! | `toolchain` | finds Go, and runs its commands |
//! | `overlay`, `modules` | the files that Go sees in place of those on the disk; those that add our module |
//! | `client` | makes a program of the package with a client file |
//! | `errors`, `progress` | what the user sees of a build |
//! | `cache` | keeps the results |

pub mod cache;
pub mod client;
pub mod errors;
pub mod modules;
pub mod overlay;
mod progress;
pub mod toolchain;

pub use client::native_client;
pub use errors::BuildError;
pub use progress::with_progress;
