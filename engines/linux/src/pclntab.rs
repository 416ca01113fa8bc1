//! Reads the table of functions that every Go program has, even a stripped one: `pclntab`, as in
//! `runtime/symtab.go` since Go 1.18.
//!
//! Each engine finds the table in its own way, and offers the program as a [`Memory`]. The table may be
//! damaged, so what cannot be read counts as absent. A *half* is four bytes, and a *word* is eight.

use core::ffi::CStr;
use core::ops::Range;

/// The first bytes of a table since Go 1.18, and since Go 1.20.
const MAGIC_18: u32 = 0xffff_fff0;
const MAGIC_20: u32 = 0xffff_fff1;

/// More inlined calls at one address mean that the table has a cycle.
const INLINED_MAX: usize = 100;

/// Which of a function's further tables has the inlined call at each address: `PCDATA_InlTreeIndex`.
const TREE_INDEXES: usize = 2;

/// The flags of a function whose caller is not on its stack: `FuncFlagTopFrame` and `FuncFlagSPWrite`.
const OUTERMOST: u8 = 1;
const SWITCHES_STACKS: u8 = 2;

/// The memory of a program before it runs.
pub trait Memory {
    /// Returns the bytes that follow an address without a gap.
    fn bytes_from(&self, address: u64) -> Option<&[u8]>;
}

impl Memory for [u8] {
    fn bytes_from(&self, address: u64) -> Option<&[u8]> {
        self.get(usize::try_from(address).ok()?..)
    }
}

fn half(bytes: &[u8], index: usize) -> Option<u32> {
    Some(u32::from_le_bytes(*bytes.get(index.checked_mul(4)?..)?.first_chunk()?))
}

fn word(bytes: &[u8], index: usize) -> Option<u64> {
    Some(u64::from_le_bytes(*bytes.get(8 * index..)?.first_chunk()?))
}

/// The addresses of the parts of the table.
#[derive(Clone, Copy)]
pub struct Table {
    /// Whether it has the format of Go 1.18 and 1.19.
    is_old: bool,
    count: usize,
    names: u64,
    units: u64,
    files: u64,
    values: u64,
    functions: u64,
    /// The addresses from which the entries of functions count, and their trees of inlined calls.
    text: u64,
    trees: u64,
}

/// A function in the table.
pub struct Function<'a, M: ?Sized> {
    /// The addresses of its code. The positions in its tables count from the first.
    pub addresses: Range<u64>,
    table: &'a Table,
    memory: &'a M,
    /// Its `_func`.
    fields: &'a [u8],
}

/// A function that an address is in. It may be inlined.
pub struct Call<'a> {
    /// Its name with its package.
    pub name: &'a str,
    /// Go's `FuncID`, which marks generated wrappers and special functions of the runtime.
    pub kind: u8,
    /// The address that has its file and its line.
    pub address: u64,
}

/// The indexes of the halves of a `_func`.
mod field {
    pub(super) const NAME: usize = 1;
    pub(super) const FRAME_SIZES: usize = 4;
    pub(super) const FILES: usize = 5;
    pub(super) const LINES: usize = 6;
    pub(super) const TABLE_COUNT: usize = 7;
    pub(super) const UNIT: usize = 8;
}

impl Table {
    /// Reads the table at an address. The entries of its functions count from `text`, and their trees of
    /// inlined calls from `trees`. Only Go's runtime knows those two addresses.
    pub fn at<M: Memory + ?Sized>(memory: &M, address: u64, text: u64, trees: u64) -> Option<Self> {
        let header = memory.bytes_from(address)?;
        let is_old = half(header, 0).filter(|magic| [MAGIC_18, MAGIC_20].contains(magic))? == MAGIC_18;
        let part = |index| address.checked_add(word(header, index)?);

        let functions = part(8)?;
        let count = usize::try_from(word(header, 1)?).ok()?;
        (count < memory.bytes_from(functions)?.len() / 8).then_some(Self {
            is_old,
            count,
            names: part(4)?,
            units: part(5)?,
            files: part(6)?,
            values: part(7)?,
            functions,
            text,
            trees,
        })
    }

    /// Returns the bytes with which the runtime's `moduledata` begins, if the table is at `address`.
    pub fn module_prefix<M: Memory + ?Sized>(memory: &M, address: u64) -> Option<[[u8; 8]; 2]> {
        let names = Self::at(memory, address, 0, 0)?.names;
        Some([address.to_le_bytes(), names.to_le_bytes()])
    }

    /// Reads the table that a `moduledata` points to.
    pub fn of_module<M: Memory + ?Sized>(memory: &M, module: &[u8]) -> Option<Self> {
        let table = Self::at(memory, word(module, 0)?, word(module, 22)?, 0)?;
        let trees = word(module, if table.is_old { 38 } else { 40 })?;
        Some(Self { trees, ..table })
    }

    fn entry<M: Memory + ?Sized>(&self, memory: &M, index: usize) -> Option<u64> {
        self.text.checked_add(half(memory.bytes_from(self.functions)?, 2 * index)?.into())
    }

    fn nth<'a, M: Memory + ?Sized>(&'a self, memory: &'a M, index: usize) -> Option<Function<'a, M>> {
        let rows = memory.bytes_from(self.functions)?;
        let fields = rows.get(half(rows, 2 * index + 1)? as usize..)?;
        let addresses = self.entry(memory, index)?..self.entry(memory, index + 1)?;
        Some(Function { addresses, table: self, memory, fields })
    }

    /// Returns all functions, in the order of their addresses.
    pub fn functions<'a, M: Memory + ?Sized>(
        &'a self,
        memory: &'a M,
    ) -> impl Iterator<Item = Function<'a, M>> {
        (0..self.count).filter_map(|index| self.nth(memory, index))
    }

    /// Returns the only function that can contain an address. The caller checks whether it does.
    pub fn nearest<'a, M: Memory + ?Sized>(&'a self, memory: &'a M, address: u64) -> Option<Function<'a, M>> {
        let mut range = 0..self.count;
        while range.len() > 1 {
            let middle = range.start.midpoint(range.end);
            if self.entry(memory, middle)? <= address {
                range.start = middle;
            } else {
                range.end = middle;
            }
        }

        self.nth(memory, range.start)
    }
}

impl<'a, M: Memory + ?Sized> Function<'a, M> {
    fn text(&self, table: u64, position: u32) -> Option<&'a str> {
        CStr::from_bytes_until_nul(self.memory.bytes_from(table)?.get(position as usize..)?)
            .ok()?
            .to_str()
            .ok()
    }

    /// Returns its name with its package.
    pub fn name(&self) -> Option<&'a str> {
        self.text(self.table.names, half(self.fields, field::NAME)?)
    }

    /// Returns the index of the half that has its flags. Its further tables follow.
    const fn flags_index(&self) -> usize {
        if self.table.is_old { 9 } else { 10 }
    }

    /// Returns the values of one of its tables, each with its addresses.
    fn values(&self, index: usize) -> Values<'a> {
        let position = half(self.fields, index).filter(|position| *position != 0);
        let bytes =
            position.and_then(|position| self.memory.bytes_from(self.table.values)?.get(position as usize..));
        Values { bytes: bytes.unwrap_or_default(), value: -1, rest: self.addresses.clone(), is_first: true }
    }

    /// Returns a table's value at an address, unless it is negative.
    fn value(&self, index: usize, address: u64) -> Option<u32> {
        self.values(index).find(|(range, _)| range.contains(&address))?.1.try_into().ok()
    }

    fn path(&self, number: u32) -> Option<&'a str> {
        let index = half(self.fields, field::UNIT)? as usize + number as usize;
        self.text(self.table.files, half(self.memory.bytes_from(self.table.units)?, index)?)
    }

    /// Returns the path of the file in which it begins.
    pub fn own_path(&self) -> Option<&'a str> {
        self.path(self.value(field::FILES, self.addresses.start)?)
    }

    /// Returns the address, the path and the number of each piece of a line.
    pub fn lines(&self) -> Vec<(u64, &'a str, u32)> {
        let mut found = Vec::new();
        let mut lines = self.values(field::LINES).peekable();
        for (of_file, number) in self.values(field::FILES) {
            let path = number.try_into().ok().and_then(|number| self.path(number));
            while let Some((of_line, line)) = lines.next_if(|(range, _)| range.start < of_file.end) {
                found.extend(path.zip(line.try_into().ok()).map(|(path, line)| (of_line.start, path, line)));
            }
        }
        found
    }

    /// Returns the address at which each piece of an inlined call begins.
    pub fn inlined_starts(&self) -> Vec<u64> {
        if half(self.fields, field::TABLE_COUNT).is_none_or(|count| count as usize <= TREE_INDEXES) {
            return Vec::new();
        }
        let pieces = self.values(self.flags_index() + 1 + TREE_INDEXES);
        pieces.filter(|(_, index)| *index >= 0).map(|(range, _)| range.start).collect()
    }

    /// Returns the function that is inlined at an address, and the address of its call.
    fn inlined(&self, address: u64) -> Option<(Call<'a>, u64)> {
        const TREE: usize = 3;

        let table_count = half(self.fields, field::TABLE_COUNT)? as usize;
        let [.., data_count] = half(self.fields, self.flags_index())?.to_le_bytes();
        if table_count <= TREE_INDEXES || usize::from(data_count) <= TREE {
            return None;
        }

        let tables = self.flags_index() + 1;
        let index = self.value(tables + TREE_INDEXES, address)? as usize;
        let tree = half(self.fields, tables + table_count + TREE)?;
        let tree = self.memory.bytes_from(self.table.trees.checked_add(tree.into())?)?;

        let first = if self.table.is_old { 5 * index } else { 4 * index };
        let (kind, name) = if self.table.is_old { (2, first + 3) } else { (0, first + 1) };
        let kind = half(tree, first)?.to_le_bytes()[kind];
        let caller = self.addresses.start.checked_add(half(tree, name + 1)?.into())?;
        Some((Call { name: self.text(self.table.names, half(tree, name)?)?, kind, address }, caller))
    }

    /// Returns the functions that are inlined at an address, innermost first, and then this one.
    pub fn calls(&self, mut address: u64) -> Vec<Call<'a>> {
        let mut calls = Vec::new();
        while calls.len() < INLINED_MAX {
            let Some((call, caller)) = self.inlined(address) else {
                let [kind, ..] = half(self.fields, self.flags_index()).unwrap_or(0).to_le_bytes();
                calls.extend(self.name().map(|name| Call { name, kind, address }));
                break;
            };
            calls.push(call);
            address = caller;
        }
        calls
    }

    /// Returns the path and the number of the line at an address.
    pub fn line(&self, address: u64) -> Option<(&'a str, u32)> {
        Some((self.path(self.value(field::FILES, address)?)?, self.value(field::LINES, address)?))
    }

    /// Returns the distance from the stack pointer to the return address, if the caller is on the same stack.
    pub fn frame_size(&self, address: u64) -> Option<u32> {
        let [_, flags, ..] = half(self.fields, self.flags_index()).unwrap_or(0).to_le_bytes();
        if flags & (OUTERMOST | SWITCHES_STACKS) == 0 {
            self.value(field::FRAME_SIZES, address)
        } else {
            None
        }
    }

    /// Returns whether it has tables. Go's linker also lists the C functions of a program, without any.
    pub fn is_go(&self) -> bool {
        half(self.fields, field::FRAME_SIZES).is_some_and(|position| position != 0)
    }
}

/// Decodes a table, which has pairs of a change of the value and a number of bytes.
struct Values<'a> {
    bytes: &'a [u8],
    value: i32,
    /// The addresses of the function that are still to come.
    rest: Range<u64>,
    is_first: bool,
}

impl Values<'_> {
    fn number(&mut self) -> Option<u32> {
        let mut number = 0;
        for shift in (0..32).step_by(7) {
            let byte = self.bytes.split_off_first()?;
            number |= u32::from(byte & 127) << shift;
            if byte & 128 == 0 {
                return Some(number);
            }
        }
        None
    }
}

impl Iterator for Values<'_> {
    type Item = (Range<u64>, i32);

    fn next(&mut self) -> Option<Self::Item> {
        let change = self.number()?;
        if self.rest.is_empty() || (change == 0 && !self.is_first) {
            self.bytes = &[];
            return None;
        }
        self.is_first = false;
        self.value = self.value.wrapping_add((change >> 1).cast_signed() ^ -(change & 1).cast_signed());

        let start = self.rest.start;
        self.rest.start = start.checked_add(self.number()?.into())?;
        Some((start..self.rest.start, self.value))
    }
}
