//! Counts, durations and times as text.

use seaworthy_record::text::time;
use sim_core::{Span, VirtualTime};

/// Returns "1 write" or "2 writes".
pub(crate) fn many(count: u64, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

/// Returns a duration to the millisecond.
pub(crate) fn milliseconds(span: Span) -> String {
    format!("{}ms", (span.nanos() + 500_000) / 1_000_000)
}

/// Returns times as texts of the same width.
pub(crate) fn aligned(times: impl Iterator<Item = VirtualTime>) -> Vec<String> {
    let texts: Vec<String> = times.map(|at| time(at.nanos())).collect();
    let width = texts.iter().map(String::len).max().unwrap_or_default();
    texts.iter().map(|text| format!("{text:>width$}")).collect()
}
