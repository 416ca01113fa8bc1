//! Serves redb on port 8000. The README has the protocol.

use redb::backends::FileBackend;
use redb::{BackendError, Database, ReadableDatabase, ReadableTable, StorageBackend, TableDefinition};
use std::error::Error;
use std::fs::{self, File};
use std::io::{BufRead, BufReader, Write};
use std::net::{TcpListener, TcpStream};

type Result<T, E = Box<dyn Error>> = std::result::Result<T, E>;

const PATH: &str = "data.redb";
const NEW_PATH: &str = "new.redb";
const TABLE: TableDefinition<&str, &str> = TableDefinition::new("data");

/// Stands for no value.
const NONE: &str = "-";

fn main() -> Result<()> {
    // Clients that connect during recovery wait for its end.
    let listener = TcpListener::bind("0.0.0.0:8000")?;
    if !fs::exists(PATH)? {
        create()?;
    }
    // A kill may have come between the rename and this sync.
    File::open(".")?.sync_all()?;

    let database = match std::env::args().nth(1).as_deref() {
        None => Database::open(PATH)?,
        Some("--no-sync") => Database::builder().create_with_backend(Unsynced::open()?)?,
        Some(_) => return Err("the only option is --no-sync".into()),
    };

    loop {
        serve(&database, &listener.accept()?.0)?;
    }
}

/// Creates the database under another name, because redb does not open a file whose creation was interrupted.
fn create() -> Result<()> {
    File::create(NEW_PATH)?;
    let database = Database::create(NEW_PATH)?;
    let transaction = database.begin_write()?;
    transaction.open_table(TABLE)?;
    transaction.commit()?;
    database.close()?;

    Ok(fs::rename(NEW_PATH, PATH)?)
}

/// Answers requests until the connection ends. A partial line is no request.
fn serve(database: &Database, mut connection: &TcpStream) -> Result<()> {
    let mut input = BufReader::with_capacity(1 << 16, connection);
    loop {
        let mut line = String::new();
        if input.read_line(&mut line).is_err() || !line.ends_with('\n') {
            return Ok(());
        }

        let words: Vec<&str> = line.trim_end().split(' ').collect();
        let mut answer = String::new();
        match words.as_slice() {
            ["get", keys @ ..] => get(database, keys, &mut answer)?,
            ["commit", changes @ ..] => commit(database, changes)?,
            _ => return Err("expected `get` or `commit`".into()),
        }

        answer.push('\n');
        if connection.write_all(answer.as_bytes()).is_err() {
            return Ok(());
        }
    }
}

fn get(database: &Database, keys: &[&str], answer: &mut String) -> Result<()> {
    let table = database.begin_read()?.open_table(TABLE)?;
    for key in keys {
        let found = table.get(key)?;
        answer.push_str(found.as_ref().map_or(NONE, |found| found.value()));
        answer.push(' ');
    }
    Ok(())
}

fn commit(database: &Database, changes: &[&str]) -> Result<()> {
    let transaction = database.begin_write()?;
    let mut table = transaction.open_table(TABLE)?;
    for change in changes.chunks(2) {
        match *change {
            [key, NONE] => table.remove(key)?,
            [key, value] => table.insert(key, value)?,
            _ => return Err(format!("the key {} has no value", change[0]).into()),
        };
    }

    drop(table);
    Ok(transaction.commit()?)
}

/// A file that ignores syncs. `Durability::None` would not test the disk, because redb then keeps its commits
/// in memory.
#[derive(Debug)]
struct Unsynced(FileBackend);

impl Unsynced {
    fn open() -> Result<Self> {
        let file = File::options().read(true).write(true).open(PATH)?;
        Ok(Self(FileBackend::new(file)))
    }
}

impl StorageBackend for Unsynced {
    fn len(&self) -> Result<u64, BackendError> {
        self.0.len()
    }

    fn read(&self, offset: u64, out: &mut [u8]) -> Result<(), BackendError> {
        self.0.read(offset, out)
    }

    fn set_len(&self, len: u64) -> Result<(), BackendError> {
        self.0.set_len(len)
    }

    fn write(&self, offset: u64, data: &[u8]) -> Result<(), BackendError> {
        self.0.write(offset, data)
    }

    fn sync_data(&self) -> Result<(), BackendError> {
        Ok(())
    }
}
