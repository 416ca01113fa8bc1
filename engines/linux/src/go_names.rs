//! The names in Go programs, which every engine shows alike.

/// What the names of libraries for consensus and storage contain.
const LIBRARIES: [&str; 6] = ["raft", "dragonboat", "bolt", "pebble", "badger", "leveldb"];

/// The hosts on which a repository has an owner and a name.
const FORGES: [&str; 5] = ["github.com", "gitlab.com", "bitbucket.org", "codeberg.org", "golang.org"];

/// Returns the parts of a module's path that name its repository.
#[must_use]
pub fn repository(module: &str) -> Vec<&str> {
    let has_owner = module.split('/').next().is_some_and(|host| FORGES.contains(&host));
    let parts = if has_owner { 3 } else { 2 };
    module.split('/').take(parts).collect()
}

/// Returns whether stacks and stalls show a module that the module `server` uses.
#[must_use]
pub fn belongs_to(server: &str, module: &str) -> bool {
    let name = module.to_lowercase();
    repository(module) == repository(server)
        || LIBRARIES.iter().any(|word| name.contains(word))
        || name.split(['/', '-']).any(|word| word == "wal")
}

/// Turns `example.com/a.(*List[go.shape.int]).Add` into `(*List).Add`.
#[must_use]
pub fn without_package(name: &str) -> String {
    let mut depth = 0;
    let is_outside_brackets = |letter: &char| {
        depth += i32::from(*letter == '[') - i32::from(*letter == ']');
        depth == 0 && *letter != ']'
    };
    let name: String = name.chars().filter(is_outside_brackets).collect();
    let name = name.rsplit_once('/').map_or(&*name, |(_, rest)| rest);
    name.split_once('.').map_or(name, |(_, rest)| rest).to_string()
}
