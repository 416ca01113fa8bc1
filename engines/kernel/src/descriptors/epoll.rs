//! `epoll`, which works as on Linux.
//!
//! A wake of a description makes it a candidate of each epoll that watches it. A wait asks only the
//! candidates what they are ready for. One that has answered stays a candidate, unless it is edge-triggered.
//! The seed decides the order of the events. If very many are ready, a wait asks only some of them, and the
//! next wait continues after those.

use super::{ANY, BROKEN, DescriptionId, Descriptors, Events, READABLE, Resource, events_if};
use crate::abi::{EpollEvent, Plain};
use crate::call::{Few, OnSignal, Result, fail_if, int};
use crate::calls::system_calls;
use crate::{Current, Kernel};
use core::ops::Bound;
use sim_core::small_map::SmallSet;
use std::collections::{BTreeMap, BTreeSet};
use syscalls::Errno;

/// The most epolls in a chain in which each watches the next.
const CHAIN_MAX: usize = 5;

/// The fewest ready targets among which the seed chooses, if a wait has no room for all.
const CHOICES_MIN: usize = 16;

/// The bits of an interest that are no events.
const MODES: Events = libc::EPOLLET | libc::EPOLLONESHOT | libc::EPOLLEXCLUSIVE | libc::EPOLLWAKEUP;

/// What an epoll watches. It outlasts the descriptor while the description is open.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
struct Target {
    id: DescriptionId,
    descriptor: i32,
}

#[derive(Clone, Copy, Debug)]
struct Interest {
    events: Events,
    modes: Events,
    data: u64,
}

#[derive(Clone, Debug, Default)]
pub(super) struct Epoll {
    interests: BTreeMap<Target, Interest>,
    /// The targets that may be ready.
    candidates: BTreeSet<Target>,
    /// The target after which the next wait begins, if the last one may have left some out.
    last_asked: Option<Target>,
}

impl Epoll {
    /// Returns the candidate that follows a target. The first one follows the last.
    fn candidate_after(&self, target: Option<Target>) -> Option<Target> {
        let start = target.map_or(Bound::Unbounded, Bound::Excluded);
        self.candidates.range((start, Bound::Unbounded)).next().or_else(|| self.candidates.first()).copied()
    }

    fn remove(&mut self, target: Target) {
        self.interests.remove(&target);
        self.candidates.remove(&target);
    }

    /// Notes that the program has got an event of a target.
    fn note_delivery(&mut self, target: Target) {
        let Some(interest) = self.interests.get_mut(&target) else { return };
        if interest.modes & libc::EPOLLONESHOT != 0 {
            interest.events = 0;
        }
        if interest.modes & (libc::EPOLLET | libc::EPOLLONESHOT) != 0 {
            self.candidates.remove(&target);
        }
    }
}

impl Kernel {
    /// Makes a description a candidate of the epolls that wait for any of `events`.
    pub(super) fn tell_watchers(&mut self, id: DescriptionId, events: Events) {
        for (watcher, descriptor) in Few::from_iter(self.descriptors.description(id).watchers.iter().copied())
        {
            self.propose(watcher, Target { id, descriptor }, events);
        }
    }

    fn propose(&mut self, watcher: DescriptionId, target: Target, events: Events) {
        let epoll = self.descriptors.epoll(watcher);
        if epoll.interests[&target].events & events != 0 {
            epoll.candidates.insert(target);
            self.wake(watcher, READABLE);
        }
    }
}

impl Descriptors {
    fn epoll(&mut self, id: DescriptionId) -> &mut Epoll {
        self.epolls.get_mut(&id).expect("the description is an epoll")
    }

    /// Removes a description from all epolls.
    pub(super) fn stop_watching(&mut self, id: DescriptionId) {
        for (watcher, descriptor) in core::mem::take(&mut self.description(id).watchers) {
            self.epoll(watcher).remove(Target { id, descriptor });
        }
    }

    pub(super) fn close_epoll(&mut self, id: DescriptionId) {
        for target in self.epolls.remove(&id).unwrap_or_default().interests.into_keys() {
            self.description(target.id).watchers.remove(&(id, target.descriptor));
        }
    }

    /// Returns whether one epoll may watch another: that must create no cycle and no long chain.
    fn may_nest(&self, outer: DescriptionId, inner: DescriptionId) -> bool {
        let mut length = 0;
        let mut level = SmallSet::from([outer]);
        while !level.is_empty() {
            if level.contains(&inner) {
                return false;
            }
            length += 1;
            let watchers = level.iter().flat_map(|id| &self.descriptions[id].watchers);
            level = watchers.map(|(watcher, _)| *watcher).collect();
        }

        // The chain has the epolls that watch `outer`, and also those that `inner` watches.
        level.insert(inner);
        while !level.is_empty() {
            length += 1;
            let targets = level.iter().flat_map(|id| self.epolls[id].interests.keys());
            level = targets.map(|target| target.id).filter(|id| self.epolls.contains_key(id)).collect();
        }
        length <= CHAIN_MAX
    }
}

system_calls! {
    |this|
    epoll_create(size: Int) => {
        fail_if(size <= 0, Errno::EINVAL)?;
        this.open_epoll(0)
    };
    epoll_create1(flags: Flags) => this.open_epoll(flags);
    epoll_ctl(epoll: Descriptor, operation: Int, descriptor: Descriptor, event: In<EpollEvent>) =>
        this.control_epoll(epoll, operation, descriptor, event);
    epoll_wait(epoll: Descriptor, events: Address, capacity: Int, timeout: Int) => {
        let until = this.timeout_in_millis(timeout);
        this.wait_for_events(epoll, events, capacity, until)
    };
    epoll_pwait(
        epoll: Descriptor, events: Address, capacity: Int, timeout: Int, mask: Address, mask_size: Size,
    ) => {
        let until = this.timeout_in_millis(timeout);
        this.mask_during_call(mask)?;
        this.wait_for_events(epoll, events, capacity, until)
    };
    epoll_pwait2(
        epoll: Descriptor, events: Address, capacity: Int, timeout: In<Time>, mask: Address, mask_size: Size,
    ) => {
        let until = this.timeout_at(timeout, None)?;
        this.mask_during_call(mask)?;
        this.wait_for_events(epoll, events, capacity, until)
    };
}

impl Current<'_> {
    fn open_epoll(&mut self, flags: i32) -> Result {
        fail_if(flags & !libc::EPOLL_CLOEXEC != 0, Errno::EINVAL)?;
        let id = self.kernel.descriptors.open(Resource::Epoll, libc::O_RDWR);
        self.kernel.descriptors.epolls.insert(id, Epoll::default());
        self.install(id, flags)
    }

    fn control_epoll(&mut self, epoll: i32, operation: i32, descriptor: i32, address: u64) -> Result {
        let interest =
            if operation == libc::EPOLL_CTL_DEL { None } else { Some(self.read_interest(address)?) };
        let id = self.find_description(epoll)?;
        let target = Target { id: self.find_description(descriptor)?, descriptor };
        let resource = self.description(target.id).resource;
        // A regular file is always ready, so Linux refuses to watch one.
        fail_if(matches!(resource, Resource::File(_)), Errno::EPERM)?;
        fail_if(self.description(id).resource != Resource::Epoll || id == target.id, Errno::EINVAL)?;

        let descriptors = &mut self.kernel.descriptors;
        let is_watched = descriptors.epoll(id).interests.contains_key(&target);
        match operation {
            libc::EPOLL_CTL_ADD => {
                fail_if(resource == Resource::Epoll && !descriptors.may_nest(id, target.id), Errno::ELOOP)?;
                fail_if(is_watched, Errno::EEXIST)?;
            }
            libc::EPOLL_CTL_MOD | libc::EPOLL_CTL_DEL => fail_if(!is_watched, Errno::ENOENT)?,
            _ => return Err(Errno::EINVAL.into()),
        }

        let Some(interest) = interest else {
            descriptors.epoll(id).remove(target);
            descriptors.description(target.id).watchers.remove(&(id, descriptor));
            return Ok(0);
        };
        descriptors.epoll(id).interests.insert(target, interest);
        descriptors.description(target.id).watchers.insert((id, descriptor));
        if self.readiness(target.id) & interest.events != 0 {
            self.kernel.propose(id, target, ANY);
        }
        Ok(0)
    }

    fn read_interest(&mut self, address: u64) -> Result<Interest> {
        let EpollEvent { events: bits, data } = self.read(address)?;
        // Linux reports errors and hang-ups even if the program has not asked for them.
        Ok(Interest { events: bits & !MODES | BROKEN, modes: bits & MODES, data })
    }

    /// Returns at most `limit` ready candidates with their events. Drops those that it finds not ready.
    fn ready_targets(&mut self, id: DescriptionId, limit: usize) -> Few<(Target, Events)> {
        self.notice_timers_and_signals();
        let mut ready = Few::new();
        let mut last = self.kernel.descriptors.epoll(id).last_asked;

        for _ in 0..self.kernel.descriptors.epoll(id).candidates.len() {
            if ready.len() == limit {
                break;
            }
            last = self.kernel.descriptors.epoll(id).candidate_after(last);
            let Some(target) = last else { break };

            let events = self.readiness(target.id);
            let epoll = self.kernel.descriptors.epoll(id);
            let wanted = events & epoll.interests[&target].events;
            if wanted == 0 {
                epoll.candidates.remove(&target);
            } else {
                ready.push((target, wanted));
            }
        }
        ready
    }

    pub(super) fn epoll_readiness(&mut self, id: DescriptionId) -> Events {
        events_if(&[(!self.ready_targets(id, 1).is_empty(), READABLE)])
    }

    fn wait_for_events(&mut self, epoll: i32, address: u64, capacity: i32, until: Option<u64>) -> Result {
        fail_if(!(1..=i32::MAX / int(EpollEvent::SIZE as u64)).contains(&capacity), Errno::EINVAL)?;
        let id = self.held_description(epoll)?;
        fail_if(self.description(id).resource != Resource::Epoll, Errno::EINVAL)?;

        let capacity = capacity.cast_unsigned() as usize;
        let limit = capacity.max(CHOICES_MIN);
        let mut ready = self.ready_targets(id, limit);
        if ready.is_empty() && !self.is_due(until) {
            return Err(self.wait_on(id, READABLE, until, OnSignal::Fails));
        }
        self.kernel.descriptors.epoll(id).last_asked = ready.get(limit - 1).map(|(target, _)| *target);
        self.kernel.random.shuffle(&mut ready);
        ready.truncate(capacity);

        let interests = &self.kernel.descriptors.epoll(id).interests;
        let events: Few<_> = ready
            .iter()
            .map(|&(target, events)| EpollEvent { events, data: interests[&target].data })
            .collect();
        self.write_array(address, &events)?;
        // This follows the write, so that a bad address loses no event.
        for (target, _) in &ready {
            self.kernel.descriptors.epoll(id).note_delivery(*target);
        }
        Ok(ready.len() as u64)
    }
}
