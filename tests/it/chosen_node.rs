//! Tests of chosen node.
