//! Reports which injection points a search reached, and which faults it did not try there.

use super::points::{InjectionPoint, InjectionPoints, Kind, POINTS_MAX};
use seaworthy_text::escaped;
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
    pub other_moments: usize,
    /// Those that no trial targeted.
    pub untried_moments: Vec<String>,
    /// How many injection points first appeared in the last quarter. `None` if the search is too short to
    /// say.
    pub new_in_last_quarter: Option<usize>,
    /// Whether further injection points were dropped, because there are too many of one kind.
    pub is_full: bool,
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
        Self {
            sites,
            sites_without_crash: names(|it| it.kind == Kind::Site && !it.has_crash),
            sites_without_error: names(|it| it.kind == Kind::Site && !it.has_error),
            other_moments: points.all.len() - sites,
            untried_moments: names(|it| it.kind != Kind::Site && it.all_tries() <= it.skips),
            new_in_last_quarter: (with_trials >= PARTS).then_some(new),
            is_full: counts.values().any(|count| *count >= POINTS_MAX),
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
            self.other_moments,
            self.other_moments - self.untried_moments.len(),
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

    /// Returns the summary with at most `sites_max` untried sites. `hint` follows the number of the others.
    #[must_use]
    pub fn lines(&self, sites_max: usize, hint: &str) -> Vec<String> {
        let mut sites = self.untried_sites();
        if sites.len() > sites_max {
            let more = sites.split_off(sites_max).len();
            sites.push(format!("and {more} more site{}{hint}", if more == 1 { "" } else { "s" }));
        }

        let [numbers, trend] = self.summary();
        [numbers].into_iter().chain(sites.iter().map(|site| format!("  {site}"))).chain([trend]).collect()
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
