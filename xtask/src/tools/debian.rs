//! The Debian packages that tasks install on the system.

use crate::job::Job;
use crate::options::Size;
use crate::tools;
use anyhow::{Context, Result};

/// A root certificate, for the servers that do not start without one.
pub(crate) const ROOT_CERTIFICATE: &str = "/usr/share/ca-certificates/mozilla/ISRG_Root_X1.crt";

/// Each program or file that a task needs, its package, and the smallest size at which a task needs it.
/// Chromium and pip are found in other ways. Slurm is left out, because its task runs alone.
const PACKAGES: &[(&str, &str, Size)] = &[
    ("bash", "bash", Size::Gate),
    ("gdb", "gdb", Size::Gate),
    ("node", "nodejs", Size::Gate),
    ("npm", "npm", Size::Gate),
    ("npx", "npm", Size::Gate),
    ("protoc", "protobuf-compiler", Size::Gate),
    ("python3", "python3", Size::Gate),
    ("tshark", "tshark", Size::Gate),
    ("aarch64-linux-gnu-gcc", "gcc-aarch64-linux-gnu", Size::Night),
    ("debootstrap", "debootstrap", Size::Night),
    ("qemu-aarch64", "qemu-user", Size::Night),
    ("wine", "wine wine64", Size::Night),
    ("x86_64-w64-mingw32-gcc", "gcc-mingw-w64-x86-64-win32", Size::Night),
    ("/usr/aarch64-linux-gnu/lib/libc.so", "libc6-dev-arm64-cross", Size::Night),
    ("c++", "g++", Size::Night),
    ("firefox-esr", "firefox-esr", Size::Night),
    ("ip", "iproute2", Size::Night),
    ("man", "man-db", Size::Night),
    ("mvn", "maven", Size::Night),
    ("python3-config", "python3-dev", Size::Night),
    ("/usr/bin/java", "default-jre-headless", Size::Night),
    ("/usr/bin/javac", "default-jdk-headless", Size::Night),
    ("/usr/bin/python3", "python3", Size::Night),
    ("/usr/include/rocksdb/c.h", "librocksdb-dev", Size::Night),
    ("/usr/include/sqlite3.h", "libsqlite3-dev", Size::Night),
    ("/usr/lib/x86_64-linux-gnu/libsqlite3.so.0", "libsqlite3-0", Size::Night),
    ("/usr/lib/x86_64-linux-gnu/libuv.so.1", "libuv1", Size::Night),
    (ROOT_CERTIFICATE, "ca-certificates", Size::Night),
];

/// Returns the package that provides a program or a file.
pub(crate) fn package_of(needed: &str) -> Result<&'static str> {
    let row = PACKAGES.iter().find(|(name, ..)| *name == needed);
    row.map(|(_, package, _)| *package).with_context(|| format!("{} has no package for {needed}", file!()))
}

/// Installs all packages for the job's size, if `--install` allows it. Call it before native runs: an
/// installation changes `/etc/ld.so.cache`, and a run has no verdict if a file that it reads has changed.
pub(crate) fn install_all(job: &Job) {
    if !job.options.install || !cfg!(all(target_os = "linux", target_arch = "x86_64")) {
        return;
    }

    // The task that needs a missing tool reports it.
    for (name, ..) in PACKAGES.iter().filter(|(.., size)| *size <= job.size) {
        if name.starts_with('/') {
            drop(tools::file(job, name));
        } else {
            drop(tools::program(job, name));
        }
    }
    drop(tools::chromium(job));
    drop(tools::python_with_pip(job));
}
