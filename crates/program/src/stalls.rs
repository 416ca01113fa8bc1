//! Decides which threads of one node stall, and for how long.
//!
//! A stall stands for what an operating system or a collector can do to any thread. It matters if a whole
//! election fits into it.

use crate::Site;
use serde::{Deserialize, Serialize};
use sim_core::{Digest, Ratio, Span};
use std::collections::BTreeMap;
use std::sync::Arc;

/// A thread that stalls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    /// Where.
    pub site: Site,
    /// Which visit of the site this is at this instant, from 1.
    pub nth: u32,
    /// How long.
    pub span: Span,
}

/// A stall that a scenario asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedStall {
    /// The function that is called. `None` matches all.
    pub call: Option<String>,
    /// Whether the call has had its effect. `None` matches both.
    pub is_after: Option<bool>,
    /// [Names](crate::Frame::is) of frames that the site has in this order, innermost first.
    pub frames: Vec<String>,
    /// Which matching visit from now on, from 1.
    pub nth: u32,
    /// How long.
    pub span: Span,
}

impl PlannedStall {
    fn matches(&self, site: &Site) -> bool {
        let mut frames = site.frames.iter();
        self.call.as_ref().is_none_or(|call| *call == site.call)
            && self.is_after.is_none_or(|is_after| is_after == site.is_after)
            && self.frames.iter().all(|name| frames.any(|frame| frame.is(name)))
    }
}

/// Stalls at a random part of the sites. The first visits of a site stall most, so that rare code, such as
/// winning an election, stalls as often as the heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RandomStalls {
    /// Chooses the sites. Nodes with the same number have the same sites.
    pub sites_seed: u64,
    /// Chooses the visits and the lengths.
    pub seed: u64,
    /// The share of the sites.
    pub sites: Ratio,
    /// The longest stall.
    pub longest: Span,
}

/// The stalls that are still to come on one node. They outlast its crashes.
#[derive(Clone, Debug, Default)]
pub struct Stalls {
    planned: Vec<PlannedStall>,
    /// The planned stalls that were ended before a thread reached them.
    dropped: Vec<PlannedStall>,
    random: Option<RandomStalls>,
    /// How often each chosen site was visited, by its key.
    visits: BTreeMap<u64, u64>,
    /// The current instant, and the keys of the sites that were visited in it.
    instant: (u64, Vec<u64>),
}

fn mix(first: u64, second: u64) -> u64 {
    let mut digest = Digest::new();
    digest.pair(first, second);
    digest.value()
}

impl Stalls {
    /// Adds a stall.
    pub fn plan(&mut self, stall: PlannedStall) {
        self.planned.push(stall);
    }

    /// Begins random stalls, in place of earlier ones. `None` ends them.
    pub fn set_random(&mut self, random: Option<RandomStalls>) {
        self.random = random;
    }

    /// Ends all stalls that are still to come.
    pub fn end(&mut self) {
        self.dropped.append(&mut self.planned);
        *self = Self { dropped: std::mem::take(&mut self.dropped), ..Self::default() };
    }

    /// Returns the planned stalls that no thread has reached.
    pub fn missed(&self) -> impl Iterator<Item = &PlannedStall> {
        self.dropped.iter().chain(&self.planned)
    }

    /// Changes which later visits stall at random, and for how long.
    pub fn reseed(&mut self, seed: u64) {
        if let Some(random) = &mut self.random {
            random.seed = mix(random.seed, seed);
        }
    }

    /// Returns whether no thread can stall. An engine then need not find out where its threads are.
    #[must_use]
    pub const fn is_idle(&self) -> bool {
        self.planned.is_empty() && self.random.is_none()
    }

    /// Sets the true time of the next visits.
    pub fn set_time(&mut self, now: u64) {
        if self.instant.0 != now {
            self.instant.0 = now;
            self.instant.1.clear();
        }
    }

    /// Counts a visit of a site with this [key](Site::key). Returns the stall if the thread must wait.
    pub fn visit(&mut self, key: u64, site: &Arc<Site>) -> Option<Stall> {
        self.instant.1.push(key);
        let span = self.planned_span(site).or_else(|| self.random_span(key))?;
        let visits = self.instant.1.iter().filter(|other| **other == key).count();
        Some(Stall { site: Site::clone(site), nth: u32::try_from(visits).unwrap_or(u32::MAX), span })
    }

    fn planned_span(&mut self, site: &Site) -> Option<Span> {
        let mut span = None;
        self.planned.retain_mut(|stall| {
            if !stall.matches(site) {
                return true;
            }
            stall.nth = stall.nth.saturating_sub(1);
            let is_due = stall.nth == 0;
            span = span.max(is_due.then_some(stall.span));
            !is_due
        });
        span
    }

    fn random_span(&mut self, key: u64) -> Option<Span> {
        let random = self.random?;
        if mix(random.sites_seed, key) % 1_000_000 >= random.sites.ppm().into() {
            return None;
        }
        let visits = self.visits.entry(key).or_default();
        *visits += 1;
        let draw = mix(mix(random.seed, key), *visits);
        let micros = 1 + mix(draw, 0) % (random.longest.nanos() / 1_000).max(1);
        draw.is_multiple_of(*visits + 1).then(|| Span::from_nanos(micros * 1_000))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::Frame;

    fn site(lines: &[u32]) -> Arc<Site> {
        let frame = |line: &u32| Frame { function: format!("f{line}"), file: "a.go".into(), line: *line };
        Arc::new(Site { call: "Lock".into(), is_after: false, frames: lines.iter().map(frame).collect() })
    }

    #[test]
    fn a_planned_stall_happens_once_at_the_visit_that_it_names() {
        let mut stalls = Stalls::default();
        let span = Span::from_millis(5);
        let frames = vec!["a.go:1".to_string(), "f3".to_string()];
        stalls.plan(PlannedStall { call: Some("Lock".into()), is_after: None, frames, nth: 2, span });
        let sites = [site(&[1, 2]), site(&[3, 1]), site(&[1, 2, 3]), site(&[1, 2, 3]), site(&[1, 2, 3])];
        let seen = sites.map(|site| stalls.visit(site.key(), &site).map(|stall| (stall.nth, stall.span)));
        assert_eq!(seen, [None, None, None, Some((2, span)), None]);
        assert!(stalls.is_idle());
    }

    #[test]
    fn random_stalls_choose_their_share_of_the_sites_and_prefer_first_visits() {
        let run = || {
            let mut stalls = Stalls::default();
            let longest = Span::from_secs(1);
            stalls.set_random(Some(RandomStalls {
                sites_seed: 1,
                seed: 2,
                sites: Ratio::from_percent(10),
                longest,
            }));
            let sites: Vec<_> = (0..2_000).map(|line| site(&[line])).collect();
            let round = |now| {
                stalls.set_time(now);
                let stalled = sites.iter().filter_map(|site| stalls.visit(site.key(), site));
                stalled.inspect(|stall| assert!(stall.span <= longest && stall.nth == 1)).count()
            };
            (0..20).map(round).collect::<Vec<_>>()
        };
        let counts = run();
        assert!((70..130).contains(&counts[0]) && counts[19] < 25, "{counts:?}");
        assert_eq!(counts, run());
    }
}
