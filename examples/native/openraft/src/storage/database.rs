//! A redb database for async code. A transaction runs on a blocking thread, and a write is durable when it
//! returns.

use anyhow::{Context, Result};
use redb::{ReadTransaction, ReadableDatabase, ReadableTable, TableDefinition, WriteTransaction};
use serde::Serialize;
use serde::de::DeserializeOwned;
use std::fs::{self, File};
use std::io;
use std::marker::PhantomData;
use std::path::Path;
use std::sync::Arc;

/// The JSON of each [`Record`], by its name.
const RECORDS: TableDefinition<&str, &[u8]> = TableDefinition::new("records");

#[derive(Clone)]
pub(super) struct Database(Arc<redb::Database>);

impl Database {
    /// Opens or creates a database. `create_tables` runs at each start.
    pub(super) fn open(
        path: &Path,
        create_tables: impl FnOnce(&WriteTransaction) -> Result<()>,
    ) -> Result<Self> {
        if !path.try_exists()? {
            create(path)?;
        }
        // Also for an old file: its creator may have been killed before this sync.
        sync_name(path)?;

        let database = redb::Database::open(path)?;
        let transaction = database.begin_write()?;
        transaction.open_table(RECORDS)?;
        create_tables(&transaction)?;
        transaction.commit()?;
        Ok(Self(Arc::new(database)))
    }

    pub(super) async fn read<T: Send + 'static>(
        &self,
        work: impl FnOnce(&ReadTransaction) -> Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let database = self.0.clone();
        blocking(move || work(&database.begin_read()?)).await
    }

    /// Commits and syncs all changes of `work`, or none.
    pub(super) async fn write<T: Send + 'static>(
        &self,
        work: impl FnOnce(&mut WriteTransaction) -> Result<T> + Send + 'static,
    ) -> io::Result<T> {
        let database = self.0.clone();
        blocking(move || {
            let mut transaction = database.begin_write()?;
            let result = work(&mut transaction)?;
            transaction.commit()?;
            Ok(result)
        })
        .await
    }
}

async fn blocking<T: Send + 'static>(work: impl FnOnce() -> Result<T> + Send + 'static) -> io::Result<T> {
    tokio::task::spawn_blocking(work).await?.map_err(io::Error::other)
}

/// Creates an empty database under another name, and renames it. A crash then leaves no partial one.
fn create(path: &Path) -> Result<()> {
    let draft = path.with_extension("new");
    let file = File::create(&draft)?;
    drop(redb::Database::create(&draft)?);
    file.sync_all()?;
    Ok(fs::rename(draft, path)?)
}

/// Makes the name of a file or directory durable.
pub(super) fn sync_name(path: &Path) -> Result<()> {
    let path = path.canonicalize()?;
    let parent = path.parent().context("the root has no name")?;
    Ok(File::open(parent)?.sync_all()?)
}

/// A single named value in a database, such as the vote.
pub(super) struct Record<T> {
    name: &'static str,
    value: PhantomData<T>,
}

impl<T: Serialize + DeserializeOwned> Record<T> {
    pub(super) const fn new(name: &'static str) -> Self {
        Self { name, value: PhantomData }
    }

    pub(super) fn get(&self, transaction: &ReadTransaction) -> Result<Option<T>> {
        self.get_from(&transaction.open_table(RECORDS)?)
    }

    /// Returns the value as a write transaction sees it.
    pub(super) fn get_in_write(&self, transaction: &WriteTransaction) -> Result<Option<T>> {
        self.get_from(&transaction.open_table(RECORDS)?)
    }

    fn get_from(&self, records: &impl ReadableTable<&'static str, &'static [u8]>) -> Result<Option<T>> {
        let Some(json) = records.get(self.name)? else { return Ok(None) };
        Ok(Some(serde_json::from_slice(json.value())?))
    }

    pub(super) fn set(&self, transaction: &WriteTransaction, value: &T) -> Result<()> {
        transaction.open_table(RECORDS)?.insert(self.name, serde_json::to_vec(value)?.as_slice())?;
        Ok(())
    }
}
