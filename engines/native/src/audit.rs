//! Keeps what is needed to trust the verdict of a program that runs on the real processor.
//!
//! - The bytes that a program sends or writes to files enter the digest. One record has their hash for an
//!   event, and for the hidden wake-ups before it.
//! - The *strict hash* also covers each system call with its address and result, and each printed byte. Those
//!   depend on the libraries of the host, so it only compares two runs on one machine.
//! - The calls themselves go into a log, which then shows the call that differs.
//! - Unsupported system calls cause a warning, and the hashes of real files go into capsules.

use seaworthy_kernel::{CallRecord, Report};
use seaworthy_linux::{FileCall, Files, SocketCall, Update};
use seaworthy_outcome::{LoadedFile, SystemCall};
use seaworthy_record::record::{Hash64, Observation, ProgramNote};
use seaworthy_runner::adapter::program::{Fx, Notebook};
use seaworthy_server::MachineHost;
use sim_core::Digest;
use sim_core::small_map::SmallSet;

/// The maximum number of unsupported system calls that a run lists. A name may have a number that the program
/// has chosen.
const UNSUPPORTED_CALLS_MAX: usize = 64;

/// The calls of a machine since its last record of them.
#[derive(Clone, Debug, Default)]
pub(crate) struct Unrecorded(Option<(u64, Digest)>);

impl Unrecorded {
    fn add(&mut self, calls: u64, hash: u64) {
        let (count, digest) = self.0.get_or_insert_default();
        *count += calls;
        digest.word(hash);
    }

    /// Records the calls, with the lost files that they have wanted and with what else was `observed`.
    pub(crate) fn record(&mut self, mut observed: Vec<Observation>, fx: Fx<'_, '_>) {
        if let Some((count, digest)) = self.0.take() {
            observed.extend(Files::<MachineHost>::take_wanted(fx).into_iter().map(Observation::Wants));
            fx.note(ProgramNote::SystemCalls { count, hash: Hash64(digest.value()), observed }.into());
        }
    }
}

/// What one machine has done during one event.
#[derive(Default)]
pub(crate) struct Audit {
    /// The hash of its calls and all their bytes.
    strict: Digest,
    /// The hash of the bytes that it has sent or written to files.
    output: Digest,
    /// The hash of the bytes since the last call has returned.
    bytes: Option<Digest>,
    calls: u64,
    unsupported: SmallSet<String>,
    files: Vec<LoadedFile>,
}

impl Audit {
    /// Takes note of a report of the kernel.
    pub(crate) fn on_report(&mut self, report: &Report<'_>, fx: Fx<'_, '_>) {
        match report {
            Report::Called(call) => self.add_call(call, fx),
            Report::Printed(_, bytes) | Report::Asserted { bytes, .. } => {
                self.bytes.get_or_insert_default().bytes(bytes)
            }
            Report::Refused(call) if self.unsupported.len() < UNSUPPORTED_CALLS_MAX => {
                self.unsupported.insert((*call).to_string());
            }
            Report::Used { path, hash } => {
                self.files
                    .push(LoadedFile { name: String::from_utf8_lossy(path).into(), hash: Hash64(*hash) });
            }
            _ => {}
        }
    }

    /// Takes note of a call for a file.
    pub(crate) fn on_file(&mut self, call: &FileCall<'_>) {
        if let FileCall::Update(Update::Write { bytes, .. } | Update::Store { bytes, .. }, _) = call {
            self.on_bytes(bytes);
        }
    }

    /// Takes note of a call for a socket.
    pub(crate) fn on_socket(&mut self, call: &SocketCall<'_>) {
        if let SocketCall::Send(bytes) = call {
            self.on_bytes(bytes);
        }
    }

    /// Takes note of bytes that leave the program, such as those of a datagram.
    pub(crate) fn on_bytes(&mut self, bytes: &[u8]) {
        let mut hash = Digest::new();
        hash.bytes(bytes);
        self.output.word(hash.value());
        self.bytes.get_or_insert_default().word(hash.value());
    }

    fn take_bytes(&mut self) -> u64 {
        self.bytes.take().map_or(0, |digest| digest.value())
    }

    fn add_call(&mut self, call: &CallRecord, fx: Fx<'_, '_>) {
        let CallRecord { time, thread, number, address, result } = *call;
        let bytes = self.take_bytes();

        self.strict.pair(time, u64::from(thread.cast_unsigned()) << 32 | u64::from(number));
        self.strict.pair(address, result.cast_unsigned());
        self.strict.word(bytes);
        self.calls += 1;

        let logged = SystemCall { time, thread, name: call.name(), address, result, bytes };
        let process = fx.id();
        let now = fx.now();
        fx.notebook::<Notebook>().system_calls.add(process, now, &[logged]);
    }

    /// Adds all that to the run.
    pub(crate) fn finish(mut self, unrecorded: &mut Unrecorded, fx: Fx<'_, '_>) {
        if self.calls > 0 || self.bytes.is_some() {
            // A call that has written may still wait.
            let bytes = self.take_bytes();
            self.strict.word(bytes);
            fx.notebook::<Notebook>().system_calls.add_to_hash(self.strict.value());
            unrecorded.add(self.calls, self.output.value());
        }

        let notebook = fx.notebook::<Notebook>();
        notebook.files.extend(self.files);
        for call in self.unsupported {
            if notebook.unsupported_calls.len() < UNSUPPORTED_CALLS_MAX {
                notebook.unsupported_calls.insert(call);
            }
        }
    }
}
