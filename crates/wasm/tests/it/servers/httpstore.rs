//! The example and its injected bugs.
