//! `poll` and `select`, with their variants.

use super::{BROKEN, DescriptionId, Events, READABLE, WRITABLE};
use crate::Current;
use crate::abi::{PollRequest, Time};
use crate::call::{Incomplete, Result, fail_if, short, word};
use crate::calls::system_calls;
use crate::identity::DESCRIPTORS_MAX;
use crate::time::{MICROSECOND, SECOND};
use syscalls::Errno;

/// The event of a descriptor that is not open.
const INVALID: Events = libc::POLLNVAL as Events;

/// The events that put a descriptor into each of the three sets of `select`.
const SELECTED: [Events; 3] = [READABLE | BROKEN, WRITABLE | libc::EPOLLERR, libc::EPOLLPRI];

system_calls! {
    |this|
    poll(requests: Address, count: Int, timeout: Int) => {
        let until = this.timeout_in_millis(timeout);
        this.poll(requests, count, until)
    };
    ppoll(requests: Address, count: Int, timeout: In<Time>, mask: Address, mask_size: Size) => {
        this.mask_during_call(mask)?;
        this.with_time_left(timeout, 1, |this, until| this.poll(requests, count, until))
    };
    select(count: Int, read: Address, write: Address, except: Address, timeout: In<Time>) => {
        let sets = [read, write, except];
        this.with_time_left(timeout, MICROSECOND, |this, until| this.select(count, sets, until))
    };
    pselect6(
        count: Int, read: Address, write: Address, except: Address, timeout: In<Time>, mask: Address,
    ) => {
        this.mask_during_select(mask)?;
        this.with_time_left(timeout, 1, |this, until| this.select(count, [read, write, except], until))
    };
}

impl Current<'_> {
    /// Blocks the signals of `pselect6`, which takes the address of their address.
    fn mask_during_select(&mut self, address: u64) -> Result<()> {
        if address == 0 || self.thread().attempt.is_repeated {
            return Ok(());
        }
        let mask: u64 = self.read(address)?;
        self.mask_during_call(mask)
    }

    /// Makes a call with the timeout at an address, which may be null, and leaves the rest of the time there.
    fn with_time_left(
        &mut self,
        address: u64,
        unit: u64,
        call: impl FnOnce(&mut Self, Option<u64>) -> Result,
    ) -> Result {
        if address == 0 {
            return call(self, None);
        }
        let mut time: Time = self.read(address)?;
        if unit == MICROSECOND && time.seconds >= 0 && time.fraction > 0 {
            // `select` accepts more than a second of microseconds.
            let per_second = (SECOND / unit).cast_signed();
            time.seconds = time.seconds.checked_add(time.fraction / per_second).ok_or(Errno::EINVAL)?;
            time.fraction %= per_second;
        }
        let span = time.to_nanos(unit)?;
        let until = self.timeout(Some(span));

        let result = call(self, until);
        if span > 0 && (!matches!(result, Err(Incomplete::Waits(_))) || self.has_signal()) {
            let left = until.map_or(0, |until| until.saturating_sub(self.kernel.now));
            // Linux ignores a timeout that it cannot write.
            self.write(address, Time::from_nanos(left.min(span), unit)).ok();
        }
        result
    }

    /// Returns which of `events` a descriptor has, and adds it to those for which the call would wait.
    fn watch(
        &mut self,
        descriptor: i32,
        events: Events,
        watched: &mut Vec<(DescriptionId, Events)>,
    ) -> Events {
        let Ok(id) = self.find_description(descriptor) else { return INVALID };
        if self.description(id).flags & libc::O_PATH != 0 {
            return INVALID;
        }
        watched.push((id, events));
        self.readiness(id) & events
    }

    /// Returns whether a call that has found nothing returns 0. A signal comes before its timeout.
    fn gives_up(&self, until: Option<u64>) -> bool {
        self.is_due(until) && !self.has_signal()
    }

    fn poll(&mut self, address: u64, count: i32, until: Option<u64>) -> Result {
        let count = word(count);
        fail_if(count > DESCRIPTORS_MAX, Errno::EINVAL)?;
        let before: Vec<PollRequest> = self.read_array(address, count)?;

        let mut requests = before.clone();
        let mut watched = Vec::new();
        let mut ready = 0;
        for request in &mut requests {
            let descriptor = request.descriptor;
            let wanted = Events::from(request.wanted) | BROKEN;
            let events = if descriptor < 0 { 0 } else { self.watch(descriptor, wanted, &mut watched) };
            request.found = short(events);
            ready += u64::from(events != 0);
        }

        if requests != before {
            self.write_array(address, &requests)?;
        }
        if ready > 0 || self.gives_up(until) { Ok(ready) } else { Err(self.wait_on_any(watched, until)) }
    }

    fn select(&mut self, limit: i32, sets: [u64; 3], until: Option<u64>) -> Result {
        // Linux looks no further than its table goes. Programs rely on that when they pass their limit.
        let count = u64::try_from(limit).or(Err(Errno::EINVAL))?.min(self.table_size());
        let mut answers = Vec::new();
        let mut watched = Vec::new();

        for (address, events) in sets.into_iter().zip(SELECTED) {
            if address != 0 {
                let set = self.read_bytes(address, count.div_ceil(64) * 8)?;
                answers.push((address, self.select_from(&set, limit, events, &mut watched)?));
            }
        }

        let ready: u32 = answers.iter().flat_map(|(_, set)| set).map(|byte| byte.count_ones()).sum();
        if ready == 0 && !self.gives_up(until) {
            return Err(self.wait_on_any(watched, until));
        }
        for (address, set) in answers {
            self.write_bytes(address, &set)?;
        }
        Ok(ready.into())
    }

    /// Returns the descriptors of a set, below `count`, that have any of `events`.
    fn select_from(
        &mut self,
        set: &[u8],
        count: i32,
        events: Events,
        watched: &mut Vec<(DescriptionId, Events)>,
    ) -> Result<Vec<u8>> {
        let mut ready = vec![0; set.len()];
        for (descriptor, index) in (0..count).zip(0..set.len() * 8) {
            let bit = 1 << (index % 8);
            if set[index / 8] & bit == 0 {
                continue;
            }

            let found = self.watch(descriptor, events, watched);
            // A descriptor that was closed during the wait counts as ready.
            fail_if(found == INVALID && !self.thread().attempt.is_repeated, Errno::EBADF)?;
            if found != 0 {
                ready[index / 8] |= bit;
            }
        }
        Ok(ready)
    }
}
