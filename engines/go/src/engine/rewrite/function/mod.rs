//! Changes one function: it counts its work, and its jumps become direct.
//!
//! Go must be able to continue a function after any call, so its compiler (`cmd/internal/obj/wasm`) cuts the
//! code into segments:
//!
//! ```text
//! block                        left to unwind the stack; may be missing
//!   loop                       may be missing
//!     block … block
//!       br_table position      to the end of one of these blocks
//!     end  segment 0
//!     end  segment 1 …
//! ```
//!
//! Every jump sets the position and goes through the table. Here a forward jump becomes a branch, and the
//! table keeps only the segments that still need it. Cranelift then sees the real flow of control, and
//! compiles faster code in less time. Only calls and backward jumps pass the top of the loop, so that is
//! where a function counts, and where the engine can interrupt it.

mod registers;

use super::{Error, IN_LOOP, REGISTERS, STACK_POINTER};
use wasm_encoder::reencode::{Reencode, RoundtripReencoder};
use wasm_encoder::{BlockType, BranchHint, Function, InstructionSink, MemArg, ValType};
use wasmparser::FunctionBody;
use wasmparser::Operator::{self, *};

/// The locals with the position at which a function continues, and with its copy of the stack pointer.
const POSITION: u32 = 0;
const LOCAL_STACK_POINTER: u32 = 1;

/// The units of work for a call of the engine.
const IMPORT_UNITS: i64 = 32;
/// Copying or clearing 2 to the power of this many bytes is one unit.
const BYTES_SHIFT: u32 = 5;

/// What a function needs to know of its module.
#[derive(Clone, Copy)]
pub(super) struct Context {
    /// Go's number of the function.
    pub(super) number: u32,
    pub(super) parameters: u32,
    pub(super) imports: u32,
    /// The global with the units that are left.
    pub(super) fuel: u32,
    /// The function that gets more.
    pub(super) ask: u32,
}

/// The table at the start of a function.
struct Table {
    /// The index of its first instruction, which reads the position.
    start: usize,
    /// The segment of each position. The last one is for all further positions, and is the last segment.
    segments: Vec<u32>,
}

impl Table {
    fn find(code: &[Operator<'_>]) -> Result<Option<Self>, Error> {
        let [
            GlobalGet { global_index: STACK_POINTER },
            LocalSet { local_index: LOCAL_STACK_POINTER },
            rest @ ..,
        ] = code
        else {
            return Ok(None);
        };

        let blocks =
            rest.iter().take_while(|operator| matches!(operator, Block { .. } | Loop { .. })).count();
        let [LocalGet { local_index: POSITION }, BrTable { targets }, End, ..] = &rest[blocks..] else {
            return Ok(None);
        };

        let segments = targets.targets().chain([Ok(targets.default())]).collect::<Result<Vec<_>, _>>()?;
        if !segments.is_sorted() || targets.default() as usize >= blocks {
            return Err("a function begins with an unknown kind of table".into());
        }
        Ok(Some(Self { start: 2 + blocks, segments }))
    }

    fn last(&self) -> u32 {
        self.segments[self.segments.len() - 1]
    }

    fn segment(&self, position: i32) -> u32 {
        self.segments.get(position as usize).copied().unwrap_or(self.last())
    }

    /// Returns the segment that the code begins to jump to.
    fn jump(&self, code: &[Operator<'_>]) -> Option<u32> {
        match code {
            [I32Const { value }, LocalSet { local_index: POSITION }, Br { .. }, ..] => {
                Some(self.segment(*value))
            }
            _ => None,
        }
    }
}

/// Where an instruction is.
#[derive(Clone, Copy, Default)]
struct Nesting {
    segment: u32,
    /// The blocks that are open inside the segment.
    depth: u32,
}

impl Nesting {
    fn pass(&mut self, operator: &Operator<'_>) {
        match operator {
            Block { .. } | Loop { .. } | If { .. } => self.depth += 1,
            End if self.depth == 0 => self.segment += 1,
            End => self.depth -= 1,
            _ => {}
        }
    }

    /// Returns the label that leads to a segment, if it is a later one.
    fn label(self, segment: u32) -> Option<u32> {
        Some(segment.checked_sub(self.segment + 1)? + self.depth)
    }
}

/// The number of instructions that [`plain_call`] matches.
const PLAIN_CALL: usize = 13;

/// Returns the return address and the function if the code begins with a call that needs no arguments to be
/// stored first.
fn plain_call(code: &[Operator<'_>]) -> Option<(i64, u32)> {
    match code {
        [
            LocalGet { local_index: LOCAL_STACK_POINTER },
            I32Const { value: 8 },
            I32Sub,
            LocalTee { .. },
            GlobalSet { global_index: STACK_POINTER },
            LocalGet { .. },
            I64Const { value },
            I64Store { .. },
            I32Const { value: 0 },
            Call { function_index },
            GlobalGet { .. },
            LocalSet { .. },
            BrIf { .. },
            ..,
        ] => Some((*value, *function_index)),
        _ => None,
    }
}

/// Returns for each segment whether the table must still lead there, and whether any code can repeat.
fn entries(code: &[Operator<'_>], table: &Table) -> (Vec<bool>, bool) {
    let mut is_entry = vec![false; table.last() as usize + 1];
    let mut enter = |segment: u32| {
        if let Some(is_entry) = is_entry.get_mut(segment as usize) {
            *is_entry = true;
        }
    };
    let mut nesting = Nesting::default();
    let mut repeats = false;
    enter(0);

    for (index, operator) in code.iter().enumerate() {
        if let Some(target) = table.jump(&code[index..]).filter(|target| nesting.label(*target).is_none()) {
            enter(target);
            repeats = true;
        }

        let may_unwind = match code[index..] {
            // A helper such as the write barrier has a result of its own.
            [Call { .. }, GlobalGet { .. }, LocalSet { .. }, LocalSet { .. } | LocalTee { .. }, ..] => false,
            _ => matches!(operator, Call { .. } | CallIndirect { .. }),
        };
        if nesting.depth == 0 && may_unwind {
            enter(nesting.segment + 1);
            repeats = true;
        }

        // After `recover`, a function continues at its call of `deferreturn`, which begins a segment.
        let previous = || code[..index].iter().rfind(|operator| !matches!(operator, Nop));
        if nesting.depth == 0 && plain_call(&code[index..]).is_some() && matches!(previous(), Some(End)) {
            enter(nesting.segment);
        }

        nesting.pass(operator);
    }
    (is_entry, repeats)
}

struct Writer<'a> {
    wasm: &'a [u8],
    code: Vec<Operator<'a>>,
    /// The offset of each instruction in the module, and the end of the last one.
    offsets: Vec<usize>,
    context: Context,
    /// The locals after the parameters, as runs of one type.
    locals: Vec<(u32, ValType)>,
    /// An added local.
    length: u32,
    function: Function,
    unlikely: Vec<BranchHint>,
}

/// Returns the changed function, and its branches that are seldom taken.
pub(super) fn rewrite(
    wasm: &[u8],
    body: &FunctionBody<'_>,
    context: Context,
) -> Result<(Function, Vec<BranchHint>), Error> {
    let mut locals = Vec::new();
    for local in body.get_locals_reader()? {
        let (count, kind) = local?;
        locals.push((count, RoundtripReencoder.val_type(kind)?));
    }
    let length = locals.iter().fold(context.parameters, |sum, (count, _)| sum.saturating_add(*count));
    locals.push((1, ValType::I32));

    let operators = body.get_operators_reader()?.into_iter_with_offsets();
    let (code, mut offsets): (Vec<_>, Vec<_>) = operators.collect::<Result<_, _>>()?;
    offsets.push(body.range().end);
    let table = Table::find(&code)?;

    let mut writer = Writer {
        wasm,
        code,
        offsets,
        context,
        length,
        function: Function::new(locals.iter().copied()),
        locals,
        unlikely: Vec::new(),
    };
    match table {
        Some(table) => writer.segmented(&table),
        None => {
            for index in 0..writer.code.len() {
                writer.counted(index);
            }
        }
    }
    Ok((writer.function, writer.unlikely))
}

impl Writer<'_> {
    fn add(&mut self) -> InstructionSink<'_> {
        self.function.instructions()
    }

    fn copy(&mut self, instructions: std::ops::Range<usize>) {
        self.function
            .raw(self.wasm[self.offsets[instructions.start]..self.offsets[instructions.end]].iter().copied());
    }

    /// Says that the next instruction is a branch that is seldom taken.
    fn seldom(&mut self) -> InstructionSink<'_> {
        self.unlikely
            .push(BranchHint { branch_func_offset: self.function.byte_len() as u32, branch_hint_value: 0 });
        self.add()
    }

    fn count(&mut self, units: i64) {
        let fuel = self.context.fuel;
        if units > 0 {
            self.add().global_get(fuel).i64_const(units).i64_sub().global_set(fuel);
        }
    }

    /// Copies an instruction, and counts it if it can take long.
    fn counted(&mut self, index: usize) {
        let fuel = self.context.fuel;
        let length = self.length;
        match self.code[..=index] {
            [.., I32Const { value }, MemoryCopy { .. } | MemoryFill { .. }] => {
                self.count((value >> BYTES_SHIFT).into())
            }
            [.., MemoryCopy { .. } | MemoryFill { .. }] => {
                self.add().local_tee(length).global_get(fuel).local_get(length).i64_extend_i32_u();
                self.add().i64_const(BYTES_SHIFT.into()).i64_shr_u().i64_sub().global_set(fuel);
            }
            [.., Call { function_index }] if function_index < self.context.imports => {
                self.count(IMPORT_UNITS)
            }
            // Only assembly has such loops, and they end.
            [.., Loop { .. }, _] => self.count(1),
            _ => {}
        }

        self.copy(index..index + 1);
    }

    /// Counts a unit, and asks for more if none is left. A function with a loop has `carried` locals.
    fn checkpoint(&mut self, carried: Option<&[u32]>) {
        let Context { number, fuel, ask, .. } = self.context;
        self.count(1);
        self.add().global_get(fuel).i64_const(0).i64_lt_s();
        self.seldom().if_(BlockType::Empty);
        let Some(carried) = carried else {
            self.add().i32_const(number.cast_signed()).local_get(POSITION).call(ask).drop().end();
            return;
        };

        let slot = |index: u64| MemArg { offset: REGISTERS + 8 * index, align: 2, memory_index: 0 };
        let slots: Vec<_> =
            (0..).zip(carried).map(|(index, local)| (slot(index), *local, self.kind(*local))).collect();
        let mut code = self.add();
        for &(slot, local, kind) in &slots {
            code.i32_const(0).local_get(local);
            match kind {
                Some(ValType::F32) => code.f32_store(slot),
                Some(ValType::F64) => code.f64_store(slot),
                _ => code.i64_store(slot),
            };
        }

        // The result 1 unwinds the native stack, as at any switch of goroutines.
        code.i32_const((number | (IN_LOOP >> 16) as u32).cast_signed()).local_get(POSITION).call(ask);
        code.if_(BlockType::Empty).i32_const(1).return_().end();

        for &(slot, local, kind) in &slots {
            code.i32_const(0);
            match kind {
                Some(ValType::F32) => code.f32_load(slot),
                Some(ValType::F64) => code.f64_load(slot),
                _ => code.i64_load(slot),
            };
            code.local_set(local);
        }
        code.end();
    }

    fn kind(&self, local: u32) -> Option<ValType> {
        let mut kinds = self.locals.iter().flat_map(|(count, kind)| (0..*count).map(|_| *kind));
        kinds.nth(local.checked_sub(self.context.parameters)? as usize)
    }

    fn segmented(&mut self, table: &Table) {
        let first = table.start + 3;
        let (is_entry, repeats) = entries(&self.code[first..], table);
        // These blocks are around all others, so their labels stay the same. The inner one is left for a nil
        // pointer, and the outer one for a position that should never come.
        self.add().block(BlockType::Empty).block(BlockType::Empty);
        self.copy(0..table.start);
        if repeats {
            self.checkpoint(registers::carried(&self.code[first..], table).as_deref());
        }

        let outer_blocks = table.start as u32 - 3;
        let kept = |segment: &u32| if is_entry[*segment as usize] { *segment } else { outer_blocks + 2 };
        self.add().local_get(POSITION).i32_eqz().br_if(0);
        self.add()
            .local_get(POSITION)
            .br_table(table.segments.iter().map(kept).collect::<Vec<_>>(), kept(&table.last()))
            .end();

        let mut nesting = Nesting::default();
        let mut index = first;
        let mut on_nil = None;
        while index < self.code.len() - 1 {
            let code = &self.code[index..];
            let forward = |code| table.jump(code).and_then(|segment| nesting.label(segment));
            let is_if = |length: usize| matches!((&code[0], code.get(length + 1)), (If { .. }, Some(End)));
            if let Some(label) = forward(code) {
                self.add().br(label);
                index += 3;
            } else if is_if(3)
                && let Some(label) = forward(&code[1..])
            {
                self.add().br_if(label);
                index += 5;
            } else if is_if(PLAIN_CALL)
                && let Some((address, function)) = plain_call(&code[1..])
            {
                // A call inside an `if` grows the stack or panics. Neither comes back.
                let is_nil_check =
                    matches!(self.code[index - 1], I64Eqz) && *on_nil.get_or_insert(function) == function;
                self.seldom().if_(BlockType::Empty);
                if is_nil_check {
                    let label = outer_blocks - nesting.segment + nesting.depth + 1;
                    self.add().i32_const(address as i32 & 0xffff).local_set(POSITION).br(label);
                } else {
                    self.copy(index + 1..index + PLAIN_CALL - 2);
                    self.add().return_();
                }
                self.add().end();
                index += PLAIN_CALL + 2;
            } else {
                nesting.pass(&code[0]);
                self.counted(index);
                index += 1;
            }
        }
        self.add().return_().end();
        if let Some(function) = on_nil {
            self.call_from_position(function);
        }
        self.add().end().unreachable().end();
    }

    /// Calls a function as Go does, with the position as the return address.
    fn call_from_position(&mut self, function: u32) {
        let entry = i64::from(self.context.number) << 16;
        let mut code = self.add();
        code.global_get(STACK_POINTER).i32_const(8).i32_sub().global_set(STACK_POINTER);
        code.global_get(STACK_POINTER).local_get(POSITION).i64_extend_i32_u().i64_const(entry).i64_or();
        code.i64_store(MemArg { offset: 0, align: 3, memory_index: 0 }).i32_const(0).call(function).return_();
    }
}
