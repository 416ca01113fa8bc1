//! Answers the system calls of Linux programs, so that a seed decides all that they do.

#![cfg(all(target_os = "linux", target_arch = "x86_64"))]
