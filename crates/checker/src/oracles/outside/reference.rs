//! A slow, obvious version of stream consistency for a log: each rule over all pairs of a whole history.

use seaworthy_record::record::{Answer, Bytes, ClientNote, Record, Request};
use sim_core::Stamp;

/// A request with the indexes of its beginning and its end.
type Exchange<'a> = (usize, &'a Request, usize, &'a Answer);

/// Returns the number of the first record with which the history is not consistent. Values must be unique.
pub(super) fn first_breach(history: &[(Stamp, Record)]) -> Option<u64> {
    (0..history.len()).find(|last| !holds(&history[..=*last])).map(|last| history[last].0.number)
}

fn holds(history: &[(Stamp, Record)]) -> bool {
    let notes = Vec::from_iter(history.iter().filter_map(|(_, record)| ClientNote::of(record)));
    let mut written: Vec<&Bytes> = Vec::new();
    let mut exchanges: Vec<Exchange<'_>> = Vec::new();
    let mut seen: Vec<(usize, u64, Option<&Bytes>)> = Vec::new();
    let mut steps: Vec<(u64, u64)> = Vec::new();

    for (index, (process, note)) in notes.iter().enumerate() {
        let earlier = notes[..index].iter().enumerate().rev().filter(|(_, (other, _))| other == process);
        let mut earlier = earlier.map(|(index, (_, note))| (index, *note));
        match note {
            ClientNote::Request(Request::Append(value)) => written.push(value),
            ClientNote::Answer(answer) => exchanges.extend(earlier.find_map(|(begin, note)| match note {
                ClientNote::Request(request) => Some((begin, request, index, answer)),
                _ => None,
            })),

            ClientNote::Watched(entry) => {
                seen.push((index, entry.position, entry.value.as_ref()));
                let before = earlier.find_map(|(_, note)| match note {
                    ClientNote::Watched(entry) => Some(Some(entry.position)),
                    ClientNote::WatchBegins { from, .. } => Some(from.map(|from| from - 1)),
                    _ => None,
                });
                steps.extend(before.flatten().map(|before| (before, entry.position)));
            }
            _ => {}
        }
    }
    for (_, request, end, answer) in &exchanges {
        match (request, answer) {
            (Request::Append(value), Answer::Appended(position)) => seen.push((*end, *position, Some(value))),
            (Request::Append(value), Answer::Refused) => written.retain(|other| other != &value),
            (_, Answer::Entries(all)) => {
                seen.extend(all.iter().map(|it| (*end, it.position, it.value.as_ref())))
            }
            _ => {}
        }
    }

    let is_written = seen.iter().all(|(_, _, value)| value.is_some_and(|value| written.contains(&value)));
    let is_unique = seen.iter().all(|one| seen.iter().all(|other| (one.1 == other.1) == (one.2 == other.2)));
    let is_next = |(from, to): &(u64, u64)| from < to && !seen.iter().any(|(_, at, _)| from < at && at < to);
    let is_right = |(begin, request, _, answer): &Exchange<'_>| match (request, answer) {
        (_, Answer::Appended(position)) => !exchanges.iter().any(|(.., ended, other)| {
            ended < begin && matches!(other, Answer::Appended(at) if at >= position)
        }),
        (Request::ReadLog { from, is_complete }, Answer::Entries(all)) => {
            let mut due = seen.iter().filter(|(since, at, _)| {
                let is_passed = all.iter().any(|entry| entry.position > *at);
                at >= from && since < begin && (is_passed || *is_complete)
            });
            all.is_sorted_by(|one, next| one.position < next.position)
                && due.all(|(_, at, _)| all.iter().any(|entry| entry.position == *at))
        }
        (Request::ReadEntry(position), Answer::Entries(all)) => {
            let is_known = seen.iter().any(|(since, at, _)| at == position && since < begin);
            all.len() == 1 || (all.is_empty() && !is_known)
        }
        _ => true,
    };

    is_written && is_unique && steps.iter().all(is_next) && exchanges.iter().all(is_right)
}
