//! Tells the simulator of a broken rule, through its device for assertions.

use serde_json::json;

/// What a broken rule means for the run.
#[derive(Clone, Copy, PartialEq, Eq)]
pub enum Weight {
    /// It fails `state_machine_safety`.
    Disagreement,
    /// It fails `no_panic`.
    Failure,
    /// It only gets a warning, because a correct node may seem to break this rule.
    Warning,
}

/// Reports a broken rule. No disk error excuses it, because a node may always stop instead.
pub fn report(weight: Weight, rule: &str, details: &str) {
    let kind = if weight == Weight::Disagreement { "agreement" } else { "always" };
    // The report shows the details as JSON, which would escape each double quote.
    let assertion = json!({ "antithesis_assert": {
        "assert_type": kind, "hit": true, "must_hit": true, "condition": false, "strict": true,
        "warn": weight == Weight::Warning, "message": rule, "details": details.replace('"', "'"),
    } });
    std::fs::write("/dev/assertions", assertion.to_string()).expect("the simulator takes assertions");
}
