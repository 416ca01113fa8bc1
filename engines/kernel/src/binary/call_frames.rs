//! Reads `.eh_frame`, which has the extent and the frames of nearly every function, even in a stripped file.

use crate::binary::file::File;
use crate::binary::rule::Rule;
use core::ops::Range;
use gimli::{
    BaseAddresses, CfaRule, CieOrFde, EhFrame, EhFrameHdr, EhFrameOffset, EndianSlice, FrameDescriptionEntry,
    LittleEndian, ParsedEhFrameHdr, RegisterRule, UnwindContext, UnwindSection, X86_64,
};

type Reader<'a> = EndianSlice<'a, LittleEndian>;

/// Where the table is, and how an entry is found in it.
pub(crate) struct CallFrames {
    address: u64,
    bases: BaseAddresses,
    index: Index,
}

enum Index {
    /// The address of the linker's index.
    InFile(u64),
    /// The first address of each function in ascending order, with the position of its entry. GCC links a
    /// static program without an index.
    Own(Vec<(u64, usize)>),
}

fn parse_index<'a>(
    file: &'a File,
    address: u64,
    bases: &BaseAddresses,
) -> Option<ParsedEhFrameHdr<Reader<'a>>> {
    EhFrameHdr::new(file.at(address)?, LittleEndian).parse(bases, 8).ok()
}

impl CallFrames {
    pub(crate) fn read(file: &File) -> Option<Self> {
        Self::with_index(file).or_else(|| Self::without_index(file))
    }

    fn with_index(file: &File) -> Option<Self> {
        let index = file.call_frame_index()?;
        let bases = BaseAddresses::default().set_eh_frame_hdr(index);
        let parsed = parse_index(file, index, &bases)?;
        parsed.table()?;

        let address = parsed.eh_frame_ptr().direct().ok()?;
        Some(Self { address, bases: bases.set_eh_frame(address), index: Index::InFile(index) })
    }

    fn without_index(file: &File) -> Option<Self> {
        let section = file.section(".eh_frame")?;
        let bases = BaseAddresses::default().set_eh_frame(section.address);
        let table = EhFrame::new(&file.bytes[section.range], LittleEndian);

        let mut starts = Vec::new();
        let mut entries = table.entries(&bases);
        while let Ok(Some(entry)) = entries.next() {
            if let CieOrFde::Fde(entry) = entry
                && let Ok(entry) = entry.parse(EhFrame::cie_from_offset)
            {
                starts.push((entry.initial_address(), entry.offset()));
            }
        }
        starts.sort_unstable();
        Some(Self { address: section.address, bases, index: Index::Own(starts) })
    }

    fn table<'a>(&self, file: &'a File) -> Option<EhFrame<Reader<'a>>> {
        Some(EhFrame::new(file.at(self.address)?, LittleEndian))
    }

    fn entry<'a>(&self, file: &'a File, address: u64) -> Option<FrameDescriptionEntry<Reader<'a>>> {
        let position = match &self.index {
            Index::InFile(index) => {
                let parsed = parse_index(file, *index, &self.bases)?;
                let entry = parsed.table()?.lookup(address, &self.bases).ok()?.direct().ok()?;
                entry.checked_sub(self.address)?.try_into().ok()?
            }
            Index::Own(starts) => starts[..starts.partition_point(|(start, _)| *start <= address)].last()?.1,
        };
        let entry =
            self.table(file)?.fde_from_offset(&self.bases, EhFrameOffset(position), EhFrame::cie_from_offset);
        entry.ok().filter(|entry| entry.contains(address))
    }

    /// Returns the addresses of the function that contains one.
    pub(crate) fn function(&self, file: &File, address: u64) -> Option<Range<u64>> {
        // The entry of a signal's return begins one byte before its code.
        let entry = self.entry(file, address).filter(|entry| !entry.is_signal_trampoline())?;
        Some(entry.initial_address()..entry.end_address())
    }

    /// Returns the rule at an address, unless it needs an expression or another register.
    pub(crate) fn rule(&self, file: &File, address: u64) -> Option<Rule> {
        let mut context = UnwindContext::new();
        let entry = self.entry(file, address)?;
        let row =
            entry.unwind_info_for_address(&self.table(file)?, &self.bases, &mut context, address).ok()?;
        if row.register(X86_64::RA) != Some(RegisterRule::Offset(-8)) {
            return Some(Rule::Outermost);
        }

        let CfaRule::RegisterAndOffset { register, offset: size } = *row.cfa() else { return None };
        let saved_rbp = match row.register(X86_64::RBP) {
            Some(RegisterRule::Offset(distance)) => Some(distance),
            _ => None,
        };
        let from_rbp = register == X86_64::RBP;
        (from_rbp || register == X86_64::RSP).then_some(Rule::Frame { from_rbp, size, saved_rbp })
    }
}
