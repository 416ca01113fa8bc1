//! The files of a program: answers its system calls from the tree of its disk, and records those that change
//! or sync it.

mod calls;
mod paths;
mod unsynced;

pub(super) use calls::Call;
pub(super) use unsynced::Operations;

use super::Notebook;
use super::process::{Fx, known};
use crate::adapter::LOG;
use calls::{CallResult, Errno, Flags, size};
use paths::ResolvedPath;
use seaworthy_checker::record::{FileAction, FileOperation, Frame, ProgramNote};
use sim_core::disk::tree::{Change, Contents, Entry, Inode, Scope};
use sim_core::{DiskError, WriteId};
use std::collections::BTreeMap;

/// The descriptor of the root directory. The lower ones are the standard streams.
const ROOT: u64 = 3;

/// The most open files.
const OPEN_MAX: u64 = 4_096;

#[derive(Clone, Debug)]
struct Descriptor {
    inode: Inode,
    flags: Flags,
    position: u64,
    /// The entries that a directory had when it was first read.
    listing: Vec<Vec<u8>>,
}

impl Descriptor {
    const fn new(inode: Inode, flags: Flags) -> Self {
        Self { inode, flags, position: 0, listing: Vec::new() }
    }
}

/// What a running program has of its files.
#[derive(Clone, Debug)]
pub(super) struct Files {
    is_strict: bool,
    open: BTreeMap<u64, Descriptor>,
    /// For each sync in progress, the number by which the program waits for it, what its call returns, and
    /// its operation.
    syncs: BTreeMap<WriteId, (u64, u64, FileOperation)>,
    /// The line that makes the current call, or has made the last one.
    pub(super) at: Option<Frame>,
    /// Whether a call has returned an error of the disk.
    pub(super) has_failed: bool,
}

impl Files {
    /// Mounts the files of a node that starts. Also returns whether the disk is new.
    pub(super) fn mount(is_strict: bool, fx: Fx<'_, '_>) -> (Self, bool) {
        let open = BTreeMap::from([(ROOT, Descriptor::new(Inode::ROOT, Flags(Flags::READS)))]);
        let is_new = fx.mount(LOG, &["tmp"]);
        (Self { is_strict, open, syncs: BTreeMap::new(), at: None, has_failed: false }, is_new)
    }

    /// Records what the last crash has left of the operations that were not durable, unless it has kept all.
    pub(super) fn report_crash(fx: Fx<'_, '_>) {
        let id = fx.id();
        let operations = fx.notebook::<Notebook>().file_operations.remove(&id).unwrap_or_default();
        let unsynced = operations.after_crash(fx.tree().last_crash());
        if !unsynced.is_empty() {
            fx.note(ProgramNote::Unsynced(unsynced).into());
        }
    }

    pub(super) fn is_syncing(&self) -> bool {
        !self.syncs.is_empty()
    }

    /// Makes a call. Returns its answer, unless it waits for a sync.
    pub(super) fn call(
        &mut self,
        waiter: u64,
        number: u64,
        call: Call<'_>,
        fx: Fx<'_, '_>,
    ) -> Option<Vec<u8>> {
        let returned = self.serve(number, call, fx);

        let synced = self.open.get(&number).filter(|open| {
            matches!(call, Call::Sync) || (matches!(call, Call::Write { .. }) && open.flags.has(Flags::SYNCS))
        });
        if let (Ok((result, _)), Some(&Descriptor { inode, .. })) = (&returned, synced) {
            let operation = self.record(FileAction::Sync, paths::of_inode(fx.tree(), inode), fx);
            let term = known(fx).term;
            let sync = fx.sync_only(Scope { inode, is_strict: self.is_strict }, term);
            self.syncs.insert(sync, (waiter, *result, operation));
            None
        } else {
            Some(calls::answer(returned))
        }
    }

    /// Ends a sync if it is a file's. Returns the number by which the program waits for it, and the answer.
    pub(super) fn end_sync(
        &mut self,
        sync: WriteId,
        result: Result<(), DiskError>,
        fx: Fx<'_, '_>,
    ) -> Option<(u64, Vec<u8>)> {
        let (waiter, number, operation) = self.syncs.remove(&sync)?;
        let result = result.map_err(|error| self.fail(operation, error, fx));
        Some((waiter, calls::answer(result.map(|()| (number, Vec::new())))))
    }

    fn fail(&mut self, operation: FileOperation, error: DiskError, fx: Fx<'_, '_>) -> Errno {
        self.has_failed = true;
        fx.note(ProgramNote::FileFailed(operation).into());
        error.into()
    }

    fn record(&self, action: FileAction, path: String, fx: Fx<'_, '_>) -> FileOperation {
        let operation = FileOperation { number: fx.next_operation(), action, path, at: self.at.clone() };
        let id = fx.id();
        let oldest = fx.tree().oldest_pending().unwrap_or(operation.number);
        fx.notebook::<Notebook>().file_operations.entry(id).or_default().add(&operation, oldest);
        fx.note(ProgramNote::File(operation.clone()).into());
        operation
    }

    fn change(&mut self, inode: Inode, change: Change, fx: Fx<'_, '_>) -> Result<(), Errno> {
        let tree = fx.tree();
        let of_entry = |entry| paths::of_entry(tree, entry);
        let own = || paths::of_inode(tree, inode);
        let (action, path) = match &change {
            Change::Create { entry, is_directory: true } => (FileAction::MakeDirectory, of_entry(entry)),
            Change::Create { entry, .. } => (FileAction::Create, of_entry(entry)),
            Change::Move { from: Some(from), to } => (
                to.as_ref().map_or(FileAction::Remove, |to| FileAction::Rename(of_entry(to))),
                of_entry(from),
            ),
            Change::Move { from: None, to } => (FileAction::Link(to.iter().map(of_entry).collect()), own()),
            Change::Write { offset, bytes } => {
                (FileAction::Write { offset: *offset, bytes: bytes.len() as u64 }, own())
            }
            Change::Resize(length) => (FileAction::Resize(*length), own()),
        };

        let operation = self.record(action, path, fx);
        fx.change(inode, change).map_err(|error| self.fail(operation, error, fx))
    }

    fn serve(&mut self, number: u64, call: Call<'_>, fx: Fx<'_, '_>) -> CallResult {
        if let Call::Read { .. } = call
            && let Err(error) = fx.begin_read()
        {
            self.has_failed = true;
            return Err(error.into());
        }

        let open = self.open.get_mut(&number).ok_or(Errno::BadDescriptor)?;
        let inode = open.inode;
        let tree = fx.tree();
        let contents = tree.contents(inode);
        let allows = |flag| if open.flags.has(flag) { Ok(()) } else { Err(Errno::BadDescriptor) };

        match call {
            Call::Read { offset, count } => {
                allows(Flags::READS)?;
                let Contents::File(bytes) = contents else { return Err(Errno::IsDirectory) };
                let bytes = bytes.read(offset.unwrap_or(open.position), count);
                open.position += if offset.is_none() { bytes.len() as u64 } else { 0 };
                return Ok((0, bytes));
            }
            Call::Write { offset, bytes } => {
                allows(Flags::WRITES)?;
                let own = if open.flags.has(Flags::APPENDS) { size(contents) } else { open.position };
                if !bytes.is_empty() {
                    let write = Change::Write { offset: offset.unwrap_or(own), bytes: bytes.to_vec() };
                    self.change(inode, write, fx)?;
                }
                if let Some(open) = self.open.get_mut(&number).filter(|_| offset.is_none()) {
                    open.position = own + bytes.len() as u64;
                }
                return Ok((bytes.len() as u64, Vec::new()));
            }
            Call::Seek { by, whence } => {
                let from = match whence {
                    0 => 0,
                    1 => open.position,
                    2 => size(contents),
                    _ => return Err(Errno::Invalid),
                };
                let position = from.checked_add_signed(by);
                open.position = position.filter(|it| i64::try_from(*it).is_ok()).ok_or(Errno::Invalid)?;
                return Ok((open.position, Vec::new()));
            }
            Call::Status(path) => {
                let inode =
                    if path.is_empty() { inode } else { ResolvedPath::at(tree, inode, path)?.existing()? };
                return Ok((0, calls::status(inode, tree.contents(inode))));
            }
            Call::List { first, count } => {
                let Contents::Directory(names) = contents else { return Err(Errno::NotDirectory) };
                if first == 0 {
                    let listed = |(position, (name, inode)): (u64, (&Vec<u8>, &Inode))| {
                        calls::listed(position, name, *inode, tree.contents(*inode))
                    };
                    open.listing = (0..).zip(names).map(listed).collect();
                }
                let [first, count] =
                    [first, count].map(|number| usize::try_from(number).unwrap_or(usize::MAX));
                return Ok((0, open.listing.iter().skip(first).flatten().take(count).copied().collect()));
            }
            Call::Open([.., b'/'], flags) if flags.has(Flags::CREATES) => return Err(Errno::IsDirectory),
            Call::Open(path, flags) => {
                let descriptor = self.open_file(ResolvedPath::at(tree, inode, path)?, flags, fx)?;
                return Ok((descriptor, Vec::new()));
            }
            Call::Resize(length) => {
                let length = u64::try_from(length).ok().filter(|_| open.flags.has(Flags::WRITES));
                self.change(inode, Change::Resize(length.ok_or(Errno::Invalid)?), fx)?;
            }
            Call::MakeDirectory(path) => {
                self.create(ResolvedPath::at(tree, inode, path)?, true, fx)?;
            }
            Call::Remove { path, is_directory } => {
                let found = ResolvedPath::at(tree, inode, path)?;
                let inode = found.existing()?;
                check_removable(tree.contents(inode), is_directory)?;
                let entry = found.entry.ok_or(Errno::Invalid)?;
                self.change(inode, Change::Move { from: Some(entry), to: None }, fx)?;
                self.free(fx);
            }
            Call::Move { from, base, to, is_link } => {
                let base = self.open.get(&base).ok_or(Errno::BadDescriptor)?.inode;
                self.move_file(
                    ResolvedPath::at(tree, inode, from)?,
                    ResolvedPath::at(tree, base, to)?,
                    is_link,
                    fx,
                )?;
            }
            Call::Close => {
                self.open.remove(&number);
                self.free(fx);
            }
            Call::Sync => {}
        }
        Ok((0, Vec::new()))
    }

    fn free(&self, fx: Fx<'_, '_>) {
        fx.keep_only_open(self.open.values().map(|open| open.inode));
    }

    fn create(&mut self, found: ResolvedPath, is_directory: bool, fx: Fx<'_, '_>) -> Result<Inode, Errno> {
        let entry: Entry = found.entry.filter(|_| found.inode.is_none()).ok_or(Errno::Exists)?;
        let inode = fx.tree().next_inode();
        self.change(inode, Change::Create { entry, is_directory }, fx).map(|()| inode)
    }

    fn open_file(&mut self, found: ResolvedPath, flags: Flags, fx: Fx<'_, '_>) -> Result<u64, Errno> {
        // A gap is used only when it must be, because the search for one is slow.
        let after = self.open.last_key_value().map_or(ROOT, |(last, _)| last + 1);
        let mut numbers = (after..OPEN_MAX).chain(ROOT..after);
        let number = numbers.find(|number| !self.open.contains_key(number)).ok_or(Errno::TooManyOpen)?;

        let inode = if flags.has(Flags::CREATES) && (found.inode.is_none() || flags.has(Flags::EXCLUSIVE)) {
            self.create(found, false, fx)?
        } else {
            let inode = found.existing()?;
            match fx.tree().contents(inode) {
                Contents::Directory(_) if flags.has(Flags::WRITES | Flags::CREATES | Flags::TRUNCATES) => {
                    return Err(Errno::IsDirectory);
                }
                Contents::File(_) if flags.has(Flags::DIRECTORY) => return Err(Errno::NotDirectory),
                Contents::File(bytes) if flags.has(Flags::TRUNCATES) && bytes.size() > 0 => {
                    self.change(inode, Change::Resize(0), fx)?;
                }
                _ => {}
            }
            inode
        };

        self.open.insert(number, Descriptor::new(inode, flags));
        Ok(number)
    }

    fn move_file(
        &mut self,
        from: ResolvedPath,
        to: ResolvedPath,
        is_link: bool,
        fx: Fx<'_, '_>,
    ) -> Result<(), Errno> {
        let tree = fx.tree();
        let inode = from.existing()?;
        let is_directory = matches!(tree.contents(inode), Contents::Directory(_));
        match to.inode {
            Some(_) if is_link => return Err(Errno::Exists),
            None if is_link && is_directory => return Err(Errno::NotPermitted),
            Some(other) if other == inode => return Ok(()),
            Some(other) => check_removable(tree.contents(other), is_directory)?,
            None => {}
        }

        let entries = from.entry.zip(to.entry).filter(|(_, to)| !paths::leads_to(tree, inode, to.directory));
        let (from, to) = entries.ok_or(Errno::Invalid)?;
        self.change(inode, Change::Move { from: (!is_link).then_some(from), to: Some(to) }, fx)
    }
}

/// Checks that something may be removed or replaced by a call for a directory, or for a file.
fn check_removable(contents: &Contents, is_directory: bool) -> Result<(), Errno> {
    match (contents, is_directory) {
        (Contents::File(_), true) => Err(Errno::NotDirectory),
        (Contents::Directory(_), false) => Err(Errno::IsDirectory),
        (Contents::Directory(names), true) if !names.is_empty() => Err(Errno::NotEmpty),
        _ => Ok(()),
    }
}
