//! Reads the sentences of an explanation back, and compares what they claim with the records. It uses none of
//! the code that words them. An event that it cannot read counts as wrong.

use seaworthy_record::record::{BEGINNINGS, Effect, Members, MessageFacts, Note, Record, Reply, Role};
use sim_core::{ProcessId, Stamp, VirtualTime};

type Line = (Stamp, Record);

/// The records of a run up to its violation.
pub(super) struct Truth<'a> {
    pub(super) nodes: u16,
    pub(super) lines: &'a [Line],
}

/// Returns the text without what it quotes: keys, values and commands.
pub(super) fn unquoted(text: &str) -> String {
    text.replace("\\\\", "").replace("\\\"", "").split('"').step_by(2).collect()
}

fn numbers(text: &str) -> Vec<u64> {
    text.split(|c: char| !c.is_ascii_digit()).filter_map(|digits| digits.parse().ok()).collect()
}

/// Reads "12.345ms" as microseconds.
pub(super) fn micros(text: &str) -> Option<u64> {
    let (whole, part) = text.strip_suffix("ms")?.split_once('.').filter(|(_, part)| part.len() == 3)?;
    format!("{whole}{part}").parse().ok()
}

/// Splits the line of an event into its number, its time and its sentence.
pub(super) fn event(line: &str) -> Option<(usize, u64, &str)> {
    let (number, rest) = line.trim_start().split_once(". ")?;
    let (at, sentence) = rest.trim_start().split_once("  ")?;
    Some((number.parse().ok()?, micros(at)?, sentence.strip_suffix('.')?))
}

/// Returns whether the text names this message, and has only its numbers.
fn is_message(text: &str, facts: &MessageFacts) -> bool {
    use MessageFacts::*;

    let term = facts.term();
    let (start, forms): (&str, Vec<Vec<u64>>) = match *facts {
        RequestVote { last_index, last_term, .. } => {
            ("RequestVote (", vec![vec![term], vec![term, last_index, last_term]])
        }
        PreVote { last_index, last_term, .. } => {
            ("PreVote (", vec![vec![term], vec![term, last_index, last_term]])
        }
        RequestVoteResponse { granted, .. } => {
            (if granted { "a vote" } else { "a refusal to vote" }, vec![vec![term]])
        }
        PreVoteResponse { granted, .. } => {
            (if granted { "a pre-vote" } else { "a refusal to pre-vote" }, vec![vec![term]])
        }
        AppendEntries { entries: 0, .. } => ("a heartbeat", vec![vec![term]]),
        AppendEntries { prev_index, prev_term, entries, .. } => {
            let last = (entries > 1).then_some(prev_index + u64::from(entries));
            let short: Vec<u64> = [term, prev_index + 1].into_iter().chain(last).collect();
            let long = [&short[..], &[prev_term]].concat();
            ("AppendEntries (", vec![if text.contains("prevLogTerm") { long } else { short }])
        }
        AppendEntriesAccepted { match_index, .. } => {
            ("an acknowledgement of index", vec![vec![match_index, term]])
        }
        AppendEntriesRefused { prev_index, .. } => ("a rejection", vec![vec![term], vec![term, prev_index]]),
        InstallSnapshot { index, .. } => ("InstallSnapshot (", vec![vec![term, index]]),
        InstallSnapshotResponse { index, installed: true, .. } => {
            ("an acknowledgement of the", vec![vec![index, term]])
        }
        InstallSnapshotResponse { index, received, .. } => {
            ("an acknowledgement of", vec![vec![received, index, term]])
        }
        TimeoutNow { .. } => ("TimeoutNow (", vec![vec![term]]),
        ReadIndex { read, .. } => ("ReadIndex (", vec![vec![term, read]]),
        ReadIndexResponse { read, index: Some(index), .. } => {
            ("a confirmation", vec![vec![index, read, term]])
        }
        ReadIndexResponse { read, .. } => ("a refusal of read", vec![vec![read, term]]),
        Other { .. } | Tcp(_) => unreachable!("the built-in node has no kinds of its own"),
        Forward { .. } => ("a forwarded command", vec![vec![term]]),
        ClientRequest { number, read } => (if read { "read request" } else { "request" }, vec![vec![number]]),
        ClientReply { number, reply } => {
            let more = match reply {
                Reply::Done(index) => Some(index),
                Reply::NotLeader(leader) => leader.map(|leader| leader.0.into()),
                Reply::Unavailable | Reply::SessionExpired => None,
            };
            ("the answer to request", vec![[number].into_iter().chain(more).collect()])
        }
    };

    text.starts_with(start) && forms.contains(&numbers(text))
}

fn members(members: &Members) -> impl Iterator<Item = u64> {
    let lists = [&members.voters, &members.outgoing, &members.learners, &members.learners_next];
    lists.into_iter().flatten().map(|node| node.0.into())
}

/// Returns whether a phrase describes this note of `actor`.
fn is_note(phrase: &str, actor: ProcessId, note: &Note) -> bool {
    let id = |node: &ProcessId| u64::from(node.0);
    let (start, expected): (&str, Vec<u64>) = match note {
        Note::Role { role: Role::Leader, term } => ("becomes leader", vec![*term]),
        Note::Role { role: Role::Candidate, term } => ("becomes candidate", vec![*term]),
        Note::Role { role: Role::PreCandidate, term } => ("becomes pre-candidate", vec![*term]),
        Note::Role { role: Role::Follower, term } => ("becomes follower", vec![*term]),
        Note::Term { term } => ("advances to term", vec![*term]),
        Note::Vote { term, candidate } if *candidate == actor => ("votes for itself", vec![*term]),
        Note::Vote { term, candidate } => ("votes for node", vec![id(candidate), *term]),
        Note::Truncate { from } => ("truncates", vec![*from]),
        Note::Commit { index } => ("commits index", vec![*index]),
        Note::Apply { index, effect: Effect::Carried | Effect::Done, .. } => ("applies up to", vec![*index]),
        Note::Recovered { term, vote, last_index, snapshot, .. } => {
            let rest = [
                vote.as_ref().map(id),
                Some(*last_index).filter(|last| *last > 0),
                snapshot.as_ref().map(|it| it.index),
            ];
            ("recovers", [*term].into_iter().chain(rest.into_iter().flatten()).collect())
        }
        Note::Members { index: 0, members: all } => ("uses the initial", members(all).collect()),
        Note::Members { index, members: all } => {
            ("uses the conf", [*index].into_iter().chain(members(all)).collect())
        }
        Note::Snapshot(facts) => ("takes a snapshot", vec![facts.index, facts.term]),
        Note::Installed(facts) => ("installs a snapshot", vec![facts.index, facts.term]),
        Note::Compacted { base } => ("compacts", vec![*base]),
        Note::RecoveredBase { base } => ("finds its log compacted", vec![*base]),
        Note::ReadAsked { read, .. } => ("starts read", vec![*read]),
        Note::ReadReady { read, index } => ("serves read", vec![*read, *index]),
        Note::ReadRefused { read } => ("refuses read", vec![*read]),
        Note::Refused { leader, .. } if phrase.contains("is the leader") => {
            ("refuses the request", leader.iter().map(id).collect())
        }
        Note::Refused { .. } => ("refuses the request", Vec::new()),
        Note::Forwarded { to } => ("forwards it", vec![id(to)]),
        Note::Mending { write, cut_bytes, repaired_frames } => {
            ("repairs", vec![write.0, *cut_bytes, *repaired_frames])
        }
        Note::AwaitsSession { waits } => (if *waits { "waits for" } else { "stops waiting" }, Vec::new()),
        Note::Call(call) => ("starts call", vec![call.number]),
        Note::Return(back) => return phrase.starts_with(&format!("ends call {}:", back.number)),
        Note::DiffersFromModel { how, .. } => {
            return phrase.strip_prefix("differs from the model: ") == Some(&unquoted(how));
        }
        Note::StorageFailed { what } | Note::StorageCorrupt { what } | Note::InvalidSnapshot { what } => {
            return unquoted(what).starts_with(phrase.splitn(2, ": ").last().unwrap_or(phrase))
                || phrase.ends_with(&unquoted(what));
        }
        _ => return false,
    };

    phrase.starts_with(start) && numbers(phrase) == expected
}

/// Returns whether a phrase such as "appends indexes 3 to 5 (term 2)" is true of these notes.
fn are_entries(phrase: &str, notes: &[&Note]) -> bool {
    let Some((range, _)) = phrase.split_once(')') else { return false };
    let (first, last, claimed) = match numbers(range)[..] {
        [index, term] => (index, index, term),
        [first, last, term] if first < last => (first, last, term),
        _ => return false,
    };
    let has = |wanted: u64| {
        notes.iter().any(|note| {
            let (verb, index, term) = match note {
                Note::Append { index, term, .. } => ("appends", index, term),
                Note::Apply { index, term, effect: Effect::Repeated, .. } => ("skips a retry", index, term),
                Note::Apply { index, term, effect: Effect::Ignored, .. } => ("ignores", index, term),
                Note::Apply { index, term, .. } => ("applies", index, term),
                _ => return false,
            };
            phrase.starts_with(verb) && (*index, *term) == (wanted, claimed)
        })
    };
    (first..=last).all(has)
}

impl Truth<'_> {
    /// Returns the lines of an explanation that the records do not bear out.
    pub(super) fn wrong<'t>(&self, text: &'t str) -> Vec<&'t str> {
        let listed: Vec<usize> = text.lines().filter_map(|line| Some(event(line)?.0)).collect();
        let mut since = 0;
        let mut section = "";

        let mut is_true = |line: &'t str| {
            if let Some((_, at, sentence)) = event(line) {
                let there = |(stamp, _): &Line| stamp.at.nanos() / 1_000;
                let first = self.lines.partition_point(|line| there(line) < at);
                let mut starts =
                    (first..self.lines.len()).take_while(|index| there(&self.lines[*index]) == at);
                return starts.any(|start| self.is_event(sentence, start) == Some(true));
            }
            if line.trim_start().starts_with(char::is_numeric) {
                return false;
            }
            if let Some(item) = line.strip_prefix("  ") {
                return match section {
                    "The nodes at the end:" => self.is_state(item),
                    _ if section.contains("(counted from ") => self.is_obstacle(item, since),
                    _ => section.starts_with("Violation at "),
                };
            }
            section = line;
            if let Some((_, rest)) = line.split_once("(counted from ") {
                since = rest.split(' ').next().and_then(micros).unwrap_or(u64::MAX);
            } else if let Some(rest) = line.strip_prefix("Violation at ") {
                let last = self.lines.last().map(|(stamp, _)| stamp.at.nanos() / 1_000);
                // A step may give up some time after the last record.
                return rest.split(':').next().and_then(micros) >= last;
            } else if line.starts_with("These are ") {
                return matches!(numbers(line)[..], [some, all] if some == listed.len() as u64
                    && listed.iter().all(|number| *number as u64 <= all));
            } else if line.starts_with("As candidate, ") || line.starts_with("As leader, ") {
                return self.was_received(line) == Some(true);
            }
            true
        };

        text.lines().filter(|line| !is_true(line)).collect()
    }

    /// Reads "node 1", "nodes 0 and 2" or "client 0".
    fn processes(&self, text: &str) -> Option<Vec<ProcessId>> {
        let first =
            if text.starts_with("client") { self.nodes } else { text.starts_with("node").then_some(0)? };
        numbers(text).into_iter().map(|number| Some(ProcessId(first + u16::try_from(number).ok()?))).collect()
    }

    fn is(&self, text: &str, process: ProcessId) -> bool {
        self.processes(text) == Some(vec![process])
    }

    /// Returns whether the sentence describes the event that starts with the record at this index.
    fn is_event(&self, sentence: &str, start: usize) -> Option<bool> {
        let (Stamp { at, .. }, ref record) = self.lines[start];
        if let Some((_, text)) = record.mark() {
            let rest = sentence.strip_prefix(&seaworthy_record::text::escaped(text))?;
            let Some(rest) = rest.strip_prefix(": ") else { return Some(rest.is_empty()) };
            let (kind, rest) = rest.split_once(' ')?;
            let (number, phrases) = rest.split_once(' ')?;
            let actor = *self.processes(&format!("{kind} {number}"))?.first()?;
            return Some(self.are_effects(&unquoted(phrases), actor, start + 1, at));
        }

        let sentence = unquoted(sentence);
        let (head, phrases) = sentence.split_once(": ").unwrap_or((&sentence, ""));
        let actor = record.process()?;
        let does = |verb: &str| head.strip_suffix(verb).is_some_and(|name| self.is(name, actor));
        let is_head = match record {
            Record::Delivered { id, facts } => {
                let (to, rest) = head.split_once(" receives ")?;
                let (message, from) = rest.rsplit_once(" from ")?;
                self.is(to, id.to) && self.is(from, id.from) && is_message(message, facts)
            }
            Record::TimerFired { timer, .. } => {
                let (name, process) = head.strip_suffix(" fires")?.split_once(" of ")?;
                let kind =
                    ["the election", "the heartbeat"].into_iter().position(|kind| name.starts_with(kind));
                let timers =
                    [seaworthy_record::record::timers::ELECTION, seaworthy_record::record::timers::HEARTBEAT];
                self.is(process, actor) && kind.is_none_or(|kind| timers[kind] == *timer)
            }
            Record::WriteDurable { write, .. } => {
                let (name, held) = head.split_once(" syncs ")?;
                let issued = self.lines[..start].iter().rev().find_map(|(_, record)| match record {
                    Record::Noted { process, note: Note::Persist { write: it, hard, log } }
                        if (*process, it) == (actor, write) =>
                    {
                        Some((
                            hard.is_some_and(|(_, vote)| vote.is_some()),
                            log.map(|(first, count)| first + count - 1),
                        ))
                    }
                    _ => None,
                });
                let claimed = (held.contains("its vote"), numbers(held).first().copied());
                self.is(name, actor) && (claimed == (false, None) || Some(claimed) == issued)
            }
            Record::WriteFailed { .. } => {
                self.is(head.strip_prefix("a write of ")?.split_once(" fails")?.0, actor)
            }
            Record::Booted { life, .. } => does(if *life == 1 { " starts" } else { " restarts" }),
            Record::Crashed { .. } => does(" crashes"),
            Record::Paused { .. } => does(" is paused"),
            Record::Resumed { .. } => does(" resumes"),
            Record::Panicked { .. } => return Some(does(" panics")),
            Record::Noted { note, .. } if head.starts_with("the initial configuration") => {
                return Some(is_note(&format!("uses {head}"), actor, note));
            }
            Record::Noted { note: Note::Recovered { term, vote, last_index, snapshot, .. }, .. } => {
                let (name, state) = head.split_once(" starts in ")?;
                let covered = snapshot.as_ref().map(|snapshot| snapshot.index);
                let log = Some(*last_index).filter(|last| *last > covered.unwrap_or(0));
                let held = [Some(*term), covered, log, vote.map(|vote| vote.0.into())];
                return Some(
                    self.is(name, actor) && numbers(state).into_iter().eq(held.into_iter().flatten()),
                );
            }
            _ => return Some(self.is(head, actor) && self.are_effects(phrases, actor, start, at)),
        };

        Some(is_head && self.are_effects(phrases, actor, start + 1, at))
    }

    /// Returns whether the phrases are true of what `actor` does from this index on, and name exactly the
    /// messages that it sends.
    fn are_effects(&self, phrases: &str, actor: ProcessId, start: usize, at: VirtualTime) -> bool {
        let mut notes = Vec::new();
        let mut sent = Vec::new();
        for (_, record) in self.lines[start..].iter().take_while(|(stamp, _)| stamp.at == at) {
            match record {
                Record::Noted { process, note } if *process == actor => notes.push(note),
                Record::Sent { id, facts, .. } if id.from == actor => sent.push((id.to, facts)),
                Record::Noted { .. }
                | Record::Sent { .. }
                | Record::Booted { .. }
                | Record::Crashed { .. } => break,
                Record::Paused { .. } | Record::Resumed { .. } | Record::WriteFailed { .. } => break,
                record if record.mark_kind().is_some_and(|kind| !kind.is_bookkeeping()) => break,
                record if BEGINNINGS.contains(&record.kind()) => break,
                _ => {}
            }
        }

        let mut is_true = |phrase: &str| {
            if let Some(rest) = phrase.strip_prefix("sends ") {
                let rest = [" because ", " although "]
                    .iter()
                    .fold(rest, |rest, why| rest.split(why).next().unwrap_or(rest));
                let Some((message, to)) = rest.rsplit_once(" to ") else { return false };
                let others = || ProcessId::all(self.nodes).filter(|node| *node != actor).collect();
                let receivers = if to == "all others" { Some(others()) } else { self.processes(to) };
                let mut take = |to: ProcessId| {
                    let found = sent
                        .iter()
                        .position(|(receiver, facts)| *receiver == to && is_message(message, facts));
                    found.map(|index| sent.remove(index)).is_some()
                };
                return receivers.is_some_and(|receivers| receivers.into_iter().all(&mut take));
            }
            let is_noted = |phrase: &str| notes.iter().any(|note| is_note(phrase, actor, note));
            match phrase.strip_prefix("commits and applies up to ") {
                Some(index) => {
                    is_noted(&format!("commits {index}")) && is_noted(&format!("applies up to {index}"))
                }
                None => is_noted(phrase) || are_entries(phrase, &notes),
            }
        };

        phrases.split("; ").filter(|phrase| !phrase.is_empty()).all(&mut is_true) && sent.is_empty()
    }

    /// Checks "As leader, node 0 had received A from node 1 and B from nodes 2 and 3."
    fn was_received(&self, line: &str) -> Option<bool> {
        let (subject, messages) = line.split_once(", ")?.1.strip_suffix('.')?.split_once(" had received ")?;
        let node = *self.processes(subject)?.first()?;
        let role = if line.starts_with("As leader") { Role::Leader } else { Role::Candidate };

        let begins = |record: &Record| match record {
            Record::Noted { process, note: Note::Role { role: new, .. } } => (*process, *new) == (node, role),
            _ => false,
        };
        let since = self.lines.iter().rev().map(|(_, record)| record).take_while(|record| !begins(record));
        let received: Vec<(ProcessId, MessageFacts)> = since
            .filter_map(|record| match record {
                Record::Delivered { id, facts } if id.to == node => Some((id.from, *facts)),
                _ => None,
            })
            .collect();

        if messages.starts_with("no ") {
            return Some(!received.iter().any(|(_, facts)| match (*facts, &numbers(messages)[..]) {
                (MessageFacts::RequestVoteResponse { granted, .. }, []) => granted,
                (MessageFacts::AppendEntriesAccepted { match_index, .. }, [index]) => match_index >= *index,
                _ => false,
            }));
        }

        let is_true = |claim: &str| {
            let (message, senders) = claim.split_once(" from ")?;
            let has =
                |sender| received.iter().any(|(from, facts)| *from == sender && is_message(message, facts));
            Some(self.processes(senders)?.into_iter().all(has))
        };
        Some(
            messages
                .replace(" and a", "|a")
                .replace(", a", "|a")
                .split('|')
                .all(|claim| is_true(claim) == Some(true)),
        )
    }

    /// Checks "nodes 0 and 1: follower in term 2, last index 3, commit index 3".
    fn is_state(&self, line: &str) -> bool {
        let Some((nodes, state)) = line.split_once(": ") else { return line.ends_with(" more lines") };

        let is_true = |node: ProcessId| {
            let mut is_up = false;
            let mut role = Role::Follower;
            let mut numbers_now = [0; 3];
            for (_, record) in self.lines.iter().filter(|(_, record)| record.process() == Some(node)) {
                let [term, last, commit] = &mut numbers_now;
                match record {
                    Record::Booted { .. } => {
                        is_up = true;
                        role = Role::Follower;
                    }
                    Record::Crashed { .. } | Record::Panicked { .. } => is_up = false,
                    Record::Noted { note, .. } => match note {
                        Note::Recovered { term: found, last_index, snapshot, .. } => {
                            *term = *found;
                            *last = *last_index;
                            *commit = snapshot.as_ref().map_or(0, |it| it.index);
                        }
                        Note::Role { role: new, .. } => role = *new,
                        Note::Term { term: new } => *term = *new,
                        Note::Append { index, .. } => *last = *index,
                        Note::Truncate { from } => *last = from - 1,
                        Note::Commit { index } => *commit = *index,
                        // Whether later entries stay depends on their terms, which this does not follow.
                        Note::Installed(facts) => {
                            let stays = numbers(state).get(1) == Some(last) && *last > facts.index;
                            *last = if stays { *last } else { facts.index };
                            *commit = facts.index.max(*commit);
                        }
                        _ => {}
                    },
                    _ => {}
                }
            }
            if !state.contains(" in term ") {
                return !is_up;
            }
            let has_role =
                state.starts_with("leader") == (role == Role::Leader) || state.starts_with("paused");
            is_up && has_role && numbers(state).starts_with(&numbers_now)
        };

        self.processes(nodes).is_some_and(|nodes| nodes.into_iter().all(is_true))
    }

    /// Checks the counts in a line about what keeps failing since a time.
    fn is_obstacle(&self, line: &str, since: u64) -> bool {
        use MessageFacts::*;

        // The time does not say which of its records is the first.
        let is_count = |claimed: u64, counts: &dyn Fn(&Record) -> bool| {
            let from = |at: u64| {
                self.lines.iter().filter(|(stamp, it)| stamp.at.nanos() / 1_000 >= at && counts(it)).count()
            };
            (from(since + 1) as u64..=from(since) as u64).contains(&claimed)
        };
        let messages = |claimed: u64, arrives: bool, link: [u64; 2], is: fn(&MessageFacts) -> bool| {
            is_count(claimed, &|record| match (record, arrives) {
                (Record::Sent { id, facts, .. }, false) | (Record::Delivered { id, facts }, true) => {
                    [id.from.0, id.to.0].map(u64::from) == link && is(facts)
                }
                _ => false,
            })
        };
        let has = |words: &str| line.contains(words);
        let acknowledges = |it: &MessageFacts| matches!(it, AppendEntriesAccepted { .. });

        match numbers(line)[..] {
            _ if has(" has stopped: ") || has(" more lines") => true,
            [] => has("no node leads") || has("too few nodes"),
            [count] => is_count(count, &|it| {
                matches!(it, Record::Noted { note: Note::Role { role: Role::Leader, .. }, .. })
            }),
            [count, from, to] if line.starts_with("none of") => {
                messages(count, false, [from, to], |_| true) && messages(0, true, [from, to], |_| true)
            }
            [from, to, count, ..] if has(" refuses ") => messages(count, false, [from, to], |it| {
                matches!(
                    it,
                    RequestVoteResponse { granted: false, .. } | PreVoteResponse { granted: false, .. }
                )
            }),
            [from, count, to, _] if has(" rejects ") => {
                messages(count, false, [from, to], |it| matches!(it, AppendEntriesRefused { .. }))
                    && messages(0, false, [from, to], acknowledges)
            }
            [to, count, from] if has("requests") => {
                messages(count, true, [from, to], |it| matches!(it, RequestVote { .. } | PreVote { .. }))
            }
            [to, count, from] if has("answers none") => {
                messages(count, true, [from, to], |it| matches!(it, AppendEntries { .. }))
                    && messages(0, false, [to, from], acknowledges)
            }
            [to, count, from, installed] if has("snapshot chunks") || has("snapshots from") => {
                messages(count, true, [from, to], |it| matches!(it, InstallSnapshot { .. }))
                    && messages(installed, false, [to, from], |it| {
                        matches!(it, InstallSnapshotResponse { installed: true, .. })
                    })
            }
            [to, from] if has("only heartbeats") => messages(0, true, [from, to], |it| {
                matches!(it, AppendEntries { entries: 1.., .. } | InstallSnapshot { .. })
            }),
            [leader, term, other, later] if has("still leads") => {
                let is_in = |node: u64, wanted: u64| {
                    let last = self.lines.iter().rev().find_map(|(_, record)| match record {
                        Record::Noted {
                            process,
                            note: Note::Term { term } | Note::Recovered { term, .. },
                        } if u64::from(process.0) == node => Some(*term),
                        _ => None,
                    });
                    last == Some(wanted)
                };
                is_in(leader, term) && is_in(other, later)
            }
            _ => false,
        }
    }
}
