//! Files that programs map into their memory.

use crate::binary::{Binary, InvalidBinary};
use core::fmt;
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// The bytes at the start of a file in which Linux looks for the interpreter of a script.
const HEAD: u64 = 256;

/// The contents of a file that does not change.
pub struct Image {
    /// Its real path, unless it is a file of the simulation.
    pub(crate) real_path: Option<PathBuf>,
    /// The program or library in it.
    pub binary: Result<Binary, InvalidBinary>,
    /// Its size in bytes.
    pub(crate) size: u64,
    /// The bytes of a file that is no binary. Of a real file, only the first ones.
    others: Vec<u8>,
}

impl fmt::Debug for Image {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "a file of {} bytes", self.size)
    }
}

impl Image {
    /// Returns the image of a file of the simulation.
    pub(crate) fn of_bytes(bytes: Vec<u8>) -> Self {
        let size = bytes.len() as u64;
        let binary = Binary::parse(bytes.clone());
        let others = if binary.is_ok() { Vec::new() } else { bytes };
        Self { real_path: None, binary, size, others }
    }

    pub(crate) fn read(path: &Path) -> io::Result<Self> {
        let mut file = File::open(path)?;
        let size = file.metadata()?.len();
        let mut head = Vec::new();
        file.by_ref().take(HEAD).read_to_end(&mut head)?;

        let mut bytes = head.clone();
        if head.starts_with(b"\x7fELF") {
            file.read_to_end(&mut bytes)?;
        }
        let binary = Binary::parse(bytes);
        Ok(Self { real_path: Some(path.into()), binary, size, others: head })
    }

    /// Returns its bytes: all of a binary or a file of the simulation, and otherwise the first ones.
    pub(crate) fn bytes(&self) -> &[u8] {
        self.binary.as_ref().map_or(&self.others, Binary::bytes)
    }
}
