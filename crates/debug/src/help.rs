//! The help screen and the lists of commands.

/// The help screen: at most 24 lines of 80 columns.
pub(super) const HELP: &str = "\
You are at one event of a run, named by a record: #31 is record 31.
MOVE   step, back [N]       go one event forwards or back, or N          (s, b)
       next, prev [WHAT]    go to the nearest message of node `2`, or `role`,
                            `commit`, `fault`, `violation` or `\"text\"`   (n, p)
       prev cause           go to the event that caused this one
       goto WHERE           `31`, `12.5ms`, `start` or `end`                (g)
       continue, reverse    go to the next violation or breakpoint      (c, rc)
       break WHEN           stop at `2 leader`, `0 commit 3` or a JSON predicate
       breaks, delete N     list breakpoints, delete one
SHOW   where, nodes, node N, log N [COUNT], disk N [PATH], link N N, timers
       queue [COUNT]        pending messages, timers and writes
       threads N, gdb N     show where threads or goroutines wait, or attach gdb
       list [COUNT], table  events around this one                          (l)
       why, records, state  the causes, the records, all nodes as JSON
       explain, report FILE this run in sentences, or as an HTML report
       export FOLDER        write a report, logs, files and traffic so far
WHAT   lose [RECORD]        run again without this message
IF     delay [RECORD] TIME  run again with this latency
       crash 2, heal, …     run again with this step here; `stall 1 420ms`
       do STEP              the same for any step: `do {\"cut\": {…}}`
       runs, switch N       list all runs, go to another one
       diff, save FILE      compare two runs, save this one as a scenario
quit   or Ctrl-D ends the session. Enter repeats a move. `help` shows this.
";

/// All commands.
pub const COMMANDS: [&str; 39] = [
    "step",
    "back",
    "next",
    "prev",
    "goto",
    "break",
    "breaks",
    "delete",
    "continue",
    "reverse",
    "where",
    "nodes",
    "node",
    "log",
    "disk",
    "timers",
    "link",
    "queue",
    "list",
    "table",
    "records",
    "why",
    "state",
    "threads",
    "goroutines",
    "gdb",
    "lose",
    "delay",
    "do",
    "runs",
    "switch",
    "diff",
    "save",
    "explain",
    "report",
    "export",
    "help",
    "quit",
    "exit",
];

/// The steps that work as commands. All other steps need `do`.
pub const STEPS: [&str; 21] = [
    "crash",
    "restart",
    "pause",
    "resume",
    "isolate",
    "reconnect",
    "partition",
    "heal",
    "cut",
    "join",
    "campaign",
    "tick",
    "propose",
    "transfer",
    "hold",
    "release",
    "release_timers",
    "deliver_one",
    "wipe",
    "rot",
    "stall",
];
