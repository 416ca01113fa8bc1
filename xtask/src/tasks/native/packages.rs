//! Gets the servers of `examples/native` as its README says. Packages are only unpacked, because installing
//! them would start services.

use super::assignment;
use crate::builds;
use crate::job::{Job, files, output, read, write};
use crate::tools;
use crate::tools::debian::ROOT_CERTIFICATE;
use anyhow::{Context, Result, bail};
use sha2::{Digest, Sha256};
use std::ffi::OsString;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// The directories of `examples/native`, the slowest server last.
pub(super) const SERVERS: [&str; 11] = [
    "etcd",
    "nats",
    "dqlite",
    "ovsdb",
    "restate",
    "openraft",
    "hiqlite",
    "vault",
    "seaweedfs",
    "jraft",
    "kafka",
];

const RESTATE_PACKAGE: &str = "@restatedev/restate-server-linux-x64";
const RESTATE_VERSION: &str = "1.8.1";
const VAULT: &str = "vault=2.0.1";
const SEAWEEDFS: &str = "seaweedfs=4.18";
const OVS: &str = "openvswitch-common libbpf1 libelf1 libevent-2.1-7 libnuma1 libunbound8 libxdp1";
const DQLITE_1_18: &str = "go-dqlite libdqlite0 libc6 libuv1t64 libsqlite3-0 liblz4-1 libxxhash0";
const JRAFT_VERSION: &str = "1.4.0";

const NATS_MODULE: &str = "github.com/nats-io/nats-server/v2";
const NATS_VERSION: &str = "2.15.4";
const NATS_TOOLCHAIN: &str = "go1.27.0";
const ETCD_PACKAGE: &str = "go.etcd.io/etcd/server/v3/etcdmain@v3.7.5";
const ETCD_MAIN: &str = r#"package main
import ("os"; "go.etcd.io/etcd/server/v3/etcdmain")
func main() { etcdmain.Main(os.Args) }
"#;

const DEBIAN_KEYS: &str = "/usr/share/keyrings/debian-archive-keyring.gpg";

const KAFKA_POM: &str = "examples/native/kafka/pom.xml";

/// A server's program or directory, and how its project file finds it.
pub(super) struct Package {
    source: PathBuf,
    found_by: FoundBy,
}

enum FoundBy {
    /// The program is in `PATH`.
    SearchPath,
    /// This variable names the directory.
    Variable(&'static str),
    /// The program is in this directory of the repository.
    Directory(String),
}

pub(super) fn get(job: &Job, server: &str) -> Result<Package> {
    let (source, found_by) = match server {
        "etcd" => (debian(job, "etcd-server")?.join("usr/bin/etcd"), FoundBy::SearchPath),
        "nats" => (debian(job, "nats-server")?.join("usr/sbin/nats-server"), FoundBy::SearchPath),
        "etcd-3.7.5" => (etcd_from_source(job)?, FoundBy::Variable("ETCD_3_7_5")),
        "etcd-3.4.7" => (tools::conda_programs(job, "etcd=3.4.7")?, FoundBy::Variable("ETCD_3_4_7")),
        "etcd-3.4.9" => (tools::conda_programs(job, "etcd=3.4.9")?, FoundBy::Variable("ETCD_3_4_9")),
        "nats-2.15.4" => (nats_from_source(job, NATS_VERSION)?, FoundBy::Variable("NATS_2_15_4")),
        "nats-2.11.3" => (nats_from_source(job, "2.11.3")?, FoundBy::Variable("NATS_2_11_3")),
        "nats-2.11.5" => (nats_from_source(job, "2.11.5")?, FoundBy::Variable("NATS_2_11_5")),
        "dqlite" => (dqlite(job)?, FoundBy::Variable("DQLITE")),
        "dqlite-1.18.1" => (debian_13(job, DQLITE_1_18)?, FoundBy::Variable("DQLITE_1_18")),
        "restate" => (restate(job, RESTATE_VERSION)?.join("bin/restate-server"), FoundBy::SearchPath),
        "restate-1.7.2" => (restate(job, "1.7.2")?, FoundBy::Variable("RESTATE_1_7_2")),
        "restate-1.7.4" => (restate(job, "1.7.4")?, FoundBy::Variable("RESTATE_1_7_4")),
        "ovsdb" => (debian(job, OVS)?, FoundBy::Variable("OVS")),
        "vault" => (tools::conda_programs(job, VAULT)?, FoundBy::Variable("VAULT")),
        "seaweedfs" => (tools::conda_programs(job, SEAWEEDFS)?, FoundBy::Variable("SEAWEEDFS")),
        "kafka" => (kafka(job)?, FoundBy::Variable("KAFKA_LIBS")),
        "jraft" => (jraft(job)?, FoundBy::Variable("JRAFT")),
        "hiqlite" => (hiqlite(job)?, FoundBy::Variable("HIQLITE")),
        "openraft" => {
            let directory = format!("{}/target/debug", builds::OPENRAFT_STORE);
            (builds::openraft_store(job)?, FoundBy::Directory(directory))
        }
        _ => bail!("there is no server `{server}`"),
    };
    Ok(Package { source, found_by })
}

impl Package {
    /// Copies the server into a copy of the examples. Returns the variable that locates it, if any.
    pub(super) fn copy_to(&self, job: &Job, root: &Path) -> Result<Option<OsString>> {
        let directory = match &self.found_by {
            FoundBy::Directory(directory) => root.join(directory),
            FoundBy::SearchPath => root.join("servers"),
            // Two sources may have one name, such as `bin`.
            FoundBy::Variable(name) => root.join("servers").join(name),
        };
        let copy = directory.join(self.source.file_name().unwrap_or_default());
        fs::create_dir_all(&directory)?;
        output(job.command("cp", "--recursive").arg(&self.source).arg(&copy))?;

        Ok(match self.found_by {
            FoundBy::SearchPath => Some(assignment("PATH", tools::path_with(&directory)?)),
            FoundBy::Variable(name) => Some(assignment(name, copy)),
            FoundBy::Directory(_) => None,
        })
    }
}

fn debian(job: &Job, packages: &str) -> Result<PathBuf> {
    tools::unpacked(job, packages, |directory| {
        let downloads = job.temporary(&packages.replace(' ', "-"));
        fs::create_dir(&downloads)?;
        let download =
            || output(job.command("apt-get", &format!("download {packages}")).current_dir(&downloads));
        // Only the update of old lists needs root.
        if download().is_err() {
            tools::apt_get(job, "update")?;
            download()?;
        }
        extract_all(job, &downloads, directory)
    })
}

/// Unpacks packages of Debian 13 from the system's mirror. It leaves the system's lists of packages alone.
fn debian_13(job: &Job, packages: &str) -> Result<PathBuf> {
    tools::unpacked(job, &format!("trixie {packages}"), |directory| {
        let mut targets = job.command("apt-get", "indextargets --format $(REPO_URI)");
        let mirrors = output(targets.arg("Label: Debian"))?;
        let mirror = mirrors.lines().next().context("apt has no mirror of Debian")?;

        let downloads = job.temporary("trixie");
        write(
            downloads.join("sources.list"),
            format!("deb [signed-by={DEBIAN_KEYS}] {mirror} trixie main\n"),
        )?;
        fs::create_dir_all(downloads.join("lists/partial"))?;
        for action in ["update", &format!("download {packages}")] {
            let mut apt =
                job.command("apt-get", "-qq -o Dir::Etc::SourceParts=- -o Dir::State::Status=/dev/null");
            for (option, name) in
                [("Etc::SourceList", "sources.list"), ("State::Lists", "lists"), ("Cache", "")]
            {
                apt.arg("-o").arg(assignment(&format!("Dir::{option}"), downloads.join(name)));
            }
            output(apt.args(job.arguments(action)).current_dir(&downloads))?;
        }
        extract_all(job, &downloads, directory)
    })
}

fn extract_all(job: &Job, downloads: &Path, directory: &Path) -> Result<()> {
    for archive in files(downloads, ".deb")? {
        output(job.command("dpkg", "--extract").arg(archive).arg(directory))?;
    }
    Ok(())
}

/// Builds etcd from a module of our own, because `go install` refuses the `replace` lines in its `go.mod`.
fn etcd_from_source(job: &Job) -> Result<PathBuf> {
    let go = tools::go(job)?;
    tools::unpacked(job, "etcd-3.7.5", |directory| {
        let module = job.temporary("etcd-module");
        write(module.join("main.go"), ETCD_MAIN)?;
        for arguments in ["mod init etcd", format!("get {ETCD_PACKAGE}").as_str(), "install ."] {
            output(go_command(job, &go, arguments, directory).current_dir(&module))?;
        }
        Ok(())
    })
}

fn nats_from_source(job: &Job, version: &str) -> Result<PathBuf> {
    let go = tools::go(job)?;
    tools::unpacked(job, &format!("nats-{version}"), |directory| {
        let mut install = go_command(job, &go, &format!("install {NATS_MODULE}@v{version}"), directory);
        output(install.env("GOTOOLCHAIN", NATS_TOOLCHAIN)).map(drop)
    })
}

/// Returns a Go command that installs static programs into `directory`.
fn go_command(job: &Job, go: &Path, arguments: &str, directory: &Path) -> Command {
    let mut command = job.command(go, arguments);
    command.env("GOBIN", directory).env("CGO_ENABLED", "0").env("GOWORK", "off");
    command
}

fn dqlite(job: &Job) -> Result<PathBuf> {
    tools::file(job, "/usr/lib/x86_64-linux-gnu/libsqlite3.so.0")?;
    tools::file(job, "/usr/lib/x86_64-linux-gnu/libuv.so.1")?;
    debian(job, "go-dqlite libdqlite0 libraft2")
}

fn restate(job: &Job, version: &str) -> Result<PathBuf> {
    tools::file(job, ROOT_CERTIFICATE)?;
    let npm = tools::program(job, "npm")?;

    let package = format!("{RESTATE_PACKAGE}@{version}");
    let name = package.trim_start_matches('@').replace(['/', '@'], "-");
    let unpacked = tools::unpacked(job, &name, |directory| {
        output(job.command(npm, &format!("pack --silent {package}")).current_dir(job.temporary("")))?;
        output(job.command("tar", &format!("--extract --file $TMP/{name}.tgz --directory")).arg(directory))
            .map(drop)
    })?;
    Ok(unpacked.join("package"))
}

fn kafka(job: &Job) -> Result<PathBuf> {
    tools::file(job, "/usr/bin/java")?;
    let maven = tools::program(job, "mvn")?;

    // Another list of libraries gets another directory.
    let hash: String =
        Sha256::digest(read(KAFKA_POM)?)[..4].iter().map(|byte| format!("{byte:02x}")).collect();
    tools::unpacked(job, &format!("kafka-{hash}"), |directory| {
        let arguments = format!("--batch-mode --quiet --file {KAFKA_POM} dependency:copy-dependencies");
        job.run(job.command(maven, &arguments).arg(assignment("-DoutputDirectory", directory))).map(drop)
    })
}

fn jraft(job: &Job) -> Result<PathBuf> {
    tools::file(job, "/usr/bin/javac")?;
    tools::program(job, "mvn")?;

    job.run(&mut job.command("sh", &format!("examples/native/jraft/build.sh {JRAFT_VERSION} $TMP/jraft")))?;
    Ok(job.temporary("jraft"))
}

/// Returns a Cargo command for the server that embeds hiqlite.
pub(super) fn cargo_for_hiqlite(job: &Job, subcommand: &str) -> Command {
    let options = format!("--quiet --locked --manifest-path {}/Cargo.toml", builds::HIQLITE_STORE);
    builds::cargo_in(job, "hiqlite", &format!("{subcommand} {options}"))
}

fn hiqlite(job: &Job) -> Result<PathBuf> {
    tools::file(job, ROOT_CERTIFICATE)?;
    job.run(&mut cargo_for_hiqlite(job, "build"))?;

    let directory = job.temporary("hiqlite");
    fs::create_dir(&directory)?;
    fs::copy(builds::side_target("hiqlite").join("debug/hiqlite-store"), directory.join("hiqlite-store"))?;
    Ok(directory)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_task_has_every_example_and_the_version_of_the_readme() {
        let projects = files("examples/native", "seaworthy.toml").unwrap();
        let examples: Vec<_> = projects.iter().filter_map(|file| file.parent()?.file_name()).collect();
        let mut servers = SERVERS;
        servers.sort();

        assert_eq!(examples, servers);
        let readme = read("examples/native/README.md").unwrap();
        let restate = format!("{RESTATE_PACKAGE}@{RESTATE_VERSION}");
        let nats = format!("{NATS_MODULE}@v{NATS_VERSION}");
        for text in [restate.as_str(), &nats, DQLITE_1_18, NATS_TOOLCHAIN, ETCD_PACKAGE, ETCD_MAIN] {
            assert!(readme.contains(text), "{text}");
        }
    }
}
