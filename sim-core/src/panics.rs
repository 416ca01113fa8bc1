//! Catching panics of a process, with their message and location.
//!
//! If panics abort (as on wasm without unwinding), they cannot be caught and end the program. The previous panic hook
//! still runs then.

use std::any::Any;
use std::cell::Cell;
use std::panic::{self, AssertUnwindSafe};
use std::sync::Once;

/// A panic that was caught.
#[derive(Clone, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "serde", derive(serde::Serialize, serde::Deserialize))]
pub struct PanicReport {
    /// The panic message.
    pub message: String,
    /// The location, as `file:line:column`.
    pub place: String,
}

thread_local! {
    /// Whether this thread is inside [`catch`]. If so, the panic hook stores the location instead of printing the
    /// panic.
    static CATCHING: Cell<bool> = const { Cell::new(false) };
    static PLACE: Cell<Option<String>> = const { Cell::new(None) };
}

static HOOK: Once = Once::new();

/// Runs `body` and returns its result, or a report if it panics. The panic is not printed.
///
/// After a panic, whatever `body` was modifying may be inconsistent and must not be used.
///
/// For a failure without a location in Rust, pass your own [`PanicReport`] to [`std::panic::resume_unwind`].
///
/// # Errors
///
/// If `body` panics.
pub fn catch<R>(body: impl FnOnce() -> R) -> Result<R, PanicReport> {
    HOOK.call_once(|| {
        let previous = panic::take_hook();
        panic::set_hook(Box::new(move |info| {
            if CATCHING.get() && cfg!(panic = "unwind") {
                PLACE.set(info.location().map(|place| portable(&place.to_string())));
            } else {
                previous(info);
            }
        }));
    });
    let outer = CATCHING.replace(true);
    let result = panic::catch_unwind(AssertUnwindSafe(body));
    CATCHING.set(outer);
    result.map_err(|payload| match payload.downcast::<PanicReport>() {
        Ok(report) => *report,
        Err(payload) => PanicReport {
            message: message_of(payload.as_ref()),
            place: PLACE.take().unwrap_or_else(|| "unknown location".to_string()),
        },
    })
}

/// Returns a location without the directory into which Cargo unpacked its crate, or that of this checkout.
/// Both differ between machines.
fn portable(place: &str) -> String {
    let place = place.replace('\\', "/");
    let below = |marker| Some(place.rsplit_once(marker)?.1.split_once('/')?.1);
    // Paths are absolute if another workspace builds this one as a path dependency.
    let own = file!().replace('\\', "/");
    let in_checkout = || place.strip_prefix(own.strip_suffix("sim-core/src/panics.rs")?);
    below("/registry/src/")
        .or_else(|| below("/git/checkouts/"))
        .or_else(in_checkout)
        .unwrap_or(&place)
        .to_string()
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
        let report = catch(|| panic!("no quorum of {}", 3)).unwrap_err();
        assert_eq!(report.message, "no quorum of 3");
        assert!(report.place.contains("panics.rs:"), "{}", report.place);
        assert_eq!(catch(|| 7), Ok(7));
    }

    #[test]
    fn a_location_is_the_same_on_every_machine() {
        for directory in ["/home/a/.cargo/registry/src/index-1/", r"C:\b\.cargo\registry\src\index-2\", ""] {
            assert_eq!(
                portable(&format!("{directory}queue-0.7.0/src/lib.rs:3:1")),
                "queue-0.7.0/src/lib.rs:3:1"
            );
        }
    }

    #[test]
    fn a_panic_may_bring_its_own_report() {
        let report = PanicReport { message: "KeyError".into(), place: "node.py:7".into() };
        assert_eq!(catch::<()>(|| panic::resume_unwind(Box::new(report.clone()))), Err(report));
    }

    #[test]
    fn catches_can_be_nested() {
        let outer = catch(|| {
            assert!(catch(|| panic!("inner")).is_err());
            panic!("outer")
        });
        assert_eq!(outer.map(|(): ()| ()).unwrap_err().message, "outer");
    }
}
