//! Opens the results files of campaigns.

use crate::Failure;
use crate::input::text_file;
use crate::terminal::output::Output;
use core::fmt;
use seaworthy_campaign::comparison::Comparison;
use seaworthy_campaign::results::file::{FileError, ResultsFile, read_lines};
use seaworthy_campaign::results::{Campaign, CampaignResults};
use seaworthy_failure::words::{counted, shown};
use std::io::Read;
use std::path::{Path, PathBuf};

/// Something that is wrong with a results file, but does not make it invalid.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Flaw {
    pub(crate) path: PathBuf,
    pub(crate) kind: FlawKind,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FlawKind {
    /// It has no complete line.
    Empty,
    /// Its last line is incomplete.
    CutOff,
    /// The campaign begins again in this line.
    Restart(u64),
    /// Another build wrote the files before it.
    OtherBuild,
    /// It is a baseline that lacks some of its planned runs.
    PartialBaseline { runs: u64, planned: u64 },
}

impl Flaw {
    /// Creates a flaw and prints it at once, because it may explain an error that ends the command.
    pub(crate) fn announced(path: &Path, kind: FlawKind, output: &mut Output) -> Self {
        let flaw = Self { path: path.to_path_buf(), kind };
        output.warn(&flaw.to_string());
        flaw
    }

    /// Returns whether the command that wrote the file has lost runs.
    pub(crate) const fn has_lost_runs(&self) -> bool {
        matches!(self.kind, FlawKind::Empty | FlawKind::CutOff)
    }
}

impl fmt::Display for Flaw {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = shown(&self.path);
        match self.kind {
            FlawKind::Empty => {
                write!(
                    f,
                    "warning: {path} has no results: the file is empty, or its first line is incomplete"
                )
            }
            FlawKind::CutOff => write!(f, "warning: {path} is cut off, so its last line is ignored"),
            FlawKind::Restart(line) => write!(
                f,
                "{path}: the same campaign begins again in line {line}: several commands wrote to this file, \
                 or files were concatenated. Their runs agree and are merged. `merge --output FILE` writes a \
                 clean file."
            ),
            FlawKind::OtherBuild => {
                write!(f, "{path}: another build of this program wrote these results")
            }
            FlawKind::PartialBaseline { runs, planned } => write!(
                f,
                "warning: {path} has only {runs} of its {planned} planned runs, so the others are not \
                 compared. The file is cut off, is one shard, or its campaign ended early."
            ),
        }
    }
}

/// Reads the complete lines of a results file, and adds its flaws to `flaws`. The inner error is that of a
/// file without such a line, which a shard leaves if it is killed early.
pub(crate) fn read(
    path: &Path,
    flaws: &mut Vec<Flaw>,
    output: &mut Output,
) -> Result<Result<CampaignResults, Failure>, Failure> {
    let source = text_file::open_lines(path).map_err(|error| Failure::file(path, error))?;
    let mut source = source.take(u64::MAX);
    let (reader, whole) = read_lines(&mut source, true).map_err(|error| Failure::file(path, error))?;
    let is_cut_off = u64::MAX - source.limit() > whole;

    if let Some(line) = reader.restart() {
        flaws.push(Flaw::announced(path, FlawKind::Restart(line), output));
    }
    let results = reader.finish().map_err(|error| Failure::file(path, error));
    if is_cut_off && results.is_ok() {
        flaws.push(Flaw::announced(path, FlawKind::CutOff, output));
    }
    Ok(results)
}

/// Returns whether `merge` has written a results file, and no other command has added to it.
pub(crate) fn is_merged(path: &Path) -> bool {
    let Ok(source) = text_file::open_lines(path) else { return false };
    read_lines(source, true).is_ok_and(|(reader, _)| reader.is_merged())
}

/// Opens a results file to append to it, and returns the results that it holds.
pub(crate) fn open(
    path: &Path,
    output: &mut Output,
) -> Result<(ResultsFile, Option<CampaignResults>), Failure> {
    ResultsFile::open(path).map_err(|error| {
        // `merge` reads every encoding, but chunks are appended as UTF-8.
        if matches!(error, FileError::Read(_)) && matches!(read(path, &mut Vec::new(), output), Ok(Ok(_))) {
            let why = "the encoding was changed: `merge --output FILE` writes a file that can be resumed";
            return Failure::file(path, why);
        }
        Failure::file(path, error)
    })
}

/// Begins or resumes a campaign in its results file.
pub(crate) fn begin(
    file: &mut ResultsFile,
    begun: Option<CampaignResults>,
    campaign: Campaign,
    bound: Option<u64>,
    output: &mut Output,
) -> Result<CampaignResults, Failure> {
    let name = shown(file.path());
    let warn = |kept: &Path| {
        output.warn(&format!(
            "{name} has the results of another build of this program or of the node: they are kept as {}, \
             and the campaign starts again",
            shown(kept)
        ));
    };

    let results =
        file.begin(begun, campaign, bound, warn).map_err(|error| Failure::file(file.path(), error))?;
    if results.runs() > 0 {
        output.info(&format!("resuming after {}", counted(results.runs(), "run")));
    }
    Ok(results)
}

/// The results of an earlier build, which `--baseline` names.
pub(crate) struct Baseline<'a> {
    path: &'a Path,
    pub(crate) results: CampaignResults,
    pub(crate) flaws: Vec<Flaw>,
}

impl<'a> Baseline<'a> {
    pub(crate) fn read(path: Option<&'a Path>, output: &mut Output) -> Result<Option<Self>, Failure> {
        let Some(path) = path else { return Ok(None) };
        let mut flaws = Vec::new();
        let results = read(path, &mut flaws, output)??;
        if results.runs() == 0 {
            let why =
                "the baseline has no runs: the file is cut off, or its campaign ended before it saved any";
            return Err(Failure::file(path, why));
        }

        if let Some(planned) = results.bound().filter(|planned| results.runs() < *planned) {
            let kind = FlawKind::PartialBaseline { runs: results.runs(), planned };
            flaws.push(Flaw::announced(path, kind, output));
        }
        Ok(Some(Self { path, results, flaws }))
    }

    /// Checks that a campaign has the runs of the baseline.
    pub(crate) fn check(&self, campaign: &Campaign) -> Result<(), Failure> {
        let obstacles = Comparison::obstacles(campaign, self.results.campaign());
        if obstacles.is_empty() {
            return Ok(());
        }

        let why = format!(
            "the baseline has other runs: {}. Use the same options and version of Seaworthy for both",
            obstacles.join("; ")
        );
        Err(Failure::file(self.path, why))
    }
}
