//! Writes to what is not on the disk: devices, and the names of threads.
//!
//! `/dev/assertions` passes its bytes to the world. The libraries that write there expect a regular file, so
//! it is the only device that a program can also truncate and sync. Neither has an effect.
//!
//! On a machine that [takes assertions](crate::Setup::takes_assertions), all ways of the SDKs lead there: the
//! files that their variables name, and [their library](crate::memory::voidstar). If a program chooses
//! another file by itself, the world gets a copy of what it writes there.

use super::node::{Device, Fixed, Node, Source};
use super::paths::{Found, names};
use crate::Current;
use crate::abi;
use crate::call::{Incomplete, Result};
use crate::descriptors::FileId;
use crate::memory::voidstar;
use crate::world::Report;
use seaworthy_linux::FileKind;
use syscalls::Errno;

/// The variables that name the file of the SDKs, and a directory for `sdk.jsonl`, each with its default.
pub const ASSERTION_VARIABLES: [(&str, &str); 2] =
    [("ANTITHESIS_SDK_LOCAL_OUTPUT", DEVICE), ("ANTITHESIS_OUTPUT_DIR", "/tmp")];

const DEVICE: &str = "/dev/assertions";

/// The name of the file for programs without an SDK.
const FALLBACK: &[u8] = b"sdk.jsonl";

/// The beginning of every object that an SDK writes.
const PREFIX: &[u8] = b"{\"antithesis_";

/// Returns the value of a variable.
fn value_of<'a>(environment: &'a [Vec<u8>], name: &str) -> Option<&'a [u8]> {
    environment.iter().find_map(|entry| entry.strip_prefix(name.as_bytes())?.strip_prefix(b"="))
}

impl Fixed {
    pub(super) fn assertions() -> Self {
        Self { path: DEVICE.into(), source: Source::Device(Device::Assertions) }
    }
}

impl Current<'_> {
    /// Returns whether the assertions of this process count. Those of a command do not.
    fn reports_assertions(&mut self) -> bool {
        self.kernel.setup.takes_assertions && self.process().command.is_none()
    }

    /// Gives a new program the variables of the SDKs, even if a script has cleared its environment.
    pub(crate) fn add_assertion_variables(&mut self, environment: &mut Vec<Vec<u8>>) {
        for (name, value) in ASSERTION_VARIABLES {
            if self.reports_assertions() && value_of(environment, name).is_none() {
                environment.push(format!("{name}={value}").into_bytes());
            }
        }
    }

    /// Returns whether `open` is for writing assertions, wherever a script has sent those.
    pub(super) fn opens_assertions(&mut self, path: &[u8], flags: i32) -> bool {
        if flags & abi::O_ACCMODE == libc::O_RDONLY || !self.reports_assertions() {
            return false;
        }
        let [(variable, _), _] = ASSERTION_VARIABLES;
        let is_named = value_of(&self.process().environment, variable) == Some(path);
        (is_named && !matches!(path, b"" | b"/dev/null")) || names(path).last() == Some(FALLBACK)
    }

    /// Creates the empty file whose opening leads to the device, so that a script finds its name.
    pub(super) fn create_placeholder(&mut self, directory: i32, path: &[u8], mode: i32) -> Result<()> {
        let mode = self.masked(mode);
        let place = self.find(directory, path, true).and_then(Found::vacant);
        match place.and_then(|at| self.create_file(&at, libc::O_CREAT, mode)) {
            Ok(created) => self.close_on_disk(created.at.base),
            // The assertions must arrive even so.
            Err(Incomplete::Failed(_)) => {}
            Err(other) => return Err(other),
        }
        Ok(())
    }

    /// Returns our library in place of that of the SDKs, if the server opens that at `path` for reading.
    pub(super) fn with_own_library(&mut self, node: Node, path: &[u8], flags: i32) -> Result<Node> {
        let is_named = |path: &[u8]| names(path).last() == Some(voidstar::NAME.as_bytes());
        let is_library = is_named(path) || matches!(&node, Node::Fixed(file) if is_named(&file.path));
        let only_reads = flags & (abi::O_ACCMODE | libc::O_TRUNC | libc::O_PATH) == 0;
        if !(is_library && only_reads && node.kind() == FileKind::Regular && self.reports_assertions()) {
            return Ok(node);
        }
        let source = Source::Text { bytes: voidstar::file(), permissions: 0o755 };
        Ok(Node::Fixed(Fixed { path: self.shown_path(&node)?, source }))
    }

    /// Passes on a write to a file of the disk, once one to that open file has begun as those of the SDKs do.
    pub(super) fn copy_assertions(&mut self, file: FileId, bytes: &[u8]) {
        // A write that has stalled passed them on in its first attempt.
        if self.thread().attempt.has_stalled {
            return;
        }
        if (bytes.starts_with(PREFIX) || self.open_file(file).has_assertions) && self.reports_assertions() {
            self.open_file(file).has_assertions = true;
            self.world.report(Report::Asserted { process: self.process.0, bytes });
        }
    }

    /// Answers the questions with which glibc and musl recognize a terminal. They then flush each line, so an
    /// SDK that never flushes, such as the C++ SDK 0.4.5, loses no assertion.
    pub(super) fn pose_as_terminal(&mut self, request: u64, address: u64) -> Result {
        const SETTINGS: &[u8] = &[0; 36];
        const WINDOW_SIZE: &[u8] = &[0; 8];
        self.write_bytes(address, if request == abi::TCGETS { SETTINGS } else { WINDOW_SIZE })?;
        Ok(0)
    }

    pub(super) fn write_fixed(&mut self, fixed: &Fixed, bytes: &[u8]) -> Result {
        match fixed.source {
            Source::Device(Device::Full) => return Err(Errno::ENOSPC.into()),
            Source::Device(Device::Assertions) => {
                self.world.report(Report::Asserted { process: self.process.0, bytes });
            }
            Source::Device(Device::Ledger) => self.write_ledger(bytes)?,
            _ => {
                if let Some(thread) = fixed.named_thread() {
                    self.rename_thread(thread, bytes)?;
                }
            }
        }
        Ok(bytes.len() as u64)
    }

    /// Returns whether an open file is `/dev/assertions`.
    pub(crate) fn takes_assertions(&mut self, file: FileId) -> bool {
        let node = &self.open_file(file).node;
        matches!(node, Node::Fixed(Fixed { source: Source::Device(Device::Assertions), .. }))
    }
}
