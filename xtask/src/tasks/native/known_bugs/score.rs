//! Finds the first failure of each entry in a campaign, and writes the table.

use super::campaign::{Campaign, FailedRun};
use super::entries::{Entry, Version};
use super::run::Run;
use anyhow::Result;

pub(super) const TABLE_HEAD: &str = "| version | bug | processor seconds |\n|---|---|---|";

/// The page that has the table, with further columns.
pub(super) const PAGE: &str = "xtask/src/tasks/native/known_bugs/README.md";

/// Returns the page with the times of these rows. Its other rows and columns stay.
pub(super) fn with_times(page: &str, rows: &[String]) -> String {
    let mut updated = String::new();
    for line in page.lines() {
        let mut cells = Vec::from_iter(line.split('|'));
        for row in rows {
            if let ["", version, bug, time, ""] = Vec::from_iter(row.split('|'))[..]
                && cells.starts_with(&["", version, bug])
            {
                cells[3] = time;
            }
        }
        updated += &cells.join("|");
        updated += "\n";
    }
    updated
}

/// What a campaign has found.
pub(super) struct Score {
    /// The time of each entry's first failure, in the order of the entries.
    pub(super) seconds: Vec<Option<u64>>,
    /// A line for each failed run, with the entries that it matches.
    pub(super) failures: Vec<String>,
}

impl Score {
    /// Scores a campaign. It replays only the failures with a symptom of an entry that is still missing,
    /// unless `replays_all` is set.
    pub(super) fn of(
        campaign: &Campaign,
        entries: &[Entry],
        replays_all: bool,
        mut replay: impl FnMut(&FailedRun) -> Result<Run>,
    ) -> Result<Self> {
        let mut score = Self { seconds: vec![None; entries.len()], failures: Vec::new() };
        for failure in &campaign.failures {
            let mut suspects = Vec::from_iter(entries.iter().zip(&mut score.seconds));
            suspects.retain(|(entry, _)| entry.has_symptom(&failure.signatures));

            let is_needed = suspects.iter().any(|(_, seconds)| replays_all || seconds.is_none());
            let mut label = if suspects.is_empty() || is_needed { "no entry" } else { "not replayed" }.into();
            if is_needed {
                let run = replay(failure)?;
                suspects.retain(|(entry, _)| entry.explains(&run));
                for (_, seconds) in &mut suspects {
                    seconds.get_or_insert(failure.seconds);
                }
                if !suspects.is_empty() {
                    label = Vec::from_iter(suspects.iter().map(|(entry, _)| entry.number())).join(" and ");
                }
            }

            let FailedRun { seconds, arguments, signatures, .. } = failure;
            score.failures.push(format!("{label}\t{seconds} s\t{signatures}\treplay {arguments}\n"));
        }
        Ok(score)
    }

    /// Returns a row of the table for each entry.
    pub(super) fn rows(&self, version: &Version, campaign: &Campaign) -> Vec<String> {
        let row = |(entry, seconds): (&Entry, &Option<u64>)| {
            let time = seconds.map_or_else(|| format!("not in {}", campaign.seconds), |it| it.to_string());
            format!("| {} | {} | {time} |", version.title, entry.number())
        };
        version.entries.iter().zip(&self.seconds).map(row).collect()
    }
}
