//! Copies the memory of a whole machine.
//!
//! A fork of a real process keeps its shared pages. So the copy gets new pages for each mapped file and each
//! piece of shared memory, and all its processes map those instead.

use super::regions::{Contents, Region};
use super::{AddressSpace, Spaces};
use crate::call::Result;
use seaworthy_trap::SharedMemory;
use std::sync::Arc;

impl Clone for Spaces {
    fn clone(&self) -> Self {
        let all = self.all.iter().map(|(id, space)| (*id, space.fork())).collect();
        let mut copy = Self { all, count: self.count, ..Self::default() };

        if let Err(why) = copy.separate_from(self) {
            for space in copy.all.values_mut() {
                space.abandon(why.clone());
            }
        }
        copy
    }
}

impl Spaces {
    fn separate_from(&mut self, original: &Self) -> Result<()> {
        for (inode, file) in original.files.iter() {
            self.files.insert(*inode, file.copy()?);
        }
        for space in self.all.values_mut() {
            space.separate_files(&self.files)?;
        }

        for old in original.shared_pieces() {
            let new = Arc::new(old.copy()?);
            for space in self.all.values_mut() {
                space.replace_piece(old, &new)?;
            }
        }
        Ok(())
    }
}

impl AddressSpace {
    fn replace_piece(&mut self, old: &Arc<SharedMemory>, new: &Arc<SharedMemory>) -> Result<()> {
        let replacement = |region: &Region| match &region.contents {
            Contents::Shared { memory, offset } if Arc::ptr_eq(memory, old) => {
                let contents = Contents::Shared { memory: new.clone(), offset: *offset };
                Some(Region { contents, ..region.clone() })
            }
            _ => None,
        };

        for region in Vec::from_iter(self.regions.iter().filter_map(replacement)) {
            self.map(region)?;
        }
        Ok(())
    }
}
