//! Finds the code of a Rust test that a scenario needs.

use super::names::abilities;
use crate::adapter::Replicas;
use crate::driver::user_code::UserCode;
use crate::unavailable::Unavailable;
use seaworthy_scenario::{Scenario, TestCode};

/// Returns the replicas of a scenario, if it has a state machine. Fails unless all code that it needs is
/// attached.
pub(super) fn replicas(scenario: &Scenario) -> Result<Option<Box<dyn Replicas>>, Unavailable> {
    let needed = &scenario.test_code;
    if needed.is_empty() {
        return Ok(None);
    }

    let code = UserCode::of(scenario);
    if let Some(name) = first_missing(needed, &code.map(UserCode::names).unwrap_or_default()) {
        let command = if cfg!(windows) {
            r#"cargo test --config "env.SEAWORTHY_FILE='FILE'" NAME"#
        } else {
            "SEAWORTHY_FILE=FILE cargo test NAME"
        };
        let message =
            format!("this scenario needs {name} of a Rust test: run a test that has it, with `{command}`");
        return Err(Unavailable { name, message });
    }
    if !needed.machine {
        return Ok(None);
    }
    if abilities(scenario).owns_state_machine {
        let message = "a Go program or a server cannot run the state machine of a Rust test".to_string();
        return Err(Unavailable { name: "machine".to_string(), message });
    }

    Ok(code.and_then(|code| code.machine).map(|create| create()))
}

fn first_missing(needed: &TestCode, attached: &TestCode) -> Option<String> {
    if needed.machine && !attached.machine {
        return Some("the state machine".to_string());
    }
    if needed.model && !attached.model {
        return Some("the model".to_string());
    }
    let name = needed.invariants.iter().find(|name| !attached.invariants.contains(name))?;
    Some(format!(
        "the invariant {}",
        seaworthy_record::text::quoted(&seaworthy_record::text::short(name), false)
    ))
}
