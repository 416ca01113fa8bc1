//! Catching panics of a process, with their message and location.
//!
//! If panics abort (as on wasm without unwinding), they cannot be caught and end the program. The previous
//! panic hook still runs then.

mod death;
mod location;

pub use death::DeathKind;

use std::any::Any;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe, PanicHookInfo};
use std::sync::Once;
use std::thread;

/// The message and the location of a panic.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PanicReport {
    /// The panic message.
    pub message: String,
    /// The location, as `file:line:column`.
    pub place: String,
    /// How the process died. `None` if only the message is known, as in older traces.
    #[cfg_attr(feature = "serde", serde(default, skip_serializing_if = "Option::is_none"))]
    pub kind: Option<DeathKind>,
}

thread_local! {
    /// Whether this thread is inside [`catch_panic`]. If so, the panic hook stores the location instead of
    /// printing the panic.
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    /// The location of the panic that the innermost [`catch_panic`] is about to catch.
    static PLACE: Cell<Option<String>> = const { Cell::new(None) };
    /// The first panic since the innermost [`catch_first`] began.
    static FIRST: Cell<Option<PanicReport>> = const { Cell::new(None) };
    /// The last panic outside [`catch_panic`].
    static UNCAUGHT: Cell<Option<PanicReport>> = const { Cell::new(None) };
    /// Whether such a panic is not printed either.
    static MUTED: Cell<bool> = const { Cell::new(false) };
}

static HOOK: Once = Once::new();

const UNKNOWN_LOCATION: &str = "unknown location";

/// Runs `body` and returns its result, or a report if it panics. The panic is not printed.
///
/// Calls can be nested, and made by a `Drop` while the thread unwinds.
///
/// After a panic, whatever `body` was modifying may be inconsistent and must not be used.
///
/// For a failure without a location in Rust, pass your own [`PanicReport`] to [`std::panic::resume_unwind`].
///
/// # Errors
///
/// If `body` panics.
pub fn catch_panic<R>(body: impl FnOnce() -> R) -> Result<R, PanicReport> {
    install_hook();

    // An outer `catch_panic` has a location here if its panic is unwinding.
    let outer_place = PLACE.take();
    let was_catching = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    CATCHING.set(was_catching);
    let place = PLACE.replace(outer_place);

    result.map_err(|payload| report_of(payload.as_ref(), place))
}

/// Does the same as [`catch_panic`], for a `body` that catches a panic itself and then panics in other words,
/// as an async runtime does. Returns the report of the first panic.
///
/// # Errors
///
/// If `body` ends with a panic.
pub fn catch_first<R>(body: impl FnOnce() -> R) -> Result<R, PanicReport> {
    let outer = FIRST.take();
    let result = catch_panic(body);
    let first = FIRST.replace(outer);
    result.map_err(|last| first.unwrap_or(last))
}

/// Takes the last panic of this thread that happened outside [`catch_panic`].
///
/// Panics are recorded from the program's first call of this function or of [`catch_panic`] on. Call it
/// before the code of interest too, which also discards an older panic. [`std::panic::resume_unwind`] records
/// nothing.
pub fn take_last_panic() -> Option<PanicReport> {
    install_hook();
    UNCAUGHT.try_with(Cell::take).ok().flatten()
}

/// Sets whether the panics of this thread are kept from being printed. Returns the earlier setting.
pub fn mute_panics(is_muted: bool) -> bool {
    install_hook();
    MUTED.replace(is_muted)
}

/// Installs our panic hook, once.
#[inline]
fn install_hook() {
    HOOK.call_once(|| {
        // A thread must not change the hook while it unwinds.
        if cfg!(panic = "unwind") && thread::panicking() {
            thread::scope(|scope| drop(scope.spawn(wrap_hook)));
        } else {
            wrap_hook();
        }
    });
}

/// Puts our panic hook in front of the current one.
fn wrap_hook() {
    let previous = panic::take_hook();
    let hook = move |info: &PanicHookInfo<'_>| {
        let place = info.location().map(|place| location::portable(&place.to_string()));

        if CATCHING.get() && cfg!(panic = "unwind") {
            // The variable may be gone if the thread is ending.
            let _ = FIRST.try_with(|first| {
                first.set(first.take().or_else(|| Some(report_of(info.payload(), place.clone()))));
            });
            return PLACE.set(place);
        }

        // The variable may be gone if the thread is ending.
        let report = report_of(info.payload(), place);
        let _ = UNCAUGHT.try_with(|last| last.set(Some(report)));
        if !MUTED.get() || cfg!(panic = "abort") {
            previous(info);
        }
    };

    panic::set_hook(Box::new(hook));
}

/// Returns the report that a panic brings, or else makes one.
fn report_of(payload: &(dyn Any + Send), place: Option<String>) -> PanicReport {
    if let Some(report) = payload.downcast_ref::<PanicReport>() {
        return report.clone();
    }

    let place = place.unwrap_or_else(|| UNKNOWN_LOCATION.to_string());
    PanicReport { message: message_of(payload), place, kind: Some(DeathKind::Panic) }
}

fn message_of(payload: &(dyn Any + Send)) -> String {
    if let Some(text) = payload.downcast_ref::<&str>() {
        (*text).to_string()
    } else if let Some(text) = payload.downcast_ref::<String>() {
        text.clone()
    } else {
        "panic without a message".to_string()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_panic_is_caught_with_its_message_and_location() {
        let report = catch_panic(|| panic!("no quorum of {}", 3)).unwrap_err();
        assert_eq!(report.message, "no quorum of 3");
        assert!(report.place.starts_with("sim-core/src/panics/mod.rs:"), "{}", report.place);
        assert_eq!(catch_panic(|| 7), Ok(7));
    }

    /// Catches a panic when it is dropped.
    struct CatchesInDrop;

    impl Drop for CatchesInDrop {
        fn drop(&mut self) {
            let report = catch_panic(|| panic!("inner")).unwrap_err();
            assert_eq!(report.message, "inner");
            assert_ne!(report.place, UNKNOWN_LOCATION);
        }
    }

    fn unwind_through_a_catch() {
        let _guard = CatchesInDrop;
        panic!("outer");
    }

    #[test]
    fn a_catch_during_unwinding_leaves_the_outer_panic_alone() {
        let caught = catch_panic(unwind_through_a_catch).unwrap_err();
        assert_eq!(caught.message, "outer");
        assert_eq!(take_last_panic(), None);

        panic::catch_unwind(unwind_through_a_catch).unwrap_err();
        assert_eq!(take_last_panic(), Some(caught));
        assert_eq!(take_last_panic(), None);
    }

    #[test]
    fn the_first_catch_of_a_program_may_be_during_unwinding() {
        const NAME: &str = "panics::tests::the_first_catch_of_a_program_may_be_during_unwinding";

        if std::env::args().any(|argument| argument == NAME) {
            panic::catch_unwind(unwind_through_a_catch).unwrap_err();
            return;
        }

        // Other tests install the hook, so this one needs its own process.
        let program = std::env::current_exe().unwrap();
        let output = std::process::Command::new(program).arg(NAME).output().unwrap();
        assert!(String::from_utf8_lossy(&output.stdout).contains("ok. 1 passed"), "{output:?}");
    }

    #[test]
    fn the_first_panic_is_reported_if_the_body_replaces_it() {
        catch_panic(|| panic!("unrelated")).map(|(): ()| ()).unwrap_err();
        let replaced = || {
            panic::catch_unwind(|| panic!("first")).map(|(): ()| ()).unwrap_err();
            panic!("second")
        };
        assert_eq!(catch_first::<()>(replaced).unwrap_err().message, "first");
        assert_eq!(catch_first(|| panic::catch_unwind(|| panic!("handled")).is_err()), Ok(true));
    }

    #[test]
    fn a_panic_may_bring_its_own_report() {
        let report = PanicReport { message: "KeyError".into(), place: "node.py:7".into(), kind: None };
        assert_eq!(catch_panic::<()>(|| panic::resume_unwind(Box::new(report.clone()))), Err(report));
    }

    #[test]
    fn catches_can_be_nested() {
        let outer = catch_panic(|| {
            assert!(catch_panic(|| panic!("inner")).is_err());
            panic!("outer")
        });
        assert_eq!(outer.map(|(): ()| ()).unwrap_err().message, "outer");
    }
}
