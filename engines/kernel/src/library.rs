//! Reads the real machine, and remembers what it has found. Only regular files, directories and symbolic
//! links exist for it, and it never follows a link at the end of a path. [Stored files](crate::inventory) can
//! take the place of that machine.

use crate::busy_waits::CodePosition;
use crate::image::Image;
use crate::inventory::{Inventory, RealKind, RealStatus, StoredFiles};
use sim_core::Digest;
use std::collections::{BTreeMap, BinaryHeap};
use std::fs::{self, File, Metadata};
use std::io::{self, ErrorKind, Read};
use std::os::unix::ffi::OsStringExt;
use std::os::unix::fs::{MetadataExt, OpenOptionsExt};
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The most paths whose status or hash is kept, and the most directories whose names are.
const STATUSES_MAX: usize = 50_000;
const LISTINGS_MAX: usize = 2_000;

/// The bytes of a file that are hashed at once.
const CHUNK: u64 = 1 << 16;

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
struct Cache<T> {
    all: Mutex<BTreeMap<PathBuf, T>>,
    has_forgotten: AtomicBool,
}

impl<T> Default for Cache<T> {
    fn default() -> Self {
        Self { all: Mutex::default(), has_forgotten: AtomicBool::new(false) }
    }
}

impl<T: Clone> Cache<T> {
    /// Returns what it has for a path, or reads that. A cache that has `count_max` paths begins again.
    fn get(&self, path: &Path, count_max: usize, read: &dyn Fn() -> io::Result<T>) -> io::Result<T> {
        let mut all = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = all.get(path) {
            return Ok(known.clone());
        }

        let value = read()?;
        if all.len() >= count_max {
            all.clear();
            self.has_forgotten.store(true, Ordering::Relaxed);
        }
        all.insert(path.into(), value.clone());
        Ok(value)
    }

    /// Returns all that it has ever read.
    fn contents(&self) -> io::Result<BTreeMap<PathBuf, T>> {
        let all = self.all.lock().unwrap_or_else(PoisonError::into_inner);
        if self.has_forgotten.load(Ordering::Relaxed) {
            return Err(io::Error::other(format!(
                "the runs have used too many real files: expected at most {STATUSES_MAX} paths and \
                 {LISTINGS_MAX} listed folders"
            )));
        }
        Ok(all.clone())
    }
}

/// The real files that the machines of a campaign have looked up or mapped. Each is read once, so none may
/// change meanwhile.
#[derive(Debug, Default)]
pub struct Library {
    images: Cache<Arc<Image>>,
    hashes: Cache<u64>,
    /// The hashes of the files that a machine has opened.
    opened: Cache<u64>,
    statuses: Cache<Option<RealStatus>>,
    listings: Cache<Arc<[Vec<u8>]>>,
    /// What takes the place of the real machine.
    pub(crate) stored: Option<StoredFiles>,
    /// The heads of the loops in those files that have turned out to be busy waits.
    waits: Mutex<Vec<CodePosition>>,
}

impl Library {
    /// The most bytes of a file that are hashed.
    pub const HASHED_MAX: u64 = 1 << 30;

    /// Returns a library that reads only the copies in a folder. The caller must have checked them.
    #[must_use]
    pub fn of_stored_files(inventory: Inventory, folder: PathBuf) -> Self {
        Self { stored: Some(StoredFiles { inventory, folder }), ..Self::default() }
    }

    /// Returns whether its paths are those of another machine.
    #[must_use]
    pub const fn is_stored(&self) -> bool {
        self.stored.is_some()
    }

    /// Returns all that its machines have read so far.
    ///
    /// # Errors
    ///
    /// If that was too much to remember.
    pub fn inventory(&self) -> io::Result<Inventory> {
        // Other threads go on reading. The statuses come last, so that no path lacks its status.
        let hashes = self.opened.contents()?;
        let listings = self.listings.contents()?;
        Ok(Inventory { statuses: self.statuses.contents()?, listings, hashes })
    }

    /// Returns the image of a real file.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn image(&self, path: &Path) -> io::Result<Arc<Image>> {
        // The files that the programs map are few, and each must keep its image.
        self.images.get(path, usize::MAX, &|| {
            let copy = self.stored.as_ref().map(|stored| stored.copy_of(path)).transpose()?;
            Image::read(copy.as_deref().unwrap_or(path)).map(Arc::new)
        })
    }

    /// Returns a hash of a regular file, by which an edited one is recognized.
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn hash(&self, path: &Path) -> io::Result<u64> {
        match &self.stored {
            Some(stored) => stored.hash(path),
            None => self.hashes.get(path, STATUSES_MAX, &|| Self::hash_of(path)),
        }
    }

    /// Hashes the present size of a file, and its bytes up to [`Self::HASHED_MAX`].
    ///
    /// # Errors
    ///
    /// If it cannot be read.
    pub fn hash_of(path: &Path) -> io::Result<u64> {
        let file = File::open(path)?;
        // Unlike a cryptographic hash, this one is fast in every build. A binary may have 200 MB.
        let mut digest = Digest::new();
        digest.word(file.metadata()?.len());

        let mut rest = file.take(Self::HASHED_MAX);
        let mut chunk = Vec::new();
        while rest.by_ref().take(CHUNK).read_to_end(&mut chunk)? > 0 {
            digest.bytes(&chunk);
            chunk.clear();
        }
        Ok(digest.value())
    }

    /// Adds a regular file to the inventory, and returns its hash.
    pub(crate) fn note_use(&self, path: &Path) -> io::Result<u64> {
        self.opened.get(path, STATUSES_MAX, &|| self.hash(path))
    }

    /// Opens a regular file. The caching of its contents is left to the real machine.
    ///
    /// # Errors
    ///
    /// If it cannot be read. A file that no longer has this status is not found.
    pub fn open(&self, path: &Path, status: &RealStatus) -> io::Result<File> {
        let open = |path: &Path| {
            File::options().read(true).custom_flags(libc::O_NOFOLLOW | libc::O_NONBLOCK).open(path)
        };
        self.note_use(path)?;
        if let Some(stored) = &self.stored {
            return open(&stored.copy_of(path)?);
        }

        let file = open(path)?;
        let metadata = file.metadata()?;
        if metadata.is_file() && RealStatus::new(RealKind::Regular, &metadata) == *status {
            Ok(file)
        } else {
            Err(io::Error::new(ErrorKind::NotFound, "it has changed since the first run"))
        }
    }

    /// Follows the links in the real path of a mount. A stored mount has none.
    ///
    /// # Errors
    ///
    /// If the path does not exist.
    pub fn without_links(&self, path: &Path) -> io::Result<PathBuf> {
        if self.is_stored() { Ok(path.into()) } else { path.canonicalize() }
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
        self.statuses.get(path, STATUSES_MAX, &|| match &self.stored {
            Some(stored) => stored.status(path),
            None => RealStatus::read(path),
        })
    }

    /// Returns the names in a directory, in ascending order.
    pub(crate) fn names(&self, path: &Path) -> io::Result<Arc<[Vec<u8>]>> {
        self.listings.get(path, LISTINGS_MAX, &|| {
            // An inventory needs the status of each of its paths.
            self.status(path)?;
            if let Some(stored) = &self.stored {
                return stored.names(path);
            }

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
