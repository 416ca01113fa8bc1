//! Tests as a user of Seaworthy writes them.

mod bank;
mod first_test;
mod readme;
