//! The state machine of the manual.

use crate::calls::{Begun, drawn};
use crate::support::{assert_has, fixed, found, runner};
use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::error::Error;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Payment {
    account: usize,
    amount: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Bank {
    /// The accounts that are not empty.
    balances: BTreeMap<usize, i64>,
    /// The last sequence number and answer of each client.
    sessions: BTreeMap<u64, (u64, Option<i64>)>,
    applied_index: u64,
}

impl Machine for Bank {
    type Command = Payment;
    type Query = usize;
    type Answer = Option<i64>;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, payment: &Payment) -> Option<i64> {
        self.applied_index = context.index;
        if let Some(&(sequence, answer)) = self.sessions.get(&context.client)
            && context.sequence <= sequence
        {
            return answer;
        }
        let answer = self.apply(payment);
        self.sessions.insert(context.client, (context.sequence, answer));
        answer
    }

    fn apply(&mut self, payment: &Payment) -> Option<i64> {
        let balance = self.query(&payment.account)? + payment.amount;
        match balance {
            ..0 => return None,
            0 => self.balances.remove(&payment.account),
            _ => self.balances.insert(payment.account, balance),
        };
        Some(balance)
    }

    fn query(&self, account: &usize) -> Option<i64> {
        Some(self.balances.get(account).copied().unwrap_or(0))
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(self).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(serde_json::from_slice(snapshot)?)
    }

    fn install(&mut self, snapshot: &[u8]) -> Result<(), Box<dyn Error>> {
        let new = Self::restore(snapshot)?;
        self.balances.clear();
        self.balances.extend(new.balances);
        self.sessions = new.sessions;
        self.applied_index = new.applied_index;
        Ok(())
    }
}

/// The payments that were accepted.
#[derive(Clone, Default)]
struct Ledger(Vec<Payment>);

impl Model<Bank> for Ledger {
    fn apply(&mut self, payment: &Payment) -> Option<i64> {
        self.query(&payment.account).filter(|balance| balance + payment.amount >= 0)?;
        self.0.push(payment.clone());
        self.query(&payment.account)
    }

    fn query(&self, account: &usize) -> Option<i64> {
        Some(self.0.iter().filter(|it| it.account == *account).map(|it| it.amount).sum())
    }
}

fn bank() -> Builder<Bank> {
    Cluster::builder().machine::<Bank>().model::<Ledger>().invariant("no account is overdrawn", |view| {
        view.machines().flat_map(|bank| bank.balances.values()).all(|balance| *balance >= 0)
    })
}

fn payments() -> impl Strategy<Value = Payment> {
    (0..3_usize, -2..=2_i64).prop_map(|(account, amount)| Payment { account, amount })
}

proptest! {
    #![proptest_config(fixed(256))]
    #[test]
    #[ignore = "slow"]
    fn the_bank_is_linearizable(scenario in bank().search().commands(payments()).queries(0..3_usize)) {
        check(&scenario)?;
    }
}

#[test]
#[ignore = "slow"]
#[expect(clippy::print_stdout, reason = "`--nocapture` shows the figures of the manual")]
fn most_calls_begin_before_the_healing() {
    let begun = Begun::in_runs_of(&drawn(&bank().search().commands(payments()).queries(0..3_usize), 512));
    println!("{begun:?}");
    assert!(begun.before_healing * 100 >= begun.total() * 80);
    assert!(begun.before_healing >= 42 * 512);
}

#[test]
fn a_payment_survives_a_power_loss() {
    let mut cluster = bank().start();
    assert_eq!(cluster.call(Payment { account: 1, amount: 30 }), Ok(Some(30)));
    cluster.crash("all");
    cluster.restart("all");
    assert_eq!(cluster.query(1), Ok(Some(30)));
}

/// The bank without the line `self.balances.clear()`.
#[derive(Clone, Debug, Default, PartialEq)]
struct MergingBank(Bank);

impl Machine for MergingBank {
    type Command = Payment;
    type Query = usize;
    type Answer = Option<i64>;

    const FILTERS_RETRIES: bool = true;

    fn apply_entry(&mut self, context: ApplyContext, payment: &Payment) -> Option<i64> {
        self.0.apply_entry(context, payment)
    }

    fn apply(&mut self, payment: &Payment) -> Option<i64> {
        self.0.apply(payment)
    }

    fn query(&self, account: &usize) -> Option<i64> {
        self.0.query(account)
    }

    fn snapshot(&self) -> Vec<u8> {
        self.0.snapshot()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Bank::restore(snapshot).map(Self)
    }

    fn install(&mut self, snapshot: &[u8]) -> Result<(), Box<dyn Error>> {
        let old = self.0.balances.clone();
        self.0.install(snapshot)?;
        self.0.balances = old.into_iter().chain(self.0.balances.clone()).collect();
        Ok(())
    }
}

#[test]
#[ignore = "slow"]
fn the_bug_of_the_guide_needs_a_cluster_and_gets_the_report_in_the_guide() {
    let plain_loop = runner(256).run(&prop::collection::vec(payments(), 0..50), |payments| {
        let mut bank = MergingBank::default();
        let mut ledger = Ledger::default();
        for payment in &payments {
            prop_assert_eq!(bank.apply(payment), ledger.apply(payment));
            prop_assert_eq!(&MergingBank::restore(&bank.snapshot()).unwrap(), &bank);
        }
        Ok(())
    });
    plain_loop.unwrap();

    let search = Cluster::builder().machine::<MergingBank>().search();
    let message = found(search.commands(payments()).queries(0..3_usize));
    let guide = include_str!("../../docs/testing-your-code.md").lines();
    let report =
        guide.skip_while(|line| !line.starts_with("the commands in")).take_while(|line| *line != "```");
    let report = Vec::from_iter(report.filter(|line| !line.contains('…')));
    assert!(report.len() > 4);
    assert_has(&message, &report);
}
