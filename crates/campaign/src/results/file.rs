//! The results file of a campaign: chunks, appended in order. If the program is killed, it loses the chunks
//! in progress and the finished ones that wait for them.

use super::{Campaign, CampaignResults, Chunk, Reader, ResultsError};
use core::fmt;
use fs4::{FileExt, TryLockError};
use same_file::Handle;
use serde::de::IgnoredAny;
use std::fs::{File, OpenOptions};
use std::io::{self, BufRead, BufReader, ErrorKind, Read, Write};
use std::path::{Path, PathBuf};

/// The maximum length of a line in bytes. No chunk and no scenario comes near it; a damaged file may have no
/// line ends.
pub const LINE_MAX: u64 = 1 << 30;

/// The first bytes of every results file.
const BEGIN: &[u8] = b"{\"campaign\":";

/// Returns a hash of this program and the code of its nodes, which is the same on every machine that runs
/// them.
pub fn build_digest(code_digests: &[String]) -> Option<String> {
    let program = std::fs::read(std::env::current_exe().ok()?).ok()?;
    let mut digest = sim_core::Digest::new();
    digest.bytes(&program);
    for code in code_digests {
        digest.text(code);
    }
    Some(format!("{:016x}", digest.value()))
}

/// Reads the complete lines of a results file. Returns their length in bytes too. Some editors remove the
/// last line break: with `is_edited`, the last line counts without it if it is whole.
pub fn read_lines(mut source: impl BufRead, is_edited: bool) -> Result<(Reader, u64), ReadError> {
    let mut reader = Reader::default();
    let mut whole = 0;
    let mut line = Vec::new();
    let mut is_known = false;

    loop {
        line.clear();
        match source.by_ref().take(LINE_MAX).read_until(b'\n', &mut line) {
            // A character is cut off at the end.
            Err(error) if error.kind() == ErrorKind::UnexpectedEof => return Ok((reader, whole)),
            Err(error) => return Err(ReadError::Io(error)),
            Ok(_) => {}
        }

        if !is_known && !line.trim_ascii().is_empty() {
            is_known = BEGIN.starts_with(&line[..line.len().min(BEGIN.len())]);
            if !is_known {
                return Err(ReadError::NotResults);
            }
        }

        if !line.ends_with(b"\n") {
            if line.len() as u64 == LINE_MAX {
                return Err(ReadError::LineTooLong);
            }
            if !is_edited || serde_json::from_slice::<IgnoredAny>(&line).is_err() {
                return Ok((reader, whole));
            }
        }

        let text = str::from_utf8(&line).map_err(ReadError::NotUtf8)?;
        reader.line(text).map_err(ReadError::Invalid)?;
        whole += line.len() as u64;
    }
}

/// A results file to which this process alone appends chunks.
#[derive(Debug)]
pub struct ResultsFile {
    path: PathBuf,
    file: Handle,
    /// Whether it is a pipe or a device. Those hold nothing to resume, may be endless, and are not read.
    is_stream: bool,
    /// The length of its complete lines in bytes.
    whole: u64,
}

impl ResultsFile {
    /// Opens or creates a results file, locks it, and returns the results that it holds.
    pub fn open(path: &Path) -> Result<(Self, Option<CampaignResults>), FileError> {
        let is_stream = path.metadata().is_ok_and(|there| !there.is_file() && !there.is_dir());
        let file = OpenOptions::new().read(!is_stream).append(true).create(true).open(path)?;
        if is_stream {
            let file = Handle::from_file(file)?;
            return Ok((Self { path: path.to_path_buf(), file, is_stream, whole: 0 }, None));
        }
        let file = lock(path, file)?;
        let source = BufReader::with_capacity(1 << 20, file.as_file());
        let (reader, whole) = read_lines(source, false).map_err(FileError::Read)?;
        // Without a complete line, the earlier command was killed before it had written one.
        let begun = (whole > 0).then(|| reader.finish()).transpose();
        let begun = begun.map_err(|error| FileError::Read(ReadError::Invalid(error)))?;
        Ok((Self { path: path.to_path_buf(), file, is_stream, whole }, begun))
    }

    /// Continues the results of an earlier command, or begins those of `campaign`. Results of another build
    /// are kept under another name, which is passed to `on_set_aside`.
    pub fn begin(
        &mut self,
        begun: Option<CampaignResults>,
        campaign: Campaign,
        bound: Option<u64>,
        on_set_aside: impl FnOnce(&Path),
    ) -> Result<CampaignResults, FileError> {
        if let Some(there) = begun.as_ref().map(CampaignResults::campaign) {
            // The versions and the defaults differ between builds, and are no reason to refuse.
            let sim_version = there.sim_version;
            let tool_version = there.tool_version.clone();
            let Campaign { within_model, has_trials, .. } =
                *if campaign.is_of_another_build(there) { there } else { &campaign };
            let differences =
                Campaign { sim_version, tool_version, within_model, has_trials, ..campaign.clone() }
                    .differences(there);
            if !differences.is_empty() {
                return Err(FileError::OtherCampaign { differences });
            }
        }

        let results = match begun {
            None => CampaignResults::new(campaign, bound),
            Some(begun) if !can_resume(&campaign, begun.campaign()) => {
                let kept = self.set_aside(begun.campaign())?;
                on_set_aside(&kept);
                CampaignResults::new(campaign, bound)
            }
            Some(mut begun) => {
                begun.extend(bound);
                begun
            }
        };

        let first = if self.whole == 0 { results.head() } else { results.bound_line() };
        self.cut()?;
        self.write(&first)?;
        Ok(results)
    }

    /// Keeps the file under another name, which it returns, and writes `results` in its place.
    pub fn restart(&mut self, results: &CampaignResults) -> Result<PathBuf, FileError> {
        let kept = self.set_aside(results.campaign())?;
        self.write(&results.text())?;
        Ok(kept)
    }

    /// Renames the file, and opens a new one in its place.
    fn set_aside(&mut self, campaign: &Campaign) -> Result<PathBuf, FileError> {
        // A link to the file stays one.
        let path = self.path.canonicalize()?;
        let label = campaign.build.clone().unwrap_or_else(|| format!("v{}", campaign.sim_version));
        let named = |number: u32| {
            let mut name = path.clone().into_os_string();
            name.push(if number == 0 { format!(".{label}") } else { format!(".{label}.{number}") });
            PathBuf::from(name)
        };
        let kept = (0..).map(named).find(|kept| kept.symlink_metadata().is_err());
        let kept = kept.unwrap_or_else(|| named(0));
        std::fs::rename(&path, &kept)?;
        (*self, _) = Self::open(&self.path)?;
        Ok(kept)
    }

    /// Removes an incomplete line at the end.
    fn cut(&self) -> io::Result<()> {
        let file = self.file.as_file();
        if !self.is_stream && file.metadata()?.len() > self.whole { file.set_len(self.whole) } else { Ok(()) }
    }

    fn write(&self, text: &str) -> io::Result<()> {
        let mut file = self.file.as_file();
        file.write_all(text.as_bytes())
    }

    /// Returns the path of the file.
    pub fn path(&self) -> &Path {
        &self.path
    }

    /// Appends a chunk, which is in `results` already.
    pub fn add(&mut self, chunk: &Chunk, results: &CampaignResults) -> Result<(), FileError> {
        self.write(&chunk.line())?;
        self.restore(results)
    }

    /// Writes the file again if it was deleted while the campaign ran.
    fn restore(&mut self, results: &CampaignResults) -> Result<(), FileError> {
        if self.is_stream {
            return Ok(());
        }
        match Handle::from_path(&self.path) {
            Ok(there) if there == self.file => Ok(()),
            Ok(_) => Err(FileError::Replaced),
            Err(error) if error.kind() == ErrorKind::NotFound => {
                let file = OpenOptions::new().read(true).append(true).create_new(true).open(&self.path);
                self.file = lock(&self.path, file?)?;

                self.write(&results.head())?;
                for chunk in results.chunks() {
                    self.write(&chunk.line())?;
                }
                Ok(())
            }
            Err(error) => Err(error.into()),
        }
    }

    /// Appends what the campaign has seen outside its chunks, and syncs the file to disk.
    pub fn finish(mut self, results: &CampaignResults) -> Result<(), FileError> {
        self.restore(results)?;
        self.write(&results.loose_ends_line())?;
        match self.file.as_file().sync_all() {
            // Pipes and devices cannot be synced.
            Err(error) if error.kind() != ErrorKind::InvalidInput => Err(error.into()),
            _ => Ok(()),
        }
    }
}

/// Returns whether the runs of a `stored` campaign count for this one. Those of a user's node count only if
/// their build is known.
fn can_resume(campaign: &Campaign, stored: &Campaign) -> bool {
    let is_known = stored.implementation.is_none() || stored.build.is_some() || campaign.build.is_none();
    is_known && !campaign.is_of_another_build(stored)
}

/// Locks a file that was opened at `path`, until the process ends. File systems without locks are accepted.
fn lock(path: &Path, file: File) -> Result<Handle, FileError> {
    if matches!(FileExt::try_lock(&file), Err(TryLockError::WouldBlock)) {
        return Err(FileError::Locked);
    }
    let file = Handle::from_file(file)?;
    // The process that held the lock may have renamed the file after it was opened here.
    match Handle::from_path(path) {
        Ok(there) if there == file => Ok(file),
        Ok(_) => Err(FileError::Locked),
        Err(error) => Err(error.into()),
    }
}

/// Why the lines of a results file cannot be read.
#[derive(Debug)]
pub enum ReadError {
    /// Reading has failed.
    Io(io::Error),
    /// The first line does not begin like a results file.
    NotResults,
    /// A line has more than [`LINE_MAX`] bytes.
    LineTooLong,
    /// A line is not UTF-8.
    NotUtf8(core::str::Utf8Error),
    /// A line has invalid contents.
    Invalid(ResultsError),
}

impl fmt::Display for ReadError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => error.fmt(f),
            Self::NotResults => f.write_str("this is not a results file"),
            Self::LineTooLong => write!(f, "a line has more than {} MiB", LINE_MAX >> 20),
            Self::NotUtf8(error) => write!(f, "not UTF-8: {error}"),
            Self::Invalid(error) => error.fmt(f),
        }
    }
}

impl core::error::Error for ReadError {}

/// Why a campaign cannot use its results file. The text does not name the file.
#[derive(Debug)]
pub enum FileError {
    /// Opening or writing the file has failed.
    Io(io::Error),
    /// The lines in the file cannot be read.
    Read(ReadError),
    /// Another command is writing to the file.
    Locked,
    /// Another file has replaced it while the campaign ran.
    Replaced,
    /// The file has the results of another campaign.
    OtherCampaign {
        /// How that campaign differs from this one.
        differences: Vec<String>,
    },
}

impl fmt::Display for FileError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Io(error) => error.fmt(f),
            Self::Read(error) => error.fmt(f),
            Self::Locked => f.write_str(
                "another command is writing to this results file: wait for its end, or choose another file",
            ),
            Self::Replaced => {
                f.write_str("another file took the place of the results while the campaign ran")
            }
            Self::OtherCampaign { differences } => {
                write!(f, "these are the results of another campaign: {}", differences.join("; "))
            }
        }
    }
}

impl core::error::Error for FileError {}

impl From<io::Error> for FileError {
    fn from(error: io::Error) -> Self {
        Self::Io(error)
    }
}
