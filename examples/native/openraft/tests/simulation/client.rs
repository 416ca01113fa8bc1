//! Uses the store through its HTTP interface.

use crate::locks::Reply;
use openraft_store::{Answer, Command, Replica, Status};
use reqwest::{RequestBuilder, StatusCode, retry};
use seaworthy::client::{Client, NoEffect, Node, Result};
use serde::de::DeserializeOwned;

/// The simulator starts this test as each client.
#[tokio::test]
pub async fn serve() {
    Client::new(Api::connect)
        .put(async |api, key, value| {
            api.change(Command::Put { key: key.into(), value: value.into() }).await.map(drop)
        })
        .get(async |api, key| api.get(&format!("keys/{key}")).await)
        .compare_and_swap(async |api, key, expected, value| {
            let expected = expected.map(String::from);
            api.change(Command::CompareAndSwap { key: key.into(), expected, value: value.into() }).await
        })
        .delete(async |api, key| api.change(Command::Delete { key: key.into() }).await.map(drop))
        .value_max(20_000)
        .execute(async |api, command: Command| api.write(command).await.map(Reply::Done))
        .query(async |api, name: String| api.get(&format!("locks/{name}")).await.map(Reply::Holder))
        .state(async |api| Ok(format!("{:?}", api.replica().await?.state)))
        .leader(async |api| Ok(api.get::<Status>("node/status").await?.leads))
        .administer("snapshot", async |api| send(api.post("node/snapshot")).await)
        .invariant("the same entries give the same state", Api::replica, |all| {
            all.iter().all(|one| all.iter().all(|other| one.applied != other.applied || one == other))
        })
        .serve()
        .await;
}

/// A connection to one node.
struct Api {
    http: reqwest::Client,
    url: String,
}

impl Api {
    async fn connect(node: &Node) -> Result<Self> {
        // A write that is sent again could take effect twice.
        let http = reqwest::Client::builder().retry(retry::never()).build()?;
        Ok(Self { http, url: format!("http://{}:8000", node.ip) })
    }

    async fn get<T: DeserializeOwned>(&self, path: &str) -> Result<T> {
        send(self.http.get(format!("{}/{path}", self.url))).await
    }

    fn post(&self, path: &str) -> RequestBuilder {
        self.http.post(format!("{}/{path}", self.url))
    }

    async fn write(&self, command: Command) -> Result<Answer> {
        send(self.post("write").json(&command)).await
    }

    /// Changes a key, and returns the value that it had.
    async fn change(&self, command: Command) -> Result<Option<String>> {
        match self.write(command).await? {
            Answer::Previous(value) => Ok(value),
            other => Err(format!("a command for a key has the answer {other:?}").into()),
        }
    }

    async fn replica(&mut self) -> Result<Replica> {
        self.get("node/replica").await
    }
}

async fn send<T: DeserializeOwned>(request: RequestBuilder) -> Result<T> {
    let response = match request.send().await {
        Err(error) if error.is_connect() => return Err(NoEffect("cannot connect".into()).into()),
        result => result?,
    };
    match response.status() {
        StatusCode::OK => Ok(response.json().await?),
        StatusCode::MISDIRECTED_REQUEST => Err(NoEffect(response.text().await?).into()),
        _ => Err(response.text().await?.into()),
    }
}
