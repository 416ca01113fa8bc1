//! The results file of a campaign: chunks, appended in order. If the program is killed, it loses the chunks in progress and the
//! finished ones that wait for them.

use crate::campaign_results::{Campaign, CampaignResults, Chunk, Reader};
use crate::cli::output::{Output, shown};
use crate::cli::{Failure, text_file};
use core::fmt::Display;
use fs4::{FileExt, TryLockError};
use same_file::Handle;
use serde::de::IgnoredAny;
use std::fs::{File, OpenOptions};
use std::io::{BufRead, BufReader, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

/// The maximum length of a line in bytes. No chunk and no scenario comes near it; a damaged file may have no line ends.
pub(super) const LINE_MAX: u64 = 1 << 30;

/// The first bytes of every results file.
const BEGIN: &[u8] = b"{\"campaign\":";

/// Returns a hash of this program and its Go package, which is the same on every machine that runs them.
pub(crate) fn build() -> Option<String> {
    let program = std::fs::read(std::env::current_exe().ok()?).ok()?;
    let mut digest = sim_core::Digest::new();
    digest.bytes(&program);
    super::go::DIGEST.get().into_iter().for_each(|package| digest.text(package));
    Some(format!("{:016x}", digest.value()))
}

/// Reads a results file.
pub(crate) fn read(path: &Path, output: &mut Output) -> Result<CampaignResults, Failure> {
    let source = text_file::open_lines(path).map_err(|error| Failure::file(path, error))?;
    let (reader, _) = read_lines(path, source, true)?;
    if let Some(line) = reader.restart() {
        output.warn(&format!(
            "{}: the same campaign begins again in line {line}: several commands wrote to this file, or files were concatenated. \
             Their runs agree and are merged. `merge --output FILE` writes a clean file.",
            shown(path)
        ));
    }
    reader.finish().map_err(|error| Failure::file(path, error))
}

/// Reads the complete lines of a results file. Returns their length in bytes too. Some editors remove the last line break: with
/// `is_edited`, the last line counts without it if it is whole.
fn read_lines(path: &Path, mut source: impl BufRead, is_edited: bool) -> Result<(Reader, u64), Failure> {
    let bad = |error: &dyn Display| Failure::file(path, error);
    let mut reader = Reader::default();
    let mut whole = 0;
    let mut line = Vec::new();
    let mut is_known = false;
    loop {
        line.clear();
        match source.by_ref().take(LINE_MAX).read_until(b'\n', &mut line) {
            // A character is cut off at the end.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok((reader, whole)),
            Err(error) => return Err(bad(&error)),
            Ok(_) => {}
        }
        if !is_known && !line.trim_ascii().is_empty() {
            is_known = BEGIN.starts_with(&line[..line.len().min(BEGIN.len())]);
            if !is_known {
                return Err(bad(&"this is not a results file"));
            }
        }
        if !line.ends_with(b"\n") {
            if line.len() as u64 == LINE_MAX {
                return Err(bad(&format!("a line has more than {} MiB", LINE_MAX >> 20)));
            }
            if !is_edited || serde_json::from_slice::<IgnoredAny>(&line).is_err() {
                return Ok((reader, whole));
            }
        }
        let text = str::from_utf8(&line).map_err(|error| bad(&format!("not UTF-8: {error}")))?;
        reader.line(text).map_err(|error| bad(&error))?;
        whole += line.len() as u64;
    }
}

/// A results file to which this process alone appends chunks.
#[derive(Debug)]
pub(crate) struct ResultsFile {
    path: PathBuf,
    file: Handle,
    /// Whether it is a pipe or a device. Those hold nothing to resume, may be endless, and are not read.
    is_stream: bool,
    /// The length of its complete lines in bytes.
    whole: u64,
}

impl ResultsFile {
    /// Opens or creates a results file, locks it, and returns the results that it holds.
    pub(crate) fn open(path: &Path, output: &mut Output) -> Result<(Self, Option<CampaignResults>), Failure> {
        let is_stream = path.metadata().is_ok_and(|there| !there.is_file() && !there.is_dir());
        let file = OpenOptions::new().read(!is_stream).append(true).create(true).open(path);
        let file = file.map_err(|error| Failure::file(path, error))?;
        if is_stream {
            let file = Handle::from_file(file).map_err(|error| Failure::file(path, error))?;
            return Ok((Self { path: path.to_path_buf(), file, is_stream, whole: 0 }, None));
        }
        let file = lock(path, file)?;
        let source = BufReader::with_capacity(1 << 20, file.as_file());
        let (reader, whole) = read_lines(path, source, false).map_err(|failure| {
            // `merge` reads every encoding, but chunks are appended as UTF-8.
            if read(path, output).is_err() {
                return failure;
            }
            Failure::file(
                path,
                "the encoding was changed: `merge --output FILE` writes a file that can be resumed",
            )
        })?;
        // Without a complete line, the earlier command was killed before it had written one.
        let begun = (whole > 0).then(|| reader.finish()).transpose();
        let begun = begun.map_err(|error| Failure::file(path, error))?;
        Ok((Self { path: path.to_path_buf(), file, is_stream, whole }, begun))
    }

    /// Continues the results of an earlier command, or begins those of `campaign`. Results of another build are kept under
    /// another name.
    pub(crate) fn begin(
        &mut self,
        begun: Option<CampaignResults>,
        campaign: Campaign,
        bound: Option<u64>,
        output: &mut Output,
    ) -> Result<CampaignResults, Failure> {
        let results = match begun {
            None => CampaignResults::new(campaign, bound),
            Some(begun) => {
                let there = begun.campaign();
                let is_of_another_build = campaign.is_of_another_build(there);
                // The versions differ between builds, and are no reason to refuse.
                let sim_version = there.sim_version;
                let tool_version = there.tool_version.clone();
                let same_version = Campaign { sim_version, tool_version, ..campaign.clone() };
                let differences = same_version.differences(there);
                if !differences.is_empty() {
                    let what =
                        format!("these are the results of another campaign: {}", differences.join("; "));
                    return Err(Failure::file(&self.path, what));
                }
                if is_of_another_build {
                    let kept = self.set_aside(there, output)?;
                    output.warn(&format!(
                        "{} has the results of another build of this program: they are kept as {}, and the campaign starts again",
                        shown(&self.path),
                        shown(&kept)
                    ));
                    CampaignResults::new(campaign, bound)
                } else {
                    let mut results = begun;
                    results.extend(bound);
                    results
                }
            }
        };
        let first = if self.whole == 0 { results.head() } else { results.bound_line() };
        self.cut().and_then(|()| self.write(&first)).map_err(|error| self.failure(error))?;
        Ok(results)
    }

    /// Renames the file, and opens a new one in its place.
    fn set_aside(&mut self, campaign: &Campaign, output: &mut Output) -> Result<PathBuf, Failure> {
        // A link to the file stays one.
        let path = self.path.canonicalize().map_err(|error| self.failure(error))?;
        let label = campaign.build.clone().unwrap_or_else(|| format!("v{}", campaign.sim_version));
        let named = |number: u32| {
            let mut name = path.clone().into_os_string();
            name.push(if number == 0 { format!(".{label}") } else { format!(".{label}.{number}") });
            PathBuf::from(name)
        };
        let kept = (0..).map(named).find(|kept| kept.symlink_metadata().is_err());
        let kept = kept.unwrap_or_else(|| named(0));
        std::fs::rename(&path, &kept).map_err(|error| self.failure(error))?;
        (*self, _) = Self::open(&self.path, output)?;
        Ok(kept)
    }

    /// Removes an incomplete line at the end.
    fn cut(&self) -> std::io::Result<()> {
        let file = self.file.as_file();
        if !self.is_stream && file.metadata()?.len() > self.whole { file.set_len(self.whole) } else { Ok(()) }
    }

    fn write(&self, text: &str) -> std::io::Result<()> {
        let mut file = self.file.as_file();
        file.write_all(text.as_bytes())
    }

    fn failure(&self, why: impl Display) -> Failure {
        Failure::file(&self.path, why)
    }

    /// Appends a chunk, which is in `results` already.
    pub(crate) fn add(&mut self, chunk: &Chunk, results: &CampaignResults) -> Result<(), Failure> {
        self.write(&chunk.line()).map_err(|error| self.failure(error))?;
        self.restore(results)
    }

    /// Writes the file again if it was deleted while the campaign ran.
    fn restore(&mut self, results: &CampaignResults) -> Result<(), Failure> {
        if self.is_stream {
            return Ok(());
        }
        match Handle::from_path(&self.path) {
            Ok(there) if there == self.file => Ok(()),
            Ok(_) => Err(self.failure("another file took the place of the results while the campaign ran")),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let file = OpenOptions::new().read(true).append(true).create_new(true).open(&self.path);
                self.file = lock(&self.path, file.map_err(|error| self.failure(error))?)?;
                let write = |text: String| self.write(&text).map_err(|error| self.failure(error));
                write(results.head())?;
                results.chunks().try_for_each(|chunk| write(chunk.line()))
            }
            Err(error) => Err(self.failure(error)),
        }
    }

    /// Syncs the file to disk.
    pub(crate) fn finish(mut self, results: &CampaignResults) -> Result<(), Failure> {
        self.restore(results)?;
        match self.file.as_file().sync_all() {
            // Pipes and devices cannot be synced.
            Err(error) if error.kind() != ErrorKind::InvalidInput => Err(self.failure(error)),
            _ => Ok(()),
        }
    }
}

/// Locks a file that was opened at `path`, until the process ends. File systems without locks are accepted.
fn lock(path: &Path, file: File) -> Result<Handle, Failure> {
    let used = "another command is writing to this results file: wait for its end, or choose another file";
    if matches!(FileExt::try_lock(&file), Err(TryLockError::WouldBlock)) {
        return Err(Failure::file(path, used));
    }
    let file = Handle::from_file(file).map_err(|error| Failure::file(path, error))?;
    // The process that held the lock may have renamed the file after it was opened here.
    match Handle::from_path(path) {
        Ok(there) if there == file => Ok(file),
        Ok(_) => Err(Failure::file(path, used)),
        Err(error) => Err(Failure::file(path, error)),
    }
}
