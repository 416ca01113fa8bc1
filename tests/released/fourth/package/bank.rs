//! The state machine of the manual.

use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::error::Error;

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Payment {
    account: usize,
    amount: i64,
}

#[derive(Clone, Debug, Default, PartialEq)]
struct Bank {
    balances: [i64; 3],
}

impl Machine for Bank {
    type Command = Payment;
    type Query = usize;
    type Answer = Option<i64>;

    fn apply(&mut self, payment: &Payment) -> Option<i64> {
        let balance = self.balances[payment.account] + payment.amount;
        if balance < 0 {
            return None;
        }
        self.balances[payment.account] = balance;
        Some(balance)
    }

    fn query(&self, account: &usize) -> Option<i64> {
        Some(self.balances[*account])
    }

    fn snapshot(&self) -> Vec<u8> {
        serde_json::to_vec(&self.balances).unwrap()
    }

    fn restore(snapshot: &[u8]) -> Result<Self, Box<dyn Error>> {
        Ok(Self { balances: serde_json::from_slice(snapshot)? })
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
        view.machines().flat_map(|bank| bank.balances).all(|balance| balance >= 0)
    })
}

fn payments() -> impl Strategy<Value = Payment> {
    (0..3_usize, -50..50_i64).prop_map(|(account, amount)| Payment { account, amount })
}

proptest! {
    #[test]
    #[ignore = "slow"]
    fn the_bank_is_linearizable(scenario in bank().search().commands(payments()).queries(0..3_usize)) {
        check(&scenario)?;
    }
}

#[test]
fn a_payment_survives_a_power_loss() {
    let mut cluster = bank().start();
    assert_eq!(cluster.call(Payment { account: 1, amount: 30 }), Ok(Some(30)));
    cluster.crash("all");
    cluster.restart("all");
    assert_eq!(cluster.query(1), Ok(Some(30)));
}
