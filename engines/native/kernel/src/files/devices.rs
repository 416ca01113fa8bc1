//! Writes to what is not on the disk: devices, and the names of threads.
//!
//! `/dev/assertions` passes its bytes to the world. The libraries that write there expect a regular file, so
//! it is the only device that a program can also truncate and sync. Neither has an effect.
//!
//! On a machine that [takes assertions](crate::Setup::takes_assertions), all ways of the SDKs lead there: the
//! files that their variables name, and [their library](crate::memory::voidstar).

use super::node::{Device, Fixed, Node, Source};
use super::paths::names;
use crate::Current;
use crate::abi;
use crate::call::Result;
use crate::descriptors::FileId;
use crate::world::Report;
use syscalls::Errno;

/// The variables that name the file of the SDKs, and a directory for [`FALLBACK`], each with its default.
pub const ASSERTION_VARIABLES: [(&str, &str); 2] =
    [("ANTITHESIS_SDK_LOCAL_OUTPUT", DEVICE), ("ANTITHESIS_OUTPUT_DIR", "/tmp")];

const DEVICE: &str = "/dev/assertions";

/// The name of the file for programs without an SDK.
const FALLBACK: &[u8] = b"sdk.jsonl";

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

    /// Answers the questions with which glibc and musl recognize a terminal. They then flush each line, so
    /// an SDK that never flushes loses no assertion.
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
