//! The JSON form of an inventory: one entry for each real path.

use seaworthy_kernel::{Inventory, RealKind, RealStatus};
use seaworthy_record::record::Hash64;
use serde::{Deserialize, Serialize};
use sim_core::order::sorted_set;
use std::ffi::OsStr;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// A path or the name of a file. Linux allows names that are not UTF-8.
#[derive(Debug, Serialize, Deserialize)]
#[serde(untagged)]
pub(super) enum Name {
    Text(String),
    Bytes(Vec<u8>),
}

impl Name {
    pub(super) fn of(path: &Path) -> Self {
        Self::of_bytes(path.as_os_str().as_bytes())
    }

    fn of_bytes(bytes: &[u8]) -> Self {
        str::from_utf8(bytes).map_or_else(|_| Self::Bytes(bytes.into()), |text| Self::Text(text.into()))
    }

    fn bytes(&self) -> &[u8] {
        match self {
            Self::Text(text) => text.as_bytes(),
            Self::Bytes(bytes) => bytes,
        }
    }

    pub(super) fn path(&self) -> PathBuf {
        OsStr::from_bytes(self.bytes()).into()
    }
}

/// All that is known about a real path.
#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub(super) struct Entry {
    path: Name,
    /// A missing path has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    status: Option<Status>,
    /// The names in it, if it was listed.
    #[serde(skip_serializing_if = "Option::is_none")]
    names: Option<Vec<Name>>,
    /// The hash of its contents, if it was opened.
    #[serde(skip_serializing_if = "Option::is_none")]
    hash: Option<Hash64>,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
struct Status {
    kind: Kind,
    size: u64,
    modified: i64,
    is_executable: bool,
    is_public: bool,
}

#[derive(Debug, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Kind {
    File,
    Directory,
    Link(Name),
}

impl Status {
    fn of(status: &RealStatus) -> Self {
        let RealStatus { size, modified, is_executable, is_public, .. } = *status;
        let kind = match &status.kind {
            RealKind::Regular => Kind::File,
            RealKind::Directory => Kind::Directory,
            RealKind::Link(target) => Kind::Link(Name::of(target)),
        };
        Self { kind, size, modified, is_executable, is_public }
    }

    fn to_real(&self) -> RealStatus {
        let Self { size, modified, is_executable, is_public, .. } = *self;
        let kind = match &self.kind {
            Kind::File => RealKind::Regular,
            Kind::Directory => RealKind::Directory,
            Kind::Link(target) => RealKind::Link(target.path()),
        };
        RealStatus { kind, size, modified, is_executable, is_public }
    }
}

/// Returns the entries of an inventory, in the order of their paths.
pub(super) fn of(Inventory { statuses, listings, hashes }: &Inventory) -> Vec<Entry> {
    let entry = |(path, status): (&PathBuf, &Option<RealStatus>)| Entry {
        path: Name::of(path),
        status: status.as_ref().map(Status::of),
        names: listings.get(path).map(|names| names.iter().map(|name| Name::of_bytes(name)).collect()),
        hash: hashes.get(path).copied().map(Hash64),
    };
    statuses.iter().map(entry).collect()
}

/// Does the opposite.
pub(super) fn inventory(entries: &[Entry]) -> Inventory {
    let mut inventory = Inventory::default();
    for Entry { path, status, names, hash } in entries {
        inventory.statuses.insert(path.path(), status.as_ref().map(Status::to_real));
        inventory.hashes.extend(hash.map(|hash| (path.path(), hash.0)));
        if let Some(names) = names {
            let sorted = sorted_set(names.iter().map(Name::bytes));
            inventory.listings.insert(path.path(), sorted.into_iter().map(Vec::from).collect());
        }
    }
    inventory
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;
    use proptest::test_runner::RngSeed;

    proptest! {
        #![proptest_config(ProptestConfig {
            rng_seed: RngSeed::Fixed(1), failure_persistence: None, ..ProptestConfig::default()
        })]

        #[test]
        fn any_name_and_status_survive_the_way_through_json(
            name in prop_oneof![any::<Vec<u8>>(), any::<String>().prop_map(String::into_bytes)],
            (size, modified, is_executable, is_public, hash) in any::<(u64, i64, bool, bool, u64)>(),
        ) {
            let path = PathBuf::from(OsStr::from_bytes(&name));
            let kind = RealKind::Link(path.clone());
            let status = RealStatus { kind, size, modified, is_executable, is_public };
            let original = Inventory {
                statuses: [(path.clone(), Some(status)), (path.join("missing"), None)].into(),
                listings: [(path.clone(), [name].into())].into(),
                hashes: [(path, hash)].into(),
            };

            let line = serde_json::to_string(&of(&original)).unwrap();
            prop_assert_eq!(line.lines().count(), 1);
            let read = inventory(&serde_json::from_str::<Vec<Entry>>(&line).unwrap());
            prop_assert_eq!(format!("{read:?}"), format!("{original:?}"));
        }
    }
}
