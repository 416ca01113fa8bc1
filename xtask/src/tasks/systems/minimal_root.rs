//! Runs the README's test command on the last commit, with as little as a newcomer may have.
//!
//! The system is a minimal Debian 13 with gcc, and without Python, git or a network. The user has no
//! privileges, and finds BusyBox in place of GNU's utilities. The checkout has no `.git`, and was made with
//! `core.autocrlf`.

use crate::builds;
use crate::job::{Job, output};
use crate::tasks::tests::STRICT;
use crate::tools::{self, Missing};
use anyhow::{Context, Result};
use std::path::Path;
use std::{env, fs};

const USER: &str = "65534:65534";

/// Mounts what the system in `$1` takes from this machine, and runs the other arguments in it. The mounts
/// end with the namespace.
const ENTER: &str = r#"cd "$1"
shift
mount -t proc proc proc
mount -t sysfs -o ro sysfs sys
mount --rbind /dev dev
mount -t tmpfs tmpfs tmp
mount --bind "$CHECKOUT" checkout
mount --bind -o ro "$RUST" rust
chroot . busybox ip link set lo up
chroot --userspec "$USER" . env --ignore-environment --chdir /checkout "$@""#;

pub(crate) fn run(job: &Job) -> Result<()> {
    if !tools::is_root(job)? {
        return Err(Missing("root".into()).into());
    }
    let debootstrap = tools::program(job, "debootstrap")?;
    let system = tools::unpacked(job, "debian-13", |directory| install(job, &debootstrap, directory))?;
    check_out(job)?;

    let rust = output(&mut job.command("rustc", "--print sysroot"))?;
    let mut tests = job.command("unshare", "--mount --net --pid --kill-child sh -ec");
    tests.args([ENTER, "sh"]).arg(system.join("root"));
    tests.env("CHECKOUT", job.temporary("checkout")).env("RUST", rust.trim()).env("USER", USER);

    let variables = format!("PATH=/rust/bin:/tools HOME=/checkout/.home CARGO_NET_OFFLINE=true {STRICT}=1");
    let command = format!("{variables} cargo {} --no-fail-fast", builds::readme_command("test")?);
    job.run(tests.args(job.arguments(&command))).map(drop)
}

fn install(job: &Job, debootstrap: &Path, directory: &Path) -> Result<()> {
    // debootstrap mounts /proc, which must not outlast it.
    let mut command = job.command("unshare", "--mount");
    command.arg(debootstrap).args(["--variant=minbase", "--include=gcc,libc6-dev,busybox", "trixie", "root"]);
    output(command.current_dir(directory))?;

    // An installer or a container engine writes this file, but debootstrap does not.
    fs::write(directory.join("root/etc/hosts"), "127.0.0.1 localhost\n")?;

    let commands = [
        "mkdir /checkout /rust /tools",
        "/bin/busybox --install -s /tools",
        "ln -s /usr/bin/cc /usr/bin/as /usr/bin/ld /usr/bin/ldd /tools",
    ];
    for command in commands {
        output(job.command("chroot", &format!("root {command}")).current_dir(directory))?;
    }
    Ok(())
}

/// Writes the checkout, with a home that has the downloaded dependencies.
fn check_out(job: &Job) -> Result<()> {
    output(&mut job.command("git", "-c core.autocrlf=true clone --quiet . $TMP/checkout"))?;
    fs::remove_dir_all(job.temporary("checkout/.git"))?;

    job.cargo("fetch --quiet --locked")?;
    let registry = Path::new(&env::var_os("CARGO_HOME").context("Cargo names no home")?).join("registry");
    let copy = job.temporary("checkout/.home/.cargo/registry");
    fs::create_dir_all(&copy)?;
    output(job.command("cp", "-R index cache").arg(copy).current_dir(registry))?;
    output(&mut job.command("chown", &format!("-R {USER} $TMP/checkout"))).map(drop)
}
