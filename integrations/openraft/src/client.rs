//! The client, which offers the test's requests and the operations of openraft.

use crate::wire::Request;
use seaworthy::client::Client;
use seaworthy_library::parts::api::{self, Api};

/// Serves the simulator until the process ends.
pub(crate) fn serve(has_queries: bool) {
    let mut client = Client::new(Api::connect)
        .execute(async |to, request| to.call(Request::Write(request)).await)
        .ping(async |to| to.call(Request::Ping).await.map(drop))
        .state(async |to| Ok(format!("{} applied entries", to.call(Request::Progress).await?)))
        .administer("snapshot", async |to| to.call(Request::BuildSnapshot).await.map(drop))
        .administer("reconfigure", async |to| to.call(Request::Reconfigure).await.map(drop))
        .join(async |to, node| to.call(Request::Join(node.index as usize)).await.map(drop))
        .remove(async |to, node| to.call(Request::Remove(node.index as usize)).await.map(drop));
    if has_queries {
        client = client.query(async |to, query| to.call(Request::Query(query)).await);
    }
    api::serve(client);
}
