//! The keys and locks in their tables, and what each command does to them.

use anyhow::Result;
use openraft_store::{Answer, Command, Lock, State};
use redb::{ReadableTable, Table, TableDefinition, WriteTransaction};

/// The value of each key.
pub(super) const KEYS: TableDefinition<&str, &str> = TableDefinition::new("keys");

/// The JSON of each lock, by its name.
pub(super) const LOCKS: TableDefinition<&str, &str> = TableDefinition::new("locks");

type Text = &'static str;

pub(super) fn create(transaction: &WriteTransaction) -> Result<()> {
    transaction.open_table(KEYS)?;
    transaction.open_table(LOCKS)?;
    Ok(())
}

pub(super) fn value(keys: &impl ReadableTable<Text, Text>, key: &str) -> Result<Option<String>> {
    Ok(keys.get(key)?.map(|value| value.value().to_string()))
}

pub(super) fn lock(locks: &impl ReadableTable<Text, Text>, name: &str) -> Result<Lock> {
    let Some(json) = locks.get(name)? else { return Ok(Lock::default()) };
    Ok(serde_json::from_str(json.value())?)
}

fn set_lock(locks: &mut Table<'_, Text, Text>, name: &str, lock: &Lock) -> Result<()> {
    locks.insert(name, serde_json::to_string(lock)?.as_str())?;
    Ok(())
}

pub(super) fn state<T: ReadableTable<Text, Text>>(keys: &T, locks: &T) -> Result<State> {
    let mut state = State::default();
    for row in keys.iter()? {
        let (key, value) = row?;
        state.keys.insert(key.value().to_string(), value.value().to_string());
    }
    for row in locks.iter()? {
        let (name, json) = row?;
        state.locks.insert(name.value().to_string(), serde_json::from_str(json.value())?);
    }
    Ok(state)
}

pub(super) fn replace_state(transaction: &WriteTransaction, state: &State) -> Result<()> {
    transaction.delete_table(KEYS)?;
    let mut keys = transaction.open_table(KEYS)?;
    for (key, value) in &state.keys {
        keys.insert(key.as_str(), value.as_str())?;
    }

    transaction.delete_table(LOCKS)?;
    let mut locks = transaction.open_table(LOCKS)?;
    for (name, lock) in &state.locks {
        set_lock(&mut locks, name, lock)?;
    }
    Ok(())
}

pub(super) fn execute(transaction: &WriteTransaction, command: &Command) -> Result<Answer> {
    match command {
        Command::Put { key, value } => change_key(transaction, key, Some(value), |_| true),
        Command::Delete { key } => change_key(transaction, key, None, |_| true),
        Command::CompareAndSwap { key, expected, value } => {
            change_key(transaction, key, Some(value), |found| found == expected.as_deref())
        }
        Command::Acquire { name, owner } => acquire(transaction, name, owner),
        Command::Release { name, owner } => release(transaction, name, owner),
    }
}

/// Sets or removes a key, if `condition` accepts its value.
fn change_key(
    transaction: &WriteTransaction,
    key: &str,
    new: Option<&str>,
    condition: impl FnOnce(Option<&str>) -> bool,
) -> Result<Answer> {
    let mut keys = transaction.open_table(KEYS)?;
    let previous = value(&keys, key)?;
    if condition(previous.as_deref()) {
        match new {
            Some(new) => keys.insert(key, new)?,
            None => keys.remove(key)?,
        };
    }
    Ok(Answer::Previous(previous))
}

fn acquire(transaction: &WriteTransaction, name: &str, owner: &str) -> Result<Answer> {
    let mut locks = transaction.open_table(LOCKS)?;
    let found = lock(&locks, name)?;
    if let Some(holder) = found.holder() {
        return Ok(Answer::Held(holder));
    }

    let token = found.token + 1;
    set_lock(&mut locks, name, &Lock { owner: Some(owner.to_string()), token })?;
    Ok(Answer::Granted(token))
}

fn release(transaction: &WriteTransaction, name: &str, owner: &str) -> Result<Answer> {
    let mut locks = transaction.open_table(LOCKS)?;
    let found = lock(&locks, name)?;
    let holds = found.owner.as_deref() == Some(owner);
    if holds {
        set_lock(&mut locks, name, &Lock { owner: None, ..found })?;
    }
    Ok(Answer::Released(holds))
}
