//! Our version of `libvoidstar.so`. If a machine has that library, the SDKs of Antithesis pass their
//! assertions to it and write no file. Ours writes them to `/dev/assertions`, and ignores coverage.

use super::writer::{Segment, Writer};
use std::sync::{Arc, LazyLock};

/// The name on the machine of the files that it replaces.
pub(crate) const NAME: &str = "libvoidstar.so";

/// The positions of its parts.
const DYNAMIC: u64 = 0x100;
const SYMBOLS: u64 = 0x200;
const HASH_TABLE: u64 = 0x400;
const NAMES: u64 = 0x500;
const CODE: u64 = 0x800;
const SIZE: u64 = 0x1000;

/// The instructions of a function.
type Code = &'static [&'static [u8]];

const WRITE_ASSERTION: Code = &[
    b"\x49\x89\xf8",                 // mov r8, rdi
    b"\x48\x89\xf2",                 // mov rdx, rsi
    b"\x48\x8d\x3d\x20\x00\x00\x00", // lea rdi, [path]
    b"\xbe\x01\x00\x08\x00",         // mov esi, O_WRONLY | O_CLOEXEC
    b"\xb8\x02\x00\x00\x00\x0f\x05", // open
    b"\x89\xc7",                     // mov edi, eax
    b"\x4c\x89\xc6",                 // mov rsi, r8
    b"\xb8\x01\x00\x00\x00\x0f\x05", // write
    b"\xb8\x03\x00\x00\x00\x0f\x05", // close
    b"\xc3",                         // ret
    b"/dev/assertions\0",
];

const DRAW: Code = &[
    b"\x50",                         // push rax
    b"\x48\x89\xe7",                 // mov rdi, rsp
    b"\xbe\x08\x00\x00\x00",         // mov esi, 8
    b"\x31\xd2",                     // xor edx, edx
    b"\xb8\x3e\x01\x00\x00\x0f\x05", // getrandom
    b"\x58\xc3",                     // pop rax; ret
];

const EXIT: Code = &[b"\xb8\xe7\x00\x00\x00\x0f\x05"]; // exit_group
const RETURN_ZERO: Code = &[b"\x31\xc0\xc3"]; // xor eax, eax; ret

/// The names of each function, separated by spaces.
const FUNCTIONS: [(&str, Code); 4] = [
    ("fuzz_json_data", WRITE_ASSERTION),
    ("fuzz_get_random", DRAW),
    ("fuzz_exit", EXIT),
    (
        "fuzz_flush fuzz_getchar fuzz_info_message fuzz_error_message fuzz_set_source_name \
         init_coverage_module notify_coverage __sanitizer_cov_trace_pc __sanitizer_cov_trace_pc_guard \
         __sanitizer_cov_trace_pc_guard_init __sanitizer_cov_trace_pc_guard_internal",
        RETURN_ZERO,
    ),
];

pub(crate) fn file() -> Arc<[u8]> {
    static FILE: LazyLock<Arc<[u8]>> = LazyLock::new(|| write().into());
    FILE.clone()
}

fn write() -> Vec<u8> {
    let mut code = Vec::new();
    let mut functions = Vec::new();
    for (names, instructions) in FUNCTIONS {
        functions.extend(names.split(' ').map(|name| (name, CODE + code.len() as u64)));
        code.extend(instructions.concat());
    }

    // Older loaders write to the dynamic section. Without the last segment, they make the stack executable.
    let data = libc::PF_R | libc::PF_W;
    let mut file = Writer::new(&[
        Segment { kind: libc::PT_LOAD, flags: data | libc::PF_X, range: 0..SIZE, alignment: SIZE },
        Segment { kind: libc::PT_DYNAMIC, flags: data, range: DYNAMIC..SYMBOLS, alignment: 8 },
        Segment { kind: libc::PT_GNU_STACK, flags: data, range: 0..0, alignment: 16 },
    ]);
    file.skip_to(DYNAMIC);
    file.add_tags(HASH_TABLE, NAMES..CODE, SYMBOLS);

    let mut names = "\0".to_string();
    file.add_functions(&functions, SYMBOLS, HASH_TABLE, &mut names);
    file.skip_to(NAMES);
    file.0.extend(names.as_bytes());
    file.skip_to(CODE);
    file.0.extend(code);
    file.skip_to(SIZE);
    file.0
}
