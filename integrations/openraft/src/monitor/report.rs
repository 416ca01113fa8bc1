//! Tells the simulator of a broken rule, through its device for assertions.

use super::contract::Breach;
use serde_json::json;

/// Fails the run for a broken rule. No disk error excuses it, because a store may always return an error.
pub(super) fn report(result: Result<(), Breach>) {
    if let Err(breach) = result {
        write(&breach, false);
    }
}

/// Gives the run a warning for a rule that a correct store may seem to break.
pub(super) fn warn(breach: &Breach) {
    write(breach, true);
}

fn write(Breach { rule, details }: &Breach, only_warns: bool) {
    // The report shows the details as JSON, which would escape each double quote.
    let assertion = json!({ "antithesis_assert": {
        "assert_type": "always", "hit": true, "must_hit": true, "condition": false, "strict": true,
        "warn": only_warns, "message": rule, "details": details.replace('"', "'"),
    } });
    std::fs::write("/dev/assertions", assertion.to_string()).expect("the simulator takes assertions");
}
