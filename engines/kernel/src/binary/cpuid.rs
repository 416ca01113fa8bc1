//! Finds the `cpuid` instructions of a file.
//!
//! Their two bytes also occur within other instructions, and in the tables that hand-written assembly keeps
//! among its code. So we decode the function around each occurrence, and believe that if all of it is valid.
//! Without such a function, the bytes count only if they look like a use: ordinary instructions set `eax`
//! and lead to them.

use crate::binary::file::File;
use core::ops::Range;
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};
use memchr::memmem;
use sim_core::small_map::SmallSet;

const CPUID: [u8; 2] = [0x0f, 0xa2];

/// The bytes before an occurrence from which we decode without a function. A decoder that starts within an
/// instruction finds the true ones after a few.
const RUN_UP: usize = 128;

/// The most instructions from the one that sets `eax` to `cpuid`, and the number that we check after it.
const NEIGHBOURS: usize = 12;

/// Returns their positions in the file, in ascending order. `function` returns the extent of one.
pub(crate) fn offsets(file: &File, function: impl Fn(u64) -> Option<Range<u64>>) -> Vec<u64> {
    let mut addresses = Vec::new();
    for part in file.code() {
        let code = file.within(&part).unwrap_or_default();
        let mut decoded = 0..0;
        let mut in_function = None;

        for position in memmem::find_iter(code, &CPUID) {
            let address = part.start + position as u64;
            if !decoded.contains(&address) {
                decoded = function(address).unwrap_or(0..0);
                in_function = file.within(&decoded).and_then(|code| in_valid_code(code, decoded.start));
            }

            let is_instruction = match &in_function {
                Some(found) if !decoded.is_empty() => found.binary_search(&address).is_ok(),
                _ => looks_like_a_use(code, position),
            };
            if is_instruction {
                addresses.push(address);
            }
        }
    }

    let offsets: SmallSet<u64> = addresses.into_iter().filter_map(|it| file.layout.offset_of(it)).collect();
    offsets.into_iter().collect()
}

fn decode(code: &[u8], address: u64) -> impl Iterator<Item = Instruction> {
    Decoder::with_ip(64, code, address, DecoderOptions::NONE).into_iter()
}

/// Returns the address of each `cpuid` in a function, or `None` if some of it is no code.
fn in_valid_code(code: &[u8], address: u64) -> Option<Vec<u64>> {
    let mut found = Vec::new();
    for instruction in decode(code, address) {
        match instruction.mnemonic() {
            Mnemonic::INVALID => return None,
            Mnemonic::Cpuid => found.push(instruction.ip()),
            _ => {}
        }
    }
    Some(found)
}

fn looks_like_a_use(code: &[u8], position: usize) -> bool {
    let start = position.saturating_sub(RUN_UP);
    let before = decode(&code[start..], start as u64).take_while(|it| it.ip() < position as u64);
    let before: Vec<Instruction> = before.collect();
    if before.last().is_none_or(|last| last.next_ip() != position as u64) {
        return false;
    }

    let mut leading = before.iter().rev().take(NEIGHBOURS).take_while(|it| is_ordinary(it) && !leaves(it));
    let Some(setter) = leading.find(|it| sets_leaf(it)) else { return false };
    // The five bytes that load the number of a leaf are evidence enough.
    if setter.op1_kind() == OpKind::Immediate32 {
        return true;
    }

    let mut following = decode(&code[position + CPUID.len()..], 0).take(NEIGHBOURS);
    following.find(|it| !is_ordinary(it) || leaves(it)).is_none_or(|last| is_ordinary(&last))
}

/// Returns whether an instruction sets `eax`, which chooses what `cpuid` tells.
fn sets_leaf(instruction: &Instruction) -> bool {
    let is_eax = |register| matches!(register, Register::EAX | Register::RAX);
    let leaf = instruction.immediate32();
    is_eax(instruction.op0_register())
        && match instruction.mnemonic() {
            // The leaves count from 0, from 0x4000_0000 and from 0x8000_0000.
            Mnemonic::Mov if instruction.op1_kind() == OpKind::Immediate32 => leaf & 0x3fff_ff00 == 0,
            Mnemonic::Mov => true,
            Mnemonic::Xor | Mnemonic::Sub => is_eax(instruction.op1_register()),
            _ => false,
        }
}

fn leaves(instruction: &Instruction) -> bool {
    matches!(instruction.mnemonic(), Mnemonic::Ret | Mnemonic::Jmp)
}

/// Returns whether an instruction is usual in code that asks for the features of the processor.
fn is_ordinary(instruction: &Instruction) -> bool {
    use Mnemonic::*;
    const DISPLACEMENT_MAX: u64 = 1 << 16;

    let is_usual = match instruction.mnemonic() {
        Mov | Movzx | Movsxd | Movd | Movq | Movups | Movaps | Lea | Push | Pop | Leave | Nop | Endbr64 => {
            true
        }
        Add | Sub | Inc | Dec | And | Or | Xor | Not | Shl | Shr | Sar | Pxor | Xorps => true,
        Cmp | Test | Bt | Bts | Btr | Sete | Setne | Cmove | Cmovne | Cmovb | Cmovae => true,
        Je | Jne | Ja | Jae | Jb | Jbe | Jg | Jge | Jl | Jle | Js | Jns | Jmp | Call => true,
        Cpuid | Xgetbv | Rdtsc => true,
        Xchg => instruction.op0_kind() == OpKind::Register,
        Ret => instruction.op_count() == 0,
        _ => false,
    };

    let is_near = instruction.is_ip_rel_memory_operand()
        || (0..instruction.op_count()).all(|index| instruction.op_kind(index) != OpKind::Memory)
        || instruction.memory_displacement64().cast_signed().unsigned_abs() < DISPLACEMENT_MAX;
    is_usual && is_near && !instruction.has_lock_prefix()
}
