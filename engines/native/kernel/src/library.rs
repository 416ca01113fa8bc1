//! Reads the real machine, and remembers what it has found. Only regular files, directories and symbolic
//! links exist for it, and it never follows a link at the end of a path.

use crate::busy_waits::CodePosition;
use crate::image::Image;
use sim_core::Digest;
use std::collections::{BTreeMap, BinaryHeap};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{FileExt, MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most paths whose status or hash is kept, and the most directories whose names are.
const STATUSES_MAX: usize = 50_000;
const LISTINGS_MAX: usize = 2_000;

/// The bytes of a file that are hashed at once, and the most that are hashed at all.
const CHUNK: u64 = 1 << 16;
const HASHED_MAX: u64 = 1 << 30;

/// The type of a real file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum RealKind {
    Regular,
    Directory,
    /// A symbolic link with its target.
    Link(PathBuf),
}

/// What we use of the status of a real file.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct RealStatus {
    pub(crate) kind: RealKind,
    pub(crate) size: u64,
    /// The time of its last change, in nanoseconds since 1970.
    pub(crate) modified: i64,
    /// Whether any user may execute it.
    pub(crate) is_executable: bool,
    /// Whether all users may read it.
    pub(crate) is_public: bool,
}

impl RealStatus {
    fn new(kind: RealKind, metadata: &Metadata) -> Self {
        let needed = if kind == RealKind::Directory { libc::S_IROTH | libc::S_IXOTH } else { libc::S_IROTH };
        Self {
            kind,
            size: metadata.size(),
            modified: metadata.mtime().saturating_mul(1_000_000_000).saturating_add(metadata.mtime_nsec()),
            is_executable: metadata.mode() & 0o111 != 0,
            is_public: metadata.mode() & needed == needed,
        }
    }

    fn read(path: &Path) -> io::Result<Option<Self>> {
        let metadata = match fs::symlink_metadata(path) {
            Err(error) if matches!(error.kind(), ErrorKind::NotFound | ErrorKind::InvalidFilename) => {
                return Ok(None);
            }
            other => other?,
        };

        let kind = match metadata.file_type() {
            kind if kind.is_file() => RealKind::Regular,
            kind if kind.is_dir() => RealKind::Directory,
            kind if kind.is_symlink() => RealKind::Link(fs::read_link(path)?),
            _ => return Ok(None),
        };
        Ok(Some(Self::new(kind, &metadata)))
    }
}

/// What has been read, by real path.
#[derive(Debug)]
struct Cache<T>(Mutex<BTreeMap<PathBuf, T>>);

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self(Mutex::default())
    }
}

impl<T: Clone> Cache<T> {
    /// Returns what it has for a path, or reads that. A cache that has `count_max` paths begins again.
    fn get(&self, path: &Path, count_max: usize, read: fn(&Path) -> io::Result<T>) -> io::Result<T> {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = all.get(path) {
            return Ok(known.clone());
        }

        let value = read(path)?;
        if all.len() >= count_max {
            all.clear();
        }
        all.insert(path.into(), value.clone());
        Ok(value)
    }
}

/// The real files that the machines of a campaign have looked up or mapped. Each is read once, so none may
/// change meanwhile.
#[derive(Debug, Default)]
pub struct Library {
    images: Cache<Arc<Image>>,
    hashes: Cache<u64>,
    statuses: Cache<Option<RealStatus>>,
    listings: Cache<Arc<[Vec<u8>]>>,
    /// The heads of the loops in those files that have turned out to be busy waits.
    waits: Mutex<Vec<CodePosition>>,
}

impl Library {
    /// Returns the image of a real file.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn image(&self, path: &Path) -> io::Result<Arc<Image>> {
        // The files that the programs map are few, and each must keep its image.
        self.images.get(path, usize::MAX, |path| Image::read(path).map(Arc::new))
    }

    /// Returns a hash of a regular file, by which an edited one is recognized.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn hash(&self, path: &Path) -> io::Result<u64> {
        self.hashes.get(path, STATUSES_MAX, hash_of)
    }

    /// Notes that the loop with this head is a busy wait.
    pub(crate) fn add_wait(&self, head: &CodePosition) {
        let mut waits = self.waits();
        if !waits.contains(head) {
            waits.push(head.clone());
        }
    }

    /// Returns the heads of those loops.
    pub(crate) fn waits(&self) -> MutexGuard<'_, Vec<CodePosition>> {
        self.waits.lock().unwrap_or_else(PoisonError::into_inner)
    }

    /// Returns the status of a path, if it exists.
    pub(crate) fn status(&self, path: &Path) -> io::Result<Option<RealStatus>> {
        self.statuses.get(path, STATUSES_MAX, RealStatus::read)
    }

    /// Returns the names in a directory, in ascending order.
    pub(crate) fn names(&self, path: &Path) -> io::Result<Arc<[Vec<u8>]>> {
        self.listings.get(path, LISTINGS_MAX, |path| {
            // Each listing puts the names into a sorted vector, which is fast only in ascending order.
            // A heap is less machine code than a sort.
            let mut names = BinaryHeap::new();
            for entry in fs::read_dir(path)? {
                names.push(entry?.file_name().into_vec());
            }
            Ok(names.into_sorted_vec().into())
        })
    }
}

/// Hashes the size of a file, and its bytes up to [`HASHED_MAX`].
fn hash_of(path: &Path) -> io::Result<u64> {
    let file = File::open(path)?;
    // Unlike a cryptographic hash, this one is optimised in every build. A binary may have 200 MB.
    let mut digest = Digest::new();
    digest.word(file.metadata()?.len());

    let mut rest = file.take(HASHED_MAX);
    let mut chunk = Vec::new();
    while rest.by_ref().take(CHUNK).read_to_end(&mut chunk)? > 0 {
        digest.bytes(&chunk);
        chunk.clear();
    }
    Ok(digest.value())
}

/// Opens a regular file, and checks that it still has a status.
pub(crate) fn open_unchanged(path: &Path, status: &RealStatus) -> io::Result<File> {
    let file = File::options().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path)?;
    let metadata = file.metadata()?;
    if metadata.is_file() && RealStatus::new(RealKind::Regular, &metadata) == *status {
        Ok(file)
    } else {
        Err(io::Error::other("it has changed since the first run"))
    }
}

/// Fills a buffer from such a file. The caching of its contents is left to the real machine.
pub(crate) fn read_unchanged(
    path: &Path,
    status: &RealStatus,
    offset: u64,
    bytes: &mut [u8],
) -> io::Result<()> {
    open_unchanged(path, status)?.read_exact_at(bytes, offset)
}
