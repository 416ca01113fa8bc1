//! The messages between nodes and clients, on TCP.
//!
//! A frame has two lengths, then JSON, and then further bytes, if any. Each request has one reply.

use serde::de::DeserializeOwned;
use serde::{Deserialize, Serialize};
use serde_json::value::RawValue;
use std::any::type_name;
use std::fmt::{self, Display};
use std::io;
use std::net::Ipv4Addr;
use std::sync::{Mutex, MutexGuard};
use std::time::Duration;
use tokio::io::{AsyncReadExt, AsyncWriteExt, BufReader};
use tokio::net::TcpStream;

pub(super) const PORT: u16 = 7000;

/// A value of one of the user's types.
pub type Json = Box<RawValue>;

/// Returns the JSON of a value. Panics if it has none, which is a mistake of the test.
pub fn to_json<T: Serialize>(value: &T) -> String {
    serde_json::to_string(value)
        .unwrap_or_else(|error| panic!("the test needs `{}` as JSON, but {error}", type_name::<T>()))
}

/// Does the same for a message.
pub fn encode(value: &impl Serialize) -> Json {
    RawValue::from_string(to_json(value)).expect("that is JSON")
}

/// Panics if the JSON does not fit the type, which is a mistake of the test.
#[must_use]
pub fn decode<T: DeserializeOwned>(json: &RawValue) -> T {
    serde_json::from_str(json.get())
        .unwrap_or_else(|error| panic!("{json} does not fit `{}`: {error}", type_name::<T>()))
}

/// Why a request has no answer.
#[derive(Debug, Serialize, Deserialize)]
pub enum Failure {
    /// The request has had no effect. This contains the address of the leader, if the node knows one.
    NotLeader(Option<Ipv4Addr>),
    /// The request has had no effect, for this reason.
    Refused(String),
    /// The request may have taken effect.
    Unknown(String),
}

impl Failure {
    /// Returns the failure of a request that may have taken effect.
    pub fn unknown(error: impl Display) -> Self {
        Self::Unknown(error.to_string())
    }
}

impl Display for Failure {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::NotLeader(_) => "the node does not lead",
            Self::Refused(text) | Self::Unknown(text) => text,
        })
    }
}

impl std::error::Error for Failure {}

/// The reply to any request.
pub type Reply = Result<Json, Failure>;

pub(super) struct Connection(BufReader<TcpStream>);

impl Connection {
    pub(super) fn new(stream: TcpStream) -> io::Result<Self> {
        stream.set_nodelay(true)?;
        Ok(Self(BufReader::new(stream)))
    }

    pub(super) async fn open(ip: Ipv4Addr) -> io::Result<Self> {
        Self::new(TcpStream::connect((ip, PORT)).await?)
    }

    pub(super) async fn send(&mut self, message: &impl Serialize, bytes: &[u8]) -> io::Result<()> {
        let json = serde_json::to_vec(message)?;
        let lengths = [json.len(), bytes.len()].map(|length| (length as u64).to_be_bytes());
        self.0.write_all(&[lengths.as_flattened(), &json, bytes].concat()).await
    }

    pub(super) async fn receive<T: DeserializeOwned>(&mut self) -> io::Result<(T, Vec<u8>)> {
        let mut json = vec![0; self.receive_length().await?];
        let mut bytes = vec![0; self.receive_length().await?];
        self.0.read_exact(&mut json).await?;
        self.0.read_exact(&mut bytes).await?;
        Ok((serde_json::from_slice(&json)?, bytes))
    }

    async fn receive_length(&mut self) -> io::Result<usize> {
        self.0.read_u64().await?.try_into().map_err(io::Error::other)
    }

    pub(super) async fn call(&mut self, request: &impl Serialize, bytes: &[u8]) -> Reply {
        self.send(request, bytes).await.map_err(Failure::unknown)?;
        self.receive::<Reply>().await.map_err(Failure::unknown)?.0
    }
}

/// Calls one other node. Calls at the same time have their own connections, so one may overtake another.
pub struct Peer {
    ip: Ipv4Addr,
    /// The time limit of a call. The node then connects again, because TCP may have backed off.
    limit: Duration,
    /// A call takes one, so that a call which fails or is cancelled closes it.
    idle: Mutex<Vec<Connection>>,
}

impl Peer {
    /// Prepares calls with a time limit.
    #[must_use]
    pub const fn new(ip: Ipv4Addr, limit: Duration) -> Self {
        Self { ip, limit, idle: Mutex::new(Vec::new()) }
    }

    /// Sends a request with further bytes, and waits for its reply.
    ///
    /// # Errors
    ///
    /// If the other node returns one, or no reply comes in time.
    pub async fn call<T: DeserializeOwned>(
        &self,
        request: impl Serialize,
        bytes: &[u8],
    ) -> Result<T, Failure> {
        let exchange = async {
            let idle = self.idle().pop();
            let mut connection = match idle {
                Some(connection) => connection,
                None => Connection::open(self.ip).await?,
            };
            connection.send(&request, bytes).await?;
            let (reply, _) = connection.receive::<Reply>().await?;
            self.idle().push(connection);
            io::Result::Ok(reply)
        };

        match tokio::time::timeout(self.limit, exchange).await.map_err(Failure::unknown)? {
            Ok(reply) => Ok(decode(&reply?)),
            Err(error) => {
                // The other node has probably restarted, which has broken them all.
                self.idle().clear();
                Err(Failure::unknown(error))
            }
        }
    }

    fn idle(&self) -> MutexGuard<'_, Vec<Connection>> {
        self.idle.lock().expect("a panic ends the process")
    }
}
