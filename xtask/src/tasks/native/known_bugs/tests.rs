//! Tests the scoring and the causes without servers.
