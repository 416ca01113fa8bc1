//! Names the right command for a file that was given to another one.

pub(crate) use seaworthy_failure::file_kind::FileKind;

use crate::Failure;
use crate::edition::quoted_program;
use seaworthy_failure::report::quoted;
use std::path::Path;

/// Returns the error for a file that is of a known kind, but not of an expected one.
pub(crate) fn mismatch(path: &Path, expected: &[FileKind]) -> Option<Failure> {
    let kind = FileKind::of(path).filter(|kind| !expected.contains(kind))?;
    let expected: Vec<&str> = expected.iter().map(|kind| kind.name()).collect();
    let expected = expected.join(" or ").replacen(" or", ",", expected.len().saturating_sub(2));

    let try_with =
        |command| format!("try: {} {command} {}", quoted_program(), quoted(&path.to_string_lossy()));
    let advice = match kind {
        FileKind::Scenario => try_with("run"),
        FileKind::Capsule => try_with("explain"),
        FileKind::Trace => try_with("show"),
        FileKind::Results => try_with("merge"),
        FileKind::Events => try_with("check-events"),
        FileKind::History => try_with("check-history"),
        FileKind::Report => "open it in a browser".to_string(),
        // The reader's own error says more about these.
        FileKind::Project
        | FileKind::StoredFiles
        | FileKind::Scorecard
        | FileKind::TestLog
        | FileKind::Program => return None,
    };
    Some(Failure::file(path, format!("this is {}, expected {expected}\n{advice}", kind.name())))
}
