//! Runs one program in a small simulation of its own: to learn something about it before any run, or because
//! the user wants to see what it does.

use crate::printing::{OutputClosed, with_printer};
use crate::running::{RunningKernel, State};
use core::ops::ControlFlow;
use seaworthy_kernel::Setup;
use seaworthy_outcome::LoadedFiles;
use seaworthy_record::record::{Note, ProgramNote, Record};
use seaworthy_runner::adapter::program::{ForeignConfig, ForeignProcess, Fx, Notebook, Repeater, page};
use seaworthy_runner::adapter::{AnyProcess, Message, ProcessConfig, Request};
use seaworthy_server::exec::{Ending, Finished, Print, Printed};
use seaworthy_server::{Machine, Program};
use sim_core::disk::tree::Tree;
use sim_core::program::{Death, Thread};
use sim_core::tcp::{Event, SocketId};
use sim_core::{
    Digest, DiskError, DiskView, ProcessId, Settings, Simulation, Span, Stamp, VirtualTime, WriteId,
};
use std::sync::Arc;

const SEED: u64 = 0;

/// The virtual time and the events that a trial may take. A busy program makes 200 calls in an event.
const TIME_MAX: Span = Span::from_secs(60);
const EVENTS_MAX: u64 = 2_000;

/// What the simulation of a trial starts with.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Conditions {
    pub(crate) seed: u64,
    pub(crate) time_max: Span,
    /// The most bytes on the disk, in place of the default.
    pub(crate) disk: Option<u64>,
}

/// A simulation with one machine.
pub(crate) struct Trial {
    sim: Simulation<AnyProcess, Vec<(Stamp, Record)>>,
    deadline: VirtualTime,
}

/// What the program has done.
#[derive(Clone, Debug, Default)]
struct Results {
    /// The standard output that the caller has not taken.
    output: Vec<u8>,
    death: Option<Death>,
    shell_status: Option<u8>,
}

impl Trial {
    /// Starts a machine, and gives its program this standard input.
    pub(crate) fn start(setup: Setup, input: Vec<u8>) -> Self {
        Self::boot(setup, input, Conditions { seed: SEED, time_max: TIME_MAX, disk: None })
    }

    fn boot(setup: Setup, input: Vec<u8>, conditions: Conditions) -> Self {
        let config = Arc::new(TrialConfig { setup: Arc::new(setup), input, disk: conditions.disk });
        let repeated = config.clone();
        let repeater: Repeater = Arc::new(move |prepare| {
            let boot = || Self::boot_with(repeated.clone(), conditions, prepare);
            Self::run_whole(boot, &mut |_| ControlFlow::Continue(()));
        });
        Self::boot_with(config, conditions, &|notebook| notebook.repeater = Some(repeater.clone()))
    }

    fn boot_with(config: Arc<TrialConfig>, conditions: Conditions, prepare: &dyn Fn(&mut Notebook)) -> Self {
        let configs = vec![ProcessConfig::Program(config)];
        let mut sim = Simulation::new(&Settings::default(), configs, conditions.seed, Vec::new());
        prepare(sim.notebook_mut());
        sim.boot_all();
        Self { deadline: sim.now().after(conditions.time_max), sim }
    }

    /// Runs a command of the user to its end. It has no input, and no limit of events.
    pub(crate) fn run_command(setup: Setup, conditions: Conditions, print: Print<'_>) -> Finished {
        let (mut trial, ending) = Self::run_whole(|| Self::boot(setup, Vec::new(), conditions), print);
        let unsupported_calls =
            trial.sim.notebook_mut::<Notebook>().unsupported_calls.iter().cloned().collect();
        // A command has no cluster, so its digest serves only to check that it repeats itself.
        let mut digest = Digest::new();
        digest.word(trial.sim.digest());
        digest.word(trial.sim.notebook_mut::<Notebook>().system_calls.strict_hash());
        Finished { ending, unsupported_calls, digest: digest.value() }
    }

    /// Runs a command without input to its end. Also returns its standard output, and the real files that it
    /// has used.
    pub(crate) fn output_of(setup: Setup) -> (Ending, Vec<u8>, LoadedFiles) {
        let boot = || Self::start(setup, Vec::new());
        let mut output = Vec::new();
        let (trial, ending) = Self::run_whole(boot, &mut |printed| {
            if let Printed::Output(bytes) = printed {
                output.extend(bytes);
            }
            ControlFlow::Continue(())
        });
        (ending, output, trial.used_files())
    }

    /// Returns the real files that the program has used so far.
    pub(crate) fn used_files(&self) -> LoadedFiles {
        self.sim.notebook::<Notebook>().map(|notebook| notebook.files.clone()).unwrap_or_default()
    }

    /// Boots a machine and runs it to its end. The first step is a part of the boot, and may print too.
    fn run_whole(boot: impl FnOnce() -> Self, print: Print<'_>) -> (Self, Ending) {
        with_printer(print, || {
            let mut trial = boot();
            let ending = trial.run_to_end();
            (trial, ending)
        })
    }

    fn run_to_end(&mut self) -> Ending {
        loop {
            self.check_no_panic();
            self.sim.observer_mut().clear();

            let notebook = self.sim.notebook_mut::<Notebook>();
            if notebook.page::<OutputClosed>().is_some() {
                return Ending::OutputClosed;
            }
            let results = notebook.page_mut::<Results>();
            if let Some(death) = results.death.take() {
                return results.shell_status.map_or(Ending::Unsupported(death), Ending::Status);
            }

            if !self.sim.run(self.deadline, |_| true) {
                break;
            }
        }

        let threads = match self.sim.process(ProcessId(0)) {
            Some(AnyProcess::Program(program)) => program.threads(),
            _ => Vec::new(),
        };
        if self.sim.next_due().is_some() { Ending::OutOfTime(threads) } else { Ending::WaitsForEver(threads) }
    }

    /// Passes on a panic, which is a bug of ours: the death of the program is no panic of its process here.
    fn check_no_panic(&self) {
        for (_, record) in self.sim.observer() {
            if let Record::Panicked { report, .. } = record {
                panic!("Seaworthy has panicked at {}: {}", report.place, report.message);
            }
        }
    }

    /// Runs until the program prints on its standard output, if it has input. Returns `None` once it has
    /// ended, waits for ever, or has reached a limit.
    pub(crate) fn next_output(&mut self) -> Option<Vec<u8>> {
        let is_over = |sim: &Simulation<_, _>| {
            let has_news = results(sim).is_some_and(|it| !it.output.is_empty() || it.death.is_some());
            has_news || sim.stats().events >= EVENTS_MAX
        };
        if !is_over(&self.sim) {
            self.sim.run(self.deadline, is_over);
        }

        self.check_no_panic();
        let output = &mut self.sim.notebook_mut::<Notebook>().page_mut::<Results>().output;
        (!output.is_empty()).then(|| core::mem::take(output))
    }

    /// Returns how the program has ended, if it has.
    pub(crate) fn death(&self) -> Option<&Death> {
        results(&self.sim)?.death.as_ref()
    }

    /// Returns the lines of its log.
    pub(crate) fn log(&self) -> impl Iterator<Item = String> {
        self.sim.observer().iter().filter_map(|(_, record)| {
            let Record::Noted { note: Note::Program(note), .. } = record else { return None };
            let ProgramNote::Printed(line) = &**note else { return None };
            Some(line.to_string())
        })
    }
}

fn results(sim: &Simulation<AnyProcess, Vec<(Stamp, Record)>>) -> Option<&Results> {
    sim.notebook::<Notebook>()?.page()
}

#[derive(Debug)]
struct TrialConfig {
    setup: Arc<Setup>,
    input: Vec<u8>,
    disk: Option<u64>,
}

impl ForeignConfig for TrialConfig {
    fn boot(self: Arc<Self>, life: u32, _: &DiskView<'_>, fx: Fx<'_, '_>) -> Box<dyn ForeignProcess> {
        let (machine, _) = Machine::start(false, life, fx);
        fx.set_tree_limit(self.disk.unwrap_or(Tree::DEFAULT_LIMIT));
        let mut process = TrialProcess(RunningKernel::new(machine, ()));
        process.0.begin(self.setup.clone());
        process.run(&self.input, fx);
        Box::new(process)
    }
}

#[derive(Clone, Debug)]
struct TrialProcess(RunningKernel<()>);

impl TrialProcess {
    fn run(&mut self, input: &[u8], fx: Fx<'_, '_>) {
        self.0.machine.read_clock(fx);
        let (state, seen) = self.0.step(input, fx);
        let results = page::<Results>(fx);
        results.output.extend(seen.output);

        match state {
            State::Waits(timer) => self.0.machine.set_wake(timer, fx),
            State::Ended { death, shell_status, .. } => {
                results.death = Some(death);
                results.shell_status = shell_status;
            }
        }
    }
}

impl ForeignProcess for TrialProcess {
    fn copy(&self) -> Box<dyn ForeignProcess> {
        Box::new(self.clone())
    }

    fn threads(&self) -> Vec<Thread> {
        self.0.threads().into_iter().filter(|thread| !thread.frames.is_empty()).collect()
    }

    fn on_socket(&mut self, socket: SocketId, event: &Event<Message>, fx: Fx<'_, '_>) {
        if self.0.take_socket_event(socket, event) {
            self.run(&[], fx);
        }
    }

    fn on_wake(&mut self, fx: Fx<'_, '_>) {
        self.0.machine.note_wake(fx);
        self.run(&[], fx);
    }

    fn on_sync(&mut self, sync: WriteId, result: Result<(), DiskError>, fx: Fx<'_, '_>) -> bool {
        self.0.end_sync(sync, result, fx);
        self.run(&[], fx);
        true
    }

    fn on_request(&mut self, _: Request, _: Fx<'_, '_>) {}
}
