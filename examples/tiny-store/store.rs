//! A key-value store on one node, with one bug. The guide `docs/servers.md` finds and fixes it.
//!
//! Usage: `store HOST DIRECTORY`
//!
//! The store answers `PUT /keys/KEY` and `GET /keys/KEY` on port 8000, and keeps each key in a file.

use std::fs::{self, File};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::net::{TcpListener, TcpStream};
use std::sync::Mutex;

/// Lets one request at a time use the files.
static FILES: Mutex<()> = Mutex::new(());

struct Request {
    is_put: bool,
    key: String,
    body: String,
}

fn sync(path: &str) -> io::Result<()> {
    File::open(path)?.sync_all()
}

fn put(key: &str, value: &str) -> io::Result<()> {
    fs::write("new.tmp", value)?;
    sync("new.tmp")?;
    fs::rename("new.tmp", key)?;
    Ok(())
}

/// Returns the status and the body of the response. A disk error ends the process.
fn answer(request: &Request) -> (&'static str, String) {
    let _turn = FILES.lock();
    let result = if request.is_put {
        put(&request.key, &request.body).map(|()| String::new())
    } else {
        fs::read_to_string(&request.key)
    };

    match result {
        Ok(body) => ("200 OK", body),
        Err(error) if error.kind() == ErrorKind::NotFound => ("404 Not Found", String::new()),
        Err(error) => {
            eprintln!("fatal: {}: {error}", request.key);
            std::process::exit(1)
        }
    }
}

/// Reads the next request, unless the connection has ended.
fn read_request(input: &mut impl BufRead) -> Option<Request> {
    let mut lines = input.lines().map_while(Result::ok);
    let first = lines.next()?;
    let key = first.split(' ').nth(1)?.rsplit('/').next()?.to_string();

    let mut length = 0;
    loop {
        let header = lines.next()?.to_lowercase();
        if header.is_empty() {
            break;
        }
        if let Some(number) = header.strip_prefix("content-length:") {
            length = number.trim().parse().ok()?;
        }
    }

    let body = io::read_to_string(input.take(length)).ok()?;
    (body.len() as u64 == length).then_some(Request { is_put: first.starts_with("PUT"), key, body })
}

fn serve(mut connection: &TcpStream) -> io::Result<()> {
    let mut input = BufReader::new(connection);
    while let Some(request) = read_request(&mut input) {
        let (status, body) = answer(&request);
        let response = format!("HTTP/1.1 {status}\r\nContent-Length: {}\r\n\r\n{body}", body.len());
        connection.write_all(response.as_bytes())?;
    }
    Ok(())
}

fn main() -> io::Result<()> {
    let arguments = Vec::from_iter(std::env::args());
    let [_, host, directory] = &arguments[..] else {
        return Err(io::Error::other("usage: store HOST DIRECTORY"));
    };

    fs::create_dir_all(directory)?;
    std::env::set_current_dir(directory)?;
    // A process that was killed may have left changes that are not durable yet.
    sync("..")?;
    sync(".")?;

    let listener = TcpListener::bind((host.as_str(), 8000))?;
    println!("listening on {host}:8000");
    for connection in listener.incoming().flatten() {
        std::thread::Builder::new().name("connection".into()).spawn(move || serve(&connection))?;
    }
    Ok(())
}
