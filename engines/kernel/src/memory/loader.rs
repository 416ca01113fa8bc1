//! Puts a program into a new address space, as Linux does: its segments, its dynamic loader, the vDSO, and a
//! stack with its arguments.

use super::regions::{Contents, Region};
use super::space::{AddressSpace, READ_WRITE};
use super::{ADDRESS_MIN, MAPPINGS, PROGRAM_BASE, STACK_TOP, page_end, page_start, vdso};
use crate::Current;
use crate::binary::{Layout, Segment};
use crate::call::{Incomplete, PAGE, Result, size};
use crate::identity::STACK_SIZE;
use crate::image::Image;
use crate::time::{SECOND, TICK};
use seaworthy_trap::{Context, Registers};
use std::sync::Arc;

/// The flags of a thread that starts: only interrupts are on.
const FIRST_FLAGS: u64 = 0x202;

/// The size of a program header.
const HEADER_SIZE: u64 = 56;

/// The smallest stack for a signal handler that the C library should accept.
const SIGNAL_STACK_MIN: u64 = 2_048;

/// A program that is about to start. Each file is a binary, and comes with its absolute path.
pub(crate) struct Start {
    /// The path that `execve` has got.
    pub(crate) name: Vec<u8>,
    pub(crate) program: (Vec<u8>, Arc<Image>),
    pub(crate) loader: Option<(Vec<u8>, Arc<Image>)>,
    pub(crate) arguments: Vec<Vec<u8>>,
    pub(crate) environment: Vec<Vec<u8>>,
}

fn layout(image: &Image) -> &Layout {
    image.binary.as_ref().expect("only binaries are loaded").layout()
}

/// The strings at the top of a stack.
struct Strings(Vec<u8>);

impl Strings {
    /// Adds a string with a final zero, and returns its distance from the first.
    fn add(&mut self, string: &[u8]) -> u64 {
        let position = self.0.len() as u64;
        self.0.extend(string);
        self.0.push(0);
        position
    }
}

impl Current<'_> {
    /// Gives this process a new address space with a program. Returns the registers of its first thread.
    pub(crate) fn load(&mut self, start: &Start) -> Result<Context> {
        let mut space = AddressSpace::new(self.kernel.setup.traps_cpuid)?;
        if let Some(coverage) = &self.kernel.setup.coverage {
            space.count_functions(&start.program.1, coverage);
        }
        self.process().space = self.kernel.spaces.add(space);

        let program = layout(&start.program.1);
        let base = if program.is_movable { PROGRAM_BASE } else { 0 };
        self.map_binary(&start.program.0, &start.program.1, base)?;
        let heap = page_end(base + program.end());
        self.space().heap = heap..heap;

        let mut entry = base.wrapping_add(program.entry);
        let mut loader_base = 0;
        if let Some((path, image)) = &start.loader {
            if layout(image).is_movable {
                loader_base = self.find_free_range(layout(image).end())?;
            }
            self.map_binary(path, image, loader_base)?;
            entry = loader_base.wrapping_add(layout(image).entry);
        }

        let account = self.process().account;
        let facts = [
            [libc::AT_SYSINFO_EHDR, self.map_vdso()?],
            [libc::AT_PHDR, base + program.headers],
            [libc::AT_PHENT, HEADER_SIZE],
            [libc::AT_PHNUM, program.header_count],
            [libc::AT_ENTRY, base.wrapping_add(program.entry)],
            [libc::AT_BASE, loader_base],
            [libc::AT_PAGESZ, PAGE],
            [libc::AT_CLKTCK, SECOND / TICK],
            [libc::AT_MINSIGSTKSZ, SIGNAL_STACK_MIN],
            [libc::AT_SECURE, 0],
            [libc::AT_UID, account.user],
            [libc::AT_EUID, account.user],
            [libc::AT_GID, account.group],
            [libc::AT_EGID, account.group],
        ];
        let top = self.build_stack(start, facts.as_flattened())?;
        let registers = Registers { rip: entry, rsp: top, flags: FIRST_FLAGS, ..Registers::default() };
        Ok(Context { registers, ..Context::default() })
    }

    fn find_free_range(&mut self, length: u64) -> Result {
        let range = self.space().regions.find_free(page_end(length), MAPPINGS);
        range.map(|range| range.start).ok_or_else(|| Incomplete::lacks("needs more than 64 TiB of addresses"))
    }

    fn map_binary(&mut self, path: &[u8], image: &Arc<Image>, base: u64) -> Result<()> {
        let layout = layout(image);
        if base + layout.segments[0].address < ADDRESS_MIN || base + layout.end() > MAPPINGS.end {
            return Err(Incomplete::lacks("has a segment at an address beyond those of a guest"));
        }

        let path: Arc<[u8]> = path.into();
        layout.segments.iter().try_for_each(|segment| self.map_segment(&path, image, segment, base))
    }

    fn map_segment(
        &mut self,
        path: &Arc<[u8]>,
        image: &Arc<Image>,
        segment: &Segment,
        base: u64,
    ) -> Result<()> {
        let writable = if segment.is_writable { libc::PROT_WRITE } else { 0 };
        let executable = if segment.is_executable { libc::PROT_EXEC } else { 0 };
        let protection = libc::PROT_READ | writable | executable;
        let start = base + segment.address;

        let mut zeros = page_start(start)..page_end(start + segment.memory_size);
        if segment.file_size > 0 {
            let file_end = start + segment.file_size;
            let contents = Contents::File {
                path: path.clone(),
                image: image.clone(),
                offset: page_start(segment.offset),
            };
            self.space().map(Region::new(zeros.start..page_end(file_end), protection, contents))?;
            zeros.start = page_end(file_end);

            // The rest of the last page has other bytes of the file.
            if segment.memory_size > segment.file_size && file_end < zeros.start {
                self.space().patch(file_end, &vec![0; size(zeros.start - file_end)])?;
            }
        }

        if !zeros.is_empty() {
            self.space().map(Region::new(zeros, protection, Contents::Private))?;
        }
        Ok(())
    }

    fn map_vdso(&mut self) -> Result {
        let start = self.find_free_range(PAGE)?;
        let contents = Contents::File { path: b"[vdso]"[..].into(), image: vdso::image(), offset: 0 };
        let protection = libc::PROT_READ | libc::PROT_EXEC;
        self.space().map(Region::new(start..start + PAGE, protection, contents))?;
        Ok(start)
    }

    /// Maps the stack, and writes the arguments, the environment and the auxiliary vector. Returns its top.
    fn build_stack(&mut self, start: &Start, facts: &[u64]) -> Result {
        const RANDOM_BYTES: u64 = 16;
        let range = STACK_TOP - STACK_SIZE..STACK_TOP;
        self.space().map(Region::new(range, READ_WRITE, Contents::Stack))?;

        let mut strings = Strings(Vec::new());
        let arguments: Vec<u64> = start.arguments.iter().map(|it| strings.add(it)).collect();
        let environment: Vec<u64> = start.environment.iter().map(|it| strings.add(it)).collect();
        let pointed_to = [
            (libc::AT_EXECFN, strings.add(&start.name)),
            (libc::AT_PLATFORM, strings.add(b"x86_64")),
            (libc::AT_RANDOM, strings.add(&self.random_bytes(RANDOM_BYTES))),
        ];
        let first = STACK_TOP.saturating_sub(strings.0.len() as u64);
        if first < STACK_TOP - STACK_SIZE / 2 {
            return Err(Incomplete::lacks("has more than 4 MiB of arguments and environment"));
        }

        let mut words = vec![arguments.len() as u64];
        for list in [arguments, environment] {
            words.extend(list.iter().map(|position| first + position));
            words.push(0);
        }
        words.extend(facts);
        words.extend(pointed_to.into_iter().flat_map(|(kind, position)| [kind, first + position]));
        words.extend([libc::AT_NULL, 0]);

        let top = (first - 8 * words.len() as u64) & !15;
        self.write_bytes(first, &strings.0)?;
        self.write_array(top, &words)?;
        Ok(top)
    }
}
