//! The program and its instances. An instance is a snapshot, and borrows a machine from its first step on.
//!
//! Go's runtime and the initialisers run once for each variant, and once for each node if they ask which
//! node they are on. The result is an image, and every start of a node begins with a copy of it.

use super::Reach;
use super::host::{self, Host};
use super::limits;
use super::machine::{Machine, Snapshot};
use super::memory::{LARGE, spare};
use super::pages::Tracker;
use super::sites::Sites;
use super::symbols::Symbols;
use super::wasi;
use sim_core::program::{Death, Input, Instance, Module, Output, Stalls, Thread};
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};
use wasmtime::{InstancePre, Linker};

/// The most machines that wait for their next instance.
const IDLE_MAX: usize = 256;

fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// The machines of one module.
struct Pool {
    linked: InstancePre<Host>,
    symbols: Arc<Symbols>,
    sites: Arc<Sites>,
    tracker: Tracker,
    /// The free memory of a new machine.
    spare: usize,
    /// The packages that were built without their cgo.
    without_cgo: Vec<String>,
    idle: Mutex<Vec<Machine>>,
}

impl Pool {
    fn create(&self) -> Result<Machine, Death> {
        Machine::new(&self.linked, Host::new(self.symbols.clone(), self.sites.clone()))
            .map_err(|error| limits::of_machine(&error))
    }

    fn take(&self, snapshot: &Snapshot) -> Result<Machine, Death> {
        let idle = lock(&self.idle).pop();
        let mut machine = idle.map_or_else(|| self.create(), Ok)?;
        machine.restore(&self.tracker, snapshot).map_err(|error| limits::of_machine(&error))?;
        Ok(machine)
    }

    fn give_back(&self, machine: Machine) {
        // A program could notice that its memory is larger than it has asked for.
        let has_grown = machine.memory().len() > self.symbols.data.len() + self.spare;
        let mut idle = lock(&self.idle);
        if !has_grown && idle.len() < IDLE_MAX {
            idle.push(machine);
        }
    }
}

/// A program whose initialisers have run.
#[derive(Clone)]
struct Image {
    snapshot: Arc<Snapshot>,
    /// What they have printed and sent.
    outputs: Vec<Output>,
    /// Whether they have asked which node they run on. Otherwise the image serves all nodes.
    is_identified: bool,
}

/// The images by variant and node.
type Images = BTreeMap<(u8, usize), Result<Image, Death>>;

/// A compiled Go program.
pub(super) struct Program {
    pool: Arc<Pool>,
    images: Mutex<Images>,
}

impl Program {
    pub(super) fn new(
        module: &wasmtime::Module,
        own: Vec<String>,
        without_cgo: Vec<String>,
        reach: Reach,
    ) -> wasmtime::Result<Self> {
        let mut linker = Linker::new(module.engine());
        host::define(&mut linker, reach)?;
        wasi::define(&mut linker)?;
        let linked = linker.instantiate_pre(module)?;
        let no_symbols = Symbols::new(Box::default(), Vec::new());
        let sites = Arc::new(Sites::new());
        let unused = Machine::new(&linked, Host::new(Arc::new(no_symbols), sites.clone()))
            .map_err(|error| wasmtime::Error::msg(limits::of_machine(&error).message))?;

        let spare = spare(module.get_export(LARGE).is_some());
        let data = &unused.memory()[..unused.memory().len().saturating_sub(spare)];
        let symbols = Arc::new(Symbols::new(data.into(), own));
        let pool = Pool {
            linked,
            symbols,
            sites,
            tracker: Tracker::new(),
            spare,
            without_cgo,
            idle: Mutex::default(),
        };
        Ok(Self { pool: Arc::new(pool), images: Mutex::default() })
    }

    /// Returns an image. A new one shares equal pages with `similar`.
    fn image(&self, variant: u8, node: usize, similar: &Snapshot) -> Result<Image, Death> {
        let create = || {
            let mut machine = self.pool.create()?;
            let outputs = machine
                .initialise(variant, node)
                .map_err(|death| limits::of_cgo(death, &[], &self.pool.without_cgo))?;
            let snapshot = Arc::new(machine.save(&self.pool.tracker, similar));
            Ok(Image { snapshot, outputs, is_identified: machine.is_identified() })
        };
        lock(&self.images).entry((variant, node)).or_insert_with(create).clone()
    }
}

impl Module for Program {
    fn start(&self, variant: u8) -> Result<Box<dyn Instance>, Death> {
        self.start_on(0, variant)
    }

    fn start_on(&self, node: usize, variant: u8) -> Result<Box<dyn Instance>, Death> {
        let mut image = self.image(variant, 0, &Snapshot::default())?;
        if image.is_identified {
            image = self.image(variant, node, &image.snapshot)?;
        }
        Ok(Process::boxed(&self.pool, image.snapshot, image.outputs))
    }
}

struct State {
    /// The state if there is no machine. Otherwise an earlier one, with which the next copy shares pages.
    snapshot: Arc<Snapshot>,
    machine: Option<Machine>,
}

struct Process {
    pool: Arc<Pool>,
    /// Behind a lock because wasmtime reads a global only with exclusive access.
    state: Mutex<State>,
    /// What the initialisers did. The first step reports it.
    unreported: Vec<Output>,
}

impl Process {
    fn boxed(pool: &Arc<Pool>, snapshot: Arc<Snapshot>, unreported: Vec<Output>) -> Box<dyn Instance> {
        Box::new(Self {
            pool: pool.clone(),
            state: Mutex::new(State { snapshot, machine: None }),
            unreported,
        })
    }
}

impl Instance for Process {
    fn step(
        &mut self,
        input: Input<'_>,
        stalls: &mut Stalls,
        outputs: &mut Vec<Output>,
    ) -> Result<Option<u64>, Death> {
        outputs.append(&mut self.unreported);
        let State { snapshot, machine } = self.state.get_mut().unwrap_or_else(PoisonError::into_inner);
        let machine = match machine {
            Some(machine) => machine,
            None => machine.insert(self.pool.take(snapshot)?),
        };
        machine
            .step(input, stalls, outputs)
            .map_err(|death| limits::of_cgo(death, outputs, &self.pool.without_cgo))
    }

    fn copy(&self) -> Box<dyn Instance> {
        let State { snapshot, machine } = &mut *lock(&self.state);
        if let Some(machine) = machine {
            *snapshot = Arc::new(machine.save(&self.pool.tracker, snapshot));
        }
        Self::boxed(&self.pool, snapshot.clone(), self.unreported.clone())
    }

    fn threads(&self) -> Vec<Thread> {
        let State { snapshot, machine } = &mut *lock(&self.state);
        if let Some(machine) = machine {
            return machine.threads();
        }
        let Ok(mut machine) = self.pool.take(snapshot) else { return Vec::new() };
        let threads = machine.threads();
        self.pool.give_back(machine);
        threads
    }

    fn is_slowed(&self) -> bool {
        let State { snapshot, machine } = &*lock(&self.state);
        machine.as_ref().map_or_else(|| snapshot.kept.loops.is_slowed(), Machine::is_slowed)
    }
}

impl Drop for Process {
    fn drop(&mut self) {
        // After a panic of the engine, a machine may be in the middle of a step.
        if let Some(machine) = lock(&self.state).machine.take()
            && !std::thread::panicking()
        {
            self.pool.give_back(machine);
        }
    }
}
