//! Recognises a Raft with the layout of eliben/raft, and writes its adapter.
//!
//! The overlay changes only `Server.Call`. `go/lab/tutorial.go` does the rest.

use super::{connected, outlines, sources};
use crate::cache::Cache;
use crate::guest::toolchain::Busy;
use seaworthy_cli::go_build::BuildError;
use seaworthy_cli::go_build::overlay::Files;
use std::path::Path;

const CONSTRUCTOR: &str = "NewConsensusModule";
const CALL: &str = " *Server) Call(";

/// Returns whether a directory holds such a Raft.
pub(super) fn is_in(directory: &Path, cache: &Cache, busy: Busy<'_>) -> Result<bool, BuildError> {
    // Most packages need no parser.
    if !sources(directory).iter().any(|(_, text)| text.contains(CONSTRUCTOR)) {
        return Ok(false);
    }

    let all = outlines(directory, cache, busy)?;
    let has = |receiver, name| all.iter().any(|file| file.function(receiver, name).is_some());
    Ok(has("", CONSTRUCTOR) && has("Server", "Call") && has("ConsensusModule", "AppendEntries"))
}

/// Returns the files that connect the package `name` in a directory.
pub(super) fn overlay(directory: &Path, name: &str) -> Result<Files, BuildError> {
    let server = sources(directory).into_iter().find(|(_, text)| text.contains(CALL));
    let expected = "expected `func (s *Server) Call(` in one line, as gofmt writes it";
    let (path, source) = server.ok_or_else(|| BuildError::Package(expected.into()))?;

    let rename = |line: &str| line.contains(CALL).then(|| line.replace(") Call(", ") callInTutorial("));
    let call = "func (s *Server) Call(id int, method string, args, reply interface{}) error {\n\
        return seaworthylab.CallPeer(id, method, args, reply)\n}\n";
    let adapter = include_str!("../../../templates/tutorial.txt").replace("$package", name);
    Ok(vec![(path, connected(&source, rename, call)), (directory.join("seaworthy.go"), adapter)])
}
