//! The tables of a file, each read on first use.

use crate::binary::call_frames::CallFrames;
use crate::binary::dwarf::DebugInfo;
use crate::binary::file::File;
use crate::binary::go::{self, GoFunction};
use crate::binary::ownership::{self, Authorship, Owner};
use crate::binary::symbols::Symbols;
use core::ops::Range;
use seaworthy_linux::pclntab;
use std::sync::OnceLock;

pub(crate) struct Tables {
    pub(crate) file: File,
    call_frames: OnceLock<Option<CallFrames>>,
    go: OnceLock<Option<pclntab::Table>>,
    go_modules: OnceLock<Vec<String>>,
    symbols: OnceLock<Symbols>,
    debug_info: OnceLock<Option<DebugInfo>>,
    authorship: OnceLock<Authorship>,
}

impl Tables {
    pub(crate) const fn new(file: File) -> Self {
        Self {
            file,
            call_frames: OnceLock::new(),
            go: OnceLock::new(),
            go_modules: OnceLock::new(),
            symbols: OnceLock::new(),
            debug_info: OnceLock::new(),
            authorship: OnceLock::new(),
        }
    }

    pub(crate) fn call_frames(&self) -> Option<&CallFrames> {
        self.call_frames.get_or_init(|| CallFrames::read(&self.file)).as_ref()
    }

    fn go(&self) -> Option<&pclntab::Table> {
        self.go.get_or_init(|| go::find_table(&self.file)).as_ref()
    }

    pub(crate) fn go_function(&self, address: u64) -> Option<GoFunction<'_>> {
        self.go()?.nearest(&self.file, address).filter(|it| it.is_go() && it.addresses.contains(&address))
    }

    pub(crate) fn go_functions(&self) -> impl Iterator<Item = GoFunction<'_>> {
        self.go().into_iter().flat_map(|table| table.functions(&self.file))
    }

    pub(crate) fn go_owner(&self, function: &str) -> Owner {
        let modules = self.go_modules.get_or_init(|| {
            let range = self.file.section(".go.buildinfo").map_or(0..0, |section| section.range);
            ownership::go_modules(&String::from_utf8_lossy(&self.file.bytes[range]))
        });
        modules
            .iter()
            .map(|module| ownership::of_go_function(module, function))
            .fold(Owner::System, Owner::max)
    }

    pub(crate) fn symbols(&self) -> &Symbols {
        self.symbols.get_or_init(|| Symbols::read(&self.file))
    }

    pub(crate) fn debug_info(&self) -> Option<&DebugInfo> {
        self.debug_info.get_or_init(|| DebugInfo::read(&self.file)).as_ref()
    }

    pub(crate) fn authorship(&self) -> &Authorship {
        let has_lines = |address| {
            self.file.at(address).is_some()
                && self.debug_info().is_some_and(|it| !it.calls(address).is_empty())
        };
        self.authorship.get_or_init(|| Authorship::read(&self.file, self.symbols(), has_lines))
    }

    /// Returns the addresses of the function that contains one.
    pub(crate) fn function(&self, address: u64) -> Option<Range<u64>> {
        let of_go = || Some(self.go_function(address)?.addresses);
        let of_symbol = || Some(self.symbols().at(address)?.addresses.clone());
        self.call_frames().and_then(|it| it.function(&self.file, address)).or_else(of_go).or_else(of_symbol)
    }
}
