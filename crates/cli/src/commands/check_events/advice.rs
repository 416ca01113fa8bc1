//! Says how a correct Raft can have caused a failure: by an undeclared difference, or by its reports.

use super::source::Source;
use super::undeclared::Undeclared;
use seaworthy_checker::cluster_state::Difference;
use seaworthy_record::events::Header;
use seaworthy_record::readers::events::EventReader;
use seaworthy_record::violation::{Facts, Violation};
use serde_json::json;

/// Returns the differences that would explain the first failure in a file.
pub(super) fn find_undeclared(source: &Source<'_>, is_strict: bool) -> Option<Undeclared> {
    Undeclared::find(|| {
        let mut reader = EventReader::new(source.reopen().ok()?).ok()?;
        if is_strict {
            reader.be_strict();
        }
        Some(reader)
    })
}

/// Returns the lines that name the field for the header, and say what each new difference claims.
pub(super) fn about_differences(header: &Header, undeclared: &Undeclared) -> String {
    let Undeclared { line, differences, next_line } = undeclared;
    let names: Vec<&str> = header.differences.union(differences).map(|one| one.name()).collect();
    let mut text = format!(
        "  If your Raft works as follows, line {line} is correct: put \"differences\":{} into the header.",
        json!(names)
    );
    for difference in differences {
        text += &format!("\n    {}: it {difference}", difference.name());
    }
    if let Some(next_line) = next_line {
        text += &format!("\n    Line {next_line} fails even then.");
    }
    text
}

/// Returns the mistake in the reports that can look like this violation.
pub(super) fn about_reports(header: &Header, violation: &Violation) -> Option<String> {
    let advice = match *violation.facts.as_deref()? {
        Facts::RemovedCommitted { .. } => {
            "If the log was compacted here, give the event its `to`, too".to_string()
        }
        Facts::CommitBeyondLog { .. } => {
            "If the node got the entries in the same step, report `append` before `commit`".to_string()
        }
        Facts::AppliedOutOfOrder { index, next } if index > next => {
            let mut advice =
                format!("If entry {next} is no command, append it as \"\" or report its `config`");
            if !header.differs(Difference::AppliesOnlyCommands) {
                advice += &format!(", and add `{}` to `differences`", Difference::AppliesOnlyCommands.name());
            }
            advice
        }
        _ => return None,
    };
    Some(format!("    {advice}: see `seaworthy manual formats`."))
}
