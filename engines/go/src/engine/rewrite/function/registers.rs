//! Finds the locals that the loops of a function carry from round to round.
//!
//! An interrupted function saves only these. Saving others would keep them alive, which slows all its code.

use super::{LOCAL_STACK_POINTER, Nesting, Table};
use wasmparser::Operator::{self, *};

/// Returns the locals that may be read after a backward jump, or `None` if there is no such jump. `code`
/// begins after the table.
pub(super) fn carried(code: &[Operator<'_>], table: &Table) -> Option<Vec<u32>> {
    let mut nesting = Nesting::default();
    let mut nestings = Vec::with_capacity(code.len());
    let mut starts = Vec::new();
    for (index, operator) in code.iter().enumerate() {
        nestings.push(nesting);
        starts.extend(table.jump(&code[index..]).filter(|target| *target <= nesting.segment));
        nesting.pass(operator);
    }
    if starts.is_empty() {
        return None;
    }

    // A bit for each local that is alive at the start of each segment. Go has at most 50.
    let mut alive = vec![0_u64; nesting.segment.max(table.last()) as usize + 1];
    let bit = |local: &u32| 1_u64.checked_shl(*local).unwrap_or_default();
    let mut before = Vec::new();
    while alive != before {
        before.clone_from(&alive);
        let mut locals = 0;
        for (index, (operator, nesting)) in code.iter().zip(&nestings).enumerate().rev() {
            let is_certain = nesting.depth == 0;
            match operator {
                End if is_certain => alive[nesting.segment as usize + 1] |= locals,
                LocalGet { local_index } => locals |= bit(local_index),
                LocalSet { local_index } | LocalTee { local_index } if is_certain => {
                    locals &= !bit(local_index)
                }
                Br { .. } | Return | Unreachable if is_certain => locals = 0,
                _ => locals |= table.jump(&code[index..]).map_or(0, |target| alive[target as usize]),
            }
        }
        alive[0] |= locals;
    }

    let carried = starts.iter().fold(0, |locals, start| locals | alive[*start as usize]);
    Some((LOCAL_STACK_POINTER + 1..u64::BITS).filter(|local| carried & bit(local) != 0).collect())
}
