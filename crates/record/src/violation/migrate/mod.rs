//! Reads the violations and signatures that earlier versions have stored in capsules, traces, results and
//! `[[accept]]` entries.
//!
//! A signature takes today's form when it is read. One that lacks a detail of today's cannot, so it
//! [stands for](stands_for) each signature with that detail. A violation without facts cannot get any, so it
//! is asked for its rule by its text.
//!
//! | case | file in `tests/promises/stored` |
//! |---|---|
//! | a violation without facts, and a signature that quotes its sentence | `capsules/injected_bugs_v14/` |
//! | the same with a step | `capsules/waived_v14.json` |
//! | the calls of a history in the text | `capsules/injected_bugs_v14/linearizability.json` |
//! | a death without its kind | `traces/every_record_v7.ndjson` |
//! | a predicate with an old key | `capsules/old_keys_v56.json` |
//! | each case of `signatures.rs` | an entry in `projects/old_signatures` or `projects/old_words` |
//!
//! `../tests/rules.ndjson` has an old text for each row of the table in `texts.rs`.

mod keys;
mod signatures;
mod texts;

pub(super) use keys::with_current_keys;
pub(super) use signatures::{current_signature, in_current_words, is_old_value, refines, stands_for};
pub(super) use texts::{calls, death_kind, kind_of_violation, signature_of_text, split_step, with_subject};
