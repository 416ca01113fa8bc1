//! Proves with single steps that a thread spins: alone, it would repeat the same states for ever.
//!
//! A state consists of the registers and the memory that the next instruction names. If two rounds of a loop
//! have the same states, they also store the same values, so all later rounds are equal too. The registers
//! alone prove nothing: `addq $1, counter` leaves them as they are.
//!
//! A tick decides where in the cycle we begin. The seed decides at which of its states we leave the thread,
//! so a guest cannot see that.

use super::steps::{OPERAND_MAX, value};
use crate::Current;
use crate::call::Result;
use seaworthy_trap::{SharedClock, Stop};
use sim_core::Digest;

/// The most instructions of a cycle. That of the sweeper in Go 1.19 has 154.
const CYCLE_MAX: usize = 512;

/// The result of single-stepping a thread to find a cycle.
pub(super) enum CycleCheck {
    /// The thread is in a cycle.
    Spins,
    /// Nothing is proven.
    Works,
    /// It has come to a call or a fault.
    Stops(Stop),
}

/// A thread before an instruction. The address comes first in the order, because some flags in the hash
/// differ between processors.
#[derive(Clone, Copy, PartialEq, Eq, PartialOrd, Ord)]
struct State {
    address: u64,
    hash: u64,
}

impl Current<'_> {
    pub(super) fn look_for_cycle(&mut self, clock: &mut SharedClock) -> Result<CycleCheck> {
        let mut states = vec![self.state()];
        let length = loop {
            if let Some(stop) = self.step(clock)? {
                return Ok(CycleCheck::Stops(stop));
            }
            states.push(self.state());

            let steps = states.len() - 1;
            let half = steps / 2;
            if steps.is_multiple_of(2) && states[..=half] == states[half..] {
                break half;
            }
            if steps == 2 * CYCLE_MAX || (steps == CYCLE_MAX && !states[1..].contains(&states[0])) {
                return Ok(CycleCheck::Works);
            }
        };

        let least = (0..length).min_by_key(|start| &states[*start..][..length]).unwrap_or(0);
        // At any fixed state, the thread could hold a lock that the others need.
        let drawn = self.kernel.random.index(length);
        for _ in 0..(least + drawn) % length {
            if let Some(stop) = self.step(clock)? {
                return Ok(CycleCheck::Stops(stop));
            }
        }
        Ok(CycleCheck::Spins)
    }

    fn state(&mut self) -> State {
        let context = self.thread().context.clone();
        let address = context.registers.rip;
        let mut digest = Digest::new();
        for part in [context.vectors.xmm(), context.vectors.ymm_upper(), context.vectors.x87()] {
            digest.bytes(part);
        }
        for word in context.registers.to_words() {
            digest.word(word);
        }

        let instruction = self.next_instruction();
        for operand in 0..instruction.op_count() {
            let place = instruction.virtual_address(operand, 0, |register, _, _| value(&context, register));
            // An operand that is not in memory has the address 0.
            if let Some(place @ 1..) = place {
                let mut bytes = [0; OPERAND_MAX];
                self.space().read(place, &mut bytes);
                digest.bytes(&bytes);
            }
        }
        State { address, hash: digest.value() }
    }
}
