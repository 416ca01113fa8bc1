//! Decides which threads of one node stall, and for how long.
//!
//! A stall stands for what an operating system or a collector can do to any thread. It matters if a whole
//! election fits into it. A drag is a short stall at every visit of a site: it widens a window of
//! microseconds, so that a timer or a crash falls into it.

use crate::program::Site;
use crate::{Digest, Ratio, Span};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// A thread that stalls.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Stall {
    /// Where.
    pub site: Site,
    /// Which visit of the site this is at this instant, from 1.
    pub nth: u32,
    /// How long, or [`Stall::UNTIL_RELEASED`].
    pub span: Span,
    /// Its kind.
    #[serde(default, skip_serializing_if = "StallKind::is_plain")]
    pub kind: StallKind,
}

impl Stall {
    /// The span of a stall that lasts until it is released, or until its process ends.
    pub const UNTIL_RELEASED: Span = Span::MAX;

    /// Returns whether it lasts until it is released.
    #[must_use]
    pub fn is_open_ended(&self) -> bool {
        self.span == Self::UNTIL_RELEASED
    }

    /// Returns the time at which it ends by itself, if it begins `now`.
    #[must_use]
    pub fn end(&self, now: u64) -> Option<u64> {
        (!self.is_open_ended()).then(|| now.saturating_add(self.span.nanos()))
    }
}

/// The kind of a stall.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum StallKind {
    /// It comes at one visit, and the thread goes on after it.
    #[default]
    Plain,
    /// It comes at every visit of its site.
    Drag,
    /// It comes at one visit, and the process is killed at its end.
    Kill,
}

impl StallKind {
    fn is_plain(&self) -> bool {
        *self == Self::Plain
    }

    const fn of_one_visit(kills: bool) -> Self {
        if kills { Self::Kill } else { Self::Plain }
    }
}

/// A stall that a scenario asks for.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlannedStall {
    /// The function that is called. `None` matches all.
    pub call: Option<String>,
    /// Whether the call has had its effect. `None` matches both.
    pub is_after: Option<bool>,
    /// [Names](crate::program::Frame::is) of frames that the site has in this order, innermost first.
    pub frames: Vec<String>,
    /// The number of the file site whose operations count in place of calls. The caller keeps the sites.
    pub file_site: Option<usize>,
    /// Which matching visit from now on, from 1.
    pub nth: u32,
    /// How long.
    pub span: Span,
    /// Whether the process is killed at its end.
    pub kills: bool,
}

impl PlannedStall {
    fn matches_call(&self, call: &str, is_after: bool) -> bool {
        self.file_site.is_none()
            && self.call.as_ref().is_none_or(|own| own == call)
            && self.is_after.is_none_or(|own| own == is_after)
    }

    fn matches(&self, site: &Site) -> bool {
        self.matches_call(&site.call, site.is_after) && site.has_frames(&self.frames)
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
    /// The share of the stalls that end in a kill.
    pub kills: Ratio,
}

/// The source lines at which an engine lets threads stall at random.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RandomLines {
    /// Chooses the lines.
    pub seed: u64,
    /// The share of the lines.
    pub share: Ratio,
    /// The [name](crate::program::Frame::is) of the only line or function to choose from.
    pub only: Option<String>,
}

/// Random stalls at the sites that have certain frames.
#[derive(Clone, Debug)]
struct StallsAt {
    random: RandomStalls,
    frames: Vec<String>,
}

impl StallsAt {
    fn chooses(&self, key: u64, site: &Site) -> bool {
        is_within(mix(self.random.sites_seed, key), self.random.sites) && site.has_frames(&self.frames)
    }
}

/// The longest drag is halved up to this many times, so that each order of magnitude is equally likely.
const DRAG_HALVINGS: u64 = 6;

/// The stalls that are still to come on one node. They outlast its crashes.
#[derive(Clone, Debug, Default)]
pub struct Stalls {
    planned: Vec<PlannedStall>,
    /// The planned stalls that were ended before a thread reached them.
    dropped: Vec<PlannedStall>,
    random: Option<StallsAt>,
    drags: Vec<StallsAt>,
    /// The index of the drag of each site that was visited, by its key.
    dragged: BTreeMap<u64, Option<usize>>,
    /// How often each chosen site was visited, by its key.
    visits: BTreeMap<u64, u64>,
    /// The current instant, and the keys of the sites that were visited in it.
    instant: (u64, Vec<u64>),
    /// The true time at which all stalls so far are over, apart from the open-ended ones.
    over_at: u64,
    /// Whether a thread waits for its release.
    is_holding: bool,
    /// The stall that is due before the file operation of the current call.
    due: Option<(StallKind, Span)>,
}

fn mix(first: u64, second: u64) -> u64 {
    let mut digest = Digest::new();
    digest.pair(first, second);
    digest.value()
}

fn is_within(draw: u64, share: Ratio) -> bool {
    draw % 1_000_000 < share.ppm().into()
}

impl Stalls {
    /// Adds a stall.
    pub fn plan(&mut self, stall: PlannedStall) {
        self.planned.push(stall);
    }

    /// Begins random stalls, in place of earlier ones. `None` ends them.
    pub fn set_random(&mut self, random: Option<RandomStalls>) {
        self.random = random.map(|random| StallsAt { random, frames: Vec::new() });
    }

    /// Begins random stalls in place of earlier ones, only at sites that [have](Site::has_frames) `frames`.
    pub fn set_random_at(&mut self, random: RandomStalls, frames: Vec<String>) {
        self.random = Some(StallsAt { random, frames });
    }

    /// Adds drags at sites that have `frames`. They come only before a call, and never end in a kill.
    pub fn add_drags(&mut self, random: RandomStalls, frames: Vec<String>) {
        self.drags.push(StallsAt { random, frames });
        self.dragged.clear();
    }

    /// Ends all drags.
    pub fn end_drags(&mut self) {
        self.drags.clear();
    }

    /// Ends all stalls that are still to come.
    pub fn end(&mut self) {
        self.dropped.append(&mut self.planned);
        *self = Self { dropped: std::mem::take(&mut self.dropped), ..Self::default() };
    }

    /// Ends the planned stalls, and notes that all threads go on. Returns whether there was any such stall,
    /// or a stalled thread at this true time.
    pub fn release(&mut self, now: u64) -> bool {
        let has_effect = !self.planned.is_empty() || self.has_stalled_thread(now);
        self.dropped.append(&mut self.planned);
        self.over_at = 0;
        self.is_holding = false;
        has_effect
    }

    /// Notes that the node starts again, so that no thread waits for its release any more.
    pub const fn note_start(&mut self) {
        self.is_holding = false;
    }

    /// Returns the planned stalls that no thread has reached.
    pub fn missed(&self) -> impl Iterator<Item = &PlannedStall> {
        self.dropped.iter().chain(&self.planned)
    }

    /// Changes which later visits stall at random, and for how long.
    pub fn reseed(&mut self, seed: u64) {
        for StallsAt { random, .. } in self.random.iter_mut().chain(&mut self.drags) {
            random.seed = mix(random.seed, seed);
        }
    }

    /// Returns whether no thread can stall. An engine then need not find out where its threads are.
    #[must_use]
    pub const fn is_idle(&self) -> bool {
        self.planned.is_empty() && self.random.is_none() && self.drags.is_empty()
    }

    /// Returns whether a stall that has begun lasts beyond this true time.
    #[must_use]
    pub const fn has_stalled_thread(&self, now: u64) -> bool {
        self.is_holding || now < self.over_at
    }

    /// Returns whether a thread can stall before or after a call with this name, at any site.
    #[must_use]
    pub fn can_stall_at(&self, call: &str, is_after: bool) -> bool {
        self.random.is_some()
            || (!self.drags.is_empty() && !is_after)
            || self.planned.iter().any(|stall| stall.matches_call(call, is_after))
    }

    /// Returns the [names](crate::program::Frame::is) of the lines and functions at whose start a stall is
    /// planned.
    pub fn planned_lines(&self) -> impl Iterator<Item = &String> {
        let at_lines = self.planned.iter().filter(|stall| stall.matches_call(Site::LINE, false));
        at_lines.filter_map(|stall| stall.frames.first())
    }

    /// Returns from what an engine draws the lines for random stalls. It must do that in advance, because a
    /// line is only visited if it has a breakpoint.
    #[must_use]
    pub fn random_lines(&self) -> Option<RandomLines> {
        let StallsAt { random, frames } = self.random.as_ref()?;
        Some(RandomLines { seed: random.sites_seed, share: random.sites, only: frames.first().cloned() })
    }

    /// Sets the true time of the next visits.
    pub fn set_time(&mut self, now: u64) {
        if self.instant.0 != now {
            self.instant.0 = now;
            self.instant.1.clear();
        }
    }

    /// Counts a visit of a site with this [key](Site::key). Returns the stall if the thread must wait.
    pub fn visit(&mut self, key: u64, site: &Site) -> Option<Stall> {
        self.instant.1.push(key);
        let once =
            self.planned_span(site).or_else(|| self.random_span(key, |random| random.chooses(key, site)));
        let (kind, span) = once.or_else(|| Some((StallKind::Drag, self.drag_span(key, site)?)))?;
        Some(self.stall(key, site, kind, span))
    }

    /// Like [`Self::visit`], for the start of a line. It stalls at random only if the engine has
    /// [drawn](Self::random_lines) it, and never drags: a line can be in a hot loop.
    pub fn visit_line(&mut self, site: &Site, is_drawn: bool) -> Option<Stall> {
        let key = site.key();
        self.instant.1.push(key);
        let is_chosen = |random: &StallsAt| is_drawn && site.has_frames(&random.frames);
        let (kind, span) = self.planned_span(site).or_else(|| self.random_span(key, is_chosen))?;
        Some(self.stall(key, site, kind, span))
    }

    /// Returns whether a stall is planned at a file site.
    #[must_use]
    pub fn awaits_file_site(&self) -> bool {
        self.planned.iter().any(|stall| stall.file_site.is_some())
    }

    /// Returns whether a thread must stall before a call for a file. `matches` says how many operations of
    /// that call are at a file site. The engine must then call [`Self::begin_at_file`].
    pub fn is_due_at_file(&mut self, matches: impl Fn(usize) -> usize) -> bool {
        let is_due =
            |stall: &mut PlannedStall| stall.file_site.is_some_and(|it| matches(it) >= stall.nth as usize);
        let due = self.planned.extract_if(.., is_due);
        self.due = due.map(|stall| (StallKind::of_one_visit(stall.kills), stall.span)).max();
        self.due.is_some()
    }

    /// Returns the stall that [is due](Self::is_due_at_file), for a thread at this site.
    pub fn begin_at_file(&mut self, site: &Site) -> Option<Stall> {
        let (kind, span) = self.due.take()?;
        Some(Stall { nth: 1, ..self.stall(site.key(), site, kind, span) })
    }

    /// Counts a file operation that begins. If no thread could stall before it, the next match takes its
    /// place.
    pub fn count_file_operation(&mut self, is_at: impl Fn(usize) -> bool) {
        for stall in self.planned.iter_mut().filter(|stall| stall.file_site.is_some_and(&is_at)) {
            stall.nth = stall.nth.saturating_sub(1).max(1);
        }
    }

    fn stall(&mut self, key: u64, site: &Site, kind: StallKind, span: Span) -> Stall {
        if span == Stall::UNTIL_RELEASED {
            self.is_holding = true;
        } else {
            self.over_at = self.over_at.max(self.instant.0.saturating_add(span.nanos()));
        }
        let visits = self.instant.1.iter().filter(|other| **other == key).count();
        Stall { site: site.clone(), nth: u32::try_from(visits).unwrap_or(u32::MAX), span, kind }
    }

    fn planned_span(&mut self, site: &Site) -> Option<(StallKind, Span)> {
        let mut span = None;
        self.planned.retain_mut(|stall| {
            if !stall.matches(site) {
                return true;
            }
            stall.nth = stall.nth.saturating_sub(1);
            let is_due = stall.nth == 0;
            span = span.max(is_due.then_some((StallKind::of_one_visit(stall.kills), stall.span)));
            !is_due
        });
        span
    }

    fn random_span(&mut self, key: u64, is_chosen: impl Fn(&StallsAt) -> bool) -> Option<(StallKind, Span)> {
        let random = self.random.as_ref().filter(|random| is_chosen(random))?.random;
        let visits = self.visits.entry(key).or_default();
        *visits += 1;

        let draw = mix(mix(random.seed, key), *visits);
        let micros = 1 + mix(draw, 0) % (random.longest.nanos() / 1_000).max(1);
        let kind = StallKind::of_one_visit(is_within(mix(draw, 1), random.kills));
        draw.is_multiple_of(*visits + 1).then(|| (kind, Span::from_nanos(micros * 1_000)))
    }

    fn drag_span(&mut self, key: u64, site: &Site) -> Option<Span> {
        if self.drags.is_empty() || site.is_after {
            return None;
        }
        let find = || self.drags.iter().rposition(|drags| drags.chooses(key, site));
        let drags = self.drags[(*self.dragged.entry(key).or_insert_with(find))?].random;

        // Keyed by the time, so that a drag keeps its length when other sites lose theirs.
        let draw = mix(mix(drags.seed, key), self.instant.0);
        let most = (drags.longest.nanos() / 1_000) >> (draw % (DRAG_HALVINGS + 1));
        let micros = most - mix(draw, 0) % (most / 2).max(1);
        Some(Span::from_micros(micros.max(1)))
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::program::Frame;

    fn site(lines: &[u32]) -> Site {
        let frame = |line: &u32| Frame { function: format!("f{line}"), file: "a.go".into(), line: *line };
        Site { call: "Lock".into(), is_after: false, frames: lines.iter().map(frame).collect() }
    }

    fn random(percent: u32, longest: Span) -> RandomStalls {
        let sites = Ratio::from_percent(percent);
        RandomStalls { sites_seed: 1, seed: 2, sites, longest, kills: Ratio::ZERO }
    }

    /// Visits 1,000 sites at one instant.
    fn visit_all(stalls: &mut Stalls, now: u64) -> Vec<Stall> {
        stalls.set_time(now);
        (0..1_000).map(|line| site(&[line])).filter_map(|site| stalls.visit(site.key(), &site)).collect()
    }

    #[test]
    fn drags_come_at_every_visit_and_stay_the_same_if_their_site_is_named() {
        let longest = Span::from_millis(32);
        let mut stalls = Stalls::default();
        stalls.add_drags(random(10, longest), Vec::new());

        let first = visit_all(&mut stalls, 1);
        let second = visit_all(&mut stalls, 2);
        assert!((70..130).contains(&first.len()) && first != second);
        assert!(first.iter().map(|it| &it.site).eq(second.iter().map(|it| &it.site)));
        let lengths = Span::from_micros(250)..=longest;
        assert!(first.iter().all(|it| it.kind == StallKind::Drag && lengths.contains(&it.span)));

        stalls.end_drags();
        assert!(stalls.is_idle());
        for stall in &first[..2] {
            let frames = vec![stall.site.frames[0].to_string()];
            stalls.add_drags(random(100, longest), frames);
        }
        assert_eq!(visit_all(&mut stalls, 1), first[..2]);
    }

    #[test]
    fn a_share_of_the_random_stalls_ends_in_a_kill() {
        let kills = |percent| {
            let mut stalls = Stalls::default();
            let kills = Ratio::from_percent(percent);
            stalls.set_random(Some(RandomStalls { kills, ..random(100, Span::from_secs(1)) }));
            visit_all(&mut stalls, 1).iter().filter(|it| it.kind == StallKind::Kill).count()
        };
        assert_eq!(kills(0), 0);
        assert!((70..130).contains(&kills(20)));
    }

    #[test]
    fn a_planned_stall_happens_once_at_the_visit_that_it_names() {
        let mut stalls = Stalls::default();
        let span = Span::from_millis(5);
        let frames = vec!["a.go:1".to_string(), "f3".to_string()];
        stalls.plan(PlannedStall {
            file_site: None,
            call: Some("Lock".into()),
            is_after: None,
            frames,
            nth: 2,
            span,
            kills: false,
        });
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
            stalls.set_random(Some(random(10, longest)));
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
