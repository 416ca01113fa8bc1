//! Passes on what a single command prints, as soon as it prints it.
//!
//! One step of a machine can print hundreds of megabytes. Ending the step early would change the run, so the
//! caller lends its printer to the steps instead.

use scoped_tls_hkt::scoped_thread_local;
use seaworthy_kernel::Stream;
use seaworthy_runner::adapter::program::{Fx, page};
use seaworthy_server::exec::{Print, Printed};

scoped_thread_local!(static mut PRINTER: for<'a> &'a mut (dyn FnMut(Printed) -> bool + 'a));

/// A run state extension that exists once the printer has rejected some bytes.
#[derive(Clone, Debug, Default)]
pub(crate) struct OutputClosed;

/// Gives `print` all that the machines print during `run`.
pub(crate) fn with_printer<T>(print: Print<'_>, run: impl FnOnce() -> T) -> T {
    PRINTER.set(&mut |printed| print(printed).is_continue(), run)
}

/// Gives some bytes to the printer, if there is one. Stops the machine if the printer rejects them.
pub(crate) fn pass_on(stream: Stream, bytes: &[u8], fx: Fx<'_, '_>) {
    if !PRINTER.is_set() {
        return;
    }

    let printed = match stream {
        Stream::Output => Printed::Output(bytes.into()),
        Stream::Error => Printed::Error(bytes.into()),
    };
    if !PRINTER.with(|accepts| accepts(printed)) {
        page::<OutputClosed>(fx);
        fx.stop();
    }
}
