//! Tests of calm default.
