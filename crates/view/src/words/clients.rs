//! What the clients of an opaque server do and see.

use crate::program::clipped;
use seaworthy_record::record::wording::change;
use seaworthy_record::record::{ClientNote, Stream};
use seaworthy_record::text::quoted;

/// Describes a note, as what its client does.
pub(super) fn in_words(note: &ClientNote, ascii: bool) -> String {
    let text = |text: &str| quoted(&clipped(text), ascii);
    match note {
        ClientNote::Asks(node) => format!("asks node {node}"),
        ClientNote::Error(error) => format!("gets the error {}", text(error)),
        ClientNote::Request(request) => format!("starts a request: {}", request.describe(ascii)),
        ClientNote::Answer(answer) => format!("ends its request: it {}", answer.describe()),
        ClientNote::AssertionFailed { name, .. } => format!("fails the assertion {}", text(name)),

        ClientNote::SelectsWatch(number) => format!("turns to its watch {number}"),
        ClientNote::WatchReaches(position) => {
            format!("learns that its watch has all changes up to {position}")
        }
        ClientNote::WatchBegins { stream, from, .. } => {
            let from = from.map(|from| format!(" from {} {from}", stream.unit())).unwrap_or_default();
            format!("watches the {}{from}", if *stream == Stream::Keys { "keys" } else { "log" })
        }
        ClientNote::Watched(entry) => {
            let stream = if entry.key.0.is_empty() { Stream::Log } else { Stream::Keys };
            let change = change(&entry.key, entry.value.as_ref(), ascii);
            format!("sees {} {} in its watch: {change}", stream.unit(), entry.position)
        }
        ClientNote::WatchEnds(None) => "ends its watch".to_string(),
        ClientNote::WatchEnds(Some(error)) => format!("loses its watch: {}", text(error)),
    }
}
