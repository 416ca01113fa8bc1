//! Reads and writes results: a line for the campaign, then a line for each chunk in the order of completion.

use super::loose_ends::LooseEnds;
use super::{CHUNKS_MAX, Campaign, CampaignResults, Chunk, FailedRun, ResultsError};
use seaworthy_scenario::{DocumentError, parse_document};
use serde::{Deserialize, Serialize};

/// A line of the file.
#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case", deny_unknown_fields)]
enum Line {
    Campaign(Campaign),
    Bound(Option<u64>),
    /// Ends the header of merged results, with the number of lines that the merge has written after it.
    Merged(u64),
    Chunk(Box<Chunk>),
    LooseEnds(LooseEnds),
}

/// The usual line, for `serde_json`. That is much faster than `parse_document`, which finds the position of
/// an error. But it must not read a campaign, because it would compile a second reader of scenarios.
#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct ChunkLine {
    chunk: Box<Chunk>,
}

impl Line {
    fn text(&self) -> String {
        let mut text = serde_json::to_string(self).expect("numbers, text and lists can be written");
        text.push('\n');
        text
    }
}

impl Chunk {
    /// Returns the chunk as a line of the file.
    #[must_use]
    pub fn line(&self) -> String {
        Line::Chunk(Box::new(self.clone())).text()
    }

    /// Returns whether the numbers can be true in a campaign. Only that of a server has empty chunks.
    fn is_plausible(&self, campaign: &Campaign) -> bool {
        let size = campaign.runs_per_chunk();
        let runs_min = u64::from(campaign.chunk_runs.is_none());
        if self.number >= CHUNKS_MAX || !(runs_min..=size).contains(&self.runs) {
            return false;
        }
        if self.figures.len() as u64 > self.tally.runs {
            return false;
        }

        let begin = self.number * size;
        let is_trial = |found: &FailedRun| found.trial.is_some() && found.run == begin + size - 1;
        if self.trials.iter().any(|it| !it.tally.is_plausible() || !it.failed.iter().all(is_trial)) {
            return false;
        }

        let runs = || self.failed.iter().map(|found| found.run);
        let sums = self.tally.is_plausible() && self.tally.runs + self.failed.len() as u64 == self.runs;
        sums && runs().all(|run| (begin..begin + self.runs).contains(&run)) && runs().is_sorted()
    }
}

impl CampaignResults {
    /// Returns the first lines of the file.
    #[must_use]
    pub fn head(&self) -> String {
        let campaign = Line::Campaign(self.campaign.clone());
        format!("{}{}", campaign.text(), self.bound_line())
    }

    /// Returns the line with the planned number of runs.
    #[must_use]
    pub fn bound_line(&self) -> String {
        Line::Bound(self.bound).text()
    }

    /// Returns the line with what the campaign has seen outside its chunks. It is empty if there is nothing.
    pub(super) fn loose_ends_line(&self) -> String {
        self.open_ends().map(|open| Line::LooseEnds(open).text()).unwrap_or_default()
    }

    /// Returns the whole file, with the chunks in order.
    #[must_use]
    pub fn text(&self) -> String {
        self.with_body(self.head())
    }

    /// Returns the same with a header that marks it as the output of a merge.
    #[must_use]
    pub fn merged_text(&self) -> String {
        let lines = self.chunks().count() as u64 + u64::from(self.open_ends().is_some());
        self.with_body(self.head() + &Line::Merged(lines).text())
    }

    fn with_body(&self, head: String) -> String {
        self.chunks().fold(head, |text, chunk| text + &chunk.line()) + &self.loose_ends_line()
    }

    /// Reads results. Ignores an incomplete last line, which a killed campaign can leave.
    ///
    /// # Errors
    ///
    /// As [`Reader::line`], and if there is no line.
    pub fn parse(text: &str) -> Result<Self, ResultsError> {
        let whole = text.rfind('\n').map_or("", |end| &text[..=end]);
        let mut reader = Reader::default();
        for line in whole.lines() {
            reader.line(line)?;
        }
        reader.finish()
    }
}

/// Reads results line by line, so that a file may be larger than memory would allow as text.
#[derive(Debug, Default)]
pub struct Reader {
    /// The number of lines so far.
    lines: u64,
    results: Option<CampaignResults>,
    /// The line in which the same campaign begins a second time.
    restart: Option<u64>,
    /// The number of lines that a merge has written and that are still to come. `None` after any other line.
    merged_lines: Option<u64>,
}

impl Reader {
    /// Reads the next line. Ignores empty ones.
    ///
    /// # Errors
    ///
    /// If the line is invalid, the first line is not the campaign, another campaign begins, or two versions
    /// of a chunk differ. The error names the line.
    pub fn line(&mut self, line: &str) -> Result<(), ResultsError> {
        self.lines += 1;
        if line.trim().is_empty() {
            return Ok(());
        }

        let number = self.lines;
        let wrong = |why: String| ResultsError(format!("invalid campaign results: line {number}: {why}"));
        // The first lines cannot be repeated.
        let advice =
            if self.results.is_some() { ". Delete the line, and `fuzz` runs its chunk again" } else { "" };

        let line = serde_json::from_str(line)
            .map(|ChunkLine { chunk }| Line::Chunk(chunk))
            .or_else(|_| parse_document(line))
            .map_err(|error| wrong(within_line(&error) + advice))?;

        self.merged_lines = self.merged_lines.and_then(|lines| lines.checked_sub(1));
        match (line, &mut self.results) {
            (Line::Campaign(campaign), None) => {
                self.results = Some(CampaignResults::new(campaign, Some(0)));
            }
            // Several commands began the file at once, or files were concatenated.
            (Line::Campaign(campaign), Some(results)) => {
                let again = CampaignResults::new(campaign, Some(0));
                results.merge(again).map_err(|error| {
                    wrong(format!(
                        "a second campaign begins: {error}. Give each campaign its own file with --results"
                    ))
                })?;
                self.restart.get_or_insert(number);
            }
            (_, None) => return Err(wrong("expected the campaign".to_string())),
            (Line::Bound(bound), Some(results)) => results.extend(bound),
            (Line::Merged(lines), Some(_)) => self.merged_lines = Some(lines),
            (Line::LooseEnds(ends), Some(results)) => {
                if !ends.is_plausible(results.campaign.runs_per_chunk()) {
                    return Err(wrong("the number of a run is too large".to_string()));
                }
                results.add_loose_ends(ends);
            }
            (Line::Chunk(chunk), Some(results)) => {
                if !chunk.is_plausible(&results.campaign) {
                    let what = format!("the numbers of chunk {} are inconsistent{advice}", chunk.number);
                    return Err(wrong(what));
                }
                results.add(*chunk).map_err(|error| wrong(error.to_string()))?;
            }
        }
        Ok(())
    }

    /// Returns the line in which the same campaign begins a second time.
    #[must_use]
    pub const fn restart(&self) -> Option<u64> {
        self.restart
    }

    /// Returns whether a merge has written all these lines, so that other files have held their runs too.
    #[must_use]
    pub const fn is_merged(&self) -> bool {
        self.merged_lines.is_some() && self.restart.is_none()
    }

    /// Returns the results.
    ///
    /// # Errors
    ///
    /// If there was no line.
    pub fn finish(self) -> Result<CampaignResults, ResultsError> {
        let error = "invalid campaign results: the file is empty, or its first line is incomplete";
        self.results.ok_or_else(|| ResultsError(error.to_string()))
    }
}

/// Describes an error in one line of the file, without the number that the parser gives to that line.
fn within_line(error: &DocumentError) -> String {
    if error.line == 1 { format!("{} (column {})", error.message, error.column) } else { error.to_string() }
}
