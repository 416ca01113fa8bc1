//! Reads Linux programs: their segments, their functions and source lines, and their stacks.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
