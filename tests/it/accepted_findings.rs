//! Tests of accepted findings.
