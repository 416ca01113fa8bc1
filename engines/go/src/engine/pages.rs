//! Saves a memory as the pages that differ from the module's data, and restores it into a memory that was
//! used before.
//!
//! A page fault costs far more than a copy of the page, so memories are reused and never given back to the
//! system. The largest run therefore determines the peak memory of a campaign.

use std::fs::File;
use std::sync::Arc;

const SIZE: usize = 4096;
static ZERO: [u8; SIZE] = [0; SIZE];

/// Finds the pages that may have been written since a memory was created.
pub(super) struct Tracker {
    /// The page table of this process, if the system shows it. Without it every page may have been written.
    page_table: Option<File>,
}

impl Tracker {
    pub(super) fn new() -> Self {
        // On other processors the size of a page varies.
        let is_known = cfg!(all(target_os = "linux", target_arch = "x86_64"));
        let tracker = Self { page_table: is_known.then(|| File::open("/proc/self/pagemap").ok()).flatten() };
        // Some sandboxes have the file, but nothing in it.
        let probe = std::hint::black_box(vec![1; 2 * SIZE]);
        let page = &probe[probe.as_ptr().align_offset(SIZE)..][..SIZE];
        if tracker.written(page) == [0] { tracker } else { Self { page_table: None } }
    }

    /// Returns the numbers of these pages, in order.
    pub(super) fn written(&self, memory: &[u8]) -> Vec<usize> {
        self.private(memory).unwrap_or_else(|| (0..memory.len() / SIZE).collect())
    }

    #[cfg(unix)]
    fn private(&self, memory: &[u8]) -> Option<Vec<usize>> {
        use std::os::unix::fs::FileExt;
        let present_or_swapped = 0b1100_0000;
        let from_file = 0b0010_0000;
        let mut entries = vec![0; memory.len() / SIZE * 8];
        self.page_table
            .as_ref()?
            .read_exact_at(&mut entries, (memory.as_ptr().addr() / SIZE * 8) as u64)
            .ok()?;
        let flags = entries.as_chunks::<8>().0.iter().map(|entry| entry[7]).enumerate();
        let private = flags.filter(|(_, flags)| flags & present_or_swapped != 0 && flags & from_file == 0);
        Some(private.map(|(number, _)| number).collect())
    }

    #[cfg(not(unix))]
    fn private(&self, _: &[u8]) -> Option<Vec<usize>> {
        self.page_table.as_ref().and(None)
    }
}

/// The pages of a memory that differ from the module's data, in order.
#[derive(Default)]
pub(super) struct Pages(Vec<(usize, Arc<[u8; SIZE]>)>);

fn initial(data: &[u8], number: usize) -> &[u8; SIZE] {
    data.as_chunks().0.get(number).unwrap_or(&ZERO)
}

impl Pages {
    fn get(&self, number: usize) -> Option<&Arc<[u8; SIZE]>> {
        self.0.binary_search_by_key(&number, |(number, _)| *number).ok().map(|index| &self.0[index].1)
    }

    /// Saves a memory. It shares the pages that have not changed with an `earlier` result.
    pub(super) fn save(memory: &[u8], written: &[usize], data: &[u8], earlier: &Self) -> Self {
        let (pages, _) = memory.as_chunks::<SIZE>();
        let save = |&number: &usize| match earlier.get(number) {
            Some(page) if **page == pages[number] => Some((number, page.clone())),
            _ => (pages[number] != *initial(data, number)).then(|| (number, Arc::new(pages[number]))),
        };
        Self(written.iter().filter_map(save).collect())
    }

    /// Makes a memory equal to the one that was saved.
    pub(super) fn restore(&self, memory: &mut [u8], written: &[usize], data: &[u8]) {
        let (pages, _) = memory.as_chunks_mut::<SIZE>();
        for &number in written.iter().filter(|number| self.get(**number).is_none()) {
            if pages[number] != *initial(data, number) {
                pages[number] = *initial(data, number);
            }
        }
        for (number, page) in &self.0 {
            pages[*number] = **page;
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_used_memory_becomes_the_saved_one_and_copies_share_their_pages() {
        let data = vec![7; 2 * SIZE];
        let with = |changes: &[usize]| {
            let mut memory = [&data[..], &[0; 4 * SIZE]].concat();
            for number in changes {
                memory[number * SIZE + 9] = 1;
            }
            memory
        };
        let written = Tracker { page_table: None }.written(&with(&[]));
        let first = Pages::save(&with(&[1, 3]), &written, &data, &Pages::default());
        let second = Pages::save(&with(&[3, 4]), &written, &data, &first);
        assert_eq!(second.0.iter().map(|(number, _)| *number).collect::<Vec<_>>(), [3, 4]);
        assert!(Arc::ptr_eq(first.get(3).unwrap(), second.get(3).unwrap()));
        let mut used = with(&[0, 1, 5]);
        second.restore(&mut used, &written, &data);
        assert!(used == with(&[3, 4]));
    }
}
