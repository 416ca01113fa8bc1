//! The tests of `docs/applications.md` at commit fa53e700, with fewer cases, and two stored scenarios.
//!
//! A failure here means that the tests of users break: fix the crate, not these files. The stores are shared
//! with `../stores`, because they implement openraft's traits, not ours.

#![allow(clippy::unwrap_used, reason = "the stores are part of the tests")]
#![allow(dead_code, reason = "the compiler alone checks some items, and the stores offer more than is used")]

#[path = "../stores/bugs.rs"]
mod bugs;
#[path = "../stores/map.rs"]
mod map;
mod on_0_10;
mod on_0_9;
#[path = "../stores/v0_10.rs"]
mod v0_10;
#[path = "../stores/v0_9.rs"]
mod v0_9;
#[path = "../stores/wal.rs"]
mod wal;

const SCENARIOS: &str = "../../tests/promises/stored/scenarios/openraft";
