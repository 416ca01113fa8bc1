//! The goroutines or threads of a node: those with equal stacks in one group, and those that hold or want a
//! lock first.

use crate::program::{frame_in_words, is_go, many_threads, stack, stalls};
use crate::records::Records;
use seaworthy_record::record::{Frame, ProgramNote, Thread};
use seaworthy_record::text::escaped;
use seaworthy_record::violation::Violation;
use sim_core::ProcessId;
use sim_core::order::sort_by_key;

/// The most groups of a node that wait in one way, and the most frames of a group, unless all are asked for.
const GROUPS_MAX: usize = 6;
const FRAMES_MAX: usize = 4;

/// What a goroutine waits for. The most suspicious comes first.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
enum Wait {
    Lock,
    /// The receiver on a channel.
    Send,
    /// The end of its stall.
    Stall,
    Other,
    /// Work, or a timer.
    Idle,
}

struct Group<'a> {
    wait: Wait,
    thread: &'a Thread,
    count: u64,
}

impl Group<'_> {
    /// Returns what the goroutines do, after their number.
    fn predicate(&self) -> String {
        let [is, waits] = if self.count == 1 { ["is", "waits"] } else { ["are", "wait"] };
        match (self.wait, self.thread.waits_in.as_str()) {
            (Wait::Stall, _) => format!("{is} stalled"),
            (Wait::Lock, _) => format!("{waits} for a lock"),
            (_, "") => format!("{is} running"),
            (_, "send") => format!("{waits} to send on a channel"),
            (_, "receive") => format!("{waits} to receive from a channel"),
            (_, call) => format!("{waits} in `{call}`"),
        }
    }

    fn place(&self) -> String {
        let at = self.thread.frames.first().map(|frame| format!(" at {}", frame_in_words(frame)));
        at.unwrap_or_default() + self.held()
    }

    const fn held(&self) -> &'static str {
        if self.thread.holds_lock { ", with a lock held" } else { "" }
    }
}

/// The goroutines of one node.
pub(crate) struct Goroutines<'a> {
    pub(crate) node: ProcessId,
    groups: Vec<Group<'a>>,
    /// The threads without a frame in the program's own code, such as the idle workers of a runtime.
    others: Vec<Group<'a>>,
}

impl<'a> Goroutines<'a> {
    /// Groups the goroutines that a node has after a record of a run.
    fn new(run: Records<'_>, record: u64, node: ProcessId, threads: &'a [Thread]) -> Self {
        let mut stalled = stalls::all(run.up_to(record));
        stalled.retain(|stall| stall.node == node && stall.end.is_none());

        let mut groups: Vec<Group<'a>> = Vec::new();
        for thread in threads {
            // On its stack, a goroutine that is stalled before `Lock` looks like one that waits for the lock.
            let is_there = |frames: &[Frame]| thread.frames.starts_with(frames);
            let stall =
                stalled.iter().position(|it| is_there(&it.stall.site.frames)).map(|at| stalled.remove(at));
            let wait = match thread.waits_in.as_str() {
                _ if stall.is_some() => Wait::Stall,
                "Lock" | "RLock" => Wait::Lock,
                "send" => Wait::Send,
                "select" | "Sleep" => Wait::Idle,
                _ => Wait::Other,
            };

            match groups.iter_mut().find(|group| group.wait == wait && group.thread == thread) {
                Some(group) => group.count += 1,
                None => groups.push(Group { wait, thread, count: 1 }),
            }
        }

        sort_by_key(&mut groups, |group| (!group.thread.holds_lock, group.wait));
        let (others, groups) = groups.into_iter().partition(|group| group.thread.frames.is_empty());
        Self { node, groups, others }
    }

    /// Returns the goroutines of each node that a failed run shows first after its violation.
    pub(crate) fn at_failure(run: Records<'a>, violation: &Violation) -> Vec<Self> {
        let of_node = |(stamp, record): &'a (sim_core::Stamp, _)| match ProgramNote::of(record)? {
            (node, ProgramNote::Threads(threads)) => Some(Self::new(run, stamp.number, node, threads)),
            _ => None,
        };

        // A run that goes on after its violation shows them again at its end.
        let later = || run.lines.iter().filter(|(stamp, _)| stamp.number > violation.record);
        let first = later().find(|line| of_node(line).is_some()).map(|(stamp, _)| stamp.at);
        later().filter(|(stamp, _)| Some(stamp.at) == first).filter_map(of_node).collect()
    }

    /// Returns a sentence about the goroutines that wait for a lock, and one about those that wait to send,
    /// which may hold it.
    pub(crate) fn blocked(&self) -> Vec<String> {
        let sentence = |groups: &[Group<'_>]| {
            let largest = groups
                .iter()
                .rev()
                .max_by_key(|group| group.count)
                .filter(|group| group.wait <= Wait::Send)?;

            let all = Group { count: count(groups), ..*largest };
            let part = largest.count;
            let part = if part < all.count { format!(", {part} of them") } else { String::new() };
            let what = all.predicate();
            Some(escaped(&format!(
                "node {}: {} {what}{part}{}",
                self.node,
                many_threads(all.count, Some(all.thread)),
                all.place()
            )))
        };

        self.by_wait().filter_map(sentence).collect()
    }

    /// Returns whether they are threads, of which a server has few.
    pub(crate) fn are_threads(&self) -> bool {
        self.groups.first().is_some_and(|group| !is_go(&group.thread.frames))
    }

    fn by_wait(&self) -> impl Iterator<Item = &[Group<'a>]> {
        self.groups.chunk_by(|one, next| one.wait == next.wait)
    }

    /// Returns a heading and the groups. Unless `is_full`, stacks are cut, and idle goroutines have one line.
    pub(crate) fn lines(&self, is_full: bool) -> Vec<String> {
        let first = self.others.iter().chain(&self.groups).next().map(|group| group.thread);
        let all = many_threads(count(&self.groups) + count(&self.others), first);
        let mut lines = vec![format!("Node {} has {all}:", self.node)];
        for groups in self.by_wait() {
            let (shown, rest) =
                groups.split_at(groups.len().min(if is_full { usize::MAX } else { GROUPS_MAX }));
            for group in shown {
                let head = format!("  {} {}", group.count, group.predicate());
                if group.thread.frames.len() < 2 || (group.wait == Wait::Idle && !is_full) {
                    lines.push(escaped(&(head + &group.place())));
                } else {
                    lines.push(escaped(&(head + group.held() + ":")));
                    lines.extend(stack(
                        &group.thread.frames,
                        if is_full { usize::MAX } else { FRAMES_MAX },
                        4,
                    ));
                }
            }

            lines.extend(
                (!rest.is_empty()).then(|| format!("  and {} more like these, elsewhere", count(rest))),
            );
        }

        for group in &self.others {
            let predicate = escaped(&group.predicate());
            lines.push(format!(
                "  {} {predicate}, with no known frame in the program's own code",
                group.count
            ));
        }
        lines
    }
}

fn count(groups: &[Group<'_>]) -> u64 {
    groups.iter().map(|group| group.count).sum()
}

impl Records<'_> {
    /// Lists the goroutines that a node has after a record: those with equal stacks together, and those that
    /// hold a lock or wait for one first.
    #[must_use]
    pub fn goroutines(self, record: u64, node: ProcessId, threads: &[Thread]) -> Vec<String> {
        Goroutines::new(self, record, node, threads).lines(true)
    }
}
