//! Finds the tools that tasks need, and installs them if `--install` allows it.

pub(crate) mod debian;

use crate::job::{Job, output};
use anyhow::{Context, Result};
use debian::package_of;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Mutex, PoisonError};
use std::{env, fmt, fs};
use tempfile::TempDir;

pub(crate) const WASM: &str = "wasm32-unknown-unknown";

/// The error of a task that this machine cannot run. The summary shows it as skipped.
#[derive(Debug)]
pub(crate) struct Missing(pub(crate) String);

impl fmt::Display for Missing {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "needs {}", self.0)
    }
}

impl std::error::Error for Missing {}

/// Returns the path of a program on `PATH`, or among the programs for administrators.
pub(crate) fn which(program: &str) -> Option<PathBuf> {
    let path = env::var_os("PATH").unwrap_or_default();
    let directories = env::split_paths(&path).chain([PathBuf::from("/usr/sbin")]);
    directories
        .map(|directory| directory.join(format!("{program}{}", env::consts::EXE_SUFFIX)))
        .find(|path| path.is_file())
}

/// Returns what `find` finds, if need be after `install`.
fn provide<T>(
    job: &Job,
    what: &str,
    find: impl Fn() -> Option<T>,
    install: impl FnOnce() -> Result<()>,
) -> Result<T> {
    /// Package managers do not run twice at once, and no task may find a tool that is half installed.
    static INSTALLING: Mutex<()> = Mutex::new(());
    if job.options.install {
        let _turn = INSTALLING.lock().unwrap_or_else(PoisonError::into_inner);
        if find().is_none()
            && let Err(error) = install()
        {
            job.say(format!("cannot install {what}: {error:#}"));
        }
    }
    find().ok_or_else(|| Missing(what.to_string()).into())
}

/// Runs `apt-get` as root.
pub(crate) fn apt_get(job: &Job, action: &str) -> Result<()> {
    let (program, prefix) = if is_root(job)? { ("env", "") } else { ("sudo", "-n") };
    let arguments = format!("{prefix} DEBIAN_FRONTEND=noninteractive apt-get -qq {action}");
    output(&mut job.command(program, &arguments)).map(drop)
}

pub(crate) fn is_root(job: &Job) -> Result<bool> {
    Ok(output(&mut job.command("id", "-u"))?.trim() == "0")
}

/// Returns what `find` finds. These Debian packages provide it.
pub(crate) fn from_debian<T>(job: &Job, packages: &str, find: impl Fn() -> Option<T>) -> Result<T> {
    provide(job, &format!("Debian's {packages}"), find, || {
        apt_get(job, "update")?;
        apt_get(job, &format!("install -y --no-install-recommends {packages}"))?;
        job.say(format!("installed {packages}"));
        Ok(())
    })
}

/// Returns the path of a program that a Debian package provides.
pub(crate) fn program(job: &Job, name: &str) -> Result<PathBuf> {
    from_debian(job, package_of(name)?, || which(name))
}

/// Makes sure that a file of a Debian package exists.
pub(crate) fn file(job: &Job, path: &str) -> Result<()> {
    from_debian(job, package_of(path)?, || existing(path.into())).map(drop)
}

/// Returns the directory with a package that is only unpacked, not installed. `unpack` fills the directory
/// that it gets.
pub(crate) fn unpacked(
    job: &Job,
    package: &str,
    unpack: impl FnOnce(&Path) -> Result<()>,
) -> Result<PathBuf> {
    let directory = prefix_of(package);
    let install = || {
        // An interrupted download must not look complete.
        let parent = directory.parent().context("the cache is in no directory")?;
        fs::create_dir_all(parent)?;
        let draft = TempDir::new_in(parent)?;
        unpack(draft.path())?;
        fs::rename(draft.path(), &directory)?;
        job.say(format!("unpacked {package} in {}", directory.display()));
        Ok(())
    };
    provide(job, &format!("the package {package}"), || existing(directory.clone()), install)
}

/// Returns the browser for the tests.
pub(crate) fn chromium(job: &Job) -> Result<PathBuf> {
    let names = ["chromium-headless-shell", "chromium", "chromium-browser", "google-chrome"];
    let find =
        || env::var_os("SEAWORTHY_BROWSER").map(PathBuf::from).or_else(|| names.into_iter().find_map(which));
    from_debian(job, names[0], find)
}

/// Returns the path of a Python that has pip.
pub(crate) fn python_with_pip(job: &Job) -> Result<PathBuf> {
    let python = program(job, "python3")?;
    from_debian(job, "python3-pip", || output(&mut job.command(&python, "-m pip --version")).ok())?;
    Ok(python)
}

/// Returns a directory for `PYTHONPATH` that holds one version of a Python package.
pub(crate) fn python_package(job: &Job, name: &str, version: &str) -> Result<PathBuf> {
    let python = python_with_pip(job)?;
    let package = format!("{name}=={version}");
    let directory = prefix_of(&package);
    let install = || {
        let arguments = format!("-m pip install --quiet {package} --target");
        output(job.command(&python, &arguments).arg(&directory)).map(drop)
    };
    provide(job, &package, || existing(directory.join(name)).map(|_| directory.clone()), install)
}

/// Returns the directory for a package that is not installed on the system. Clones share it.
fn prefix_of(package: &str) -> PathBuf {
    let cache = env::var_os("XDG_CACHE_HOME").map(PathBuf::from);
    let cache = cache.unwrap_or_else(|| env::home_dir().unwrap_or_default().join(".cache"));
    cache.join("seaworthy/tools").join(package.replace(['=', ' '], "-"))
}

fn conda_install(job: &Job, package: &str) -> Result<()> {
    let arguments = format!("create --quiet --yes --channel conda-forge {package} --prefix");
    output(job.command("micromamba", &arguments).arg(prefix_of(package)))?;
    job.say(format!("installed {package} from conda-forge"));
    Ok(())
}

fn existing(path: PathBuf) -> Option<PathBuf> {
    path.exists().then_some(path)
}

/// Returns the path of a program that conda-forge has under the same name.
pub(crate) fn conda(job: &Job, name: &str) -> Result<PathBuf> {
    let find = || which(name).or_else(|| existing(prefix_of(name).join("bin").join(name)));
    provide(job, name, find, || conda_install(job, name))
}

/// Returns the directory with the programs of one version of a package of conda-forge.
pub(crate) fn conda_programs(job: &Job, package: &str) -> Result<PathBuf> {
    provide(job, package, || existing(prefix_of(package).join("bin")), || conda_install(job, package))
}

/// Returns the path of Go 1.26 or newer. Debian's is too old.
pub(crate) fn go(job: &Job) -> Result<PathBuf> {
    const PACKAGE: &str = "go-nocgo=1.26";
    // This fails if Go cannot build a module that asks for 1.26.
    let fits = |go: &PathBuf| output(&mut job.command(go, "-C examples/etcd list -m")).is_ok();
    let find = || which("go").filter(fits).or_else(|| existing(prefix_of(PACKAGE).join("bin/go")));
    provide(job, "Go 1.26", find, || conda_install(job, PACKAGE))
}

/// Returns the directory with the oldest Go that `seaworthy-go` supports.
pub(crate) fn oldest_go(job: &Job) -> Result<PathBuf> {
    const PACKAGE: &str = "go-nocgo=1.24";
    provide(job, "Go 1.24", || existing(prefix_of(PACKAGE).join("bin")), || conda_install(job, PACKAGE))
}

/// Returns `PATH` with the directory of [`go`] in front.
pub(crate) fn path_with_go(job: &Job) -> Result<std::ffi::OsString> {
    path_with(go(job)?.parent().context("Go is in no directory")?)
}

/// Makes sure that Cargo has a subcommand, which rustup installs as `component`.
pub(crate) fn component(job: &Job, subcommand: &str, component: &str) -> Result<()> {
    let find = || output(job.command("cargo", subcommand).arg("--version")).ok().map(drop);
    let arguments = format!("component add {component}");
    provide(job, &format!("`rustup {arguments}`"), find, || {
        output(&mut job.command("rustup", &arguments)).map(drop)
    })
}

/// Makes sure that Rust can build for browsers. Without rustup, it returns the directory of a toolchain from
/// conda-forge.
pub(crate) fn wasm_toolchain(job: &Job) -> Result<Option<PathBuf>> {
    let sysroot = output(&mut job.command("rustc", "--print sysroot"))?;
    // A standard library fits only its own compiler, and conda-forge may not have that of ours.
    let packages = format!("rust-std-{WASM} rust");
    let has_target = |sysroot: &Path| sysroot.join("lib/rustlib").join(WASM).is_dir();
    let find = || {
        let prefix = prefix_of(&packages);
        let other = has_target(&prefix).then(|| Some(prefix.join("bin")));
        has_target(Path::new(sysroot.trim())).then_some(None).or(other)
    };
    let arguments = format!("target add {WASM}");
    provide(job, &format!("`rustup {arguments}`"), find, || {
        output(&mut job.command("rustup", &arguments)).map(drop).or_else(|_| conda_install(job, &packages))
    })
}

/// Returns a Cargo command of the toolchain whose programs are in this directory.
pub(crate) fn cargo_of(job: &Job, toolchain: &Path, arguments: &str) -> Result<Command> {
    let mut command = job.command(toolchain.join("cargo"), arguments);
    command.env("PATH", path_with(toolchain)?).env("RUSTC", toolchain.join("rustc"));
    Ok(command)
}

/// Returns the directory with `cargo` and `rustc` of this version of Rust.
pub(crate) fn toolchain(job: &Job, version: &str) -> Result<PathBuf> {
    let package = format!("rust={version}");
    let find = || {
        let mut rustup = job.command("rustup", &format!("which --toolchain {version} cargo"));
        let cargo =
            output(rustup.env("RUSTUP_AUTO_INSTALL", "0")).ok().map(|path| PathBuf::from(path.trim()));
        Some(cargo.or_else(|| existing(prefix_of(&package).join("bin/cargo")))?.parent()?.to_path_buf())
    };
    let arguments = format!("toolchain install {version} --profile minimal --no-self-update");
    provide(job, &format!("Rust {version}"), find, || {
        output(&mut job.command("rustup", &arguments)).map(drop).or_else(|_| conda_install(job, &package))
    })
}

/// Returns `PATH` with a directory in front.
pub(crate) fn path_with(directory: &Path) -> Result<std::ffi::OsString> {
    let path = env::var_os("PATH").unwrap_or_default();
    Ok(env::join_paths(std::iter::once(directory.to_path_buf()).chain(env::split_paths(&path)))?)
}
