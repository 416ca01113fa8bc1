//! Decides which real files a machine sees, and at which paths.
//!
//! A machine sees only the system's directories and the files named in the server configuration. A named file
//! appears at `/opt/NAME`, unless it has a configured path or lies in a folder that the machine sees. So no
//! run depends on the path of the project, or on the files next to a client. With a root, the machine sees
//! that image in place of the system's directories.

use crate::installation::{Installation, NAMED, SYSTEM_PATH, User};
use core::fmt;
use seaworthy_kernel::{Mount, Root};
use seaworthy_record::text::escaped;
use seaworthy_server::{Folder, ServerError, Template};
use std::path::{Component, Path, PathBuf};
use std::sync::Arc;

/// The real directories with programs that every machine without a root sees.
const SYSTEM: [&str; 3] = ["/usr", "/bin", "/sbin"];

/// The most links and `..` on the way to a program in a root.
const DETOURS_MAX: usize = 256;

/// The option that names a folder on the command line.
pub(super) const FOLDER_OPTION: &str = "--folder";

/// A file that a machine sees.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Located {
    /// Its path there.
    pub(super) path: String,
    /// Its real path, unless it is made from a template.
    pub(super) real: Option<PathBuf>,
}

/// A new mount that would hide another path of its machine, or lie within it.
pub(super) struct Overlap {
    path: String,
    other: String,
    remedy: String,
}

impl fmt::Display for Overlap {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let path = escaped(&self.path);
        let other = escaped(&self.other);
        write!(f, "the machine would see this at {path}, but already has {other}\n{}", self.remedy)
    }
}

/// The files of one kind of machine.
pub(super) struct Mounts<'a> {
    /// The directory of the project file.
    directory: &'a Path,
    /// The configuration key that names its folders, or [`FOLDER_OPTION`].
    pub(super) key: &'static str,
    /// The absolute paths of the files that are made from templates.
    generated: Vec<String>,
    /// The files and folders that the user has named.
    list: Vec<Mount>,
    /// The libraries that lie next to its programs.
    pub(super) libraries: Vec<Mount>,
    root: Option<Arc<Root>>,
    pub(super) user: Option<User>,
    /// The `PATH` in the configured `environment`, or nothing.
    pub(super) search_path: String,
}

impl<'a> Mounts<'a> {
    /// Returns a machine that contains only the templated files, at these paths from the server
    /// configuration.
    pub(super) fn new(directory: &'a Path, key: &'static str, generated: &[(String, Template)]) -> Self {
        let absolute = |path: &str| format!("/{}", path.trim_start_matches("./").trim_start_matches('/'));
        let generated = generated.iter().map(|(path, _)| absolute(path)).collect();
        Self {
            directory,
            key,
            generated,
            list: Vec::new(),
            libraries: Vec::new(),
            root: None,
            user: None,
            search_path: String::new(),
        }
    }

    /// Takes all further paths from the command line, where they begin at the current directory.
    pub(super) fn for_command_line(self) -> Self {
        Self { directory: Path::new("."), key: FOLDER_OPTION, ..self }
    }

    fn is_for_server_config(&self) -> bool {
        self.key != FOLDER_OPTION
    }

    /// Returns a machine that sees these files.
    pub(super) fn install(self, bare: &Installation) -> Installation {
        Installation {
            mounts: [self.list, self.libraries].concat(),
            root: self.root,
            user: self.user,
            ..bare.clone()
        }
    }

    /// Returns the real path for one on the machine, if that is within a named file or folder.
    pub(super) fn in_named(&self, path: &Path) -> Option<PathBuf> {
        self.list.iter().find_map(|mount| {
            let rest = path.strip_prefix(&mount.path).ok()?;
            Some(mount.real.iter().chain(rest).collect())
        })
    }

    /// Returns where the machine sees a real path, which must contain no links.
    pub(super) fn path_of(&self, real: &Path) -> Option<String> {
        self.list.iter().find_map(|mount| {
            let rest = real.strip_prefix(&mount.real).ok()?;
            Path::new(&mount.path).iter().chain(rest).collect::<PathBuf>().to_str().map(String::from)
        })
    }

    /// Returns the real path of a file or folder that the user has named, without links.
    pub(super) fn existing(&self, written: &Template) -> Result<PathBuf, ServerError> {
        let real = self.real_path(written)?;
        let real =
            real.canonicalize().map_err(|error| missing(written, &real, &error, "correct the path"))?;
        if self.is_for_server_config() && self.project().starts_with(&real) {
            let message = "this folder contains the project file, and so each new capsule would change the \
                 runs\nname the files and folders in it that the machine needs";
            return Err(written.error(message.into()));
        }
        Ok(real)
    }

    /// Lets the machine see an unpacked image in place of the real system.
    pub(super) fn set_root(&mut self, written: &Template) -> Result<(), ServerError> {
        let real = self.existing(written)?;
        if let Err(error) = real.read_dir() {
            return Err(missing(written, &real, &error, "name the directory of an unpacked image"));
        }
        self.root = Some(Arc::new(Root { real }));
        Ok(())
    }

    pub(super) fn add_folder(&mut self, Folder { path, real: written }: &Folder) -> Result<(), ServerError> {
        let real = self.existing(written)?;
        let path = path.clone().map_or_else(|| self.usual_path(written), Ok)?;
        self.add(path, real).map(drop).map_err(|why| written.error(why.to_string()))
    }

    /// Finds a program by its path on the machine, its real path or its name, and lets the machine see it.
    pub(super) fn add_program(&mut self, written: &Template) -> Result<Located, ServerError> {
        let text = written.text.as_str();
        if !text.contains('/') && !text.starts_with('$') {
            return self.add_by_name(written);
        }
        if let Some(seen) = self.find(text) {
            return Ok(seen);
        }

        let real = self.real_path(written)?;
        if self.root.is_some() && text.starts_with('/') && (is_system(text) || !real.exists()) {
            return Err(not_in_image(written));
        }
        let remedy = remedy_for_words(text).unwrap_or("build it, or correct the path");
        real.metadata().map_err(|error| missing(written, &real, &error, remedy))?;
        self.add_file(written, &real)
    }

    /// Returns an argument of the client. If it names a real file, that is its path on the machine.
    pub(super) fn add_argument(&mut self, written: &Template) -> Result<String, ServerError> {
        if self.root.is_some() && written.text.starts_with('/') {
            return Ok(written.text.clone());
        }
        match self.real_path(written) {
            Ok(real) if real.is_file() && self.find(&written.text).is_none() => {
                Ok(self.add_file(written, &real)?.path)
            }
            _ => Ok(written.text.clone()),
        }
    }

    /// Lets the machine see a real file or folder at a path.
    pub(super) fn add(&mut self, path: String, real: PathBuf) -> Result<Located, Overlap> {
        let mount = Mount { path: path.clone(), real: real.clone() };
        if !self.list.contains(&mount) {
            let mut taken = self.list.iter().map(|other| &other.path).chain(&self.generated);
            let overlaps =
                |other: &&String| Path::new(other).starts_with(&path) || Path::new(&path).starts_with(other);
            if let Some(other) = taken.find(overlaps) {
                return Err(Overlap { path, other: other.clone(), remedy: self.how_to_choose_a_path() });
            }
            self.list.push(mount);
        }
        Ok(Located { path, real: Some(real) })
    }

    /// Returns the file that the machine already sees at an absolute path.
    pub(super) fn find(&self, path: &str) -> Option<Located> {
        if self.generated.iter().any(|own| own == path) {
            return Some(Located { path: path.into(), real: None });
        }

        let real = match &self.root {
            Some(root) => self.in_root(root, Path::new(path))?,
            None => self.in_named(Path::new(path)).or_else(|| is_system(path).then(|| path.into()))?,
        };
        real.is_file().then(|| Located { path: path.into(), real: Some(real) })
    }

    /// Returns the real path for an absolute one on a machine with a root. It follows each link as that
    /// machine does, because the real system would follow it out of the root.
    fn in_root(&self, root: &Root, path: &Path) -> Option<PathBuf> {
        let whole = Mount { path: "/".into(), real: root.real.clone() };
        let mut path = path.to_path_buf();
        for _ in 0..DETOURS_MAX {
            let mount = self.list.iter().find(|mount| path.starts_with(&mount.path)).unwrap_or(&whole);
            let mut reached = PathBuf::from(&mount.path);
            let mut real = mount.real.clone();
            let mut rest = path.strip_prefix(&mount.path).ok()?.components();
            loop {
                let Some(name) = rest.next() else { return Some(real) };
                if name == Component::ParentDir {
                    reached.pop();
                    break;
                }
                real.push(name);
                if let Ok(target) = real.read_link() {
                    // A link in a named folder may have the real path of such a folder.
                    let named = if *mount == whole { None } else { self.path_of(&target) };
                    reached.push(named.map_or(target, PathBuf::from));
                    break;
                }
                reached.push(name);
            }
            reached.extend(rest);
            path = reached;
        }
        None
    }

    /// Looks where the machine's `PATH` does, and then in that of the user. So `python3` is that of the
    /// system, which finds its library on the machine, and not that of a virtual environment or of pyenv.
    fn add_by_name(&mut self, written: &Template) -> Result<Located, ServerError> {
        let name = &written.text;
        let own = self.search_path.split(':').filter(|directory| directory.starts_with('/'));
        let directories = own.map(|it| it.trim_end_matches('/')).chain([NAMED]).chain(SYSTEM_PATH);
        let seen = directories.map(|directory| format!("{directory}/{name}")).find_map(|it| self.find(&it));
        if let Some(seen) = seen {
            return Ok(seen);
        }
        if self.root.is_some() {
            return Err(not_in_image(written));
        }

        let of_user = std::env::var_os("PATH").unwrap_or_default();
        let mut candidates = std::env::split_paths(&of_user).map(|directory| directory.join(name));
        if let Some(real) = candidates.find(|real| real.is_absolute() && real.is_file()) {
            return self.add_file(written, &real);
        }

        let name = escaped(name);
        let (near, advice) = if self.is_for_server_config() {
            ("next to the project file", "install it, or write its path from the project file")
        } else {
            ("in this directory", "install it, or write its path")
        };
        let remedy = if self.directory.join(&written.text).is_file() {
            format!("for the file {near}, write \"./{name}\"")
        } else {
            remedy_for_words(&name).unwrap_or(advice).into()
        };
        Err(written.error(format!("neither the system nor your PATH has a program `{name}`\n{remedy}")))
    }

    fn add_file(&mut self, written: &Template, real: &Path) -> Result<Located, ServerError> {
        let resolved =
            real.canonicalize().map_err(|error| missing(written, real, &error, "correct the path"))?;
        if let Some(path) = self.path_of(&resolved) {
            return Ok(Located { path, real: Some(resolved) });
        }

        let path = self.usual_path(written)?;
        self.add(path, resolved).map_err(|why| written.error(why.to_string()))
    }

    /// Returns `/opt/NAME`. The name comes from the server configuration, so it is the same for every user.
    fn usual_path(&self, written: &Template) -> Result<String, ServerError> {
        let name = Path::new(&written.text).file_name().and_then(|name| name.to_str());
        let Some(name) = name.filter(|name| !name.starts_with('$')) else {
            let message = format!("this path does not end in a name\n{}", self.how_to_choose_a_path());
            return Err(written.error(message));
        };
        Ok(format!("{NAMED}/{name}"))
    }

    fn how_to_choose_a_path(&self) -> String {
        if !self.is_for_server_config() {
            return format!("choose its path on the machine: {FOLDER_OPTION} {NAMED}/other=…");
        }
        format!("choose its path on the machine: {} = {{ \"{NAMED}/other\" = \"…\" }}", self.key)
    }

    /// Returns a path from the project file, or from the variable with which it begins.
    fn real_path(&self, written: &Template) -> Result<PathBuf, ServerError> {
        let Some(text) = written.text.strip_prefix('$') else {
            return Ok(self.directory.join(&written.text));
        };
        let (name, rest) = text.split_once('/').unwrap_or((text, ""));
        let name = name.strip_prefix('{').and_then(|name| name.strip_suffix('}')).unwrap_or(name);

        let unset = || written.error(format!("the variable `{}` is not set", escaped(name)));
        let value = std::env::var_os(name).filter(|value| !value.is_empty()).ok_or_else(unset)?;
        Ok(Path::new(&value).iter().chain(Path::new(rest.trim_start_matches('/'))).collect())
    }

    fn project(&self) -> PathBuf {
        self.directory.canonicalize().unwrap_or_else(|_| self.directory.into())
    }
}

fn is_system(path: &str) -> bool {
    SYSTEM.iter().any(|directory| Path::new(path).starts_with(directory))
}

fn not_in_image(program: &Template) -> ServerError {
    let remedy = remedy_for_words(&program.text)
        .unwrap_or("write its absolute path in the image, or begin the path of a real file with `./`");
    program.error(format!("the image has no program `{}`\n{remedy}", escaped(&program.text)))
}

/// Returns the remedy for a missing program that looks like a whole command line.
fn remedy_for_words(program: &str) -> Option<&'static str> {
    program.contains(' ').then_some("no shell splits this: write each argument as a string of its own")
}

fn missing(written: &Template, real: &Path, error: &std::io::Error, remedy: &str) -> ServerError {
    let remedy = if written.text.starts_with("~/") { "write `$HOME` in place of `~`" } else { remedy };
    written.error(format!("cannot read {}: {error}\n{remedy}", shown(real)))
}

/// Returns a real path for a message.
pub(super) fn shown(real: &Path) -> String {
    let short: PathBuf = real.components().filter(|part| *part != Component::CurDir).collect();
    escaped(&short.to_string_lossy())
}
