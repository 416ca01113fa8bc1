//! The vDSO: the small library through which programs learn the time and their core without a system call.

use super::writer::{Segment, Writer};
use crate::image::Image;
use seaworthy_trap::clock_code;
use std::sync::{Arc, OnceLock};

/// The positions of its parts.
const DYNAMIC: u64 = 0x100;
const SYMBOLS: u64 = 0x200;
const HASH_TABLE: u64 = 0x280;
const SYMBOL_VERSIONS: u64 = 0x2c0;
const VERSION: u64 = 0x2e0;
const NAMES: u64 = 0x300;
const CODE: u64 = 0x400;
const SIZE: u64 = 0x1000;

/// The tags of the dynamic section for versions.
const DT_VERSYM: u64 = 0x6fff_fff0;
const DT_VERDEF: u64 = 0x6fff_fffc;

/// The version that programs ask for, its hash, and its index.
const VERSION_NAME: &str = "LINUX_2.6";
const VERSION_HASH: u64 = 0x03ae_75f6;
const VERSION_INDEX: u64 = 2;

pub(super) fn image() -> Arc<Image> {
    static IMAGE: OnceLock<Arc<Image>> = OnceLock::new();
    IMAGE.get_or_init(|| Arc::new(Image::of_bytes(file()))).clone()
}

fn file() -> Vec<u8> {
    let code = clock_code();
    let mut names = format!("\0{VERSION_NAME}\0");
    let mut file = Writer::new(&[
        Segment { kind: libc::PT_LOAD, flags: libc::PF_R | libc::PF_X, range: 0..SIZE, alignment: SIZE },
        Segment { kind: libc::PT_DYNAMIC, flags: libc::PF_R, range: DYNAMIC..SYMBOLS, alignment: 8 },
    ]);

    file.skip_to(DYNAMIC);
    file.add_tags(HASH_TABLE, NAMES..CODE, SYMBOLS);
    file.add(8, &[DT_VERSYM, SYMBOL_VERSIONS, DT_VERDEF, VERSION]);

    let functions = code.functions.map(|(name, position)| (name, CODE + position as u64));
    file.add_functions(&functions, SYMBOLS, HASH_TABLE, &mut names);

    file.skip_to(SYMBOL_VERSIONS + 2);
    file.add(2, &code.functions.map(|_| VERSION_INDEX));

    // The only version, and 20 bytes after its start the position of its name.
    file.skip_to(VERSION);
    file.add(2, &[1, 0, VERSION_INDEX, 1]);
    file.add(4, &[VERSION_HASH, 20, 0, 1, 0]);

    file.skip_to(NAMES);
    file.0.extend(names.as_bytes());
    file.skip_to(CODE);
    file.0.extend(code.bytes);
    file.skip_to(SIZE);
    file.0
}
