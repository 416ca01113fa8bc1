//! The functions in the symbol table of a file, or else those that it exports.

use crate::binary::file::{File, string_at};
use core::ops::Range;
use object::LittleEndian;
use object::elf;
use object::read::elf::{SectionHeader, Sym};

/// A function with a name and a size.
pub(crate) struct Symbol {
    pub(crate) addresses: Range<u64>,
    /// The position of its mangled name in the file.
    name: usize,
}

impl Symbol {
    pub(crate) fn name<'a>(&self, file: &'a File) -> &'a [u8] {
        string_at(&file.bytes, self.name).unwrap_or_default()
    }
}

/// The functions of a file, in the order of their addresses.
pub(crate) struct Symbols {
    all: Vec<Symbol>,
    /// Whether they are only those that it exports.
    pub(crate) is_stripped: bool,
}

impl Symbols {
    pub(crate) fn read(file: &File) -> Self {
        let mut symbols = Self::table(file, elf::SHT_SYMTAB).unwrap_or_default();
        let is_stripped = symbols.is_empty();
        if is_stripped {
            symbols = Self::table(file, elf::SHT_DYNSYM).unwrap_or_default();
        }
        symbols.sort_by_key(|symbol| symbol.addresses.start);
        Self { all: symbols, is_stripped }
    }

    fn table(file: &File, kind: elf::SectionType) -> Option<Vec<Symbol>> {
        let sections = file.sections();
        let table = sections.symbols(LittleEndian, &*file.bytes, kind).ok()?;
        let names = sections.section(table.string_section()).ok()?.sh_offset(LittleEndian);

        let functions =
            table.iter().filter(|it| it.st_type() == elf::STT_FUNC && it.st_size(LittleEndian) > 0);
        let symbols = functions.filter(|it| !it.is_undefined(LittleEndian)).filter_map(|function| {
            let start = function.st_value(LittleEndian);
            let name = names.checked_add(function.st_name(LittleEndian).into())?.try_into().ok()?;
            Some(Symbol { addresses: start..start.checked_add(function.st_size(LittleEndian))?, name })
        });
        Some(symbols.collect())
    }

    pub(crate) fn all(&self) -> &[Symbol] {
        &self.all
    }

    /// Returns the function that contains an address.
    pub(crate) fn at(&self, address: u64) -> Option<&Symbol> {
        let count = self.all.partition_point(|symbol| symbol.addresses.start <= address);
        self.all[..count].last().filter(|symbol| symbol.addresses.contains(&address))
    }
}
