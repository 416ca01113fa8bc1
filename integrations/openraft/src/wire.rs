//! The messages between nodes and clients, on TCP.
//!
//! A frame has two lengths, then JSON, and then the bytes of a snapshot, if any. Each request has one reply.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::fmt::{self, Display};
use std::io;
use std::net::Ipv4Addr;
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(crate) const PORT: u16 = 7000;

/// The time limit of a call between nodes. A node then connects again, because TCP may have backed off.
const TIMEOUT: Duration = Duration::from_secs(4);

/// A value of one of the application's types, or of openraft's.
pub(crate) type Json = Box<RawValue>;

pub(crate) fn encode(value: &impl Serialize) -> Json {
    RawValue::from_string(crate::sample::to_json(value)).expect("that is JSON")
}

/// Panics if the JSON does not fit the type, which is a mistake of the test.
pub(crate) fn decode<T: DeserializeOwned>(json: &RawValue) -> T {
    serde_json::from_str(json.get())
        .unwrap_or_else(|error| panic!("{json} does not fit `{}`: {error}", std::any::type_name::<T>()))
}

#[derive(Serialize, Deserialize)]
pub(crate) enum Request {
    AppendEntries(Json),
    Vote(Json),
    /// Contains the sender's vote and the snapshot's metadata.
    InstallSnapshot(Json),

    Write(Json),
    Query(Json),
    Ping,
    /// Asks how many entries the node has applied.
    Progress,
    BuildSnapshot,
    /// Commits a new membership entry with the same voters.
    Reconfigure,
    /// Each contains the number of a node.
    Join(usize),
    Remove(usize),
}

#[derive(Debug, Serialize, Deserialize)]
pub(crate) enum Failure {
    /// The request has had no effect. This contains the address of the leader, if the node knows one.
    NotLeader(Option<Ipv4Addr>),
    Unknown(String),
}

impl Failure {
    pub(crate) fn unknown(error: impl Display) -> Self {
        Self::Unknown(error.to_string())
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotLeader(_) => "the node does not lead",
            Self::Unknown(text) => text,
        })
    }
}

impl std::error::Error for Failure {}

pub(crate) type Reply = Result<Json, Failure>;

pub(crate) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(crate) fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub(crate) async fn open(ip: Ipv4Addr) -> io::Result<Self> {
        Self::new(TcpStream::connect((ip, PORT)).await?)
    }

    pub(crate) async fn send(&mut self, message: &impl Serialize, bytes: &[u8]) -> io::Result<()> {
        let json = serde_json::to_vec(message)?;
        let lengths = [json.len(), bytes.len()].map(|length| (length as u64).to_be_bytes());
        self.0.write_all(&[lengths.as_flattened(), &json, bytes].concat()).await
    }

    pub(crate) async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<(T, Vec<u8>)> {
        let mut json = vec![0; self.0.read_u64().await? as usize];
        let mut bytes = vec![0; self.0.read_u64().await? as usize];
        self.0.read_exact(&mut json).await?;
        self.0.read_exact(&mut bytes).await?;
        Ok((serde_json::from_slice(&json)?, bytes))
    }

    pub(crate) async fn call(&mut self, request: &Request, bytes: &[u8]) -> Reply {
        self.send(request, bytes).await.map_err(Failure::unknown)?;
        self.receive::<Reply>().await.map_err(Failure::unknown)?.0
    }
}

/// Calls one other node.
pub(crate) struct Peer {
    ip: Ipv4Addr,
    /// A call takes it, so that a call which fails or is cancelled closes it.
    idle: Option<Connection>,
}

impl Peer {
    pub(crate) const fn new(ip: Ipv4Addr) -> Self {
        Self { ip, idle: None }
    }

    pub(crate) async fn call<T: DeserializeOwned>(
        &mut self,
        request: Request,
        bytes: &[u8],
    ) -> Result<T, Failure> {
        let call = async {
            let mut connection = match self.idle.take() {
                Some(connection) => connection,
                None => Connection::open(self.ip).await.map_err(Failure::unknown)?,
            };
            let reply = connection.call(&request, bytes).await?;
            self.idle = Some(connection);
            Ok(decode(&reply))
        };
        tokio::time::timeout(TIMEOUT, call).await.map_err(Failure::unknown)?
    }
}
