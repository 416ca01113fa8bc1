//! Says what the right answers of the locks are, and draws calls for them.

use openraft_store::{Answer, Command, Holder};
use seaworthy::prelude::*;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// The answer to a command, or to the query for the holder of a lock.
#[derive(Debug, PartialEq, Serialize, Deserialize)]
pub enum Reply {
    Done(Answer),
    Holder(Option<Holder>),
}

/// By the name of each lock: its owner, if any, and its last token.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub struct Locks(BTreeMap<String, (Option<String>, u64)>);

impl ServiceModel for Locks {
    type Command = Command;
    type Query = String;
    type Answer = Reply;

    fn apply(&mut self, command: &Command) -> Reply {
        Reply::Done(match command {
            Command::Acquire { name, owner } => match self.0.entry(name.clone()).or_default() {
                (Some(holder), token) => Answer::Held(Holder { owner: holder.clone(), token: *token }),
                (free, token) => {
                    *free = Some(owner.clone());
                    *token += 1;
                    Answer::Granted(*token)
                }
            },
            Command::Release { name, owner } => {
                let released = self.0.get_mut(name).and_then(|(holder, _)| holder.take_if(|it| it == owner));
                Answer::Released(released.is_some())
            }
            _ => unreachable!("the search draws no command for a key"),
        })
    }

    fn query(&self, name: &String) -> Reply {
        let (owner, token) = self.0.get(name).cloned().unwrap_or_default();
        Reply::Holder(owner.map(|owner| Holder { owner, token }))
    }
}

pub fn names() -> impl Strategy<Value = String> {
    (0..2).prop_map(|number| format!("lock{number}"))
}

pub fn commands() -> impl Strategy<Value = Command> {
    let owners = prop_oneof![Just("a".to_string()), Just("b".to_string())];
    (names(), owners, any::<bool>()).prop_map(|(name, owner, acquires)| {
        if acquires { Command::Acquire { name, owner } } else { Command::Release { name, owner } }
    })
}
