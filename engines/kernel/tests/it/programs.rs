//! Compiles the programs of `tests/programs/`, and runs them on simulated machines and on Linux.

use crate::machine::{Log, Machine, Notes};
use seaworthy_kernel::{Library, Mount, Setup};
use seaworthy_linux::coverage::FunctionCoverage;
use sim_core::{ProcessId, Settings, Simulation, Span};
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, LazyLock};
use tempfile::TempDir;
use test_host::{assert_compiles, c_compiler, skipped};

pub(crate) const FIRST: ProcessId = ProcessId(0);

/// The virtual time in which a program must end.
const TIME_MAX: Span = Span::from_secs(120);

static LIBRARY: LazyLock<Arc<Library>> = LazyLock::new(Arc::default);

/// Whether the C library can be linked statically. Some systems have a separate package for that.
static HAS_STATIC_LIBRARY: LazyLock<bool> = LazyLock::new(|| {
    let found = Command::new("cc").arg("-print-file-name=libc.a").output().expect("`cc` is installed");
    let exists = found.stdout.starts_with(b"/");
    if !exists {
        skipped("static programs, because there is no libc.a");
    }
    exists
});

/// A compiled program. A machine sees it at `/opt/program`.
pub(crate) struct Program(TempDir);

impl Program {
    /// Compiles `NAME.c` with the C compiler, which every Rust on Linux needs to link.
    pub(crate) fn compile(name: &str, flags: &[&str]) -> Self {
        let program = Self(TempDir::new().expect("a directory can be made"));
        let source = Path::new(env!("CARGO_MANIFEST_DIR")).join(format!("tests/programs/{name}.c"));

        let flags = flags.iter().filter(|flag| !flag.starts_with("-static") || *HAS_STATIC_LIBRARY);

        let mut compiler = c_compiler();
        compiler.args(["-O1", "-g", "-pthread", "-o"]).arg(program.path()).arg(source).args(flags);
        assert_compiles(&mut compiler);
        program
    }

    /// Builds the program with which the Go engine is compared with Linux, if a Go is installed that can.
    pub(crate) fn of_go_engine() -> Option<Self> {
        let program = Self(TempDir::new().expect("a directory can be made"));
        let go = || {
            let mut command = Command::new("go");
            command.current_dir(Path::new(env!("CARGO_MANIFEST_DIR")).join("../go/tests/linux"));
            // It needs only the standard library, so it downloads nothing.
            command.env("GOTOOLCHAIN", "local").env("GOWORK", "off");
            command
        };

        // This fails if Go is too old for the module.
        go().args(["list", "-m"]).output().ok().filter(|output| output.status.success())?;
        assert_compiles(go().args(["build", "-o"]).arg(program.path()).arg("./native"));
        Some(program)
    }

    pub(crate) fn path(&self) -> PathBuf {
        self.0.path().join("program")
    }

    /// Returns the ID of the one real process that has mapped it.
    pub(crate) fn real_process(&self) -> u32 {
        let path = self.path().canonicalize().expect("it is compiled").display().to_string();
        let has_mapped = |id: &u32| {
            std::fs::read_to_string(format!("/proc/{id}/maps")).is_ok_and(|maps| maps.contains(&path))
        };

        let entries = std::fs::read_dir("/proc").expect("/proc is mounted").flatten();
        let ids = entries.filter_map(|entry| entry.file_name().to_str()?.parse().ok());
        let is_guest = |id: &u32| {
            let program = std::fs::read_link(format!("/proc/{id}/exe")).unwrap_or_default();
            program.to_string_lossy().contains("seaworthy-guest")
        };
        ids.filter(is_guest).find(has_mapped).expect("a guest runs it")
    }

    /// Returns its functions, of which none has run yet.
    pub(crate) fn coverage(&self) -> Arc<FunctionCoverage> {
        let path = self.path().canonicalize().expect("it is compiled");
        let image = LIBRARY.image(&path).expect("it can be read");
        Arc::new(FunctionCoverage::new(path, image.binary.as_ref().expect("it is valid").functions()))
    }

    /// Returns a machine that runs it with some arguments.
    pub(crate) fn setup(&self, arguments: &[&str]) -> Setup {
        let mut setup = command(&[&["/opt/program"], arguments].concat());
        setup.mounts.push(Mount { path: "/opt".into(), real: self.0.path().into() });
        setup
    }
}

/// Returns a machine that runs a command of the real machine's system, such as `/bin/sh`.
pub(crate) fn command(words: &[&str]) -> Setup {
    Setup::new(words.iter().map(ToString::to_string).collect(), LIBRARY.clone())
}

/// Starts a network with a machine for each setup.
pub(crate) fn start(setups: Vec<Setup>, seed: u64) -> Simulation<Machine> {
    let nodes = setups.len().try_into().expect("a test has few machines");
    let setups = (0..).zip(setups).map(|(machine, setup)| Arc::new(Setup { machine, nodes, ..setup }));
    let setups = Vec::from_iter(setups);
    let boot = move || {
        let mut sim = Simulation::<Machine>::new(&Settings::default(), setups.clone(), seed, ());
        sim.boot_all();
        sim
    };

    let mut sim = boot();
    sim.notebook_mut::<Notes>().repeat = Some(Arc::new(move |waits| {
        let mut sim = boot();
        sim.notebook_mut::<Notes>().waits = waits;
        sim.run_until(sim.now().after(TIME_MAX));
    }));
    sim
}

/// Runs until the program of the first machine has ended, and returns what that machine has done.
pub(crate) fn finish(sim: &mut Simulation<Machine>) -> Log {
    let has_ended = |sim: &Simulation<Machine>| sim.process(FIRST).is_none_or(|it| it.log().death.is_some());
    sim.run(sim.now().after(TIME_MAX), has_ended);
    sim.process(FIRST).expect("the machine is up").log().clone()
}

/// Runs one machine until its program has ended.
pub(crate) fn run(setup: Setup, seed: u64) -> Log {
    finish(&mut start(vec![setup], seed))
}

impl Log {
    /// Returns how the program has ended.
    pub(crate) fn end(&self) -> &str {
        self.death.as_ref().map_or("the program has not ended", |death| &death.message)
    }

    /// Returns the lines of a program that must have succeeded.
    #[track_caller]
    pub(crate) fn output(&self) -> &[String] {
        assert_eq!(self.end(), "the program exited with status 0", "{:#?}", self.lines);
        &self.lines
    }
}
