//! Faults outside Raft's model: what they waive, and what is reported after them.

mod drawn;
mod faults;
mod replacements;
mod reports;
