//! The client, which offers the operations of the store, and those that the test has a function for.

use crate::parts::api::{self, Api};
use crate::parts::wire::decode;
use crate::request::{Request, Task};
use crate::service::Functions;
use crate::store::{Answer, Operation};
use seaworthy::client::{Client, Node, Result, revision};

/// Serves the simulator until the process ends.
pub(crate) fn serve<R>(functions: &Functions<R>) {
    let has_reads = functions.read.is_some();
    let mut client = Client::new(Api::connect)
        .put(async |to, key, value| {
            execute(to, Operation::Put { key: key.into(), value: value.into() }).await.map(drop)
        })
        .get(async move |to, key| {
            if has_reads {
                found(to, Request::Anywhere(Task::Read(key.into()))).await
            } else {
                execute(to, Operation::Get { key: key.into() }).await
            }
        })
        .compare_and_swap(async |to, key, expected, value| {
            let expected = expected.map(String::from);
            execute(to, Operation::Swap { key: key.into(), expected, value: value.into() }).await
        })
        .delete(async |to, key| execute(to, Operation::Delete { key: key.into() }).await.map(drop))
        .state(async |to| Ok(format!("{} applied commands", to.call(Request::Progress).await?)));

    if functions.leader.is_some() {
        client = client.leader(async |to| Ok(decode(&to.call(Request::Here(Task::Leads)).await?)));
    }
    if functions.join.is_some() {
        client = client
            .join(async |to, node| to.call(Request::Anywhere(Task::Join(number_of(node)))).await.map(drop))
            .remove(async |to, node| {
                to.call(Request::Anywhere(Task::Remove(number_of(node)))).await.map(drop)
            });
    }
    for name in functions.operations.keys() {
        let task = Task::Administer(name.clone());
        client =
            client.administer(name, async move |to| to.call(Request::Here(task.clone())).await.map(drop));
    }
    api::serve(client);
}

fn number_of(node: &Node) -> usize {
    node.index.try_into().expect("a cluster has fewer nodes")
}

async fn execute(to: &mut Api, operation: Operation) -> Result<Option<String>> {
    found(to, Request::Execute(operation)).await
}

/// Returns the value that a request has found, and reports its revision.
async fn found(to: &mut Api, request: Request) -> Result<Option<String>> {
    let answer: Answer = decode(&to.call(request).await?);
    revision(answer.revision);
    Ok(answer.found)
}
