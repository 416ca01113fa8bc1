//! The shared libraries that a file needs, from its dynamic segment.

use crate::binary::file::{File, string_at};

/// The tags of the entries that we read.
const END: u64 = 0;
const NEEDED: u64 = 1;
const STRINGS: u64 = 5;
const OLD_RUN_PATH: u64 = 15;
const RUN_PATH: u64 = 29;

/// What a file tells the dynamic loader about its libraries. Strings that are not UTF-8 are left out.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Dependencies {
    /// Their names, such as `libz.so.1`, or their paths.
    pub libraries: Vec<String>,
    /// The directories in which the loader looks for them, such as `$ORIGIN/../lib`.
    pub run_path: Vec<String>,
}

impl Dependencies {
    pub(crate) fn read(file: &File) -> Option<Self> {
        let (words, _) = file.dynamic_segment()?.as_chunks::<8>();
        let entries = words.as_chunks::<2>().0.iter().map(|entry| entry.map(u64::from_le_bytes));
        let entries = entries.take_while(|[tag, _]| *tag != END);
        let values = |wanted| entries.clone().filter(move |[tag, _]| *tag == wanted).map(|[_, value]| value);

        let strings = file.at(values(STRINGS).next()?)?;
        let text = |position: u64| str::from_utf8(string_at(strings, position.try_into().ok()?)?).ok();
        let run_path = values(RUN_PATH).chain(values(OLD_RUN_PATH)).find_map(text).unwrap_or_default();
        Some(Self {
            libraries: values(NEEDED).filter_map(text).map(String::from).collect(),
            run_path: run_path.split_terminator(':').map(String::from).collect(),
        })
    }
}
