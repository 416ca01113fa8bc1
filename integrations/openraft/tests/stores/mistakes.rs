//! A test that lacks something says what, before any run.

use crate::failure_of;
use crate::v0_10::{Types, open_stores};
use openraft_0_10::BasicNode;
use seaworthy_for_openraft::v0_10::*;

#[test]
fn snapshot_data_that_are_not_bytes_need_their_functions() {
    fn node() -> TestNode<Types> {
        stores(async |directory| Ok(open_stores::<Types>(directory)?)).serve()
    }
    assert!(failure_of(|| cluster(node)).contains("Map`: add `.snapshots(TO_BYTES, FROM_BYTES)`"));
}

#[test]
fn the_ids_of_the_members_must_ascend() {
    let node = || -> TestNode<Types> {
        stores(async |directory| Ok(open_stores::<Types>(directory)?))
            .snapshots(async |_| Ok(Vec::new()), async |_| Err("unused".into()))
            .members(|number| (9 - number, BasicNode::default()))
            .serve()
    };
    assert!(failure_of(node).contains("must ascend"));
}
