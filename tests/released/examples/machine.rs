//! `docs/fuzzing.md`: a custom state machine.

use proptest::prelude::*;
use seaworthy::strategy::{StateMachine, check_machine, shrinking_scenario};
use std::collections::BTreeMap;

/// Bank accounts. A command is `deposit NAME AMOUNT` or `withdraw NAME AMOUNT`.
#[derive(Clone, Debug, Default, PartialEq)]
struct Bank {
    balances: BTreeMap<String, u64>,
}

impl StateMachine for Bank {
    fn apply(&mut self, command: &str) -> String {
        let words: Vec<&str> = command.split(' ').collect();
        let [verb, name, amount] = words[..] else { return "no command".to_string() };
        let amount: u64 = amount.parse().unwrap_or(0);
        let balance = self.balances.entry(name.to_string()).or_default();
        match verb {
            "deposit" => *balance += amount,
            "withdraw" if *balance >= amount => *balance -= amount,
            _ => return "refused".to_string(),
        }
        balance.to_string()
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.balances).expect("names and numbers are JSON")
    }

    fn restore(snapshot: &[u8]) -> Result<Self, String> {
        let balances = serde_json::from_slice(snapshot).map_err(|error| error.to_string())?;
        Ok(Self { balances })
    }
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn my_bank_can_be_replicated(scenario in shrinking_scenario("(deposit|withdraw) [ab] [1-9]")) {
        check_machine::<Bank>(&scenario)?;
    }
}
