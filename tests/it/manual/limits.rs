//! The limits of each command, for the page docs/performance.md. The benchmark `limits` prints them.

use seaworthy_campaign::results::{CHUNK, CHUNKS_MAX};
use seaworthy_cli::TRACE_LINE_MAX;
use seaworthy_debug::RECORDS_MAX;
use seaworthy_failure::report::page::KEPT_MAX;
use seaworthy_failure::stored::CAPSULE_MAX;
use seaworthy_failure::words::grouped;
use seaworthy_kv::Workload;
use seaworthy_record::readers::{self, history};
use seaworthy_runner::Limits;
use seaworthy_scenario::{NODES_MAX, SIZE_MAX, STEPS_MAX};
use sim_core::ProcessId;

/// Returns the limits: the commands, and what they refuse more of.
pub(crate) fn rows() -> Vec<(&'static str, String)> {
    let number = |number: u64| grouped(number);
    let count = |count: usize| grouped(count as u64);
    vec![
        (
            "`run`, `fuzz`, `validate`, `debug`, `list`",
            format!(
                "a scenario file of {}, {} nodes, {} clients in a workload, {} steps after `repeat` is \
                 unrolled",
                bytes(SIZE_MAX as u64),
                number(NODES_MAX.into()),
                number(Workload::CLIENTS_MAX.into()),
                number(STEPS_MAX),
            ),
        ),
        (
            "`run`, `replay`",
            format!(
                "{} events in a run; `events_max` in the scenario changes that. A longer run counts as a \
                 livelock",
                number(Limits::default().events_max)
            ),
        ),
        (
            "`run --html`, `replay --html`, tables",
            format!("the last {} records of a run, up to its failure; a trace holds all", count(KEPT_MAX)),
        ),
        ("`debug`", format!("{} records at a time; `goto` loads others", count(RECORDS_MAX))),
        ("`replay`, `explain`, `shrink`", format!("a capsule of {}", bytes(CAPSULE_MAX))),
        ("`show`, `diff`", format!("a line of {}; no limit on the trace", bytes(TRACE_LINE_MAX as u64))),
        (
            "`fuzz --results`, `merge`",
            format!(
                "{} runs in a campaign, and a line of {}; no limit on the file",
                number(CHUNKS_MAX * CHUNK),
                bytes(seaworthy_campaign::results::file::LINE_MAX)
            ),
        ),
        (
            "`check-events`",
            format!(
                "{} nodes, and a line of {}; no limit on the file",
                number(ProcessId::COUNT_MAX.into()),
                bytes(readers::LINE_MAX as u64)
            ),
        ),
        (
            "`check-history`",
            format!(
                "a file of {}, and an event of {}",
                bytes(history::SIZE_MAX as u64),
                bytes(history::LINE_MAX as u64)
            ),
        ),
    ]
}

/// Returns a number of bytes in its largest whole unit.
fn bytes(count: u64) -> String {
    let units = [(1 << 30, "GiB"), (1 << 20, "MiB"), (1 << 10, "KiB")];
    let unit = units.into_iter().find(|(size, _)| count.is_multiple_of(*size));
    unit.map_or_else(|| format!("{count} bytes"), |(size, name)| format!("{} {name}", count / size))
}
