//! Guesses whether a loop waits or computes, although both change memory.
//!
//! A computation makes progress towards its end: it moves on to other code or other addresses, or it compares
//! new values, such as a counter and its limit. A wait does none of that. It may count its attempts or draw
//! random numbers, but those do not decide whether it ends.
//!
//! A survey takes two samples of single steps, one right after the other. For each instruction, it compares
//! the addresses that it has used and the values that have decided its condition. The guess is wrong for a
//! computation whose condition sees only a value that hardly ever changes, such as the upper half of a
//! counter. So it is used only for a loop that has been endless before, or that ends in a crash.

use super::steps::{OPERAND_MAX, value};
use crate::Current;
use crate::call::Result;
use core::ops::ControlFlow;
use iced_x86::{FlowControl, Instruction, InstructionInfoFactory, OpAccess, Register, RflagsBits};
use seaworthy_trap::Context;
use sim_core::small_map::SmallSet;
use sim_core::{Digest, order};

/// The flags on which a condition can depend.
const FLAGS: [u32; 5] = [RflagsBits::CF, RflagsBits::OF, RflagsBits::PF, RflagsBits::SF, RflagsBits::ZF];

/// The most values that a random choice among a few may show only in the second sample.
const NEW_BY_CHANCE: usize = 2;

/// In a loop, at most one of this many steps executes an instruction that only one of the samples has.
const RARE_ONE_IN: usize = 16;

/// The bytes of `xmm0`, and of each of the next 15 registers.
const XMM_BYTES: usize = 16;

/// What a thread does, by the result of a survey.
pub(super) enum Activity {
    /// It repeats this loop, which only another thread can end.
    Waits(Loop),
    /// It repeats this loop on the same memory, but may make progress in it.
    Counts(Loop),
    /// It repeats this loop on ever new memory.
    Walks(Loop),
    /// It runs other code in the second sample than in the first.
    MovesOn,
}

/// The addresses of the instructions in the outermost function of a loop.
pub(super) type Loop = Vec<u64>;

/// One execution of an instruction.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct Visit {
    address: u64,
    /// A hash of the addresses that it has used, and of the values that have decided its condition.
    inputs: u64,
    /// A hash of only those addresses.
    places: u64,
    stack_pointer: u64,
}

/// Watches single steps.
struct Observer {
    factory: InstructionInfoFactory,
    /// For each of the [`FLAGS`], a hash of the values from which it was last computed.
    sources: [u64; FLAGS.len()],
    steps: u64,
}

impl Current<'_> {
    /// Takes two samples of `length` instructions. `step` executes one, and can end the survey.
    pub(super) fn survey<T>(
        &mut self,
        length: usize,
        step: &mut dyn FnMut(&mut Self) -> Result<Option<T>>,
    ) -> Result<ControlFlow<T, Activity>> {
        let mut observer =
            Observer { factory: InstructionInfoFactory::new(), sources: [0; FLAGS.len()], steps: 0 };
        let mut visits = Vec::new();
        for _ in 0..2 * length {
            let visit = observer.visit(&self.next_instruction(), self);
            if let Some(end) = step(self)? {
                return Ok(ControlFlow::Break(end));
            }
            visits.push(visit);
        }

        let (first, second) = visits.split_at_mut(length);
        order::sort(first);
        order::sort(second);
        Ok(ControlFlow::Continue(compare(first, second)))
    }
}

impl Observer {
    /// Describes the instruction that a thread is about to execute.
    fn visit(&mut self, instruction: &Instruction, current: &mut Current<'_>) -> Visit {
        self.steps += 1;
        let info = self.factory.info(instruction);
        let context = &current.thread().context;
        let stack_pointer = context.registers.rsp;

        let mut operands = Digest::new();
        for used in info.used_registers().iter().filter(|used| is_read(used.access())) {
            // A value that we cannot read counts as a new one.
            operands.word(contents(context, used.register()).unwrap_or(self.steps));
        }

        let mut inputs = Digest::new();
        let mut loads = Vec::new();
        for used in info.used_memory() {
            let address = used.virtual_address(0, |register, _, _| value(context, register));
            inputs.word(address.unwrap_or(self.steps));
            if let Some(address) = address
                && is_read(used.access())
            {
                loads.push((address, used.memory_size().size().min(OPERAND_MAX)));
            }
        }

        let places = inputs.value();
        for (flag, source) in FLAGS.iter().zip(&self.sources) {
            if instruction.rflags_read() & flag != 0 {
                inputs.word(*source);
            }
        }
        // `loop` and `jrcxz` depend on a register instead.
        if instruction.flow_control() == FlowControl::ConditionalBranch {
            inputs.word(operands.value());
        }

        if instruction.rflags_modified() != 0 {
            for (address, size) in loads {
                let mut bytes = [0; OPERAND_MAX];
                current.space().read(address, &mut bytes[..size]);
                operands.bytes(&bytes);
            }
        }
        for (flag, source) in FLAGS.iter().zip(&mut self.sources) {
            if instruction.rflags_modified() & flag != 0 {
                *source = operands.value();
            }
        }
        Visit { address: instruction.ip(), inputs: inputs.value(), places, stack_pointer }
    }
}

const fn is_read(access: OpAccess) -> bool {
    matches!(access, OpAccess::Read | OpAccess::CondRead | OpAccess::ReadWrite | OpAccess::ReadCondWrite)
}

/// Returns the contents of a register, or a hash of them.
fn contents(context: &Context, register: Register) -> Option<u64> {
    if register.is_xmm() {
        let mut digest = Digest::new();
        digest.bytes(context.vectors.xmm().chunks(XMM_BYTES).nth(register.number())?);
        return Some(digest.value());
    }

    let whole = value(context, register.full_register())?;
    let is_second_byte = matches!(register, Register::AH | Register::BH | Register::CH | Register::DH);
    let shifted = if is_second_byte { whole >> 8 } else { whole };
    Some(shifted & u64::MAX >> (64 - 8 * register.size()))
}

/// Compares two sorted samples.
fn compare(first: &[Visit], second: &[Visit]) -> Activity {
    let mut pairs = Vec::new();
    for later in by_instruction(second) {
        let address = later[0].address;
        let start = first.partition_point(|visit| visit.address < address);
        let end = first.partition_point(|visit| visit.address <= address);
        if start < end {
            pairs.push((&first[start..end], later));
        }
    }

    let all = first.len() + second.len();
    let rare = all - pairs.iter().map(|(earlier, later)| earlier.len() + later.len()).sum::<usize>();
    if rare * RARE_ONE_IN > all {
        return Activity::MovesOn;
    }

    // The stack grows downwards.
    let height = |visits: &[Visit]| visits.iter().map(|visit| visit.stack_pointer).max();
    let outermost = pairs.iter().filter_map(|(_, later)| height(later)).max();
    let own = pairs.iter().filter(|(_, later)| height(later) == outermost);
    let code = own.map(|(_, later)| later[0].address).collect();

    // A rare path may be the one that counts.
    let counts = rare > 0 || pairs.iter().any(|(earlier, later)| makes_progress(earlier, later));
    if counts && pairs.iter().any(|(earlier, later)| uses_new_memory(earlier, later)) {
        Activity::Walks(code)
    } else if counts {
        Activity::Counts(code)
    } else {
        Activity::Waits(code)
    }
}

fn by_instruction(sample: &[Visit]) -> impl Iterator<Item = &[Visit]> {
    sample.chunk_by(|one, other| one.address == other.address)
}

/// Returns whether an instruction keeps getting new inputs, which could end the loop.
fn makes_progress(earlier: &[Visit], later: &[Visit]) -> bool {
    let values = || later.chunk_by(|one, other| one.inputs == other.inputs).map(|equal| equal[0].inputs);
    let new = values().filter(|value| earlier.binary_search_by_key(value, |it| it.inputs).is_err()).count();
    new > NEW_BY_CHANCE || new == values().count()
}

/// Returns whether an instruction keeps using new addresses.
fn uses_new_memory(earlier: &[Visit], later: &[Visit]) -> bool {
    let places = |visits: &[Visit]| SmallSet::from_iter(visits.iter().map(|visit| visit.places));
    let known = places(earlier);
    places(later).iter().filter(|place| !known.contains(place)).count() > NEW_BY_CHANCE
}
