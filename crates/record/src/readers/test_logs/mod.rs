//! Converts the logs of a well-known family of Raft tests in Go into events files.
//!
//! There are three forms: the plain lines of `go test -v` and the JSON of `go test -json` (`plain.rs`), and a
//! table with a column for each node (`table.rs`). All contain the same sentences (`sentences.rs`), which
//! `words.rs` converts. Others are counted and reported, and a log without any known sentence is refused: it
//! is from another program.
//!
//! All times in such a log come from one machine, but several threads write at once, so lines may be out of
//! order by some microseconds. They are sorted by time, and each event keeps its line number.

mod entries;
mod members;
mod plain;
mod sentences;
mod table;
mod words;

use crate::events::{EventError, Events, Header, NAME_MAX, Unit, inert_name};
use crate::raft::EventKind;
use crate::readers::lines::Lines;
use sim_core::ProcessId;
use sim_core::order::{set_of, sort_by_key};
use std::io::BufRead;
use words::Interpreter;

/// The maximum number of lines of nodes in a log. It is in memory until all of them are sorted.
const SENTENCES_MAX: usize = 10_000_000;

/// An imported log.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Imported {
    /// The events.
    pub events: Events,
    /// The number of lines of nodes that were understood.
    pub understood: u64,
    /// The number of lines of nodes that were not.
    pub unknown: u64,
    /// The first of those, each with its number, from 1.
    pub examples: Vec<(u64, String)>,
}

/// The number of examples of lines that were not understood.
const EXAMPLES: usize = 3;

/// A sentence of a node, with its position in the log.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Sentence {
    line: u64,
    /// Nanoseconds since the midnight before the first line.
    at: u64,
    /// The number of the node in the log.
    node: u16,
    /// Whether the test says what it does to the node.
    is_test_action: bool,
    text: String,
}

/// The part of the log that one test wrote.
#[derive(Clone, Debug, Default)]
struct TestLog {
    name: String,
    /// The line on which the test begins.
    line: u64,
    /// The number of columns, if the log is a table.
    columns: u16,
    sentences: Vec<Sentence>,
}

/// The tests that were read so far.
#[derive(Debug, Default)]
struct Log {
    tests: Vec<TestLog>,
    last: u64,
}

const DAY: u64 = 86_400 * 1_000_000_000;
/// The maximum time that may lie between a line and an earlier-stamped next one, in nanoseconds.
const BACK_MAX: u64 = 1_000_000_000;

impl Log {
    fn begin(&mut self, name: &str, line: u64) {
        let name = name.chars().take(NAME_MAX).collect();
        self.tests.push(TestLog { name, line, ..TestLog::default() });
        self.last = 0;
    }

    /// Returns the current test, or begins one without a name.
    fn test(&mut self, line: u64) -> &mut TestLog {
        if self.tests.is_empty() {
            self.begin("", line);
        }
        self.tests.last_mut().expect("one has begun")
    }

    /// Adds a sentence. Its time is the time of day.
    fn add_sentence(&mut self, mut sentence: Sentence) -> Result<(), EventError> {
        // Some tests say what they do in the name of the node.
        if let Some(test_action) = sentence.text.strip_prefix("[TEST]") {
            sentence.text = test_action.trim_start().to_string();
            sentence.is_test_action = true;
        }

        let Sentence { line, at: time, node, .. } = sentence;
        let wrong = |message: String| Err(EventError { line, column: 1, message });
        if node >= ProcessId::COUNT_MAX {
            return wrong(format!("node {node}, expected less than {}", ProcessId::COUNT_MAX));
        }

        self.test(line);
        let last = self.last;
        let days = last / DAY * DAY;
        // Midnight may come between two lines. Otherwise the lines are nearly in order.
        let at = if days + time + DAY / 2 < last { days + DAY + time } else { days + time };
        if at + BACK_MAX < last {
            return wrong(format!(
                "time goes back by {} ms, expected less than a second",
                (last - at) / 1_000_000
            ));
        }
        self.last = last.max(at);

        let test = self.test(line);
        if test.sentences.len() == SENTENCES_MAX {
            return wrong(format!("more than {SENTENCES_MAX} lines of nodes"));
        }
        test.sentences.push(Sentence { at, ..sentence });
        Ok(())
    }
}

/// Converts the log of one test into an events file. `test` names the test, and may be omitted if the log has
/// only one. `name` is the name of the log.
///
/// # Errors
///
/// If a line cannot be read, none was understood, or there are several tests and `test` names none of them.
pub fn read(source: impl BufRead, name: &str, test: Option<&str>) -> Result<Imported, EventError> {
    let mut log = Log::default();
    let mut lines = Lines::new(source);
    let mut table = table::Table::default();
    while let Some((number, line)) = lines.next()? {
        if !table.read(number, line, &mut log)? {
            plain::read(number, line, &mut log)?;
        }
    }
    table.finish(&mut log)?;
    let test = choose(log, test)?;
    convert(test, name)
}

/// The form of the lines that are understood.
const EXPECTED: &str = "lines such as `19:13:08.952016 [2] becomes Candidate (currentTerm=1); log=[]`";

fn choose(log: Log, wanted: Option<&str>) -> Result<TestLog, EventError> {
    let wrong = |line: u64, message: String| EventError { line, column: 1, message };
    let mut tests: Vec<TestLog> = log.tests.into_iter().filter(|test| !test.sentences.is_empty()).collect();
    if let Some(wanted) = wanted {
        tests.retain(|test| test.name == wanted);
    }

    match (tests.len(), wanted) {
        (1, _) => Ok(tests.remove(0)),
        (0, Some(wanted)) => {
            Err(wrong(1, format!("no test {} in which a node says anything", inert_name(wanted))))
        }
        (0, None) => {
            Err(wrong(1, format!("no line in which a node says anything, expected a table, or {EXPECTED}")))
        }
        (count, _) => {
            let names: Vec<String> = tests.iter().take(8).map(|test| inert_name(&test.name)).collect();
            let message = format!("{count} tests, expected one to be named by --test: {}", names.join(", "));
            Err(wrong(tests[1].line, message))
        }
    }
}

fn convert(mut test: TestLog, name: &str) -> Result<Imported, EventError> {
    let (understood, unknown, examples) = understanding(&test.sentences);
    if understood == 0 {
        let (line, text) = examples.into_iter().next().unwrap_or_default();
        let found = inert_name(&text);
        let others = "for logs of other programs, write events: see `seaworthy manual formats`";
        let message =
            format!("no line of a node was understood, here {found}: expected {EXPECTED}; {others}");
        return Err(EventError { line, column: 1, message });
    }

    // Sentences with the same time stay in the order of the lines.
    sort_by_key(&mut test.sentences, |sentence| sentence.at);
    let nodes = members::of(&mut test);

    let has = |word: &str| test.sentences.iter().any(|sentence| sentence.text.contains(word));
    use EventKind::{
        Append, Apply, Boot, Commit, Crash, Isolate, Receive, Reconnect, Role, Send, Term, Truncate, Vote,
    };
    let mut kinds = set_of([Boot, Crash, Role, Term, Vote, Send, Receive, Isolate, Reconnect]);
    if has("log=[") || has("log is now") {
        kinds.extend([Append, Truncate]);
    }
    if has("ommitIndex") {
        kinds.insert(Commit);
    }
    if has("commitChanSender entries=") {
        kinds.insert(Apply);
    }

    let first = test.sentences.first().map_or(0, |sentence| sentence.at);
    let header = Header::new(nodes, kinds);
    let mut header = header.map_err(|message| EventError { line: test.line, column: 1, message })?;
    let short = |text: &str| text.chars().take(NAME_MAX).collect::<String>().into_boxed_str();
    let is_coarse = test.sentences.iter().all(|sentence| (sentence.at - first).is_multiple_of(1_000));
    header.unit = if is_coarse { Unit::Microseconds } else { Unit::Nanoseconds };
    header.name = Some(short(&test.name)).filter(|name| !name.is_empty());
    header.log = Some(short(name));
    // These programs log a message after they have released the lock.
    header.sends_are_late = true;

    // Some of these programs count entries from 0, with -1 for none.
    let counts_from_0 = has("LogIndex:-1") || has("ommitIndex := -1") || has("ommitIndex=-1");
    let mut interpreter = Interpreter::new(&header, counts_from_0, has("listening"));
    for sentence in &test.sentences {
        interpreter.interpret(sentence, first);
    }
    let list = interpreter.finish();

    // The header will be the first line of the file.
    let events = Events { header, list: (2..).zip(list).collect() };
    Ok(Imported { events, understood, unknown, examples })
}

/// Returns how many sentences are known, how many are not, and the first of those.
fn understanding(logged: &[Sentence]) -> (u64, u64, Vec<(u64, String)>) {
    let mut understood = 0;
    let mut unknown = 0;
    let mut examples = Vec::new();
    for Sentence { line, is_test_action, text, .. } in logged {
        let lower = sentences::without_dots(text).to_ascii_lowercase();
        if *is_test_action && sentences::is_known_test_action(&lower)
            || !is_test_action && sentences::is_known(&lower)
        {
            understood += 1;
        } else {
            unknown += 1;
            if examples.len() < EXAMPLES {
                examples.push((*line, text.clone()));
            }
        }
    }
    (understood, unknown, examples)
}
