//! Removes the numbers from a panic's message that differ between two runs of a seed.
//!
//! tokio counts the ids of tasks for the whole process, and its clock begins at the real time. A message that
//! quotes them would change the digest, so that the failure could be neither replayed nor shrunk.

use sim_core::PanicReport;

/// What precedes such a number: in the text of a `JoinError`, and in that of an `Instant` on each system.
const BEFORE_NUMBER: [&str; 5] = ["(Id(", "task ", "tv_sec: ", "tv_nsec: ", "Instant { t: "];

pub(super) fn repeatable(mut report: PanicReport) -> PanicReport {
    for marker in BEFORE_NUMBER {
        let parts = report.message.split(marker).enumerate().map(|(position, part)| {
            if position == 0 || !part.starts_with(|letter: char| letter.is_ascii_digit()) {
                return part.to_string();
            }
            format!("#{}", part.trim_start_matches(|letter: char| letter.is_ascii_digit() || letter == '.'))
        });
        report.message = Vec::from_iter(parts).join(marker);
    }
    report
}
