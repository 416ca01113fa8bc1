//! Hashes what a table runs, so that saved results notice another build. No real path enters the hash.

use super::mounts::{Located, shown};
use seaworthy_kernel::{Library, Mount};
use seaworthy_server::{NativeTable, ServerError, ServerTable};
use sim_core::Digest;
use std::collections::BTreeSet;
use std::fs::File;
use std::io::{self, Read};
use std::path::Path;

/// The bytes of a file that are read at once.
const CHUNK: u64 = 1 << 20;

/// Returns the hash of a table, its programs, and the single files of its machines. Of a folder, only the
/// path on the machine counts.
pub(super) fn of(
    table: &ServerTable,
    native: &NativeTable,
    programs: &[&Located],
    mounts: &[&Mount],
    library: &Library,
) -> Result<String, ServerError> {
    let mut digest = Digest::new();
    digest.text(&table.essence());
    digest.pair(native.memory.unwrap_or(0), native.disk.unwrap_or(0));
    for command in native.before.iter().chain(&native.client) {
        digest.word(command.arguments.len() as u64);
        for argument in &command.arguments {
            digest.text(&argument.text);
        }
    }

    let of_programs = programs.iter().map(|program| (&program.path, program.real.as_ref()));
    let of_mounts = mounts.iter().map(|mount| (&mount.path, Some(&mount.real)));
    let mut hashed = BTreeSet::new();
    for (path, real) in of_programs.chain(of_mounts) {
        digest.text(path);
        if let Some(real) = real.filter(|real| real.is_file())
            && hashed.insert(real)
        {
            let unreadable = |error| format!("cannot read {}: {error}", shown(real));
            add_file(real, library, &mut digest).map_err(|error| ServerError::Build(unreadable(error)))?;
        }
    }
    Ok(format!("{:016x}", digest.value()))
}

fn add_file(real: &Path, library: &Library, digest: &mut Digest) -> io::Result<()> {
    let image = library.image(real)?;
    if image.binary.is_ok() {
        digest.word(image.digest());
        return Ok(());
    }

    let mut file = File::open(real)?;
    let mut chunk = Vec::new();
    while file.by_ref().take(CHUNK).read_to_end(&mut chunk)? > 0 {
        digest.bytes(&chunk);
        chunk.clear();
    }
    Ok(())
}
