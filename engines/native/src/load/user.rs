//! Looks up the configured `user` in an image, as Docker does for `USER`.
//!
//! Regardless of this user, `/proc/net` and the sender of a signal show user id 1000.

use super::mounts::Mounts;
use crate::installation::User;
use seaworthy_record::text::escaped;
use seaworthy_server::{ServerError, Template};

/// Returns the user for a name or an id, perhaps with `:` and a group.
pub(super) fn find(written: &Template, mounts: &Mounts<'_>) -> Result<User, ServerError> {
    let (name, group) =
        written.text.split_once(':').map_or((written.text.as_str(), None), |(name, it)| (name, Some(it)));
    let id_of = |kind: &str, name: &str, entry: &[String]| {
        let id = entry.get(2).map_or(if name == "root" { "0" } else { name }, String::as_str);
        id.parse::<u32>().ok().filter(|id| *id < u32::MAX).ok_or_else(|| {
            let remedy = "write a name that the image in `root` has, or an id such as \"1001\"";
            written.error(format!("the machine has no {kind} `{}`\n{remedy}", escaped(name)))
        })
    };

    let own = entry(mounts, "/etc/passwd", name);
    let id = id_of("user", name, &own)?;
    let group = match group {
        Some(group) => id_of("group", group, &entry(mounts, "/etc/group", group))?,
        None => own.get(3).and_then(|id| id.parse().ok()).unwrap_or(0),
    };

    let name = own.first().map_or(if id == 0 { "root" } else { "user" }, String::as_str);
    let home = own.get(5).map_or("/", String::as_str);
    Ok(User { ids: [id, group], name: name.into(), home: home.into() })
}

/// Returns the fields of the line for a name or an id, or none if the file has no such line.
fn entry(mounts: &Mounts<'_>, path: &str, name: &str) -> Vec<String> {
    let bytes = mounts.find(path).and_then(|file| std::fs::read(file.real?).ok()).unwrap_or_default();
    let text = String::from_utf8_lossy(&bytes);
    let mut entries = text.lines().map(|line| Vec::from_iter(line.split(':').map(String::from)));
    entries.find(|fields| fields.get(2).is_some_and(|id| id == name || fields[0] == name)).unwrap_or_default()
}
