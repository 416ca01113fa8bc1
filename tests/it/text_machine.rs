//! Tests a custom state machine.

use proptest::prelude::*;
use proptest::test_runner::{TestError, TestRunner};
use seaworthy::strategy::{StateMachine, check_machine, shrinking_scenario};
use std::collections::BTreeMap;

/// Accounts. A command is `deposit NAME AMOUNT` or `withdraw NAME AMOUNT`.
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

/// Snapshots lack a part of the state.
const INCOMPLETE_SNAPSHOT: u8 = 0;
/// Snapshots cannot be restored.
const UNREADABLE_SNAPSHOT: u8 = 1;
/// Each copy has another state.
const NOT_DETERMINISTIC: u8 = 2;

/// A bank with one of these bugs.
#[derive(Clone, Debug, PartialEq)]
struct BuggyBank<const BUG: u8> {
    bank: Bank,
    /// The number of refused withdrawals. Missing from incomplete snapshots.
    refused: u64,
    /// Different in each copy if the machine is not deterministic.
    instance: u64,
}

impl<const BUG: u8> Default for BuggyBank<BUG> {
    fn default() -> Self {
        static INSTANCES: std::sync::atomic::AtomicU64 = std::sync::atomic::AtomicU64::new(0);
        let instance = INSTANCES.fetch_add(1, std::sync::atomic::Ordering::Relaxed);
        Self {
            bank: Bank::default(),
            refused: 0,
            instance: if BUG == NOT_DETERMINISTIC { instance } else { 0 },
        }
    }
}

impl<const BUG: u8> StateMachine for BuggyBank<BUG> {
    fn apply(&mut self, command: &str) -> String {
        let answer = self.bank.apply(command);
        self.refused += u64::from(answer == "refused");
        answer
    }

    fn snapshot(&self) -> Vec<u8> {
        let refused = if BUG == INCOMPLETE_SNAPSHOT { 0 } else { self.refused };
        serde_json::to_vec(&(&self.bank.balances, refused, self.instance))
            .expect("names and numbers are JSON")
    }

    fn restore(snapshot: &[u8]) -> Result<Self, String> {
        if BUG == UNREADABLE_SNAPSHOT {
            return Err("cannot read it".to_string());
        }
        let (balances, refused, instance) =
            serde_json::from_slice(snapshot).map_err(|error| error.to_string())?;
        Ok(Self { bank: Bank { balances }, refused, instance })
    }
}

/// Returns the error that the checks report, and the number of steps of the shrunk scenario.
fn find_bug<M: StateMachine>(shrinks: bool) -> (String, usize) {
    let mut config = crate::strategy::fixed(300);
    if !shrinks {
        config.max_shrink_iters = 0;
    }
    let mut runner = TestRunner::new(config);
    let strategy = shrinking_scenario("(deposit|withdraw) [ab] [1-9]");
    match runner.run(&strategy, |scenario| check_machine::<M>(&scenario)) {
        Err(TestError::Fail(reason, scenario)) => (reason.to_string(), scenario.steps.len()),
        other => panic!("no bug was found: {other:?}"),
    }
}

#[test]
#[ignore = "slow"]
fn bugs_in_state_machines_are_found() {
    let (incomplete, steps) = find_bug::<BuggyBank<INCOMPLETE_SNAPSHOT>>(true);
    assert!(
        incomplete.contains("restores another state") && incomplete.contains("refused: 1"),
        "{incomplete}"
    );
    // proptest has removed the faults, because the commands are enough.
    assert!(steps <= 12, "{steps} steps are left");
    let (unreadable, _) = find_bug::<BuggyBank<UNREADABLE_SNAPSHOT>>(false);
    assert!(unreadable.contains("cannot restore the snapshot that it took at index"), "{unreadable}");
    let (differs, _) = find_bug::<BuggyBank<NOT_DETERMINISTIC>>(false);
    assert!(differs.contains("differ:"), "{differs}");
}

/// Panics on commands that the steps do not propose.
#[derive(Clone, Debug, Default, PartialEq)]
struct Strict(Vec<String>);

impl StateMachine for Strict {
    fn apply(&mut self, command: &str) -> String {
        assert!(command.starts_with("mine "), "unexpected command {command:?}");
        self.0.push(command.to_string());
        self.0.len().to_string()
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.0).expect("texts are JSON")
    }

    fn restore(snapshot: &[u8]) -> Result<Self, String> {
        serde_json::from_slice(snapshot).map(Self).map_err(|error| error.to_string())
    }
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn state_machines_receive_only_proposed_commands(scenario in shrinking_scenario("mine [a-c]")) {
        check_machine::<Strict>(&scenario)?;
    }
}

/// Its snapshot loses all commands after the eighth.
#[derive(Clone, Debug, Default, PartialEq)]
struct Forgetful(usize);

impl StateMachine for Forgetful {
    fn apply(&mut self, _: &str) -> String {
        self.0 += 1;
        String::new()
    }

    fn snapshot(&self) -> Vec<u8> {
        vec![0; self.0.min(8)]
    }

    fn restore(snapshot: &[u8]) -> Result<Self, String> {
        Ok(Self(snapshot.len()))
    }
}

#[test]
fn the_ninth_command_is_reached_and_its_failure_has_a_report_and_a_replay_line() {
    let mut runner = TestRunner::new(crate::strategy::fixed(100));
    let result =
        runner.run(&shrinking_scenario("x").no_shrink(), |scenario| check_machine::<Forgetful>(&scenario));
    let Err(TestError::Fail(message, _)) = result else { panic!("no bug was found") };
    let seed = if cfg!(windows) { "env.SEAWORTHY_SEED='0x" } else { "\nreplay: SEAWORTHY_SEED=0x" };
    for part in ["restored: Forgetful(8)", "\nreport: ", seed] {
        assert!(message.message().contains(part), "{message}");
    }
}
