//! The calls that a program makes for its files, and their answers. `go/internal/linux/files.go` is the other
//! end.
//!
//! A call has a kind, a handle, two numbers and two texts. An answer has an error number, one more number,
//! and bytes. Flags have the numbers of Linux on arm64.

use crate::host::value::Value;
use seaworthy_linux::{
    Access, FileAnswer, FileCall, FileResult, Flags, Handle, Query, SyncCall, Update, Whence, WriteSync,
};

const O_RDONLY: u64 = 0;
const O_RDWR: u64 = 2;
const O_ACCMODE: u64 = 3;
const O_CREAT: u64 = 0x40;
const O_EXCL: u64 = 0x80;
const O_TRUNC: u64 = 0x200;
const O_APPEND: u64 = 0x400;
const O_DSYNC: u64 = 0x1000;
const O_DIRECTORY: u64 = 0x4000;
const O_NOFOLLOW: u64 = 0x8000;
/// The bit that `O_SYNC` has besides `O_DSYNC`.
const SYNCS_METADATA: u64 = 0x10_0000;

/// The bits of a mode that are permissions.
const PERMISSIONS: u64 = 0o7777;

/// The time that stands for `UTIME_OMIT`.
const UNCHANGED_TIME: i64 = i64::MAX;

/// Reads a call, with its handle. The second text of an update begins with the time.
pub(super) fn read_call<'a>(fields: &[Value<'a>]) -> Option<(Handle, FileCall<'a>)> {
    let [kind, handle, Value::Number(first), Value::Number(second), text, other] = fields else {
        return None;
    };
    let numbers = [*first, *second];

    let call = match kind.number() {
        0 => FileCall::Close,
        kind @ 1..=8 => FileCall::Query(read_query(kind, numbers, text.bytes())),
        20 => FileCall::Sync(SyncCall::File),
        21 => FileCall::Sync(SyncCall::Data { start: first.cast_unsigned(), end: second.cast_unsigned() }),
        22 => FileCall::Sync(SyncCall::FileSystem),
        23 => FileCall::Sync(SyncCall::Machine),
        kind => {
            let (time, other) = other.bytes().split_first_chunk()?;
            FileCall::Update(read_update(kind, numbers, text.bytes(), other)?, i64::from_le_bytes(*time))
        }
    };
    Some((Handle(handle.number()), call))
}

fn read_query(kind: u64, signed: [i64; 2], path: &[u8]) -> Query<'_> {
    let [first, second] = signed.map(i64::cast_unsigned);
    match kind {
        1 => Query::Read { offset: signed[0].try_into().ok(), count: second },
        2 => Query::Load { offset: first, count: second },
        3 => Query::Seek { by: signed[0], whence: Whence::from_number(second) },
        4 => Query::Status { path, follows: first == 0 },
        5 => Query::Space(path),
        6 => Query::List(first),
        7 => Query::Path,
        _ => Query::ReadLink(path),
    }
}

fn read_update<'a>(kind: u64, signed: [i64; 2], path: &'a [u8], other: &'a [u8]) -> Option<Update<'a>> {
    let [first, second] = signed.map(i64::cast_unsigned);
    let mode = |number: u64| (number & PERMISSIONS) as u16;
    let [accessed, modified] = signed.map(|time| (time != UNCHANGED_TIME).then_some(time));

    Some(match kind {
        9 => Update::Open { path, flags: read_flags(first), mode: mode(second) },
        10 => Update::Write { offset: signed[0].try_into().ok(), flags: read_flags(second), bytes: path },
        11 => Update::Resize(signed[0]),
        12 => Update::Allocate { end: first, keeps_size: second != 0 },
        13 => Update::MakeDirectory { path, mode: mode(first) },
        14 => Update::Remove { path, is_directory: first != 0 },
        15 => Update::Rename { from: path, base: Handle(first), to: other, replaces: second == 0 },
        16 => Update::Link { from: path, base: Handle(first), to: other, follows: second != 0 },
        17 => Update::SymbolicLink { path, target: other },
        18 => Update::SetMode { path, mode: mode(first) },
        19 => Update::SetTimes { path, accessed, modified, follows: true },
        _ => return None,
    })
}

fn read_flags(bits: u64) -> Flags {
    let has = |flag: u64| bits & flag != 0;
    let access = match bits & O_ACCMODE {
        O_RDONLY => Access::Read,
        O_RDWR => Access::ReadWrite,
        _ => Access::Write,
    };
    let sync = if has(SYNCS_METADATA) { WriteSync::All } else { WriteSync::Data };

    Flags {
        access,
        creates: has(O_CREAT),
        is_exclusive: has(O_EXCL),
        truncates: has(O_TRUNC),
        appends: has(O_APPEND),
        needs_directory: has(O_DIRECTORY),
        refuses_link: has(O_NOFOLLOW),
        sync: has(O_DSYNC).then_some(sync),
    }
}

/// Returns the result of a call, as the program reads it.
pub(crate) fn file_answer(result: FileResult) -> Vec<u8> {
    let errno = result.as_ref().map_or_else(|errno| errno.number(), |_| 0);
    let (number, bytes) = result.map(number_and_bytes).unwrap_or_default();

    let mut answer = Vec::new();
    Value::list([errno.into(), number.into(), Value::Bytes(&bytes)]).write(&mut answer);
    answer
}

fn number_and_bytes(answer: FileAnswer) -> (u64, Vec<u8>) {
    match answer {
        FileAnswer::Done => (0, Vec::new()),
        FileAnswer::Opened { handle, inode, is_directory } => {
            (handle.0, words([inode.0, is_directory.into()]))
        }
        FileAnswer::Bytes(bytes) => (0, bytes),
        FileAnswer::Loaded { size, bytes, .. } => (size, bytes),
        FileAnswer::Written { offset, count } => (count, words([offset])),
        FileAnswer::Found { inode, .. } => (inode.0, Vec::new()),
        FileAnswer::Position(position) => (position, Vec::new()),
        FileAnswer::Space { size, free } => (0, words([size, free])),

        FileAnswer::Status(status) => {
            let numbers = [status.inode.0, status.mode(), status.links, status.size, status.allocated];
            let times = [status.accessed, status.modified, status.changed].map(i64::cast_unsigned);
            (0, [words(numbers), words(times)].concat())
        }
        FileAnswer::Entries(entries) => {
            let mut bytes = Vec::new();
            for entry in entries {
                entry.write(&mut bytes);
            }
            (0, bytes)
        }
    }
}

fn words<const COUNT: usize>(numbers: [u64; COUNT]) -> Vec<u8> {
    numbers.map(u64::to_le_bytes).concat()
}
