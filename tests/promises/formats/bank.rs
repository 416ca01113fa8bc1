//! The state machine whose failed search wrote a stored file to commit.

use crate::program::directory;
use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::{collections::BTreeMap, error::Error};

#[derive(Clone, Debug, Serialize, Deserialize)]
struct Payment {
    account: usize,
    amount: i64,
}

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
struct Bank<const KEEPS_OLD_ACCOUNTS: bool> {
    balances: BTreeMap<usize, i64>,
    sessions: BTreeMap<u64, (u64, Option<i64>)>,
    applied_index: u64,
}

impl<const KEEPS_OLD_ACCOUNTS: bool> Machine for Bank<KEEPS_OLD_ACCOUNTS> {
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
        if !KEEPS_OLD_ACCOUNTS {
            self.balances.clear();
        }
        self.balances.extend(new.balances);
        self.sessions = new.sessions;
        self.applied_index = new.applied_index;
        Ok(())
    }
}

fn check_file_to_commit<M: Machine>(name: &str) {
    Cluster::builder().machine::<M>().check_folder(directory(name).join("scenarios/file_to_commit.json"));
}

#[test]
fn a_file_to_commit_passes_after_the_fix() {
    check_file_to_commit::<Bank<false>>("fixed_bank");
}

#[test]
#[should_panic(expected = "snapshot_consistency")]
fn a_file_to_commit_fails_with_its_bug() {
    check_file_to_commit::<Bank<true>>("broken_bank");
}
