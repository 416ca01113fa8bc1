//! The simulator as a wasm module, for the playground and for `tests/wasm/check.mjs`.
//!
//! The caller writes a question into the buffer of [`question`] and calls one of the other functions. Each
//! returns a number, or the length of a text that starts at [`answer`]. The module has no imports.

mod bug;
mod panic;
mod play;
mod take_over;

use seaworthy_failure::capsule::{Answer, Capsule, Replayed};
use seaworthy_fuzz as fuzz;
use seaworthy_runner::{Limits, Run};
use seaworthy_scenario::Scenario;
use std::sync::{Mutex, MutexGuard, PoisonError};

static QUESTION: Mutex<Vec<u8>> = Mutex::new(Vec::new());
static ANSWER: Mutex<String> = Mutex::new(String::new());

/// Locks a mutex, even if its last holder panicked.
fn locked<T>(place: &Mutex<T>) -> MutexGuard<'_, T> {
    place.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Returns the buffer for the next question, which has `length` bytes.
#[unsafe(no_mangle)]
pub extern "C" fn question(length: usize) -> *mut u8 {
    panic::install_hook();
    let mut question = locked(&QUESTION);
    *question = vec![0; length];
    question.as_mut_ptr()
}

fn question_text() -> String {
    String::from_utf8_lossy(&locked(&QUESTION)).into_owned()
}

/// Returns the start of the last answer.
#[unsafe(no_mangle)]
pub extern "C" fn answer() -> *const u8 {
    locked(&ANSWER).as_ptr()
}

fn put_answer(text: String) -> usize {
    let length = text.len();
    *locked(&ANSWER) = text;
    length
}

/// Runs the scenario of the question. See [`play::play`].
#[unsafe(no_mangle)]
pub extern "C" fn play() -> usize {
    put_answer(play::play(&question_text()))
}

/// Returns what [`play`] would have answered without the panic. Call it on the instance that panicked.
#[unsafe(no_mangle)]
pub extern "C" fn after_panic() -> usize {
    put_answer(play::after_panic(&question_text(), &panic::message()))
}

/// Returns whether the last call ended in a panic. If a call trapped without one, it ran out of memory.
#[unsafe(no_mangle)]
pub extern "C" fn has_panicked() -> bool {
    !panic::message().is_empty()
}

/// Returns the errors in the question. See [`play::wrong`].
#[unsafe(no_mangle)]
pub extern "C" fn wrong() -> usize {
    put_answer(play::wrong(&question_text()))
}

/// Returns whether the scenario of the question, in the form that [`play`] takes, fails with `seed`.
/// See [`play::fails`].
#[unsafe(no_mangle)]
pub extern "C" fn fails(seed: u64) -> bool {
    play::fails(&question_text(), seed)
}

/// Returns every injected bug: `[{"name", "breaks", "what"}]`.
#[unsafe(no_mangle)]
pub extern "C" fn bugs() -> usize {
    put_answer(bug::all())
}

/// Returns the scenario of the question `{"text", "bug"}` with that injected bug, or with none. See
/// [`bug::with_bug`].
#[unsafe(no_mangle)]
pub extern "C" fn set_bug() -> usize {
    put_answer(bug::with_bug(&question_text()))
}

/// Returns the scenario of the question with the step of a click. See [`take_over::take_over`].
#[unsafe(no_mangle)]
pub extern "C" fn take_over() -> usize {
    put_answer(take_over::take_over(&question_text()))
}

/// Runs the scenario that is the question and returns the digest, or 0 if the text is not a scenario.
#[unsafe(no_mangle)]
pub extern "C" fn digest_of_file(seed: u64) -> u64 {
    let Ok(scenario) = Scenario::parse("scenario", &question_text()) else { return 0 };
    Run::unchecked(&scenario).seed(seed).limits(Limits::default()).run().map_or(0, |outcome| outcome.digest)
}

/// Returns whether the failure of the capsule that is the question is reproduced: exactly, or by nearest
/// match if another version wrote the capsule.
#[unsafe(no_mangle)]
pub extern "C" fn reproduces() -> bool {
    let replayed = Capsule::parse(&question_text()).map(|capsule| capsule.replay());
    matches!(replayed, Ok(Ok(Replayed { answer: Answer::Reproduced | Answer::StillFails, .. })))
}

/// Returns the digest of the run that `fuzz` draws from `seed`.
#[unsafe(no_mangle)]
pub extern "C" fn digest_of_seed(seed: u64) -> u64 {
    Run::unchecked(&fuzz::draw(seed))
        .seed(seed)
        .limits(fuzz::LIMITS)
        .run()
        .map_or(0, |outcome| outcome.digest)
}
