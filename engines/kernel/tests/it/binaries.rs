//! Reads the programs that real compilers make of `tests/binaries/`.

use seaworthy_kernel::binary::{Binary, Owner, Rule};
use sim_core::RandomStream;
use std::path::Path;
use std::process::Command;
use tempfile::TempDir;
use test_host::{lacks, skips_until_night};

const CPUID: [u8; 2] = [0x0f, 0xa2];

fn compile(command: &[&str], source: &str) -> Binary {
    let directory = TempDir::new().expect("a directory can be made");
    let program = directory.path().join("program");
    let source = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/binaries").join(source);

    let output = Command::new(command[0]).args(&command[1..]).arg("-o").arg(&program).arg(source).output();
    let output = output.expect("the compiler is installed");
    assert!(output.status.success(), "{}", String::from_utf8_lossy(&output.stderr));
    Binary::parse(std::fs::read(program).expect("the program exists")).expect("the program is valid")
}

/// Returns the calls at each address at which a line or a function begins.
fn calls_at(binary: &Binary, name: &str) -> Vec<String> {
    let calls = |address: &u64| {
        let place = binary.place(*address, false);
        assert!(matches!(place.rule, Rule::Frame { .. }), "{place:?}");
        let calls = place.calls.iter().map(|it| format!("{} {} {:?}", it.frame.function, it.frame, it.owner));
        calls.collect::<Vec<_>>().join(", ")
    };
    binary.starts(name).iter().map(calls).collect()
}

fn lines(binary: &Binary) -> Vec<String> {
    (0..binary.line_count()).filter_map(|index| binary.line_name(index)).collect()
}

fn functions(binary: &Binary) -> Vec<String> {
    let mut all =
        Vec::from_iter(binary.functions().all.iter().map(|it| format!("{} {:?}", it.name, it.inlining)));
    all.sort();
    all
}

fn index(number: u64) -> usize {
    number.try_into().expect("it is small")
}

#[test]
fn cpuid_is_found_where_it_is_an_instruction() {
    for flags in [&[][..], &["-s"], &["-Wl,--no-eh-frame-hdr", "-Wl,-z,noseparate-code"]] {
        let binary = compile(&[&["cc"], flags].concat(), "cpuid.s");
        let marked = memchr::memmem::find_iter(binary.bytes(), b"\x0f\xa2\x90").map(|it| it as u64);
        assert_eq!(binary.cpuid_offsets(), Vec::from_iter(marked), "{flags:?}");
        assert_eq!(binary.cpuid_offsets().len(), 4);
    }
}

#[test]
fn the_bytes_of_cpuid_in_a_random_table_are_left_alone() {
    const TABLE: [u8; 1_024] = [0xf4; 1_024];
    let directory = TempDir::new().unwrap();
    let source = directory.path().join("table.s");
    std::fs::write(&source, ".globl main\nmain: ret\n.fill 400000, 1, 0xf4\n").unwrap();
    let mut bytes = compile(&["cc"], source.to_str().unwrap()).bytes().to_vec();

    let mut random = RandomStream::new(1, "table", 0);
    let start = memchr::memmem::find(&bytes, &TABLE).unwrap();
    for row in bytes[start..][..400_000].chunks_mut(100) {
        row.fill_with(|| random.below(256).try_into().unwrap());
        row[50..52].copy_from_slice(&CPUID);
    }
    assert_eq!(Binary::parse(bytes).unwrap().cpuid_offsets(), [0_u64; 0]);
}

#[test]
fn a_line_of_c_begins_once_wherever_it_is_inlined() {
    for version in ["-gdwarf-4", "-gdwarf-5"] {
        let binary = compile(&["cc", "-O1", version], "store.c");
        let inlined = [10, 11].map(|line| format!("add store.c:6 Program, main store.c:{line} Program"));
        assert_eq!(calls_at(&binary, "store.c:6"), inlined);
        assert_eq!(functions(&binary), ["add Seen", "main Absent"]);
        assert!(lines(&binary).iter().all(|line| line.starts_with("store.c:")) && binary.line_count() > 2);
        assert!(binary.starts("store.c:1").is_empty() && binary.starts("_start").is_empty());
    }
}

#[test]
fn without_a_table_the_instructions_give_the_same_rules() {
    let with_table = compile(&["cc", "-O1", "-g"], "frames.c");
    let calls = ["frames.c:11", "frames.c:18", "frames.c:24"].map(|line| with_table.starts(line)[0]);
    let rules = |binary: &Binary| calls.map(|address| binary.place(address, false).rule);
    assert!(matches!(rules(&with_table)[0], Rule::Frame { from_rbp: false, saved_rbp: Some(_), .. }));
    assert_eq!(rules(&with_table)[2], Rule::FRAME_POINTER);

    for symbols in ["-g0", "-s"] {
        let without = compile(&["cc", "-O1", "-fno-asynchronous-unwind-tables", symbols], "frames.c");
        assert_eq!(rules(&without), rules(&with_table), "{symbols}");
    }
}

#[test]
fn compressed_debug_information_leaves_the_names_of_functions() {
    let binary = compile(&["cc", "-g", "-gz"], "store.c");
    assert_eq!(calls_at(&binary, "main"), ["main main Program"]);
    assert_eq!(binary.line_count(), 0);
    assert_eq!(functions(&binary), ["main Unknown"]);
}

#[test]
fn the_own_code_of_a_rust_program_is_not_that_of_its_library() {
    let binary = compile(&["rustc", "-Cdebuginfo=line-tables-only"], "store.rs");
    assert_eq!(calls_at(&binary, "store.rs:7"), ["store::Store::extend store.rs:7 Program"]);
    assert_eq!(calls_at(&binary, "extend"), ["store::Store::extend store.rs:6 Program"]);
    assert_eq!(functions(&binary), ["store::Store::extend Absent", "store::main Absent"]);
    assert!(lines(&binary).iter().all(|line| line.starts_with("store.rs:")), "{:?}", lines(&binary));

    let binary = compile(&["rustc", "-Cstrip=debuginfo"], "store.rs");
    assert_eq!(calls_at(&binary, "extend"), ["store::Store::extend store::Store::extend Program"]);
    assert_eq!(calls_at(&binary, "main"), ["store::main store::main Program"]);
}

#[test]
fn a_stripped_go_program_has_its_lines() {
    if skips_until_night("a program in Go") || lacks("go") {
        return;
    }

    for mode in ["-buildmode=exe", "-buildmode=pie"] {
        let binary = compile(&["go", "build", "-ldflags=-s -w", mode], "store.go");
        assert_eq!(
            calls_at(&binary, "store.go:7"),
            ["(*store).add store.go:7 Program, main store.go:13 Program"]
        );
        assert_eq!(calls_at(&binary, "main"), ["main store.go:12 Program"]);
        assert_eq!(functions(&binary), ["(*store).add Seen", "main Absent"]);
        assert!(lines(&binary).iter().all(|line| line.starts_with("store.go:")), "{:?}", lines(&binary));
        assert!(!binary.cpuid_offsets().is_empty());
        use_damaged(&binary, 20, 20_000);
    }
}

/// Changes random bytes of a file, and asks all that there is to ask.
fn use_damaged(original: &Binary, rounds: u64, changes_max: u64) {
    let main = original.starts("main")[0];
    // Most of a small file is padding.
    let used = Vec::from_iter((0..original.bytes().len()).filter(|position| {
        original.bytes()[position.saturating_sub(7)..=*position].iter().any(|byte| *byte != 0)
    }));

    let mut with_frames = 0;
    for seed in 0..rounds {
        let mut random = RandomStream::new(seed, "damage", 0);
        let mut bytes = original.bytes().to_vec();
        for _ in 0..random.between(1, changes_max) {
            let position = *random.pick(&used);
            let end = bytes.len().min(position + *random.pick(&[1, 1, 1, 8]));
            let any = random.below(256).try_into().expect("it is a byte");
            bytes[position..end].fill(*random.pick(&[0, 0x7f, 0x80, 0xff, any]));
        }
        if random.one_in(10) {
            bytes.truncate(*random.pick(&used));
        }

        let Ok(binary) = Binary::parse(bytes) else { continue };
        assert!(binary.cpuid_offsets().iter().all(|it| binary.bytes()[index(*it)..].starts_with(&CPUID)));
        for name in lines(&binary).iter().take(8).map(String::as_str).chain(["main", "other.c:1"]) {
            assert!(binary.starts(name).iter().all(|start| binary.layout().offset_of(*start).is_some()));
        }
        assert!(binary.functions().entries.iter().all(|entry| index(entry.offset) < binary.bytes().len()));
        let places = [0, main, main + 9, u64::MAX].map(|address| binary.place(address, seed % 2 == 0));
        with_frames += u64::from(places[1].calls.iter().any(|call| call.owner == Owner::Program));
    }
    assert!(with_frames > rounds / 10, "{with_frames}");
}

#[test]
#[ignore = "slow"]
fn a_damaged_file_causes_no_panic() {
    use_damaged(&compile(&["cc", "-O1", "-g"], "store.c"), 600, 20);
}
