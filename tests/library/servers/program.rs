//! A server with keys and a queue, which the tests compile with `rustc`. Only node 0 serves.
//!
//! Its arguments are its index and a bug. It answers each line with a line. A write to the key `panic`,
//! `exit`, `hang` or `spin` makes it do that.

use std::collections::{BTreeMap, VecDeque};
use std::fs::File;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;
use std::sync::atomic::{AtomicBool, Ordering};

struct Store {
    keys: BTreeMap<String, String>,
    queue: VecDeque<String>,
    log: File,
    bug: String,
}

impl Store {
    fn apply(&mut self, request: &str) -> String {
        let found = match request.split(' ').collect::<Vec<_>>()[..] {
            ["put", key, value] => self.keys.insert(key.into(), value.into()),
            ["get", key] => self.keys.get(key).cloned(),
            ["push", element] => {
                self.queue.push_back(element.into());
                None
            }
            ["pop"] if self.bug == "stack" => self.queue.pop_back(),
            ["pop"] => self.queue.pop_front(),
            _ => self.queue.front().cloned(),
        };
        found.unwrap_or_default()
    }

    fn execute(&mut self, request: &str) -> String {
        // After an error, no later sync would say what the log has lost.
        if self.store(request).is_err() {
            std::process::exit(1);
        }
        self.apply(request)
    }

    fn store(&mut self, request: &str) -> io::Result<()> {
        self.log.write_all(format!("{request}\n").as_bytes())?;
        if self.bug == "no_sync" { Ok(()) } else { self.log.sync_data() }
    }
}

fn misbehave(request: &str, store: &Mutex<Store>) {
    match request.strip_prefix("put ").and_then(|rest| rest.split(' ').next()) {
        Some("panic") => panic!("the key is `panic`"),
        Some("exit") => {
            drop(std::panic::catch_unwind(|| panic!("the key is `exit`")));
            std::process::exit(101)
        }
        Some("hang") => {
            let _held = store.lock();
            drop(store.lock());
        }
        Some("spin") => spin(),
        _ => {}
    }
}

/// Waits busily for another thread, and prints the number of its attempts.
#[expect(clippy::disallowed_methods, reason = "the simulator runs this program, so the time is virtual")]
fn spin() {
    let is_done = AtomicBool::new(false);
    let mut attempts: u64 = 0;
    std::thread::scope(|scope| {
        scope.spawn(|| {
            std::thread::sleep(std::time::Duration::from_millis(1));
            is_done.store(true, Ordering::Release);
        });
        while !is_done.load(Ordering::Acquire) {
            attempts = attempts.wrapping_add(1);
        }
    });
    drop(writeln!(io::stdout(), "{attempts} attempts"));
}

fn serve(mut connection: &TcpStream, leads: bool, store: &Mutex<Store>) -> io::Result<()> {
    for request in BufReader::new(connection).lines() {
        let request = request?;
        let answer = match request.as_str() {
            "leads" => leads.to_string(),
            _ if !leads => "refused".to_string(),
            _ => {
                misbehave(&request, store);
                store.lock().expect("no thread panics with the lock").execute(&request)
            }
        };
        connection.write_all(format!("{answer}\n").as_bytes())?;
    }
    Ok(())
}

fn main() -> io::Result<()> {
    let arguments: Vec<String> = std::env::args().collect();
    let bug = arguments.get(2).cloned().unwrap_or_default();
    let leads = arguments[1] == "0" || bug == "all_lead";

    let mut bytes = Vec::new();
    File::options().read(true).append(true).create(true).open("/log")?.read_to_end(&mut bytes)?;

    assert!(bug != "no_recovery" || bytes.is_empty(), "the log is not empty");

    // A crash may have torn the last line.
    let text = String::from_utf8_lossy(&bytes);
    let whole = text.split_inclusive('\n').take_while(|line| line.ends_with('\n') && !line.contains('\0'));
    let whole: String = whole.collect();

    // After a failed sync, lines may be only in the cache of the old file.
    let mut log = File::create("/new")?;
    log.write_all(whole.as_bytes())?;
    log.sync_all()?;
    std::fs::rename("/new", "/log")?;
    File::open("/")?.sync_all()?;

    let mut store = Store { keys: BTreeMap::new(), queue: VecDeque::new(), log, bug };
    for request in whole.lines() {
        store.apply(request);
    }
    io::stdout().write_all(b"2024-01-01T00:00:00.000000Z \x1b[33m WARN\x1b[0m store: has no replicas\n")?;

    let store = Mutex::new(store);
    let listener = TcpListener::bind("0.0.0.0:8000")?;
    std::thread::scope(|scope| {
        for connection in listener.incoming().flatten() {
            let store = &store;
            scope.spawn(move || serve(&connection, leads, store));
        }
    });
    Ok(())
}
