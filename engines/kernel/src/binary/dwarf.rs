//! Reads the debug information in a file. Compressed sections and separate files count as absent.

use crate::binary::file::File;
use addr2line::Context;
use core::iter::from_fn;
use gimli::{
    AttributeValue, Dwarf, EndianArcSlice, FileEntry, LineProgramHeader, LittleEndian, Reader as _,
    SectionId, Unit,
};
use std::sync::{Arc, Mutex, PoisonError};

type Reader = EndianArcSlice<LittleEndian>;

/// A line of a function, which may be inlined.
pub(crate) struct SourceCall {
    /// The mangled name of the function.
    pub(crate) symbol: Option<String>,
    pub(crate) path: String,
    pub(crate) line: u32,
}

pub(crate) struct DebugInfo {
    sections: Arc<Dwarf<Reader>>,
    /// It parses each unit on first use.
    context: Mutex<Context<Reader>>,
}

impl DebugInfo {
    pub(crate) fn read(file: &File) -> Option<Self> {
        file.section(".debug_info")?;
        file.section(".debug_line")?;

        let whole = Reader::new(file.bytes.clone(), LittleEndian);
        let load =
            |id: SectionId| Ok::<_, ()>(whole.range(file.section(id.name()).map_or(0..0, |it| it.range)));
        let sections = Arc::new(Dwarf::load(load).ok()?);
        Some(Self { context: Mutex::new(Context::from_arc_dwarf(sections.clone()).ok()?), sections })
    }

    /// Returns the lines that an address is in, innermost first. Generated code has line 0.
    pub(crate) fn calls(&self, address: u64) -> Vec<SourceCall> {
        let context = self.context.lock().unwrap_or_else(PoisonError::into_inner);
        let Ok(mut frames) = context.find_frames(address).skip_all_loads() else { return Vec::new() };

        let mut calls = Vec::new();
        while let Ok(Some(frame)) = frames.next() {
            let Some(location) = frame.location else { continue };
            let Some(path) = location.file else { continue };
            let symbol = frame.function.and_then(|function| Some(function.raw_name().ok()?.into_owned()));
            calls.push(SourceCall { symbol, path: path.into(), line: location.line.unwrap_or(0) });
        }
        calls
    }

    /// Calls `add` with the address, the path and the number of each piece of a line in the wanted files.
    pub(crate) fn lines(&self, is_wanted: impl Fn(&str) -> bool, mut add: impl FnMut(u64, &str, u32)) {
        for unit in self.units() {
            self.lines_of_unit(&unit, &is_wanted, &mut add);
        }
    }

    /// Returns the address of each piece of an inlined call whose caller is in a wanted file.
    pub(crate) fn inlined_calls(&self, is_wanted: impl Fn(&str) -> bool) -> Vec<u64> {
        let mut starts = Vec::new();
        for unit in self.units() {
            let Some(paths) = self.wanted_paths(&unit, &is_wanted) else { continue };
            let mut entries = unit.entries();
            while let Ok(Some(entry)) = entries.next_dfs() {
                if let Some(AttributeValue::FileIndex(file)) = entry.attr_value(gimli::DW_AT_call_file)
                    && usize::try_from(file).is_ok_and(|file| matches!(paths.get(file), Some(Some(_))))
                    && let Ok(mut ranges) = self.sections.die_ranges(&unit, entry)
                {
                    starts.extend(from_fn(|| ranges.next().ok()?).map(|range| range.begin));
                }
            }
        }
        starts
    }

    fn units(&self) -> impl Iterator<Item = Unit<Reader>> {
        let mut headers = self.sections.units();
        from_fn(move || headers.next().ok()?).filter_map(|header| self.sections.unit(header).ok())
    }

    /// Returns the paths of a unit's wanted files at their indexes, if it has any.
    fn wanted_paths(
        &self,
        unit: &Unit<Reader>,
        is_wanted: impl Fn(&str) -> bool,
    ) -> Option<Vec<Option<String>>> {
        let header = unit.line_program.as_ref()?.header();
        let wanted_path = |index| self.path(unit, header, header.file(index)?).filter(|path| is_wanted(path));
        let paths: Vec<Option<String>> = (0..=header.file_names().len() as u64).map(wanted_path).collect();
        paths.iter().any(Option::is_some).then_some(paths)
    }

    fn lines_of_unit(
        &self,
        unit: &Unit<Reader>,
        is_wanted: impl Fn(&str) -> bool,
        mut add: impl FnMut(u64, &str, u32),
    ) {
        let Some(program) = unit.line_program.clone() else { return };
        let Some(paths) = self.wanted_paths(unit, is_wanted) else { return };

        let mut rows = program.rows();
        let mut last = None;
        let mut is_discarded = false;
        while let Ok(Some((_, row))) = rows.next_row() {
            if row.end_sequence() {
                last = None;
                continue;
            }
            // The rows of a function that the linker has discarded count from 0.
            if last.is_none() {
                is_discarded = row.address() == 0;
            }

            let line = row.line().and_then(|line| u32::try_from(line.get()).ok());
            let is_new = last.replace((row.file_index(), line)) != last;
            let path = usize::try_from(row.file_index()).ok().and_then(|index| paths.get(index)?.as_ref());
            if let (Some(path), Some(line)) = (path, line)
                && is_new
                && !is_discarded
            {
                add(row.address(), path, line);
            }
        }
    }

    fn path(
        &self,
        unit: &Unit<Reader>,
        header: &LineProgramHeader<Reader>,
        file: &FileEntry<Reader>,
    ) -> Option<String> {
        let names = [file.directory(header), Some(file.path_name())];
        let names = names.into_iter().flatten().map(|name| self.sections.attr_string(unit, name).ok());

        let mut path = String::new();
        for part in unit.comp_dir.clone().map(Some).into_iter().chain(names) {
            let part = part?.to_string_lossy().ok()?.into_owned();
            path = if part.starts_with('/') { part } else { format!("{path}/{part}") };
        }
        Some(path)
    }
}
