//! Sets breakpoints at the lines where a thread may stall, and at the heads of known busy waits.
//!
//! A breakpoint is the instruction `int3` in place of the first byte of a line. To pass it, we put the byte
//! back for a single step. That costs several handovers, so each line is watched for a limited number
//! of visits. It takes no virtual time and no draw: a run stays the same without the breakpoints at which no
//! thread has stalled, which shrinking relies on.

use super::code::Code;
use crate::binary::Owner;
use crate::busy_waits::CodePosition;
use crate::call::{Result, size};
use crate::memory::{AddressSpace, Contents, SpaceId, Spaces};
use core::ops::Range;
use sim_core::RandomStream;
use sim_core::program::{RandomLines, Stalls};
use sim_core::small_map::{SmallMap, SmallSet};

pub(crate) const INT3: u8 = 0xcc;

/// The most lines of a binary of which a share is drawn. They are spread over all its lines.
const CANDIDATES_MAX: u64 = 2_000;

/// The visits for which a line is watched if it is drawn, and if a planned stall names it.
const DRAWN_VISITS: u32 = 16;
const PLANNED_VISITS: u32 = 2_000;

/// A line or a function that has breakpoints.
#[derive(Clone, Debug)]
struct Watch {
    name: String,
    addresses: Vec<u64>,
    visits_left: u32,
}

impl Watch {
    fn has(&self, address: u64) -> bool {
        self.visits_left > 0 && self.addresses.contains(&address)
    }
}

/// The breakpoints of one address space.
#[derive(Clone, Debug, Default)]
pub(super) struct Breakpoints {
    planned: Vec<Watch>,
    drawn: Vec<Watch>,
    /// From what those were drawn.
    random: Option<RandomLines>,
    /// The heads of the known busy waits, and their addresses in this space.
    heads: Vec<CodePosition>,
    head_addresses: Vec<u64>,
    /// The regions with code when the addresses were looked up, and the number of mappings at the last check.
    code: Vec<Range<u64>>,
    mappings: u64,
    /// The byte that each breakpoint has replaced.
    replaced: SmallMap<u64, u8>,
}

fn code_of(space: &AddressSpace) -> impl Iterator<Item = Code<'_>> {
    space.regions.iter().filter_map(Code::of)
}

fn addresses(space: &AddressSpace, name: &str) -> Vec<u64> {
    let mut addresses = Vec::new();
    for code in code_of(space).filter(|code| code.owner() != Owner::System) {
        addresses.extend(code.binary.starts(name).iter().filter_map(|start| code.address_in_memory(*start)));
    }
    addresses
}

/// Returns the names of the lines for random stalls. Machines with the same binaries draw the same.
fn draw(space: &AddressSpace, random: &RandomLines) -> SmallSet<String> {
    let stream = || RandomStream::new(random.seed, "lines", 0);
    if let Some(name) = &random.only {
        return stream().happens(random.share).then(|| name.clone()).into_iter().collect();
    }

    let mut names = SmallSet::new();
    for code in code_of(space).filter(|code| code.owner() == Owner::Program) {
        let mut stream = stream();
        let count = code.binary.line_count() as u64;
        let parts = count.min(CANDIDATES_MAX);
        for part in 0..parts {
            let index = stream.between(part * count / parts, (part + 1) * count / parts - 1);
            if stream.happens(random.share) {
                names.extend(code.binary.line_name(size(index)));
            }
        }
    }
    names
}

impl Breakpoints {
    /// Sets those that the stalls and the heads need, and removes all others.
    fn update(
        &mut self,
        space: &mut AddressSpace,
        stalls: &Stalls,
        heads: Vec<CodePosition>,
        mappings: u64,
    ) -> Result<()> {
        let has_new_code = self.note_code(space, mappings);
        let has_new_heads = heads != self.heads;
        if has_new_code || has_new_heads {
            self.find_heads(space, heads);
        }

        let has_new_plans = !stalls.planned_lines().eq(self.planned.iter().map(|watch| &watch.name));
        let random = stalls.random_lines();
        let has_new_draws = random != self.random;
        if !has_new_code && !has_new_plans && !has_new_draws {
            return if has_new_heads { self.apply(space) } else { Ok(()) };
        }

        let watch =
            |name: String, visits_left| Watch { addresses: addresses(space, &name), name, visits_left };
        self.planned = stalls.planned_lines().map(|name| watch(name.clone(), PLANNED_VISITS)).collect();
        if has_new_draws {
            self.drawn.clear();
        }
        if has_new_draws || has_new_code {
            let left: SmallMap<_, _> = self.drawn.drain(..).map(|it| (it.name, it.visits_left)).collect();
            for name in random.iter().flat_map(|random| draw(space, random)) {
                let visits_left = left.get(&name).copied().unwrap_or(DRAWN_VISITS);
                self.drawn.push(watch(name, visits_left));
            }
        }
        self.random = random;
        self.apply(space)
    }

    fn find_heads(&mut self, space: &AddressSpace, heads: Vec<CodePosition>) {
        self.head_addresses.clear();
        for code in code_of(space) {
            self.head_addresses.extend(heads.iter().filter_map(|head| code.address_of(head)));
        }
        self.heads = heads;
    }

    /// Changes the memory, so that it has the breakpoints of all heads and of all lines that are watched.
    fn apply(&mut self, space: &mut AddressSpace) -> Result<()> {
        let live = self.planned.iter().chain(&self.drawn).filter(|watch| watch.visits_left > 0);
        let lines = live.flat_map(|watch| &watch.addresses);
        let wanted: SmallSet<u64> = lines.chain(&self.head_addresses).copied().collect();
        let unwanted: Vec<u64> = self.replaced.keys().copied().filter(|it| !wanted.contains(it)).collect();
        unwanted.into_iter().try_for_each(|address| self.remove(space, address))?;
        wanted.into_iter().try_for_each(|address| self.set(space, address))
    }

    /// Returns whether the process has loaded or unloaded code since the last time.
    fn note_code(&mut self, space: &AddressSpace, mappings: u64) -> bool {
        if self.mappings == mappings && !self.code.is_empty() {
            return false;
        }
        self.mappings = mappings;

        let regions = space.regions.iter().filter(|region| Code::of(region).is_some());
        let code = regions.map(|region| region.range.clone()).collect();
        core::mem::replace(&mut self.code, code) != self.code
    }

    fn set(&mut self, space: &mut AddressSpace, address: u64) -> Result<()> {
        let mut byte = [0];
        if self.replaced.contains_key(&address) || space.read(address, &mut byte) == 0 || byte == [INT3] {
            return Ok(());
        }
        self.replaced.insert(address, byte[0]);
        space.patch(address, &[INT3])
    }

    fn remove(&mut self, space: &mut AddressSpace, address: u64) -> Result<()> {
        let Some(original) = self.replaced.remove(&address) else { return Ok(()) };

        // The program may have unloaded the code, and even mapped something else there.
        let mut byte = [0];
        space.read(address, &mut byte);
        let contents = space.regions.at(address).map(|region| &region.contents);
        let is_there = byte == [INT3] && matches!(contents, Some(Contents::File { .. }));
        if is_there { space.patch(address, &[original]) } else { Ok(()) }
    }

    /// Returns the byte that the breakpoint at an address has replaced, if there is one.
    pub(super) fn replaced(&self, address: u64) -> Option<u8> {
        self.replaced.get(&address).copied()
    }

    /// Returns whether a thread may stall at an address.
    pub(super) fn is_watched(&self, address: u64) -> bool {
        self.planned.iter().chain(&self.drawn).any(|watch| watch.has(address))
    }

    pub(super) fn is_head(&self, address: u64) -> bool {
        self.head_addresses.contains(&address)
    }

    /// Counts a visit of a breakpoint, and removes those that have had enough. Returns whether it was drawn.
    pub(super) fn visit(&mut self, space: &mut AddressSpace, address: u64) -> Result<bool> {
        let is_drawn = self.drawn.iter().any(|watch| watch.has(address));

        let mut ended = Vec::new();
        for watch in self.planned.iter_mut().chain(&mut self.drawn).filter(|watch| watch.has(address)) {
            watch.visits_left -= 1;
            if watch.visits_left == 0 {
                ended.extend(&watch.addresses);
            }
        }

        ended.retain(|address| !self.is_watched(*address) && !self.is_head(*address));
        ended.into_iter().try_for_each(|address| self.remove(space, address))?;
        Ok(is_drawn)
    }
}

/// The breakpoints of a machine.
#[derive(Clone, Debug, Default)]
pub(crate) struct AllBreakpoints {
    by_space: SmallMap<SpaceId, Breakpoints>,
    /// The number of calls so far that may have loaded or unloaded code.
    mappings: u64,
}

impl AllBreakpoints {
    pub(super) fn of(&mut self, id: SpaceId) -> Option<&mut Breakpoints> {
        self.by_space.get_mut(&id)
    }

    /// Returns the byte that each breakpoint of an address space has replaced.
    pub(crate) fn replaced_bytes(&self, id: SpaceId) -> SmallMap<u64, u8> {
        self.by_space.get(&id).map(|breakpoints| breakpoints.replaced.clone()).unwrap_or_default()
    }

    pub(super) const fn note_mapping(&mut self) {
        self.mappings += 1;
    }

    /// Notes that an address space is a copy of another one, with its breakpoints.
    pub(crate) fn pass_on(&mut self, parent: SpaceId, child: SpaceId) {
        if let Some(breakpoints) = self.by_space.get(&parent) {
            self.by_space.insert(child, breakpoints.clone());
        }
    }

    /// Gives an address space the breakpoints that the stalls and the heads of busy waits need.
    pub(super) fn update(
        &mut self,
        spaces: &mut Spaces,
        id: SpaceId,
        stalls: &Stalls,
        heads: Vec<CodePosition>,
    ) -> Result<()> {
        let is_idle = stalls.is_idle() && heads.is_empty();
        if is_idle && !self.by_space.contains_key(&id) {
            return Ok(());
        }

        self.by_space.retain(|id, _| spaces.get(*id).is_some());
        self.by_space.get_or_default(id).update(spaces.get_mut(id), stalls, heads, self.mappings)?;
        if is_idle {
            self.by_space.remove(&id);
        }
        Ok(())
    }
}
