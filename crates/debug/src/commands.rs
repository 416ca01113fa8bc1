//! The commands of the debugger.

use super::find::{Direction, Goal};
use super::help::{COMMANDS, HELP, STEPS};
use super::inspect::Inspector;
use super::messages::Extent;
use super::parse::{self, Position, expected, said};
use super::{Breakpoint, Debugger, Reply, Run};
use core::str::FromStr;
use seaworthy_record::text::diagnostics::nearest;
use seaworthy_record::text::escaped;
use seaworthy_view::state_of;
use sim_core::small_map::SmallMap;
use sim_core::{EventKind, ProcessId, Span};
use std::path::Path;

/// The longest command line, in bytes.
const LINE_MAX: usize = 1 << 16;

/// The default number of events, log entries or pending events in a list.
const SHOWN: usize = 15;

/// The most breakpoints in a session.
const BREAKPOINTS_MAX: usize = 50;

pub(super) type Answer = Result<String, String>;

impl Debugger {
    /// Executes a command line.
    pub fn execute(&mut self, line: &str) -> Reply {
        let line = line.trim();
        if line.len() > LINE_MAX {
            let what = format!("a line of {} bytes: expected at most {LINE_MAX}", line.len());
            return Reply::Refused(what);
        }

        let (verb, rest) = line.split_once(char::is_whitespace).unwrap_or((line, ""));
        let rest = rest.trim();
        let answer = match verb {
            "quit" | "q" | "exit" => return Reply::Quit,
            "save" | "report" if rest.is_empty() => Err("expected a file name".to_string()),
            "save" | "report" => {
                let recording = &self.run().recording;
                let text = if verb == "save" { recording.saved().to_text() } else { recording.report() };
                return Reply::Save { path: rest.to_string(), text };
            }
            verb => self.answer(verb, rest),
        };

        match answer {
            Ok(text) => Reply::Told(self.renderer.spelled(text)),
            Err(why) => Reply::Refused(self.renderer.spelled(why)),
        }
    }

    /// Returns whether an empty line repeats this command.
    #[must_use]
    pub fn is_move(line: &str) -> bool {
        let verb = line.split_whitespace().next().unwrap_or_default();
        const MOVES: [&str; 12] =
            ["step", "s", "back", "b", "next", "n", "prev", "p", "continue", "c", "reverse", "rc"];
        MOVES.contains(&verb)
    }

    fn answer(&mut self, verb: &str, rest: &str) -> Answer {
        match verb {
            "" => Ok(String::new()),
            "help" | "h" | "?" => Ok(HELP.to_string()),
            "step" | "s" => self.move_by(Direction::Forward, rest),
            "back" | "b" => self.move_by(Direction::Back, rest),
            "next" | "n" => self.seek(Direction::Forward, rest),
            "prev" | "p" => self.seek(Direction::Back, rest),
            "continue" | "c" => self.run_to(Direction::Forward),
            "reverse" | "rc" => self.run_to(Direction::Back),
            "goto" | "g" => {
                let place = parse::place(&self.run().recording, rest)?;
                Ok(self.go_to(place))
            }
            "gdb" | "rust-gdb" => self.attach_gdb(verb, rest),

            "break" => self.set_breakpoint(rest),
            "breaks" => Ok(self.list_breakpoints()),
            "delete" => self.delete_breakpoint(rest),
            "runs" => Ok(self.list_runs()),
            "switch" => {
                let number = rest.parse().ok().filter(|number| *number < self.runs.len());
                self.now = number.ok_or_else(|| expected("the number of a run (`runs` lists them)", rest))?;
                Ok(self.shown())
            }

            "export" if rest.is_empty() => Err("expected the name of a new folder".to_string()),
            "export" if rest.starts_with(['~', '"', '\'']) => {
                Err(expected("a path without quotes or `~`, because no shell reads this line", rest))
            }
            "export" => self.export(Path::new(rest)).map_err(|error| escaped(&error.to_string())),
            "diff" => self.differences(),
            "lose" => {
                self.check_room()?;
                let message = self.message(rest)?;
                let what = format!("{} is lost", self.named(&message));
                let branch = self.run().recording.lose(&message)?;
                self.add_run(what, branch)
            }
            "delay" => {
                let (record, span) = rest.rsplit_once(char::is_whitespace).unwrap_or(("", rest));
                let wrong = |_| expected("a time such as `20ms` at the end", span);
                let latency = Span::from_str(span).map_err(wrong)?;
                self.check_room()?;
                let message = self.message(record.trim())?;
                let what = format!("{} takes {latency}", self.named(&message));
                let branch = self.run().recording.delay(&message, latency)?;
                self.add_run(what, branch)
            }
            "do" => self.what_if(&parse::step(verb, rest)?),
            verb if STEPS.contains(&verb) => self.what_if(&parse::step(verb, rest)?),
            verb => self.look(verb, rest),
        }
    }

    fn inspector(&self) -> Inspector<'_> {
        let (recording, event) = self.place();
        Inspector { recording, event, renderer: self.renderer }
    }

    /// Executes a command that only shows something.
    fn look(&mut self, verb: &str, rest: &str) -> Answer {
        let renderer = self.renderer;
        let (recording, event) = self.place();
        let node = |text: &str| parse::node(recording, text);
        let inspector = self.inspector();

        match verb {
            "where" | "w" => return Ok(self.shown()),
            "nodes" => return Ok(inspector.nodes()),
            "list" | "l" => return Ok(inspector.around(parse::count(rest, SHOWN)?)),
            "table" => return Ok(inspector.lanes()),
            "records" => return Ok(inspector.records() + &renderer.messages(recording, event, Extent::Whole)),
            "explain" => return Ok(recording.kept().narrative(recording.outcome.violation())),
            "why" => return Ok(inspector.causes()),
            "state" => {
                let after = recording.records(event).last().map(|(stamp, _)| *stamp);
                return Ok(format!("{}\n", state_of(&recording.picture(event).mirror, after)));
            }
            "log" => {
                let (who, count) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
                return Ok(inspector.log(node(who)?, parse::count(count.trim(), SHOWN)? as u64));
            }
            "node" | "disk" | "threads" | "goroutines" | "queue" | "timers" | "link" => {}
            verb => {
                let near = nearest(verb, COMMANDS.iter().chain(&STEPS).copied());
                let hint = near.map_or_else(String::new, |near| format!(", did you mean `{near}`?"));
                return Err(format!("unknown command {}{hint} (`help` lists all commands)", said(verb)));
            }
        }

        // These commands need the state of the simulator.
        let (first, path) = rest.split_once(char::is_whitespace).unwrap_or((rest, ""));
        let asked: Vec<ProcessId> = match verb {
            "disk" => vec![node(first)?],
            "node" | "threads" | "goroutines" => vec![node(rest)?],
            "link" => {
                let ends = rest.split_whitespace().map(node).collect::<Result<Vec<_>, _>>()?;
                match ends[..] {
                    [from, to] if from != to => ends,
                    _ => return Err(expected("two nodes, such as `link 0 1`", rest)),
                }
            }
            _ => Vec::new(),
        };
        let count = if verb == "queue" { parse::count(rest, SHOWN)? } else { usize::MAX };

        let Run { recording, snapshots, at, .. } = &mut self.runs[self.now];
        let world = snapshots.at(recording, *at);
        let inspector = Inspector { recording, event: *at, renderer };
        Ok(match (verb, &asked[..]) {
            ("node", [node]) => inspector.node(*node, world),
            ("disk", [node]) if path.is_empty() => inspector.disk(*node, world),
            ("disk", [node]) => inspector.file(*node, path.trim(), world)?,
            ("threads" | "goroutines", [node]) => inspector.goroutines(*node, world)?,
            ("link", [from, to]) => inspector.link(*from, *to, world),
            ("timers", _) => inspector.queue(world, count, |what| matches!(what, EventKind::Timer { .. })),
            _ => inspector.queue(world, count, |_| true),
        })
    }

    /// Runs gdb on a node, and moves to the event at which gdb has left the run.
    #[cfg(all(feature = "gdb", target_os = "linux"))]
    fn attach_gdb(&mut self, program: &str, rest: &str) -> Answer {
        let (recording, event) = self.place();
        let (answer, record) = super::gdb::attach(recording, event, program, rest)?;
        let record = record.min(recording.outcome.records);
        Ok(answer + &self.go_to(Position::Record(record)))
    }

    #[cfg(not(all(feature = "gdb", target_os = "linux")))]
    fn attach_gdb(&self, _: &str, _: &str) -> Answer {
        Err("gdb attaches only to native servers, which this build cannot run".into())
    }

    /// Would write the logs, files and traffic of servers into a folder.
    ///
    /// # Errors
    ///
    /// Always, because this build lacks the feature `export`.
    #[cfg(not(feature = "export"))]
    pub fn export(&self, folder: &Path) -> Result<String, seaworthy_failure::capsule::KeepError> {
        let reason = "only servers and Go programs have logs, files and traffic to export, and this build \
                      lacks the feature `servers`";
        Err(seaworthy_failure::capsule::KeepError {
            path: folder.into(),
            error: std::io::Error::other(reason),
        })
    }

    /// Moves to an event and shows it.
    fn go(&mut self, event: usize) -> String {
        self.runs[self.now].at = event;
        self.shown()
    }

    /// Moves to a place in the run. If its records are not kept, runs the scenario again and keeps those
    /// around it.
    fn go_to(&mut self, place: Position) -> String {
        let now = self.now;
        let recording = &self.runs[now].recording;
        let record = match place {
            Position::Record(record) => record,
            Position::Time(at) => recording.record_at(at),
        };

        if recording.index_of(record).is_none() && record > 0 {
            let recording = recording.around(record);
            for breakpoint in &mut self.breakpoints {
                breakpoint.moments.insert(now, recording.moments_of(&breakpoint.predicate));
            }
            let snapshots = super::Snapshots::default();
            self.runs[now] =
                Run { what: core::mem::take(&mut self.runs[now].what), recording, snapshots, at: 0 };
        }

        let recording = &self.runs[now].recording;
        let event = match place {
            Position::Record(record) => recording.event_of(record),
            Position::Time(at) => recording.event_at(at),
        };
        self.go(event)
    }

    fn move_by(&mut self, direction: Direction, rest: &str) -> Answer {
        let count = parse::count(rest, 1)?;
        let (recording, at) = self.place();
        let (last, event) = match direction {
            Direction::Forward => (recording.last(), at.saturating_add(count).min(recording.last())),
            Direction::Back => (0, at.saturating_sub(count)),
        };
        if at == last {
            return Ok(self.at_end(direction));
        }
        Ok(self.go(event))
    }

    /// Returns the message for a move beyond the first or last event.
    fn at_end(&self, direction: Direction) -> String {
        match direction {
            Direction::Forward if !self.run().recording.is_end_kept() => {
                let next = self.run().recording.range().end() + 1;
                format!("later records are not kept in memory: `goto {next}` goes on\n")
            }
            Direction::Back if *self.run().recording.range().start() > 1 => {
                let before = self.run().recording.range().start() - 1;
                format!("earlier records are not kept in memory: `goto {before}` goes on\n")
            }
            Direction::Forward => format!("this is the end: {}\n", self.summary(self.now)),
            Direction::Back => "this is the beginning\n".to_string(),
        }
    }

    fn seek(&mut self, direction: Direction, rest: &str) -> Answer {
        let (recording, at) = self.place();
        if let Some(text) = rest.strip_prefix('"').and_then(|rest| rest.strip_suffix('"')) {
            return Ok(self.seek_text(direction, text));
        }

        let goal = match rest {
            "" => return self.move_by(direction, ""),
            "role" => Goal::Role,
            "commit" => Goal::Commit,
            "fault" => Goal::Fault,
            "violation" => Goal::Violation,
            "cause" if direction == Direction::Back => {
                return Ok(match recording.cause(at) {
                    Some(event) => self.go(event),
                    None => format!("{}\n", recording.without_cause()),
                });
            }
            node => Goal::MessageOf(parse::node(recording, node).map_err(|_| {
                let last = recording.scenario.nodes - 1;
                expected(&format!("`role`, `commit`, `fault`, `violation` or a node from 0 to {last}"), node)
            })?),
        };

        let found = recording.find(at, direction, goal);
        Ok(self.go_if_found(found, direction))
    }

    /// Moves to the nearest event with a text, and says if messages on the way have lost their bytes.
    fn seek_text(&mut self, direction: Direction, text: &str) -> String {
        let (recording, at) = self.place();
        let found = recording.find_text(at, direction, text);
        let earliest = if direction == Direction::Forward { Some(at) } else { found };
        let searched_after = earliest.map_or(0, |event| recording.seen(event));
        let dropped = recording.payloads().last_dropped().filter(|record| *record > searched_after);

        let mut answer = self.go_if_found(found, direction);
        if let Some(record) = dropped {
            answer.push_str(&format!(
                "the messages up to #{record} were not searched: their bytes are no longer kept\n\
                 `goto end` and `export FOLDER` write all traffic\n"
            ));
        }
        answer
    }

    fn go_if_found(&mut self, found: Option<usize>, direction: Direction) -> String {
        if let Some(event) = found {
            return self.go(event);
        }

        let recording = &self.run().recording;
        let (side, is_all_kept) = match direction {
            Direction::Forward => ("after", recording.is_end_kept()),
            Direction::Back => ("before", *recording.range().start() == 1),
        };
        let rest = if is_all_kept { String::new() } else { self.at_end(direction) };
        format!("none {side} this event\n{rest}")
    }

    /// Moves to the nearest violation or breakpoint, or else to the first or last event.
    fn run_to(&mut self, direction: Direction) -> Answer {
        let (recording, at) = self.place();
        let is_beyond =
            |event: &usize| if direction == Direction::Forward { *event > at } else { *event < at };
        let breakpoints = self.breakpoints.iter().filter_map(|breakpoint| {
            let moments = breakpoint.moments.get(&self.now)?.iter().copied().filter(is_beyond);
            let nearest = if direction == Direction::Forward { moments.min() } else { moments.max() };
            nearest.map(|event| (event, format!("breakpoint {}: {}", breakpoint.number, breakpoint.text)))
        });
        let broken = recording.find(at, direction, Goal::Violation).map(|event| (event, String::new()));
        let all = breakpoints.chain(broken);
        let nearest = if direction == Direction::Forward {
            all.min_by_key(|breakpoint| breakpoint.0)
        } else {
            all.max_by_key(|breakpoint| breakpoint.0)
        };

        match nearest {
            Some((event, why)) if why.is_empty() => Ok(self.go(event)),
            Some((event, why)) => Ok(format!("{why}\n{}", self.go(event))),
            None => {
                let edge = if direction == Direction::Forward { recording.last() } else { 0 };
                let text = self.at_end(direction);
                Ok(if at == edge { text } else { format!("{text}{}", self.go(edge)) })
            }
        }
    }

    fn set_breakpoint(&mut self, rest: &str) -> Answer {
        if rest.is_empty() {
            return Ok(self.list_breakpoints());
        }
        if self.breakpoints.len() >= BREAKPOINTS_MAX {
            return Err(format!("there are already {BREAKPOINTS_MAX} breakpoints: `delete` one first"));
        }
        let predicate = parse::predicate(&self.run().recording.scenario, rest)?;
        let here = self.run().recording.checked_moments_of(&predicate).map_err(|error| {
            format!("{} cannot be evaluated: {}", said(rest), escaped(&error.to_string()))
        })?;

        let mut moments = SmallMap::from([(self.now, here)]);
        for (number, run) in self.runs.iter().enumerate() {
            moments.get_or_insert_with(number, || run.recording.moments_of(&predicate));
        }
        self.breakpoints_ever += 1;
        let breakpoint =
            Breakpoint { number: self.breakpoints_ever, text: escaped(rest), predicate, moments };
        let text = self.describe_breakpoint(&breakpoint);
        self.breakpoints.push(breakpoint);
        Ok(text)
    }

    fn describe_breakpoint(&self, breakpoint: &Breakpoint) -> String {
        let moments = breakpoint.moments.get(&self.now).map_or(&[][..], Vec::as_slice);
        let recording = &self.run().recording;
        let first: Vec<String> =
            moments.iter().take(5).map(|event| format!("#{}", recording.head(*event).number)).collect();
        let first = first.join(", ");
        let when = match moments.len() {
            0 => "never becomes true".to_string(),
            1 => format!("becomes true at {first}"),
            count @ 2..=5 => format!("becomes true {count} times: {first}"),
            count => format!("becomes true {count} times: {first}, …"),
        };
        format!("breakpoint {}: {} {when}\n", breakpoint.number, breakpoint.text)
    }

    fn list_breakpoints(&self) -> String {
        match &self.breakpoints[..] {
            [] => {
                "no breakpoints: `continue` stops at violations only (`break 2 leader` adds a breakpoint)\n"
                    .to_string()
            }
            breakpoints => {
                breakpoints.iter().map(|breakpoint| self.describe_breakpoint(breakpoint)).collect()
            }
        }
    }

    fn delete_breakpoint(&mut self, rest: &str) -> Answer {
        let index = self.breakpoints.iter().position(|breakpoint| breakpoint.number.to_string() == rest);
        let index =
            index.ok_or_else(|| expected("the number of a breakpoint (`breaks` lists them)", rest))?;
        let breakpoint = self.breakpoints.remove(index);
        Ok(format!("deleted: {}\n", breakpoint.text))
    }
}
