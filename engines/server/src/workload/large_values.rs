//! Large values, which only the client's program and the server see in full.
//!
//! Records have a short form that names the size: `3.7;x65536;` stands for that text, filled up to 65,536
//! bytes with letters that depend on it. A value that comes back with other letters has no short form. It is
//! then one that no client has written, which the oracles report.

use super::turn::{Draw, Turn};
use crate::task::{Job, Served};
use seaworthy_record::record::{Action, Bytes, Call};
use sim_core::{Digest, RandomStream};

/// The fewest bytes in a large value. Its short form is shorter.
pub(crate) const SIZE_MIN: u64 = 64;

/// The most bytes in a large value.
const SIZE_MAX: usize = 1 << 20;

/// The most bytes in all large values of a run. A read of them all must fit a line of the client protocol.
const TOTAL_MAX: u64 = 3 << 20;

/// One of this many writes has a large value, if the workload has such values.
const LARGE_ONE_IN: u64 = 4;

/// Draws whether the value of a call is large, and replaces it with its short form if so. A third of those
/// have the largest size. `total` counts the bytes in the large values of the run.
pub(crate) fn draw(call: &mut Call, turn: &Turn<'_>, total: &mut u64) {
    let (Action::Put(value) | Action::Cas(_, value)) = &mut call.action else { return };
    let most = u64::from(turn.workload.server.value_size);
    if most < SIZE_MIN || !turn.one_in(Draw::IsLarge, LARGE_ONE_IN) {
        return;
    }

    let size = turn.below(Draw::Size, most * 3 / 2).clamp(SIZE_MIN, most);
    if *total + size <= TOTAL_MAX {
        *total += size;
        *value = short_form(value, size);
    }
}

/// Returns the short form of a large value that begins with a value of the workload.
fn short_form(value: &Bytes, size: u64) -> Bytes {
    Bytes(format!("{value}x{size};").into_bytes().into())
}

/// Returns the short form with which a value begins, and the size that it names.
fn head(value: &[u8]) -> Option<(&[u8], usize)> {
    let mut parts = value.split_inclusive(|byte| *byte == b';');
    let [first, second] = [parts.next()?, parts.next()?];
    let size = str::from_utf8(second.strip_prefix(b"x")?.strip_suffix(b";")?).ok()?.parse().ok()?;

    let length = first.len() + second.len();
    (length < size && size <= SIZE_MAX).then(|| (&value[..length], size))
}

fn hash(bytes: &[u8]) -> u64 {
    let mut digest = Digest::new();
    digest.bytes(bytes);
    digest.value()
}

fn filled(head: &[u8], size: usize) -> Vec<u8> {
    let mut stream = RandomStream::new(hash(head), "large value", 0);
    let mut value = head.to_vec();
    while value.len() < size {
        value.extend(stream.below(u64::MAX).to_le_bytes().map(|byte| b'a' + byte % 26));
    }
    value.truncate(size);
    value
}

fn expand(value: &mut Bytes) {
    if let Some((head, size)) = head(&value.0).filter(|(head, _)| head.len() == value.0.len()) {
        *value = Bytes(filled(head, size).into());
    }
}

/// Replaces a value that the server has returned with its short form, if it is large.
pub(crate) fn shorten(value: &mut Bytes) {
    let Some((head, size)) = head(&value.0) else { return };
    let mut short = head.to_vec();
    if *value.0 != filled(head, size) {
        short.extend(format!(" damaged: {} bytes, hash {:x}", value.0.len(), hash(&value.0)).bytes());
    }
    *value = Bytes(short.into());
}

/// Replaces the short forms in a job with their values.
pub(crate) fn expand_job(job: &mut Job) {
    job.values_mut().into_iter().for_each(expand);
}

/// Replaces the large values in a result with their short forms.
pub(crate) fn shorten_result(served: &mut Served) {
    let of_pairs = served.pairs.iter_mut().map(|(_, value)| value);
    served.values.iter_mut().flatten().chain(of_pairs).for_each(shorten);
}

#[cfg(test)]
mod tests {
    use super::*;

    fn bytes(text: &str) -> Bytes {
        Bytes(text.as_bytes().into())
    }

    fn changed(mut value: Bytes, change: fn(&mut Bytes)) -> Bytes {
        change(&mut value);
        value
    }

    #[test]
    fn only_an_intact_value_has_its_short_form() {
        let short = short_form(&bytes("3.7;"), 1_000);
        let large = changed(short.clone(), expand);
        assert_eq!(large.0.len(), 1_000);
        assert_eq!(changed(large.clone(), shorten), short);

        let mut flipped = large.clone();
        flipped.0[999] ^= 1;
        for damaged in [flipped, Bytes(large.0[..512].into()), short.clone()] {
            assert!(changed(damaged, shorten).to_string().starts_with("3.7;x1000; damaged: "));
        }
    }

    #[test]
    fn other_values_stay_as_they_are() {
        for text in ["3.7;", "probe.1;", "a;x;", "a;x3;", "a;x99999999999;", "a;y100;", ""] {
            assert_eq!(changed(bytes(text), expand), bytes(text));
            assert_eq!(changed(bytes(text), shorten), bytes(text));
        }
    }
}
