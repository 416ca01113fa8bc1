//! The adapter that `seaworthy-go init` writes.

use super::{Build, Course, HASHICORP, NO_FILES, SEE_MANUAL, has_adapter};
use crate::cache::Cache;
use seaworthy_cli::go_build::BuildError;
use std::path::Path;

const FOR_HASHICORP: &str = include_str!("../../templates/hashicorp.go");
const FOR_ANY: &str = include_str!("../../templates/any.go");

/// What the templates call the user's type.
const TYPE: &str = "yourType";

/// Returns the first type in a source that has a method whose signature `fits`.
fn receiver(source: &str, fits: impl Fn(&str) -> bool) -> Option<&str> {
    source.lines().find_map(|line| {
        let (receiver, signature) = line.strip_prefix("func (")?.split_once(") ")?;
        let name = receiver.rsplit([' ', '*']).next()?;
        (fits(signature) && name.chars().all(|c| c.is_alphanumeric() || c == '_')).then_some(name)
    })
}

/// Returns the text of a first adapter for the package in a directory.
pub(crate) fn first(directory: &Path, cache: &Cache) -> Result<String, BuildError> {
    if Course::find(directory, None, cache, &mut || ())?.is_some() {
        return Err(BuildError::Package(
            "the Raft of a course needs no adapter: run `seaworthy-go fuzz`".to_string(),
        ));
    }

    let build = Build::new(directory, cache, &mut || ())?;
    let (imported, package) = build.survey(&mut || ())?;
    if package.go_files.is_empty() {
        return Err(BuildError::Package(format!(
            "{NO_FILES}\nname the package of your Raft or of your state machine"
        )));
    }
    if has_adapter(&imported) {
        return Err(BuildError::Package(
            "this package has an adapter already\nfor a first scenario, run `seaworthy-go init scenarios`"
                .to_string(),
        ));
    }
    if package.import_path == HASHICORP {
        return Err(BuildError::Package(format!(
            "hashicorp/raft itself needs no adapter: run `seaworthy-go fuzz`, or {SEE_MANUAL}"
        )));
    }

    let source = package.source();
    // A module may use hashicorp/raft in one package, and have a Raft of its own in another.
    let raft = receiver(&source, |signature| signature.starts_with("AppendEntries("));
    let imports_hashicorp = package.imports.iter().any(|path| path == HASHICORP);
    let text = if imports_hashicorp || (raft.is_none() && build.uses_hashicorp(&imported)?) {
        let machine =
            receiver(&source, |signature| signature.starts_with("Apply(") && signature.contains(".Log)"));
        FOR_HASHICORP.replace(TYPE, machine.unwrap_or("state machine"))
    } else if let Some(raft) = raft {
        FOR_ANY.replace(TYPE, raft)
    } else {
        format!(
            "{FOR_ANY}\n// Replace this by the type that handles your messages.\ntype {TYPE} struct{{}}\n"
        )
    };
    Ok(text.replace("package yours", &format!("package {}", package.name)))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_type_is_found_by_its_method() {
        let source = "func Apply(a) {}\r\nfunc (g *Generic[T]) Apply() {}\r\n\
            func (s Other) Get() {}\r\nfunc (*kv) Apply(l) {}\r\n";
        assert_eq!(receiver(source, |signature| signature.starts_with("Apply(")), Some("kv"));
        assert_eq!(receiver(source, |signature| signature.starts_with("Get(")), Some("Other"));
        assert_eq!(receiver(source, |signature| signature.starts_with("Put(")), None);
    }
}
