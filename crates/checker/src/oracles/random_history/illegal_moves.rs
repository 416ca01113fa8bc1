//! Moves that break a rule of Raft, or nearly do.

use super::settle;
use crate::oracles::testing::{Run, accepted, command, grant, heartbeat, request_vote};
use proptest::prelude::*;
use proptest::sample::select;
use seaworthy_record::record::{Effect, Hash64, Members, MessageFacts, Note, ReadKind, Reply, Role};
use sim_core::ProcessId;

#[derive(Clone, Copy, Debug)]
pub(super) enum IllegalMove {
    Lead,
    LeadOfOld,
    Vote,
    Grant,
    Ask,
    Truncate,
    Append,
    Commit,
    Apply,
    WriteHard,
    WriteSomeOfTheLog,
    FlushYoungest,
    Recover,
    Beat,
    Accept,
    Refuse,
    TermBack,
    Panic,
    Snapshot,
    State,
    Install,
    Compact,
    Change,
    Members,
    Serve,
    Do,
    Tell,
    Lose,
}

pub(super) fn rogues() -> impl Strategy<Value = IllegalMove> {
    select(vec![
        // Moves that matter only after a commit are more frequent.
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Truncate,
        IllegalMove::Truncate,
        IllegalMove::LeadOfOld,
        IllegalMove::Vote,
        IllegalMove::Grant,
        IllegalMove::Ask,
        IllegalMove::Truncate,
        IllegalMove::Append,
        IllegalMove::Commit,
        IllegalMove::Apply,
        IllegalMove::WriteHard,
        IllegalMove::WriteSomeOfTheLog,
        IllegalMove::FlushYoungest,
        IllegalMove::Recover,
        IllegalMove::Beat,
        IllegalMove::Accept,
        IllegalMove::Refuse,
        IllegalMove::TermBack,
        IllegalMove::Panic,
        IllegalMove::Snapshot,
        IllegalMove::Snapshot,
        IllegalMove::State,
        IllegalMove::Install,
        IllegalMove::Compact,
        IllegalMove::Compact,
        IllegalMove::Compact,
        IllegalMove::Change,
        IllegalMove::Change,
        IllegalMove::Members,
        IllegalMove::Serve,
        IllegalMove::Serve,
        IllegalMove::Serve,
        IllegalMove::Do,
        IllegalMove::Do,
        IllegalMove::Do,
        IllegalMove::Tell,
        IllegalMove::Lose,
        IllegalMove::Lose,
        IllegalMove::Lose,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Lead,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Commit,
        IllegalMove::Truncate,
        IllegalMove::Truncate,
        IllegalMove::Truncate,
        IllegalMove::Truncate,
        IllegalMove::Do,
        IllegalMove::Do,
        IllegalMove::Do,
        IllegalMove::Serve,
        IllegalMove::Serve,
        IllegalMove::WriteHard,
        IllegalMove::WriteHard,
    ])
}

/// Chooses the node that makes the move: often one for which the move matters, otherwise the drawn one.
fn culprit(run: &Run, kind: IllegalMove, a: u16, y: u64) -> u16 {
    let matters = |node: &u16| match kind {
        IllegalMove::Truncate | IllegalMove::Append if y.is_multiple_of(2) => run.node(*node).leads(),
        IllegalMove::Truncate
        | IllegalMove::Append
        | IllegalMove::Commit
        | IllegalMove::Serve
        | IllegalMove::Lose => run.node(*node).commit > 0,
        IllegalMove::Snapshot | IllegalMove::State | IllegalMove::Compact => {
            run.node(*node).snapshot.is_some()
        }
        IllegalMove::Do => run.node(*node).applied < run.node(*node).commit,
        IllegalMove::Change | IllegalMove::Members => run.node(*node).leads(),
        IllegalMove::Lead => {
            run.mirror.nodes.iter().any(|other| other.commit > run.node(*node).log.last_index())
        }
        _ => false,
    };
    (a..run.nodes()).chain(0..a).find(matters).unwrap_or(a)
}

/// Makes a node do something that it must not do, or that is close to it.
pub(super) fn go(run: Run, kind: IllegalMove, a: u16, b: u16, x: u64, y: u64) -> Run {
    let a = culprit(&run, kind, a, y);
    let node = run.node(a).clone();
    let last = node.log.last_index();
    let term = node.term;
    let off = |base: u64| (base + x).saturating_sub(1);

    match kind {
        IllegalMove::Lead => run.role(a, Role::Leader, term + x / 2),
        IllegalMove::LeadOfOld => run.role(a, Role::Leader, term.saturating_sub(x)),
        IllegalMove::Vote => run.vote(a, term + x / 3, b),
        IllegalMove::Grant => run.send(a, b, grant(term.saturating_sub(x / 2))),
        IllegalMove::Ask => run.send(a, b, request_vote(term, off(last), 0)),
        IllegalMove::Truncate if y.is_multiple_of(2) => run.truncate(a, (last + 1).saturating_sub(x)),
        IllegalMove::Truncate => run.truncate(a, node.commit + 1 - x / 2 * node.commit.min(1)),
        IllegalMove::Append => {
            run.append_at(a, (last + 2).saturating_sub(x), off(term), &format!("rogue {y}"))
        }
        IllegalMove::Commit => run.commit(a, off(node.commit)),
        IllegalMove::Apply => {
            let index = node.applied + 1 + x / 3;
            let cell = node.log.get(index).copied();
            let (term, name) =
                cell.map_or_else(|| (term, command("rogue")), |cell| (cell.term, cell.command));
            let name = if y == 0 { command("rogue") } else { name };
            let state = match cell {
                Some(cell) if y > 1 => cell.prefix,
                _ => Hash64(y),
            };
            run.note(
                a,
                Note::Apply {
                    index,
                    term: term + u64::from(y == 3 && x == 2),
                    command: name,
                    state,
                    effect: Effect::Carried,
                },
            )
        }

        IllegalMove::WriteHard => {
            let vote = [None, Some(ProcessId(b)), node.durable.vote, node.durable.vote];
            let hard = (off(node.durable.term), vote[usize::try_from(y).unwrap()]);
            settle(run.persist(a, Some(hard), None), a)
        }
        IllegalMove::WriteSomeOfTheLog => {
            settle(run.persist(a, None, Some(((last + 1).saturating_sub(x), y))), a).crash(a).boot(a)
        }
        IllegalMove::FlushYoungest if run.pending(a) > 0 => run.durable_youngest(a),
        IllegalMove::FlushYoungest => run,
        IllegalMove::Recover => {
            let durable = &node.durable.log;
            let last = durable.last_index().saturating_sub(x / 2);
            let hash = match durable.prefix_at(last) {
                Some(prefix) if y > 0 => prefix,
                _ => Hash64(y),
            };
            run.crash(a).boot_with(a, last, hash)
        }

        IllegalMove::Beat => run.send(a, b, heartbeat(term.saturating_sub(y / 2), off(node.commit))),
        IllegalMove::Accept => {
            run.send(a, b, accepted(node.durable.term, off(node.durable.log.last_index())))
        }
        IllegalMove::Refuse => {
            let term = off(node.durable.term);
            let prev_index = last + 1;
            let conflict_index = last;
            let facts =
                MessageFacts::AppendEntriesRefused { term, prev_index, conflict_index, conflict_term: None };
            run.send(a, b, facts)
        }

        IllegalMove::Snapshot => {
            let run = if y == 0 { run } else { run.snapshot(a) };
            let mut facts = run.node(a).snapshot.as_deref().cloned().unwrap_or_default();
            match x {
                0 => facts.index += 1,
                1 => facts.term += 1,
                2 if y == 2 => facts.joint_entry = Some(Hash64(y)),
                2 => facts.log = Hash64(y),
                _ => facts.members = Members::voters(1 + u16::try_from(y).unwrap()),
            }
            if y > 1 { run.takes(a, facts) } else { run.installs(b, facts) }
        }
        IllegalMove::State => {
            let mut facts = node.snapshot.as_deref().cloned().unwrap_or_default();
            facts.state = Hash64(x);
            if y > 1 { run.takes(a, facts) } else { run.installs(b, facts) }
        }
        IllegalMove::Install => {
            let facts = run.node(b).snapshot.as_deref().cloned();
            match facts {
                Some(facts) => run.install(a, facts),
                None => run,
            }
        }
        IllegalMove::Compact => {
            let covered = node.snapshot.as_ref().map_or(0, |facts| facts.index);
            run.compacts(a, off(covered)).save_compaction(a, off(covered))
        }

        IllegalMove::Change => {
            let others = Members::voters(1 + u16::try_from(y).unwrap());
            let others =
                if x == 0 { Members { outgoing: node.members.voters.clone(), ..others } } else { others };
            run.configure_note(a, others)
        }
        IllegalMove::Members => {
            let members = Box::new(if y == 0 { Members::voters(2) } else { (*run.node(b).members).clone() });
            let index = off(node.members_index);
            run.note(a, Note::Members { index: if x == 0 { 0 } else { index }, members })
        }

        IllegalMove::Serve => {
            let read = y;
            let index = node.commit.saturating_sub(x);
            run.note(a, Note::ReadAsked { read, kind: ReadKind::ReadIndex })
                .note(a, Note::ReadReady { read, index })
        }
        IllegalMove::Do => match node.log.get(node.applied + 1) {
            Some(_) => {
                let effects = [Effect::Done, Effect::Repeated, Effect::Done, Effect::Ignored];
                run.apply_doing(a, [effects[usize::try_from(x).unwrap()]])
            }
            None => run,
        },
        IllegalMove::Tell => {
            let index = off(if y == 0 { node.commit } else { node.durable.log.last_index() });
            let term = term.saturating_sub(y / 3);
            let facts = match y {
                0 => MessageFacts::InstallSnapshot { term, index, offset: 0, bytes: 1, done: true },
                1 => MessageFacts::InstallSnapshotResponse { term, index, received: 1, installed: x > 0 },
                2 => MessageFacts::TimeoutNow { term },
                _ => MessageFacts::ReadIndexResponse { term, read: 1, index: Some(index) },
            };
            let reply = MessageFacts::ClientReply { number: 1, reply: Reply::Done(off(node.applied)) };
            run.send(a, b, facts).send(a, b, reply)
        }
        IllegalMove::Lose => {
            let first = node.commit.max(1);
            let run = settle(run.persist(a, None, Some((first, 0))), a);
            run.crash(a).boot(a)
        }
        IllegalMove::TermBack => run.term(a, term.saturating_sub(x)),
        IllegalMove::Panic => run.panic(a),
    }
}
