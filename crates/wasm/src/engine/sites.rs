//! Finds the site of a stall point. This runs at every lock, so the answers are kept in a tree of return addresses.

use super::stack::{Cursor, Stack, Walker};
use seaworthy_program::Site;
use std::sync::Arc;

/// Recursion can lead to any number of paths. The tree starts again at this size.
const NODES_MAX: usize = 20_000;

/// The kinds of stall points, by the numbers that the program uses.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Point {
    Before,
    After,
    BeforeLock,
    AfterUnlock,
}

impl Point {
    pub(super) const ALL: [Self; 4] = [Self::Before, Self::After, Self::BeforeLock, Self::AfterUnlock];

    /// Returns whether this is a stall point although a function with this name lies between it and the program's own code.
    fn counts_inside(self, name: &str) -> bool {
        match self {
            Self::Before | Self::After => true,
            // Our own packages switch goroutines only where they say so. A pool locks only after a collection.
            Self::BeforeLock => !name.starts_with("seaworthy/") && !name.starts_with("sync.(*Pool)"),
            Self::AfterUnlock => name.starts_with("sync.") && name.ends_with("Unlock"),
        }
    }
}

/// What follows from the return addresses up to here.
#[derive(Clone, Copy)]
enum Next {
    /// The site depends on the caller too, which this node looks up.
    Caller { frame_size: u32, node: usize },
    /// The index of the site, if there is one.
    Site(Option<usize>),
}

/// The sites that one machine has met.
pub(super) struct Sites {
    /// Each node is sorted by return address. The first ones are the roots for the kinds of points.
    nodes: Vec<Vec<(u64, Next)>>,
    /// The sites with their keys.
    sites: Vec<(u64, Arc<Site>)>,
}

impl Sites {
    pub(super) fn new() -> Self {
        Self { nodes: vec![Vec::new(); Point::ALL.len()], sites: Vec::new() }
    }

    /// Returns the site of a point, with its key.
    pub(super) fn find(
        &mut self,
        walker: &mut Walker,
        memory: &[u8],
        start: Cursor,
        point: Point,
    ) -> Option<&(u64, Arc<Site>)> {
        let (mut node, mut cursor) = (point as usize, start);
        let site = loop {
            let edges = &self.nodes[node];
            match edges.binary_search_by_key(&cursor.pc, |(pc, _)| *pc).map(|index| edges[index].1) {
                Ok(Next::Caller { frame_size, node: next }) => {
                    (node, cursor) = (next, cursor.caller(memory, frame_size)?);
                }
                Ok(Next::Site(site)) => break site,
                Err(_) => break self.learn(walker, memory, start, point),
            }
        };
        Some(&self.sites[site?])
    }

    #[cold]
    fn learn(&mut self, walker: &mut Walker, memory: &[u8], start: Cursor, point: Point) -> Option<usize> {
        if self.nodes.len() + self.sites.len() > NODES_MAX {
            *self = Self::new();
        }
        let counts = |stack: &Stack| stack.inner.iter().all(|name| point.counts_inside(name));
        let (mut path, mut stack) = (Vec::new(), Stack::default());
        walker.walk(memory, start, |pc, place| {
            path.push((pc, place.frame_size));
            stack.extend(&place.calls);
            stack.frames.len() < Site::FRAMES_MAX && counts(&stack)
        })?;
        stack.frames.truncate(Site::FRAMES_MAX);
        let site = (!stack.frames.is_empty() && counts(&stack)).then(|| {
            let is_after = matches!(point, Point::After | Point::AfterUnlock);
            let site = Site { call: stack.call(), is_after, frames: stack.frames };
            self.sites.push((site.key(), Arc::new(site)));
            self.sites.len() - 1
        });

        let mut node = point as usize;
        for (depth, (pc, frame_size)) in (1..).zip(&path) {
            let index = self.nodes[node].binary_search_by_key(pc, |(pc, _)| *pc).unwrap_or_else(|index| {
                let next = frame_size.filter(|_| depth < path.len()).map_or(Next::Site(site), |frame_size| {
                    self.nodes.push(Vec::new());
                    Next::Caller { frame_size, node: self.nodes.len() - 1 }
                });
                self.nodes[node].insert(index, (*pc, next));
                index
            });
            if let Next::Caller { node: next, .. } = self.nodes[node][index].1 {
                node = next;
            }
        }
        site
    }
}
