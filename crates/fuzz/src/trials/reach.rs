//! Reports which injection points a search reached, and which faults and overlaps it did not try.

use super::points::{InjectionPoint, InjectionPoints, Kind, POINTS_MAX};
use seaworthy_record::text::escaped;
use serde::Serialize;

/// The last one of this many parts of a search shows whether it still finds new injection points. A shorter
/// part would often find none by chance, and a longer one would include early discoveries.
const PARTS: usize = 4;

/// What a search has reached.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize)]
pub struct Reach {
    /// The number of sites of file operations.
    pub sites: usize,
    /// Those at which no node has lost power or was killed.
    pub sites_without_crash: Vec<String>,
    /// Those at which the disk has never returned an error.
    pub sites_without_error: Vec<String>,
    /// The number of lines, assertions and stages of work.
    #[serde(rename = "other_moments")]
    pub other_points: usize,
    /// Those that no trial targeted.
    #[serde(rename = "untried_moments")]
    pub untried_points: Vec<String>,
    /// How many injection points first appeared in the last quarter. `None` if the search is too short to
    /// say.
    pub new_in_last_quarter: Option<usize>,
    /// Whether further injection points were dropped, because there are too many of one kind.
    pub is_full: bool,
    /// The number of pairs of work that overlaps can try.
    pub overlaps: usize,
    /// Those that none has tried: the work that is held, and the work that runs meanwhile.
    pub untried_overlaps: Vec<(String, String)>,
}

impl Reach {
    /// Sums up what the chunks of a search have learned, in their order.
    #[must_use]
    pub fn of(chunks: &[&InjectionPoints]) -> Self {
        // With many jobs, the last chunks have only their random runs.
        let with_trials = chunks.iter().filter(|chunk| chunk.trial_cost() > 0).count();
        let (early, late) = chunks.split_at(with_trials - with_trials / PARTS);
        let mut points = InjectionPoints::default();
        for chunk in early {
            points.merge(chunk);
        }
        let early_points = points.all.clone();
        for chunk in late {
            points.merge(chunk);
        }

        let names = |is_wanted: fn(&InjectionPoint) -> bool| {
            Vec::from_iter(points.all.iter().filter(|(_, it)| is_wanted(it)).map(|(name, _)| name.clone()))
        };
        let new = points.all.keys().filter(|name| !early_points.contains_key(*name)).count();
        let counts = points.counts();
        let sites = counts.get(&Kind::Site).copied().unwrap_or(0);
        let untried = points.pieces.pairs().filter(|(.., is_made)| !is_made);
        Self {
            sites,
            sites_without_crash: names(|it| it.kind == Kind::Site && !it.has_crash),
            sites_without_error: names(|it| it.kind == Kind::Site && !it.has_error),
            other_points: points.all.len() - sites,
            untried_points: names(|it| it.kind != Kind::Site && it.all_tries() <= it.skips),
            new_in_last_quarter: (with_trials >= PARTS).then_some(new),
            is_full: counts.values().any(|count| *count >= POINTS_MAX),
            overlaps: points.pieces.pairs().count(),
            untried_overlaps: untried.map(|(held, other, _)| (held.in_words(), other.in_words())).collect(),
        }
    }

    /// Returns its numbers, and whether a longer search promises more.
    #[must_use]
    pub fn summary(&self) -> [String; 2] {
        let numbers = format!(
            "file sites: {} reached, {} with a crash, {} with an error; other injection points: {} reached, \
             {} tried",
            self.sites,
            self.sites - self.sites_without_crash.len(),
            self.sites - self.sites_without_error.len(),
            self.other_points,
            self.other_points - self.untried_points.len(),
        );
        let trend = match self.new_in_last_quarter {
            _ if self.is_full => {
                format!("there may be more injection points: only {POINTS_MAX} of each kind are kept")
            }
            None => "the search is too short to say whether new injection points still appear".to_string(),
            Some(0) => "no new injection point appeared in the last quarter of the search".to_string(),
            Some(count) => {
                format!("new injection points still appear: {count} in the last quarter of the search")
            }
        };
        [numbers, trend]
    }

    /// Returns the summary with at most `sites_max` lines of untried sites, and as many of untried overlaps.
    /// `hint` follows the number of the others.
    #[must_use]
    pub fn lines(&self, sites_max: usize, hint: &str) -> Vec<String> {
        let shortened = |mut lines: Vec<String>, noun: &str| {
            if lines.len() > sites_max {
                let more = lines.split_off(sites_max).len();
                lines.push(format!("and {more} more {noun}{}{hint}", if more == 1 { "" } else { "s" }));
            }
            lines.into_iter().map(|line| format!("  {line}"))
        };

        let [numbers, trend] = self.summary();
        let mut lines = vec![numbers];
        lines.extend(shortened(self.untried_sites(), "site"));
        lines.extend(self.overlap_summary());
        lines.extend(shortened(self.untried_pairs(), "line"));
        lines.push(trend);
        lines
    }

    /// Returns how many pairs of work were tried, or `None` for results from before overlaps existed.
    #[must_use]
    pub fn overlap_summary(&self) -> Option<String> {
        let tried = self.overlaps.saturating_sub(self.untried_overlaps.len());
        (self.overlaps > 0).then(|| format!("overlaps: {tried} of {} pairs of work tried", self.overlaps))
    }

    /// Returns a line for each piece of work that lacks some overlaps, and one for all pieces that were never
    /// held. It is safe to print.
    #[must_use]
    pub fn untried_pairs(&self) -> Vec<String> {
        let mut never_held = Vec::new();
        let mut lines = Vec::new();
        for pairs in self.untried_overlaps.chunk_by(|one, other| one.0 == other.0) {
            let held = pairs[0].0.as_str();
            if pairs.len().pow(2) == self.overlaps {
                never_held.push(held);
            } else {
                let others = Vec::from_iter(pairs.iter().map(|(_, other)| other.as_str()));
                lines.push(format!("not tried: holding {held} during {}", others.join(", ")));
            }
        }

        let first = (!never_held.is_empty()).then(|| format!("not tried: holding {}", never_held.join(", ")));
        first.into_iter().chain(lines).map(|line| escaped(&line).to_string()).collect()
    }

    /// Returns a line for each site that lacks a fault, first those that lack both. It is safe to print.
    #[must_use]
    pub fn untried_sites(&self) -> Vec<String> {
        let Self { sites_without_crash: crash, sites_without_error: error, .. } = self;
        let both = crash.iter().filter(|site| error.contains(site)).map(|site| ("crash and no error", site));
        let only_crash = crash.iter().filter(|site| !error.contains(site)).map(|site| ("crash", site));
        let only_error = error.iter().filter(|site| !crash.contains(site)).map(|site| ("error", site));
        both.chain(only_crash)
            .chain(only_error)
            .map(|(what, site)| format!("no {what}: {}", escaped(site)))
            .collect()
    }
}
