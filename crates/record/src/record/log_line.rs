//! Shortens the lines that servers log. No verdict depends on it.

use serde_json::{Map, Value};
use sim_core::order::sort;

/// The fields of a line in JSON that a reader can do without. Records have their own times and stacks.
const LEFT_OUT: [&str; 8] =
    ["ts", "time", "timestamp", "@timestamp", "caller", "logger", "stacktrace", "source"];

/// The levels, as the usual loggers spell them.
const ROUTINE: [&str; 6] = ["trace", "trc", "debug", "dbg", "info", "inf"];
const WARNINGS: [&str; 3] = ["warn", "warning", "wrn"];
const ERRORS: [&str; 6] = ["error", "err", "fatal", "ftl", "panic", "dpanic"];

/// The levels with which a program ends.
const FATAL: [&str; 8] = ["fatal", "ftl", "fata", "panic", "dpanic", "crit", "critical", "emerg"];

/// The most words before a level in capitals, such as the name of a thread.
const WORDS_BEFORE_LEVEL_MAX: usize = 4;

/// The most characters of [`LogLine::reason`].
const REASON_MAX: usize = 300;

/// The most fields that are cut off to make a line valid JSON.
const CUTS_MAX: usize = 64;

/// How grave a [`LogLine`] is.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Severity {
    /// Information, or less.
    Routine,
    /// A warning.
    Warning,
    /// An error.
    Error,
    /// An error with which the program ends.
    Fatal,
}

impl Severity {
    fn named(level: &str) -> Option<Self> {
        let all: [(&[&str], Self); 4] = [
            (&FATAL, Self::Fatal),
            (&ERRORS, Self::Error),
            (&WARNINGS, Self::Warning),
            (&ROUTINE, Self::Routine),
        ];
        let level = level.to_lowercase();
        all.into_iter().find(|(names, _)| names.contains(&level.as_str())).map(|(_, severity)| severity)
    }

    /// Reads the letter with which glog (`F0131 12:00:00`) and capnslog (`C | `) begin a line.
    fn of_letter(line: &str) -> Option<Self> {
        let (letter, rest) = line.split_at_checked(1)?;
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        let has_date = [4, 8].contains(&digits) && rest[digits..].starts_with(' ');
        if !has_date && !rest.starts_with(" | ") {
            return None;
        }

        match letter {
            "F" | "C" => Some(Self::Fatal),
            "E" => Some(Self::Error),
            "W" => Some(Self::Warning),
            "I" | "N" | "D" => Some(Self::Routine),
            _ => None,
        }
    }
}

/// A line of a server's log, without its time.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LogLine {
    level: Option<String>,
    message: String,
    error: Option<String>,
    /// The other fields, as `name=value`.
    fields: Vec<String>,
}

impl LogLine {
    /// Reads a line of text, or one in JSON as zap, slog, logrus, zerolog, hclog and `tracing` write it.
    #[must_use]
    pub fn parse(line: &str) -> Self {
        let plain = || Self { message: without_time(line).to_string(), ..Self::default() };

        // A long line has lost its end, but its first fields are complete.
        let ends = line.rmatch_indices(",\"").take(CUTS_MAX);
        let mut texts =
            [line.to_string()].into_iter().chain(ends.map(|(end, _)| format!("{}}}", &line[..end])));
        texts.find_map(|text| serde_json::from_str(&text).ok()).and_then(Self::of_json).unwrap_or_else(plain)
    }

    fn of_json(mut object: Map<String, Value>) -> Option<Self> {
        if let Some(Value::Object(fields)) = object.get("fields").cloned() {
            object.remove("fields");
            object.extend(fields);
        }

        let text = |value: Value| value.as_str().map_or_else(|| value.to_string(), ToString::to_string);
        let mut take = |names: &[&str]| names.iter().find_map(|name| object.remove(*name)).map(text);
        let message = take(&["msg", "message", "@message"])?;
        let level = take(&["level", "@level"]);
        let error = take(&["error", "err"]);

        let kept = object.into_iter().filter(|(name, _)| !LEFT_OUT.contains(&name.as_str()));
        let mut fields: Vec<String> = kept.map(|(name, value)| format!("{name}={}", text(value))).collect();
        sort(&mut fields);
        Some(Self { level, message, error, fields })
    }

    /// Returns the beginning of the message and the error, which tell causes apart.
    #[must_use]
    pub fn reason(&self) -> String {
        self.message_and_error().chars().take(REASON_MAX).collect()
    }

    /// Returns all of the line, with what matters most first.
    #[must_use]
    pub fn text(&self) -> String {
        let level = self.level.iter().map(|level| format!("[{level}]"));
        Vec::from_iter(level.chain([self.message_and_error()]).chain(self.fields.clone())).join(" ")
    }

    /// Returns the level of the line, if it has one.
    #[must_use]
    pub fn severity(&self) -> Option<Severity> {
        let text = self.level.as_ref().unwrap_or(&self.message);
        let words = text.split(|letter: char| !letter.is_alphabetic() && !"_-".contains(letter));
        let mut words = words.filter(|word| word.contains(char::is_alphabetic) && *word != "level");
        let first = words.next()?;
        let mut in_capitals =
            words.take(WORDS_BEFORE_LEVEL_MAX).filter(|it| !it.contains(char::is_lowercase));

        // A sentence such as "panic recovered" is at most an error: the program may go on.
        let is_sentence = first.contains(char::is_lowercase) && text.starts_with(&format!("{first} "));
        let named = match Severity::named(first) {
            Some(Severity::Fatal) if is_sentence => {
                ERRORS.contains(&first.to_lowercase().as_str()).then_some(Severity::Error)
            }
            level => level,
        };
        Severity::of_letter(text).or(named).or_else(|| in_capitals.find_map(Severity::named))
    }

    /// Returns whether a printed line begins the stack of a goroutine: `goroutine 1 [running]:`.
    #[must_use]
    pub fn begins_stack(line: &str) -> bool {
        line.starts_with("goroutine ") && line.ends_with("]:")
    }

    /// Returns whether a printed line is a part of a stack, as Go and Java print them.
    #[must_use]
    pub fn is_of_stack(line: &str) -> bool {
        let is_function = |name: &str| name == "panic" || (name.contains('.') && !name.contains(' '));
        let is_call = line.ends_with(')') && line.split_once('(').is_some_and(|(name, _)| is_function(name));
        let is_source = line.starts_with('\t') && [".go:", ".s:", "\tat "].iter().any(|it| line.contains(it));
        (is_call && !line.contains(": "))
            || is_source
            || line.starts_with("created by ")
            || Self::begins_stack(line)
    }

    /// Returns whether the line is a warning or worse.
    #[must_use]
    pub fn is_problem(&self) -> bool {
        self.severity() >= Some(Severity::Warning)
    }

    /// Returns whether the line is an error or worse.
    #[must_use]
    pub fn is_error(&self) -> bool {
        self.severity() >= Some(Severity::Error)
    }

    fn message_and_error(&self) -> String {
        self.error.as_ref().map_or_else(|| self.message.clone(), |error| format!("{}: {error}", self.message))
    }
}

/// Removes the process id, the date and the time with which a line begins.
fn without_time(mut line: &str) -> &str {
    while let Some((word, rest)) = line.split_once([' ', '\t']) {
        let word = word.strip_prefix("time=").unwrap_or(word);
        let is_numeric = word.chars().all(|letter| letter.is_ascii_digit() || "/:.-+TZ[]\"".contains(letter));
        if !is_numeric || word.matches(['/', ':', '-', '[', ']']).count() < 2 {
            break;
        }
        line = rest.trim_start();
    }
    line
}

#[cfg(test)]
mod tests {
    use super::{LogLine, Severity};

    #[test]
    fn lines_of_the_usual_loggers_lose_their_times_and_keep_their_levels() {
        for (line, text, is_problem) in [
            (r#"{"level":"warn","ts":1.5,"msg":"slow","took":"1s","n":2}"#, "[warn] slow n=2 took=1s", true),
            (r#"{"level":"INFO","msg":"error count","err":"EOF"}"#, "[INFO] error count: EOF", false),
            ("[7] 2024/01/01 00:00:03.000120 [FTL] no stream", "[FTL] no stream", true),
            ("2024-01-01T00:00:01.5Z [INFO]  raft: error=x", "[INFO]  raft: error=x", false),
            ("time=2024-01-01T00:00:01Z level=ERROR msg=x", "level=ERROR msg=x", true),
            ("2024-01-01T00:00:01.500000Z  WARN store::log: slow", "WARN store::log: slow", true),
            (
                r#"{"level":"ERROR","fields":{"message":"no log"},"target":"a"}"#,
                "[ERROR] no log target=a",
                true,
            ),
            ("1/2 of 3 votes", "1/2 of 3 votes", false),
            (r#"{"a":1}"#, r#"{"a":1}"#, false),
            (r#"{"msg":"cut"#, r#"{"msg":"cut"#, false),
            (r#"{"msg":"no WAL","error":"EOF","ids":["a","b…"#, "no WAL: EOF", false),
            ("", "", false),
        ] {
            let read = LogLine::parse(line);
            assert_eq!(read.text().as_str(), text);
            assert_eq!(read.is_problem(), is_problem);
        }
    }

    #[test]
    fn a_level_is_a_first_word_an_early_word_in_capitals_or_a_letter() {
        for (line, severity) in [
            ("F0101 00:00:01.000000 volume.go:7 no index", Some(Severity::Fatal)),
            ("I0101 00:00:01.000000 a.go:7 ERROR count 0", Some(Severity::Routine)),
            ("2024-01-01 00:00:01.5 C | etcdmain: no WAL", Some(Severity::Fatal)),
            ("12:00:01 [main] ERROR Store - no log", Some(Severity::Error)),
            ("INFO peer says FATAL", Some(Severity::Routine)),
            ("no fatal error", None),
            ("critical section entered", None),
            ("F1234abcd is the new id", None),
            ("fatal: no log", Some(Severity::Fatal)),
            ("fatal error: no log", Some(Severity::Error)),
            ("panic_on_error = true", None),
            ("é", None),
        ] {
            assert_eq!(LogLine::parse(line).severity(), severity, "{line}");
        }
    }
}
