//! Infers the frame of a function without a table from its instructions. musl has no tables at all.
//!
//! We follow the branches of the function, and add up what it does to `rsp`: from its start to the address if
//! a symbol tells that start, and otherwise from the address to a return. The second way goes wrong after a
//! call that never returns, and the stack then ends there or skips a function.

use crate::binary::file::File;
use crate::binary::rule::Rule;
use core::ops::Range;
use iced_x86::{Decoder, DecoderOptions, Instruction, Mnemonic, OpKind, Register};
use sim_core::small_map::SmallSet;

/// The most instructions that we look at.
const INSTRUCTIONS_MAX: usize = 2_000;

/// What the instructions on a path have done. A position counts from the first `rsp` of the path.
#[derive(Clone, Copy, Default)]
struct Effect {
    /// The position of `rsp`.
    top: i64,
    /// Whether `rsp` has changed by an unknown amount, which takes a frame pointer.
    is_top_lost: bool,
    /// The position to which `rbp` was pushed, and that from which it was popped without a push.
    pushed_rbp: Option<i64>,
    popped_rbp: Option<i64>,
}

impl Effect {
    fn after(mut self, instruction: &Instruction) -> Self {
        let is_rbp = instruction.op0_register() == Register::RBP;
        let is_rsp = instruction.op0_register() == Register::RSP;
        // No frame has more than 32 bits of size, so no sum overflows.
        let amount = instruction.try_immediate(1).ok().and_then(|it| i32::try_from(it.cast_signed()).ok());

        match (instruction.mnemonic(), amount) {
            (Mnemonic::Push, _) => {
                self.top -= 8;
                if is_rbp && self.pushed_rbp.is_none() {
                    self.pushed_rbp = Some(self.top);
                }
            }
            (Mnemonic::Pop, _) => {
                if is_rbp && self.pushed_rbp.take().is_none() {
                    self.popped_rbp = Some(self.top);
                }
                self.top += 8;
            }
            (Mnemonic::Add, Some(amount)) if is_rsp => self.top += i64::from(amount),
            (Mnemonic::Sub, Some(amount)) if is_rsp => self.top -= i64::from(amount),
            (Mnemonic::Cmp | Mnemonic::Test, _) => {}
            (mnemonic, _) => self.is_top_lost |= is_rsp || mnemonic == Mnemonic::Leave,
        }
        self
    }
}

/// Returns the effect of a path from `start` to the first instruction that is the goal.
fn follow(
    file: &File,
    start: u64,
    within: &Range<u64>,
    is_goal: impl Fn(&Instruction) -> bool,
) -> Option<Effect> {
    let mut seen = SmallSet::new();
    let mut open = vec![(start, Effect::default())];
    while let Some((address, effect)) = open.pop()
        && seen.len() < INSTRUCTIONS_MAX
    {
        if !within.contains(&address) || !seen.insert(address) {
            continue;
        }
        let code = file.at(address).unwrap_or_default();
        let instruction = Decoder::with_ip(64, code, address, DecoderOptions::NONE).decode();
        if is_goal(&instruction) {
            return Some(effect);
        }

        use Mnemonic::{Call, Hlt, INVALID, Int3, Jmp, Ret, Ud2};
        let effect = effect.after(&instruction);
        if instruction.op0_kind() == OpKind::NearBranch64 && instruction.mnemonic() != Call {
            open.push((instruction.near_branch64(), effect));
        }
        if !matches!(instruction.mnemonic(), Jmp | Ret | Hlt | Int3 | Ud2 | INVALID) {
            open.push((instruction.next_ip(), effect));
        }
    }
    None
}

/// Returns the rule at an address of a function whose extent is known.
pub(crate) fn from_start(file: &File, function: &Range<u64>, address: u64) -> Option<Rule> {
    let effect = follow(file, function.start, function, |it| (it.ip()..it.next_ip()).contains(&address))?;
    let saved_rbp = effect.pushed_rbp.map(|position| position - 8);
    let rule = Rule::Frame { from_rbp: false, size: 8 - effect.top, saved_rbp };
    Some(if effect.is_top_lost { Rule::FRAME_POINTER } else { rule })
}

/// Returns the rule before the instruction that begins at an address.
pub(crate) fn up_to_return(file: &File, address: u64) -> Option<Rule> {
    let effect = follow(file, address, &(0..u64::MAX), |it| it.mnemonic() == Mnemonic::Ret)?;
    let size = effect.top + 8;
    let rule = Rule::Frame { from_rbp: false, size, saved_rbp: effect.popped_rbp.map(|it| it - size) };
    (!effect.is_top_lost && size > 0).then_some(rule)
}
