//! Tells Seaworthy how to use your server. Change it to your API, build it, and run `seaworthy check-node`.
//!
//! `rustc --edition 2021 -O client.rs` builds it. For your own client library, make it a binary of your
//! package. `seaworthy_client.rs` has the further operations. See `seaworthy manual servers`.

mod seaworthy_client;

use seaworthy_client::{Client, Node, Result, Task};
use std::io::{BufRead, BufReader, Read, Write};
use std::net::{SocketAddr, TcpStream};

fn main() {
    Client::new(Http::connect)
        // An error means that the write may have happened. Never send it again.
        // Return `NoEffect` if it certainly has not, for example if a follower refuses it.
        .put(|http, task, key, value| match http.request(task, "PUT", &path(key), value)? {
            (200..300, _) => Ok(()),
            (status, body) => Err(format!("status {status}: {body}").into()),
        })
        .get(|http, task, key| match http.request(task, "GET", &path(key), "")? {
            (200..300, value) => Ok(Some(value)),
            (404, _) => Ok(None),
            (status, body) => Err(format!("status {status}: {body}").into()),
        })
        // Set this if your server does not promise that a read sees every earlier write.
        .stale_reads(false)
        .serve();
}

fn path(key: &str) -> String {
    let escaped = |byte: u8| {
        if byte.is_ascii_alphanumeric() { char::from(byte).to_string() } else { format!("%{byte:02X}") }
    };
    format!("/keys/{}", key.bytes().map(escaped).collect::<String>())
}

/// A connection to one node, for HTTP/1.1.
struct Http {
    address: SocketAddr,
    stream: BufReader<TcpStream>,
    /// Whether the server closes it after its last response.
    is_spent: bool,
}

impl Http {
    fn connect(node: &Node, task: &Task<'_>) -> Result<Self> {
        Self::open((node.ip, 8000).into(), task)
    }

    fn open(address: SocketAddr, task: &Task<'_>) -> Result<Self> {
        let stream = TcpStream::connect_timeout(&address, task.time_left()?)?;
        Ok(Self { address, stream: BufReader::new(stream), is_spent: false })
    }

    /// Returns the status and the body of the response.
    fn request(&mut self, task: &Task<'_>, method: &str, path: &str, body: &str) -> Result<(u16, String)> {
        if self.is_spent {
            *self = Self::open(self.address, task)?;
        }
        let headers = format!("Host: {}\r\nContent-Length: {}\r\n", self.address, body.len());
        let stream = self.stream.get_mut();
        stream.set_read_timeout(Some(task.time_left()?))?;
        stream.set_write_timeout(Some(task.time_left()?))?;
        stream.write_all(format!("{method} {path} HTTP/1.1\r\n{headers}\r\n{body}").as_bytes())?;

        let first = self.line()?;
        let status = first.split(' ').nth(1).ok_or("the response has no status")?.parse()?;
        let headers = self.headers()?;
        let header = |name| headers.iter().find_map(|line| Some(line.strip_prefix(name)?.trim()));
        self.is_spent = first.starts_with("HTTP/1.0") || header("connection:") == Some("close");

        let body = match header("content-length:") {
            _ if header("transfer-encoding:") == Some("chunked") => self.chunks()?,
            Some(length) => self.bytes(length.parse()?)?,
            None if status == 204 => Vec::new(),
            // A crash of the server would look like the end of a shorter value.
            None => return Err(format!("`{first}` has neither a length nor chunks").into()),
        };
        Ok((status, String::from_utf8_lossy(&body).into_owned()))
    }

    fn headers(&mut self) -> Result<Vec<String>> {
        let mut headers = Vec::new();
        loop {
            match self.line()? {
                line if line.is_empty() => return Ok(headers),
                line => headers.push(line.to_lowercase()),
            }
        }
    }

    fn chunks(&mut self) -> Result<Vec<u8>> {
        let mut body = Vec::new();
        while let size @ 1.. = usize::from_str_radix(&self.line()?, 16)? {
            body.extend(self.bytes(size)?);
            self.line()?;
        }
        self.headers()?;
        Ok(body)
    }

    fn line(&mut self) -> Result<String> {
        let mut line = String::new();
        self.stream.read_line(&mut line)?;
        Ok(line.strip_suffix("\r\n").ok_or("the server has closed the connection")?.to_string())
    }

    fn bytes(&mut self, count: usize) -> Result<Vec<u8>> {
        let mut bytes = vec![0; count];
        self.stream.read_exact(&mut bytes)?;
        Ok(bytes)
    }
}
