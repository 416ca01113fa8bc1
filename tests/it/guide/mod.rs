//! The programs that `docs/test-reference.md` shows, with tests that they find bugs.

mod lock;
mod voter;

use std::fs;
use std::path::Path;

/// The lines that our tests need, and that the guides leave out.
const NOT_SHOWN: [&str; 2] = [r#"#[ignore = "slow"]"#, "#![proptest_config(fixed(256))]"];

/// All code in the guides is copied from programs that the tests compile and run.
#[test]
fn code_in_the_guides_is_tested() {
    let root = Path::new(env!("CARGO_MANIFEST_DIR"));
    let read = |path: &str| fs::read_to_string(root.join(path)).expect(path);
    let here = ["library/readme", "library/bank", "it/guide/lock", "it/guide/voter"]
        .map(|name| read(&format!("tests/{name}.rs")));
    let small = [
        "templates/library/main.rs",
        "templates/rust/main.rs",
        "templates/rust/adapter.rs",
        "templates/tokio/adapter.rs",
    ];
    let of_example = ["main", "locks", "client"]
        .map(|name| read(&format!("examples/native/openraft/tests/simulation/{name}.rs")));
    let of_template = read("templates/server/test.rs");

    for (page, programs, count) in [
        ("README.md", read("templates/first_test.rs"), 1),
        ("docs/testing-your-code.md", here.join("\n"), 5),
        ("docs/test-reference.md", here.join("\n") + &of_example.join("\n") + &of_template, 4),
        ("docs/applications.md", read("integrations/openraft/tests/stores/guide.rs"), 4),
        ("docs/your-raft.md", small.map(read).join("\n"), 5),
    ] {
        let lines = programs.split_inclusive('\n');
        let programs = String::from_iter(lines.filter(|line| !NOT_SHOWN.contains(&line.trim())));
        let guide = read(page);
        let blocks: Vec<&str> =
            guide.split("```rust\n").skip(1).filter_map(|rest| rest.split("```").next()).collect();
        assert_eq!(blocks.len(), count, "blocks of code in {page}");
        for part in blocks.iter().flat_map(|block| block.split("// …\n")) {
            assert!(programs.contains(part.trim()), "this code of {page} is in no test:\n{part}");
        }
    }
}
