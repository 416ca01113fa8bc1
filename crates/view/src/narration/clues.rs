//! The facts about opaque servers that most likely lead to the cause of a violation: a lost file that a node
//! has wanted, the node that answered a call, and an answer from a node that was cut off. They are no proof.

use crate::program::crashes::Losses;
use crate::reader::redirects;
use crate::records::Records;
use crate::words::Words;
use seaworthy_record::record::Record;
use seaworthy_record::text::time;
use seaworthy_record::violation::Violation;
use sim_core::{ProcessId, Stamp};

/// A few sentences, and the records of the faults that they are about.
pub(super) struct Clue {
    pub(super) text: String,
    pub(super) records: Vec<u64>,
}

pub(super) fn all(run: Records<'_>, violation: &Violation) -> Vec<Clue> {
    let words = run.words(false, false);
    let responses = run.redirected_calls(violation);
    let clue = |line: String| Clue { text: format!("The {line}."), records: Vec::new() };
    let mut clues = Vec::from_iter(redirects(violation, &responses).into_iter().map(clue));
    clues.extend(answer_without_majority(run, violation, &words));
    clues.extend(lost_file(run, violation));
    clues
}

fn lost_file(run: Records<'_>, violation: &Violation) -> Option<Clue> {
    let losses = Losses::before(violation, run.lines);
    let mut text = losses.paragraph()?;
    let restarts = losses.blamed_restarts().into_iter();
    let mut records =
        Vec::from_iter(restarts.flat_map(|(node, restart)| crash_and_restart(run, node, restart)));

    if let Some((restart, sentence)) = losses.blamed_tear() {
        text += &format!(" {sentence}");
        records.push(restart);
    }
    Some(Clue { text, records })
}

/// Returns the records of a crash and of the restart after it.
fn crash_and_restart(run: Records<'_>, node: ProcessId, restart: Stamp) -> Vec<u64> {
    let own = run.up_to(restart.number).iter().rev().filter(|(_, record)| {
        matches!(record, Record::Crashed { .. } | Record::Booted { .. }) && record.process() == Some(node)
    });
    own.take(2).map(|(stamp, _)| stamp.number).collect()
}

/// Says that the call which fits nowhere was served by a node without a link to a majority, if it was.
fn answer_without_majority(run: Records<'_>, violation: &Violation, words: &Words) -> Option<Clue> {
    let end = run.misfit(violation)?;
    let call = words.exchanges.at(end)?;
    let node = call.response?.node;

    let mut cluster = run.cluster();
    let mut cut: Option<Stamp> = None;
    for (stamp, record) in run.up_to(end) {
        cluster.apply(record);
        if let Record::Injected { .. } = record {
            cut = if cluster.cut_off_from(node).is_some() { cut.or(Some(*stamp)) } else { None };
        }
    }
    let cut = cut.filter(|cut| cut.number < call.begin.number)?;
    let apart = cluster.cut_off_from(node)?;

    let mut text = format!(
        "The call {} {}, although node {node} has been cut off from {} since {}.",
        call.operation(),
        call.result(),
        words.names(&apart),
        time(cut.at.nanos())
    );
    let (own, rivals): (Vec<ProcessId>, Vec<_>) = cluster.claimants().into_iter().partition(|it| *it == node);
    if !own.is_empty() {
        let also =
            if rivals.is_empty() { String::new() } else { format!(", and so did {}", words.names(&rivals)) };
        text += &format!(" When it was last asked, it claimed to be the leader{also}.");
    }
    Some(Clue { text, records: vec![cut.number] })
}
