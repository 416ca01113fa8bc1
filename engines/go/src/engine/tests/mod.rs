//! Tests of the engine with the Go program in `tests/engine`, which is compiled once for all runs.

mod deaths;
mod launch;
mod loops;
mod stalls;
mod steps;

use crate::cache::Cache;
use sim_core::program::{Death, Frame, Input, Instance, Module, Output, Stalls};
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::Command;
use std::sync::{Arc, LazyLock};

const MILLISECOND: u64 = 1_000_000;
const SECOND: u64 = 1_000 * MILLISECOND;

fn folder() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/engine")
}

pub(crate) fn goroot() -> PathBuf {
    let output = Command::new("go").args(["env", "GOROOT"]).output().expect("Go is there");
    String::from_utf8_lossy(&output.stdout).trim().into()
}

/// Returns a cache that outlasts the tests.
fn cache() -> Cache {
    Cache::open_in(Path::new(env!("OUT_DIR"))).expect("the folder is ours")
}

static WASM: LazyLock<Vec<u8>> = LazyLock::new(|| {
    crate::guest::build(&folder(), Default::default(), &cache(), "engine.wasm", &mut || ())
        .expect("it builds")
        .wasm
});

/// Loads a program, without the machines and caches of other tests.
fn load_program(wasm: &[u8], own: &[String], without_cgo: &[String]) -> Arc<dyn Module> {
    let load = |file| super::load(file, own.to_vec(), without_cgo.to_vec(), Box::new(drop));
    crate::load_code(wasm, &cache(), &mut || (), &load).expect("it compiles and loads").module
}

/// Does so for the program in `tests/engine`.
fn load() -> Arc<dyn Module> {
    let own = ["seaworthy/enginetest".into(), "seaworthy/in".into()];
    load_program(&WASM, &own, &["example.com/sqlite".into()])
}

/// Returns the file and line with the comment `// line NAME`.
fn line(name: &str) -> String {
    let find = |file: &str| {
        let text = std::fs::read_to_string(folder().join(file)).expect("the file is there");
        text.lines()
            .position(|line| line.ends_with(&format!("// line {name}")))
            .map(|index| format!("{file}:{}", index + 1))
    };
    ["main.go", "stalls.go", "deaths.go", "loops.go", "seaworthy.go"]
        .into_iter()
        .find_map(find)
        .expect("the comment is there")
}

fn lines(frames: &[Frame]) -> Vec<String> {
    frames.iter().map(Frame::to_string).collect()
}

/// An instance with the inputs of its next step and the results of its last one.
struct Node {
    instance: Box<dyn Instance>,
    now: u64,
    random: u64,
    stalls: Stalls,
    outputs: Vec<Output>,
    timer: Option<u64>,
}

impl Node {
    fn new(instance: Box<dyn Instance>) -> Self {
        Self { instance, now: 0, random: 0, stalls: Stalls::default(), outputs: Vec::new(), timer: None }
    }

    fn of(module: &Arc<dyn Module>) -> Self {
        Self::new(module.start(0).expect("it starts"))
    }

    /// Returns a node that has started and waited.
    fn rested(module: &Arc<dyn Module>) -> Self {
        let mut node = Self::of(module);
        node.ask("");
        Self { now: 1, ..node }
    }

    fn copy(&self) -> Self {
        Self { instance: self.instance.copy(), stalls: self.stalls.clone(), outputs: Vec::new(), ..*self }
    }

    fn step(&mut self, commands: &str) -> Result<(), Death> {
        self.outputs.clear();
        let input = Input { now: self.now, wall_offset: 0, random: self.random, frames: commands.as_bytes() };
        self.instance.step(input, &mut self.stalls, &mut self.outputs).map(|timer| self.timer = timer)
    }

    /// Runs a step, and returns its frames.
    fn ask(&mut self, commands: &str) -> Vec<String> {
        self.step(commands).expect("it survives");
        self.frames()
    }

    /// Runs a step, and further ones until there is no timer or a minute has passed. Returns their frames.
    fn finish(&mut self, commands: &str) -> Result<Vec<String>, Death> {
        let end = self.now + 60 * SECOND;
        self.step(commands)?;
        let mut frames = self.frames();
        while let Some(timer) = self.timer.filter(|timer| *timer < end) {
            self.now = timer;
            self.step("")?;
            frames.extend(self.frames());
        }
        Ok(frames)
    }

    fn frames(&self) -> Vec<String> {
        let text = |output: &Output| match output {
            Output::Frame(frame) => Some(String::from_utf8_lossy(frame).into_owned()),
            _ => None,
        };
        self.outputs.iter().filter_map(text).collect()
    }

    /// Runs steps at the next timers, and returns their frames.
    fn wait(&mut self, steps: usize) -> Vec<String> {
        let step = |_| {
            self.now = self.timer.expect("it has a timer");
            self.random += 1;
            self.ask("")
        };
        (0..steps).flat_map(step).collect()
    }
}

#[test]
fn a_module_that_is_not_for_this_engine_is_refused() {
    let with = |old: &[u8], new: &[u8]| {
        let mut wasm = WASM.clone();
        let start = wasm.windows(old.len()).position(|window| window == old).unwrap();
        wasm[start..][..new.len()].copy_from_slice(new);
        super::compile(&wasm).unwrap_err().to_string()
    };
    assert!(
        with(b"\x09seaworthy\x04send", b"\x09elsewhere").contains(r#"it imports "send" from "elsewhere""#)
    );
    assert!(with(b"\x09seaworthy\x04send", b"\x09seaworthy\x04open").contains(r#"it imports "open" from"#));
    assert!(super::compile(b"\0asm\x01\0\0\0").unwrap_err().to_string().contains("it was not built with"));
    assert!(
        super::compile(&WASM[..WASM.len() / 2]).unwrap_err().to_string().contains("cannot run the program")
    );
    let mut file = tempfile::tempfile().unwrap();
    file.write_all(b"something else").unwrap();
    assert!(
        super::load(file, Vec::new(), Vec::new(), Box::new(drop))
            .is_err_and(|error| error.to_string().starts_with("cannot load"))
    );
    assert_eq!(super::version(), super::version());
}

#[test]
fn the_rewriter_imports_only_what_the_name_of_compiled_code_covers() {
    // `build.rs` lists `memory`.
    let source = include_str!("../rewrite/mod.rs");
    for line in source.lines().filter(|line| line.contains("super::") || line.contains("crate::")) {
        assert!(line.starts_with("use super::memory::"), "{line}");
    }
}
